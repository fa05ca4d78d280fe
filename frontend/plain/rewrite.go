// This file rewrites the user's files. All changes are text edits that keep the line numbers, so that positions in panics and
// compiler errors are those of the original files.

package plain

import (
	"fmt"
	"go/ast"
	"go/printer"
	"go/token"
	"go/types"
	"maps"
	"os"
	"slices"
	"strings"

	"golang.org/x/tools/go/packages"

	"github.com/stateful-entities/sfc/frontend/internal/generic"
	"github.com/stateful-entities/sfc/internal/project/cover"
)

// Names that are added to the user's packages.
const (
	ownPrefix  = "SfcOwn_"  // prefix of a method or constructor as the user wrote it
	copyPrefix = "SfcCopy_" // prefix of a method's wrapper that copies arguments and results
	worldName  = "sfcworld" // import name of package world
)

// An edit replaces the text between two offsets.
type edit struct {
	from, to int
	text     string
}

// A rewriter rewrites one file.
type rewriter struct {
	*source
	pkg      *packages.Package
	test     bool
	self     types.Object    // receiver of the entity method that is being rewritten
	made     types.Type      // what the constructor returns that is being rewritten; nil for other functions
	literals []*ast.FuncLit  // in this constructor
	copies   map[int]bool    // lines marked with //sfc:copy
	wanted   map[string]bool // methods for which a copying wrapper is called
	edits    []edit
	appended string            // further declarations
	world    bool              // the file must import package world
	used     map[string]string // by import name: a name of that package, to keep the import in use
	imports  []*types.Package  // further ones that the file needs
	problems []error
}

// rewrite returns the new text of a file, and the edits that lead to it. It adds to wanted the methods that need a copying wrapper.
func (s *source) rewrite(p *packages.Package, f *ast.File, worldPath string, wanted map[string]bool) (string, []cover.Edit, error) {
	name := p.Fset.Position(f.FileStart).Filename
	text, err := os.ReadFile(name)
	if err != nil {
		return "", nil, err
	}
	r := &rewriter{
		source: s, pkg: p, test: strings.HasSuffix(name, "_test.go"),
		copies: copyLines(p.Fset, f), wanted: wanted, used: map[string]string{},
	}
	for _, d := range f.Decls {
		r.decl(d)
	}
	r.workflows(f)
	if f.Name.Name == "main" && s.public == nil { // the oracle imports it
		r.replace(f.Name, "app")
	}
	if r.world {
		r.insert(f.Name.End(), fmt.Sprintf("; import %s %q", worldName, worldPath))
		r.allowGenerics(f)
	}
	for i, p := range r.imports {
		r.insert(f.Name.End(), fmt.Sprintf("; import sfcimport%d %q", i, p.Path()))
	}
	if len(r.problems) > 0 {
		return "", nil, r.problems[0]
	}
	end := ""
	if !strings.HasSuffix(string(text), "\n") {
		end = "\n"
	}
	for _, name := range slices.Sorted(maps.Keys(r.used)) {
		end += fmt.Sprintf("var _ = %s.%s\n", name, r.used[name])
	}
	var edits []cover.Edit
	for _, e := range append(r.edits, edit{len(text), len(text), end + r.appended}) {
		edits = append(edits, cover.Edit{From: e.from, To: e.to, Text: e.text})
	}
	return cover.Apply(string(text), edits), edits, nil
}

// copyLines returns the lines to which a //sfc:copy applies: the line of the directive if there is code on it, else the
// next line.
func copyLines(fset *token.FileSet, f *ast.File) map[int]bool {
	lines := map[int]bool{}
	code := map[int]bool{}
	ast.Inspect(f, func(n ast.Node) bool {
		switch n.(type) {
		case ast.Stmt, ast.Expr:
			code[fset.Position(n.Pos()).Line] = true
			code[fset.Position(n.End()).Line] = true
		}
		return true
	})
	for _, g := range f.Comments {
		for _, c := range g.List {
			if !strings.HasPrefix(c.Text, "//sfc:copy") {
				continue
			}
			if line := fset.Position(c.Pos()).Line; code[line] {
				lines[line] = true
			} else {
				lines[line+1] = true
			}
		}
	}
	return lines
}

