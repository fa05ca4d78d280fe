// This file identifies the source of an outside function.

package lower

import (
	"crypto/sha256"
	"fmt"
	"go/ast"
	"go/types"
	"regexp"

	"golang.org/x/tools/go/types/typeutil"

	"github.com/stateful-entities/sfc/ir"
)

// Describe adds the digests and constants of the outside functions to the IR. That reads much of an SDK, so only the last pass does it.
func (r *Result) Describe() {
	for _, describe := range r.undescribed {
		describe()
	}
}

// describeSource sets the fields of f that describe the declaration of o, and those in its package that it mentions, directly or not. It does
// nothing for a package whose source is not loaded.
//
// The digest consists of two hashes. The first ignores comments and positions, and is all that earlier releases have. The second also ignores log
// lines, and the names of functions and variables, and it includes init functions and the methods behind interfaces.
func (c *compiler) describeSource(f *ir.Func, o types.Object) {
	if m := c.Clients[o]; m != nil {
		o = m.Func.Origin()
	}
	p := c.Package[o.Pkg()]
	if p == nil {
		return
	}
	declared := map[types.Object]ast.Node{}
	implicit := map[string][]types.Object{}
	for _, file := range p.Syntax {
		ast.Inspect(file, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.FuncDecl:
				declared[p.TypesInfo.Defs[n.Name]] = n
				if n.Recv != nil || n.Name.Name == "init" {
					implicit[n.Name.Name] = append(implicit[n.Name.Name], p.TypesInfo.Defs[n.Name])
				}
				return false
			case *ast.TypeSpec:
				return false
			case *ast.ValueSpec:
				for _, name := range n.Names {
					declared[p.TypesInfo.Defs[name]] = n
				}
			}
			return true
		})
	}
	var text, essence []byte
	for _, d := range mentionedBy(p.TypesInfo, o, declared, nil) {
		for n := range ast.Preorder(d) {
			text = append(text, ownText(n)...)
		}
	}
	numbers := map[types.Object]int{}
	for _, d := range mentionedBy(p.TypesInfo, o, declared, implicit) {
		c.noteConstants(f, p.TypesInfo, d)
		essence = appendEssence(essence, p.TypesInfo, d, numbers)
	}
	f.Digest = fmt.Sprintf("%.8x %.8x", sha256.Sum256(text), sha256.Sum256(essence))
}

// mentionedBy returns the declaration of o, and those that it mentions, directly or not. Of the functions in implicit, a package variable counts as a
// mention of each init, and a method of an interface as one of each method with its name.
func mentionedBy(info *types.Info, o types.Object, declared map[types.Object]ast.Node, implicit map[string][]types.Object) (found []ast.Node) {
	list, seen := []types.Object{o}, map[types.Object]bool{o: true}
	add := func(x types.Object) {
		if x != nil && declared[x] != nil && !seen[x] {
			list, seen[x] = append(list, x), true
		}
	}
	for i := 0; i < len(list) && declared[list[i]] != nil; i++ {
		found = append(found, declared[list[i]])
		for n := range ast.Preorder(found[i]) {
			id, _ := n.(*ast.Ident)
			used := info.Uses[id]
			add(used)
			_, isVar := used.(*types.Var)
			_, isFunc := used.(*types.Func)
			name := ""
			if isVar && declared[used] != nil {
				name = "init"
			} else if isFunc && declared[used] == nil {
				name = used.Name()
			}
			for _, x := range implicit[name] {
				add(x)
			}
		}
	}
	return found
}

// appendEssence describes a declaration without its log lines. The functions and variables that it declares get numbers in place of their names.
func appendEssence(text []byte, info *types.Info, declaration ast.Node, numbers map[types.Object]int) []byte {
	ast.Inspect(declaration, func(n ast.Node) bool {
		if _, isComment := n.(*ast.CommentGroup); isComment || isLogLine(info, n) {
			return false
		}
		text = fmt.Appendf(text, "%T", n) // nil ends a node
		switch n := n.(type) {
		case *ast.Ident:
			if v, ok := info.Defs[n].(*types.Var); info.Defs[n] != nil && (!ok || !v.IsField()) {
				numbers[info.Defs[n]] = len(numbers)
			}
			if number, ok := numbers[info.ObjectOf(n)]; ok {
				text = fmt.Append(text, number)
			} else {
				text = append(text, n.Name...)
			}
		case *ast.BinaryExpr:
			text = fmt.Append(text, n.Op)
		case *ast.UnaryExpr:
			text = fmt.Append(text, n.Op)
		case *ast.SliceExpr:
			text = fmt.Append(text, n.Low == nil)
		case *ast.ForStmt:
			text = fmt.Append(text, n.Init == nil)
		case *ast.CallExpr:
			text = fmt.Append(text, n.Ellipsis.IsValid())
		case *ast.BasicLit, *ast.AssignStmt, *ast.IncDecStmt, *ast.BranchStmt:
			text = append(text, ownText(n)...)
		}
		return true
	})
	return text
}

// logCall matches the functions that write the log, and those that only prepare its arguments.
var logCall = regexp.MustCompile(`^((log|fmt|\(\*log\.Logger\))\.(Print|Sprint)|\(?\*?log/slog\.|\(error\)\.Error)`)

// isLogLine reports whether n is a call that only writes the log.
func isLogLine(info *types.Info, n ast.Node) (is bool) {
	if _, ok := n.(*ast.ExprStmt); !ok {
		return false
	}
	for part := range ast.Preorder(n) {
		if call, ok := part.(*ast.CallExpr); ok {
			to, ok := typeutil.Callee(info, call).(*types.Func)
			if !ok || !logCall.MatchString(to.FullName()) {
				return false
			}
			is = true
		}
	}
	return is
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
