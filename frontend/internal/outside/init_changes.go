// This file finds the variables that an init function may change.

package outside

import (
	"go/ast"
	"go/token"
	"go/types"
	"maps"
	"slices"
	"strings"

	"golang.org/x/tools/go/packages"
	"golang.org/x/tools/go/types/typeutil"
)

// InitsIn returns the init functions in a file of the package p.
func (c *Code) InitsIn(p *packages.Package, file *ast.File) Inits {
	found := Inits{}
	for _, d := range file.Decls {
		if decl, ok := d.(*ast.FuncDecl); ok && !runsLate(decl) {
			found[decl] = maps.Clone(c.ChangedByInit(p, p.TypesInfo.Defs[decl.Name]))
		}
	}
	return found
}

// ChangedByInit returns the package variables that o may set or change. o is either an init
// function of p, or a variable of p, in which case the variable's initializer is meant.
//
// Initialization code can only run the code of p and of its imports, so only that code is searched.
// As a result, whether one library compiles does not depend on the other libraries of the program.
func (c *Code) ChangedByInit(p *packages.Package, o types.Object) map[*types.Var]bool {
	if c.changedByInit == nil {
		c.changedByInit, c.imported = map[types.Object]map[*types.Var]bool{}, map[*packages.Package]code{}
	}
	if c.imported[p] == nil {
		c.imported[p] = c.importedBy(p)
	}
	if c.changedByInit[o] == nil {
		imported, changed := c.imported[p], map[*types.Var]bool{}
		imported.search(func(d *declaration) bool { imported.noteChangedTables(d, changed); return false }, o)
		imported.addSiblings(changed)
		c.changedByInit[o] = changed
	}
	return c.changedByInit[o]
}

// addSiblings adds to set the variables that are initialized by the same call as a variable in set.
// Such variables may share memory, as in var Get, Set = newCell().
func (c code) addSiblings(set map[*types.Var]bool) {
	for v := range set {
		if c[v] == nil {
			continue
		}
		if spec, ok := c[v].node.(*ast.ValueSpec); ok && len(spec.Values) == 1 {
			for _, name := range spec.Names {
				set[c[v].info.Defs[name].(*types.Var)] = true
			}
		}
	}
}

// importedBy returns the declarations of p, and of the packages that p imports directly or
// indirectly.
func (c *Code) importedBy(p *packages.Package) code {
	paths := map[string]bool{}
	for q := range packages.Postorder([]*packages.Package{p}) {
		paths[q.PkgPath] = true
	}
	imported := maps.Clone(c.all())
	maps.DeleteFunc(imported, func(o types.Object, _ *declaration) bool { return o == nil || !paths[o.Pkg().Path()] })
	return imported
}

// noteChangedTables is like [code.noteChanged], but leaves out the variables that d certainly only
// reads, such as the table of a binary search.
func (c code) noteChangedTables(d *declaration, changed map[*types.Var]bool) {
	suspected := map[*types.Var]bool{}
	c.noteChanged(d, suspected, nil, 0)
	ast.PreorderStack(d.node, nil, func(n ast.Node, above []ast.Node) bool {
		e, _ := n.(ast.Expr)
		v, isVariable := packageLevel(d.info, e).(*types.Var)
		if suspected[v] && !(reader{c, d, map[types.Object]bool{}}).onlyReads(e, above) {
			changed[v] = true
		}
		return !isVariable
	})
}

// A reader decides whether a value is only read. It follows the value through the expressions,
// local variables and calls of a declaration. Each path must end in a copy that contains no
// references, such as a number or a string. Any other use counts as a write.
type reader struct {
	all code
	*declaration
	followed map[types.Object]bool
}

