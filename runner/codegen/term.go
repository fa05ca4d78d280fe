// This file writes terminators, the last instructions of blocks.

package codegen

import (
	"fmt"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/internal/base/funcname"
	"github.com/stateful-entities/sfc/ir"
)

// term writes the terminator of the i-th block.
func (w *body) term(i int, b *ir.Block) {
	split := w.splitAt(b, len(b.Do))
	w.pay(ir.Line(b.End), w.ofStep(b.End))
	w.onlyItems = w.panicsOnlyAtItems(b.End)
	w.oneItem = w.panicsOnlyBehindItem(b.End)
	switch t := b.End.(type) {
	case *ir.Jump:
		w.jump(i, t.To)
	case *ir.If:
		w.branch(i, t)
	case *ir.Switch:
		w.switchTo(i, t)
	case *ir.Return:
		w.ret(t)
	case *ir.Panic:
		// The process for a topic's record must fail even on context.Canceled; see package lanes.
		mayDrop := !strings.HasSuffix(w.fn.f.Name, funcname.OfRecord)
		if callee := ir.CheckedCall(w.fn.f); callee != "" && mayDrop {
			w.stmt(t.At, fmt.Sprintf("t.GoFailed(%q, %s)", callee, w.expr(t.X)))
			w.ret(&ir.Return{At: t.At})
			break
		}
		w.stmt(t.At, "panic("+w.expr(t.X)+")")
	case *ir.Repanic:
		w.use(w.out, runnerPath)
		w.out.same("runner.Rethrow("+w.home(t.Slot)+")", `panic("unreachable")`)
	case *ir.Invoke:
		w.invoke(split, t)
		w.jump(i, t.Then)
	case *ir.Create:
		w.create(split, t)
		w.jump(i, t.Then)
	case *ir.Destroy:
		w.suspend(t.At, split, fmt.Sprintf("t.Delete(&%s, %s)", w.descID(w.typeOf(w.fn, t.On).Name), w.refText(t.On)))
		w.out.same(w.contLabel(split) + ":")
		w.jump(i, t.Then)
	case *ir.Exists:
		w.suspend(t.At, split, fmt.Sprintf("t.Exists(&%s, %s)", w.descID(w.typeOf(w.fn, t.On).Name), w.refText(t.On)))
		w.out.same(w.contLabel(split) + ":")
		if into := w.target(t.Into); into != "_" {
			w.stmt(t.At, into+" = t.Found")
		}
		w.jump(i, t.Then)
	case *ir.Unreachable:
		w.out.same(fmt.Sprintf("panic(%q)", "unreachable: "+t.Why))
	default:
		w.fail(w.fn.f, w.line, "unknown terminator %T", t)
	}
}

// invoke writes an invocation of a method of another entity.
func (w *body) invoke(split int, t *ir.Invoke) {
	to := w.funcs[t.Method]
	if w.hasShortcut(to) {
		w.invokeByShortcut(split, t)
		return
	}
	first := []string{"t"}
	if to.onDraft && to.suspends() {
		first = append(first, "nil")
	}
	w.suspend(t.At, split, w.invocation(to, w.args(first, t.Args), w.refText(t.On)))
	w.resume(t.At, split, t.Into, to)
}

// invocation returns a call of runner.Thread.Invoke. args has the arguments for the maker of the frame.
func (w *body) invocation(to *fun, args, key string) string {
	return fmt.Sprintf("t.Invoke(%s(%s), &%s, %s)", to.maker(), args, w.descID(to.f.Entity), key)
}

// hasShortcut reports whether runner.Thread.BeginInvocation can accept a method, and its arguments and results are small enough for the
// stack.
func (w *body) hasShortcut(to *fun) bool {
	signature := ir.FuncType(to.f)
	return !to.suspends() && to.f.Self != "" && !slices.ContainsFunc(slices.Concat(signature.Params, signature.Results), func(t *ir.Type) bool {
		text := ir.FindType(w.p, t, false, func(t *ir.Type) bool { return t.Kind == ir.String })
		return text != nil || ir.HasPointers(w.p, t) || w.sizeOf(t) > 64
	})
}

// invokeByShortcut writes an invocation that calls the plain function of the method if the runner allows it, and suspends otherwise.
func (w *body) invokeByShortcut(split int, t *ir.Invoke) {
	to, after := w.funcs[t.Method], w.marks.pick(fmt.Sprintf("after%d", split))
	w.out.same("{")
	var names []string
	args := ""
	for _, p := range to.f.Params {
		x := w.temp()
		w.out.same("var " + x + " " + w.goType(w.out, p.Type))
		names, args = append(names, x), args+", "+x
	}
	if len(names) > 0 {
		w.stmt(t.At, strings.Join(names, ", ")+" = "+w.args(nil, t.Args))
	}
	key, state := w.temp(), w.temp()
	w.stmt(t.At, key+" := "+w.refText(t.On),
		fmt.Sprintf("if %s, _ := t.BeginInvocation(&%s, %s).(*%s); %[1]s != nil {", state, to.desc(), key, w.types[to.f.Entity]),
		fmt.Sprintf("%s%s(t, %s%s)", w.assign(t.Into), to.id, state, args))
	w.out.same("t.EndInvocation()")
	w.payVariables(w.out) // as if Step began again, so that all drivers count the same steps
	w.out.same("goto "+after, "}")
	w.suspend(t.At, split, w.invocation(to, "t"+args, key))
	w.out.same("}")
	w.resume(t.At, split, t.Into, to)
	w.out.same(after + ":")
}

