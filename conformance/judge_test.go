// This file runs many programs, and tells for each whether it behaves as plain Go.

package conformance_test

import (
	"fmt"
	"go/token"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/frontend"
	"github.com/stateful-entities/sfc/internal/compile/diag"
	"github.com/stateful-entities/sfc/internal/project/module"
	"github.com/stateful-entities/sfc/ir"
)

// A verdict tells how a program fails.
type verdict struct {
	kind string // "" if the program behaves as plain Go; faults that look alike have the same kind
	text string
}

// observed is the kind of a program that is refused only because copying could be observed, or that gets goroutines for that reason.
const observed = "SF14"

// A trial runs programs that are files of a few packages. Each case has the package as its name, and one file.
type trial struct {
	dir      string // of the module
	verdicts map[*testCase]verdict
	stacks   map[token.Position][]string
	guard    sync.Mutex
}

// judgeAll returns the verdicts on all cases.
func judgeAll(t testing.TB, cases []*testCase) map[*testCase]verdict {
	j := &trial{dir: layOut(t, cases), verdicts: map[*testCase]verdict{}, stacks: map[token.Position][]string{}}
	packages := map[string][]*testCase{}
	for _, c := range cases {
		packages[c.name] = append(packages[c.name], c)
	}
	names := slices.Sorted(maps.Keys(packages))
	variants := make([]variant, 2*len(names)) // the second half is for upgrades
	var unclear []*testCase                   // their package fails as a whole
	twoAtOnce(len(names), func(i int) {
		name := names[i]
		p, left, err := j.compile(name, packages[name])
		if err == nil && p != nil {
			variants[i], err = generate(name, p)
		}
		if err == nil && p != nil && left[0].upgrade != nil {
			variants[len(names)+i], err = left[0].upgrade.generate(t, j.dir, left[0], p)
		}
		j.guard.Lock()
		defer j.guard.Unlock()
		packages[name] = left
		if err != nil {
			packages[name] = nil
			unclear = append(unclear, j.failed(left, "compiler", err.Error())...)
		}
	})
	variants = slices.DeleteFunc(variants, func(v variant) bool { return v.files == nil })
	if len(variants) > 0 {
		unclear = append(unclear, j.run(t, packages, variants)...)
	}
	if len(unclear) > 0 {
		maps.Copy(j.verdicts, judgeAlone(t, unclear))
	}
	return j.verdicts
}

// judgeAlone judges cases in packages of their own.
func judgeAlone(t testing.TB, cases []*testCase) map[*testCase]verdict {
	original, alone := map[*testCase]*testCase{}, []*testCase{}
	for i, c := range cases {
		d := *c
		d.name = fmt.Sprintf("alone/p%d", i)
		original[&d], alone = c, append(alone, &d)
	}
	verdicts := map[*testCase]verdict{}
	for d, v := range judgeAll(t, alone) {
		verdicts[original[d]] = v
	}
	return verdicts
}

// failed records that the package of the cases fails. If there are several, it returns them, because the fault is in one of them.
func (j *trial) failed(cases []*testCase, kind, text string) (unclear []*testCase) {
	if len(cases) == 1 {
		j.verdicts[cases[0]] = verdict{kind, text}
		return nil
	}
	return cases
}

// compile compiles a package, without the files that are refused. It returns the cases that are left, and nil if there are none.
func (j *trial) compile(name string, cases []*testCase) (*ir.Program, []*testCase, error) {
	for len(cases) > 0 {
		r, err := frontend.Compile(frontend.Options{Dir: j.dir, Pattern: "./" + name, Outside: []string{outsidePath}})
		if err == nil && slices.ContainsFunc(r.Warnings, mayObserve) {
			err = r.Warnings
		}
		if err == nil && len(cases) == 1 && slices.ContainsFunc(r.Program.Funcs, sharesMemory) {
			j.guard.Lock()
			defer j.guard.Unlock()
			j.verdicts[cases[0]] = verdict{observed, "goroutines share memory"}
			return nil, nil, nil
		}
		if err == nil {
			j.guard.Lock()
			defer j.guard.Unlock()
			maps.Copy(j.stacks, r.Stacks)
			return r.Program, cases, nil
		}
		refused := map[string]verdict{}
		for _, d := range diag.Of(err) {
			file, code := filepath.Base(d.Pos.File), d.Code
			if strings.HasPrefix(code, observed) {
				code = observed
			}
			if old := refused[file]; (!d.Warning || mayObserve(d)) && (old.kind == "" || old.kind == observed) {
				refused[file] = verdict{code, old.text + "\n" + d.Error()}
			}
		}
		before := len(cases)
		cases = slices.DeleteFunc(slices.Clone(cases), func(c *testCase) bool {
			for file := range c.files {
				if v, bad := refused[file]; bad {
					j.guard.Lock()
					j.verdicts[c] = v
					j.guard.Unlock()
					_ = os.Remove(filepath.Join(j.dir, name, file)) // compiling it again would show
					return true
				}
			}
			return false
		})
		if len(cases) == before {
			return nil, cases, err
		}
	}
	return nil, nil, nil
}

