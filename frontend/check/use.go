// This file checks how reached code uses entity types: where it builds, copies or dereferences entities.

package check

import (
	"fmt"
	"go/ast"
	"go/token"
	"go/types"
	"maps"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/frontend/source"
)

// checkEntityUse checks how the body b uses entity types.
func (c *Checker) checkEntityUse(b *body) {
	info := b.info()
	ast.PreorderStack(b.node, nil, func(n ast.Node, above []ast.Node) bool {
		switch n := n.(type) {
		case *ast.Ident:
			if o, ok := info.Uses[n].(*types.TypeName); ok && c.Entities[o] != nil {
				c.checkTypeMention(b, n, c.Entities[o], above)
			}
		case *ast.StarExpr:
			if !c.isPassedByValue(b, n, above) {
				c.checkDeref(b, n)
			}
		case *ast.SelectorExpr:
			c.checkEarlyCopy(b, n, above)
		case *ast.CompositeLit:
			if e := c.EntityOf(info.TypeOf(n)); n.Type == nil && e != nil && !c.hasKey(info, n, e) {
				c.refuseBuild(b, n, e)
			}
		case *ast.CallExpr:
			c.checkConversion(b, n)
			c.checkSfcCall(b, n)
		}
		return true
	})
	source.EachWrite(b.node, func(place ast.Expr, _ ast.Node) { c.checkReceiverWrite(b, place) })
}

// checkTypeDeclarations refuses type declarations that contain an entity type as a value.
func (c *Checker) checkTypeDeclarations() {
	entities := c.SortedEntities()
	for _, p := range c.Packages {
		if !slices.ContainsFunc(entities, func(e *source.Entity) bool { return e.Pkg == p || p.Imports[e.Pkg.PkgPath] != nil }) {
			continue
		}
		for _, f := range p.Syntax {
			for _, d := range f.Decls {
				g, ok := d.(*ast.GenDecl)
				if !ok || g.Tok != token.TYPE {
					continue
				}
				for _, s := range g.Specs {
					c.checkTypeSpec(p.TypesInfo, s.(*ast.TypeSpec))
				}
			}
		}
	}
}

func (c *Checker) checkTypeSpec(info *types.Info, s *ast.TypeSpec) {
	ast.PreorderStack(s, nil, func(n ast.Node, above []ast.Node) bool {
		id, ok := n.(*ast.Ident)
		if !ok {
			return true
		}
		o, ok := info.Uses[id].(*types.TypeName)
		if !ok || c.Entities[o] == nil {
			return true
		}
		_, up := qualified(id, above)
		if _, ok := up.(*ast.StarExpr); ok || up == s && s.Assign.IsValid() {
			return true
		}
		c.declared("SF1109", id, "%s stands as a value in type %s; two copies of an entity would be two states under one key", o.Name(), s.Name.Name).
			WithHelp("write *%s, a reference", o.Name())
		return true
	})
}

// qualified returns the whole name of which id is the last part, such as pkg.Item for Item, and the node around that name.
// above holds the nodes around id.
func qualified(id *ast.Ident, above []ast.Node) (name, up ast.Node) {
	if sel, ok := parent(above).(*ast.SelectorExpr); ok && sel.Sel == id {
		return sel, parent(around(sel, above))
	}
	return id, parent(above)
}

