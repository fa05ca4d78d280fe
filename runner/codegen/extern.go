// This file writes calls to the standard library: their costs, the conversion of func values, and the redirection of debug
// output.

package codegen

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/stateful-entities/sfc/ir"
)

func (w *body) callExtern(in *ir.CallExtern) {
	x := w.p.Extern(in.Extern)
	w.at(in.At)
	if x == nil {
		w.fail(w.fn.f, in.At, "extern %q is not declared", in.Extern)
		return
	}
	steps, bytes := w.cost(x, cmp.Or(x.Steps, w.linear(x))), w.cost(x, cmp.Or(x.Bytes, "0"))
	often := measuredOften(steps, bytes)
	block := (steps.uses || bytes.uses) && w.hoistsAny(in.Args) || len(often) > 0
	if block {
		w.stmt(in.At, "{")
	}
	var args []string
	if block {
		args = w.hoist(in.At, in.Args)
		if x.Method && w.simple(in.Args[0]) {
			args[0] = w.typed(in.Args[0]).in(operandPrec)
		}
	} else {
		for i, a := range in.Args {
			if x.Method && i == 0 {
				args = append(args, w.typed(a).in(operandPrec))
			} else {
				args = append(args, w.argument(x, a))
			}
		}
	}
	for _, m := range often {
		v := w.temp()
		w.stmt(in.At, v+" := "+fillArgs([]string{m}, args))
		steps, bytes = steps.replace(m, v), bytes.replace(m, v)
	}
	w.charge(in.At, "t.Spend", steps.before(args))
	w.charge(in.At, "t.Charge", bytes.before(args))
	w.externCall(in, x, args, steps, bytes)
	if x.Calls {
		w.stmt(in.At, "t.Guard()")
	}
	if block {
		w.stmt(in.At, "}")
	}
}

// argument returns the text of the argument e in a call to x. If x is generic or has a replacement in package runner,
// argument converts an untyped constant to the type that it has in the program, because Go infers type arguments from it.
func (w *body) argument(x *ir.Extern, e ir.Expr) string {
	if box, ok := e.(*ir.Box); ok && slices.Contains([]string{"Sort", "Stable", "IsSorted"}, x.Replacement) {
		if s := w.sortable(box.X); s != "" {
			return s
		}
	}
	if strings.HasSuffix(x.Name, "]") || x.Replacement != "" {
		return w.typed(e).s
	}
	return w.expr(e)
}

// sortable returns the text of e as a sort.Interface whose methods run on the thread of the caller, or "" if the program does not declare
// these methods for the type of e itself.
func (w *body) sortable(e ir.Expr) string {
	t := w.typeOf(w.fn, e)
	text := w.runner("Methods") + "(t, " + w.typed(e).s
	for _, name := range []string{"Len", "Less", "Swap"} {
		f, _ := ir.MethodOf(w.p, t, name)
		if f == nil || w.funcs[f.Name].suspends() || f.Self != "" || !f.Params[0].Type.Equal(t) {
			return ""
		}
		text += ", " + w.funcs[f.Name].id
	}
	return text + ")"
}

