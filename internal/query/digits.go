// This file handles numbers that no numeric type of CEL can represent exactly, such as 2^64 + 1.
//
// The invariant is that such a number is never rounded before it is compared with a decimal:
//
//   - If the number comes from a state, it becomes a decimal. Lists, maps, conditionals and macros
//     pass the decimal on unchanged. It is rounded only as an operand of CEL's own arithmetic.
//   - If the number is a constant, it is a float, as in Go. If the constant is compared with a
//     decimal, the rewriter restores the lost digits. The rewriter cannot do so if the constant
//     reaches the comparison through a loop or an index expression, and refuses the comparison.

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

// unrounded returns float if it equals the number in text. If digits were lost in rounding the
// number to float, it returns the number as a decimal instead.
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
	x, _ := strconv.ParseFloat(d.scientific(), 64) // a number out of range becomes an infinity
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

// noteMixture sets r.hasMixture if a value with one of the given forms may be a decimal, although
// common, the form that stands for all of them, does not say so. An example is `Paid ? Big : Name`,
// where Big is a big.Int and Name is a string.
func (r *rewriter) noteMixture(common *jsonvalue.Form, forms []*jsonvalue.Form) {
	mayBeDecimal := func(f *jsonvalue.Form) bool { return r.types.coded[innermost(f)].mayBeDecimal() }
	if !mayBeDecimal(common) && slices.ContainsFunc(forms, mayBeDecimal) {
		r.hasMixture = true
	}
}

// guardOperands keeps decimals out of the calls that CEL evaluates itself, since CEL does not know
// the type. It wraps the operands that may be decimals: an operand of arithmetic or of a conversion
// is rounded to a float, and an operand of a comparison fails if it is a decimal.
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

// mayComeFromMixture reports whether e may yield or contain a value of a mixture (see noteMixture)
// somewhere in the whole expression. Literals, the results of functions, and fields that are not
// decimals never do.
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

// hasLostDigits reports whether e is a float literal whose value was rounded from a number with
// more digits.
func (r *rewriter) hasLostDigits(e ast.Expr) bool {
	d, isNumeral := r.numeral(e)
	return isNumeral && d.Equal(e.AsLiteral()) != types.True
}

// lostDigitsIn returns a rounded literal (see hasLostDigits) whose value e may yield or contain. It
// returns nil if there is no such literal.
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

// refuseLostDigits records an error if e may yield or contain a rounded constant. It is called for
// operands that are used together with a decimal.
func (r *rewriter) refuseLostDigits(e ast.Expr) {
	if literal := r.lostDigitsIn(e); literal != nil {
		d, _ := r.numeral(literal)
		r.fail(e, "the number %.60s would lose digits here: give it as a text, or compare it directly", d)
	}
}

// compareConstants rewrites call to compare exact decimals if all its operands are constants, and
// at least one of them was rounded. It reports whether it rewrote the call.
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
