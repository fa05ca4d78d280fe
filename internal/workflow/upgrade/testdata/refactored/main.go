// Refactored upgrades each service twice, after every pair of turns, and compares its effects with those of plain Go. TestRandomRefactorings adds
// the packages vN and plainN.
package main

import (
	"encoding/json"
	"fmt"
	"os"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/workflow/upgrade"
	"github.com/stateful-entities/sfc/ir"
	"github.com/stateful-entities/sfc/random/out"
	plain0 "github.com/stateful-entities/sfc/random/plain0"
	plain1 "github.com/stateful-entities/sfc/random/plain1"
	plain2 "github.com/stateful-entities/sfc/random/plain2"
	v0 "github.com/stateful-entities/sfc/random/v0"
	v1 "github.com/stateful-entities/sfc/random/v1"
	v2 "github.com/stateful-entities/sfc/random/v2"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
)

var (
	programs = []*runner.Program{v0.Program(), v1.Program(), v2.Program()}
	plain    = [][]func(){plain0.Starts, plain1.Starts, plain2.Starts}
	outside  = []map[string]func(int, int) (int, int){plain0.Funcs, plain1.Funcs, plain2.Funcs}
	services []struct{ MayRefuse, MayMix bool }
	chains   []*upgrade.Chain // by their last version
	counts   = map[string]int{}

	refusals, warnings, logged string // what the builds have announced, and the servers
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func main() {
	must(0, json.Unmarshal(must(os.ReadFile("services.json")), &services))
	var irs []*ir.Program
	for v := range programs {
		irs = append(irs, must(ir.Decode(must(os.ReadFile(fmt.Sprintf("v%d/ir.json", v))), "ir.json")))
		chains = append(chains, upgrade.NewChain(irs...))
		chains[v].Warn = func(text string) { logged += text + "\n" }
	}
	for v := range len(irs) - 1 {
		report := upgrade.Compare(upgrade.Of(irs[v]), irs[v+1])
		warnings += strings.Join(report.Warnings, "\n")
		for _, w := range report.Waits {
			if w.Verdict == upgrade.Refused {
				refusals += "a process of " + w.Process + ",\n"
			}
		}
	}
	testing.Main(func(_, _ string) (bool, error) { return true, nil }, []testing.InternalTest{{Name: "services", F: func(t *testing.T) {
		for number := range services {
			t.Run(fmt.Sprint(number), func(t *testing.T) { testService(t, number) })
		}
		t.Log(counts)
		require.GreaterOrEqual(t, counts["runs"], 2000)
		require.Greater(t, counts["right"], counts["runs"]/2)
	}}}, nil, nil)
}

func effects() []string { return slices.Sorted(strings.Lines(out.Log["0"])) }

func testService(t *testing.T, number int) {
	var want []string
	for v, starts := range plain {
		out.Log = out.Effects{}
		synctest.Test(t, func(*testing.T) { starts[number](); time.Sleep(1000 * time.Hour) })
		if v > 0 {
			require.Equal(t, want, effects(), "the refactoring has changed the meaning")
		}
		want = effects()
	}
	named := regexp.MustCompile(fmt.Sprintf(`a process of (run|child)x*%d,`, number))
	turns := must(play(number, 1000, 1000, false, false))
	for first := -1; first < turns; first++ {
		for second := max(first, 0); second <= turns; second++ {
			for _, mode := range [][2]bool{{false, false}, {true, false}, {false, true}} {
				_, err := play(number, first, second, mode[0], mode[1])
				about := fmt.Sprintf("upgrades after %d and %d turns, %v", first, second, mode)
				counts["runs"]++
				switch {
				case err != nil:
					counts["refused"]++
					require.True(t, services[number].MayRefuse, "%s: a needless refusal: %v", about, err)
					require.True(t, named.MatchString(refusals), "%s: no build has announced: %v", about, err)
				case slices.Equal(want, effects()):
					counts["right"]++
				case services[number].MayMix && named.MatchString(warnings) && named.MatchString(logged):
					counts["warned"]++
				default:
					require.Equal(t, want, effects(), "%s: a mixture of versions", about)
				}
			}
		}
	}
}

// play runs a service to its end, with upgrades after the given numbers of turns; -1 is before its request. It returns the number of turns, or a
// refusal. As on a cluster, lazy only rewrites a process at its turn. eager lets the youngest process run first.
func play(number, first, second int, lazy, eager bool) (turns int, err error) {
	out.Log = out.Effects{}
	version, now := 0, time.Unix(0, 0)
	if first < 0 {
		version = 1
	}
	var waiting []*execution.Process
	begin := func(started []runner.Start, past string) {
		for _, s := range started {
			p := execution.NewProcess(s, "", now)
			p.Program, p.Past.Changed = version, past
			waiting = append(waiting, p)
		}
	}
	adopt := func(p *execution.Process) (err error) {
		if p.Program != version {
			err = chains[version].Adopt(p, p.Program, programs[version])
		}
		p.Program = version
		return err
	}
	begin(request(programs[version], withJob(programs[version]), fmt.Sprint("Start", number)), "")
	for ; len(waiting) > 0; turns++ {
		for version == 0 && turns == first || version == 1 && turns == second {
			version++
			for _, p := range waiting {
				if lazy {
					p = new(*p)
				}
				if err := adopt(p); err != nil {
					return 0, err
				}
			}
		}
		i := slices.Index(waiting, slices.MinFunc(waiting, func(a, b *execution.Process) int { return a.Due.Compare(b.Due) }))
		if eager {
			i = len(waiting) - 1
		}
		p, program := waiting[i], programs[version]
		must(0, adopt(p))
		if now = p.Due; p.Call != nil {
			args := must(program.DecodeFrame(program.Func(p.Waits), p.Call)).Args()
			p.Answer = must(runner.Answer(program, program.Func(p.Waits), func(results []any) {
				*results[0].(*int), *results[1].(*int) = outside[version][p.Waits](*args[0].(*int), *args[1].(*int))
			}))
		}
		during, _, turn := p.BeginTurn(program, now)
		turn.Call = runner.Call{Func: turn.Func, Request: runner.Request{Time: now}, Debug: out.Log}
		turn.NewID, turn.Ran = func() string { return "id" }, func(*runner.Call, bool) {}
		end := runner.Continue(program, withJob(program), runner.DefaultLimits(), &turn)
		if end.Failure != nil {
			panic(end.Failure.Error)
		}
		if waiting[i] = during.EndTurn(program, end, true, now); waiting[i] == nil {
			waiting = slices.Delete(waiting, i, i+1)
		}
		begin(end.Started, p.Past.Changed)
	}
	return turns, nil
}

// withJob returns a store with the entity, which only prints the effects.
func withJob(p *runner.Program) *runner.Memory {
	m := runner.NewMemory(p)
	request(p, m, "NewJob")
	return m
}

func request(p *runner.Program, m *runner.Memory, name string) []runner.Start {
	frame := p.Func(name).New()
	reflect.ValueOf(frame.Args()[0]).Elem().SetString("j")
	return runner.Direct(p, m, runner.DefaultLimits(), runner.Call{Func: p.Func(name), Frame: frame, Debug: out.Log}).Started
}
