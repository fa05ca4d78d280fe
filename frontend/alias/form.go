// This file brings functions into the form in which they are analyzed: static single assignment (SSA) form, for all
// values that contain pointers. Other values are left out, but not the operations that read or write them through a
// pointer. Each value has one definition, and a phi operation joins the definitions of a variable that may arrive from
// different predecessors:
//
//	xs := []int{1}    // xs1 = list
//	if ok {
//		xs = []int{2} // xs2 = list
//	}
//	b.Put(xs)         // xs3 = phi(xs1, xs2); invoke B.Put(xs3)
//
// Some variables have no such form and stay in memory, where opLoad and opStore access them: those
// that closures capture (cells), and those that may be used after a recovered panic. A cell may
// still be in SSA form until it escapes; see escape.go.
//
// The algorithm is that of Braun et al., "Simple and Efficient Construction of Static Single Assignment Form" (2013). A
// block is filled when its operations are translated. It is sealed, and its phis are complete, when all its predecessors
// are filled.

package alias

import (
	"iter"
	"maps"
	"slices"

	"golang.org/x/tools/container/intsets"

	"github.com/stateful-entities/sfc/ir"
)

// A value is an SSA value that contains pointers.
type value struct {
	id    int // in its form
	users []*op
	typ   *ir.Type
	def   *op // nil for parameters, captured cells and the method's own receiver
}

// definition returns the operation that defines v, or nil if there is none. v is nil for an operand without pointers, such as a nil slice.
func definition(v *value) *op {
	if v == nil {
		return nil
	}
	return v.def
}

// An opKind is what an operation does with pointers.
type opKind uint8

const (
	opAlloc    opKind = iota // dst points to a new object; args[0], if any, is its value
	opList                   // dst is a new list with the elements args, or a new empty map
	opBox                    // dst is an interface value that holds args[0] (nil if it contains no pointers) of type typ
	opClosure                // dst is a func value of fn, which captures the cells args
	opFunc                   // dst is the func value of a function without captures
	opGlobal                 // dst points to the package variable name
	opHostVar                // dst is the value of the library's package variable name
	opPhi                    // dst is args[i] if control comes from predecessor i
	opCopy                   // dst is args[0]
	opStruct                 // dst is a struct or array with args[i] at paths[i]
	opUpdate                 // dst is args[0], with the part at path replaced by args[1]
	opPart                   // dst is the part of args[0] at path
	opFieldPtr               // dst points to the field name of *args[0]
	opElemPtr                // dst points to the elements of the list or array args[0]
	opSlice                  // dst is a slice of args[0]
	opLoad                   // dst is what args[0] points to, or an array with the elements of the list args[0]
	opStore                  // *args[0] = args[1]; args[1] is nil if it contains no pointers
	opMapSet                 // args[0][args[1]] = args[2]
	opMapGet                 // dst = args[0][args[1]]
	opMapKeys                // dsts[0] is a list of the keys of args[0], dsts[1] one of its values
	opMapDel                 // delete(args[0], args[1])
	opClear                  // clear(args[0])
	opListCopy               // copy(args[0], args[1])
	opAppend                 // dst = append(args[0], args[1:]...); with spread, args[1] is a list
	opAssert                 // dst = args[0].(typ)
	opCompare                // args[0] == args[1]; with typ, a lookup of the key args[1] in the map args[0]
	opCap                    // cap(args[0])
	opUse                    // reads args
	opCall                   // dsts = fn(args...), a direct call; recv is the draft if fn is called on one
	opInvoke                 // dsts = fn(args...), a method of another entity, or a function that is started as a process
	opCallFace               // dsts = args[0].method(args[1:]...)
	opCallFunc               // dsts = args[0](args[1:]...)
	opExtern                 // dsts = library function(args...)
	opCreate                 // the draft args[0] becomes an entity
	opReturn                 // return args
	opPanic                  // panic(args[0])
	opRecover                // dst is the value of a panic
	opDerive                 // dst is derive(args[0]); this and the following occur only in models
	opSend                   // the mailboxes of the tokens recv get a copy of args[0]
	opReceive                // dst is a copy of what the mailboxes of the tokens recv hold
)

