// This file rewrites comparisons of coded types by <, <=, > and >=.
//
// Coded types are ordered by their Go values, not by their texts. For example, Price > "9.00"
// unmarshals "9.00" to 900, and compares the Go value of the field with 900.

package query

import (
	"encoding"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/common/overloads"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"

	"github.com/stateful-entities/sfc/runner/jsonvalue"
)

// codedType returns the coded type of an expression's value, or nil.
func (r *rewriter) codedType(e ast.Expr) *coded { return r.types.coded[r.forms[e.ID()]] }

// ownType is like codedType, but returns nil for an argument, which takes the other operand's type.
func (r *rewriter) ownType(e ast.Expr) *coded {
	if e.Kind() == ast.LiteralKind {
		return nil
	}
	return r.codedType(e)
}

// operands returns the two operands of call, possibly swapped. If only one operand has a coded
// type, that operand is x. If both do, and only one of them is a query argument, the argument is y.
func (r *rewriter) operands(call ast.Expr) (x, y ast.Expr) {
	x, y = call.AsCall().Args()[0], call.AsCall().Args()[1]
	if r.codedType(x) == nil || r.ownType(x) == nil && r.ownType(y) != nil {
		return y, x
	}
	return x, y
}

// isText reports whether e is known to yield an ordinary string, as opposed to the marshaled text
// of a number.
func (r *rewriter) isText(e ast.Expr) bool {
	if f := r.forms[e.ID()]; f != nil {
		return f.Is == jsonvalue.Text && !r.codedType(e).isOrdered()
	}
	switch e.AsCall().FunctionName() {
	case overloads.TypeConvertString, "format":
		return true
	case operators.Add, operators.Conditional:
		return slices.ContainsFunc(e.AsCall().Args(), r.isText)
	}
	_, isText := e.AsLiteral().(types.String)
	return isText
}

func isNoLiteral(e ast.Expr) bool { return e.Kind() != ast.LiteralKind }

func isBareNumber(e ast.Expr) bool {
	return e.Kind() == ast.LiteralKind && slices.Contains(numeric, e.AsLiteral().Type())
}

// hasGoValue reports whether useGoValue can rewrite an expression of a coded type.
func (r *rewriter) hasGoValue(e ast.Expr) bool { return r.hasViews(e) || r.codedType(e).isExact() }

// useGoValue rewrites e to yield its Go value, if e has a coded type and its view can be changed.
// It rewrites any other expression to yield a decimal, as useNumber does.
func (r *rewriter) useGoValue(e ast.Expr) {
	if r.codedType(e) != nil && r.hasViews(e) {
		r.setView(e, goView)
		return
	}
	r.useNumber(e)
}

// useNumber rewrites e to yield a decimal: the number that e shows in JSON, or the exact result of
// the calculation that e is. So 0.1 * 3 yields exactly 0.3.
func (r *rewriter) useNumber(e ast.Expr) {
	if d, ok := r.numeral(e); ok {
		setLiteral(e, types.String(d.scientific()))
	}
	r.calculateParts(e)
	r.wrap(e, decimalFunction)
}

// numeral returns the number that the literal e denotes, where e is a number or a string such as
// "12.50". For a float literal, it recovers the digits that were lost in rounding to float64.
func (r *rewriter) numeral(e ast.Expr) (decimal, bool) {
	x, isFloat := e.AsLiteral().(types.Double)
	if !isFloat {
		return toDecimal(e.AsLiteral())
	}
	if exact, ok := decimalOf(r.literals[e.ID()].exact); ok {
		return exact, true
	}
	digits := r.literals[e.ID()].digits
	text := []rune(r.text)
	if at, ok := r.ast.SourceInfo().GetOffsetRange(e.ID()); ok && digits == "" && int(at.Stop) <= len(text) {
		digits = string(text[at.Start:at.Stop])
	}
	y, err := strconv.ParseFloat(digits, 64)
	isNumber := err == nil || errors.Is(err, strconv.ErrRange)
	if isNumber && y == float64(x) {
		return parseDecimal(digits)
	}
	return toDecimal(x)
}

// ordering rewrites a call of <, <=, > or >= to compare Go values. A call that it cannot rewrite is
// added to r.unordered, which checkOrder examines after type checking.
func (r *rewriter) ordering(call ast.Expr) {
	if rewritten := r.compareConstants(call); rewritten {
		return
	}
	x, y := r.operands(call)
	c, other := r.codedType(x), r.ownType(y)
	_, isText := y.AsLiteral().(types.String)
	isTyped := r.literals[y.ID()].goValue != nil
	switch unit := r.literals[x.ID()].goType; {
	case x.AsIdent() == unknownName || y.AsIdent() == unknownName:
		return
	case unit != "" && unit == r.literals[y.ID()].goType:
		r.useGoArgument(x)
		r.useGoArgument(y)
		return
	case !c.isOrdered() || !r.hasGoValue(x):
	case other != nil:
		sameUnit := c == other || c.kind == decimalKind && other.kind == decimalKind
		if sameUnit && r.hasGoValue(y) {
			r.useGoValue(x)
			r.useGoValue(y)
			return
		}
	case isText || isTyped && y.Kind() == ast.LiteralKind:
		value, err := r.readConstant(c, y)
		if errors.Is(err, errNoUnmarshaler) {
			r.refuseOrder(call, x, ", or give its type a method UnmarshalText")
			return
		}
		if err != nil {
			r.fail(call, "%s cannot be compared with %s: %v", r.name(x), r.name(y), err)
			return
		}
		if r.strict && !isTyped && !c.isAmount() && c.readsAnyText() {
			r.requireText(call, x, c, y.AsLiteral())
		}
		r.useGoValue(x)
		setLiteral(y, value)
		if c.kind == decimalKind {
			r.useGoValue(y)
		}
		return
	case c.isExact(), c.kind == decimalKind && !c.format().number:
		r.useGoValue(x)
		r.useGoValue(y)
		return
	default:
		r.refuseBareNumber(call, x, y)
	}
	r.unordered = append(r.unordered, call)
}

