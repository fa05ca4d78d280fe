// This file tests signals with more values and waiters than one record takes.

package conformance_test

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/conformance/driver"
	"github.com/stateful-entities/sfc/internal/project/module"
	"github.com/stateful-entities/sfc/internal/testing/sample"
	"github.com/stateful-entities/sfc/runner"
)

// TestLargeSignals compares random operations with those on Go's channels. It also checks that the work is linear: however many values or processes
// wait, each transaction stays within the same small limits.
func TestLargeSignals(t *testing.T) {
	sample.Slow(t, "it builds a large program")
	const name = "crowds"
	size, rounds, r := 300, 2, sample.Rand(t, 0)
	if sample.All() {
		size, rounds = 10000, 60
	}
	limits := map[string]runner.Limits{
		"tryBacklog":  {State: 2 << 10, Entities: 3, Invocations: 20},
		"tryWithdraw": {State: 16 << 10, Entities: 12, Invocations: 60},
		"tryCancel":   {State: 16 << 10, Entities: 70, Invocations: 600},
	}
	source, err := os.ReadFile("testdata/crowds/crowds.go")
	require.NoError(t, err)
	source = fmt.Appendf(source, `
func tryBacklog(l *Log) { backlog(l, %d) }
func tryWithdraw(l *Log) { crowd(l, %[1]d, false) }
func tryCancel(l *Log) { crowd(l, %[1]d, true) }
`, size)
	for i := range rounds {
		source = fmt.Appendf(source, "func tryRandom%d(l *Log) { random(l, %d) }\n", i, r.Uint64())
	}
	dir, scenarios := layOut(t, nil), scenariosOf(t, name, string(source))
	writeScenarios(t, dir, name, string(source), scenarios)
	runBubbles(t, dir, []string{name}, append([]*scenario(nil), scenarios...))
	v, scenarios := compileScenarios(t, dir, name, scenarios)
	require.NotEmpty(t, scenarios)
	g := buildGenerated(t, []variant{v}, module.BuildQuickly)
	require.Empty(t, g.failed)
	programs := startProcess(t, g.path)
	programs.patience = 10 * time.Minute // one request runs all transactions of 10 000 processes
	for i, s := range scenarios {
		under, seed := "direct", r.Uint64()
		if s.limits = limits[s.Name]; i%6 == 5 {
			under = "messages"
		}
		t.Run(s.Name, func(t *testing.T) {
			require.Equal(t, s.want, s.run(t, programs, under, seed), s.source)
			signals := programs.ask(t, line{Request: driver.Request{Op: "states", Program: name}}).States["SfcSignal"]
			for key := range signals {
				require.False(t, key == "closing" || strings.Contains(key, "#"), "the record %s is left", key)
			}
		})
	}
}
