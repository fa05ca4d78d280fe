// This file tests the verdicts for edits of a program. TestRandomEdits checks that the processes then do what the verdicts say.

package upgrade

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/frontend"
	"github.com/stateful-entities/sfc/internal/base/clone"
	"github.com/stateful-entities/sfc/internal/testing/sample"
	"github.com/stateful-entities/sfc/ir"
	irgraph "github.com/stateful-entities/sfc/ir/graph"
	"github.com/stateful-entities/sfc/runner/codegen"
)

const program = `package p
import ("errors"; "fmt"; "log"; "strings"; "time")
type _ strings.Builder
type _ log.Logger
type _ fmt.Stringer
var errLate = errors.New("late")
var rate, other = 5, 6
var steps = []func(int) int{func(n int) int { return n + 70 }}
type item struct{ name string; n int }
type payer interface{ pay(j *Job) }
type card struct{}
func (card) pay(j *Job) { j.charge(31); time.Sleep(32); j.ship(33) }
//sfc:entity
type Job struct { ID string; N int; timer *time.Timer }
func NewJob(id string) *Job { return &Job{ID: id} }
func (j *Job) Key() string { return j.ID }
func (j *Job) Other() int { return other }
func (j *Job) charge(n int) error { j.N += n; return nil }
func (j *Job) ship(n int) { j.N *= n }
func (j *Job) Start(amount int) { go run(j, amount) }
func fee(n int) int { return n / 10 }
func bump(x *item) int { x.n++; return 1 }
func label(x *item) string { if x == nil { return "" }; return fmt.Sprint(x.name, fee(int(x.n))) }
func pause(j *Job) { j.charge(21); time.Sleep(22); j.ship(23) }
func use(p payer, j *Job) { p.pay(j) }
func run(j *Job, n int) {
BODY
}
`

const plain = "j.charge(n); WAIT; j.ship(n)"

type edit struct {
	name, body string
	replace    []string
	want       string
}

