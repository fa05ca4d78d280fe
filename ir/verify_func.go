// This file verifies functions: declarations, control flow and definite assignment.

package ir

import (
	"regexp"
	"slices"
	"time"
)

// maxIrreducible is the largest number of blocks in a function whose control-flow graph is irreducible. The Go
// compiler needs minutes for larger ones.
const maxIrreducible = 500

func (v *verifier) function(f *Func) {
	v.s, v.types = NewScope(v.p, f), map[Expr]*Type{}
	v.name(f.Name)
	if f.File != "" {
		v.name(f.File)
	}
	v.signature(f)
	v.variables(f)
	v.defaults(f)
	if !v.graph(f) {
		return
	}
	for _, b := range f.Blocks {
		v.in(b, func() { v.block(b) })
	}
	v.assignment(f)
	if len(f.Blocks) > maxIrreducible && !reducible(f) {
		v.fail("an irreducible control-flow graph of %d blocks: more than %d are refused", len(f.Blocks), maxIrreducible)
	}
}

// signature checks the rules for methods, constructors and closures.
func (v *verifier) signature(f *Func) {
	if f.Entity != "" && v.p.Entity(f.Entity) == nil {
		v.fail("entity type %q is not declared", f.Entity)
	}
	if f.Self != "" && f.Entity == "" {
		v.fail("an own receiver needs an entity type")
	}
	if f.Self != "" && v.s.Local(f.Self) != nil {
		v.fail("%q is the own receiver and a local", f.Self)
	}
	if f.Exported && len(f.Captures) > 0 {
		v.fail("a closure cannot be exported")
	}
	if f.Entity != "" && f.Self == "" && len(f.Captures) == 0 && f.Exported {
		v.fail("a method needs its own receiver's name")
	}
	if f.Outside != "" && (f.Exported || f.Self != "" || len(f.Captures) > 0) {
		v.fail("what runs outside is a function that no client can request")
	}
	for _, name := range f.Final {
		if !finalName.MatchString(name) {
			v.fail("the final error %q is not of the form path.Name or path.Type=constant", name)
		}
	}
	if f.Outside == Select || f.Query != nil {
		v.query(f)
	}
	if f.Policy != nil {
		v.policy(f)
	}
	if f.Outside != "" && f.Atomic {
		v.fail("what runs outside is not atomic")
	}
	if f.Link != "" && !isLink(f.Link) {
		v.fail("link %q: want a quoted import path with selectors or type arguments, or a function literal", f.Link)
	}
	if n := len(f.Params); f.Variadic && (n == 0 || f.Params[n-1].Type == nil || f.Params[n-1].Type.Kind != ListKind) {
		v.fail("a variadic function's last parameter is a list")
	}
	if f.Process {
		v.starter(f)
	}
	if f.Creates == "" {
		return
	}
	ref := RefType(f.Creates)
	switch n := len(f.Results); {
	case v.p.Entity(f.Creates) == nil:
		v.fail("entity type %q is not declared", f.Creates)
	case f.Self != "":
		v.fail("a constructor is no method")
	case n < 1 || n > 2 || !f.Results[0].Type.Equal(ref) || n == 2 && !f.Results[1].Type.Equal(Basic(Error)):
		v.fail("a constructor gives %s, or %s and an error", ref, ref)
	}
}

// variables checks the names and types of all variables, and which ones are cells.
func (v *verifier) variables(f *Func) {
	seen := map[string]bool{}
	each := func(list []*Local, what string, check func(*Local)) {
		for _, l := range list {
			v.name(l.Name)
			if seen[l.Name] {
				v.fail("%s %q is declared twice", what, l.Name)
			}
			seen[l.Name] = l.Name != "_"
			if v.typ(l.Type, inLocal, 0) {
				check(l)
			}
		}
	}
	each(f.Params, "parameter", func(l *Local) {
		if l.Cell {
			v.fail("parameter %q is a cell: copy it into one", l.Name)
		}
		if l.Type.Kind == PanicKind {
			v.fail("parameter %q is a panic slot: that is a local", l.Name)
		}
	})
	each(f.Captures, "capture", func(l *Local) {
		if !l.Cell || l.Name == "_" {
			v.fail("capture %q is no cell", l.Name)
		}
	})
	each(f.Locals, "local", func(l *Local) {
		if l.Name == "_" {
			v.fail("a local cannot be called _")
		}
		if l.Cell && l.Type.Kind == PanicKind {
			v.fail("local %q is a panic slot and a cell", l.Name)
		}
	})
	for _, r := range f.Results {
		if v.valueType(r.Type) && r.Cell {
			v.fail("result %q is a cell", r.Name)
		}
	}
}

