// This file decides what passes between the program and its outside functions.
//
// A field that is no data, or that holds a client, is omitted: the program does not have it, and an outside function gets its zero value. So the
// program must not use the field, and nothing else can show the difference.

package check

import (
	"cmp"
	"go/ast"
	"go/types"
	"maps"
	"slices"

	"github.com/stateful-entities/sfc/frontend/internal/pure"
	"github.com/stateful-entities/sfc/frontend/library"
	"github.com/stateful-entities/sfc/frontend/source"
)

// An omission has the calls whose arguments and results have an omitted field.
type omission struct {
	why              string
	isData           bool
	passed, returned []outsideCall
}

// Omits reports whether the field f is omitted, and if so whether the program can have values of its type.
func (c *Checker) Omits(f *types.Var) (omitted, isData bool) {
	o := c.omitted[f.Origin()]
	if pure.IsMessageCache(f) {
		return true, f.Name() == "sizeCache"
	}
	return o != nil, o != nil && o.isData
}

// declaredStruct returns the fields of t if it is a named struct type of the program, and otherwise nil.
func (c *Checker) declaredStruct(t types.Type) *types.Struct {
	n, named := t.(*types.Named)
	if !named || !c.ours(n.Obj().Pkg()) || c.LibraryBase(t) != nil || slices.Contains(library.Compiled, n.Obj().Pkg().Path()) {
		return nil
	}
	if c.Libraries.IsFound(n.Obj().Pkg()) {
		// Such a library type may be a handle, which is useless without its non-data fields.
		return nil
	}
	s, _ := t.Underlying().(*types.Struct)
	return s
}

// directPart is like source.FindPart, but does not look into the named structs of the program.
func (c *Checker) directPart(t types.Type, look func(types.Type) (found, inside bool)) types.Type {
	return source.FindPart(t, func(t types.Type) (found, inside bool) {
		found, inside = look(t)
		return found, inside && c.declaredStruct(t) == nil
	})
}

// obstacleIn is like cannotCross, and also returns the field with that part, if any. It skips the fields that omit accepts. omit gets the part of
// the field that is no data, or nil.
func (c *Checker) obstacleIn(t types.Type, result bool, omit func(f *types.Var, bad types.Type) bool) (bad types.Type, field *types.Var) {
	return c.obstacleFor(nil, t, result, omit)
}

// obstacleFor is like obstacleIn for an argument or result of callee, which may be nil. If callee
// is a pure function, more types count as data.
func (c *Checker) obstacleFor(callee types.Object, t types.Type, result bool, omit func(f *types.Var, bad types.Type) bool) (bad types.Type, field *types.Var) {
	noData := c.noData(result)
	if c.IsPure(callee) {
		noData = c.noPureData(result)
	}
	seen := map[types.Type]bool{}
	var visit func(t types.Type, in *types.Var)
	visit = func(t types.Type, in *types.Var) {
		direct := c.directPart(t, func(t types.Type) (found, inside bool) {
			if s := c.declaredStruct(t); s != nil && !seen[t] {
				seen[t] = true
				for f := range s.Fields() {
					if pure.IsMessageCache(f) {
						continue
					}
					part := c.directPart(f.Origin().Type(), noData)
					mustStay := part != nil && (f.Embedded() || c.RefTo(part) != nil)
					if mustStay || !omit(f.Origin(), part) {
						visit(f.Type(), f)
					}
				}
			}
			return noData(t)
		})
		if bad == nil && direct != nil {
			bad, field = direct, in
		}
	}
	visit(t, nil)
	return bad, field
}

// mayOmit is an argument of obstacleIn. Until checkFields has run, any field that is no data may be omitted.
func (c *Checker) mayOmit(f *types.Var, bad types.Type) bool {
	return c.omitted[f] != nil || c.omitted == nil && bad != nil
}

// Crosses is like [Copies], but accepts fields that can be omitted.
func Crosses(l *source.Program, t types.Type) bool {
	c := &Checker{Program: l}
	bad, _ := c.obstacleIn(t, false, c.mayOmit)
	return bad == nil
}

// Stored returns the signature that the outside function o has in the program, where each result that is no data is an empty struct. sig is that of a call.
func (c *Checker) Stored(o types.Object, sig *types.Signature) *types.Signature {
	results := slices.Collect(sig.Results().Variables())
	for i, v := range results {
		if c.discarded[resultOf{o, i, v.Type().String()}] {
			results[i] = types.NewParam(v.Pos(), v.Pkg(), v.Name(), types.NewStruct(nil, nil))
		}
	}
	return types.NewSignatureType(nil, nil, nil, sig.Params(), types.NewTuple(results...), sig.Variadic())
}

// A resultOf identifies a result of an outside function, or of an instance of one.
type resultOf struct {
	callee types.Object
	index  int
	typ    string
}

// signature returns that of the call or value x.
func (x outsideCall) signature() *types.Signature {
	t := x.callee.Type()
	if call, ok := x.at.(*ast.CallExpr); ok {
		t = x.in.info().TypeOf(call.Fun)
	} else if x.at != nil {
		t = x.in.info().TypeOf(x.at)
	}
	return t.Underlying().(*types.Signature)
}

