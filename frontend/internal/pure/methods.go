// This file reduces pure methods to pure functions, before the types are checked. The method
//
//	//sfc:pure
//	func (m *Money) Add(n int) error { … }
//
// becomes an ordinary method, and a pure function with a name that no Go source can have:
//
//	func (m *Money) Add(n int) error { return Money.Add(m, n) }
//
//	//sfc:pure
//	func Money.Add(m *Money, n int) error { … }
//
// This way, interfaces, method values and embedding need no rules of their own. In a server, the
// pure function is linked to the real method, and its first argument becomes the receiver.

package pure

import (
	"fmt"
	"go/ast"
	"go/token"
	"go/types"
	"slices"
	"strings"
)

// SplitMethods replaces the pure methods of a file, except for those with type parameters.
func SplitMethods(file *ast.File) {
	var all []ast.Decl
	for _, d := range file.Decls {
		if m, ok := d.(*ast.FuncDecl); ok && canSplit(m) {
			fn := functionOf(m)
			all = append(all, forwarder(m, fn.Name.Name), fn)
		} else {
			all = append(all, d)
		}
	}
	file.Decls = all
}

// MethodOf returns the name of the method that the function o has replaced, or "".
func MethodOf(o types.Object) string {
	_, method, _ := strings.Cut(o.Name(), ".")
	return method
}

func canSplit(m *ast.FuncDecl) bool {
	isMarked := m.Doc != nil && slices.ContainsFunc(m.Doc.List, isDirective)
	isPlainMethod := m.Recv.NumFields() == 1 && m.Type.TypeParams == nil && token.IsIdentifier(ownerOf(m))
	return isMarked && m.Body != nil && isPlainMethod
}

func isDirective(line *ast.Comment) bool { return strings.Fields(line.Text)[0] == "//sfc:pure" }

// ownerOf returns the name of the type that has the method m.
func ownerOf(m *ast.FuncDecl) string {
	return strings.Trim(types.ExprString(m.Recv.List[0].Type), "(*)")
}

// functionOf returns the pure function with the body of m.
func functionOf(m *ast.FuncDecl) *ast.FuncDecl {
	params := &ast.FieldList{Opening: m.Recv.Opening, Closing: m.Type.Params.Closing}
	for _, field := range slices.Concat(m.Recv.List, m.Type.Params.List) {
		params.List = append(params.List, &ast.Field{Names: namesOf(field), Type: field.Type})
	}
	directive := m.Doc.List[slices.IndexFunc(m.Doc.List, isDirective)]
	return &ast.FuncDecl{
		Doc:  &ast.CommentGroup{List: []*ast.Comment{directive}},
		Name: &ast.Ident{NamePos: m.Name.Pos(), Name: ownerOf(m) + "." + m.Name.Name},
		Type: &ast.FuncType{Func: m.Type.Func, Params: params, Results: m.Type.Results},
		Body: m.Body,
	}
}

// namesOf returns the names of a field, or one blank name.
func namesOf(field *ast.Field) []*ast.Ident {
	if field.Names == nil {
		return []*ast.Ident{{NamePos: field.Pos(), Name: "_"}}
	}
	return field.Names
}

// forwarder returns a method with the signature of m that only calls the named function. The
// positions in the new body lie between the name of m and the body of m, so that each position in
// the original body belongs only to the pure function.
func forwarder(m *ast.FuncDecl, function string) *ast.FuncDecl {
	from, to := m.Name.Pos(), m.Body.Lbrace-1
	call := &ast.CallExpr{Fun: &ast.Ident{NamePos: from, Name: function}, Lparen: from, Rparen: to}
	pass := func(list *ast.FieldList) *ast.FieldList {
		copied := copyFields(list)
		for _, field := range copied.List {
			name := field.Names[0]
			if name.Name == "_" {
				name.Name = fmt.Sprint("sfcBlank", len(call.Args))
			}
			call.Args = append(call.Args, &ast.Ident{NamePos: name.Pos(), Name: name.Name})
			if _, isVariadic := field.Type.(*ast.Ellipsis); isVariadic {
				call.Ellipsis = to
			}
		}
		return copied
	}
	out := &ast.FuncDecl{Doc: m.Doc, Recv: pass(m.Recv), Name: m.Name}
	out.Type = &ast.FuncType{Func: m.Type.Func, Params: pass(m.Type.Params)}
	out.Body = &ast.BlockStmt{Lbrace: from, List: []ast.Stmt{&ast.ExprStmt{X: call}}, Rbrace: to}
	if m.Type.Results.NumFields() > 0 {
		out.Type.Results = copyFields(m.Type.Results)
		for _, field := range out.Type.Results.List {
			field.Names = nil
		}
		out.Body.List[0] = &ast.ReturnStmt{Return: from, Results: []ast.Expr{call}}
	}
	return out
}

// copyFields returns a list with one field and one new identifier for each variable of list.
func copyFields(list *ast.FieldList) *ast.FieldList {
	copied := &ast.FieldList{Opening: list.Opening, Closing: list.Closing}
	for _, field := range list.List {
		for _, name := range namesOf(field) {
			names := []*ast.Ident{{NamePos: name.Pos(), Name: name.Name}}
			copied.List = append(copied.List, &ast.Field{Names: names, Type: field.Type})
		}
	}
	return copied
}