// edits has the verdicts for the process that has not begun, and for each wait in the order of the source.
var edits = []edit{
	{"comment", "WAIT; j.N++", []string{"package p", "// A comment.\npackage p"}, "unchanged unchanged"},
	{"renamed local", "x := n; WAIT; j.ship(x)", []string{"x :=", "y :=", "(x)", "(y)"}, "unchanged unchanged"},
	{"transaction", plain, []string{"j.N += n", "j.N -= n"}, "unchanged unchanged"},
	{"other variable", "j.charge(rate); WAIT", []string{"5, 6", "5, 7"}, "unchanged unchanged"},
	{"error text", "err := errLate; WAIT; panic(err)", []string{`"late"`, `"too late"`}, "unchanged unchanged"},
	{"renamed field", "j.N = 1; WAIT; j.N = 2", []string{"; N int;", "\nM int //sfc:was N\n", "j.N", "j.M"}, "unchanged unchanged"},
	{"after", plain, []string{"ship(n)", "ship(n + 1)"}, "new new"},
	{"log", plain, []string{"WAIT", `log.Print(fmt.Sprint(n), fee(n), j.N, time.Now()); WAIT`}, "new new"},
	{"logged error", plain, []string{"j.charge(n)", `if err := j.charge(n); err != nil { log.Print(err.Error()) }`}, "new new"},
	{"log that reads", "x := &item{}; WAIT; j.ship(x.n)", []string{"WAIT", `log.Print(label(x)); WAIT`}, "new new"},
	{"log that writes", "x := &item{}; WAIT; j.ship(x.n)", []string{"WAIT", `log.Print(bump(x)); WAIT`}, "new unchanged"},
	{"logged stop", "t := time.NewTimer(5); WAIT\n<-t.C", []string{"WAIT", `if !t.Stop() { println() }; WAIT`}, "new unchanged unchanged"},
	{"log that panics", plain, []string{"WAIT", `if n > 5 { log.Panic(n) }; WAIT`}, "new unchanged"},
	{"log that captures", "f := func() { j.ship(1); n++ }; f(); WAIT; f()", []string{"j.ship(1)", "println(n); j.ship(1)"}, "new new"},
	{"log in a started literal", "go func() { j.ship(1); WAIT; j.ship(n) }()", []string{"j.ship(1)", "println(n); j.ship(1)"}, "new new new"},
	{"log in goroutines", "c := make(chan int)\nfor range 2 { go func() { j.ship(1); c <- n }() }\n<-c", []string{"j.ship(1)", "println(n); j.ship(1)"}, "new new new"},
	{"log in a loop", "for range n { WAIT; j.ship(1) }", []string{"WAIT", `WAIT; println(1)`}, "new new"},
	{"other branch", "if n < 0 { j.ship(1); return }; WAIT", []string{"ship(1)", "ship(2)"}, "new new"},
	{"later defer", plain, []string{"j.ship(n)", "defer j.ship(n); j.ship(1)"}, "new new"},
	{"doubled wait", plain, []string{"WAIT", "WAIT; WAIT"}, "new new"},
	{"between waits", "WAIT; j.ship(1)\nWAIT", []string{"ship(1)", "ship(2)"}, "new new unchanged"},
	{"moved behind", plain, []string{"j.charge(n); WAIT", "WAIT; j.charge(n)"}, "new old"},
	{"moved ahead", plain, []string{"WAIT; j.ship(n)", "j.ship(n); WAIT"}, "new old"},
	{"duration", plain, []string{"WAIT", "time.Sleep(2)"}, "new unchanged"},
	{"cents", "x := n; WAIT; j.ship(x)", []string{"x := n", "x := n * 100"}, "new unchanged"},
	{"cents in the arguments", plain, []string{"j, amount)", "j, amount * 100)", "ship(n)", "ship(n / 100)"}, "old old"},
	{"cents in a caller", plain, []string{"go run(j, amount)", "launch(j, amount * 100) }\nfunc launch(j *Job, n int) { go run(j, n)", "ship(n)", "ship(n / 100)"}, "old old"},
	{"cents through a pointer", plain, []string{"go run", "p := &amount; *p *= 100; go run", "ship(n)", "ship(n / 100)"}, "old old"},
	{"cents in a helper", "x := item{}; bump(&x); go wait(j, x.n) }\nfunc wait(j *Job, n int) { WAIT; j.ship(n)", []string{"x.n++", "x.n--", "ship(n)", "ship(-n)"}, "new old old"},
	{"cents for a literal", "go func() { WAIT; j.ship(n) }()", []string{"j, amount)", "j, amount * 100)", "ship(n)", "ship(n / 100)"}, "new old old"},
	{"condition of an argument", "if n > 0 { n++ }; go wait(j, n) }\nfunc wait(j *Job, n int) { WAIT; j.ship(n)", []string{"n > 0", "n < 0", "ship(n)", "ship(-n)"}, "new old old"},
	{"cents through a slice", "s := []int{n}; u := s[:1]; u[0] *= 1; go wait(j, s[0]) }\nfunc wait(j *Job, n int) { WAIT; j.ship(n)", []string{"*= 1", "*= 100", "ship(n)", "ship(n / 100)"}, "new old old"},
	{"cents through a func value", "f := launch; f(j, 9) }\nfunc launch(j *Job, n int) { go func() { WAIT; j.ship(n) }()", []string{"9", "900", "ship(n)", "ship(n / 100)"}, "old old new"},
	{"checked argument", plain, []string{"go run", "if amount < 0 { panic(amount) }; go run", "ship(n)", "ship(-n)"}, "old old"},
	{"further caller", plain, []string{"func fee", "func Again(j *Job) { j.Start(7) }\nfunc fee", "ship(n)", "ship(-n)"}, "new new"},
	{"cents in a result", "x := j.Other(); WAIT; j.ship(x * 100)", []string{"return other", "return other * 100", "x * 100", "x"}, "new old"},
	{"result after the wait", "WAIT; j.ship(j.Other() * 100)", []string{"return other", "return other * 100", "() * 100", "()"}, "new new"},
	{"result and log", "x := j.Other(); WAIT; j.ship(x)", []string{"return other", "return other * 100", "WAIT", "println(); WAIT"}, "new unchanged"},
	{"cents in a field", "x := j.N; WAIT; j.ship(x * 100)", []string{"x * 100", "x", "func fee", "//sfc:migrate Job 1\nfunc cents(old struct{ N int }) struct{ N int } { old.N *= 100; return old }\nfunc fee"}, "new old"},
	{"log with an effect", "p := &item{}; WAIT; j.ship(p.n) }\nfunc (p *item) String() string { p.n++; return p.name", []string{"WAIT", "log.Print(p); WAIT"}, "new unchanged"},
	{"assertion", "_, ok := any(item{}).(fmt.Stringer); WAIT; if ok { j.ship(1) }", []string{"ship(1)", "ship(2)", "func fee", "func (item) String() string { return `` }\nfunc fee"}, "new old"},
	{"registry of errors", "j.charge(len(codes)); WAIT; panic(errA) }\nvar errA, codes = mk(1), map[int]error{}\nfunc mk(k int) error { codes[k] = errors.New(`a`); return codes[k]", []string{"mk(1)", "mk(2)", "(len(", "(1+len(", "WAIT", "WAIT; j.ship(9)"}, "new old"},
	{"initializer with an effect", "j.charge(k); WAIT }\nfunc (*item) Error() string { return `` }\nvar errItem error = &item{}\nvar k = raise(1)\nfunc raise(n int) int { errItem.(*item).n++; return n", []string{"raise(1)", "raise(2)", "WAIT", "WAIT; j.ship(9)"}, "new refused"},
	{"constant", "x := 1; WAIT; j.ship(x)", []string{"x := 1", "x := 2"}, "new unchanged"},
	{"swapped operands", "x, y := n+1, n+2; j.charge(x); WAIT; j.ship(x+y)", []string{"charge(x)", "charge(y)"}, "new unchanged"},
	{"not stored", "n++; j.charge(n); WAIT; j.ship(1)", []string{"ship(1)", "ship(n)"}, "new old"},
	{"stored as an argument", "j.charge(n); WAIT; j.ship(1)", []string{"ship(1)", "ship(n)"}, "new new"},
	{"condition", "if n > 0 { WAIT }", []string{"n > 0", "n > 1"}, "new unchanged"},
	{"loop", "for range n { WAIT; j.ship(1) }", []string{"ship(1)", "ship(2)"}, "new old"},
	{"copy in a loop", "x, y := n, n; for range 3 { j.ship(x); WAIT; x++; j.ship(y) }", []string{"ship(x)", "ship(y)"}, "new old"},
	{"deferred", "defer j.ship(1); WAIT; j.ship(2)", []string{"defer j.ship", "defer j.charge"}, "new old"},
	{"helper before", "j.charge(fee(n)); WAIT", []string{"n / 10", "n / 20"}, "new unchanged"},
	{"helper after", "WAIT; j.charge(fee(n))", []string{"n / 10", "n / 20"}, "new new"},
	{"variable", "j.charge(rate); WAIT; j.ship(rate)", []string{"5, 6", "4, 6"}, "new old"},
	{"literal in a variable", "j.charge(steps[0](n)); WAIT", []string{"70", "71", "WAIT", "WAIT; j.ship(9)"}, "new old"},
	{"closure", "f := func() { j.ship(1) }; f(); WAIT; f()", []string{"ship(1)", "ship(2)"}, "new old"},
	{"callee", "pause(j)\npause(j)", []string{"23", "24"}, "new new old"},
	{"interface", "use(card{}, j)\nWAIT", []string{"33", "34"}, "new new unchanged"},
	{"pointer receiver", "use(&card{}, j)", []string{"(card) pay", "(*card) pay"}, "new unchanged"},
	{"method begins to wait", "use(cash{}, j); WAIT }\ntype cash struct{}\nfunc (cash) pay(j *Job) { j.ship(1)", []string{"j.ship(1)", "WAIT", "WAIT", "WAIT; j.ship(9)"}, "new old"},
	{"callback in an initializer", "j.charge(rate); WAIT }\nfunc init() { strings.Map(func(r rune) rune { rate++; return r }, `a`)", []string{"`a`", "`ab`", "WAIT", "WAIT; j.ship(9)"}, "new old"},
	{"variable with an error", "j.charge(k); WAIT; panic(e) }\nvar k, e = two()\nfunc two() (int, error) { return 81, nil", []string{"81", "82", "WAIT", "WAIT; j.ship(9)"}, "new old"},
	{"method of a generic type", "x := g[int]{}; use(x, j); _ = x; j.charge(1); j.ship(1) }\ntype g[T any] struct{}\nfunc (g[T]) pay(j *Job) { WAIT", []string{"use(x,", "use(card{},"}, "new old"},
	{"gone implementation", "WAIT; use(pick(j), j) }\nfunc pick(j *Job) payer { j.ship(2); var p payer = card{}; return p }\ntype cash struct{}\nfunc (cash) pay(j *Job) { j.ship(1)", []string{"WAIT;", "j.ship(1); WAIT;", "= card{}", "= cash{}"}, "new old refused"},
	{"local type", "type t struct{ a, b int }; x := t{1, 2}; WAIT; j.ship(x.a)", []string{"a, b int", "a int", "1, 2", "1"}, "new refused"},
	{"goroutine", "c := make(chan int)\ngo func() { WAIT; close(c); j.ship(1) }()\n<-c", []string{"ship(1)", "ship(2)"}, "new new new"},
	{"goroutines", "c := make(chan int)\nfor range n { go func() { WAIT; close(c); j.ship(1) }() }\n<-c", []string{"ship(1)", "ship(2)"}, "new old unchanged"},
	{"last channel", "<-time.After(1)", []string{"<-time.After(1)", "j.ship(1)"}, "new old"},
	{"renamed function", plain, []string{"run(", "work("}, "new new"},
	{"renamed and edited", plain, []string{"run(", "work(", "ship(n)", "ship(1)"}, "old old"},
	{"timer with a renamed method", "j.timer = time.AfterFunc(1, j.expire) }\nfunc (j *Job) expire() { j.ship(1)", []string{"expire", "idle", "ship", "send"}, "old unchanged"},
	{"gained directive", "go Tick(j) }\nfunc Tick(j *Job) { j.ship(1)", []string{"func Tick", "//sfc:process\nfunc Tick", "ship(1)", "ship(2)"}, "new unchanged"},
	{"lost directive", "}\n//sfc:process\nfunc Tick(j *Job) { j.ship(1)", []string{"//sfc:process", "", "ship(1)", "ship(2)"}, "unchanged unchanged"},
	{"no longer started", "go fee(n)", []string{"go fee(n)", "j.ship(fee(n))"}, "unchanged new"},
	{"started literal", "go func() { WAIT; j.ship(1) }()", []string{"ship(1)", "ship(2)"}, "new new new"},
	{"swapped literals", "go func() { WAIT; j.ship(1) }()\ngo func() { WAIT; j.ship(2) }()", []string{"ship(1)", "ship(20)", "ship(2)", "ship(10)"}, "new old old old old"},
	{"timer", "j.timer = time.AfterFunc(1, func() { j.N = 1; j.ship(2) })", []string{"N = 1", "N = 2"}, "unchanged old"},
	{"gone variable", "j.charge(1); WAIT; panic(errLate)", []string{"j.charge(1); WAIT; panic(errLate)", "WAIT"}, "new old"},
	{"gone entity type", plain, []string{"Job", "Task"}, "refused refused"},
	{"gone before", plain, []string{"charge", "bill"}, "new unchanged"},
	{"gone after", plain, []string{"charge(n);", "charge(1);", "ship", "send"}, "new refused"},
	{"signature", plain, []string{"charge(n);", "charge(1);", "ship(n int)", "ship(n int, _ ...int)"}, "new refused"},
	{"type", "x := item{n: n}; WAIT; j.ship(int(x.n))", []string{"n int }", "n float64 }", "n: n", "n: float64(n)"}, "new refused"},
}

