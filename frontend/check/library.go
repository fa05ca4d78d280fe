// This file checks reached code against the table of the standard library (package library).

package check

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"slices"
	"strings"

	"golang.org/x/tools/go/types/typeutil"

	"github.com/stateful-entities/sfc/frontend/internal/outside"
	"github.com/stateful-entities/sfc/frontend/internal/pure"
	"github.com/stateful-entities/sfc/frontend/library"
	"github.com/stateful-entities/sfc/frontend/source"
	"github.com/stateful-entities/sfc/internal/compile/diag"
)

// checkLibrary refuses functions, variables and types of other packages in a body, unless the table in package library
// allows them.
func (c *Checker) checkLibrary(b *body) {
	info := b.info()
	ast.PreorderStack(b.node, nil, func(n ast.Node, above []ast.Node) bool {
		if c.Settings.Loggers[n] {
			return false
		}
		if outside.UsesHeaderAsMap(info, n) {
			c.refuseHostUse("SF1302", b, n, "uses an http.Header as a map", "programs only have its methods Get and Values").
				WithHelp("convert it to or from `map[string][]string`")
		}
		switch n := n.(type) {
		case *ast.ImportSpec:
			return false
		case *ast.Ident:
			if o := info.Uses[n]; o != nil && o.Pkg() == types.Unsafe {
				c.refuse("SF1206", b, n, "uses unsafe."+o.Name(), "addresses mean nothing after a restart or on another machine").
					WithHelp("use ordinary conversions, encoding/binary or math.Float64bits")
				return true
			}
			switch o := info.Uses[n].(type) {
			case *types.Func:
				c.checkLibraryFunc(b, n, o, above)
			case *types.Var:
				c.checkLibraryVar(b, n, o, above)
			case *types.TypeName:
				c.checkLibraryType(b, n, o)
			}
		}
		return true
	})
}

// foreign reports whether a package belongs neither to the program nor to sfc.
func (c *Checker) foreign(p *types.Package) bool {
	return p != nil && !c.ours(p) && p.Path() != source.SfcPath && p != types.Unsafe
}

// libraryCalls calls visit for each call in the body b of a function of another package.
func (c *Checker) libraryCalls(b *body, visit func(call *ast.CallExpr, fn *types.Func)) {
	ast.Inspect(b.node, func(n ast.Node) bool {
		if call, ok := n.(*ast.CallExpr); ok {
			if fn, ok := typeutil.Callee(b.info(), call).(*types.Func); ok && c.foreign(fn.Pkg()) {
				visit(call, fn)
			}
		}
		return true
	})
}

// isStandard reports whether an import path is one of the standard library: its first element has no dot.
func isStandard(path string) bool {
	first, _, _ := strings.Cut(path, "/")
	return !strings.Contains(first, ".")
}

func (c *Checker) checkLibraryFunc(b *body, id *ast.Ident, fn *types.Func, above []ast.Node) {
	if fn.Pkg() != nil && fn.Pkg().Path() == source.SfcPath {
		c.checkSfcValue(b, id, above)
		return
	}
	if !c.foreign(fn.Pkg()) || c.onBadField(b, above) {
		return
	}
	row := library.Lookup(library.NameOf(fn.Origin()))
	if !row.Allowed && library.StandIn(row.Name) != "" {
		c.checkStandIn(b, id, fn, above)
		return
	}
	row.Allowed = row.Allowed || c.isSetup(b, row)
	if recv := fn.Signature().Recv(); recv != nil {
		if t, ok := source.Deref(recv.Type()).(*types.Named); ok && c.isPlainStruct(t.Obj()) {
			row.Code, row.Why, row.Instead = "SF1302", "programs only have the fields of its type", pure.WayOut
		}
	}
	if field := receiverField(b, above); field != nil && outside.IsOmitted(field) {
		// For example, resp.Body.Close().
		row.Instead = omittedHelp
	}
	if !c.allowed(b, id, fn.Pkg(), "calls", c.nameOf(fn), row) {
		return
	}
	c.checkInitial(b, id, row, above)
	c.checkAfterFunc(b, id, row, above)
	c.checkOrder(b, id, row)
	if row.Fresh && !ofLiterals(above) {
		c.refuseHostUse("SF1302", b, id, "calls "+library.ShortName(row.Name), "it keeps the memory of its arguments").
			WithHelp("write the arguments as literals in the call, so that nobody else has that memory")
	}
}

