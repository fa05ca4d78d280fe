// This file lists the steps of functions, their operands, and the variables that they read and assign.

package ir

import (
	"iter"
	"reflect"
	"slices"
)

// A Step is an instruction or a terminator.
type Step any

// Steps returns the instructions of b and its terminator.
func (b *Block) Steps() []Step {
	steps := make([]Step, 0, len(b.Do)+1)
	for _, i := range b.Do {
		steps = append(steps, i)
	}
	return append(steps, b.End)
}

// Steps returns an iterator over all instructions and terminators of f.
func (f *Func) Steps() iter.Seq[Step] {
	return func(yield func(Step) bool) {
		for _, b := range f.Blocks {
			for _, s := range b.Do {
				if !yield(s) {
					return
				}
			}
			if !yield(b.End) {
				return
			}
		}
	}
}

// SubExprs returns the direct operands of an expression.
func SubExprs(e Expr) []Expr {
	switch e := e.(type) {
	case *Name, *Lit:
		return nil
	case *Unary:
		return []Expr{e.X}
	case *Binary:
		return []Expr{e.X, e.Y}
	case *Field:
		return []Expr{e.X}
	case *Index:
		return []Expr{e.X, e.I}
	case *StructLit:
		var list []Expr
		for _, f := range e.Fields {
			list = append(list, f.To)
		}
		return list
	}
	return Operands(e)
}

// Operands returns the expressions in the fields of a step, in the order of the text, including those that are assigned. It
// does the same for the kinds of expressions whose text is defined by struct tags.
func Operands(node any) (list []Expr) {
	v := reflect.ValueOf(node)
	if node == nil || v.IsNil() {
		return nil
	}
	switch s := node.(type) { // the most frequent steps, without reflection
	case *Jump:
		return nil
	case *Set:
		if s.Place != nil && s.To != nil {
			return []Expr{s.Place, s.To}
		}
	case *Call:
		if s.On == nil {
			return append(list, s.Args...)
		}
	}
	v = v.Elem()
	for _, f := range shapes[v.Type()].fields {
		switch x := v.Field(f.index); f.typ {
		case reflect.TypeFor[Expr]():
			if !x.IsNil() {
				list = append(list, x.Interface().(Expr))
			}
		case reflect.TypeFor[[]Expr]():
			list = append(list, x.Interface().([]Expr)...)
		}
	}
	return list
}

// WalkExpr calls visit for an expression and then, if that returns true, for its operands recursively.
func WalkExpr(e Expr, visit func(Expr) bool) {
	if e == nil || !visit(e) {
		return
	}
	for _, sub := range SubExprs(e) {
		WalkExpr(sub, visit)
	}
}

// WalkExprs calls visit for every expression of a function and all their operands, including those that are assigned.
func WalkExprs(f *Func, visit func(Expr)) {
	all := func(e Expr) bool { visit(e); return true }
	for s := range f.Steps() {
		for _, e := range Operands(s) {
			WalkExpr(e, all)
		}
	}
}

// Targets returns the locals that the field Into of a step names, including "_". Set and NewCell assign variables too, but
// have no field Into. A terminator assigns its targets before it continues with Then.
func Targets(s Step) []string {
	v, into := stepField(s, "into")
	if into == nil {
		return nil
	}
	switch names := v.Interface().(type) {
	case []string:
		return names
	case string:
		if names != "" || !into.opt {
			return []string{names}
		}
	}
	return nil
}

// Locals calls visit for each mention of a local in a node or a list of nodes, in the order of the text. result is set if the
// node stores a result there. visit may change the name.
func Locals(node any, visit func(name *string, result bool)) {
	eachName(reflect.ValueOf(node), func(f *fieldShape, name *string) {
		if f.local {
			visit(name, f.name == "into")
		}
	})
}

// Successors returns the blocks that a terminator may continue with, in the order of the text, without the target of the
// block's unwind edge. An instruction has none.
func Successors(s Step) []string {
	switch t := s.(type) {
	case *Jump:
		return []string{t.To}
	case *If:
		return []string{t.Then, t.Else}
	case *Switch:
		var list []string
		for _, c := range t.Cases {
			list = append(list, c.To)
		}
		return append(list, t.Default)
	case *Invoke, *Create, *Destroy, *Exists:
		then, _ := stepField(s, "then")
		return []string{then.String()}
	case *Return, *Panic, *Repanic, *Unreachable: // none
	}
	return nil
}

// Exits returns the blocks that may follow b: the successors of its terminator, and the target of its unwind edge.
func (b *Block) Exits() []string {
	list := Successors(b.End)
	if b.Unwind != nil {
		list = append(list, b.Unwind.To)
	}
	return list
}

// IsSplit reports whether s is a terminator that reaches another entity.
func IsSplit(s Step) bool {
	switch s.(type) {
	case *Invoke, *Create, *Destroy, *Exists:
		return true
	}
	return false
}

// Uses returns the variables whose old value or storage a step needs:
//
//   - the variables in its expressions; for x.f = 1 this includes x, because the other fields of x stay the same
//   - the cells that it assigns or captures, because they keep their storage
func (s *Scope) Uses(step Step) []string {
	var names []string
	switch i := step.(type) {
	case *Set:
		if n, ok := i.Place.(*Name); ok {
			return s.namesIn(s.only(true, n.Name), i.To)
		}
	case *Closure:
		names = append(names, i.Cells...)
	case *Recover:
		names = append(names, i.Slot)
	case *HandPanic:
		names = append(names, i.Slot)
	case *Repanic:
		names = append(names, i.Slot)
	}
	return s.namesIn(append(names, s.only(true, Targets(step)...)...), Operands(step)...)
}

// Defs returns the variables that get a completely new value, so that their old one is no longer needed. For cells, only
// NewCell counts: any other assignment needs the storage that the cell already has. A terminator does not assign them if it
// panics.
func (s *Scope) Defs(step Step) []string {
	switch i := step.(type) {
	case *Set:
		if n, ok := i.Place.(*Name); ok {
			return s.only(false, n.Name)
		}
	case *NewCell:
		return []string{i.Local}
	}
	return s.only(false, Targets(step)...)
}

// namesIn returns the given names, followed by the names of all locals that occur in exprs.
func (s *Scope) namesIn(names []string, exprs ...Expr) []string {
	for _, e := range exprs {
		WalkExpr(e, func(e Expr) bool {
			switch e := e.(type) {
			case *Name:
				if s.locals[e.Name] != nil {
					names = append(names, e.Name)
				}
			case *Panicking:
				names = append(names, e.Slot)
			}
			return true
		})
	}
	return names
}

// only returns those of the given names that belong to cells or, if cells is not set, to other variables.
func (s *Scope) only(cells bool, names ...string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(n string) bool { return s.locals[n] == nil || s.locals[n].Cell != cells })
}
