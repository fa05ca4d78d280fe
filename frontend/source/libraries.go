// This file tells the code of libraries from the user's own, and finds the types of the standard
// library that are plain data.

package source

import (
	"go/ast"
	"go/token"
	"go/types"
	"slices"
	"strings"

	"golang.org/x/tools/go/packages"

	"github.com/stateful-entities/sfc/frontend/library"
	"github.com/stateful-entities/sfc/ir"
)

// IsFound reports whether p belongs to the program only because entity code uses it, and not
// because the module or sfc.yaml has it.
func (l *Program) IsFound(p *types.Package) bool {
	loaded := l.Package[p]
	return loaded != nil && !sameModule(l.Main, loaded) && isBelow(p.Path(), l.Libraries.Found) && !isBelow(p.Path(), l.Libraries.Listed)
}

func isBelow(path string, roots []string) bool {
	return slices.ContainsFunc(roots, func(root string) bool { return strings.HasPrefix(path+"/", root+"/") })
}

// InLibrary reports whether the user cannot edit the code at pos in p: it belongs to another module
// that has no outside functions, or the Protobuf compiler has generated it.
func (l *Program) InLibrary(p *packages.Package, pos token.Pos) bool {
	if sameModule(l.Main, p) {
		return l.IsProtobuf(pos)
	}
	return l.IsFound(p.Types) || p.Module != nil && !isBelow(p.PkgPath, l.Outside)
}

// IsProtobuf reports whether pos is in a file that the Protobuf compiler has generated.
func (l *Program) IsProtobuf(pos token.Pos) bool {
	return pos.IsValid() && strings.HasSuffix(l.Fset.File(pos).Name(), ".pb.go")
}

// IsMessageCache reports whether f is one of the two fields in which a Protobuf message caches its
// type and its size. Protobuf sets both again when it needs them, so programs omit them.
func IsMessageCache(f *types.Var) bool {
	if f.Name() != "state" && f.Name() != "sizeCache" {
		return false
	}
	return strings.HasPrefix(f.Type().String(), "google.golang.org/protobuf/")
}

// IsMessage reports whether t is the struct of a Protobuf message.
func IsMessage(t types.Type) bool {
	s, isStruct := t.Underlying().(*types.Struct)
	if !isStruct || s.NumFields() == 0 || !IsMessageCache(s.Field(0)) {
		return false
	}
	return types.NewMethodSet(types.NewPointer(t)).Lookup(nil, "ProtoReflect") != nil
}

// IsPlainStruct reports whether obj is a struct of the standard library that the program declares
// by its fields, such as sql.NullString. All of them must be exported data, which rules out
// handles, and no method may decide how its values are printed or encoded.
func (l *Program) IsPlainStruct(obj *types.TypeName) bool {
	if !l.Settings.Allowed || obj.Pkg() == nil || l.Package[obj.Pkg()] != nil || hasRow(obj) {
		return false
	}
	first, _, _ := strings.Cut(obj.Pkg().Path(), "/")
	if _, isStruct := obj.Type().Underlying().(*types.Struct); !isStruct || strings.Contains(first, ".") {
		return false
	}
	return FindPart(obj.Type(), func(t types.Type) (found, inside bool) {
		switch t := t.(type) {
		case *types.TypeParam:
			return false, false
		case *types.Basic:
			return t.Kind() == types.Uintptr || t.Kind() == types.UnsafePointer, false
		case *types.Named:
			if t.Obj().Pkg() != nil && hasRow(t.Obj()) {
				return !library.CanStore(t.Obj().Pkg().Path() + "." + t.Obj().Name()), false
			}
			return !isOpenStruct(t), true
		}
		return IsCode(t) || types.IsInterface(t), true
	}) == nil
}

// hasRow reports whether the table of the standard library allows a type.
func hasRow(obj *types.TypeName) bool {
	save, _ := library.LookupType(obj.Pkg().Path() + "." + obj.Name())
	return save != library.SaveRefused
}

// isOpenStruct reports whether t is a struct whose exported fields are all that can be seen of it.
func isOpenStruct(t *types.Named) bool {
	s, isStruct := t.Underlying().(*types.Struct)
	isHidden := func(f *types.Var) bool { return !f.Exported() }
	shows := func(m *types.Func) bool { return ir.UsedByHost(m.Name()) != 0 && m.Name() != "Scan" }
	return isStruct && !slices.ContainsFunc(slices.Collect(s.Fields()), isHidden) && !slices.ContainsFunc(slices.Collect(t.Methods()), shows)
}

// IsServerLogger reports whether n makes a logger that stands for the server's log, as
// slog.New(slog.NewJSONHandler(os.Stderr, nil)) does. The server decides the format and the level.
// ReplaceAttr may remove secrets, so a handler with that option does not count.
func (l *Program) IsServerLogger(info *types.Info, n ast.Node) bool {
	names := func(x ast.Expr, path string, names ...string) bool {
		sel, ok := ast.Unparen(x).(*ast.SelectorExpr)
		return ok && slices.Contains(names, sel.Sel.Name) && info.Selections[sel] == nil && info.Uses[sel.Sel].Pkg().Path() == path
	}
	call, ok := n.(*ast.CallExpr)
	if !ok || !l.Settings.Allowed || !names(call.Fun, "log/slog", "New") {
		return false
	}
	handler, ok := ast.Unparen(call.Args[0]).(*ast.CallExpr)
	if !ok || !names(handler.Fun, "log/slog", "NewJSONHandler", "NewTextHandler") || !names(handler.Args[0], "os", "Stdout", "Stderr") {
		return false
	}
	address, ok := ast.Unparen(handler.Args[1]).(*ast.UnaryExpr)
	if !ok {
		return info.Types[handler.Args[1]].IsNil()
	}
	options, ok := address.X.(*ast.CompositeLit)
	return ok && !slices.ContainsFunc(options.Elts, func(x ast.Expr) bool {
		option, isKeyed := x.(*ast.KeyValueExpr)
		return !isKeyed || types.ExprString(option.Key) == "ReplaceAttr"
	})
}