// ofLiterals reports whether a function is called there with composite literals only. above holds the nodes around its name.
func ofLiterals(above []ast.Node) bool {
	for _, n := range slices.Backward(above) {
		if call, ok := n.(*ast.CallExpr); ok {
			return ast.Node(ast.Unparen(call.Fun)) == parent(above) && !slices.ContainsFunc(call.Args, func(x ast.Expr) bool {
				_, literal := ast.Unparen(x).(*ast.CompositeLit)
				return !literal
			})
		}
	}
	return false
}

// checkSfcValue refuses uses of the functions of package sfc as values, as in f := sfc.Exists. They can only be called.
func (c *Checker) checkSfcValue(b *body, id *ast.Ident, above []ast.Node) {
	for i := len(above) - 1; i >= 0; i-- {
		switch up := above[i].(type) {
		case *ast.SelectorExpr, *ast.IndexExpr, *ast.ParenExpr:
			continue
		case *ast.CallExpr:
			if up.Fun.Pos() <= id.Pos() && id.End() <= up.Fun.End() {
				return
			}
		}
		break
	}
	if fn := b.info().Uses[id]; fn.Name() == "Error" {
		return // the method of *sfc.Error
	}
	c.refuse("SF1120", b, id, "uses sfc."+id.Name+" as a value", "it is not a function but a construct of the language").
		WithHelp("call it: a function literal can do that where a value is needed")
}

// allowed reports whether row, the row of the library's table for what n names, allows it. If not, it refuses it. does is what the body b
// does there: it calls or uses it. Of a package of another module, allowed refuses everything, once for each package; name is then the
// name for the message.
func (c *Checker) allowed(b *body, n ast.Node, pkg *types.Package, does, name string, row library.Row) bool {
	path := pkg.Path()
	switch {
	case isStandard(path) && row.Allowed:
		return true
	case isStandard(path):
		d := c.refuseHostUse(row.Code, b, n, does+" "+library.ShortName(row.Name), row.Why)
		if slices.Contains(c.Outside, b.pkg.PkgPath) && b.fn == nil {
			d.WithHelp("let a function of package %s return the value: the program computes its own instance of a variable", b.pkg.Name)
		} else if slices.Contains(c.Outside, b.pkg.PkgPath) {
			d.WithHelp("call %s on a package variable, or from a function of package %s: only then does it run outside of the program", b.name, b.pkg.Name)
		}
		if decl, _ := b.node.(*ast.FuncDecl); len(c.Settings.Kept[decl]) > 0 && c.Settings.Linkable {
			d.WithHelp("to configure the server, use another init function, which sets no variable that entity code uses")
		}
		d.WithHelp("%s", row.Instead)
		if row.Code == "SF1303" && strings.Contains(row.Instead, "//sfc:outside") {
			c.adviseClient(d, b)
		}
	case !c.foreignSeen[path] || c.Settings.Allowed && c.isLibraryCode(b):
		c.foreignSeen[path] = true
		c.refuseHostUse("SF1001", b, n, does+" "+name, "package "+path+" cannot be compiled as entity code").WithHelp(pure.WayOut)
	}
	return false
}

// onBadField reports whether a method is called on a field that is refused already, such as mu in u.mu.Lock().
func (c *Checker) onBadField(b *body, above []ast.Node) bool {
	sel, ok := parent(above).(*ast.SelectorExpr)
	if !ok {
		return false
	}
	if s := b.info().Selections[sel]; s != nil {
		t := s.Recv() // a promoted method: the embedded field is the bad one
		for _, i := range s.Index()[:len(s.Index())-1] {
			u, isStruct := source.Deref(t).Underlying().(*types.Struct)
			if !isStruct {
				break
			}
			if c.badFields[u.Field(i)] {
				return true
			}
			t = u.Field(i).Type()
		}
	}
	return c.badFields[receiverField(b, above)]
}

// receiverField returns the field on which a method is called, such as mu in u.mu.Lock(), or nil.
// above holds the nodes around the name of the method.
func receiverField(b *body, above []ast.Node) *types.Var {
	sel, ok := parent(above).(*ast.SelectorExpr)
	if !ok {
		return nil
	}
	inner, ok := ast.Unparen(sel.X).(*ast.SelectorExpr)
	if !ok {
		return nil
	}
	v, _ := b.info().ObjectOf(inner.Sel).(*types.Var)
	return v
}

