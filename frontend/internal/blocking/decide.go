// This file chooses the mode of each site.

package blocking

import (
	"go/ast"
	"go/types"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/frontend/internal/inplace"
	"github.com/stateful-entities/sfc/frontend/internal/paths"
	"github.com/stateful-entities/sfc/internal/compile/callgraph"
	"github.com/stateful-entities/sfc/ir"
)

// A Report is the result of [Plan.Extend].
type Report struct {
	Changed  bool     // the plan has new decisions, so the program must be lowered again
	Methods  []string // the values of Site.Method that wait from now on
	Findings []Finding
	Guarded  map[ir.Step]bool // true for the steps at which the function itself always holds a durable lock
}

// A Finding is a send or lock that may be reached while Go would block there.
type Finding struct {
	*Site
	Held      Place // for a lock: where it is held beyond a transaction
	Requested bool  // requests take this mutex, too
	Unstored  bool  // nothing can record that it is held
}

// A Place is a step of a function, or its end if Step is nil.
type Place struct {
	Func *ir.Func
	Step ir.Step
}

// A use is a site in one function of the IR.
type use struct {
	*Site
	Place
}

type decider struct {
	*Plan
	*callgraph.Graph
	declaration func(*ir.Func) ast.Node
	Report
	started                        map[*ir.Func]bool
	inRequest, inProcess, inEntity map[*ir.Func]bool
	requested                      map[Key]bool // sites that have a use in a request
}

// Extend adds decisions to the plan. The program of g is lowered according to it, and marks has a step for each use of a site. declaration returns
// the source of a function, or nil.
func (p *Plan) Extend(g *callgraph.Graph, marks map[ir.Step]*Site, declaration func(*ir.Func) ast.Node) *Report {
	program := g.Program
	d := &decider{Plan: p, Graph: g, declaration: declaration, started: ir.Started(program), requested: map[Key]bool{}}
	if p.Modes == nil {
		newForm := func() form { return form{map[ast.Node][]ast.Node{}, map[ast.Node]bool{}} }
		*p = Plan{map[Key]Mode{}, map[string]bool{}, newForm(), newForm(), map[Key]bool{}}
		for _, s := range marks {
			p.direct[s.Key] = s.Direct
		}
		for fn := range d.started {
			p.Started[fn.Name] = fn.Self != ""
		}
	}
	d.inRequest = d.Reached(func(n *callgraph.Node) bool {
		return n.Func.Exported || n.Func.Creates != "" || n.Func.Name == program.Init
	})
	d.inProcess = d.Reached(func(n *callgraph.Node) bool { return d.started[n.Func] || n.Waits })
	d.inEntity = d.Reached(func(n *callgraph.Node) bool { return n.Func.Self != "" })
	d.Guarded = map[ir.Step]bool{}
	var sends, locks []use
	for _, fn := range program.Funcs {
		for step := range fn.Steps() {
			s := marks[step]
			if s == nil || !d.inRequest[fn] && !d.inProcess[fn] {
				continue
			}
			d.requested[s.Key] = d.requested[s.Key] || d.inRequest[fn]
			if s.Op == Send || s.Op == Reset || s.Op == Do {
				sends = append(sends, use{s, Place{fn, step}})
			} else {
				locks = append(locks, use{s, Place{fn, step}})
			}
		}
	}
	for _, u := range sends {
		if u.Op == Send {
			d.send(u)
		} else {
			d.call(u)
		}
	}
	for _, class := range d.classes(locks) {
		d.mutex(class)
	}
	return &d.Report
}

// set adds to the mode of a site. Modes only grow, so that the compilation ends.
func (d *decider) set(u use, m Mode) {
	old := d.Modes[u.Key]
	m = Mode{m.Checked || old.Checked, m.Waits || old.Waits, m.Durable || old.Durable, m.Kept || old.Kept}
	d.Modes[u.Key], d.Changed = m, d.Changed || m != old
	if m.Waits && u.Method != "" {
		d.Methods = append(d.Methods, u.Method)
	}
}

// transactions returns the nodes that would cease to be, or be part of, one transaction if u waited.
func (d *decider) transactions(u use) []*callgraph.Node {
	return slices.DeleteFunc(callgraph.Above(d.Of(u.Func), callgraph.Runs), func(n *callgraph.Node) bool { return n.Waits })
}

