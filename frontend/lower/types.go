// This file translates Go types to types of the IR, and names them.

package lower

import (
	"fmt"
	"go/ast"
	"go/types"
	"hash/crc32"
	"path"
	"slices"
	"strings"

	"golang.org/x/tools/go/types/typeutil"

	"github.com/stateful-entities/sfc/frontend/internal/outside"
	"github.com/stateful-entities/sfc/frontend/internal/record"
	"github.com/stateful-entities/sfc/frontend/library"
	"github.com/stateful-entities/sfc/frontend/source"
	"github.com/stateful-entities/sfc/internal/base/stdname"
	"github.com/stateful-entities/sfc/internal/workflow/stack"
	"github.com/stateful-entities/sfc/ir"
)

// typeNames holds the declared types of a program, each with a unique name.
//
// A value in an interface is stored with the name of its type. So a name must not depend on which other types the program has, or on their
// order: after an edit, it would mean another type.
type typeNames struct {
	c     *compiler
	known typeutil.Map      // *named, by type
	order []*named          // in the order of their declaration
	pkgs  map[string]string // names of the packages, by import path
	taken map[string]bool   // names in use; those of packages have the prefix "package "

	concurrent map[string]*ir.TypeDef // the types of package concurrent, by name

	instance map[*types.TypeName][]types.Type // for a type that a generic function declares, the type arguments of the function
}

// A named is a Go type and its declaration in the program.
type named struct {
	def *ir.TypeDef
	typ types.Type
}

func newTypeNames(c *compiler) *typeNames {
	n := &typeNames{c: c, pkgs: map[string]string{}, taken: map[string]bool{}, instance: map[*types.TypeName][]types.Type{}}
	n.concurrent = map[string]*ir.TypeDef{}
	for _, p := range c.Packages {
		n.pkg(p.Types)
	}
	return n
}

// pkg returns a name for a package. No other package of the program gets the same name.
func (n *typeNames) pkg(p *types.Package) string {
	if s, ok := n.pkgs[p.Path()]; ok {
		return s
	}
	return n.pkgNamed(p.Path(), n.c.StoredName(p))
}

// pkgNamed is like pkg, but identifies the package by its import path. The package gets the name
// wanted, with a number appended if that name is taken.
func (n *typeNames) pkgNamed(importPath, wanted string) string {
	if s, ok := n.pkgs[importPath]; ok {
		return s
	}
	name := wanted
	for i := 2; n.taken["package "+name]; i++ {
		name = fmt.Sprintf("%s%d", wanted, i)
	}
	n.taken["package "+name] = true
	n.pkgs[importPath] = name
	return name
}

// nameOf returns the name that a declared type has in the IR. The first call for a type also adds its declaration to the
// IR.
func (n *typeNames) nameOf(t *types.Named) string { return n.declared(t, nil).Name }

// declared returns the declaration of a type. The first call for a type makes its declaration, and those of the types that
// the declaration refers to.
func (n *typeNames) declared(t *types.Named, at ast.Node) *ir.TypeDef {
	if d, ok := n.known.At(t).(*named); ok {
		return d.def
	}
	obj := t.Obj()
	def := &ir.TypeDef{}
	if n.c.isConcurrent(obj.Pkg()) { // instances for chan T and <-chan T are one type
		name := "sfc." + obj.Name() + n.arguments(source.TypeArgs(t))
		if same := n.concurrent[name]; same != nil {
			n.known.Set(t, &named{same, t})
			return same
		}
		n.concurrent[name] = def
	} else if obj.Pos().IsValid() && n.c.Package[obj.Pkg()] != nil {
		def.At = n.c.At(obj.Pos())
	}
	n.enter(t, def)
	n.name(def, t)
	if t.TypeArgs().Len() == 0 { // only instances of generic types can be nested without end
		defer func(depth int) { n.c.depth = depth }(n.c.depth)
		n.c.depth = 0
	}
	known := len(n.c.diags)
	n.fill(def, t, at)
	n.c.blameLibraryType(t, at, known)
	def.Drop = n.c.Drops[t.Origin().Obj()]
	return def
}

// definition returns the declaration of a named type, or of a struct type without a name.
func (n *typeNames) definition(t types.Type, at ast.Node) *ir.TypeDef {
	if t, ok := t.(*types.Named); ok {
		return n.declared(t, at)
	}
	n.anonymous(t, at)
	return n.known.At(t).(*named).def
}

func (n *typeNames) enter(t types.Type, def *ir.TypeDef) {
	d := &named{def, t}
	n.known.Set(t, d)
	n.order = append(n.order, d)
}

