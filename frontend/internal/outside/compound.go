// This file turns a compound call into one outside function. In
//
//	store.Bucket(name).Put(ctx, bytes.NewReader(data), blob.WithType("text/plain"))
//
// the bucket, the reader and the option cannot be stored. So the program only evaluates ctx, name, data and the string, and passes them to a
// function literal that does the rest. Nothing else can refer to what the literal makes, so each attempt can make it again.

package outside

import (
	"cmp"
	"fmt"
	"go/ast"
	"go/token"
	"go/types"
	"hash/crc32"
	"slices"
	"strings"

	"golang.org/x/tools/go/types/typeutil"
)

// A Compound is the function for a compound call.
type Compound struct {
	Name    string         // such as store.Bucket.Put[@5c1e09a2]; it changes with Literal, because stored calls contain it
	Literal string         // for ir.Func.Link
	Uses    []types.Object // the functions and variables in Literal
	Params  []Operand
	Leaks   bool // a result may contain one of the settings in the call
	sig     *types.Signature
}

// An Operand is a part of a compound call that the program evaluates.
type Operand struct {
	expr ast.Expr
	typ  types.Type
}

// wrappers lists the functions of the standard library that a compound call can contain.
var wrappers = []string{"bytes.NewReader", "bytes.NewBuffer", "bytes.NewBufferString", "strings.NewReader", "io.NopCloser", "os.Getenv"}

// A composer writes the body of a function literal.
type composer struct {
	mover
	Compound
	info    *types.Info
	context ast.Expr
	delayed bool // by a go or defer statement
	inCalls bool // see hasSetting
	last    *ast.CallExpr
	acted   bool // an inner call may have had an effect; see effects.go
	early   bool // an option has read variables earlier than in Go
	failed  bool
}

// compound returns the method that stands for call, or nil if call has a part that can neither be stored nor be made outside.
// inCalls is as for [mover.hasSetting].
func (x mover) compound(info *types.Info, call *ast.CallExpr, delayed, inCalls bool) *Method {
	root, path := Chain(info, call.Fun)
	fn, _ := typeutil.Callee(info, call).(*types.Func)
	owner := x.Owner(info, call.Fun)
	if owner == nil || fn == nil {
		return nil
	}
	w := &composer{mover: x, info: info, delayed: delayed, inCalls: inCalls, last: call}
	body := w.call(call)
	var names, results []string
	for i, o := range w.Params {
		names = append(names, fmt.Sprint("a", i, " ", w.spell(o.typ)))
	}
	if w.context != nil {
		names = slices.Insert(names, 0, `ctx "context".Context`)
		w.Params = slices.Insert(w.Params, 0, Operand{expr: w.context, typ: info.TypeOf(w.context)})
	}
	returns := info.TypeOf(call.Fun).(*types.Signature).Results()
	for v := range returns.Variables() {
		results = append(results, w.spell(v.Type()))
	}
	if w.failed || delayed && (w.acted || w.early) {
		return nil
	}
	if results != nil {
		body = "return " + body
	}
	var params []*types.Var
	for _, o := range w.Params {
		params = append(params, types.NewParam(token.NoPos, owner, "", o.typ))
	}
	w.sig = types.NewSignatureType(nil, nil, nil, types.NewTuple(params...), returns, false)
	w.Literal = fmt.Sprintf("func(%s) (%s) { %s }", strings.Join(names, ", "), strings.Join(results, ", "), body)
	w.Name = fmt.Sprintf("%s[@%08x]", strings.Join(append([]string{x.name(root)}, path...), "."), crc32.ChecksumIEEE([]byte(w.Literal)))
	w.Leaks = x.returnsSetting(info, call)
	v, _ := root.(*types.Var)
	return &Method{Var: v, Func: fn, Owner: owner, Compound: &w.Compound}
}

// hasSetting reports whether e is a setting, or a literal or sum with one. A setting is a call of os.Getenv, or a package variable of a basic type
// that only the server can initialize.
// If inCalls is set, a setting also counts inside a conversion, and inside a call to an outside
// package that only constructs a value, such as pay.WithKey(os.Getenv("KEY")).
func (x mover) hasSetting(info *types.Info, e ast.Expr, inCalls bool) bool {
	if v, ok := packageLevel(info, e).(*types.Var); ok {
		_, basic := v.Type().Underlying().(*types.Basic)
		return basic && (x.Inits.mentions(v) || x.declared.reaches(x.refused, v))
	}
	has := func(e ast.Expr) bool { return x.hasSetting(info, e, inCalls) }
	switch e := ast.Unparen(e).(type) {
	case *ast.CallExpr:
		if fn := typeutil.StaticCallee(info, e); fn != nil && fn.FullName() == "os.Getenv" {
			return true
		}
		convertsText := info.Types[e.Fun].IsType() && mayHaveText(info.TypeOf(e))
		canBeMade := inCalls && (convertsText || x.Owner(info, e.Fun) != nil)
		return canBeMade && x.getsSetting(info, e) && x.isQuiet(info, e, 0)
	case *ast.KeyValueExpr:
		return has(e.Value)
	case *ast.UnaryExpr:
		return has(e.X)
	case *ast.BinaryExpr:
		return has(e.X) || has(e.Y)
	case *ast.CompositeLit:
		return slices.ContainsFunc(e.Elts, has)
	}
	return false
}

