// This file recognizes writes to memory that the writing function has allocated itself.

package frontend

import (
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/ir"
)

// writesOwnMemory reports whether a step of fn only writes to memory that the same call of fn has
// allocated. Such a write can be ignored, because the memory can only become part of a state
// through another write.
func (c *compilation) writesOwnMemory(fn *ir.Func, step ir.Step) bool {
	switch s := step.(type) {
	case *ir.MapSet:
		return isAllocated(fn, s.Map, 0)
	case *ir.Set:
		switch place := s.Place.(type) {
		case *ir.Index:
			return isAllocated(fn, place.X, 0)
		case *ir.Field:
			return isAllocated(fn, place.X, 0)
		}
	case *ir.CallExtern:
		// The effects come from the table in package library, which is tested, so they parse.
		effects, _ := ir.ParseEffects(c.IR.Extern(s.Extern).Effects, len(s.Args))
		return !slices.ContainsFunc(effects, func(e ir.Effect) bool {
			writesArgument := strings.ContainsRune("wps", rune(e.Kind))
			writesFurther := strings.ContainsRune("Wbk", rune(e.Kind))
			return writesFurther || writesArgument && !isAllocated(fn, s.Args[e.Arg], 0)
		})
	}
	return false
}

// isAllocated reports whether x is a local variable of fn that is only ever assigned newly
// allocated memory. depth is the number of assignments that the search has followed to reach x.
func isAllocated(fn *ir.Func, x ir.Expr, depth int) bool {
	name, ok := x.(*ir.Name)
	isLocal := ok && slices.ContainsFunc(fn.Locals, func(l *ir.Local) bool { return l.Name == name.Name && !l.Cell })
	if !isLocal || depth > 3 {
		return false
	}
	for step := range fn.Steps() {
		switch s := step.(type) {
		case *ir.New, *ir.MakeMap, *ir.MakeList, *ir.List:
		case *ir.Set:
			to, isVariable := s.Place.(*ir.Name)
			if isVariable && to.Name == name.Name && !isAllocated(fn, s.To, depth+1) {
				return false
			}
		default:
			if slices.Contains(ir.Targets(step), name.Name) {
				return false
			}
		}
	}
	return true
}
