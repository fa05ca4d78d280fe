// This file makes +, - and * exact for decimals.

package query

import (
	"math/big"
	"slices"

	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
)

// arithmetic rewrites a call of +, - or * on decimals into an exact calculation, and reports
// whether it rewrote the call. The result of the calculation has the type exactType.
//
// Amounts are usually strings in JSON, so CEL's own + would concatenate them: "1.50" + "2.00" would
// be "1.502.00". Therefore + concatenates an amount only with a string that is not a numeral. Every
// other operation on such an amount is either calculated exactly or refused.
func (r *rewriter) arithmetic(call ast.Expr) bool {
	x, y := r.operands(call)
	op, c := call.AsCall().FunctionName(), r.codedType(x)
	// A value that is a number in JSON can be left to CEL's own arithmetic, with exceptions if both
	// operands are decimals. For example, CEL cannot add two values whose static types are unknown.
	areDecimals := r.isTerm(x) && r.isTerm(y) && !isBareNumber(y)
	meetsDecimal := areDecimals && (op == operators.Add || !r.isShownAsNumber(y))
	if !c.isOrdered() || r.isShownAsNumber(x) && !meetsDecimal {
		return false
	}
	_, isNumeral := r.numeral(y)
	isArgument := r.literals[y.ID()].isArgument
	isJoin := op == operators.Add && r.isText(y) && (!isArgument || !isNumeral)
	if !isJoin && r.isTerm(x) && (r.codedType(y) == nil || r.isTerm(y)) {
		args := call.AsCall().Args()
		r.setCalculation(call, op, args[0], args[1])
		return true
	}
	other := r.codedType(y)
	isAmbiguous := c == other || other.isAmount() || c.isAmount() && (isNumeral || !isJoin)
	if isAmbiguous {
		if r.isTerm(x) && other != nil {
			x = y
		}
		r.fail(call, "%s would get the text that %s is written as: %s", symbol(op), r.name(x), r.conversionsOf(x))
	}
	return false
}

// negation is like arithmetic, for a minus sign in front of a decimal.
func (r *rewriter) negation(call ast.Expr) bool {
	x := call.AsCall().Args()[0]
	if !r.isTerm(x) || r.isShownAsNumber(x) && isNoLiteral(x) {
		return false
	}
	r.setCalculation(call, operators.Subtract, r.literal(types.IntZero), x)
	return true
}

func (r *rewriter) isShownAsNumber(e ast.Expr) bool {
	c := r.codedType(e)
	return c != nil && c.format().number
}

// calculateParts rewrites the numeric literals and the calculations among the [sources] of e, so
// that they yield exact values instead of rounded floats.
func (r *rewriter) calculateParts(e ast.Expr) {
	for _, part := range sources(e, false) {
		if r.hasLostDigits(part) {
			// Write the literal as the calculation "digits" + 0. Unlike a string literal, a calculation
			// type-checks next to a float, for example in the other branch of a conditional.
			d, _ := r.numeral(part)
			r.setCalculation(part, operators.Add, r.literal(types.String(d.scientific())), r.literal(types.IntZero))
		}
		r.refuseLostDigits(part)
		r.calculateExactly(part)
	}
}

// calculateExactly rewrites e into an exact calculation if e is a call of +, - or *. It is for
// calls that have no decimal operand themselves, but whose result is used with a decimal, such as
// `Count * 0.1` in `Balance > Count * 0.1`.
func (r *rewriter) calculateExactly(e ast.Expr) {
	op, args := e.AsCall().FunctionName(), e.AsCall().Args()
	if op == operators.Negate {
		op, args = operators.Subtract, []ast.Expr{r.literal(types.IntZero), args[0]}
	}
	if op != operators.Add && op != operators.Subtract && op != operators.Multiply {
		return
	}
	if r.isText(e) {
		isNumeral := func(part ast.Expr) bool {
			_, ok := r.numeral(part)
			return ok
		}
		if slices.ContainsFunc(sources(args[0], false), isNumeral) {
			r.fail(e, "+ would join the texts %s and %s: give numbers without quotes", r.name(args[0]), r.name(args[1]))
		}
		return
	}
	for _, arg := range args {
		if r.codedType(arg).isExact() {
			r.useGoValue(arg)
		} else {
			r.useNumber(arg) // A percentage counts as the number that JSON shows.
		}
	}
	e.SetKindCase(factory.NewCall(0, calculateFunction, r.literal(types.String(op)), args[0], args[1]))
}

// isUnknownCalculation reports whether call is arithmetic on at least one argument whose type the
// compiler does not know, and otherwise only on literals. Such an argument may turn out to be a
// decimal, so the compiler must accept the call.
func isUnknownCalculation(call ast.CallExpr) bool {
	isUnknown := func(e ast.Expr) bool { return e.AsIdent() == unknownName }
	isKnown := func(e ast.Expr) bool { return !isUnknown(e) && isNoLiteral(e) }
	switch call.FunctionName() {
	case operators.Add, operators.Subtract, operators.Multiply, operators.Negate:
		return slices.ContainsFunc(call.Args(), isUnknown) && !slices.ContainsFunc(call.Args(), isKnown)
	}
	return false
}

// isTerm reports whether e can be an operand of an exact calculation: e must be a decimal argument,
// or a decimal expression whose Go value is available.
func (r *rewriter) isTerm(e ast.Expr) bool {
	c := r.codedType(e)
	return r.literals[e.ID()].isDecimal() || c != nil && c.kind == decimalKind && r.hasGoValue(e)
}

func (r *rewriter) setCalculation(call ast.Expr, op string, x, y ast.Expr) {
	for _, e := range []ast.Expr{x, y} {
		if r.literals[e.ID()].isDecimal() {
			r.useGoArgument(e)
		} else {
			r.useGoValue(e)
		}
	}
	call.SetKindCase(factory.NewCall(0, calculateFunction, r.literal(types.String(op)), x, y))
}

// calculate applies the operator in its first argument to the other two.
func calculate(args ...ref.Val) ref.Val {
	op := string(args[0].(types.String))
	x, isX := toDecimal(args[1])
	y, isY := toDecimal(args[2])
	if !isX || !isY {
		return types.NewErr("no such overload: %s", op)
	}
	terms := []decimal{x, y}
	switch op {
	case operators.Subtract:
		terms[1].units = new(big.Int).Neg(y.units)
	case operators.Multiply:
		terms = []decimal{{new(big.Int).Mul(x.units, y.units), x.exp + y.exp}}
	}
	sum := decimal{units: new(big.Int)}
	for _, term := range terms {
		if err := sum.add(term); err != nil {
			return types.WrapErr(err)
		}
	}
	return types.String(sum.String())
}
