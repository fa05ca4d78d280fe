// This file writes types: the text of a type in Go, and the declarations of the program's types.

package codegen

import (
	"cmp"
	"fmt"
	"go/token"
	"slices"
	"sort"
	"strconv"
	"strings"

	"github.com/stateful-entities/sfc/ir"
)

// goType returns the text of a type, for use in file f.
func (g *gen) goType(f *file, t *ir.Type) string {
	if t.Kind == ir.ListKind && t.Elem.Kind == ir.U8 {
		return "[]byte" // go vet requires this spelling for methods like MarshalJSON
	}
	if levels(t) > maxLevels {
		return g.deepType(t)
	}
	return ir.Spell(t, func(t *ir.Type) string {
		switch t.Kind {
		case ir.RefKind:
			return g.refID(t.Name)
		case ir.FuncKind:
			return g.fnType(t).id
		case ir.Time:
			return g.use(f, "time") + ".Time"
		case ir.Duration:
			return g.use(f, "time") + ".Duration"
		case ir.Host:
			importPath, name, args := hostName(t.Name, false)
			return g.use(f, importPath) + "." + name + g.typeArgs(f, args)
		case ir.NamedKind:
			return g.types[t.Name]
		case ir.PanicKind:
			return "*" + g.use(f, runnerPath) + ".Panic"
		}
		return ""
	})
}

// maxLevels is the number of levels up to which types are written out. When Go's compiler infers type arguments, it crashes if it has to
// compare two types down to their 50th level. It does not compare them if both are the same alias.
const maxLevels = 16

// levels returns how deeply lists, arrays, maps and pointers are nested in t.
func levels(t *ir.Type) int {
	if t == nil || t.Elem == nil {
		return 0
	}
	return 1 + max(levels(t.Key), levels(t.Elem))
}

// deepType returns an alias for t, which has more than maxLevels levels. It declares the alias on first use.
func (g *gen) deepType(t *ir.Type) string {
	key := "deep " + t.String()
	if g.types[key] == "" {
		f, outer := g.file("types.go"), *t
		outer.Elem = ir.NamedType(g.goType(f, t.Elem))
		if t.Key != nil {
			outer.Key = ir.NamedType(g.goType(f, t.Key))
		}
		g.types[key] = g.global.pick("type_alias_" + strconv.Itoa(len(g.aliases)))
		g.aliases = append(g.aliases, "type "+g.types[key]+" = "+ir.Spell(&outer, func(part *ir.Type) string { return part.Name }))
	}
	return g.types[key]
}

// hostName splits the name of something in the standard library, such as go:strings.Builder or go:slices.Sort[list
// int], into import path, identifier and type arguments. For a method, such as go:math/big.Int.Add, the identifier is
// that of the method.
func hostName(name string, method bool) (importPath, id, args string) {
	name = strings.TrimPrefix(name, "go:")
	if i := strings.IndexByte(name, '['); i >= 0 && strings.HasSuffix(name, "]") {
		name, args = name[:i], name[i+1:len(name)-1]
	}
	slash := strings.LastIndexByte(name, '/') + 1
	dot := strings.IndexByte(name[slash:], '.')
	if dot < 0 {
		return name, "", args
	}
	importPath, id = name[:slash+dot], name[slash+dot+1:]
	if method {
		id = id[strings.LastIndexByte(id, '.')+1:]
	}
	return importPath, id, args
}

// typeArgs returns the text of type arguments: [[]int, string] for `list int, string`.
func (g *gen) typeArgs(f *file, args string) string {
	if args == "" {
		return ""
	}
	return ir.Instance("["+args+"]", ", ", func(t *ir.Type) string { return g.goType(f, t) })
}

// isFunc reports whether values of type t are func values, and whether t is a declared type. For a declared func type, the
// generated type is a struct around the func value, and has the methods of t.
func (g *gen) isFunc(t *ir.Type) (is, named bool) {
	return g.underlying(t).Kind == ir.FuncKind, t.Kind == ir.NamedKind
}

// sizeOf returns an estimate of the size of a type's values, in bytes. Only costs depend on it.
func (g *gen) sizeOf(t *ir.Type) int { return g.sizeIn(t, 0) }

func (g *gen) sizeIn(t *ir.Type, depth int) int {
	u := g.underlying(t)
	switch u.Kind {
	case ir.ArrayKind:
		return saturate(u.Len, g.sizeIn(u.Elem, depth))
	case ir.NamedKind:
		d := g.p.Type(u.Name)
		if d == nil || d.IsInterface() || depth > len(g.p.Types) {
			return 16
		}
		sum := 0
		for _, f := range d.Struct {
			sum = min(sum+max(8, g.sizeIn(f.Type, depth+1)), maxSize)
		}
		return sum
	}
	return cmp.Or(sizes[u.Kind], 8)
}