// adviseClient adds help to d if the chain of calls to the I/O in b passes through a method of a
// type that is not an entity type. Such a method cannot have //sfc:outside, so the user needs other
// advice.
func (c *Checker) adviseClient(d *diag.Diagnostic, b *body) {
	for _, step := range c.steps(b) {
		p := step.pkg
		isMethod := step.fn != nil && step.fn.Signature().Recv() != nil && step.entity == nil
		if slices.Contains(c.Outside, p.PkgPath) || !c.Libraries.IsOwn(p) {
			return
		}
		if !isMethod {
			continue
		}
		d.WithHelp("a method cannot have //sfc:outside, but a function that calls %s can", step.name)
		hasEntities := slices.ContainsFunc(c.SortedEntities(), func(e *source.Entity) bool { return e.Obj.Pkg() == p.Types })
		if p != c.Main && !hasEntities {
			d.WithHelp("or, if package %s only calls other services, list %s under `outside` in sfc.yaml", p.Name, p.PkgPath)
		}
		return
	}
}

// omittedHelp is the help text for a use of an http.Response field that is omitted when the
// response enters the program.
const omittedHelp = "read it in a function with //sfc:outside, and return data"

func (c *Checker) checkLibraryVar(b *body, id *ast.Ident, v *types.Var, above []ast.Node) {
	if outside.IsOmitted(v) {
		c.refuse("SF1603", b, id, "uses the field "+v.Name()+" of an http.Response", "only its status, protocol and header enter the program").
			WithHelp(omittedHelp)
	}
	if v.Pkg() == nil || v.IsField() || v.Parent() != v.Pkg().Scope() {
		return
	}
	if init := c.Inits.Setter(v); init != nil {
		c.missedInits = append(c.missedInits, init)
		c.refuse("SF1204", b, id, "uses the package variable "+v.Name(), "an init function that can only run outside of the program may set it").
			WithRelated(c.Position(init.Name), "this function does what entity code cannot, such as I/O").
			WithHelp("set the variable in its declaration or in another init function, or get its value from an outside function")
	}
	if c.ours(v.Pkg()) {
		if isGenerator(v.Type()) && !b.init {
			c.refuseHostUse("SF1307", b, id, "draws from the generator "+v.Name(), "it lasts from request to request, so a repeated request would draw other numbers").
				WithHelp("use the top-level functions of math/rand/v2: they are seeded by the request id").
				WithHelp("or make the generator in the method, from a seed: `rand.New(rand.NewPCG(seed, 0))`")
		}
		return
	}
	if c.foreign(v.Pkg()) {
		row := library.Lookup(v.Pkg().Path() + "." + v.Name())
		row.Allowed = row.Allowed || c.isSetup(b, row) && isPrintedTo(b, above)
		c.allowed(b, id, v.Pkg(), "uses", v.Pkg().Name()+"."+v.Name(), row)
	}
}

// isGenerator reports whether a type is a generator of random numbers, or a pointer to one.
func isGenerator(t types.Type) bool {
	n, ok := source.Deref(t).(*types.Named)
	if !ok || n.Obj().Pkg() == nil {
		return false
	}
	p := n.Obj().Pkg().Path()
	return p == "math/rand" || p == "math/rand/v2"
}

func (c *Checker) checkLibraryType(b *body, id *ast.Ident, o *types.TypeName) {
	if !c.foreign(o.Pkg()) || o.IsAlias() || source.StandIn(o.Type()) != "" || outside.IsResponse(o.Type()) || c.isPlainStruct(o) {
		return
	}
	if _, ok := o.Type().(*types.TypeParam); ok {
		return
	}
	save, row := library.LookupType(o.Pkg().Path() + "." + o.Name())
	row.Allowed = save != library.SaveRefused
	c.allowed(b, id, o.Pkg(), "uses", o.Pkg().Name()+"."+o.Name(), row)
}

// checkCgo refuses packages that import "C".
func (c *Checker) checkCgo() {
	for _, p := range c.Packages {
		if slices.Equal(p.GoFiles, p.CompiledGoFiles) { // cgo would have replaced some
			continue
		}
		for _, name := range p.GoFiles {
			fset := token.NewFileSet()
			f, err := parser.ParseFile(fset, name, nil, parser.ImportsOnly)
			if err != nil {
				continue
			}
			for _, i := range f.Imports {
				if i.Path.Value == `"C"` {
					at := fset.Position(i.Pos())
					c.Diags.Add(diag.New("SF1206", diag.Position{File: name, Line: at.Line, Col: at.Column}, "package %s uses cgo: there is no Go body to compile, and C can do anything", p.Name).
						WithHelp("write it in Go, or use the standard library"))
				}
			}
		}
	}
}
