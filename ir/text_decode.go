// This file converts the tree of nodes that was read from a text into a program.

package ir

import (
	"cmp"
	"encoding/base64"
	"fmt"
	"maps"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"
)

// Decode reads a program from its text. The text is JSON if the file has the extension .json, or if it has an unknown
// extension and the text begins with a brace. Otherwise it is YAML. It may be in UTF-8, UTF-16 or UTF-32, with a byte order mark, and with
// any ends of lines. A program that an earlier release of sfc has written is returned in the present form.
//
// Decode checks only the structure: keys, the kinds of values, and literals. Use [Verify] to check the program
// itself. Errors are of type [Problems] and have positions in the file.
func Decode(data []byte, filename string) (*Program, error) {
	p, err := decode(data, filename)
	if err == nil {
		upgrade(p)
	}
	return p, err
}

// decode is like [Decode], but returns the program as the text has it.
func decode(data []byte, filename string) (*Program, error) {
	root, problem := readText(data, filename)
	if problem != nil {
		return nil, Problems{problem}
	}
	d := &decoder{file: filename, p: &Program{positions: map[any]position{}, source: filename}}
	if d.version(root) {
		d.fields(reflect.ValueOf(d.p).Elem(), declared, root, "a program")
	}
	if len(d.errs) > 0 {
		slices.SortStableFunc(d.errs, func(a, b *Problem) int { return (a.Line-b.Line)<<16 + a.Col - b.Col })
		return nil, d.errs
	}
	return d.p, nil
}

// A decoder builds a program and collects the problems in its text.
type decoder struct {
	file  string
	p     *Program
	where place
	depth int
	errs  Problems
}

func (d *decoder) fail(n *node, format string, args ...any) {
	if len(d.errs) < maxErrors {
		d.errs = append(d.errs, &Problem{File: d.file, Line: n.pos.line, Col: n.pos.col, Where: d.where.String(), Message: fmt.Sprintf(format, args...)})
	}
}

// is reports whether n is of the given kind. If not, it records a problem. The message names n by the parameter what,
// which is a noun such as "a key".
func (d *decoder) is(n *node, kind nodeKind, what string) bool {
	if n.kind == kind {
		return true
	}
	hint := ""
	if kind == textNode && len(n.items) == 0 {
		hint = ": quote it"
	}
	d.fail(n, "%s is %s here, not %s%s", what, kind, n.kind, hint)
	return false
}

// version reports whether the file has the format that Decode reads. If not, it records a problem. This check comes
// first, because the text of a newer format would otherwise cause many misleading problems.
func (d *decoder) version(root *node) bool {
	if !d.is(root, mapNode, "a program") {
		return false
	}
	v := root.get("ir")
	switch {
	case v == nil:
		d.fail(root, "missing key \"ir\": %s", Version)
	case v.kind != textNode || v.text != Version:
		d.fail(v, "format %q is not known: this sfc reads %s", v.text, Version)
	}
	return len(d.errs) == 0
}

// fields reads a mapping into the struct v. It reads the fields in the order of the struct: the declared types of a program come
// first, because they decide how literals are read.
func (d *decoder) fields(v reflect.Value, sh *shape, n *node, what string) {
	if !d.is(n, mapNode, what) {
		return
	}
	given := map[string]*node{}
	for i, k := range n.keys {
		switch {
		case !d.is(k, textNode, "a key"):
		case sh.field(k.text) == nil:
			d.fail(k, "unknown key %q in %s (known: %s)", k.text, what, sh.known())
		case given[k.text] != nil:
			d.fail(k, "key %q stands twice in %s", k.text, what)
		default:
			given[k.text] = n.items[i]
		}
	}
	for _, f := range sh.fields {
		if item := given[f.name]; item != nil && !f.inline {
			d.value(v.Field(f.index), f, item)
		} else if !f.opt && !f.inline {
			d.fail(n, "missing key %q in %s", f.name, what)
		}
	}
}

// known lists the keys that a mapping may have, for messages.
func (sh *shape) known() string {
	var names []string
	for _, f := range sh.fields {
		if !f.inline {
			names = append(names, f.name)
		}
	}
	return strings.Join(names, ", ")
}

