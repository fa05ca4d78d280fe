// This file decides in which code a stored process continues; see the comment of the package.

package upgrade

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"github.com/stateful-entities/sfc/internal/workflow/stack"
	"github.com/stateful-entities/sfc/ir"
)

// A placement says where a process continues.
type placement struct {
	*stack.Mapping
	Verdict Verdict
	Why     string // for Old: why not in the new code; for New: a condition, or ""
	Warning string
}

// A Verdict says in which code a process continues.
type Verdict string

// The verdicts.
const (
	Unchanged Verdict = "unchanged" // in new code that does, from its wait on, what the old code would
	New       Verdict = "new"
	Old       Verdict = "old"
	Refused   Verdict = "refused"
)

// errNotKept is wrapped by the errors for processes whose old code the program lacks.
var errNotKept = errors.New("the program was compiled without the old code: compile it with --previous and the running server's URL, its data folder or its program.ir.json")

// A decision is about one process.
type decision struct {
	*pair
	stored  *stack.Mapping
	partial bool // see placer
	accept  func(*stack.Mapping) error

	root      *ir.Func
	next      *ir.Func // what root has become in the new code, or nil
	copy      *ir.Func // a function of the new version that equals root, or nil
	unchanged bool     // next equals root
}

// place returns the first placement of a process that accept accepts.
//
// Invariant: a process whose Past is zero is in a state that its present version could have reached on its own. So comparing that version with the
// next is as good as comparing those that have really run. Every other placement sets Past.
func (p *pair) place(m *stack.Mapping, partial bool, accept func(*stack.Mapping) error) (placement, error) {
	if err := p.old.check(m.Outline); err != nil {
		return placement{}, err
	}
	if err := p.sameNames(m.Outline); err != nil {
		return placement{}, err
	}
	held, err := p.heldErrors(m.Errors)
	if err != nil {
		return placement{}, err
	}
	f := p.old.Func(m.Func)
	d := &decision{pair: p, stored: m, partial: partial, accept: accept, root: f, next: p.successor(f), copy: p.twin(f, exact)}
	if d.copy != nil && d.copy.Name == origin(d.copy) && (d.next == nil || p.sameFunc(f, d.next, exact) == nil) {
		d.next, d.unchanged = cmp.Or(d.next, d.copy), true
	}
	to, why := d.withSamePast()
	if why != nil {
		past := m.Past
		if past.Changed == "" {
			past = stack.Past{Changed: culprit(why, f), Program: p.old.hash(), Place: placeOf(m.Outline)}
		}
		if to, err = d.withChangedPast(why, past.Changed); err != nil {
			return placement{}, err
		}
		to.Past = past
	}
	to.Errors, to.Operated = held, m.Operated
	return to, nil
}

// check returns an error unless v has all functions and split points of o.
func (v *version) check(o stack.Outline) error {
	if v.Func(o.Func) == nil {
		return fmt.Errorf("its version has no function %s", o.Func)
	}
	for _, g := range o.Goroutines {
		for _, frame := range g.Frames {
			if f := v.Func(frame.Func); f == nil || frame.PC > len(v.graph(f).splits) {
				return fmt.Errorf("its version has no such frame of %s", frame.Func)
			}
		}
	}
	return nil
}

func (d *decision) attempt(how policy, g *ir.Func, verdict Verdict, accept func(*stack.Mapping) error) (placement, error) {
	x := &placer{pair: d.pair, policy: how, root: d.root, partial: d.partial}
	to, err := x.process(d.stored, g)
	if err != nil {
		return placement{}, err
	}
	return placement{Mapping: to, Verdict: verdict, Why: strings.Join(x.notes, "; ")}, accept(to)
}

// withSamePast places the process in the new code, or returns what has changed in its past.
func (d *decision) withSamePast() (placement, error) {
	f, g := d.root, d.next
	var err error
	switch {
	case d.stored.Past.Changed != "":
		err = difference{what: d.stored.Past.Changed}
	case isRuntime(f):
		err = cmp.Or(d.agree(d.stored.Outline), d.canReplace(f, g))
	case f.Name != origin(f):
		err = difference{what: inWords(f)}
	default:
		if err = d.canReplace(f, g); err == nil {
			err = d.sameStarters(f, g)
		}
	}
	if err := cmp.Or(err, d.sameNumbers(d.stored.Outline)); err != nil {
		return placement{}, err
	}
	if !d.unchanged {
		return d.attempt(certain, g, New, d.accept)
	}
	if d.sameFunc(f, g, deep) != nil {
		if _, err := d.attempt(certain, g, New, acceptAny); err != nil {
			return placement{}, err
		}
	}
	return d.attempt(same, g, Unchanged, d.accept)
}

// withChangedPast places a process that the new code could not have brought to its state. past names the cause.
func (d *decision) withChangedPast(why error, past string) (to placement, err error) {
	f, g, o := d.root, d.next, d.stored.Outline
	disagreement := d.agree(o)
	// An operator vouches for a retry or a restart. A process without code of its own has no other choice.
	trusted := o.Operated || d.old.alwaysNewest(f) && disagreement == nil
	if trusted && (!d.unchanged || !hasBegun(o) && disagreement != nil) && d.identify(f, g, hasBegun(o) || d.copy != nil) == nil {
		if to, err = d.attempt(trusting, g, New, d.accept); err == nil {
			if !isRuntime(f) {
				to.Warning = mixture(f, past, described(g))
			}
			return to, nil
		}
	}
	if disagreement != nil {
		return placement{}, disagreement
	}
	to, err = d.withSameFuture()
	switch {
	case err == nil, d.unchanged:
	case d.copy == nil:
		err = cmp.Or(d.goneEntity(f), fmt.Errorf("%w, and %w", why, errNotKept))
	case d.missingValue() != nil:
		err = unreachable(d.missingValue())
	default:
		to, err = d.attempt(same, d.copy, Old, d.accept)
		to.Why = why.Error()
	}
	to.Warning = d.warning(o, past)
	return to, err
}

// missingValue returns a placeholder that a function value of the process may reach, or nil. The build must know that without the values.
func (d *decision) missingValue() *ir.Func {
	for _, f := range d.old.outlook(d.stored.Outline).values {
		if g := d.twin(f, exact); g != nil && d.new.missingIn(g) != nil {
			return d.new.missingIn(g)
		}
	}
	return nil
}

// withSameFuture places the process in the new code if all that it can still run is unchanged.
func (d *decision) withSameFuture() (placement, error) {
	f, g := d.root, d.next
	if d.unchanged {
		return d.attempt(same, g, Unchanged, d.accept)
	}
	if err := d.canReplace(f, g); err != nil {
		return placement{}, err
	}
	if err := d.sameHoldings(d.old.outlook(d.stored.Outline), g); err != nil {
		return placement{}, err
	}
	// A restart would run all of g with the old arguments, so the copy is the better place if these may mean something else.
	if d.copy != nil && d.sameFunc(f, g, ahead) != nil && d.sameArguments(f, g) != nil {
		return placement{}, d.sameArguments(f, g)
	}
	return d.attempt(onward, g, Unchanged, d.accept)
}