// onlyReads reports whether the syntax around e neither changes the memory of e nor keeps a
// reference to it. above holds the ancestors of e, with the parent last.
func (r reader) onlyReads(e ast.Expr, above []ast.Node) bool {
	isPart := false // the parent denotes e itself, a part of e, or the address of e
	switch up := above[len(above)-1].(type) {
	case *ast.ParenExpr, *ast.StarExpr:
		isPart = true
	case *ast.IndexExpr:
		isPart = up.X == e
	case *ast.SliceExpr:
		isPart = up.X == e
	case *ast.UnaryExpr:
		isPart = up.Op == token.AND
	case *ast.SelectorExpr:
		if method, ok := r.info.Uses[up.Sel].(*types.Func); ok {
			return r.readsParameter(method, method.Origin().Signature().Recv())
		}
		isPart = true
	case *ast.RangeStmt:
		_, isIterator := r.info.TypeOf(e).Underlying().(*types.Signature)
		return up.X == e && !isIterator && r.readsCopy(up.Key) && r.readsCopy(up.Value)
	case *ast.AssignStmt:
		i := slices.Index(up.Rhs, e)
		if i < 0 { // e is assigned to, which is harmless only for a local variable
			return r.local(e) != nil
		}
		return r.readsCopy(up.Lhs[i])
	case *ast.IncDecStmt:
		return false
	case *ast.CallExpr:
		return isFlat(r.info.TypeOf(e)) || r.readsArgument(up, slices.Index(up.Args, e))
	}
	if isPart {
		return r.onlyReads(above[len(above)-1].(ast.Expr), above[:len(above)-1])
	}
	return isFlat(r.info.TypeOf(e))
}

// readsCopy reports whether a value that is assigned to place is afterwards only read through
// place. place may be nil.
func (r reader) readsCopy(place ast.Expr) bool {
	id, _ := place.(*ast.Ident)
	if place == nil || id != nil && id.Name == "_" {
		return true
	}
	return isFlat(r.info.TypeOf(place)) || r.local(place) != nil && r.readsLocal(r.local(place))
}

// local returns the local variable or parameter that e names, or nil. It returns nil for a named
// result.
func (r reader) local(e ast.Expr) *types.Var {
	id, _ := e.(*ast.Ident)
	v, ok := r.info.ObjectOf(id).(*types.Var)
	if !ok || v.Kind() != types.LocalVar && v.Kind() != types.ParamVar {
		return nil
	}
	return v
}

// readingLibrary lists name prefixes of standard functions that only read their slice arguments,
// and return no part of them.
var readingLibrary = []string{"bytes.Compare", "bytes.Contains", "bytes.Equal", "bytes.Has", "bytes.Index", "bytes.Join", "sort.Search", "strings.Join"}

func (r reader) readsArgument(call *ast.CallExpr, i int) bool {
	fn := typeutil.StaticCallee(r.info, call)
	switch {
	case fn == nil || i < 0:
		return typeutil.Callee(r.info, call) == types.Universe.Lookup("len")
	case r.all[fn.Origin()] == nil:
		return slices.ContainsFunc(readingLibrary, func(name string) bool { return strings.HasPrefix(fn.FullName(), name) })
	}
	sig := fn.Origin().Signature()
	return !sig.Variadic() && len(call.Args) == sig.Params().Len() && r.readsParameter(fn, sig.Params().At(i))
}

func (r reader) readsParameter(fn *types.Func, param *types.Var) bool {
	d := r.all[fn.Origin()]
	return isFlat(param.Type()) || d != nil && (reader{r.all, d, r.followed}).readsLocal(param)
}

func (r reader) readsLocal(v types.Object) bool {
	if r.followed[v] {
		return true
	}
	r.followed[v] = true
	reads := true
	ast.PreorderStack(r.node, nil, func(n ast.Node, above []ast.Node) bool {
		if id, ok := n.(*ast.Ident); ok && r.info.Uses[id] == v {
			reads = reads && r.onlyReads(id, above)
		}
		return reads
	})
	return reads
}

// Blocked returns the initializers whose code is refused. If there are none, it returns the
// initializers that use a variable of a package with a refused init function, because that use
// would bring the init function into the program.
func (c *Code) Blocked(initializers []types.Object, refused func(ast.Node) bool) []types.Object {
	all, hasRefusedInit := c.all(), map[*types.Package]bool{}
	isFree := func(o types.Object) bool { return !all.reaches(refused, o) }
	if blocked := slices.DeleteFunc(slices.Clone(initializers), isFree); len(blocked) > 0 {
		return blocked
	}
	for o, d := range all {
		if decl, ok := d.node.(*ast.FuncDecl); ok && !runsLate(decl) && !isFree(o) {
			hasRefusedInit[o.Pkg()] = true
		}
	}
	bringsInit := func(o types.Object) bool {
		_, isVariable := o.(*types.Var)
		return isVariable && all[o] != nil && hasRefusedInit[o.Pkg()]
	}
	return slices.DeleteFunc(slices.Clone(initializers), func(o types.Object) bool { return !bringsInit(o) && !c.Needs(o, bringsInit) })
}
