// This file models the calls that package errors and the runner make to the methods of errors.

package alias

import (
	"fmt"

	"github.com/stateful-entities/sfc/ir"
)

// chainMethods maps each function that searches a chain of errors to the methods that it calls. It
// matters that none of these functions calls Error. An outside function may return any error type
// of the program, so each test of such an error would otherwise need an instance of Error for each
// of those types.
var chainMethods = map[string][]string{
	"go:errors.As":     {"As", "Unwrap"},
	"go:errors.AsType": {"As", "Unwrap"},
	"go:errors.Is":     {"Is", "Unwrap"},
	"go:errors.Unwrap": {"Unwrap"},
}

// searchChain models the method calls that a function in chainMethods makes during the call o. src
// holds the pointers that are reachable from the arguments, and searchChain adds the results of the
// methods to it. Unwrap may return an error that no argument holds, such as a package variable, so
// the search repeats until src stops growing.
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

// targetOf returns the interface value that the call o of errors.AsType passes to the As methods of
// errors. The value points to a new variable, whose contents flow into found, the result of o.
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

// askErrorsForTexts analyzes a call of the Error method of each error that points into the memory
// of a package variable. The runner calls Error when it answers a request or stores an error, even
// if the program itself never does. Other errors need no such call, because a write by their Error
// method has no effect beyond the request.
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
