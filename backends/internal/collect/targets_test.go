// This file tests the collector in generated servers.

package collect_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends"
	"github.com/stateful-entities/sfc/backends/beam"
	"github.com/stateful-entities/sfc/backends/local"
	"github.com/stateful-entities/sfc/backends/native"
	"github.com/stateful-entities/sfc/backends/statefun"
	"github.com/stateful-entities/sfc/backends/storage"
	"github.com/stateful-entities/sfc/frontend"
	"github.com/stateful-entities/sfc/internal/data/backup"
	"github.com/stateful-entities/sfc/internal/deploy/child"
	"github.com/stateful-entities/sfc/internal/deploy/kafka/broker"
	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

// These are two versions of a program, before and after it has got a signal.
const (
	before = `package app
//sfc:entity
type Job struct { ID string; N int }
func NewJob(id string) *Job { return &Job{ID: id} }
func (j *Job) Key() string { return j.ID }
func Count(j *Job) int { return j.N }
`
	after = before + "func Start(j *Job) { ready := make(chan struct{}); go func() { <-ready; j.N++ }(); close(ready) }\n"
)

// build returns an executable that serves testdata/app on the given targets, and has the targets "before" and "after".
func build(t *testing.T, targets []string) string {
	const own = "github.com/stateful-entities/sfc"
	const path = own + "/backends/sample" // so that it may import the collector
	dir := t.TempDir()
	root, err := filepath.Abs("../../..")
	require.NoError(t, err)
	read := func(name string) string {
		text, err := os.ReadFile(name)
		require.NoError(t, err)
		return string(text)
	}
	put := func(name, text string) {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
	}
	put("go.mod", strings.Replace(read(root+"/go.mod"), own, path, 1)+fmt.Sprintf("require %s v0.0.0\nreplace %[1]s => %q\n", own, root))
	put("go.sum", read(root+"/go.sum"))
	imports, list := "", ""
	add := func(source string, names ...string) {
		put("app.go", source)
		r, err := frontend.Compile(frontend.Options{Dir: dir})
		require.NoError(t, err)
		for _, name := range names {
			backend := map[string]backends.Backend{"local": local.Backend{}, "statefun": statefun.Backend{}, "beam": beam.Backend{}}[name]
			if backend == nil {
				backend = native.Backend{}
			}
			o := backends.Options{Tool: "sfc", Library: path + "/on" + name}
			if name == "replicated" {
				o.Target = map[string]string{"replicate": "true"}
			}
			b, err := backend.Lower(r.Program, o)
			require.NoError(t, err)
			require.NoError(t, b.Write(filepath.Join(dir, "on"+name)))
			imports, list = imports+fmt.Sprintf(";%q", o.Library), list+fmt.Sprintf("%q: on%[1]s.Target,", name)
		}
	}
	add(read("testdata/app/app.go"), targets...)
	add(before, "before")
	add(after, "after")
	put("app.go", `package main; import ("`+own+`/backends/gateway"`+imports+`); var targets = map[string]func() gateway.Target{`+list+`}`)
	put("main.go", read("testdata/main.go.txt"))
	out, err := exec.Command("go", "build", "-C", dir, "-gcflags=./...=-dwarf=false -l", "-ldflags=-s -w", "-o", "app").CombinedOutput()
	require.NoError(t, err, "%s", out)
	return filepath.Join(dir, "app")
}

type server struct {
	*child.Server
	t      *testing.T
	client *api.Client
	data   string
}

// serve starts a server. testdata/main.go.txt has the modes.
func serve(t *testing.T, exe, target, mode string, flags ...string) server {
	s := server{t: t, data: t.TempDir()}
	switch target {
	case "native":
		flags = append(flags, "--page-size=4")
	case "replicated":
		broker, err := broker.Start(nil)
		require.NoError(t, err)
		t.Cleanup(broker.Close)
		flags = append(flags, "--kafka", broker.Addresses()[0])
	}
	s.Server = child.NewServer(exe, append([]string{target, mode, "--listen=127.0.0.1:0", "--data", s.data}, flags...)...)
	require.NoError(t, s.Restart(t.Context()))
	t.Cleanup(func() { require.NoError(t, s.Stop()) })
	s.client = &api.Client{Endpoint: s.URL}
	return s
}

func (s server) value(a api.Answer, err error) string {
	s.t.Helper()
	require.NoError(s.t, err)
	require.Empty(s.t, a.Code, a.Detail)
	return string(a.Value)
}

func (s server) call(name string, args ...any) string {
	return s.value(s.client.Call(s.t.Context(), api.Request{Name: name, Args: args}))
}

func (s server) box(key, method string) string {
	return s.value(s.client.Call(s.t.Context(), api.Request{Type: "Box", Key: key, Name: method}))
}

func (s server) advance(d time.Duration) { s.value(s.client.Advance(s.t.Context(), d)) }

