// This file chooses the names of a program's declarations and determines what to generate for each function.

package codegen

import (
	"slices"

	"github.com/stateful-entities/sfc/ir"
)

// fun describes what is generated for a function: a plain Go function, a frame, or both.
type fun struct {
	f     *ir.Func
	facts *ir.FuncFacts
	scope *ir.Scope
	id    string // identifier of the plain function; the frame, its descriptor and others have prefixes

	framed  bool // has a frame: it suspends, or it can be requested, invoked or started
	made    bool // generated code makes its frames: it is invoked or started, or it suspends and is called
	stored  bool // processes store its frames, which a later version of the program may read
	closure bool // is the body of a func literal
	value   bool // is used as a func value by its name
	onDraft bool // is called on a draft: the state of an entity that does not exist yet
	called  bool // is called by another function of the same entity, or on a draft
	calls   bool // calls other functions; calling it then costs a step

	// These are set when the function is written.
	lines    []int    // of its split points
	captures []string // the fields of its closure
	entry    string   // its runner.FrameType
}

func (f *fun) suspends() bool { return f.facts.Suspends }
func (f *fun) frame() string  { return "f_" + f.id }
func (f *fun) desc() string   { return "fn_" + f.id }
func (f *fun) maker() string  { return "new_" + f.id }
func (f *fun) clo() string    { return "cl_" + f.id }

// prepare determines what to generate for each function.
func (g *gen) prepare() {
	g.declare()
	g.facts = ir.Analyze(g.p)
	for _, fn := range g.order {
		fn.facts = g.facts.Func(fn.f.Name)
	}
	g.waits = slices.ContainsFunc(g.p.Funcs, func(f *ir.Func) bool { return f.Outside != "" })
	g.findFrames()
	g.findPaged()
	g.nameImports()
}

// declare chooses the identifiers of the program's declarations, and finds how each function is used.
func (g *gen) declare() {
	g.nameTypes()
	for _, v := range g.p.Vars {
		g.varID[v.Name] = g.global.pick(identifier(v.Name))
	}
	for _, f := range g.p.Funcs {
		fn := &fun{f: f, facts: &ir.FuncFacts{Suspends: f.Suspends}, scope: ir.NewScope(g.p, f)}
		fn.id = g.global.pick(identifier(f.Name), "", "f_", "fn_", "new_", "cl_", "fv_", "step_", "unwind_")
		g.funcs[f.Name] = fn
		g.order, g.ofEntity[f.Entity] = append(g.order, fn), append(g.ofEntity[f.Entity], fn)
	}
	for _, fn := range g.order {
		g.findRoles(fn)
	}
	for _, r := range g.p.Roots {
		if fn := g.funcs[r.Func]; r.Closure {
			fn.closure = true
		} else {
			fn.framed, fn.stored = true, true
		}
	}
	g.findDrafts()
}

// nameTypes chooses the identifiers of types. It first reserves the identifiers that Go and the runner use.
func (g *gen) nameTypes() {
	g.global.avoids = ir.TakenName
	g.global.reserve(predeclared...)
	g.global.reserve("Program", "program", "runner", codecTable, codecEntries)
	g.imports[runnerPath] = "runner"
	for _, own := range []bool{true, false} { // types of the program's own package keep their names
		for _, d := range g.p.Types {
			name := d.Name
			if d.Local != "" && d.Package == "" {
				name = d.Local
			}
			if plain := identifier(d.Name) == d.Name; plain == own {
				g.types[d.Name] = g.global.pick(identifier(name))
			}
		}
	}
	for _, e := range g.p.Entities {
		g.types["ref "+e.Name] = g.global.pick(g.types[e.Name] + "Ref")
		g.types["desc "+e.Name] = g.global.pick("t_" + g.types[e.Name])
		g.types["self "+e.Name] = g.global.pick("self_" + g.types[e.Name])
	}
}

// findRoles records whether fn calls other functions. It also marks the functions that fn calls on a draft, those that are
// bodies of func literals in fn, and those that fn uses as func values.
func (g *gen) findRoles(fn *fun) {
	for step := range fn.f.Steps() {
		switch i := step.(type) {
		case *ir.Call:
			fn.calls, g.funcs[i.Func].called = true, true
			if i.On != nil {
				g.funcs[i.Func].onDraft = true
			}
		case *ir.CallInterface, *ir.CallFunc:
			fn.calls = true
		case *ir.Closure:
			g.funcs[i.Func].closure = true
		}
		fn.calls = fn.calls || ir.IsSplit(step)
	}
	ir.WalkExprs(fn.f, func(e ir.Expr) {
		if v, ok := e.(*ir.FuncVal); ok {
			g.funcs[v.Func].value = true
		}
	})
}

