// This file generates the file that is added to each package. It contains the wrappers of methods, constructors and functions,
// and an init function that registers them with package world. In identifiers, a wrapper is called a twin.

package plain

import (
	"bytes"
	"fmt"
	"go/ast"
	"go/format"
	"go/token"
	"go/types"
	"maps"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/tools/go/packages"

	"github.com/stateful-entities/sfc/frontend/internal/generic"
)

// A wrapping is a kind of wrapper. The kinds differ in what the wrapper does besides calling the function.
type wrapping int

const (
	notWrapped  wrapping = iota
	method               // finds the entity that the receiver refers to
	constructor          // registers the new entity
	function             // begins a request, unless one is running
)

// wraps returns which kind of wrapper a function gets.
func (s *source) wraps(p *packages.Package, fn *ast.FuncDecl) wrapping {
	obj, ok := p.TypesInfo.Defs[fn.Name].(*types.Func)
	if !ok || fn.Body == nil || fn.Name.Name == "_" || hasDirective(fn, "outside") || hasDirective(fn, "pure") {
		return notWrapped
	}
	sig := obj.Signature()
	switch {
	case fn.Recv != nil:
		if s.receives(sig.Recv().Type()) != nil {
			return method
		}
	case sig.TypeParams().Len() > 0 || fn.Name.Name == "init" || fn.Name.Name == "main":
	case s.constructs(p, fn, sig):
		return constructor
	case s.public != nil && hasDirective(fn, "internal"): // it may wait; see enter
	case fn.Name.IsExported() && s.isRoot(p) && !callsRecover(p, fn):
		return function
	}
	return notWrapped
}

// isRoot reports whether clients may call the functions of p.
func (s *source) isRoot(p *packages.Package) bool {
	if s.public != nil {
		return slices.Contains(s.public, p.PkgPath)
	}
	return slices.ContainsFunc(s.roots, func(q *packages.Package) bool { return q.PkgPath == p.PkgPath })
}

// constructs reports whether fn is a constructor: it returns *T or (*T, error) for an entity type T, and builds a T
// by &T{…} or new(T). Function literals inside fn do not count.
func (s *source) constructs(p *packages.Package, fn *ast.FuncDecl, sig *types.Signature) bool {
	n := sig.Results().Len()
	if n == 0 || n > 2 || n == 2 && !isError(sig.Results().At(1).Type()) {
		return false
	}
	result := sig.Results().At(0).Type()
	if s.entityOf(result) == nil {
		return false
	}
	builds := false
	ast.Inspect(fn.Body, func(x ast.Node) bool {
		if _, ok := x.(*ast.FuncLit); ok {
			return false
		}
		builds = builds || isNew(p, x) && types.Identical(p.TypesInfo.TypeOf(x.(ast.Expr)), result)
		return true
	})
	return builds
}

// isNew reports whether x has the form &T{…} or new(T).
func isNew(p *packages.Package, x ast.Node) bool {
	switch x := x.(type) {
	case *ast.UnaryExpr:
		_, isLiteral := ast.Unparen(x.X).(*ast.CompositeLit)
		return isLiteral && x.Op == token.AND
	case *ast.CallExpr:
		id, ok := ast.Unparen(x.Fun).(*ast.Ident)
		return ok && p.TypesInfo.Uses[id] == types.Universe.Lookup("new")
	}
	return false
}

func isError(t types.Type) bool { return types.Identical(t, types.Universe.Lookup("error").Type()) }

// callsRecover reports whether fn itself calls recover. Such a function cannot be wrapped: recover works only if fn is the
// deferred function.
func callsRecover(p *packages.Package, fn *ast.FuncDecl) bool {
	found := false
	ast.Inspect(fn.Body, func(x ast.Node) bool {
		if _, inner := x.(*ast.FuncLit); inner {
			return false
		}
		if id, ok := x.(*ast.Ident); ok {
			b, isBuiltin := p.TypesInfo.Uses[id].(*types.Builtin)
			found = found || isBuiltin && b.Name() == "recover"
		}
		return true
	})
	return found
}