// value reads n into the field v.
func (d *decoder) value(v reflect.Value, f *fieldShape, n *node) {
	switch v.Addr().Interface().(type) {
	case **Type:
		if t := d.typ(n, f.name); t != nil {
			v.Set(reflect.ValueOf(t))
		}
		return
	case **Lit:
		x := d.expr(n)
		if l, ok := x.(*Lit); ok {
			v.Set(reflect.ValueOf(l))
		} else if x != nil {
			d.fail(n, "%s is a literal here", f.name)
		}
		return
	case *Expr:
		if x := d.expr(n); x != nil {
			v.Set(reflect.ValueOf(x))
		}
		return
	case *Term:
		d.where.end = true
		d.operation(v, n, termTable, "a terminator")
		d.where.end = false
		return
	case *[]Instr:
		d.instrs(v, n)
		return
	}
	switch v.Kind() {
	case reflect.String:
		if d.is(n, textNode, f.name) {
			v.SetString(n.text)
		}
	case reflect.Int:
		number := d.int(n, f.name)
		if f.name == "at" && number < 0 {
			d.fail(n, "at is a line, not %d", number)
		}
		v.SetInt(int64(number))
	case reflect.Bool:
		if d.is(n, boolNode, f.name) && d.boolean(n) {
			v.SetBool(n.text == "true")
		}
	case reflect.Pointer:
		x := reflect.New(f.typ.Elem())
		d.fields(x.Elem(), shapes[f.typ.Elem()], n, f.name)
		v.Set(x)
	case reflect.Slice:
		d.list(v, f, n)
	}
}

func (d *decoder) list(v reflect.Value, f *fieldShape, n *node) {
	switch {
	case f.keyed:
		d.keyed(v, f, n)
		return
	case !d.is(n, listNode, f.name):
		return
	case f.pairs:
		d.pairs(v, f, n)
		return
	}
	elem := &fieldShape{name: "an element of " + f.name, typ: f.typ.Elem()}
	for _, item := range n.items {
		x := reflect.New(f.typ.Elem()).Elem()
		d.value(x, elem, item)
		v.Set(reflect.Append(v, x))
	}
}

// keyed reads a mapping such as `{a: …, b: …}`. It appends a declaration for each name to the list v.
func (d *decoder) keyed(v reflect.Value, f *fieldShape, n *node) {
	if !d.is(n, mapNode, f.name) {
		return
	}
	seen := map[string]bool{}
	for i, k := range n.keys {
		if !d.is(k, textNode, "a key") {
			continue
		}
		if seen[k.text] {
			d.fail(k, "key %q stands twice in %s", k.text, f.name)
			continue
		}
		seen[k.text] = true
		d.entry(v, f, k.text, k, n.items[i])
	}
}

// pairs reads a list such as `[{a: …}, {b: …}]`. It appends a declaration for each element to the list v. An element that
// is only a string, such as `bool`, is the short form of `{_: bool}`.
func (d *decoder) pairs(v reflect.Value, f *fieldShape, n *node) {
	for _, item := range n.items {
		switch {
		case item.kind == textNode:
			d.entry(v, f, "_", item, item)
		case !d.is(item, mapNode, "an element of "+f.name):
		case len(item.keys) != 1:
			d.fail(item, "an element of %s has one key, its name, not %d", f.name, len(item.keys))
		case d.is(item.keys[0], textNode, "a key"):
			d.entry(v, f, item.keys[0].text, item.keys[0], item.items[0])
		}
	}
}

// entry reads one declaration from n and appends it to list. name is its name, and key is the node where the name stands.
func (d *decoder) entry(list reflect.Value, f *fieldShape, name string, key, n *node) {
	sh := shapes[f.typ.Elem().Elem()]
	x := reflect.New(sh.typ)
	x.Elem().Field(sh.key.index).SetString(name)
	d.p.positions[x.Interface()] = key.pos
	defer d.where.enter(x.Interface())()
	sole := sh.sole()
	switch {
	case sole != nil:
		d.value(x.Elem().Field(sole.index), sole, n)
	case sh.short != nil && n.kind == textNode, sh.hasShortList() && n.kind == listNode:
		d.value(x.Elem().Field(sh.short.index), sh.short, n)
	default:
		if fn, ok := x.Interface().(*Func); ok && n.get("file") != nil {
			fn.File = n.get("file").text
			d.where.file = fn.File
		}
		d.fields(x.Elem(), sh, n, cmp.Or(nouns[sh.name], "a "+strings.ToLower(sh.name)))
	}
	list.Set(reflect.Append(list, x))
}

// nouns has names for declarations, by the names of their types. It is for messages.
var nouns = map[string]string{
	"TypeDef": "a type", "Entity": "an entity type", "Var": "a variable", "FieldDef": "a field", "Func": "a function", "Sig": "a method",
	"Extern": "an extern",
}