// externCall writes the call, the charges that depend on its result, and the assignment of the results.
func (w *body) externCall(in *ir.CallExtern, x *ir.Extern, args []string, steps, bytes cost) {
	hosted := make([]string, len(args))
	for i, a := range args {
		hosted[i] = a
		if literal := w.literalBefore(in, in.Args[i]); literal != nil {
			hosted[i] = w.literalToHost(literal, a)
		} else if i < len(x.Params) {
			hosted[i] = w.toGeneric(x, x.Params[i], a)
		}
		if i < len(x.Params) && x.Params[i].String() == "io.Reader" {
			hosted[i] = "t.Entropy(" + hosted[i] + ")"
		}
	}
	effects, _ := ir.ParseEffects(x.Effects, len(x.Params)) // the verifier has refused invalid effects
	for _, e := range effects {
		if e.Kind == 's' {
			hosted[e.Arg] = w.writable(x.Params[e.Arg], hosted[e.Arg])
		}
	}
	if last := len(hosted) - 1; mayShowTypes(x, in.Args) {
		hosted[last-1] = fmt.Sprintf("t.FormatOf(%s, %s)", hosted[last-1], hosted[last])
	}
	if x.Variadic && len(hosted) > 0 {
		hosted[len(hosted)-1] += "..."
	}
	call := w.debugCall(x, hosted)
	if call == "" {
		call = w.hostCall(x, hosted)
	}
	after := steps.after != "" || bytes.after != ""
	carried := slices.ContainsFunc(x.Results, func(r *ir.Type) bool { return w.underlying(r).Kind == ir.FuncKind })
	if !after && !carried {
		w.stmt(in.At, w.assign(in.Into)+call)
		return
	}
	w.stmt(in.At, "{")
	var temps, carry, left []string
	for i, r := range x.Results {
		v := w.temp()
		temps = append(temps, v)
		if isTypeArgument(x, r) { // see toGeneric
			carry = append(carry, v)
		} else {
			carry = append(carry, w.fromHost(r, v))
		}
		left = append(left, "_")
		if i < len(in.Into) {
			left[i] = w.target(in.Into[i])
		}
	}
	w.stmt(in.At, strings.Join(temps, ", ")+" := "+call)
	w.charge(in.At, "t.Spend", steps.ofResult(temps[0], args))
	w.charge(in.At, "t.Charge", bytes.ofResult(temps[0], args))
	w.stmt(in.At, strings.Join(left, ", ")+" = "+strings.Join(carry, ", "), "}")
}

// writable returns the text of a list of type t, as an argument to which the library may append.
func (w *body) writable(t *ir.Type, list string) string {
	return fmt.Sprintf("%s[%s](t, %s)", w.runner("Writable"), w.goType(w.out, t), list)
}

// toGeneric is like toHost for an argument of x. If x is generic, and a type argument is a func type, x takes values of this type as they are. It
// also passes them to its callbacks as they are.
func (w *body) toGeneric(x *ir.Extern, t *ir.Type, expr string) string {
	opaque := func(part *ir.Type) bool { return w.underlying(part).Kind == ir.FuncKind && isTypeArgument(x, part) }
	switch {
	case opaque(t):
		return expr
	case t.Kind == ir.FuncKind && slices.ContainsFunc(slices.Concat(t.Params, t.Results), opaque):
		return w.asGoFunc(t, w.fnType(t).id, expr)
	}
	return w.toHost(t, expr)
}

// isTypeArgument reports whether t is one of the type arguments of x.
func isTypeArgument(x *ir.Extern, t *ir.Type) (is bool) {
	ir.Instance(x.Name, "", func(argument *ir.Type) string {
		is = is || argument.Equal(t)
		return ""
	})
	return is
}

// hostCall returns the text of a call to the library function or method x, or to the function that replaces x in package
// runner or in a package below it.
func (w *body) hostCall(x *ir.Extern, args []string) string {
	if x.Link != "" {
		return w.pureCaller(x) + "(t, " + strings.Join(args, ", ") + ")"
	}
	if strings.HasPrefix(x.Replacement, "t.") {
		return x.Replacement + "(" + strings.Join(args, ", ") + ")"
	}
	if x.Replacement != "" {
		pkg, name := runnerPath, x.Replacement
		if below, id, ok := strings.Cut(name, "."); ok {
			pkg, name = pkg+"/"+below, id
		}
		return w.use(w.out, pkg) + "." + name + "(" + strings.Join(append([]string{"t"}, args...), ", ") + ")"
	}
	importPath, id, typeArgs := hostName(x.Name, x.Method)
	switch importPath + "." + id { // here and not as a Replacement, which would change the hash of programs
	case "crypto/rand.Text":
		return "t.RandomText()"
	case "crypto/rand.Read":
		return "t.Entropy(" + w.use(w.out, importPath) + ".Reader).Read(" + args[0] + ")"
	}
	if x.Method {
		return args[0] + "." + id + "(" + strings.Join(args[1:], ", ") + ")"
	}
	return w.use(w.out, importPath) + "." + id + w.typeArgs(w.out, typeArgs) + "(" + strings.Join(args, ", ") + ")"
}

