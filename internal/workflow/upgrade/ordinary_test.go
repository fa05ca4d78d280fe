// This file tests that an edit affects only the processes that may have run the edited code, or may
// still run it.

package upgrade

import (
	"testing"

	"github.com/stateful-entities/sfc/internal/testing/sample"
)

// These fragments of source are appended to the body of a process.
const (
	placing  = "}\nfunc check(n int) error { if n == 0 { return errors.New(`none`) }; return nil }\nfunc later(j *Job) { WAIT; j.ship(1) }\nfunc Place(j *Job, n int) error { "
	reserves = " }\nfunc (j *Job) reserve() error { if j.N == 0 { return errors.New(`none`) }; if j.N == 1 { return errLate }; return nil"
	gates    = " }\n//sfc:entity\ntype Gate struct { ID string; a, b chan struct{} }\nfunc (g *Gate) Key() string { return g.ID }\n" +
		"func NewGate(id string) *Gate { return &Gate{id, make(chan struct{}), make(chan struct{})} }\n" +
		"func (g *Gate) A() { close(g.a) }\nfunc (g *Gate) B() string { shut(g.b); return `none` }\nfunc shut(c chan struct{}) { close(c) }\n" +
		"func Pass(g *Gate, j *Job) { go pass(g, j) }\nfunc pass(g *Gate, j *Job) { "
	passesA = gates + "<-g.a\nWAIT; j.ship(1)"
	naming  = "j.charge(len(state(n).String())); WAIT; j.ship(1) }\ntype state int\nconst (idle state = iota; busy)\n"
	literal = "j.charge(len(busy.String())); WAIT; j.ship(1) }\ntype state int\nconst (idle state = iota + 1; busy)\n"
	byCases = "func (s state) String() string { switch s { case idle: return `i`; case busy: return `b` }; return fmt.Sprint(`none`, int(s))"
	mailing = " }\ntype form string\nconst (hello form = `none`; bye form = `bye`)\nfunc (j *Job) mail(f form) { j.N += len(f)"
)

// fixAnd returns replacements that also change the call j.ship(1), which lies ahead of each wait.
func fixAnd(replace ...string) []string { return append(replace, "ship(1)", "ship(2)") }

// grownAnd is like fixAnd, and also adds a constant to the enumeration state.
func grownAnd(replace ...string) []string {
	return fixAnd(append(replace, "; busy)", "; busy; done)")...)
}

var (
	reworded = fixAnd("none", "nothing")
	newCase  = grownAnd("`b`", "`b`; case done: return `d`")
)

