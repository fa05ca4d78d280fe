// This file turns a program that was not written for sfc into an entity.

package conformance_test

import (
	"cmp"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"slices"
	"strings"
)

// A mainEntity rewrites a file of package main to a package with the entity type Program, whose method Main does what main does.
//
//	var n int                          type Program struct{ vars packageVars }
//	func count() { n++ }               type packageVars struct{ n int }
//	func main()  { count() }           func count(vars *packageVars) { vars.n++ }
//	                                   func (p *Program) Main() { main0(&p.vars) }
//
// Package variables become fields only if state is set, because those that nobody writes may stay what they are. If local is set, too,
// they are variables of the method instead, so that they can hold functions. If pauses is set, each function begins with a call to another
// entity. A call of os.Exit becomes a panic. Texts that name types get the new name of the package.
//
// Methods that the standard library may call keep their signatures. They and the package variables that they use stay as they are.
type mainEntity struct {
	state, local, pauses bool
	process              bool // Main starts a process, which exits when main returns

	text   string
	base   int // position of the first byte of the text
	pkg    *types.Package
	info   *types.Info
	fields []*types.Var // the package variables that become fields
	edits  []edit
}

// calledByLibrary are the names of methods that the standard library calls.
var calledByLibrary = strings.Fields("String Error GoString Format Is As Unwrap Len Less Swap Push Pop Read Write ReadByte ReadRune MarshalJSON")

func (m *mainEntity) rewrite(importer types.Importer, text string) (string, error) {
	fset := token.NewFileSet()
	file, err := parser.ParseFile(fset, "main.go", text, parser.SkipObjectResolution)
	if err != nil {
		return "", err
	}
	m.text, m.base = text, fset.File(file.Pos()).Base()
	m.info = &types.Info{
		Types: map[ast.Expr]types.TypeAndValue{}, Defs: map[*ast.Ident]types.Object{}, Uses: map[*ast.Ident]types.Object{},
		Selections: map[*ast.SelectorExpr]*types.Selection{}, Instances: map[*ast.Ident]types.Instance{},
	}
	config := types.Config{Importer: importer, GoVersion: "go1.27"}
	if m.pkg, err = config.Check("main", fset, []*ast.File{file}, m.info); err != nil {
		return "", err
	}
	if m.state {
		m.chooseFields(file)
	}
	name := "program"
	if m.pauses {
		name += "\n\nimport \"github.com/stateful-entities/sfc\""
	}
	if m.process {
		name += "\n\nimport sleep0 \"time\""
	}
	m.replace(file.Name.Pos(), file.Name.End(), name)
	for _, i := range file.Imports {
		if i.Path.Value == `"os"` { // only for os.Exit
			m.replace(i.Pos(), i.Pos(), "_ ")
		}
	}
	var begin strings.Builder // what runs before main
	inits := 0
	for _, d := range file.Decls {
		switch d := d.(type) {
		case *ast.FuncDecl:
			if d.Recv == nil && d.Name.Name == "init" {
				m.replace(d.Name.Pos(), d.Name.End(), fmt.Sprint("init", inits))
				fmt.Fprintf(&begin, "\tinit%d(%s)\n", inits, m.argument())
				inits++
			}
			m.function(d)
		case *ast.GenDecl:
			if d.Tok == token.VAR && len(m.fields) > 0 {
				m.removeVars(d)
			}
		}
		m.expressions(d)
	}
	slices.SortStableFunc(m.edits, func(a, b edit) int { return cmp.Or(a.from-b.from, a.to-b.to) })
	initial := m.initialValues()
	return m.edited(file.FileStart, file.FileEnd) + m.entity(initial+begin.String()), nil
}

