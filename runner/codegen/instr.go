// This file writes instructions.

package codegen

import (
	"fmt"
	"go/token"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/stateful-entities/sfc/ir"
)

// instr writes the j-th instruction of a block.
func (w *body) instr(b *ir.Block, j int, in ir.Instr) {
	w.pay(ir.Line(in), w.ofStep(in))
	w.onlyItems = w.panicsOnlyAtItems(in)
	w.oneItem = w.panicsOnlyBehindItem(in)
	switch in := in.(type) {
	case *ir.Set:
		if a := w.extensions[in]; a != nil {
			w.extend(a)
		} else {
			w.set(in)
		}
	case *ir.NewCell:
		w.newCell(in)
	case *ir.Eval:
		w.stmt(in.At, "_ = "+w.typed(in.X).s)
	case *ir.Call:
		w.call(b, j, in)
	case *ir.CallInterface:
		w.callInterface(b, j, in)
	case *ir.CallFunc:
		w.callFunc(b, j, in)
	case *ir.CallExtern:
		w.callExtern(in)
	case *ir.Append:
		if j+1 == len(b.Do) || w.extensions[b.Do[j+1]] != in {
			w.appendTo(in)
		}
	case *ir.Copy:
		fn := "Copy"
		if w.underlying(w.typeOf(w.fn, in.Src)).Kind == ir.String {
			fn = "CopyText"
		}
		call := fmt.Sprintf("%s(t, %s, %s)", w.runner(fn), w.expr(in.Dst), w.typed(in.Src).s)
		if into := w.target(in.Into); into != "_" {
			call = into + " = " + call
		}
		w.stmt(in.At, call)
	case *ir.Clear:
		fn := "ClearList"
		if w.underlying(w.typeOf(w.fn, in.X)).Kind == ir.MapKind {
			fn = "ClearMap"
		}
		w.stmt(in.At, fmt.Sprintf("%s(t, %s)", w.runner(fn), w.expr(in.X)))
	case *ir.MapSet:
		w.mapSet(in)
	case *ir.MapGet:
		if all, beside, ok := w.pagedField(in.Map); ok {
			w.stmt(in.At, fmt.Sprintf("%s = %s(%s, %s, %s)", w.targets(in.Into), w.runner("MapFind"), all, beside, w.mapKey(in.Key)))
			return
		}
		w.stmt(in.At, fmt.Sprintf("%s = %s[%s]", w.targets(in.Into), w.code(in.Map).in(operandPrec), w.mapKey(in.Key)))
	case *ir.MapDel:
		w.mapDel(in)
	case *ir.Keys:
		w.keys(in)
	case *ir.Assert:
		w.assert(in)
	case *ir.New:
		w.newVar(in)
	case *ir.MakeList:
		w.makeList(in)
	case *ir.List:
		w.list(in)
	case *ir.ListOf:
		w.listOf(in)
	case *ir.MakeMap:
		w.stmt(in.At, "t.Charge(48)", w.target(in.Into)+" = make("+w.goType(w.out, in.Type)+")")
	case *ir.Closure:
		w.makeClosure(in)
	case *ir.Recover:
		lines := []string{w.target(in.Into) + " = " + w.home(in.Slot) + ".Recover()"}
		if !in.Keep {
			lines = append(lines, w.home(in.Slot)+" = nil")
		}
		w.stmt(in.At, lines...)
	case *ir.HandPanic:
		w.stmt(in.At, "t.HandPanic(&"+w.home(in.Slot)+")")
	case *ir.Start:
		w.start(in)
	case *ir.Print:
		w.print(in)
	default:
		w.fail(w.fn.f, w.line, "unknown instruction %T", in)
	}
}

// stmt writes lines of code that belong to the given line of the user's source.
func (w *body) stmt(at int, lines ...string) {
	if p := w.at(at); p.line > 0 {
		w.out.write(p, lines...)
	} else {
		w.out.lines(lines...)
	}
}

// start writes code that starts a process.
func (w *body) start(in *ir.Start) {
	to := w.funcs[ir.StartedAs(w.p, in.Func).Name]
	first, key, after := []string{"t"}, `""`, "0"
	if to.onDraft && to.suspends() {
		first = append(first, "nil")
	}
	if in.On != nil {
		key = w.refText(in.On)
	}
	if in.After != nil {
		after = w.expr(in.After)
	}
	w.stmt(in.At, fmt.Sprintf("t.Start(%s(%s), %s, %s)", to.maker(), w.args(first, in.Args), key, after))
}