// instrs reads the instructions of a block.
func (d *decoder) instrs(v reflect.Value, n *node) {
	if !d.is(n, listNode, "do") {
		return
	}
	for i, item := range n.items {
		d.where.instr = i + 1
		x := reflect.New(reflect.TypeFor[Instr]()).Elem()
		d.operation(x, item, instrTable, "an instruction")
		v.Set(reflect.Append(v, x))
	}
	d.where.instr = 0
}

// operation reads the mapping n, which is an instruction or terminator, and stores the result in v. One of the keys must
// be an operation in table. This key determines the type of the result.
func (d *decoder) operation(v reflect.Value, n *node, table map[string]*shape, what string) {
	if !d.is(n, mapNode, what) {
		return
	}
	var sh *shape
	for _, k := range n.keys {
		if found := table[k.text]; found != nil {
			if sh != nil && found != sh {
				d.fail(k, "%s has one operation, not %q and %q", what, sh.op.name, k.text)
				return
			}
			sh = found
		}
	}
	if sh == nil {
		d.fail(n, "%s needs an operation: one of %s", what, strings.Join(operations(table), ", "))
		return
	}
	x := reflect.New(sh.typ)
	d.p.positions[x.Interface()] = n.pos
	d.fields(x.Elem(), sh, n, sh.op.name)
	v.Set(x)
}

// operations returns the operations in a table, sorted.
func operations(table map[string]*shape) []string {
	return slices.Sorted(maps.Keys(table))
}

func (d *decoder) typ(n *node, what string) *Type {
	if !d.is(n, textNode, what) {
		return nil
	}
	t, err := ParseType(n.text)
	if err != nil {
		d.fail(n, "%s", err)
		return nil
	}
	return t
}

var decimal = regexp.MustCompile(`^(0|-?[1-9][0-9]*)$`)

func (d *decoder) int(n *node, what string) int {
	if !d.is(n, numberNode, what) {
		return 0
	}
	v, err := strconv.ParseInt(n.text, 10, 32)
	if err != nil || !decimal.MatchString(n.text) {
		d.fail(n, "%s is a decimal integer below 2^31 here, not %q", what, n.text)
		return 0
	}
	return int(v)
}

// boolean reports whether a boolean is written as true or false. It records a problem for the other spellings of YAML,
// such as TRUE.
func (d *decoder) boolean(n *node) bool {
	if n.text != "true" && n.text != "false" {
		d.fail(n, "a boolean is true or false, not %q", n.text)
		return false
	}
	return true
}

// expr reads an expression. If it reports a problem, the result is nil or incomplete.
func (d *decoder) expr(n *node) Expr {
	if n.kind == textNode {
		return &Name{n.text}
	}
	if n.kind != mapNode {
		d.fail(n, "an expression is a name (a string) or a mapping, not %s", n.kind)
		return nil
	}
	d.depth++
	defer func() { d.depth-- }()
	if d.depth > maxExprDepth {
		d.fail(n, "an expression is nested deeper than %d", maxExprDepth)
		return nil
	}
	op := ""
	for _, k := range n.keys {
		if isExprOp(k.text) {
			if op != "" {
				d.fail(k, "an expression has one operation, not %q and %q", op, k.text)
				return nil
			}
			op = k.text
		}
	}
	switch {
	case op == "":
		return d.plainLiteral(n)
	case exprTable[op] != nil:
		sh := exprTable[op]
		x := reflect.New(sh.typ)
		d.fields(x.Elem(), sh, n, op)
		return x.Interface().(Expr)
	case op == litOp:
		return d.namedLiteral(n)
	case op == "field" && n.get("as") != nil && len(n.keys) == 2:
		x, ok := d.operator(op, n.get(op)).(*Field)
		if !ok {
			return nil
		}
		x.Type = d.typ(n.get("as"), "as")
		return x
	case len(n.keys) != 1:
		d.fail(n, "%s has no other keys", op)
		return nil
	}
	return d.operator(op, n.items[0])
}

// operator reads the operands of the operation op, and returns the expression. op is a unary or binary operator, "field"
// or "index".
func (d *decoder) operator(op string, n *node) Expr {
	if slices.Contains(unaryOps, op) {
		return &Unary{op, d.expr(n)}
	}
	if !d.is(n, listNode, op) {
		return nil
	}
	if len(n.items) != 2 {
		d.fail(n, "%s has two operands, not %d", op, len(n.items))
		return nil
	}
	x := d.expr(n.items[0])
	switch op {
	case "field":
		if !d.is(n.items[1], textNode, "a field's name") {
			return nil
		}
		return &Field{X: x, Name: n.items[1].text}
	case "index":
		return &Index{x, d.expr(n.items[1])}
	}
	return &Binary{op, x, d.expr(n.items[1])}
}

