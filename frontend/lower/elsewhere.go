// This file lowers the use of fields of other entities. The compiler makes a method for each such place, and invokes it:
//
//	n := lot.bids[i].amount   // func (l *Lot) …(i int) int { return l.bids[i].amount }
//	lot.status = Sold         // func (l *Lot) …(v Status) { l.status = v }
//
// The place is first lowered like one in the entity's own state. The field where it begins has a type that foreign contains,
// so that this field can be told from others.

package lower

import (
	"fmt"
	"go/ast"
	"go/types"
	"slices"

	"github.com/stateful-entities/sfc/frontend/source"
	"github.com/stateful-entities/sfc/ir"
)

// elsewhere returns the parts of the place e from e itself down to the selector that selects a field of another entity. It
// returns nil if e is not a place in another entity.
func (f *fn) elsewhere(e ast.Expr) []ast.Expr {
	var parts []ast.Expr
	for {
		parts = append(parts, e)
		switch x := e.(type) {
		case *ast.ParenExpr:
			e = x.X
		case *ast.SelectorExpr:
			s := f.selection(x)
			if s == nil || s.kind != types.FieldVal {
				return nil
			}
			if f.selectsElsewhere(x.X, s) {
				return parts
			}
			e = x.X
		case *ast.IndexExpr:
			if f.pkg.TypesInfo.Types[x.Index].IsType() {
				return nil
			}
			e = x.X
		case *ast.StarExpr:
			e = x.X
		default:
			return nil
		}
	}
}

// selectsElsewhere reports whether a selector of the field s, with x before the dot, leads into another entity.
func (f *fn) selectsElsewhere(x ast.Expr, s *selection) bool {
	t, own := s.recv, f.isSelf(x) || f.draftBase(x) != nil
	for _, i := range s.path {
		if f.RefTo(t) != nil && !own {
			return true
		}
		t, own = source.Target(t).Underlying().(*types.Struct).Field(i).Type(), false
	}
	return false
}

// foreignPlace lowers e as a place, whose value is not read yet. parts are the parts of e that belong to the place.
func (f *fn) foreignPlace(e ast.Expr, parts []ast.Expr) operand {
	for _, p := range parts {
		f.partOf[p] = true
	}
	return f.expr(e)
}

// foreignField returns an operand for the field v of the entity that on refers to.
func (f *fn) foreignField(on operand, v *types.Var, at ast.Node) operand {
	t := *f.typ(f.sub.apply(v.Type()), at)
	f.foreign[&t] = true
	return func() ir.Expr { return &ir.Field{X: on(), Name: v.Name(), Type: &t} }
}

// fetch returns an operand that reads a place in another entity. t is the type of the place. The entity is invoked where the
// operand is used: like Go, it reads the place after the calls of the statement.
func (f *fn) fetch(place operand, t *ir.Type, at ast.Node) operand {
	accept := f.Accepts(at)
	return func() ir.Expr {
		defer f.within(at)()
		p := place()
		o := f.outline(p)
		if x, ok := p.(*ir.Field); ok && f.foreign[x.Type] && o.key != nil {
			return o.key
		}
		return f.ask(o, "$get", o.place, t, accept)
	}
}

// ask emits the invocation of a method that returns x, which has the type t. The name of the method ends in how.
func (f *fn) ask(o *outlined, how string, x ir.Expr, t *ir.Type, accept bool) ir.Expr {
	o.fn.Results = []*ir.Local{{Name: "_", Type: t}}
	into := f.temp(t)
	f.invoke(o, how, &ir.Block{Name: "b0", End: &ir.Return{Values: []ir.Expr{x}, At: f.at}}, []string{into}, accept)
	return &ir.Name{Name: into}
}

// pointer returns the address of the place p. If p is a part of another entity, the address is that of a copy, which this entity
// returns.
func (f *fn) pointer(p ir.Expr, at ast.Node) ir.Expr {
	for x := p; ; {
		switch e := x.(type) {
		case *ir.Field:
			if f.foreign[e.Type] {
				o := f.outline(p)
				return f.ask(o, "$address", &ir.Addr{X: o.place}, ir.PtrType(f.exprType(p)), f.Accepts(at))
			}
			x = e.X
		case *ir.Index:
			x = e.X
		case *ir.Convert:
			x = e.X
		default:
			return &ir.Addr{X: p}
		}
	}
}