// name sets the name of the declaration def. An entity type has the name that clients use, and other types have their name
// in Go. If such a type is from another package, that package's name is put before it. A type that a function declares also
// has a suffix.
func (n *typeNames) name(def *ir.TypeDef, t *types.Named) {
	obj := t.Obj()
	shown := obj.Name() + n.arguments(source.TypeArgs(t))
	def.Name = shown
	if full := obj.Pkg().Path() + "." + shown; stdname.Stored(full) != full {
		def.Package, _, _ = strings.CutLast(stdname.Stored(full), ".")
		def.Name = n.take(n.pkgNamed(def.Package, path.Base(def.Package)) + "." + shown)
		return
	}
	if e := n.c.Entities[t.Origin().Obj()]; e != nil {
		def.Name = e.Name
	} else if record.IsType(obj) { // the prefix "sfc." marks the types of package concurrent
		def.Name, def.Local = "SfcTopic."+shown, "sfc."+shown
	} else if n.c.TypeWas[t.Origin().Obj()] != "" {
		if def.Name = n.c.StoredType(t.Origin().Obj()) + shown[len(obj.Name()):]; ir.ReservedTypeName(def.Name) {
			def.Name = n.pkg(n.c.Main.Types) + "." + def.Name
		}
	} else if obj.Pkg() != n.c.Main.Types || ir.ReservedTypeName(shown) {
		def.Name = n.pkg(obj.Pkg()) + "." + shown
	}
	if obj.Pkg() != n.c.Main.Types {
		def.Package = obj.Pkg().Path()
	}
	if obj.Parent() != obj.Pkg().Scope() {
		def.Name += suffix(n.owner(obj))
	}
	def.Name = n.take(def.Name)
	if last := def.Name[strings.LastIndexByte(def.Name, '.')+1:]; last != shown {
		def.Local = shown
	}
	if was := n.c.TypeWas[t.Origin().Obj()]; strings.Contains(was, ".") || def.Package != "" && (was != "" || n.c.FormerPath(obj.Pkg()) != "") {
		def.Local = obj.Pkg().Name() + "." + shown
	}
}

// take returns name, with a number if it is in use already.
func (n *typeNames) take(name string) string {
	free := name
	for i := 1; n.taken[free]; i++ {
		free = fmt.Sprintf("%s$%d", name, i)
	}
	n.taken[free] = true
	return free
}

// suffix returns a short hash of a text, such as "@5c1e09a2", for the name of a type.
func suffix(text string) string {
	return fmt.Sprintf("@%08x", crc32.ChecksumIEEE([]byte(text)))
}

// owner returns a text that tells a local type from others of its name: the function that declares it, with its type arguments. If that is not
// enough, the text also has the structure of the type.
func (n *typeNames) owner(obj *types.TypeName) string {
	text, alike := "", 0
	for f, declared := range n.c.Funcs {
		if d := declared.Decl; d.Pos() <= obj.Pos() && obj.Pos() < d.End() && f.Name() != "init" {
			text = strings.Replace(f.FullName(), f.Pkg().Path(), "", 1) + n.arguments(n.instance[obj])
			for node := range ast.Preorder(d) {
				if spec, ok := node.(*ast.TypeSpec); ok && spec.Name.Name == obj.Name() {
					alike++
				}
			}
		}
	}
	if alike != 1 {
		text += types.TypeString(obj.Type().Underlying(), (*types.Package).Name)
	}
	return text
}

// arguments returns the type arguments of an instance in brackets, as in "[int,string]". It returns "" if there are
// none.
func (n *typeNames) arguments(targs []types.Type) string {
	if len(targs) == 0 {
		return ""
	}
	var list []string
	for _, a := range targs {
		list = append(list, n.c.typ(a, nil).String())
	}
	return "[" + strings.Join(list, ",") + "]"
}

// fill sets the fields of def that describe the structure of t: its underlying type, its fields or its methods.
func (n *typeNames) fill(def *ir.TypeDef, t types.Type, at ast.Node) {
	if base := n.c.LibraryBase(t); base != nil {
		def.Is = n.c.typ(base, at)
		return
	}
	switch u := t.Underlying().(type) {
	case *types.Struct:
		def.Struct = n.fields(def, u, at)
		if len(def.Struct) == 0 {
			def.Empty = "struct"
		}
	case *types.Interface:
		def.Iface = n.methods(u, at)
		if len(def.Iface) == 0 {
			def.Empty = "interface"
		}
	default:
		def.Is = n.c.typ(u, at)
	}
}

