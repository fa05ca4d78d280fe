// This file takes into account the nil checks that a function makes when it deep-copies a struct:
//
//	out := *c
//	if c.Fees != nil {
//		out.Fees = maps.Clone(c.Fees)
//	}
//
// On the control-flow edge that skips the clone, out.Fees is nil. So the SSA form clears the field
// on that edge. After the if statement, out then no longer seems to refer to the map of c.
//
// Invariant: a field is cleared only if it holds the value that the test found to be nil. This is
// always so if the test reads the field itself. If the test reads the original, as above, three
// things must be unchanged since the copy: the field of the copy, the variable c, and the memory
// that c points to. This can only be checked once the SSA forms of the functions are complete. So
// the builder always emits the operation that clears the field, and confirmNilTests later turns
// that operation into a plain copy if something may have changed.

package alias

import (
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/ir"
)

// writingEffects has the kinds of ir.Effect that change memory.
const writingEffects = "wWbpsk"

// A selector is a variable followed by a sequence of field selections, such as c.Address.Lines. The
// selections may go through pointers.
type selector struct {
	root   string
	global bool   // root is a package variable
	path   string // such as .Address.Lines
}

// A structCopy is the assignment of a struct to a variable.
type structCopy struct {
	variable string
	value    *value
	from     selector
	root     *value // the value of from.root at the copy; nil for a package variable
}

// A nilTest is a nil check on a field of a struct that has been copied. After the check, the SSA
// form clears the same field of the copy.
type nilTest struct {
	structCopy
	tested  string // the path of the tested field, starting at from.root
	rootNow *value // the value of from.root at the test
	clears  *op    // the opUpdate that sets the field of the copy to nil
}

// An edgeValue identifies the value that a variable has on one edge.
type edgeValue struct {
	from, to *block
	variable string
}

// selectorOf returns e as a selector, and reports whether e is one.
func (b *builder) selectorOf(e ir.Expr) (selector, bool) {
	switch e := e.(type) {
	case *ir.Name:
		return selector{root: e.Name}, !b.isSelf(e)
	case *ir.Global:
		return selector{root: e.Name, global: true}, !ir.IsHostName(e.Name)
	case *ir.Deref:
		s, ok := b.selectorOf(e.X)
		return s, ok && b.a.types.shape(b.a.typeOf(b.f.fn, e)) == structShape
	case *ir.Field:
		s, ok := b.selectorOf(e.X)
		s.path += "." + e.Name
		return s, ok
	}
	return selector{}, false
}

// isInSSA reports whether a variable is in SSA form at the current step, and not in memory.
func (b *builder) isInSSA(name string) bool { return !b.cells[b.variable(name)] }

// rootOf returns the SSA value of the variable at the root of s, or nil for a package variable. It
// also reports whether the SSA form can track that variable.
func (b *builder) rootOf(s selector) (*value, bool) {
	if s.global || !b.isInSSA(s.root) {
		return nil, s.global
	}
	v := b.read(b.variable(s.root), b.cur)
	return v, v != nil
}

// noteCopy records the assignment "name = from" if it copies a struct. v is the value of from.
// noteCopy must be called before v is assigned to the variable.
func (b *builder) noteCopy(name string, from ir.Expr, v *value) {
	if v == nil || b.a.types.shape(v.typ) != structShape {
		return
	}
	s, ok := b.selectorOf(from)
	if !ok {
		return
	}
	if root, ok := b.rootOf(s); ok {
		b.copies = append(b.copies, structCopy{name, v, s, root})
	}
}

// noteNilTest clears the fields that are known to be nil if the condition of branch is true.
func (b *builder) noteNilTest(branch *ir.If) {
	test, isTest := branch.Cond.(*ir.IsNil)
	if !isTest || branch.Then == branch.Else || b.f.fn.File == "" { // package concurrent has no files
		return
	}
	s, ok := b.selectorOf(test.X)
	if !ok {
		return
	}
	to := b.byName[branch.Then]
	if !s.global {
		b.clearOnEdge(to, s.root, s.path)
	}
	for _, c := range b.copies {
		if c.from.root != s.root || c.from.global != s.global || !within(s.path, c.from.path) || c.variable == s.root {
			continue
		}
		root, ok := b.rootOf(s)
		if !ok {
			return
		}
		if clears := b.clearOnEdge(to, c.variable, s.path[len(c.from.path):]); clears != nil {
			b.f.nilTests = append(b.f.nilTests, nilTest{c, s.path, root, clears})
		}
	}
}

