// This file warns of changes that are undone because a function returns an error to a waiting process.

package frontend

import (
	"go/ast"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/frontend/internal/paths"
	"github.com/stateful-entities/sfc/ir"
)

// changes is what a function has changed on a path.
type changes struct {
	first    ir.Step // the first step whose effect a rollback undoes, or nil
	received bool    // one of them takes a value from a signal
	wrote    bool    // to memory that may be the state of a caller
	// refused is set if another entity has refused a change, and nothing has changed since. Undoing the changes before that is what transactions are for.
	refused bool
}

// undoneCheck is the state of the method undone.
type undoneCheck struct {
	*finisher
	graph     *paths.Graph
	summaries map[*ir.Func][]paths.Outcome[changes]
	writes    map[ir.Step]bool    // to the state of the own entity
	cases     map[ir.Step]changes // by the first step of a case of a select: what its operation changes
}

// undone warns of each function that a waiting process calls as a transaction, and that may return an error after it has changed something.
func (f *finisher) undone() {
	if !slices.ContainsFunc(f.IR.Funcs, func(fn *ir.Func) bool { return fn.Outside != "" }) {
		return
	}
	u := &undoneCheck{f, paths.NewGraph(f.IR, f.facts), map[*ir.Func][]paths.Outcome[changes]{}, map[ir.Step]bool{}, map[ir.Step]changes{}}
	calls := u.transactions()
	below := u.graph.Below(func(fn *ir.Func) bool { return calls[fn].fn != nil })
	funcs := slices.DeleteFunc(slices.Clone(f.IR.Funcs), func(fn *ir.Func) bool { return !below[fn] })
	for _, fn := range funcs {
		for _, step := range f.facts.WritingSteps(fn) {
			u.writes[step] = true
		}
		u.findCases(fn)
	}
	paths.Summarize(u.graph, funcs, u.summaries, u.transfer)
	for _, fn := range funcs {
		call, change := calls[fn], u.undoneIn(fn)
		if change == nil || call.fn == nil {
			continue
		}
		if to := u.graph.Callees(change); len(to) == 1 && to[0].File != "" && u.undoneIn(to[0]) != nil { // such as for a method value
			fn, change = to[0], u.undoneIn(to[0])
		}
		d := f.refuse("SF1610", fn, change, "%s may return an error to a waiting process after this, which undoes it: the call is a transaction", inWords(fn.Name))
		if call.fn.File != "" {
			d = d.WithRelated(f.at(call.fn, call.step), "the process calls it here")
		}
		d.AsWarning().WithHelp("to keep the change, make it in a call without an error result, or return the error before another result: `(error, bool)`").
			WithHelp("or, if it should not stay, return the error before the change")
	}
}

// undoneIn returns a change of fn that an error may follow, or nil.
func (u *undoneCheck) undoneIn(fn *ir.Func) ir.Step {
	for _, o := range u.summaries[fn] {
		if paths.ReturnsError(fn) && o.Last != paths.No && o.Property.first != nil && (o.Property.received || !o.Property.refused) {
			return o.Property.first
		}
	}
	return nil
}

// transactions returns the functions with an error result that waiting functions call as transactions, each with one of the calls.
func (u *undoneCheck) transactions() map[*ir.Func]spot {
	calls := map[*ir.Func]spot{}
	started := map[string]bool{}
	for fn := range ir.Started(u.IR) {
		started[fn.Name] = true
	}
	for _, fn := range u.IR.Funcs {
		inProcess := u.graph.Waits(fn) || ir.CheckedCall(fn) != "" && !started[fn.Name] // the error of a goroutine undoes its call too
		for step := range fn.Steps() {
			for _, to := range u.graph.Callees(step) {
				if inProcess && !u.graph.Waits(to) && to.File != "" && paths.ReturnsError(to) && (to.Suspends || to.Self != "") {
					calls[to] = spot{fn, step}
				}
			}
		}
	}
	return calls
}

