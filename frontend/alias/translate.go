// This file translates instructions, terminators and expressions of the IR into operations.

package alias

import (
	"fmt"
	"reflect"

	"github.com/stateful-entities/sfc/ir"
)

// step translates an instruction or a terminator.
func (b *builder) step(step ir.Step) {
	for _, name := range ir.Targets(step) {
		b.assigned[name]++
		delete(b.means, name)
	}
	b.from = step
	b.allocateBefore(step)
	switch i := step.(type) {
	case *ir.Set:
		means := b.text(i.To)
		if n, ok := i.Place.(*ir.Name); ok {
			v := b.partly(i.To, func() []string { return b.usedFields(n.Name) })
			b.noteCopy(n.Name, i.To, v)
			b.set(n, v)
			b.means[n.Name] = means
		} else {
			b.set(i.Place, b.expr(i.To))
		}
	case *ir.NewCell:
		v := b.expr(i.To)
		b.noteCopy(i.Local, i.To, v)
		b.declareCell(i.Local, v)
	case *ir.Call:
		o := &op{kind: opCall, fn: b.a.p.Func(i.Func), name: i.Func, guard: b.guardOf(i)}
		if i.On != nil {
			o.recv = b.expr(i.On)
		}
		o.args = b.exprs(i.Args)
		b.targets(o, i.Into, ir.FuncType(o.fn).Results)
	case *ir.CallInterface:
		t := b.a.typeOf(b.f.fn, i.Recv)
		o := &op{kind: opCallFace, name: i.Method, typ: t, accept: i.Copy, args: append([]*value{b.expr(i.Recv)}, b.exprs(i.Args)...)}
		o.excluded = b.excludedTypes(i)
		b.targets(o, i.Into, ir.SigOf(b.a.p, t, i.Method).Results)
	case *ir.CallFunc:
		t, _ := b.a.types.under(b.a.typeOf(b.f.fn, i.Fn))
		o := &op{kind: opCallFunc, args: append([]*value{b.expr(i.Fn)}, b.exprs(i.Args)...)}
		b.targets(o, i.Into, t.Results)
	case *ir.CallExtern:
		o := &op{kind: opExtern, name: i.Extern, args: b.exprs(i.Args)}
		for _, x := range i.Args {
			o.argTypes = append(o.argTypes, b.a.typeOf(b.f.fn, x))
		}
		b.targets(o, i.Into, b.a.p.Extern(i.Extern).Results)
	case *ir.Append:
		t := b.a.typeOf(b.f.fn, i.List)
		o := &op{kind: opAppend, typ: t, args: []*value{b.expr(i.List)}}
		if i.Spread != nil {
			o.spread = true
			o.args = append(o.args, b.expr(i.Spread))
		}
		o.args = append(o.args, b.exprs(i.Elems)...)
		b.assign(i.Into, b.result(b.emit(o), t))
	case *ir.Copy:
		b.emit(&op{kind: opListCopy, args: []*value{b.expr(i.Dst), b.expr(i.Src)}})
	case *ir.Clear:
		b.emit(&op{kind: opClear, args: []*value{b.expr(i.X)}})
	case *ir.MapSet:
		b.noteComparison(i.Key)
		b.emit(&op{kind: opMapSet, name: b.entry(i.Map, i.Key), args: []*value{b.expr(i.Map), b.expr(i.Key), b.expr(i.To)}})
	case *ir.MapGet:
		b.assign(i.Into[0], b.mapGet(i.Map, i.Key))
	case *ir.MapDel:
		b.noteComparison(i.Key)
		b.emit(&op{kind: opMapDel, args: []*value{b.expr(i.Map), b.expr(i.Key)}})
	case *ir.Keys:
		u, _ := b.a.types.under(b.a.typeOf(b.f.fn, i.Map))
		o := &op{kind: opMapKeys, args: []*value{b.expr(i.Map)}}
		b.targets(o, i.Into, []*ir.Type{ir.ListType(u.Key), ir.ListType(u.Elem)})
	case *ir.Assert:
		o := &op{kind: opAssert, typ: i.Type, args: []*value{b.expr(i.X)}}
		b.assign(i.Into[0], b.yield(o, i.Type))
		b.noteGuard(i, o)
	case *ir.New:
		o := b.emit(&op{kind: opAlloc, typ: i.Type, args: []*value{b.expr(i.To)}})
		b.assign(i.Into, b.result(o, ir.PtrType(i.Type)))
	case *ir.MakeList:
		b.exprs([]ir.Expr{i.Len, i.Cap})
		b.assign(i.Into, b.result(b.emit(&op{kind: opList, typ: i.Type, spareCapacity: i.Cap != nil}), i.Type))
	case *ir.List:
		o := &op{kind: opList, typ: i.Type, args: b.exprs(i.Elems)}
		b.assign(i.Into, b.result(b.emit(o), i.Type))
	case *ir.ListOf:
		b.expr(i.X)
		b.assign(i.Into, b.result(b.emit(&op{kind: opList, typ: i.Type}), i.Type))
	case *ir.MakeMap:
		b.assign(i.Into, b.result(b.emit(&op{kind: opList, typ: i.Type}), i.Type))
	case *ir.Closure:
		o := &op{kind: opClosure, fn: b.a.p.Func(i.Func)}
		for _, c := range i.Cells {
			o.args = append(o.args, b.read(c, b.cur))
		}
		b.assign(i.Into, b.result(b.emit(o), ir.FuncType(o.fn)))
	case *ir.Recover:
		b.assign(i.Into, b.result(b.emit(&op{kind: opRecover}), ir.Basic(ir.Any)))
	case *ir.Print:
		b.emit(&op{kind: opUse, args: b.exprs(i.Args)})
	case *ir.Return:
		b.emit(&op{kind: opReturn, args: b.exprs(i.Values)})
	case *ir.Panic:
		b.emit(&op{kind: opPanic, args: []*value{b.expr(i.X)}})
	case *ir.Invoke:
		b.expr(i.On)
		o := &op{kind: opInvoke, name: i.Method, fn: b.a.p.Func(i.Method), args: b.exprs(i.Args), accept: i.Copy}
		o.accept = o.accept || b.f.fn.Entity == "SfcSignal" // a value that moves between the records of a signal was checked when it was sent
		b.targets(o, i.Into, ir.FuncType(o.fn).Results)
	case *ir.Create:
		o := &op{kind: opCreate, args: []*value{b.expr(i.Draft)}, accept: i.Copy}
		u, _ := b.a.types.under(b.a.typeOf(b.f.fn, i.Draft))
		o.name = u.Elem.Name
		b.emit(o)
	case *ir.If:
		b.expr(i.Cond)
		b.noteNilTest(i)
	case *ir.Eval, *ir.Switch, *ir.Destroy, *ir.Exists: // only read their operands
		b.exprs(ir.Operands(step))
	case *ir.Start: // the process gets copies of the arguments, like a method of another entity
		b.exprs([]ir.Expr{i.On, i.After})
		b.emit(&op{kind: opInvoke, name: i.Func, fn: b.a.p.Func(i.Func), args: b.exprs(i.Args), accept: i.Copy, starts: true})
	case *ir.Jump, *ir.Repanic, *ir.Unreachable: // no operands
	case *ir.HandPanic: // the value of a panic may come from anywhere, see opRecover
	default:
		panic("alias: unknown instruction") // the verifier accepts no others
	}
}

