// This file lowers calls for which a process waits: of time.Sleep, and of functions that run outside of the program.

package lower

import (
	"cmp"
	"fmt"
	"go/ast"
	"go/types"
	"regexp"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/frontend/internal/outside"
	"github.com/stateful-entities/sfc/frontend/internal/pure"
	"github.com/stateful-entities/sfc/frontend/source"
	"github.com/stateful-entities/sfc/internal/workflow/stack"
	"github.com/stateful-entities/sfc/ir"
)

// outsideFunc returns the function that fun names, or the variable that holds it, if a process waits for its calls. Otherwise, it
// returns nil.
func (f *fn) outsideFunc(fun ast.Expr) types.Object {
	if obj, _ := f.staticFunc(fun); obj != nil && obj.FullName() == "time.Sleep" {
		return obj
	}
	return f.OutsideFunc(f.pkg.TypesInfo, fun)
}

// prepareOutside prepares the call e of the function o, whose signature is sig.
func (f *fn) prepareOutside(o types.Object, sig *types.Signature, e *ast.CallExpr) *prepared {
	sig = f.checker.Stored(o, sig)
	p := f.newCall(sig, e)
	p.context = f.plan.Contexts && takesContext(sig) && !f.isRequestContext(e.Args[0])
	f.args(p, sig, e, true)
	_, targs := f.staticFunc(e.Fun)
	if f.IsPure(o) {
		p.emit = f.pureCall(o, targs, sig, e)
		return p
	}
	name := f.declareOutside(o, targs, sig, e)
	back, written := !f.Accepts(e) && (p.context || f.takesMemory(name)), f.writtenArgs(sig, e)
	p.emit = func(args []ir.Expr, into []string) {
		call := &ir.Call{Func: name, Args: args, Into: into, At: f.at, Back: back}
		f.written[call] = written
		f.do(call)
	}
	if p.context {
		f.limitCall(p)
	}
	return p
}

// takesMemory reports whether the named outside function could write through an argument.
func (f *fn) takesMemory(name string) bool {
	return slices.ContainsFunc(f.funcs[name].Params, func(l *ir.Local) bool { return ir.HasPointers(f.view(), l.Type) })
}

// writtenArgs returns the value of Result.Written for the outside call e.
func (f *fn) writtenArgs(sig *types.Signature, e *ast.CallExpr) map[string]ast.Expr {
	written, first, last := map[string]ast.Expr{}, 0, sig.Params().Len()-1
	if takesContext(sig) {
		first = 1
	}
	for _, x := range f.checker.WrittenArgs(f.pkg.TypesInfo, e) {
		i := slices.Index(e.Args, x)
		at := stack.LabelOf(min(i, last) - first)
		if sig.Variadic() && i >= last && !e.Ellipsis.IsValid() {
			at = at.Behind()
		}
		written[string(at)] = x
	}
	return written
}

// declareOutside returns the name that the function o has in the program. The first call for a function also declares it. Its body only
// returns, since the engine does the work.
func (f *fn) declareOutside(o types.Object, targs []types.Type, sig *types.Signature, at ast.Node) string {
	name, link := f.linkOutside(o, targs, at)
	if f.funcs[name] != nil {
		return name
	}
	out := &ir.Func{Name: name, Was: f.FormerName(o, name), Outside: o.Pkg().Path() + "." + o.Name(), Link: link, Variadic: sig.Variadic()}
	if o.Pkg().Path() == "time" {
		out.Outside = ir.Sleep
	} else {
		f.outsidePackage(o.Pkg())
		f.undescribed = append(f.undescribed, func() { f.describeSource(out, o) })
	}
	if out.Policy = f.Policy(o); out.Policy != nil {
		for _, p := range f.outside.ErrorPackages(o) {
			out.Policy.Errors = append(out.Policy.Errors, p.Path())
			f.outsidePackage(p)
		}
		f.linkProgram()
		for _, v := range f.checker.ReturnedErrors(o) { // so that responses can name them
			f.varName(v, at)
		}
	}
	end := &ir.Return{}
	for i, v := range variables(sig.Params()) {
		if i > 0 || !isContext(v.Type()) {
			out.Params = append(out.Params, &ir.Local{Name: fmt.Sprintf("a%d", i+1), Type: f.typ(v.Type(), at)})
			out.Names = append(out.Names, cmp.Or(v.Name(), "_"))
		}
	}
	for _, v := range variables(sig.Results()) {
		t := f.typ(v.Type(), at)
		out.Results = append(out.Results, &ir.Local{Name: "_", Type: t})
		out.Names = append(out.Names, cmp.Or(v.Name(), "_"))
		end.Values = append(end.Values, f.zero(t))
	}
	out.Blocks = []*ir.Block{{Name: "b0", End: end}}
	boxed, bad := f.checker.OutsideTypes(o, sig)
	if bad != nil && targs != nil {
		f.report("SF1603", at, "pass plain data, such as the key in place of an entity", "a value of type %s cannot leave the program", types.TypeString(bad, types.RelativeTo(f.Main.Types)))
	}
	for _, t := range boxed { // so that the program can store such values
		f.boxes(t, at)
		out.Blocks[0].Do = append(out.Blocks[0].Do, &ir.Eval{X: &ir.Box{X: f.zero(f.typ(t, at)), To: ir.Basic(ir.Any)}})
	}
	f.add(out)
	return name
}