// An addition generates the file that is added to one package. It contains the wrappers of the package's functions.
type addition struct {
	*source
	pkg     *packages.Package
	wanted  map[string]bool   // methods that need a second wrapper, which copies arguments and results
	imports map[string]string // import names by path
	code    bytes.Buffer
	setup   bytes.Buffer // body of the init function
	listed  bytes.Buffer // functions that clients may request
}

// added returns the source of the file that is added to a package. The argument world is the import path of package
// world. wanted has the methods that need a second wrapper, which copies arguments and results.
func (s *source) added(p *packages.Package, world string, wanted map[string]bool) ([]byte, error) {
	a := &addition{source: s, pkg: p, wanted: wanted, imports: map[string]string{world: worldName}}
	for _, f := range p.Syntax {
		if strings.HasSuffix(p.Fset.Position(f.FileStart).Filename, "_test.go") {
			continue
		}
		for _, d := range f.Decls {
			if fn, ok := d.(*ast.FuncDecl); ok {
				a.twin(fn)
			}
		}
	}
	a.declared()
	if s.starts {
		fmt.Fprintf(&a.setup, "%s.Concurrent()\n", worldName)
	}
	name := p.Name
	if name == "main" && s.public == nil {
		name = "app"
	}
	var out bytes.Buffer
	fmt.Fprintf(&out, "%spackage %s\n\nimport (\n", language, name)
	for _, path := range slices.Sorted(maps.Keys(a.imports)) {
		fmt.Fprintf(&out, "\t%s %q\n", a.imports[path], path)
	}
	fmt.Fprintf(&out, ")\n\nfunc init() {\n%s%s.Functions(%q, map[string]%s.Function{\n%s})\n}\n\n%s",
		&a.setup, worldName, p.PkgPath, worldName, &a.listed, &a.code)
	text, err := format.Source(out.Bytes())
	if err != nil {
		return nil, fmt.Errorf("added to %s: %w\n%s", p.PkgPath, err, &out)
	}
	return text, nil
}

// typeText returns the source form of a type, and adds the imports that it needs.
func (a *addition) typeText(t types.Type) string {
	return types.TypeString(t, func(p *types.Package) string {
		if p.Path() == a.pkg.PkgPath {
			return ""
		}
		if a.imports[p.Path()] == "" {
			a.imports[p.Path()] = "sfc" + strconv.Itoa(len(a.imports))
		}
		return a.imports[p.Path()]
	})
}

// declared writes calls that register the package's types, entity types and sentinel errors. It also writes wrappers for
// promoted methods.
func (a *addition) declared() {
	scope := a.pkg.Types.Scope()
	for _, name := range scope.Names() {
		if strings.HasSuffix(a.pkg.Fset.Position(scope.Lookup(name).Pos()).Filename, "_test.go") {
			continue
		}
		switch obj := scope.Lookup(name).(type) {
		case *types.TypeName:
			n, ok := obj.Type().(*types.Named)
			if !ok || obj.IsAlias() || n.TypeParams().Len() > 0 || isConstraint(n) {
				continue
			}
			fmt.Fprintf(&a.setup, "%s.Type[%s](%q, %q)\n", worldName, name, a.pkg.PkgPath, name)
			if e := a.entities[a.pkg.PkgPath+"."+name]; e != nil {
				fmt.Fprintf(&a.setup, "%s.Entity(%q, %q, (*%s).%sKey)\n", worldName, e.pkg, e.name, name, ownPrefix)
				a.promoted(n, e)
			}
		case *types.Var:
			if isSentinel(obj) {
				fmt.Fprintf(&a.setup, "%s.Sentinel(%s)\n", worldName, name)
			}
		}
	}
}

