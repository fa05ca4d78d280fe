// This file lowers the package variables that a program uses, and the function that sets them before the first request.

package lower

import (
	"cmp"
	"go/ast"
	"go/types"
	"slices"

	"golang.org/x/tools/go/packages"

	"github.com/stateful-entities/sfc/frontend/source"
	"github.com/stateful-entities/sfc/ir"
)

// initName is the name of the function that sets the package variables.
const initName = "init"

// varName returns the name that the package variable o has in the program. The first call for a variable also declares it
// there.
func (c *compiler) varName(o *types.Var, n ast.Node) string {
	if name, ok := c.varNames[o]; ok {
		return name
	}
	name := c.qualified(o.Pkg(), o.Name())
	c.varNames[o] = name
	v := &ir.Var{Name: name, Was: c.FormerName(o, name), Type: c.typ(o.Type(), n), At: c.At(o.Pos())}
	isDeclaredError := slices.Contains(c.Outside, o.Pkg().Path()) && types.AssignableTo(o.Type(), types.Universe.Lookup("error").Type())
	if isDeclaredError || c.checker.UsedOutside(o) && c.Own(c.File(o.Pos())) {
		v.Outside = o.Pkg().Path() + "." + o.Name()
	}
	c.prog.Vars = append(c.prog.Vars, v)
	return name
}

// mayAddress reports whether the code that is being lowered is allowed to take the address of a
// package variable of type t. Package alias refuses writes through such an address after the
// initialization, but it does not refuse the writes of locks, so mayAddress excludes types with
// locks there. Until the compiler has decided which code runs outside, taking an address counts as
// unsupported, which makes a method of a client run outside.
func (c *compiler) mayAddress(t types.Type) bool {
	isLock := func(t types.Type) (found, inside bool) { return source.StandIn(t) != "", !source.IsPtr(t) }
	return c.Settings.Allowed && (c.starting || source.FindPart(t, isLock) == nil)
}

// initialise lowers the initialisers of the package variables that the program uses. An initialiser may use further
// variables. Then initialise starts again with these variables added, until there are no new ones.
func (c *compiler) initialise() {
	c.starting = true
	defer func() { c.starting = false }()
	defer c.linkErrors()
	runOutside := false
	for decl := range c.Inits {
		runOutside = runOutside || c.Libraries.Inits[decl] == nil
	}
	if c.Settings.Linkable && (runOutside || len(c.Settings.Kept) > 0 && len(c.prog.Outside) > 0) {
		c.linkProgram()
	}
	for {
		vars := len(c.varNames)
		if vars+len(c.Settings.Kept) == 0 {
			return
		}
		funcs := len(c.prog.Funcs)
		f := c.initFunc()
		c.drain()
		if len(c.varNames) == vars {
			if len(f.out.Blocks) == 1 && len(f.out.Blocks[0].Do) == 0 {
				c.forget(funcs)
				return
			}
			c.prog.Init = initName
			return
		}
		c.forget(funcs)
	}
}

// linkErrors sets ir.Var.Outside for each final error, so that it keeps its identity in outside calls.
func (c *compiler) linkErrors() {
	hosts := map[string]string{}
	for o, name := range c.varNames {
		isFinal := func(x *ir.Outside) bool { return x.Path == o.Pkg().Path() && slices.Contains(x.Errors, o.Name()) }
		if slices.ContainsFunc(c.prog.Outside, isFinal) {
			hosts[name] = o.Pkg().Path() + "." + o.Name()
		}
	}
	for _, v := range c.prog.Vars {
		v.Outside = cmp.Or(v.Outside, hosts[v.Name])
	}
}

// forget removes the function that sets the package variables, and its closures, from the program. funcs is the number of
// functions that the program had before.
func (c *compiler) forget(funcs int) {
	keep := c.prog.Funcs[:funcs:funcs]
	for _, f := range c.prog.Funcs[funcs:] {
		if f.Name == initName || len(f.Name) > len(initName) && f.Name[:len(initName)+1] == initName+"$" {
			delete(c.funcs, f.Name)
		} else {
			keep = append(keep, f)
		}
	}
	c.prog.Funcs = keep
}

func (c *compiler) initFunc() *fn {
	out := &ir.Func{Name: initName, File: c.File(c.Main.Syntax[0].Pos()), At: 1}
	c.add(out)
	f := newFn(c, c.Main, out)
	f.inInit = true
	f.start(f.newBlock())
	f.scope = &scope{sig: types.NewSignatureType(nil, nil, nil, nil, nil, false), labels: map[string]*ir.Block{}}
	func() {
		defer f.guard(c.Main.Syntax[0].Name)
		for _, p := range c.Packages {
			if f.pkg = p; slices.Contains(c.Imported(), p) || c.usesVars(p) {
				f.initPackage(p)
			}
		}
		f.end(&ir.Return{})
		f.tidy()
	}()
	return f
}

func (c *compiler) usesVars(p *packages.Package) bool {
	for o := range c.varNames {
		if o.Pkg() == p.Types {
			return true
		}
	}
	return false
}