// checkTypeMention checks a place that names the entity type T. It allows the reference type *T. It
// refuses T as the type of a value, except where a constructor builds an entity, in sfc.Get[T], and
// in sfc.Select[T] and its helpers.
func (c *Checker) checkTypeMention(b *body, id *ast.Ident, e *source.Entity, above []ast.Node) {
	name, up := qualified(id, above)
	if c.isOnlyReferredTo(b.info(), name, up) {
		return
	}
	switch up := up.(type) {
	case *ast.StarExpr:
		return
	case *ast.CompositeLit:
		if ast.Unparen(up.Type) == name {
			c.checkBuild(b, up, e, above)
			return
		}
	case *ast.CallExpr:
		if isBuiltin(b.info(), up, "new") {
			c.checkBuild(b, up, e, above)
			return
		}
	case *ast.IndexExpr:
		if isSfc(b.info(), up.X, "Get") {
			return
		}
	case *ast.Field:
		if d, ok := b.node.(*ast.FuncDecl); ok && d.Recv != nil && d.Recv.List[0] == up {
			return // a value receiver, reported with the type
		}
		if c.isReadParam(b, up) {
			return
		}
	case *ast.SelectorExpr:
		return // a method expression
	}
	c.refuse("SF1109", b, id, fmt.Sprintf("uses %s as a value", e.Obj.Name()), "two copies of an entity would be two states under one key").
		WithHelp("write *%s, a reference", e.Obj.Name())
}

func isBuiltin(info *types.Info, call *ast.CallExpr, name string) bool {
	return source.Builtin(info, call) == name
}

// isSfc reports whether x names the given function of package sfc: sfc.Get for the name "Get".
func isSfc(info *types.Info, x ast.Expr, name string) bool {
	var id *ast.Ident
	switch x := ast.Unparen(x).(type) {
	case *ast.SelectorExpr:
		id = x.Sel
	case *ast.Ident:
		id = x
	default:
		return false
	}
	fn, ok := info.Uses[id].(*types.Func)
	return ok && fn.Pkg() != nil && fn.Pkg().Path() == source.SfcPath && fn.Name() == name
}

// checkBuild refuses &T{…} and new(T), except for the draft of a constructor of T, and for literals that say the key.
func (c *Checker) checkBuild(b *body, built ast.Node, e *source.Entity, above []ast.Node) {
	above = around(built, above)
	if u, ok := parent(above).(*ast.UnaryExpr); ok && u.Op == token.AND {
		built, above = u, around(u, above)
	} else if _, isLit := built.(*ast.CompositeLit); isLit {
		c.refuse("SF1109", b, built, "builds "+article(e.Obj.Name())+" as a value", "two copies of an entity would be two states under one key").
			WithHelp("write `&%s{…}`, a reference", e.Obj.Name())
		return
	}
	if c.Creates(b.fn) != e || insideLiteral(above) {
		if !c.setsKey(b, built, e) {
			c.refuseBuild(b, built, e)
		}
		return
	}
	if !draftPlace(parent(above), built) {
		c.refuseEscape(b, built, "hands a new "+e.Obj.Name()+" on before returning it")
		return
	}
	if f := c.unsetKey(e); f != nil && !c.setsKey(b, built, e) {
		c.refuse("SF1108", b, built, "builds "+article(e.Obj.Name())+" whose key is always empty", "the key is the field "+f.Name()+", which nothing sets").
			WithHelp("set it in the literal: `&%s{%s: …}`", e.Obj.Name(), f.Name())
	}
}

// setsKey reports whether &T{…} sets all fields from which the key of the entity type e is computed. new(T) sets none.
func (c *Checker) setsKey(b *body, built ast.Node, e *source.Entity) bool {
	u, ok := built.(*ast.UnaryExpr)
	return ok && c.hasKey(b.info(), ast.Unparen(u.X).(*ast.CompositeLit), e)
}

// unsetKey returns the field that the Key method of e returns, if this is a string that the program sets in literals only. Otherwise it returns
// nil. An entity with an empty string as its key cannot be created.
func (c *Checker) unsetKey(e *source.Entity) *types.Var {
	key := c.bodies[e.KeyMethod()]
	if key == nil {
		return nil
	}
	body := key.node.(*ast.FuncDecl).Body
	if body == nil || len(body.List) != 1 {
		return nil
	}
	ret, ok := body.List[0].(*ast.ReturnStmt)
	if !ok {
		return nil
	}
	f := c.ownField(key, ret.Results[0])
	if f == nil || f.Type() != types.Typ[types.String] || !slices.Contains(slices.Collect(e.Obj.Type().Underlying().(*types.Struct).Fields()), f) {
		return nil
	}
	if c.written == nil {
		c.written = map[types.Object]bool{}
		for _, b := range c.bodies {
			source.EachWrite(b.node, func(place ast.Expr, _ ast.Node) {
				if sel, ok := ast.Unparen(place).(*ast.SelectorExpr); ok {
					c.written[b.info().Uses[sel.Sel]] = true
				}
			})
		}
	}
	if c.written[f] {
		return nil
	}
	return f
}

