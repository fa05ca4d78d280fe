// This file finds out which memory each function reads and writes, with Steensgaard's points-to analysis ("Points-to
// Analysis in Almost Linear Time", 1996).
//
// The memory that a function uses is divided into regions. All pointers in a region point into one other region, its
// successor. If two pointers may point to the same memory, their regions are joined. For example:
//
//	p = &x       the successor of p's region is the region of x
//	q = p        the successors of p's and q's regions are joined
//	*q = 1       this is a write to the region of x
//
// The order of the instructions does not matter, so one pass over a function is enough. The result may contain reads
// and writes that never happen, but it misses none.
//
// Each function gets a summary: the regions that its parameters, captures and results point to, and one region,
// outside, for everything else that outlives the call, such as the state of the entity and package variables. A call
// joins a copy of the callee's summary with the regions of the arguments.

package ir

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// A region is a part of memory that the analysis treats like a single variable.
type region struct {
	joined        *region // if not nil, this region has become a part of that one
	to            *region // successor, which the pointers in the region point to; created by load
	read, written bool
}

// find returns the region that r has become a part of, or r itself if it has not been joined with another one.
func (r *region) find() *region {
	for r.joined != nil {
		r = r.joined
	}
	return r
}

// load returns the successor of r: the region that the pointers in r point to.
func (r *region) load() *region {
	r = r.find()
	if r.to == nil {
		r.to = &region{}
	}
	return r.to.find()
}

// join merges the regions a and b. It also merges their successors, the successors of these, and so on.
func join(a, b *region) {
	for {
		a, b = a.find(), b.find()
		if a == b {
			return
		}
		b.joined = a
		a.read, a.written = a.read || b.read, a.written || b.written
		if a.to == nil || b.to == nil {
			if a.to == nil {
				a.to = b.to
			}
			return
		}
		a, b = a.to, b.to
	}
}

// all merges r with all regions that can be reached from it through pointers, and returns the merged region.
func (r *region) all() *region {
	for r.load() != r.find() {
		join(r, r.load())
	}
	return r.find()
}

// writeAll marks everything that can be reached from r as written.
func (r *region) writeAll() {
	for seen := map[*region]bool{}; r != nil && !seen[r.find()]; r = r.to {
		r = r.find()
		seen[r], r.written = true, true
	}
}

// memory holds the regions of one function. The fields outside, params, captures and results are the summary of the
// function: the analysis of its callers needs only these.
type memory struct {
	x       *Facts
	s       *Scope
	outside *region            // what neither the call allocates nor the caller passes: states, package variables
	vars    map[string]*region // region of each variable itself
	callees map[*Func]*memory  // the summaries from which this one was computed; nil for a function that had none yet

	params   []*region // what the arguments point to
	captures []*region // the captured variables themselves
	results  []*region // what the results point to
	text     string    // see summarize
}

// newMemory finds the regions of the function f, and what f reads and writes there. For the functions that f calls, it
// uses the summaries that have been computed so far.
func newMemory(x *Facts, f *Func) *memory {
	m := &memory{x: x, s: x.graph.scopes[f.Name], outside: &region{}, vars: map[string]*region{}, callees: map[*Func]*memory{}}
	m.outside.to = m.outside
	for _, l := range f.Params {
		m.params = append(m.params, m.variable(l.Name).load())
	}
	for _, l := range f.Captures {
		m.captures = append(m.captures, m.variable(l.Name))
	}
	for range f.Results {
		m.results = append(m.results, &region{})
	}
	for step := range f.Steps() {
		m.step(step)
	}
	WalkExprs(f, m.reads)
	return m
}

// callee returns the present summary of a function that is called, or nil if it has none yet.
func (m *memory) callee(f *Func) *memory {
	m.callees[f] = m.x.funcs[f.Name].memory
	return m.callees[f]
}

// stale reports whether the summary of a callee has changed since m was computed.
func (m *memory) stale() bool {
	for f, used := range m.callees {
		if used == nil || used.text != m.x.funcs[f.Name].memory.text {
			return true
		}
	}
	return false
}