// clearOnEdge sets the field at path of the variable name to nil, on the edge from the current
// block to the block to. It returns the operation that it emits. It does nothing and returns nil
// unless the function assigns to the field somewhere, and the variable is live after the edge.
func (b *builder) clearOnEdge(to *block, name, path string) *op {
	isField := func(l leaf) bool { return l.path == path && path != "" }
	if !slices.ContainsFunc(b.a.types.leaves(b.types[name]), isField) || !b.isInSSA(name) {
		return nil
	}
	if !b.assigns(selector{root: name, path: path}) || !slices.Contains(b.liveAt(to), name) {
		return nil
	}
	t, edge := b.types[name], edgeValue{b.cur, to, b.variable(name)}
	before := b.readOnEdge(edge)
	o := b.emit(&op{kind: opUpdate, typ: t, path: path, args: []*value{before, nil}, argTypes: []*ir.Type{t, nil}})
	b.onEdges[edge] = b.result(o, t)
	return o
}

// assigns reports whether the function has an assignment to s.
func (b *builder) assigns(s selector) bool {
	if b.places == nil {
		b.places = map[selector]bool{}
		for step := range b.f.fn.Steps() {
			if set, ok := step.(*ir.Set); ok {
				place, _ := b.selectorOf(set.Place)
				b.places[place] = true
			}
		}
	}
	return b.places[s]
}

func (b *builder) readOnEdge(e edgeValue) *value {
	if v := b.onEdges[e]; v != nil {
		return v
	}
	return b.read(e.variable, e.from)
}

// confirmNilTests undoes the clearing of a field of a copy if the nil check on the original proves
// nothing about that field. It must be called before f is analyzed.
func (p *program) confirmNilTests(f *form) {
	for _, t := range f.nilTests {
		isSameRoot := t.from.global || isStill(t.rootNow, t.root, t.tested)
		isSameCopy := isStill(t.clears.args[0], t.value, t.clears.path)
		if !isSameRoot || !isSameCopy || p.mayAssign(t.opsBetween(f), t.tested) {
			t.clears.kind, t.clears.path, t.clears.args = opCopy, "", t.clears.args[:1]
		}
	}
}

// opsBetween returns the operations of f that may run after the original is loaded, and before the
// test. If the original is a parameter, the result is empty, because a parameter is not in memory.
func (t nilTest) opsBetween(f *form) []*op {
	load := t.value.def
	return slices.DeleteFunc(slices.Clone(f.list), func(o *op) bool {
		return load == nil || !f.follows(load, o, nil) || !f.follows(o, t.clears, load)
	})
}

// isStill reports whether the part of v at path is unchanged from the same part of original, on all
// control-flow paths to v.
func isStill(v, original *value, path string) bool {
	same := true
	walk(v, map[*value]bool{original: true}, func(v *value) []*value {
		switch d := definition(v); {
		case d == nil:
		case d.kind == opPhi:
			return d.args
		case d.kind == opCopy, d.kind == opUpdate && !overlap(d.path, path):
			return d.args[:1]
		}
		same = false
		return nil
	})
	return same
}

// mayAssign reports whether the operations, or the functions that they call, may change a package
// variable, or a field in memory whose name occurs in path.
func (p *program) mayAssign(ops []*op, path string) bool {
	seen := map[*ir.Func]bool{}
	for ; len(ops) > 0; ops = ops[1:] {
		o := ops[0]
		if p.opMayAssign(o, path) {
			return true
		}
		if o.kind == opCall && !seen[o.fn] {
			seen[o.fn] = true
			ops = append(ops, p.form(o.fn).list...)
		}
	}
	return false
}

// opMayAssign is like mayAssign for a single operation, but does not look into the body of a
// callee.
func (p *program) opMayAssign(o *op, path string) bool {
	hasField := func(prefix string, t *ir.Type) bool {
		return slices.ContainsFunc(p.types.leaves(t), func(l leaf) bool {
			isWritten := func(name string) bool { return name != "" && strings.Contains(prefix+l.path+".", "."+name+".") }
			return slices.ContainsFunc(strings.Split(path, "."), isWritten)
		})
	}
	switch o.kind {
	case opStore:
		switch target := definition(o.args[0]); {
		case target != nil && target.kind == opFieldPtr:
			return hasField("."+target.name, o.typ)
		case target != nil && target.kind == opElemPtr:
			return hasField("", o.typ)
		}
		return len(p.types.leaves(o.typ)) > 0
	case opAppend, opListCopy, opClear:
		if o.args[0] == nil {
			return false
		}
		list, _ := p.types.under(o.args[0].typ)
		return list.Kind != ir.MapKind && hasField("", list.Elem)
	case opExtern:
		x := p.p.Extern(o.name)
		return x.Calls || strings.ContainsAny(x.Effects, writingEffects)
	case opCall: // package concurrent and outside functions wait, and other code may run meanwhile
		return o.fn.File == "" || o.fn.Outside != ""
	case opCallFunc, opCallFace, opInvoke, opCreate:
		return true
	}
	return false
}