// useGoArgument replaces an argument of a coded type with its Go value.
func (r *rewriter) useGoArgument(e ast.Expr) {
	setLiteral(e, r.types.NativeToValue(natural(r.literals[e.ID()].goValue)))
	r.wrap(e, decimalFunction)
}

var errNoUnmarshaler = errors.New("the type has no unmarshaler")

// readConstant returns the Go value of type c that a literal stands for.
func (r *rewriter) readConstant(c *coded, e ast.Expr) (ref.Val, error) {
	text := fmt.Sprint(e.AsLiteral().Value())
	number, isNumeral := r.numeral(e)
	if given := r.literals[e.ID()].goValue; given != nil {
		// Prefer the argument's Go value, which is exact, to its text, which may be rounded.
		value := r.types.NativeToValue(natural(given))
		digits, _ := given.(string)
		if d, isDecimal := parseDecimal(digits); isDecimal && c.kind == decimalKind {
			return d, nil
		}
		if r.isCompileTime() || c.typ != nil && r.isShownAs(c, value, e) {
			// If c shows the Go value as the argument's own type does, both types have the same unit.
			return value, nil
		}
	}
	switch {
	case isNumeral && c.kind == decimalKind && (c.isExact() || !c.reads):
		return number, nil
	case c.mixed && !isNumeral:
		return nil, errors.New("only the amounts would be compared: write the number alone")
	case !c.reads:
		return nil, errNoUnmarshaler
	case c.typ == nil: // at compile time, the unmarshaler cannot be run
		return types.IntZero, nil
	}
	v, err := c.read(text)
	if err != nil && isNumeral && c.kind == decimalKind { // the unmarshaler may want a currency
		return number, nil
	}
	return c.value(v), err
}

// isCompileTime reports whether the expression is being checked by the compiler. The compiler has
// IR types but no Go types, so it cannot run marshalers.
func (r *rewriter) isCompileTime() bool { return r.types.form.Type == nil }

// isShownAs reports whether the marshaler of c turns the Go value into JSON that equals literal.
func (r *rewriter) isShownAs(c *coded, value ref.Val, literal ast.Expr) bool {
	text, err := c.show(value)
	if err != nil {
		return false
	}
	v, err := r.types.anything(text)
	return err == nil && v.Equal(literal.AsLiteral()) == types.True
}

// refuseBareNumber records an error if x, which has a coded type, is shown as a string and y is a
// numeric literal. In `Price > 9`, it would be unclear whether 9 means "9.00" or 9 cents.
func (r *rewriter) refuseBareNumber(call, x, y ast.Expr) {
	// In a map, a marshaler with a pointer receiver is not called, and JSON shows the number.
	f := innermost(r.forms[x.ID()])
	c := r.types.coded[f]
	hasText := c.format().text && implements[encoding.TextMarshaler](c.typ)
	isAlwaysText := f.Is == jsonvalue.Text || hasText && r.types.pathOf(x) != nil && f == r.forms[x.ID()]
	if isAlwaysText && isBareNumber(y) {
		r.fail(call, "%s is shown as a text, so the unit of %s is unclear: compare it with a text in quotes, as states show it, or with an argument of its type", r.name(x), r.name(y))
	}
}

// refuseTime records an error if call compares a timestamp with the output of a marshaler, because
// that output is never a CEL timestamp.
func (r *rewriter) refuseTime(call ast.Expr) {
	args := call.AsCall().Args()
	for i, x := range args {
		f, other := r.forms[x.ID()], r.forms[args[1-i].ID()]
		isTime := other != nil && other.Is == jsonvalue.Time || args[1-i].AsCall().FunctionName() == overloads.TypeConvertTimestamp
		// The compiler does not know the fields of library types, which may be times.
		isKnown := !r.isCompileTime() || r.codedType(x) != nil
		if isTime && isKnown && f != nil && f.Is == jsonvalue.Anything {
			r.fail(call, "%s is no timestamp in JSON: compare string(%[1]s) with a text, or say timestamp(%[1]s) if it has the form of RFC 3339", r.name(x))
		}
	}
}

// exactLabels rewrites a group expression such as [Tenant, Balance] so that the decimals in the
// list keep all their digits.
func (r *rewriter) exactLabels() {
	isDecimal := func(t term) bool { return t.coded.isExact() }
	if slices.ContainsFunc(r.terms(r.ast.Expr(), false), isDecimal) {
		r.refuseLostDigits(r.ast.Expr())
	}
	for _, e := range r.ast.Expr().AsList().Elements() {
		if r.codedType(e).isExact() && r.hasViews(e) {
			r.setView(e, goView)
		}
	}
}