// set assigns v to a place: a variable, a field, an element, or what a pointer refers to.
func (b *builder) set(place ir.Expr, v *value) {
	if n, ok := place.(*ir.Name); ok {
		b.assigned[n.Name]++
		b.assign(n.Name, v)
		return
	}
	if b.inImmutable(place) {
		v = nil
	}
	if root, path, ok := b.inLocal(place); ok { // part of a struct or array in SSA form
		b.assigned[root]++
		delete(b.means, root)
		t := b.types[root]
		if len(b.a.types.leaves(t)) == 0 {
			return
		}
		o := &op{kind: opUpdate, typ: t, path: path, args: []*value{b.read(b.variable(root), b.cur), v}}
		o.argTypes = []*ir.Type{t, b.a.typeOf(b.f.fn, place)}
		b.cur.vars[b.variable(root)] = b.result(b.emit(o), t)
		return
	}
	t := b.a.typeOf(b.f.fn, place)
	b.emit(&op{kind: opStore, args: []*value{b.place(place), v}, typ: t})
}

// inLocal reports whether e is a variable in SSA form or a part of one. If so, it returns the name of the variable and the
// path to the part.
func (b *builder) inLocal(e ir.Expr) (root, path string, ok bool) {
	switch e := e.(type) {
	case *ir.Name:
		return e.Name, "", !b.cells[b.variable(e.Name)] && e.Name != b.f.fn.Self
	case *ir.Field:
		if b.a.types.shape(b.a.typeOf(b.f.fn, e.X)) != structShape || b.isSelf(e.X) {
			return "", "", false
		}
		root, path, ok = b.inLocal(e.X)
		return root, path + "." + e.Name, ok
	case *ir.Index:
		if b.a.types.shape(b.a.typeOf(b.f.fn, e.X)) != arrayShape {
			return "", "", false
		}
		root, path, ok = b.inLocal(e.X)
		b.expr(e.I)
		return root, path + "[]", ok
	}
	return "", "", false
}