// hasKey reports whether the literal lit sets all fields from which the key of the entity type e is computed.
func (c *Checker) hasKey(info *types.Info, lit *ast.CompositeLit, e *source.Entity) bool {
	set, setsAll := keyedFields(info, lit)
	if setsAll {
		return true
	}
	for f := range c.keysOf(e) {
		if !slices.ContainsFunc(set, func(v *types.Var) bool { return includes(v, f) || includes(f, v) }) {
			return false
		}
	}
	return true
}

// keyedFields returns the fields that a struct literal sets by name. If the literal has no keys,
// keyedFields reports that it sets all fields instead. If an embedded struct is set to a literal
// with keys, the result has the fields of that inner literal in place of the embedded field.
func keyedFields(info *types.Info, lit *ast.CompositeLit) (set []*types.Var, setsAll bool) {
	for _, x := range lit.Elts {
		kv, ok := x.(*ast.KeyValueExpr)
		if !ok {
			return nil, true
		}
		field, inner := info.Uses[kv.Key.(*ast.Ident)].(*types.Var), []*types.Var(nil)
		if value, ok := ast.Unparen(kv.Value).(*ast.CompositeLit); ok && field.Embedded() && fieldsOf(field.Type()) != nil {
			inner, _ = keyedFields(info, value)
		}
		if inner == nil {
			inner = append(inner, field)
		}
		set = append(set, inner...)
	}
	return set, false
}

// includes reports whether the field inner is the field outer, or is promoted from it.
func includes(outer, inner *types.Var) bool {
	if outer.Origin() == inner.Origin() {
		return true
	}
	promoted, _, _ := types.LookupFieldOrMethod(outer.Type(), false, inner.Pkg(), inner.Name())
	field, isField := promoted.(*types.Var)
	return outer.Embedded() && isField && field.Origin() == inner.Origin()
}

func insideLiteral(above []ast.Node) bool {
	return slices.ContainsFunc(above, func(n ast.Node) bool {
		_, is := n.(*ast.FuncLit)
		return is
	})
}

// draftPlace reports whether a new draft is assigned to a variable or returned. built is the expression that builds the
// draft, and up is the node around it.
func draftPlace(up, built ast.Node) bool {
	switch up := up.(type) {
	case *ast.ReturnStmt:
		return ast.Unparen(up.Results[0]) == built
	case *ast.AssignStmt:
		if len(up.Lhs) != len(up.Rhs) {
			return false
		}
		for i, x := range up.Rhs {
			if ast.Unparen(x) == built {
				_, ok := ast.Unparen(up.Lhs[i]).(*ast.Ident)
				return ok
			}
		}
	case *ast.ValueSpec:
		return true
	}
	return false
}

func (c *Checker) refuseBuild(b *body, n ast.Node, e *source.Entity) {
	name := e.Obj.Name()
	d := c.refuse("SF1108", b, n, "builds "+article(name), "it has no key there, and so no identity")
	field := keyField(e)
	if keys := slices.Collect(maps.Keys(c.keysOf(e))); len(keys) == 1 {
		field = keys[0].Name()
	}
	d.WithHelp("set the fields that its key is made of, in the literal: `&%s{%s: …}`", name, field)
	if made := c.constructorOf(e); made != nil {
		d.WithHelp("call the constructor %s", c.nameOf(made))
	} else {
		d.WithHelp("write a constructor and call it: `func New%s(…) *%s { return &%s{…} }`", title(name), name, name)
	}
	d.WithHelp("to name one that exists: `sfc.Get[%s](key)`", name)
	d.WithHelp("or take //sfc:entity away from %s, if it is only a part of something else", name)
}