// give gives the form f to the function of u and to the transactions around it, unless one of them is excluded. It reports whether it has.
func (d *decider) give(f form, u use) bool {
	funcs := append(callgraph.Funcs(d.transactions(u)), u.Func)
	if slices.ContainsFunc(funcs, func(fn *ir.Func) bool { return f.excluded[d.declaration(fn)] }) {
		return false
	}
	for _, fn := range funcs {
		own, uses := d.declaration(fn), []*ir.Func{fn}
		if fn.Self != "" && !inplace.Is(fn) {
			uses = callgraph.Funcs(callgraph.Below(d.Of(fn), callgraph.Call))
		}
		for _, used := range uses {
			if at := d.declaration(used); own != nil && at != nil && (used == fn || used.Self == "" || inplace.Is(used)) {
				f.given[own] = append(f.given[own], at)
			}
		}
	}
	return true
}

// send decides about a send that cannot wait yet. In code that only processes run, it waits unless that would split a transaction that writes.
func (d *decider) send(u use) {
	if !d.inProcess[u.Func] {
		return
	}
	if !d.requested[u.Key] && d.shouldWait(u) && d.give(d.divided, u) {
		d.set(u, Mode{Waits: true})
	}
	d.Findings = append(d.Findings, Finding{Site: u.Site, Requested: d.requested[u.Key]})
}

// shouldWait reports whether the transactions around a send have nothing else to undo, or are of no use because it is sure to block: the channel has
// no buffer, or a loop fills it. Unless both hold, the latter only counts for a transaction that is a whole process.
func (d *decider) shouldWait(u use) bool {
	above := callgraph.Above(d.Of(u.Func), callgraph.Runs)
	whole := !slices.ContainsFunc(above, func(n *callgraph.Node) bool { return n.Waits || strings.Contains(n.Func.Name, "$") })
	mayFail := slices.ContainsFunc(callgraph.Funcs(d.transactions(u)), paths.ReturnsError)
	writes := slices.ContainsFunc(callgraph.Below(d.transactions(u), callgraph.Runs), func(n *callgraph.Node) bool {
		starts := slices.ContainsFunc(n.Out, func(e *callgraph.Edge) bool { return e.Kind == callgraph.Start })
		ends := n.Func.Name == "sfc.closeSignal" || n.Signal && (n.Func.Name == "sfc.CancelCause" || n.Func.Name == "sfc.Timer.set")
		return n.Writes || !whole && (starts || ends && mayFail)
	})
	unbuffered := u.Unbuffered && slices.ContainsFunc(d.Channels[u.Step], makesUnbuffered)
	repeats := d.Repeats(u.Func, u.Step)
	fills := repeats && u.Single && !slices.ContainsFunc(callgraph.Funcs(above), paths.ReturnsError)
	return !writes || unbuffered && repeats || whole && (unbuffered || fills)
}

// makesUnbuffered reports whether a step that makes a channel has the size 0.
func makesUnbuffered(step ir.Step) bool {
	call, ok := step.(*ir.Call)
	if !ok || len(call.Args) != 1 {
		return false
	}
	size, ok := call.Args[0].(*ir.Lit)
	return ok && size.Value == int64(0)
}

// call decides about a Reset, which must start a goroutine if its timer runs one, or a Do, which blocks while another goroutine waits in it.
func (d *decider) call(u use) {
	needed := u.Op == Reset && d.Program.Func("sfc.AfterFunc") != nil || u.Op == Do && d.Waits(d.Program.Func("sfc.Once.DoNow"))
	if !needed || !d.inProcess[u.Func] || d.inEntity[u.Func] {
		return
	}
	if u.Op == Reset && !d.requested[u.Key] && d.give(d.divided, u) {
		d.set(u, Mode{Waits: true})
	}
	d.Findings = append(d.Findings, Finding{Site: u.Site})
}

// AsMethod returns "T.m" for the name "(*T).m", which a method has if it waits.
func AsMethod(name string) string {
	return strings.Replace(strings.TrimPrefix(name, "(*"), ").", ".", 1)
}

// inState reports whether the mutex of u may be a part of an entity.
func (d *decider) inState(u use) bool { return u.OfEntity || d.inEntity[u.Func] }