func (b *builder) isSelf(e ir.Expr) bool {
	n, ok := e.(*ir.Name)
	return ok && b.f.fn.Self != "" && n.Name == b.f.fn.Self
}

// place returns a pointer to the place that e denotes. If e is a value without an address, such as the result of a call,
// place first stores it in a new variable.
func (b *builder) place(e ir.Expr) *value {
	t := b.a.typeOf(b.f.fn, e)
	switch e := e.(type) {
	case *ir.Name:
		if b.cells[b.variable(e.Name)] {
			return b.read(e.Name, b.cur)
		}
		if b.isSelf(e) {
			return b.f.self
		}
	case *ir.Global:
		return b.result(b.emit(&op{kind: opGlobal, name: e.Name, typ: t}), ir.PtrType(t))
	case *ir.Deref:
		return b.expr(e.X)
	case *ir.Field:
		base := b.f.self
		if !b.isSelf(e.X) {
			if b.a.types.shape(b.a.typeOf(b.f.fn, e.X)) == ptrShape {
				base = b.expr(e.X)
			} else {
				base = b.place(e.X)
			}
		}
		return b.result(b.emit(&op{kind: opFieldPtr, name: e.Name, place: b.listPlace(e, t), args: []*value{base}}), ir.PtrType(t))
	case *ir.Index:
		var base *value
		if b.a.types.shape(b.a.typeOf(b.f.fn, e.X)) == arrayShape {
			base = b.place(e.X)
		} else {
			base = b.expr(e.X)
		}
		b.expr(e.I)
		return b.result(b.emit(&op{kind: opElemPtr, place: b.listPlace(e, t), args: []*value{base}}), ir.PtrType(t))
	}
	// A value without an address, such as a struct that a call returned, gets a variable of its own.
	o := b.emit(&op{kind: opAlloc, typ: t, args: []*value{b.expr(e)}})
	return b.result(o, ir.PtrType(t))
}

func (b *builder) load(ptr *value, t *ir.Type) *value {
	v := b.yield(&op{kind: opLoad, typ: t, args: []*value{ptr}}, t)
	b.lastLoad = nil
	if ptr != nil {
		b.lastLoad = b.cur.ops[len(b.cur.ops)-1]
	}
	return v
}

func (b *builder) exprs(es []ir.Expr) []*value {
	out := make([]*value, len(es))
	for i, e := range es {
		out[i] = b.expr(e)
	}
	return out
}