func (r *rewriter) offset(p token.Pos) int { return r.pkg.Fset.Position(p).Offset }

func (r *rewriter) replace(n ast.Node, text string) {
	r.edits = append(r.edits, edit{r.offset(n.Pos()), r.offset(n.End()), text})
}

func (r *rewriter) insert(at token.Pos, text string) {
	r.edits = append(r.edits, edit{r.offset(at), r.offset(at), text})
}

// accepts reports whether n begins or ends on a line to which a //sfc:copy applies.
func (r *rewriter) accepts(n ast.Node) bool {
	return r.copies[r.line(n)] || r.copies[r.pkg.Fset.Position(n.End()).Line]
}

func (r *rewriter) line(n ast.Node) int { return r.pkg.Fset.Position(n.Pos()).Line }

// inWorld returns a name of package world in qualified form, such as sfcworld.Now, and makes the file import this package.
func (r *rewriter) inWorld(name string) string {
	r.world = true
	return worldName + "." + name
}

// decl rewrites a declaration. It also renames a function that gets a wrapper, and gives each test its own set of entities.
func (r *rewriter) decl(d ast.Decl) {
	fn, ok := d.(*ast.FuncDecl)
	if !ok {
		r.walk(d)
		return
	}
	if hasDirective(fn, "outside") || hasDirective(fn, "pure") {
		return
	}
	if r.wrapped(fn) {
		r.replace(fn.Name, ownPrefix+fn.Name.Name)
	}
	r.self = nil
	if fn.Recv != nil && len(fn.Recv.List[0].Names) > 0 {
		self := r.pkg.TypesInfo.Defs[fn.Recv.List[0].Names[0]]
		if self != nil && r.receives(self.Type()) != nil && !r.inProcess[r.pkg.TypesInfo.Defs[fn.Name].(*types.Func).FullName()] {
			r.self = self
		}
	}
	if fn.Body == nil {
		return
	}
	name := r.pkg.TypesInfo.Defs[fn.Name].(*types.Func).FullName()
	entered := r.enter(name, fn)
	if how := r.wraps(r.pkg, fn); !entered && (how == notWrapped || how == function || r.some[name]) {
		r.request(name, fn.Type, fn.Body)
	}
	r.inPlace(fn)
	r.made, r.literals = nil, nil
	if r.wraps(r.pkg, fn) == constructor {
		r.made = r.pkg.TypesInfo.Defs[fn.Name].(*types.Func).Signature().Results().At(0).Type()
	}
	if r.test && r.beginsEmpty(fn) {
		r.insert(fn.Body.Lbrace+1, fmt.Sprintf(" defer %s(true)();", r.inWorld("Sub")))
	}
	if draft, first := r.handsOut(fn); first != nil && r.wraps(r.pkg, fn) == constructor {
		r.insert(first.Pos(), fmt.Sprintf("%[1]s = %[2]s(%[3]t, %[1]s); ", draft.Name(), r.inWorld("Create"), r.copies[r.line(first)]))
		for _, s := range fn.Body.List {
			if s == first {
				r.self = draft // from here on, the constructor is like a method of the new entity
			}
			r.walk(s)
		}
	} else {
		r.walk(fn.Body)
	}
	r.self = nil
}