// isSentinel reports whether the package variable v holds an error that keeps its identity when it is copied.
func isSentinel(v *types.Var) bool {
	_, isPointer := v.Type().(*types.Pointer)
	return v.Name() != "_" && (isError(v.Type()) || isPointer && types.AssignableTo(v.Type(), types.Universe.Lookup("error").Type()))
}

func isConstraint(n *types.Named) bool {
	i, ok := n.Underlying().(*types.Interface)
	return ok && !i.IsMethodSet()
}

// promoted writes wrappers for the methods that an entity type inherits from embedded structs.
func (a *addition) promoted(n *types.Named, e *entity) {
	set := types.NewMethodSet(types.NewPointer(n))
	for i := range set.Len() {
		sel := set.At(i)
		m := sel.Obj().(*types.Func)
		r := rewriter{source: a.source}
		if len(sel.Index()) == 1 || r.throughRef(sel) || !m.Exported() && m.Pkg().Path() != a.pkg.PkgPath || !a.nameable(m.Signature()) {
			continue
		}
		path := "sfcR"
		t := n.Underlying().(*types.Struct)
		for _, i := range sel.Index()[:len(sel.Index())-1] {
			path += "." + t.Field(i).Name()
			inner := t.Field(i).Type()
			if p, ok := types.Unalias(inner).(*types.Pointer); ok {
				inner = p.Elem()
			}
			t, _ = inner.Underlying().(*types.Struct)
		}
		s := a.signature(m.Signature())
		fmt.Fprintf(&a.code, "func (sfcR *%s) %s%s(%s) %s { %s%s.%s(%s) }\n\n",
			e.typ, ownPrefix, m.Name()+s.typeParams, s.params, s.results, s.returns, path, m.Name()+s.typeArgs, s.args)
		a.method(e, m, false)
	}
}

// nameable reports whether the added file can name the types of a signature.
func (a *addition) nameable(sig *types.Signature) bool {
	ok := true
	for _, tuple := range []*types.Tuple{sig.Params(), sig.Results()} {
		for v := range tuple.Variables() {
			if n, isNamed := types.Unalias(v.Type()).(*types.Named); isNamed && n.Obj().Pkg() != nil {
				ok = ok && (n.Obj().Exported() || n.Obj().Pkg().Path() == a.pkg.PkgPath)
			}
		}
	}
	return ok
}

// twin writes the wrapper of a function, and adds the function to those that clients can request if it is exported. It
// does nothing for a function that needs no wrapper.
func (a *addition) twin(fn *ast.FuncDecl) {
	how := a.wraps(a.pkg, fn)
	if how == notWrapped {
		return
	}
	obj := a.pkg.TypesInfo.Defs[fn.Name].(*types.Func)
	sig := obj.Signature()
	switch how {
	case method:
		e := a.receives(sig.Recv().Type())
		if obj.Name() == "Key" {
			a.keyTwin(e, obj)
			return
		}
		a.method(e, obj, false)
		if a.wanted[e.pkg+"."+e.typ+"."+obj.Name()] {
			a.method(e, obj, true)
		}
	case constructor:
		a.constructor(obj, copiesOnReturn(a.pkg, fn))
		a.list(obj.Name(), obj.Name(), obj)
	case function:
		a.function(obj)
		a.list(obj.Name(), obj.Name(), obj)
	}
}

// copiesOnReturn reports whether a return statement of the constructor fn is marked with //sfc:copy. If so, the state of
// the new entity may be a copy of the struct that fn returns.
func copiesOnReturn(p *packages.Package, fn *ast.FuncDecl) bool {
	for _, f := range p.Syntax {
		if f.FileStart > fn.Pos() || fn.Pos() >= f.FileEnd {
			continue
		}
		lines := copyLines(p.Fset, f)
		found := false
		ast.Inspect(fn.Body, func(n ast.Node) bool {
			if r, ok := n.(*ast.ReturnStmt); ok {
				found = found || lines[p.Fset.Position(r.Pos()).Line] || lines[p.Fset.Position(r.End()).Line]
			}
			return true
		})
		return found
	}
	return false
}

