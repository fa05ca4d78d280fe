// This file defines what the analysis reports. runs.go has its entry points.

// Package alias finds the places where a program can observe that calls between entities copy what they pass.
//
// In plain Go, a caller and a callee share memory. A call to another entity copies instead: its arguments, its results,
// its panic value, and the state of a new entity. The two differ if one side writes to memory that the other side reads
// afterwards:
//
//	func (b *Basket) Clear(xs []int) { xs[0] = 0 }
//
//	func (u *User) Run(b *Basket) int {
//		xs := []int{7}
//		b.Clear(xs)
//		return xs[0] // 0 in plain Go, 7 with copying
//	}
//
// A program can also observe a copy without a write: by comparing pointers, or because a copied slice has no capacity
// beyond its length.
//
// A place where values are copied, such as b.Clear(xs), is a crossing. The side that passes a value is the sender, the
// side that gets the copy is the recipient. The callee is the recipient of arguments and the sender of results.
//
// The package is a points-to analysis of the whole program: it computes which memory each variable may point to. In the
// terms of the literature it is Andersen's inclusion-based analysis. It is field-sensitive; context-sensitive by chains
// of calls, also for allocated memory; flow-sensitive for local variables, which are in SSA form, but not for memory. It
// builds the call graph while it runs. It has four steps:
//
//  1. form.go and translate.go bring each function into SSA form.
//  2. flow.go propagates pointers until nothing changes any more. It models the program with copying: each crossing makes
//     new objects, and the analysis records what they are copies of. The program with sharing needs no analysis of its
//     own, since both do the same up to the first difference. call.go handles calls, extern.go calls to the standard
//     library, concurrent.go channels and contexts, and outside.go the arguments of requests.
//  3. effect.go collects all writes, and live.go finds what each function still uses after an operation.
//  4. check.go reports a crossing if one side may write to its object and the other side may use its own afterwards;
//     append.go decides when appends count as such writes, and move.go when a state gives up the original. identity.go
//     reports comparisons of pointers, and uses of cap, that may involve a copy. constant.go, key.go and raise.go check
//     other rules on the same data. goroutine.go and pending.go add the orders in which goroutines may run, and hidden.go the memory
//     inside of library values.
//
// Package frontend turns the findings into error messages (copies.go there).
//
// In this package, a pointer is anything that refers to memory: also a slice, a map, a func value or an interface value.
// An instance is a function in one calling context (context.go). An object is memory that the analysis does not distinguish,
// such as all that is allocated at one place in one instance, or the states of all entities of one type (object.go).
//
// The analysis is conservative: a program without findings gives the same results with sharing and
// with copying, except for the calls that the program marks with //sfc:copy. A finding that may be
// a false positive is only a warning (guess.go).
//
// The solver runs separately for the facts that decide how a program is compiled, called its
// meaning, and for the checks (runs.go). Each run tracks only the types that matter for its
// question (summary.go), and may do only a limited amount of work (budget.go).
package alias

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/ir"
)

// A Finding is a reason to reject the program, with the place in the source where it occurs. Most findings are places
// where the program could observe a copy.
//
// A finding with a Guess is reported as a warning, but the decisions about how to compile the
// program treat the finding as true.
type Finding struct {
	Kind   Kind
	At     Place   // the crossing for Writes, Kept and Room, else the operation that Kind describes
	What   string  // what is copied: `argument "xs" of Cart.Put`, `the result of Cart.Items`; else see Kind
	Write  Place   // the write; for Identity and Capacity the crossing that made the copy
	Giver  bool    // whether the sender makes the write; otherwise the recipient does
	Other  Place   // where the other side still uses the memory; zero if State is set
	State  bool    // the other side keeps the memory in its state; for Constant and Identity: some entity's state holds it
	Start  bool    // At starts a process, which gets the copies
	Unsure bool    // the program may avoid the difference in a way that the analysis cannot follow; a warning
	Guess  string  // why the finding may be a false positive, or ""; see guess.go
	Chain  []Place // for Constant, StateCap, Key and Raised: the calls that lead to At, outermost first

	// Unchecked lists, for TooLarge, the types that were not checked. The types that are reachable
	// from them were not checked either. An empty list means that no type was checked.
	Unchecked []string
}

// Callee returns the name of the function that is called at Chain[i].
func (f Finding) Callee(i int) string {
	if i+1 < len(f.Chain) {
		return f.Chain[i+1].Func
	}
	return f.At.Func
}

