// This file declares the variables of a function: receiver, parameters, results, locals and temporaries.

package lower

import (
	"fmt"
	"go/ast"
	"go/types"

	"github.com/stateful-entities/sfc/frontend/source"
	"github.com/stateful-entities/sfc/ir"
)

// A variable is the variable of the IR that represents a Go variable.
type variable struct {
	name  string
	typ   *ir.Type
	cell  bool // it is shared by closures, or its address is taken
	draft bool // it holds the draft of a constructor
	ptr   bool // it holds a pointer to the value
	ctx   bool // it is a context that the IR does not have: that of the request, unless background is set

	background bool // it is context.Background()
}

// place returns the place of the variable's value.
func (v *variable) place() ir.Expr {
	if v.ptr {
		return &ir.Deref{X: &ir.Name{Name: v.name}}
	}
	return &ir.Name{Name: v.name}
}

func (f *fn) receiver(recv *ast.FieldList) {
	f.ownReceiver()
	if recv == nil || len(recv.List) == 0 {
		return
	}
	var obj types.Object
	name := "_"
	if names := recv.List[0].Names; len(names) > 0 {
		obj, name = f.pkg.TypesInfo.Defs[names[0]], names[0].Name
	}
	if f.entity != nil && !f.worksInPlace() {
		if name == "_" {
			name = "self"
		}
		f.self = obj
		f.out.Self = f.unique(name)
		if !source.IsPtr(f.pkg.TypesInfo.TypeOf(recv.List[0].Type)) { // Go would copy the entity here, and panics if there is none
			f.nilCheck(f.out.Self)
		}
		return
	}
	t := f.pkg.TypesInfo.TypeOf(recv.List[0].Type)
	f.param(obj, name, f.sub.apply(t), recv.List[0])
}

func (f *fn) params(typ *ast.FuncType) {
	first := true
	for _, field := range typ.Params.List {
		t := f.pkg.TypesInfo.TypeOf(field.Type)
		if e, ok := field.Type.(*ast.Ellipsis); ok {
			t = types.NewSlice(f.pkg.TypesInfo.TypeOf(e.Elt))
			f.out.Variadic = true
		}
		names := field.Names
		if len(names) == 0 {
			names = []*ast.Ident{{Name: "_", NamePos: field.Pos()}}
		}
		for _, name := range names {
			obj := f.pkg.TypesInfo.Defs[name]
			if first && isContext(t) && !f.explicit {
				if obj != nil {
					f.declareContext(obj, name, variable{})
				}
			} else {
				f.param(obj, name.Name, f.sub.apply(t), name)
			}
			first = false
		}
	}
}

// param declares a parameter. If it must be a cell, its value is copied into one.
func (f *fn) param(obj types.Object, name string, t types.Type, n ast.Node) {
	if obj != nil && obj == f.self { // The receiver replaces this parameter; see own.go.
		obj, name, t = nil, "_", types.NewPointer(f.entity.Obj.Type())
	} else if obj != nil && f.isEntityValue(obj.Type()) && f.root != nil {
		f.report("SF1109", n, "write *"+f.EntityOf(t).Obj.Name()+", a reference",
			"%s is an entity as a value, which is only possible for one parameter of a function that is only called by its name", name)
	}
	it := f.typ(t, n)
	if name == "_" {
		name = fmt.Sprintf("_%d", len(f.out.Params)+1)
	}
	p := &ir.Local{Name: f.unique(name), Type: it}
	f.out.Params = append(f.out.Params, p)
	if obj == nil {
		return
	}
	if !f.cells[obj] {
		f.vars[obj] = &variable{name: p.Name, typ: it}
		return
	}
	v := f.local(name, it, true)
	f.vars[obj] = v
	f.do(&ir.NewCell{Local: v.name, To: &ir.Name{Name: p.Name}, At: f.at})
}

// results declares the results. Named results get variables.
func (f *fn) results(typ *ast.FuncType) {
	i := 0
	sig := f.scope.sig
	if typ.Results == nil {
		return
	}
	for _, field := range typ.Results.List {
		names := field.Names
		if len(names) == 0 {
			names = []*ast.Ident{nil}
		}
		for _, name := range names {
			f.result(name, sig.Results().At(i).Type(), field)
			i++
		}
	}
}

