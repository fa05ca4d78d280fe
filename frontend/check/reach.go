// This file finds the bodies that requests and the initialisation can reach. The algorithm is Rapid Type Analysis
// (Bacon and Sweeney, 1996): a call through an interface can reach the methods of all types that reached code converts
// to an interface. A body that is reached may have further conversions and calls, so both are followed until there is
// nothing new.
//
// Such a conversion is called a box.

package check

import (
	"go/ast"
	"go/token"
	"go/types"
	"iter"
	"slices"
	"strings"

	"golang.org/x/tools/go/types/typeutil"

	"github.com/stateful-entities/sfc/frontend/internal/generic"
	"github.com/stateful-entities/sfc/frontend/library"
	"github.com/stateful-entities/sfc/frontend/source"
	"github.com/stateful-entities/sfc/ir"
)

// A box is a place in reached code that converts a value to an interface. Calls through interfaces can then reach the
// value's methods. Two other things count as boxes because they have the same effect: values that clients send, and type
// arguments.
type box struct {
	toAny   bool       // the interface has no methods
	typ     types.Type // type of the value
	at      ast.Node
	in      *body
	library bool // as an argument of a library call, which does not keep it
	panics  bool // as an argument of panic
	client  bool // by a client, which can name the type in a request

	instance bool // no conversion, but a type argument, whose methods generic code can call
}

// A faceCall is a place that names a method of an interface, to call it or to use it as a value.
type faceCall struct {
	method *types.Func
	face   *types.Interface
	at     ast.Node
	in     *body
}

// reach finds what requests reach and then what the initialisation reaches. A body that both reach counts as run by a
// request.
func (c *Checker) reach() {
	var queue []*body
	root := func(fn *types.Func) {
		if b := c.bodies[fn]; b != nil && !b.seen {
			b.seen = true
			queue = append(queue, b)
		}
	}
	for _, r := range c.surface.Requests {
		root(r.Fn.Origin())
	}
	for _, fn := range c.Kept() {
		root(fn)
	}
	for _, m := range c.Migrations() {
		root(m.Obj)
	}
	c.clientTypes(root)
	c.follow(queue)
	for _, b := range append(slices.Clone(c.starts), c.waiting...) {
		b.init = true
	}
	c.follow(append(slices.DeleteFunc(slices.Clone(c.starts), func(b *body) bool { return b.seen }), c.waiting...))
	c.reachWriters()
	for _, b := range c.reached {
		b.late = !b.init
	}
	c.reachRetained()
	c.spreadRequests()
}

// reachRetained finds what only the retained declarations reach.
func (c *Checker) reachRetained() {
	known := len(c.reached)
	c.waiting = nil
	for _, b := range c.retainedBodies() {
		if !b.seen {
			b.init = b.fn == nil
			c.follow([]*body{b})
		}
		b.init = b.fn == nil
	}
	c.follow(c.waiting)
	for _, b := range c.reached[known:] {
		b.retained = true
	}
}

// retainedBodies returns the retained functions, the initialisers of the retained variables, and the methods that calls through interfaces can
// reach because the interface or the receiver's type is retained.
func (c *Checker) retainedBodies() (list []*body) {
	var receivers []types.Type
	calls := slices.Clone(c.interfaceCalls)
	for _, r := range c.Retained {
		if r.Outside {
			continue
		}
		switch o := r.Obj.(type) {
		case *types.Func:
			list = append(list, c.bodies[o.Origin()])
		case *types.Var:
			list = append(list, c.inits[o])
		case *types.TypeName:
			receivers = append(receivers, types.NewPointer(o.Type()))
			if face, ok := o.Type().Underlying().(*types.Interface); ok {
				for m := range face.Methods() {
					calls = append(calls, faceCall{method: m, face: face})
				}
			}
			c.libraryMethods(box{typ: o.Type()}, ir.AnyUse, map[typeUse]bool{}, func(to *body) { list = append(list, to) })
		}
	}
	for _, call := range calls {
		for _, t := range receivers {
			list = append(list, c.bodies[c.implementation(t, call)])
		}
		for _, x := range c.boxes {
			if call.in == nil {
				list = append(list, c.bodies[c.implementation(x.typ, call)])
			}
		}
	}
	return slices.DeleteFunc(list, func(b *body) bool { return b == nil })
}

