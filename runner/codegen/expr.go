// This file writes expressions.

package codegen

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/stateful-entities/sfc/ir"
)

// code is the text of an expression.
type code struct {
	s     string
	prec  int  // precedence of the outermost operator in Go: 1–5 binary, 6 unary, 7 operand
	konst bool // Go evaluates the expression at compile time, and reports errors in it
	bare  bool // an untyped constant, whose type depends on the context
}

const (
	unaryPrec   = 6
	operandPrec = 7
)

func operand(s string) code { return code{s: s, prec: operandPrec} }

// in returns the text for use as an operand. It adds parentheses if the precedence of the text is lower than prec.
func (c code) in(prec int) string {
	if c.prec < prec {
		return "(" + c.s + ")"
	}
	return c.s
}

// expr returns the text of an expression for a context that determines its type, such as an assignment or an
// argument.
func (w *body) expr(e ir.Expr) string { return w.code(e).s }

// value is like expr, but for a context that accepts an untyped nil: assignments, arguments, elements and results.
func (w *body) value(e ir.Expr) string {
	switch e := e.(type) {
	case *ir.Nil:
		return w.nilOr(e.Type, e)
	case *ir.Zero:
		return w.nilOr(e.Type, e)
	}
	return w.expr(e)
}

func (w *body) nilOr(t *ir.Type, e ir.Expr) string {
	switch u := w.underlying(t); {
	case u.Kind == ir.FuncKind && t.Kind == ir.NamedKind:
	case u.Kind == ir.ListKind, u.Kind == ir.MapKind, u.Kind == ir.PtrKind, u.Kind == ir.FuncKind, ir.IsInterface(w.p, u):
		return "nil"
	case u.Kind == ir.RefKind:
		return `""`
	}
	return w.expr(e)
}

// typed is like code, but converts an untyped constant to the type that the expression has in the program.
func (w *body) typed(e ir.Expr) code {
	c := w.code(e)
	if c.bare {
		return code{s: w.conversion(w.typeOf(w.fn, e), c.s), prec: operandPrec, konst: true}
	}
	return c
}

// hidden is like typed, but prevents Go from evaluating a constant expression at compile time. Errors such as an overflow, a
// division by zero or an index out of range then happen at run time, as the program requires.
func (w *body) hidden(e ir.Expr) code {
	c := w.typed(e)
	if c.konst {
		return operand(w.runner("Hide") + "(" + c.s + ")")
	}
	return c
}

// conversion returns the text of the conversion T(x).
func (w *body) conversion(t *ir.Type, x string) string {
	s := w.goType(w.out, t)
	if strings.HasPrefix(s, "*") || strings.HasPrefix(s, "func") || strings.HasPrefix(s, "<-") {
		s = "(" + s + ")"
	}
	return s + "(" + x + ")"
}

// runner returns the qualified name of a function in package runner.
func (w *body) runner(name string) string { return w.use(w.out, runnerPath) + "." + name }

// code returns the text of an expression.
func (w *body) code(e ir.Expr) code {
	switch e := e.(type) {
	case *ir.Name:
		return w.name(e)
	case *ir.Lit:
		return w.lit(e)
	case *ir.Nil:
		return w.zero(e.Type)
	case *ir.Zero:
		return w.zero(e.Type)
	case *ir.Global:
		return w.globalVar(e)
	case *ir.FuncVal:
		return operand("fv_" + w.funcs[e.Func].id + "{}")
	case *ir.Unary:
		return w.unary(e)
	case *ir.Binary:
		return w.binary(e)
	case *ir.Field:
		if c, ok := w.whole(e); ok {
			return c
		}
		return operand(w.base(e.X) + "." + e.Name)
	case *ir.Index:
		return w.index(e)
	case *ir.Slice:
		return w.slice(e)
	case *ir.Len:
		return w.length("len", e.X)
	case *ir.Cap:
		return w.length("cap", e.X)
	case *ir.Deref:
		return code{s: "*" + w.code(e.X).in(unaryPrec), prec: unaryPrec}
	case *ir.Addr:
		return w.addr(e)
	case *ir.Convert:
		return w.convert(e)
	case *ir.Box:
		return w.box(e)
	case *ir.IsNil:
		return w.isNil(e)
	case *ir.StructLit:
		return w.structLit(e)
	case *ir.ArrayLit:
		return w.arrayLit(e)
	case *ir.RefTo:
		return w.refTo(e)
	case *ir.KeyOf:
		return w.keyOf(e)
	case *ir.Request:
		return w.request(e)
	case *ir.Panicking:
		return code{s: w.home(e.Slot) + " != nil", prec: 3}
	}
	w.fail(w.fn.f, w.line, "unknown expression %T", e)
	return operand("nil")
}

