// This file writes func values. A func type becomes an interface with the method Call, because Go's own func values
// cannot be encoded. A func literal becomes a struct with pointers to the captured variables, and a function that is
// used by name an empty struct. Wrappers convert func values to Go's when they are passed to the standard library,
// and back.

package codegen

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/ir"
)

// fnType describes what is generated for a func type.
type fnType struct {
	t      *ir.Type
	id     string // the interface
	boxed  string // a struct around the func value, for interface values: an interface that holds a nil func is not nil
	toGo   string // function that converts a func value to a Go func
	fromGo string // type that wraps a Go func as a func value

	needBox, needTo, needFrom bool
}

// fnType returns the identifiers for a func type. They are chosen on first use.
func (g *gen) fnType(t *ir.Type) *fnType {
	key := t.String()
	ft := g.fnTypes[key]
	if ft == nil {
		id := identifier(key)
		if t.Variadic {
			id = "variadic_" + id // the runner looks for this prefix when package json prints the type
		}
		id = g.global.pick(id)
		ft = &fnType{t: t, id: id, boxed: g.global.pick("box_" + id), toGo: g.global.pick("go_" + id), fromGo: g.global.pick("host_" + id)}
		g.fnTypes[key] = ft
	}
	return ft
}

// writeFnTypes declares the func types that are used, and their wrappers. It repeats this until nothing is missing,
// because a declaration may use further func types.
func (g *gen) writeFnTypes(f *file) {
	written := map[string]bool{}
	for wrote := true; wrote; {
		wrote = false
		for _, key := range slices.Sorted(maps.Keys(g.fnTypes)) {
			ft := g.fnTypes[key]
			for _, part := range []struct {
				name   string
				needed bool
				write  func(*file, *fnType)
			}{{"type", true, g.writeFnType}, {"box", ft.needBox, g.writeBox}, {"to", ft.needTo, g.writeToGo}, {"from", ft.needFrom, g.writeFromGo}} {
				if id := part.name + " " + key; part.needed && !written[id] {
					written[id], wrote = true, true
					part.write(f, ft)
				}
			}
		}
	}
}

func (g *gen) writeFnType(f *file, ft *fnType) {
	g.use(f, runnerPath)
	f.linef("// %s is a func value of type %s.", ft.id, ft.t)
	f.linef("type %s interface {\nCall%s\n}\n", ft.id, g.threadSignature(f, ft.t))
}

func (g *gen) writeBox(f *file, ft *fnType) {
	f.linef("type %s struct {\n_ [0]func()\nF %s `sfc:\"func\"`\n}\n", ft.boxed, ft.id)
}

// threadSignature returns the signature of the method Call for a func type, such as "(t *runner.Thread, a0 int) string". A
// variadic parameter is a slice.
func (g *gen) threadSignature(f *file, t *ir.Type) string {
	params := []string{"t *runner.Thread"}
	for i, p := range t.Params {
		params = append(params, fmt.Sprintf("a%d %s", i, g.goType(f, p)))
	}
	return "(" + strings.Join(params, ", ") + ")" + g.resultTypes(f, t.Results, g.goType)
}

// hostType returns the type that the standard library uses for t. This differs from the generated type only for func
// types, which become Go's own func types.
func (g *gen) hostType(f *file, t *ir.Type) string {
	if t.Kind == ir.FuncKind {
		return "func" + g.signature(f, t, false, g.hostType)
	}
	return g.goType(f, t)
}

func (g *gen) writeToGo(f *file, ft *fnType) {
	f.linef("func %s(t *runner.Thread, f %s) %s {", ft.toGo, ft.id, g.hostType(f, ft.t))
	f.lines("if f == nil {", "return nil", "}")
	f.linef("return func%s {", g.signature(f, ft.t, true, g.hostType))
	args := []string{"t"}
	for i, p := range ft.t.Params {
		args = append(args, g.fromHost(p, fmt.Sprintf("a%d", i)))
	}
	g.writeCarried(f, "f.Call("+strings.Join(args, ", ")+")", ft.t.Results, g.toHost)
	f.lines("}", "}\n")
}

func (g *gen) writeFromGo(f *file, ft *fnType) {
	f.linef("type %s struct{ f %s }\n", ft.fromGo, g.hostType(f, ft.t))
	f.linef("func (h %s) Call%s {", ft.fromGo, g.threadSignature(f, ft.t))
	var args []string
	for i, p := range ft.t.Params {
		a := g.toHost(p, fmt.Sprintf("a%d", i))
		if ft.t.Variadic && i == len(ft.t.Params)-1 {
			a += "..."
		}
		args = append(args, a)
	}
	g.writeCarried(f, "h.f("+strings.Join(args, ", ")+")", ft.t.Results, g.fromHost)
	f.lines("}\n")
}

// argNames returns the names of the parameters of a generated function of type t: a0, a1 and so on.
func argNames(t *ir.Type) []string {
	var names []string
	for i := range t.Params {
		names = append(names, fmt.Sprintf("a%d", i))
	}
	return names
}

// returning returns a statement that makes a call to a function of type t and returns its results.
func returning(t *ir.Type, call string) string {
	if len(t.Results) == 0 {
		return call
	}
	return "return " + call
}