// graph checks that blocks have different names, that all targets exist, and that every block can be reached. It returns
// false if blocks, names or targets are missing or wrong, because the blocks cannot be checked any further then.
func (v *verifier) graph(f *Func) bool {
	if len(f.Blocks) == 0 {
		v.fail("the function has no blocks")
		return false
	}
	before := len(v.errs)
	names := map[string]bool{}
	for _, b := range f.Blocks {
		v.in(b, func() {
			v.name(b.Name)
			if names[b.Name] {
				v.fail("block %q is declared twice", b.Name)
			}
			if b.End == nil {
				v.fail("the block has no end")
			}
		})
		names[b.Name] = true
	}
	for _, b := range f.Blocks {
		v.in(b, func() {
			for _, to := range b.Exits() {
				if !names[to] {
					v.fail("block %q is not declared", to)
				}
			}
		})
	}
	if len(v.errs) > before {
		return false
	}
	reached := map[*Block]bool{}
	for _, b := range postorder(f) {
		reached[b] = true
	}
	for _, b := range f.Blocks {
		if !reached[b] {
			v.in(b, func() { v.fail("the block cannot be reached") })
		}
	}
	return true
}

// block checks the instructions of a block, its terminator and its unwind edge.
func (v *verifier) block(b *Block) {
	if b.Unwind != nil {
		v.slot(b.Unwind.Into)
	}
	for n, i := range b.Do {
		v.step(b, n, func() { v.instr(i) })
	}
	v.step(b, len(b.Do), func() { v.term(b.End) })
}

// step calls check for the step of b with the index n. Problems that check reports get the position of this step.
func (v *verifier) step(b *Block, n int, check func()) {
	old, at, step := v.where, v.at, b.Steps()[n]
	v.where.instr, v.where.end, v.where.at = n+1, n == len(b.Do), Line(step)
	if _, ok := v.p.positions[step]; ok {
		v.at = step
	}
	check()
	v.where, v.at = old, at
}

// eachStep calls check for each step of f, as the method step does.
func (v *verifier) eachStep(f *Func, check func(Step)) {
	v.in(f, func() {
		for _, b := range f.Blocks {
			v.in(b, func() {
				for n, s := range b.Steps() {
					v.step(b, n, func() { check(s) })
				}
			})
		}
	})
}

// slot checks that the local with the given name is a panic slot.
func (v *verifier) slot(name string) {
	if l := v.s.Local(name); l == nil || l.Type == nil || l.Type.Kind != PanicKind {
		v.fail("%q is no local of type panic", name)
	}
}

// assignment checks that every variable is assigned on all paths to its uses. It is a forward dataflow analysis. For each
// block it finds the set of variables that are assigned on all paths to the block.
//
// Parameters, captures and panic slots are always assigned. A panic may leave a block before the first instruction. So at
// the target of the unwind edge, only those variables count as assigned that are assigned at the start of the block.
func (v *verifier) assignment(f *Func) {
	l := &liveness{s: v.s, names: make([]string, len(v.s.order))}
	entry := l.set(nil)
	for name, i := range v.s.order {
		if local := v.s.locals[name]; i < len(f.Params)+len(f.Captures) || local.Type != nil && local.Type.Kind == PanicKind {
			entry.add(i)
		}
	}
	in := map[string]varSet{f.Blocks[0].Name: entry}
	order := postorder(f)
	slices.Reverse(order)
	for changed := true; changed; {
		changed = false
		for _, b := range order {
			if in[b.Name] == nil {
				continue
			}
			if b.Unwind != nil {
				changed = meet(in, b.Unwind.To, in[b.Name]) || changed
			}
			out := in[b.Name].clone()
			for _, step := range b.Steps() {
				out.union(l.set(v.s.Defs(step)))
			}
			for _, to := range Successors(b.End) {
				changed = meet(in, to, out) || changed
			}
		}
	}
	for _, b := range order {
		v.in(b, func() { v.usesAssigned(l, b, in[b.Name].clone()) })
	}
}

