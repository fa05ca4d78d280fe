// This file keeps the names of earlier releases.

package ir

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
)

// CallFace is the former name of [CallInterface].
//
// Deprecated: Use [CallInterface].
type CallFace = CallInterface

// TermUses calls [Scope.Uses].
//
// Deprecated: Use [Scope.Uses].
func (s *Scope) TermUses(t Term) []string { return s.Uses(t) }

// TermDefs calls [Scope.Defs].
//
// Deprecated: Use [Scope.Defs].
func (s *Scope) TermDefs(t Term) []string { return s.Defs(t) }

// TermOperands calls [Operands].
//
// Deprecated: Use [Operands].
func TermOperands(t Term) []Expr { return Operands(t) }

// TermTargets calls [Targets].
//
// Deprecated: Use [Targets].
func TermTargets(t Term) []string { return Targets(t) }

// InstrText calls [StepText].
//
// Deprecated: Use [StepText].
func InstrText(i Instr) string { return StepText(i) }

// TermText calls [StepText].
//
// Deprecated: Use [StepText].
func TermText(t Term) string { return StepText(t) }

// Fprint writes a program for people to read.
//
// Deprecated: Use [Encode].
func Fprint(w io.Writer, p *Program) error {
	text, err := Encode(p, YAML)
	if err == nil {
		_, err = w.Write(text)
	}
	return err
}

// FprintFunc writes the blocks of a function for people to read.
//
// Deprecated: Use [Encode], or [StepText] for each step.
func FprintFunc(w io.Writer, f *Func) error {
	text := fmt.Appendf(nil, "func %s%s\n", f.Name, strings.TrimPrefix(FuncType(f).String(), "func"))
	for _, b := range f.Blocks {
		text = fmt.Appendf(text, "%s:\n", b.Name)
		for _, step := range b.Steps() {
			text = fmt.Appendf(text, "  %s\n", StepText(step))
		}
	}
	_, err := w.Write(text)
	return err
}

// Hosts returns the hosts whose functions, types or variables p uses, sorted.
//
// Deprecated: The only host is "go". Use [IsHostName] for a single name.
func Hosts(p *Program) []string {
	hosts := map[string]bool{}
	name := func(name string) {
		if host, _, _ := strings.Cut(name, ":"); IsHostName(name) {
			hosts[host] = true
		}
	}
	var types func(...*Type)
	types = func(list ...*Type) {
		for _, t := range list {
			if t != nil {
				name(t.Name)
				types(slices.Concat([]*Type{t.Key, t.Elem}, t.Params, t.Results)...)
			}
		}
	}
	for _, x := range p.Externs {
		name(x.Name)
	}
	for _, d := range p.Types {
		types(d.Is)
		for _, f := range d.Struct {
			types(f.Type)
		}
	}
	for _, f := range p.Funcs {
		for _, l := range slices.Concat(f.Params, f.Results, f.Captures, f.Locals) {
			types(l.Type)
		}
		WalkExprs(f, func(e Expr) {
			if g, ok := e.(*Global); ok {
				name(g.Name)
			}
		})
	}
	return slices.Sorted(maps.Keys(hosts))
}

// TypeArgs splits a list of type arguments, such as "int,list string". It returns a text that is no such list as one element.
//
// Deprecated: Use [Instance].
func TypeArgs(args string) []string {
	types, err := parseTypes(args)
	if err != nil {
		return []string{strings.TrimSpace(args)}
	}
	return typeTexts(types)
}

// setTwins sets the field Twin of the externs of p.
func setTwins(p *Program) {
	for _, x := range p.Externs {
		x.Twin = x.Replacement
	}
}