// An op is one operation of a block.
type op struct {
	kind          opKind
	dst           *value   // the result; nil for operations that have dsts
	dsts          []*value // the results; nil for those that contain no pointers or are not used
	args          []*value // nil for those that contain no pointers
	argTypes      []*ir.Type
	typ           *ir.Type
	name          string // of opMapGet and opMapSet: see entry
	place         string // of opFieldPtr, opElemPtr and opPart, if a list is there: see listPlace
	path          string
	paths         []string   // opStruct: the fields; a load: the only fields used, if known
	compared      *ir.Type   // opUse: the immutable type whose values are compared, or nil
	excluded      []*ir.Type // opCallFace: the dynamic types that the receiver cannot have
	fn            *ir.Func
	recv          *value
	guard         *op     // opCall: the assertion that must hold for it to run, or nil
	short         bool    // opSlice: may cut the slice below the length of its array
	extends       bool    // opSlice: may reach beyond the length of args[0]
	spareCapacity bool    // opList: made with a capacity
	whole         bool    // opSlice: has a third index, which limits the capacity
	accept        bool    // the line has a //sfc:copy
	starts        bool    // opInvoke: starts a process, which makes the call after the request has committed
	spread        bool    // opAppend: args[1] is a list, as in append(xs, ys...)
	step          ir.Step // that it comes from
	block         *block
	index         int // in block.ops
	number        int // in form.list
	derive        func(*set) *set
}

// A block is a basic block.
type block struct {
	index  int
	ops    []*op
	succs  []*block
	preds  []*block
	unwind *block
	phis   map[string]*op
	vars   map[string]*value // the value of each variable at the end of the block
	sealed bool
	filled bool
	src    *ir.Block
}

// A form is a function in SSA form.
type form struct {
	fn       *ir.Func
	params   []*value
	captures []*value // pointers to the captured variables
	self     *value   // pointer to the entity's state, for methods
	blocks   []*block
	live     map[*op]map[*value]bool // the values in use after an operation; computed on demand
	list     []*op                   // the operations of all blocks
	values   int                     // their number
	modeled  bool                    // see concurrent.go
	waits    bool                    // by itself
	wakes    bool                    // it may let another goroutine or process go on
	in       *meter
	ways     map[way]*intsets.Sparse // results of entered, in live.go
	spans    map[span]bool           // results of aliveSince, in live.go
	appended map[*value][]operand    // result of appenders
	nilTests []nilTest
}

// A builder builds the form of one function.
type builder struct {
	a      *program
	f      *form
	cur    *block
	from   ir.Step             // the step that is being translated
	types  map[string]*ir.Type // of locals
	cells  map[string]bool     // variables that stay in memory; their value is a pointer to them
	byName map[string]*block

	live      map[string][]string // see liveAt
	escapes   *escapes
	unescaped map[string]bool // the cells that are still in SSA form at the present step

	copies []structCopy
	// onEdges holds the values of variables on control-flow edges, where they differ from the values
	// at the end of the edge's source block.
	onEdges map[edgeValue]*value
	places  map[selector]bool // the targets of all assignments; computed on demand

	guards   map[[2]string]*op // by block and variable; see noteGuard
	assigned map[string]int    // how often each variable has been assigned so far
	means    map[string]string // the texts of variables, as far as the current block shows them; see text

	selections map[string]*selection // by variable; computed on demand
	lastLoad   *op                   // the operation that the latest call of load emitted, or nil
}

// ops returns an iterator over all operations of f.
func (f *form) ops() iter.Seq[*op] { return slices.Values(f.list) }

// has reports whether f has an operation of the given kind.
func (f *form) has(kind opKind) bool {
	return slices.ContainsFunc(f.list, func(o *op) bool { return o.kind == kind })
}

// build translates a function to SSA form.
func (p *program) build(fn *ir.Func) *form {
	b := &builder{a: p, f: &form{fn: fn, in: &p.meter, ways: map[way]*intsets.Sparse{}, spans: map[span]bool{}}, types: map[string]*ir.Type{}, cells: map[string]bool{}, byName: map[string]*block{}, assigned: map[string]int{}, means: map[string]string{}, guards: map[[2]string]*op{}}
	for _, l := range slices.Concat(fn.Params, fn.Captures, fn.Locals) {
		b.types[l.Name] = l.Type
		if l.Cell {
			b.cells[l.Name] = true
			b.types["*"+l.Name] = l.Type // see variable
		}
	}
	b.onEdges = map[edgeValue]*value{}
	b.makeBlocks()
	entry := b.f.blocks[0]
	b.cur = entry
	if fn.Self != "" {
		b.f.self = b.value(ir.PtrType(ir.NamedType(fn.Entity)), nil)
	}
	for _, p := range fn.Params {
		v := b.valueIf(p.Type)
		b.f.params = append(b.f.params, v)
		entry.vars[p.Name] = v
	}
	for _, c := range fn.Captures {
		v := b.value(ir.PtrType(c.Type), nil)
		b.f.captures = append(b.f.captures, v)
		b.cells[c.Name] = true
		entry.vars[c.Name] = v
	}
	defer b.number()
	b.f.waits, b.from = fn.Outside != "", fn.Blocks[0].End
	if p.models && b.model() {
		return b.f
	}
	b.writeReceiver()
	b.from = nil
	for _, name := range b.carried() {
		b.cells[name] = true
		b.allocateCell(name, entry.vars[name])
	}
	b.escapes = b.findEscapes()
	b.fill()
	return b.f
}

