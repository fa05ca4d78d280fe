// This file writes the bodies of functions. It determines where each variable lives, the order of the blocks, which
// labels are needed, and how steps and depth are charged.

package codegen

import (
	"fmt"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/ir"
)

// body writes the code for one function. The declarations at the start of a function depend on what its blocks use. So the
// blocks are written first, to the separate file out, which is then appended to the declarations.
type body struct {
	*gen
	fn   *fun
	out  *file
	line int // line in the user's source that was written last; 0: none

	begun map[int]int // line → the number of labels before its first code; see at

	local *names            // identifiers in the function
	names map[string]string // variable → identifier
	read  map[string]bool   // variables that the function reads
	uses  map[string]int    // how many steps use a variable
	kept  map[string]bool   // variables that are fields of the frame

	results  []string // identifiers of the results, where they are assigned before the return
	selfUsed bool     // the function uses its receiver

	blocks []*ir.Block       // reachable blocks, in the order of the program
	place  map[string]int    // block → index in blocks
	labels map[string]string // block → label
	marks  *names            // all labels
	jumps  map[string]bool   // labels that a goto refers to
	edges  []ir.Unwind       // distinct unwind edges; the number of an edge is its index + 1, and 0 means none
	splits []*ir.Split       // the split points in blocks
	steps  stepMode
	form   form
	begin  int  // index of the block before which the function charges for its call; see findBegin
	free   bool // the block that is being written runs only without this charge

	block *ir.Block // that is being written

	// extensions has the assignments that are written together with the append before them; see findExtensions.
	extensions map[ir.Step]*ir.Append

	onlyItems bool // the step that is being written panics only at elements of lists that may be in pages
	oneItem   bool // or only at one such element, and at what it leads to
	changing  bool // the expression that is being written is assigned to
	nextTmp   int
}

// form is the kind of Go code that a function becomes.
type form uint8

const (
	plain     form = iota // a Go function
	unwinding             // a Go function that runs its blocks under a recover; see wrapUnwinding
	stepping              // the method Step of a frame
)

// stepMode says how the generated code charges for the backward jumps of a function. Each of them costs a step.
type stepMode uint8

const (
	noLoop  stepMode = iota
	prepaid          // many at once; a local variable counts down
	single           // one by one
)

// function writes all code that is generated for fn.
func (g *gen) function(fn *fun) {
	out := g.fileOf(fn.f)
	g.use(out, runnerPath)
	w := g.newBody(fn, out)
	if fn.closure {
		g.writeClosure(w)
	}
	if fn.suspends() {
		g.writeSuspending(w)
	} else {
		g.writePlain(w)
	}
	if fn.value {
		g.writeFuncValue(out, fn)
	}
}

func (g *gen) newBody(fn *fun, out *file) *body {
	w := &body{
		gen: g, fn: fn, out: &file{name: out.name, imports: out.imports, exact: out.exact}, begun: map[int]int{},
		local: newNames(g.global), names: map[string]string{}, read: map[string]bool{}, uses: map[string]int{}, extensions: map[ir.Step]*ir.Append{}, kept: map[string]bool{},
		place: map[string]int{}, labels: map[string]string{}, marks: newNames(nil), jumps: map[string]bool{},
	}
	w.local.reserve(ownWords...)
	f := fn.f
	for i := range f.Results {
		w.results = append(w.results, fmt.Sprintf("r%d", i))
	}
	w.local.reserve(w.results...)
	if f.Self != "" {
		w.names[f.Self] = w.local.pick(identifier(f.Self))
	}
	for _, l := range slices.Concat(f.Params, f.Captures, f.Locals) {
		want := identifier(l.Name)
		if l.Name == "_" {
			want = "p"
		}
		w.names[l.Name] = w.local.pick(want)
	}
	w.findBlocks()
	w.findReads()
	return w
}

// findBlocks lists the blocks that can be reached, and numbers unwind edges and split points.
func (w *body) findBlocks() {
	f := w.fn.f
	reached := w.reachable(f.Blocks[0].Name)
	for _, b := range f.Blocks {
		if !reached[b.Name] {
			continue
		}
		w.place[b.Name] = len(w.blocks)
		w.blocks = append(w.blocks, b)
		w.labels[b.Name] = w.marks.pick(identifier(b.Name))
		if b.Unwind != nil && !slices.Contains(w.edges, *b.Unwind) {
			w.edges = append(w.edges, *b.Unwind)
		}
	}
	for _, s := range w.fn.facts.Splits {
		if reached[s.Block.Name] {
			w.splits = append(w.splits, s)
		}
	}
}

