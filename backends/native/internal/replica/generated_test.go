// This file runs versions of a generated program as child processes: outside calls, upgrades, and changes of paged states.

package replica

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends"
	"github.com/stateful-entities/sfc/backends/gateway"
	"github.com/stateful-entities/sfc/backends/internal/chain"
	"github.com/stateful-entities/sfc/backends/native"
	"github.com/stateful-entities/sfc/frontend"
	"github.com/stateful-entities/sfc/internal/deploy/child"
	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/internal/testing/sample"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
)

const outsideTimeout = 4 * time.Second

// buildVersions returns an executable whose first argument is the version of testdata/app to serve.
func buildVersions(t *testing.T) string {
	const own, service = "github.com/stateful-entities/sfc", "example.com/app/service"
	dir := t.TempDir()
	root, err := filepath.Abs("../../../..")
	require.NoError(t, err)
	require.NoError(t, os.CopyFS(dir, os.DirFS("testdata/app")))
	read := func(name string) string {
		text, err := os.ReadFile(name)
		require.NoError(t, err)
		return string(text)
	}
	put := func(name, text string) {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
	}
	put("go.mod", strings.Replace(read(root+"/go.mod"), own, "example.com/app", 1)+fmt.Sprintf("require %s v0.0.0\nreplace %[1]s => %q\n", own, root))
	put("go.sum", read(root+"/go.sum"))
	source, imports, targets := read("testdata/app/app.go"), "", ""
	for name, text := range map[string]string{
		"first":   source,
		"hasty":   strings.Replace(source, "time.Hour", "time.Millisecond); j.Cut(0", 1), // changes the past and the future of nap
		"indexed": strings.Replace(source, "Done int", "Done int //sfc:index", 1),
		"scaled":  source + "\n//sfc:migrate Job 1\nfunc scale(old struct{ Done int }) (now struct{ Done int }) { now.Done = 100 * old.Done; return now }\n",
	} {
		put("app.go", text)
		r, err := frontend.Compile(frontend.Options{Dir: dir, Outside: []string{service}})
		require.NoError(t, err)
		b, err := native.Backend{}.Lower(r.Program, backends.Options{
			Tool: "sfc", Library: "example.com/app/" + name, Target: map[string]string{"replicate": "true"},
			Outside: map[string]gateway.Outside{service: {Timeout: outsideTimeout, Parallel: 256, Retries: execution.Retries{Attempts: 3}}},
		})
		require.NoError(t, err)
		require.NoError(t, b.Write(filepath.Join(dir, name)))
		imports, targets = imports+fmt.Sprintf(`;"example.com/app/%s"`, name), targets+fmt.Sprintf("%q: %[1]s.Target,", name)
	}
	put("app.go", `package main; import ("os"; "`+own+`/backends/gateway"`+imports+`)
		func main() { os.Args = os.Args[1:]; gateway.Main(map[string]func() gateway.Target{`+targets+`}[os.Args[0]]()) }`)
	out, err := exec.Command("go", "build", "-C", dir, "-ldflags=-s -w", "-o", "app").CombinedOutput()
	require.NoError(t, err, "%s", out)
	return filepath.Join(dir, "app")
}

type generated struct {
	*deployment
	exe string
}

type spawned struct {
	*machine
	*child.Server
}

func (g generated) spawn(version string, args ...string) spawned {
	s := child.NewServer(g.exe, append([]string{version, "--listen=127.0.0.1:0", "--kafka", g.broker, "--data", g.TempDir()}, args...)...)
	require.NoError(g, s.Restart(g.Context()))
	g.Cleanup(func() { _ = s.Kill() })
	return spawned{&machine{Settings: NewSettings(&runner.Program{ID: "example.com/app"}, nil), d: g.deployment, url: s.URL()}, s}
}

// begin starts the first server, and creates the job j.
func (g generated) begin(args ...string) spawned {
	s := g.spawn("first", args...)
	require.Equal(g, `"j"`, s.call(api.Request{Name: "NewJob", Args: []any{"j"}}))
	return s
}

// replace starts a server, and stops the leader.
func (g generated) replace(leader spawned, version string, args ...string) spawned {
	s := g.spawn(version, args...)
	s.shows("/readyz", "200 ")
	require.NoError(g, leader.Terminate())
	return s
}

