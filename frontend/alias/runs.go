// This file has the entry points, which ask the solver three questions:
//
//  1. What does the program mean, that is, how must it be compiled? This question always gets an
//     answer, with reduced precision if necessary.
//  2. Which lists keep their capacity in stored states? If the budget runs out, all lists do.
//  3. Where can the program notice a copy? If the budget runs out, the answer is a warning.
//
// Invariant: no answer depends on a later question, so the IR does not depend on the checks.

package alias

import (
	"cmp"
	"slices"

	"github.com/stateful-entities/sfc/frontend/internal/pure"
	"github.com/stateful-entities/sfc/ir"
)

// Options tell [Decide] what is known about a program, and which decisions about its compilation
// are still open.
type Options struct {
	// Plain has the names of the library types whose values contain no pointers.
	Plain map[string]bool
	// Immutable has the types that the user has declared immutable, such as example.com/money.Amount.
	Immutable []string

	// PureVariables describes the package variables that each pure function uses, by the name of its
	// extern.
	PureVariables map[string]pure.Variables

	// Optional reports whether a step that starts a process could start a goroutine instead. It may be
	// nil.
	Optional func(ir.Step) bool
	// Tentative reports whether a function will be compiled differently if the analysis has a finding
	// in it. It may be nil.
	Tentative func(*ir.Func) bool
	// Variables says that code will be compiled differently if it writes to the memory of package
	// variables, so that Decide must report such writes.
	Variables bool

	// In these fields, Decide records the precision and the types that it needed, and why it reduced
	// the precision. When the same source has been lowered again, the next call of Decide then skips
	// the attempts that have already failed.
	precision precision
	followed  map[string]bool
	cause     Finding
}

func (o *Options) isOptional(x *crossing) bool {
	return x.at.starts && !x.at.accept && o.Optional != nil && o.Optional(x.in.place(x.at).Step)
}

// Check analyzes the program p, which must have passed ir.Verify, and reports what it finds. plain
// contains the names of the library types whose values contain no pointers.
func Check(p *ir.Program, plain map[string]bool) *Report {
	r := Decide(p, &Options{Plain: plain})
	r.Check()
	return r
}

// Decide computes the facts that determine how the program p is compiled: the targets of its calls,
// and the memory that must not be copied. The report contains only the findings that o asks for. If
// Decide had to reduce its precision, there is also a finding of the kind TooLarge.
func Decide(p *ir.Program, o *Options) *Report { return newProgram(p, o, true).decide(o) }

func (p *program) decide(o *Options) *Report {
	r := &Report{}
	for {
		a, ok := p.attempt(question{
			precision: o.precision,
			followed:  o.followed,
			needs:     func(f *facts) *objects { return f.neededForMeaning(o) },
			answer:    func(f *facts) { r.Findings = distinct(f.decisions(o)) },
		})
		if ok {
			r.a, r.Work, o.followed = a, p.work, a.followed
			break
		}
		if o.precision == byContext {
			o.cause = a.cause()
		}
		o.precision, o.followed = o.precision+1, nil
	}
	if o.precision > byContext {
		r.cause = o.cause
		r.Findings = append(r.Findings, o.cause)
	}
	return r
}

// decisions returns the findings that o asks for.
func (f *facts) decisions(o *Options) (found []Finding) {
	switch {
	case f.a.precision == byType:
		found = f.sharedByType(o)
	case slices.ContainsFunc(f.a.crossings, o.isOptional):
		found = f.noticedCopies(o.isOptional)
	}
	if o.Variables {
		found = append(found, f.constants()...)
	}
	if o.Tentative == nil {
		return found
	}
	isTentative := func(at Place) bool { return at.Func != "" && o.Tentative(f.a.p.Func(at.Func)) }
	for _, g := range f.check() {
		if isTentative(g.At) || isTentative(g.Write) {
			found = append(found, g)
		}
	}
	return found
}

// sharedByType returns a finding for each start of a process that could start a goroutine instead,
// if the start passes memory that the program changes anywhere.
func (f *facts) sharedByType(o *Options) (found []Finding) {
	for _, x := range f.a.crossings {
		if !o.isOptional(x) {
			continue
		}
		isChanged := func(p pointer) bool { return f.written(f.family(p.o.class)) }
		if !reach(&x.originals).filter(isChanged).empty() {
			found = append(found, Finding{At: x.in.place(x.at), Start: true, Unsure: true, Guess: guessMerged})
		}
	}
	return found
}

// Check replaces r.Findings by the places where the program may differ from plain Go.
//
// If the search exceeds its budget, Check repeats it without the most expensive types, so that the
// results for all other types stay precise. It then checks the expensive types with reduced
// precision. If that search also exceeds its budget, Check adds a finding of the kind TooLarge.
func (r *Report) Check() {
	defer func() { r.Findings, r.Work = distinct(r.Findings), r.a.work }()
	r.Findings = nil
	cause, remains := r.cause, func(*object) bool { return true }
	if r.a.precision == byContext {
		givenUp, ok := r.check(byContext, remains)
		if ok {
			return
		}
		cause = givenUp.cause()
		heavy := givenUp.heavyTypes()
		isHeavy := r.a.types.behind(heavy)
		if _, ok := r.check(byContext, func(o *object) bool { return !isHeavy(o) }); ok {
			remains = isHeavy
			for _, t := range heavy {
				cause.Unchecked = append(cause.Unchecked, spell(t))
			}
		}
	}
	if r.a.precision < byType {
		if _, ok := r.check(byFunction, remains); ok {
			return
		}
	}
	r.Findings = append(r.Findings, cause)
	r.Findings = append(r.Findings, r.a.known.keys()...) // every run follows the fields of entities
}

// check makes one attempt to add the findings about the objects for which counts is true.
func (r *Report) check(precision precision, counts func(*object) bool) (*analysis, bool) {
	return r.a.attempt(question{
		precision: precision,
		followed:  r.a.followed,
		earlier:   cmp.Or(r.lists.solution, r.a),
		needs:     func(f *facts) *objects { return f.neededForChecks().where(counts) },
		answer: func(f *facts) {
			f.forChecks, f.excused = true, r.excused
			r.Findings = slices.Concat(r.Findings, f.check(), f.comparedImmutables())
			r.checked = append(r.checked, f.a)
		},
	})
}

// A listReport is the answer to the question about capacities.
type listReport struct {
	solution           *analysis           // nil if the run exceeded the budget
	kept               map[string]*ir.Type // the element types, by their text; nil until computed
	grown, reallocated []Finding
}

// listsInStates determines which lists keep their capacity in stored states. It caches the result.
func (r *Report) listsInStates() listReport {
	if r.lists.kept == nil && r.a.precision == byContext {
		r.a.attempt(question{
			followed: r.a.followed,
			earlier:  r.a,
			needs:    (*facts).neededForCapacities,
			answer: func(f *facts) {
				f.findHolders()
				f.keepCapacities()
				r.lists = listReport{f.a, f.kept, f.grownLists(), f.reallocatedLists()}
			},
		})
	}
	if r.lists.kept == nil {
		// There is no precise answer, so all lists keep their capacity. Such lists behave as in Go, so
		// there is nothing to report.
		f := r.a.known
		for o := range f.stateObjects().all() {
			f.keep(o)
		}
		r.lists.kept = f.kept
	}
	r.Work = r.a.work
	return r.lists
}
