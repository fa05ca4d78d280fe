// This file decides which values in interfaces have their real type in an outside function. The
// real type is the type that the user's source declares, as opposed to a generated substitute.
//
// A server finds a real type by its name in the executable. But Go's linker removes unused types,
// and the methods of types that no linked code converts to an interface. Calling a removed method
// would crash the server. So the server also links the plain Go versions of the functions in which
// entity code makes these conversions. These functions are called anchors. For
//
//	func Run() { publish(orderPlaced{1}) }
//
// the anchor is Run. Nothing calls the plain Go version of Run, but it makes the linker keep
// orderPlaced with all the methods that the type has in plain Go.

package check

import (
	"go/ast"
	"go/types"
	"maps"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/frontend/source"
	"github.com/stateful-entities/sfc/ir"
)

// realTypes has the declared types that a server can give to outside functions.
type realTypes struct {
	*Checker
	linked    map[*types.Package]bool // the packages that the server imports, also indirectly
	namesakes map[string]int          // the number of types in linked with each qualified name
	types     map[string]bool         // by qualified name
	anchors   map[string]bool         // by symbol
	users     map[*body][]*body       // the reached code that names each function or variable
}

// noteRealTypes sets the fields RealTypes and Anchors of p, which is the IR of the checked program.
func (c *Checker) noteRealTypes(p *ir.Program) {
	r := c.findRealTypes(func(pkg *types.Package) bool {
		return slices.ContainsFunc(p.Outside, func(x *ir.Outside) bool { return x.Path == pkg.Path() })
	})
	p.RealTypes = slices.Sorted(maps.Keys(r.types))
	p.Anchors = slices.Sorted(maps.Keys(r.anchors))
}

// expectedTypes predicts the real types. It is for the checks that run before the IR exists, when
// it is not yet certain which packages the server imports.
func (c *Checker) expectedTypes() *realTypes {
	if c.real == nil {
		c.real = c.findRealTypes(func(p *types.Package) bool {
			isCalled := func(x outsideCall) bool { return x.callee.Pkg() == p }
			return len(c.marked) > 0 || slices.ContainsFunc(c.outsideCalls, isCalled)
		})
	}
	return c.real
}

// lostType returns a part of t that is replaced by a generated type when an interface value of type
// t leaves the program, or nil.
func (c *Checker) lostType(t types.Type) types.Type {
	return source.FindPart(t, func(t types.Type) (found, inside bool) {
		switch t := t.(type) {
		case *types.Named:
			o := t.Obj()
			return c.ours(o.Pkg()) && !o.Exported() && !c.expectedTypes().types[qualifiedName(o)], false
		case *types.Struct:
			return slices.ContainsFunc(fieldsOf(t), (*types.Var).Embedded), true
		}
		return false, true
	})
}

func qualifiedName(o types.Object) string { return o.Pkg().Path() + "." + o.Name() }

// findRealTypes returns the real types of a server that imports the given packages.
func (c *Checker) findRealTypes(imports func(*types.Package) bool) *realTypes {
	r := &realTypes{
		Checker: c, linked: map[*types.Package]bool{}, namesakes: map[string]int{},
		types: map[string]bool{}, anchors: map[string]bool{},
	}
	for _, p := range c.Packages {
		if imports(p.Types) {
			r.link(p.Types)
		}
	}
	if len(r.linked) == 0 {
		return r
	}
	r.users = c.usersOfBodies()
	for _, x := range c.boxes {
		if x.library {
			continue
		}
		symbols, anchored := r.anchorsOf(x.in)
		madeOutside := c.returnedTypes.At(x.typ) != nil
		if r.add(x.typ, anchored && !x.client || madeOutside) {
			for _, symbol := range symbols {
				r.anchors[symbol] = true
			}
		}
	}
	for _, x := range c.namedErrors() {
		r.add(x.typ, true)
	}
	for _, old := range c.Retained {
		if name, ok := old.Obj.(*types.TypeName); ok {
			r.add(name.Type(), false)
		}
	}
	return r
}

// link adds p and the packages that it imports, except for those of the standard library.
func (r *realTypes) link(p *types.Package) {
	loaded := r.Package[p]
	if r.linked[p] || loaded == nil || loaded.Module == nil {
		return
	}
	r.linked[p] = true
	for _, o := range loaded.TypesInfo.Defs {
		if name, ok := o.(*types.TypeName); ok && !name.IsAlias() {
			r.namesakes[qualifiedName(name)]++
		}
	}
	for _, imported := range p.Imports() {
		r.link(imported)
	}
}

