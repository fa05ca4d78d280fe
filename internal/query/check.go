// This file type-checks expressions and formulates their errors.

package query

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"

	"github.com/stateful-entities/sfc/internal/base/near"
	"github.com/stateful-entities/sfc/runner/jsonvalue"
)

// check parses and type-checks the expression. In CEL, the literals 10, 10u and 10.0 have different
// types, and operators need operands of the same type. But users should not have to know the type
// of a field. So if an operator does not accept its operands, check converts the integer literals
// among them to the other numeric types and tries again.
func (f *Expression) check(env *cel.Env, args arguments) (*cel.Ast, error) {
	parsed, issues := env.Parse(f.text)
	if issues.Err() != nil {
		return nil, new(rewriter).word(issues)
	}
	r := &rewriter{
		Expression: f, ast: parsed.NativeRep(), args: args, lastID: ast.MaxID(parsed.NativeRep()),
		forms: map[int64]*jsonvalue.Form{}, loops: map[int64]*loop{}, literals: map[int64]literalInfo{},
	}
	r.walk(r.ast.Expr(), scope{})
	r.exactLabels()
	r.guardOperands()
	if r.err != nil {
		return nil, r.err
	}
	tried := map[int64]int{}
	for {
		checked, issues := env.Check(parsed)
		if issues.Err() == nil {
			if err := checkSize(checked.NativeRep()); err != nil {
				return nil, err
			}
			return checked, r.checkOrder(checked.NativeRep())
		}
		if !r.retype(issues, tried) {
			_, issues = env.Check(parsed)
			return nil, r.word(issues)
		}
	}
}

// retype prepares the next attempt to type-check an expression. issues are the errors of the last
// attempt. In each operator or call with an error, retype converts the numeric literals to the next
// type in [numeric]. When all types have been tried, integer literals have their original type
// again, and retype returns false.
func (r *rewriter) retype(issues *cel.Issues, tried map[int64]int) bool {
	again := false
	for _, e := range issues.Errors() {
		x, ok := find(r.ast, e.ExprID)
		if !ok || x.Kind() != ast.CallKind || tried[e.ExprID] == len(numeric) {
			continue
		}
		tried[e.ExprID]++
		for _, group := range literals(x.AsCall()) {
			r.convert(group, numeric[tried[e.ExprID]%len(numeric)])
			again = true
		}
	}
	return again
}

// numeric contains the types that a numeric literal can have. The first is the type of integer
// literals.
var numeric = []ref.Type{types.IntType, types.UintType, types.DoubleType}

// convert converts all literals in group to the numeric type to. If that type cannot represent one
// of the literals exactly, convert changes none of them.
func (r *rewriter) convert(group []ast.Expr, to ref.Type) {
	isFixed := func(e ast.Expr) bool {
		if !isBareNumber(e) || r.literals[e.ID()].isFloat {
			return true
		}
		v := e.AsLiteral()
		return v.ConvertToType(to).ConvertToType(v.Type()) != v
	}
	if slices.ContainsFunc(group, isFixed) {
		return
	}
	for _, e := range group {
		setLiteral(e, e.AsLiteral().ConvertToType(to))
	}
}

func find(a *ast.AST, id int64) (ast.Expr, bool) {
	found := ast.MatchDescendants(ast.NavigateAST(a), func(x ast.NavigableExpr) bool { return x.ID() == id })
	if len(found) == 0 {
		return nil, false
	}
	return found[0], true
}

// literals returns the operands of c that are literals. They are returned in groups, and the
// literals of a group must be converted to the same type together. For ==, != and in, the result
// also includes each list element in `x in [1, 2]` as a group of its own, and the two branches in
// `x == (Paid ? 1 : 2)` as one group.
func literals(c ast.CallExpr) (groups [][]ast.Expr) {
	op := c.FunctionName()
	testsEquality := op == operators.Equals || op == operators.NotEquals || op == operators.In
	for _, arg := range c.Args() {
		switch {
		case arg.Kind() == ast.ListKind && op == operators.In:
			groups = slices.AppendSeq(groups, slices.Chunk(arg.AsList().Elements(), 1))
		case arg.AsCall().FunctionName() == operators.Conditional && testsEquality:
			groups = append(groups, sources(arg, op == operators.In))
		default:
			groups = append(groups, []ast.Expr{arg})
		}
	}
	return slices.DeleteFunc(groups, func(group []ast.Expr) bool { return slices.ContainsFunc(group, isNoLiteral) })
}

// word returns an error that describes the first issue in words that users understand without
// knowing CEL.
func (r *rewriter) word(issues *cel.Issues) error {
	e := issues.Errors()[0]
	at := fmt.Sprintf("column %d: ", e.Location.Column()+1)
	if r.ast != nil {
		x, ok := find(r.ast, e.ExprID)
		switch {
		case ok && x.Kind() == ast.IdentKind:
			return fmt.Errorf("%sunknown field %q%s", at, x.AsIdent(), near.HintOrList(x.AsIdent(), r.types.names(r.types.form.Name)))
		case ok && x.Kind() == ast.SelectKind:
			of, name := r.forms[x.AsSelect().Operand().ID()], x.AsSelect().FieldName()
			if r.types.references[of] {
				return fmt.Errorf("%sa query cannot follow the reference %s: copy the field %q into this entity", at, r.name(x.AsSelect().Operand()), name)
			}
			if of != nil && of.Is == jsonvalue.Object {
				return fmt.Errorf("%s%s has no field %q%s", at, r.types.shown(of.Name), name, near.HintOrList(name, r.types.names(of.Name)))
			}
		}
	}
	return fmt.Errorf("%s%s", at, plain(e.Message))
}

var matching = regexp.MustCompile(`found no matching overload for '([^']*)' applied to '\(?([^']*?)\)?'$`)

// plain rephrases CEL's message that an operator or a function does not accept its operands. It
// returns other messages without the prefix "Syntax error: ".
func plain(message string) string {
	m := matching.FindStringSubmatch(strings.SplitN(message, "\n", 2)[0])
	if m == nil {
		return strings.TrimPrefix(message, "Syntax error: ")
	}
	return fmt.Sprintf("%s does not take (%s)%s", symbol(m[1]), m[2], conversions[m[2]])
}

// conversions maps combinations of operand types that users often get wrong to a hint for the error
// message.
var conversions = map[string]string{
	"bool, null, string": ": say dyn(null)",
	"timestamp, string":  `: say timestamp("2026-01-02T00:00:00Z")`,
	"int, duration":      `: a field has nanoseconds, so say int(duration("24h"))`,
	"duration, int":      ": a field has nanoseconds, so say int(end - start)",
}

// symbol returns an operator as users write it. CEL calls == for example _==_.
func symbol(name string) string {
	if s, ok := operators.FindReverse(name); ok && s != "" {
		return s
	}
	return strings.Trim(name, "_")
}
