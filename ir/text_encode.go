// This file converts a program into the tree of nodes that is written as YAML or JSON.

package ir

import (
	"encoding/base64"
	"fmt"
	"math"
	"reflect"
	"slices"
	"strconv"
	"unicode/utf8"
)

// The formats of the text of a program.
const (
	YAML = "yaml"
	JSON = "json"
)

// Encode returns the text of a program in the given format, YAML or JSON. The same program always has the same text.
// [Decode] reads it back without any change. Encode returns an error if that is impossible: if a part is missing, the
// value of a literal does not have its type, or a name is not valid UTF-8.
func Encode(p *Program, format string) ([]byte, error) {
	if format != YAML && format != JSON {
		return nil, fmt.Errorf("unknown format %q (%s or %s)", format, YAML, JSON)
	}
	e := &encoder{p: p}
	n := e.fields(reflect.ValueOf(p).Elem(), declared)
	n.layout = lines
	if len(e.errs) > 0 {
		return nil, e.errs
	}
	if format == JSON {
		return writeJSON(n), nil
	}
	return writeYAML(n), nil
}

// An encoder collects the problems that prevent a program from being written.
type encoder struct {
	p     *Program
	where place
	depth int
	errs  Problems

	meaning bool // leave out positions and derived facts
}

// withoutMeaning has the keys of positions and derived facts.
var withoutMeaning = []string{"at", "file", "edges", "suspends", "recursive", "live", "digest", "source", "names", "constants", "past", "columns"}

// fail records a problem. It returns an empty node, so that the encoder can continue and find more problems.
func (e *encoder) fail(format string, args ...any) *node {
	if len(e.errs) < maxErrors {
		e.errs = append(e.errs, &Problem{Where: e.where.String(), Message: fmt.Sprintf(format, args...)})
	}
	return &node{}
}

// fields returns a mapping with the fields of a struct. It leaves out a field that is written in front of the mapping, as
// the name is in `name: {…}`. It also leaves out optional fields that are zero.
func (e *encoder) fields(v reflect.Value, sh *shape) *node {
	n := &node{kind: mapNode}
	for _, f := range sh.fields {
		fv := v.Field(f.index)
		empty := fv.IsZero() || fv.Kind() == reflect.Slice && fv.Len() == 0
		if f.inline || f.opt && empty || e.meaning && slices.Contains(withoutMeaning, f.name) {
			continue
		}
		n.put(f.name, e.value(fv, f))
	}
	return n
}

// value returns the node for the value of a field.
func (e *encoder) value(v reflect.Value, f *fieldShape) *node {
	switch x := v.Interface().(type) {
	case *Type:
		return e.typ(x)
	case Expr: // includes *Lit
		return e.expr(x)
	case []Instr:
		n := &node{kind: listNode, layout: lines}
		for i, in := range x {
			e.where.instr = i + 1
			n.items = append(n.items, e.operation(in, "instruction"))
			e.where.instr = 0
		}
		return n
	}
	switch v.Kind() {
	case reflect.String:
		return e.text(v.String())
	case reflect.Int:
		return number(int64(v.Int()))
	case reflect.Bool:
		return &node{kind: boolNode, text: strconv.FormatBool(v.Bool())}
	case reflect.Interface:
		if f.typ == reflect.TypeFor[Term]() {
			e.where.end = true
			defer func() { e.where.end = false }()
			return e.operation(v.Interface(), "terminator")
		}
		return e.expr(nil)
	case reflect.Pointer:
		if v.IsNil() {
			return e.fail("%s is missing", f.name)
		}
		return e.fields(v.Elem(), shapes[f.typ.Elem()])
	}
	switch {
	case f.keyed:
		return e.keyed(v, f)
	case f.pairs:
		return e.pairs(v, f)
	}
	n := &node{kind: listNode}
	elem := &fieldShape{name: "an element of " + f.name, typ: f.typ.Elem()}
	for i := range v.Len() {
		n.items = append(n.items, e.value(v.Index(i), elem))
	}
	return n
}