// variable returns the region of a variable.
func (m *memory) variable(name string) *region {
	r := m.vars[name]
	if r == nil {
		r = &region{}
		m.vars[name] = r
	}
	return r
}

// place returns the region that contains the variable, field or element e.
func (m *memory) place(e Expr) *region {
	switch e := e.(type) {
	case *Name:
		if m.s.IsSelf(e) {
			return m.outside
		}
		return m.variable(e.Name)
	case *Global:
		return m.outside
	case *Field:
		return m.inside(e.X)
	case *Index:
		return m.inside(e.X)
	case *Deref:
		return m.value(e.X)
	}
	return &region{to: m.value(e)}
}

// inside returns the region that contains the fields or elements of e. If e is a struct or array, this is the region of e
// itself. Otherwise it is the region that e points to.
func (m *memory) inside(e Expr) *region {
	if m.s.IsSelf(e) {
		return m.outside
	}
	if _, u, err := m.s.underlying(e); err == nil && (u.Kind == ArrayKind || u.Kind == NamedKind || u.Kind == Host) {
		return m.place(e)
	}
	return m.value(e)
}

// value returns the region that the value of e points to. If e is a struct or array, this is the region that the pointers
// inside it point to.
func (m *memory) value(e Expr) *region {
	fresh := &region{}
	switch e := e.(type) {
	case *Name, *Global, *Field, *Index, *Deref:
		return m.place(e).load()
	case *Addr:
		return m.place(e.X)
	case *Slice:
		return m.inside(e.X)
	case *Box:
		return m.value(e.X)
	case *Convert:
		if u := Underlying(m.s.Program, e.To); u != nil && u.Kind == ArrayKind {
			if _, from, err := m.s.underlying(e.X); err == nil && from.Kind == ListKind {
				return m.value(e.X).load()
			}
		}
		return m.value(e.X)
	case *StructLit:
		for _, f := range e.Fields {
			m.flow(fresh, f.To)
		}
	case *ArrayLit:
		for _, x := range e.Elems {
			m.flow(fresh, x)
		}
	}
	return fresh
}

// flow records that the value of e is stored in a place. r is the region that pointers in this place point to.
func (m *memory) flow(r *region, e Expr) {
	if t, err := m.s.TypeOf(e); err != nil || HasPointers(m.s.Program, t) {
		join(r, m.value(e))
	}
}

// bind records that the variables in names are assigned. values[i] is the region that the new value of names[i] points
// to.
func (m *memory) bind(names []string, values ...*region) {
	for i, name := range names {
		if l := m.s.Local(name); l != nil && i < len(values) && HasPointers(m.s.Program, l.Type) {
			join(m.variable(name).load(), values[i])
		}
	}
}

// elements records that the elements of a list, or the keys and values of a map, are stored in a place. r is the region
// that pointers in this place point to.
func (m *memory) elements(r *region, from Expr) {
	t, u, err := m.s.underlying(from)
	if err == nil && u.Kind == String {
		return
	}
	v := m.value(from)
	v.find().read = true
	if err != nil || HasPointers(m.s.Program, u.Elem) || u.Kind == MapKind && HasPointers(m.s.Program, u.Key) || t.Kind == Host {
		join(r, v.load())
	}
}

// write marks a region as written and returns it.
func (m *memory) write(r *region) *region {
	r = r.find()
	r.written = true
	return r
}