// hidden is the tag of a field that has no JSON form.
const hidden = `json:"-"`

// fields returns the fields of the struct type s, whose declaration is t. In Go, two anonymous struct types with the same
// unexported fields differ if they are from different packages. To keep them apart in the IR, fields adds the package to
// the tags of such fields.
func (n *typeNames) fields(t *ir.TypeDef, s *types.Struct, at ast.Node) []*ir.FieldDef {
	var list []*ir.FieldDef
	for i := range s.NumFields() {
		f := s.Field(i)
		if outside.IsOmitted(f) {
			break
		}
		tag := s.Tag(i)
		if t.Alias && !f.Exported() && f.Pkg() != n.c.Main.Types { // a type without a name is identified by its fields and tags
			tag = strings.TrimSpace(fmt.Sprintf("%s package:%q", tag, f.Pkg().Path()))
		}
		if n.c.hidesField(f) {
			tag = hidden
		}
		typ := f.Type()
		omitted, isData := n.c.checker.Omits(f)
		if omitted {
			tag = stack.OmittedTag
		}
		if omitted && !isData {
			typ = types.NewStruct(nil, nil)
		}
		list = append(list, &ir.FieldDef{Name: f.Name(), Type: n.c.typ(typ, at), Tag: tag, Embedded: f.Embedded(), Was: n.c.Was[f.Origin()], Index: n.c.Indexed[f.Origin()]})
	}
	return list
}

func (n *typeNames) methods(u *types.Interface, at ast.Node) []*ir.Sig {
	var list []*ir.Sig
	for m := range u.Methods() {
		list = append(list, &ir.Sig{Name: n.c.methodName(m), Type: n.c.signature(m.Signature(), at)})
	}
	slices.SortFunc(list, func(a, b *ir.Sig) int { return strings.Compare(a.Name, b.Name) })
	return list
}

// anonymous declares an anonymous struct or interface type, as an alias whose name depends on its structure, such as struct@5c1e09a2.
func (n *typeNames) anonymous(t types.Type, at ast.Node) *ir.Type {
	if d, ok := n.known.At(t).(*named); ok {
		return ir.NamedType(d.def.Name)
	}
	def := &ir.TypeDef{Alias: true}
	n.fill(def, t, at)
	if d, ok := n.known.At(t).(*named); ok { // a type that t refers to has declared it meanwhile
		return ir.NamedType(d.def.Name)
	}
	kind, structure := "struct", ""
	if types.IsInterface(t) {
		kind = "interface"
	}
	for _, f := range def.Struct {
		structure += fmt.Sprintf("%s %s %q %t;", f.Name, f.Type, f.Tag, f.Embedded)
	}
	for _, m := range def.Iface {
		structure += fmt.Sprintf("%s %s;", m.Name, m.Type)
	}
	def.Name = n.take(kind + suffix(structure))
	n.enter(t, def)
	return ir.NamedType(def.Name)
}

var basicKinds = map[types.BasicKind]ir.Kind{
	types.Bool: ir.Bool, types.Int: ir.Int, types.Int8: ir.I8, types.Int16: ir.I16, types.Int32: ir.I32, types.Int64: ir.I64,
	types.Uint: ir.Uint, types.Uint8: ir.U8, types.Uint16: ir.U16, types.Uint32: ir.U32, types.Uint64: ir.U64,
	types.Float32: ir.F32, types.Float64: ir.F64, types.Complex64: ir.C64, types.Complex128: ir.C128, types.String: ir.String,
	types.UntypedBool: ir.Bool, types.UntypedInt: ir.Int, types.UntypedRune: ir.I32, types.UntypedFloat: ir.F64,
	types.UntypedComplex: ir.C128, types.UntypedString: ir.String, types.UntypedNil: ir.Any,
}

// maxTypeDepth is the largest depth to which types without names may be nested, as in [][]map[string][]int. The limit of
// the verifier is a little higher.
const maxTypeDepth = 296