// reachable returns the names of the blocks that can run after one of the given blocks, and the names of these.
func (w *body) reachable(from ...string) map[string]bool {
	reached := map[string]bool{}
	for queue := from; len(queue) > 0; queue = queue[1:] {
		if reached[queue[0]] {
			continue
		}
		reached[queue[0]] = true
		queue = append(queue, w.fn.f.Block(queue[0]).Exits()...)
	}
	return reached
}

// splitAt returns the number of the split point at the j-th step of a block, from 1, or 0 if this step is none.
func (w *body) splitAt(b *ir.Block, j int) int {
	return 1 + slices.IndexFunc(w.splits, func(s *ir.Split) bool { return s.Block == b && s.Index == j })
}

// findReads determines which variables are read. Go does not allow unused local variables, so the others are not declared.
func (w *body) findReads() {
	for _, b := range w.blocks {
		for _, step := range b.Steps() {
			for _, n := range w.fn.scope.Uses(step) {
				w.uses[n]++
			}
		}
	}
	for _, b := range w.blocks {
		w.findExtensions(b)
		for _, step := range b.Steps() {
			if w.extensions[step] != nil {
				continue
			}
			for _, n := range w.fn.scope.Uses(step) {
				w.read[n] = true
			}
		}
	}
}

// findSteps determines how backward jumps are charged. Steps can be paid for in advance only if a local variable can hold
// the unused ones until the function returns. This is impossible in a frame, which may be suspended, and under a recover,
// where a panic would lose them. Recursive functions do not pay in advance either: each active call would hold unused
// steps.
func (w *body) findSteps() {
	for i, b := range w.blocks {
		for _, to := range ir.Successors(b.End) {
			if w.place[to] <= i && w.steps == noLoop {
				w.steps = prepaid
				if w.form != plain || w.fn.facts.Recursive {
					w.steps = single
				}
			}
		}
	}
}

// self returns the identifier of the receiver, and records that the function uses its receiver.
func (w *body) self() string {
	w.selfUsed = true
	return w.names[w.fn.f.Self]
}

// home returns the expression for a variable: a field of the frame or closure, or a local variable. For a cell (see
// ir.Local), the expression is a pointer to the variable's value.
func (w *body) home(name string) string {
	id := w.names[name]
	switch {
	case slices.ContainsFunc(w.fn.f.Captures, func(l *ir.Local) bool { return l.Name == name }):
		if w.form == stepping {
			return "f.clo." + id
		}
		return "l." + id
	case w.kept[name]:
		return "f." + id
	}
	return id
}

// target returns the left side of an assignment to a variable. It is "_" if the variable is not declared because nothing
// reads it.
func (w *body) target(name string) string {
	if name == "_" || name == "" {
		return "_"
	}
	l := w.fn.scope.Local(name)
	if l == nil {
		return "_"
	}
	if l.Cell {
		return "*" + w.home(name)
	}
	if !w.read[name] && !w.kept[name] && !w.isParam(name) {
		return "_"
	}
	return w.home(name)
}

func (w *body) isParam(name string) bool {
	return slices.ContainsFunc(w.fn.f.Params, func(l *ir.Local) bool { return l.Name == name })
}

// at returns the position of a line in the user's source file. For line 0 this is the zero place, which means the generated
// file. at also stores the line for lastLine.
func (w *body) at(line int) place {
	if line > 0 {
		w.line = line
	}
	if line == 0 || w.fn.f.File == "" {
		return place{}
	}
	if _, ok := w.begun[line]; !ok {
		w.begun[line] = w.out.labels
	}
	// Delve sets a breakpoint at the lowest address of a line. In Step, that may be the code after a call, which a panic never reaches.
	// So only the first block of a line has the path by which editors know the file.
	isRest := w.form != plain && w.begun[line] != w.out.labels
	if w.opts.Sources == "" || isRest {
		return place{w.fn.f.File, line}
	}
	return place{w.opts.Sources + "/" + w.fn.f.File, line}
}

