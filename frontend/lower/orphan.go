// This file makes sfc.Delete orphan the timers that the deleted entity both stores in its state and
// owns. The file orphan.go of package concurrent explains what an orphaned timer is.

package lower

import (
	"go/types"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/frontend/source"
	"github.com/stateful-entities/sfc/ir"
)

// A candidate is a field of a timer's action that may hold the entity that owns the timer. Its
// value is an expression in a method of the action, whose receiver is named a.
type candidate struct {
	value       operand
	entity      string // the entity type
	inInterface bool
}

// ownerCandidates returns the candidates for the owner of a timer, in order of precedence. The
// first candidate that holds an entity is the owner, as in [ir.Owners].
func (f *fn) ownerCandidates(action *ir.TypeDef, start *ir.Start) (list []candidate) {
	fields := action.Struct
	isSelf := func(x ir.Expr) bool { n, ok := x.(*ir.Name); return ok && n.Name == f.out.Self }
	if self := slices.IndexFunc(start.Args, isSelf); start.On == nil && self >= 0 {
		fields = fields[self:]
	}
	for _, field := range fields {
		stored := func() ir.Expr { return &ir.Field{X: &ir.Name{Name: "a"}, Name: field.Name} }
		value, t := stored, field.Type
		if t.Kind == ir.PtrKind { // a variable that a function literal captures
			value = func() ir.Expr { return &ir.Deref{X: stored()} }
			t = t.Elem
		}
		if t.Kind == ir.RefKind {
			return append(list, candidate{value, t.Name, false})
		}
		for _, e := range f.entitiesBehind(t) {
			list = append(list, candidate{value, e.Name, true})
		}
	}
	return list
}

// entitiesBehind returns the entity types that may implement t, if t is an interface with methods.
func (f *fn) entitiesBehind(t *ir.Type) []*source.Entity {
	face := f.view().Type(t.Name)
	if face == nil || len(face.Iface) == 0 {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(f.SortedEntities()), func(e *source.Entity) bool {
		methods := types.NewMethodSet(types.NewPointer(e.Obj.Type()))
		return slices.ContainsFunc(face.Iface, func(m *ir.Sig) bool {
			return methods.Lookup(e.Obj.Pkg(), m.Name[strings.LastIndexByte(m.Name, '.')+1:]) == nil
		})
	})
}

// declareOwner adds to a timer's action the methods that identify the owner of the timer; see
// package concurrent.
func (f *fn) declareOwner(action *ir.TypeDef, start *ir.Start) {
	candidates := f.ownerCandidates(action, start)
	if len(candidates) == 0 {
		return
	}
	for _, x := range candidates {
		f.timerOwners = append(f.timerOwners, x.entity)
	}
	if last := candidates[len(candidates)-1]; !last.inInterface {
		m := f.actionMethod(action, "owner", ir.RefType(last.entity))
		m.end(&ir.Return{Values: []ir.Expr{last.value()}})
	}
	if candidates[0].inInterface {
		m := f.actionMethod(action, "boxedOwner", ir.Basic(ir.Any))
		m.returnForOwner(candidates, func(x candidate, _ ir.Expr) ir.Expr {
			if !x.inInterface {
				return &ir.Nil{Type: ir.Basic(ir.Any)}
			}
			return &ir.Convert{X: x.value(), To: ir.Basic(ir.Any)}
		})
	}
	m := f.actionMethod(action, "ownerExists", ir.Basic(ir.Bool))
	m.returnForOwner(candidates, func(_ candidate, owner ir.Expr) ir.Expr {
		exists := m.temp(ir.Basic(ir.Bool))
		m.split(func(then string) ir.Term { return &ir.Exists{On: owner, Into: exists, Then: then} })
		return &ir.Name{Name: exists}
	})
}

// actionMethod declares a method of an action, and returns the fn that emits its body. The receiver
// is named a.
func (f *fn) actionMethod(action *ir.TypeDef, name string, result *ir.Type) *fn {
	out := &ir.Func{
		Name: action.Name + "." + name, File: f.out.File, At: f.at,
		Params:  []*ir.Local{{Name: "a", Type: ir.NamedType(action.Name)}},
		Results: []*ir.Local{{Name: "_", Type: result}},
	}
	f.add(out)
	action.Methods = append(action.Methods, &ir.Method{Name: "sfc." + name, Func: out.Name})
	m := newFn(f.compiler, f.Main, out)
	m.start(m.newBlock())
	return m
}