// list adds a function to those that clients can request, if it is exported. The string expr is the function as a Go
// expression, such as (*User).BuyItem.
func (a *addition) list(name, expr string, fn *types.Func) {
	if !token.IsExported(name[strings.LastIndexByte(name, '.')+1:]) {
		return
	}
	var params []string
	for v := range fn.Signature().Params().Variables() {
		if n, ok := types.Unalias(v.Type()).(*types.Named); ok && n.Obj().Pkg() != nil && n.Obj().Pkg().Path() == "context" {
			continue
		}
		params = append(params, strconv.Quote(v.Name()))
	}
	fmt.Fprintf(&a.listed, "%q: {Params: []string{%s}, Fn: %s, Process: %t},\n", name, strings.Join(params, ", "), expr, a.called[fn.FullName()])
}

// A callText holds the parts of a signature that the source of a wrapper needs.
type callText struct {
	params, results string // declarations
	typeParams      string // `[K comparable, V any]`, for a generic method
	typeArgs        string // `[K, V]`
	args            string // as passed to the wrapped function
	argPtrs         string // `, &sfcP0, &sfcP1`
	resultPtrs      string // `&sfcO0, &sfcO1`
	assign          string // `sfcO0, sfcO1 = `
	returns         string // `return `, if there are results
}

// signature returns the parts of a signature. The wrapper's parameters are sfcP0, sfcP1 …, its results sfcO0, sfcO1 ….
func (a *addition) signature(sig *types.Signature) callText {
	var c callText
	var params, args, results, outs, ptrs []string
	for i, v := range slices.Collect(sig.Params().Variables()) {
		name := fmt.Sprintf("sfcP%d", i)
		t := a.typeText(v.Type())
		arg := name
		if sig.Variadic() && i == sig.Params().Len()-1 {
			t = "..." + a.typeText(v.Type().(*types.Slice).Elem())
			arg += "..."
		}
		params, args = append(params, name+" "+t), append(args, arg)
		c.argPtrs += ", &" + name
	}
	for i, v := range slices.Collect(sig.Results().Variables()) {
		name := fmt.Sprintf("sfcO%d", i)
		results, outs, ptrs = append(results, name+" "+a.typeText(v.Type())), append(outs, name), append(ptrs, "&"+name)
	}
	var typeParams, typeArgs []string
	for p := range sig.TypeParams().TypeParams() {
		typeArgs = append(typeArgs, p.Obj().Name())
		typeParams = append(typeParams, p.Obj().Name()+" "+a.typeText(p.Constraint()))
	}
	if typeParams != nil {
		c.typeParams, c.typeArgs = "["+strings.Join(typeParams, ", ")+"]", "["+strings.Join(typeArgs, ", ")+"]"
	}
	c.params, c.args, c.resultPtrs = strings.Join(params, ", "), strings.Join(args, ", "), strings.Join(ptrs, ", ")
	if len(outs) > 0 {
		c.results = "(" + strings.Join(results, ", ") + ")"
		c.assign, c.returns = strings.Join(outs, ", ")+" = ", "return "
	}
	return c
}

// returning returns statements that call the function fn, and return its results.
func (c callText) returning(fn string) string {
	if c.returns == "" {
		return fn + "(" + c.args + ")\nreturn"
	}
	return "return " + fn + "(" + c.args + ")"
}

// wrapper writes the wrapper called name of a function. It begins with the statement before, if any, enters the call by the function
// enter of package world, and then makes it: call is the called function, and after what follows the call.
func (a *addition) wrapper(name string, s callText, before, enter, call, after string) {
	fmt.Fprintf(&a.code, `func %s(%s) %s {
	%s
	sfcC := sfcworld.%s
	defer sfcC.Leave(%s)
	%s%s(%s)
	%s
	sfcC.Return()
	return
}

`, name, s.params, s.results, before, enter, s.resultPtrs, s.assign, call, s.args, after)
}

