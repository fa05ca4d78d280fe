// This file refuses programs in which something else than a process waits.

package frontend

import (
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/frontend/alias"
	"github.com/stateful-entities/sfc/internal/diag"
	"github.com/stateful-entities/sfc/ir"
)

// waits refuses functions that clients can request, and methods of entities, if they may wait: a request that waits would hold all
// entities that it has touched. It also refuses processes that wait, and read and then change a field of an entity.
func (f *finisher) waits() {
	if !slices.ContainsFunc(f.IR.Funcs, func(fn *ir.Func) bool { return fn.Outside != "" }) {
		return
	}
	closures := map[string]bool{}
	for _, fn := range f.IR.Funcs {
		for step := range fn.Steps() {
			if c, ok := step.(*ir.Closure); ok {
				closures[c.Func] = true
			}
		}
	}
	for _, fn := range f.IR.Funcs {
		if !f.facts.Func(fn.Name).Waits || fn.Outside != "" || closures[fn.Name] {
			continue
		}
		if isTransaction(fn) {
			f.refuseWaiting(fn)
			continue
		}
		f.refuseUpdates(fn)
	}
}

// markAtomic marks the functions that waits would refuse, although the points-to analysis shows that they do not wait. All others stay as they
// are, since a mark changes the transactions of the processes that call them.
func (f *finisher) markAtomic(r *alias.Report) {
	f.waiting = r.Waiting()
	for _, fn := range f.IR.Funcs {
		if waits, reached := f.waiting[fn]; reached && !waits && fn.File != "" && len(fn.Captures) == 0 && f.facts.Func(fn.Name).Waits {
			fn.Atomic = isTransaction(fn) || len(f.lostUpdates(fn)) > 0
		}
	}
	f.facts = ir.Complete(f.IR)
}

// isTransaction reports whether fn must not wait, unless it is a closure.
func isTransaction(fn *ir.Func) bool { return fn.Exported || fn.Self != "" || fn.Creates != "" }

// noteWaitingMethods adds to f.Waiting the methods that were lowered as transactions, but wait and can run in their process instead, or are never called.
func (f *finisher) noteWaitingMethods() {
	for _, fn := range f.IR.Funcs {
		at := f.Nodes[fn]
		if fn.Self == "" || at == nil || f.Waiting == nil || !f.facts.Func(fn.Name).WaitsByType {
			continue
		}
		for m, d := range f.Funcs {
			if d.Decl.Pos() <= at.Pos() && at.Pos() <= d.Decl.Name.Pos() && (f.checked.NamesWaiting(m) || !f.checked.Functions()[m]) {
				f.Waiting[m.FullName()] = true
			}
		}
	}
}

// fieldAccess matches the name of a method that package lower makes for an access to a field: the field, and the kind of access.
var fieldAccess = regexp.MustCompile(`^([^.$]+\.[\pL\pN_]*)[^$]*\$(get|address|set|entry|delete|)`)

// refuseUpdates refuses the assignments that fn, which waits, makes to fields of entities that it has read. Operations that the entity
// performs on the field's current value, such as += and append, lose no change of another request, and are accepted.
func (f *finisher) refuseUpdates(fn *ir.Func) {
	for step := range fn.Steps() {
		_, invokes := step.(*ir.Invoke)
		if pos, isOperation := f.Choices[step]; invokes && isOperation {
			f.chosen[pos] = true
		}
	}
	for _, in := range f.lostUpdates(fn) {
		d := f.refuse("SF1602", fn, in, "%s waits, and may change the field %s: that would be a transaction of its own, apart from the reads before it", inWords(fn.Name), fieldAccess.FindStringSubmatch(in.Method)[1]).
			WithHelp("make the change in a method that the process calls")
		f.updates[d] = f.Nodes[in]
	}
}

