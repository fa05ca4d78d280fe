// This file divides the initialization of a program with settings between the server and entity code.

package outside

import (
	"go/ast"
	"go/types"
	"slices"

	"golang.org/x/tools/go/types/typeutil"
)

// Settings says what the initialization of entity code may do, and what it must include.
type Settings struct {
	Allowed  bool  // it may read the environment, and end the process
	Kept     Inits // the init functions that do so, or depend on it, and are entity code
	Linkable bool  // a server can initialize the program's packages as plain Go

	LeftOut []types.Object    // the initializers in pending.Work.Suspects that cannot be entity code
	Loggers map[ast.Node]bool // the result of [Code.ServerLoggers], if Allowed is set
}

// Using returns the init functions of entity code that need a declaration for which refused is true.
func (c *Code) Using(refused func(ast.Node) bool) Inits {
	found := Inits{}
	for o, d := range c.all() {
		decl, ok := d.node.(*ast.FuncDecl)
		if ok && !runsLate(decl) && c.Inits[decl] == nil && c.Staying[decl] == nil && c.all().reaches(refused, o) {
			found[decl] = c.all().changedBy(o)
		}
	}
	return found
}

// all returns the declarations of the program.
func (c *Code) all() code {
	if c.declared == nil {
		c.declared, c.assigned = declarations(c.Packages), c.assignments()
	}
	return c.declared
}

// Names reports whether the declaration n, or one that it needs, names an object for which is holds.
func (c *Code) Names(n ast.Node, is func(types.Object) bool) bool {
	for o, d := range c.all() {
		if d.node == n {
			return c.Needs(o, is)
		}
	}
	return false
}

// Needs is like [Code.Names] for the declaration of root.
func (c *Code) Needs(root types.Object, is func(types.Object) bool) bool {
	names := func(d *declaration) bool {
		for n := range ast.Preorder(d.node) {
			id, _ := n.(*ast.Ident)
			if o := d.info.Uses[id]; o != nil && o.Pkg() != nil && is(o) {
				return true
			}
		}
		return false
	}
	return c.all().search(names, root)
}

// CallsAtStart reports whether the initialization of the packages leads to a function of the given package, by static calls.
func (c *Code) CallsAtStart(path string) (found bool) {
	var queue []*declaration
	add := func(d *declaration) {
		if d != nil && !slices.Contains(queue, d) {
			queue = append(queue, d)
		}
	}
	for o, d := range c.all() {
		if o != nil && c.isOwn(o.Pkg()) && !runsLate(d.node) {
			queue = append(queue, d)
		}
	}
	for i := 0; i < len(queue); i++ {
		ast.PreorderStack(queue[i].node, nil, func(n ast.Node, above []ast.Node) bool {
			switch n := n.(type) {
			case *ast.FuncLit:
				call, ok := above[len(above)-1].(*ast.CallExpr)
				return ok && call.Fun == n
			case *ast.CallExpr:
				if fn := typeutil.StaticCallee(queue[i].info, n); fn != nil && fn.Pkg() != nil {
					found = found || fn.Pkg().Path() == path
					add(c.all()[fn.Origin()])
				}
			}
			return true
		})
	}
	return found
}
