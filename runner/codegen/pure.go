// This file writes the calls of pure functions, and their descriptions; see runner.PureFuncs.

package codegen

import (
	"fmt"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/internal/compile/golink"
	"github.com/stateful-entities/sfc/ir"
)

// pureCaller returns the name of the generated function that calls the pure function x.
func (g *gen) pureCaller(x *ir.Extern) string {
	return fmt.Sprint(golink.PureFuncs, slices.Index(g.pure, x))
}

// writePure writes a frame type and a calling function for each pure function. It also writes the
// function sfcPureLink, which creates the runner.PureFuncs and links it. A backend must add the
// code that calls sfcPureLink with the user's functions.
func (g *gen) writePure(f *file) {
	var calls []string
	for i, x := range g.pure {
		params, results := g.pureVariables(f, "a", x.Params), g.pureVariables(f, "r", x.Results)
		id, list := g.pureCaller(x), func(items []string) string { return strings.Join(items, ", ") }
		f.linef("\ntype f_%s struct {\nFunc runner.Head\npc int", id)
		f.lines(slices.Concat(params.declared, results.declared)...)
		f.linef("}\n\nfunc %s(t *runner.Thread, %s) (%s) {", id, list(params.declared), list(results.declared))
		f.linef("%s.Call(t, %d, []any{%s}, []any{%s})\nreturn\n}", golink.PureFuncs, i, list(params.pointers), list(results.pointers))

		described := fmt.Sprintf("&runner.Func{Name: %q, Params: make([]string, %d)}", golink.PureName(x), len(x.Params))
		live := strings.Join(params.coded, " ") + "; " + strings.Join(results.coded, " ")
		calls = append(calls, fmt.Sprintf("{Writes: %q, Frame: runner.FrameType{Func: %s, Type: (*f_%s)(nil), Live: %q}},", writesOf(x), described, id, live))
	}
	f.linef("\nvar %s *runner.PureFuncs\n", golink.PureFuncs)
	f.linef("func %sLink(links runner.PureLinks) {", golink.PureFuncs)
	f.linef("%s = &runner.PureFuncs{Hash: %q, Program: Program, Describe: %[1]sDescribe, Codecs: %[3]s, Calls: []runner.PureCall{", golink.PureFuncs, g.hash, codecEntries)
	f.lines(calls...)
	f.linef("}}\n%s.Link(links)\n}", golink.PureFuncs)
}

// A variableList has three pieces of generated code for each parameter or result: its declaration,
// a pointer to it, and its entry in FrameType.Live.
type variableList struct{ declared, pointers, coded []string }

func (g *gen) pureVariables(f *file, prefix string, types []*ir.Type) (list variableList) {
	for i, t := range types {
		name := fmt.Sprint(prefix, i)
		list.declared = append(list.declared, name+" "+g.goType(f, t))
		list.pointers = append(list.pointers, "&"+name)
		list.coded = append(list.coded, g.fieldWord(name, t, false))
	}
	return list
}

// writesOf returns the value of runner.PureCall.Writes.
func writesOf(x *ir.Extern) string {
	letters := []byte(strings.Repeat("-", len(x.Params)))
	effects, _ := ir.ParseEffects(x.Effects, len(x.Params)) // the verifier has refused invalid effects
	for _, e := range effects {
		if e.Kind == 'W' || e.Kind == 'w' {
			letters[e.Arg] = e.Kind
		}
	}
	return string(letters)
}