// add adds the named types of which t is composed to r.types, and reports whether any of them
// qualified. converted says that linked code converts t to an interface. Without such a conversion
// the linker may remove methods, so add then accepts only types without methods.
func (r *realTypes) add(t types.Type, converted bool) (added bool) {
	source.FindPart(t, func(t types.Type) (found, inside bool) {
		n, isNamed := t.(*types.Named)
		if !isNamed {
			return false, true
		}
		hasOwnName := r.linked[n.Obj().Pkg()] && r.namesakes[qualifiedName(n.Obj())] == 1
		if hasOwnName && r.fitsRealType(n) && (converted || !r.needsMethods(n)) {
			r.types[qualifiedName(n.Obj())] = true
			added = true
		}
		return false, false
	})
	return added
}

// fitsRealType reports whether the program's values of type t can be copied to the real type.
func (r *realTypes) fitsRealType(t *types.Named) bool {
	var callee types.Object // a pure function if there is one, since those accept the most types
	if i := slices.IndexFunc(r.marked, r.IsPure); i >= 0 {
		callee = r.marked[i]
	}
	bad, _ := r.obstacleFor(callee, t, true, r.mayOmit)
	face, isNamed := bad.(*types.Named)
	isOwnInterface := isNamed && types.IsInterface(face) && r.ours(face.Obj().Pkg())
	return r.EntityOf(t) == nil && (bad == nil || isOwnInterface)
}

// needsMethods reports whether a part of t that the program declares has methods, including
// promoted ones.
func (r *realTypes) needsMethods(t types.Type) bool {
	return source.FindPart(t, func(t types.Type) (found, inside bool) {
		if n, ok := t.(*types.Named); ok && !r.ours(n.Obj().Pkg()) {
			return false, false
		}
		return types.NewMethodSet(types.NewPointer(t)).Len() > 0, true
	}) != nil
}

// anchorsOf returns the symbols of the functions that make the linker keep the code of b, and
// reports whether the linker keeps that code. An init function is always kept, so it needs no
// symbol. For generic code, all its users are anchors, because each user may instantiate it
// differently.
func (r *realTypes) anchorsOf(b *body) (symbols []string, kept bool) {
	seen := map[*body]bool{nil: true}
	for queue := []*body{b}; len(queue) > 0; queue = queue[1:] {
		b := queue[0]
		switch {
		case seen[b]:
		case !r.canAnchor(b):
			queue = append(queue, r.users[b]...)
		case slices.Contains(r.starts, b):
			kept = true
		default:
			symbols = append(symbols, symbolOf(b.fn))
			kept = true
		}
		seen[b] = true
	}
	return symbols, kept
}

// canAnchor reports whether b can be an anchor: a function with exactly one symbol in the server.
func (r *realTypes) canAnchor(b *body) bool {
	if b.fn == nil || !r.linked[b.pkg.Types] || !b.pkg.Module.Main {
		return false
	}
	sig := b.fn.Signature()
	isGeneric := sig.TypeParams().Len()+sig.RecvTypeParams().Len() > 0
	return !isGeneric && b.node.(*ast.FuncDecl).Body != nil
}

// usersOfBodies maps each function and variable to the reached code that refers to it.
func (c *Checker) usersOfBodies() map[*body][]*body {
	users := map[*body][]*body{}
	for _, user := range c.reached {
		users[user] = append(users[user], user.from) // it may be reached through an interface
		for _, call := range user.calls {
			callee := c.bodies[call.fn]
			users[callee] = append(users[callee], user)
		}
		for _, x := range user.reads {
			users[x.of] = append(users[x.of], user)
		}
	}
	return users
}

// symbolOf returns the linker's name for fn, such as example.com/shop%2ev2.(*User).buy.
func symbolOf(fn *types.Func) string {
	path := fn.Pkg().Path()
	last := strings.LastIndexByte(path, '/') + 1
	prefix := path[:last] + strings.ReplaceAll(path[last:], ".", "%2e") + "."
	recv := fn.Signature().Recv()
	if recv == nil {
		return prefix + fn.Name()
	}
	owner := types.Unalias(source.Deref(recv.Type())).(*types.Named).Obj().Name()
	if source.IsPtr(recv.Type()) {
		owner = "(*" + owner + ")"
	}
	return prefix + owner + "." + fn.Name()
}
