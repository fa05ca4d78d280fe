// This file checks calls of functions that run outside of the program.

package check

import (
	"go/ast"
	"go/types"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/tools/go/types/typeutil"

	"github.com/stateful-entities/sfc/frontend/internal/outside"
	"github.com/stateful-entities/sfc/frontend/library"
	"github.com/stateful-entities/sfc/frontend/source"
	"github.com/stateful-entities/sfc/ir"
)

// checkOutside checks a use of a function that runs outside of the program. id names it in the body b, and above holds the nodes
// around it.
func (c *Checker) checkOutside(b *body, id *ast.Ident, above []ast.Node) {
	use := ast.Node(id)
	up := parent(above)
	if sel, ok := up.(*ast.SelectorExpr); ok {
		use, up = sel, parent(around(sel, above))
	}
	if _, generic := b.info().Instances[id]; generic {
		switch x := up.(type) {
		case *ast.IndexExpr, *ast.IndexListExpr:
			use, up = x, parent(around(x, above))
		}
	}
	o := b.info().Uses[id]
	if c.Policy(o) != nil && !slices.Contains(c.marked, o) {
		c.marked = append(c.marked, o)
	}
	call, ok := up.(*ast.CallExpr)
	if ok && source.Started(b.info(), call) == use { // a timer makes the call, which has neither arguments nor results
		return
	}
	if !ok || ast.Unparen(call.Fun) != use {
		c.checkOutsideValue(b, o, use.(ast.Expr))
		return
	}
	c.checkPassedErrors(b, call)
	if !c.IsPure(o) {
		c.checkNetworkErrors(b, c.OutsideFunc(b.info(), call.Fun))
	}
	if len(c.WrittenArgs(b.info(), call)) > 0 {
		c.Partial = append(c.Partial, call.Pos())
	}
	x := outsideCall{callee: o, in: b, at: call, up: parent(around(call, above))}
	c.checkLeaks(x, c.Clients[o])
	x.boxed = c.checkBoxedArguments(x, call, around(call, above))
	c.addOutsideCall(x)
}

// checkLeaks warns if a result of x may contain a setting. m is the method that x calls, or nil.
func (c *Checker) checkLeaks(x outsideCall, m *outside.Method) {
	if m != nil && m.Compound != nil && m.Compound.Leaks && !c.Accepts(x.at) {
		const why = "its result may contain the setting that it gets, and is stored with the process"
		c.refuse("SF1603", x.in, x.at, "calls "+x.name(), why).
			WithHelp("if the setting is secret, " + wayOut).
			WithHelp("or accept the copy: put `//sfc:copy` on this line").Warning = true
	}
}

// checkOutsideValue checks the use of the outside function o as a value, in the expression use.
func (c *Checker) checkOutsideValue(b *body, o types.Object, use ast.Expr) {
	if c.Policy(o) == nil {
		c.refuse("SF1603", b, use, "uses "+types.ExprString(use)+" as a value", "it runs outside of the program, and only a call can go there").
			WithHelp("write a function literal that calls it")
		return
	}
	c.addOutsideCall(outsideCall{callee: o, in: b, at: use})
}

// addOutsideCall records x, and the values that it may return in interfaces.
func (c *Checker) addOutsideCall(x outsideCall) {
	if accepted := c.checkSignature(x); !accepted {
		return
	}
	if c.IsPure(x.callee) {
		c.checkPlaceholders(x)
	}
	boxed, bad := c.OutsideTypes(x.callee, c.Stored(x.callee, x.signature()))
	if bad != nil {
		c.refuseInside(x, x.at, bad, nil)
	}
	x.returned = boxed
	c.outsideCalls = append(c.outsideCalls, x)
	for _, t := range boxed {
		if known := c.returnedTypes.Set(t, true); known == nil {
			c.boxes = append(c.boxes, box{typ: t, at: x.at, in: x.in})
		}
	}
}

// refuseInside reports that a value of type bad, at the node n of an outside call, cannot be copied. field, if not nil, holds it.
func (c *Checker) refuseInside(x outsideCall, n ast.Node, bad types.Type, field *types.Var) {
	what := "a value of type " + types.TypeString(bad, types.RelativeTo(c.Main.Types))
	if field != nil {
		what += " in the field " + field.Name()
	}
	if c.IsPure(x.callee) {
		d := c.refuse("SF1310", x.in, n, "calls "+x.name(), what+" is no data, so a pure function cannot take or return it").
			WithHelp("make and use it within the function, or keep it in a package variable")
		if types.IsInterface(bad) {
			d.WithHelp("if the interface holds data, use the concrete type or `any` in its place")
		}
		return
	}
	d := c.refuse("SF1603", x.in, n, "calls "+x.name(), what+" cannot leave the program")
	if c.EntityOf(bad) != nil {
		d.WithHelp("pass the key in place of the entity")
	} else {
		d.WithHelp(wayOut)
	}
}

