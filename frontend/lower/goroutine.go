// This file lowers goroutines that share memory with their process, and timers that can be stopped.

package lower

import (
	"fmt"
	"go/ast"
	"go/format"
	"go/types"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/frontend/check"
	"github.com/stateful-entities/sfc/frontend/internal/blocking"
	"github.com/stateful-entities/sfc/frontend/source"
	"github.com/stateful-entities/sfc/ir"
)

// cannotCopy reports whether a copy of one of the operands of a start would be useless: it contains a function, or a channel or the like.
func (f *fn) cannotCopy(start *ir.Start) bool {
	return slices.ContainsFunc(start.Args, func(x ir.Expr) bool {
		return ir.FindType(f.view(), f.exprType(x), true, func(t *ir.Type) bool {
			return t.Kind == ir.FuncKind || t.Kind == ir.NamedKind && f.standIns != nil && f.compiler.names.concurrent[t.Name] != nil
		}) != nil
	})
}

// goStmt lowers a go statement.
func (f *fn) goStmt(call *ast.CallExpr) {
	start := f.started(call, nil)
	chosen, offer := f.chosen(call)
	shares := start != nil && f.role == check.InProcesses && (chosen || f.cannotCopy(start))
	if start != nil && f.returnsError(call) && (start.On == nil || shares) { // the error of an entity's method fails its process by itself
		f.failOnError(start, call)
	}
	switch {
	case start == nil:
	case shares:
		f.callConcurrent("Go", nil, f.taskFor(start))
	case f.copiesArguments(start, call):
		if f.effect(start); f.role == check.InProcesses {
			offer()
		}
	}
}

// afterFunc lowers a call to time.AfterFunc. used says whether the program keeps the timer.
func (f *fn) afterFunc(e *ast.CallExpr, used bool) operand {
	call := &ast.CallExpr{Fun: e.Args[1], Rparen: e.Rparen}
	start := f.started(call, f.expr(e.Args[0]))
	chosen, offer := f.chosen(e)
	switch {
	case start == nil:
	case f.role == check.InProcesses && (chosen != used || f.cannotCopy(start)):
		after := &ir.Name{Name: f.saved(start.After, ir.Basic(ir.Duration))}
		timer := f.callConcurrent("AfterFunc", nil, after, f.taskFor(start))
		offer()
		return nameOf(timer[0])
	case !f.copiesArguments(start, call):
	case used:
		return nameOf(f.callConcurrent("NewAlarm", nil, start.After, f.actionFor(start, e.Args[1]))[0])
	default:
		if f.effect(start); f.role == check.InProcesses {
			offer()
		}
	}
	return func() ir.Expr { return &ir.Zero{Type: f.irType(e)} }
}

// task returns the func value of a new closure of type t, which is that of a goroutine in package concurrent. body emits its code.
func (f *fn) task(t *ir.Type, at ast.Node, body func(inner *fn, into []string)) operand {
	inner := f.closure(at)
	inner.role = check.InProcesses
	inner.forward(t, nil, func(_ []ir.Expr, into []string) { body(inner, into) })
	delete(f.forwards, inner.out) // it is never deferred
	return f.makeClosure(inner, t)
}

// capture saves x in a new cell that the closure inner captures, and returns the cell.
func (f *fn) capture(inner *fn, x ir.Expr) ir.Expr {
	cell := f.local("bound", f.exprType(x), true)
	f.do(&ir.NewCell{Local: cell.name, To: x, At: f.at})
	inner.out.Captures = append(inner.out.Captures, &ir.Local{Name: cell.name, Type: cell.typ, Cell: true})
	return &ir.Name{Name: cell.name}
}

// taskFor returns a goroutine that makes the call which start describes, without copying its arguments.
func (f *fn) taskFor(start *ir.Start) ir.Expr {
	f.flush()
	t := f.typ(f.concurrent("Go").(*types.Func).Signature().Params().At(0).Type(), f.node)
	return f.task(t, f.node, func(inner *fn, _ []string) {
		var args []ir.Expr
		for _, x := range start.Args {
			args = append(args, f.capture(inner, x))
		}
		inner.node = f.node
		into := drops(f.startedResults[start])
		if start.On == nil {
			inner.do(&ir.Call{Func: start.Func, Args: args, Into: into, At: f.at})
			return
		}
		on := f.capture(inner, start.On)
		inner.split(func(then string) ir.Term {
			return &ir.Invoke{Method: start.Func, On: on, Args: args, Into: into, Then: then, Copy: start.Copy, At: f.at}
		})
	})()
}

// taskOf returns a goroutine of type t that calls the function e, and t.
func (f *fn) taskOf(e ast.Expr, t *ir.Type) (operand, *ir.Type) {
	call := &ast.CallExpr{Fun: e, Lparen: e.End(), Rparen: e.End()}
	return f.task(t, e, func(inner *fn, into []string) {
		if _, ok := ast.Unparen(e).(*ast.FuncLit); ok {
			inner.run(inner.prepare(call), append([]string{}, into...))
			return
		}
		p := f.prepare(call) // evaluates the receiver or the func value here
		args := built(p.args)
		f.flush()
		for i, x := range args {
			args[i] = f.capture(inner, x)
		}
		f.emitIn(inner, func() { p.emit(args, into) })
	}), t
}