// debugCall returns a call that writes debug output to the target's log, or "" if the function does not write debug
// output.
func (w *body) debugCall(x *ir.Extern, args []string) string {
	if !x.Debug {
		return ""
	}
	importPath, id, _ := hostName(x.Name, x.Method)
	list := strings.Join(args, ", ")
	switch {
	case importPath == "fmt" && strings.HasPrefix(id, "Print"):
		return fmt.Sprintf("%s.F%s(t.Debug(), %s)", w.use(w.out, "fmt"), strings.ToLower(id[:1])+id[1:], list)
	case importPath == "log" && strings.HasPrefix(id, "Print"):
		return fmt.Sprintf("%s.New(t.Debug(), \"\", 0).%s(%s)", w.use(w.out, "log"), id, list)
	case importPath == "log/slog" && !x.Method:
		id = strings.TrimSuffix(id, "Context")
		if strings.HasPrefix(id, "Log") {
			list = "nil, " + list // the context
		}
		return fmt.Sprintf("t.Logger().%s(%s)", id, list)
	}
	return ""
}

// cost is the cost of a library call: a sum of terms. In the text of a term, #0# stands for the first argument, #1# for the
// second, and #result# for the result.
type cost struct {
	terms []string // known before the call
	after string   // depends on the result; "": none
	uses  bool     // refers to arguments
}

func (w *body) charge(at int, fn, amount string) {
	if amount != "" {
		w.stmt(at, fn+"("+amount+")")
	}
}

// measuredOften returns the measurements, such as runner.Size(t, #0#), that occur more than once in steps and bytes. The
// caller stores their results in variables, so that the generated code makes each measurement once.
func measuredOften(steps, bytes cost) (often []string) {
	all := strings.Join(append(append([]string{steps.after, bytes.after}, steps.terms...), bytes.terms...), " ")
	for _, m := range measurement.FindAllString(all, -1) {
		if strings.Count(all, m) > 1 && !slices.Contains(often, m) {
			often = append(often, m)
		}
	}
	return often
}

// measurement matches a part of a cost that measures an argument by visiting everything in it.
var measurement = regexp.MustCompile(`runner\.(Size|Compared)\(t, #\d+#\)`)

func (c cost) replace(old, new string) cost {
	c.terms = slices.Clone(c.terms)
	for i := range c.terms {
		c.terms[i] = strings.ReplaceAll(c.terms[i], old, new)
	}
	c.after = strings.ReplaceAll(c.after, old, new)
	return c
}

// before returns the amount to charge before the call, or "" if there is none.
func (c cost) before(args []string) string { return fillArgs(c.terms, args) }

func fillArgs(terms []string, args []string) string {
	out := ""
	for _, t := range terms {
		for i := len(args) - 1; i >= 0; i-- {
			t = strings.ReplaceAll(t, "#"+strconv.Itoa(i)+"#", args[i])
		}
		if out == "" {
			out = t
		} else {
			out = "runner.Sum(" + out + ", " + t + ")"
		}
	}
	return out
}

// ofResult returns the part of the cost that depends on the result of the call, or "" if there is none.
func (c cost) ofResult(result string, args []string) string {
	return strings.ReplaceAll(fillArgs([]string{c.after}, args), "#result#", result)
}

// cost parses a cost in the notation of the library table (frontend/library/library.yaml): terms joined by +, each with
// factors joined by * and an optional divisor, as in len(1)/16+len(0)*len(1).
func (w *body) cost(x *ir.Extern, text string) cost {
	var c cost
	for term := range strings.SplitSeq(text, "+") {
		code := w.costTerm(x, strings.TrimSpace(term))
		switch {
		case code == "0":
		case strings.Contains(code, "#result#"):
			if c.after != "" {
				code = w.runner("Sum") + "(" + c.after + ", " + code + ")"
			}
			c.after = code
			c.uses = c.uses || strings.Count(code, "#") > strings.Count(code, "#result#")*2
		default:
			c.terms = append(c.terms, code)
			c.uses = c.uses || strings.Contains(code, "#")
		}
	}
	if len(c.terms) > 1 {
		w.use(w.out, runnerPath)
	}
	return c
}