// unless returns a statement that calls fn directly if cond holds, and returns its results.
func (c callText) unless(cond, fn string) string {
	return "if sfcworld." + cond + " {\n" + c.returning(fn) + "\n}"
}

// method writes the wrapper of a method. If the receiver is nil or a draft, which is a struct that is not an entity yet, the
// wrapper calls the user's method directly. Otherwise it calls the method on the entity that the receiver refers to. If copies is
// set, arguments and results are copied. A method that runs in the process is always called directly.
func (a *addition) method(e *entity, m *types.Func, copies bool) {
	s := a.signature(m.Signature())
	name, own := m.Name()+s.typeParams, "."+ownPrefix+m.Name()+s.typeArgs
	isLocal := "Local(sfcR)"
	if copies {
		name, isLocal = copyPrefix+name, "IsDraft(sfcR)"
	} else if !generic.IsMethod(m) {
		a.list(e.name+"."+name, fmt.Sprintf("(*%s).%s", e.typ, name), m)
	}
	if a.inProcess[m.FullName()] {
		body := s.returning("sfcR" + own)
		if a.called[m.FullName()] {
			body = "defer sfcworld.Called(sfcR)()\n" + body
		}
		fmt.Fprintf(&a.code, "func (sfcR *%s) %s(%s) %s {\n%s\n}\n\n", e.typ, name, s.params, s.results, body)
		return
	}
	a.wrapper(fmt.Sprintf("(sfcR *%s) %s", e.typ, name), s, s.unless(isLocal, "sfcR"+own),
		fmt.Sprintf("Enter(%t%s)", copies, s.argPtrs), "sfcworld.Object(sfcC, sfcR)"+own, "")
}

// keyTwin writes the wrapper of a Key method. A reference knows its key, so Key works even if the entity does not exist. But a
// client's request for the key must fail in that case. So keyTwin also writes a function sfcKeyOf…, which such requests call.
func (a *addition) keyTwin(e *entity, m *types.Func) {
	key := a.typeText(m.Signature().Results().At(0).Type())
	fmt.Fprintf(&a.code, `func (sfcR *%[1]s) Key() %[2]s {
	if sfcworld.Local(sfcR) {
		return sfcR.%[3]sKey()
	}
	return sfcworld.Key[%[1]s, %[2]s](sfcR)
}

`, e.typ, key, ownPrefix)
	fmt.Fprintf(&a.code, `func sfcKeyOf%[1]s(sfcR *%[1]s) %[2]s {
	if !sfcworld.Exists(sfcR) {
		sfcworld.Missing(sfcR)
	}
	return sfcR.Key()
}

`, e.typ, key)
	a.list(e.name+".Key", "sfcKeyOf"+e.typ, m)
}

// constructor writes the wrapper of a constructor. If copies is set, the wrapper copies the state of the new entity.
func (a *addition) constructor(fn *types.Func, copies bool) {
	a.wrapper(fn.Name(), a.signature(fn.Signature()), "", "EnterFunc()", ownPrefix+fn.Name(), fmt.Sprintf("sfcO0 = sfcworld.Create(%t, sfcO0)", copies))
}

// function writes the wrapper of a function. The wrapper begins a request, unless one is running, or the function is a process that waits.
func (a *addition) function(fn *types.Func) {
	s := a.signature(fn.Signature())
	if a.called[fn.FullName()] && a.waits[fn.FullName()] {
		fmt.Fprintf(&a.code, "func %s(%s) %s {\ndefer sfcworld.Called[struct{}](nil)()\n%s\n}\n\n", fn.Name(), s.params, s.results, s.returning(ownPrefix+fn.Name()))
		return
	}
	a.wrapper(fn.Name(), s, s.unless("Inside()", ownPrefix+fn.Name()), "EnterFunc()", ownPrefix+fn.Name(), "")
}