func compileEdits(t *testing.T, edits []edit) (programs []*ir.Program) {
	dir := t.TempDir()
	const sfc = "github.com/stateful-entities/sfc"
	root, err := filepath.Abs("../../..")
	require.NoError(t, err)
	mod := fmt.Sprintf("module example.com/p\ngo 1.27.0\nrequire %s v0.0.0\nreplace %[1]s => %q\n", sfc, root)
	require.NoError(t, os.WriteFile(filepath.Join(dir, "go.mod"), []byte(mod), 0o600))
	var folders []string
	for _, e := range edits {
		old := strings.Replace(program, "BODY", e.body, 1)
		for _, text := range []string{old, strings.NewReplacer(e.replace...).Replace(old)} {
			for _, path := range []string{"context", "encoding/json", "sort", "sync", sfc} {
				if strings.Contains(text, filepath.Base(path)+".") && !strings.Contains(text, `"`+path+`"`) {
					text = strings.Replace(text, "import (", fmt.Sprintf("import (%q; ", path), 1)
				}
			}
			if strings.Contains(text, "j.news") {
				text = strings.NewReplacer("ID: id", "ID: id, news: make(chan news, 1)", "*time.Timer }", "*time.Timer; news chan news }").Replace(text)
			}
			if strings.Contains(text, "j.mu") {
				text = strings.NewReplacer("import (", `import ("sync"; `, "*time.Timer }", "*time.Timer; mu sync.Mutex }").Replace(text)
			}
			folder := fmt.Sprint("p", len(folders))
			folders = append(folders, folder)
			require.NoError(t, os.Mkdir(filepath.Join(dir, folder), 0o700))
			require.NoError(t, os.WriteFile(filepath.Join(dir, folder, "p.go"), []byte(strings.ReplaceAll(text, "WAIT", "time.Sleep(1)")), 0o600))
		}
	}
	for r, err := range frontend.CompileEach(dir, folders) {
		require.NoError(t, err, edits[len(programs)/2].name)
		r.Program.ID, programs = "example.com/p", append(programs, r.Program)
	}
	return programs
}