// handsOut returns the variable that the function fn declares for a new entity, and the first statement of its body that uses it
// for something else than its fields and methods, comparisons, and returning it. Processes always need the entity. handsOut returns nil
// if there is no such statement.
func (r *rewriter) handsOut(fn *ast.FuncDecl) (draft types.Object, first ast.Stmt) {
	kept := map[ast.Expr]bool{}
	for _, s := range fn.Body.List {
		if draft == nil {
			draft = r.declared(s)
		}
		ast.Inspect(s, func(n ast.Node) bool {
			if f := r.started(n); f != nil && draft != nil && first == nil && slices.Contains(r.variables(f), draft) {
				first = s
			}
			switch n := n.(type) {
			case *ast.SelectorExpr:
				kept[n.X] = draft == nil || !r.startsWith(r.pkg.TypesInfo, n, draft, map[types.Object]bool{})
			case *ast.BinaryExpr:
				kept[n.X], kept[n.Y] = true, true
			case *ast.AssignStmt:
				for i, x := range n.Lhs {
					kept[x] = true
					if id, ok := x.(*ast.Ident); ok && id.Name == "_" && len(n.Lhs) == len(n.Rhs) {
						kept[n.Rhs[i]] = true
					}
				}
			case *ast.ReturnStmt:
				if len(n.Results) > 0 {
					kept[n.Results[0]] = true
				}
			case *ast.Ident:
				if draft != nil && first == nil && !kept[n] && r.pkg.TypesInfo.Uses[n] == draft {
					first = s
				}
			}
			return true
		})
	}
	return draft, first
}

// declared returns the variable that the statement s declares for a new entity, as in u := &User{}, or nil.
func (r *rewriter) declared(s ast.Stmt) types.Object {
	var names, values []ast.Expr
	switch s := s.(type) {
	case *ast.AssignStmt:
		names, values = s.Lhs, s.Rhs
	case *ast.DeclStmt:
		for _, spec := range s.Decl.(*ast.GenDecl).Specs {
			if v, ok := spec.(*ast.ValueSpec); ok && len(v.Values) == len(v.Names) {
				for i, name := range v.Names {
					names, values = append(names, name), append(values, v.Values[i])
				}
			}
		}
	}
	for i, x := range names {
		if id, ok := x.(*ast.Ident); ok && len(names) == len(values) && isNew(r.pkg, values[i]) && r.entityOf(r.pkg.TypesInfo.TypeOf(values[i])) != nil {
			return r.pkg.TypesInfo.Defs[id]
		}
	}
	return nil
}

// wrapped reports whether the function gets a wrapper, and so must be renamed.
func (r *rewriter) wrapped(fn *ast.FuncDecl) bool {
	return !r.test && r.wraps(r.pkg, fn) != notWrapped
}

func (r *rewriter) walk(n ast.Node) {
	ast.Inspect(n, func(n ast.Node) bool {
		if x, ok := n.(ast.Expr); ok && !r.test && r.markOf(r.pkg.TypesInfo.Uses[name(x)]) != nil { // used as a value
			r.outsideFunc(x, false)
			return false
		}
		switch n := n.(type) {
		case *ast.GoStmt:
			return r.goStmt(n)
		case *ast.CallExpr:
			if r.isAfterFunc(n) {
				return r.afterFunc(n)
			}
			if r.concurrentCall(n) {
				return false
			}
			r.call(n)
		case *ast.SendStmt:
			if !r.test {
				r.send(n)
				return false
			}
		case *ast.SelectStmt:
			if !r.test {
				r.selectStmt(n)
				return false
			}
		case *ast.SelectorExpr:
			if r.concurrentMethod(n) {
				return false
			}
			r.selector(n)
		case *ast.StarExpr:
			if of := r.pkg.TypesInfo.Types[n.X]; of.IsValue() && !r.test && !r.isSelf(n.X) && r.entityOf(of.Type) != nil {
				r.insert(n.X.Pos(), r.inWorld("Live")+"(")
				r.insert(n.X.End(), ")")
			}
		case *ast.RangeStmt:
			r.rangeStmt(n)
		case *ast.UnaryExpr:
			if isNew(r.pkg, n) {
				r.newEntity(n, "")
			}
		case *ast.CompositeLit:
			if n.Type == nil && r.entityOf(r.pkg.TypesInfo.TypeOf(n)) != nil { // &T is left out
				r.newEntity(n, "&"+types.TypeString(r.pkg.TypesInfo.TypeOf(n).(*types.Pointer).Elem(), r.importName))
			}
		case *ast.FuncLit:
			if r.made != nil {
				r.literals = append(r.literals, n)
			}
			if !r.parts[n] {
				r.request(n, n.Type, n.Body)
			}
		}
		return true
	})
}