var ordinaryEdits = []edit{
	// Starters. The last verdict is for the empty function run.
	{"error of the starter", placing + "if n < 0 { return errors.New(`none`) }; go later(j); return nil", reworded, "new new unchanged"},
	{"error of a helper", placing + "if err := check(n); err != nil { return err }; go later(j); return nil", reworded, "new new unchanged"},
	{"error after the start", placing + "defer fee(1); go later(j); return check(n)", reworded, "new new unchanged"},
	{"branch without a start", placing + "launch(j, n); return nil }\nfunc launch(j *Job, n int) { if n < 0 { j.charge(len(`none`)); return }; go later(j)", reworded, "new new unchanged"},
	{"branch of another call", placing + "launch(j, n); launch(j, -n); return nil }\nfunc launch(j *Job, n int) { if n < 0 { j.charge(len(`none`)); return }; go later(j)", reworded, "old old unchanged"},
	{"handled error", placing + "if err := check(n); err != nil { j.charge(len(err.Error())) }; go later(j); return nil", reworded, "old old unchanged"},
	{"recovered panic", placing + "defer func() { j.charge(len(fmt.Sprint(recover()))) }(); go later(j); if n < 0 { panic(`none`) }; return nil", reworded, "old old unchanged"},
	{"effect after the start", placing + "go later(j); j.charge(len(`none`)); return nil", reworded, "old old unchanged"},
	{"condition of an error", placing + "if err := check(n); err != nil { return err }; go later(j); return nil", fixAnd("n == 0", "n <= 0"), "old old unchanged"},

	// Past transactions.
	{"error that ends the process", "if j.reserve() != nil { return }; WAIT; j.ship(1)" + reserves, reworded, "new new"},
	{"tested error variable", "if err := j.reserve(); errors.Is(err, errLate) { return } else if err != nil { return }; WAIT; j.ship(1)" + reserves, fixAnd(`"late"`, `"slow"`), "new new"},
	{"error that leads to the wait", "if err := j.reserve(); err != nil { WAIT; j.ship(1); panic(err) }" + reserves, reworded, "new old"},

	// Signals.
	{"other signal", passesA, reworded, "new new new unchanged"},
	{"same signal", gates + "<-g.b\nWAIT; j.ship(1)", reworded, "new new old unchanged"},
	{"copied signal", passesA + " }\nfunc (g *Gate) Join() { g.b = g.a", reworded, "new new old unchanged"},
	{"signal in a list", passesA + " }\nfunc (g *Gate) Join() { all := []chan struct{}{g.a}; g.b = all[0]", reworded, "new new old unchanged"},
	{"case that returns", gates + "select { case <-g.b: return; case <-g.a: }\nWAIT; j.ship(1)", reworded, "new new new unchanged"},
	{"case that goes on", gates + "select { case <-g.b: case <-g.a: return }\nWAIT; j.ship(1)", reworded, "new new old unchanged"},

	// The names of an enumeration.
	{"list of names", naming + "var names = []string{`i`, `b`}\nfunc (s state) String() string { return names[s]", grownAnd("`b`", "`b`, `d`"), "new new"},
	{"array of names", naming + "func (s state) String() string { return [...]string{busy: `b`, idle: `i`}[s]", grownAnd("`b`", "`b`, done: `d`"), "new new"},
	{"map of names", literal + "var names = map[state]string{idle: `i`, busy: `b`}\nfunc (s state) String() string { if x, ok := names[s]; ok { return x }; return `?`", grownAnd("`b`", "`b`, done: `d`"), "new new"},
	{"switch of names", literal + byCases, newCase, "new new"},
	{"value in a query", literal + byCases + " }\nfunc (j *Job) Has(s state) bool { return j.N == int(s)", newCase, "new new"},
	{"value from a client", literal + byCases + " }\nfunc (j *Job) Set(s state) { j.N = int(s)", newCase, "new old"},
	{"decoded value", literal + byCases + " }\nfunc Parse(b []byte) (s state) { json.Unmarshal(b, &s); return s", newCase, "new old"},
	{"computed value", naming + byCases, newCase, "new old"},
	{"name of other values", literal + byCases, grownAnd("none", "nothing"), "new old"},
	{"guarded list", literal + "var names = []string{``, `i`, `b`}\nfunc (s state) String() string { if int(s) >= len(names) { return `?` }; return names[s]", grownAnd("`b`", "`b`, `d`"), "new new"},
	{"name in an expression", naming + "var names = []string{`i`, `b`}\nfunc (s state) String() string { return strings.ToUpper(names[s])", grownAnd("`b`", "`b`, `d`"), "new new"},
	{"shifted name", naming + "var names = []string{`i`, `b`}\nfunc (s state) String() string { return names[s]", grownAnd("`b`", "`d`, `b`"), "new old"},
	{"all names", naming + "var names = []string{`i`, `b`}\nfunc (s state) String() string { return strings.Join(names, names[s])", grownAnd("`b`", "`b`, `d`"), "new old"},

	// Changed constants.
	{"text behind", "j.mail(hello); WAIT; j.mail(bye); j.ship(1)" + mailing, reworded, "new old"},
	{"text ahead", "j.mail(hello); WAIT; j.mail(hello)" + mailing, reworded, "new refused"},
	{"number behind", "j.apply(refund); WAIT; j.apply(bill)" + applying, []string{"; refund", "; hold; refund"}, "new unchanged"},
	{"number in an expression", "j.apply(refund); WAIT; j.apply(refund | bill)" + applying, []string{"; refund", "; hold; refund"}, "new refused"},
	{"number held without its type", "a := refund; x := int(a); WAIT; j.raw(x) }\nfunc (j *Job) raw(n int) { j.apply(act(n))" + applying, []string{"; refund", "; hold; refund"}, "new refused"},
	{"text held without its type", "x := str(hello); WAIT; send(j, x) }\nfunc str(f form) string { return string(f) }\nfunc send(j *Job, s string) { if form(s) == hello { j.ship(3) }" + mailing, reworded, "new refused"},
	{"converted number", "x := int(refund); WAIT; j.apply(act(x))" + applying, []string{"; refund", "; hold; refund"}, "new refused"},
}

func TestOrdinaryEdits(t *testing.T) {
	sample.Slow(t, "it compiles two versions of a program for each edit")
	testEdits(t, ordinaryEdits, false)
}