// sizes holds the sizes of the kinds of types that do not have 8 bytes.
var sizes = map[ir.Kind]int{
	ir.Bool: 1, ir.I8: 1, ir.U8: 1, ir.I16: 2, ir.U16: 2, ir.I32: 4, ir.U32: 4, ir.F32: 4, ir.C128: 16, ir.String: 16,
	ir.Any: 16, ir.Error: 16, ir.RefKind: 16, ir.FuncKind: 16, ir.ListKind: 24, ir.Time: 24, ir.Host: 64,
}

// maxSize is the size at which estimates are capped.
const maxSize = 1 << 48

// saturate returns n * size, or maxSize if that is smaller.
func saturate(n, size int) int {
	if size > 0 && n > maxSize/size {
		return maxSize
	}
	return n * size
}

// writeTypes writes the declarations in types.go.
func (g *gen) writeTypes() {
	f := g.file("types.go")
	for _, e := range g.p.Entities {
		g.writeRef(f, e)
	}
	for _, d := range g.p.Types {
		g.writeType(f, d)
	}
	for _, v := range g.p.Vars {
		f.linef("var %s %s\n", g.varID[v.Name], g.goType(f, v.Type))
	}
	g.writeFnTypes(f)
	f.lines(g.weighing...)
	f.lines(g.aliases...)
}

// writeRef declares the reference type of an entity type. In the source program, a reference is a pointer to the entity.
// The reference type has the same methods as this pointer, so that it implements the same interfaces. Generated code never
// calls these methods, since a call on a reference is an invocation. They panic if the standard library calls them.
func (g *gen) writeRef(f *file, e *ir.Entity) {
	g.use(f, runnerPath)
	id, state := g.refID(e.Name), g.types[e.Name]
	f.linef("// %s is a reference to the %s of its key; \"\" is nil.", id, e.Name)
	f.linef("type %s string\n", id)
	f.linef("func (%s) EntityType() *runner.EntityType { return &%s }", id, g.descID(e.Name))
	f.linef("func (r %s) RefKey() string { return string(r) }\n", id)
	for _, m := range g.methodsOf(ir.RefType(e.Name)) {
		if m.name == "EntityType" || m.name == "RefKey" {
			g.fail(m.f, m.f.At, "a method of an entity cannot be named %s", m.name)
			continue
		}
		f.linef("func (%s) %s%s { panic(%q) }", id, m.name, g.signature(f, m.t, false, g.goType), m.f.Name+" is called by the host library")
	}
	f.lines("")
	if !g.selfRefs[e.Name] {
		return
	}
	f.linef("// %s is the own receiver as a value: the reference to the entity that runs.", g.types["self "+e.Name])
	f.linef("func %s(t *runner.Thread, x *%s) %s {\nif x == nil {\nreturn \"\"\n}\nreturn %s(t.SelfKey())\n}\n", g.types["self "+e.Name], state, id, id)
}

// method is a method of a concrete type.
type method struct {
	name string // in Go
	f    *ir.Func
	t    *ir.Type // without the receiver
}

// methodsOf returns the methods of a concrete type, ordered by name.
func (g *gen) methodsOf(t *ir.Type) []method {
	found := map[string]bool{}
	var list []method
	add := func(name string) {
		if f, ft := ir.MethodOf(g.p, t, name); f != nil && !found[f.Name] {
			found[f.Name] = true
			list = append(list, method{methodName(name), f, ft})
		}
	}
	base := t
	if t.Kind == ir.PtrKind {
		base = t.Elem
	}
	if d := g.p.Type(base.Name); d != nil {
		for _, m := range d.Methods {
			add(m.Name)
		}
	}
	if t.Kind == ir.RefKind {
		for _, fn := range g.ofEntity[t.Name] {
			if name, ok := strings.CutPrefix(fn.f.Name, t.Name+"."); ok && !strings.ContainsAny(name, ".$[#") {
				add(name)
			}
		}
	}
	sort.Slice(list, func(i, j int) bool { return list[i].name < list[j].name })
	return list
}

// methodName returns the Go name of a method. The unexported method q.node of another package becomes node_q, so that
// it does not implement a method node of this package.
func methodName(name string) string {
	name = strings.NewReplacer("[context]", "_context", "[process]", "_process").Replace(name)
	if pkg, method, ok := strings.Cut(name, "."); ok {
		return method + "_" + pkg
	}
	if token.IsKeyword(name) { // in another language, a method may be called select
		return name + "_keyword"
	}
	return name
}

