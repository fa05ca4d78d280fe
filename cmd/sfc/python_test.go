// This file tests the commands on programs in the paper's Python subset.

package main

import (
	"testing"

	"github.com/stateful-entities/sfc/internal/testing/sample"
)

func TestPython(t *testing.T) {
	sample.With(t, sample.Python)
	runScripts(t, scripts(t, "python", "*.txtar"), false, true)
}

func TestPythonOnTargets(t *testing.T) {
	sample.Slow(t, "it links eight servers")
	sample.With(t, sample.Python)
	for _, target := range []string{"local", "native", "statefun", "beam"} {
		t.Run(target, func(t *testing.T) { runOnTarget(t, "python.txtar", "--target="+target, true) })
	}
}

// TestPythonOnFlink uses the python3 in PATH. Only the generated client needs SFC_WITH=python.
func TestPythonOnFlink(t *testing.T) {
	sample.With(t, sample.Engines)
	for _, target := range []string{"statefun", "beam"} {
		t.Run(target, func(t *testing.T) {
			runOnTarget(t, "python.txtar", "--engine=spawn --target="+target, sample.Has(t, sample.Python))
		})
	}
}
