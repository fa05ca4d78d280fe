// This file walks a parsed expression, and finds the JSON form of each value in it.

package query

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/common/overloads"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"

	"github.com/stateful-entities/sfc/runner/jsonvalue"
)

var factory = ast.NewExprFactory()

// A rewriter changes a parsed expression in place, before it is type-checked.
type rewriter struct {
	*Expression
	ast    *ast.AST
	args   arguments
	lastID int64
	err    error // the first error

	// These maps are keyed by the id of a subexpression.
	forms    map[int64]*jsonvalue.Form // nil for a computed value
	loops    map[int64]*loop           // for each use of a loop variable, its loop
	literals map[int64]literalInfo

	unordered    []ast.Expr // the calls of <, <=, > and >= that still compare what JSON shows
	unnormalized []ast.Expr // the calls of ==, != and in that still compare what JSON shows
	calculations []ast.Expr // the arithmetic and the conversions that CEL does itself
	hasMixture   bool       // see noteMixture
}

// A loop describes a variable of a macro such as exists.
type loop struct {
	form     *jsonvalue.Form
	hasViews bool              // it ranges over a list field with elements of a coded type
	uses     map[ast.Expr]view // the view that each use needs

	lostDigits ast.Expr // the result of lostDigitsIn for its range
}

// A scope has the loop variables by name.
type scope map[string]*loop

func (r *rewriter) fail(at ast.Expr, format string, args ...any) {
	if r.err == nil {
		column := r.ast.SourceInfo().GetStartLocation(at.ID()).Column() + 1
		r.err = fmt.Errorf("column %d: %s", column, fmt.Sprintf(format, args...))
	}
}

func (r *rewriter) literal(v ref.Val) ast.Expr {
	r.lastID++
	return factory.NewLiteral(r.lastID, v)
}

func setLiteral(e ast.Expr, v ref.Val) { e.SetKindCase(factory.NewLiteral(0, v)) }

// wrap replaces e with a call whose first argument is the former e.
func (r *rewriter) wrap(e ast.Expr, function string, more ...ast.Expr) {
	inner := r.literal(types.NullValue)
	inner.SetKindCase(e)
	at, _ := r.ast.SourceInfo().GetOffsetRange(e.ID())
	r.ast.SourceInfo().SetOffsetRange(inner.ID(), at)
	if l := r.loops[e.ID()]; l != nil {
		l.uses[inner] = l.uses[e]
		delete(l.uses, e)
		delete(r.loops, e.ID())
	}
	e.SetKindCase(factory.NewCall(0, function, append([]ast.Expr{inner}, more...)...))
}

// walk rewrites an expression and its subexpressions, and returns the form of its value.
func (r *rewriter) walk(e ast.Expr, vars scope) (f *jsonvalue.Form) {
	r.simplify(e, vars)
	switch e.Kind() {
	case ast.IdentKind:
		f = r.ident(e, vars)
	case ast.SelectKind:
		of := r.walk(e.AsSelect().Operand(), vars)
		if !e.AsSelect().IsTestOnly() {
			f = member(of, e.AsSelect().FieldName())
		} else if of != nil && of.Is == jsonvalue.Map {
			r.requireText(e, e.AsSelect().Operand(), r.types.coded[of.Key], types.String(e.AsSelect().FieldName()))
		}
	case ast.ListKind:
		f = &jsonvalue.Form{Is: jsonvalue.List, Elem: r.either(r.walkAll(e.AsList().Elements(), vars))}
	case ast.MapKind:
		var keys, values []ast.Expr
		for _, entry := range e.AsMap().Entries() {
			keys, values = append(keys, entry.AsMapEntry().Key()), append(values, entry.AsMapEntry().Value())
		}
		f = &jsonvalue.Form{Is: jsonvalue.Map, Key: r.either(r.walkAll(keys, vars)), Elem: r.either(r.walkAll(values, vars))}
	case ast.ComprehensionKind:
		f = r.comprehension(e.AsComprehension(), vars)
	case ast.CallKind:
		f = r.call(e, vars)
	}
	r.forms[e.ID()] = f
	return f
}