// targets returns the left side of an assignment to the given variables, such as "a, _".
func (w *body) targets(into []string) string {
	var list []string
	for _, n := range into {
		list = append(list, w.target(n))
	}
	return strings.Join(list, ", ")
}

// assign returns "a, b = " for the results of a call, or "" if none of them is used.
func (w *body) assign(into []string) string {
	left := w.targets(into)
	if strings.Trim(left, "_, ") == "" {
		return ""
	}
	return left + " = "
}

func (w *body) set(in *ir.Set) {
	if w.setPaged(in) {
		return
	}
	if n, ok := in.Place.(*ir.Name); ok {
		switch to := w.target(n.Name); {
		case to == "_":
			w.stmt(in.At, "_ = "+w.typed(in.To).s)
		default:
			w.store(in.At, to, w.value(in.To))
		}
		return
	}
	w.store(in.At, w.code(in.Place).in(unaryPrec), w.value(in.To))
}

// store writes the assignment place = value. If both texts are the same variable, store writes _ = value instead, because go
// vet reports x = x.
func (w *body) store(at int, place, value string) {
	if place == value {
		w.stmt(at, "_ = "+value)
		return
	}
	w.stmt(at, place+" = "+value)
}

func (w *body) newCell(in *ir.NewCell) {
	l := w.fn.scope.Local(in.Local)
	if !w.read[in.Local] && !w.kept[in.Local] {
		w.stmt(in.At, "_ = "+w.typed(in.To).s)
		return
	}
	v := w.temp()
	w.stmt(in.At, "{", fmt.Sprintf("var %s %s = %s", v, w.goType(w.out, l.Type), w.value(in.To)),
		fmt.Sprintf("t.Charge(%d)", max(8, w.sizeOf(l.Type))), w.home(in.Local)+" = &"+v, "}")
}

// args returns the text of an argument list. It begins with the texts in the parameter first. The expressions in the
// parameter args follow.
func (w *body) args(first []string, args []ir.Expr) string {
	for _, a := range args {
		first = append(first, w.value(a))
	}
	return strings.Join(first, ", ")
}

func (w *body) call(b *ir.Block, j int, in *ir.Call) {
	to := w.funcs[in.Func]
	if to.suspends() {
		first := []string{"t"}
		if to.onDraft {
			first = append(first, "nil")
			switch {
			case in.On != nil:
				first[1] = w.expr(in.On)
			case w.fn.onDraft:
				first[1] = "f.draft"
			}
		}
		w.suspend(in.At, w.splitAt(b, j), callFrame(to, in.Atomic, w.args(first, in.Args)))
		w.resume(in.At, w.splitAt(b, j), in.Into, to)
		return
	}
	first := []string{"t"}
	switch {
	case in.On != nil:
		first = append(first, w.expr(in.On))
	case to.f.Self != "":
		first = append(first, w.self())
	}
	w.stmt(in.At, w.assign(in.Into)+fmt.Sprintf("%s(%s)", to.id, w.args(first, in.Args)))
}

// suspend writes code that ends Step with the result of op, and makes the next Step continue at the given split point.
func (w *body) suspend(at, split int, op string) {
	w.stmt(at, fmt.Sprintf("f.pc = %d", split), "return "+op)
}

// resume writes the code that continues after a call to a function with the results of callee. This code takes the results from
// the frame that has returned.
func (w *body) resume(at, split int, into []string, callee *fun) {
	w.out.same(fmt.Sprintf("%s:", w.contLabel(split)))
	for i, name := range into {
		if left := w.target(name); left != "_" {
			w.stmt(at, fmt.Sprintf("%s = *t.Result(%d).(*%s)", left, i, w.goType(w.out, callee.f.Results[i].Type)))
		}
	}
	w.stmt(at, "t.Free(t.Ret)")
}

// contLabel returns the label of the code that continues after the split point with the number split.
func (w *body) contLabel(split int) string {
	key := fmt.Sprintf("\x00cont%d", split)
	if w.labels[key] == "" {
		w.labels[key] = w.marks.pick(fmt.Sprintf("c%d", split))
	}
	return w.labels[key]
}

