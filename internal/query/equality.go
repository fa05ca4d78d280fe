// This file rewrites ==, != and in for coded types.
//
// Equality is that of the texts, so Status == "lost" needs no unmarshaler, and is false even if an
// unmarshaler takes all unknown texts for its first status. Amounts are also equal if their texts
// spell the same number, as "12.50" and "12.5" do. That holds wherever they stand in the operands:
//
//   - A decimal that is shown exactly is compared by its Go value.
//   - If one type meets only constants, each constant gets the text that the type shows for its
//     number. The type's own methods decide, and an index can answer the comparison.
//   - In all other cases, each numeral in both operands is brought into a normal form at run time.

package query

import (
	"encoding/json"
	"slices"

	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/common/overloads"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
	"cel.dev/cel-go/common/types/traits"

	"github.com/stateful-entities/sfc/runner/jsonvalue"
)

// sources returns the subexpressions whose values e can have or contain. For `Paid ? [a, b] : c`
// they are a, b and c. If keys is set, a map stands for its keys, and else for its values.
func sources(e ast.Expr, keys bool) (found []ast.Expr) {
	var inner []ast.Expr
	switch call := e.AsCall(); {
	case call.FunctionName() == operators.Conditional:
		return append(sources(call.Args()[1], keys), sources(call.Args()[2], keys)...)
	case isDyn(e):
		return sources(call.Args()[0], keys)
	case e.Kind() == ast.ListKind:
		inner = e.AsList().Elements()
	case e.Kind() == ast.MapKind:
		for pair := range slices.Chunk(partsOf(e), 2) {
			inner = append(inner, pair[btoi(!keys)])
		}
	default:
		return []ast.Expr{e}
	}
	for _, part := range inner {
		found = append(found, sources(part, false)...)
	}
	return found
}

func isDyn(e ast.Expr) bool {
	return e.AsCall().FunctionName() == overloads.TypeConvertDyn && len(e.AsCall().Args()) == 1
}

// innermost returns the form of the values in lists and maps, at any depth. It returns any other
// form as it is.
func innermost(f *jsonvalue.Form) *jsonvalue.Form {
	for depth := 0; f != nil && depth < maxDepth; depth++ { // a form may contain itself
		if f.Is != jsonvalue.List && f.Is != jsonvalue.Map {
			break
		}
		f = f.Elem
	}
	return f
}

// A term is one of the [sources] of an operand.
type term struct {
	ast.Expr
	form  *jsonvalue.Form // of the single values in it
	coded *coded          // the type of that form, or nil
}

func (t term) isConstant() bool { return t.Kind() == ast.LiteralKind }

func (r *rewriter) terms(e ast.Expr, keys bool) (list []term) {
	for _, source := range sources(e, keys) {
		f := r.forms[source.ID()]
		isKeyed := keys && f != nil && f.Is == jsonvalue.Map && r.forms[e.ID()].Is == jsonvalue.Map
		if isKeyed {
			f = f.Key
		}
		f = innermost(f)
		list = append(list, term{source, f, r.types.coded[f]})
	}
	return list
}

// equality rewrites a call of == or !=.
func (r *rewriter) equality(call ast.Expr) {
	x, y := r.operands(call)
	c, other := r.codedType(x), r.ownType(y)
	_, isNumeral := r.numeral(y)
	byValue := c.isExact() && (isNumeral || isNoLiteral(y))
	if other != nil {
		bothDecimals := c.kind == decimalKind && other.kind == decimalKind && !c.mixed && !other.mixed
		byValue = bothDecimals && (c != other || c.isExact()) && r.hasGoValue(x) && r.hasGoValue(y)
	}
	if byValue {
		r.useGoValue(x)
		r.useGoValue(y)
		return
	}
	r.matchTexts(call, r.terms(x, false), r.terms(y, false))
}

// membership rewrites a call of in.
func (r *rewriter) membership(call ast.Expr) {
	x, list := call.AsCall().Args()[0], call.AsCall().Args()[1]
	of := r.forms[list.ID()]
	isList := of != nil && of.Is == jsonvalue.List
	elem := r.types.coded[member(of, "")]
	isDecimal := r.ownType(x).isExact() || r.codedType(x).isExact() && elem == nil
	amongDecimals := r.ownType(x) == nil && elem.isExact()
	if !isList || !isDecimal && !amongDecimals {
		r.matchTexts(call, r.terms(x, false), r.terms(list, of != nil && of.Is == jsonvalue.Map))
		return
	}
	r.useGoValue(x) // a decimal equals each text of its number
	for _, e := range list.AsList().Elements() {
		if d, ok := r.numeral(e); ok {
			setLiteral(e, types.String(d.scientific()))
		}
	}
	r.calculateParts(list)
}

// matchTexts rewrites a test of equality that compares what JSON shows. xs and ys are its operands.
func (r *rewriter) matchTexts(call ast.Expr, xs, ys []term) {
	all := slices.Concat(xs, ys)
	byNumerals := r.respellOrNormalize(all)
	r.checkConstants(call, xs, ys)
	r.checkConstants(call, ys, xs)
	if !byNumerals {
		return
	}
	for _, operand := range call.AsCall().Args() {
		r.calculateParts(operand)
		r.wrap(operand, numeralsFunction)
	}
}