// findCases adds the cases of fn's selects that may use a signal to u.cases. A receive from a context, or of a type that nothing sends, only asks
// whether the signal is closed.
func (u *undoneCheck) findCases(fn *ir.Func) {
	operations, ofContext := map[ast.Node][]*ir.Call{}, map[string]bool{}
	for step := range fn.Steps() {
		n := u.Nodes[step]
		switch s := step.(type) {
		case *ir.Call:
			if s.Func == "sfc.Context.Done" {
				ofContext[s.Into[0]] = true
			} else if strings.HasPrefix(s.Func, "sfc.Sending[") || strings.HasPrefix(s.Func, "sfc.Receiving[") {
				operations[n] = append(operations[n], s)
			}
		case *ir.Switch:
			for i, op := range operations[n] {
				receives := strings.HasPrefix(op.Func, "sfc.Receiving[")
				from, isName := op.Args[0].(*ir.Name)
				if i < len(s.Cases) && u.hasSignals(op.Func) && u.IR.Func("sfc.Sending"+elementOf(op.Func)) != nil && (!isName || !ofContext[from.Name]) {
					u.cases[fn.Block(s.Cases[i].To).Steps()[0]] = changes{first: s, received: receives}
				}
			}
		}
	}
}

// elementOf returns the type arguments in the name of a function on channels, such as "[int]".
func elementOf(function string) string { return function[max(0, strings.Index(function, "[")):] }

func (u *undoneCheck) hasSignals(function string) bool {
	return u.IR.Type("sfc.signal"+elementOf(function)) != nil
}

// changesSignal reports whether a function of package concurrent may change a signal or a shared timer.
func (u *undoneCheck) changesSignal(function string) bool {
	switch name, _, _ := strings.Cut(function, "["); name {
	case "sfc.SendNow", "sfc.Close":
		return u.hasSignals(function)
	case "sfc.Cancel", "sfc.CancelCause":
		return u.IR.Func("sfc.scope.sharedCancel") != nil
	case "sfc.Timer.Stop", "sfc.Timer.ResetNow", "sfc.NewAlarm":
		return u.IR.Func("sfc.NewAlarm") != nil || u.IR.Func("sfc.NewTimerShared") != nil
	}
	return false
}

// then returns c followed by next.
func (c changes) then(next changes) changes {
	c.refused = next.refused || c.refused && next.first == nil
	if c.received, c.wrote = c.received || next.received, c.wrote || next.wrote; c.first == nil {
		c.first = next.first
	}
	return c
}

func (u *undoneCheck) transfer(fn *ir.Func, step ir.Step, c changes) (list []paths.Outcome[changes]) {
	c = c.then(u.cases[step])
	if fn.File != "" {
		c = c.then(u.own(step))
	}
	for _, to := range u.graph.Callees(step) {
		_, direct := step.(*ir.Call)
		refuses := !direct && to.Self != "" && !strings.Contains(to.Name, "$") && paths.ReturnsError(to) && !u.facts.Func(to.Name).ReadOnly
		for _, o := range u.summaries[to] {
			if o.Property.first != nil || o.Property.wrote && u.writes[step] && to.Self == "" {
				o.Property.first = step
			}
			if refuses && o.Last != paths.No && o.Property.first == nil {
				list = append(list, paths.Outcome[changes]{Property: c.then(changes{refused: true}), Last: paths.Yes})
				o.Last = paths.No
			}
			list = append(list, paths.Outcome[changes]{Property: c.then(o.Property), Last: o.Last})
		}
	}
	if _, isLibrary := step.(*ir.CallExtern); isLibrary || u.graph.Callees(step) == nil {
		list = append(list, paths.Outcome[changes]{Property: c})
	}
	return list
}

// own returns what a step changes apart from the functions of the program that it calls.
func (u *undoneCheck) own(step ir.Step) (c changes) {
	changed := u.writes[step]
	switch s := step.(type) {
	case *ir.Create, *ir.Destroy, *ir.Start:
		changed = true
	case *ir.Call:
		changed = u.changesSignal(s.Func)
	case *ir.CallFunc, *ir.CallInterface, *ir.Invoke, *ir.Append:
		changed = false
	case *ir.Set:
		_, isLocal := s.Place.(*ir.Name)
		c.wrote = !isLocal
	case *ir.MapSet, *ir.MapDel, *ir.Clear, *ir.Copy:
		c.wrote = true
	}
	if changed {
		c.first = step
	}
	return c
}
