// This file finds the initializers that pure functions do not need.

package outside

import (
	"cmp"
	"go/ast"
	"go/types"
	"maps"
	"regexp"
	"slices"

	"golang.org/x/tools/go/types/typeutil"

	"github.com/stateful-entities/sfc/frontend/internal/pure"
)

// An Initializer is an init function of the user's module, or a declaration of package variables.
type Initializer struct {
	Node   ast.Node // an *ast.FuncDecl or an *ast.ValueSpec
	Info   *types.Info
	Needed bool
	IO     *ast.Ident // where it evidently does I/O, or nil; only set if Needed is true
}

// needs collects the code that a set of root declarations needs.
type needs struct {
	*Code
	declarations map[ast.Node]bool
	libraries    map[string]bool // the results of libraryOf for all that the declarations name
}

// Initializers returns the initializers of the user's module in source order. An initializer is
// marked as needed in three cases: the roots refer to its variables, directly or indirectly; it may
// change a needed variable; or it configures a library that the needed code uses.
//
// The methods of a needed type are needed too, since a library may call them. The exception is a
// type for which isEntity returns true.
func (c *Code) Initializers(roots []types.Object, isEntity func(types.Type) bool) (list []Initializer) {
	own := map[ast.Node]types.Object{}
	for o, d := range c.all() {
		_, isVariable := o.(*types.Var)
		fn, _ := d.node.(*ast.FuncDecl)
		if (isVariable || fn != nil && !runsLate(fn)) && !c.IsStandard(o.Pkg()) && c.moduleOf(o.Pkg()).Main {
			own[d.node] = o
		}
	}
	nodes := slices.SortedFunc(maps.Keys(own), func(a, b ast.Node) int { return cmp.Compare(a.Pos(), b.Pos()) })
	n := needs{Code: c, declarations: map[ast.Node]bool{}, libraries: map[string]bool{}}
	for len(roots) > 0 {
		n.add(roots, isEntity)
		roots = nil
		for _, node := range nodes {
			if !n.declarations[node] && n.isAffectedBy(own[node]) {
				roots = append(roots, own[node])
			}
		}
	}
	for _, node := range nodes {
		x := Initializer{Node: node, Info: c.all()[own[node]].info, Needed: n.declarations[node]}
		if x.Needed {
			x.IO = c.firstIO(own[node])
		}
		list = append(list, x)
	}
	return list
}

// add marks as needed the declarations of the objects, and everything that those declarations refer
// to, directly or indirectly.
func (n needs) add(objects []types.Object, isEntity func(types.Type) bool) {
	for ; len(objects) > 0; objects = objects[1:] {
		o := objects[0]
		if fn, ok := o.(*types.Func); ok {
			o = fn.Origin()
		}
		n.libraries[n.libraryOf(o)] = true
		d := n.all()[o]
		_, isType := o.(*types.TypeName)
		if d == nil || n.declarations[d.node] || isType && isEntity(o.Type()) {
			continue
		}
		n.declarations[d.node] = true
		for part := range ast.Preorder(d.node) {
			if id, ok := part.(*ast.Ident); ok && d.info.Uses[id] != nil {
				objects = append(objects, d.info.Uses[id])
			}
		}
		if t, ok := o.Type().(*types.Named); ok && isType {
			for m := range t.Methods() {
				if m.Exported() || n.isInInterface(m) {
					objects = append(objects, m)
				}
			}
		}
	}
}

// isInInterface reports whether an interface in the package of m has a method with the name of m.
func (c *Code) isInInterface(m *types.Func) bool {
	for _, o := range c.all()[m].info.Defs {
		fn, ok := o.(*types.Func)
		if ok && fn.Name() == m.Name() && fn.Signature().Recv() != nil && types.IsInterface(fn.Signature().Recv().Type()) {
			return true
		}
	}
	return false
}

// registries lists the packages of the standard library whose results depend on global state, such
// as the formats that are registered with package image.
var registries = []string{"archive/zip", "crypto", "encoding/gob", "image", "mime"}

// libraryOf returns the path of the module that o belongs to, unless that is the user's module. For
// an object of the standard library, it returns the path of the package if that is in registries.
// In all other cases it returns "".
func (c *Code) libraryOf(o types.Object) string {
	switch {
	case o.Pkg() == nil:
	case slices.Contains(registries, o.Pkg().Path()):
		return o.Pkg().Path()
	case !c.IsStandard(o.Pkg()) && !c.moduleOf(o.Pkg()).Main:
		return c.moduleOf(o.Pkg()).Path
	}
	return ""
}

// isAffectedBy reports whether the initializer of o may change what the needed code computes.
func (n needs) isAffectedBy(o types.Object) bool {
	for v, changes := range n.all().changedBy(o) {
		if d := n.all()[v]; changes && d != nil && n.declarations[d.node] && n.libraryOf(v) == "" {
			return true
		}
	}
	configures, usesLibrary, mayConnect := false, false, false
	isNeeded := func(x types.Object) bool { return n.libraryOf(x) != "" && n.libraries[n.libraryOf(x)] }
	n.Inspect(o, func(info *types.Info, node ast.Node) {
		configures = configures || slices.ContainsFunc(configured(info, node), isNeeded)
		if id, ok := node.(*ast.Ident); ok && info.Uses[id] != nil {
			x := info.Uses[id]
			usesLibrary = usesLibrary || isNeeded(x)
			mayConnect = mayConnect || pure.EffectOf(x) != "" || n.libraryOf(x) != "" && !isNeeded(x)
		}
	})
	return configures || usesLibrary && !mayConnect
}

// configured returns the objects that n may configure: the package variables that n assigns to, or
// the function that n calls if the call seems to be made for its side effect. That is assumed if
// the result is not used, or if the function has a name such as Register.
func configured(info *types.Info, n ast.Node) (list []types.Object) {
	call, _ := n.(*ast.CallExpr)
	switch n := n.(type) {
	case *ast.AssignStmt:
		for _, place := range n.Lhs {
			if entry, ok := place.(*ast.IndexExpr); ok {
				place = entry.X
			}
			if v, _ := Chain(info, place); v != nil {
				list = append(list, v)
			}
		}
	case *ast.IncDecStmt:
		return configured(info, &ast.AssignStmt{Lhs: []ast.Expr{n.X}})
	case *ast.ExprStmt:
		call, _ = n.X.(*ast.CallExpr)
	}
	if call == nil {
		return list
	}
	fn := typeutil.StaticCallee(info, call)
	if fn == nil {
		return list
	}
	isGlobal := fn.Signature().Recv() == nil
	if method, ok := call.Fun.(*ast.SelectorExpr); ok && !isGlobal {
		v, _ := Chain(info, method.X)
		isGlobal = v != nil && v.Pkg() == fn.Pkg()
	}
	if n != call || isGlobal && registers.MatchString(fn.Name()) {
		list = append(list, fn)
	}
	return list
}

// registers matches the names of the functions with which libraries are usually configured.
var registers = regexp.MustCompile(`^(Must)?(Register|Load|Add|Set|Use|Enable|Disable|Init|Configure|Build)`)

// firstIO returns a place at which the initializer of o evidently does I/O, or nil.
func (c *Code) firstIO(o types.Object) (first *ast.Ident) {
	c.Inspect(o, func(info *types.Info, n ast.Node) {
		if id, ok := n.(*ast.Ident); ok && first == nil && pure.EffectOf(info.Uses[id]) == pure.IO {
			first = id
		}
	})
	return first
}
