// This file tests signals, kept timers and durable locks when processes are overdue, dropped or restarted.

package clustertest

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/testing/sample"
)

func TestSignals(t *testing.T) {
	sample.Slow(t, "it builds a program for four targets")
	b := newBuilder(t)
	for _, target := range sample.Some([]string{"native"}, "local", "statefun", "beam") {
		t.Run(target, func(t *testing.T) {
			exe := b.sampled("signals", target)
			if target == "local" {
				testSignals(jobs{startNode(t, exe, "--virtual-clock")})
				return
			}
			t.Run("waits", func(t *testing.T) {
				j := jobs{startNode(t, exe, append(durable(t, target), "--virtual-clock")...)}
				testSignals(j)
				testOverdue(j)
				testErasedTimer(j)
			})
			t.Run("restarts", func(t *testing.T) {
				args := durable(t, target)
				j := jobs{startNode(t, exe, args...)}
				testContendedLock(j, func() {
					require.NoError(t, j.Kill())
					require.NoError(t, j.Restart(t.Context()))
				})
				testHandedValues(j, func() jobs {
					require.NoError(t, j.Stop())
					return jobs{startNode(t, exe, append(args, "--hold")...)}
				})
			})
			t.Run("stored", func(t *testing.T) { testStoredLocks(t, exe) })
			if target == "native" {
				t.Run("upgrades", func(t *testing.T) { testUpgradedSignals(t, b) })
			}
		})
	}
}

func TestSignalsOnFlink(t *testing.T) {
	sample.With(t, sample.Engines)
	b := newBuilder(t)
	for _, target := range []string{"statefun", "beam"} {
		t.Run(target, func(t *testing.T) {
			j := jobs{startNode(t, b.sampled("signals", target), "--data", t.TempDir(), "--workers=2")}
			testContendedLock(j, func() {})
			j.begin("restarted", "Await", "after")
			j.waits("Job.await select")
			j.change(0, "restart")
			j.call("Job/restarted/Vote", 1)
			j.waits()
			require.Equal(t, "1;", j.log("restarted"))
		})
	}
}

// jobs is a server of testdata/signals.
type jobs struct{ *node }

// begin creates a job, and calls one of its methods.
func (j jobs) begin(id, method string, args ...any) {
	j.call("NewJob", id)
	j.call("Job/"+id+"/"+method, args...)
}

func (j jobs) advance(d time.Duration) { j.ok(j.client.Advance(j.t.Context(), d)) }

// change drops or restarts the process with the given index in the list.
func (j jobs) change(index int, verb string) {
	list, err := j.client.Processes(j.t.Context(), 0, false)
	require.NoError(j.t, err)
	j.ok(j.client.ChangeProcess(j.t.Context(), list.Processes[index].ID, verb))
}

func (j jobs) log(id string) string {
	var job struct{ Log string }
	j.state("Job", id, &job)
	return job.Log
}

// ends lets all processes end, and checks the log of a job.
func (j jobs) ends(id, want string) {
	j.t.Helper()
	j.advance(5 * time.Hour)
	require.Equal(j.t, want, j.log(id), id)
	j.waits()
}

func testSignals(j jobs) {
	for _, x := range [][2]string{{"Lease", "warned;ended;"}, {"Abort", "storm;"}, {"Local", "3 true true;"}} {
		j.begin(x[0], x[0])
		j.ends(x[0], x[1])
	}
	for _, verb := range []string{"restart", "drop"} {
		again := func(method string, args ...any) {
			if j.change(0, verb); verb == "drop" {
				j.call("Job/"+method, args...)
			}
		}
		for _, form := range []string{"after", "forwarded"} {
			id := verb + form
			j.begin(id, "Await", form)
			again(id+"/Await", form)
			j.call("Job/"+id+"/Vote", 1)
			j.ends(id, "1;")
		}

		id := verb + "sender"
		j.begin(id, "Produce")
		again(id + "/Produce")
		j.call("Job/" + id + "/Consume")
		j.ends(id, "0;1;2;3;")

		id = verb + "holder"
		j.begin(id, "Write", "a", hour)
		j.call("Job/"+id+"/Write", "b", hour)
		again(id+"/Write", "a", hour)
		j.ends(id, "(a;(b;);(a;);")
	}

	j.begin("failed", "Write", "panic", 0)
	j.call("Job/failed/Write", "dropped", 0)
	j.call("Job/failed/Write", "next", 0)
	j.advance(time.Hour)
	j.change(1, "drop")
	j.change(0, "drop")
	j.ends("failed", "(panic;(next;);")

	j.begin("readers", "Read", 1)
	j.call("Job/readers/Read", 1000)
	j.call("Job/readers/Read", 2)
	j.call("Job/readers/Write", "w", 0)
	j.advance(time.Hour)
	j.waits("Job.Read$1 time.Sleep", "Job.Write$1 signal")
	j.change(0, "drop")
	j.ends("readers", "(w;);")

	j.begin("deleted", "Expire")
	j.call("Job/deleted/Delete")
	j.advance(time.Hour)
	j.waits()

	j.begin("timer", "Remind", "due")
	j.change(0, "drop")
	j.call("Job/timer/Reset")
	j.advance(time.Minute)
	j.change(0, "drop")
	j.call("Job/timer/Reset")
	j.change(0, "restart")
	j.ends("timer", "false;false;due;")
}