// keyed returns a mapping from the names of declarations to their values, such as `{a: …, b: …}`. v is the list of
// declarations.
func (e *encoder) keyed(v reflect.Value, f *fieldShape) *node {
	sh := shapes[f.typ.Elem().Elem()]
	n := &node{kind: mapNode}
	seen := map[string]bool{}
	for i := range v.Len() {
		key, item, ok := e.entry(v.Index(i), sh, f)
		if !ok {
			continue
		}
		if seen[key] {
			e.fail("%s %q stands twice in %s", sh.name, key, f.name)
		}
		seen[key] = true
		n.putName(key, item)
	}
	switch sh.typ {
	case reflect.TypeFor[Func](), reflect.TypeFor[TypeDef](), reflect.TypeFor[Entity](), reflect.TypeFor[Extern](),
		reflect.TypeFor[Block](), reflect.TypeFor[Var]():
		n.layout = lines
	}
	return n
}

// pairs returns a list with one mapping for each declaration in the list v, such as `[{a: …}, {b: …}]`. A declaration
// without a name is written as `bool` instead of `{_: bool}`, if it has such a short form.
func (e *encoder) pairs(v reflect.Value, f *fieldShape) *node {
	sh := shapes[f.typ.Elem().Elem()]
	n := &node{kind: listNode}
	for i := range v.Len() {
		key, item, ok := e.entry(v.Index(i), sh, f)
		if !ok {
			continue
		}
		if key != "_" || item.kind != textNode {
			pair := &node{kind: mapNode}
			pair.putName(key, item)
			item = pair
		}
		n.items = append(n.items, item)
	}
	return n
}

// entry returns the name and the value of one declaration, for keyed and pairs. The bool is false if the declaration is
// missing.
func (e *encoder) entry(v reflect.Value, sh *shape, f *fieldShape) (string, *node, bool) {
	if v.IsNil() {
		e.fail("%s holds nothing at one place", f.name)
		return "", nil, false
	}
	v = v.Elem()
	key := e.text(v.Field(sh.key.index).String()).text
	defer e.where.enter(v.Addr().Interface())()
	if sole := sh.sole(); sole != nil {
		return key, e.value(v.Field(sole.index), sole), true
	}
	n := e.fields(v, sh)
	if sh.hasShortList() && len(n.keys) == 0 { // the hashes of released programs depend on this form
		return key, e.value(v.Field(sh.short.index), sh.short), true
	}
	if sh.short != nil && len(n.keys) == 1 && n.keys[0].text == sh.short.name {
		return key, n.items[0], true
	}
	switch b := v.Addr().Interface().(type) {
	case *Func:
		n.layout = lines
	case *Block:
		if len(b.Do) > 0 {
			n.layout = lines
		}
	}
	return key, n, true
}

// operation returns an instruction or terminator as a mapping.
func (e *encoder) operation(x any, what string) *node {
	v := reflect.ValueOf(x)
	if x == nil || v.IsNil() {
		return e.fail("%s is missing", what)
	}
	n := e.fields(v.Elem(), shapes[v.Elem().Type()])
	n.layout = line
	return n
}

func number(v int64) *node { return &node{kind: numberNode, text: strconv.FormatInt(v, 10)} }

func (e *encoder) text(s string) *node {
	if !utf8.ValidString(s) {
		return e.fail("%q is not UTF-8", s)
	}
	return text(s)
}

func (e *encoder) typ(t *Type) *node {
	if t == nil {
		return e.fail("a type is missing")
	}
	s := t.String()
	if back, err := ParseType(s); err != nil || !back.Equal(t) {
		return e.fail("type %q cannot be written", s)
	}
	return text(s)
}

func (e *encoder) exprs(list ...Expr) *node {
	n := &node{kind: listNode}
	for _, x := range list {
		n.items = append(n.items, e.expr(x))
	}
	return n
}

// expr returns the node of an expression.
func (e *encoder) expr(x Expr) *node {
	if x == nil || reflect.ValueOf(x).IsNil() {
		return e.fail("an expression is missing")
	}
	e.depth++
	defer func() { e.depth-- }()
	if e.depth > maxExprDepth {
		return e.fail("an expression is nested deeper than %d", maxExprDepth)
	}
	n := &node{kind: mapNode}
	switch x := x.(type) {
	case *Name:
		return e.text(x.Name)
	case *Lit:
		return e.literal(x)
	case *Unary:
		n.put(e.op(x.Op, unaryOps), e.expr(x.X))
	case *Binary:
		n.put(e.op(x.Op, binaryOps), e.exprs(x.X, x.Y))
	case *Field:
		item := e.exprs(x.X)
		item.items = append(item.items, e.text(x.Name))
		n.put("field", item)
		if x.Type != nil {
			n.put("as", e.typ(x.Type))
		}
	case *Index:
		n.put("index", e.exprs(x.X, x.I))
	default:
		v := reflect.ValueOf(x).Elem()
		return e.fields(v, shapes[v.Type()])
	}
	return n
}