// mapGet translates m[k]. Since the lookup compares k with the keys of the map, it also emits an opCompare.
func (b *builder) mapGet(m, k ir.Expr) *value {
	u, _ := b.a.types.under(b.a.typeOf(b.f.fn, m))
	mv, kv := b.expr(m), b.expr(k)
	b.noteComparison(k)
	if kv != nil {
		b.emit(&op{kind: opCompare, typ: u, args: []*value{mv, kv}})
	}
	return b.yield(&op{kind: opMapGet, name: b.entry(m, k), typ: u, args: []*value{mv}}, u.Elem)
}

// entry returns a name for the entry m[k]. Two entries of a block with one name are the same, unless a call or a store to memory
// comes between.
func (b *builder) entry(m, k ir.Expr) string { return b.text(m) + "[" + b.text(k) + "]" }

// listPlace returns a name for the place e, as entry does, if a list is there.
func (b *builder) listPlace(e ir.Expr, t *ir.Type) string {
	if b.a.types.shape(t) != listShape {
		return ""
	}
	return b.text(e)
}

// text returns a text for the value of e. It has the number of times that the variables in e were assigned so far. A variable has the
// text of what was assigned to it.
func (b *builder) text(e ir.Expr) string {
	if n, ok := e.(*ir.Name); ok && b.means[n.Name] != "" {
		return b.means[n.Name]
	}
	version := 0
	ir.WalkExpr(e, func(e ir.Expr) bool {
		if n, ok := e.(*ir.Name); ok {
			version += b.assigned[n.Name]
		}
		return true
	})
	return fmt.Sprintf("%s %d", ir.ExprText(e), version)
}

// expr translates an expression and returns its value, or nil if it contains no pointers.
func (b *builder) expr(e ir.Expr) *value {
	switch e := e.(type) {
	case nil, *ir.Lit, *ir.Zero, *ir.Nil, *ir.Request, *ir.Panicking:
		return nil
	case *ir.Name:
		if b.isSelf(e) {
			return nil // as a value it is a reference, which is only a key
		}
		if b.cells[b.variable(e.Name)] {
			return b.load(b.read(e.Name, b.cur), b.types[e.Name])
		}
		if len(b.a.types.leaves(b.types[e.Name])) == 0 {
			return nil
		}
		return b.read(b.variable(e.Name), b.cur)
	case *ir.Global:
		t := b.a.typeOf(b.f.fn, e)
		if ir.IsHostName(e.Name) {
			return b.yield(&op{kind: opHostVar, name: e.Name, typ: t}, t)
		}
		return b.load(b.place(e), t)
	case *ir.FuncVal:
		fn := b.a.p.Func(e.Func)
		return b.result(b.emit(&op{kind: opFunc, fn: fn}), ir.FuncType(fn))
	case *ir.Unary, *ir.IsNil, *ir.RefTo, *ir.KeyOf: // IsNil reads no memory
		b.exprs(ir.SubExprs(e))
		return nil
	case *ir.Binary:
		x, y := b.expr(e.X), b.expr(e.Y)
		b.noteComparison(e.X, e.Y) // structs have no other operators
		if (e.Op == "eq" || e.Op == "ne") && (x != nil || y != nil) {
			b.emit(&op{kind: opCompare, args: []*value{x, y}})
		}
		return nil
	case *ir.Field, *ir.Index, *ir.Deref:
		return b.access(e)
	case *ir.Slice:
		return b.slice(e)
	case *ir.Len: // reads no elements of a list
		v := b.expr(e.X)
		if b.a.types.shape(b.a.typeOf(b.f.fn, e.X)) == mapShape {
			b.emit(&op{kind: opUse, args: []*value{v}})
		}
		return nil
	case *ir.Cap:
		b.emit(&op{kind: opCap, args: []*value{b.expr(e.X)}})
		return nil
	case *ir.Addr:
		return b.place(e.X)
	case *ir.Convert:
		return b.convert(e)
	case *ir.Box:
		t := b.a.typeOf(b.f.fn, e.X)
		return b.result(b.emit(&op{kind: opBox, typ: t, args: []*value{b.expr(e.X)}}), e.To)
	case *ir.StructLit:
		o := &op{kind: opStruct}
		for _, f := range e.Fields {
			o.args = append(o.args, b.expr(f.To))
			o.argTypes = append(o.argTypes, b.a.typeOf(b.f.fn, f.To))
			o.paths = append(o.paths, "."+f.Name)
		}
		return b.yield(o, e.Type)
	case *ir.ArrayLit:
		o := &op{kind: opStruct}
		for _, x := range e.Elems {
			o.args = append(o.args, b.expr(x))
			o.argTypes = append(o.argTypes, b.a.typeOf(b.f.fn, x))
			o.paths = append(o.paths, "[]")
		}
		return b.yield(o, e.Type)
	}
	panic("alias: unknown expression") // the verifier accepts no others
}

