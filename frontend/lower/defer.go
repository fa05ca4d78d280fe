// This file lowers defer and recover. The deferred calls of a body become blocks at its end, called the chain. Each
// defer statement has a flag, which is set when the statement runs. The body
//
//	defer a()
//	if ok {
//		defer b()
//	}
//
// ends in the chain
//
//	if deferred2 { deferred2 = false; b() }
//	if deferred1 { deferred1 = false; a() }
//	if panicking { panic on }
//
// A panic in the body continues at the head of the chain. So does a panic in the chain itself: since a flag is cleared
// before its call, the remaining calls run then.
//
// If a body defers in a loop, a list takes the place of the flags. It holds the deferred calls in their order.

package lower

import (
	"go/ast"
	"go/types"

	"github.com/stateful-entities/sfc/frontend/source"
	"github.com/stateful-entities/sfc/ir"
)

// defers is the state of a body that has defer statements.
type defers struct {
	entry *ir.Block // the last block before the body; initialises the variables that the chain needs
	slot  string    // the variable that holds the panic
	head  *ir.Block // the first block of the chain
	sites []*site
	done  bool // the chain is complete; a panic in later blocks leaves the body

	order    string         // a list of int, if there are defers in loops: indices in sites, and -1 for a closure
	closures string         // a list of the closures that were deferred in loops
	lists    []types.Object // both, for the bodies of loops over functions, which are closures
}

// site is a defer statement outside loops.
type site struct {
	armed string // the flag
	run   func() // lowers the deferred call, in the chain
}

// unwind returns the place where execution continues after a panic in a block that begins here. It returns nil if the
// panic leaves the function.
func (f *fn) unwind() *ir.Unwind {
	for s := f.scope; s != nil; s = s.outer {
		if s.defers != nil && !s.defers.done {
			return &ir.Unwind{To: s.defers.head.Name, Into: s.defers.slot}
		}
	}
	return nil
}

// prepareDefers creates the first block of the chain, which will run the deferred calls of body, and the variables that the
// chain needs. Then it starts a new block; panics from there on continue at the chain. It does nothing for a body without
// defer statements of its own.
func (f *fn) prepareDefers(body *ast.BlockStmt) {
	found, looped := false, f.scope.backward
	source.EachDefer(body, func(_ *ast.DeferStmt, inLoop bool) { found, looped = true, looped || inLoop })
	if !found {
		return
	}
	f.resultVars(body)
	if f.creates != nil && f.scope.outer == nil && f.parent == nil {
		f.constructorVars()
	}
	d := &defers{slot: f.temp(ir.Basic(ir.PanicKind)), head: f.newBlock()}
	if looped {
		ints, funcs := ir.ListType(ir.Basic(ir.Int)), ir.ListType(&ir.Type{Kind: ir.FuncKind})
		d.lists = []types.Object{f.hidden("order", ints), f.hidden("deferred", funcs)}
		d.order, d.closures = f.lookup(d.lists[0]).name, f.lookup(d.lists[1]).name
		f.do(&ir.NewCell{Local: d.order, To: &ir.Nil{Type: ints}})
		f.do(&ir.NewCell{Local: d.closures, To: &ir.Nil{Type: funcs}})
	}
	d.entry = f.cur
	first := f.newBlock()
	f.jump(first)
	f.scope.defers = d
	f.start(first)
}

// deferStmt lowers a defer statement. The emitted code saves the operands of the call and sets a flag. The code at the
// end of the body makes the call if the flag is set. If the body also defers in loops, a list of the deferred calls takes
// the place of the flags.
func (f *fn) deferStmt(s *ast.DeferStmt) {
	around := f
	for around.inRange() {
		around = around.parent
	}
	d := around.scope.defers
	if f.scope.loopDepth > 0 || f.scope.backward {
		f.deferInLoop(s, d)
		return
	}
	run := f.deferredCall(s.Call)
	st := &site{run: run}
	d.sites = append(d.sites, st)
	if d.order != "" {
		f.push(d.order, &ir.Lit{Type: ir.Basic(ir.Int), Value: int64(len(d.sites) - 1)})
		return
	}
	st.armed = f.temp(ir.Basic(ir.Bool))
	d.entry.Do = append(d.entry.Do, setBool(st.armed, false))
	f.do(setBool(st.armed, true))
}

func setBool(name string, v bool) *ir.Set {
	return &ir.Set{Place: &ir.Name{Name: name}, To: &ir.Lit{Type: ir.Basic(ir.Bool), Value: v}}
}

// push emits code that appends x to the variable called list.
func (f *fn) push(list string, x ir.Expr) {
	f.do(&ir.Append{List: &ir.Name{Name: list}, Elems: []ir.Expr{x}, Into: list, At: f.at})
}

