// This file tags the frames and closures of functions that wait, for goroutine dumps. Package dump reads the tags.

package codegen

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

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

// waitsTag returns the tag of the field pc: the source of the wait at each continuation.
func (w *body) waitsTag() string {
	var tags []string
	for i, s := range w.splits {
		if call, ok := s.Block.Steps()[s.Index].(*ir.Call); ok && call.Source != "" {
			tags = append(tags, fmt.Sprintf("w%d:%q", i+1, call.Source))
		}
	}
	return tagLiteral(strings.Join(tags, " "))
}