// lostUpdates returns the assignments that refuseUpdates refuses.
func (f *finisher) lostUpdates(fn *ir.Func) (list []*ir.Invoke) {
	read := map[string]bool{}
	for step := range fn.Steps() {
		in, ok := step.(*ir.Invoke)
		if !ok {
			continue
		}
		_, isOperation := f.Choices[in]
		switch m := fieldAccess.FindStringSubmatch(in.Method); {
		case isOperation || m == nil || m[2] == "":
		case m[2] == "get" || m[2] == "address":
			read[m[1]] = true
		case read[m[1]]:
			list = append(list, in)
		}
	}
	return list
}

// waitIn returns a verb phrase for a call to a function that waits by itself: one outside, or one of package concurrent.
func waitIn(fn *ir.Func) string {
	name, _, _ := strings.Cut(strings.TrimPrefix(fn.Name, "sfc."), "[")
	switch name {
	case "Select", "Receive", "Send":
		return "waits for a channel"
	case "BeginCall":
		return "makes an outside call"
	case "Go", "AfterFunc":
		return "starts a goroutine that shares its memory"
	}
	return "calls " + name
}

// refuseWaiting reports that fn waits, with the calls that lead to the function for which it does.
func (f *finisher) refuseWaiting(fn *ir.Func) {
	root, text := fn, inWords(fn.Name)
	var related []func(*diag.Diagnostic)
	byValue := false
	for seen := []*ir.Func{fn}; ; seen = append(seen, fn) {
		next, call := f.waitingCall(fn, seen)
		if next == nil {
			return // it waits only by calling itself
		}
		if _, ok := call.(*ir.CallFunc); ok {
			byValue = true
		}
		if next.Outside != "" || next.File == "" {
			d := f.refuse("SF1601", fn, call, "%s %s: a request that waits holds everything that it has touched", text, waitIn(next)).
				WithHelp("start a process that waits: `go f(x)`, where clients cannot request f").
				WithHelp("or make the call later: `time.AfterFunc(d, f)`")
			if root.Exported && root.Creates == "" {
				d.WithHelp("or let clients wait for its result: with `//sfc:process` above %s, a request starts it as a process, and it is no transaction", root.Name)
			}
			if root.Exported && root.Self == "" {
				d.WithHelp("or, if only processes call %s: give it a name that begins with a lower-case letter, so that clients cannot request it", root.Name)
			}
			if byValue {
				d.WithHelp("or, if another function is meant: keep the functions that wait in other variables, lists and maps than those that requests call")
			}
			for _, add := range related {
				add(d)
			}
			return
		}
		at := f.at(fn, call)
		text += fmt.Sprintf(" calls %s (%s:%d), which", inWords(next.Name), path.Base(fn.File), ir.Line(call))
		said := inWords(fn.Name) + " calls " + inWords(next.Name)
		related = append(related, func(d *diag.Diagnostic) { d.WithRelated(at, "%s", said) })
		fn = next
	}
}

// waitingCall returns a function that waits and that fn calls, and the call. It leaves out those that only wait by way of the functions in seen.
func (f *finisher) waitingCall(fn *ir.Func, seen []*ir.Func) (next *ir.Func, call ir.Step) {
	scope := ir.NewScope(f.IR, fn)
	for step := range fn.Steps() {
		for _, to := range f.facts.Callees(scope, step) {
			if f.facts.Func(to.Name).Waits && (next == nil || !f.waiting[next] && f.waiting[to]) && f.leadsToWait(to, seen) {
				next, call = to, step
			}
		}
	}
	return next, call
}

// leadsToWait reports whether fn is, or may call, a function that waits by itself, without passing a function in seen.
func (f *finisher) leadsToWait(fn *ir.Func, seen []*ir.Func) bool {
	passed := map[*ir.Func]bool{}
	for _, g := range seen {
		passed[g] = true
	}
	for list := []*ir.Func{fn}; len(list) > 0; list = list[1:] {
		g := list[0]
		if passed[g] || !f.facts.Func(g.Name).Waits {
			continue
		}
		if passed[g] = true; g.Outside != "" || g.File == "" {
			return true
		}
		scope := ir.NewScope(f.IR, g)
		for step := range g.Steps() {
			list = append(list, f.facts.Callees(scope, step)...)
		}
	}
	return false
}