// name returns the text for a variable. For the receiver, the text is a reference to the current entity.
func (w *body) name(e *ir.Name) code {
	if w.fn.scope.IsSelf(e) {
		w.selfRefs[w.fn.f.Entity] = true
		return operand(fmt.Sprintf("%s(t, %s)", w.types["self "+w.fn.f.Entity], w.self()))
	}
	if l := w.fn.scope.Local(e.Name); l != nil && l.Cell {
		return code{s: "*" + w.home(e.Name), prec: unaryPrec}
	}
	return operand(w.home(e.Name))
}

// base returns the text of e for use before the dot of a field selection. For the receiver, this is the entity's state and
// not a reference.
func (w *body) base(e ir.Expr) string {
	if w.fn.scope.IsSelf(e) {
		return w.self()
	}
	return w.code(e).in(operandPrec)
}

func (w *body) lit(e *ir.Lit) code {
	switch v := e.Value.(type) {
	case bool:
		return code{s: strconv.FormatBool(v), prec: operandPrec, konst: true, bare: true}
	case string:
		return code{s: strconv.Quote(v), prec: operandPrec, konst: true, bare: true}
	case int64:
		return number(strconv.FormatInt(v, 10))
	case uint64:
		return number(strconv.FormatUint(v, 10))
	case float64:
		return w.float(e.Type, v)
	case complex128:
		re, im := w.float(ir.Basic(ir.F64), real(v)), w.float(ir.Basic(ir.F64), imag(v))
		c := code{s: fmt.Sprintf("complex(%s, %s)", re.s, im.s), prec: operandPrec, konst: re.konst && im.konst, bare: re.konst && im.konst}
		if !c.konst {
			c.s = w.conversion(e.Type, c.s)
		}
		return c
	}
	w.fail(w.fn.f, w.line, "literal of type %s has a value of Go type %T", e.Type, e.Value)
	return operand("0")
}

func number(s string) code {
	if strings.HasPrefix(s, "-") {
		return code{s: s, prec: unaryPrec, konst: true, bare: true}
	}
	return code{s: s, prec: operandPrec, konst: true, bare: true}
}

// float returns the text of a floating-point number. This is a literal or, for NaNs, infinities and the negative zero, a
// call to package math, because Go has no constants for them.
func (w *body) float(t *ir.Type, v float64) code {
	call := ""
	switch {
	case math.IsNaN(v):
		call = "NaN()"
	case math.IsInf(v, 0):
		call = fmt.Sprintf("Inf(%d)", map[bool]int{true: 1, false: -1}[v > 0])
	case v == 0 && math.Signbit(v):
		call = "Copysign(0, -1)"
	default:
		s := strconv.FormatFloat(v, 'g', -1, 64)
		if !strings.ContainsAny(s, ".e") {
			s += ".0"
		}
		return number(s)
	}
	call = w.use(w.out, "math") + "." + call
	if t.Kind == ir.F64 {
		return operand(call)
	}
	return operand(w.conversion(t, call))
}

// zero returns the text of the zero value of a type.
func (w *body) zero(t *ir.Type) code {
	if is, named := w.isFunc(t); is {
		if named {
			return operand(w.goType(w.out, t) + "{}")
		}
		return operand(w.conversion(t, "nil"))
	}
	u := w.underlying(t)
	switch {
	case u.Kind == ir.Bool:
		return code{s: "false", prec: operandPrec, konst: true, bare: true}
	case u.Kind == ir.String, u.Kind == ir.RefKind:
		return code{s: w.conversion(t, `""`), prec: operandPrec, konst: true}
	case u.Kind >= ir.Int && u.Kind <= ir.C128, u.Kind == ir.Duration:
		return code{s: "0", prec: operandPrec, konst: true, bare: true}
	case u.Kind == ir.Time, u.Kind == ir.ArrayKind:
		return operand(w.goType(w.out, t) + "{}")
	case u.Kind == ir.Host:
		return code{s: "*new(" + w.goType(w.out, t) + ")", prec: unaryPrec}
	case u.Kind == ir.NamedKind && !ir.IsInterface(w.p, u):
		return operand(w.goType(w.out, t) + "{}")
	}
	return operand(w.conversion(t, "nil"))
}