// article returns a name with "a" or "an" before it.
func article(name string) string {
	if strings.ContainsRune("aeiouAEIO", rune(name[0])) {
		return "an " + name
	}
	return "a " + name
}

// constructorOf returns a constructor of the entity type T from its package, or nil if there is none. It prefers one with
// the name NewT.
func (c *Checker) constructorOf(e *source.Entity) *types.Func {
	for _, name := range append([]string{"New" + e.Obj.Name()}, e.Obj.Pkg().Scope().Names()...) {
		if fn, ok := e.Obj.Pkg().Scope().Lookup(name).(*types.Func); ok && c.Creates(fn) == e {
			return fn
		}
	}
	return nil
}

// checkDeref refuses *x where x is a reference to an entity.
func (c *Checker) checkDeref(b *body, n *ast.StarExpr) {
	tv := b.info().Types[n]
	if tv.IsType() || c.EntityOf(tv.Type) == nil || c.RefTo(tv.Type) != nil {
		return
	}
	c.refuse("SF1110", b, n, "copies or overwrites a whole "+c.EntityOf(tv.Type).Obj.Name(), "the state of an entity is read and written by its own methods, field by field").
		WithHelp("copy the fields that you mean, in a method of %s", c.EntityOf(tv.Type).Obj.Name())
}

// checkConversion refuses a conversion such as (*User)(p) to a reference type, unless p is nil or has that type.
func (c *Checker) checkConversion(b *body, call *ast.CallExpr) {
	tv := b.info().Types[call.Fun]
	if !tv.IsType() || len(call.Args) != 1 || c.RefTo(tv.Type) == nil {
		return
	}
	arg := b.info().TypeOf(call.Args[0])
	if arg == types.Typ[types.UntypedNil] || types.Identical(arg, tv.Type) {
		return
	}
	c.refuse("SF1109", b, call, "makes a reference out of another pointer", "a reference is a type and a key, not an address").
		WithHelp("`sfc.Get[%s](key)` makes a reference", c.RefTo(tv.Type).Obj.Name())
}

// checkReceiverWrite refuses an assignment to the receiver of an entity method, and taking its address. It does the same for the
// variable of an entity that a constructor has handed out. x is the place that is assigned to, or whose address is taken.
func (c *Checker) checkReceiverWrite(b *body, x ast.Expr) {
	if !c.isSelf(b, x) {
		return
	}
	what := "assigns to its own receiver "
	if b.self == nil {
		what = "has handed out the new entity, and assigns to "
	}
	c.refuse("SF1111", b, x, what+b.named(x).Name(), "calls on the receiver are local calls and its fields are the state, so it always means the same entity").
		WithHelp("use a variable of its own: `other := …`; calls on it go to that entity")
}

// checkSfcCall checks the calls to sfc.Get, sfc.Exists and sfc.Delete, and refuses those to sfc.WithCaller.
func (c *Checker) checkSfcCall(b *body, call *ast.CallExpr) {
	info := b.info()
	fun := ast.Unparen(call.Fun)
	if isSfc(info, fun, "WithCaller") {
		c.refuse("SF1120", b, call, "calls sfc.WithCaller", "only tests can say who sends a request").
			WithHelp("pass on the ctx that the method was given")
		return
	}
	if ix, ok := fun.(*ast.IndexExpr); ok && isSfc(info, ix.X, "Get") {
		c.checkGet(b, call, ix)
		return
	}
	for _, name := range []string{"Exists", "Delete"} {
		if !isSfc(info, fun, name) || len(call.Args) != 1 {
			continue
		}
		t := info.TypeOf(call.Args[0])
		if c.RefTo(t) == nil && !types.IsInterface(t) && t != types.Typ[types.UntypedNil] {
			c.refuse("SF1120", b, call.Args[0], fmt.Sprintf("gives sfc.%s a value of type %s", name, c.typeName(t)), "it takes a reference: a pointer to an entity type").
				WithHelp("`sfc.%s(sfc.Get[T](key))`", name)
		}
	}
}

