// This file identifies the source of an outside function.

package lower

import (
	"crypto/sha256"
	"fmt"
	"go/ast"
	"go/types"
	"slices"
)

// digest returns a hash of the declaration of o, and of those in its package that it mentions, directly or not. Comments and positions do not
// count. It returns "" for a package whose source is not loaded.
func (c *compiler) digest(o types.Object) string {
	if m := c.Clients[o]; m != nil {
		o = m.Func.Origin()
	}
	p := c.Package[o.Pkg()]
	if p == nil {
		return ""
	}
	declared := map[types.Object]ast.Node{}
	for _, file := range p.Syntax {
		ast.Inspect(file, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.FuncDecl:
				declared[p.TypesInfo.Defs[n.Name]] = n
				return false
			case *ast.ValueSpec:
				for _, name := range n.Names {
					declared[p.TypesInfo.Defs[name]] = n
				}
			}
			return true
		})
	}
	var text []byte
	for list, i := []types.Object{o}, 0; i < len(list) && declared[list[i]] != nil; i++ {
		for n := range ast.Preorder(declared[list[i]]) {
			text = append(text, ownText(n)...)
			id, _ := n.(*ast.Ident)
			if used := p.TypesInfo.Uses[id]; used != nil && declared[used] != nil && !slices.Contains(list, used) {
				list = append(list, used)
			}
		}
	}
	return fmt.Sprintf("%.8x", sha256.Sum256(text))
}

// ownText describes what the children of a node leave open.
func ownText(n ast.Node) string {
	switch n := n.(type) {
	case *ast.Comment, *ast.CommentGroup:
		return ""
	case ast.Expr:
		return types.ExprString(n)
	case *ast.AssignStmt:
		return n.Tok.String()
	case *ast.IncDecStmt:
		return n.Tok.String()
	case *ast.BranchStmt:
		return n.Tok.String()
	case *ast.BlockStmt:
		return fmt.Sprint("{", len(n.List))
	}
	return fmt.Sprintf("%T", n)
}
