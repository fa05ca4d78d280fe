// This file lowers the stores of assignments. In an assignment such as a, b = b, a, all operands are read before the
// first store. Those that a store may change are saved in temporaries.

package lower

import (
	"go/ast"
	"slices"

	"github.com/stateful-entities/sfc/ir"
)

// A store is an assignment of one value. Its expressions are complete, but its instruction has not been emitted.
type store struct {
	place ir.Expr
	m, k  ir.Expr
	to    ir.Expr
	blank bool
	fresh *variable

	elsewhere bool // place or m is in another entity
	accept    bool // the line has a //sfc:copy
}

// isPlainData reports whether the value of x is a number, a text or the like, through which no way leads.
func (f *fn) isPlainData(x ir.Expr) bool {
	u := ir.Underlying(f.view(), f.exprType(x))
	return u != nil && u.Kind <= ir.String
}

// root returns the place that the store changes, or the map.
func (s *store) root() ir.Expr {
	if s.m != nil {
		return s.m
	}
	return s.place
}

func (f *fn) emitStore(s *store) {
	switch {
	case s.elsewhere:
		f.storeElsewhere(s)
	case s.blank:
		if !noEffect(s.to) {
			f.do(&ir.Eval{X: s.to, At: f.at})
		}
	case s.m != nil:
		f.do(&ir.MapSet{Map: s.m, Key: s.k, To: s.to, At: f.at})
	case s.fresh != nil:
		f.setVar(s.fresh, s.to)
	default:
		if n, ok := s.place.(*ir.Name); ok {
			if x, ok := s.to.(*ir.Name); ok && x.Name == n.Name {
				return // x = x
			}
		}
		f.do(&ir.Set{Place: s.place, To: s.to, At: f.at})
	}
}

func noEffect(e ir.Expr) bool {
	switch e := e.(type) {
	case *ir.Name, *ir.Lit, *ir.Nil, *ir.Zero, *ir.FuncVal, *ir.Global, *ir.Request:
		return true
	case *ir.Box:
		return noEffect(e.X)
	}
	return false
}

func (f *fn) build(t *target, to ir.Expr) *store {
	s := &store{to: to, blank: t.blank, fresh: t.fresh, elsewhere: t.elsewhere, accept: t.elsewhere && f.Accepts(t.node)}
	if t.m != nil {
		s.m, s.k = t.m(), t.k()
	} else if t.place != nil {
		s.place = t.place()
	}
	return s
}

// storeAll emits code that assigns ops to targets, one after another. Before that, the code saves the operands that an
// earlier assignment may change.
func (f *fn) storeAll(targets []*target, ops []operand) {
	for _, t := range targets { // a new variable is in scope after the right side
		if t.new != nil {
			t.fresh = f.declare(t.new, t.node.(*ast.Ident), t.typ)
		}
	}
	var stores []*store
	changed := map[string]bool{} // fields of other entities
	for i, t := range targets {
		stores = append(stores, f.build(t, ops[i]()))
		if !t.elsewhere {
			continue
		}
		fields, through := f.fieldsOf(stores[i].root())
		if through && slices.ContainsFunc(fields, func(name string) bool { return changed[name] }) {
			f.report("SF1112", t.node, "assign one after another", "%s leads through a field of another entity that the same statement may change", exprText(t.node.(ast.Expr)))
		}
		if _, isField := stores[i].place.(*ir.Field); isField {
			fields = fields[:1]
		} else if f.isPlainData(stores[i].to) {
			fields = nil
		}
		for _, name := range fields {
			changed[name] = true
		}
	}
	f.flush()
	if len(stores) > 1 {
		f.readEarly(stores)
	}
	for _, s := range stores {
		f.emitStore(s)
	}
}

// readEarly saves operands in temporaries if an earlier store in the list may change them. It follows the function
// ascompatee of the Go compiler.
func (f *fn) readEarly(stores []*store) {
	assigned := map[string]bool{}
	all, memory := false, false
	save := func(x ir.Expr, t *ir.Type) ir.Expr {
		if x == nil || !all && !touched(x, assigned, memory, f.isCell) {
			return x
		}
		if t == nil {
			t = f.exprType(x)
		}
		name := f.saved(x, t)
		return &ir.Name{Name: name}
	}
	for _, s := range stores {
		name := ""
		if s.m != nil && s.elsewhere {
			s.m, _ = f.savePlace(s.m, save)
			s.k = save(s.k, nil)
		} else if s.m != nil {
			s.m, s.k = save(s.m, nil), save(s.k, nil)
		} else if s.place != nil {
			s.place, name = f.savePlace(s.place, save)
		}
		switch s.to.(type) {
		case *ir.Lit, *ir.Nil, *ir.Zero:
		default:
			s.to = save(s.to, nil)
		}
		if s.blank || s.fresh != nil {
			continue // no other operand can refer to a new variable
		}
		switch {
		case name == "" || f.isCell(name):
			memory = true
		case f.isResult(name) && f.scope.defers != nil:
			all = true
		default:
			// gc keeps a variable in memory if a function literal captures it. After a panic, only such a literal can
			// see whether the variable was assigned before.
			assigned[name], memory = true, memory || f.inPlace
		}
	}
}