func (f *fn) result(name *ast.Ident, t types.Type, n ast.Node) {
	it := f.typ(t, n)
	shown := "_"
	if name != nil && name.Name != "_" {
		shown = name.Name
	}
	if f.scope.exit == nil { // the function's own
		f.out.Results = append(f.out.Results, &ir.Local{Name: shown, Type: it})
	}
	if name == nil {
		f.scope.results = append(f.scope.results, nil)
		return
	}
	obj := f.pkg.TypesInfo.Defs[name]
	v := f.declare(obj, name, t)
	f.scope.results = append(f.scope.results, v)
	f.setVar(v, f.zero(v.typ))
}

// resultVars adds variables for unnamed results. A body needs them if it sets its results before it returns, as with
// deferred calls.
func (f *fn) resultVars(n ast.Node) {
	for i, v := range f.scope.results {
		if v == nil {
			it := f.typ(f.scope.sig.Results().At(i).Type(), n)
			v := &variable{name: f.temp(it), typ: it}
			f.scope.results[i] = v
			f.do(&ir.Set{Place: &ir.Name{Name: v.name}, To: f.zero(it), At: f.at})
		}
	}
}

// unique returns a name that no other variable of the function has: the given name or, if it is taken, one that begins
// with it.
func (f *fn) unique(name string) string {
	f.names[name]++
	if n := f.names[name]; n > 1 {
		for {
			next := fmt.Sprintf("%s.%d", name, n)
			if f.names[next] == 0 {
				f.names[next] = 1
				return next
			}
			n++
		}
	}
	return name
}

// local adds a local variable.
func (f *fn) local(name string, t *ir.Type, cell bool) *variable {
	if name == "_" {
		name = "blank"
	}
	v := &variable{name: f.unique(name), typ: t, cell: cell}
	f.out.Locals = append(f.out.Locals, &ir.Local{Name: v.name, Type: t, Cell: cell})
	return v
}

// temp adds a temporary and returns its name.
func (f *fn) temp(t *ir.Type) string {
	for {
		f.temps++
		name := fmt.Sprintf("t%d", f.temps)
		if f.names[name] == 0 {
			f.names[name] = 1
			f.out.Locals = append(f.out.Locals, &ir.Local{Name: name, Type: t, Temp: true})
			return name
		}
	}
}

// declare adds the variable of the IR that represents a Go variable. name is the identifier that declares the Go
// variable.
func (f *fn) declare(obj types.Object, name *ast.Ident, t types.Type) *variable {
	var it *ir.Type
	if f.drafts[obj] {
		it = f.draftType()
	} else {
		it = f.typ(t, name)
	}
	v := f.local(name.Name, it, f.cells[obj])
	v.draft = f.drafts[obj]
	f.surelyDraft[v.name] = v.draft && f.sure[obj]
	if obj != nil {
		f.vars[obj] = v
	}
	return v
}

// draftType returns the type of the drafts of the constructor that is being lowered.
func (f *fn) draftType() *ir.Type {
	f.refType()
	return ir.PtrType(ir.NamedType(f.creates.Name))
}

// refType returns the type of references to the entity type that the constructor creates. It declares the entity type if
// necessary.
func (f *fn) refType() *ir.Type {
	return f.typ(types.NewPointer(f.creates.Obj.Type()), nil)
}

// lookup returns the variable of the IR for a Go variable, or nil. If the Go variable belongs to a function around this
// one, lookup makes the closure capture it.
func (f *fn) lookup(obj types.Object) *variable {
	if v := f.vars[obj]; v != nil {
		return v
	}
	if f.parent == nil {
		return nil
	}
	v := f.parent.lookup(obj)
	if v == nil || v.ctx {
		return v
	}
	if !v.cell {
		internal("captured variable %s is no cell", v.name)
	}
	captured := &variable{name: v.name, typ: v.typ, cell: true, draft: v.draft, ptr: v.ptr}
	f.vars[obj] = captured
	f.out.Captures = append(f.out.Captures, &ir.Local{Name: v.name, Type: v.typ, Cell: true})
	return captured
}

// setVar emits code that gives the variable v its first value. If v is a cell, it gets a new one, so that closures which
// captured the old cell keep their value.
func (f *fn) setVar(v *variable, x ir.Expr) {
	if v.cell {
		f.do(&ir.NewCell{Local: v.name, To: x, At: f.at})
		return
	}
	f.do(&ir.Set{Place: &ir.Name{Name: v.name}, To: x, At: f.at})
}