// actionFor returns the action of a timer that makes the call which start describes. fun is the function in the source.
//
// Entities store the action with the name of its type, so that name must mean the same code in each version of the program. A declared function is
// identified by its name, and a literal by its text. If that text stands twice in a function with different meanings, the second name has the meaning, too.
func (f *fn) actionFor(start *ir.Start, fun ast.Expr) ir.Expr {
	operands := start.Args
	if start.On != nil {
		operands = append([]ir.Expr{start.On}, operands...)
	}
	around, _, isPart := strings.Cut(start.Func, "$")
	if f.plan.Blocking.Started[blocking.AsMethod(around)] {
		around = blocking.AsMethod(around)
	}
	def := &ir.TypeDef{Name: "sfc.timer_" + notInName.ReplaceAllString(around, "_")}
	value := &ir.StructLit{}
	var text strings.Builder
	for i, x := range operands {
		name := fmt.Sprintf("A%d", i+1)
		def.Struct = append(def.Struct, &ir.FieldDef{Name: name, Type: f.exprType(x)})
		value.Fields = append(value.Fields, &ir.FieldTo{Name: name, To: x})
		fmt.Fprint(&text, f.exprType(x), ";")
	}
	if lit := source.StartedLiteral(f.pkg.TypesInfo, f.root, fun); lit != nil {
		fun = lit
	}
	if isPart {
		_ = format.Node(&text, f.Fset, fun) // a Builder does not fail
	}
	def.Name += suffix(around + strings.Join(strings.Fields(text.String()), " "))
	if meaning := f.meaningOf(fun); isPart && f.actions[def.Name] == "" {
		f.actions[def.Name] = meaning
	} else if isPart && f.actions[def.Name] != meaning {
		def.Name = def.Name[:strings.LastIndex(def.Name, "@")] + suffix(def.Name+meaning)
	}
	value.Type = ir.NamedType(def.Name)
	if !f.compiler.names.taken[def.Name] {
		f.declareAction(def, start)
	}
	return &ir.Box{X: value, To: f.typ(f.concurrent("Action").Type(), fun)}
}

// meaningOf returns what the text of fun leaves open: the values of its constants, and what its names stand for.
func (f *fn) meaningOf(fun ast.Expr) string {
	var text strings.Builder
	for n := range ast.Preorder(fun) {
		fmt.Fprintf(&text, "%T", n)
		e, _ := n.(ast.Expr)
		if v := f.pkg.TypesInfo.Types[e]; v.Value != nil {
			fmt.Fprint(&text, v.Type, v.Value.ExactString())
		}
		id, _ := n.(*ast.Ident)
		o := f.pkg.TypesInfo.Uses[id]
		if o == nil || o.Pkg() == nil || o.Parent() == nil || o.Parent() == o.Pkg().Scope() {
			continue
		}
		fmt.Fprintf(&text, "%T", o)
		if t, ok := f.sub.apply(o.Type()).(*types.Named); ok && t.Obj().Pos() > f.root.Pos() && t.Obj().Pos() < f.root.End() {
			fmt.Fprint(&text, f.typ(t, id)) // local types with one name have different names in the program
		} else if _, isType := o.(*types.TypeName); isType {
			fmt.Fprint(&text, types.Unalias(o.Type()))
		}
	}
	return text.String()
}

// declareAction adds the struct type def to the program, with the methods of concurrent.Action. Its fields are the operands of start.
func (f *fn) declareAction(def *ir.TypeDef, start *ir.Start) {
	f.compiler.names.take(def.Name)
	f.compiler.names.order = append(f.compiler.names.order, &named{def: def})
	again := &ir.Start{Func: start.Func, After: &ir.Zero{Type: ir.Basic(ir.Duration)}, Copy: start.Copy, At: f.at}
	for _, field := range def.Struct {
		again.Args = append(again.Args, &ir.Field{X: &ir.Name{Name: "a"}, Name: field.Name})
	}
	if start.On != nil {
		again.On, again.Args = again.Args[0], again.Args[1:]
	}
	if len(def.Struct) == 0 {
		def.Empty = "struct"
	}
	f.record(again, f.node)
	method := func(name string, body *ir.Block, results ...*ir.Local) {
		m := &ir.Func{Name: def.Name + "." + name, File: f.out.File, At: f.at, Params: []*ir.Local{{Name: "a", Type: ir.NamedType(def.Name)}}, Results: results, Blocks: []*ir.Block{body}}
		f.add(m)
		def.Methods = append(def.Methods, &ir.Method{Name: "sfc." + name, Func: m.Name})
	}
	no := &ir.Lit{Type: ir.Basic(ir.Bool), Value: false}
	method("start", &ir.Block{Name: "b0", Do: []ir.Instr{again}, End: &ir.Return{}})
	method("revoke", &ir.Block{Name: "b0", End: &ir.Return{Values: []ir.Expr{no}}}, &ir.Local{Name: "_", Type: no.Type})
	f.declareOwner(def, start)
}
