// This file rewrites ==, != and in for coded types.
//
// Values of coded types are equal if their marshaled texts are equal. So Status == "lost" needs no
// unmarshaler. It is false for an unknown status "lost", even if the unmarshaler would map every
// unknown text to the first status.
//
// Amounts are also equal if their texts denote the same number, as "12.50" and "12.5" do, even
// inside lists, maps and conditionals. There are three cases:
//
//   - A decimal whose marshaler writes all its digits is compared by its Go value.
//   - If amounts of a single type are compared only with constants, each constant is replaced with
//     the text that the type writes for the same number: "12.5" becomes "12.50". So the type's own
//     marshaler and unmarshaler decide what is equal, and an index can answer the comparison.
//   - In all other cases, each numeral in both operands is normalized at run time.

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

// sources returns the subexpressions whose values e can yield or contain. For `Paid ? [a, b] : c`
// they are a, b and c. For a map literal, they are its keys if keys is set, and otherwise its
// values.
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
	form  *jsonvalue.Form // the form of the value, or of its innermost elements
	coded *coded          // the type of that form, or nil
}

func (t term) isConstant() bool { return t.Kind() == ast.LiteralKind }

func (r *rewriter) terms(e ast.Expr, keys bool) (list []term) {
	for _, source := range sources(e, keys) {
		f := r.forms[source.ID()]
		if keys && f != nil && f.Is == jsonvalue.Map {
			f = f.Key
		}
		f = innermost(f)
		list = append(list, term{source, f, r.types.coded[f]})
	}
	return list
}

// equality rewrites a call of == or !=.
func (r *rewriter) equality(call ast.Expr) {
	if rewritten := r.compareConstants(call); rewritten {
		return
	}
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
	if rewritten := r.compareConstants(call); rewritten {
		return
	}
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
	r.useGoValue(x) // a decimal equals every string that denotes its number
	for _, e := range list.AsList().Elements() {
		if d, ok := r.numeral(e); ok {
			setLiteral(e, types.String(d.scientific()))
		}
	}
	r.calculateParts(list)
}

// matchTexts rewrites a call of ==, != or in that compares values as JSON shows them, rather than
// their Go values. xs and ys are the terms of the two operands.
func (r *rewriter) matchTexts(call ast.Expr, xs, ys []term) {
	all := slices.Concat(xs, ys)
	m := r.mixOf(all)
	var respelled, normalize bool
	switch {
	case m.amount == nil || m.amount == opaqueType && m.hasText:
		normalize = m.hasArgument && !m.hasText && !r.areArgumentsOfOneType(all)
	case m.hasOtherNumber, m.amount.mayBeRounded():
		normalize = true
	default:
		respelled, normalize = r.respellAll(m.amount, all)
	}
	if m.hasText && (respelled || normalize) { // The text "1.1" must not equal "1.10".
		r.fail(call, "%s would compare amounts and other texts at once: write a comparison for each", symbol(call.AsCall().FunctionName()))
	}
	r.checkConstants(call, xs, ys, normalize)
	r.checkConstants(call, ys, xs, normalize)
	if !normalize {
		r.unnormalized = append(r.unnormalized, call)
		return
	}
	for _, operand := range call.AsCall().Args() {
		r.calculateParts(operand)
		r.wrap(operand, numeralsFunction)
	}
}

// A mix says what kinds of terms the operands of a comparison have.
type mix struct {
	amount         *coded // the type of an amount that is not a constant
	hasOtherNumber bool   // an amount of another or unknown type, or a possible number
	hasArgument    bool   // a constant of a coded type
	hasText        bool   // a text that is neither an amount nor a constant
}

func (r *rewriter) mixOf(all []term) (m mix) {
	for _, t := range all {
		switch {
		case t.isConstant():
			m.hasArgument = m.hasArgument || t.coded != nil
		case t.coded.isAmount():
			isOther := t.coded.typ == nil || m.amount != nil && m.amount != t.coded
			m.hasOtherNumber = m.hasOtherNumber || isOther
			m.amount = t.coded
		case t.coded != nil, t.form != nil && t.form.Is == jsonvalue.Text, r.isText(t.Expr):
			m.hasText = true
		case t.form == nil || t.form.Is != jsonvalue.Bool:
			m.hasOtherNumber = true
		}
	}
	return m
}

func (r *rewriter) areArgumentsOfOneType(all []term) bool {
	return !slices.ContainsFunc(all, func(t term) bool {
		return r.literals[t.ID()].goType != r.literals[all[0].ID()].goType
	})
}

// respellAll calls respell for each numeric constant in all. hasChanged reports whether any
// constant changed. isLeft reports that some argument is an amount of another type for which c has
// no text, so the caller must normalize the numerals at run time.
func (r *rewriter) respellAll(c *coded, all []term) (hasChanged, isLeft bool) {
	for _, t := range all {
		before, goType := t.AsLiteral(), r.literals[t.ID()].goType
		_, isNumeral := r.numeral(t.Expr)
		if !isNumeral {
			continue
		}
		found := r.respell(c, t.Expr)
		hasChanged = hasChanged || t.AsLiteral() != before
		isLeft = isLeft || !found && goType != "" && goType != c.typ.String()
	}
	return hasChanged, isLeft
}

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

// checkConstants records an error if ys has a constant that the coded values among xs can never
// equal. If normalized is set, numerals are normalized at run time, so they need not be spelled as
// the type shows them.
func (r *rewriter) checkConstants(call ast.Expr, xs, ys []term, normalized bool) {
	at := slices.IndexFunc(xs, func(t term) bool { return t.coded != nil })
	if at < 0 {
		return
	}
	x := xs[at]
	hasOtherType := slices.ContainsFunc(xs, func(t term) bool { return !t.isConstant() && t.coded != x.coded })
	if hasOtherType {
		return
	}
	// If xs has a constant too, a constant in ys may be meant to match that constant rather than a
	// coded value, as in `(Paid ? Status : "none") == "none"`.
	hasPlaceholder := slices.ContainsFunc(xs, term.isConstant)
	for _, y := range ys {
		isKey := x.form != innermost(r.forms[x.ID()])
		if !isKey && !x.coded.isExact() {
			r.refuseBareNumber(call, x.Expr, y.Expr)
		}
		_, isNumeral := r.numeral(y.Expr)
		isValid := r.literals[y.ID()].goValue != nil || normalized && isNumeral
		if !isValid && !hasPlaceholder {
			r.requireText(call, x.Expr, x.coded, y.AsLiteral())
		}
	}
}

// requireText records an error at the expression at if the selection is strict, and constant is a
// string that the marshaler of c never writes. x is the operand that is, or contains, the value
// with which the constant is compared.
func (r *rewriter) requireText(at, x ast.Expr, c *coded, constant ref.Val) {
	text, isText := constant.(types.String)
	// Coded strings are not checked: their marshaler may write a masked text that their unmarshaler
	// refuses.
	canCheck := c.isOrdered() && c.typ != nil && c.reads
	if !r.strict || !isText || !canCheck {
		return
	}
	if err := c.checkText(string(text)); err != nil {
		r.fail(at, "%s is never %q: %v: use an argument of its type, or say string(…) for any text", r.name(x), text, err)
	}
}

// normalNumerals replaces each number or numeral in v with a string that depends only on the
// number, so "12.50", "12.5" and 12.5 become equal. That string is not valid UTF-8, so it cannot
// equal an ordinary string.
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
