// This file calculates with numeric literals before an expression is type-checked.

package query

import (
	"math"
	"math/big"
	"slices"

	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
)

// These limits on the numerator and the denominator of a constant keep a filter from taking long to
// compile.
const (
	maxConstantDigits = 1000
	maxConstantBits   = maxConstantDigits * 10 / 3
)

var floatOperators = map[string]func(a, b types.Double) types.Double{
	operators.Add:      func(a, b types.Double) types.Double { return a + b },
	operators.Subtract: func(a, b types.Double) types.Double { return a - b },
	operators.Multiply: func(a, b types.Double) types.Double { return a * b },
	operators.Divide:   func(a, b types.Double) types.Double { return a / b },
}

// fold replaces a calculation on literals with its result, and reports whether it did.
//
// As with Go's constants, the result is exact, and is an integer if both operands are integers: 1 /
// 2 is 0, and 1 / 2.0 is 0.5. The new literal is the nearest value that CEL can represent. The
// exact result is kept in r.literals, for further folding and for use with decimals, so 100 / 3.0 *
// 3 is 100.
func (r *rewriter) fold(call ast.Expr) bool {
	op, args := call.AsCall().FunctionName(), call.AsCall().Args()
	if op == operators.Negate {
		op, args = operators.Subtract, []ast.Expr{r.literal(types.IntZero), args[0]}
	}
	isArithmetic := floatOperators[op] != nil || op == operators.Modulo
	isOther := func(e ast.Expr) bool { return !r.isConstant(e) }
	if !isArithmetic || slices.ContainsFunc(args, isOther) {
		return false
	}
	a, b := args[0], args[1]
	info := literalInfo{
		isFloat:   r.literals[a.ID()].isFloat || r.literals[b.ID()].isFloat,
		isInteger: r.isInteger(a) && r.isInteger(b),
	}
	info.exact = exactResult(op, r.fraction(a), r.fraction(b), info.isInteger)
	isUnsigned := slices.ContainsFunc(args, hasSuffixU)
	isExact := info.exact != nil
	isTooLong := isExact && max(info.exact.Num().BitLen(), info.exact.Denom().BitLen()) > maxConstantBits
	isNegative := isExact && info.exact.Sign() < 0
	overflows := info.isInteger && isNegative && isUnsigned
	switch {
	case isTooLong:
		r.refuseLongConstant(call)
		return false
	case overflows:
		// Leave an overflow to run time, where it fails only if it is evaluated. It is not evaluated in
		// `n == 0u || Size > n - 1u` if n is 0.
		return false
	case isExact && !info.isFloat:
		setLiteral(call, nearest(info.exact, info.isInteger, isUnsigned))
	case info.isInteger || op == operators.Modulo:
		// Likewise, leave a division by zero to run time: `n == 0 || Count > 100 / n`.
		return false
	default: // As in Go, a calculation with a variable of type float64 is rounded at each step.
		setLiteral(call, floatOperators[op](asFloat(a), asFloat(b)))
	}
	r.literals[call.ID()] = info
	return true
}

// isConstant reports whether e is a numeric literal or argument, but not of a coded type.
func (r *rewriter) isConstant(e ast.Expr) bool {
	return isBareNumber(e) && r.literals[e.ID()].goValue == nil
}

func (r *rewriter) refuseLongConstant(e ast.Expr) {
	r.fail(e, "a calculation with constants needs more than %d digits: round its numbers", maxConstantDigits)
}

// hasSuffixU reports whether a literal was written with the suffix u, judging by its value: it is
// unsigned although it would fit into a signed integer.
func hasSuffixU(literal ast.Expr) bool {
	n, isUnsigned := literal.AsLiteral().(types.Uint)
	return isUnsigned && n <= math.MaxInt64
}

func asFloat(literal ast.Expr) types.Double {
	return literal.AsLiteral().ConvertToType(types.DoubleType).(types.Double)
}

func (r *rewriter) isInteger(literal ast.Expr) bool {
	return literal.AsLiteral().Type() != types.DoubleType || r.literals[literal.ID()].isInteger
}

// fraction returns the exact value of a numeric literal. It returns nil if the literal is infinite
// or NaN. If the literal has too many digits, it records an error and returns nil.
func (r *rewriter) fraction(literal ast.Expr) *big.Rat {
	if exact := r.literals[literal.ID()].exact; exact != nil {
		return exact
	}
	d, isFinite := r.numeral(literal)
	if !isFinite {
		return nil
	}
	if max(d.exp, -d.exp) > maxConstantDigits || d.units.BitLen() > maxConstantBits {
		r.refuseLongConstant(literal)
		return nil
	}
	exp := min(d.exp, 0)
	return new(big.Rat).SetFrac(d.scaled(exp), powerOfTen(-exp))
}

// exactResult returns x op y. It returns nil if an operand is nil or the result is undefined, as
// for a division by zero.
func exactResult(op string, x, y *big.Rat, areIntegers bool) *big.Rat {
	if x == nil || y == nil {
		return nil
	}
	z := new(big.Rat)
	switch {
	case op == operators.Add:
		z.Add(x, y)
	case op == operators.Subtract:
		z.Sub(x, y)
	case op == operators.Multiply:
		z.Mul(x, y)
	case y.Sign() == 0:
		return nil
	case op == operators.Divide && areIntegers:
		z.SetInt(new(big.Int).Quo(x.Num(), y.Num()))
	case op == operators.Divide:
		z.Quo(x, y)
	case areIntegers:
		z.SetInt(new(big.Int).Rem(x.Num(), y.Num()))
	default:
		return nil
	}
	return z
}

// nearest returns the value of CEL that is nearest to x. An integer beyond 64 bits becomes a float.
func nearest(x *big.Rat, isInteger, preferUnsigned bool) ref.Val {
	switch n := x.Num(); {
	case isInteger && n.IsUint64() && (preferUnsigned || !n.IsInt64()):
		return types.Uint(n.Uint64())
	case isInteger && n.IsInt64():
		return types.Int(n.Int64())
	}
	rounded, _ := x.Float64()
	return types.Double(rounded)
}

// decimalOf converts x to a decimal. It returns false if x is nil, or has no finite decimal
// representation, like 1/3.
func decimalOf(x *big.Rat) (decimal, bool) {
	if x == nil {
		return decimal{}, false
	}
	digits, ends := x.FloatPrec()
	if !ends {
		return decimal{}, false
	}
	return parseDecimal(x.FloatString(digits))
}