// metric returns the metric sfc_signal_NAME, or -1 if there is none.
func (s server) metric(name string) int {
	_, text, err := s.client.Raw(s.t.Context(), http.MethodGet, "/metrics", nil, nil)
	require.NoError(s.t, err)
	found := regexp.MustCompile(`\nsfc_signal_` + regexp.QuoteMeta(name) + ` (.*)`).FindSubmatch(text)
	if found == nil {
		return -1
	}
	n, err := strconv.ParseFloat(string(found[1]), 64)
	require.NoError(s.t, err)
	return int(n)
}

// keys counts the keys in a backup of the server, by their kinds.
func (s server) keys() map[string]int {
	_, file, err := s.client.Raw(s.t.Context(), http.MethodGet, "/backup", nil, nil)
	require.NoError(s.t, err)
	dir := filepath.Join(s.t.TempDir(), "copy")
	require.NoError(s.t, backup.Restore(bytes.NewReader(file), dir, func(*backup.List) {}, func(string, *backup.List) error { return nil }))
	db, err := pebble.Open(filepath.Join(dir, storage.Folder), &pebble.Options{ReadOnly: true})
	require.NoError(s.t, err)
	it, err := db.NewIter(nil)
	require.NoError(s.t, err)
	kinds := map[string]int{}
	for it.First(); it.Valid(); it.Next() {
		kinds[string(it.Key()[:1])]++
	}
	require.NoError(s.t, it.Close())
	require.NoError(s.t, db.Close())
	return kinds
}

// play runs each script, a list of methods, on a box of its own. It deletes the boxes, and returns all that they have seen.
func (s server) play(scripts [][]string) (seen []string) {
	ctx := s.t.Context()
	for i := range scripts {
		s.call("NewBox", strconv.Itoa(i))
	}
	for step, more := 0, true; more; step++ {
		more = false
		for i, script := range scripts {
			if step < len(script) {
				more, seen = true, append(seen, fmt.Sprint(script[:step+1], s.box(strconv.Itoa(i), script[step])))
			}
		}
		s.advance(1001 * time.Second)
	}
	s.advance(100 * time.Hour)
	for i := range scripts {
		s.box(strconv.Itoa(i), "Mend")
	}
	failed, err := s.client.Processes(ctx, 0, true)
	require.NoError(s.t, err)
	for _, p := range failed.Processes {
		s.value(s.client.ChangeProcess(ctx, p.ID, "restart"))
		s.advance(time.Hour)
	}
	for i, script := range scripts {
		var state struct{ Log []string }
		key := strconv.Itoa(i)
		require.NoError(s.t, json.Unmarshal([]byte(s.value(s.client.State(ctx, "Box", key))), &state))
		seen = append(seen, fmt.Sprint(script, state.Log, s.box(key, "Look")))
		s.box(key, "Delete")
	}
	return seen
}

// scripts returns a script for each place of a handle, and random ones.
func scripts(t *testing.T) (all [][]string) {
	for _, text := range []string{
		"Cancel", "Make Nest Nest", "Make Bury Dig", "Push Pop", "Make Later", "Make Kept Kept", "Make Sleep", "Make Fail", "Lock Lock",
		"Index Sum", "Make Offer Look", "Make Unwind", "Make Queue",
	} {
		all = append(all, strings.Fields(text))
	}
	r, methods := sample.Rand(t, 0), strings.Fields("Make Make Make Cancel Look Look Nest Nest Dig Push Pop Later Kept Sleep Fail Lock")
	for range scaled(2, 20) {
		var script []string
		for range scaled(8, 20) {
			script = append(script, methods[r.IntN(len(methods))])
		}
		all = append(all, script)
	}
	return all
}

func scaled(usual, all int) int {
	if sample.All() {
		return all
	}
	return usual
}

func TestServers(t *testing.T) {
	sample.Slow(t, "it builds a program for all targets")
	targets := sample.Some([]string{"local", "native"}, "statefun", "replicated", "beam")
	exe, all := build(t, targets), scripts(t)
	reference := serve(t, exe, "local", "never", "--virtual-clock")
	want := reference.play(all)
	require.Zero(t, reference.metric("records_deleted_total"))
	for _, target := range targets {
		t.Run("answers/"+target, func(t *testing.T) {
			s := serve(t, exe, target, "always", "--virtual-clock")
			require.Equal(t, want, s.play(all))
			s.isEmptied(len(all))
			if target == "native" {
				require.Zero(t, s.keys()["l"], "pages")
			}
		})
		t.Run("canceled/"+target, func(t *testing.T) {
			canceledCall(serve(t, exe, target, "usual", "--virtual-clock"), target == "native" || target == "statefun")
		})
		if target == "native" || target == "statefun" {
			t.Run("dropped/"+target, func(t *testing.T) { droppedWakes(t, exe, target) })
			t.Run("closes/"+target, func(t *testing.T) { manyCloses(serve(t, exe, target, "usual")) })
		}
		t.Run("background/"+target, func(t *testing.T) {
			s := serve(t, exe, target, "always")
			s.call("Start", 0, 50)
			for end := time.Now().Add(time.Minute); s.metric("records_deleted_total") < 50; time.Sleep(20 * time.Millisecond) {
				require.True(t, time.Now().Before(end), "records are left")
			}
		})
	}
	for _, fault := range sample.Of(t, []string{"states", "buffers", "frames", "arguments", "failed"}, 1) {
		t.Run("planted/"+fault, func(t *testing.T) {
			require.NotEqual(t, want, serve(t, exe, "local", fault, "--virtual-clock").play(all))
		})
	}
	for name, test := range map[string]func(*testing.T, string){"workflows": finishedWorkflows, "back": goingBack, "withheld": withheld, "repaired": repaired} {
		t.Run(name, func(t *testing.T) { test(t, exe) })
	}
}