// typ returns the type of the IR for a Go type. A type that programs cannot have is reported at the node.
func (c *compiler) typ(t types.Type, at ast.Node) *ir.Type {
	if c.depth++; c.depth > maxTypeDepth {
		c.depth--
		if !c.tooDeep { // reported once, since the types inside are too deep as well
			c.report("SF1511", at, "give a part of the type a name: `type part …`", "a type is nested deeper than %d", maxTypeDepth)
		}
		c.tooDeep = true
		return ir.Basic(ir.Any)
	}
	defer func() { c.depth-- }()
	switch t := types.Unalias(t).(type) {
	case *types.Basic:
		if k, ok := basicKinds[t.Kind()]; ok {
			return ir.Basic(k)
		}
		c.report("SF1206", at, "store the value itself, or an index", "%s has no meaning in a program that moves between machines", t)
	case *types.Pointer:
		if e := c.EntityOf(t); e != nil {
			c.names.declared(e.Obj.Type().(*types.Named), at)
			return ir.RefType(e.Name)
		}
		return ir.PtrType(c.typ(t.Elem(), at))
	case *types.Slice:
		return ir.ListType(c.typ(t.Elem(), at))
	case *types.Array:
		return ir.ArrayType(int(t.Len()), c.typ(t.Elem(), at))
	case *types.Map:
		return ir.MapType(c.typ(t.Key(), at), c.typ(t.Elem(), at))
	case *types.Signature:
		return c.signature(t, at)
	case *types.Struct:
		return c.names.anonymous(t, at)
	case *types.Interface:
		if t.Empty() {
			return ir.Basic(ir.Any)
		}
		if types.Identical(t, types.Universe.Lookup("error").Type().Underlying()) {
			return ir.Basic(ir.Error)
		}
		return c.names.anonymous(t, at)
	case *types.Named:
		return c.namedType(t, at)
	case *types.Chan:
		return c.typ(c.standIn(t), at)
	case *types.TypeParam:
		c.report("SF1501", at, "declare the type outside of the function, with the type parameters it needs: `type item[T any] struct { … }`", "a type parameter has no meaning here")
	default:
		c.report("SF1511", at, "use a slice, a map or a struct of types that are", "type %s is not supported", t)
	}
	return ir.Basic(ir.Any)
}

func (c *compiler) namedType(t *types.Named, at ast.Node) *ir.Type {
	obj := t.Obj()
	if obj.Pkg() == nil { // error, comparable
		return ir.Basic(ir.Error)
	}
	full := obj.Pkg().Path() + "." + obj.Name()
	switch {
	case full == "time.Time":
		return ir.Basic(ir.Time)
	case full == "time.Duration":
		return ir.Basic(ir.Duration)
	case isIterator(t):
		return c.signature(t.Underlying().(*types.Signature), at)
	case library.StandIn(full) != "":
		if isContext(t) {
			c.needContexts(at)
		}
		return c.typ(c.standIn(t), at)
	case c.Declares(obj), types.IsInterface(t), outside.IsResponse(t):
		return ir.NamedType(c.names.declared(t, at).Name)
	}
	return c.hostType(t)
}

// hostType returns the type of the IR for a type that the library declares.
func (c *compiler) hostType(t *types.Named) *ir.Type {
	obj := t.Obj()
	host := ir.HostType("go:" + stdname.Stored(obj.Pkg().Path()+"."+obj.Name()) + c.names.arguments(source.TypeArgs(t)))
	c.plainHost[host.Name] = isPlain(t)
	return host
}

// isPlain reports whether values of a type contain no pointers: they are numbers, strings and bools, or structs and
// arrays of these.
func isPlain(t types.Type) bool {
	switch t.Underlying().(type) {
	case *types.Basic:
		return true
	case *types.Struct, *types.Array:
		plain := true
		source.EachPart(t, func(part types.Type) { plain = plain && isPlain(part) })
		return plain
	}
	return false
}

// signature returns the func type for a signature. It leaves out a context that is the first parameter, unless contexts are
// values.
func (c *compiler) signature(s *types.Signature, at ast.Node) *ir.Type {
	t := &ir.Type{Kind: ir.FuncKind, Variadic: s.Variadic()}
	for i := range s.Params().Len() {
		if p := s.Params().At(i).Type(); i > 0 || !isContext(p) || c.plan.Contexts {
			t.Params = append(t.Params, c.typ(p, at))
		}
	}
	for v := range s.Results().Variables() {
		t.Results = append(t.Results, c.typ(v.Type(), at))
	}
	return t
}

func isContext(t types.Type) bool {
	n, ok := types.Unalias(t).(*types.Named)
	return ok && n.Obj().Pkg() != nil && n.Obj().Pkg().Path() == "context" && n.Obj().Name() == "Context"
}

// instantiate returns the instance of a generic type with the type arguments targs, or t itself if it is not generic.
func instantiate(c *compiler, t *types.Named, targs []types.Type) *types.Named {
	if len(targs) == 0 || t.Origin().TypeParams().Len() == 0 {
		return t
	}
	inst, err := types.Instantiate(c.context, t.Origin(), targs, false)
	if err != nil {
		internal("instance of %s: %v", t, err)
	}
	return inst.(*types.Named)
}