// newEntity makes the new object x an entity, unless x is the draft of a constructor. typ is the text that x lacks before it.
func (r *rewriter) newEntity(x ast.Expr, typ string) {
	t := r.pkg.TypesInfo.TypeOf(x)
	inLiteral := slices.ContainsFunc(r.literals, func(l *ast.FuncLit) bool { return l.Pos() <= x.Pos() && x.End() <= l.End() })
	if r.test || r.entityOf(t) == nil || r.made != nil && types.Identical(t, r.made) && !inLiteral {
		return
	}
	r.insert(x.Pos(), fmt.Sprintf("%s(%t, %s", r.inWorld("Create"), r.copies[r.line(x)], typ))
	r.insert(x.End(), ")")
}

// importName returns the name of a package as it stands in the package that is rewritten.
func (r *rewriter) importName(p *types.Package) string {
	if p == r.pkg.Types {
		return ""
	}
	return p.Name()
}

// imported is like importName for a package that the file may not import, or under another name.
func (r *rewriter) imported(p *types.Package) string {
	if p == r.pkg.Types {
		return ""
	}
	if !slices.Contains(r.imports, p) {
		r.imports = append(r.imports, p)
	}
	return fmt.Sprint("sfcimport", slices.Index(r.imports, p))
}

// selector rewrites names of other packages; see hostName. It also rewrites the calls that an entity method makes on its
// own receiver, so that they reach the user's method directly, not its wrapper. Fields of other entities are those of the
// entity that exists now.
func (r *rewriter) selector(x *ast.SelectorExpr) {
	if pkg := r.packageName(x.X); pkg != nil {
		r.hostName(pkg, x)
		return
	}
	sel := r.pkg.TypesInfo.Selections[x]
	if sel != nil && sel.Kind() == types.FieldVal && !r.test && !r.isSelf(x.X) && r.entityOf(sel.Recv()) != nil {
		r.insert(x.X.Pos(), r.inWorld("Live")+"(")
		r.insert(x.X.End(), ")")
	}
	if sel == nil || sel.Kind() == types.FieldVal || r.self == nil {
		return
	}
	if r.isSelf(x.X) && !r.throughRef(sel) {
		r.replace(x.Sel, ownPrefix+x.Sel.Name)
	}
}

// throughRef reports whether a method is promoted from an embedded reference or interface. Calling it may call another entity.
func (r *rewriter) throughRef(sel *types.Selection) bool {
	t := sel.Recv()
	for _, i := range sel.Index()[:len(sel.Index())-1] {
		if p, ok := types.Unalias(t).(*types.Pointer); ok {
			t = p.Elem()
		}
		t = t.Underlying().(*types.Struct).Field(i).Type()
		if r.entityOf(t) != nil || types.IsInterface(t) {
			return true
		}
	}
	return false
}

// packageName returns the package that x names, or nil.
func (r *rewriter) packageName(x ast.Expr) *types.Package {
	id, ok := x.(*ast.Ident)
	if !ok {
		return nil
	}
	if name, ok := r.pkg.TypesInfo.Uses[id].(*types.PkgName); ok {
		return name.Imported()
	}
	return nil
}

