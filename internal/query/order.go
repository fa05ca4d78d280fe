// This file refuses comparisons that would order values by their text in JSON.

package query

import (
	"fmt"

	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/types"

	"github.com/stateful-entities/sfc/runner/jsonvalue"
)

// Some values are written to JSON as text although they are not text: a price with a MarshalText
// method may be "300.00". Equal texts mean equal prices, but "300.00" > "1000.00" is true for the
// texts and false for the prices. The same may hold for values of interface types and for types
// with MarshalJSON, so these can only be compared with numbers and the like.

// checkOrder returns an error if an operand of <, <=, > or >= is a text that stands for another
// value, and compare.go has not replaced the text with the Go value.
func (r *rewriter) checkOrder(checked *ast.AST) error {
	for _, call := range r.unordered {
		args := call.AsCall().Args()
		for i, arg := range args {
			f := r.forms[arg.ID()]
			mayBeText := f != nil && f.Is == jsonvalue.Anything && !isNoText(checked.GetType(args[1-i].ID()))
			atRunTime := !r.isCompileTime() // the compiler does not know the forms of library types
			if mayBeText && atRunTime || f != nil && f.Coded {
				r.refuseOrder(call, arg, "")
			}
		}
	}
	return r.err
}

// refuseOrder records the error that call would order operand by its text. more is an additional
// hint for the end of the message.
func (r *rewriter) refuseOrder(call, operand ast.Expr, more string) {
	r.fail(call, "%s would compare the text that %s is written as, not its value: %s%s",
		symbol(call.AsCall().FunctionName()), r.name(operand), r.conversionsOf(operand), more)
}

// conversionsOf returns a hint for an error message. The hint names the conversions that users can
// apply to e, an operand that is shown as a string.
func (r *rewriter) conversionsOf(e ast.Expr) string {
	if c := r.codedType(e); c.isOrdered() && !c.isAmount() && !r.isCompileTime() {
		return fmt.Sprintf("say string(%s) for the text", r.name(e))
	}
	return fmt.Sprintf("say double(%s) for a number, string(%[1]s) for the text", r.name(e))
}

// isNoText reports whether a type is a number, a bool, a timestamp or a duration. Comparing one of
// these with a text is an error in CEL.
func isNoText(t *types.Type) bool {
	switch t.Kind() {
	case types.IntKind, types.UintKind, types.DoubleKind, types.BoolKind, types.TimestampKind, types.DurationKind:
		return true
	}
	return false
}

// telling chooses one of the forms that a value may have, such as the forms of a list's elements.
// It prefers a form whose values must not be compared with < or >, so that such a comparison is
// refused.
func telling(forms []*jsonvalue.Form) *jsonvalue.Form {
	var first *jsonvalue.Form
	for _, f := range forms {
		// The depth is limited because a form may contain itself.
		for inner, depth := f, 0; inner != nil && depth < maxDepth; inner, depth = inner.Elem, depth+1 {
			if inner.Coded || inner.Is == jsonvalue.Anything {
				return f
			}
		}
		if first == nil {
			first = f
		}
	}
	return first
}
