// This file models the calls that package errors and the runner make to the methods of errors.

package alias

import (
	"fmt"

	"github.com/stateful-entities/sfc/ir"
)

// chainMethods has the methods that the functions which search a chain of errors call. None of
// the functions calls Error. An outside function may return any error type of the program, so each
// test of its error would otherwise cost an instance for each of those types.
var chainMethods = map[string][]string{
	"go:errors.As":     {"As", "Unwrap"},
	"go:errors.AsType": {"As", "Unwrap"},
	"go:errors.Is":     {"Is", "Unwrap"},
	"go:errors.Unwrap": {"Unwrap"},
}

// searchChain applies the calls to methods that a function of chainMethods makes during the call o.
// src has what the arguments lead to, and grows by what the methods return. Unwrap may return an
// error that no argument holds, such as a package variable, so the search runs to a fixed point.
func (a *analysis) searchChain(in *instance, o *op, r *row, src *set) {
	var found *value // the result of errors.AsType or errors.Unwrap
	if len(o.dsts) > 0 {
		found = o.dsts[0]
	}
	if o.name == "go:errors.Unwrap" {
		a.unwrapOnce(in, o, r, found)
		return
	}
	if found != nil {
		src.add(a.targetOf(in, o, found))
	}
	for known := 0; known < len(src.numbers); {
		known = len(src.numbers)
		for p := range src.filter(isBox).all() {
			a.callMethods(in, o, p, src, r)
		}
	}
	if found == nil {
		return
	}
	for p := range src.filter(isBox).all() {
		switch {
		case p.o.opaque || p.o.typ == nil: // an error of the library, which may wrap others
			a.putFitting(in, found, one(p))
		case p.o.typ.Equal(found.typ):
			a.load(in, found, one(p), "", found.typ)
		case ir.IsInterface(a.p, found.typ) && ir.Implements(a.p, p.o.typ, found.typ):
			a.put(in, found, "", one(p))
		}
	}
}

func isBox(p pointer) bool { return p.o.box }

// unwrapOnce applies the call o of errors.Unwrap, whose result is found.
func (a *analysis) unwrapOnce(in *instance, o *op, r *row, found *value) {
	for p := range a.all(in, o.args[0]).filter(isBox).all() {
		a.callMethods(in, o, p, &set{}, r)
	}
	for _, callee := range in.called[o] {
		for _, end := range callee.f.returns() {
			for _, inner := range end.args {
				a.putFitting(in, found, fromMemory(a.all(callee, inner)))
			}
		}
	}
}

// targetOf returns the interface value that the call o of errors.AsType passes to methods As. The
// value points to a new variable, whose contents become the result found.
func (a *analysis) targetOf(in *instance, o *op, found *value) *set {
	key := fmt.Sprintf("target:%d:%p", in.id, o)
	target := one(pointer{o: a.memory(key, allocated, found.typ, variable)})
	box := cached(a.byKey, key+":box", func() *object {
		return a.newBox(allocated, &ir.Type{Kind: ir.PtrKind, Elem: found.typ})
	})
	a.putMem(box, "", target)
	a.load(in, found, target, "", found.typ)
	return one(pointer{o: box})
}

// askErrorsForTexts applies the method Error of each error that points into a package variable. The
// runner calls Error when it answers a request or stores an error, even if the program never does.
// A write of the method to other memory stays within the request.
func (a *analysis) askErrorsForTexts() {
	constants := a.objectsOf(reach(a.variablesWhere(func(*ir.Var) bool { return true })))
	for _, box := range a.objects {
		if !box.box || box.opaque || box.typ == nil || box.typ.Kind == ir.RefKind {
			continue
		}
		method := a.method(box.typ, "Error")
		if method == nil || !ir.Implements(a.p, box.typ, &ir.Type{Kind: ir.Error}) {
			continue
		}
		for _, h := range box.mem {
			if a.objectsOf(h.set).meets(constants) {
				root := a.root(method)
				root.tree.assumed = true
				a.receive(root, pointer{o: box})
			}
		}
	}
}