// follow returns now with the old code of c, as a server reads it.
func follow(t *testing.T, c *Census, now *ir.Program) *ir.Program {
	kept, err := Keep(c, clone.Of(now), func([]string) (*ir.Program, error) { return clone.Of(now), nil })
	require.NoError(t, err)
	text, err := ir.Encode(kept, ir.JSON)
	require.NoError(t, err)
	kept, err = ir.Decode(text, "program.ir.json")
	require.NoError(t, err)
	require.NoError(t, ir.Verify(kept))
	return kept
}

func TestEdits(t *testing.T) {
	sample.Slow(t, "it compiles two versions of a program for each edit")
	testEdits(t, edits, false)
}

// testEdits checks the verdicts. If warnings is set, "warned" follows them for an edit that gets a warning.
func testEdits(t *testing.T, edits []edit, warnings bool) {
	programs := compileEdits(t, edits)
	for i, e := range edits {
		t.Run(e.name, func(t *testing.T) {
			old, edited := programs[2*i], programs[2*i+1]
			now := follow(t, Of(old), edited)
			for _, w := range Compare(Of(old), now).Waits {
				require.NotContains(t, w.Why, errNotKept.Error(), "that advice has been followed")
			}
			verdicts := func(now *ir.Program) string {
				var all []string
				for _, w := range Compare(Of(old), now).Waits {
					t.Log(w, w.Verdict, w.Why)
					require.NotRegexp(t, `sfc\.|[$#@]`, w.String()+w.Why)
					if !w.Brief {
						all = append(all, string(w.Verdict))
					}
				}
				if list := Compare(Of(old), now).Warnings; warnings && len(list) > 0 {
					t.Log(list)
					all = append(all, "warned")
				}
				return strings.Join(all, " ")
			}
			require.Equal(t, e.want, verdicts(now))
			require.NotContains(t, verdicts(edited), Old, "without the previous IR")
			require.True(t, e.name != "no longer started" || strings.HasPrefix(verdicts(edited), "refused"), "it has no frame")
			require.NotContains(t, fmt.Sprint(irgraph.Operators(now, nil)), "#")
			_, err := codegen.Generate(now, codegen.Options{})
			require.NoError(t, err)

			again := follow(t, Of(now), edited)
			if strings.HasPrefix(e.name, "timer") {
				dropped := Of(now)
				dropped.Drop = true
				require.NoError(t, ir.CheckStates([]*ir.Program{old, now, follow(t, dropped, edited)}, []string{"Job"}, nil))
				require.ErrorContains(t, ir.CheckStates([]*ir.Program{now, edited}, []string{"Job"}, nil), "kept timer")
			}
			require.Equal(t, ir.Hash(now), ir.Hash(again), "compiled again")
			require.Equal(t, now.Version, again.Version)

			for _, w := range Compare(Of(now), follow(t, Of(now), old)).Waits {
				oneWay := warnings && (strings.Contains(e.want, "refused") || strings.Contains(w.Why, "its values would be lost"))
				require.False(t, w.Version > 0 && w.Verdict == Refused && !oneWay, "going back: %v: %s", w, w.Why)
			}

			idle := Of(now)
			idle.Complete = true
			for _, f := range follow(t, idle, edited).Funcs {
				require.True(t, f.Kept == nil || isLibrary(f) || strings.HasPrefix(e.name, "timer"), "%s is not dropped", f.Name)
			}
		})
	}
}