// signature returns the parameters and results of the func type t, such as "(int, ...string) error". typeText returns the text
// of a type. If named is set, the parameters are called a0, a1 and so on.
func (g *gen) signature(f *file, t *ir.Type, named bool, typeText func(*file, *ir.Type) string) string {
	var params []string
	for i, p := range t.Params {
		if t.Variadic && i == len(t.Params)-1 {
			params = append(params, "..."+typeText(f, p.Elem))
		} else {
			params = append(params, typeText(f, p))
		}
		if named {
			params[i] = fmt.Sprintf("a%d %s", i, params[i])
		}
	}
	return "(" + strings.Join(params, ", ") + ")" + g.resultTypes(f, t.Results, typeText)
}

func (g *gen) resultTypes(f *file, results []*ir.Type, typeText func(*file, *ir.Type) string) string {
	var list []string
	for _, r := range results {
		list = append(list, typeText(f, r))
	}
	switch len(list) {
	case 0:
		return ""
	case 1:
		return " " + list[0]
	}
	return " (" + strings.Join(list, ", ") + ")"
}

// writeType declares a type and its methods.
func (g *gen) writeType(f *file, d *ir.TypeDef) {
	eq := " "
	if isAlias(d) {
		eq = " = "
	}
	head := "type " + g.types[d.Name] + eq
	switch {
	case d.IsStruct():
		f.lines(head + g.structType(f, d) + "\n")
	case d.IsInterface() && hostInterface(d):
		f.linef("type %s = %s.%s\n", g.types[d.Name], g.use(f, d.Package), g.shownName(d))
	case d.IsInterface():
		f.lines(head + "interface {")
		for _, s := range d.Iface {
			f.lines(methodName(s.Name) + g.signature(f, s.Type, false, g.goType))
		}
		f.lines("}\n")
	default:
		if is, _ := g.isFunc(d.Is); is && d.Is.Kind == ir.FuncKind {
			f.linef("%sstruct {\nF %s `sfc:\"type\"`\n}\n", head, g.goType(f, d.Is))
		} else {
			f.lines(head + g.goType(f, d.Is) + "\n")
		}
	}
	if g.p.Entity(d.Name) == nil && !d.IsInterface() {
		g.writeMethods(f, d)
		g.writeForm(f, d)
	}
}

// isAlias reports whether the generated type for d is an alias. A struct type without a name gets a defined type if it has methods. For an alias,
// Go would promote other methods than in the source program, since generated types declare their promoted methods, and not all fields stay embedded.
func isAlias(d *ir.TypeDef) bool { return d.Alias && len(d.Methods) == 0 }

// hostInterface reports whether d is an interface that methods of the host library have as parameters. The generated package
// uses the type itself, so that the same values implement io.WriterTo as in the source program.
func hostInterface(d *ir.TypeDef) bool {
	return (d.Package == "io" || d.Package == "fmt") && token.IsExported(d.Name[strings.LastIndexByte(d.Name, '.')+1:])
}

func (g *gen) structType(f *file, d *ir.TypeDef) string {
	var b strings.Builder
	b.WriteString("struct {\n")
	for _, fd := range d.Struct {
		text, tag := g.field(f, d, fd)
		b.WriteString(text)
		if tag != "" {
			b.WriteString(" " + quoteTag(tag))
		}
		b.WriteByte('\n')
		if beside := g.paged[d.Name+"."+fd.Name]; beside != "" {
			b.WriteString(beside + " " + g.pagedType(f, fd.Type) + " `json:\"-\"`\n")
		}
	}
	b.WriteString("}")
	return b.String()
}

func quoteTag(tag string) string {
	if strconv.CanBackquote(tag) {
		return "`" + tag + "`"
	}
	return strconv.Quote(tag)
}

