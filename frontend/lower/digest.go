// This file identifies the source of an outside function.

package lower

import (
	"crypto/sha256"
	"fmt"
	"go/ast"
	"go/types"
	"regexp"
	"strconv"

	"golang.org/x/tools/go/packages"
	"golang.org/x/tools/go/types/typeutil"

	"github.com/stateful-entities/sfc/frontend/internal/generic"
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
	if c.outlines[p.Types] == nil {
		c.outlines[p.Types] = outlineOf(p)
	}
	var text, essence []byte
	for _, d := range c.outlines[p.Types].mentionedBy(o, false) {
		for n := range ast.Preorder(d.node) {
			text = append(text, ownText(n)...)
		}
	}
	numbers := map[types.Object]int{}
	for _, d := range c.outlines[p.Types].mentionedBy(o, true) {
		for _, id := range d.values {
			c.noteConstants(f, p.TypesInfo, id)
		}
		essence = d.appendEssence(essence, numbers)
	}
	f.Digest = fmt.Sprintf("%.8x %.8x", sha256.Sum256(text), sha256.Sum256(essence))
}

// An outline has the functions, variables and constants of a package. Each is read once, because all functions of an SDK mention much the same code.
type outline struct {
	info     *types.Info
	declared map[types.Object]ast.Node
	implicit map[string][]types.Object // methods and init functions, by name
	read     map[ast.Node]*excerpt
}

// An excerpt is what digests need of a declaration.
type excerpt struct {
	node    ast.Node
	uses    []types.Object // functions, and what the package declares
	values  []*ast.Ident   // uses of constants
	essence []phrase
}

// A phrase is a piece of text, and the identifier that follows it, if any.
type phrase struct {
	text, name string
	object     types.Object
	declares   bool // a function or variable
}

func outlineOf(p *packages.Package) *outline {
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
	return &outline{p.TypesInfo, declared, implicit, map[ast.Node]*excerpt{}}
}

// excerpt returns that of a declaration.
func (p *outline) excerpt(declaration ast.Node) *excerpt {
	if d := p.read[declaration]; d != nil {
		return d
	}
	d := &excerpt{node: declaration, essence: essenceOf(p.info, declaration)}
	p.read[declaration] = d
	for n := range ast.Preorder(declaration) {
		id, _ := n.(*ast.Ident)
		used := p.info.Uses[id]
		if _, isFunc := used.(*types.Func); isFunc || p.declared[used] != nil {
			d.uses = append(d.uses, used)
		}
		if _, isConst := used.(*types.Const); isConst {
			d.values = append(d.values, id)
		}
	}
	return d
}

// mentionedBy returns the declaration of o, and those that it mentions, directly or not. If implicit is set, a package variable counts as a
// mention of each init, and a method of an interface as one of each method with its name.
func (p *outline) mentionedBy(o types.Object, implicit bool) (found []*excerpt) {
	list, seen := []types.Object{o}, map[types.Object]bool{o: true}
	add := func(x types.Object) {
		if x != nil && !seen[x] && p.declared[x] != nil {
			list, seen[x] = append(list, x), true
		}
	}
	added := map[string]bool{}
	for i := 0; i < len(list) && p.declared[list[i]] != nil; i++ {
		found = append(found, p.excerpt(p.declared[list[i]]))
		for _, used := range found[i].uses {
			add(used)
			name := ""
			if _, isVar := used.(*types.Var); isVar {
				name = "init"
			} else if p.declared[used] == nil {
				name = used.Name()
			}
			if !implicit || added[name] {
				continue
			}
			added[name] = true
			for _, x := range p.implicit[name] {
				add(x)
			}
		}
	}
	return found
}

// appendEssence appends d.essence. The functions and variables that d declares get numbers in place of their names.
func (d *excerpt) appendEssence(text []byte, numbers map[types.Object]int) []byte {
	for _, p := range d.essence {
		text = append(text, p.text...)
		if p.declares {
			numbers[p.object] = len(numbers)
		}
		if number, ok := numbers[p.object]; ok {
			text = strconv.AppendInt(text, int64(number), 10)
		} else {
			text = append(text, p.name...)
		}
	}
	return text
}

// essenceOf describes a declaration without its log lines.
func essenceOf(info *types.Info, declaration ast.Node) (list []phrase) {
	var text []byte
	ast.Inspect(declaration, func(n ast.Node) bool {
		if _, isComment := n.(*ast.CommentGroup); isComment || isLogLine(info, n) {
			return false
		}
		text = fmt.Appendf(text, "%T", n) // nil ends a node
		switch n := n.(type) {
		case *ast.Ident:
			v, isVar := info.Defs[n].(*types.Var)
			list = append(list, phrase{string(text), n.Name, info.ObjectOf(n), info.Defs[n] != nil && (!isVar || !v.IsField())})
			text = text[:0]
		case *ast.SelectorExpr:
			if generic.IsMethod(info.Uses[n.Sel]) {
				text = fmt.Append(text, info.Instances[n.Sel].TypeArgs)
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
	return append(list, phrase{text: string(text)})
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