func (w *body) globalVar(e *ir.Global) code {
	if ir.IsHostName(e.Name) {
		importPath, id, _ := hostName(e.Name, false)
		if e.Name == "go:time.Local" { // the zone of the machine
			id = "UTC"
		}
		return operand(w.use(w.out, importPath) + "." + id)
	}
	return operand(w.varID[e.Name])
}

func (w *body) unary(e *ir.Unary) code {
	op := map[string]string{"neg": "-", "not": "!", "inv": "^"}[e.Op]
	x := w.code(e.X)
	if x.konst && e.Op != "not" {
		x = w.hidden(e.X)
	}
	return code{s: op + x.in(operandPrec), prec: unaryPrec, konst: x.konst}
}

var binaryOps = map[string]struct {
	op   string
	prec int
}{
	"lor": {"||", 1}, "land": {"&&", 2},
	"eq": {"==", 3}, "ne": {"!=", 3}, "lt": {"<", 3}, "le": {"<=", 3}, "gt": {">", 3}, "ge": {">=", 3},
	"add": {"+", 4}, "sub": {"-", 4}, "or": {"|", 4}, "xor": {"^", 4},
	"mul": {"*", 5}, "div": {"/", 5}, "rem": {"%", 5}, "and": {"&", 5}, "andnot": {"&^", 5}, "shl": {"<<", 5}, "shr": {">>", 5},
}

func (w *body) binary(e *ir.Binary) code {
	op := binaryOps[e.Op]
	t := w.underlying(w.typeOf(w.fn, e.X))
	if e.Op == "add" && t.Kind == ir.String {
		return w.concat(e)
	}
	if e.Op == "shl" || e.Op == "shr" {
		return w.shift(e, t)
	}
	x, y := w.code(e.X), w.code(e.Y)
	switch {
	case e.Op == "land" || e.Op == "lor":
		return code{s: x.in(op.prec) + " " + op.op + " " + y.in(op.prec+1), prec: op.prec}
	case x.konst && y.konst:
		x, y = w.hidden(e.X), w.hidden(e.Y)
	case y.konst && (e.Op == "div" || e.Op == "rem") && inRange(e.Y, 1):
		y = w.hidden(e.Y)
	}
	isOrder := op.prec == 3 && e.Op != "eq" && e.Op != "ne"
	switch {
	case op.prec == 3 && !isOrder && w.weightOf(t) != flat && !x.konst && !y.konst:
		return w.equality(e, t)
	case isOrder && t.Kind == ir.String && !x.konst && !y.konst:
		x = operand(w.weighed(e.X))
	case e.Op == "mul" && t.Kind == ir.C128:
		return w.complexCall("ComplexProduct", e)
	case e.Op == "div" && (t.Kind == ir.C64 || t.Kind == ir.C128):
		return w.complexCall("ComplexQuotient", e)
	}
	isFloat := t.Kind == ir.F32 || t.Kind == ir.F64 || t.Kind == ir.C64 || t.Kind == ir.C128
	if isFloat && (e.Op == "add" || e.Op == "sub") {
		x, y = w.rounded(e.X, x), w.rounded(e.Y, y)
	}
	s := x.in(op.prec) + " " + op.op + " " + y.in(op.prec+1)
	if op.prec == 3 && strings.Contains(s, "{") {
		s = "(" + s + ")" // a composite literal in a condition needs parentheses
		return operand(s)
	}
	return code{s: s, prec: op.prec}
}

// equality returns the text of e, a comparison with == or !=, for operands that are or contain strings or interface values.
// The text charges for reading them.
func (w *body) equality(e *ir.Binary, t *ir.Type) code {
	compare := ""
	switch {
	case ir.IsInterface(w.p, t):
		compare = "Equal"
	case t.Kind == ir.String:
		compare = "SameText"
	default:
		return operand(fmt.Sprintf("(%s %s %s)", w.weighed(e.X), binaryOps[e.Op].op, w.code(e.Y).in(4)))
	}
	call := w.runner(compare) + "(t, " + w.expr(e.X) + ", " + w.expr(e.Y) + ")"
	if e.Op == "ne" {
		return code{s: "!" + call, prec: unaryPrec}
	}
	return operand(call)
}

