// This file formats signatures as in the program's source.

package main

import (
	"cmp"
	"strings"

	"github.com/stateful-entities/sfc/ir"
)

// A speller formats the types of a program.
type speller struct{ program *ir.Program }

// signature returns the signature of a function; that of a method begins with the type, as in User.Buy(i *Item) bool.
func (s speller) signature(f *ir.Func) string {
	text := f.Name + "(" + s.list(f.Params, f.Variadic) + ")"
	switch results := s.list(f.Results, false); {
	case s.program.Language == ir.Python:
		return text + " -> " + cmp.Or(results, "None")
	case len(f.Results) > 1 || strings.Contains(results, " "): // several results, or a named one
		return text + " (" + results + ")"
	case results != "":
		return text + " " + results
	}
	return text
}

func (s speller) list(locals []*ir.Local, variadic bool) string {
	var parts []string
	for i, l := range locals {
		text := ir.Spelled(s.program, l.Type)
		if variadic && i == len(locals)-1 {
			text = "..." + ir.Spelled(s.program, l.Type.Elem)
		}
		switch {
		case l.Name == "_" || l.Name == "":
		case s.program.Language == ir.Python:
			text = l.Name + ": " + text
		default:
			text = l.Name + " " + text
		}
		parts = append(parts, text)
	}
	return strings.Join(parts, ", ")
}
