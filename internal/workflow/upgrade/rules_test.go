// This file tests the verdicts for edits outside of a workflow's own function.

package upgrade

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/testing/sample"
	"github.com/stateful-entities/sfc/internal/workflow/stack"
	"github.com/stateful-entities/sfc/ir"
)

// These follow the body of a process.
const (
	child    = " }\nfunc child(j *Job) { WAIT; j.ship(7)"
	taking   = " }\nfunc (j *Job) take() error { return errLate"
	failing  = " }\ntype fault struct{}\nfunc (*fault) Error() string { return `` }\nfunc (j *Job) take() error { return &fault{}"
	sorted   = " }\ntype bids []int\nfunc (b bids) Len() int { return 2 }\nfunc (b bids) Swap(i, k int) { b[i], b[k] = b[k], b[i] }\nfunc (b bids) Less(i, k int) bool { return b[i] < b[k]"
	applying = " }\ntype act int\nconst (open act = iota; bill; refund)\nfunc (j *Job) apply(a act) { if a == refund { j.N++ }"
	untyped  = " }\nconst (open = iota; bill; refund)\nfunc (j *Job) apply(a int) { if a == refund { j.N++ }"
	moving   = " }\nfunc (j *Job) move(from, to int) (sent, left int) { j.N = from - to; return"
	telling  = " }\ntype news struct{ A int }\nfunc (j *Job) Tell() { j.news <- news{}"
	locked   = "j.mu.Lock(); WAIT; j.mu.Unlock()"
)

// pastAnd returns replacements that also change the past of a process which begins with j.charge(1).
func pastAnd(replace ...string) []string { return append(replace, "charge(1)", "charge(2)") }