func (s spawned) job(method string, args ...any) {
	require.Equal(s.d, "null", s.call(api.Request{Type: "Job", Key: "j", Name: method, Args: args}))
}

func (s spawned) shows(path, want string) {
	s.d.Helper()
	require.EventuallyWithT(s.d, func(t *assert.CollectT) { assert.Contains(t, s.send("GET", path, ""), want) }, time.Minute, 20*time.Millisecond)
}

func (d *deployment) serve(f http.HandlerFunc) string {
	s := httptest.NewServer(f)
	d.Cleanup(s.Close)
	return s.URL
}

func TestGenerated(t *testing.T) {
	sample.Slow(t, "it builds a program, and waits for outside calls to time out")
	exe := buildVersions(t)
	for name, test := range map[string]func(generated){
		"handover": callsThroughHandover, "failover": callsThroughFailover, "poison": poisonedCall, "upgrades": upgrades,
		"full": fullFolder, "index": crashInIndexBuild, "changes": pagedChanges, "attempts": attemptsThroughHandovers,
	} {
		t.Run(name, func(t *testing.T) { test(generated{newDeployment(t), exe}) })
	}
}

func callsThroughHandover(g generated) {
	var calls atomic.Int64
	a := g.begin()
	url := g.serve(func(http.ResponseWriter, *http.Request) { calls.Add(1); time.Sleep(300 * time.Millisecond) })
	for round := 1; round <= 4; round++ {
		b := g.spawn("first")
		for range 20 {
			a.job("Call", url+"/")
			a.job("Fork", url+"/")
		}
		require.NoError(g, a.Terminate())
		a = b
		a.shows("/v1/Job/j", fmt.Sprintf(`"Done":%d,`, 60*round))
		require.EqualValues(g, 60*round, calls.Load())
	}
}

func attemptsThroughHandovers(g generated) {
	var calls atomic.Int64
	url := g.serve(func(http.ResponseWriter, *http.Request) { calls.Add(1); panic(http.ErrAbortHandler) })
	s := g.begin()
	s.job("Call", url+"/")
	s.job("Fork", url+"/")
	for round := int64(1); round <= 2; round++ {
		g.eventually(func() bool { return calls.Load() >= 3*round })
		s = g.replace(s, "first")
	}
	s.shows("/v1/processes", `"processes":[]`)
	require.EqualValues(g, 3*3, calls.Load())
}

func callsThroughFailover(g generated) {
	var began sync.Map
	var calls atomic.Int64
	var killed atomic.Pointer[time.Time]
	url := g.serve(func(_ http.ResponseWriter, r *http.Request) {
		if _, again := began.LoadOrStore(r.URL.Path, true); !again {
			calls.Add(1)
			<-r.Context().Done()
		} else if at := killed.Load(); at != nil {
			assert.Greater(g, time.Since(*at), lease+outsideTimeout)
		}
	})
	a, b := g.begin(), g.spawn("first")
	a.job("Call", url+"/")
	a.job("Fork", url+"/")
	g.eventually(func() bool { return calls.Load() == 3 })
	killed.Store(new(time.Now()))
	require.NoError(g, a.Kill())
	b.job("Finish")
	g.replace(b, "indexed").shows("/v1/Job/j", `"Done":4,`) // a handover does not end the wait
}

func poisonedCall(g generated) {
	var cured atomic.Bool
	var deaths atomic.Int64
	url := g.serve(func(w http.ResponseWriter, _ *http.Request) {
		if !cured.Load() {
			deaths.Add(1)
			w.WriteHeader(http.StatusGone)
		}
	})
	s := g.begin()
	s.send("POST", "/v1/Job/j/Call", fmt.Sprintf("[%q]", url))
	for n := range int64(5) {
		g.eventually(func() bool { return deaths.Load() > n })
		s = g.spawn("first")
	}
	s.shows("/v1/processes", "died 5 times")
	cured.Store(true)
	require.Contains(g, s.send("POST", "/v1/processes/1/retry", ""), "200 ")
	s.shows("/v1/Job/j", `"Done":1,`)
}