// localType returns the Go type with which the variable l is declared. For a cell, this is a pointer type.
func (w *body) localType(l *ir.Local) string {
	t := w.goType(w.out, l.Type)
	if l.Cell {
		return "*" + t
	}
	return t
}

// ownLocals returns the variables that the function declares. They do not include those that are fields of the frame, and those that
// are never read.
func (w *body) ownLocals() []*ir.Local {
	return slices.DeleteFunc(slices.Clone(w.fn.f.Locals), func(l *ir.Local) bool { return w.kept[l.Name] || !w.read[l.Name] })
}

// declare writes declarations for the function's local variables.
func (w *body) declare(f *file) {
	for _, l := range w.ownLocals() {
		f.linef("var %s %s", w.names[l.Name], w.localType(l))
	}
}

// payVariables writes a charge for the time that Go takes to set large variables and results to zero.
func (w *body) payVariables(out *file) {
	b := w.ofVariables(w.ownLocals())
	if w.form != stepping {
		w.addResults(&b, w.fn.f)
	}
	if steps := b.steps(); steps > 0 {
		out.write(w.at(w.fn.f.At), fmt.Sprintf("t.Spend(%d)", steps))
	}
}

// params returns the parameter list of the plain function, such as "(t *runner.Thread, x int)".
func (w *body) params() string {
	list := []string{"t *runner.Thread"}
	f := w.fn.f
	if f.Self != "" && len(f.Captures) == 0 && !w.fn.closure {
		list = append(list, w.names[f.Self]+" *"+w.types[f.Entity])
	}
	for _, p := range f.Params {
		list = append(list, w.names[p.Name]+" "+w.goType(w.out, p.Type))
	}
	return "(" + strings.Join(list, ", ") + ")"
}

func resultsOf(f *ir.Func) []*ir.Type { return ir.FuncType(f).Results }

// head returns the first line of the plain function. The plain function of a closure is the method Call.
func (w *body) head() string {
	results := w.resultTypes(w.out, resultsOf(w.fn.f), w.goType)
	if w.fn.closure {
		return fmt.Sprintf("func (l *%s) Call%s%s {", w.fn.clo(), w.params(), results)
	}
	return fmt.Sprintf("func %s%s%s {", w.fn.id, w.params(), results)
}

// writePlain writes a plain Go function for a function that cannot reach another entity. It also writes a frame if requests
// or invocations need one.
func (g *gen) writePlain(w *body) {
	if len(w.edges) > 0 {
		w.form = unwinding
	}
	w.findSteps()
	w.findBegin()
	out := g.fileOf(w.fn.f)
	w.writeBlocks()
	end := w.prologue(out)
	out.lines(w.head())
	w.declare(out)
	if w.steps == prepaid {
		out.lines("var steps int64")
	}
	if w.selfUsed && w.fn.closure {
		out.linef("%s, _ := t.Self().(*%s)", w.names[w.fn.f.Self], w.types[w.fn.f.Entity])
	}
	end()
	w.payVariables(out)
	if w.begin == 0 {
		w.payCall(out)
	}
	if w.form == unwinding {
		w.wrapUnwinding(out)
	} else {
		out.append(w.out)
	}
	out.lines("}\n")
	if w.fn.framed {
		g.writeWrapper(w, out)
	}
}

// prologue positions the following declarations before the function's statements, until end is called. Delve hides the variables of
// later lines, and pprof lists a function from its first one.
func (w *body) prologue(out *file) (end func()) {
	if !out.exact || w.form == plain {
		out.glue = w.at(w.fn.f.At)
	} else if w.fn.f.File != "" {
		out.glue = place{w.fn.f.File, 1}
	}
	return func() { out.glue = place{} }
}

// payCall writes the charge for a call of the function: a step, if it calls others, and its depth, if it is recursive.
func (w *body) payCall(out *file) {
	switch {
	case w.fn.facts.Recursive:
		out.write(w.at(w.fn.f.At), fmt.Sprintf("t.Enter(%d)", w.units()))
	case w.fn.calls:
		out.write(w.at(w.fn.f.At), "t.Spend(1)")
	}
}

