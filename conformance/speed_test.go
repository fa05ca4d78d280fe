// This file measures generated code beside plain Go.

package conformance_test

import (
	"encoding/json"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/frontend"
	"github.com/stateful-entities/sfc/internal/project/module"
)

// counting matches the statements and calls of generated code that count steps, depth and memory, with what is left without them.
var counting = map[string]string{
	`if steps--; steps < 0 \{[^}]*\}`:        ``,
	`t\.(?:Spend|Charge|Enter|Up)(\(.*\))\n`: "_ = $1\n",
	`runner\.Weighed\(t, `:                   `(`,
	`runner\.SameText\(t, ([^,]*),`:          `($1 ==`,
}

// BenchmarkGeneratedCode measures the functions of package speed in turns as plain Go and as generated code, and reports the median of the
// ratios. The metric uncounted is the same ratio for generated code that counts neither steps nor memory. For calls to another entity, it reports
// the time of one.
func BenchmarkGeneratedCode(b *testing.B) {
	r, err := frontend.Compile(frontend.Options{Dir: "speed"})
	require.NoError(b, err)
	v, err := generate("speed", r.Program)
	require.NoError(b, err)
	dir := newModule(b, "generated")
	for name, text := range v.files {
		write(b, filepath.Join(dir, v.name, name), string(text))
		for pattern, rest := range counting {
			text = regexp.MustCompile(pattern).ReplaceAll(text, []byte(rest))
		}
		write(b, filepath.Join(dir, "uncounted", name), string(text))
	}
	write(b, filepath.Join(dir, "main.go"), speedMain)
	exe := filepath.Join(dir, "measure")
	text, err := module.Build(b.Context(), dir, exe)
	require.NoError(b, err, "%s", text)
	text, err = exec.Command(exe).Output()
	require.NoError(b, err)
	var rows []struct {
		Name                   string
		Ratio, Uncounted, Call float64
	}
	require.NoError(b, json.Unmarshal(text, &rows))
	require.NotEmpty(b, rows)
	for _, row := range rows {
		b.Run(row.Name, func(b *testing.B) {
			b.ReportMetric(0, "ns/op")
			if row.Call > 0 {
				b.ReportMetric(row.Call, "ns/call")
				return
			}
			b.ReportMetric(row.Ratio, "ratio")
			b.ReportMetric(row.Uncounted, "uncounted")
		})
	}
}

// speedMain is a program that measures package speed and the generated package.
const speedMain = `package main

import (
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	plain "github.com/stateful-entities/sfc/conformance/speed"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/jsonvalue"

	generated "generated/speed"
	uncounted "generated/uncounted"
)

const rounds = 101

type row struct {
	Name             string
	Ratio, Uncounted float64
	Call             float64 // nanoseconds of a call to another entity
}

// requests returns a function that runs a request, and returns its result if that is a number.
func requests(program *runner.Program) func(name, args string) int {
	codec, memory := jsonvalue.For(program), runner.NewMemory(program)
	limits := runner.Limits{Steps: 1 << 50, Bytes: 1 << 50, Invocations: 1 << 40}.OrDefault()
	return func(name, args string) int {
		for _, f := range program.Funcs {
			if f.Name == name {
				frame, err := codec.Frame([]byte(args), f)
				if err != nil {
					panic(err)
				}
				out := runner.Direct(program, memory, limits, runner.Call{Func: f, Frame: frame})
				if out.Err != nil {
					panic(out.Err)
				}
				n, _ := out.Frame.Results()[0].(*int)
				if n == nil {
					return 0
				}
				return *n
			}
		}
		panic(name)
	}
}

func main() {
	run, runUncounted := requests(generated.Program()), requests(uncounted.Program())
	var rows []row
	for _, x := range []struct {
		name  string
		n     int
		plain func(int) int
	}{
		{"Loop", 5_000_000, plain.Loop}, {"Sieve", 2_000_000, plain.Sieve}, {"Recursion", 30, plain.Recursion},
		{"Strings", 100_000, plain.Strings}, {"Maps", 500_000, plain.Maps}, {"Sorting", 30_000, plain.Sorting}, {"JSON", 10_000, plain.JSON},
		{"Sorting/indirect", 30_000, plain.SortingIndirectly}, // the same generated code beside other plain Go
	} {
		name, _, _ := strings.Cut(x.name, "/")
		args := fmt.Sprintf("[%d]", x.n)
		if want, got := x.plain(x.n), run(name, args); got != want {
			panic(fmt.Sprintf("%s returns %d, plain Go %d", x.name, got, want))
		}
		var with, without []float64
		for range rounds {
			counted, base := took(func() { run(name, args) }), took(func() { x.plain(x.n) })
			with, without = append(with, counted/base), append(without, took(func() { runUncounted(name, args) })/base)
		}
		rows = append(rows, row{Name: x.name, Ratio: median(with), Uncounted: median(without)})
	}
	run("NewCounter", "[\"c\"]")
	const calls = 1_000_000
	for _, name := range []string{"Calls", "SuspendingCalls"} {
		var all []float64
		for range rounds {
			all = append(all, took(func() { run(name, fmt.Sprintf("[\"c\", %d]", calls)) }))
		}
		rows = append(rows, row{Name: name, Call: median(all) / calls})
	}
	_ = json.NewEncoder(os.Stdout).Encode(rows)
}

// took returns the time that a function takes, in nanoseconds.
func took(do func()) float64 {
	begin := time.Now()
	do()
	return float64(time.Since(begin))
}

func median(all []float64) float64 {
	slices.Sort(all)
	return all[len(all)/2]
}
`
