// This file generates the use of lists and maps that may be in pages; see runner/pages.go.

package codegen

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/ir"
)

// findPaged finds the fields of entities whose values may be in pages, and chooses the names of the fields beside them. These are lists and maps
// whose elements are plain data, unless the program takes the address of the field.
func (g *gen) findPaged() {
	pointedTo := map[string]bool{}
	for _, fn := range g.order {
		ir.WalkExprs(fn.f, func(e ir.Expr) {
			if a, ok := e.(*ir.Addr); ok {
				if f, ok := a.X.(*ir.Field); ok {
					pointedTo[g.holder(fn, f)+"."+f.Name] = true
				}
			}
		})
	}
	for _, e := range g.p.Entities {
		d, taken := g.p.Type(e.Name), map[string]bool{}
		for _, fd := range d.Struct {
			taken[fd.Name] = true
		}
		for _, fd := range d.Struct {
			if fd.Name == "_" || fd.Embedded || pointedTo[e.Name+"."+fd.Name] || !g.canPage(g.pagedValue(fd.Type)) {
				continue
			}
			name := fd.Name + "_"
			for taken[name] {
				name += "_"
			}
			taken[name] = true
			g.paged[e.Name+"."+fd.Name] = name
		}
	}
}

// pagedValue returns the type of the value that may be stored in pages, for a field of type t. That
// is normally t itself. In a strict program, a list is a pointer to a slice and is never nil, so
// for such a field the result is the slice type.
func (g *gen) pagedValue(t *ir.Type) *ir.Type {
	if g.p.Strict && t.Kind == ir.PtrKind && t.Elem.Kind == ir.ListKind && t.Elem.Elem.Kind != ir.U8 {
		return t.Elem
	}
	return t
}

// canPage reports whether the elements of a list or map may be in pages.
func (g *gen) canPage(t *ir.Type) bool {
	switch u := g.underlying(t); u.Kind {
	case ir.ListKind:
		return u.Elem.Kind != ir.U8 && g.isPlainData(u.Elem)
	case ir.MapKind:
		return g.canBePageKey(u.Key) && g.isPlainData(u.Elem)
	}
	return false
}

// isPlainData reports whether values of type t lead to no interfaces, func values, values of the library or states. They may have pointers, lists and maps:
// the runner checks that these share no memory.
func (g *gen) isPlainData(t *ir.Type) bool {
	return ir.FindType(g.p, t, true, func(t *ir.Type) bool {
		return t.Kind == ir.FuncKind || t.Kind == ir.Host || ir.IsInterface(g.p, t) || t.Kind == ir.NamedKind && g.p.Entity(t.Name) != nil
	}) == nil
}

// canBePageKey reports whether maps with keys of type t may be in pages.
func (g *gen) canBePageKey(t *ir.Type) bool {
	k := g.underlying(t).Kind
	return k == ir.String || k == ir.RefKind || k == ir.Bool || isInteger(k)
}

// pagedType returns the type of the field beside a field that may be in pages.
func (g *gen) pagedType(f *file, t *ir.Type) string {
	u := g.underlying(g.pagedValue(t))
	if u.Kind == ir.MapKind {
		return fmt.Sprintf("*%s.Table[%s, %s]", g.use(f, runnerPath), g.goType(f, u.Key), g.goType(f, u.Elem))
	}
	return fmt.Sprintf("*%s.List[%s]", g.use(f, runnerPath), g.goType(f, u.Elem))
}

// pagedCodec returns the statements that write and read the field fd of the entity type d, given those for a field that is never in pages. An earlier
// version of the program may have stored the field in pages even if this one does not, for example because the elements have got pointers.
func (g *gen) pagedCodec(f *file, d *ir.TypeDef, fd *ir.FieldDef, enc, dec string) (string, string) {
	if g.p.Entity(d.Name) == nil {
		return enc, dec
	}
	value := g.pagedValue(fd.Type)
	u, name, key := g.underlying(value), "Paged", ""
	switch {
	case value != fd.Type:
		name = "PagedPointer"
	case u.Kind == ir.MapKind && g.canBePageKey(u.Key):
		name, key = "PagedMap", ", "+g.encFunc(u.Key, true)
	case u.Kind != ir.ListKind || u.Elem.Kind == ir.U8:
		return enc, dec
	}
	g.use(f, runnerPath)
	beside := g.paged[d.Name+"."+fd.Name]
	if beside == "" {
		return enc, fmt.Sprintf("v.%s = runner.DecUn%s(d, %s%s)", fd.Name, strings.ToLower(name[:1])+name[1:], g.decFunc(value, true), key)
	}
	return fmt.Sprintf("runner.Enc%s(e, %q, &v.%s, &v.%s, %s%s)", name, fd.Name, fd.Name, beside, g.encFunc(value, true), key),
		fmt.Sprintf("runner.Dec%s(d, &v.%s, &v.%s, %s%s)", name, fd.Name, beside, g.decFunc(value, true), key)
}

