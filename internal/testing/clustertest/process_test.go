// This file tests that operators see the same processes on every durable target, and that moves carry them.

package clustertest

import (
	"math"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

func TestOperatingProcesses(t *testing.T) {
	sample.Slow(t, "it builds three versions of a program for three targets")
	b := newBuilder(t)
	for _, target := range sample.Some([]string{"statefun"}, "native", "beam") {
		t.Run(target, func(t *testing.T) {
			exe := b.pay(target)
			t.Run("verbs", func(t *testing.T) { testVerbs(t, startNode(t, exe, durable(t, target)...)) })
			t.Run("a stuck payment", func(t *testing.T) { testStuckPayment(t, exe, target) })
			t.Run("giving up", func(t *testing.T) { testGivingUp(t, startNode(t, exe, durable(t, target)...)) })
			t.Run("upgrades", func(t *testing.T) {
				changed := b.pay(target, "func (t *Till) remind() { t.Expired++ }", "func (t *Till) remind() { t.Expired += 10 }", `"begun"`, `"started"`, `"mail"`, `"letter"`)
				forgetful := b
				forgetful.flags = []string{"--drop-old-code"}
				unfit := forgetful.pay(target, "time.Sleep(time.Hour)", `time.Sleep(2 * time.Hour); o.note("on its way")`)
				testUpgrades(t, exe, changed, unfit, durable(t, target))
				testMoveIntoNewCode(t, exe, changed, durable(t, target))
			})
		})
	}
}

func testVerbs(t *testing.T, n *node) {
	change := func(id uint64, verb string) string {
		a, err := n.client.ChangeProcess(t.Context(), id, verb)
		require.NoError(t, err)
		return a.Code
	}
	n.call("NewOrder", "o")
	n.call("Order/o/Ship")
	failed := n.processes("1 ship Panic").Processes[0]
	require.Equal(t, "not ready", failed.Detail)
	require.Contains(t, failed.At, "pay.go:")
	require.JSONEq(t, `{"o":"o"}`, string(failed.Arguments))
	require.EqualValues(t, 1, n.metric(`sfc_processes{state="failed"}`))

	n.call("Order/o/Prepare")
	require.Empty(t, change(1, "retry"))
	n.processes("1 ship time.Sleep")
	require.Equal(t, []string{"packed", "shipped"}, n.order("o").Steps, "a retry repeats the reads since the last effect, and no more")
	require.EqualValues(t, 1, n.metric(`sfc_processes{state="waiting"}`))
	require.Equal(t, "Conflict", change(1, "retry"))

	require.Empty(t, change(1, "restart"))
	n.processes("1 ship time.Sleep")
	require.Equal(t, []string{"packed", "shipped", "packed", "shipped"}, n.order("o").Steps)

	require.Empty(t, change(1, "drop"))
	n.processes()
	require.Equal(t, "NotFound", change(1, "drop"))
	n.call("Order/o/Ship")
	n.processes("2 ship time.Sleep")
}

// testStuckPayment lets the bank fail, and then restarts the program with --hold.
func testStuckPayment(t *testing.T, exe, target string) {
	const attempts = `sfc_outside_attempts_total{outcome="%s",package="example.com/pay/bank"}`
	args := durable(t, target)
	n, bank := startNode(t, exe, args...), newBank(t)
	bank.answer(func(call string, _ int) int {
		return map[bool]int{true: http.StatusPaymentRequired, false: http.StatusBadGateway}[call == "charge/poor"]
	})
	n.call("NewTill", "t")
	n.call("Place", "o", "t", bank.url, 0)
	n.call("Place", "poor", "t", bank.url, 0)
	n.awaitMetric(strings.Replace(attempts, "%s", "unknown", 1), 2)
	stuck := n.processes("1 pay bank.Send").Processes[0]
	require.Positive(t, stuck.Attempts)
	require.Equal(t, "502 Bad Gateway", stuck.Detail)
	for end := time.Now().Add(time.Minute); n.metric(`sfc_processes{state="due"}`) != 1; time.Sleep(50 * time.Millisecond) {
		require.True(t, time.Now().Before(end), "the gauge of due processes does not come down to 1")
	}
	require.GreaterOrEqual(t, n.metric("sfc_processes_oldest_due_seconds"), 1., "the second attempt comes a second after the first")
	require.EqualValues(t, 1, n.metric(strings.Replace(attempts, "%s", "error", 1)))
	require.Equal(t, []string{"begun", "declined"}, n.order("poor").Steps)
	require.NoError(t, n.Stop())

	bank.answer(func(string, int) int { return http.StatusOK })
	before := bank.count("charge/o")
	n = startNode(t, exe, append(args, "--hold")...)
	n.call("Place", "later", "t", bank.url, 0)
	payElsewhere(t, exe, target)
	require.True(t, n.processes("1 pay bank.Send", "5 pay", "6 Order.expire").Held)
	require.Equal(t, before, bank.count("charge/o"))
	require.Equal(t, order{}, n.order("later"))
	n.ok(n.client.ResumeProcesses(t.Context()))
	require.False(t, n.processes().Held)
	require.Equal(t, paid("o"), n.order("o"))
	require.Equal(t, paid("later"), n.order("later"))
	require.EqualValues(t, 4, n.metric(strings.Replace(attempts, "%s", "ok", 1)))
	require.Zero(t, n.metric("sfc_processes_oldest_due_seconds"))
}

// payElsewhere starts another deployment without --hold, and waits until it has completed a payment whose calls each need a second attempt.
// However slow the machine is, a deployment that was already running has then had the time for one step.
func payElsewhere(t *testing.T, exe, target string) {
	n, bank := startNode(t, exe, durable(t, target)...), newBank(t)
	bank.answer(func(_ string, attempt int) int {
		if attempt == 1 {
			return http.StatusBadGateway
		}
		return http.StatusOK
	})
	n.call("NewTill", "t")
	n.call("Place", "o", "t", bank.url, 0)
	n.processes()
	require.Equal(t, paid("o"), n.order("o"))
}

func testGivingUp(t *testing.T, n *node) {
	const attempts = `sfc_outside_attempts_total{outcome="unknown",package="example.com/pay/bank"}`
	bank := newBank(t)
	bank.answer(func(string, int) int { return http.StatusBadGateway })
	n.call("NewTill", "t")
	n.call("NewOrder", "o")
	n.call("Order/o/GiveUp", "t", bank.url, 1100)
	require.Contains(t, n.processes("1 giveUp Panic").Processes[0].Detail, "bank.Crash: panic: no ink")
	steps := []string{"502 Bad Gateway", "1000 <nil>", "0 LimitExceeded", "0 LimitExceeded", "Unavailable", "LimitExceeded"}
	require.Equal(t, steps, n.order("o").Steps)
	require.Equal(t, 3, bank.count("try/o"))
	require.EqualValues(t, 3+2+2, n.metric(attempts))

	n.ok(n.client.ChangeProcess(t.Context(), 1, "retry"))
	n.awaitMetric(attempts, 3+2+2+2)
	n.processes("1 giveUp Panic")
	require.Equal(t, steps, n.order("o").Steps, "a retry only repeats the call")
	var till struct{ Expired int }
	n.state("Till", "t", &till)
	require.Equal(t, 1100, till.Expired)
}

// testUpgrades starts three versions of a program. The second changes a timer's method, and the third a function that sleeps, without keeping its old code.
func testUpgrades(t *testing.T, first, second, third string, args []string) {
	args = slices.Clip(append(args, "--virtual-clock"))
	n := startNode(t, first, args...)
	n.call("NewTill", "t")
	n.call("Till/t/Remind", 1)
	for _, id := range []string{"a", "b"} {
		n.call("NewOrder", id)
		n.call("Order/" + id + "/Prepare")
	}
	n.call("Order/a/Ship")
	require.NoError(t, n.Stop())

	err := newNode(t, third, args...).Restart(t.Context())
	require.ErrorContains(t, err, "this program cannot continue some processes")
	require.Regexp(t, `ship waits for time.Sleep .*--previous.* \(1 waiting: 2\)`, err.Error())

	n = startNode(t, second, args...)
	n.ok(n.client.Advance(t.Context(), 25*time.Hour))
	var till struct{ Expired int }
	n.state("Till", "t", &till)
	require.Equal(t, 10, till.Expired)
	require.Equal(t, []string{"packed", "shipped", "delivered"}, n.order("a").Steps)
	n.call("Order/b/Ship")
	require.NoError(t, n.Stop())

	n = startNode(t, third, append(args, "--hold")...)
	a, err := n.client.ResumeProcesses(t.Context())
	require.NoError(t, err)
	require.Contains(t, a.Detail, "this program cannot continue some processes")
	n.ok(n.client.ChangeProcess(t.Context(), 3, "restart"))
	n.ok(n.client.ResumeProcesses(t.Context()))
	n.ok(n.client.Advance(t.Context(), 50*time.Hour))
	require.Equal(t, []string{"packed", "shipped", "packed", "shipped", "on its way", "delivered"}, n.order("b").Steps)
}

// testMoveIntoNewCode moves a process while its outside call runs. The second version sends a letter instead of a mail.
func testMoveIntoNewCode(t *testing.T, first, second string, args []string) {
	n, bank := startNode(t, first, args...), newBank(t)
	bank.answer(func(string, int) int { return http.StatusBadGateway })
	n.call("NewTill", "t")
	n.call("Place", "o", "t", bank.url, 0)
	n.processes("1 pay bank.Send")
	require.NoError(t, n.Stop())

	n = startNode(t, second, append(args, "--hold")...)
	move, a, err := n.client.MoveProcess(t.Context(), 1, true)
	n.ok(a, err)
	require.Contains(t, strings.Join(move.Differences, "\n"), "started")
	require.Equal(t, 1, n.processes("1 pay bank.Send").Processes[0].OldVersion)
	a, err = n.client.Get(t.Context(), "/program")
	n.ok(a, err)
	require.Contains(t, string(a.Body), `"count":1`)
	require.NotContains(t, string(a.Body), bank.url)

	before := bank.count("charge/o")
	bank.answer(func(string, int) int {
		_, _, _ = n.client.MoveProcess(t.Context(), 1, false) // the steps show whether it has worked
		return http.StatusOK
	})
	n.ok(n.client.ResumeProcesses(t.Context()))
	n.processes()
	require.Equal(t, []string{"begun", "charge of o", "letter of o"}, n.order("o").Steps)
	timeouts := max(0, n.metric(`sfc_outside_attempts_total{outcome="unknown",package="example.com/pay/bank"}`))
	require.Equal(t, before+1+int(timeouts), bank.count("charge/o"))
}

// A deployment that has run without a feed gets a version that starts processes. They wait until it has a mirror, which must find them in the engine.
func TestProcessesBeforeTheFirstMirror(t *testing.T) {
	sample.Slow(t, "it builds two versions of a program for two targets")
	b := newBuilder(t)
	for _, target := range sample.Some([]string{"statefun"}, "beam") {
		without := b.pay(target, "go pay(o, t, url)", "", "time.AfterFunc(d, func() { o.expire(t, due) })", "_, _ = o, due", "time.AfterFunc(24*time.Hour, t.remind)", "", "go ship(o)", "", "go giveUp(o, t, url, n)", "")
		with := b.pay(target)
		test := func(t *testing.T, args []string) {
			args = slices.Clip(args)
			require.ErrorContains(t, newNode(t, with, append(args, "--feed=false")...).Restart(t.Context()), "the program starts processes, which need the feed")
			require.ErrorContains(t, newNode(t, without, append(args, "--feed=false", "--hold")...).Restart(t.Context()), "--hold needs a server with a mirror")
			n, bank := startNode(t, without, append(args, "--feed=false")...), newBank(t)
			n.call("NewTill", "t")
			require.NoError(t, n.Stop())
			n = startNode(t, with, args...)
			n.call("Place", "o", "t", bank.url, 0)
			require.Equal(t, order{}, n.order("o"))
			_, err := n.client.Operate(t.Context(), api.Operation{Name: "mirror"}, func(string) {})
			require.NoError(t, err)
			n.processes()
			require.Equal(t, paid("o"), n.order("o"))
		}
		t.Run(target, func(t *testing.T) { test(t, durable(t, target)) })
		if target == "statefun" { // there the keys come from a savepoint
			t.Run("statefun on flink", func(t *testing.T) {
				sample.With(t, sample.Engines)
				test(t, []string{"--data", t.TempDir(), "--workers=2"})
			})
		}
	}
}

// An order of examples/booking waits for its timer and for the bank on native. It is moved to each other target, and from there back.
func TestTimerMoves(t *testing.T) {
	sample.Slow(t, "it builds three targets")
	b := newBuilder(t)
	native := b.compile("native", b.root, "./examples/booking")
	n := startNode(t, native, "--data", t.TempDir(), "--virtual-clock")
	n.call("NewShow", "Hamlet", 3000, 1)
	n.call("NewOrder", "o1", "ada@example.com", []string{"Hamlet"})
	n.call("Order/o1/Buy", "1234") // the bank has no answer, so the payment fails
	waiting := []string{"1 Order.expire", "2 pay bank.Charge Unavailable"}
	due := n.processes(waiting...).Processes[0].Due
	file := n.backup()
	require.NoError(t, n.Stop())

	expect := func(n *node, status string, free int) {
		var o struct{ Status string }
		var s struct{ Free int }
		n.state("Order", "o1", &o)
		n.state("Show", "Hamlet", &s)
		require.Equal(n.t, []any{status, free}, []any{o.Status, s.Free})
	}
	move := func(t *testing.T, exe string, args ...string) {
		n := startNode(t, exe, append(args, "--data", t.TempDir(), "--virtual-clock", "--restore", file)...)
		list := n.processes(waiting...)
		require.True(t, list.Held)
		require.True(t, due.Equal(list.Processes[0].Due))
		again := n.backup()
		n.ok(n.client.SetFinal(t.Context(), false))
		n.ok(n.client.ResumeProcesses(t.Context()))
		expect(n, "paying", 0)
		n.ok(n.client.Advance(t.Context(), 15*time.Minute))
		n.processes(waiting[1], "3 send mail.Send Unavailable") // one mail tells the customer
		n.ok(n.client.Advance(t.Context(), time.Hour))
		a, err := n.client.Advance(t.Context(), math.MaxInt64)
		require.NoError(t, err)
		require.Contains(t, a.Detail, "the clock of this target ends with the year 2261")
		expect(n, "expired", 1)
		require.NoError(t, n.Stop())

		n = startNode(t, native, "--data", t.TempDir(), "--virtual-clock", "--restore", again)
		require.True(t, n.processes(waiting...).Held)
		n.ok(n.client.Advance(t.Context(), 15*time.Minute))
		expect(n, "expired", 1)
	}
	for _, target := range sample.Some([]string{"statefun"}, "beam") {
		exe := b.compile(target, b.root, "./examples/booking")
		t.Run(target, func(t *testing.T) { move(t, exe) })
		t.Run(target+" on flink", func(t *testing.T) {
			sample.With(t, sample.Engines)
			move(t, exe, "--workers=2")
		})
	}
}