// storeElsewhere emits the store s to a place in another entity.
func (f *fn) storeElsewhere(s *store) {
	if s.m != nil {
		f.setEntry(s.m, s.k, s.to, s.accept)
		return
	}
	o := f.outline(s.place)
	v := o.param(s.to, f.exprType(s.to))
	f.changeElsewhere(o, "$set", s.accept, &ir.Set{Place: o.place, To: v, At: f.at})
}

// updateElsewhere emits t op= y for a target in another entity as one invocation, which reads and writes the target.
func (f *fn) updateElsewhere(t *target, op string, y operand) {
	s := f.build(t, y())
	o := f.outline(s.root())
	old := o.place
	var key ir.Expr
	if s.m != nil {
		key = o.param(s.k, f.exprType(s.k))
		old = &ir.Index{X: o.place, I: key}
	}
	operandType, typ, plain := f.exprType(s.to), f.typ(t.typ, t.node), f.typ(f.plain(t.typ), t.node)
	var to ir.Expr = &ir.Binary{Op: op, X: old, Y: o.param(s.to, operandType)}
	if typ.Kind == ir.Host && plain.Kind != ir.Host {
		to.(*ir.Binary).X = &ir.Convert{X: old, To: plain}
		to = &ir.Convert{X: to, To: typ}
	}
	var set ir.Instr = &ir.Set{Place: o.place, To: to, At: f.at}
	if key != nil {
		set = &ir.MapSet{Map: o.place, Key: key, To: to, At: f.at}
	}
	o.mayPanic = true
	f.changeElsewhere(o, "$"+op+" "+operandType.String(), s.accept, set)
}

// setEntry emits m[k] = to for a map in another entity or, if to is nil, delete(m, k).
func (f *fn) setEntry(m, k, to ir.Expr, accept bool) {
	o := f.outline(m)
	key := o.param(k, f.exprType(k))
	if to == nil {
		f.changeElsewhere(o, "$delete", accept, &ir.MapDel{Map: o.place, Key: key, At: f.at})
		return
	}
	f.changeElsewhere(o, "$entry", accept, &ir.MapSet{Map: o.place, Key: key, To: o.param(to, f.exprType(to)), At: f.at})
}

// deleteElsewhere lowers the call e to delete if its map is in another entity, and reports whether it is.
func (f *fn) deleteElsewhere(e *ast.CallExpr) bool {
	parts := f.elsewhere(e.Args[0])
	if parts == nil {
		return false
	}
	m := f.foreignPlace(e.Args[0], parts)
	k := f.mapKey(e.Args[1], f.typeOf(e.Args[0]).Underlying().(*types.Map))
	f.setEntry(m(), k(), nil, f.Accepts(e))
	return true
}

// prepareDeleteElsewhere prepares a deferred call of delete on a field of another entity, or returns nil. Go takes the map at the defer
// statement. So the entity can only delete from its field later if no code replaces the map there.
func (f *fn) prepareDeleteElsewhere(e *ast.CallExpr) *prepared {
	if f.builtinName(e) != "delete" {
		return nil
	}
	sel, ok := ast.Unparen(e.Args[0]).(*ast.SelectorExpr)
	if !ok || len(f.elsewhere(sel)) != 1 || len(f.selection(sel).path) != 1 || f.Accepts(e) {
		return nil
	}
	field := f.selection(sel).obj.(*types.Var)
	if f.isReplaced(field) {
		f.report("SF1112", e, "defer a function literal, which takes the map when it runs: `defer func() { delete(…) }()`",
			"%s is a part of another entity, which may replace the map before the deferred call", exprText(sel))
	}
	m := f.typeOf(sel).Underlying().(*types.Map)
	p := &prepared{deferred: true}
	p.arg(f.expr(sel.X), f.irType(sel.X))
	p.arg(f.mapKey(e.Args[1], m), f.typ(m.Key(), e))
	p.emit = func(args []ir.Expr, _ []string) {
		f.setEntry(f.foreignField(func() ir.Expr { return args[0] }, field, e)(), args[1], nil, false)
	}
	return p
}