// step handles an instruction or a terminator.
func (m *memory) step(step Step) {
	switch i := step.(type) {
	case *Set:
		m.flow(m.write(m.place(i.Place)).load(), i.To)
	case *NewCell:
		m.flow(m.variable(i.Local).load(), i.To)
	case *Append:
		l := m.write(m.value(i.List))
		for _, e := range i.Elems {
			m.flow(l.load(), e)
		}
		if i.Spread != nil {
			m.elements(l.load(), i.Spread)
		}
		m.bind([]string{i.Into}, l)
	case *Copy:
		m.elements(m.write(m.value(i.Dst)).load(), i.Src)
	case *Clear:
		m.write(m.value(i.X))
	case *MapSet:
		r := m.write(m.value(i.Map)).load()
		m.flow(r, i.Key)
		m.flow(r, i.To)
	case *MapDel:
		m.write(m.value(i.Map))
	case *MapGet:
		r := m.value(i.Map).find()
		r.read = true
		m.bind(i.Into, r.load())
	case *Keys:
		keys := &region{}
		m.elements(keys.load(), i.Map)
		m.bind(i.Into, keys, keys)
	case *Assert:
		m.bind(i.Into, m.value(i.X))
	case *Recover: // the value of a panic may come from anywhere
		m.bind([]string{i.Into}, m.outside)
	case *Closure:
		cells := &region{}
		for _, c := range i.Cells {
			join(cells.load(), m.variable(c))
		}
		m.bind([]string{i.Into}, cells)
	case *Call, *CallInterface, *CallFunc:
		m.callInstr(i)
	case *CallExtern:
		m.extern(i)
	case *Invoke:
		if f := m.s.Program.Func(i.Method); f != nil {
			m.bind(i.Into, m.call(f, m.values(i.Args), nil, true)...)
		}
	case *Start:
		if f := m.s.Program.Func(i.Func); f != nil {
			m.call(f, m.values(i.Args), nil, true)
		}
	case *Return:
		for n, v := range i.Values {
			if n < len(m.results) {
				m.flow(m.results[n], v)
			}
		}
	default:
		m.allocate(i)
	}
}

// allocate handles the instructions that allocate memory.
func (m *memory) allocate(step Step) {
	fresh := &region{}
	switch i := step.(type) {
	case *New:
		if i.To != nil {
			m.flow(fresh.load(), i.To)
		}
	case *List:
		for _, e := range i.Elems {
			m.flow(fresh.load(), e)
		}
	}
	m.bind(m.s.Defs(step), fresh)
}

// values returns a region for each expression in list: the one that the value of the expression points to.
func (m *memory) values(list []Expr) []*region {
	var out []*region
	for _, e := range list {
		r := &region{}
		m.flow(r, e)
		out = append(out, r)
	}
	return out
}

func (m *memory) callInstr(step Step) {
	applied := map[string]bool{} // the summaries of func values, of which many are alike
	for _, c := range m.x.graph.callees(m.s, step) {
		switch i := step.(type) {
		case *Call:
			m.bind(i.Into, m.call(c.to, m.values(i.Args), nil, false)...)
		case *CallFunc:
			if of := m.callee(c.to); of != nil && !applied[of.text] {
				applied[of.text] = true
				m.bind(i.Into, m.call(c.to, m.values(i.Args), m.value(i.Fn).load(), false)...)
			}
		case *CallInterface:
			args := m.values(i.Args)
			if c.how == invokes {
				m.bind(i.Into, m.call(c.to, args, nil, true)...)
				continue
			}
			recv := m.value(i.Recv)
			m.bind(i.Into, m.call(c.to, append([]*region{recv}, args...), nil, false)...)
			if c.to.Params[0].Type.Kind != PtrKind { // the interface may hold a pointer to the receiver
				m.bind(i.Into, m.call(c.to, append([]*region{recv.load()}, args...), nil, false)...)
			}
		}
	}
	if i, ok := step.(*CallInterface); ok {
		if t, err := m.s.TypeOf(i.Recv); err == nil && (t.Kind == Host || m.x.graph.hosted[t.String()]) {
			m.library(append(m.values(i.Args), m.value(i.Recv)), i.Into)
		}
		if i.Method == "Unwrap" { // errors of the library return the error that they wrap
			m.bind(i.Into, m.value(i.Recv).all())
		}
	}
}

// library records a call to a method of the host library whose effects are unknown. It assumes that the method writes to
// all memory that the arguments reach, and that the results share this memory.
func (m *memory) library(args []*region, into []string) {
	given := m.given(args)
	given.written = true
	for _, name := range into {
		m.bind([]string{name}, given)
	}
}

// given merges all regions that can be reached from args into one, and returns it.
func (m *memory) given(args []*region) *region {
	all := &region{}
	for _, r := range args {
		join(all, r)
	}
	return all.all()
}