// instanceOf returns the signature of the method m, instantiated with targs. targs does not include
// the type arguments of the receiver.
func (c *compiler) instanceOf(m *types.Func, targs []types.Type) *types.Signature {
	if len(targs) == 0 {
		return m.Signature()
	}
	inst, err := types.Instantiate(c.context, m.Signature(), targs, false)
	if err != nil {
		internal("instance of %s: %v", m, err)
	}
	return inst.(*types.Signature)
}

// A substitution replaces type parameters by type arguments. It belongs to the instance of a generic function that is
// being lowered.
type substitution struct {
	c     *compiler
	targs []types.Type // the values of args, in the order of the parameters
	args  map[*types.TypeParam]types.Type
	local map[*types.TypeName]*types.Named // the types that the function declares: each instance has its own
	known map[*types.Named]*types.Named    // results of named for instances of generic types
}

// apply returns t with its type parameters replaced.
func (s substitution) apply(t types.Type) types.Type {
	if len(s.args) == 0 || t == nil {
		return t
	}
	switch t := t.(type) {
	case *types.TypeParam:
		if a, ok := s.args[t]; ok {
			return a
		}
	case *types.Alias:
		return s.apply(types.Unalias(t))
	case *types.Pointer:
		return types.NewPointer(s.apply(t.Elem()))
	case *types.Slice:
		return types.NewSlice(s.apply(t.Elem()))
	case *types.Array:
		return types.NewArray(s.apply(t.Elem()), t.Len())
	case *types.Map:
		return types.NewMap(s.apply(t.Key()), s.apply(t.Elem()))
	case *types.Chan:
		return types.NewChan(t.Dir(), s.apply(t.Elem()))
	case *types.Signature:
		return types.NewSignatureType(nil, nil, nil, s.tuple(t.Params()), s.tuple(t.Results()), t.Variadic())
	case *types.Tuple:
		return s.tuple(t)
	case *types.Struct:
		return s.structure(t)
	case *types.Interface:
		return s.face(t)
	case *types.Named:
		return s.named(t)
	}
	return t
}

func (s substitution) tuple(t *types.Tuple) *types.Tuple {
	var vars []*types.Var
	for v := range t.Variables() {
		vars = append(vars, types.NewVar(v.Pos(), v.Pkg(), v.Name(), s.apply(v.Type())))
	}
	return types.NewTuple(vars...)
}

func (s substitution) structure(t *types.Struct) types.Type {
	var fields []*types.Var
	var tags []string
	for i := range t.NumFields() {
		f := t.Field(i)
		fields = append(fields, types.NewField(f.Pos(), f.Pkg(), f.Name(), s.apply(f.Type()), f.Embedded()))
		tags = append(tags, t.Tag(i))
	}
	return types.NewStruct(fields, tags)
}

func (s substitution) face(t *types.Interface) types.Type {
	var methods []*types.Func
	for m := range t.Methods() {
		methods = append(methods, types.NewFunc(m.Pos(), m.Pkg(), m.Name(), s.apply(m.Signature()).(*types.Signature)))
	}
	return types.NewInterfaceType(methods, nil).Complete()
}

// declares reports whether obj is declared in the generic function, so that each instance has a type of its own. A local type of another function
// can occur too, as the element type of a channel.
func (s substitution) declares(obj *types.TypeName) bool {
	for p := range s.args {
		for in := obj.Parent(); in != nil; in = in.Parent() {
			if in == p.Obj().Parent() {
				return true
			}
		}
	}
	return false
}

func (s substitution) named(t *types.Named) types.Type {
	if obj := t.Obj(); t.TypeArgs().Len() == 0 {
		if obj.Pkg() == nil || !s.declares(obj) {
			return t
		}
		if s.local[obj] == nil {
			s.local[obj] = types.NewNamed(types.NewTypeName(obj.Pos(), obj.Pkg(), obj.Name(), nil), nil, nil)
			s.c.names.instance[s.local[obj].Obj()] = s.targs
			s.local[obj].SetUnderlying(s.apply(t.Underlying()))
		}
		return s.local[obj]
	}
	if s.known[t] == nil {
		var targs []types.Type
		for a := range t.TypeArgs().Types() {
			targs = append(targs, s.apply(a))
		}
		s.known[t] = instantiate(s.c, t.Origin(), targs)
	}
	return s.known[t]
}
