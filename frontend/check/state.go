// This file checks the state of entities: whether its types can be stored, and whether the fields behind a key never
// change.

package check

import (
	"cmp"
	"go/ast"
	"go/types"
	"slices"

	"github.com/stateful-entities/sfc/frontend/internal/pure"
	"github.com/stateful-entities/sfc/frontend/library"
	"github.com/stateful-entities/sfc/frontend/source"
	"github.com/stateful-entities/sfc/internal/compile/diag"
)

// checkStates refuses fields that cannot be stored.
func (c *Checker) checkStates() {
	for _, e := range c.SortedEntities() {
		w := &stateWalk{Checker: c, seen: map[types.Type]bool{}}
		s := e.Obj.Type().Underlying().(*types.Struct)
		for f := range s.Fields() {
			w.field, w.path = f, e.Obj.Name()+"."+f.Name()
			w.visit(f.Type())
		}
	}
}

// A stateWalk searches the state of one entity for types that cannot be stored.
type stateWalk struct {
	*Checker
	field *types.Var // the field at which a finding is reported; it may be one of a struct in the state
	path  string     // how the current type is reached, for messages: Cart.lines.price
	seen  map[types.Type]bool
}

func (w *stateWalk) visit(t types.Type) {
	t = types.Unalias(t)
	if w.RefTo(t) != nil || w.seen[t] {
		return
	}
	switch t := t.(type) {
	case *types.Named:
		w.seen[t] = true
		w.named(t)
	case *types.Signature:
		w.refuse("SF1113", "is a func, and code cannot be stored", "store what the function decides by (a kind, a number) and choose the function in a method")
	case *types.Chan:
		w.visit(t.Elem())
	case *types.Basic:
		if t.Kind() == types.UnsafePointer || t.Kind() == types.Uintptr {
			w.refuse("SF1206", "holds an address of memory, which means nothing after a restart", "store the value itself, or an index")
		}
	case *types.Interface: // Package frontend checks the values that the interface may hold.
	case *types.Struct:
		w.fields(t)
	default:
		source.EachPart(t, w.visit)
	}
}

func (w *stateWalk) fields(s *types.Struct) {
	field, path := w.field, w.path
	for f := range s.Fields() {
		w.path = path + "." + f.Name()
		if w.ours(f.Pkg()) && !w.Libraries.IsFound(f.Pkg()) {
			w.field = f
		}
		if !pure.IsMessageCache(f) {
			w.visit(f.Type())
		}
	}
	w.field, w.path = field, path
}

func (w *stateWalk) named(t *types.Named) {
	pkg := t.Obj().Pkg()
	if pkg == nil || w.Entities[t.Origin().Obj()] != nil {
		return // the type error, or an entity as a value, which checkTypeDeclarations reports
	}
	if w.ours(pkg) || w.isPlainStruct(t.Obj()) {
		if base := w.LibraryBase(t); base != nil {
			w.visit(base)
		} else {
			w.visit(t.Underlying())
		}
		return
	}
	full := pkg.Path() + "." + t.Obj().Name()
	switch source.StandIn(t) {
	case "Mutex", "Once", "Timer", "Context", "CancelFunc":
		return
	}
	if pkg.Path() == "sync" || pkg.Path() == "sync/atomic" {
		w.refuse("SF1116", "is "+article(pkg.Name())+"."+t.Obj().Name()+", but a request runs as if alone: there is nobody to synchronize with",
			"keep a plain number, bool or map: each request is a transaction")
		return
	}
	save, _ := library.LookupType(full)
	switch save {
	case library.SaveText, library.SaveBinary, library.SaveBuiltin, library.SaveIface:
	case library.SaveValue:
		w.visit(t.Underlying())
	default:
		w.refuse("SF1115", "is "+article(pkg.Name())+"."+t.Obj().Name()+", whose contents sfc cannot store",
			"store what it is made from (a string, a slice, a number) and make it in the method that needs it")
	}
}

func (w *stateWalk) refuse(code, what, help string) {
	w.badFields[w.field] = true
	w.declared(code, source.Place(w.field), "%s %s", w.path, what).WithHelp("%s", help)
}