// isEmptied checks that the server deletes all records, and that there were at least n.
func (s server) isEmptied(n int) {
	for end := time.Now().Add(time.Minute); ; time.Sleep(20 * time.Millisecond) {
		if s.advance(1000 * time.Hour); s.metric("records") == 0 {
			break
		}
		require.True(s.t, time.Now().Before(end), "records are left")
	}
	require.GreaterOrEqual(s.t, s.metric("records_deleted_total"), n)
	require.Zero(s.t, s.metric(`collections_total{outcome="failed"}`))
}

func finishedWorkflows(t *testing.T, exe string) {
	s, n := serve(t, exe, "native", "usual", "--virtual-clock"), scaled(1000, 100_000)
	for round := range n / 500 {
		s.call("Start", round, 500)
		s.advance(time.Second)
	}
	s.isEmptied(n)
	left := s.keys()
	for end := time.Now().Add(2 * time.Minute); len(left) > 2 && time.Now().Before(end); left = s.keys() {
		time.Sleep(time.Second) // ended processes and responses expire in the background
	}
	require.Less(t, left["m"], 20, "single values")
	require.Equal(t, []string{"m", "r"}, slices.Sorted(maps.Keys(left)), "only request ids remain: %v", left)
}

func goingBack(t *testing.T, exe string) {
	s := serve(t, exe, "before", "usual", "--virtual-clock")
	data := s.data
	s.call("NewJob", "a")
	require.Equal(t, -1, s.metric("records"), "a program without signals has no collector")
	require.NoError(t, s.Terminate())
	s = serve(t, exe, "after", "usual", "--virtual-clock", "--data", data)
	s.call("Start", "a")
	s.isEmptied(1)
	require.NoError(t, s.Terminate())
	require.Equal(t, "1", serve(t, exe, "before", "usual", "--virtual-clock", "--data", data).call("Count", "a"))
}

// withheld checks that nothing is deleted after a final backup, and while a state is damaged.
func withheld(t *testing.T, exe string) {
	s := serve(t, exe, "native", "usual", "--virtual-clock")
	s.call("NewBox", "a")
	s.box("a", "Make")
	s.box("a", "Make")
	s.value(s.client.SetFinal(t.Context(), true))
	s.advance(time.Hour)
	require.Zero(t, s.metric("records_deleted_total"))
	s.value(s.client.SetFinal(t.Context(), false))
	swap := func(state *storage.State) *storage.State {
		require.NoError(t, s.Terminate())
		old, err := storage.ReadState(s.data, "Box/a")
		require.NoError(t, err)
		require.NoError(t, storage.WriteState(s.data, "Box/a", state))
		require.NoError(t, s.Restart(t.Context()))
		s.advance(time.Hour)
		return old
	}
	intact := swap(&storage.State{Bytes: []byte{0xa1}})
	require.Equal(t, 1, s.metric(`collections_total{outcome="failed"}`))
	swap(intact)
	require.Equal(t, 1, s.metric("records_deleted_total"))
	require.Equal(t, `"1 true"`, s.box("a", "Look"))
}

// repaired restores an earlier state of an entity, as `sfc repair --from` does. The server has
// meanwhile deleted the record of the state's signal, so the signal's values and its close are lost.
func repaired(t *testing.T, exe string) {
	s := serve(t, exe, "native", "usual", "--virtual-clock")
	s.call("NewBox", "a")
	s.box("a", "Make")
	require.NoError(t, s.Terminate())
	earlier, err := storage.ReadState(s.data, "Box/a")
	require.NoError(t, err)

	require.NoError(t, s.Restart(t.Context()))
	require.Equal(t, `"1 true"`, s.box("a", "Look"))
	s.box("a", "Delete")
	s.isEmptied(1)
	require.NoError(t, s.Terminate())

	require.NoError(t, storage.WriteState(s.data, "Box/a", earlier))
	require.NoError(t, s.Restart(t.Context()))
	require.Equal(t, `"open"`, s.box("a", "Look"))
}