// linkOutside returns the name in the program of an outside function with the given type arguments, and the value of ir.Func.Link.
func (f *fn) linkOutside(o types.Object, targs []types.Type, at ast.Node) (name, link string) {
	var err error
	name = f.OutsideName(o)
	if m := f.Clients[o]; m != nil {
		link, err = m.Link()
	} else if targs != nil {
		link = fmt.Sprintf("%q.%s", o.Pkg().Path(), o.Name())
	} else if f.Policy(o) != nil {
		link, err = outside.LinkMarked(o)
	}
	if targs != nil && err == nil {
		var texts []string
		for _, t := range targs {
			texts = append(texts, strings.ReplaceAll(f.typ(t, at).String(), " ", "_"))
		}
		name += "[" + strings.Join(texts, ",") + "]"
		inInterface := slices.ContainsFunc(variables(o.Type().(*types.Signature).Results()), func(v *types.Var) bool {
			return source.FindPart(v.Type(), func(t types.Type) (found, inside bool) {
				_, found = t.(*types.Interface)
				return found, !types.IsInterface(t)
			}) != nil
		})
		link, err = outside.Instance(link, targs, inInterface)
	}
	if err != nil && f.IsPure(o) && pure.MethodOf(o) != "" {
		f.report("SF1603", at, "export the method and its type", "a server cannot link with %s: %v", name, err)
	} else if err != nil && f.IsPure(o) && !o.Exported() {
		f.report("SF1603", at, "export the function: clients still cannot call it", "a server cannot link with %s: %v", name, err)
	} else if err != nil {
		f.report("SF1603", at, "export it from a package that can be imported", "a server cannot link with %s: %v", name, err)
	}
	return name, link
}

var notInName = regexp.MustCompile(`\W`)

// outsidePackage declares a package whose functions run outside of the program.
func (c *compiler) outsidePackage(p *types.Package) {
	if slices.ContainsFunc(c.prog.Outside, func(x *ir.Outside) bool { return x.Path == p.Path() }) {
		return
	}
	c.prog.Outside = append(c.prog.Outside, c.outside.Finals(p))
}

// linkProgram makes the server import the packages of the program, since any init function may set what a marked function uses.
func (c *compiler) linkProgram() {
	for _, p := range c.Imported() {
		isRoot := p == c.Main || slices.Contains(c.Public, p.PkgPath)
		if isRoot && p.Name != "main" {
			c.outsidePackage(p.Types)
		}
	}
}

// outsideValue lowers the outside function o as a value, which e names.
func (f *fn) outsideValue(o types.Object, targs []types.Type, sig *types.Signature, e ast.Expr) operand {
	t, inner := f.irType(e), f.closure(e)
	if f.IsPure(o) {
		inner.forward(t, nil, inner.pureCall(o, targs, sig, e))
		return f.makeClosure(inner, t)
	}
	name := f.declareOutside(o, targs, sig, e)
	p := inner.newCall(sig, e)
	p.emit = func(args []ir.Expr, into []string) {
		inner.do(&ir.Call{Func: name, Args: args, Into: into, At: f.line(e.Pos()), Back: !f.Accepts(e) && (takesContext(sig) || f.takesMemory(name))})
	}
	if f.plan.Contexts && takesContext(sig) {
		inner.limitCall(p)
	}
	inner.forward(t, nil, p.emit)
	return f.makeClosure(inner, t)
}