// clientTypes records the types that clients can send where a parameter contains an interface. It calls root for the
// methods that the gateway calls when it reads and writes JSON.
func (c *Checker) clientTypes(root func(*types.Func)) {
	seen := map[typeUse]bool{}
	for _, x := range c.surface.ClientNamed {
		if in := c.bodies[x.By.Fn.Origin()]; in != nil {
			b := box{typ: x.Type, at: source.Place(x.At), in: in, client: true}
			c.boxes = append(c.boxes, b)
			c.libraryMethods(b, ir.AnyUse, seen, func(to *body) {
				if to != nil {
					root(to.fn)
				}
			})
		}
	}
	for _, x := range c.surface.Values {
		for _, sel := range c.surface.FormMethods(x) {
			root(sel.Obj().(*types.Func).Origin())
		}
	}
}

// follow visits everything that the bodies in the queue reach. The initialisers of variables wait in c.waiting until
// everything that requests reach is known.
func (c *Checker) follow(queue []*body) {
	for _, b := range queue {
		b.seen = true
	}
	seen := map[typeUse]bool{}
	for len(queue) > 0 {
		b := queue[0]
		queue = queue[1:]
		c.reached = append(c.reached, b)
		enter := func(to *body, at ast.Node, from *body) {
			switch {
			case to == nil || to.seen:
			case to.fn == nil:
				to.seen, to.init = true, true
				if from.init {
					queue = append(queue, to)
				} else {
					c.waiting = append(c.waiting, to)
				}
			default:
				to.seen, to.from, to.at, to.init = true, from, at, from.init
				queue = append(queue, to)
			}
		}
		boxes, calls := len(c.boxes), len(c.interfaceCalls)
		c.scan(b, func(to *body, at ast.Node) { enter(to, at, b) })
		for i, x := range c.boxes { // match new boxes with all calls, and old boxes with the new calls
			first := 0
			if i < boxes {
				first = calls
			}
			for _, call := range c.interfaceCalls[first:] {
				if to := c.bodies[c.implementation(x.typ, call)]; to != nil && !to.seen {
					to.boxed = new(x)
					enter(to, call.at, call.in)
				}
			}
			if i >= boxes {
				c.libraryMethods(x, ir.AnyUse, seen, func(to *body) { enter(to, x.at, x.in) })
			}
		}
	}
}

// spreadRequests clears the field init of bodies that were found through the initialisation, but that requests reach
// too.
func (c *Checker) spreadRequests() {
	var spread func(b *body)
	spread = func(b *body) {
		for to := range c.callees(b) {
			if to.init && to.fn != nil {
				to.init = false
				spread(to)
			}
		}
	}
	for _, b := range c.reached {
		if !b.init {
			spread(b)
		}
	}
}

// callees returns the bodies that b may call, directly or through an interface. elsewhere is set for a method of an entity that is
// called through an interface.
func (c *Checker) callees(b *body) iter.Seq2[*body, bool] {
	return func(yield func(to *body, elsewhere bool) bool) {
		for _, u := range b.calls {
			if to := c.bodies[u.fn]; to != nil && !yield(to, false) {
				return
			}
		}
		for _, call := range c.interfaceCalls {
			if call.in != b {
				continue
			}
			for _, x := range c.boxes {
				if to := c.bodies[c.implementation(x.typ, call)]; to != nil && !yield(to, c.RefTo(x.typ) != nil) {
					return
				}
			}
		}
	}
}

// boxedTypes implements [pending.Work.Boxed].
func (c *Checker) boxedTypes() (list []types.Type) {
	var seen typeutil.Map
	for _, x := range c.boxes {
		n, isNamed := types.Unalias(source.Deref(x.typ)).(*types.Named)
		if !isNamed || x.instance || x.library || types.IsInterface(n) || parametric(n) {
			continue
		}
		isDeclared := c.ours(n.Obj().Pkg()) && n.Obj().Parent() == n.Obj().Pkg().Scope()
		// In a generic function, the type arguments of n may be types that the function declares.
		isGeneric := x.in != nil && x.in.fn != nil && n.TypeArgs().Len() > 0 &&
			x.in.fn.Signature().TypeParams().Len()+x.in.fn.Signature().RecvTypeParams().Len() > 0
		if isDeclared && !isGeneric && seen.At(x.typ) == nil {
			seen.Set(x.typ, true)
			list = append(list, x.typ)
		}
	}
	return list
}

// implementation returns the method of type t that a call through an interface reaches, or nil if t does not implement
// the interface.
func (c *Checker) implementation(t types.Type, call faceCall) *types.Func {
	if _, basic := t.(*types.Basic); basic || types.IsInterface(t) {
		return nil
	}
	implements, known := c.implements[[2]types.Type{t, call.face}]
	if !known {
		implements = types.Implements(t, call.face)
		c.implements[[2]types.Type{t, call.face}] = implements
	}
	if !implements {
		return nil
	}
	o, _, _ := types.LookupFieldOrMethod(t, true, call.method.Pkg(), call.method.Name())
	m, _ := o.(*types.Func)
	if m == nil {
		return nil
	}
	return m.Origin()
}