// hostName replaces functions that depend on time, randomness or the order of maps, and the functions of package sfc, with
// functions of package world. In test files it replaces only those of package sfc.
func (r *rewriter) hostName(pkg *types.Package, x *ast.SelectorExpr) {
	name := x.Sel.Name
	as := ""
	_, isFunc := r.pkg.TypesInfo.Uses[x.Sel].(*types.Func)
	switch pkg.Path() {
	case sfcPath:
		r.selects = r.selects || name == "Select"
		if isFunc && name != "Caller" && name != "WithCaller" { // these two work without entities
			as = r.inWorld(name)
		}
	case "time":
		switch name {
		case "AfterFunc", "NewTimer", "Now", "Since", "Sleep", "Until", "FixedZone", "LoadLocation", "Parse", "ParseInLocation":
			as = r.inWorld(name)
		}
	case "encoding/json":
		if name == "Unmarshal" {
			as = r.inWorld(name)
		}
	case "maps":
		if name == "Keys" || name == "Values" || name == "All" || name == "DeleteFunc" {
			as = r.inWorld(name)
		}
	case "math/rand":
		if isFunc && name != "New" && name != "NewSource" && name != "NewZipf" {
			as = r.inWorld("Rand1()") + "." + name
		}
	case "math/rand/v2":
		if isFunc && name == "N" {
			as = r.inWorld("RandN")
		} else if isFunc && !strings.HasPrefix(name, "New") {
			as = r.inWorld("Rand()") + "." + name
		}
	}
	if as == "" || r.test && pkg.Path() != sfcPath {
		return
	}
	dot := strings.LastIndexByte(as, '.') + 1 // the name may be on the line after the dot
	r.replace(x, as[:dot]+strings.Repeat("\n", r.line(x.Sel)-r.line(x))+as[dot:])
	r.used[x.X.(*ast.Ident).Name] = map[string]string{
		sfcPath: "Exists", "time": "Now", "encoding/json": "Unmarshal", "maps": "Copy[map[int]int, map[int]int]", "math/rand": "New", "math/rand/v2": "NewPCG",
	}[pkg.Path()]
}

// call rewrites method calls that are marked with //sfc:copy, calls such as (*T).M(t) on the own receiver t, and, in test
// files, calls to package testing.
func (r *rewriter) call(c *ast.CallExpr) {
	if r.test {
		r.testCall(c)
	}
	fun := ast.Unparen(c.Fun)
	if method := generic.Method(r.pkg.TypesInfo, fun); method != nil {
		fun = method
	}
	if x, ok := fun.(*ast.SelectorExpr); ok && len(c.Args) > 0 && r.isSelf(c.Args[0]) {
		if sel := r.pkg.TypesInfo.Selections[x]; sel != nil && sel.Kind() == types.MethodExpr && r.entityOf(sel.Recv()) != nil && !r.throughRef(sel) {
			r.replace(x.Sel, ownPrefix+x.Sel.Name)
		}
	}
	if !r.accepts(c) {
		return
	}
	switch fn := fun.(type) {
	case *ast.SelectorExpr:
		sel := r.pkg.TypesInfo.Selections[fn]
		if sel == nil || sel.Kind() != types.MethodVal {
			return
		}
		if types.IsInterface(sel.Recv()) {
			r.copyNext(c, fn)
			return
		}
		m := sel.Obj().(*types.Func)
		if e := r.receives(m.Signature().Recv().Type()); e != nil && !r.isSelf(fn.X) {
			r.wanted[e.pkg+"."+e.typ+"."+m.Name()] = true
			r.replace(fn.Sel, copyPrefix+fn.Sel.Name)
		}
	}
}

// isSelf reports whether x is the method's own receiver.
func (r *rewriter) isSelf(x ast.Expr) bool {
	id, ok := ast.Unparen(x).(*ast.Ident)
	return ok && r.self != nil && r.pkg.TypesInfo.Uses[id] == r.self
}

// copyNext rewrites an interface call that is marked with //sfc:copy, so that its arguments and results are copied. It
// wraps the receiver in a call to world.CopyNext. At run time, CopyNext has the effect that the next call to an entity
// copies. If the arguments contain calls, one of these may be the next call, so copyNext reports an error.
func (r *rewriter) copyNext(c *ast.CallExpr, fn *ast.SelectorExpr) {
	for _, a := range c.Args {
		ast.Inspect(a, func(n ast.Node) bool {
			if _, calls := n.(*ast.CallExpr); calls {
				r.problems = append(r.problems, fmt.Errorf("%s: the oracle cannot copy at an interface call whose arguments make calls",
					r.pkg.Fset.Position(c.Pos())))
			}
			return true
		})
	}
	r.insert(fn.X.Pos(), r.inWorld("CopyNext")+"(")
	r.insert(fn.X.End(), ")")
}