// deferredCall lowers and saves the operands of a deferred call. It returns a function that emits the call itself. The
// method chain calls this function when it emits the end of the body.
func (f *fn) deferredCall(e *ast.CallExpr) func() {
	at, node := f.at, f.node
	p := f.prepareDeferred(e)
	args := f.save(p)
	return func() {
		defer f.within(node)()
		f.at = at
		f.handOver(p.recover, func() { p.emit(args, drops(len(p.results))) })
	}
}

// prepareDeferred is like prepare, for a call that is deferred.
func (f *fn) prepareDeferred(e *ast.CallExpr) *prepared {
	if p := f.prepareDeleteElsewhere(e); p != nil {
		return p
	}
	p := f.prepare(e)
	p.deferred = true
	if emit := p.emit; p.method != nil {
		p.emit = func(args []ir.Expr, into []string) {
			f.checkDirect(p.method, args[0])
			emit(args, into)
		}
	}
	if p.invokes != nil && f.recovers(p.invokes) {
		f.report("SF1511", e, "defer a function literal that recovers, and tells the other entity", "%s recovers, but a panic does not leave its entity", p.invokes.Name())
	}
	if p.elsewhere {
		f.report("SF1112", e, "defer a function that makes the call: `defer func() { … }()`", "%s is a part of another entity: its address cannot be kept", exprText(ast.Unparen(e.Fun).(*ast.SelectorExpr).X))
	}
	return p
}

// drops returns n blank names, for results that are discarded.
func drops(n int) []string {
	list := make([]string, n)
	for i := range list {
		list[i] = "_"
	}
	return list
}

// save emits code that puts the operands of a deferred call into temporaries. It returns expressions that read these.
func (f *fn) save(p *prepared) []ir.Expr {
	args := built(p.args)
	f.flush()
	for i, x := range args {
		switch x.(type) {
		case *ir.Lit, *ir.Nil, *ir.FuncVal:
			continue
		}
		name := f.saved(x, p.types[i])
		args[i] = &ir.Name{Name: name}
		if p.face && i == 0 {
			f.nilCheck(name)
		}
	}
	return args
}

// deferInLoop lowers a defer statement in a loop. It makes a closure from the call and its saved operands, and appends the
// closure to the list of deferred calls.
func (f *fn) deferInLoop(s *ast.DeferStmt, d *defers) {
	prepare := f.prepareDeferred
	if _, ok := ast.Unparen(s.Call.Fun).(*ast.FuncLit); ok { // the literal becomes a func value
		prepare = f.prepareValue
	}
	p := prepare(s.Call)
	var cells []*variable
	args := built(p.args)
	f.flush()
	for i, x := range args {
		v := f.local("saved", p.types[i], true)
		f.do(&ir.NewCell{Local: v.name, To: x, At: f.at})
		if p.face && i == 0 {
			f.nilCheck(v.name)
		}
		cells = append(cells, v)
	}
	inner := f.closure(s)
	f.lowerDeferred(inner, p, cells)
	op := f.makeClosure(inner, &ir.Type{Kind: ir.FuncKind})
	for _, list := range d.lists {
		f.lookup(list) // captures it
	}
	f.push(d.closures, op())
	f.push(d.order, &ir.Lit{Type: ir.Basic(ir.Int), Value: int64(-1)})
}

// lowerDeferred builds the body of the closure for a call that is deferred in a loop. cells hold the saved operands of the
// call.
func (f *fn) lowerDeferred(inner *fn, p *prepared, cells []*variable) {
	var args []ir.Expr
	for _, c := range cells {
		inner.out.Captures = append(inner.out.Captures, &ir.Local{Name: c.name, Type: c.typ, Cell: true})
		args = append(args, &ir.Name{Name: c.name})
	}
	f.emitIn(inner, func() { p.emit(args, drops(len(p.results))) })
	inner.end(&ir.Return{At: f.at})
	inner.tidy()
	f.forwards[inner.out] = true
}

// emitIn calls emit, but adds the instructions that emit produces to the function inner instead of f.
func (f *fn) emitIn(inner *fn, emit func()) {
	cur, blocks, out, scope, temps := f.cur, f.blocks, f.out, f.scope, f.temps
	f.cur, f.blocks, f.out, f.scope, f.temps = inner.cur, inner.blocks, inner.out, inner.scope, inner.temps
	emit()
	inner.cur, inner.blocks, inner.temps = f.cur, f.blocks, f.temps
	f.cur, f.blocks, f.out, f.scope, f.temps = cur, blocks, out, scope, temps
}

