// This file refuses what could show that a field is omitted; see outside_fields.go.

package check

import (
	"go/ast"
	"go/token"
	"go/types"
	"reflect"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/frontend/source"
	"github.com/stateful-entities/sfc/internal/compile/diag"
)

const wayOut = "use it in a function with //sfc:outside that takes and returns data"

// refuseOmitted refuses what b does with the field f at a node, if f is omitted.
func (c *Checker) refuseOmitted(b *body, at ast.Node, does string, f *types.Var) {
	o := c.omitted[f.Origin()]
	if o == nil {
		return
	}
	d := c.refuse("SF1603", b, at, does+" the field "+f.Name(), "it cannot pass through an outside call, because "+o.why)
	if calls := slices.Concat(o.returned, o.passed); len(calls) > 0 {
		d = d.WithRelated(c.Position(calls[0].at), "this call has a struct with the field")
	}
	isPure := func(x outsideCall) bool { return c.IsPure(x.callee) }
	if slices.ContainsFunc(slices.Concat(o.returned, o.passed), isPure) {
		d.Message = strings.Replace(d.Message, "an outside call", "a pure call", 1)
		d.WithHelp("keep the struct in a package variable, and use that only in functions with //sfc:pure")
	} else {
		d.WithHelp(wayOut)
	}
	if isImplicit(at) {
		d.Warning = true
	}
}

// checkOmitted refuses the uses of omitted fields in b.
func (c *Checker) checkOmitted(b *body) {
	eachFieldUse(b, func(at ast.Node, used ...*types.Var) {
		for _, f := range used {
			c.refuseOmitted(b, at, "uses", f)
		}
	})
}

// eachFieldUse calls check for the nodes of b that set, select, compare or convert fields.
func eachFieldUse(b *body, check func(at ast.Node, used ...*types.Var)) {
	info := b.info()
	eachLiteralField(info, b.node, func(f types.Object, value ast.Expr) {
		if !info.Types[value].IsNil() {
			check(value, f.(*types.Var))
		}
	})
	ast.Inspect(b.node, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.SelectorExpr:
			check(n.Sel, selectedFields(info.Selections[n])...)
		case *ast.BinaryExpr:
			source.FindPart(info.TypeOf(n.X), func(t types.Type) (found, inside bool) {
				_, isStruct := t.Underlying().(*types.Struct)
				_, isArray := t.Underlying().(*types.Array)
				if isStruct {
					check(n, fieldsOf(t)...)
				}
				return false, isStruct || isArray
			})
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
			WithHelp("if the value passes from one call to the other, make both in one function with //sfc:outside")
	}
	switch last := len(o.passed) - 1; {
	case source.StandIn(f.Type()) == "Context": // each attempt has its own
	case last >= 0 && len(o.returned) > 0:
		report(o.returned[0], o.passed[last]).Warning = !o.isData && o.returned[0].in != o.passed[last].in // the two may be unrelated
	case last >= 0 && (o.passed[0].at != o.passed[last].at || o.passed[0].mayRepeat()) && c.isSet(f):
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

// mayRepeat reports whether x may get the same argument twice: a parameter of its caller, or a variable from before a loop.
func (x outsideCall) mayRepeat() bool {
	call, ok := x.at.(*ast.CallExpr)
	if !ok {
		return true
	}
	var fresh token.Pos // variables from here on are new for each call
	for n := range ast.Preorder(x.in.node) {
		var block *ast.BlockStmt
		switch n := n.(type) {
		case *ast.FuncDecl:
			block = n.Body
		case *ast.FuncLit:
			block = n.Body
		case *ast.ForStmt:
			block = n.Body
		case *ast.RangeStmt:
			block = n.Body
		}
		if block != nil && n.Pos() <= call.Pos() && call.Pos() < n.End() {
			fresh = block.Pos()
		}
	}
	return slices.ContainsFunc(call.Args, func(e ast.Expr) bool {
		isStruct := fieldsOf(x.in.info().TypeOf(e)) != nil
		if address, ok := e.(*ast.UnaryExpr); ok {
			e = address.X
		}
		v := source.RootVar(x.in.info(), e)
		return isStruct && v != nil && v.Pos() < fresh
	})
}

// isSet reports whether an assignment or literal gives the field f a value. Methods such as UnmarshalJSON do not count, since they make results.
func (c *Checker) isSet(f *types.Var) (set bool) {
	for fn, b := range c.bodies {
		if !set && (f.Exported() || fn.Pkg() == f.Pkg()) && !strings.HasPrefix(fn.Name(), "Unmarshal") {
			eachFieldValue(b.info(), b.node, func(field types.Object, value ast.Expr) { set = set || field == f && !b.info().Types[value].IsNil() })
		}
	}
	return set
}