// testCall rewrites calls to package testing: each subtest gets its own set of entities, and parallel tests run one after another. The
// processes of a test with testing/synctest end with it.
func (r *rewriter) testCall(c *ast.CallExpr) {
	fn, ok := c.Fun.(*ast.SelectorExpr)
	if !ok {
		return
	}
	m, ok := r.pkg.TypesInfo.Uses[fn.Sel].(*types.Func)
	if !ok {
		return
	}
	switch m.FullName() {
	case "(*testing.T).Run", "(*testing.B).Run", "(*testing.F).Fuzz":
		if body, ok := c.Args[len(c.Args)-1].(*ast.FuncLit); ok {
			r.insert(body.Body.Lbrace+1, fmt.Sprintf(" defer %s(false)();", r.inWorld("Sub")))
		}
	case "testing/synctest.Test":
		r.insert(fn.Pos(), r.inWorld("InBubble("))
		r.insert(fn.End(), ")")
	case "(*testing.T).Parallel":
		r.replace(c, r.inWorld("Serial()"))
	}
}

// rangeStmt makes a range over a map visit the keys in sorted order. The loop
//
//	for k, v := range m { f(k, v) }
//
// becomes, with the line breaks of the original,
//
//	for _, sfcE := range sfcworld.Entries(m) {
//		sfcK, sfcV, sfcOK := sfcE.Get()
//		if !sfcOK { // deleted by an earlier iteration
//			continue
//		}
//		k, v := sfcK, sfcV
//		{ f(k, v) }
//	}
func (r *rewriter) rangeStmt(s *ast.RangeStmt) {
	t := r.pkg.TypesInfo.TypeOf(s.X)
	if _, isMap := coreType(t).(*types.Map); !isMap || r.test {
		return
	}
	key, value := r.target(s.Key), r.target(s.Value)
	body := " sfcK, sfcV, sfcOK := sfcE.Get(); _, _ = sfcK, sfcV; if !sfcOK { continue };"
	switch {
	case key == "_" && value == "_":
	case s.Tok == token.DEFINE:
		body += fmt.Sprintf(" %s, %s := sfcK, sfcV;", key, value)
	default:
		body += fmt.Sprintf(" %s, %s = sfcK, sfcV;", key, value)
	}
	r.edits = append(r.edits, edit{r.offset(s.For) + len("for"), r.offset(s.X.Pos()),
		strings.Repeat("\n", r.line(s.X)-r.line(s)) + " _, sfcE := range " + r.inWorld("Entries(")})
	r.insert(s.X.End(), ")")
	r.insert(s.Body.Lbrace+1, body+" {")
	r.insert(s.Body.Rbrace, "}")
}

// target returns the source of a range variable, or "_" if there is none.
func (r *rewriter) target(x ast.Expr) string {
	if x == nil {
		return "_"
	}
	var b strings.Builder
	_ = printer.Fprint(&b, r.pkg.Fset, x) // writing to a strings.Builder never fails
	return b.String()
}

// coreType returns the underlying type of t. If t is a type parameter, coreType returns the underlying type that its
// constraint demands, or t itself if the constraint allows several.
func coreType(t types.Type) types.Type {
	p, ok := types.Unalias(t).(*types.TypeParam)
	if !ok {
		return t.Underlying()
	}
	if core := constraintCore(p.Constraint()); core != nil {
		return core
	}
	return t
}

// constraintCore returns the underlying type that a constraint demands, or nil.
func constraintCore(t types.Type) types.Type {
	switch u := types.Unalias(t).(type) {
	case *types.Union:
		core := constraintCore(u.Term(0).Type())
		for term := range u.Terms() {
			if c := constraintCore(term.Type()); c == nil || !types.Identical(c, core) {
				return nil
			}
		}
		return core
	default:
		constraint, ok := u.Underlying().(*types.Interface)
		if !ok {
			return u.Underlying()
		}
		for e := range constraint.EmbeddedTypes() {
			if core := constraintCore(e); core != nil {
				return core
			}
		}
		return nil
	}
}