func (c *Checker) checkGet(b *body, call *ast.CallExpr, ix *ast.IndexExpr) {
	t := b.info().TypeOf(ix.Index)
	e := c.EntityOf(t)
	if e == nil || c.RefTo(t) != nil {
		d := c.refuse("SF1120", b, ix.Index, "asks sfc.Get for a "+c.typeName(t), "it takes the entity type itself")
		if e != nil {
			d.WithHelp("`sfc.Get[%s](key)`, without the star", e.Obj.Name())
		} else {
			d.WithHelp("mark the type with //sfc:entity, if it is one")
		}
		return
	}
	key := e.KeyMethod()
	if key == nil || key.Signature().Results().Len() != 1 || len(call.Args) != 1 {
		return
	}
	want := key.Signature().Results().At(0).Type()
	got := b.info().Types[call.Args[0]]
	if types.IsInterface(got.Type) || !sameKey(want, got.Type) {
		c.refuse("SF1120", b, call.Args[0], fmt.Sprintf("gives sfc.Get[%s] a key of type %s", e.Obj.Name(), c.typeName(got.Type)),
			fmt.Sprintf("%s.Key returns %s", e.Obj.Name(), c.typeName(want))).
			WithHelp("convert it: `sfc.Get[%s](%s(…))`", e.Obj.Name(), c.typeName(want))
	}
}

// sameKey reports whether a value of type got can be a key where the method Key returns type want: both are strings, or
// both are integers.
func sameKey(want, got types.Type) bool {
	w, ok1 := want.Underlying().(*types.Basic)
	g, ok2 := got.Underlying().(*types.Basic)
	return ok1 && ok2 && w.Info()&(types.IsString|types.IsInteger) == g.Info()&(types.IsString|types.IsInteger)
}

func (c *Checker) typeName(t types.Type) string {
	return types.TypeString(types.Default(t), func(p *types.Package) string {
		if p == c.Main.Types {
			return ""
		}
		return p.Name()
	})
}

// TakesFunc reports whether the arguments or results of the method m contain functions.
// For a generic method, it is enough that one of its type arguments in the program does.
func (c *Checker) TakesFunc(m *types.Func) bool {
	for p := range m.Origin().Signature().TypeParams().TypeParams() {
		if m.Signature().Recv() != nil && c.standsForCode(p, map[*types.TypeParam]bool{}) {
			return true
		}
	}
	for _, tuple := range []*types.Tuple{m.Signature().Params(), m.Signature().Results()} {
		for v := range tuple.Variables() {
			if c.codeIn(v.Type()) != nil {
				return true
			}
		}
	}
	return false
}

// standsForCode reports whether one of the type arguments for p contains a func.
func (c *Checker) standsForCode(p *types.TypeParam, seen map[*types.TypeParam]bool) bool {
	if seen[p] {
		return false
	}
	seen[p] = true
	return slices.ContainsFunc(c.instancesOf(p), func(x instance) bool {
		return c.codeIn(x.typ) != nil || source.FindPart(x.typ, func(t types.Type) (found, inside bool) {
			outer, isParam := t.(*types.TypeParam)
			return isParam && c.standsForCode(outer, seen), c.RefTo(t) == nil
		}) != nil
	})
}

// codeIn returns the type of a func that a value of type t contains, or nil.
func (c *Checker) codeIn(t types.Type) types.Type {
	return source.FindPart(t, func(t types.Type) (found, inside bool) {
		if c.RefTo(t) != nil {
			return false, false
		}
		n, ok := t.(*types.Named)
		return source.IsCode(t) && !source.IsChan(t) && source.StandIn(t) == "", !ok || n.Obj().Pkg() == nil || c.ours(n.Obj().Pkg())
	})
}