// A Place is a line of the program's source.
type Place struct {
	File string
	Line int
	Func string  // the function's name in the IR
	Step ir.Step // the step there; nil for the declaration of the function

	// Argument is set for a write by a pure function. It is the index of the argument through which
	// the function reaches the memory.
	Argument int
}

func (p Place) String() string { return fmt.Sprintf("%s:%d", p.File, p.Line) }

// A Kind is the reason for a finding.
type Kind uint8

// The kinds of findings.
const (
	Writes      Kind = iota // the recipient writes to the copy, and the sender may still read the original
	Kept                    // the sender writes to the original later, and the recipient may still read the copy
	Identity                // a comparison of pointers, one of which may be a copy; if State is set, What is a package variable
	Capacity                // cap of a slice that may be a copy
	Room                    // the recipient appends twice to the same slice, and only the original has spare capacity
	Constant                // a request writes to memory that the package variable What refers to
	StateCap                // cap of a slice that may come from the state of an entity
	Key                     // a write to a part of the state from which the Key method of the entity type What computes the key
	Raised                  // a panic with a reference to an entity of type What, which has an Error or String method
	Grown                   // an append to a list of state whose memory the state also refers to from another place; a warning
	TooLarge                // a run exceeded its budget, mostly on request At and type What; a warning
	Stale                   // a process keeps a copy across a wait, and a request may write to the original; a warning
	Reallocated             // whether the append At moves a list of state decides what Write changes; a warning
	Parted                  // At changes a number of math/big whose digits another one shares until they are stored
	Compared                // == on the immutable type What, which has pointers; a warning
)

// PreciseWork and CoarseWork are amounts of work, in the units of Report.Work. The budgets of the
// analysis do not depend on these constants, but on the size of the program.
const (
	PreciseWork = 15_000_000
	CoarseWork  = 40_000_000
)

// A Report is the result of an analysis.
type Report struct {
	excused func(write Place) bool // see Excuse; may be nil

	Findings []Finding // sorted by place
	Work     int       // units of work that all attempts took together

	a       *analysis // the solution that Decide has computed
	cause   Finding   // why a has reduced precision, if it has
	lists   listReport
	checked []*analysis           // the solutions for the checks
	byFunc  map[Place][]*instance // instances by function declaration; computed on demand
}

// Given returns the dynamic types of the interface values that may reach the library function extern, as the argument for
// the parameter with index param, or inside of it. It considers only the calls in functions that are declared in file between
// the lines first and last. known is false if there is no such call.
//
// For each type, the map contains a place where a value of this type was converted to an interface. The place is zero if
// the values come from a request or from the library.
func (r *Report) Given(extern string, param int, file string, first, last int) (types map[string]Place, known bool) {
	types = map[string]Place{}
	a := r.a
	if r.byFunc == nil {
		r.byFunc = map[Place][]*instance{}
		for _, in := range a.insts {
			at := Place{File: in.f.fn.File, Line: in.f.fn.At}
			r.byFunc[at] = append(r.byFunc[at], in)
		}
	}
	for line := first; line <= last; line++ {
		for _, in := range r.byFunc[Place{File: file, Line: line}] {
			for o := range in.f.ops() {
				if name, _, _ := strings.Cut(o.name, "["); o.kind != opExtern || name != extern {
					continue
				}
				known = true
				for p := range reach(a.all(in, o.args[param])).all() {
					if p.o.box && p.o.typ != nil && types[p.o.typ.String()].Line == 0 {
						types[p.o.typ.String()] = p.o.class.boxedAt
					}
				}
			}
		}
	}
	return types, known
}

// distinct sorts the findings. Of several findings with the same At, Kind and What, it keeps only
// the first, and it prefers a certain finding to an uncertain one.
func distinct(fs []Finding) []Finding {
	doubt := map[bool]int{true: 1}
	slices.SortStableFunc(fs, func(x, y Finding) int {
		return cmp.Or(x.At.compare(y.At), cmp.Compare(x.Kind, y.Kind), cmp.Compare(x.What, y.What), doubt[x.Unsure]-doubt[y.Unsure],
			cmp.Compare(x.Guess, y.Guess), x.Write.compare(y.Write), x.Other.compare(y.Other))
	})
	return slices.CompactFunc(fs, func(x, y Finding) bool {
		return x.At == y.At && x.What == y.What && x.Kind == y.Kind
	})
}

func (p Place) compare(q Place) int {
	return cmp.Or(cmp.Compare(p.File, q.File), cmp.Compare(p.Line, q.Line), cmp.Compare(p.Func, q.Func))
}
