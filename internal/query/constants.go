// This file calculates with numeric literals before an expression is type-checked.

package query

import (
	"math/big"
	"slices"

	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
	"cel.dev/cel-go/common/types/traits"
)

var arithmeticOperators = map[string]func(a, b ref.Val) ref.Val{
	operators.Add:      func(a, b ref.Val) ref.Val { return a.(traits.Adder).Add(b) },
	operators.Subtract: func(a, b ref.Val) ref.Val { return a.(traits.Subtractor).Subtract(b) },
	operators.Multiply: func(a, b ref.Val) ref.Val { return a.(traits.Multiplier).Multiply(b) },
	operators.Divide:   func(a, b ref.Val) ref.Val { return a.(traits.Divider).Divide(b) },
}

// fold replaces a calculation on literals with its result, and reports whether it has. As for the
// constants of Go, the result is a float if an operand is, so 1 / 2.0 is 0.5. A float also keeps its
// exact digits for the case that it meets a decimal, so `Balance == 0.1 * 3` finds 0.3.
func (r *rewriter) fold(call ast.Expr) bool {
	op, args := call.AsCall().FunctionName(), call.AsCall().Args()
	if op == operators.Negate {
		op, args = operators.Subtract, []ast.Expr{r.literal(types.IntZero), args[0]}
	}
	isOther := func(e ast.Expr) bool { return !isBareNumber(e) || r.literals[e.ID()].goValue != nil }
	if arithmeticOperators[op] == nil || slices.ContainsFunc(args, isOther) {
		return false
	}
	a, b := args[0].AsLiteral(), args[1].AsLiteral()
	info := literalInfo{isFloat: r.literals[args[0].ID()].isFloat || r.literals[args[1].ID()].isFloat}
	if a.Type() == types.DoubleType || b.Type() == types.DoubleType {
		a, b = a.ConvertToType(types.DoubleType), b.ConvertToType(types.DoubleType)
		info.exact = r.exactResult(op, args[0], args[1])
	}
	result := arithmeticOperators[op](a, b)
	if types.IsError(result) { // such as an overflow, which is no error beside a decimal
		return false
	}
	setLiteral(call, result)
	r.literals[call.ID()] = info
	return true
}

// exactResult applies an operator to two literals. It returns nil if no decimal equals the result.
func (r *rewriter) exactResult(op string, a, b ast.Expr) *decimal {
	x, isX := r.numeral(a)
	y, isY := r.numeral(b)
	if !isX || !isY {
		return nil
	}
	if op != operators.Divide {
		result, ok := toDecimal(calculate(types.String(op), x, y))
		if !ok {
			return nil
		}
		return &result
	}
	digits := int64(y.units.BitLen()) // a fraction that ends has at most so many
	if digits == 0 || digits > maxDigits {
		return nil
	}
	quotient, remainder := new(big.Int).QuoRem(x.scaled(x.exp-digits), y.units, new(big.Int))
	if remainder.Sign() != 0 {
		return nil
	}
	return &decimal{quotient, x.exp - digits - y.exp}
}