// model makes the entry block all of the form, and reports true, if the function has a model.
func (b *builder) model() bool {
	results, ok := model{b}.results()
	if ok {
		b.emit(&op{kind: opReturn, args: results})
		b.f.modeled, b.f.blocks, b.cur.succs = true, b.f.blocks[:1], nil
	}
	return ok
}

// defers reports whether code of fn runs after a panic.
func defers(fn *ir.Func) bool {
	return slices.ContainsFunc(fn.Blocks, func(k *ir.Block) bool { return k.Unwind != nil })
}

// makeBlocks makes the blocks and edges of the control-flow graph. It adds an entry block, which defines the parameters. The
// function's first block cannot do that, because a loop may jump back to it.
func (b *builder) makeBlocks() {
	add := func(src *ir.Block) *block {
		k := &block{index: len(b.f.blocks), phis: map[string]*op{}, vars: map[string]*value{}, src: src}
		b.f.blocks = append(b.f.blocks, k)
		return k
	}
	entry := add(nil)
	for _, s := range b.f.fn.Blocks {
		b.byName[s.Name] = add(s)
	}
	link := func(from, to *block) {
		if to != nil && !slices.Contains(from.succs, to) {
			from.succs = append(from.succs, to)
			to.preds = append(to.preds, from)
		}
	}
	link(entry, b.byName[b.f.fn.Blocks[0].Name])
	for _, k := range b.f.blocks[1:] {
		for _, n := range k.src.Exits() {
			link(k, b.byName[n])
		}
		if k.src.Unwind != nil {
			k.unwind = b.byName[k.src.Unwind.To]
		}
	}
}

// carried returns the variables that must stay in memory because they may be used after a panic. A panic may occur at any
// point of a block, so the code that runs after it may see any value that the variable had in the block. SSA form cannot
// express this: there, the code after a block sees only the last value.
func (b *builder) carried() []string {
	if !defers(b.f.fn) {
		return nil
	}
	alive := map[string]bool{}
	for _, k := range b.f.blocks {
		if k.unwind != nil {
			for _, n := range b.liveAt(k.unwind) {
				alive[n] = true
			}
		}
	}
	var names []string
	for _, l := range slices.Concat(b.f.fn.Params, b.f.fn.Locals) {
		if alive[l.Name] && !b.cells[l.Name] && len(b.a.types.leaves(l.Type)) > 0 {
			names = append(names, l.Name)
		}
	}
	return names
}

// liveAt returns the variables that are live at the start of k, which is not the entry block.
func (b *builder) liveAt(k *block) []string {
	if b.live == nil {
		b.live = ir.LiveVars(b.a.scope(b.f.fn))
	}
	return b.live[k.src.Name]
}

// fill translates all blocks. A block is translated after its predecessors, except for the first block of a loop: the
// blocks that jump back to it come later. When they are translated, the phis in the first block get their missing
// operands.
func (b *builder) fill() {
	order := b.reversePostorder()
	b.f.blocks[0].filled, b.f.blocks[0].sealed = true, true
	for _, k := range order {
		b.sealIfReady(k)
		if k.src == nil {
			continue
		}
		b.cur, b.unescaped = k, b.escapes.atStart(k, b.escapes.delayed)
		clear(b.means)
		for _, s := range k.src.Steps() {
			b.step(s)
		}
		k.filled = true
		for _, s := range k.succs {
			b.sealIfReady(s)
		}
	}
	for _, k := range b.f.blocks {
		if !k.sealed && (k.filled || len(k.preds) > 0) {
			b.seal(k)
		}
	}
}

func (b *builder) reversePostorder() []*block {
	var out []*block
	seen := map[*block]bool{}
	var walk func(k *block)
	walk = func(k *block) {
		if seen[k] {
			return
		}
		seen[k] = true
		for _, s := range k.succs {
			walk(s)
		}
		out = append(out, k)
	}
	walk(b.f.blocks[0])
	slices.Reverse(out)
	return out
}

func (b *builder) sealIfReady(k *block) {
	for _, p := range k.preds {
		if !p.filled {
			return
		}
	}
	b.seal(k)
}

func (b *builder) seal(k *block) {
	if k.sealed {
		return
	}
	k.sealed = true
	for _, name := range slices.Sorted(maps.Keys(k.phis)) {
		b.complete(k, name, k.phis[name])
	}
}