// returnForOwner emits code that finds the first candidate that holds an entity, and returns the
// expression that result builds for that candidate. If no candidate holds an entity, the code
// returns the zero value.
func (f *fn) returnForOwner(candidates []candidate, result func(x candidate, owner ir.Expr) ir.Expr) {
	give := func(value ir.Expr) { f.end(&ir.Return{Values: []ir.Expr{value}}) }
	for _, x := range candidates {
		if !x.inInterface {
			give(result(x, x.value()))
			return
		}
		owner, ok := f.temp(ir.RefType(x.entity)), f.temp(ir.Basic(ir.Bool))
		boxed := &ir.Convert{X: x.value(), To: ir.Basic(ir.Any)}
		f.do(&ir.Assert{X: boxed, Type: ir.RefType(x.entity), Into: []string{owner, ok}})
		f.when(&ir.Name{Name: ok}, func() { give(result(x, &ir.Name{Name: owner})) })
	}
	give(&ir.Zero{Type: f.out.Results[0].Type})
}

// orphanTimers rewrites each deletion of an entity so that it also orphans the entity's timers. It
// only does so for the entity types that own timers and whose states can hold timers.
func (c *compiler) orphanTimers() {
	if len(c.timerOwners) == 0 {
		return
	}
	p := newFn(c, c.Main, &ir.Func{}).view()
	boxed := boxedTypes(p)
	for _, e := range c.SortedEntities() {
		search := &timerSearch{program: p, owner: e, boxed: boxed}
		if !slices.Contains(c.timerOwners, e.Name) || !search.holdsTimers(ir.NamedType(e.Name)) {
			continue
		}
		for _, f := range p.Funcs {
			for _, b := range f.Blocks {
				if deletes(p, f, b, e) {
					deleteThrough(c.deleter(search), f, b, e)
					c.nodes[b.Do[len(b.Do)-1]] = c.nodes[f.Blocks[len(f.Blocks)-1].End]
				}
			}
		}
	}
	c.drain()
}

// deletes reports whether the block b of f ends with the deletion of an entity of the type e.
func deletes(p *ir.Program, f *ir.Func, b *ir.Block, e *source.Entity) bool {
	destroy, ok := b.End.(*ir.Destroy)
	if !ok {
		return false
	}
	t, err := ir.NewScope(p, f).TypeOf(destroy.On)
	return err == nil && ir.Underlying(p, t).Equal(ir.RefType(e.Name))
}

// deleteThrough changes the deletion at the end of the block b of f to
//
//	if !deleter(x) {
//		sfc.Delete(x) // x is missing, so this fails at the position in the user's source
//	}
func deleteThrough(deleter string, f *ir.Func, b *ir.Block, e *source.Entity) {
	destroy := b.End.(*ir.Destroy)
	deleted := &ir.Local{Name: "sfcDeleted_" + b.Name, Type: ir.Basic(ir.Bool), Temp: true}
	entity := &ir.Local{Name: "sfcEntity_" + b.Name, Type: ir.RefType(e.Name), Temp: true}
	missing := &ir.Block{Name: b.Name + "_missing", End: destroy}
	if b.Unwind != nil {
		missing.Unwind = new(*b.Unwind)
	}
	f.Locals, f.Blocks = append(f.Locals, entity, deleted), append(f.Blocks, missing)
	x := nameOf(entity.Name)
	b.Do = append(b.Do,
		&ir.Set{Place: x(), To: destroy.On, At: destroy.At},
		&ir.Call{Func: deleter, Args: []ir.Expr{x()}, Into: []string{deleted.Name}, At: destroy.At})
	destroy.On = x()
	b.End = &ir.If{Cond: &ir.Name{Name: deleted.Name}, Then: destroy.Then, Else: missing.Name, At: destroy.At}
}

// deleter returns the name of a function that orphans the timers of an entity and deletes the
// entity, in one transaction. The function reports whether the entity existed.
func (c *compiler) deleter(s *timerSearch) string {
	e := s.owner
	name := "sfc.delete_" + e.Name
	if c.funcs[name] != nil {
		return name
	}
	begin := func(out *ir.Func, result *ir.Type) *fn {
		out.Results = []*ir.Local{{Name: "_", Type: result}}
		c.add(out)
		f := newFn(c, c.Main, out)
		f.start(f.newBlock())
		return f
	}
	idList := ir.ListType(ir.Basic(ir.String))
	s.fn = begin(&ir.Func{Name: e.Name + ".sfcTimers", Entity: e.Name, Self: "e"}, idList)
	s.searchState(idList)

	f := begin(&ir.Func{Name: name, Params: []*ir.Local{{Name: "e", Type: ir.RefType(e.Name)}}}, ir.Basic(ir.Bool))
	entity, exists, ids := nameOf("e"), f.temp(ir.Basic(ir.Bool)), f.temp(idList)
	f.split(func(then string) ir.Term { return &ir.Exists{On: entity(), Into: exists, Then: then} })
	f.when(&ir.Name{Name: exists}, func() {
		f.split(func(then string) ir.Term {
			return &ir.Invoke{Method: s.out.Name, On: entity(), Into: []string{ids}, Then: then}
		})
		f.callConcurrent("orphan", nil, &ir.Name{Name: ids})
		f.split(func(then string) ir.Term { return &ir.Destroy{On: entity(), Then: then} })
	})
	f.end(&ir.Return{Values: []ir.Expr{&ir.Name{Name: exists}}})
	return name
}