// entity returns the declarations that the program gets in addition. begin is what runs before main.
func (m *mainEntity) entity(begin string) string {
	var b strings.Builder
	vars, local := "", ""
	if m.passes() {
		vars, local = "\tvars packageVars\n", "\tvars := &p.vars\n"
		if m.local {
			vars, local = "", "\tvars := &packageVars{}\n"
		}
		b.WriteString("\ntype packageVars struct {\n")
		for _, v := range m.fields {
			fmt.Fprintf(&b, "\t%s %s\n", v.Name(), m.typeText(v.Type()))
		}
		b.WriteString("}\n")
	}
	end := ""
	if m.process {
		local, end = "\tgo process0()\n}\n\nfunc process0() {\n"+local, "; sleep0.Sleep(0); exit(0)" // it always waits
	}
	fmt.Fprintf(&b, `
//sfc:entity
type Program struct {
	name string
%s}

func NewProgram(name string) *Program { return &Program{name: name} }

func (p *Program) Key() string { return p.name }

func (p *Program) Main() {
%s%s	main0(%s)%s
}

func exit(code int) { panic("exit " + string(rune('0'+code))) }
`, vars, local, begin, m.argument(), end)
	if m.pauses {
		b.WriteString(`
//sfc:entity
type Pause struct {
	name string
}

func NewPause(name string) *Pause { return &Pause{name: name} }

func (p *Pause) Key() string { return p.name }

func (p *Pause) Take() {}
`)
	}
	return b.String()
}

// passes reports whether functions have a parameter for the package variables.
func (m *mainEntity) passes() bool { return len(m.fields) > 0 }

func (m *mainEntity) argument() string {
	if m.passes() {
		return "vars"
	}
	return ""
}

// chooseFields sets fields to the package variables but those that methods use which keep their signatures.
func (m *mainEntity) chooseFields(file *ast.File) {
	stay := map[types.Object]bool{}
	for _, d := range file.Decls {
		if f, ok := d.(*ast.FuncDecl); ok && m.keepsSignature(m.info.Defs[f.Name]) {
			ast.Inspect(f, func(n ast.Node) bool {
				if id, ok := n.(*ast.Ident); ok {
					stay[m.info.Uses[id]] = true
				}
				return true
			})
		}
	}
	scope := m.pkg.Scope()
	for _, name := range scope.Names() {
		if v, ok := scope.Lookup(name).(*types.Var); ok && !stay[v] {
			m.fields = append(m.fields, v)
		}
	}
}

func (m *mainEntity) isField(o types.Object) bool {
	v, ok := o.(*types.Var)
	return ok && slices.Contains(m.fields, v)
}

// keepsSignature reports whether o is a method that the library may call.
func (m *mainEntity) keepsSignature(o types.Object) bool {
	f, ok := o.(*types.Func)
	return ok && f.Signature().Recv() != nil && slices.Contains(calledByLibrary, f.Name())
}

// isOurs reports whether o is a function or method of the program that gets the package variables as its first argument.
func (m *mainEntity) isOurs(o types.Object) bool {
	f, ok := o.(*types.Func)
	return ok && m.passes() && f.Pkg() == m.pkg && !m.keepsSignature(f)
}

func (m *mainEntity) function(f *ast.FuncDecl) {
	o := m.info.Defs[f.Name]
	if f.Recv == nil && f.Name.Name == "main" {
		m.replace(f.Name.Pos(), f.Name.End(), "main0")
	}
	if m.process && f.Recv == nil && f.Name.IsExported() { // it may wait
		m.replace(f.Pos(), f.Pos(), "//sfc:internal\n")
	}
	if m.keepsSignature(o) {
		return
	}
	if m.passes() {
		m.parameter(f.Type.Params, "vars", "_ ")
	}
	if m.pauses && f.Body != nil {
		m.replace(f.Body.Lbrace+1, f.Body.Lbrace+1, ` sfc.Get[Pause]("pause").Take();`)
	}
}

// parameter adds a parameter for the package variables. blank is put before the types of parameters without names.
func (m *mainEntity) parameter(params *ast.FieldList, name, blank string) {
	text := name + " *packageVars"
	if len(params.List) > 0 {
		text += ", "
	}
	m.replace(params.Opening+1, params.Opening+1, strings.TrimPrefix(text, " "))
	for _, p := range params.List {
		if p.Names == nil {
			m.replace(p.Pos(), p.Pos(), blank)
		}
	}
}