func upgrades(g generated) {
	s := g.begin()
	s.job("Nap")
	s.shows("/v1/Job/j", `"Done":1,`)
	unfit := g.spawn("hasty")
	unfit.shows("/readyz?engine", "cannot continue some processes")
	require.NoError(g, unfit.Terminate())

	s = g.replace(s, "hasty", "--hold")
	s.shows("/v1/processes", `"held":true`)
	require.Contains(g, s.send("POST", "/v1/processes/resume", ""), "cannot continue some processes")
	require.Contains(g, s.send("POST", "/v1/processes/1/restart", ""), "200 ")
	require.Contains(g, s.send("POST", "/v1/processes/resume", ""), "200 ")
	s.shows("/v1/Job/j", `"Done":3,`)

	s = g.replace(s, "scaled")
	s.shows("/v1/Job/j", `"Done":300,`)
	s = g.replace(s, "first")
	s.shows("/v1/Job/j", `"Done":3,`)
	s = g.replace(s, "scaled")
	s.shows("/v1/Job/j", `"Done":300,`)
	old := g.spawn("first") // fit until a migrated state is stored
	s.job("Finish")
	require.NoError(g, s.Terminate())
	old.shows("/v1/Job/j", "cannot take over")
	g.spawn("scaled")
	old.shows("/v1/Job/j", `"Done":301,`)
}

func crashInIndexBuild(g generated) {
	s := g.begin()
	for n := range int64(3) { // the batches after that of the program: the list of indexes, the entries, and the list again
		require.NoError(g, s.Terminate())
		building := exec.CommandContext(g.Context(), g.exe, "indexed", "--listen=127.0.0.1:0", "--kafka", g.broker, "--data", g.TempDir())
		arrived, dead := make(chan struct{}), make(chan struct{})
		g.at(chain.Batch, n+2, func(chain.Record) fate { close(arrived); <-dead; return lost })
		require.NoError(g, building.Start())
		<-arrived
		require.NoError(g, building.Process.Kill())
		require.Error(g, building.Wait())
		close(dead)
		s = g.spawn("indexed")
		require.Contains(g, s.send("GET", fmt.Sprint("/v1/Job?where=Done==", n), ""), `"ID":"j"`)
		s = g.replace(s, "first")
		s.job("Finish")
	}
}

func fullFolder(g generated) {
	dir := g.TempDir()
	full := child.NewServer("sh", "-c", `ulimit -f 400; exec "$0" "$@"`, g.exe, "first", "--listen=127.0.0.1:0", "--kafka", g.broker, "--data", dir)
	require.NoError(g, full.Restart(g.Context()))
	defer func() { _ = full.Kill() }()
	s := g.begin()
	for range 20 {
		s.job("Grow", 10_000)
		s.job("Finish")
	}
	require.ErrorContains(g, full.Terminate(), "file too large")
	g.replace(s, "first", "--data", dir).shows("/v1/Job/j", `"Done":20,`)
}

func pagedChanges(g generated) {
	s := g.begin("--kafka-changes", "--page-size=64", "--partitions=1")
	var want []string
	note := func() {
		state := strings.TrimSpace(strings.TrimSuffix(s.send("GET", "/v1/Job/j", "")[4:], "<nil>"))
		if change := `{"entity":"Job/j",` + state[1:]; want == nil || change != want[len(want)-1] {
			want = append(want, change)
		}
	}
	note()
	for _, c := range [][]any{
		{"Grow", 2}, {"Set", 1, 1}, {"Hide"}, {"Grow", 300}, {"Set", 200, 7}, {"Set", 200, 7}, {"Unset", 100}, {"Unset", 100}, nil,
		{"Set", 200, 7}, {"Finish"}, {"Set", 200, 8}, {"Cut", 150}, {"Cut", 150}, {"Cut", 0},
	} {
		if c == nil {
			s = g.replace(s, "first", "--page-size=64")
			continue
		}
		s.job(c[0].(string), c[1:]...)
		note()
	}
	s.job("Remove")
	want = append(want, `{"entity":"Job/j","state":null}`, "")
	var got []string
	g.eventually(func() bool { got = g.values(s.topic(topicChanges), len(want)); return got[len(got)-1] == "" })
	require.Equal(g, want, got)
}