// mapKey returns the text of a key in a map operation.
func (w *body) mapKey(e ir.Expr) string {
	if w.weightOf(w.typeOf(w.fn, e)) == flat {
		return w.expr(e)
	}
	return w.weighed(e)
}

// complexCall returns a call to the function of package runner with the given name: ComplexProduct or ComplexQuotient.
// These functions round each product. As in Go, operands of type complex64 are first converted to complex128, in which
// their products are exact.
func (w *body) complexCall(name string, e *ir.Binary) code {
	wide := func(x ir.Expr) string { return "complex128(" + w.expr(x) + ")" }
	return operand(w.conversion(w.typeOf(w.fn, e), w.runner(name)+"("+wide(e.X)+", "+wide(e.Y)+")"))
}

// rounded returns the text of e for use as an operand of + or -. c is the text of e alone. If e is a product, rounded
// adds a conversion, which makes Go round the product. Otherwise the compiler would, on some machines, fuse the two
// operations in x*y + z.
func (w *body) rounded(e ir.Expr, c code) code {
	inner := e
	for u, ok := inner.(*ir.Unary); ok; u, ok = inner.(*ir.Unary) {
		inner = u.X
	}
	if b, ok := inner.(*ir.Binary); ok && b.Op == "mul" {
		return operand(w.conversion(w.typeOf(w.fn, e), c.s))
	}
	return c
}

func (w *body) shift(e *ir.Binary, t *ir.Type) code {
	op := binaryOps[e.Op]
	x, y := w.hidden(e.X), w.code(e.Y)
	if y.konst && !inRange(e.Y, w.sizeOf(t)*8) {
		y = w.hidden(e.Y)
	}
	return code{s: x.in(op.prec) + " " + op.op + " " + y.in(op.prec+1), prec: op.prec}
}

// concat returns the text of a string addition such as a + b + c. The text is a single call to runner.Concat, which charges
// before it allocates.
func (w *body) concat(e *ir.Binary) code {
	t := w.typeOf(w.fn, e)
	var parts []string
	var add func(e ir.Expr)
	add = func(x ir.Expr) {
		if b, ok := x.(*ir.Binary); ok && b.Op == "add" {
			add(b.X)
			add(b.Y)
			return
		}
		c := w.typed(x)
		if t.Kind == ir.String && c.konst {
			c = w.code(x)
		}
		parts = append(parts, c.s)
	}
	add(e)
	if t.Kind == ir.NamedKind {
		return operand(fmt.Sprintf("%s[%s](t, %s)", w.runner("Concat"), w.goType(w.out, t), strings.Join(parts, ", ")))
	}
	return operand(fmt.Sprintf("%s(t, %s)", w.runner("Concat"), strings.Join(parts, ", ")))
}

func (w *body) index(e *ir.Index) code {
	if c, ok := w.pagedItem(e); ok {
		return c
	}
	t := w.typeOf(w.fn, e.X)
	u := w.underlying(t)
	x := w.hidden(e.X)
	if u.Kind == ir.MapKind {
		return operand(x.in(operandPrec) + "[" + w.mapKey(e.I) + "]")
	}
	i := w.code(e.I)
	length := u.Len // 0 for anything but an array
	if u.Kind == ir.ListKind {
		length = math.MaxInt
	}
	if i.konst && !inRange(e.I, length) {
		i = w.hidden(e.I)
	}
	return operand(x.in(operandPrec) + "[" + i.s + "]")
}

// inRange reports whether e is a constant from 0 to n-1. Generated code can contain such a constant as an index or a shift
// count; the Go compiler or go vet would complain about others.
func inRange(e ir.Expr, n int) bool {
	switch e := e.(type) {
	case *ir.Zero:
		return n > 0
	case *ir.Lit:
		switch v := e.Value.(type) {
		case int64:
			return v >= 0 && v < int64(n)
		case uint64:
			return v < uint64(n)
		}
	}
	return false
}

