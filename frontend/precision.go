// This file warns when the points-to analysis has exceeded a budget, and has therefore made a less
// precise decision or skipped a check.

package frontend

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/stateful-entities/sfc/frontend/alias"
	"github.com/stateful-entities/sfc/internal/compile/diag"
	"github.com/stateful-entities/sfc/ir"
)

// heavyWork describes a finding of the kind TooLarge.
func heavyWork(cause alias.Finding) string {
	request := cmp.Or(inWords(cause.At.Func), "the program")
	if cause.What == "" {
		return request + " makes too many calls"
	}
	return fmt.Sprintf("%s moves too many values of type %s", request, cause.What)
}

// uncheckedDiagnostic returns the warning for checks that have exceeded their budget.
func uncheckedDiagnostic(f finding) *diag.Diagnostic {
	scope := "in this program"
	if len(f.Unchecked) > 0 {
		scope = "for " + strings.Join(f.Unchecked, ", ") + " and what such values lead to"
	}
	const text = "copies, and writes through pointers to keys and package variables, are not checked %s: %s"
	return diag.New("SF1406", f.at(), text, scope, heavyWork(f.Finding)).
		WithHelp("hand other entities plain values: numbers, text, keys, structs without pointers").
		WithHelp("or, if values of the type never change, list it under `immutable` in sfc.yaml")
}

// noteImprecision records in c.imprecision why the points-to analysis had to be less precise in the
// run that decides how the program is lowered. It does nothing if that run was precise.
func (c *compilation) noteImprecision() {
	for _, found := range c.memory.Findings {
		if found.Kind == alias.TooLarge {
			c.imprecision = heavyWork(found)
		}
	}
}

// unlessImprecise returns d, a diagnostic that depends on which values reach a place. If the
// analysis of these values was less precise, it first turns d into a warning.
func (c *compilation) unlessImprecise(d *diag.Diagnostic) *diag.Diagnostic {
	if c.imprecision != "" && !d.Warning {
		d.AsWarning().Message += " (the compiler is not sure, because " + c.imprecision + ")"
	}
	return d
}

// noteGuessedGoroutine prepares a warning if a go statement starts a goroutine, rather than a
// process, because of a guess by a less precise analysis.
func (c *compilation) noteGuessedGoroutine(found alias.Finding) {
	if why := c.imprecision; why != "" && found.Guess != "" {
		const text = "this starts a goroutine, although it might be a process of its own: the analysis is less precise, because %s"
		c.guessed.Add(diag.New("SF1407", finding{found, c}.at(), text, why).AsWarning().
			WithHelp("to start a process, put `//sfc:process` behind the go statement, or pass only values without pointers"))
	}
}

// noteGuessedLabels prepares a warning for each outside call that must not write through some of
// its arguments, if a less precise analysis has decided that.
func (c *compilation) noteGuessedLabels() {
	why := c.imprecision
	if why == "" {
		return
	}
	for _, fn := range c.IR.Funcs {
		for step := range fn.Steps() {
			call, ok := step.(*ir.Call)
			if !ok || len(call.Shared) == 0 || c.IR.Func(call.Func).Outside == "" {
				continue
			}
			const text = "the process may stop if %s writes through its arguments, even to memory that nothing shares: the analysis is less precise, because %s"
			c.guessed.Add(diag.New("SF1407", c.at(fn, step), text, call.Func, why).AsWarning().
				WithHelp("let the function return what it changes"))
		}
	}
}