// field returns the declaration and the tag of a struct field.
//
// Go names an embedded field after its type. If the generated type has another identifier, the field embeds an alias with
// the right name. If another declaration already has that name, the field becomes an ordinary one, with a tag that tells
// package jsonvalue that it is embedded. Package encoding/json does not know this tag, so field reports an error if the
// program may pass such a struct to it. An embedded reference is an ordinary field as well. The frontend generates the
// promoted methods.
func (g *gen) field(f *file, d *ir.TypeDef, fd *ir.FieldDef) (text, tag string) {
	t := g.goType(f, fd.Type)
	if !fd.Embedded || fd.Type.Kind == ir.RefKind {
		return fd.Name + " " + t, tagWithDefault(fd)
	}
	name := strings.TrimPrefix(t, "*")
	if name[strings.LastIndexByte(name, '.')+1:] == fd.Name {
		return t, fd.Tag
	}
	star := t[:len(t)-len(name)]
	key := "embed " + fd.Name + " " + name
	if g.types[key] == "" {
		if g.global.has(fd.Name) {
			if g.givenToJSON(d.Name) {
				g.errs = append(g.errs, fmt.Errorf("%s: encoding/json cannot be given a value of type %s: the embedded field %q has the name of another type of the program: rename one of them", d.At, d.Name, fd.Name))
			}
			return fd.Name + " " + t, strings.TrimSpace(fd.Tag + ` sfc:"embedded"`)
		}
		g.global.reserve(fd.Name)
		g.types[key] = fd.Name
		f.linef("type %s = %s\n", fd.Name, name)
	}
	return star + fd.Name, fd.Tag
}

// givenToJSON reports whether the program may pass a value that contains the declared type to encoding/json.
func (g *gen) givenToJSON(name string) bool {
	if !slices.ContainsFunc(g.p.Externs, func(x *ir.Extern) bool { return x.Calls && strings.HasPrefix(x.Name, "go:encoding/json.") }) {
		return false
	}
	isNamed := func(t *ir.Type) bool { return t.Kind == ir.NamedKind && t.Name == name }
	return slices.ContainsFunc(g.dyn, func(t *ir.Type) bool { return ir.FindType(g.p, t, true, isNamed) != nil })
}

// writeMethods declares the Go methods of a type. Generated code calls the plain functions instead; the methods are
// for the standard library and for type assertions. Each runs on a thread of its own. A method that can reach another
// entity stops the request.
func (g *gen) writeMethods(f *file, d *ir.TypeDef) {
	if u := g.underlying(ir.NamedType(d.Name)); u.Kind == ir.PtrKind {
		return
	}
	for _, m := range d.Methods {
		fn := g.funcs[m.Func]
		if fn == nil || len(fn.f.Params) == 0 {
			continue
		}
		ft := ir.FuncType(fn.f)
		ft.Params = ft.Params[1:]
		star := ""
		if m.Pointer {
			star = "*"
		}
		name := methodName(m.Name)
		head := fmt.Sprintf("func (x %s%s) %s", star, g.types[d.Name], name)
		g.use(f, runnerPath)
		if fn.suspends() {
			f.linef("%s%s { panic(runner.Uncallable(%q)) }\n", head, g.signature(f, ft, false, g.goType), m.Func)
			continue
		}
		recv := "x"
		if m.Pointer != (fn.f.Params[0].Type.Kind == ir.PtrKind) {
			recv = map[bool]string{true: "*x", false: "&x"}[m.Pointer]
		}
		call := fmt.Sprintf("%s(%s)", fn.id, strings.Join(append([]string{"t", recv}, argNames(ft)...), ", "))
		signature := g.signature(f, ft, true, g.goType)
		f.linef("%s%s {\nt := runner.Called()\ndefer t.Release()\n%s\n}\n", head, signature, returning(ft, call))
	}
}

// implementers returns the program's types that implement iface and have the method with the given name.
func (g *gen) implementers(iface *ir.Type, name string) []*ir.Type {
	key := name + " " + iface.String()
	if _, ok := g.receivers[key]; !ok {
		list := g.withMethod(name, "")
		sigs, _ := ir.Sigs(g.p, iface)
		for _, s := range sigs { // the rarest method leaves the fewest to test
			if other := g.withMethod(s.Name, " of "+s.Type.String()); len(other) < len(list) {
				list = other
			}
		}
		g.receivers[key] = slices.Clone(slices.DeleteFunc(slices.Clone(list), func(t *ir.Type) bool {
			return g.underlying(iface).Kind != ir.Host && !ir.Implements(g.p, t, iface)
		}))
	}
	return slices.Clone(g.receivers[key])
}

// withMethod returns the types that have the named method. typed is empty, or " of " and the type that it must have.
func (g *gen) withMethod(name, typed string) []*ir.Type {
	if _, ok := g.receivers[name]; !ok {
		g.receivers[name] = nil
		for _, t := range g.concrete {
			if f, sig := ir.MethodOf(g.p, t, name); f != nil {
				key := name + " of " + sig.String()
				g.receivers[name], g.receivers[key] = append(g.receivers[name], t), append(g.receivers[key], t)
			}
		}
	}
	return g.receivers[name+typed]
}