// A typeUse is a type with what the library does with its values.
type typeUse struct {
	typ types.Type
	use ir.HostUse
}

// libraryMethods calls visit for the methods of the program that the library may call on the value that is converted to an
// interface at x, or on a value inside of it. use says what the library does with the value.
// It skips the types in seen, and adds the others.
func (c *Checker) libraryMethods(x box, use ir.HostUse, seen map[typeUse]bool, visit func(*body)) {
	source.FindPart(x.typ, func(t types.Type) (found, inside bool) {
		if seen[typeUse{t, use}] {
			return false, false
		}
		seen[typeUse{t, use}] = true
		n, ok := source.Deref(t).(*types.Named)
		if !ok || !c.ours(n.Obj().Pkg()) {
			return false, !ok || c.isPlainStruct(n.Obj())
		}
		if source.IsPtr(t) && t != n { // n is next
			return false, true
		}
		for m := range n.Origin().Methods() {
			ofSQL := m.Name() == "Scan" && m.Signature().Params().Len() == 1 // databases call it, and package fmt does not
			if ir.UsedByHost(m.Name())&use != 0 && !ofSQL && !generic.IsMethod(m) && c.EntityOf(n) == nil {
				visit(c.bodies[m.Origin()])
			}
		}
		return false, c.EntityOf(n) == nil
	})
}

// scan finds what one body reaches: the functions and variables that it names, its calls through interfaces, and its
// conversions to interfaces. It calls visit for each body that the code names.
func (c *Checker) scan(b *body, visit func(to *body, at ast.Node)) {
	info := b.info()
	ast.PreorderStack(b.node, nil, func(n ast.Node, above []ast.Node) bool {
		if c.Settings.Loggers[n] {
			return false
		}
		switch n := n.(type) {
		case *ast.Ident:
			if c.OutsideFunc(info, n) != nil {
				c.checkOutside(b, n, above)
				return true
			}
			switch o := info.Uses[n].(type) {
			case *types.Func:
				c.mention(b, o.Origin(), n, visit)
			case *types.Var:
				if init := c.inits[o]; init != nil && init != b {
					b.reads = append(b.reads, read{init, n})
					visit(init, n)
				}
			}
			c.instanceOf(b, n)
		case *ast.CallExpr:
			if b.callsEntity == nil && c.leaves(b, n) {
				b.callsEntity = n
			}
		}
		c.boxesOf(b, n, above)
		return true
	})
}

// instanceOf records the type arguments of the generic function or type that id names. If that function or type belongs to
// the program, its code can call methods of the type arguments. So each type argument becomes a box, too.
func (c *Checker) instanceOf(b *body, id *ast.Ident) {
	c.noteInstance(b.info(), id)
	inst, ok := b.info().Instances[id]
	if o := b.info().Uses[id]; !ok || o == nil || !c.ours(o.Pkg()) {
		return
	}
	targs := slices.Collect(inst.TypeArgs.Types())
	for _, t := range generic.HiddenTypes(b.info(), id) {
		targs = append(targs, source.TypeArgs(t)...)
	}
	for _, t := range targs {
		if _, open := t.(*types.TypeParam); !open && !types.IsInterface(t) {
			c.boxes = append(c.boxes, box{typ: t, at: id, in: b, instance: true})
		}
	}
}

// mention handles a node n at which the body b names the function fn, to call it or to use it as a
// value. If fn has a body in the program, mention records the use and calls visit with that body.
// If fn is a method of an interface, mention records it in c.interfaceCalls. If fn is a library
// function, mention only notes whether fn uses the time, the caller or random numbers.
func (c *Checker) mention(b *body, fn *types.Func, n ast.Node, visit func(*body, ast.Node)) {
	if to := c.bodies[fn]; to != nil {
		b.calls = append(b.calls, use{fn, n})
		visit(to, n)
		return
	}
	isCaller := fn.Name() == "Caller" && fn.FullName() == source.SfcPath+".Caller"
	if b.usesContext == nil && (isCaller || c.foreign(fn.Pkg()) && library.Lookup(library.NameOf(fn)).OfRequest()) {
		b.usesContext = n
	}
	recv := fn.Signature().Recv()
	if recv == nil {
		return
	}
	if face, ok := recv.Type().Underlying().(*types.Interface); ok {
		c.interfaceCalls = append(c.interfaceCalls, faceCall{fn, face, n, b})
	}
}

