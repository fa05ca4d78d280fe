// This file tags the frames and closures of functions that wait, for goroutine dumps and outside calls. Packages dump and runner read the tags.

package codegen

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/stateful-entities/sfc/internal/workflow/stack"
	"github.com/stateful-entities/sfc/ir"
)

func tagLiteral(tag string) string {
	switch {
	case tag == "":
		return ""
	case strconv.CanBackquote(tag):
		return " `" + tag + "`"
	}
	return " " + strconv.Quote(tag)
}

// variableTag returns the tag of the field for l: its name in the source, and the continuations at which it is stored.
func (w *body) variableTag(l *ir.Local) string {
	if !w.fn.facts.Waits || w.fn.f.File == "" || l.Temp {
		return ""
	}
	name, _, _ := strings.Cut(l.Name, ".")
	if l.Cell {
		name = "*" + name
	}
	if !slices.Contains(w.fn.f.Captures, l) {
		name += " 0"
		for i, s := range w.splits {
			if slices.Contains(s.Live, l.Name) {
				name += " " + strconv.Itoa(i+1)
			}
		}
	}
	return tagLiteral(fmt.Sprintf("v:%q", name))
}

// waitsTag returns the tag of the field pc: the source of the wait at each continuation, and what the runner must know about outside calls.
func (w *body) waitsTag() string {
	var tags []string
	if strings.Contains(w.fn.f.Outside, ".") && w.p.Func("sfc.WithValue") != nil {
		tags = append(tags, stack.ValuesTag+`:"true"`)
	}
	if lends := w.lendsTag(); lends != "" {
		tags = append(tags, fmt.Sprintf("%s:%q", stack.LendsTag, lends))
	}
	for i, s := range w.splits {
		step := s.Block.Steps()[s.Index]
		call, ok := step.(*ir.Call)
		if ok && call.Source != "" {
			tags = append(tags, fmt.Sprintf("w%d:%q", i+1, call.Source))
		}
		if back, shared := ir.Labels(step); back != nil && *back {
			words := strings.Join(*shared, " ")
			if ok && call.Lossy {
				words += " " + stack.Lossy
			}
			tags = append(tags, fmt.Sprintf("%s%d:%q", stack.BackTag, i+1, words))
		}
	}
	return tagLiteral(strings.Join(tags, " "))
}

// lendsTag returns the value of stack.LendsTag, or "".
func (w *body) lendsTag() (lends string) {
	if w.fn.f.Outside == "" {
		return ""
	}
	for _, f := range w.p.Funcs {
		for step := range f.Steps() {
			call, ok := step.(*ir.Call)
			if !ok || !call.Back || call.Func != w.fn.f.Name {
				continue
			}
			if !call.Gives {
				return stack.Maps
			}
			lends = "true"
		}
	}
	return lends
}
