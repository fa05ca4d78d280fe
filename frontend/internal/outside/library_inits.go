// This file finds the variables that the init functions of a library may set.

package outside

import (
	"go/ast"
	"go/token"
	"go/types"
	"maps"
	"slices"

	"golang.org/x/tools/go/packages"
)

// InitsIn returns the init functions in a file of the library package p.
//
// Such a function only runs the code of p and of its imports. So whether one library compiles does
// not depend on the other libraries of the program.
func (c *Code) InitsIn(p *packages.Package, file *ast.File) Inits {
	found := Inits{}
	var imported code
	for _, d := range file.Decls {
		decl, ok := d.(*ast.FuncDecl)
		if !ok || runsLate(decl) {
			continue
		}
		if imported == nil {
			imported = c.importedBy(p)
		}
		changed := map[*types.Var]bool{}
		note := func(d *declaration) bool { imported.noteChangedTables(d, p.Types, changed); return false }
		imported.search(note, p.TypesInfo.Defs[decl.Name])
		found[decl] = changed
	}
	return found
}

// importedBy returns the declarations of p, and of the packages that it imports directly or not.
func (c *Code) importedBy(p *packages.Package) code {
	paths := map[string]bool{}
	for q := range packages.Postorder([]*packages.Package{p}) {
		paths[q.PkgPath] = true
	}
	imported := maps.Clone(c.all())
	maps.DeleteFunc(imported, func(o types.Object, _ *declaration) bool { return o == nil || !paths[o.Pkg().Path()] })
	return imported
}

// noteChangedTables is like [code.noteChanged], but leaves out the tables of which d only copies
// elements without references. d runs for an init function of the package p. The parts of another
// package's table that d passes on, as to a binary search, count as copies too.
func (c code) noteChangedTables(d *declaration, p *types.Package, changed map[*types.Var]bool) {
	suspected := map[*types.Var]bool{}
	c.noteChanged(d, suspected, nil, 0)
	ast.PreorderStack(d.node, nil, func(n ast.Node, above []ast.Node) bool {
		e, _ := n.(ast.Expr)
		v, isVariable := packageLevel(d.info, e).(*types.Var)
		if suspected[v] && !(tableReader{d, v.Pkg() != p}).copiesElements(e, above) {
			changed[v] = true
		}
		return !isVariable
	})
}

// A tableReader is a declaration that names a table.
type tableReader struct {
	*declaration
	trustsSlices bool
}

// copiesElements reports whether the nodes above e only take its length, or copy parts of it that
// have no references.
func (d tableReader) copiesElements(e ast.Expr, above []ast.Node) bool {
	switch up := above[len(above)-1].(type) {
	case *ast.IndexExpr:
		if up.X == e {
			return d.copiesElements(up, above[:len(above)-1])
		}
	case *ast.SliceExpr:
		if up.X == e {
			return d.copiesElements(up, above[:len(above)-1])
		}
	case *ast.ParenExpr:
		return d.copiesElements(up, above[:len(above)-1])
	case *ast.SelectorExpr:
		if method, ok := d.info.Uses[up.Sel].(*types.Func); ok {
			return isFlat(method.Signature().Recv().Type())
		}
		return d.copiesElements(up, above[:len(above)-1])
	case *ast.RangeStmt:
		isCopy := func(x ast.Expr) bool { return x == nil || types.ExprString(x) == "_" || d.isFlatValue(x) }
		return up.X == e && isCopy(up.Key) && isCopy(up.Value)
	case *ast.AssignStmt:
		return !slices.Contains(up.Lhs, e) && d.isFlatValue(e)
	case *ast.UnaryExpr:
		return up.Op != token.AND && d.isFlatValue(e)
	case *ast.IncDecStmt:
		return false
	case *ast.CallExpr:
		if builtin, ok := d.info.Uses[nameIn(d.info, up.Fun)].(*types.Builtin); ok && up.Args[0] == e {
			return builtin.Name() == "len"
		}
	}
	return d.isFlatValue(e)
}

func (d tableReader) isFlatValue(e ast.Expr) bool {
	t := d.info.TypeOf(e)
	if pair, ok := t.(*types.Tuple); ok { // v, ok := table[key]
		t = pair.At(0).Type()
	}
	if list, ok := t.Underlying().(*types.Slice); ok && d.trustsSlices {
		t = list.Elem()
	}
	return isFlat(t)
}