// hoist returns the texts of args. It first assigns those that are not simple to temporary variables, so that they
// are evaluated once and before the call.
func (w *body) hoist(at int, args []ir.Expr) []string {
	var list []string
	for _, a := range args {
		if w.simple(a) {
			list = append(list, w.expr(a))
			continue
		}
		v := w.temp()
		w.stmt(at, v+" := "+w.typed(a).s)
		list = append(list, v)
	}
	return list
}

func (w *body) callInterface(b *ir.Block, j int, in *ir.CallInterface) {
	iface := w.typeOf(w.fn, in.Recv)
	u := w.underlying(iface)
	hoisted := w.hoistsAny(append([]ir.Expr{in.Recv}, in.Args...))
	if hoisted {
		w.stmt(in.At, "{")
	}
	subject := w.hoist(in.At, []ir.Expr{in.Recv})[0]
	if w.simple(in.Recv) {
		subject = w.code(in.Recv).in(operandPrec) // a cell is written as *x
	}
	args := w.hoist(in.At, in.Args)
	d := dispatch{args: slices.Clone(args), inBlock: hoisted}
	d.cases = func(bound string, args []string) (cases []oneCase) {
		for _, t := range w.implementers(iface, in.Method) {
			if c := w.faceCase(t, in, bound, args); !in.Local || c.op == "" {
				cases = append(cases, c)
			}
		}
		return cases
	}
	name := methodName(in.Method)
	spread := ""
	m := ir.SigOf(w.p, iface, in.Method)
	if m != nil && m.Variadic {
		spread = "..."
	}
	receiver := subject
	if in.Method == "Read" && m != nil && isRead(m) {
		receiver = "t.Entropy(" + subject + ")"
	}
	call := func(args []string) string {
		return w.assign(in.Into) + fmt.Sprintf("%s.%s(%s%s)", receiver, name, strings.Join(args, ", "), spread)
	}
	fallback := []string{call(args)}
	if u.Kind == ir.Error || u.Kind == ir.Host || w.mayBeHost(iface) {
		charged := strings.Join(append([]string{"t", subject, strconv.Quote(name)}, args...), ", ")
		if d := w.p.Type(iface.Name); d != nil && hostInterface(d) {
			for i, a := range in.Args {
				args[i] = w.toHost(w.typeOf(w.fn, a), args[i])
			}
		}
		if bytes := ir.ListType(ir.Basic(ir.U8)); m != nil && len(m.Params) > 0 && len(m.Results) > 0 && m.Params[0].Equal(bytes) && m.Results[0].Equal(bytes) {
			args[0] = w.writable(bytes, args[0]) // all methods of the library that append have this form, such as Sum and AppendText
		}
		if name == "ReadFrom" && len(in.Args) == 1 && w.typeOf(w.fn, in.Args[0]).String() == "io.Reader" {
			args[0] = fmt.Sprintf("%s(t, %s)", w.runner("Metered"), args[0])
		}
		fallback = []string{fmt.Sprintf("%s(%s)", w.runner("ChargeMethod"), charged), call(args), "t.Guard()"}
	}
	if u.Kind == ir.Host {
		subject = "any(" + subject + ")"
	}
	d.subject, d.signature, d.fallback = subject, m, fallback
	w.dispatch(b, j, in.At, d, in.Into)
}

// isRead reports whether sig is the signature of the method of io.Reader.
func isRead(sig *ir.Type) bool {
	return !sig.Variadic && fmt.Sprint(sig.Params, sig.Results) == "[list u8] [int error]"
}

// mayBeHost reports whether a value of the standard library may implement an interface. It cannot if the interface
// has an unexported method.
func (w *body) mayBeHost(iface *ir.Type) bool {
	sigs, _ := ir.Sigs(w.p, iface)
	return !slices.ContainsFunc(sigs, func(s *ir.Sig) bool { return !token.IsExported(s.Name) })
}

// hoistsAny reports whether hoist would use a temporary variable for one of the expressions.
func (w *body) hoistsAny(list []ir.Expr) bool {
	return slices.ContainsFunc(list, func(e ir.Expr) bool { return !w.simple(e) })
}

// callFrame returns the operation that calls a function which suspends.
func callFrame(to *fun, atomic bool, args string) string {
	if atomic {
		return fmt.Sprintf("t.CallAtomic(%s(%s))", to.maker(), args)
	}
	return fmt.Sprintf("t.Call(%s(%s))", to.maker(), args)
}

