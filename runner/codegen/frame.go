// This file writes frames: the struct, Step, Unwind, and the codec. The codec depends on the continuation, since
// other variables are live at each split point.

package codegen

import (
	"fmt"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/ir"
)

// writeSuspending writes the frame type of a function that can reach another entity, with all its methods.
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
	g.writeFrameCodec(w, out)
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

// writeFrame writes the struct type of a frame, the function that creates such frames, and the methods Func, Args and
// Results.
func (g *gen) writeFrame(w *body, out *file) {
	fn := w.fn
	out.linef("// %s is a call of %s.", fn.frame(), fn.f.Name)
	out.linef("type %s struct {\n_ [0]func()\npc int%s", fn.frame(), w.waitsTag()) // a type that cannot be compared needs no code for ==
	if len(w.edges) > 0 && w.form == stepping {
		out.lines("unw int // unwind edge in force, 0 for none")
	}
	if w.hasClo() {
		out.linef("clo *%s", fn.clo())
	}
	if w.hasDraft() {
		out.linef("draft *%s // the receiver, if it is under construction", g.types[fn.f.Entity])
	}
	var args, results []string
	for _, p := range fn.f.Params {
		out.linef("%s %s%s", w.names[p.Name], w.goType(out, p.Type), w.variableTag(p))
		args = append(args, "&f."+w.names[p.Name])
	}
	for _, l := range w.keptLocals() {
		out.linef("%s %s%s", w.names[l.Name], w.localType(l), w.variableTag(l))
	}
	for i, r := range resultsOf(fn.f) {
		out.linef("r%d %s", i, g.goType(out, r))
		results = append(results, fmt.Sprintf("&f.r%d", i))
	}
	out.lines("}\n")
	if fn.made {
		g.writeMaker(w, out)
	}
	out.linef("func (*%s) Func() *runner.Func { return &%s }", fn.frame(), fn.desc())
	out.linef("func (f *%s) Args() []any { return %s }", fn.frame(), anyList(args))
	out.linef("func (f *%s) Results() []any { return %s }\n", fn.frame(), anyList(results))
}

func anyList(list []string) string {
	if len(list) == 0 {
		return "nil"
	}
	return "[]any{" + strings.Join(list, ", ") + "}"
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
	out.linef("func %s(%s) *%s {\nf := t.New(&%s).(*%s)", fn.maker(), strings.Join(params, ", "), fn.frame(), fn.desc(), fn.frame())
	out.lines(sets...)
	out.lines("return f", "}\n")
}

func (g *gen) writeStep(w *body, out *file) {
	fn := w.fn
	out.linef("func (f *%s) Step(t *runner.Thread) runner.Op {", fn.frame())
	w.declare(out)
	w.payVariables(out)
	if w.selfUsed {
		self, state := w.names[fn.f.Self], g.types[fn.f.Entity]
		out.linef("%s, _ := t.Self().(*%s)", self, state)
		if w.hasDraft() {
			out.linef("if f.draft != nil {\n%s = f.draft\n}", self)
		}
	}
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

// writeUnwind writes the frame's method Unwind, unless the function has no unwind edges. See runner.Unwinder.
func (g *gen) writeUnwind(w *body, out *file) {
	if len(w.edges) == 0 {
		return
	}
	out.linef("func (f *%s) Unwind(caught *runner.Panic) bool {\nif f.unw == 0 {\nreturn false\n}", w.fn.frame())
	w.switchEdges(out, "f.unw")
	out.linef("f.pc = %d + f.unw\nreturn true\n}\n", len(w.splits))
}

// writeFrameCodec writes the frame's methods Enc and Dec. What they encode depends on pc: the arguments before the first
// step, the live variables at a split point, and the results at the end.
func (g *gen) writeFrameCodec(w *body, out *file) {
	fn := w.fn
	g.use(out, runnerPath)
	var all coding
	point := func(pc string, values coding) {
		all.enc = append(append(all.enc, "case "+pc+":"), values.enc...)
		all.dec = append(append(all.dec, "case "+pc+":"), values.dec...)
	}
	point("0", w.codecOf(fn.f.Params))
	for i, split := range w.splits {
		vars := split.Stored(fn.scope)
		live := w.codecOf(vars)
		for k := len(live.dec) - len(vars); k < len(live.dec) && fn.facts.Waits; k++ { // other code may have stored the frame
			live.dec[k] = "if d.Variable() {\n" + live.dec[k] + "\n}"
		}
		if edge := w.edgeOf(split.Block); edge != 0 {
			live.dec = append(live.dec, fmt.Sprintf("f.unw = %d", edge))
		}
		point(fmt.Sprint(i+1), live)
	}
	var results coding
	for i, r := range resultsOf(fn.f) {
		results.add(g.codecCall(out, r, fmt.Sprintf("f.r%d", i), fn.stored))
	}
	point("runner.Done", results)
	out.linef("func (f *%s) Enc(e *runner.Enc) {\ne.Pc(f.pc)", fn.frame())
	writeSwitch(out, all.enc)
	out.linef("func (f *%s) Dec(d *runner.Dec) {\nf.pc = d.Pc()", fn.frame())
	writeSwitch(out, all.dec)
}

// writeSwitch writes the rest of a method: a switch over f.pc with the cases in lines, and the closing brace of the method.
// It omits empty cases, and the whole switch if all are empty.
func writeSwitch(out *file, lines []string) {
	var kept []string
	for i, line := range lines {
		if strings.HasPrefix(line, "case ") && (i+1 == len(lines) || strings.HasPrefix(lines[i+1], "case ")) {
			continue
		}
		kept = append(kept, line)
	}
	if len(kept) > 0 {
		out.lines("switch f.pc {")
		out.lines(kept...)
		out.lines("}")
	}
	out.lines("}\n")
}

// codecOf returns statements that write and read the frame's closure and draft, if it has them, and the given variables.
func (w *body) codecOf(vars []*ir.Local) (both coding) {
	out := w.fileOf(w.fn.f)
	if w.hasClo() {
		c := w.cloCodec(w.fn)
		both.add(fmt.Sprintf("runner.EncPtr(e, f.clo, put_%s)", c.id), fmt.Sprintf("f.clo = runner.DecPtr(d, fill_%s)", c.id))
	}
	if w.hasDraft() {
		both.add(w.codecCall(out, ir.PtrType(ir.NamedType(w.fn.f.Entity)), "f.draft", false))
	}
	for _, l := range vars {
		t := l.Type
		if l.Cell {
			t = ir.PtrType(t)
		}
		both.add(w.codecCall(out, t, "f."+w.names[l.Name], w.fn.stored))
	}
	return both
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
	out.linef("func (f *%s) Step(t *runner.Thread) runner.Op {", fn.frame())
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
	g.writeFrameCodec(w, out)
}
