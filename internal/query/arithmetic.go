// This file makes +, - and * exact for decimals.

package query

import (
	"math/big"

	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"

	"github.com/stateful-entities/sfc/runner/jsonvalue"
)

// A result is the text of a decimal, so it can be used like a field that shows all its digits.
var (
	resultForm = &jsonvalue.Form{Is: jsonvalue.Text, Coded: true}
	resultType = &coded{kind: decimalKind, format: func() format { return format{exact: true} }}
)

// arithmetic rewrites a call of +, - or * on a decimal that is shown as a text, and reports whether
// it has. CEL would join the texts of two amounts, so that is refused for other coded numbers.
func (r *rewriter) arithmetic(call ast.Expr) bool {
	x, y := r.operands(call)
	op, args := call.AsCall().FunctionName(), call.AsCall().Args()
	c, other := r.codedType(x), r.codedType(y)
	if !c.isOrdered() || c.format().number {
		return false
	}
	isDecimal := func(e ast.Expr) bool { return r.codedType(e).kind == decimalKind && r.hasGoValue(e) }
	digits, _ := r.literals[y.ID()].goValue.(string) // of an argument that is a decimal
	f := r.forms[y.ID()]
	isNumberField := f != nil && (f.Is == jsonvalue.Int || f.Is == jsonvalue.Uint || f.Is == jsonvalue.Float)
	isNumber := op != operators.Add || isBareNumber(y) || isNumberField || digits != "" || y.AsIdent() == unknownName
	if other != nil {
		isNumber = isDecimal(y)
	}
	if isDecimal(x) && isNumber {
		if digits != "" {
			setLiteral(y, types.String(digits))
		}
		r.useGoValue(x)
		r.useGoValue(y)
		call.SetKindCase(factory.NewCall(0, calculateFunction, r.literal(types.String(op)), args[0], args[1]))
		return true
	}
	_, isNumeral := r.numeral(y)
	isText := c.format().text || r.forms[x.ID()].Is == jsonvalue.Text
	if isText && (c == other || isNumeral) {
		r.fail(call, "%s would get the text that %[2]s is written as: say double(%[2]s) for a number, string(%[2]s) for the text", symbol(op), r.name(x))
	}
	return false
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