var ruleEdits = []edit{
	// The code ahead is unchanged.
	{"further wait before", "x := fee(n); WAIT; j.ship(x)", []string{"x := fee(n)", "y := 1; time.Sleep(5); y++", "ship(x)", "ship(y)"}, "new unchanged"},
	{"log ahead", "j.charge(1); WAIT; j.ship(1)", pastAnd("j.ship(1)", "println(n); j.ship(1)"), "new unchanged"},
	{"deferred ahead", "defer j.ship(n); j.charge(1); WAIT", pastAnd(), "new unchanged"},
	{"callee ahead", "pause(j)", []string{"21", "20"}, "new unchanged"},
	{"goroutine ahead", "c := make(chan int)\ngo func() { j.charge(1); WAIT; close(c) }()\n<-c", pastAnd(), "new unchanged new"},
	{"starts that return errors", "go a(j)\ngo b(j) }\nfunc a(j *Job) error { j.charge(1); WAIT; return nil }\nfunc b(j *Job) error { j.charge(1); WAIT; return errLate", pastAnd(), "new old unchanged old unchanged"},
	{"other variable ahead", "x, y := n+1, n+2; j.charge(1); WAIT; j.ship(x-y)", pastAnd("x-y", "y-x"), "new old"},
	{"pointer into a variable", "p := table[:1]; WAIT; j.ship(p[0]) }\nvar table = []int{41,", []string{"41", "42"}, "new old"},

	// The past has changed.
	{"starter", "WAIT; j.ship(1)", []string{"go run", "j.N++; go run", "ship(1)", "ship(2)"}, "old old"},
	{"log in the starter", "WAIT; j.ship(1)", []string{"go run", "println(); go run", "ship(1)", "ship(2)"}, "new new"},
	{"starter of the starter", "go child(j)" + child, []string{"go run", "j.N++; go run", "ship(7)", "ship(8)"}, "old old new warned"},
	{"past transaction", plain, []string{"j.N += n", "j.N -= n", "ship(n)", "ship(1)"}, "new old"},
	{"log in a past transaction", plain, []string{"j.N += n", "log.Print(n); j.N += n", "ship(n)", "ship(1)"}, "new new"},
	{"past transaction of an interface", "var c interface{ charge(int) error } = j; c.charge(1); WAIT; j.ship(1)", []string{"j.N += n", "j.N -= n", "ship(1)", "ship(2)"}, "new old"},
	{"past child", "go child(j); WAIT; j.ship(1)" + child, []string{"ship(1)", "ship(2)", "ship(7)", "ship(8)"}, "old old new old"},
	{"past callback", "b := bids{1, 2}; sort.Sort(b); WAIT; j.ship(b[1])" + sorted, []string{" < ", " > ", "b[1]", "b[0]"}, "new old"},
	{"unrelated callback", "j.charge(len(fmt.Sprint(n))); WAIT; j.ship(1) }\nfunc Show() string { return fmt.Sprint(item{}) }\nfunc (item) String() string { return `a`", []string{"`a`", "`b`", "ship(1)", "ship(2)"}, "new new"},
	{"decoded type", "var o order; json.Unmarshal(nil, &o); WAIT; j.ship(o.A) }\ntype order struct{ A int", []string{"A int", "A, B int", "o.A", "o.B"}, "new old"},
	{"type of an argument", "WAIT }\ntype order struct{ A int }\n//sfc:process\nfunc Buy(j *Job, o order) { WAIT; j.ship(o.A)", []string{"A int", "A, B int", "o.A", "o.B"}, "old old unchanged unchanged"},
	{"sender", "<-j.news\nWAIT; j.ship(1)" + telling, []string{"; j.ship(1)", "", "j.news <-", "j.ship(1); j.news <-"}, "new new old"},
	{"sender ahead", "j.charge(1); <-j.news" + telling, pastAnd("j.news <-", "j.ship(1); j.news <-"), "new unchanged warned"},
	{"received type", "m := <-j.news\nWAIT; j.ship(m.A)" + telling, []string{"A int", "A, B int", "m.A", "m.B"}, "new new old"},
	{"text of an error", "s := j.take().Error(); WAIT; if s == `late` { j.ship(1) }" + taking, []string{"late", "slow"}, "new old"},
	{"changed encoding", "b, _ := json.Marshal(order{}); WAIT; json.Unmarshal(b, &order{}) }\ntype order struct{ A int", []string{"A int", "A int `json:\"a\"`"}, "unchanged unchanged warned"},
	{"both transactions", plain, []string{"j.N += n", "j.N -= n", "j.N *= n", "j.N /= n"}, "unchanged unchanged warned"},
	{"transaction ahead", plain, []string{"j.N *= n", "j.N /= n"}, "unchanged unchanged"},

	// Starts.
	{"later child", "j.charge(1); WAIT; go child(j)" + child, pastAnd("ship(7)", "ship(8)"), "old old new old"},
	{"only the child", "WAIT; go child(j)" + child, []string{"ship(7)", "ship(8)"}, "new new new new"},
	{"cycle", "j.charge(1); WAIT; go run(j, n)", pastAnd(), "old unchanged warned"},

	// Names and meanings.
	{"renamed error", "for j.take() == errLate { WAIT }" + taking, []string{"errLate", "errSlow"}, "new refused"},
	{"former error", "for j.take() == errLate { WAIT }" + taking, []string{"var errLate", "//sfc:was errLate\nvar errSlow", "errLate", "errSlow"}, "unchanged unchanged"},
	{"held error", "err := j.take(); WAIT; panic(err)" + taking, []string{"errLate", "errSlow"}, "unchanged refused"},
	{"renamed error type", "for f := new(fault); errors.As(j.take(), &f); { WAIT }" + failing, []string{"fault", "flaw"}, "new refused"},
	{"inserted constant", "j.apply(bill); WAIT; j.apply(refund)" + applying, []string{"; bill", "; hold; bill"}, "new refused"},
	{"held constant", "a := refund; WAIT; j.apply(a)" + applying, []string{"; bill", "; hold; bill"}, "new refused"},
	{"held text", "f := hello; WAIT; j.mail(f)" + mailing, reworded, "new refused"},
	{"untyped constant", "j.apply(bill); WAIT; j.apply(refund)" + untyped, []string{"; bill", "; hold; bill"}, "new refused"},
	{"constant from a field", "m := j.N; WAIT; j.apply(m)" + untyped, []string{"; bill", "; hold; bill"}, "unchanged refused"},
	{"derived constant", "const undo = refund; j.charge(1); WAIT; j.apply(undo)" + untyped, pastAnd("; bill", "; hold; bill"), "new refused"},
	{"appended constant", "j.charge(1); WAIT; j.apply(refund)" + applying, pastAnd("; refund", "; refund; hold"), "new unchanged"},
	{"removed constant", "a := bill; j.charge(1); WAIT; j.apply(a)" + applying, pastAnd("; refund", "", "== refund", "> bill"), "new unchanged warned"},
	{"pinned constants", "j.charge(1); WAIT; j.apply(refund)" + untyped, pastAnd("iota; bill; refund", "0; bill = 1; refund = 2"), "new unchanged"},
	{"renamed constant", "j.charge(1); WAIT; j.apply(refund)" + applying, pastAnd("refund", "repay"), "new unchanged"},
	{"constant that has passed", "j.apply(bill); WAIT; j.ship(1)" + applying, []string{"; bill", "; hold; bill"}, "new unchanged"},
	{"amount", "j.add(low); WAIT; j.add(low) }\ntype cents int\nconst low, high cents = 41, 50\nfunc (j *Job) add(c cents) { j.N += int(c + high)", []string{"41", "42"}, "new old"},
	{"swapped results", "j.charge(1); WAIT; a, _ := j.move(1, 2); j.ship(a)" + moving, pastAnd("sent, left", "left, sent", "a, _", "_, a"), "new refused"},
	{"swapped parameters of an interface", "var m interface{ move(int, int) (int, int) } = j; j.charge(1); WAIT; m.move(1, 2)" + moving, pastAnd("from, to", "to, from", "1, 2", "2, 1"), "new refused"},
	{"held call of a gone transaction", "f := func() { j.ship(1) }; j.charge(1); WAIT; f()", pastAnd("ship", "send"), "new refused"},
	{"former transaction", "for range n { WAIT; j.ship(1) }", []string{"func (j *Job) ship", "//sfc:was ship\nfunc (j *Job) send", "ship(1)", "send(2)", "ship", "send"}, "new old"},
	{"former workflow", plain, []string{"func run", "//sfc:was run\nfunc work", "run(", "work(", "ship(n)", "ship(1)"}, "new new"},
	{"renamed lock", locked, []string{"j.mu", "j.guard", "N int;", "N int; guard sync.Mutex;"}, "new refused refused"},
	{"former lock", locked, []string{"j.mu", "j.guard", "N int;", "N int\nguard sync.Mutex //sfc:was mu\n"}, "unchanged unchanged unchanged"},
	{"ignored lock", locked, []string{locked, "WAIT; j.add() }\nfunc (j *Job) add() { j.mu.Lock(); j.N++; j.mu.Unlock()"}, "new refused refused"},
	{"removed lock", locked, []string{locked, "WAIT"}, "new old old"},
}