func (w *body) slice(e *ir.Slice) code {
	if c, ok := w.part(e); ok {
		return c
	}
	x := w.hidden(e.X)
	consts := 0
	for _, b := range []ir.Expr{e.Lo, e.Hi, e.Max} {
		if b != nil && w.code(b).konst {
			consts++
		}
	}
	of := w.underlying(w.typeOf(w.fn, e.X))
	if of.Kind == ir.PtrKind {
		w.sliced[w.underlying(w.underlying(of.Elem).Elem).String()] = true
	}
	plain := consts <= 1 && of.Kind == ir.ListKind
	bound := func(b ir.Expr) string {
		if b == nil {
			return ""
		}
		if c := w.code(b); c.konst && !(plain && inRange(b, math.MaxInt)) {
			return w.hidden(b).s
		}
		return w.expr(b)
	}
	s := x.in(operandPrec) + "[" + bound(e.Lo) + ":" + bound(e.Hi)
	if e.Max != nil {
		s += ":" + bound(e.Max)
	}
	return operand(s + "]")
}

func (w *body) length(fn string, e ir.Expr) code {
	if all, beside, ok := w.pagedField(e); ok && fn == "len" {
		name := "ListLen"
		if w.underlying(w.typeOf(w.fn, e)).Kind == ir.MapKind {
			name = "MapLen"
		}
		return operand(fmt.Sprintf("%s(%s, %s)", w.runner(name), all, beside))
	}
	c := w.code(e)
	// In Go, len of an array or of a constant string is a constant.
	return code{s: fn + "(" + c.s + ")", prec: operandPrec, konst: c.konst || w.underlying(w.typeOf(w.fn, e)).Kind == ir.ArrayKind}
}

func (w *body) addr(e *ir.Addr) code {
	if n, ok := e.X.(*ir.Name); ok {
		if l := w.fn.scope.Local(n.Name); l != nil && l.Cell {
			return operand(w.home(n.Name))
		}
	}
	w.noteInner(e.X)
	return code{s: "&" + w.code(e.X).in(unaryPrec), prec: unaryPrec}
}

// noteInner records that the program takes the address of e, if e is a field or an element. The codecs then expect such
// pointers.
func (w *body) noteInner(e ir.Expr) {
	var of ir.Expr
	switch e := e.(type) {
	case *ir.Field:
		of = e.X
	case *ir.Index:
		of = e.X
	default:
		return
	}
	in := w.underlying(w.typeOf(w.fn, of))
	if in.Kind == ir.PtrKind {
		in = w.underlying(in.Elem)
	}
	if f, ok := e.(*ir.Field); ok {
		w.fields[in.Name+"."+f.Name] = true
	} else if in.Kind == ir.ArrayKind {
		w.sliced[w.underlying(in.Elem).String()] = true
	}
	w.noteInnerType(w.typeOf(w.fn, e))
}

// noteInnerType records that pointers to values of type t may point into other values.
func (w *body) noteInnerType(t *ir.Type) {
	w.inner[t.String()], w.taken[w.shape(t)] = true, true
	if u := w.underlying(t); u.Kind == ir.ArrayKind {
		w.sliced[w.underlying(u.Elem).String()] = true
	}
}

func (w *body) convert(e *ir.Convert) code {
	from, to := w.typeOf(w.fn, e.X), e.To
	uf, ut := w.underlying(from), w.underlying(to)
	if ut.Kind == ir.FuncKind {
		return w.convertFunc(e.X, from, to)
	}
	x := w.typed(e.X)
	if x.konst && !ir.IsInterface(w.p, to) {
		x = w.hidden(e.X)
	}
	switch {
	case ut.Kind == ir.PtrKind && uf.Kind == ir.ListKind: // to the array behind a slice
		w.noteInnerType(ut.Elem)
	case ut.Kind == ir.PtrKind && uf.Kind == ir.PtrKind && !ut.Elem.Equal(uf.Elem):
		w.alike = append(w.alike, [2]*ir.Type{uf.Elem, ut.Elem})
	case ut.Kind == ir.String && uf.Kind == ir.ListKind:
		return operand(w.conversion(to, fmt.Sprintf("%s(t, %s)", w.runner("Text"), x.s)))
	case ut.Kind == ir.String && uf.Kind != ir.String && uf.Kind != ir.Host:
		s := fmt.Sprintf("%s(%s)", w.runner("RuneText"), x.s)
		if to.Kind == ir.String {
			return operand(s)
		}
		return operand(w.conversion(to, s))
	}
	return operand(w.conversion(to, x.s))
}