// complete adds the operands of a phi: the value of the variable at the end of each predecessor.
func (b *builder) complete(k *block, name string, phi *op) {
	for _, p := range k.preds {
		phi.args = append(phi.args, b.readOnEdge(edgeValue{p, k, name}))
	}
}

// read returns the value of a variable at the end of a block. It adds a phi where several definitions may arrive.
func (b *builder) read(name string, k *block) *value {
	if v, ok := k.vars[name]; ok {
		return v
	}
	if k.sealed && len(k.preds) == 0 {
		return nil // not assigned on this path: the zero value, which contains no pointers
	}
	if k.sealed && len(k.preds) == 1 {
		v := b.readOnEdge(edgeValue{k.preds[0], k, name})
		k.vars[name] = v
		return v
	}
	t := b.types[name]
	if b.cells[name] {
		t = ir.PtrType(t)
	}
	phi := &op{kind: opPhi, block: k, typ: t}
	phi.dst = b.value(t, phi)
	k.ops = slices.Insert(k.ops, 0, phi)
	k.vars[name] = phi.dst
	k.phis[name] = phi
	if k.sealed {
		b.complete(k, name, phi)
	}
	return phi.dst
}

// number lists the operations in the form and in their operands, and tells them their places.
func (b *builder) number() {
	for _, k := range b.f.blocks {
		for i, o := range k.ops {
			o.index, o.block, o.number = i, k, len(b.f.list)
			b.f.list = append(b.f.list, o)
			operands := append([]*value{o.recv}, o.args...)
			if o.guard != nil {
				operands = append(operands, o.guard.args[0])
			}
			if o.kind == opCall || o.kind == opClosure || o.kind == opFunc {
				operands = append(operands, b.f.self)
			}
			for _, v := range operands {
				if v != nil {
					v.users = append(v.users, o)
				}
			}
		}
	}
}

func (b *builder) value(t *ir.Type, def *op) *value {
	b.f.values++
	return &value{id: b.f.values - 1, typ: t, def: def}
}

// valueIf returns a new value of type t, or nil if such values contain no pointers.
func (b *builder) valueIf(t *ir.Type) *value {
	if len(b.a.types.leaves(t)) == 0 {
		return nil
	}
	return b.value(t, nil)
}

// emit appends an operation to the current block.
func (b *builder) emit(o *op) *op {
	o.step, o.block = b.from, b.cur
	b.cur.ops = append(b.cur.ops, o)
	if o.mayStore() {
		clear(b.means)
	}
	return o
}

// mayStore reports whether an operation may change memory.
func (o *op) mayStore() bool {
	switch o.kind {
	case opStore, opMapSet, opMapDel, opClear, opListCopy, opCall, opCallFunc, opCallFace, opInvoke, opExtern:
		return true
	}
	return false
}

// updatesWith reports whether o assigns v, which may be nil, to a part of a variable in SSA form.
func (o *op) updatesWith(v *value) bool { return o.kind == opUpdate && v != nil && o.args[1] == v }

// result creates a value of type t, stores it as the result of o, and returns it.
func (b *builder) result(o *op, t *ir.Type) *value {
	o.dst = b.value(t, o)
	return o.dst
}

// yield emits the operation o and returns its result, which has type t. If values of type t contain no pointers, yield
// returns nil. It then does not emit o, but an opUse, which only records that the operands are read.
func (b *builder) yield(o *op, t *ir.Type) *value {
	if len(b.a.types.leaves(t)) == 0 {
		if slices.ContainsFunc(o.args, func(v *value) bool { return v != nil }) {
			b.emit(&op{kind: opUse, args: o.args})
		}
		return nil
	}
	return b.result(b.emit(o), t)
}

// assign sets the variable called name to v. If the variable is in memory, it emits a store.
func (b *builder) assign(name string, v *value) {
	if name == "_" || name == "" {
		return
	}
	name = b.variable(name)
	if b.cells[name] {
		b.emit(&op{kind: opStore, args: []*value{b.read(name, b.cur), v}, typ: b.types[name]})
		return
	}
	if len(b.a.types.leaves(b.types[name])) > 0 {
		b.cur.vars[name] = v
	}
}

// targets emits the call o and assigns its results to variables. into has the names of the variables, and results has the
// types of the results.
func (b *builder) targets(o *op, into []string, results []*ir.Type) {
	for i, t := range results {
		var v *value
		if i < len(into) && into[i] != "_" && len(b.a.types.leaves(t)) > 0 {
			v = b.value(t, o)
		}
		o.dsts = append(o.dsts, v)
	}
	b.emit(o)
	for i, n := range into {
		if i < len(o.dsts) {
			b.assign(n, o.dsts[i])
		}
	}
}