// findBegin finds the block before which the function charges for its call. A function often begins with a case in which it returns without
// calling others, as in
//
//	if n == nil {
//		return 0
//	}
//
// This case is free, as the functions are that never call others. So the charge is behind it.
func (w *body) findBegin() {
	if w.form != plain {
		return
	}
	for {
		b := w.blocks[w.begin]
		branch, ok := b.End.(*ir.If)
		if !ok || callsOthers(b) {
			return
		}
		free, rest := w.reachable(branch.Then), w.reachable(branch.Else)
		next := branch.Else
		if w.anyCalls(free) {
			free, rest, next = rest, free, branch.Then
		}
		meet := slices.ContainsFunc(w.blocks, func(x *ir.Block) bool { return free[x.Name] && rest[x.Name] })
		if meet || free[b.Name] || rest[b.Name] || w.anyCalls(free) || w.reachable(w.fn.f.Block(next).Exits()...)[next] {
			return
		}
		w.begin = w.place[next]
	}
}

// anyCalls reports whether one of the named blocks calls a function of the program.
func (w *body) anyCalls(names map[string]bool) bool {
	return slices.ContainsFunc(w.blocks, func(b *ir.Block) bool { return names[b.Name] && callsOthers(b) })
}

func callsOthers(b *ir.Block) bool {
	return slices.ContainsFunc(b.Steps(), func(step ir.Step) bool {
		switch step.(type) {
		case *ir.Call, *ir.CallInterface, *ir.CallFunc, *ir.CallExtern:
			return true
		}
		return false
	})
}

// unwindSteps is the cost of catching a panic in a plain function. Go needs time to unwind the stack.
const unwindSteps = 50

// wrapUnwinding writes code that runs the blocks under a recover, and then returns from the function. After a panic in a
// block with an unwind edge, this code runs the blocks again, starting at the edge's target.
func (w *body) wrapUnwinding(out *file) {
	for i, r := range resultsOf(w.fn.f) {
		out.linef("var %s %s", w.results[i], w.goType(out, r))
	}
	out.lines("depth, pc, unw := t.Depth, 0, 0", "run := func() (done bool) {", "defer func() {", "if done || unw == 0 || t.Stopping() {", "return", "}",
		"caught := t.Caught(recover())", "t.Depth = depth")
	out.write(w.at(w.fn.f.At), fmt.Sprintf("t.Spend(%d)", unwindSteps))
	out.lines("pc = unw")
	w.switchEdges(out, "unw")
	out.lines("}()", "switch pc {")
	for i, e := range w.edges {
		out.linef("case %d:\ngoto %s", i+1, w.labels[e.To])
	}
	out.lines("}")
	out.append(w.out)
	out.lines("}", "for !run() {", "}")
	if w.fn.facts.Recursive {
		out.linef("t.Up(%d)", w.units())
	}
	if len(w.results) > 0 {
		out.linef("return %s", strings.Join(w.results, ", "))
	}
}

// switchEdges writes code that runs after a panic. The local variable named caught then contains the panic. The code
// copies it to the variable of the current unwind edge. current is the expression for the number of this edge.
func (w *body) switchEdges(out *file, current string) {
	stored := 0
	for _, e := range w.edges {
		if w.target(e.Into) != "_" {
			stored++
		}
	}
	if stored == 0 {
		out.lines("_ = caught")
		return
	}
	out.linef("switch %s {", current)
	for i, e := range w.edges {
		if slot := w.target(e.Into); slot != "_" {
			out.linef("case %d:\n%s = caught", i+1, slot)
		}
	}
	out.lines("}")
}

// units returns the depth that a call to a plain function uses: 1, plus 1 for each 512 bytes of its variables.
func (w *body) units() int {
	size := 0
	for _, l := range slices.Concat(w.fn.f.Params, w.fn.f.Locals) {
		size += min(w.sizeOf(l.Type), maxSize)
	}
	return 1 + min(size/512, 1<<20)
}