// respellOrNormalize respells the constants among some terms, if that makes equal amounts have equal
// texts. If not, it reports that the numerals must be normalized at run time.
func (r *rewriter) respellOrNormalize(all []term) (normalize bool) {
	var only *coded // the type of the amounts that are no arguments
	var hasArgument, hasText, hasOther bool
	for _, t := range all {
		isText := t.form != nil && t.form.Is == jsonvalue.Text || r.isText(t.Expr)
		switch {
		case t.isConstant():
			hasArgument = hasArgument || t.coded != nil
		case t.coded.isAmount():
			isMixed := t.coded.typ == nil || only != nil && only != t.coded
			hasOther = hasOther || isMixed
			only = t.coded
		case isText:
			hasText = true
		default:
			hasOther = true
		}
	}
	switch {
	case only == nil: // a field with a plain text or an enumeration keeps its index
		return hasArgument && !hasText && !slices.ContainsFunc(all, isOwnType)
	case hasOther:
		return true
	}
	for _, t := range all {
		if !t.isConstant() {
			continue
		}
		_, isNumeral := r.numeral(t.Expr)
		goType := r.literals[t.ID()].goType
		isForeign := isNumeral && goType != "" && goType != only.typ.String()
		respelled := r.respell(only, t.Expr)
		normalize = normalize || isForeign && !respelled
	}
	return normalize
}

func isOwnType(t term) bool { return t.coded != nil && !t.isConstant() }

// respell replaces a numeral with the text that type c shows for the same number: "12.5" with
// "12.50". It returns false if it finds no such text.
func (r *rewriter) respell(c *coded, e ast.Expr) bool {
	number, isNumeral := r.numeral(e)
	if isNumeral && c.format().number && !isBareNumber(e) {
		setLiteral(e, r.types.NativeToValue(natural(json.Number(number.String()))))
		return true
	}
	if !isNumeral || c.typ == nil || !c.format().text {
		return false
	}
	values := []ref.Val{number}
	if c.kind != decimalKind {
		given, isText := e.AsLiteral().(types.String)
		values = nil
		for _, text := range []string{string(given), number.String()} {
			if !isText || !c.reads {
				return false
			}
			if v, err := c.read(text); err == nil {
				values = append(values, c.value(v))
			}
		}
	}
	for _, value := range values {
		shown, err := c.show(value)
		if text := types.String(unquoted(shown)); err == nil && number.Equal(text) == types.True {
			setLiteral(e, text)
			return true
		}
	}
	return false
}

// checkConstants refuses the constants among ys that the coded values among xs can never equal.
func (r *rewriter) checkConstants(call ast.Expr, xs, ys []term) {
	at := slices.IndexFunc(xs, func(t term) bool { return t.coded != nil })
	if at < 0 {
		return
	}
	x := xs[at]
	for _, t := range xs {
		if !t.isConstant() && t.coded != x.coded {
			return
		}
	}
	for _, y := range ys {
		if x.form == innermost(r.forms[x.ID()]) && !x.coded.isExact() {
			r.refuseBareNumber(call, x.Expr, y.Expr)
		}
		constants := []ast.Expr{y.Expr}
		if l := r.loops[y.ID()]; l != nil {
			constants = l.sources
		}
		for _, e := range constants {
			isBeside := slices.ContainsFunc(xs, func(t term) bool { return t.AsLiteral() == e.AsLiteral() })
			isUnspelled := e != y.Expr && x.coded.isAmount()
			if !isBeside && !isUnspelled && r.literals[e.ID()].goValue == nil {
				r.requireText(call, x.Expr, x.coded, e.AsLiteral())
			}
		}
	}
}

// requireText makes a strict selection fail if no value of type c is shown as a constant text. The
// text is compared with x, or with a part of x.
func (r *rewriter) requireText(at, x ast.Expr, c *coded, constant ref.Val) {
	text, isText := constant.(types.String)
	canCheck := c != nil && c.typ != nil && c.reads
	if !r.strict || !isText || !canCheck {
		return
	}
	if err := c.checkText(string(text)); err != nil {
		r.fail(at, "%s is never %q: %v: use an argument of its type, or say string(…) for any text", r.name(x), text, err)
	}
}

// normalNumerals replaces each number or numeral in a value with a text that depends only on the
// number. The text is not UTF-8, so it equals no other text.
func (s *schema) normalNumerals(v ref.Val) ref.Val {
	if d, ok := toDecimal(v); ok {
		return types.String(d.appendKey([]byte{0xff}))
	}
	switch v := v.(type) {
	case traits.Lister:
		var list []ref.Val
		for it := v.Iterator(); it.HasNext() == types.True; {
			list = append(list, s.normalNumerals(it.Next()))
		}
		return types.NewRefValList(s, list)
	case traits.Mapper:
		entries := map[ref.Val]ref.Val{}
		for it := v.Iterator(); it.HasNext() == types.True; {
			key := it.Next()
			entries[s.normalNumerals(key)] = s.normalNumerals(v.Get(key))
		}
		return types.NewRefValMap(s, entries)
	}
	return v
}

// costOfNumerals returns the cost of [schema.normalNumerals] for a value.
func costOfNumerals(v ref.Val) (cost uint64) {
	text, _ := v.(types.String)
	cost = uint64(1 + len(text)/10)
	all, hasParts := v.(traits.Iterable)
	if !hasParts {
		return cost
	}
	for it := all.Iterator(); it.HasNext() == types.True; {
		part := it.Next()
		cost += costOfNumerals(part)
		if entries, isMap := v.(traits.Mapper); isMap {
			cost += costOfNumerals(entries.Get(part))
		}
	}
	return cost
}