// faceCase returns the case of an interface call that handles receivers of type t.
func (w *body) faceCase(t *ir.Type, in *ir.CallInterface, bound string, args []string) oneCase {
	name := in.Method
	m, _ := ir.MethodOf(w.p, t, name)
	to := w.funcs[in.Callee(w.p, m).Name]
	c := oneCase{typ: w.goType(w.out, t), callee: to}
	if t.Kind == ir.RefKind {
		first := []string{"t"}
		if to.onDraft && to.suspends() {
			first = append(first, "nil")
		}
		c.op = fmt.Sprintf("t.Invoke(%s(%s), &%s, string(%s))", to.maker(), strings.Join(append(first, args...), ", "), w.descID(t.Name), bound)
		return c
	}
	recv := bound
	if pointer := to.f.Params[0].Type.Kind == ir.PtrKind; pointer && t.Kind != ir.PtrKind { // an old method
		recv = "&" + bound
	} else if !pointer && t.Kind == ir.PtrKind {
		recv = "*" + bound
		if text := w.nilReceiver(w.p.Type(t.Elem.Name), name); text != "" {
			recv = fmt.Sprintf("*%s(%s, %q)", w.runner("NotNil"), bound, text)
		}
	}
	all := strings.Join(append([]string{"t", recv}, args...), ", ")
	if to.suspends() {
		c.op = callFrame(to, in.Atomic, all)
	} else {
		c.call = fmt.Sprintf("%s(%s)", to.id, all)
	}
	return c
}

// callFunc writes a call to a func value. If the value may be a function that suspends, callFunc writes a type switch with
// a case for each such function. All other functions are called through the method Call.
func (w *body) callFunc(b *ir.Block, j int, in *ir.CallFunc) {
	t := w.typeOf(w.fn, in.Fn)
	fn := w.code(in.Fn)
	if is, named := w.isFunc(t); is && named {
		fn = operand(fn.in(operandPrec) + ".F")
	}
	if !w.facts.Suspending(w.fn.scope, in) {
		w.stmt(in.At, w.assign(in.Into)+fmt.Sprintf("%s.Call(%s)", fn.in(operandPrec), w.args([]string{"t"}, in.Args)))
		return
	}
	w.stmt(in.At, "{")
	subject := w.temp()
	w.stmt(in.At, subject+" := "+fn.s)
	args := w.hoist(in.At, in.Args)
	call := fmt.Sprintf("%s.Call(%s)", subject, strings.Join(append([]string{"t"}, args...), ", "))
	cases := func(bound string, args []string) []oneCase { return w.funcCases(in, bound, args) }
	w.dispatch(b, j, in.At, dispatch{subject, args, w.underlying(t), cases, []string{w.assign(in.Into) + call}, true}, in.Into)
}

// funcCases returns a case for each function that in may call, and that suspends.
func (w *body) funcCases(in *ir.CallFunc, bound string, args []string) (cases []oneCase) {
	for _, f := range w.facts.Callees(w.fn.scope, in) {
		to := w.funcs[f.Name]
		if !to.suspends() {
			continue
		}
		if to.closure {
			first := []string{"t", bound}
			cases = append(cases, oneCase{typ: "*" + to.clo(), callee: to, op: callFrame(to, in.Atomic, strings.Join(append(first, args...), ", "))})
		}
		if to.value {
			cases = append(cases, oneCase{typ: "fv_" + to.id, callee: to, op: callFrame(to, in.Atomic, strings.Join(append([]string{"t"}, args...), ", "))})
		}
	}
	return cases
}

func (w *body) appendTo(in *ir.Append) {
	into := w.target(in.Into)
	list := w.code(in.List)
	switch {
	case in.Spread != nil:
		if w.simple(in.Spread) {
			s := w.typed(in.Spread)
			w.stmt(in.At, fmt.Sprintf("%s = append(%s(t, %s, len(%s)), %s...)", into, w.runner("Room"), list.s, s.s, s.s))
			return
		}
		l, v := w.temp(), w.temp()
		w.stmt(in.At, "{", l+" := "+w.typed(in.List).s, v+" := "+w.typed(in.Spread).s,
			fmt.Sprintf("%s = append(%s(t, %s, len(%s)), %s...)", into, w.runner("Room"), l, v, v), "}")
	case len(in.Elems) == 0:
		w.store(in.At, into, list.s)
	default:
		w.stmt(in.At, fmt.Sprintf("%s = append(%s)", into, w.args([]string{fmt.Sprintf("%s(t, %s, %d)", w.runner("Room"), list.s, len(in.Elems))}, in.Elems)))
	}
}

