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
	"reflect"
	"slices"

	"github.com/stateful-entities/sfc/frontend/source"
	"github.com/stateful-entities/sfc/internal/diag"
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
	return o != nil, o != nil && o.isData
}

// declaredStruct returns the fields of t if it is a named struct type of the program, and otherwise nil.
func (c *Checker) declaredStruct(t types.Type) *types.Struct {
	n, named := t.(*types.Named)
	if !named || !c.ours(n.Obj().Pkg()) || c.LibraryBase(t) != nil {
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
	seen := map[types.Type]bool{}
	var visit func(t types.Type, in *types.Var)
	visit = func(t types.Type, in *types.Var) {
		direct := c.directPart(t, func(t types.Type) (found, inside bool) {
			if s := c.declaredStruct(t); s != nil && !seen[t] {
				seen[t] = true
				for f := range s.Fields() {
					part := c.directPart(f.Origin().Type(), c.noData(result))
					mustStay := part != nil && (f.Embedded() || c.RefTo(part) != nil)
					if mustStay || !omit(f.Origin(), part) {
						visit(f.Type(), f)
					}
				}
			}
			return c.noData(result)(t)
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
		bad, field := c.obstacleIn(v.Type(), result >= 0, c.mayOmit)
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
		c.obstacleIn(t, result, func(f *types.Var, bad types.Type) bool {
			o := &omission{isData: c.staysInside(f.Type()) == nil}
			switch client := clients.in(f.Type(), !f.Exported()); {
			case bad != nil:
				o.why = "a value of type " + c.typeName(bad) + " is no data"
			case client != nil && (o.isData || !f.Embedded()):
				o.why = "it may hold the client " + client.Name() + ", which is never stored"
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
	for _, t := range x.boxed {
		omit(t, false, func(o *omission) { o.passed = append(o.passed, x) })
	}
	for i, v := range slices.Collect(sig.Results().Variables()) {
		switch client := clients.in(v.Type(), false); {
		case client != nil && x.discards(i):
			c.discarded[resultOf{x.callee, i, v.Type().String()}] = true
		case client != nil:
			c.refuse("SF1603", x.in, x.at, "calls "+x.name(), "its result may be the client "+client.Name()+", which is never stored").WithHelp(wayOut)
		case x.discards(i):
			omit(v.Type(), true, nil)
		default:
			omit(v.Type(), true, func(o *omission) { o.returned = append(o.returned, x) })
		}
	}
	boxed, _ := c.OutsideTypes(x.callee, sig)
	for _, t := range slices.Concat(boxed, c.errorTypes(x.callee)) {
		if c.cannotCross(t, true) == nil {
			omit(t, true, nil)
		}
	}
}

const wayOut = "use it in a function with //sfc:outside that takes and returns data"

// checkOmitted refuses the uses of omitted fields in b.
func (c *Checker) checkOmitted(b *body) {
	info := b.info()
	check := func(at ast.Node, used ...*types.Var) {
		for _, f := range used {
			o := c.omitted[f.Origin()]
			if o == nil {
				continue
			}
			d := c.refuse("SF1603", b, at, "uses the field "+f.Name(), "it cannot pass through an outside call, because "+o.why).WithHelp(wayOut)
			if calls := slices.Concat(o.returned, o.passed); len(calls) > 0 {
				d.WithRelated(c.Position(calls[0].at), "this call has a struct with the field")
			}
		}
	}
	ast.Inspect(b.node, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.KeyValueExpr:
			f, ok := b.named(n.Key).(*types.Var)
			if ok && !info.Types[n.Value].IsNil() {
				check(n.Key, f)
			}
		case *ast.SelectorExpr:
			check(n.Sel, selectedFields(info.Selections[n])...)
		case *ast.CompositeLit:
			for i, f := range fieldsOf(info.TypeOf(n)) {
				if len(n.Elts) == 0 {
					break
				}
				if _, keyed := n.Elts[0].(*ast.KeyValueExpr); !keyed && !info.Types[n.Elts[i]].IsNil() {
					check(n.Elts[i], f)
				}
			}
		case *ast.CallExpr:
			if !info.Types[n.Fun].IsType() {
				break
			}
			if to, from := fieldsOf(info.TypeOf(n)), fieldsOf(info.TypeOf(n.Args[0])); len(to) == len(from) && !slices.Equal(to, from) {
				check(n, slices.Concat(to, from)...)
			}
		}
		return true
	})
}

// fieldsOf returns the fields of a struct type, or of the one that t points to.
func fieldsOf(t types.Type) []*types.Var {
	if s, ok := source.Deref(t).Underlying().(*types.Struct); ok {
		return slices.Collect(s.Fields())
	}
	return nil
}

// selectedFields returns the fields that s, which may be nil, passes through or selects.
func selectedFields(s *types.Selection) (list []*types.Var) {
	if s == nil {
		return nil
	}
	path, t := s.Index(), s.Recv()
	if s.Kind() != types.FieldVal {
		path = path[:len(path)-1]
	}
	for _, i := range path {
		if fields := fieldsOf(t); i < len(fields) {
			list, t = append(list, fields[i]), fields[i].Type()
		}
	}
	return list
}

// checkPassedOn reports an omitted field that one outside call may set, and that another one or a client may read.
func (c *Checker) checkPassedOn(f *types.Var, o *omission) {
	report := func(from, to outsideCall) *diag.Diagnostic {
		return c.refuse("SF1603", to.in, to.at, "calls "+to.name(), "it does not get the field "+f.Name()+" that "+from.name()+" may set, because "+o.why).
			WithRelated(c.Position(from.at), "called here").
			WithHelp("make both calls in one function with //sfc:outside")
	}
	switch last := len(o.passed) - 1; {
	case source.StandIn(f.Type()) == "Context": // each attempt has its own
	case last >= 0 && len(o.returned) > 0:
		report(o.returned[0], o.passed[last])
	case last > 0 && o.passed[0].at != o.passed[last].at && c.isAssigned(f):
		report(o.passed[0], o.passed[last]).Warning = true
	}
	for _, v := range c.surface.Values {
		s := c.declaredStruct(source.Deref(v.Type))
		if s == nil || !f.Exported() {
			continue
		}
		if i := slices.Index(fieldsOf(s), f); i >= 0 && reflect.StructTag(s.Tag(i)).Get("json") != "-" {
			c.declared("SF1603", source.Place(v.At), "the JSON of %s would lack the field %s, which cannot pass through an outside call, because %s", c.typeName(v.Type), f.Name(), o.why).
				WithHelp("use a type of your own in requests and responses")
		}
	}
}