// holder returns the name of the type that has the field f if f is reached through the receiver or a pointer, as all fields of entities are. Otherwise it
// returns "".
func (g *gen) holder(fn *fun, f *ir.Field) string {
	if fn.scope.IsSelf(f.X) {
		return fn.f.Entity
	}
	if t := g.typeOf(fn, f.X); t.Kind == ir.PtrKind {
		return t.Elem.Name
	}
	return ""
}

// pagedField returns two Go expressions: all for a list or map that may be stored in pages, and
// beside for the generated field that holds its pages. e must be a field, or the list that a field
// points to. For all other expressions, pagedField returns false.
func (w *body) pagedField(e ir.Expr) (all, beside string, ok bool) {
	if deref, isDeref := e.(*ir.Deref); isDeref {
		pointer, beside, ok := w.withPages(deref.X)
		return "(*" + pointer + ")", beside, ok
	}
	all, beside, ok = w.withPages(e)
	return all, beside, ok && w.typeOf(w.fn, e).Kind != ir.PtrKind
}

// withPages returns two Go expressions if e is a field that has a generated companion field for its
// pages: the field itself, and the companion. For all other expressions, it returns false.
func (w *body) withPages(e ir.Expr) (field, beside string, ok bool) {
	f, isField := e.(*ir.Field)
	if !isField {
		return "", "", false
	}
	name := w.paged[w.holder(w.fn, f)+"."+f.Name]
	if name == "" {
		return "", "", false
	}
	base := w.base(f.X) + "."
	return base + f.Name, base + name, true
}

// whole returns the text of a field that may be in pages, for uses that need all of it.
func (w *body) whole(e *ir.Field) (code, bool) {
	all, beside, ok := w.withPages(e)
	if !ok {
		return code{}, false
	}
	name := "Whole"
	switch w.underlying(w.typeOf(w.fn, e)).Kind {
	case ir.PtrKind:
		return operand(fmt.Sprintf("%s(%s, &%s)", w.runner(name), all, beside)), true
	case ir.MapKind:
		name = "WholeMap"
	}
	return operand(fmt.Sprintf("(*%s(&%s, &%s))", w.runner(name), all, beside)), true
}

// pagedItem returns the text of an element of a list or map that may be in pages. It returns false if the text needs the whole value. Go evaluates calls
// of functions before other operations. So if the step has other operations that may panic, the call for the element of a list would change which
// of them panics.
func (w *body) pagedItem(e *ir.Index) (code, bool) {
	all, beside, ok := w.pagedField(e.X)
	switch {
	case !ok:
	case w.underlying(w.typeOf(w.fn, e.X)).Kind == ir.MapKind:
		return operand(fmt.Sprintf("%s(%s, %s, %s)", w.runner("MapGet"), all, beside, w.mapKey(e.I))), true
	case (w.onlyItems || w.oneItem) && w.typeOf(w.fn, e.I).Kind == ir.Int:
		name := "Item"
		if w.changing {
			name = "Slot"
		}
		return code{s: fmt.Sprintf("*%s(%s, %s, %s)", w.runner(name), all, beside, w.expr(e.I)), prec: unaryPrec}, true
	}
	return code{}, false
}

// part returns the text of a part of a list that may be in pages, which is then a copy. It returns false if the program could notice the copy, by a write to the
// list or to the part, or by another value that shares memory with the part.
func (w *body) part(e *ir.Slice) (code, bool) {
	all, beside, ok := w.pagedField(e.X)
	if !ok || !w.onlyItems || !w.canCopyParts(e) {
		return code{}, false
	}
	low, high, _ := w.bounds(e, all, beside)
	return operand(fmt.Sprintf("%s(%s, %s, %s, %s)", w.runner("Part"), all, beside, low, high)), true
}