// checkKeys refuses Key methods that do more than read fields, and assignments to the fields that they read.
func (c *Checker) checkKeys() {
	for _, e := range c.SortedEntities() {
		c.keysOf(e)
	}
	for _, b := range c.reached {
		if e := cmp.Or(b.entity, c.Creates(b.fn)); e != nil {
			c.checkKeyWrites(b, c.keysOf(e))
		}
	}
}

// keysOf returns the fields that the Key method of an entity type reads. The first call for a type reports what the method must
// not do.
func (c *Checker) keysOf(e *source.Entity) map[*types.Var]bool {
	if c.keys[e] == nil {
		c.keys[e] = map[*types.Var]bool{}
		if m := e.KeyMethod(); m != nil && c.bodies[m.Origin()] != nil {
			c.keyFields(c.bodies[m.Origin()], e, map[*body]bool{})
		}
	}
	return c.keys[e]
}

// keyFields collects the fields that a Key method reads, itself or in the functions that it calls. It refuses assignments to
// fields, and calls that make the key depend on more than the fields.
func (c *Checker) keyFields(b *body, e *source.Entity, seen map[*body]bool) {
	if seen[b] {
		return
	}
	seen[b] = true
	info := b.info()
	ast.PreorderStack(b.node, nil, func(n ast.Node, above []ast.Node) bool {
		switch n := n.(type) {
		case *ast.SelectorExpr:
			if s := info.Selections[n]; s != nil && s.Kind() == types.FieldVal && (c.isSelf(b, n.X) || c.EntityOf(s.Recv()) == e) {
				c.keys[e][s.Obj().(*types.Var)] = true
			}
		case *ast.CallExpr:
			if c.leaves(b, n) {
				c.keyDoes(b, n, "calls another entity")
				return false
			}
		case *ast.Ident:
			c.checkKeyUse(b, n, above, e, seen)
		}
		return true
	})
	source.EachWrite(b.node, func(place ast.Expr, at ast.Node) {
		_, address := at.(*ast.UnaryExpr)
		if f := c.ownField(b, place); f != nil && !address {
			c.keyDoes(b, at, "writes "+f.Name())
		}
	})
}

// checkKeyUse checks a name in b, which is the method Key of e or a function that Key uses. A
// function that is only used as a value counts as called.
func (c *Checker) checkKeyUse(b *body, id *ast.Ident, above []ast.Node, e *source.Entity, seen map[*body]bool) {
	at := callAround(id, above)
	o := b.info().Uses[id]
	fn, isFunc := o.(*types.Func)
	switch {
	case isFunc && c.IsPure(fn.Origin()):
		c.keyDoes(b, at, "calls the pure function "+fn.Name()+", whose libraries may change")
	case o != nil && c.differsEachTime(o, map[*body]bool{}):
		c.keyDoes(b, at, "calls "+library.ShortName(qualifiedName(o))+", which differs from request to request")
	case isFunc && c.bodies[fn.Origin()] != nil:
		c.keyFields(c.bodies[fn.Origin()], e, seen)
	}
}

// callAround returns the call of the function that id names, or id if that function is not called.
func callAround(id *ast.Ident, above []ast.Node) ast.Node {
	var fun ast.Node = id
	for _, n := range slices.Backward(above) {
		if call, ok := n.(*ast.CallExpr); ok && call.Fun == fun {
			return call
		}
		if sel, ok := n.(*ast.SelectorExpr); !ok || sel.Sel != fun {
			break
		}
		fun = n
	}
	return id
}

// differsEachTime reports whether o belongs to a library, and uses the time or random numbers.
func (c *Checker) differsEachTime(o types.Object, seen map[*body]bool) bool {
	if o.Pkg() != nil && o.Pkg().Path() == "crypto/rand" {
		return true
	}
	fn, isFunc := o.(*types.Func)
	if !isFunc {
		return false
	}
	b := c.bodies[fn.Origin()]
	if b == nil {
		return library.Lookup(library.NameOf(fn)).OfRequest()
	}
	if seen[b] || c.Libraries.IsOwn(b.pkg) {
		return false
	}
	seen[b] = true
	for n := range ast.Preorder(b.node) {
		id, _ := n.(*ast.Ident)
		if used := b.info().Uses[id]; used != nil && c.differsEachTime(used, seen) {
			return true
		}
	}
	return false
}

