// This file restores the archives of running servers, and compares them with what the clients saw.

package clustertest

import (
	"context"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/conformance/history"
	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

// An archive is a place to which servers archive.
type archive struct {
	builder
	native   string // the executable that opens restored folders
	location string
	files    string // the folder with an entry for each object
}

func folderArchive(t testing.TB, b builder, native string) archive {
	b.t = t
	dir := t.TempDir()
	return archive{b, native, dir, dir}
}

func (a archive) flag() string { return "--archive=" + a.location }

// command returns a command of sfc with the archive as its last argument.
func (a archive) command(args ...string) *exec.Cmd {
	cmd := exec.CommandContext(a.t.Context(), filepath.Join(a.dir, "sfc"), append(args, a.location)...)
	cmd.Env = append(os.Environ(), "SFC_MODULE="+a.root)
	return cmd
}

func (a archive) succeeds(args ...string) string {
	out, err := a.command(args...).CombinedOutput()
	require.NoError(a.t, err, "sfc %s: %s", args, out)
	return string(out)
}

func (a archive) fails(args ...string) string {
	out, err := a.command(args...).CombinedOutput()
	require.Error(a.t, err, "sfc %s: %s", args, out)
	return string(out)
}

// objects returns the objects of all timelines that match a pattern.
func (a archive) objects(pattern string) []string {
	names, _ := filepath.Glob(filepath.Join(a.files, "*", pattern)) // the pattern is valid
	return names
}

// awaitBase waits until the archive can be restored.
func (a archive) awaitBase() {
	require.Eventually(a.t, func() bool {
		out, _ := a.command("archive").Output() // it fails while the archive is empty
		return strings.Contains(string(out), "\n  from ")
	}, time.Minute, 100*time.Millisecond)
}

// awaitArchived waits until an idle server has uploaded all its commits.
func (n *node) awaitArchived() {
	n.t.Helper()
	require.Eventually(n.t, func() bool { return n.metric("sfc_archive_lag_seconds") == 0 }, 3*time.Minute, 50*time.Millisecond)
}

// staysIdle checks that a server which has uploaded its commits uploads nothing more.
func (a archive) staysIdle(n *node) {
	n.awaitArchived()
	before := a.objects("*")
	require.NotEmpty(a.t, before)
	time.Sleep(3 * time.Second)
	assert.Equal(a.t, before, a.objects("*"), "uploads while idle")
}

// restore starts a server on a restored folder.
func (a archive) restore(flags ...string) *node {
	data := "--data=" + a.t.TempDir()
	a.succeeds(append([]string{"restore", data}, flags...)...)
	return startNode(a.t, a.native, data)
}

// allLists returns the items of each list.
func (n *node) allLists() map[string][]int {
	found, err := n.client.Query(n.t.Context(), api.Selection{Type: "List", Limit: lists})
	n.ok(found.Answer, err)
	require.Len(n.t, found.Select[0].Entities, lists)
	all := map[string][]int{}
	for _, e := range found.Select[0].Entities {
		var state struct{ Items []int }
		require.NoError(n.t, json.Unmarshal(e.State, &state))
		all[e.Key] = state.Items
	}
	return all
}

// judgeRestores ends the load, and restores its end and count random times since from.
func (a archive) judgeRestores(l *listLoad, leader *node, from time.Time, count int) {
	length, rnd := time.Since(from), sample.Rand(a.t, 0)
	require.Empty(a.t, l.anomalies(leader))
	final := leader.allLists()
	leader.awaitArchived()
	a.t.Logf("SFC_SEED=%d\n%s", sample.Seed(a.t), a.succeeds("archive", "--verify"))
	require.Equal(a.t, final, a.restore().allLists())
	for range count {
		at := from.Add(time.Duration(rnd.Float64() * float64(length)))
		flag := "--at=" + at.UTC().Format(time.RFC3339Nano)
		a.t.Log("restore", flag)
		n := a.restore(flag)
		l.requirePrefix(n.allLists(), final, at.Sub(l.begin))
		require.NoError(a.t, n.Kill())
	}
}

// requirePrefix checks that got is the state after a prefix of the history, which ends at a time. final gives the order of the writes.
func (l *listLoad) requirePrefix(got, final map[string][]int, at time.Duration) {
	for key, items := range got {
		all := final[key]
		require.True(l.t, slices.Equal(items, all[:min(len(items), len(all))]), "list %s is %v, want a prefix of %v", key, items, all)
	}
	for _, op := range l.ops {
		// Each request is on one side of the cut, by its times and by all that it has written and read.
		done := op.Outcome == history.Done
		before, after := done && op.Return < at, op.Call > at && len(op.Steps) > 2 // a read need not see a commit that is under way
		for _, s := range op.Steps {
			if items := got[s.List]; s.Append != 0 {
				has := slices.Contains(items, s.Append)
				before, after = before || has, after || !has
			} else if done {
				before, after = before || len(s.Seen) < len(items), after || len(s.Seen) > len(items)
			}
		}
		require.False(l.t, before && after, "the state at %v neither precedes nor follows %+v", at, op)
	}
}

func TestArchiveInFolder(t *testing.T) {
	sample.Slow(t, "it builds a program, and restores its archive ten times")
	b := newBuilder(t)
	a := folderArchive(t, b, b.pay("native", withLists("")...))
	n := startNode(t, a.native, "--data="+t.TempDir(), a.flag())
	n.awaitArchived()
	l := startLists(t, []*node{n}, slices.Repeat(allKinds, 4))
	from, rnd := time.Now(), sample.Rand(t, 1)
	for range 3 {
		l.advances(time.Duration(rnd.IntN(1500))*time.Millisecond, n)
		require.NoError(t, n.Kill())
		require.NoError(t, n.Restart(t.Context()))
	}
	l.advances(0, n)
	a.judgeRestores(l, n, from, 10)
	require.Len(t, a.objects("base-*"), 1, "a kill needs no new base")
}

// refuses runs a server that must refuse to start, and returns its output.
func (a archive) refuses(flags ...string) string {
	ctx, cancel := context.WithTimeout(a.t.Context(), time.Minute)
	defer cancel()
	out, err := exec.CommandContext(ctx, a.native, append(flags, "--listen=127.0.0.1:0", a.flag())...).CombinedOutput()
	require.Error(a.t, err)
	require.NoError(a.t, ctx.Err(), "%s", out)
	return string(out)
}

// accept runs the command `sfc archive --accept` that text proposes.
func (a archive) accept(text string) {
	command := regexp.MustCompile(`sfc archive --accept (\w+)`).FindStringSubmatch(text)
	require.NotNil(a.t, command, text)
	require.Contains(a.t, a.succeeds("archive", "--accept="+command[1]), "accepted finding")
}

func TestArchiveAtTheStart(t *testing.T) {
	sample.Slow(t, "it builds a program")
	b := newBuilder(t)
	folderArchive(t, b, b.pay("native", withLists("")...)).testStart()
}

// testStart starts servers on empty and outdated folders. The archive must exist, and be empty.
func (a archive) testStart() {
	t, first, outdated := a.t, a.t.TempDir(), a.t.TempDir()
	serve := func(dir string, use func(*node), flags ...string) {
		n := startNode(t, a.native, append(flags, "--data="+dir, a.flag())...)
		use(n)
		require.Positive(t, n.metric("sfc_disk_free_bytes"))
		n.awaitArchived()
		require.NoError(t, n.Terminate())
	}
	serve(first, func(n *node) { n.call("NewTill", "a") }, "--restore-if-empty")
	require.NoError(t, os.CopyFS(outdated, os.DirFS(first)))
	serve(first, func(n *node) { n.call("Till/a/Remind", 1) }, "--restore-if-empty")

	require.Contains(t, a.refuses("--data="+t.TempDir()), "--restore-if-empty")
	require.Contains(t, a.refuses("--data="+t.TempDir(), "--resume-after-restore"), "only applies to")
	serve(t.TempDir(), func(n *node) { require.True(t, n.processes("1 Till.remind").Held) }, "--restore-if-empty")
	serve(t.TempDir(), func(n *node) { require.False(t, n.processes("1 Till.remind").Held) }, "--restore-if-empty", "--resume-after-restore")
	a.succeeds("archive", "--verify")

	require.Contains(t, a.fails("archive", "--accept=0123456789abcdef"), "it has no finding")
	a.accept(a.refuses("--data=" + outdated))
	serve(outdated, func(n *node) { n.call("NewTill", "b") })
	a.succeeds("archive", "--verify")
	serve(t.TempDir(), func(n *node) { n.call("Till/b/Remind", 1) }, "--restore-if-empty")

	serve(first, func(n *node) {
		// Two other histories have continued without this folder.
		n.awaitMetric("sfc_archive_findings", 2)
		require.Contains(t, a.fails("archive", "--verify"), "open findings")
		for range 2 {
			a.accept(a.succeeds("archive"))
		}
		require.Eventually(t, func() bool { return n.metric("sfc_archive_findings") == 0 }, time.Minute, 50*time.Millisecond)
	}, "--archive-check=false")
}

func TestArchiveOfMirror(t *testing.T) {
	sample.Slow(t, "it builds three targets")
	b := newBuilder(t)
	native := b.pay("native")
	for _, target := range []string{"beam", "statefun"} {
		exe := b.pay(target)
		t.Run(target, func(t *testing.T) { folderArchive(t, b, native).testMirror(exe) })
		t.Run(target+" on flink", func(t *testing.T) {
			sample.With(t, sample.Engines)
			folderArchive(t, b, native).testMirror(exe, "--workers=2")
		})
	}
}

func (a archive) testMirror(exe string, args ...string) {
	t, move := a.t, request("Till/a/Move", "b")
	move.ID = "move"
	n := startNode(t, exe, append(args, "--data="+t.TempDir(), a.flag())...)
	n.call("NewTill", "a")
	a.awaitBase()
	n.call("NewTill", "b")
	n.ok(n.client.Call(t.Context(), move))
	n.call("Till/b/Remind", 1)
	due := n.processes("1 Till.remind").Processes[0].Due
	found, err := n.client.Query(t.Context(), api.Selection{Type: "Till"}) // it waits for the mirror
	n.ok(found.Answer, err)
	a.staysIdle(n)
	a.succeeds("archive", "--verify")

	n = a.restore()
	list := n.processes("1 Till.remind")
	require.True(t, list.Held)
	require.True(t, due.Equal(list.Processes[0].Due))
	for range 2 { // the repeated request has no effect
		var from, to struct{ Paid int }
		n.state("Till", "a", &from)
		n.state("Till", "b", &to)
		require.Equal(t, []int{-1, 1}, []int{from.Paid, to.Paid})
		n.ok(n.client.Call(t.Context(), move))
	}
	n.ok(n.client.ResumeProcesses(t.Context()))
}
