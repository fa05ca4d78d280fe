// This file chooses the mode of each site.

package blocking

import (
	"go/types"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/frontend/internal/paths"
	"github.com/stateful-entities/sfc/ir"
)

// A Report is the result of [Plan.Decide].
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
	*paths.Graph
	Report
	started                        map[*ir.Func]bool
	inRequest, inProcess, inEntity map[*ir.Func]bool
	requested                      map[Key]bool // sites that have a use in a request
}

// Decide adds decisions to the plan. program is lowered according to it, and marks has a step for each use of a site.
func (p *Plan) Decide(program *ir.Program, marks map[ir.Step]*Site) *Report {
	d := &decider{Plan: p, Graph: paths.NewGraph(program, ir.Analyze(program)), started: ir.Started(program), requested: map[Key]bool{}}
	if p.Modes == nil {
		*p = Plan{map[Key]Mode{}, map[string]bool{}, map[decision][]*ir.Func{}, map[decision]bool{}, map[Key]bool{}}
		for _, s := range marks {
			p.direct[s.Key] = s.Direct
		}
		for fn := range d.started {
			p.Started[fn.Name] = fn.Self != ""
		}
	}
	d.inRequest = d.Below(func(fn *ir.Func) bool { return fn.Exported || fn.Creates != "" || fn.Name == program.Init })
	d.inProcess = d.Below(func(fn *ir.Func) bool { return d.started[fn] || d.Waits(fn) })
	d.inEntity = d.Below(func(fn *ir.Func) bool { return fn.Self != "" })
	d.Guarded = map[ir.Step]bool{}
	var sends, locks []use
	for _, fn := range program.Funcs {
		for step := range fn.Steps() {
			s := marks[step]
			if s == nil || !d.inRequest[fn] && !d.inProcess[fn] {
				continue
			}
			if d.requested[s.Key] = d.requested[s.Key] || d.inRequest[fn]; s.Op == Send || s.Op == Reset || s.Op == Do {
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

// allows reports whether a decision of the tier t can be made about u, and notes that it is. A function that waits already is no suspect.
func (d *decider) allows(u use, t tier) bool {
	x := decision{u.Key, t}
	if !d.denied[x] {
		d.made[x] = append(append(d.made[x], u.Func), slices.DeleteFunc(d.Above(u.Func), d.Waits)...)
	}
	return !d.denied[x]
}

// send decides about a send that cannot wait yet. It may be right as it is, if the buffer has room or the receiver always comes first. The more likely it
// is to block, the more may change so that it can wait: a transaction that writes, and then the code that stored processes need.
func (d *decider) send(u use) {
	if !d.inProcess[u.Func] {
		return
	}
	above := d.Above(u.Func)
	stored := slices.ContainsFunc(above, func(fn *ir.Func) bool { return d.Waits(fn) || strings.Contains(fn.Name, "$") })
	writes := slices.ContainsFunc(above, func(fn *ir.Func) bool {
		return slices.ContainsFunc(d.Facts.Func(fn.Name).Locks, func(entity string) bool { return entity != "SfcSignal" })
	})
	repeats := d.Repeats(u.Func, u.Step)
	fills := repeats && u.Single && !slices.ContainsFunc(above, paths.ReturnsError)
	if !d.requested[u.Key] && (u.Unbuffered && repeats || !stored && (u.Unbuffered || fills || !writes)) && d.allows(u, waitingSends) {
		d.set(u, Mode{Waits: true})
	}
	d.Findings = append(d.Findings, Finding{Site: u.Site, Requested: d.requested[u.Key]})
}

// call decides about a Reset, which must start a goroutine if its timer runs one, or a Do, which blocks while another goroutine waits in it.
func (d *decider) call(u use) {
	needed := u.Op == Reset && d.Program.Func("sfc.AfterFunc") != nil || u.Op == Do && d.Facts.Func("sfc.Once.DoNow").Waits
	if !needed || !d.inProcess[u.Func] || d.inEntity[u.Func] {
		return
	}
	if u.Op == Reset && !d.requested[u.Key] && d.allows(u, waitingSends) {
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
			if u.Skipped && !u.OfEntity && d.allows(u, unsureChecks) {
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
		if (m.Durable || !u.Waits && u.Op != Address) && (h.certain || d.allows(u, unsureChecks)) {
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
	switch {
	case d.Waits(u.Func):
		return true
	case h.unbalanced(u.Func):
		return h.certain && d.allows(u, waitingHelpers)
	}
	return h.certain && d.allows(u, waitingSections)
}