func (c *Checker) keyDoes(b *body, n ast.Node, what string) {
	c.Diags.Add(KeyDoes(c.Position(n), b.name, what))
}

// KeyDoes returns the diagnostic for what a Key method must not do. method is the name of that method, or of one that it calls.
func KeyDoes(at diag.Position, method, what string) *diag.Diagnostic {
	return diag.New("SF1119", at, "%s %s; a key is computed from the entity's own fields, the same at all times", method, what).
		WithHelp("compute it in the constructor, store it in a field, and return that")
}

// isSelf reports whether an expression is the receiver of the entity method b, or the entity that the constructor b has handed
// out before.
func (c *Checker) isSelf(b *body, x ast.Expr) bool {
	o := b.named(x)
	return o != nil && (o == b.self || c.drafts(b)[o] && !c.isDraft(b, ast.Unparen(x).(*ast.Ident)))
}

// ownField returns the field of the receiver that contains a place: f for u.f, u.f.g and u.f[i]. It returns nil for
// other places.
func (c *Checker) ownField(b *body, x ast.Expr) *types.Var {
	for {
		switch e := ast.Unparen(x).(type) {
		case *ast.SelectorExpr:
			if c.isSelf(b, e.X) {
				if s := b.info().Selections[e]; s != nil && s.Kind() == types.FieldVal {
					return s.Obj().(*types.Var)
				}
				return nil
			}
			x = e.X
		case *ast.IndexExpr:
			x = e.X
		case *ast.StarExpr:
			x = e.X
		case *ast.SliceExpr:
			x = e.X
		default:
			return nil
		}
	}
}

// checkKeyWrites refuses the method or constructor b if it assigns to one of the given fields of its receiver, which the Key method reads,
// or takes the address of one. Methods that are only called on drafts may do this, and constructors before they hand it out.
func (c *Checker) checkKeyWrites(b *body, fields map[*types.Var]bool) {
	if b.fn.Name() == "Key" || c.onlyOnDrafts(b, map[*body]bool{}) {
		return
	}
	source.EachWrite(b.node, func(x ast.Expr, _ ast.Node) {
		f := c.ownField(b, x)
		if f == nil || !fields[f] {
			return
		}
		c.refuse("SF1107", b, x, "sets "+f.Name(), "Key reads it, and an entity cannot change its identity").
			WithHelp("set it in the constructor only; what users may change is a field of its own").
			WithHelp("or make a new entity under the new key and delete the old one: `sfc.Delete(%s)`", ReceiverName(cmp.Or(b.entity, c.Creates(b.fn))))
	})
}

// onlyOnDrafts reports whether a method is unexported and only called by constructors on their drafts, or by other such
// methods.
func (c *Checker) onlyOnDrafts(b *body, seen map[*body]bool) bool {
	if b.fn == nil || b.fn.Exported() {
		return false
	}
	if seen[b] {
		return true
	}
	seen[b] = true
	called := false
	for _, caller := range c.reached {
		for _, u := range caller.calls {
			if u.fn != b.fn {
				continue
			}
			called = true
			if caller.self != nil && c.onlyOnDrafts(caller, seen) {
				continue
			}
			if !c.calledOnDraft(caller, u.at) {
				return false
			}
		}
	}
	return called
}

// calledOnDraft reports whether the body b selects a method on a draft, as in u.setName(). at is the method's name in this
// expression.
func (c *Checker) calledOnDraft(b *body, at ast.Node) bool {
	on := false
	ast.Inspect(b.node, func(n ast.Node) bool {
		if sel, ok := n.(*ast.SelectorExpr); ok && sel.Sel == at {
			id, isID := ast.Unparen(sel.X).(*ast.Ident)
			on = isID && c.isDraft(b, id)
		}
		return true
	})
	return on
}