// leaves reports whether a call itself reaches another entity: it invokes a method on a reference, or calls sfc.Exists
// or sfc.Delete. The method Key does not count, since the reference contains the key.
func (c *Checker) leaves(b *body, call *ast.CallExpr) bool {
	fn, ok := typeutil.Callee(b.info(), call).(*types.Func)
	if !ok {
		return false
	}
	if fn.Pkg() != nil && fn.Pkg().Path() == source.SfcPath {
		return fn.Name() == "Exists" || fn.Name() == "Delete"
	}
	recv := fn.Signature().Recv()
	if recv == nil || fn.Name() == "Key" || c.EntityOf(recv.Type()) == nil {
		return false
	}
	sel, ok := ast.Unparen(call.Fun).(*ast.SelectorExpr)
	return !ok || !c.ownBase(b, sel)
}

// ownBase reports whether sel has the form x.name, where x is the receiver of the entity method b, or a draft in the constructor b. An
// entity that b has handed out counts if the rest of b is a method of it. ownBase returns false if name is promoted from an embedded
// reference, since it then belongs to another entity.
func (c *Checker) ownBase(b *body, sel *ast.SelectorExpr) bool {
	if s := b.info().Selections[sel]; s != nil && c.ThroughReference(s.Recv(), s.Index()) {
		return false
	}
	id, ok := ast.Unparen(sel.X).(*ast.Ident)
	if !ok {
		return false
	}
	o := b.info().ObjectOf(id)
	return o != nil && (o == b.self || c.isEntityValue(o.Type()) || c.drafts(b)[o] && (c.isDraft(b, id) || c.RestIsMethod(b.fn)))
}

// boxesOf records the conversions to interfaces that the node n makes, such as those of assigned values and arguments.
func (c *Checker) boxesOf(b *body, n ast.Node, above []ast.Node) {
	info := b.info()
	to := func(dst types.Type, x ast.Expr) { c.box(b, dst, x, false) }
	switch n := n.(type) {
	case *ast.AssignStmt:
		if len(n.Lhs) == len(n.Rhs) && n.Tok == token.ASSIGN {
			for i := range n.Lhs {
				to(info.TypeOf(n.Lhs[i]), n.Rhs[i])
			}
		}
	case *ast.ValueSpec:
		for _, v := range n.Values {
			if n.Type != nil {
				to(info.TypeOf(n.Type), v)
			}
		}
	case *ast.ReturnStmt:
		if res := resultsOf(b, above); res.Len() == len(n.Results) {
			for i, x := range n.Results {
				to(res.At(i).Type(), x)
			}
		}
	case *ast.CompositeLit:
		c.boxElements(b, n)
	case *ast.SendStmt:
		if ch, ok := info.TypeOf(n.Chan).Underlying().(*types.Chan); ok {
			to(ch.Elem(), n.Value)
		}
	case *ast.IndexExpr:
		if t := info.TypeOf(n.X); t != nil {
			if m, ok := t.Underlying().(*types.Map); ok {
				to(m.Key(), n.Index)
			}
		}
	case *ast.CallExpr:
		c.boxArguments(b, n)
	}
}

// resultsOf returns the results that a return statement in the body b sets. above holds the nodes around the statement. In
// a function literal, these are the results of the innermost literal. Elsewhere they are the results of b itself.
func resultsOf(b *body, above []ast.Node) *types.Tuple {
	for _, n := range slices.Backward(above) {
		if lit, ok := n.(*ast.FuncLit); ok {
			return b.info().TypeOf(lit).(*types.Signature).Results()
		}
	}
	return b.fn.Signature().Results()
}

func (c *Checker) boxElements(b *body, lit *ast.CompositeLit) {
	t := b.info().TypeOf(lit)
	if t == nil {
		return
	}
	for i, e := range lit.Elts {
		key, value := ast.Expr(nil), e
		if kv, ok := e.(*ast.KeyValueExpr); ok {
			key, value = kv.Key, kv.Value
		}
		switch u := source.Deref(t).Underlying().(type) {
		case *types.Struct:
			if key != nil {
				c.box(b, b.named(key).Type(), value, false)
			} else {
				c.box(b, u.Field(i).Type(), value, false)
			}
		case *types.Map:
			c.box(b, u.Key(), key, false)
			c.box(b, u.Elem(), value, false)
		case interface{ Elem() types.Type }: // slices and arrays
			c.box(b, u.Elem(), value, false)
		}
	}
}