// boxedTypes returns the types that p converts to interfaces, and that may hold timers. If at least
// one such type contains a timer directly, the types that contain interfaces count too, because
// those interfaces may hold that type.
func boxedTypes(p *ir.Program) []*ir.Type {
	if boxedWith(p, isTimer) == nil {
		return nil
	}
	return boxedWith(p, func(t *ir.Type) bool { return isTimer(t) || ir.IsInterface(p, t) })
}

// boxedWith returns the types that p converts to interfaces, and that have a part that satisfies
// the predicate is.
func boxedWith(p *ir.Program, is func(*ir.Type) bool) (list []*ir.Type) {
	for _, f := range p.Funcs {
		scope := ir.NewScope(p, f)
		ir.WalkExprs(f, func(x ir.Expr) {
			box, ok := x.(*ir.Box)
			if !ok {
				return
			}
			t, err := scope.TypeOf(box.X)
			if err == nil && ir.FindType(p, t, true, is) != nil && !slices.ContainsFunc(list, t.Equal) {
				list = append(list, t)
			}
		})
	}
	return list
}

func isTimer(t *ir.Type) bool { return t.Kind == ir.PtrKind && t.Elem.Name == "sfc.Timer" }

// A timerSearch emits the method that returns the ids of the timers that an entity both stores in
// its state and owns.
type timerSearch struct {
	*fn
	program *ir.Program
	owner   *source.Entity
	boxed   []*ir.Type        // the types with timers that interfaces may hold
	ids     string            // the variable with the result
	queues  map[string]string // by recursive type: the variable with the values left to search
}

// partsOf returns the types that a value of type t directly holds or points to.
func (s *timerSearch) partsOf(t *ir.Type) (parts []*ir.Type) {
	u := ir.Underlying(s.program, t)
	switch {
	case u == nil, strings.HasPrefix(t.Name, "sfc."), u.Kind == ir.RefKind:
	case t.Kind == ir.Any:
		return s.boxed
	case ir.IsInterface(s.program, t): // so that all interfaces share one search
		return []*ir.Type{ir.Basic(ir.Any)}
	case u.Kind == ir.MapKind:
		return []*ir.Type{u.Key, u.Elem}
	case u.Elem != nil:
		return []*ir.Type{u.Elem}
	default:
		fields, _ := ir.Fields(s.program, t)
		for _, field := range fields {
			parts = append(parts, field.Type)
		}
	}
	return parts
}

// leadsTo reports whether a type that satisfies the predicate is can be reached from a value of
// type t.
func (s *timerSearch) leadsTo(t *ir.Type, is func(*ir.Type) bool) bool {
	seen := map[*ir.Type]bool{}
	var visit func(*ir.Type) bool
	visit = func(part *ir.Type) bool {
		if seen[part] {
			return false
		}
		seen[part] = true
		return is(part) || slices.ContainsFunc(s.partsOf(part), visit)
	}
	return slices.ContainsFunc(s.partsOf(t), visit)
}

func (s *timerSearch) holdsTimers(t *ir.Type) bool { return s.leadsTo(t, isTimer) }

func (s *timerSearch) searchState(idList *ir.Type) {
	s.ids, s.queues = s.saved(&ir.Nil{Type: idList}, idList), map[string]string{}
	s.goOn(s.newBlock()) // searchParts creates its sets of visited pointers in the first block
	s.searchParts(nameOf("e"), ir.NamedType(s.owner.Name))
	s.end(&ir.Return{Values: []ir.Expr{&ir.Name{Name: s.ids}}})
}

// maxNested limits how many nested interface values are searched inside one interface value. The
// limit is needed because a map or list may contain itself through an interface, and the IR cannot
// compare maps or lists to detect the cycle.
const maxNested = 10_000