func TestRules(t *testing.T) {
	sample.Slow(t, "it compiles a hundred programs")
	testEdits(t, ruleEdits, true)
}

func TestCycleOfStartsEndsInNewCode(t *testing.T) {
	p := compileEdits(t, []edit{{body: "j.charge(1); WAIT; go child(j)" + child + "; go run(j, 3)", replace: pastAnd("ship(7)", "ship(8)")}})
	v := newVersion(follow(t, Of(p[0]), p[1]))
	for from, to := range map[string]string{"run#1": "child#1", "child#1": "run"} {
		require.Equal(t, to, filter(v.graph(v.Func(from)).nodes, (*node).isStart)[0].funcs[0].Name)
	}
}

// TestPastOfEarlierVersions lets version 2 change only the past, and version 3 the code ahead.
func TestPastOfEarlierVersions(t *testing.T) {
	const body = "j.charge(1); WAIT; j.ship(1)"
	p := compileEdits(t, []edit{
		{body: body, replace: pastAnd()},
		{body: strings.Replace(body, "ship(1)", "ship(2)", 1), replace: pastAnd()},
	})
	second := follow(t, Of(p[0]), p[1])
	for third, want := range map[*ir.Program]Verdict{p[2]: New, p[3]: Old} {
		chain := NewChain(p[0], second, follow(t, Of(second), third))
		to, err := chain.place(0, stack.Same(chain.version(0).outlines(p[0].Func("run"))[2]), acceptAny)
		require.NoError(t, err)
		require.Equal(t, want, to.Verdict)
	}
}

func TestLockOfAnEarlierReleaseKeepsItsName(t *testing.T) {
	p := compileEdits(t, []edit{{body: locked, replace: []string{"*time.Timer }", "*time.Timer\nmu sync.Mutex //sfc:was guard\n}", "j.mu", "(j).mu"}}})
	ir.FieldOf(p[0], ir.NamedType("Job"), "mu").Was = "guard" // as fab77b21 compiles the second source
	require.Equal(t, map[string]bool{"Job.guard": true}, locksOf(p[1]))
	require.Equal(t, map[string]bool{"Job.mu": true}, locksOf(follow(t, Of(p[0]), p[1])))
}

func TestRenumberedConstantsOfStates(t *testing.T) {
	p := compileEdits(t, []edit{
		{body: "j.apply(bill)" + applying, replace: []string{"N int;", "N int; Acts []act;"}},
		{body: "j.apply(bill)" + applying, replace: []string{"N int;", "N int; Acts []act;", "; bill", "; hold; bill"}},
	})
	require.Empty(t, Renumbered(p[0], p[3]), "no state has held one")
	require.Empty(t, Renumbered(p[1], p[1]))
	require.Regexp(t, `bill has changed from 1 to 2, but stored states of Job`, Renumbered(p[1], p[3]))
}

func TestStartedFunctionWithAnErrorHasNoOwner(t *testing.T) {
	p := compileEdits(t, []edit{{body: "go a(j) }\nfunc a(j *Job) error { WAIT; return j.charge(1)"}})
	require.Empty(t, ir.Owners(p[0]))
}