// staysInside returns the type of a part of t that cannot be copied to a function outside: a function, a channel, an entity, an
// interface with methods, or a type of the library that cannot be stored, such as http.Client. It returns nil if there is none.
func (c *Checker) staysInside(t types.Type) types.Type { return c.cannotCross(t, false) }

// Copies reports whether values of type t can be copied from the program l to an outside function.
func Copies(l *source.Program, t types.Type) bool {
	return (&Checker{Program: l}).staysInside(t) == nil
}

// cannotCross is like staysInside. If result is set, it accepts an http.Response, of which the program gets the first fields.
func (c *Checker) cannotCross(t types.Type, result bool) types.Type {
	return source.FindPart(t, c.noData(result))
}

// noData returns the argument of source.FindPart for cannotCross.
func (c *Checker) noData(result bool) func(types.Type) (found, inside bool) {
	return func(t types.Type) (found, inside bool) {
		if result && outside.IsResponse(t) {
			return false, false
		}
		if source.IsCode(t) || c.RefTo(t) != nil || types.IsInterface(t) {
			_, open := t.(*types.TypeParam) // package lower checks each instance
			return !isError(t) && !isAny(t) && !open, false
		}
		if n, ok := t.(*types.Named); ok && n.Obj().Pkg() != nil && !c.ours(n.Obj().Pkg()) && !c.isPlainStruct(n.Obj()) {
			return !library.CanStore(n.Obj().Pkg().Path() + "." + n.Obj().Name()), false
		}
		return false, true
	}
}

// WrittenArgs returns the arguments of an outside call through which its source evidently writes, unless the call has //sfc:copy. They only serve to
// report early what would stop the process.
func (c *Checker) WrittenArgs(info *types.Info, call *ast.CallExpr) []ast.Expr {
	if c.Accepts(call) {
		return nil
	}
	written := *call
	if m := c.Clients[c.OutsideFunc(info, call.Fun)]; m != nil && m.Calls[call].Fun != nil {
		written = m.Calls[call]
	}
	return slices.DeleteFunc(c.writtenArgs(info, &written), func(x ast.Expr) bool { return !slices.Contains(call.Args, x) })
}

// filledParams returns the indices of the parameters through which the function o writes to memory that its caller may share. The receiver
// of a method is the first. o may be a variable that holds a function. filledParams finds writes such as r.ID = id, also in functions that o
// calls and through local variables, but not all that are possible.
func (c *Checker) filledParams(o types.Object) map[int]bool {
	if known, ok := c.filled[o]; ok {
		return known
	}
	filled := map[int]bool{}
	c.filled[o] = filled // also for calls of o in its own body
	code, names, info := c.codeOf(o)
	if code == nil {
		return nil
	}
	param := map[*types.Var]int{} // by the parameters, and by the variables that are set to one or to a part of it
	for i, name := range names {
		if v, ok := info.Defs[name].(*types.Var); ok {
			param[v] = i
		}
	}
	set := func(place, value ast.Expr) {
		if id, ok := place.(*ast.Ident); ok {
			if v, ok := info.ObjectOf(id).(*types.Var); ok {
				if i, ok := param[rootOf(info, value)]; ok {
					param[v] = i
				}
			}
		}
	}
	fills := func(place ast.Expr) {
		if i, ok := param[rootOf(info, place)]; ok {
			filled[i] = true
		}
	}
	ast.Inspect(code, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.RangeStmt:
			set(n.Value, n.X)
		case *ast.AssignStmt:
			source.EachAssigned(n, set)
			if assert, ok := n.Rhs[0].(*ast.TypeAssertExpr); ok {
				set(n.Lhs[0], assert)
			}
		case *ast.TypeSwitchStmt:
			if assign, ok := n.Assign.(*ast.AssignStmt); ok {
				for _, clause := range n.Body.List {
					if i, ok := param[rootOf(info, assign.Rhs[0])]; ok {
						param[info.Implicits[clause].(*types.Var)] = i
					}
				}
			}
		case *ast.CallExpr:
			for _, x := range c.writtenArgs(info, n) {
				fills(x)
			}
		}
		return true
	})
	source.EachWrite(code, func(place ast.Expr, _ ast.Node) {
		if isShared(info, place) {
			fills(place)
		}
	})
	return filled
}

// rootOf is like source.RootVar, but also looks through type assertions.
func rootOf(info *types.Info, place ast.Expr) *types.Var {
	if v := source.RootVar(info, place); v != nil || place == nil {
		return v
	}
	switch x := ast.Unparen(place).(type) {
	case *ast.TypeAssertExpr:
		return rootOf(info, x.X)
	case *ast.SelectorExpr:
		return rootOf(info, x.X)
	case *ast.IndexExpr:
		return rootOf(info, x.X)
	case *ast.StarExpr:
		return rootOf(info, x.X)
	}
	return nil
}

