// This file finds conditions that an index can answer.

package query

import (
	"slices"

	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/common/overloads"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"

	"github.com/stateful-entities/sfc/runner/jsonvalue"
)

// A condition compares a field with constants. It is true for all entities that match a filter.
type condition struct {
	path   path
	view   view
	op     string    // ==, !=, <, <=, > or >=
	values []ref.Val // for ==, any number of alternatives; else one
}

// comparisons maps a CEL operator to the operator of a condition. The first string applies if the
// field is the left operand, and the second if it is the right operand: 5 < x means x > 5.
var comparisons = map[string][2]string{
	operators.Equals: {"==", "=="}, operators.NotEquals: {"!=", "!="}, operators.In: {"==", ""},
	operators.Less: {"<", ">"}, operators.LessEquals: {"<=", ">="},
	operators.Greater: {">", "<"}, operators.GreaterEquals: {">=", "<="},
}

// findConditions returns the comparisons that make up the whole filter, or that are joined by && at
// its top level.
//
// It omits a comparison that makes the query fail if a field is null, because an index would skip
// such an entity and so hide the failure. For example, if Due is a pointer, `Due < t` is a
// condition only if the filter also has `Due != null`.
func (f *Expression) findConditions() []condition {
	all := f.comparisonsIn(f.checked.Expr())
	isGuarded := func(p path) bool {
		return slices.ContainsFunc(all, func(c condition) bool {
			return c.op == "!=" && c.values[0] == types.NullValue && slices.Equal(c.path, p)
		})
	}
	return slices.DeleteFunc(slices.Clone(all), func(c condition) bool {
		for i, m := range c.path {
			failsAtNull := i < len(c.path)-1 || c.op != "=="
			if failsAtNull && f.types.isNullable(m) && !isGuarded(c.path[:i+1]) {
				return true
			}
		}
		return c.op == "!="
	})
}

func (f *Expression) comparisonsIn(e ast.Expr) (found []condition) {
	name, args := e.AsCall().FunctionName(), e.AsCall().Args()
	if name == operators.LogicalAnd {
		for _, arg := range args {
			found = append(found, f.comparisonsIn(arg)...)
		}
		return found
	}
	flag := e // Paid means Paid == true, and !Paid means Paid == false
	if name == operators.LogicalNot {
		flag = args[0]
	}
	if p := f.types.pathOf(flag); len(p) > 0 && p.last().Form.Is == jsonvalue.Bool && !p.last().Form.Null {
		return []condition{{path: p, op: "==", values: []ref.Val{types.Bool(name != operators.LogicalNot)}}}
	}
	for side, op := range comparisons[name] {
		if op == "" {
			continue
		}
		c := condition{path: f.types.pathOf(args[side]), op: op}
		c.view, _ = cutView(lastName(args[side]))
		others := []ast.Expr{args[1-side]}
		if name == operators.In && args[1].Kind() == ast.ListKind {
			others = args[1].AsList().Elements()
		}
		for _, other := range others {
			c.values = append(c.values, constant(other))
		}
		if len(c.path) > 0 && !slices.Contains(c.values, nil) {
			found = append(found, c)
		}
	}
	return found
}

// constant returns the value of e if e is a literal, or the conversion of a literal to a timestamp
// or a decimal. Otherwise it returns nil.
func constant(e ast.Expr) ref.Val {
	args := e.AsCall().Args()
	if len(args) != 1 || args[0].Kind() != ast.LiteralKind {
		return e.AsLiteral()
	}
	switch e.AsCall().FunctionName() {
	case overloads.TypeConvertTimestamp:
		return args[0].AsLiteral().ConvertToType(types.TimestampType)
	case decimalFunction:
		return decimalOrSame(args[0].AsLiteral())
	}
	return nil
}

// asKind returns the value of the given kind that equals a constant, or nil if there is none.
func asKind(v ref.Val, kind jsonvalue.FormKind) ref.Val {
	isInteger := v.Type() == types.IntType || v.Type() == types.UintType
	switch {
	case kind == decimalKind:
		if d, ok := toDecimal(v); ok {
			return d
		}
	case kind == jsonvalue.Float && isInteger:
		if x := v.ConvertToType(types.DoubleType); x.ConvertToType(v.Type()) == v {
			return x
		}
	case isInteger && (kind == jsonvalue.Int || kind == jsonvalue.Uint), v.Type() == scalars[kind].typ:
		return v
	}
	return nil
}

// Conditions calls found for each condition that compares a top-level field of the state, as JSON
// shows it, with a single value. A nil filter has no conditions.
func (f *Expression) Conditions(found func(field, op string, value any)) {
	if f == nil {
		return
	}
	for _, c := range f.conditions {
		if len(c.path) > 1 || c.view != shownView || len(c.values) != 1 {
			continue
		}
		if v := asKind(c.values[0], c.path[0].Form.Is); v != nil {
			found(c.path[0].Name, c.op, v.Value())
		}
	}
}