// removeVars removes the declarations of variables that become fields.
func (m *mainEntity) removeVars(d *ast.GenDecl) {
	for _, s := range d.Specs {
		s := s.(*ast.ValueSpec)
		if slices.ContainsFunc(s.Names, func(id *ast.Ident) bool { return id.Name != "_" && !m.isField(m.info.Defs[id]) }) {
			continue
		}
		m.replace(s.Pos(), s.End(), "_ int")
	}
}

// initialValues returns the assignments that initialize the fields, in the order of Go.
func (m *mainEntity) initialValues() string {
	var b strings.Builder
	for _, i := range m.info.InitOrder {
		var left []string
		for _, v := range i.Lhs {
			if m.isField(v) {
				left = append(left, "vars."+v.Name())
			} else if v.Name() == "_" && m.passes() {
				left = append(left, "_")
			}
		}
		if len(left) > 0 {
			fmt.Fprintf(&b, "\t%s = %s\n", strings.Join(left, ", "), m.edited(i.Rhs.Pos(), i.Rhs.End()))
		}
	}
	return b.String()
}

// expressions rewrites the uses of package variables, functions and os.Exit below a declaration.
func (m *mainEntity) expressions(d ast.Decl) {
	called := map[ast.Expr]bool{}
	ast.Inspect(d, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.CallExpr:
			fun := functionName(n.Fun)
			if o := m.objectOf(fun); m.isOurs(o) && !m.isMethodExpression(fun) && !m.passesResults(n) {
				called[fun] = true
				text := "vars"
				if len(n.Args) > 0 {
					text += ", "
				}
				m.replace(n.Lparen+1, n.Lparen+1, text)
			} else if o != nil && o.Pkg() != nil && o.Pkg().Path() == "os" && o.Name() == "Exit" {
				m.replace(fun.Pos(), fun.End(), "exit")
			}
		case *ast.BasicLit: // the text of an error may name a type
			if n.Kind == token.STRING && strings.Contains(n.Value, "main.") {
				m.replace(n.Pos(), n.End(), strings.ReplaceAll(n.Value, "main.", "program."))
			}
		case *ast.InterfaceType:
			for _, f := range n.Methods.List {
				if t, ok := f.Type.(*ast.FuncType); ok && f.Names != nil && m.isOurs(m.info.Defs[f.Names[0]]) {
					name := ""
					if len(t.Params.List) > 0 && t.Params.List[0].Names != nil {
						name = "_"
					}
					m.parameter(t.Params, name, "")
				}
			}
		case *ast.SelectorExpr:
			if o := m.objectOf(n); m.isOurs(o) && !called[n] {
				m.functionValue(n, o.(*types.Func))
			}
		case *ast.IndexExpr, *ast.IndexListExpr:
			fun := functionName(n.(ast.Expr))
			if o := m.objectOf(fun); m.isOurs(o) && !called[fun] {
				m.functionValue(n.(ast.Expr), o.(*types.Func))
				return false
			}
		case *ast.Ident:
			o := m.info.Uses[n]
			if m.isField(o) {
				m.replace(n.Pos(), n.Pos(), "vars.")
			} else if f, ok := o.(*types.Func); ok && f.Signature().Recv() == nil {
				if n.Name == "main" && o.Pkg() == m.pkg {
					m.replace(n.Pos(), n.End(), "main0")
				}
				if m.isOurs(o) && !called[n] {
					m.functionValue(n, f)
				}
			}
		}
		return true
	})
}

// functionName returns the identifier or selector of the function that an expression calls, or another expression.
func functionName(e ast.Expr) ast.Expr {
	switch x := ast.Unparen(e).(type) {
	case *ast.IndexExpr:
		return functionName(x.X)
	case *ast.IndexListExpr:
		return functionName(x.X)
	default:
		return x
	}
}

// objectOf returns the function that e names, or nil.
func (m *mainEntity) objectOf(e ast.Expr) types.Object {
	switch e := e.(type) {
	case *ast.Ident:
		return m.info.Uses[e]
	case *ast.SelectorExpr:
		return m.info.Uses[e.Sel]
	}
	return nil
}