// initPackage lowers the initialisers of a package in the order that Go prescribes, and then its init functions. It leaves
// out those that do not affect the variables in use.
func (f *fn) initPackage(p *packages.Package) {
	defer func(file string) { f.out.File = file }(f.out.File) // meanwhile, literals take their file from it
	for _, i := range p.TypesInfo.InitOrder {
		declares := func(spec ast.Node) bool { return spec.Pos() <= i.Rhs.Pos() && i.Rhs.Pos() < spec.End() }
		used := f.setsVars(p, i.Rhs, false) || slices.ContainsFunc(f.checker.Pending.Writers, declares)
		for _, v := range i.Lhs {
			_, ok := f.varNames[v]
			used = used || ok
		}
		if used {
			f.cellsOf(i.Rhs)
			f.out.File, f.at = f.File(i.Rhs.Pos()), f.line(i.Lhs[0].Pos())
			f.initVars(i)
		}
	}
	for _, file := range p.Syntax {
		for _, d := range file.Decls {
			if d, ok := d.(*ast.FuncDecl); ok && d.Recv == nil && d.Name.Name == "init" && d.Body != nil && f.Inits[d] == nil && f.needsInit(p, d) {
				f.cellsOf(d)
				f.out.File = f.File(d.Pos())
				sig := p.TypesInfo.Defs[d.Name].Type().(*types.Signature)
				f.inline(d.Type, d.Body, sig, nil, nil, false)
			}
		}
	}
}

// needsInit reports whether the init function d of p may set a variable in use, or check a setting.
func (c *compiler) needsInit(p *packages.Package, d *ast.FuncDecl) bool {
	mayCheck := c.Settings.Kept[d] != nil || len(c.Settings.Kept) > 0 && c.Own(c.File(d.Pos()))
	return mayCheck || c.usesVars(p) || c.setsVars(p, d.Body, true) || c.mayChangeVars(p, d)
}

// mayChangeVars reports whether the init function d of p may write to the memory of a used variable
// without assigning to that variable, as sort.Ints(tables.Sizes) does.
func (c *compiler) mayChangeVars(p *packages.Package, d *ast.FuncDecl) bool {
	if p.Module == nil {
		return false
	}
	for v := range c.OutsideCode().ChangedByInit(p, p.TypesInfo.Defs[d.Name]) {
		if _, used := c.varNames[v]; !used || c.outside.IsStandard(v.Pkg()) {
			continue
		}
		if c.Libraries.Inits[d] != nil {
			return true
		}
		included := c.checker.Pending.DecideInit(p.TypesInfo.Defs[d.Name], v)
		if included {
			return true
		}
	}
	return false
}

// cellsOf looks for the variables that are declared below the node n and must be cells, and records them.
func (f *fn) cellsOf(n ast.Node) {
	cells, inPlace := source.CapturedVars(f.pkg.TypesInfo, n)
	f.inPlace = f.inPlace || inPlace
	for v := range cells {
		f.cells[v] = true
	}
}

func (f *fn) initVars(i *types.Initializer) {
	defer f.guard(i.Rhs)
	targets := make([]*target, len(i.Lhs))
	for j, v := range i.Lhs {
		if _, used := f.varNames[v]; v.Name() == "_" || !used && len(i.Lhs) > 1 {
			targets[j] = &target{blank: true, typ: v.Type(), node: i.Rhs}
			continue
		}
		name := f.varName(v, i.Rhs)
		targets[j] = &target{place: func() ir.Expr { return &ir.Global{Name: name} }, typ: v.Type(), node: i.Rhs}
	}
	var ops []operand
	if len(i.Lhs) == 1 {
		ops = []operand{f.exprTo(i.Rhs, targets[0].typ)}
	} else {
		names, list := f.multi(i.Rhs)
		for j := range names {
			ops = append(ops, f.convert(nameOf(names[j]), nil, list[j], targets[j].typ, len(f.pending)))
		}
	}
	f.storeAll(targets, ops)
	f.flush()
}

// setsVars reports whether the code n changes a package variable that the program uses. The bodies
// of the functions that n mentions count as parts of n. forEffects says that n runs only for its
// side effects. In that case, a pointer to such a variable also counts as a change.
func (c *compiler) setsVars(p *packages.Package, n ast.Node, forEffects bool) bool {
	return c.setsVarsIn(p, n, forEffects, map[*types.Func]bool{})
}

func (c *compiler) setsVarsIn(p *packages.Package, n ast.Node, forEffects bool, seen map[*types.Func]bool) bool {
	found := false
	written := func(place ast.Expr) {
		_, used := c.varNames[source.RootVar(p.TypesInfo, place)]
		found = found || used
	}
	source.EachWrite(n, func(place ast.Expr, at ast.Node) {
		if _, address := at.(*ast.UnaryExpr); !address || forEffects {
			written(place)
		}
	})
	ast.Inspect(n, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.CallExpr: // delete, clear, copy
			if b := source.Builtin(p.TypesInfo, n); b == "delete" || b == "clear" || b == "copy" {
				written(n.Args[0])
			}
		case *ast.SelectorExpr:
			s := p.TypesInfo.Selections[n]
			if forEffects && s != nil && s.Kind() == types.MethodVal && source.IsPtr(s.Obj().(*types.Func).Signature().Recv().Type()) {
				written(n.X)
			}
		case *ast.Ident:
			f, ok := p.TypesInfo.Uses[n].(*types.Func)
			if !ok || seen[f.Origin()] {
				break
			}
			seen[f.Origin()] = true
			if d := c.Funcs[f.Origin()]; d != nil {
				found = found || c.setsVarsIn(d.Pkg, d.Decl.Body, forEffects, seen)
			}
		}
		return !found
	})
	return found
}

// isStderr reports whether e is os.Stderr.
func (f *fn) isStderr(e ast.Expr) bool {
	sel, ok := e.(*ast.SelectorExpr)
	return ok && sel.Sel.Name == "Stderr" && f.pkg.TypesInfo.Uses[sel.Sel].Pkg().Path() == "os"
}

// stderr lowers os.Stderr as a call that returns the interface type t, because the IR has no files.
func (f *fn) stderr(t *ir.Type) operand {
	const name = "go:os.Stderr"
	f.libraryFunc(name, nil, t)
	into := f.temp(t)
	f.do(&ir.CallExtern{Extern: name, Into: []string{into}, At: f.at})
	return nameOf(into)
}
