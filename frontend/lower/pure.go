// This file lowers the calls of functions with the directive //sfc:pure. Each call becomes a call
// of an extern that links to the plain Go function, so the call is not a split point.

package lower

import (
	"crypto/sha256"
	"fmt"
	"go/ast"
	"go/types"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/frontend/internal/pure"
	"github.com/stateful-entities/sfc/ir"
)

// pureCall returns the function that emits a call of the pure function o. at is the call in the
// source, or the use of o as a value.
func (f *fn) pureCall(o types.Object, targs []types.Type, sig *types.Signature, at ast.Node) func([]ir.Expr, []string) {
	arguments := f.checker.Pending.PureArguments(o, at)
	name, boxed := f.declarePure(o, targs, sig, arguments, at)
	return func(args []ir.Expr, into []string) {
		call := &ir.CallExtern{Extern: name, Args: args, Into: into, At: f.line(at.Pos())}
		f.pureCalls[call] = arguments
		f.do(call)
		f.mayBox(boxed)
	}
}

// boxedTypes declares the types that plain Go may put into interfaces, with their methods.
func (c *compiler) boxedTypes(list []types.Type, at ast.Node) (boxed []*ir.Type) {
	for _, t := range list {
		c.boxes(t, at)
		boxed = append(boxed, c.typ(t, at))
	}
	return boxed
}

// mayBox emits a conversion of each given type to an interface. The conversions have no effect at
// run time, but they make the types count as dynamic types of the program.
func (f *fn) mayBox(list []*ir.Type) {
	for _, t := range list {
		f.do(&ir.Eval{X: &ir.Box{X: f.zero(t), To: ir.Basic(ir.Any)}})
	}
}

// declarePure declares the extern for the calls of o with the given arguments. It returns the name
// of the extern, and the types that o may put into interfaces.
func (f *fn) declarePure(o types.Object, targs []types.Type, sig *types.Signature, arguments []pure.Argument, at ast.Node) (string, []*ir.Type) {
	name, link := f.linkOutside(o, targs, at)
	x := &ir.Extern{Name: "pure:" + name, Link: link, Steps: "0"}
	for v := range sig.Params().Variables() {
		x.Params = append(x.Params, f.typ(v.Type(), at))
	}
	for v := range sig.Results().Variables() {
		x.Results = append(x.Results, f.typ(v.Type(), at))
	}
	f.setEffects(x, arguments)

	dynamic, bad := f.checker.OutsideTypes(o, sig)
	if bad != nil && targs != nil {
		f.report("SF1310", at, "pass plain data", "a pure function cannot take or return a value of type %s", types.TypeString(bad, types.RelativeTo(f.Main.Types)))
	}
	boxed := f.boxedTypes(dynamic, at)
	if f.externs[x.Name] {
		return x.Name, boxed
	}
	for _, p := range f.outside.ErrorPackages(o) {
		f.outsidePackage(p)
	}
	f.linkProgram()
	for _, v := range f.checker.ReturnedErrors(o) { // so that responses can name them
		f.varName(v, at)
	}
	used := pure.Variables{Returned: map[string]string{}}
	for _, m := range f.checker.Pending.ReturnedVariables(o) {
		if m.Variable == "" {
			used.ReturnsArgument = true
		} else {
			used.Returned[f.typ(m.Contents, at).String()] = m.Variable
		}
	}
	f.outside.Inspect(o, func(info *types.Info, n ast.Node) {
		id, _ := n.(*ast.Ident)
		if v, _ := info.Uses[id].(*types.Var); f.Vars[v] != nil {
			used.Used = append(used.Used, v.Pkg().Path()+"."+v.Name())
		}
	})
	f.pureVariables[x.Name] = used
	f.declareExtern(x)
	f.undescribed = append(f.undescribed, func() { x.Digest = f.pureDigest(o) })
	return x.Name, boxed
}

// setEffects sets the effects of the pure extern x. It also appends the write effects to the name
// of x, so that calls with different writes get different externs.
func (f *fn) setEffects(x *ir.Extern, arguments []pure.Argument) {
	refers := func(t *ir.Type) bool { return ir.HasPointers(f.view(), t) }
	returnsMemory := slices.ContainsFunc(x.Results, refers)
	var effects []string
	for i, a := range arguments {
		if !refers(x.Params[i]) {
			continue
		}
		if a.Appends {
			effects = append(effects, fmt.Sprint("s", i))
		}
		if reach := f.plan.Writes.Of(a); reach != pure.Nothing {
			write := fmt.Sprint(reach.Effect(), i)
			x.Name += "$" + write
			effects = append(effects, write)
		}
		if returnsMemory {
			effects = append(effects, fmt.Sprint("r", i))
		}
	}
	x.Effects = strings.Join(effects, " ")
}

// pureDigest returns a hash of the user's code that o runs, and of the versions of the libraries
// that o uses.
func (c *compiler) pureDigest(o types.Object) string {
	var parts []string
	c.outside.Inspect(o, func(info *types.Info, n ast.Node) {
		parts = append(parts, ownText(n))
		id, _ := n.(*ast.Ident)
		if constant, ok := info.Uses[id].(*types.Const); ok {
			parts = append(parts, constant.Val().ExactString())
		}
	})
	for _, p := range c.outside.ErrorPackages(o) {
		parts = append(parts, c.outside.VersionOf(p))
	}
	return fmt.Sprintf("%.8x", sha256.Sum256([]byte(strings.Join(parts, ""))))
}