// codeOf returns the body of the function o, or of the function that the variable o is declared with, and the names of its parameters. The
// body is nil if o has none in the module. A receiver without a name is nil.
func (c *Checker) codeOf(o types.Object) (body ast.Node, params []*ast.Ident, info *types.Info) {
	pkg := c.Package[o.Pkg()]
	if pkg == nil {
		return nil, nil, nil
	}
	names := func(lists ...*ast.FieldList) {
		for _, l := range lists {
			for _, f := range l.List {
				params = append(params, f.Names...)
			}
		}
	}
	fn, _ := o.(*types.Func)
	for _, i := range pkg.TypesInfo.InitOrder {
		if i.Lhs[0] == o {
			if literal, ok := ast.Unparen(i.Rhs).(*ast.FuncLit); ok {
				names(literal.Type.Params)
				return literal.Body, params, pkg.TypesInfo
			}
			fn, _ = typeutil.Callee(pkg.TypesInfo, &ast.CallExpr{Fun: i.Rhs}).(*types.Func)
		}
	}
	f := c.Funcs[fn]
	if f == nil || f.Decl.Body == nil {
		return nil, nil, nil
	}
	if f.Decl.Recv != nil {
		if names(f.Decl.Recv); params == nil {
			params = []*ast.Ident{nil}
		}
	}
	names(f.Decl.Type.Params)
	return f.Decl.Body, params, f.Pkg.TypesInfo
}

// isShared reports whether a place that begins with a variable is in memory that others may share with it: r.ID for a pointer r, and
// xs[0] for a slice xs.
func isShared(info *types.Info, place ast.Expr) bool {
	var x ast.Expr
	switch p := ast.Unparen(place).(type) {
	case *ast.StarExpr:
		return true
	case *ast.SelectorExpr:
		x = p.X
	case *ast.IndexExpr:
		x = p.X
	default:
		return false
	}
	return isReference(info, x) || isShared(info, x)
}

func isReference(info *types.Info, x ast.Expr) bool {
	switch info.TypeOf(x).Underlying().(type) {
	case *types.Pointer, *types.Slice, *types.Map:
		return true
	}
	return false
}

// writtenArgs returns the arguments of a call, the receiver among them, whose memory the called function writes to.
func (c *Checker) writtenArgs(info *types.Info, call *ast.CallExpr) (written []ast.Expr) {
	fn, ok := typeutil.Callee(info, call).(*types.Func)
	if !ok {
		if b, ok := typeutil.Callee(info, call).(*types.Builtin); ok && slices.Contains([]string{"clear", "copy", "delete"}, b.Name()) {
			return call.Args[:1]
		}
		return nil
	}
	args := call.Args
	if x, ok := ast.Unparen(call.Fun).(*ast.SelectorExpr); ok && fn.Signature().Recv() != nil {
		args = slices.Insert(slices.Clone(args), 0, x.X)
	}
	writes := c.filledParams(fn)
	if row := library.Lookup(library.NameOf(fn)); row.Allowed {
		writes = map[int]bool{}
		effects, _ := ir.ParseEffects(row.Effects, len(args))
		for _, e := range effects {
			writes[e.Arg] = writes[e.Arg] || strings.ContainsRune("wWbp", rune(e.Kind))
		}
	}
	input := decodedInput(fn)
	for i, x := range args {
		// A library function with a name such as Read is assumed to fill its arguments.
		reads := !c.trustsLibraries && !c.ours(fn.Pkg()) && readers.MatchString(fn.Name())
		if c.trustsDecoders && input > 0 && (i == 0 || i == input) {
			reads = false
		}
		if (writes[i] || reads) && (isReference(info, x) || isAny(info.TypeOf(x)) || isShared(info, x)) {
			written = append(written, x)
		}
	}
	return written
}

// decodedInput returns the index of the argument that a method such as DecodeAll decodes, or 0 if
// fn is not such a method. The receiver has the index 0. Such a method takes a string or byte slice
// and returns a value. So unlike the Decode method of a stream, it need not change its receiver.
func decodedInput(fn *types.Func) int {
	sig := fn.Signature()
	returnsValue := sig.Results().Len() > 0 && !isError(sig.Results().At(0).Type())
	if sig.Recv() == nil || !strings.HasPrefix(fn.Name(), "Decode") || !returnsValue {
		return 0
	}
	isText := func(v *types.Var) bool {
		t := v.Type().Underlying()
		return t == types.Typ[types.String] || types.Identical(t, types.NewSlice(types.Typ[types.Byte]))
	}
	params := slices.Collect(sig.Params().Variables())
	hasSeveral := slices.ContainsFunc(params[1+slices.IndexFunc(params, isText):], isText)
	isInput := func(v *types.Var) bool {
		if hasSeveral { // one of them may be the output, so only a clear name counts
			return isText(v) && slices.Contains([]string{"in", "input", "src"}, v.Name())
		}
		return isText(v) && !slices.Contains([]string{"buf", "dst", "out"}, v.Name())
	}
	return 1 + slices.IndexFunc(params, isInput)
}

// readers matches the names of functions in other modules that fill what they are given, as io.ReadFull and rows.Scan do.
var readers = regexp.MustCompile(`^(Read|Decode|Unmarshal|Scan)`)
