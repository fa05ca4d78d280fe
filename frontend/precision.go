// This file warns of what the budgets of the points-to analysis have changed or left unchecked.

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

// noteImprecision records why the run that decides the meaning had to be less precise, if it had to.
func (c *compilation) noteImprecision() {
	for _, found := range c.memory.Findings {
		if found.Kind == alias.TooLarge {
			c.imprecision = heavyWork(found)
		}
	}
}

// unlessImprecise returns d, which is about the values that get to a place. It makes d a warning if
// the analysis of these values is less precise.
func (c *compilation) unlessImprecise(d *diag.Diagnostic) *diag.Diagnostic {
	if c.imprecision != "" && !d.Warning {
		d.AsWarning().Message += " (the compiler is not sure, because " + c.imprecision + ")"
	}
	return d
}

// noteGuessedGoroutine prepares a warning if a start becomes a goroutine by a less precise run.
func (c *compilation) noteGuessedGoroutine(found alias.Finding) {
	if why := c.imprecision; why != "" && found.Guess != "" {
		const text = "this starts a goroutine, although it might be a process of its own: the analysis is less precise, because %s"
		c.guessed.Add(diag.New("SF1407", finding{found, c}.at(), text, why).AsWarning().
			WithHelp("to start a process, put `//sfc:process` behind the go statement, or pass only values without pointers"))
	}
}

// noteGuessedLabels prepares a warning for each outside call that a less precise run forbids to
// write through some of its arguments.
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