// op returns an operator unchanged. It records a problem if known does not contain the operator.
func (e *encoder) op(op string, known []string) string {
	if !slices.Contains(known, op) {
		e.fail("unknown operator %q", op)
	}
	return op
}

func (e *encoder) literal(l *Lit) *node {
	value, err := e.literalValue(l)
	if err != nil {
		return e.fail("%s", err)
	}
	n := &node{kind: mapNode}
	t := e.typ(l.Type)
	if isExprKey(t.text) {
		n.put(litOp, value)
		n.put("as", t)
	} else {
		n.putName(t.text, value)
	}
	return n
}

// maxExact is the largest integer that is written as a number. Many JSON and YAML readers use float64, which cannot hold
// all larger ones, so these are written as strings.
const maxExact = 1 << 53

// literalValue returns the node for the value of a literal. It chooses a form that no JSON or YAML reader changes, such
// as a string for a float. It returns an error if the value does not have the type of the literal.
func (e *encoder) literalValue(l *Lit) (*node, error) {
	kind := literalKind(e.p, l.Type)
	switch v := l.Value.(type) {
	case bool:
		if kind == Bool {
			return &node{kind: boolNode, text: strconv.FormatBool(v)}, nil
		}
	case int64:
		if isSigned(kind) && fitsInt(v, kind) {
			n := number(v)
			if v > maxExact || v < -maxExact {
				n.kind = textNode
			}
			return n, nil
		}
	case uint64:
		if isUnsigned(kind) && fitsUint(v, kind) {
			n := &node{kind: numberNode, text: strconv.FormatUint(v, 10)}
			if v > maxExact {
				n.kind = textNode
			}
			return n, nil
		}
	case float64:
		if kind == F64 || kind == F32 && (float64(float32(v)) == v || math.IsNaN(v)) {
			return text(strconv.FormatFloat(v, 'g', -1, sizeOf(kind))), nil
		}
	case complex128:
		if kind == C128 || kind == C64 && narrow(v) {
			return text(strconv.FormatComplex(v, 'g', -1, sizeOf(kind))), nil
		}
	case string:
		if kind == String {
			if utf8.ValidString(v) {
				return text(v), nil
			}
			n := &node{kind: mapNode}
			n.put(bytesKey, text(base64.StdEncoding.EncodeToString([]byte(v))))
			return n, nil
		}
	}
	return nil, fmt.Errorf("literal of type %s cannot hold %T %v", l.Type, l.Value, l.Value)
}

// narrow reports whether complex64 can represent v exactly.
func narrow(v complex128) bool {
	ok := func(x float64) bool { return float64(float32(x)) == x || math.IsNaN(x) }
	return ok(real(v)) && ok(imag(v))
}

// literalKind returns the basic kind that literals of type t have. It returns Invalid if there are no literals of this
// type.
func literalKind(p *Program, t *Type) Kind {
	if u := Underlying(p, t); u != nil && (u.Kind >= Bool && u.Kind <= String || u.Kind == Duration) {
		return u.Kind
	}
	return Invalid
}

func isSigned(k Kind) bool   { return k == Int || k >= I8 && k <= I64 || k == Duration }
func isUnsigned(k Kind) bool { return k == Uint || k >= U8 && k <= U64 }
func isInteger(k Kind) bool  { return isSigned(k) || isUnsigned(k) }
func isFloat(k Kind) bool    { return k == F32 || k == F64 }
func isComplex(k Kind) bool  { return k == C64 || k == C128 }
func isNumeric(k Kind) bool  { return isInteger(k) || isFloat(k) || isComplex(k) }

// sizeOf returns the size of a numeric kind in bits.
func sizeOf(k Kind) int {
	switch k {
	case I8, U8:
		return 8
	case I16, U16:
		return 16
	case I32, U32, F32:
		return 32
	case C128:
		return 128
	}
	return 64
}

func fitsInt(v int64, k Kind) bool   { n := 64 - sizeOf(k); return v<<n>>n == v }
func fitsUint(v uint64, k Kind) bool { n := 64 - sizeOf(k); return v<<n>>n == v }