// refText returns a string expression for the key of a reference.
func (w *body) refText(e ir.Expr) string {
	if w.fn.scope.IsSelf(e) {
		return "string(" + w.code(e).s + ")"
	}
	return "string(" + w.expr(e) + ")"
}

// create writes code that creates an entity from a draft. The code computes the reference before it suspends, because a
// creation returns no frame with results. If the creation fails, the reference is not used.
func (w *body) create(split int, t *ir.Create) {
	entity := w.typeOf(w.fn, t.Draft).Elem.Name
	draft := w.expr(t.Draft)
	if into := w.target(t.Into); into != "_" {
		w.stmt(t.At, fmt.Sprintf("%s = %s(%s.Key(%s))", into, w.refID(entity), w.descID(entity), draft))
	}
	w.suspend(t.At, split, fmt.Sprintf("t.Create(&%s, %s)", w.descID(entity), draft))
	w.out.same(w.contLabel(split) + ":")
}

func (w *body) branch(i int, t *ir.If) {
	c := w.code(t.Cond)
	switch {
	case t.Then == t.Else:
		w.stmt(t.At, "_ = "+w.typed(t.Cond).s)
		w.jump(i, t.Then)
	case w.isNext(i, t.Then):
		w.stmt(t.At, "if "+w.not(t.Cond, c)+" {")
		w.goTo(i, t.Else)
		w.out.same("}")
	default:
		w.stmt(t.At, "if "+condition(c)+" {")
		w.goTo(i, t.Then)
		w.out.same("}")
		w.jump(i, t.Else)
	}
}

// condition returns the text c for use after if or switch. Go requires parentheses there if the text contains a composite
// literal.
func condition(c code) string {
	if strings.Contains(c.s, "{") {
		return "(" + c.s + ")"
	}
	return c.s
}

// not returns the text of the negation of the condition e, for use after if. c is the text of e itself.
func (w *body) not(e ir.Expr, c code) string {
	if u, ok := e.(*ir.Unary); ok && u.Op == "not" {
		return condition(w.code(u.X))
	}
	if b, ok := e.(*ir.Binary); ok {
		k := w.underlying(w.typeOf(w.fn, b.X)).Kind
		if inverse := map[string]string{"eq": "ne", "ne": "eq", "lt": "ge", "ge": "lt", "gt": "le", "le": "gt"}[b.Op]; inverse != "" &&
			(b.Op == "eq" || b.Op == "ne" || k != ir.F32 && k != ir.F64) { // with NaN, !(a < b) is not a >= b
			return condition(w.code(&ir.Binary{Op: inverse, X: b.X, Y: b.Y}))
		}
	}
	if n, ok := e.(*ir.IsNil); ok {
		if s := w.code(n).s; strings.Count(s, "==") == 1 {
			return condition(operand(strings.Replace(s, "==", "!=", 1)))
		}
	}
	return condition(operand("!" + c.in(operandPrec)))
}

func (w *body) switchTo(i int, t *ir.Switch) {
	w.stmt(t.At, "switch "+condition(w.hidden(t.X))+" {")
	for _, c := range t.Cases {
		w.out.same("case " + w.lit(c.Is).s + ":")
		w.goTo(i, c.To)
	}
	w.out.same("}")
	w.jump(i, t.Default)
}

// ret writes a return from the function.
func (w *body) ret(t *ir.Return) {
	if w.form == stepping {
		w.assignResults(t, "f.")
		w.out.same("f.pc = runner.Done", "return runner.Return")
		return
	}
	if w.form == unwinding {
		w.assignResults(t, "")
		w.out.same("return true")
		return
	}
	if w.steps == prepaid {
		w.stmt(t.At, "t.Budget += steps")
	}
	if w.fn.facts.Recursive && !w.free {
		w.stmt(t.At, fmt.Sprintf("t.Up(%d)", w.units()))
	}
	if len(t.Values) == 0 {
		w.out.same("return")
		return
	}
	w.stmt(t.At, "return "+w.args(nil, t.Values))
}

func (w *body) assignResults(t *ir.Return, prefix string) {
	if len(t.Values) == 0 {
		return
	}
	var left []string
	for i := range t.Values {
		left = append(left, prefix+w.results[i])
	}
	w.stmt(t.At, strings.Join(left, ", ")+" = "+w.args(nil, t.Values))
}