// writeBlocks writes all blocks.
func (w *body) writeBlocks() {
	w.findJumps()
	charged := w.reachable(w.blocks[w.begin].Name)
	for i, b := range w.blocks {
		if w.jumps[w.labels[b.Name]] {
			w.out.same(w.labels[b.Name] + ":")
		}
		if len(w.edges) > 0 && w.changesEdge(i) {
			w.out.same(fmt.Sprintf("%s = %d", w.edgeVar(), w.edgeOf(b)))
		}
		if w.begin == i && i > 0 {
			w.payCall(w.out)
		}
		w.block = b
		for j, in := range b.Do {
			w.instr(b, j, in)
		}
		w.free = w.begin > 0 && !charged[b.Name]
		w.term(i, b)
	}
}

// edgeVar returns the variable that holds the number of the current unwind edge.
func (w *body) edgeVar() string {
	if w.form == stepping {
		return "f.unw"
	}
	return "unw"
}

// edgeOf returns the number of a block's unwind edge, or 0 if it has none.
func (w *body) edgeOf(b *ir.Block) int {
	if b.Unwind == nil {
		return 0
	}
	return slices.Index(w.edges, *b.Unwind) + 1
}

// changesEdge reports whether the i-th block must begin with an assignment to edgeVar. This is so if control can come from
// a block with another unwind edge. It is also so if the function starts with this block and the block has an unwind edge.
func (w *body) changesEdge(i int) bool {
	b := w.blocks[i]
	edge := w.edgeOf(b)
	return i == 0 && edge != 0 || slices.ContainsFunc(w.blocks, func(from *ir.Block) bool {
		return w.edgeOf(from) != edge && slices.Contains(from.Exits(), b.Name)
	})
}

// findJumps determines which labels are needed. Go does not allow unused labels.
func (w *body) findJumps() {
	for i, b := range w.blocks {
		for _, to := range w.gotos(i, b) {
			w.jumps[w.labels[to]] = true
		}
	}
	for _, e := range w.edges {
		w.jumps[w.labels[e.To]] = true
	}
}

// gotos returns the blocks to which the terminator of the i-th block jumps with a goto statement. It omits the next block if
// control falls through to it.
func (w *body) gotos(i int, b *ir.Block) []string {
	switch t := b.End.(type) {
	case *ir.If:
		if t.Then == t.Else {
			return w.unlessNext(i, t.Then)
		}
		if w.isNext(i, t.Then) {
			return []string{t.Else}
		}
		return append([]string{t.Then}, w.unlessNext(i, t.Else)...)
	case *ir.Switch:
		var list []string
		for _, c := range t.Cases {
			list = append(list, c.To)
		}
		return append(list, w.unlessNext(i, t.Default)...)
	}
	var list []string
	for _, to := range ir.Successors(b.End) {
		list = append(list, w.unlessNext(i, to)...)
	}
	return list
}

func (w *body) isNext(i int, to string) bool { return w.place[to] == i+1 }

func (w *body) unlessNext(i int, to string) []string {
	if w.isNext(i, to) {
		return nil
	}
	return []string{to}
}

// jump writes a jump from the i-th block, unless the target is the next block. A backward jump costs a step.
func (w *body) jump(i int, to string) {
	if w.isNext(i, to) {
		return
	}
	w.goTo(i, to)
}

func (w *body) goTo(i int, to string) {
	if w.place[to] <= i {
		if w.steps == prepaid {
			w.out.same("if steps--; steps < 0 {")
			w.stmt(w.lastLine(), "steps = t.Take()")
			w.out.same("}")
		} else {
			w.stmt(w.lastLine(), "t.Spend(1)")
		}
	}
	w.out.same("goto " + w.labels[to])
}

// lastLine returns the line of the user's source for which code was written last, or the function's line if there was
// none.
func (w *body) lastLine() int {
	if w.line > 0 {
		return w.line
	}
	return w.fn.f.At
}

// temp returns a new identifier for a temporary variable.
func (w *body) temp() string {
	w.nextTmp++
	return w.local.pick(fmt.Sprintf("x%d", w.nextTmp))
}

// simple reports whether generated code may contain an expression twice. This is so for variables, literals, and fields of
// variables.
func (w *body) simple(e ir.Expr) bool {
	switch e := e.(type) {
	case *ir.Name, *ir.Lit, *ir.Global:
		return !w.fn.scope.IsSelf(e)
	case *ir.Field:
		return w.fn.scope.IsSelf(e.X) || w.simple(e.X)
	}
	return false
}