// mapSet writes code for m[k] = v. The code charges for the memory of a new entry.
func (w *body) mapSet(in *ir.MapSet) {
	t := w.underlying(w.typeOf(w.fn, in.Map))
	size := min(16+w.sizeOf(t.Key)+w.sizeOf(t.Elem), 1<<20)
	key, value := w.mapKey(in.Key), w.value(in.To)
	assign, added := fmt.Sprintf("[%s] = %s", key, value), in.To
	if op, ok := in.To.(*ir.Binary); ok && reflect.DeepEqual(op.X, &ir.Index{X: in.Map, I: in.Key}) {
		if added = op.Y; (op.Op == "add" || op.Op == "sub") && isInteger(t.Elem.Kind) {
			assign = fmt.Sprintf("[%s] %s= %s", key, map[string]string{"add": "+", "sub": "-"}[op.Op], w.value(op.Y)) // one lookup
		}
	}
	m, n := w.code(in.Map).in(operandPrec), w.temp()
	lines := []string{"{"}
	// Go evaluates the value first, and the method Put the key. This makes a difference if both panic.
	if all, beside, paged := w.pagedField(in.Map); paged && !(w.canPanic(in.Key) && w.canPanic(added)) {
		m = all
		lines = []string{"if " + beside + " != nil {", fmt.Sprintf("%s.Put(t, %s, %s, %d)", beside, key, value, size), "} else {"}
	} else if !w.simple(in.Map) || paged {
		m = w.temp()
		lines = append(lines, m+" := "+w.expr(in.Map))
	}
	w.stmt(in.At, append(lines, fmt.Sprintf("%s := len(%s)", n, m), m+assign, fmt.Sprintf("if len(%s) > %s {", m, n), fmt.Sprintf("t.Charge(%d)", size), "}", "}")...)
}

// isInteger reports whether k is the kind of an integer type. In m[k] += x * y with floats, some machines would not round the product.
func isInteger(k ir.Kind) bool { return k >= ir.Int && k <= ir.U64 }

// mapDel writes delete(m, k), with a call to runner.NoteDeletion before it.
func (w *body) mapDel(in *ir.MapDel) {
	if all, beside, ok := w.pagedField(in.Map); ok {
		w.stmt(in.At, "if "+beside+" != nil {", beside+".Delete("+w.mapKey(in.Key)+")", "} else {",
			fmt.Sprintf("%s(t, %s)", w.runner("NoteDeletion"), all), fmt.Sprintf("delete(%s, %s)", all, w.mapKey(in.Key)), "}")
		return
	}
	m := w.expr(in.Map)
	if !w.simple(in.Map) {
		m = w.temp()
		w.stmt(in.At, "{", m+" := "+w.expr(in.Map))
	}
	w.stmt(in.At, fmt.Sprintf("%s(t, %s)", w.runner("NoteDeletion"), m), fmt.Sprintf("delete(%s, %s)", m, w.mapKey(in.Key)))
	if !w.simple(in.Map) {
		w.stmt(in.At, "}")
	}
}

// keys writes code that copies a map's keys, or its keys and values, to slices in a fixed order.
func (w *body) keys(in *ir.Keys) {
	t := w.underlying(w.typeOf(w.fn, in.Map))
	m := w.expr(in.Map)
	w.use(w.out, runnerPath)
	fn, size := "KeysOf", w.sizeOf(t.Key)
	switch u := w.underlying(t.Key); {
	case len(in.Into) == 2:
		fn, size = "Entries", size+w.sizeOf(t.Elem)
	case u.Kind == ir.String, u.Kind == ir.RefKind, u.Kind == ir.Duration, u.Kind >= ir.Int && u.Kind <= ir.F64:
		fn = "SortedKeys"
	}
	w.stmt(in.At, fmt.Sprintf("t.Charge(int64(len(%s)) * %d)", m, max(1, size)), fmt.Sprintf("%s = runner.%s(t, %s)", w.targets(in.Into), fn, m))
}

