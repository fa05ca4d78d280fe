// This file tests loops over sfc.Select through kills, upgrades and backups.

package clustertest

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/internal/project/module"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

// single returns an executable of the program in one file, which may import package sfc. edits are
// as for [builder.pay].
func (b builder) single(file, target string, edits ...string) string {
	source, err := os.ReadFile(file)
	require.NoError(b.t, err)
	dir := filepath.Join(b.t.TempDir(), "single")
	require.NoError(b.t, os.Mkdir(dir, 0o700))
	for name, text := range map[string]string{
		"go.mod":    fmt.Sprintf("module example.com/single\ngo 1.27.0\nrequire %s v0.0.0\nreplace %[1]s => %q\n", module.Path, b.root),
		"sfc.yaml":  "sfc: v1\n" + b.config,
		"single.go": strings.NewReplacer(edits...).Replace(string(source)),
	} {
		require.NoError(b.t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
	}
	return b.compile(target, dir, ".")
}

// nightlyHelpers is added to the recipe. The job waits at a loan for as long as the loan has a
// Gate, so the job cannot end before the test has killed the server.
const nightlyHelpers = `
//sfc:entity
type Gate struct{ ID int }

func NewGate(id int) *Gate { return &Gate{ID: id} }
func (g *Gate) Key() int   { return g.ID }
func (g *Gate) Open()      { sfc.Delete(g) }

func pass(id int) {
	for id%1000 == 0 && sfc.Exists(sfc.Get[Gate](id)) {
		time.Sleep(100 * time.Millisecond)
	}
}

func Fill(from, to int, late bool) {
	for id := from; id < to; id++ {
		NewLoan(id, late)
	}
}
`

// nightly returns an executable of the recipe. Its process fails if its variables exceed 16 KiB.
func (b builder) nightly(target string) string {
	b.config = "limits: {message: 16384}\n"
	return b.single(filepath.Join(b.root, "examples", "recipes", "nightly.go"), target,
		`"context"`, `"context"; "time"`, "batch = nil", "batch = nil; pass(charged)", "// A Loan costs", nightlyHelpers+"// A Loan costs")
}

func TestNightlyJob(t *testing.T) {
	loans := 4000
	if sample.All() {
		loans = 200_000
	}
	n := startNode(t, newBuilder(t).nightly("native"), "--data", t.TempDir())
	testNightlyJob(n, loans, n.crash, n.crash)
}

// TestNightlyJobOnFlink runs the nightly job on one worker. With two workers, half of the job's
// calls would pass through Kafka, one after another, which is much slower.
func TestNightlyJobOnFlink(t *testing.T) {
	sample.With(t, sample.Engines)
	exe, d := newBuilder(t).nightly("beam"), newCluster(t, "beam", 1)
	n := startNode(t, exe, "--engine=remote", "--kafka="+d.cluster.Kafka, "--data", t.TempDir(),
		"--flink="+d.cluster.Flink, "--parallelism=1", "--job-server="+d.cluster.JobServer)
	testNightlyJob(n, 200_000, n.crash, func() { // Either worker may have the job.
		d.kill("taskmanager-1")()
		d.kill("taskmanager-2")()
	})
}

// crash kills the server, and starts it again.
func (n *node) crash() {
	require.NoError(n.t, n.Kill())
	require.NoError(n.t, n.Restart(n.t.Context()))
}

// persist sends a request until its outcome is known, and returns its result.
func (n *node) persist(id, name string, args ...any) string {
	r := request(name, args...)
	r.ID = id
	for range 100 {
		a, err := n.client.Call(n.t.Context(), r)
		if a.Code != "Unavailable" {
			return n.ok(a, err)
		}
		time.Sleep(time.Second)
	}
	require.FailNow(n.t, "no response", id)
	return ""
}

// testNightlyJob runs the nightly job. It calls the first function in kills after a quarter of the
// job, and the second after three quarters.
func testNightlyJob(n *node, loans int, kills ...func()) {
	const batch = 100
	for from := -batch; from < loans; from += batch {
		n.persist(fmt.Sprint("fill", from), "Fill", from, from+batch, from >= 0)
	}
	gates := []int{loans / 2, loans}
	for _, gate := range gates {
		n.call("NewGate", gate)
	}
	began := time.Now()
	callers{jobs{n}}.start("night", "Nightly", "[5]")
	for i, gate := range gates {
		key := fmt.Sprint(gate - loans/4)
		require.Eventually(n.t, func() bool {
			a, err := n.client.State(n.t.Context(), "Loan", key)
			return err == nil && strings.Contains(string(a.Value), `"Fees":5`)
		}, 30*time.Minute, 50*time.Millisecond)
		n.t.Logf("loan %s after %s, with a heap of %.0f MB", key, time.Since(began), n.metric("go_memstats_heap_alloc_bytes")/1e6)
		kills[i]()
		n.persist(fmt.Sprint("open", gate), fmt.Sprintf("Gate/%d/Open", gate))
	}
	require.Equal(n.t, fmt.Sprint(loans), n.persist("night", "Nightly", 5))
	n.t.Logf("%d loans after %s", loans, time.Since(began))

	found, err := n.client.Query(n.t.Context(), api.Selection{Type: "Loan", Count: true, Group: "Fees"})
	n.ok(found.Answer, err)
	require.Equal(n.t, []api.Group{{Value: []byte("0"), Count: batch}, {Value: []byte("5"), Count: loans}}, found.Select[0].Groups)
}

// TestSelectAcrossVersions lets later versions of a program continue a loop from a stored backup.
// In the backup, the loop is waiting on the first of its two pages.
func TestSelectAcrossVersions(t *testing.T) {
	sample.Slow(t, "it builds several versions of a program")
	const source, stored = "testdata/selecting/selecting.go", "testdata/selecting-v1.tar"
	// The backup has real times, so the wait must be long enough never to end by itself.
	const hours = 876_000
	b := newBuilder(t)
	start := func(t *testing.T, exe string, args ...string) callers {
		return callers{jobs{startNode(t, exe, append(args, "--data", t.TempDir(), "--virtual-clock", "--horizon=2000000h")...)}}
	}
	if _, err := os.Stat(stored); err != nil && sample.Update() {
		c := start(t, b.single(source, "native"))
		c.call("Fill")
		c.start("a", "Count", fmt.Sprint([]int{hours}))
		text, err := os.ReadFile(c.backup())
		require.NoError(t, err)
		require.NoError(t, os.WriteFile(stored, text, 0o600))
	}
	b.flags = []string{"--previous", start(t, b.single(source, "native"), "--restore", stored).URL()}
	const migration = "//sfc:migrate Seat 1\nfunc check(s struct{ Row int }) struct{ Row int } { s.Row += 0 / (s.Row - 280); return s }"
	for _, x := range []struct {
		name, want string
		edits      []string
	}{
		{"same program", "200 290", nil},
		{"other filter", "200 290", []string{">= first", "< first"}},
		{"edit behind the loop", "200 -290", []string{"return n, nil", "return -n, nil"}},
		{"unreadable entity", "422 Application Unavailable: a query cannot read Seat/280", []string{"// MIGRATION", migration}},
	} {
		t.Run(x.name, func(t *testing.T) {
			c := start(t, b.single(source, "native", x.edits...), "--restore", stored)
			c.ok(c.client.ResumeProcesses(t.Context()))
			c.ok(c.client.Advance(t.Context(), 2*hours*time.Hour))
			c.result("a", x.want)
		})
	}
	t.Run("erasure", func(t *testing.T) {
		c := start(t, b.single(source, "native", "// MIGRATION", "func (s *Seat) Leave() { sfc.Delete(s) }"), "--restore", stored)
		for key, isInPage := range map[string]bool{"200": true, "290": false} {
			c.call("Seat/" + key + "/Leave")
			a, err := c.client.Erase(t.Context(), "Seat", key)
			c.ok(a, err)
			require.Equal(t, isInPage, strings.Contains(string(a.Value), `"kept"`), "seat %s", key)
		}
	})
}