// savePlace saves the operands of the place p that are read before the assignment: pointers, lists and indices. It returns
// the place with the saved operands. If p is a variable or a part of one, it also returns the variable's name, and
// otherwise "".
//
// What lies in another entity stays there: of such a place, only the reference to the entity and the indices are saved.
func (f *fn) savePlace(p ir.Expr, save func(ir.Expr, *ir.Type) ir.Expr) (ir.Expr, string) {
	if f.isForeign(p) {
		return f.saveForeign(p, save), ""
	}
	switch p := p.(type) {
	case *ir.Name:
		if p.Name != f.out.Self {
			return p, p.Name
		}
	case *ir.Field:
		if f.isPointerExpr(p.X) {
			return &ir.Field{X: save(p.X, nil), Name: p.Name, Type: p.Type}, ""
		}
		x, name := f.savePlace(p.X, save)
		return &ir.Field{X: x, Name: p.Name, Type: p.Type}, name
	case *ir.Index:
		if t := ir.Underlying(f.view(), f.exprType(p.X)); t != nil && t.Kind == ir.ArrayKind {
			i := save(p.I, nil)
			x, name := f.savePlace(p.X, save)
			return &ir.Index{X: x, I: i}, name
		}
		x := save(p.X, nil)
		return &ir.Index{X: x, I: save(p.I, nil)}, ""
	case *ir.Deref:
		return &ir.Deref{X: save(p.X, nil)}, ""
	}
	return p, ""
}

func (f *fn) saveForeign(p ir.Expr, save func(ir.Expr, *ir.Type) ir.Expr) ir.Expr {
	switch p := p.(type) {
	case *ir.Field:
		if f.foreign[p.Type] {
			return &ir.Field{X: save(p.X, nil), Name: p.Name, Type: p.Type}
		}
		return &ir.Field{X: f.saveForeign(p.X, save), Name: p.Name, Type: p.Type}
	case *ir.Index:
		return &ir.Index{X: f.saveForeign(p.X, save), I: save(p.I, nil)}
	case *ir.Deref:
		return &ir.Deref{X: f.saveForeign(p.X, save)}
	}
	return p
}

// isForeign reports whether p is a place in another entity.
func (f *fn) isForeign(p ir.Expr) bool {
	switch p := p.(type) {
	case *ir.Field:
		return f.foreign[p.Type] || f.isForeign(p.X)
	case *ir.Index:
		return f.isForeign(p.X)
	case *ir.Deref:
		return f.isForeign(p.X)
	}
	return false
}

// fieldsOf returns the names of the fields on the way to the place p in another entity. through is set if the way leads through a list,
// a map or a pointer.
func (f *fn) fieldsOf(p ir.Expr) (names []string, through bool) {
	for {
		switch x := p.(type) {
		case *ir.Field:
			if names = append(names, x.Name); f.foreign[x.Type] {
				return names, through
			}
			through = through || f.isPointerExpr(x.X)
			p = x.X
		case *ir.Index:
			p, through = x.X, true
		case *ir.Deref:
			p, through = x.X, true
		default:
			return names, true
		}
	}
}

func (f *fn) isPointerExpr(x ir.Expr) bool {
	if n, ok := x.(*ir.Name); ok && n.Name == f.out.Self {
		return false
	}
	t := ir.Underlying(f.view(), f.exprType(x))
	return t != nil && (t.Kind == ir.PtrKind || t.Kind == ir.RefKind)
}

func (f *fn) isCell(name string) bool {
	isCell := func(l *ir.Local) bool { return l.Name == name && l.Cell }
	return slices.ContainsFunc(f.out.Captures, isCell) || slices.ContainsFunc(f.out.Locals, isCell)
}

func (f *fn) isResult(name string) bool {
	return slices.ContainsFunc(f.scope.results, func(v *variable) bool { return v != nil && v.name == name })
}

// view returns a program with everything that has been declared so far. It is needed to find the types of expressions.
func (f *fn) view() *ir.Program {
	p := &f.viewed
	p.ID, p.Entities, p.Vars, p.Externs, p.Funcs = f.prog.ID, f.prog.Entities, f.prog.Vars, f.prog.Externs, f.prog.Funcs
	for _, d := range f.compiler.names.order[len(p.Types):] {
		p.Types = append(p.Types, d.def)
	}
	return p
}

func (f *fn) exprType(x ir.Expr) *ir.Type {
	t, err := ir.NewScope(f.view(), f.out).TypeOf(x)
	if err != nil {
		internal("type of an operand: %v", err)
	}
	return t
}

// touched reports whether an earlier store may have changed something that the expression x reads. assigned has the
// variables that were assigned. If memory is set, all memory may have changed; this includes the variables for which cell
// returns true. Conversions count as reads of memory, since string(b) reads the elements of b.
func touched(x ir.Expr, assigned map[string]bool, memory bool, cell func(string) bool) bool {
	hit := false
	ir.WalkExpr(x, func(e ir.Expr) bool {
		switch e := e.(type) {
		case *ir.Name:
			hit = hit || assigned[e.Name] || memory && cell(e.Name)
		case *ir.Lit, *ir.Nil, *ir.Zero, *ir.FuncVal, *ir.Unary, *ir.Box, *ir.Request:
		case *ir.Binary:
			hit = hit || memory && ir.IsComparison(e.Op)
		default:
			hit = hit || memory
		}
		return !hit
	})
	return hit
}
