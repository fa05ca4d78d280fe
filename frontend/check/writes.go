// This file refuses assignments to package variables in requests. Package alias finds writes to the memory that these
// variables refer to.

package check

import (
	"go/ast"
	"go/types"

	"github.com/stateful-entities/sfc/frontend/source"
)

// checkWrites refuses assignments to package variables in a body that requests run. It skips generators of random
// numbers, because checkLibrary refuses their use.
func (c *Checker) checkWrites(b *body) {
	if b.init {
		return
	}
	seen := map[*types.Var]bool{}
	source.EachWrite(b.node, func(place ast.Expr, at ast.Node) {
		v := source.RootVar(b.info(), place)
		if _, address := at.(*ast.UnaryExpr); address || v == nil || seen[v] || isGenerator(v.Type()) {
			return
		}
		if !c.ours(v.Pkg()) || v.Parent() != v.Pkg().Scope() {
			return // no package variable
		}
		seen[v] = true
		d := c.refuse("SF1204", b, at, "writes to the package variable "+v.Name(), "it belongs to one process: it is not stored, not rolled back, and other machines have another one").
			WithRelated(c.Position(source.Place(v)), "declared here")
		if c.isLazyInitialization(b, at) {
			d.WithHelp("set the variable in its declaration or in an init function, and not in a sync.Once").
				WithHelp("or use the variable and the sync.Once only in functions with //sfc:pure")
			return
		}
		d.WithHelp("keep what must be remembered in an entity: a field, or an entity of its own (`sfc.Get[Counter](\"visits\").Add(1)`)").
			WithHelp("variables that only initialisation sets are fine")
	})
}

// isLazyInitialization reports whether a sync.Once runs the write in b.
func (c *Checker) isLazyInitialization(b *body, write ast.Node) bool {
	if b.from != nil && b.from.fn != nil { // the caller may pass b to the sync.Once
		b = b.from
	}
	return b.fn != nil && liesIn(write, c.runOnce(b.fn))
}