// search emits code that searches the value x of type t for timers. For a recursive type, the code
// loops over a queue of values.
func (s *timerSearch) search(x operand, t *ir.Type) {
	switch queue := s.queues[t.String()]; {
	case isTimer(t):
		longer := s.callConcurrent("appendOwned", []types.Type{s.owner.Obj.Type()}, &ir.Name{Name: s.ids}, x(), &ir.Name{Name: "e"})
		s.give(s.ids, &ir.Name{Name: longer[0]})
	case !s.holdsTimers(t):
	case queue != "" && t.Kind == ir.Any:
		hasRoom := &ir.Binary{Op: "lt", X: &ir.Len{X: &ir.Name{Name: queue}}, Y: integer(maxNested)}
		s.when(hasRoom, func() { s.do(&ir.Append{List: &ir.Name{Name: queue}, Elems: []ir.Expr{x()}, Into: queue}) })
	case queue != "":
		s.do(&ir.Append{List: &ir.Name{Name: queue}, Elems: []ir.Expr{x()}, Into: queue})
	case s.leadsTo(t, t.Equal):
		queue = s.temp(ir.ListType(t))
		s.do(&ir.List{Type: ir.ListType(t), Elems: []ir.Expr{x()}, Into: queue})
		s.queues[t.String()] = queue
		s.eachElement(nameOf(queue), func(next operand) { s.searchParts(next, t) })
		delete(s.queues, t.String())
	default:
		s.searchParts(x, t)
	}
}

// searchParts emits code that searches the values that x, of type t, holds or points to.
func (s *timerSearch) searchParts(x operand, t *ir.Type) {
	u, boolean := ir.Underlying(s.program, t), ir.Basic(ir.Bool)
	searchElement := func(element operand) { s.search(element, u.Elem) }
	switch {
	case ir.IsInterface(s.program, t) && t.Kind != ir.Any:
		s.search(func() ir.Expr { return &ir.Convert{X: x(), To: ir.Basic(ir.Any)} }, ir.Basic(ir.Any))
	case t.Kind == ir.Any:
		for _, dynamic := range s.boxed {
			if !isTimer(dynamic) && !s.holdsTimers(dynamic) {
				continue
			}
			value, ok := s.temp(dynamic), s.temp(boolean)
			s.do(&ir.Assert{X: &ir.Convert{X: x(), To: ir.Basic(ir.Any)}, Type: dynamic, Into: []string{value, ok}})
			s.when(&ir.Name{Name: ok}, func() { s.search(nameOf(value), dynamic) })
		}
	case u.Kind == ir.PtrKind:
		s.when(&ir.Unary{Op: "not", X: &ir.IsNil{X: x()}}, func() {
			s.once(x, t, func() { searchElement(func() ir.Expr { return &ir.Deref{X: x()} }) })
		})
	case u.Kind == ir.MapKind:
		keys, values := s.temp(ir.ListType(u.Key)), s.temp(ir.ListType(u.Elem))
		s.do(&ir.Keys{Map: x(), Into: []string{keys, values}})
		s.eachElement(nameOf(keys), func(key operand) { s.search(key, u.Key) })
		s.eachElement(nameOf(values), searchElement)
	case u.Elem != nil:
		s.eachElement(x, searchElement)
	default:
		fields, _ := ir.Fields(s.program, t)
		for _, field := range fields {
			s.search(func() ir.Expr { return &ir.Field{X: x(), Name: field.Name} }, field.Type)
		}
	}
}

// once calls emit to emit the code for the pointer x of type t. If x may be part of a cycle, once
// guards that code so that it runs only once for each pointer.
func (s *timerSearch) once(x operand, t *ir.Type, emit func()) {
	if !s.leadsTo(t, t.Equal) {
		emit()
		return
	}
	set, first := ir.MapType(t, ir.Basic(ir.Bool)), s.out.Blocks[0]
	seen := s.temp(set)
	first.Do = append(first.Do, &ir.MakeMap{Type: set, Into: seen})
	s.when(&ir.Unary{Op: "not", X: &ir.Index{X: &ir.Name{Name: seen}, I: x()}}, func() {
		s.do(&ir.MapSet{Map: &ir.Name{Name: seen}, Key: x(), To: &ir.Lit{Type: set.Elem, Value: true}})
		emit()
	})
}

// eachElement emits a loop over an array or a list. The list may grow while the loop runs.
func (s *timerSearch) eachElement(list operand, emit func(element operand)) {
	i, head := s.saved(integer(0), ir.Basic(ir.Int)), s.newBlock()
	s.goOn(head)
	s.when(&ir.Binary{Op: "lt", X: &ir.Name{Name: i}, Y: &ir.Len{X: list()}}, func() {
		emit(func() ir.Expr { return &ir.Index{X: list(), I: &ir.Name{Name: i}} })
		s.give(i, &ir.Binary{Op: "add", X: &ir.Name{Name: i}, Y: integer(1)})
		s.jump(head)
	})
}