// canCopyParts reports whether the result of e may be a copy. This is so if nothing is written until the function has returned, its results are copied
// because only requests and other entities call it, and e is the only use of the whole list, and runs only once. And the function must neither ask for
// addresses or what is behind the part, nor let another function do so.
func (w *body) canCopyParts(e *ir.Slice) bool {
	if _, _, ok := w.bounds(e, "", ""); !ok || w.fn.called || w.fn.value || w.fn.closure || w.fn.suspends() || w.fn.facts.Effects == ir.Writes || w.givesLists() {
		return false
	}
	uses, seen := 0, false
	ir.WalkExprs(w.fn.f, func(x ir.Expr) {
		switch x := x.(type) {
		case *ir.Field:
			if reflect.DeepEqual(x, e.X) {
				uses++
			}
		case *ir.Index:
			if reflect.DeepEqual(x.X, e.X) {
				uses--
			}
		case *ir.Len:
			if reflect.DeepEqual(x.X, e.X) {
				uses--
			}
		case *ir.Slice:
			seen = seen || x != e && w.underlying(w.typeOf(w.fn, x)).Kind == ir.ListKind
		case *ir.Addr, *ir.Cap:
			seen = true
		}
	})
	return uses == 1 && !seen && !w.reachable(w.block.Exits()...)[w.block.Name]
}

// givesLists reports whether the function passes values that may contain lists to other functions of the program.
func (w *body) givesLists() bool {
	for step := range w.fn.f.Steps() {
		switch step.(type) {
		case *ir.Call, *ir.CallFunc, *ir.CallInterface:
			for _, x := range ir.Operands(step) {
				if k := w.underlying(w.typeOf(w.fn, x)).Kind; k < ir.Bool || k > ir.String {
					return true
				}
			}
		}
	}
	return false
}

// bounds returns the texts of the bounds of a slice of a list that may be in pages. It returns false if they are not of type int, or there are three.
func (w *body) bounds(e *ir.Slice, all, beside string) (low, high string, ok bool) {
	low, high = "0", fmt.Sprintf("%s(%s, %s)", w.runner("ListLen"), all, beside)
	for _, b := range []struct {
		e  ir.Expr
		to *string
	}{{e.Lo, &low}, {e.Hi, &high}} {
		if b.e == nil {
			continue
		}
		if w.typeOf(w.fn, b.e).Kind != ir.Int {
			return "", "", false
		}
		*b.to = w.expr(b.e)
	}
	return low, high, e.Max == nil
}

// panicsOnlyAtItems reports whether no operation of a step can panic, except those that take an element or a part of a list that may be in pages. It
// returns false if there are two of these and the Go compiler does not evaluate them in the order of the text.
func (w *body) panicsOnlyAtItems(step ir.Step) bool {
	if len(w.paged) == 0 {
		return true // nobody asks
	}
	items, others, reordered := w.panics(ir.Operands(step)...)
	_, sets := step.(*ir.MapSet)
	return others == 0 && (items < 2 || !reordered && !sets)
}

// panicsOnlyBehindItem reports whether a step uses only one element of a list in pages, and all its other operations that may panic select from
// that element, as in r.list[i].Tags[j]. They then come after it in any order of evaluation. The element must have pointers: then its page counts as
// changed however it is reached.
func (w *body) panicsOnlyBehindItem(step ir.Step) bool {
	if w.onlyItems {
		return false // nobody asks
	}
	var item *ir.Index
	var behind func(e ir.Expr) bool // whether e is the element, or selects from it
	var safe func(e ir.Expr) bool
	behind = func(e ir.Expr) bool {
		switch e := e.(type) {
		case *ir.Field:
			return behind(e.X)
		case *ir.Deref:
			return behind(e.X)
		case *ir.Index:
			if _, _, paged := w.pagedField(e.X); !paged || w.canPanic(e.I) {
				return !w.canPanic(e.I) && behind(e.X)
			}
			if item == nil {
				item = e
			}
			list := w.underlying(w.typeOf(w.fn, e.X))
			return list.Kind == ir.ListKind && ir.HasPointers(w.p, list.Elem) && reflect.DeepEqual(e, item)
		}
		return false
	}
	safe = func(e ir.Expr) bool {
		if !w.canPanic(e) || behind(e) {
			return true
		}
		items, others, _ := w.panics(e)
		i, o, _ := w.panics(ir.SubExprs(e)...)
		return i == items && o == others && !slices.ContainsFunc(ir.SubExprs(e), func(x ir.Expr) bool { return !safe(x) })
	}
	return !slices.ContainsFunc(ir.Operands(step), func(x ir.Expr) bool { return !safe(x) })
}

