// This file builds and drives the program in testdata/pay, and imitates its bank.

package clustertest

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/deploy/child"
	"github.com/stateful-entities/sfc/internal/deploy/kafka/broker"
	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/internal/project/module"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

// A builder compiles programs with the command sfc.
type builder struct {
	t         testing.TB
	root, dir string
	flags     []string // of sfc compile
	config    string   // what edited appends to sfc.yaml
}

func newBuilder(t testing.TB) builder {
	sample.Builds(t)
	own, err := module.Find(".")
	require.NoError(t, err)
	module.Changed(module.Sources(own.Dir))
	b := builder{t, own.Dir, t.TempDir(), nil, ""}
	if sfcCommand == nil {
		b.run(own.Dir, "go", "build", "-ldflags=-w", "-o", b.dir, "./cmd/sfc")
		sfcCommand, err = os.ReadFile(filepath.Join(b.dir, "sfc"))
	} else {
		err = os.WriteFile(filepath.Join(b.dir, "sfc"), sfcCommand, 0o700)
	}
	require.NoError(t, err)
	return b
}

// sfcCommand has the executable of sfc once a test has linked it.
var sfcCommand []byte

func (b builder) run(dir, name string, args ...string) {
	cmd := exec.Command(name, args...)
	cmd.Dir, cmd.Env = dir, append(os.Environ(), "SFC_MODULE="+b.root)
	out, err := cmd.CombinedOutput()
	require.NoError(b.t, err, "%s", out)
}

// compile returns the executable of the package pkg in the folder dir. It is the next version of the one that was compiled there before.
func (b builder) compile(target, dir, pkg string) string {
	return b.build(b.lower(target, dir, pkg))
}

// lower is like compile, but returns the folder of the bundle, and does not build it.
func (b builder) lower(target, dir, pkg string) string {
	bundle := filepath.Join(b.dir, filepath.Base(filepath.Join(dir, pkg))+"-"+target)
	b.run(dir, filepath.Join(b.dir, "sfc"), append(append([]string{"compile", "--target", target, "-o", bundle}, b.flags...), pkg)...)
	return bundle
}

// build returns the executable of a bundle.
func (b builder) build(bundle string) string {
	exe := filepath.Join(b.t.TempDir(), "program")
	build := module.BuildQuickly
	if _, timed := b.t.(*testing.B); timed || sample.All() {
		build = module.Build
	}
	out, err := build(b.t.Context(), bundle, exe) // unlike go build, it adds nothing to the build cache for a new folder
	require.NoError(b.t, err, "%s", out)
	return exe
}

// pay returns an executable of testdata/pay. edits are pairs of a text in its source and the replacement.
func (b builder) pay(target string, edits ...string) string { return b.edited("pay", target, edits...) }

// edited is like pay, for any module in testdata.
func (b builder) edited(name, target string, edits ...string) string {
	return b.compile(target, b.editedSource(name, edits...), ".")
}

// editedSource returns a folder with a copy of a module in testdata. edits are as for pay.
func (b builder) editedSource(name string, edits ...string) string {
	dir := filepath.Join(b.t.TempDir(), name)
	require.NoError(b.t, os.CopyFS(dir, os.DirFS("testdata/"+name)))
	if b.config != "" {
		text, err := os.ReadFile(filepath.Join(dir, "sfc.yaml"))
		require.NoError(b.t, err)
		require.NoError(b.t, os.WriteFile(filepath.Join(dir, "sfc.yaml"), append(text, b.config...), 0o600))
	}
	text, err := os.ReadFile(filepath.Join(dir, name+".go"))
	require.NoError(b.t, err)
	require.NoError(b.t, os.WriteFile(filepath.Join(dir, name+".go"), []byte(strings.NewReplacer(edits...).Replace(string(text))), 0o600))
	return dir
}

// durable returns the arguments with which programs of a target keep their data without real engines.
func durable(t testing.TB, target string) []string {
	args := []string{"--data", t.TempDir()}
	if target != "beam" {
		return args
	}
	broker, err := broker.Start(nil)
	require.NoError(t, err)
	t.Cleanup(broker.Close)
	return append(args, "--engine=remote", "--kafka="+broker.Addresses()[0])
}

// A node is a server with a client.
type node struct {
	*child.Server
	t      testing.TB
	client *api.Client
}

func newNode(t testing.TB, exe string, args ...string) *node {
	s := child.NewServer(exe, append(args, "--listen=127.0.0.1:0")...)
	t.Cleanup(func() { assert.NoError(t, s.Stop()) })
	return &node{s, t, &api.Client{Endpoint: s.URL, HTTP: http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: 256}}}}
}