// plainLiteral reads a literal of the form `{type: value}`, such as `{int: 7}`.
func (d *decoder) plainLiteral(n *node) Expr {
	if len(n.keys) != 1 {
		d.fail(n, "an expression needs one operation, or a type and the value of a literal")
		return nil
	}
	key := n.keys[0]
	t, err := ParseType(key.text)
	if key.kind != textNode || err != nil || isExprKey(key.text) {
		d.fail(key, "%q is no operation, nor the type of a literal", key.text)
		return nil
	}
	return d.literal(t, key, n.items[0])
}

// namedLiteral reads a literal of the form `{lit: value, as: type}`; see litOp.
func (d *decoder) namedLiteral(n *node) Expr {
	as := n.get("as")
	if as == nil || len(n.keys) != 2 {
		d.fail(n, "lit needs the key \"as\", and no other")
		return nil
	}
	t := d.typ(as, "as")
	if t == nil {
		return nil
	}
	return d.literal(t, as, n.get(litOp))
}

// literal reads the value n of a literal of type t. at is the node with the type, for messages.
func (d *decoder) literal(t *Type, at, n *node) Expr {
	kind := literalKind(d.p, t)
	if kind == Invalid {
		d.fail(at, "%q is no operation, nor the type of a literal: a basic type, or a declared one that is basic", t)
		return nil
	}
	value, err := literalOf(kind, n)
	if err != nil {
		d.fail(n, "literal of type %s: %s", t, err)
		return nil
	}
	return &Lit{t, value}
}

// floatText and complexText match floats and complex numbers as strconv formats them. Other spellings, such
// as "nan", are errors.
var (
	floatText   = regexp.MustCompile(`^(NaN|\+Inf|-Inf|-?[0-9]+(\.[0-9]+)?(e[+-][0-9]+)?)$`)
	complexText = regexp.MustCompile(`^\([-+]?[0-9NaInf.e+-]+[-+][0-9NaInf.e+-]+i\)$`)
)

// literalOf returns the value of a literal of the given kind. n is the node of the value.
func literalOf(kind Kind, n *node) (any, error) {
	switch {
	case kind == Bool:
		if n.kind != boolNode || n.text != "true" && n.text != "false" {
			return nil, fmt.Errorf("want true or false, not %s %q", n.kind, n.text)
		}
		return n.text == "true", nil
	case isInteger(kind):
		return integerOf(kind, n)
	case isFloat(kind):
		if n.kind != textNode || !floatText.MatchString(n.text) {
			return nil, fmt.Errorf("want a float as a string, like \"1.5\", \"NaN\" or \"+Inf\", not %s %q", n.kind, n.text)
		}
		return strconv.ParseFloat(n.text, sizeOf(kind))
	case isComplex(kind):
		if n.kind != textNode || !complexText.MatchString(n.text) {
			return nil, fmt.Errorf("want a complex number as a string, like \"(1+2i)\", not %s %q", n.kind, n.text)
		}
		return strconv.ParseComplex(n.text, sizeOf(kind))
	}
	return stringOf(n)
}

func integerOf(kind Kind, n *node) (any, error) {
	if n.kind != textNode && n.kind != numberNode || !decimal.MatchString(n.text) {
		return nil, fmt.Errorf("want a decimal integer, not %s %q", n.kind, n.text)
	}
	if v, err := strconv.ParseInt(n.text, 10, 64); n.kind == numberNode && (err != nil || v > maxExact || v < -maxExact) {
		return nil, fmt.Errorf("an integer beyond 2^53 is written as a string: %q", n.text)
	}
	if isSigned(kind) {
		return strconv.ParseInt(n.text, 10, sizeOf(kind))
	}
	return strconv.ParseUint(n.text, 10, sizeOf(kind))
}

func stringOf(n *node) (any, error) {
	if n.kind == textNode {
		return n.text, nil
	}
	if n.kind != mapNode || len(n.keys) != 1 || n.keys[0].text != bytesKey || n.items[0].kind != textNode {
		return nil, fmt.Errorf("want a string, or {%s: …} for one that is not UTF-8, not %s", bytesKey, n.kind)
	}
	raw, err := base64.StdEncoding.Strict().DecodeString(n.items[0].text)
	if err != nil {
		return nil, err
	}
	if utf8.Valid(raw) {
		return nil, fmt.Errorf("a string that is UTF-8 is written as it is")
	}
	return string(raw), nil
}