// panics counts the operations of expressions that may panic: those that take an element or a part of a list that may be in pages, and others. It also reports whether
// there is an operation that the Go compiler moves before those to its left. These are the length of an element, and the element of a map.
func (w *body) panics(list ...ir.Expr) (items, others int, reordered bool) {
	for _, e := range list {
		i, o, r := w.panics(ir.SubExprs(e)...)
		safe := true
		switch e := e.(type) {
		case *ir.Name, *ir.Lit, *ir.Nil, *ir.Zero, *ir.Global, *ir.FuncVal, *ir.StructLit, *ir.ArrayLit, *ir.Request, *ir.IsNil, *ir.Unary, *ir.Box:
		case *ir.Len:
			r = r || i+o > 0
		case *ir.Field:
			safe = w.fn.scope.IsSelf(e.X) || w.typeOf(w.fn, e.X).Kind != ir.PtrKind
		case *ir.Deref:
			_, _, safe = w.pagedField(e)
		case *ir.Index:
			_, _, safe = w.pagedField(e.X)
			if w.underlying(w.typeOf(w.fn, e.X)).Kind == ir.MapKind {
				r = r || i+o > 0
			} else if safe {
				i++
			}
		case *ir.Slice:
			if _, _, ok := w.pagedField(e.X); ok && w.canCopyParts(e) {
				i++
			} else {
				safe = false
			}
		case *ir.Binary:
			k := w.underlying(w.typeOf(w.fn, e.X)).Kind
			_, known := e.Y.(*ir.Lit) // the Go compiler has refused a division by 0 and a shift by a negative number
			safe = (known || e.Op != "div" && e.Op != "rem" && e.Op != "shl" && e.Op != "shr") && (k >= ir.Bool && k <= ir.String || k == ir.RefKind || k == ir.Duration)
		case *ir.Convert:
			k := w.underlying(e.To).Kind
			safe = k >= ir.Bool && k <= ir.String
		default:
			safe = false
		}
		if !safe {
			o++
		}
		items, others, reordered = items+i, others+o, reordered || r
	}
	return items, others, reordered
}

// canPanic reports whether an operation of an expression may panic.
func (w *body) canPanic(e ir.Expr) bool {
	items, others, _ := w.panics(e)
	return items+others > 0
}

// findExtensions finds the pairs of instructions in a block that append to a list that may be in pages and assign the result to the same field, as in
// r.list = append(r.list, x).
func (w *body) findExtensions(b *ir.Block) {
	for j, in := range b.Do[:max(0, len(b.Do)-1)] {
		a, isAppend := in.(*ir.Append)
		set, isSet := b.Do[j+1].(*ir.Set)
		if !isAppend || !isSet || w.uses[a.Into] != 1 || !reflect.DeepEqual(set.Place, a.List) || !reflect.DeepEqual(set.To, &ir.Name{Name: a.Into}) {
			continue
		}
		if _, _, ok := w.pagedField(a.List); ok {
			w.extensions[set] = a
		}
	}
}

// extend writes code that appends to a list that may be in pages.
func (w *body) extend(in *ir.Append) {
	all, beside, _ := w.pagedField(in.List)
	first := []string{"t", "&" + all, "&" + beside}
	if in.Spread != nil {
		w.stmt(in.At, fmt.Sprintf("%s(%s...)", w.runner("Extend"), w.args(first, []ir.Expr{in.Spread})))
		return
	}
	w.stmt(in.At, fmt.Sprintf("%s(%s)", w.runner("Extend"), w.args(first, in.Elems)))
}

// setPaged writes an assignment to a field that may be in pages, or to an element of one. It returns false for other assignments.
func (w *body) setPaged(in *ir.Set) bool {
	all, beside, ok := w.pagedField(in.Place)
	if !ok {
		all, beside, ok = w.withPages(in.Place) // an assignment to the pointer to a list
	}
	if ok {
		if s, ok := in.To.(*ir.Slice); ok && reflect.DeepEqual(s.X, in.Place) {
			low, high, ok := w.bounds(s, all, beside)
			if ok {
				w.stmt(in.At, fmt.Sprintf("%s(&%s, &%s, %s, %s)", w.runner("Shorten"), all, beside, low, high))
			}
			return ok
		}
		w.stmt(in.At, fmt.Sprintf("%s, %s = %s, nil", all, beside, w.value(in.To)))
		return true
	}
	if !w.onlyItems || !w.assignsItem(in.Place) {
		return false
	}
	value := w.value(in.To)
	w.changing = true
	place := w.code(in.Place).in(unaryPrec)
	w.changing = false
	if w.simple(in.To) {
		w.stmt(in.At, place+" = "+value)
		return true
	}
	v := w.temp() // Go evaluates the right side before it looks for the element
	w.stmt(in.At, "{", fmt.Sprintf("var %s %s = %s", v, w.goType(w.out, w.typeOf(w.fn, in.Place)), value), place+" = "+v, "}")
	return true
}

// assignsItem reports whether a place is an element of a list that may be in pages, or a part of one.
func (w *body) assignsItem(place ir.Expr) bool {
	switch e := place.(type) {
	case *ir.Field:
		return w.assignsItem(e.X)
	case *ir.Index:
		_, _, ok := w.pagedField(e.X)
		return ok || w.assignsItem(e.X)
	}
	return false
}