// getsSetting reports whether the receiver or an argument of a call has a setting.
func (x mover) getsSetting(info *types.Info, call *ast.CallExpr) bool {
	has := func(e ast.Expr) bool { return x.hasSetting(info, e, true) }
	sel, isSelector := ast.Unparen(call.Fun).(*ast.SelectorExpr)
	return isSelector && has(sel.X) || slices.ContainsFunc(call.Args, has)
}

func (w *composer) fail() string {
	w.failed = true
	return ""
}

func (w *composer) spell(t types.Type) string {
	text, err := spell(t, maxDepth) // only the type itself is assignable, and not its underlying type
	w.failed = w.failed || err != nil
	return text
}

// value returns the text for e, which is assigned to the type want.
func (w *composer) value(e ast.Expr, want types.Type) string {
	if c, ok := packageLevel(w.info, e).(*types.Const); ok && w.listed(c.Type()) == c.Pkg() && !isImportable(named(c.Type())) { // no parameter can have its type
		return fmt.Sprintf("%q.%s", c.Pkg().Path(), c.Name())
	}
	switch t := w.info.TypeOf(e); {
	case isContext(want):
		if w.context = cmp.Or(w.context, e); !isContext(t) || !w.isInert(e, nil) || types.ExprString(e) != types.ExprString(w.context) { // it is evaluated first, and once
			return w.fail()
		}
		return "ctx"
	case w.hasSetting(w.info, e, w.inCalls):
		return w.made(e)
	case w.Copies(want):
	case w.info.Types[e].IsNil():
		return "nil"
	case w.Copies(t) && w.listed(t) != nil: // data in an interface of its own package
		want = t
	case t.String() == "*bytes.Buffer" && want.String() != "io.Reader": // it could write to the program's bytes
		return w.fail()
	default:
		before := *w
		text := w.made(e)
		if !w.failed || !w.Crosses(want) {
			return text
		}
		*w = before // the program evaluates it, without the fields that are no data
	}
	if w.acted && w.waitsIn(w.info, e) || w.early && !w.isInert(e, nil) {
		return w.fail()
	}
	w.Params = append(w.Params, Operand{e, want})
	return fmt.Sprint("a", len(w.Params)-1)
}

// made returns the text for e, which is evaluated outside.
func (w *composer) made(e ast.Expr) string {
	if o := packageLevel(w.info, e); o != nil {
		return w.object(o, e)
	}
	switch e := ast.Unparen(e).(type) {
	case *ast.SelectorExpr:
		if e.Sel.IsExported() {
			w.Uses = append(w.Uses, w.info.Uses[e.Sel])
			return w.made(e.X) + "." + e.Sel.Name + w.typeArguments(e.Sel)
		}
	case *ast.CallExpr:
		if w.info.Types[e.Fun].IsType() && w.hasSetting(w.info, e, w.inCalls) {
			return "(" + w.spell(w.info.TypeOf(e)) + ")(" + w.made(e.Args[0]) + ")"
		}
		return w.call(e)
	case *ast.UnaryExpr:
		if lit, ok := e.X.(*ast.CompositeLit); ok && e.Op == token.AND {
			return "&" + w.composite(lit)
		}
	case *ast.CompositeLit:
		return w.composite(e)
	case *ast.BinaryExpr:
		if t := w.info.TypeOf(e); e.Op == token.ADD {
			return "(" + w.value(e.X, t) + " + " + w.value(e.Y, t) + ")"
		}
	case *ast.FuncLit:
		return w.option(e)
	}
	return w.fail()
}

// object returns the text for the function or variable o, which e names.
func (w *composer) object(o types.Object, e ast.Expr) string {
	w.Uses = append(w.Uses, o)
	if v, ok := o.(*types.Var); ok && (w.isClient(v) || w.hasSetting(w.info, e, false)) {
		text, err := variable(v)
		w.failed = w.failed || err != nil
		return text
	}
	if _, ok := o.(*types.Func); !ok || !slices.Contains(w.Outside, o.Pkg().Path()) && !slices.Contains(wrappers, o.Pkg().Path()+"."+o.Name()) {
		return w.fail()
	}
	return fmt.Sprintf("%q.%s%s", o.Pkg().Path(), o.Name(), w.typeArguments(nameIn(w.info, e)))
}