// mayAlias reports whether a and b may use the same mutex. It need not be symmetric.
func (d *decider) mayAlias(a, b use) bool {
	switch {
	case a.Op == Address && b.Variable == nil && !b.Promoted:
		return true
	case a.Path != "" && b.Path != "":
		return a.Path == b.Path
	case (a.OfEntity || b.OfEntity) && d.inState(a) != d.inState(b):
		return false
	}
	return a.Variable == b.Variable && a.Promoted == b.Promoted || a.Promoted && b.Variable != nil && b.Variable.Embedded()
}

// classes partitions uses so that those of one mutex are together.
func (d *decider) classes(rest []use) (all [][]use) {
	for len(rest) > 0 {
		class := []use{rest[0]}
		rest = rest[1:]
		for i := 0; i < len(class); i++ {
			rest = slices.DeleteFunc(rest, func(u use) bool {
				same := d.mayAlias(u, class[i]) || d.mayAlias(class[i], u)
				if same {
					class = append(class, u)
				}
				return same
			})
		}
		all = append(all, class)
	}
	return all
}

// mutex decides about the uses of a class of mutexes. They stay as they are if each lock is released in the transaction that takes it.
func (d *decider) mutex(class []use) {
	has := func(is func(use) bool) bool { return slices.ContainsFunc(class, is) }
	if !has(func(u use) bool { return d.inProcess[u.Func] }) || !has(func(u use) bool { return !u.Waits }) && !has(d.inState) {
		return
	}
	h := d.findHeld(class)
	// A Lock and its Unlock may be in functions with different roles. Neither may be skipped then.
	if has(func(u use) bool { return !u.Skipped && !u.OfEntity && u.Op != Address }) && has(func(u use) bool { return h.unbalanced(u.Func) }) {
		for _, u := range class {
			if u.Skipped && !u.OfEntity && d.give(d.checked, u) {
				d.set(u, Mode{Checked: true})
			}
		}
	}
	if h.beyond.Func == nil {
		return
	}
	// Unless leaves is set, only mutexes in the memory of a process are held for long.
	leaves := has(func(u use) bool {
		return (d.inState(u) || d.inRequest[u.Func]) && (u.Op == Address || u.Tries() || d.Waits(u.Func) || h.unbalanced(u.Func))
	})
	// A durable lock cannot replace a mutex that some code reaches without knowing its entity.
	unnamed := map[*types.Var]bool{}
	for _, u := range class {
		unnamed[u.Variable] = unnamed[u.Variable] || u.Path == "" && d.inState(u)
	}
	promoted := has(func(u use) bool { return u.Promoted && d.inState(u) })
	named := func(u use) bool { return u.Path != "" && !unnamed[u.Variable] && !promoted }
	handedOut := has(func(u use) bool { return u.Op == Address && named(u) })
	requested := has(func(u use) bool { return u.Locks() && d.requested[u.Key] })
	for _, u := range class {
		if !leaves && (u.OfEntity || !d.inProcess[u.Func]) {
			continue
		}
		m := Mode{Checked: true, Durable: named(u) || handedOut && u.Variable == nil && !u.Promoted}
		m.Waits = u.Op != Address && !d.requested[u.Key] && (named(u) || m.Durable && !u.OfEntity || !d.inState(u)) && d.mayWait(u, h)
		m.Kept = m.Durable && !m.Waits && h.unbalanced(u.Func)
		if (m.Durable || !u.Waits && u.Op != Address) && (h.certain || d.give(d.checked, u)) {
			d.set(u, m)
		}
		if u.Locks() {
			u.Direct = d.direct[u.Key]
			unstored := !m.Durable && (strings.Count(u.Path, ".") == 1 || u.Promoted && u.Func.Self != "")
			d.Findings = append(d.Findings, Finding{u.Site, h.beyond, requested, unstored})
		}
	}
	if has(named) {
		for step, always := range h.always {
			d.Guarded[step] = d.Guarded[step] || always
		}
	}
}

// mayWait reports whether the function of u, which only processes run, should wait for the lock.
func (d *decider) mayWait(u use, h *held) bool {
	return d.Waits(u.Func) || h.certain && d.give(d.divided, u)
}
