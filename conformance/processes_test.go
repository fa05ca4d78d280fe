// This file tests that the tests of processes can fail.

package conformance_test

import (
	"errors"
	"maps"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends"
	"github.com/stateful-entities/sfc/backends/beam"
	"github.com/stateful-entities/sfc/backends/local"
	"github.com/stateful-entities/sfc/backends/statefun"
	"github.com/stateful-entities/sfc/conformance"
	"github.com/stateful-entities/sfc/internal/testing/sample"
	"github.com/stateful-entities/sfc/ir"
)

// faultyStarts are faults of processes. Each replaces an instruction that starts one.
var faultyStarts = map[string]func(*ir.Start) []ir.Instr{
	"loses timers": func(s *ir.Start) []ir.Instr {
		if s.After != nil {
			return nil
		}
		return []ir.Instr{s}
	},
	"repeats calls": func(s *ir.Start) []ir.Instr { return []ir.Instr{s, s} },
	"calls early": func(s *ir.Start) []ir.Instr {
		early := *s
		early.After = nil
		return []ir.Instr{&early}
	},
}

// symptoms has a text for each fault that the report must contain, whichever errands it names.
var symptoms = map[string]string{
	// Whatever its kind, an errand takes no step without its timer.
	"loses timers":  "its steps are [], not [1",
	"repeats calls": "its steps are [1 1",
	"calls early":   "whose timer is due tomorrow: its steps are [1], not []",
}

func TestFaultsOfProcessesAreCaught(t *testing.T) {
	sample.Slow(t, "it builds a target for each fault, and waits half a minute for a lost timer")
	const test = "processes/once"
	for _, fault := range sample.Of(t, slices.Sorted(maps.Keys(faultyStarts)), 1) {
		t.Run(fault, func(t *testing.T) {
			target := conformance.NewProcess(faultyProcesses{local.Backend{}, faultyStarts[fault]})
			defer func() { require.NoError(t, target.Close()) }()
			r := judge(t, target, 1, []string{test})[test]
			require.Equal(t, conformance.Failed, r.Outcome, r.Reason)
			require.Contains(t, r.Log, symptoms[fault])
			t.Logf("%.300s", r.Log)
		})
	}
}

func TestFaultsOfProcessesAreCaughtOnClusters(t *testing.T) {
	sample.With(t, sample.Engines)
	const test = "processes/once"
	for _, b := range []backends.Backend{statefun.Backend{}, beam.Backend{}} {
		for _, fault := range []string{"loses timers", "repeats calls"} {
			t.Run(b.Name()+" "+fault, func(t *testing.T) {
				target := conformance.NewProcess(faultyProcesses{b, faultyStarts[fault]})
				defer func() { require.NoError(t, target.Close()) }()
				r := judge(t, target.With(b.Name(), "--workers=2"), 1, []string{test})[test]
				require.Equal(t, conformance.Failed, r.Outcome, r.Reason)
				require.Contains(t, r.Log, symptoms[fault])
			})
		}
	}
}

// faultyProcesses is a target with a fault.
type faultyProcesses struct {
	backends.Backend
	change func(*ir.Start) []ir.Instr
}

func (b faultyProcesses) Lower(p *ir.Program, o backends.Options) (*backends.Bundle, error) {
	changed := false
	for _, f := range p.Funcs {
		for _, block := range f.Blocks {
			for i := len(block.Do) - 1; i >= 0; i-- {
				if s, ok := block.Do[i].(*ir.Start); ok {
					block.Do = slices.Replace(block.Do, i, i+1, b.change(s)...)
					changed = true
				}
			}
		}
	}
	if !changed {
		return nil, errors.New("the program starts no process")
	}
	return b.Backend.Lower(p, o)
}