func (r *rewriter) walkAll(list []ast.Expr, vars scope) []*jsonvalue.Form {
	forms := make([]*jsonvalue.Form, len(list))
	for i, e := range list {
		forms[i] = r.walk(e, vars)
	}
	return forms
}

func (r *rewriter) ident(e ast.Expr, vars scope) *jsonvalue.Form {
	if l := vars[e.AsIdent()]; l != nil {
		r.loops[e.ID()] = l
		l.uses[e] = shownView
		return l.form
	}
	name := strings.TrimPrefix(e.AsIdent(), ".")
	field := member(r.types.form, name)
	value, isArg := r.args.values[name]
	switch {
	case field != nil && isArg:
		r.fail(e, "%q is both a field and an argument: give the argument another name", name)
	case field != nil:
	case isArg:
		return r.substitute(e, value)
	case r.args.more:
		r.substitute(e, unknown{})
	case name == rootName:
		return r.types.form
	}
	return field
}

// comprehension walks a loop. CEL converts the macros exists, all, map and filter to such loops.
func (r *rewriter) comprehension(c ast.ComprehensionExpr, vars scope) *jsonvalue.Form {
	each := &loop{uses: map[ast.Expr]view{}}
	if of := r.walk(c.IterRange(), vars); of != nil {
		switch of.Is {
		case jsonvalue.Anything:
			each.form = member(of, "")
		case jsonvalue.List:
			each.form = of.Elem
			each.hasViews = r.types.coded[of.Elem] != nil && r.hasViews(c.IterRange())
		case jsonvalue.Map:
			each.form = of.Key
		}
	}
	each.lostDigits = r.lostDigitsIn(c.IterRange())
	result := &loop{form: r.walk(c.AccuInit(), vars), uses: map[ast.Expr]view{}}
	inner := maps.Clone(vars)
	inner[c.IterVar()], inner[c.AccuVar()] = each, result
	r.walk(c.LoopCondition(), inner)
	result.form = r.walk(c.LoopStep(), inner)
	if slices.Contains(slices.Collect(maps.Values(each.uses)), goView) {
		r.setView(c.IterRange(), bothViews)
		for use, as := range maps.Clone(each.uses) {
			r.wrap(use, operators.Index, r.literal(types.Int(btoi(as == goView))))
		}
	}
	return r.walk(c.Result(), inner)
}

func (r *rewriter) call(e ast.Expr, vars scope) *jsonvalue.Form {
	c := e.AsCall()
	if c.IsMemberFunction() {
		r.walk(c.Target(), vars)
	}
	forms := r.walkAll(c.Args(), vars)
	if isUnknownCalculation(c) {
		e.SetKindCase(factory.NewIdent(0, unknownName))
		return nil
	}
	if folded := r.fold(e); folded {
		return nil
	}
	switch c.FunctionName() {
	case operators.Less, operators.LessEquals, operators.Greater, operators.GreaterEquals:
		r.refuseTime(e)
		r.ordering(e)
	case operators.Equals, operators.NotEquals:
		r.refuseTime(e)
		r.equality(e)
	case operators.In:
		r.membership(e)
	case operators.Index:
		return member(forms[0], "")
	case overloads.TypeConvertDyn:
		if isDyn(e) && r.types.coded[innermost(forms[0])] != nil {
			return forms[0]
		}
	case operators.Conditional:
		return r.either(forms[1:])
	case operators.Negate:
		if rewritten := r.negation(e); rewritten {
			return exactForm
		}
		r.calculations = append(r.calculations, e)
	case operators.Divide, operators.Modulo,
		overloads.TypeConvertDouble, overloads.TypeConvertInt, overloads.TypeConvertUint, overloads.TypeConvertType:
		r.calculations = append(r.calculations, e)
	case operators.Add, operators.Subtract, operators.Multiply:
		if rewritten := r.arithmetic(e); rewritten {
			return exactForm
		}
		// Macros such as map and filter use + to append an element to their result list.
		if f := telling(slices.Concat(forms[1:], forms[:1])); f != nil && f.Is == jsonvalue.List {
			return f
		}
		r.calculations = append(r.calculations, e)
	}
	return nil
}

