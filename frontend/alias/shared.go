// This file finds the functions whose callers can share one instance without learning of each other, and the arrays that can share an object.

package alias

import (
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/ir"
)

func hasPointers(v *value) bool { return v != nil }

// isClosed reports whether f exchanges no pointers with its caller, and nothing of it outlasts the call.
func (a *analysis) isClosed(fn *ir.Func) bool {
	return cached(a.closed, fn, func() bool {
		f := a.form(fn)
		gets := f.self != nil || len(f.captures) > 0 || slices.ContainsFunc(f.params, hasPointers) || f.has(opRecover)
		gives := slices.ContainsFunc(fn.Results, func(l *ir.Local) bool { return len(a.types.leaves(l.Type)) > 0 })
		return !gets && !gives && !a.mayDetach(fn)
	})
}

// printsScalar reports whether fn is a method that formats or encodes a receiver without pointers.
// When a library function calls such a method, the method receives no pointers from the caller of
// the library function.
func (a *analysis) printsScalar(fn *ir.Func) bool {
	f, name := a.form(fn), fn.Name[strings.LastIndexByte(fn.Name, '.')+1:]
	prints := name == "Format" || strings.HasPrefix(name, "Marshal")
	return prints && len(f.params) > 0 && f.params[0] == nil && a.method(fn.Params[0].Type, name) == fn
}

// mayDetach reports whether fn is or may start a goroutine.
func (a *analysis) mayDetach(fn *ir.Func) bool {
	return cached(a.detaches, fn, func() bool {
		a.detaches[fn] = true // for recursive calls
		return isTask(fn) || slices.ContainsFunc(a.form(fn).list, func(o *op) bool {
			return o.kind == opCallFunc || o.kind == opCallFace || o.fn != nil && o.kind != opInvoke && a.mayDetach(o.fn)
		})
	})
}

// A usage is what a function does with the pointers in its arguments, beyond reading through them and keeping them in its entity.
type usage uint8

const (
	returned usage = 1 << iota
	examined       // compared, written through, called, raised or sent on
)

// argumentUse returns the usage of fn. If a method has none, the arguments of its callers only meet in its state, where they do anyway:
//
//	func (a *Account) note(e Event) { a.log = append(a.log, e) }
//
// With an instance for each of n calls, each would load all n events. The result only affects precision.
func (a *analysis) argumentUse(fn *ir.Func) usage {
	return cached(a.usages, fn, func() (u usage) {
		a.usages[fn] = examined // for recursive calls
		f := a.form(fn)
		given := map[*value]bool{nil: true}
		for _, p := range f.params {
			walk(p, given, func(v *value) (derived []*value) {
				for _, o := range v.users {
					more, next := a.operandUse(f, o, v)
					u |= more
					derived = append(derived, next...)
				}
				return derived
			})
		}
		return u
	})
}

// operandUse returns what o does with its operand v, and the values that may lead to the pointers of v afterwards.
func (a *analysis) operandUse(f *form, o *op, v *value) (usage, []*value) {
	results := append([]*value{o.dst}, o.dsts...)
	switch o.kind {
	case opReturn:
		return returned, nil
	case opCompare, opPanic, opCallFunc, opCallFace, opClosure:
		return examined, nil
	case opStore, opMapSet, opMapDel, opClear, opListCopy, opAppend:
		target := origin(o.args[0])
		hasKey := (o.kind == opMapSet || o.kind == opMapDel) && o.args[1] == v
		if target == f.self && target != nil && !hasKey {
			return 0, nil
		}
		if d := definition(target); hasKey || target != nil && (d == nil || d.kind != opAlloc && d.kind != opList) {
			return examined, nil
		}
		return 0, append(results, target)
	case opCall, opInvoke:
		u := a.argumentUse(o.fn)
		if u&returned == 0 {
			results = nil
		}
		return u & examined, results
	case opExtern:
		name, _, _ := strings.Cut(o.name, "[")
		writes := func(e ir.Effect) bool { return e.Kind != 'r' && e.Kind != 'e' && origin(o.args[e.Arg]) != f.self }
		if comparing[name] || slices.ContainsFunc(a.row(o.name).effects, writes) {
			return examined, nil
		}
	}
	return 0, results
}

// origin returns the value from which v is selected or loaded. It does not look through a load from new memory, which may hold anything.
func origin(v *value) *value {
	d := definition(v)
	if d == nil {
		return v
	}
	switch d.kind {
	case opFieldPtr, opElemPtr, opSlice, opCopy:
		return origin(d.args[0])
	case opLoad, opMapGet:
		if from := origin(d.args[0]); definition(from) == nil {
			return from
		}
	}
	return v
}

// fieldKey returns the key of one object for all arrays that a field of an entity grows into, if the list v only goes into that field, as in
// a.log = append(a.log, e). Whoever loads the field gets all of them anyway. Otherwise it returns "".
func (a *analysis) fieldKey(in *instance, v *value) string {
	if len(v.users) != 1 || v.users[0].kind != opStore {
		return ""
	}
	holder, path := v.users[0].args[0], ""
	for d := definition(holder); d != nil && d.kind == opFieldPtr; d = definition(holder) {
		holder, path = d.args[0], "."+d.name+path
	}
	at := a.get(in, holder, "")
	if at.empty() || len(at.numbers) > 1 {
		return ""
	}
	if p := a.numbering.list[at.numbers[0]]; p.o.kind == entity && p.o.typ != nil {
		return "field:" + p.o.typ.Name + p.path + path
	}
	return ""
}
