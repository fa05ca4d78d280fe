// This file lowers the library functions that are linked as plain Go instead of being compiled; see
// pure.Libraries. The IR body of such a function is a single pure call of the real function.

package lower

import (
	"fmt"
	"go/ast"
	"go/token"
	"go/types"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/frontend/internal/pure"
	"github.com/stateful-entities/sfc/frontend/source"
	"github.com/stateful-entities/sfc/ir"
)

// lowerLinked lowers the linked function d into out.
func (c *compiler) lowerLinked(d *source.Func, out *ir.Func) {
	sig, path := pure.WithReceiver(d.Obj), d.Obj.Pkg().Path()
	link := fmt.Sprintf("%q.%s", path, d.Obj.Name())
	writes := false
	if recv := d.Obj.Signature().Recv(); recv != nil {
		link = fmt.Sprintf("(%s).%s", spelled(recv.Type()), d.Obj.Name())
		writes = source.IsPtr(recv.Type()) && (setsReceiver(d.Obj) || assignsReceiver(d))
	}
	c.callLink(out, d.Obj, sig, link, writes)
}

// spelled returns the exported type t as it is written in the Link of an extern, that is, qualified
// by its quoted import path.
func spelled(t types.Type) string {
	return types.TypeString(types.Unalias(t), func(p *types.Package) string { return fmt.Sprintf("%q", p.Path()) })
}

// callLink sets the signature of out to sig, and the body of out to a call of link. The parameter
// of is the library's declaration that the call belongs to. writes says whether the call writes
// through its first argument.
func (c *compiler) callLink(out *ir.Func, of types.Object, sig *types.Signature, link string, writes bool) {
	f, at := newFn(c, c.Package[of.Pkg()], out), source.Place(of)
	f.start(f.newBlock())
	t := c.signature(sig, at)
	x := &ir.Extern{
		Name: "pure:" + out.Name, Link: link, Digest: c.outside.VersionOf(of.Pkg()),
		Params: t.Params, Results: t.Results, Steps: "0",
	}
	arguments := make([]pure.Argument, len(t.Params))
	if writes {
		arguments[0].Most = pure.Everything
	}
	f.setEffects(x, arguments)
	if strings.Contains(out.Name, ".Marshal") { // the encoded bytes are newly allocated
		x.Effects = ""
	}
	c.declareExtern(x)
	c.outsidePackage(of.Pkg())
	c.linkProgram() // the program's init functions may configure the library
	f.forward(t, nil, func(args []ir.Expr, into []string) {
		f.do(&ir.CallExtern{Extern: x.Name, Args: args, Into: into, At: out.At})
		f.mayBox(c.boxedTypes(c.checker.Pending.Variants(of, sig), at))
	})
	delete(c.forwards, out)
}

// addMessageJSON adds MarshalJSON and UnmarshalJSON to a Protobuf message, so that clients send and
// receive Protobuf's JSON. Package check makes sure that the program does not pass such a message
// to encoding/json, which would not call these methods in plain Go.
func (c *compiler) addMessageJSON(t *types.Named) {
	const protojson = `"google.golang.org/protobuf/encoding/protojson"`
	variable := func(t types.Type) *types.Var { return types.NewParam(token.NoPos, nil, "", t) }
	message, text := variable(types.NewPointer(t)), variable(types.NewSlice(types.Typ[types.Byte]))
	failure := variable(types.Universe.Lookup("error").Type())
	def := c.names.declared(t, source.Place(t.Obj()))
	add := func(name, form string, params, results *types.Tuple) {
		if slices.ContainsFunc(def.Methods, func(m *ir.Method) bool { return m.Name == name }) {
			return
		}
		out := &ir.Func{Name: def.Name + "." + name, File: c.File(t.Obj().Pos()), At: c.Line(t.Obj().Pos())}
		c.add(out)
		def.Methods = append(def.Methods, &ir.Method{Name: name, Func: out.Name, Pointer: true})
		sig := types.NewSignatureType(nil, nil, nil, params, results, false)
		c.callLink(out, t.Obj(), sig, fmt.Sprintf(form, spelled(t), protojson), name == "UnmarshalJSON")
	}
	add("MarshalJSON", "func(m *%s) ([]byte, error) { return %s.Marshal(m) }", types.NewTuple(message), types.NewTuple(text, failure))
	add("UnmarshalJSON", "func(m *%s, text []byte) error { return %s.Unmarshal(text, m) }", types.NewTuple(message, text), types.NewTuple(failure))
}

// setsReceiver reports whether a linked method is one that decodes into its receiver or resets it.
func setsReceiver(m *types.Func) bool {
	return ir.UsedByHost(m.Name())&ir.OnTargets != 0 || slices.Contains([]string{"Reset", "GobDecode"}, m.Name())
}

// isUncallable reports whether m is a library method that no code reaches, and whose signature
// contains a type from a module whose source is not loaded. Such a method is left out of method
// sets, which must not bring those types into the program.
func (c *compiler) isUncallable(m *types.Func) bool {
	if c.reached[m.Origin()] || !c.Libraries.IsFound(m.Pkg()) && !pure.IsProtobuf(c.Fset, m.Pos()) {
		return false
	}
	isUnknown := func(t types.Type) (found, inside bool) {
		n, isNamed := t.(*types.Named)
		isUnloaded := isNamed && n.Obj().Pkg() != nil && c.Package[n.Obj().Pkg()] == nil
		return isUnloaded && !c.outside.IsStandard(n.Obj().Pkg()), !isUnloaded
	}
	values := append(variables(m.Signature().Params()), variables(m.Signature().Results())...)
	return slices.ContainsFunc(values, func(v *types.Var) bool { return source.FindPart(v.Type(), isUnknown) != nil })
}

// blameLibraryType replaces the errors in c.diags[known:], which are about the parts of t, by a
// single error about t. It only does so if t belongs to a library that is in the program merely
// because entity code uses it; see pure.Libraries.IsFound.
func (c *compiler) blameLibraryType(t *types.Named, at ast.Node, known int) {
	if len(c.diags) > known && c.Libraries.IsFound(t.Obj().Pkg()) {
		c.diags = c.diags[:known]
		c.report("SF1001", at, pure.WayOut, "the type %s cannot be compiled as entity code", types.TypeString(t, (*types.Package).Name))
	}
}

// assignsReceiver reports whether the method d assigns to a part of its receiver, as a method that
// fills a cache does.
func assignsReceiver(d *source.Func) (assigns bool) {
	source.EachAssigned(d.Decl.Body, func(place, _ ast.Expr) {
		assigns = assigns || source.RootVar(d.Pkg.TypesInfo, place) == d.Obj.Signature().Recv()
	})
	return assigns
}