func startNode(t testing.TB, exe string, args ...string) *node {
	n := newNode(t, exe, args...)
	require.NoError(t, n.Restart(t.Context()))
	return n
}

// ok returns the value in a successful answer.
func (n *node) ok(a api.Answer, err error) string {
	n.t.Helper()
	require.NoError(n.t, err)
	require.Empty(n.t, a.Code, a.Detail)
	return string(a.Value)
}

// request returns a request for a function, or for a method that is named as Type/key/Method.
func request(name string, args ...any) api.Request {
	if parts := strings.Split(name, "/"); len(parts) == 3 {
		return api.Request{Type: parts[0], Key: parts[1], Name: parts[2], Args: args}
	}
	return api.Request{Name: name, Args: args}
}

func (n *node) call(name string, args ...any) {
	n.t.Helper()
	n.ok(n.client.Call(n.t.Context(), request(name, args...)))
}

func (n *node) state(ty, key string, into any) {
	n.t.Helper()
	require.NoError(n.t, json.Unmarshal([]byte(n.ok(n.client.State(n.t.Context(), ty, key))), into))
}

type order struct {
	Steps   []string
	Expired int
	Early   bool
}

func (n *node) order(id string) (o order) {
	n.t.Helper()
	n.state("Order", id, &o)
	return o
}

// paid returns what an order is after all its steps.
func paid(id string) order {
	return order{Steps: []string{"begun", "charge of " + id, "mail of " + id}, Expired: 1}
}

// processes waits until the list of processes is as wanted, and returns it. Each has the form "id method waits code", without empty parts.
func (n *node) processes(want ...string) (list api.Processes) {
	n.t.Helper()
	require.EventuallyWithT(n.t, func(t *assert.CollectT) {
		var err error
		list, err = n.client.Processes(n.t.Context(), 0, false)
		require.NoError(t, err)
		require.Empty(t, list.Code, list.Detail)
		var got []string
		for _, p := range list.Processes {
			got = append(got, strings.Join(strings.Fields(fmt.Sprintln(p.ID, p.Method, p.Waits, p.Code)), " "))
		}
		require.Equal(t, want, got)
	}, 3*time.Minute, 50*time.Millisecond)
	return list
}

// metric returns the value of a metric, or -1 if the server does not tell it within a second.
func (n *node) metric(name string) float64 {
	ctx, cancel := context.WithTimeout(n.t.Context(), time.Second)
	defer cancel()
	_, text, _ := get(ctx, n.URL()+"/metrics")
	if m := regexp.MustCompile(`(?m)^` + regexp.QuoteMeta(name) + ` (\S+)$`).FindStringSubmatch(text); m != nil {
		value, _ := strconv.ParseFloat(m[1], 64)
		return value
	}
	return -1
}

// awaitMetric waits until a metric has at least the given value.
func (n *node) awaitMetric(name string, least float64) {
	n.t.Helper()
	require.Eventually(n.t, func() bool { return n.metric(name) >= least }, 3*time.Minute, 50*time.Millisecond, name)
}

// backup returns the file with a final backup.
func (n *node) backup() string {
	n.ok(n.client.SetFinal(n.t.Context(), true))
	stream, _, a, err := n.client.Backup(n.t.Context())
	n.ok(a, err)
	text, err := io.ReadAll(stream)
	require.NoError(n.t, err)
	require.NoError(n.t, stream.Close())
	name := filepath.Join(n.t.TempDir(), "backup.tar")
	require.NoError(n.t, os.WriteFile(name, text, 0o600))
	return name
}

// A bank counts the attempts for each action and key, such as charge/o1.
type bank struct {
	url string

	mu       sync.Mutex
	attempts map[string]int
	status   func(call string, attempt int) int // of the response
}

func newBank(t testing.TB) *bank {
	b := &bank{attempts: map[string]int{}}
	b.answer(func(string, int) int { return http.StatusOK })
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		b.mu.Lock()
		defer b.mu.Unlock()
		call := r.URL.Path[1:]
		b.attempts[call]++
		w.WriteHeader(b.status(call, b.attempts[call]))
	}))
	t.Cleanup(s.Close)
	b.url = s.URL
	return b
}

func (b *bank) answer(status func(call string, attempt int) int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.status = status
}

func (b *bank) count(call string) int {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.attempts[call]
}