// writeCarried writes code that makes a function call and returns the results. call is the text of the function call. carry
// returns the text that converts one result, given its type and the name of the variable that holds it.
func (g *gen) writeCarried(f *file, call string, results []*ir.Type, carry func(*ir.Type, string) string) {
	if len(results) == 0 {
		f.lines(call)
		return
	}
	var vars, out []string
	plain := true
	for i, r := range results {
		v := fmt.Sprintf("r%d", i)
		vars, out = append(vars, v), append(out, carry(r, v))
		plain = plain && out[i] == v
	}
	if plain {
		f.lines("return " + call)
		return
	}
	f.linef("%s := %s", strings.Join(vars, ", "), call)
	f.lines("return " + strings.Join(out, ", "))
}

// toHost returns the text that passes the value expr, of type t, to the standard library. Only a func value needs a
// conversion: it becomes a Go func that runs on the current thread.
func (g *gen) toHost(t *ir.Type, expr string) string {
	is, named := g.isFunc(t)
	if !is {
		return expr
	}
	if named {
		expr += ".F"
	}
	ft := g.fnType(g.underlying(t))
	ft.needTo = true
	return fmt.Sprintf("%s(t, %s)", ft.toGo, expr)
}

// literalBefore returns the func literal that arg, an argument of a library call, is known to be, or nil. This is so if the literal is made
// right before the call. It also returns nil if the library does not take the literal as a Go func, or if it takes or returns functions itself.
func (w *body) literalBefore(call *ir.CallExtern, arg ir.Expr) *fun {
	name, isName := arg.(*ir.Name)
	at := slices.Index(w.block.Do, ir.Instr(call))
	if !isName || at < 1 {
		return nil
	}
	made, ok := w.block.Do[at-1].(*ir.Closure)
	if !ok || made.Into != name.Name || w.typeOf(w.fn, arg).Kind != ir.FuncKind {
		return nil
	}
	literal, extern := w.funcs[made.Func], w.p.Extern(call.Extern)
	t := ir.FuncType(literal.f)
	isFunc := func(t *ir.Type) bool { return w.underlying(t).Kind == ir.FuncKind }
	if !slices.ContainsFunc(extern.Params, t.Equal) || isTypeArgument(extern, t) || slices.ContainsFunc(slices.Concat(t.Params, t.Results), isFunc) {
		return nil
	}
	return literal
}

// literalToHost is like toHost for a value that is known to be a certain func literal. The Go compiler can inline the literal's body then,
// which makes sorting a tenth faster.
func (w *body) literalToHost(literal *fun, expr string) string {
	return w.asGoFunc(ir.FuncType(literal.f), "*"+literal.clo(), expr+".(*"+literal.clo()+")")
}

// asGoFunc returns the text of a Go func that calls the func value expr, and converts neither arguments nor results. t is the type of expr in the
// program, and goType the one in generated code.
func (w *body) asGoFunc(t *ir.Type, goType, expr string) string {
	call := fmt.Sprintf("l.Call(%s)", strings.Join(append([]string{"t"}, argNames(t)...), ", "))
	return fmt.Sprintf("func(l %s) func%s { return func%s { %s } }(%s)",
		goType, w.signature(w.out, t, false, w.goType), w.signature(w.out, t, true, w.goType), returning(t, call), expr)
}

// fromHost returns the text that converts expr, a value from the standard library, to type t. Only a Go func needs a
// conversion: it becomes a func value. If the Go func is nil, the func value is not nil, but panics when it is called.
func (g *gen) fromHost(t *ir.Type, expr string) string {
	is, named := g.isFunc(t)
	if !is {
		return expr
	}
	ft := g.fnType(g.underlying(t))
	ft.needFrom = true
	v := fmt.Sprintf("%s{%s}", ft.fromGo, expr)
	if named {
		return fmt.Sprintf("%s{%s}", g.types[t.Name], v)
	}
	return v
}

// writeClosure declares the struct type for a func literal, with a pointer to each captured variable.
func (g *gen) writeClosure(w *body) {
	fn, out := w.fn, g.fileOf(w.fn.f)
	if len(fn.f.Captures) == 0 {
		out.linef("type %s struct{ _ byte }\n", fn.clo()) // not of size 0, so that pointers to two closures differ
		return
	}
	out.linef("type %s struct {", fn.clo())
	for _, c := range fn.f.Captures {
		fn.captures = append(fn.captures, w.names[c.Name])
		out.linef("%s *%s%s", w.names[c.Name], g.goType(out, c.Type), w.variableTag(c))
	}
	out.lines("}\n")
}

// writeFuncValue declares a type that represents the function fn when the program uses its name as a func value.
func (g *gen) writeFuncValue(f *file, fn *fun) {
	t := ir.FuncType(fn.f)
	f.linef("type fv_%s struct{}\n", fn.id)
	f.linef("func (fv_%s) Call%s {", fn.id, g.threadSignature(f, t))
	if fn.suspends() {
		f.linef("panic(%q)", fn.f.Name+" calls other entities: the host library cannot call it")
	} else {
		f.lines(returning(t, fmt.Sprintf("%s(%s)", fn.id, strings.Join(append([]string{"t"}, argNames(t)...), ", "))))
	}
	f.lines("}\n")
}
