// This file writes the Go expressions that link a program with methods of clients, instances of generic functions, and types in interfaces.

package backends

import (
	"cmp"
	"fmt"
	"go/token"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/internal/compile/golink"
	"github.com/stateful-entities/sfc/ir"
)

// links collects what such expressions need.
type links struct {
	Imports []string    // paths; the name of each is link and its index
	Hidden  [][2]string // variables and functions that are not exported: the symbol and the type. The name of each is hidden and its index
	blank   []string    // paths of packages that must be initialized
	Anchors []int       // the indexes in Hidden of the symbols in ir.Program.Anchors

	Types, ErrorTypes, Variables [][2]string // names in the program, and in Go

	Tested                    map[string][]string // see gateway.Outside
	TestedValues, TestedTypes map[string]string   // Go expressions, keyed by the names in Tested
}

func (l *links) qualifier(path string) string {
	if !slices.Contains(l.Imports, path) {
		l.Imports = append(l.Imports, path)
	}
	return fmt.Sprint("link", slices.Index(l.Imports, path))
}

// expression translates the value of ir.Func.Link.
func (l *links) expression(link string) string {
	return golink.Expand(link, l.qualifier, func(path, name, typ string) string {
		last := strings.LastIndexByte(path, '/') + 1
		v := [2]string{path[:last] + strings.ReplaceAll(path[last:], ".", "%2e") + "." + name, l.expression(typ)} // as the linker escapes it
		if !slices.Contains(l.Hidden, v) {
			l.Hidden = append(l.Hidden, v)
		}
		return fmt.Sprint("hidden", slices.Index(l.Hidden, v))
	})
}

// Declaration returns the declaration of an element of l.Hidden.
func (l *links) Declaration(i int) string {
	if signature, ok := strings.CutPrefix(l.Hidden[i][1], "func("); ok {
		return fmt.Sprintf("func hidden%d(%s", i, signature)
	}
	return fmt.Sprintf("var hidden%d %s", i, l.Hidden[i][1])
}

// Initialized returns the packages that must be imported for their initializers.
func (l *links) Initialized() []string {
	paths := slices.DeleteFunc(slices.Clone(l.blank), func(path string) bool { return slices.Contains(l.Imports, path) })
	for i, v := range l.Hidden {
		if slices.Contains(l.Anchors, i) { // another package already imports the anchor's package
			continue
		}
		last := strings.LastIndexByte(v[0], '/') + 1
		path := strings.ReplaceAll(v[0][:last+strings.IndexByte(v[0][last:], '.')], "%2e", ".")
		if !slices.Contains(paths, path) {
			paths = append(paths, path)
		}
	}
	return paths
}

// addAnchors adds the symbols in p.Anchors to the links, so that the linker keeps them. Nothing
// calls these functions, so each is declared as func(), whatever its real signature is.
func (l *links) addAnchors(p *ir.Program) {
	for _, symbol := range p.Anchors {
		if slices.ContainsFunc(l.Hidden, func(v [2]string) bool { return v[0] == symbol }) {
			continue // the symbol is a pure method, which is linked already
		}
		l.Anchors = append(l.Anchors, len(l.Hidden))
		l.Hidden = append(l.Hidden, [2]string{symbol, "func()"})
	}
}

// addTypes adds the dynamic types of p that outside functions can name, if one of these has a parameter or result with the type any, or may
// get the values of a context.
func (l *links) addTypes(p *ir.Program) {
	hasAny := func(v *ir.Local) bool {
		return ir.FindType(p, v.Type, true, func(t *ir.Type) bool { return t.Kind == ir.Any }) != nil
	}
	if !slices.ContainsFunc(p.Funcs, func(f *ir.Func) bool {
		return strings.Contains(f.Outside, ".") && (p.Func("sfc.WithValue") != nil || slices.ContainsFunc(slices.Concat(f.Params, f.Results), hasAny))
	}) {
		return
	}
	l.addDynamicTypes(p)
}

// addDynamicTypes adds the dynamic types of p that plain Go can name.
func (l *links) addDynamicTypes(p *ir.Program) {
	for _, t := range ir.DynamicTypes(p) {
		if text, ok := goType(p, t); ok && strings.Contains(text, `"`) {
			l.Types = append(l.Types, [2]string{t.String(), l.expression(text)})
		}
	}
}

// goTypeArguments is like goType for the list between the brackets of an instance's name. The result has brackets, unless the list is empty.
func goTypeArguments(p *ir.Program, list string) (string, bool) {
	if list == "" {
		return "", true
	}
	t, err := ir.ParseType("func(" + list + ")")
	if err != nil {
		return "", false
	}
	var texts []string
	for _, arg := range t.Params {
		text, ok := goType(p, arg)
		if !ok {
			return "", false
		}
		texts = append(texts, text)
	}
	return "[" + strings.Join(texts, ", ") + "]", true
}

// goType returns a type in the form of ir.Func.Link. It returns false if the type, or a part, is not exported, or belongs to the package of p
// and the server does not import that.
func goType(p *ir.Program, t *ir.Type) (text string, ok bool) {
	if t.Elem != nil {
		text, ok = goType(p, t.Elem)
	}
	switch t.Kind {
	case ir.PtrKind:
		return "*" + text, ok
	case ir.ListKind:
		return "[]" + text, ok
	case ir.ArrayKind:
		return fmt.Sprintf("[%d]%s", t.Len, text), ok
	case ir.MapKind:
		key, known := goType(p, t.Key)
		return "map[" + key + "]" + text, ok && known
	case ir.NamedKind:
		d := p.Type(t.Name)
		if d == nil {
			return "", false
		}
		name := cmp.Or(d.Local, d.Name)
		name, args, _ := strings.Cut(name, "[")
		name = name[strings.IndexByte(name, '.')+1:]
		if args, ok = goTypeArguments(p, strings.TrimSuffix(args, "]")); !ok {
			return "", false
		}
		pkg, own := d.Package, cmp.Or(p.Path, p.ID)
		if pkg == "" && slices.ContainsFunc(p.Outside, func(x *ir.Outside) bool { return x.Path == own }) {
			pkg = own
		}
		_, _, visible := ir.Linked(p, &ir.Var{Outside: pkg + "." + name})
		return fmt.Sprintf("%q.%s%s", pkg, name, args), visible && pkg != "" && d.Kept == nil && token.IsIdentifier(name) && !strings.HasPrefix(d.Name, "sfc.") &&
			!strings.Contains(d.Name, "@") && p.Entity(d.Name) == nil
	case ir.Bool, ir.Int, ir.Uint, ir.String, ir.Any, ir.Error:
		return t.String(), true
	case ir.I8, ir.I16, ir.I32, ir.I64, ir.U8, ir.U16, ir.U32, ir.U64, ir.F32, ir.F64:
		return strings.NewReplacer("i", "int", "u", "uint", "f", "float").Replace(t.String()), true
	}
	return "", false
}