// isReplaced reports whether the program may assign to a field of an entity that exists. Assignments to a draft do not count.
func (c *compiler) isReplaced(field *types.Var) (replaced bool) {
	sees := map[*types.Package]bool{field.Pkg(): true}
	for _, p := range c.Packages {
		sees[p.Types] = sees[p.Types] || slices.ContainsFunc(p.Types.Imports(), func(q *types.Package) bool { return sees[q] })
	}
	for fn, d := range c.Funcs {
		if c.Package[field.Pkg()] != nil && !sees[d.Pkg.Types] {
			continue
		}
		info := d.Pkg.TypesInfo
		draft, handsOut := c.checker.HandsOut(fn)
		source.EachWrite(d.Decl, func(place ast.Expr, _ ast.Node) {
			if sel, ok := ast.Unparen(place).(*ast.SelectorExpr); ok && info.Uses[sel.Sel] == field {
				id, _ := sel.X.(*ast.Ident)
				replaced = replaced || draft == nil || handsOut > 0 || info.Uses[id] != draft
			}
		})
	}
	return replaced
}

// appendElsewhere lowers the assignment l = append(l, …) if l is in another entity. It reports whether it is. The entity
// appends to the list itself, so that the list is not copied.
func (f *fn) appendElsewhere(l, r ast.Expr) bool {
	call, ok := ast.Unparen(r).(*ast.CallExpr)
	parts := f.elsewhere(l)
	if !ok || parts == nil || f.builtinName(call) != "append" || exprText(call.Args[0]) != exprText(l) || !types.Identical(f.plain(f.typeOf(l)), f.typeOf(l)) {
		return false
	}
	for _, p := range parts {
		if x, ok := p.(*ast.IndexExpr); ok && f.needsInstr(x.Index) {
			return false
		}
	}
	op := f.foreignPlace(l, parts)
	elems, spread := f.appended(call, f.typeOf(l))
	place := op()
	o := f.outline(place)
	grow, how := &ir.Append{List: o.place, Into: "grown", At: f.at}, fmt.Sprintf("$append%d", len(elems))
	for _, x := range elems {
		v := x()
		grow.Elems = append(grow.Elems, o.param(v, f.exprType(v)))
	}
	if spread != nil {
		v := spread()
		t := f.exprType(v)
		grow.Spread, how = o.param(v, t), "$append "+t.String()
	}
	o.fn.Locals = []*ir.Local{{Name: "grown", Type: f.irType(l)}}
	var set ir.Instr = &ir.Set{Place: o.place, To: &ir.Name{Name: "grown"}, At: f.at}
	if entry, ok := o.place.(*ir.Index); ok && ir.Underlying(f.view(), f.exprType(place.(*ir.Index).X)).Kind == ir.MapKind {
		set = &ir.MapSet{Map: entry.X, Key: entry.I, To: &ir.Name{Name: "grown"}, At: f.at}
	}
	f.changeElsewhere(o, how, f.Accepts(l), grow, set)
	return true
}

// calledElsewhere reports whether the method m of x, which s selects, must be called by another entity, because x is a part of that
// entity which m may change. Functions cannot be sent there: a method that takes one gets a copy. So does that of an interface
// which may hold an entity whose method waits.
func (f *fn) calledElsewhere(x ast.Expr, s *selection, m *types.Func, sig *types.Signature) bool {
	if r := m.Signature().Recv().Type(); !source.IsPtr(r) && !types.IsInterface(r) {
		return false
	}
	if d, ok := f.node.(*ast.DeferStmt); ok && d.Call.Pos() == x.Pos() && source.IsPtr(s.recv) && source.StandIn(source.Deref(s.recv)) == "Timer" {
		return false // a copy of a kept timer is the same timer
	}
	t := s.recv
	for i, field := range s.path { // a method of a third entity, to which this part refers, is invoked there
		if f.RefTo(t) != nil {
			return false
		}
		if i < len(s.path)-1 {
			t = source.Target(t).Underlying().(*types.Struct).Field(field).Type()
		}
	}
	if types.IsInterface(t) && len(f.runningHere(t, m)) > 0 {
		return false
	}
	for _, v := range append(variables(sig.Params()), variables(sig.Results())...) {
		if _, ok := f.sub.apply(v.Type()).Underlying().(*types.Signature); ok {
			return false
		}
	}
	return f.elsewhere(x) != nil
}

