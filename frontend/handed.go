// This file refuses library calls that could reach another entity, since the library cannot be suspended. This can happen in
// a func argument, or in a method of a value that the library gets in an interface. Package check finds most such calls in
// the Go source. This file works on the finished program, where generic functions have concrete types, and where all func
// values and all conversions to interfaces are known.

package frontend

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"golang.org/x/tools/go/packages"

	"github.com/stateful-entities/sfc/frontend/library"
	"github.com/stateful-entities/sfc/frontend/lower"
	"github.com/stateful-entities/sfc/ir"
)

// handedOver refuses functions and methods that reach another entity, if the library may call them. These are func
// arguments of library calls, and methods of values that are converted to interfaces.
func (c *compilation) handedOver() *survey {
	h := &handOver{survey: &survey{compilation: c}, seen: map[string]bool{}}
	for _, fn := range c.IR.Funcs {
		h.function(fn)
	}
	return h.survey
}

// handOver is the state of handedOver.
type handOver struct {
	*survey
	seen map[string]bool // what has been checked: methods, and types for one use
}

func (h *handOver) function(f *ir.Func) {
	scope := ir.NewScope(h.IR, f)
	values := h.facts.FuncValues(scope)
	for step := range f.Steps() {
		if call, ok := step.(*ir.CallExtern); ok {
			h.arguments(f, values, call)
		}
	}
	ir.WalkExprs(f, func(e ir.Expr) {
		box, ok := e.(*ir.Box)
		if !ok {
			return
		}
		if t, err := scope.TypeOf(box.X); err == nil {
			h.boxed(t, box.To)
		}
	})
}

// arguments looks for func values among the arguments of a library call that reach another entity. If there are any, the
// library function must be compiled from its source. If that is not possible, the call is refused.
func (h *handOver) arguments(in *ir.Func, values *ir.FuncValues, call *ir.CallExtern) {
	for _, f := range values.Leaving(call) {
		site := lower.LibraryCall{Extern: call.Extern, File: in.File, Line: call.At}
		if library.HasSource(strings.TrimPrefix(call.Extern, "go:")) && !h.callbacks[site] {
			h.callbacks[site] = true
			return
		}
		to, _, _ := strings.Cut(strings.TrimPrefix(call.Extern, "go:"), "[")
		h.refuse("SF1506", in, call, "%s is given a function that reaches another entity: the call may have to wait, and the library in between cannot be put aside", library.ShortName(to)).
			WithRelated(h.at(f, nil), "this one").
			WithHelp("fetch the values first, and let the function look them up")
	}
}

// libraryPackages returns the import paths of the packages whose functions are called.
func libraryPackages(calls map[lower.LibraryCall]bool) []string {
	paths := map[string]bool{}
	for c := range calls {
		path, _, _ := strings.Cut(strings.TrimPrefix(c.Extern, "go:"), ".")
		paths[path] = true
	}
	return slices.Sorted(maps.Keys(paths))
}

// isLoaded reports whether the packages of all called functions are among callees.
func isLoaded(calls map[lower.LibraryCall]bool, callees []string) bool {
	return !slices.ContainsFunc(libraryPackages(calls), func(path string) bool { return !slices.Contains(callees, path) })
}

// boxed checks the methods of the type t, whose values are converted to the interface type face. Which methods the
// library may call depends on face.
func (h *handOver) boxed(t, face *ir.Type) {
	if t.Kind == ir.RefKind && face.Kind == ir.Error {
		if f, _ := ir.MethodOf(h.IR, t, "Error"); f != nil && !h.seen["method "+f.Name] {
			h.seen["method "+f.Name] = true
			h.refuse("SF1209", f, nil, "%s belongs to an entity that may be elsewhere, but a reference to it is used as an error, whose text the library may ask for", f.Name).
				WithHelp("return an error of plain data that names the entity, and take the text from its method before")
		}
		return
	}
	use := ir.OnErrors
	d := h.IR.Type(face.Name)
	if d != nil && d.Package == "io" && h.streams() {
		use = ir.OnWriters | ir.OnOthers
	} else if d != nil && d.Package == "sort" {
		h.sorted(t)
		return
	} else if d != nil && h.foreign(d.Package) {
		use = ir.AnyUse
	} else if sigs, ok := ir.Sigs(h.IR, face); ok && face.Kind == ir.NamedKind && !slices.ContainsFunc(sigs, func(s *ir.Sig) bool { return s.Name == "Error" }) {
		return
	}
	if face.Kind == ir.Any {
		use = ir.OnValues | ir.OnTargets
	}
	h.methods(t, use)
}

// sorted checks the type t, whose values are converted to sort.Interface. If a method of t reaches another entity, the functions that
// sort must be compiled from their source.
func (h *handOver) sorted(t *ir.Type) {
	for _, f := range h.IR.Funcs {
		for step := range f.Steps() {
			call, ok := step.(*ir.CallExtern)
			if !ok || !slices.ContainsFunc(h.IR.Extern(call.Extern).Params, func(p *ir.Type) bool { return p.Name == "sort.Interface" }) {
				continue
			}
			for _, name := range []string{"Len", "Less", "Swap"} {
				if m, _ := ir.MethodOf(h.IR, t, name); m != nil && (h.facts.Func(m.Name).Suspends || t.Kind == ir.RefKind) {
					h.callbacks[lower.LibraryCall{Extern: call.Extern, File: f.File, Line: call.At}] = true
				}
			}
		}
	}
}

