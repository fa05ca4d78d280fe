// This file handles the numbers for which no numeric type of CEL has room, such as 2^64 + 1.
//
// The invariant is that no comparison with a decimal sees such a number rounded:
//
//   - In a state, the number becomes a decimal, which lists, maps, conditionals and macros pass on.
//     It is rounded only as an operand of CEL's own arithmetic.
//   - A constant is a float, as in Go, unless it is compared with a decimal. The rewriting then puts
//     its digits back. It refuses the comparison if a loop or an index is in the way.

package query

import (
	"slices"
	"strconv"

	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
	"cel.dev/cel-go/common/types/traits"

	"github.com/stateful-entities/sfc/runner/jsonvalue"
)

// unrounded returns a decimal in place of a float that lacks digits of the number in text.
func unrounded(float ref.Val, text string) ref.Val {
	d, isNumeral := parseDecimal(text)
	if isNumeral && d.Equal(float) != types.True {
		return d
	}
	return float
}

func round(v ref.Val) ref.Val {
	d, isDecimal := v.(decimal)
	if !isDecimal {
		return v
	}
	x, _ := strconv.ParseFloat(d.scientific(), 64) // out of range: infinite
	return types.Double(x)
}

func digitsOf(d ref.Val) ref.Val { return types.String(d.(decimal).String()) }

// refuseDecimals returns a value unchanged, or an error if the value is or contains a decimal.
func refuseDecimals(v ref.Val) ref.Val {
	if d, isDecimal := v.(decimal); isDecimal {
		return types.NewErr("%.60s has too many digits to stand beside values of other types: compare its field directly", d)
	}
	all, hasParts := v.(traits.Iterable)
	if !hasParts {
		return v
	}
	for it := all.Iterator(); it.HasNext() == types.True; {
		part := it.Next()
		if entries, isMap := v.(traits.Mapper); isMap {
			part = entries.Get(part)
		}
		if checked := refuseDecimals(part); types.IsError(checked) {
			return checked
		}
	}
	return v
}

// noteMixture notes if the values of some forms may be decimals, although their common form is no
// decimal's, as in `Paid ? Big : Name`.
func (r *rewriter) noteMixture(common *jsonvalue.Form, forms []*jsonvalue.Form) {
	mayBeDecimal := func(f *jsonvalue.Form) bool { return r.types.coded[innermost(f)].mayBeDecimal() }
	if !mayBeDecimal(common) && slices.ContainsFunc(forms, mayBeDecimal) {
		r.hasMixture = true
	}
}

// guardOperands keeps decimals from the calls that CEL evaluates itself.
func (r *rewriter) guardOperands() {
	for _, call := range r.calculations {
		for _, arg := range call.AsCall().Args() {
			mayBeDecimal := isNoLiteral(arg) && r.codedType(arg).mayBeDecimal()
			if mayBeDecimal || r.mayComeFromMixture(arg) {
				r.wrap(arg, roundFunction)
			}
		}
	}
	for _, call := range slices.Concat(r.unordered, r.unnormalized) {
		args := call.AsCall().Args()
		if !slices.ContainsFunc(args, r.mayComeFromMixture) {
			continue
		}
		for _, arg := range args {
			r.refuseLostDigits(arg)
			if r.mayComeFromMixture(arg) {
				r.wrap(arg, noDecimalsFunction)
			}
		}
	}
}

// mayComeFromMixture reports whether the expression has a mixture whose values e may have or
// contain. Literals, the results of functions, and fields that are no decimals never do.
func (r *rewriter) mayComeFromMixture(e ast.Expr) bool {
	return r.hasMixture && slices.ContainsFunc(sources(e, false), func(source ast.Expr) bool {
		isResult := source.Kind() == ast.CallKind && source.AsCall().FunctionName() != operators.Index
		if isResult || source.Kind() == ast.LiteralKind {
			return false
		}
		isField := r.types.pathOf(source) != nil && r.loops[source.ID()] == nil
		return !isField || r.codedType(source).mayBeDecimal()
	})
}

// hasLostDigits reports whether e is a float literal that lacks digits of the number it stands for.
func (r *rewriter) hasLostDigits(e ast.Expr) bool {
	d, isNumeral := r.numeral(e)
	return isNumeral && d.Equal(e.AsLiteral()) != types.True
}

// lostDigitsIn returns a literal that has lost digits and whose value e can have or contain, or nil.
func (r *rewriter) lostDigitsIn(e ast.Expr) ast.Expr {
	var origins []ast.Expr
	switch op, args := e.AsCall().FunctionName(), e.AsCall().Args(); {
	case r.hasLostDigits(e) && !r.literals[e.ID()].isFloat:
		return e
	case r.loops[e.ID()] != nil:
		return r.loops[e.ID()].lostDigits
	case e.Kind() == ast.ComprehensionKind:
		origins = append(origins, e.AsComprehension().LoopStep())
	case e.Kind() == ast.SelectKind:
		origins = append(origins, e.AsSelect().Operand())
	case op == operators.Conditional:
		origins = args[1:]
	case op == operators.Index, isDyn(e):
		origins = args[:1]
	case op == operators.Add && r.forms[e.ID()] != nil: // a macro adds an element to its result
		origins = args
	default:
		origins = partsOf(e)
	}
	for _, origin := range origins {
		if literal := r.lostDigitsIn(origin); literal != nil {
			return literal
		}
	}
	return nil
}

// refuseLostDigits refuses an operand that meets a decimal, and may be a rounded constant.
func (r *rewriter) refuseLostDigits(e ast.Expr) {
	if literal := r.lostDigitsIn(e); literal != nil {
		d, _ := r.numeral(literal)
		r.fail(e, "the number %.60s would lose digits here: give it as a text, or compare it directly", d)
	}
}

// compareConstants rewrites a comparison of constants of which one has lost digits, and reports
// whether it has.
func (r *rewriter) compareConstants(call ast.Expr) bool {
	x, y := call.AsCall().Args()[0], call.AsCall().Args()[1]
	isMembership := call.AsCall().FunctionName() == operators.In
	all := []ast.Expr{x, y}
	if isMembership {
		all = append(all[:1], y.AsList().Elements()...)
	}
	isOther := func(e ast.Expr) bool { return !r.isConstant(e) || r.literals[e.ID()].isFloat }
	if len(all) < 2 || slices.ContainsFunc(all, isOther) || !slices.ContainsFunc(all, r.hasLostDigits) {
		return false
	}
	r.useNumber(x)
	if isMembership {
		r.calculateParts(y)
	} else {
		r.useNumber(y)
	}
	return true
}