// call records a call to f, and returns the regions that the results point to. args are the regions that the arguments
// point to, and cells is the region of the captured variables. If elsewhere is set, f runs on another entity. Then the
// states that f reads and writes do not count as read and written by the caller.
func (m *memory) call(f *Func, args []*region, cells *region, elsewhere bool) []*region {
	of := m.callee(f)
	if of == nil {
		return nil
	}
	outside := m.outside
	if elsewhere {
		outside = &region{}
		outside.to = outside
	}
	copies := map[*region]*region{}
	var copied func(r *region) *region
	copied = func(r *region) *region {
		r = r.find()
		c := copies[r]
		if c == nil {
			c = &region{read: r.read, written: r.written}
			copies[r] = c
			if r.to != nil {
				c.to = copied(r.to)
			}
		}
		return c
	}
	join(outside, copied(of.outside))
	for i, r := range of.params {
		if i < len(args) {
			join(args[i], copied(r))
		}
	}
	for _, r := range of.captures {
		if cells != nil {
			join(cells, copied(r))
		}
	}
	var results []*region
	for _, r := range of.results {
		results = append(results, copied(r))
	}
	return results
}

// reads marks the memory that is read when e is evaluated, without the memory that the operands of e read.
func (m *memory) reads(e Expr) {
	switch e := e.(type) {
	case *Field, *Index, *Deref, *Global:
		m.place(e).find().read = true
	case *Len:
		if _, u, err := m.s.underlying(e.X); err == nil && u.Kind == MapKind {
			m.value(e.X).find().read = true
		}
	}
}

// giveUp replaces the summary with the most pessimistic one: parameters, captures, results and the region outside all
// share the same memory, and the function writes to it.
func (m *memory) giveUp() {
	m.outside.find().written = true
	for _, r := range slices.Concat(m.params, m.captures, m.results) {
		join(m.outside, r.all())
	}
}

// maxPointerChain is the number of pointers that a summary follows from a parameter, capture or result. What lies
// behind them is merged into one region. This keeps summaries finite.
const maxPointerChain = 4

// summarize joins the regions of the summary that lie behind more than maxPointerChain pointers, and sets m.text. This text contains all that
// callers can find in the summary: summaries with the same text mean the same.
func (m *memory) summarize() {
	roots := slices.Concat([]*region{m.outside}, m.params, m.captures, m.results)
	seen := map[*region]bool{}
	for _, r := range roots {
		for depth := 0; r != nil && !seen[r.find()]; depth, r = depth+1, r.find().to {
			if depth == maxPointerChain {
				r.all()
			}
			seen[r.find()] = true
		}
	}
	var b strings.Builder
	numbers := map[*region]int{}
	for _, r := range roots {
		for ; r != nil; r = r.to {
			r = r.find()
			if n, known := numbers[r]; known {
				b.WriteString(strconv.Itoa(n))
				break
			}
			numbers[r] = len(numbers)
			fmt.Fprintf(&b, "%t%t>", r.read, r.written)
		}
		b.WriteByte(';')
	}
	m.text = b.String()
}

// quiet reports whether the function leaves the memory of its parameters and captures alone: it does not write there, and
// its parameters, captures and results share no memory with each other or with the region outside.
func (m *memory) quiet() bool {
	owner := map[*region]int{m.outside.find(): -1}
	for n, r := range slices.Concat(m.params, m.captures, m.results) {
		for r = r.find(); ; r = r.to.find() {
			of, known := owner[r]
			if r.written || known && of != n {
				return false
			}
			owner[r] = n
			if known || r.to == nil {
				break
			}
		}
	}
	return true
}

// HasPointers reports whether values of type t contain pointers to mutable memory.
func HasPointers(p *Program, t *Type) bool {
	return FindType(p, t, false, func(t *Type) bool {
		switch t.Kind {
		case ListKind, MapKind, PtrKind, FuncKind, Host:
			return true
		}
		return IsInterface(p, t)
	}) != nil
}
