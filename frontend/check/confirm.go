// This file decides about library calls that checkPrinting could only suspect. A call such as fmt.Println(v) must not show
// an address or a reference. If v is an interface, checkPrinting assumes that it holds any type that reached code converts
// to an interface. The points-to analysis of the finished program (package alias) is more precise: it knows which types can
// get to the call.

package check

import (
	"go/types"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/frontend/alias"
	"github.com/stateful-entities/sfc/frontend/source"
	"github.com/stateful-entities/sfc/internal/compile/diag"
)

// Confirm returns the findings about library calls that checkPrinting could only suspect. It checks these calls again,
// with the types that their arguments can have according to r. typeName returns the name that a type has in the IR.
func (c *Checker) Confirm(r *alias.Report, typeName func(types.Type) string) diag.List {
	c.Diags = nil
	for _, suspect := range c.suspected {
		node := suspect.within.node
		given, known := r.Given("go:"+suspect.extern, suspect.param, c.File(node.Pos()), c.Line(node.Pos()), c.Line(node.End()))
		s := &shown{printing: suspect.printing, verb: suspect.verb, whole: suspect.whole, arg: suspect.arg}
		s.renames = c.Pending.FormsDecided
		if known {
			gets := func(t types.Type) bool {
				_, ok := given[typeName(t)]
				return ok || parametric(t) && mayBeGiven(t, given) || mayBeLocalInstance(t, given)
			}
			s.gets = func(t types.Type) bool {
				if p, ok := t.(*types.TypeParam); ok {
					return slices.ContainsFunc(s.instancesOf(p), func(x instance) bool { return gets(x.typ) })
				}
				return gets(t)
			}
		} else if !slices.Contains(c.Outside, suspect.within.pkg.PkgPath) {
			// In an outside package, the narrower search would change which code runs outside.
			s.gets = c.boxedForForms(suspect.within)
		}
		placeOf := func(t types.Type) alias.Place { return given[typeName(t)] }
		c.surestFinding(*s, placeOf).report()
	}
	c.confirmAssertions(r)
	c.Diags.Sort()
	return c.Diags
}

// surestFinding runs a search, and returns its result. A finding about a value that a pure function
// may have stored is uncertain, so surestFinding returns it only if there is no other finding.
// placeOf returns the place where a type is converted to an interface.
func (c *Checker) surestFinding(search shown, placeOf func(types.Type) alias.Place) *shown {
	s := new(search)
	s.seen = map[shownType]bool{}
	s.argument(s.arg, s.whole)
	if s.boxed == nil || parametric(s.boxed.typ) {
		return s
	}
	s.boxed = c.boxedAt(s, placeOf(s.boxed.typ))
	canExclude := s.gets != nil && s.gets(s.boxed.typ)
	if !canExclude || !c.isPureArgument(s.boxed.at) {
		return s
	}
	search.gets = func(t types.Type) bool { return s.gets(t) && !types.Identical(t, s.boxed.typ) }
	if other := c.surestFinding(search, placeOf); other.found() {
		return other
	}
	return s
}

// mayBeGiven reports whether an instance of t, which has type parameters, may be among the given
// types.
func mayBeGiven(t types.Type, given map[string]alias.Place) bool {
	n, isNamed := types.Unalias(source.Deref(t)).(*types.Named)
	if !isNamed || n.TypeArgs().Len() == 0 {
		return true
	}
	// //sfc:was may change the name of a generic type, so an instance of any generic type counts.
	for name := range given {
		if strings.Contains(name, "[") {
			return true
		}
	}
	return false
}

// mayBeLocalInstance reports whether t is declared inside a generic function, and may be among the
// given types. Each instance of the function has its own version of t, and any version counts.
func mayBeLocalInstance(t types.Type, given map[string]alias.Place) bool {
	n, isNamed := types.Unalias(source.Deref(t)).(*types.Named)
	if !isNamed {
		return false
	}
	isGeneric := false
	for scope := n.Obj().Parent(); scope != nil && scope.Pos().IsValid(); scope = scope.Parent() {
		for _, name := range scope.Names() {
			_, isParam := scope.Lookup(name).Type().(*types.TypeParam)
			isGeneric = isGeneric || isParam
		}
	}
	for name := range given {
		if isGeneric && strings.Contains(name, n.Obj().Name()) && strings.Contains(name, "@") {
			return true
		}
	}
	return false
}

// boxedAt looks for the place where the value that s has found is converted to an interface. The analysis knows only the
// source line of this place, at. boxedAt returns a conversion on this line whose value has the type of s.boxed. If there
// are several, it prefers one that does not stand before the call that leads to s.b, since the call's arguments come
// after the function's name. If there is none, it returns s.boxed.
func (c *Checker) boxedAt(s *shown, at alias.Place) *box {
	best, behind := s.boxed, false
	for _, x := range s.boxes {
		if c.Line(x.at.Pos()) != at.Line || c.File(x.at.Pos()) != at.File || !types.Identical(x.typ, s.boxed.typ) {
			continue
		}
		after := !slices.ContainsFunc(s.steps(s.b), func(b *body) bool { return b.from == x.in && x.at.Pos() < b.at.Pos() })
		if best == s.boxed || after && !behind {
			best, behind = &x, after
		}
	}
	return best
}

// parametric reports whether a type contains type parameters, and so stands for many types. Func types count as
// parametric.
func parametric(t types.Type) bool {
	switch t := types.Unalias(t).(type) {
	case *types.TypeParam:
		return true
	case *types.Named:
		for a := range t.TypeArgs().Types() {
			if parametric(a) {
				return true
			}
		}
	case *types.Map:
		return parametric(t.Key()) || parametric(t.Elem())
	case *types.Struct:
		for f := range t.Fields() {
			if parametric(f.Type()) {
				return true
			}
		}
	case *types.Signature:
		return true // the parameters do not matter for what is shown
	case interface{ Elem() types.Type }: // pointers, slices, arrays
		return parametric(t.Elem())
	}
	return false
}