// linear returns the cost in steps of a function for which the library table has none: one step for every 8 bytes in the
// arguments that are strings, slices or maps.
func (w *body) linear(x *ir.Extern) string {
	terms := []string{"0"}
	for i, p := range x.Params {
		switch w.underlying(p).Kind {
		case ir.String, ir.ListKind, ir.MapKind:
			terms = append(terms, fmt.Sprintf("len(%d)/8", i))
		}
	}
	return strings.Join(terms, "+")
}

func (w *body) costTerm(x *ir.Extern, term string) string {
	term, divisor, divided := strings.Cut(term, "/")
	out := ""
	for _, factor := range strings.Split(term, "*") {
		f := w.costFactor(x, strings.TrimSpace(factor))
		if out == "" {
			out = f
		} else {
			out = w.runner("Product") + "(" + out + ", " + f + ")"
		}
	}
	if divided {
		out += "/" + strings.TrimSpace(divisor)
	}
	return out
}

// costFactor returns the code for a factor of a cost, such as len(0). It records an error if the factor is not valid.
func (w *body) costFactor(x *ir.Extern, f string) string {
	if _, err := strconv.ParseInt(f, 10, 64); err == nil {
		return f
	}
	if f == "result" && len(x.Results) > 0 {
		return w.contents(x.Results[0], "#result#")
	}
	name, rest, _ := strings.Cut(f, "(")
	digits, closed := strings.CutSuffix(rest, ")")
	i, err := strconv.Atoi(digits)
	if err == nil && closed && i >= 0 && i < len(x.Params) {
		arg := "#" + digits + "#"
		switch name {
		case "len":
			return w.contents(x.Params[i], arg)
		case "size":
			return w.size(x, i, arg)
		case "arg":
			return w.runner("Amount") + "(" + arg + ")"
		case "pad":
			return w.runner("Padding") + fmt.Sprintf("(%s, #%d#)", arg, len(x.Params)-1)
		}
	}
	w.fail(w.fn.f, w.line, "extern %q: cost %q is not understood", x.Name, f)
	return "1"
}

// contents returns an expression for the size in bytes of what arg contains: the text of a string, the elements of a
// slice, or the entries of a map. For other types, it is a call to runner.Length.
func (w *body) contents(t *ir.Type, arg string) string {
	each := ""
	if n := w.elemSize(t); n > 1 {
		each = "*" + strconv.Itoa(n)
	}
	switch w.underlying(t).Kind {
	case ir.String, ir.ListKind:
		return "int64(len(" + arg + "))" + each
	case ir.MapKind:
		return w.runner("Slots") + "(t, " + arg + ")" + each
	}
	return w.runner("Length") + "(" + arg + ")"
}

// size returns an expression for the number of bytes that a function may read if it visits everything in argument i. A
// generic function only compares and hashes elements, and does not follow pointers in them.
func (w *body) size(x *ir.Extern, i int, arg string) string {
	if !strings.HasSuffix(x.Name, "]") {
		return w.runner("Size") + "(t, " + arg + ")"
	}
	t := x.Params[i]
	switch u := w.underlying(t); u.Kind {
	case ir.ListKind, ir.MapKind:
		if plain := w.underlying(u.Elem).Kind != ir.ListKind && w.weightOf(u.Elem) == flat; plain && (u.Key == nil || w.weightOf(u.Key) == flat) {
			return w.contents(t, arg)
		}
	case ir.Host:
	default:
		if w.weightOf(t) == flat {
			return strconv.Itoa(w.sizeOf(t))
		}
	}
	return w.runner("Compared") + "(t, " + arg + ")"
}

// elemSize returns the size in bytes of one element of a slice, or of one entry of a map.
func (w *body) elemSize(t *ir.Type) int {
	u := w.underlying(t)
	size := 0
	if u.Elem != nil {
		size = w.sizeOf(u.Elem)
	}
	if u.Kind == ir.MapKind {
		size += w.sizeOf(u.Key)
	}
	return max(1, size)
}