// convertFunc returns the text that converts the func value e between a func type and a declared type. In generated code,
// a declared func type is a struct with the func value in its field F.
func (w *body) convertFunc(e ir.Expr, from, to *ir.Type) code {
	x := w.code(e)
	if from.Kind == ir.NamedKind && to.Kind == ir.NamedKind {
		return operand(w.conversion(to, x.s))
	}
	if from.Kind == ir.NamedKind {
		return operand(x.in(operandPrec) + ".F")
	}
	if to.Kind == ir.NamedKind {
		return operand(w.goType(w.out, to) + "{" + x.s + "}")
	}
	return x
}

// box returns the text that converts a value to an interface type. In generated code, a func value is an interface itself.
// box wraps it in a struct, because Go would otherwise convert a nil func to a nil interface.
func (w *body) box(e *ir.Box) code {
	t := w.typeOf(w.fn, e.X)
	x := w.typed(e.X).s
	if t.Kind == ir.FuncKind {
		ft := w.fnType(t)
		ft.needBox = true
		x = fmt.Sprintf("%s{F: %s}", ft.boxed, x)
	}
	return operand(w.conversion(e.To, x))
}

func (w *body) isNil(e *ir.IsNil) code {
	if w.fn.scope.IsSelf(e.X) {
		return code{s: w.self() + " == nil", prec: 3}
	}
	t := w.typeOf(w.fn, e.X)
	if all, _, ok := w.pagedField(e.X); ok { // in pages, it is empty
		return code{s: all + " == nil", prec: 3}
	}
	x := w.code(e.X)
	if is, named := w.isFunc(t); is && named {
		return code{s: x.in(operandPrec) + ".F == nil", prec: 3}
	}
	if w.underlying(t).Kind == ir.RefKind {
		return code{s: x.in(4) + ` == ""`, prec: 3}
	}
	return code{s: x.in(4) + " == nil", prec: 3}
}

func (w *body) structLit(e *ir.StructLit) code {
	var parts []string
	for _, f := range e.Fields {
		parts = append(parts, f.Name+": "+w.value(f.To))
	}
	return operand(w.goType(w.out, e.Type) + "{" + strings.Join(parts, ", ") + "}")
}

func (w *body) arrayLit(e *ir.ArrayLit) code {
	var parts []string
	plain := e.At == nil || slices.IsSorted(e.At) && len(e.At) > 0 && e.At[len(e.At)-1] == len(e.At)-1
	for i, x := range e.Elems {
		s := w.value(x)
		if !plain {
			s = fmt.Sprintf("%d: %s", e.At[i], s)
		}
		parts = append(parts, s)
	}
	return operand(w.goType(w.out, e.Type) + "{" + strings.Join(parts, ", ") + "}")
}

// keyText returns an expression for the key of an entity as a string. x is the text of the key's value, and t its type.
func (g *gen) keyText(t *ir.Type, x string) string {
	if g.underlying(t).Kind == ir.String {
		if t.Kind == ir.String {
			return x
		}
		return "string(" + x + ")"
	}
	return "runner.IntKey(" + x + ")"
}

func (w *body) refTo(e *ir.RefTo) code {
	w.use(w.out, runnerPath)
	key := w.keyText(w.typeOf(w.fn, e.Key), w.typed(e.Key).s)
	return operand(fmt.Sprintf("%s(runner.CheckKey(%s))", w.refID(e.Entity), key))
}

// keyOf returns a call that takes the key from a reference. For the nil reference the call panics, as a nil pointer would
// in Go.
func (w *body) keyOf(e *ir.KeyOf) code {
	t := w.typeOf(w.fn, e)
	ref := w.expr(e.X)
	if w.underlying(t).Kind != ir.String {
		return operand(fmt.Sprintf("%s[%s](%s)", w.runner("IntKeyOf"), w.goType(w.out, t), ref))
	}
	key := fmt.Sprintf("%s(%s)", w.runner("KeyOf"), ref)
	if t.Kind == ir.String {
		return operand(key)
	}
	return operand(w.conversion(t, key))
}

func (w *body) request(e *ir.Request) code {
	switch e.What {
	case "now":
		return operand("t.Now()")
	case "deadline":
		return operand("t.Request().Deadline")
	case "caller":
		return operand("t.Caller()")
	}
	return operand("t.Request().ID")
}