func (c *Checker) boxArguments(b *body, call *ast.CallExpr) {
	info := b.info()
	fun := info.Types[call.Fun]
	if fun.IsType() {
		if len(call.Args) == 1 {
			c.box(b, fun.Type, call.Args[0], false)
		}
		return
	}
	if fun.IsBuiltin() {
		c.boxBuiltin(b, call)
		return
	}
	sig, ok := info.TypeOf(call.Fun).Underlying().(*types.Signature)
	if !ok {
		return
	}
	fn, _ := typeutil.Callee(info, call).(*types.Func)
	library := fn != nil && fn.Pkg() != nil && !c.ours(fn.Pkg()) && fn.Pkg().Path() != "context" // a context keeps its values
	for i, a := range call.Args {
		n := i
		if library && fn.Signature().Recv() != nil {
			n++
		}
		param := paramType(sig, i, call.Ellipsis.IsValid())
		c.box(b, param, a, library && !sorts(fn, param) && !c.keeps(b, fn, n, a))
	}
}

// sorts reports whether a library function gets a sort.Interface, the type param. If its methods reach another entity, the function
// is compiled from its source.
func sorts(fn *types.Func, param types.Type) bool {
	face, ok := param.Underlying().(*types.Interface)
	return ok && !face.Empty() && library.HasSource(library.NameOf(fn.Origin()))
}

func (c *Checker) boxBuiltin(b *body, call *ast.CallExpr) {
	id, ok := ast.Unparen(call.Fun).(*ast.Ident)
	if !ok || len(call.Args) == 0 {
		return
	}
	switch id.Name {
	case "append":
		if s, ok := b.info().TypeOf(call.Args[0]).Underlying().(*types.Slice); ok && !call.Ellipsis.IsValid() {
			for _, a := range call.Args[1:] {
				c.box(b, s.Elem(), a, false)
			}
		}
	case "panic":
		c.boxPanic(b, call.Args[0])
	}
}

// keeps reports whether a library function keeps its argument i or returns it. fmt.Errorf does so with errors only.
func (c *Checker) keeps(b *body, fn *types.Func, i int, a ast.Expr) bool {
	row := library.Lookup(library.NameOf(fn))
	params := fn.Signature().Params().Len()
	if fn.Signature().Recv() != nil {
		params++
	}
	effects, _ := ir.ParseEffects(row.Effects, params) // no error: the tests of package library parse all of them
	i = min(i, params-1)                               // the arguments of a variadic parameter are one list
	if !slices.ContainsFunc(effects, func(e ir.Effect) bool { return e.Arg == i && strings.IndexByte("kre", e.Kind) >= 0 }) {
		return false
	}
	errorType := types.Universe.Lookup("error").Type().Underlying().(*types.Interface)
	return row.Name != "fmt.Errorf" || types.Implements(b.info().TypeOf(a), errorType)
}

// boxPanic records the value x of a call panic(x), since recover may return it. If the type of x is an interface, boxPanic
// records that type; otherwise it records a box. If x is itself the result of recover, there is nothing to do, because the
// first panic with this value has been recorded.
func (c *Checker) boxPanic(b *body, x ast.Expr) {
	before := len(c.boxes)
	c.box(b, types.NewInterfaceType(nil, nil), x, false)
	for i := range c.boxes[before:] {
		c.boxes[before+i].panics = true
	}
	t := b.info().TypeOf(x)
	if t == nil || !types.IsInterface(t) {
		return
	}
	if n := c.narrowed(b)[b.named(x)]; n != nil && n.panics {
		return
	}
	c.panicInterfaces = append(c.panicInterfaces, t.Underlying().(*types.Interface))
}

// paramType returns the type of the parameter that receives argument i. If spread is set, the call has the form
// f(xs...).
func paramType(sig *types.Signature, i int, spread bool) types.Type {
	n := sig.Params().Len()
	if sig.Variadic() && i >= n-1 {
		t := sig.Params().At(n - 1).Type()
		if s, ok := t.Underlying().(*types.Slice); ok && !spread {
			return s.Elem()
		}
		return t
	}
	if i < n {
		return sig.Params().At(i).Type()
	}
	return nil
}

// box records the conversion of x to dst, if dst is an interface and x is not. library is set if x is an argument of a
// library function that does not keep x.
func (c *Checker) box(b *body, dst types.Type, x ast.Expr, library bool) {
	if dst == nil || x == nil || !types.IsInterface(dst) {
		return
	}
	if _, ok := dst.(*types.TypeParam); ok {
		return
	}
	t := b.info().TypeOf(x)
	if t == nil || t == types.Typ[types.UntypedNil] {
		return
	}
	if _, open := t.(*types.TypeParam); !open && types.IsInterface(t) {
		return
	}
	c.boxes = append(c.boxes, box{typ: t, at: x, in: b, library: library, toAny: isAny(dst)})
}