func (m *mainEntity) isMethodExpression(e ast.Expr) bool {
	s, ok := e.(*ast.SelectorExpr)
	return ok && m.info.Selections[s] != nil && m.info.Selections[s].Kind() == types.MethodExpr
}

// passesResults reports whether a call has the form f(g()) with several results of g.
func (m *mainEntity) passesResults(call *ast.CallExpr) bool {
	if len(call.Args) != 1 {
		return false
	}
	_, several := m.info.TypeOf(call.Args[0]).(*types.Tuple)
	return several
}

// functionValue replaces a function that is used as a value by a literal of the type that it had. e is its name, with type arguments or a
// receiver.
func (m *mainEntity) functionValue(e ast.Expr, f *types.Func) {
	t := m.info.TypeOf(e).(*types.Signature)
	var params, args []string
	for i := range t.Params().Len() {
		p := t.Params().At(i)
		text, arg := m.typeText(p.Type()), fmt.Sprint("a", i)
		if t.Variadic() && i == t.Params().Len()-1 {
			text, arg = "..."+strings.TrimPrefix(text, "[]"), arg+"..."
		}
		params, args = append(params, fmt.Sprint("a", i, " ", text)), append(args, arg)
	}
	results := strings.TrimPrefix(m.typeText(types.NewSignatureType(nil, nil, nil, nil, t.Results(), false)), "func()")
	call := func(name string, args []string) string {
		text := name + "(" + strings.Join(append([]string{"vars"}, args...), ", ") + ")"
		if t.Results().Len() > 0 {
			text = "return " + text
		}
		return results + " { " + text + " }"
	}
	literal := func(name string) string { return "func(" + strings.Join(params, ", ") + ")" + call(name, args) }
	s, ok := e.(*ast.SelectorExpr)
	switch {
	case !ok:
		m.replace(e.Pos(), e.End(), literal(m.text[int(e.Pos())-m.base:int(e.End())-m.base]+m.typeArguments(e)))
	case m.isMethodExpression(s): // T.M becomes func(a0 T) { a0.M(vars) }
		m.replace(s.X.Pos(), s.X.Pos(), "func(a0 ")
		m.replace(s.X.End(), s.End(), strings.Join(append([]string{""}, params[1:]...), ", ")+")"+call("a0."+f.Name(), args[1:]))
	default: // x.M becomes func(r T) func() { return func() { r.M(vars) } }(x)
		receiver, address := m.info.TypeOf(s.X), ""
		if _, pointer := f.Signature().Recv().Type().(*types.Pointer); pointer && !isPointer(receiver) {
			receiver, address = types.NewPointer(receiver), "&"
		}
		m.replace(s.X.Pos(), s.X.Pos(), fmt.Sprintf("func(r %s) %s { return %s }(%s", m.typeText(receiver), m.typeText(t), literal("r."+f.Name()), address))
		m.replace(s.X.End(), s.End(), ")")
	}
}

// typeArguments returns the type arguments that the compiler infers for the generic function that e names, in brackets.
func (m *mainEntity) typeArguments(e ast.Expr) string {
	id, ok := e.(*ast.Ident)
	if !ok {
		return ""
	}
	var list []string
	for t := range m.info.Instances[id].TypeArgs.Types() {
		list = append(list, m.typeText(t))
	}
	if list == nil {
		return ""
	}
	return "[" + strings.Join(list, ", ") + "]"
}

func isPointer(t types.Type) bool {
	_, ok := t.Underlying().(*types.Pointer)
	return ok
}

func (m *mainEntity) typeText(t types.Type) string {
	return types.TypeString(t, func(p *types.Package) string {
		if p == m.pkg {
			return ""
		}
		return p.Name()
	})
}

func (m *mainEntity) replace(from, to token.Pos, text string) {
	m.edits = append(m.edits, edit{int(from) - m.base, int(to) - m.base, text})
}

// edited returns the text between two positions, with the edits in it.
func (m *mainEntity) edited(from, to token.Pos) string {
	return edited(m.text, m.edits, int(from)-m.base, int(to)-m.base)
}