// discards reports whether the program cannot use the result with the index i.
func (x outsideCall) discards(i int) bool {
	isBlank := func(e ast.Expr) bool { return types.ExprString(e) == "_" }
	switch up := x.up.(type) {
	case *ast.ExprStmt, *ast.GoStmt, *ast.DeferStmt:
		return true
	case *ast.ValueSpec:
		return len(up.Values) == 1 && up.Type == nil && isBlank(up.Names[i])
	case *ast.AssignStmt:
		return len(up.Rhs) == 1 && isBlank(up.Lhs[i])
	}
	return x.at == nil // only old code calls it, and has passed this check
}

// crossing returns the parameters of an outside function without its context.
func crossing(sig *types.Signature) []*types.Var {
	params := slices.Collect(sig.Params().Variables())
	if len(params) > 0 && source.StandIn(params[0].Type()) == "Context" {
		return params[1:]
	}
	return params
}

// checkSignature reports whether the arguments of x and the results that it uses are data, and refuses x otherwise.
func (c *Checker) checkSignature(x outsideCall) bool {
	sig := x.signature()
	params := crossing(sig)
	for i, v := range slices.AppendSeq(params, sig.Results().Variables()) {
		result := i - len(params)
		if x.at != nil && c.cannotCross(v.Type(), result >= 0) != nil {
			c.Partial = append(c.Partial, x.at.Pos())
		}
		bad, field := c.obstacleFor(x.callee, v.Type(), result >= 0, c.mayOmit)
		switch {
		case bad == nil:
		case result >= 0 && x.discards(result):
			c.discarded[resultOf{x.callee, result, v.Type().String()}] = true
		case x.at != nil:
			c.refuseInside(x, x.at, bad, field)
			return false
		}
	}
	return true
}

// checkFields finds the omitted fields, and refuses their uses.
func (c *Checker) checkFields() {
	calls := slices.Clone(c.outsideCalls)
	for _, r := range c.Retained {
		if r.Outside {
			calls = append(calls, outsideCall{callee: r.Obj})
			c.checkSignature(outsideCall{callee: r.Obj})
		}
	}
	c.omitted = map[*types.Var]*omission{}
	if len(calls) == 0 {
		return
	}
	clients := c.clientParts()
	for _, x := range calls {
		c.omitFields(x, clients)
	}
	c.omitErrorFields()
	for _, x := range calls {
		for _, arg := range x.boxed {
			c.checkLostMethods(x, arg)
		}
	}
	if len(c.omitted) == 0 {
		return
	}
	for _, b := range c.reached {
		c.checkOmitted(b)
	}
	for _, f := range slices.SortedFunc(maps.Keys(c.omitted), func(a, b *types.Var) int { return cmp.Compare(a.String(), b.String()) }) {
		c.checkPassedOn(f, c.omitted[f])
	}
}

// omitFields adds the omissions that x needs.
func (c *Checker) omitFields(x outsideCall, clients clientParts) {
	omit := func(t types.Type, result bool, note func(*omission)) {
		c.obstacleFor(x.callee, t, result, func(f *types.Var, bad types.Type) bool {
			client := clients.in(f.Type(), !f.Exported())
			if bad == nil && client == nil {
				if result && note != nil {
					clients.warnOfCopy(x, f)
				}
				return false
			}
			o := &omission{isData: bad == nil && c.staysInside(f.Type()) == nil}
			switch {
			case bad != nil:
				o.why = "a value of type " + c.typeName(bad) + " is no data"
			case o.isData || !f.Embedded():
				o.why = "it may hold the SDK variable " + client.Name() + ", which is never stored"
			default:
				return false
			}
			c.omitted[f] = cmp.Or(c.omitted[f], o)
			if x.at != nil && note != nil {
				note(c.omitted[f])
			}
			return true
		})
	}
	sig := c.Stored(x.callee, x.signature())
	for _, v := range crossing(sig) {
		omit(v.Type(), false, func(o *omission) { o.passed = append(o.passed, x) })
	}
	for _, arg := range x.boxed {
		omit(arg.typ, false, func(o *omission) { o.passed = append(o.passed, x) })
	}
	for i, v := range slices.Collect(sig.Results().Variables()) {
		switch client := clients.in(v.Type(), false); {
		case client != nil && x.discards(i):
			c.discarded[resultOf{x.callee, i, v.Type().String()}] = true
		case client != nil:
			c.refuse("SF1603", x.in, x.at, "calls "+x.name(), "its result may be the SDK variable "+client.Name()+", which is never stored").WithHelp(wayOut)
		case x.discards(i):
			omit(v.Type(), true, nil)
		default:
			omit(v.Type(), true, func(o *omission) { o.returned = append(o.returned, x) })
		}
	}
	for _, t := range slices.Concat(x.returned, c.errorTypes(x.callee)) {
		known := clients.checked[source.Deref(t)]
		clients.checked[source.Deref(t)] = true
		if !known && len(clients.whole) > 0 && c.cannotCross(t, true) == nil {
			omit(t, true, nil)
		}
	}
}
