// This file warns of settings that are stored as the arguments of a process.
//
// If a process itself takes a pointer to a setting, only the name of the package variable is
// stored. But the arguments of a process are copies, which the process may change. So their
// contents are stored, including any secrets.

package frontend

import (
	"go/types"
	"slices"

	"github.com/stateful-entities/sfc/internal/compile/callgraph"
	"github.com/stateful-entities/sfc/ir"
)

// startedSettings warns of each process that is started with a struct, slice or map of settings.
// Only settings that contain text count, because numbers are not secrets.
func (c *compilation) startedSettings() {
	if !c.Settings.Allowed {
		return
	}
	reported := map[ir.Step]bool{}
	for _, v := range c.IR.Vars {
		if !c.hasText(v.Type) || !c.isSetting(v) {
			continue
		}
		for _, at := range append(c.calls.Values.StartsWith(v.Name, c.hasText), c.startsWithStruct(v)...) {
			if reported[at.Step] {
				continue
			}
			reported[at.Step] = true
			const text = "a process gets a copy of the setting %s: it is stored, with any secret in it"
			c.refuse("SF1612", at.Func, at.Step, text, v.Name).AsWarning().
				WithHelp("let the process read the variable itself, or pass only fields that are no secrets")
		}
	}
}

// hasText reports whether a value of type t may lead to a string or to bytes.
func (c *compilation) hasText(t *ir.Type) bool {
	return ir.FindType(c.IR, t, true, func(t *ir.Type) bool {
		return t.Kind == ir.String || t.Kind == ir.U8 || t.Kind == ir.Any
	}) != nil
}

// startsWithStruct returns the steps that start a process and may pass it, by value, a struct that
// is part of v. The points-to analysis does not follow such values. So startsWithStruct compares
// types instead, and only looks in the functions that use v.
func (c *compilation) startsWithStruct(v *ir.Var) (places []callgraph.Site) {
	structs := map[string]bool{}
	c.eachType(v.Type, func(t *ir.Type) {
		fields, _ := ir.Fields(c.IR, t)
		structs[t.String()] = t.Kind == ir.NamedKind && len(fields) > 0 && c.hasText(t)
	})
	hasStruct := func(param *ir.Local) bool {
		return ir.FindType(c.IR, param.Type, false, func(t *ir.Type) bool { return structs[t.String()] }) != nil
	}
	isVariable := func(o types.Object) bool { return c.At(o.Pos()) == v.At }
	for _, fn := range c.IR.Funcs {
		for step := range fn.Steps() {
			start, ok := step.(*ir.Start)
			if !ok || start.Copy || !slices.ContainsFunc(c.IR.Func(start.Func).Params, hasStruct) {
				continue
			}
			if fn.File != "" && c.OutsideCode().Names(c.declaration(fn.File, fn.At), isVariable) {
				places = append(places, callgraph.Site{Func: fn, Step: step})
			}
		}
	}
	return places
}
