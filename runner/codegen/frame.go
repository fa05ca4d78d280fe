// This file writes frames: the struct, its functions Step and Unwind, and its description; see runner.FrameType.

package codegen

import (
	"fmt"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/ir"
)

// writeSuspending writes the frame type of a function that can reach another entity, with its functions.
func (g *gen) writeSuspending(w *body) {
	w.form = stepping
	w.findSteps()
	w.findKept()
	out := g.fileOf(w.fn.f)
	w.writeBlocks()
	for _, s := range w.splits {
		w.fn.lines = append(w.fn.lines, ir.Line(s.Block.Steps()[s.Index]))
	}
	g.writeFrame(w, out)
	g.writeStep(w, out)
	g.writeUnwind(w, out)
	w.describeFrame()
	if w.fn.closure {
		out.linef("// Call is never called: a call of this closure is a frame of its own.")
		out.linef("func (*%s) Call%s { panic(%q) }\n", w.fn.clo(), g.threadSignature(out, ir.FuncType(w.fn.f)), w.fn.f.Name+" calls other entities: the host library cannot call it")
	}
}

// findKept determines which variables are fields of the frame: parameters, variables that are live across a split point,
// and all variables of blocks that can run after an unwind edge. The latter must be fields because a panic ends Step, and
// with it the local variables.
func (w *body) findKept() {
	for _, p := range w.fn.f.Params {
		w.kept[p.Name] = true
	}
	for _, l := range w.fn.f.Locals {
		w.kept[l.Name] = w.out.exact && !l.Temp // a debugger would show zero for a variable of an earlier Step
	}
	for _, s := range w.fn.facts.Splits {
		for _, n := range s.Live {
			w.kept[n] = true
		}
		if c, ok := s.Block.End.(*ir.Create); ok && s.Index == len(s.Block.Do) && c.Into != "_" && c.Into != "" {
			w.kept[c.Into] = true
		}
	}
	var targets []string
	for _, e := range w.edges {
		w.kept[e.Into] = true
		targets = append(targets, e.To)
	}
	for name := range w.reachable(targets...) {
		for _, step := range w.fn.f.Block(name).Steps() {
			for _, n := range w.fn.scope.Uses(step) {
				w.kept[n] = true
			}
		}
	}
	for _, c := range w.fn.f.Captures {
		delete(w.kept, c.Name)
	}
	delete(w.kept, "_")
}

// keptLocals returns the local variables of the function that are fields of the frame, in the order of their declarations.
func (w *body) keptLocals() []*ir.Local {
	return slices.DeleteFunc(slices.Clone(w.fn.f.Locals), func(l *ir.Local) bool { return !w.kept[l.Name] })
}

// writeFrame writes the struct type of a frame, and the function that creates such frames.
func (g *gen) writeFrame(w *body, out *file) {
	fn := w.fn
	out.linef("// %s is a call of %s.", fn.frame(), fn.f.Name)
	out.linef("type %s struct {\nFunc runner.Head\npc int%s", fn.frame(), w.waitsTag())
	if len(w.edges) > 0 && w.form == stepping {
		out.lines("unw int // unwind edge in force, 0 for none")
	}
	if w.hasClo() {
		out.linef("clo *%s", fn.clo())
	}
	if w.hasDraft() {
		out.linef("draft *%s // the receiver, if it is under construction", g.types[fn.f.Entity])
	}
	for _, p := range fn.f.Params {
		out.linef("%s %s%s", w.names[p.Name], w.goType(out, p.Type), w.variableTag(p))
	}
	for _, l := range w.keptLocals() {
		out.linef("%s %s%s", w.names[l.Name], w.localType(l), w.variableTag(l))
	}
	for i, r := range resultsOf(fn.f) {
		out.linef("r%d %s", i, g.goType(out, r))
	}
	out.lines("}\n")
	if fn.made {
		g.writeMaker(w, out)
	}
}

// openFrameFunc begins a function that gets the address of a frame. rest is its signature from the second parameter on.
func (w *body) openFrameFunc(out *file, prefix, rest string) {
	out.linef("func %s%s(run %s.Pointer, %s {\nf := (*%s)(run)\n_ = f", prefix, w.fn.id, w.use(out, "unsafe"), rest, w.fn.frame())
}

// hasClo reports whether the frame has a field for its closure, and hasDraft whether it has a field for a draft.
func (w *body) hasClo() bool   { return w.form == stepping && w.fn.closure }
func (w *body) hasDraft() bool { return w.form == stepping && w.fn.onDraft }

// writeMaker writes the function that gets a frame from the pool and sets its arguments.
func (g *gen) writeMaker(w *body, out *file) {
	fn := w.fn
	params, sets := []string{"t *runner.Thread"}, []string{}
	add := func(name, typ string) {
		params = append(params, name+" "+typ)
		sets = append(sets, fmt.Sprintf("f.%s = %s", name, name))
	}
	if w.hasClo() {
		add("clo", "*"+fn.clo())
	}
	if w.hasDraft() {
		add("draft", "*"+g.types[fn.f.Entity])
	}
	for _, p := range fn.f.Params {
		add(w.names[p.Name], g.goType(out, p.Type))
	}
	out.linef("func %s(%s) *runner.Head {\nf := (*%s)(t.Make(&%s))", fn.maker(), strings.Join(params, ", "), fn.frame(), fn.desc())
	out.lines(sets...)
	out.lines("return &f.Func", "}\n")
}

