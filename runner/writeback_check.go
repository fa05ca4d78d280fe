// This file finds the writes of an outside function that cannot have the effect that they have in Go.

package runner

import (
	"fmt"
	"reflect"
	"slices"

	"github.com/stateful-entities/sfc/internal/workflow/stack"
)

// obstacle returns why the process cannot get the result of plain Go, or "".
func (r *receiver) obstacle(w *writeBack) string {
	const wayOut = "pass new memory and store it afterwards, or discard the write with //sfc:copy"
	if w.incomplete || w.lost != "" && !slices.Contains(r.rules, stack.Lossy) {
		return fmt.Sprintf("has written a value to its arguments that cannot enter the program: %s: convert it in a function with //sfc:outside", w.lost)
	}
	var written memoryPairs
	for _, x := range w.writes {
		key, _ := identityOf(x.target)
		switch at, paired := r.shared[key]; {
		case !paired:
			return "has written to a package variable, to one of several equal keys of a map, or to memory that another goroutine has replaced: " + wayOut
		case at != "":
			return fmt.Sprintf("has written to %s, which plain Go would share with an entity, another process or a package variable: %s", at.InWords(), wayOut)
		case !r.room[key] && r.conflicts(x): // appends to one slice also overwrite each other in Go
			return "has written to a variable that another goroutine has changed meanwhile, and no lock protects its copy: let the function return the change"
		}
		if isNew := written.add(r.exact[key], x.target); !isNew {
			return "has written to two copies of one variable, in its context and its arguments: pass it only once"
		}
	}
	return ""
}

// conflicts reports whether w would overwrite a change that the attempt has not seen. Two writes of the same text or flag do not conflict, but those of
// the same number may both be increments.
func (r *receiver) conflicts(w write) (conflict bool) {
	differ := func(a, b reflect.Value) bool {
		if !a.IsValid() || !b.IsValid() {
			return a.IsValid() != b.IsValid()
		}
		return a.Kind() == reflect.Slice && a.Len() != b.Len() || comparison{followed: maxFollowed}.of(a, b) != 0
	}
	check := func(was, is, next reflect.Value) {
		idempotent := (next.Kind() == reflect.String || next.Kind() == reflect.Bool || next.Kind() == reflect.Pointer) && !differ(is, next)
		conflict = conflict || differ(was, is) && !idempotent
	}
	live := r.find(w.target, w.target.Type())
	if live.Kind() == reflect.Map {
		for k, x := range w.image.Seq2() {
			if !mayRefer(k.Type()) {
				check(w.target.MapIndex(k), live.MapIndex(k), x)
			}
		}
		return conflict
	}
	var changed [][2]reflect.Value
	var leaves []int
	r.program.eachLeaf(w.target, live, func(n int, was, is reflect.Value) {
		if w.isMarked(n) && was.Kind() != reflect.Struct && differ(was, is) {
			changed, leaves = append(changed, [2]reflect.Value{was, is}), append(leaves, n)
		}
	})
	r.program.eachLeaf(w.image, w.image, func(n int, next, _ reflect.Value) {
		if i, ok := slices.BinarySearch(leaves, n); ok {
			check(changed[i][0], changed[i][1], next)
		}
	})
	return conflict
}