// either returns the form of a value that has one of several forms. A nil form is that of a literal
// or of a computed value.
func (r *rewriter) either(forms []*jsonvalue.Form) (common *jsonvalue.Form) {
	defer func() { r.noteMixture(common, forms) }()
	f := telling(forms)
	c := r.types.coded[f]
	same, exact, amounts := true, true, c.isAmount() && !c.format().number
	for _, g := range forms {
		other := r.types.coded[g]
		isNumber := g == nil || g.Is == jsonvalue.Int || g.Is == jsonvalue.Uint || g.Is == jsonvalue.Float
		same = same && other == c
		exact = exact && (isNumber || other.isExact())
		amounts = amounts && (isNumber || other.isAmount())
	}
	switch {
	case c == nil || same:
		return f
	case exact:
		return exactForm
	case amounts:
		return mixtureForm
	}
	return new(*f) // a copy of the form is not in r.types.coded, so it has no coded type
}

// member returns the form of a struct's field with the given name, or of an element of a list or
// map.
func member(of *jsonvalue.Form, name string) *jsonvalue.Form {
	switch {
	case of == nil:
		return nil
	case of.Is == jsonvalue.Anything:
		return &jsonvalue.Form{}
	}
	for _, f := range of.Fields {
		if f.Name == name {
			return f.Form
		}
	}
	return of.Elem
}

// origin returns the field or loop variable that e is, or of which e is an element. It returns nil
// if e is computed in another way.
func (r *rewriter) origin(e ast.Expr) ast.Expr {
	switch {
	case e.Kind() == ast.IdentKind:
		return e
	case e.Kind() == ast.SelectKind:
		if of := r.forms[e.AsSelect().Operand().ID()]; of != nil && of.Is == jsonvalue.Object {
			return e
		}
		return r.origin(e.AsSelect().Operand())
	case e.AsCall().FunctionName() == operators.Index:
		return r.origin(e.AsCall().Args()[0])
	}
	return nil
}

// hasViews reports whether setView can change the view of e.
func (r *rewriter) hasViews(e ast.Expr) bool {
	origin := r.origin(e)
	return origin != nil && (r.loops[origin.ID()] == nil || r.loops[origin.ID()].hasViews)
}

func (r *rewriter) setView(e ast.Expr, as view) {
	switch e = r.origin(e); {
	case r.loops[e.ID()] != nil:
		r.loops[e.ID()].uses[e] = as
	case e.Kind() == ast.IdentKind:
		e.SetKindCase(factory.NewIdent(0, string(as)+strings.TrimPrefix(e.AsIdent(), ".")))
	default:
		e.SetKindCase(factory.NewSelect(0, e.AsSelect().Operand(), string(as)+e.AsSelect().FieldName()))
	}
}

// name returns the text that a subexpression had before it was rewritten, for errors.
func (r *rewriter) name(e ast.Expr) string {
	if r.err != nil { // only the first error is shown
		return ""
	}
	env, _ := r.types.env()        // cannot fail: it succeeded before the text was parsed
	parsed, _ := env.Parse(r.text) // parsing again assigns the same ids
	written, found := find(parsed.NativeRep(), e.ID())
	if !found {
		return "x"
	}
	text, err := cel.ExprToString(written, parsed.NativeRep().SourceInfo())
	if err != nil { // the expression contains a macro
		return "x"
	}
	return text
}