// meet handles a path that leads to a block. The parameter to is the name of the block, and the parameter with contains
// the variables that are assigned on this path. in[to] contains the variables that are assigned on all earlier paths. meet
// removes from in[to] the variables that are not assigned on this path, and reports whether in[to] has changed.
func meet(in map[string]varSet, to string, with varSet) bool {
	old := in[to]
	if old == nil {
		in[to] = with.clone()
		return true
	}
	changed := false
	for i := range old {
		n := old[i] & with[i]
		changed = changed || n != old[i]
		old[i] = n
	}
	return changed
}

// usesAssigned reports a problem for each variable that a block may use before it is assigned.
func (v *verifier) usesAssigned(l *liveness, b *Block, assigned varSet) {
	for n, s := range b.Steps() {
		v.step(b, n, func() {
			for _, name := range v.s.Uses(s) {
				if i, ok := v.s.order[name]; ok && !assigned.has(i) {
					v.fail("local %q may be used before it is assigned", name)
					assigned.add(i)
				}
			}
		})
		assigned.union(l.set(v.s.Defs(s)))
	}
}

// reducible reports whether the control-flow graph of f is reducible, which means that every loop has a single entry. Such a
// graph shrinks to its first block if each block with only one predecessor is merged with that. See Hecht and Ullman, "Flow
// Graph Reducibility" (1972).
func reducible(f *Func) bool {
	preds, succs := map[string]map[string]bool{}, map[string]map[string]bool{}
	link := func(from, to string) {
		if from != to { // a loop of a single block has a single entry
			preds[to][from], succs[from][to] = true, true
		}
	}
	var queue []string
	for _, b := range slices.Backward(postorder(f)) {
		preds[b.Name], succs[b.Name] = map[string]bool{}, map[string]bool{}
		queue = append(queue, b.Name)
	}
	for _, b := range f.Blocks {
		for _, to := range b.Exits() {
			link(b.Name, to)
		}
	}
	for ; len(queue) > 0; queue = queue[1:] {
		b := queue[0]
		if b == f.Blocks[0].Name || len(preds[b]) != 1 {
			continue
		}
		for into := range preds[b] {
			delete(succs[into], b)
			for to := range succs[b] {
				delete(preds[to], b)
				link(into, to)
				queue = append(queue, to)
			}
		}
		delete(preds, b)
	}
	return len(preds) == 1
}

var (
	linkString = regexp.MustCompile(`"(?:[^"\\\n]|\\.)*"`)
	linkCode   = regexp.MustCompile(`^(?:"\.|func\()[\pL\pN_.,;:=&+*\[\]{}() "]+$`)
)

// isLink reports whether text has the form of Func.Link. Generated code contains it, so it must have no comment, and not end the expression
// around it.
func isLink(text string) bool {
	code, depth := linkString.ReplaceAllString(text, `"`), 0
	for _, r := range linkString.ReplaceAllString(text, "") {
		switch r {
		case '(', '[', '{':
			depth++
		case ')', ']', '}':
			depth--
		}
		if r == '"' || depth < 0 || depth == 0 && (r == ';' || r == ',') {
			return false
		}
	}
	return depth == 0 && linkCode.MatchString(code)
}

func (v *verifier) policy(f *Func) {
	if f.Outside == "" {
		v.fail("only an outside function can have a policy")
	}
	for _, text := range []string{f.Policy.Timeout, f.Policy.Backoff, f.Policy.MaxBackoff} {
		if d, _ := time.ParseDuration(text); d <= 0 && text != "" {
			v.fail("its policy has the duration %q: want a positive one, such as 5s", text)
		}
	}
	if f.Policy.Attempts < 0 || f.Policy.Parallel < 0 {
		v.fail("its policy has a negative number")
	}
	for _, path := range f.Policy.Errors {
		if !slices.ContainsFunc(v.p.Outside, func(x *Outside) bool { return x.Path == path }) {
			v.fail("its policy names the package %q, which the program does not list under outside", path)
		}
	}
}

// finalName matches the elements of Func.Final.
var finalName = regexp.MustCompile(`^[^\s="]+\.[\pL\pN_]+(=(-?\d+|"([^"\\\n]|\\.)*"))?$`)