// typeArguments returns the source text of the type arguments, such as "[int, string]", of the
// instance that id names. It returns "" if id has no type arguments.
func (w *composer) typeArguments(id *ast.Ident) string {
	var args []string
	for t := range w.info.Instances[id].TypeArgs.Types() {
		args = append(args, w.spell(t))
	}
	if args == nil {
		return ""
	}
	return "[" + strings.Join(args, ", ") + "]"
}

func (w *composer) call(e *ast.CallExpr) string {
	if _, ok := typeutil.Callee(w.info, e).(*types.Func); !ok {
		return w.fail()
	}
	fun, sig := w.made(e.Fun), w.info.TypeOf(e.Fun).(*types.Signature)
	var args []string
	for i, x := range e.Args {
		if _, several := w.info.TypeOf(x).(*types.Tuple); several {
			return w.fail()
		}
		last := sig.Params().Len() - 1
		want := sig.Params().At(min(i, last)).Type()
		if sig.Variadic() && i >= last && !e.Ellipsis.IsValid() {
			want = want.(*types.Slice).Elem()
		}
		args = append(args, w.value(x, want))
	}
	if e.Ellipsis.IsValid() {
		args[len(args)-1] += "..."
	}
	w.acted = w.acted || e != w.last && !w.isQuiet(w.info, e, 0)
	return fun + "(" + strings.Join(args, ", ") + ")"
}

func (w *composer) composite(e *ast.CompositeLit) string {
	t, prefix := w.info.TypeOf(e), ""
	if p, ok := t.Underlying().(*types.Pointer); ok { // an element whose &T is elided
		t, prefix = p.Elem(), "&"
	}
	if named(t) != nil && w.listed(t) == nil { // its methods would run outside
		return w.fail()
	}
	var parts []string
	for i, x := range e.Elts {
		pair, keyed := x.(*ast.KeyValueExpr)
		switch u := t.Underlying().(type) {
		case *types.Struct:
			if keyed {
				parts = append(parts, pair.Key.(*ast.Ident).Name+": "+w.value(pair.Value, w.info.TypeOf(pair.Key)))
			} else {
				parts = append(parts, w.value(x, u.Field(i).Type()))
			}
		case *types.Map:
			parts = append(parts, w.value(pair.Key, u.Key())+": "+w.value(pair.Value, u.Elem()))
		case interface{ Elem() types.Type }:
			if keyed {
				return w.fail()
			}
			parts = append(parts, w.value(x, u.Elem()))
		}
	}
	return prefix + w.spell(t) + "{" + strings.Join(parts, ", ") + "}"
}

// option returns the text for a function that only sets fields of its parameter, such as func(o *s3.Options) { o.Region = region }.
// The values are evaluated before the call, so they must have no effects.
func (w *composer) option(e *ast.FuncLit) string {
	sig := w.info.TypeOf(e).(*types.Signature)
	if sig.Params().Len() != 1 || sig.Variadic() || sig.Results().Len() > 0 {
		return w.fail()
	}
	param := sig.Params().At(0)
	var body []string
	for _, s := range e.Body.List {
		set, ok := s.(*ast.AssignStmt)
		if !ok || set.Tok != token.ASSIGN || len(set.Lhs) != 1 || !w.isInert(set.Rhs[0], param) {
			return w.fail()
		}
		x, path := set.Lhs[0], ""
		for sel, ok := x.(*ast.SelectorExpr); ok && sel.Sel.IsExported(); sel, ok = x.(*ast.SelectorExpr) {
			x, path = sel.X, "."+sel.Sel.Name+path
		}
		if id, _ := x.(*ast.Ident); w.info.Uses[id] != param {
			return w.fail()
		}
		w.early = w.early || w.info.Types[set.Rhs[0]].Value == nil
		body = append(body, "o"+path+" = "+w.value(set.Rhs[0], w.info.TypeOf(set.Lhs[0])))
	}
	return fmt.Sprintf("func(o %s) { %s }", w.spell(param.Type()), strings.Join(body, "; "))
}

// isInert reports whether e has no effects, and does not use the variable v, which may be nil.
func (w *composer) isInert(e ast.Expr, v *types.Var) bool {
	for n := range ast.Preorder(e) {
		switch n := n.(type) {
		case *ast.Ident:
			if v != nil && w.info.Uses[n] == v {
				return false
			}
		case *ast.UnaryExpr:
			if n.Op == token.ARROW {
				return false
			}
		case *ast.CallExpr:
			if !w.isQuiet(w.info, n, 0) {
				return false
			}
		}
	}
	return true
}

func isContext(t types.Type) bool { return types.Unalias(t).String() == "context.Context" }