// access translates an expression that reads a field, an element, or what a pointer refers to.
func (b *builder) access(e ir.Expr) *value {
	t := b.a.typeOf(b.f.fn, e)
	switch e := e.(type) {
	case *ir.Field:
		if !b.isSelf(e.X) && b.a.types.shape(b.a.typeOf(b.f.fn, e.X)) == structShape && !b.inMemory(e.X) {
			field := func() []string { return []string{"." + e.Name} }
			return b.yield(&op{kind: opPart, place: b.listPlace(e, t), path: "." + e.Name, args: []*value{b.partly(e.X, field)}}, t)
		}
	case *ir.Index:
		switch b.a.types.shape(b.a.typeOf(b.f.fn, e.X)) {
		case mapShape:
			return b.mapGet(e.X, e.I)
		case arrayShape:
			v := b.expr(e.X)
			b.expr(e.I)
			return b.yield(&op{kind: opPart, place: b.listPlace(e, t), path: "[]", args: []*value{v}}, t)
		case plain: // a string
			b.expr(e.X)
			b.expr(e.I)
			return nil
		}
	}
	return b.load(b.place(e), t)
}

// inMemory reports whether the struct e is stored behind a pointer or in the entity's state. Then a field of it can be
// loaded alone.
func (b *builder) inMemory(e ir.Expr) bool {
	switch e := e.(type) {
	case *ir.Deref:
		return true
	case *ir.Field:
		return b.isSelf(e.X) || b.a.types.shape(b.a.typeOf(b.f.fn, e.X)) == ptrShape || b.inMemory(e.X)
	}
	return false
}

func (b *builder) slice(e *ir.Slice) *value {
	v := b.expr(e.X)
	for _, i := range []ir.Expr{e.Lo, e.Hi, e.Max} {
		b.expr(i)
	}
	if v == nil {
		return nil
	}
	o := &op{kind: opSlice, args: []*value{v}, whole: e.Max != nil, extends: mayExtend(e)}
	o.short = e.Hi != nil && (e.Max == nil || leavesRoom(e))
	return b.result(b.emit(o), b.a.typeOf(b.f.fn, e))
}

// leavesRoom reports whether a full slice expression shows that it cuts a list below the new capacity, as s[:1:2] and s[:n:cap(s)] do.
func leavesRoom(e *ir.Slice) bool {
	_, fixed := e.Hi.(*ir.Lit)
	_, all := e.Max.(*ir.Cap)
	_, uncut := e.Hi.(*ir.Len)
	return (fixed || all && !uncut) && !reflect.DeepEqual(e.Hi, e.Max)
}

func (b *builder) convert(e *ir.Convert) *value {
	v := b.expr(e.X)
	if v == nil {
		return nil
	}
	from, to := b.a.types.shape(b.a.typeOf(b.f.fn, e.X)), b.a.types.shape(e.To)
	switch {
	case from == listShape && to == arrayShape:
		return b.load(v, e.To)
	case from == listShape && to == ptrShape:
		return b.result(b.emit(&op{kind: opCopy, args: []*value{v}}), e.To)
	}
	return b.yield(&op{kind: opCopy, args: []*value{v}}, e.To)
}