func (w *body) assert(in *ir.Assert) {
	x := w.code(in.X).in(operandPrec)
	if in.Type.Kind == ir.FuncKind {
		ft := w.fnType(in.Type)
		ft.needBox = true
		v := w.temp()
		if len(in.Into) == 1 {
			w.stmt(in.At, fmt.Sprintf("%s = %s.(%s).F", w.target(in.Into[0]), x, ft.boxed))
			return
		}
		ok := w.temp()
		w.stmt(in.At, "{", fmt.Sprintf("%s, %s := %s.(%s)", v, ok, x, ft.boxed), fmt.Sprintf("%s = %s.F, %s", w.targets(in.Into), v, ok), "}")
		return
	}
	w.stmt(in.At, fmt.Sprintf("%s = %s.(%s)", w.targets(in.Into), x, w.goType(w.out, in.Type)))
}

func (w *body) newVar(in *ir.New) {
	charge := fmt.Sprintf("t.Charge(%d)", max(8, w.sizeOf(in.Type)))
	into := w.target(in.Into)
	if in.To == nil {
		w.stmt(in.At, charge, fmt.Sprintf("%s = new(%s)", into, w.goType(w.out, in.Type)))
		return
	}
	if _, ok := in.To.(*ir.StructLit); ok && into != "_" {
		w.stmt(in.At, charge, into+" = &"+w.expr(in.To))
		return
	}
	v := w.temp()
	w.stmt(in.At, charge, "{", fmt.Sprintf("var %s %s = %s", v, w.goType(w.out, in.Type), w.value(in.To)), into+" = &"+v, "}")
}

func (w *body) makeList(in *ir.MakeList) {
	asInt := func(e ir.Expr) string {
		if w.typeOf(w.fn, e).Kind == ir.Int {
			return w.expr(e)
		}
		return "int(" + w.hidden(e).s + ")"
	}
	n := asInt(in.Len)
	c := n
	if in.Cap != nil {
		c = asInt(in.Cap)
	}
	w.stmt(in.At, fmt.Sprintf("%s = %s[%s](t, %s, %s)", w.target(in.Into), w.runner("MakeList"), w.goType(w.out, in.Type), n, c))
}

func (w *body) list(in *ir.List) {
	size := saturate(len(in.Elems), w.sizeOf(w.underlying(in.Type).Elem))
	t := w.goType(w.out, in.Type)
	if size > 0 {
		w.stmt(in.At, fmt.Sprintf("t.Charge(%d)", size))
	}
	w.stmt(in.At, fmt.Sprintf("%s = %s{%s}", w.target(in.Into), t, w.args(nil, in.Elems)))
}

func (w *body) listOf(in *ir.ListOf) {
	factor := w.sizeOf(w.underlying(in.Type).Elem)
	x := w.typed(in.X).s
	if !w.simple(in.X) {
		v := w.temp()
		w.stmt(in.At, "{", v+" := "+x)
		x = v
	}
	w.stmt(in.At, fmt.Sprintf("t.Charge(int64(len(%s)) * %d)", x, factor), w.target(in.Into)+" = "+w.conversion(in.Type, x))
	if !w.simple(in.X) {
		w.stmt(in.At, "}")
	}
}

func (w *body) makeClosure(in *ir.Closure) {
	to := w.funcs[in.Func]
	var parts []string
	names := w.captureNames(to)
	for i, c := range in.Cells {
		parts = append(parts, names[i]+": "+w.home(c))
	}
	w.stmt(in.At, fmt.Sprintf("t.Charge(%d)", 16+8*len(in.Cells)), fmt.Sprintf("%s = &%s{%s}", w.target(in.Into), to.clo(), strings.Join(parts, ", ")))
}

// captureNames returns the names of the fields in a closure's struct. They are the same each time, because newBody
// chooses the names of variables deterministically.
func (g *gen) captureNames(to *fun) []string {
	w := g.newBody(to, g.fileOf(to.f))
	var list []string
	for _, c := range to.f.Captures {
		list = append(list, w.names[c.Name])
	}
	return list
}

// print writes code that prints to the target's log.
func (w *body) print(in *ir.Print) {
	fmtID := w.use(w.out, "fmt")
	var args, verbs []string
	for _, a := range in.Args {
		args = append(args, w.typed(a).s)
		verbs = append(verbs, "%v")
	}
	form := strings.Join(verbs, "")
	if in.Line {
		form = strings.Join(verbs, " ") + "\\n"
	}
	w.stmt(in.At, fmt.Sprintf("%s.Fprintf(t.Debug(), %s)", fmtID, strings.Join(append([]string{`"` + form + `"`}, args...), ", ")), "t.Guard()")
}
