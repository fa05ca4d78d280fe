// This file finds the statements that start processes, and the calls for which processes wait.

package source

import (
	"go/ast"
	"go/types"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/tools/go/packages"
	"golang.org/x/tools/go/types/typeutil"
)

// Started returns the function that runs as a process because of n: f for the statement go f(x), and for the call
// time.AfterFunc(d, f). It returns nil if n starts no process.
func Started(info *types.Info, n ast.Node) ast.Expr {
	switch n := n.(type) {
	case *ast.GoStmt:
		return ast.Unparen(n.Call.Fun)
	case *ast.CallExpr:
		if IsAfterFunc(info, n) {
			return ast.Unparen(n.Args[1])
		}
	}
	return nil
}

// StartedLiteral returns the function literal that the variable f is declared with in the function root, if the variable is only ever started, as
// expire is by time.AfterFunc(d, expire). Otherwise it returns nil.
func StartedLiteral(info *types.Info, root ast.Node, f ast.Expr) (lit *ast.FuncLit) {
	id, ok := ast.Unparen(f).(*ast.Ident)
	if !ok || root == nil {
		return nil
	}
	v, uses := info.ObjectOf(id), 0
	EachAssigned(root, func(place, value ast.Expr) {
		if id, ok := place.(*ast.Ident); ok && v != nil && info.Defs[id] == v {
			lit, _ = ast.Unparen(value).(*ast.FuncLit)
		}
	})
	if lit == nil {
		return nil
	}
	for n := range ast.Preorder(root) {
		if id, ok := n.(*ast.Ident); ok && info.Uses[id] == v {
			uses++
		} else if id, ok := Started(info, n).(*ast.Ident); ok && info.Uses[id] == v {
			uses--
		}
	}
	if uses > 0 {
		return nil
	}
	return lit
}

// IsAfterFunc reports whether e is a call to time.AfterFunc.
func IsAfterFunc(info *types.Info, e *ast.CallExpr) bool {
	fn, ok := typeutil.Callee(info, e).(*types.Func)
	return ok && fn.FullName() == "time.AfterFunc" && len(e.Args) == 2
}

// Kept returns the functions and methods that declarations such as `var _ = remind` name. The program keeps them even if nothing calls them:
// processes from an earlier version may still run them.
func (l *Program) Kept() (list []*types.Func) {
	for _, p := range l.Packages {
		for _, i := range p.TypesInfo.InitOrder {
			if len(i.Lhs) != 1 || i.Lhs[0].Name() != "_" {
				continue
			}
			fn, ok := typeutil.Callee(p.TypesInfo, &ast.CallExpr{Fun: i.Rhs}).(*types.Func)
			if ok && l.Funcs[fn] != nil && fn.Signature().TypeParams().Len()+fn.Signature().RecvTypeParams().Len() == 0 {
				list = append(list, fn)
			}
		}
	}
	return list
}

// OutsideFunc returns the function or the variable that e names if it is declared in one of the packages in Outside, whose functions
// run outside of the program. The variable must hold a function. It also returns the functions in l.Clients, and those with //sfc:outside.
// Otherwise, OutsideFunc returns nil.
func (l *Program) OutsideFunc(info *types.Info, e ast.Expr) types.Object {
	var id *ast.Ident
	switch e := ast.Unparen(e).(type) {
	case *ast.Ident:
		id = e
	case *ast.SelectorExpr:
		id = e.Sel
	case *ast.IndexExpr:
		return l.OutsideFunc(info, e.X)
	case *ast.IndexListExpr:
		return l.OutsideFunc(info, e.X)
	default:
		return nil
	}
	if o := info.Uses[id]; o != nil && (l.Clients[o] != nil || l.isOutsideFunc(o)) {
		return o
	}
	return nil
}

func (l *Program) isOutsideFunc(o types.Object) bool {
	if l.Policy(o) != nil {
		return true
	}
	if o.Pkg() == nil || o.Parent() != o.Pkg().Scope() || !slices.Contains(l.Outside, o.Pkg().Path()) {
		return false
	}
	_, ok := o.Type().Underlying().(*types.Signature)
	return ok && o.Exported() && !l.OutsideCode().ServesEncoding(o)
}

// OutsideName returns the name of the function outside o, such as bank.Charge. If another package of the same name declares the same
// name, the folders around the package come first, as in stripe_client.Charge. Stored processes contain the name, so it must not depend
// on the order in which functions are met.
func (l *Program) OutsideName(o types.Object) string {
	if m := l.Clients[o]; m != nil && m.Compound != nil {
		return m.Compound.Name
	} else if m != nil {
		return l.OutsideName(m.Var) + "." + strings.Join(m.Path, ".")
	}
	if o.Pkg() == l.Main.Types && l.Policy(o) != nil {
		return o.Name()
	}
	if o.Pkg() == l.Main.Types && !l.isOutsideFunc(o) && !slices.ContainsFunc(l.Imported(), func(p *packages.Package) bool { return p.Name == o.Name() }) {
		return o.Name() // a client
	}
	folders := strings.Split(o.Pkg().Path(), "/")
	n := 0 // of the folders above the package that the name needs
	rivals := l.Imported()
	if slices.Contains(l.Packages[len(rivals):], l.Package[o.Pkg()]) {
		rivals = l.Packages
	}
	for _, p := range rivals {
		if p.Types == o.Pkg() || p.Name != o.Pkg().Name() || p.Types.Scope().Lookup(o.Name()) == nil {
			continue
		}
		for n = max(n, 1); n < len(folders)-1 && strings.HasSuffix(p.PkgPath, "/"+strings.Join(folders[len(folders)-1-n:], "/")); {
			n++
		}
	}
	prefix := o.Pkg().Name()
	if n > 0 {
		prefix = notInName.ReplaceAllString(strings.Join(folders[len(folders)-1-n:], "_"), "_")
	}
	return prefix + "." + o.Name()
}

var notInName = regexp.MustCompile(`\W`)