// findDrafts finds all methods that run on a draft, which is the state of an entity under construction. If a method runs on
// a draft, so do the methods that it calls on its own receiver. findDrafts reports an error if such a method contains a
// closure that uses the receiver: a closure gets its receiver from the thread, which only has entities.
func (g *gen) findDrafts() {
	for changed := true; changed; {
		changed = false
		for _, fn := range g.order {
			for step := range fn.f.Steps() {
				c, ok := step.(*ir.Call)
				if ok && c.On == nil && fn.onDraft && g.funcs[c.Func].f.Self != "" && !g.funcs[c.Func].onDraft {
					g.funcs[c.Func].onDraft, changed = true, true
				}
			}
		}
	}
	for _, fn := range g.order {
		for step := range fn.f.Steps() {
			if c, ok := step.(*ir.Closure); ok && fn.onDraft && g.usesReceiver(g.funcs[c.Func].f) {
				g.fail(fn.f, c.At, "a closure over the receiver in a method that is called on an entity under construction")
			}
		}
	}
}

// usesReceiver reports whether the closure f, or a closure nested in f, needs the receiver.
func (g *gen) usesReceiver(f *ir.Func) (uses bool) {
	ir.WalkExprs(f, func(e ir.Expr) {
		name, ok := e.(*ir.Name)
		uses = uses || ok && name.Name == f.Self
	})
	for step := range f.Steps() {
		switch step := step.(type) {
		case *ir.Call:
			uses = uses || step.On == nil && g.funcs[step.Func].f.Self != ""
		case *ir.Closure:
			uses = uses || g.usesReceiver(g.funcs[step.Func].f)
		}
	}
	return uses
}

// findFrames determines which functions need a frame, and for which of them generated code creates frames itself.
func (g *gen) findFrames() {
	for _, fn := range g.order {
		fn.framed = fn.framed || fn.f.Exported || fn.suspends()
		fn.stored = fn.stored || fn.facts.Waits
		for _, name := range fn.facts.Calls {
			if to := g.funcs[name]; to != nil && to.suspends() {
				to.made = true
			}
		}
		for step := range fn.f.Steps() {
			switch i := step.(type) {
			case *ir.CallInterface:
				for _, t := range g.implementers(g.typeOf(fn, i.Recv), i.Method) {
					if t.Kind == ir.RefKind {
						m, _ := ir.MethodOf(g.p, t, i.Method)
						g.funcs[m.Name].framed, g.funcs[m.Name].made = true, true
					}
				}
			case *ir.Invoke:
				g.funcs[i.Method].framed, g.funcs[i.Method].made = true, true
			case *ir.Start:
				to := g.funcs[ir.StartedAs(g.p, i.Func).Name]
				to.framed, to.made, to.stored = true, true, true
			}
		}
	}
}

// nameImports chooses the identifiers of all packages that the program uses, so that local variables avoid them.
func (g *gen) nameImports() {
	for _, x := range g.p.Externs {
		if x.Link == "" {
			importPath, _, _ := hostName(x.Name, x.Method)
			g.importID(importPath)
		}
	}
	var visit func(t *ir.Type)
	visit = func(t *ir.Type) {
		if t == nil {
			return
		}
		if t.Kind == ir.Host {
			importPath, _, _ := hostName(t.Name, false)
			g.importID(importPath)
		}
		visit(t.Key)
		visit(t.Elem)
		for _, u := range slices.Concat(t.Params, t.Results) {
			visit(u)
		}
	}
	for _, d := range g.p.Types {
		if hostInterface(d) {
			g.importID(d.Package)
		}
		visit(d.Is)
		for _, f := range d.Struct {
			visit(f.Type)
		}
	}
	for _, fn := range g.order {
		for _, l := range slices.Concat(fn.f.Params, fn.f.Results, fn.f.Captures, fn.f.Locals) {
			visit(l.Type)
		}
		ir.WalkExprs(fn.f, func(e ir.Expr) {
			if v, ok := e.(*ir.Global); ok && ir.IsHostName(v.Name) {
				importPath, _, _ := hostName(v.Name, false)
				g.importID(importPath)
			}
		})
	}
	for _, importPath := range []string{"time", "math", "fmt", "strconv", "log/slog", "sync", "unsafe"} {
		g.importID(importPath)
	}
}

// typeOf returns the type of an expression. In a verified program, every expression has one.
func (g *gen) typeOf(fn *fun, e ir.Expr) *ir.Type {
	t, err := fn.scope.TypeOf(e)
	if err != nil {
		g.fail(fn.f, 0, "%v", err)
		return ir.Basic(ir.Any)
	}
	return t
}

func (g *gen) underlying(t *ir.Type) *ir.Type {
	if u := ir.Underlying(g.p, t); u != nil {
		return u
	}
	return t
}

// refID and descID return the identifiers of an entity type's reference type and descriptor.
func (g *gen) refID(entity string) string  { return g.types["ref "+entity] }
func (g *gen) descID(entity string) string { return g.types["desc "+entity] }