// streams reports whether the library may get a reader or a writer of the program. That is so if the program calls a library
// function with such a parameter, or calls WriteTo or ReadFrom through an interface, as io.Copy does: the library has these methods
// for its own readers and buffers.
func (h *handOver) streams() bool {
	inIO := func(t *ir.Type) bool {
		d := h.IR.Type(t.Name)
		return d != nil && d.Package == "io"
	}
	for _, f := range h.IR.Funcs {
		for step := range f.Steps() {
			switch i := step.(type) {
			case *ir.CallInterface:
				if i.Method == "WriteTo" || i.Method == "ReadFrom" {
					return true
				}
			case *ir.CallExtern:
				if slices.ContainsFunc(h.IR.Extern(i.Extern).Params, inIO) {
					return true
				}
			}
		}
	}
	return false
}

// methods checks the methods of the type t that the library may call. use says for which purposes it may call them. methods
// does the same for the types of the elements, keys and fields of t.
func (h *handOver) methods(t *ir.Type, use ir.HostUse) {
	if t == nil {
		return
	}
	h.methods(t.Key, use)
	h.methods(t.Elem, use)
	if t.Kind != ir.NamedKind {
		return
	}
	key, d := fmt.Sprint(use, " ", t.Name), h.IR.Type(t.Name)
	if h.seen[key] || d == nil {
		return
	}
	h.seen[key] = true
	for _, m := range d.Methods {
		if ir.UsedByHost(m.Name)&use != 0 {
			h.method(t.Name, m)
		}
	}
	h.methods(d.Is, use)
	for _, f := range d.Struct {
		h.methods(f.Type, use)
	}
}

// method refuses m if it reaches another entity. It also refuses m if m may call a func value that
// uses the receiver of an entity method. The argument of is the name of the type that has m.
func (h *handOver) method(of string, m *ir.Method) {
	f := h.IR.Func(m.Func)
	if f == nil || h.seen["method "+f.Name] {
		return
	}
	h.seen["method "+f.Name] = true
	if !h.facts.Func(f.Name).Suspends {
		if lit := h.receiverIn(f, map[*ir.Func]bool{}); lit != nil {
			h.suspect(h.exposesReceiver, "SF1511", spot{fn: f}, "%s may be called by the library, and calls a func value: one that uses the receiver of an entity would find none there", f.Name).
				WithRelated(h.at(lit, nil), "this one may be it").
				WithHelp("copy what it uses of the receiver into variables before")
		}
		return
	}
	isCalled := func() bool { return h.mayBeCalled(of, m) }
	h.suspect(isCalled, "SF1209", spot{fn: f}, "%s reaches another entity, but it may be called by the library, which cannot be put aside meanwhile", f.Name).
		WithHelp("fetch the values first and keep them in the value that is printed, compared or encoded")
}

// receiverIn returns a function that uses the receiver of an entity method: f itself, or one that f may call. It returns
// nil if there is none. The library cannot run such a function, because it does not have the receiver.
func (h *handOver) receiverIn(f *ir.Func, seen map[*ir.Func]bool) *ir.Func {
	if seen[f] {
		return nil
	}
	seen[f] = true
	if f.Self != "" {
		uses := false
		ir.WalkExprs(f, func(e ir.Expr) {
			name, ok := e.(*ir.Name)
			uses = uses || ok && name.Name == f.Self
		})
		if uses {
			return f
		}
	}
	scope := ir.NewScope(h.IR, f)
	for step := range f.Steps() {
		for _, to := range h.calledIn(scope, step) {
			if lit := h.receiverIn(to, seen); lit != nil {
				return lit
			}
		}
	}
	return nil
}

// calledIn returns the functions that a step may call. For a library call, these are its func arguments only.
// The methods of its arguments are checked where their types are converted to interfaces.
func (h *handOver) calledIn(scope *ir.Scope, step ir.Step) []*ir.Func {
	call, ok := step.(*ir.CallExtern)
	if !ok {
		return h.facts.Callees(scope, step)
	}
	var out []*ir.Func
	for _, a := range call.Args {
		t, err := scope.TypeOf(a)
		if u := ir.Underlying(h.IR, t); err == nil && u != nil && u.Kind == ir.FuncKind {
			out = append(out, h.facts.Callees(scope, &ir.CallFunc{Fn: a})...)
		}
	}
	return out
}

// foreign reports whether pkg is the import path of a library package. It returns false for "" and for packages of the
// program.
func (h *handOver) foreign(pkg string) bool {
	return pkg != "" && !slices.ContainsFunc(h.Packages, func(p *packages.Package) bool { return p.PkgPath == pkg })
}