// callElsewhere changes the prepared call p of the method with the given name. Its receiver is a place in another entity, and this
// entity makes the call.
func (f *fn) callElsewhere(p *prepared, name string, accept bool) {
	call := p.emit
	p.emit = func(args []ir.Expr, into []string) {
		addr, isAddr := args[0].(*ir.Addr)
		if isAddr {
			args[0] = addr.X
		}
		o := f.outline(args[0])
		recv := o.place
		if isAddr {
			recv = &ir.Addr{X: recv}
		}
		there, results := []ir.Expr{recv}, make([]string, len(p.results))
		for i, a := range args[1:] {
			there = append(there, o.param(a, p.types[i+1]))
		}
		body, end := &ir.Block{Name: "b0"}, &ir.Return{At: f.at}
		for i, t := range p.results {
			results[i] = fmt.Sprintf("r%d", i+1)
			o.fn.Results = append(o.fn.Results, &ir.Local{Name: "_", Type: t})
			o.fn.Locals = append(o.fn.Locals, &ir.Local{Name: results[i], Type: t})
			end.Values = append(end.Values, &ir.Name{Name: results[i]})
		}
		here := f.cur
		f.cur = body
		call(there, results)
		f.cur, body.End, o.mayPanic = here, end, true
		f.invoke(o, fmt.Sprintf(".%s$call%d", name, len(args)), body, into, accept)
	}
}

// changeElsewhere invokes a method that executes instructions on the entity of o. The name of the method ends in how.
func (f *fn) changeElsewhere(o *outlined, how string, accept bool, do ...ir.Instr) {
	f.flush()
	for _, i := range do {
		f.record(i, f.node)
	}
	f.invoke(o, how, &ir.Block{Name: "b0", Do: do, End: &ir.Return{At: f.at}}, nil, accept)
}

// invoke emits the invocation of the method that o describes. body is the method's only block, and what it does is added to
// its name. The first invocation adds the method to the program. If the method may panic, there is one for each line, so that
// the panic has the position of the access.
func (f *fn) invoke(o *outlined, does string, body *ir.Block, into []string, accept bool) {
	o.name += does
	if o.mayPanic {
		o.name += fmt.Sprintf("$%d", f.at)
	}
	for f.funcs[o.name] != nil && o.mayPanic && f.funcs[o.name].File != f.out.File {
		o.name += "_"
	}
	if f.funcs[o.name] == nil {
		o.fn.Name, o.fn.File, o.fn.At, o.fn.Blocks = o.name, f.out.File, f.at, []*ir.Block{body}
		f.add(o.fn)
	}
	on := f.saved(o.on, f.exprType(o.on))
	f.nilCheck(on)
	f.split(func(then string) ir.Term {
		f.invoked = &ir.Invoke{Method: o.name, On: &ir.Name{Name: on}, Args: o.args, Into: into, Then: then, Copy: accept, At: f.at}
		return f.invoked
	})
}

// An outlined value describes the method that accesses a place, and the invocation of it.
type outlined struct {
	fn    *ir.Func
	name  string  // of the method that reads the place
	place ir.Expr // as the method sees it
	on    ir.Expr
	args  []ir.Expr
	key   ir.Expr // the value, if it is the key of the entity, which the reference has

	mayPanic bool // for other reasons than a nil reference
}

const selfName = "self"

// outline describes the method for a place. Indices and keys become parameters, unless they are constant.
func (f *fn) outline(place ir.Expr) *outlined {
	o := &outlined{fn: &ir.Func{Self: selfName}}
	o.place = f.moved(o, place)
	return o
}