// mayObserve reports whether d warns of a copy that the program may notice, or of unchecked copies.
func mayObserve(d *diag.Diagnostic) bool {
	return d.Code == "SF1406" || strings.HasPrefix(d.Code, observed) && strings.Contains(d.Message, "is not sure")
}

// sharesMemory reports whether fn starts a goroutine within a process. The oracle makes a process of each start, so it has another schedule, and
// a panic ends less. TestGoroutinesEqualPlainGo tests such programs.
func sharesMemory(fn *ir.Func) bool { return fn.Name == "sfc.Go" || fn.Name == "sfc.AfterFunc" }

// run builds the packages as plain Go and from the generated code, and compares both. It returns the cases whose package does not build.
func (j *trial) run(t testing.TB, packages map[string][]*testCase, variants []variant) (unclear []*testCase) {
	var left []*testCase
	for _, v := range variants {
		left = append(left, packages[v.name]...)
	}
	path, built := filepath.Join(t.TempDir(), "oracle"), make(chan error)
	go func() { built <- buildOracle(j.dir, path, left, j.stacks) }()
	g := buildGenerated(t, variants, module.BuildQuickly)
	require.NoError(t, <-built)
	for name, why := range g.failed {
		unclear = append(unclear, j.failed(packages[name], "go build", why)...)
	}
	left = slices.DeleteFunc(left, func(c *testCase) bool { return g.failed[c.name] != "" })
	half := (len(left) + 1) / 2
	twoAtOnce(2, func(i int) {
		oracle, programs := startProcess(t, path), startProcess(t, g.path)
		for _, c := range left[i*half : min(len(left), (i+1)*half)] {
			v := compare(t, oracle, programs, c)
			j.guard.Lock()
			j.verdicts[c] = v
			j.guard.Unlock()
		}
	})
	return unclear
}

// numbers are left out of the kinds of faults.
var numbers = regexp.MustCompile(`\d+`)

// compare runs a program in all ways, and returns the first difference.
func compare(t testing.TB, oracle, programs *process, c *testCase) (v verdict) {
	tb := &attempt{TB: t}
	under := "plain Go"
	tb.do(func() {
		functions := describe(tb, oracle, c)
		want := runPlain(tb, oracle, c, functions, false)
		ways := []string{"plain Go that copies at every call of an entity", "direct", "chaos", "messages"}
		if c.upgrade != nil {
			defer func() {
				if !tb.failed {
					under = "upgrade"
					c.upgrade.check(tb, programs, c, functions, want)
				}
			}()
		}
		for i, way := range ways {
			under = way
			var got record
			if i == 0 {
				got = runPlain(tb, oracle, c, functions, true)
			} else {
				got = runGenerated(tb, programs, c.name, c, functions, way, 1)
			}
			if requireEqual(tb, c, want, got, way); tb.failed {
				return
			}
		}
	})
	if tb.failed {
		return verdict{under, tb.text.String()}
	}
	return verdict{}
}

// twoAtOnce calls f for the numbers below n, two at a time.
func twoAtOnce(n int, f func(i int)) {
	var wait sync.WaitGroup
	slots := make(chan struct{}, 2)
	for i := range n {
		slots <- struct{}{}
		wait.Go(func() {
			defer func() { <-slots }()
			f(i)
		})
	}
	wait.Wait()
}

// An attempt records failures instead of reporting them to the test.
type attempt struct {
	testing.TB
	text   strings.Builder
	failed bool
}

// do calls f, which may fail.
func (a *attempt) do(f func()) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		f()
	}()
	<-done
}

func (a *attempt) Errorf(format string, args ...any) {
	a.failed = true
	fmt.Fprintf(&a.text, format+"\n", args...)
}

func (a *attempt) Error(args ...any) { a.Errorf("%s", fmt.Sprint(args...)) }

func (a *attempt) Fatalf(format string, args ...any) {
	a.Errorf(format, args...)
	runtime.Goexit()
}

func (a *attempt) Fatal(args ...any) { a.Fatalf("%s", fmt.Sprint(args...)) }

func (a *attempt) FailNow() {
	a.failed = true
	runtime.Goexit()
}