// chain emits the blocks that run the deferred calls at the end of a body. After the last call, a panic continues if
// there was one; otherwise control leaves the body.
func (f *fn) chain() {
	d := f.scope.defers
	if d == nil {
		return
	}
	locals, firstBlock := len(f.out.Locals), len(f.out.Blocks)
	f.start(d.head)
	if d.order != "" {
		f.chainInOrder(d)
	} else {
		for i := len(d.sites) - 1; i >= 0; i-- {
			st := d.sites[i]
			run, next := f.newBlock(), f.newBlock()
			f.end(&ir.If{Cond: &ir.Name{Name: st.armed}, Then: run.Name, Else: next.Name})
			f.start(run)
			f.do(setBool(st.armed, false))
			st.run()
			f.fallTo(next)
			f.start(next)
		}
	}
	d.done = true
	after, again, exit := f.newBlock(), f.newBlock(), f.scope.exit
	if exit == nil {
		exit = f.newBlock()
	}
	f.goOn(after)
	f.end(&ir.If{Cond: &ir.Panicking{Slot: d.slot}, Then: again.Name, Else: exit.Name})
	f.start(again)
	f.end(&ir.Repanic{Slot: d.slot})
	f.start(exit)
	f.initialiseEarly(d, locals, firstBlock)
}

// chainInOrder builds the chain of a body that defers in loops. The chain takes the last call from the list and runs it,
// until the list is empty.
func (f *fn) chainInOrder(d *defers) {
	order, closures := &ir.Name{Name: d.order}, &ir.Name{Name: d.closures}
	last := func(x ir.Expr) ir.Expr {
		return &ir.Binary{Op: "sub", X: &ir.Len{X: x}, Y: &ir.Lit{Type: ir.Basic(ir.Int), Value: int64(1)}}
	}
	some, none := f.newBlock(), f.newBlock()
	f.end(&ir.If{Cond: &ir.Binary{Op: "eq", X: &ir.Len{X: order}, Y: &ir.Lit{Type: ir.Basic(ir.Int), Value: int64(0)}}, Then: none.Name, Else: some.Name})
	f.start(some)
	k := f.temp(ir.Basic(ir.Int))
	f.do(&ir.Set{Place: &ir.Name{Name: k}, To: &ir.Index{X: order, I: last(order)}})
	f.do(&ir.Set{Place: order, To: &ir.Slice{X: order, Hi: last(order)}})
	loop := f.newBlock()
	sw := &ir.Switch{X: &ir.Name{Name: k}, Default: loop.Name}
	blocks := make([]*ir.Block, len(d.sites))
	for i := range d.sites {
		blocks[i] = f.newBlock()
		sw.Cases = append(sw.Cases, &ir.Case{Is: &ir.Lit{Type: ir.Basic(ir.Int), Value: int64(i)}, To: blocks[i].Name})
	}
	f.end(sw)
	for i, st := range d.sites {
		f.start(blocks[i])
		st.run()
		f.fallTo(d.head)
	}
	f.start(loop)
	fn := f.temp(&ir.Type{Kind: ir.FuncKind})
	f.do(&ir.Set{Place: &ir.Name{Name: fn}, To: &ir.Index{X: closures, I: last(closures)}})
	f.do(&ir.Set{Place: closures, To: &ir.Slice{X: closures, Hi: last(closures)}})
	f.handOver(true, func() { f.do(&ir.CallFunc{Fn: &ir.Name{Name: fn}, At: f.at}) })
	f.jump(d.head)
	f.start(none)
}

// initialiseEarly emits code that sets variables to zero values before the body begins. These are the variables that the
// deferred calls at the end of the body use. If the body panics early, control gets there before they are assigned. The
// calls that need them do not run then, but the verifier wants every variable to be assigned on all paths. locals and
// firstBlock are the numbers of locals and blocks before the code for the deferred calls was added.
func (f *fn) initialiseEarly(d *defers, locals, firstBlock int) {
	used := mentions(f.out.Blocks[firstBlock:])
	set := map[string]bool{}
	for _, b := range f.out.Blocks { // if the body is lowered in place, variables of the code around it are set before
		for _, i := range b.Do {
			for _, name := range assigned(i) {
				set[name] = true
			}
		}
		if b == d.entry {
			break
		}
		for _, name := range ir.Targets(b.End) {
			set[name] = true
		}
	}
	for _, l := range f.out.Locals[:locals] {
		if l.Type.Kind == ir.PanicKind || used[l.Name] == 0 || set[l.Name] {
			continue
		}
		if l.Cell {
			d.entry.Do = append(d.entry.Do, &ir.NewCell{Local: l.Name, To: f.zero(l.Type)})
		} else {
			d.entry.Do = append(d.entry.Do, &ir.Set{Place: &ir.Name{Name: l.Name}, To: f.zero(l.Type)})
		}
	}
}

// assigned returns the variables that an instruction assigns as a whole.
func assigned(i ir.Instr) []string {
	switch i := i.(type) {
	case *ir.Set:
		if n, ok := i.Place.(*ir.Name); ok {
			return []string{n.Name}
		}
	case *ir.NewCell:
		return []string{i.Local}
	}
	return ir.Targets(i)
}