// param adds a parameter to the method, and x to the arguments of the invocation.
func (o *outlined) param(x ir.Expr, t *ir.Type) ir.Expr {
	name := fmt.Sprintf("a%d", len(o.args)+1)
	o.fn.Params = append(o.fn.Params, &ir.Local{Name: name, Type: t})
	o.args = append(o.args, x)
	return &ir.Name{Name: name}
}

// moved returns the place e as the method o sees it, and adds the text of e to the method's name.
func (f *fn) moved(o *outlined, e ir.Expr) ir.Expr {
	switch e := e.(type) {
	case *ir.Field:
		if !f.foreign[e.Type] {
			x := f.moved(o, e.X)
			o.name += "." + e.Name
			o.mayPanic = o.mayPanic || f.isPointerExpr(e.X)
			return &ir.Field{X: x, Name: e.Name, Type: e.Type}
		}
		entity := f.entityNamed(f.exprType(e.X).Name)
		o.on, o.name, o.fn.Entity = e.X, entity.Name+"."+e.Name, entity.Name
		if f.isKey(entity, e.Name) {
			o.key = &ir.KeyOf{X: e.X}
		}
		return &ir.Field{X: &ir.Name{Name: selfName}, Name: e.Name}
	case *ir.Index:
		x, i := f.moved(o, e.X), e.I
		o.mayPanic = true
		if lit, ok := i.(*ir.Lit); ok {
			o.name += fmt.Sprintf("[%#v]", lit.Value) // a string in quotes: ["int"] is no variable of type int
		} else {
			t := f.exprType(i)
			o.name += fmt.Sprintf("[%s]", t)
			i = o.param(i, t)
		}
		return &ir.Index{X: x, I: i}
	case *ir.Deref:
		x := f.moved(o, e.X)
		o.name, o.mayPanic = o.name+".*", true
		return &ir.Deref{X: x}
	case *ir.Convert:
		return &ir.Convert{X: f.moved(o, e.X), To: e.To}
	}
	internal("%T in a place of another entity", e)
	return nil
}

// entityNamed returns the entity type with the given name, or nil.
func (c *compiler) entityNamed(name string) *source.Entity {
	for _, e := range c.Entities {
		if e.Name == name {
			return e
		}
	}
	return nil
}

// isKey reports whether the method Key of an entity type does nothing but return the field with the given name.
func (c *compiler) isKey(e *source.Entity, field string) bool {
	fn := e.KeyMethod()
	if c.Funcs[fn] == nil || len(c.Funcs[fn].Decl.Body.List) != 1 {
		return false
	}
	r, ok := c.Funcs[fn].Decl.Body.List[0].(*ast.ReturnStmt)
	if !ok || len(r.Results) != 1 {
		return false
	}
	sel, ok := ast.Unparen(r.Results[0]).(*ast.SelectorExpr)
	info := c.Funcs[fn].Pkg.TypesInfo
	if !ok || !types.Identical(info.TypeOf(sel), fn.Signature().Results().At(0).Type()) {
		return false
	}
	// A field of an embedded or nested struct, or of another value, may have the same name.
	own, _, _ := types.LookupFieldOrMethod(e.Obj.Type(), true, e.Obj.Pkg(), field)
	id, ok := ast.Unparen(sel.X).(*ast.Ident)
	return ok && info.Uses[id] == fn.Signature().Recv() && info.Uses[sel.Sel] == own
}

// addressed must be called before e is lowered as a place whose address is taken. It marks the parts of e that pointer needs as a place
// in another entity. Of what that entity refers to, such as x.lines in &x.lines[0], the invocation returns a copy.
func (f *fn) addressed(e ast.Expr) {
	parts := f.elsewhere(e)
	for i, p := range parts {
		f.partOf[p] = true
		var x ast.Expr
		switch p := p.(type) {
		case *ast.StarExpr:
			return
		case *ast.IndexExpr:
			x = p.X
		case *ast.SelectorExpr:
			x = p.X
		default:
			continue
		}
		switch f.typeOf(x).Underlying().(type) {
		case *types.Slice:
			return
		case *types.Pointer:
			if i < len(parts)-1 {
				return
			}
		}
	}
}