// pass moves the clock while no process gets a turn.
func (j jobs) pass(d time.Duration) {
	j.ok(j.client.SetFinal(j.t.Context(), true))
	j.advance(d)
	j.ok(j.client.SetFinal(j.t.Context(), false))
}

// testOverdue sends signals before and after timeouts, when the processes have had no turn for some time.
func testOverdue(j jobs) {
	for _, x := range []struct {
		after time.Duration
		vote  int
		want  string
	}{{30 * time.Minute, 1, "1;"}, {90 * time.Minute, 1, "expired;"}, {90 * time.Minute, 0, "expired;"}} {
		var ids []string
		for i, form := range append(slices.Repeat([]string{"reminder"}, 4), "after", "context", "kept", "forwarded", "ticker") {
			ids = append(ids, fmt.Sprint(i, form, x.after, "-", x.vote))
			j.begin(ids[len(ids)-1], "Await", form)
		}
		j.pass(x.after)
		require.Empty(j.t, j.log(ids[0]), "the process is overdue")
		j.call("VoteAll", ids, x.vote)
		for _, id := range ids {
			j.ends(id, x.want)
		}
	}
	j.begin("worker", "Work")
	j.pass(time.Hour)
	j.call("Job/worker/Item", 7)
	j.ends("worker", "7;")
	j.begin("stopped", "Remind", "due")
	j.pass(2 * time.Hour)
	j.call("Job/stopped/Stop")
	j.ends("stopped", "false;due;")
}

// testHandedValues restarts and drops processes that were handed a value while they were held. hold starts the server again with --hold.
func testHandedValues(j jobs, hold func() jobs) {
	j.begin("restarted", "Await", "after")
	j.begin("dropped", "Await", "after")
	j.waits("Job.await select", "Job.await select")
	j = hold()
	j.call("VoteAll", []string{"restarted", "dropped"}, 1)
	j.call("VoteAll", []string{"restarted", "dropped"}, 2)
	j.change(1, "drop")
	j.change(0, "restart")
	j.call("Job/dropped/Await", "after")
	j.waits("Job.await", "Job.await", "sfc.wake", "sfc.wake")
	j.ok(j.client.ResumeProcesses(j.t.Context()))
	j.waits()
	require.Equal(j.t, "1;1;", j.log("restarted")+j.log("dropped"))
	require.NoError(j.t, j.Stop())
}

func testErasedTimer(j jobs) {
	const address = "ada@example.com"
	j.begin("erased", "Remind", address)
	j.advance(time.Minute)
	j.call("Job/erased/Delete")
	j.ok(j.client.Erase(j.t.Context(), "Job", "erased"))
	j.waits()
	text, err := os.ReadFile(j.backup())
	require.NoError(j.t, err)
	require.False(j.t, strings.Contains(string(text), address), "the backup has the address")
}

// testContendedLock lets processes contend for a lock in real time, and calls kill meanwhile.
func testContendedLock(j jobs, kill func()) {
	const count = 12
	j.call("NewJob", "contended")
	for range count {
		j.call("Job/contended/Write", "", 50)
	}
	kill()
	j.waits()
	require.Equal(j.t, strings.Repeat("(;);", count), j.log("contended"))
}

// testStoredLocks restores a backup with durable locks and timeouts in the first version of their format. SFC_UPDATE=1 writes it if it is missing.
func testStoredLocks(t *testing.T, exe string) {
	const stored = "testdata/signals-v1.tar"
	if _, err := os.Stat(stored); err != nil && sample.Update() {
		j := jobs{startNode(t, exe, "--data", t.TempDir(), "--virtual-clock")}
		j.begin("locked", "Write", "a", hour)
		j.call("Job/locked/Write", "b", hour)
		j.begin("kept", "Await", "kept")
		text, err := os.ReadFile(j.backup())
		require.NoError(t, err)
		require.NoError(t, os.WriteFile(stored, text, 0o600))
	}
	j := jobs{startNode(t, exe, "--data", t.TempDir(), "--virtual-clock", "--restore", stored)}
	j.ok(j.client.ResumeProcesses(t.Context()))
	j.ends("locked", "(a;);(b;);")
	j.ends("kept", "expired;")
}

// testUpgradedSignals upgrades to a version with other fields in a captured struct, another waiting function, and a timer's method that waits.
func testUpgradedSignals(t *testing.T, b builder) {
	args := []string{"--data", t.TempDir(), "--virtual-clock"}
	j := jobs{startNode(t, b.edited("edited", "native"), args...)}
	for _, method := range []string{"Capture", "Await", "Later"} {
		j.begin(method, method)
	}
	require.NoError(t, j.Stop())
	j = jobs{startNode(t, b.edited("edited", "native", "a, b string", "c, b, a string", `"old "`, `"new "`, "// func", "func"), append(args, "--hold")...)}
	j.change(1, "restart")
	j.ok(j.client.ResumeProcesses(t.Context()))
	j.call("Job/Await/Send")
	j.call("Job/Later/Hold")
	j.ends("Capture", "ab")
	j.ends("Await", "new value")
	j.ends("Later", "held;locked;locked;")
}