func (g *gen) writeStep(w *body, out *file) {
	fn := w.fn
	end := w.prologue(out)
	w.openFrameFunc(out, "step_", "t *runner.Thread) runner.Op")
	w.declare(out)
	w.payVariables(out)
	if w.selfUsed {
		self, state := w.names[fn.f.Self], g.types[fn.f.Entity]
		out.linef("%s, _ := t.Self().(*%s)", self, state)
		if w.hasDraft() {
			out.linef("if f.draft != nil {\n%s = f.draft\n}", self)
		}
	}
	end()
	if len(w.splits)+len(w.edges) > 0 {
		out.lines("switch f.pc {")
		for split := 1; split <= len(w.splits); split++ {
			out.linef("case %d:\ngoto %s", split, w.contLabel(split))
		}
		for i, e := range w.edges {
			out.linef("case %d:\ngoto %s", len(w.splits)+1+i, w.labels[e.To])
		}
		out.lines("}")
	}
	out.append(w.out)
	out.lines("}\n")
}

// writeUnwind writes the frame's function Unwind, unless the function has no unwind edges. See runner.Unwinder.
func (g *gen) writeUnwind(w *body, out *file) {
	if len(w.edges) == 0 {
		return
	}
	w.openFrameFunc(out, "unwind_", "caught *runner.Panic) bool")
	out.lines("if f.unw == 0 {", "return false", "}")
	w.switchEdges(out, "f.unw")
	out.linef("f.pc = %d + f.unw\nreturn true\n}\n", len(w.splits))
}

// describeFrame sets the frame's entry in the table. What is encoded depends on pc: the arguments before the first step, the live
// variables at a split point, and the results at the end.
func (w *body) describeFrame() {
	fn := w.fn
	points := []string{w.storedFields(fn.f.Params)}
	for _, split := range w.splits {
		live := w.storedFields(split.Stored(fn.scope))
		if edge := w.edgeOf(split.Block); edge != 0 {
			live = fmt.Sprint(edge, " ", live)
		}
		points = append(points, live)
	}
	var results []string
	for i, r := range resultsOf(fn.f) {
		results = append(results, w.fieldWord(w.results[i], r, fn.stored))
	}
	points = append(points, strings.Join(results, " "))
	more := ""
	if len(w.edges) > 0 {
		more += ", Unwind: unwind_" + fn.id
	}
	if fn.made {
		more += ", Pooled: true"
	}
	fn.entry = fmt.Sprintf("{Func: &%s, Type: (*%s)(nil), Step: step_%s%s, Live: %q}", fn.desc(), fn.frame(), fn.id, more, strings.Join(points, "; "))
}

// storedFields describes the frame's closure and draft, if it has them, and the given variables.
func (w *body) storedFields(vars []*ir.Local) string {
	var words []string
	if w.hasClo() {
		words = append(words, fmt.Sprint("clo:", w.closureEntry(w.fn)))
	}
	if w.hasDraft() {
		words = append(words, w.fieldWord("draft", ir.PtrType(ir.NamedType(w.fn.f.Entity)), false))
	}
	for _, l := range vars {
		t := l.Type
		if l.Cell {
			t = ir.PtrType(t)
		}
		words = append(words, w.fieldWord(w.names[l.Name], t, w.fn.stored))
	}
	return strings.Join(words, " ")
}

// writeWrapper writes a frame for a function that cannot reach another entity. Requests and invocations need such a
// frame.
func (g *gen) writeWrapper(w *body, out *file) {
	fn := w.fn
	w.form = stepping
	w.edges, w.splits = nil, nil
	w.kept = map[string]bool{}
	for _, p := range fn.f.Params {
		w.kept[p.Name] = true
	}
	onDraft := fn.onDraft
	fn.onDraft = false // the plain function has a parameter for the draft, the frame has no field for it
	defer func() { fn.onDraft = onDraft }()
	g.writeFrame(w, out)
	w.openFrameFunc(out, "step_", "t *runner.Thread) runner.Op")
	args := []string{"t"}
	if fn.f.Self != "" {
		self := w.names[fn.f.Self]
		out.linef("%s, _ := t.Self().(*%s)", self, g.types[fn.f.Entity])
		args = append(args, self)
	}
	for _, p := range fn.f.Params {
		args = append(args, "f."+w.names[p.Name])
	}
	var left []string
	for i := range fn.f.Results {
		left = append(left, fmt.Sprintf("f.r%d", i))
	}
	call := fmt.Sprintf("%s(%s)", fn.id, strings.Join(args, ", "))
	if len(left) > 0 {
		call = strings.Join(left, ", ") + " = " + call
	}
	out.lines(call, "f.pc = runner.Done", "return runner.Return", "}\n")
	w.describeFrame()
}
