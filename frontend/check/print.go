// This file refuses library calls that would print, or encode as JSON, what a request must not see: addresses, which differ
// from run to run; the inside of an entity behind a reference, which may be on another machine; and names of types that are
// different in the generated program. Like fmt and encoding/json, it looks through the types of the arguments, to find what
// they would show.

package check

import (
	"go/ast"
	"go/constant"
	"go/types"
	"reflect"
	"slices"
	"strings"

	"golang.org/x/tools/go/packages"

	"github.com/stateful-entities/sfc/frontend/internal/generic"
	"github.com/stateful-entities/sfc/frontend/internal/outside"
	"github.com/stateful-entities/sfc/frontend/internal/pure"
	"github.com/stateful-entities/sfc/frontend/library"
	"github.com/stateful-entities/sfc/frontend/source"
	"github.com/stateful-entities/sfc/internal/compile/diag"
	"github.com/stateful-entities/sfc/ir"
)

// checkPrinting checks the calls in the body b to library functions that look inside their arguments, such as fmt.Println
// and json.Marshal. Such a call must not show an address, a reference to an entity, or a type name that differs in the
// generated program.
func (c *Checker) checkPrinting(b *body) {
	c.checkTemplates(b)
	c.checkLogValues(b)
	c.libraryUses(b, func(call *ast.CallExpr, fn *types.Func) {
		row := library.Lookup(library.NameOf(fn.Origin()))
		if row.Shows == "" || !row.Allowed {
			return
		}
		p := &printing{
			Checker: c, b: b, call: call, extern: row.Name, name: library.ShortName(row.Name),
			param: fn.Signature().Params().Len() - 1, shows: call, within: b, checked: map[*ast.CallExpr]bool{},
		}
		first := 0 // in the IR, a receiver comes before the parameters
		if fn.Signature().Recv() != nil {
			first = 1
		}
		switch row.Shows {
		case "json":
			for i, a := range call.Args {
				p := *p
				p.param = first + i
				p.argument(a, jsonVerb)
			}
		case "binary":
			p.argument(call.Args[len(call.Args)-1], binaryVerb)
		case "template":
			p.param, p.selects = first+p.param, c.selected()
			p.argument(call.Args[len(call.Args)-1], templateVerb)
		case "print":
			for _, a := range call.Args[p.param:] {
				if call.Ellipsis.IsValid() || isImplicit(a) || c.TextMethod(b.info().TypeOf(a), 'v') == nil {
					p.argument(a, 'v')
				}
			}
		case "format":
			p.format(call.Args[p.param-1:])
		}
	})
}

// Values that stand in place of a verb if there is none, as in a call to json.Marshal, or if it is not known.
const (
	anyVerb  rune = '*' // the format is not constant, so the verb may be any
	jsonVerb rune = '{' // the argument is encoded as JSON

	binaryVerb   rune = '[' // the argument is given to encoding/binary
	templateVerb rune = '.' // the argument is the data of a template
)

// protobufMessage is a value of shown.address.
const protobufMessage = "a Protobuf message"

// A printing is a library call that looks inside its arguments.
type printing struct {
	*Checker
	b      *body
	call   *ast.CallExpr
	extern string // the name of the function in the table of the library
	name   string // its short name, such as fmt.Println
	param  int    // index of the parameter that is looked into

	selects map[string]bool // for a template: the result of [Checker.selected]
	shownAt ast.Node        // if call only makes a slog.Value: a call that turns one into text

	// If call is one of a function that passes on its arguments (forwarder.go), these are the call of the library, its body, and
	// the calls that have been checked instead.
	shows   *ast.CallExpr
	within  *body
	checked map[*ast.CallExpr]bool
}

// decodes reports whether the call decodes JSON into its argument.
func (p *printing) decodes() bool {
	return strings.HasPrefix(p.name, "json.Unmarshal") || p.name == "json.Decoder.Decode"
}

// format checks the arguments of a call that has a format. args contains the format and the arguments after it. Usually
// each argument is checked for its own verb. All arguments are checked for any verb if the format is not constant or
// numbers its arguments, as in %[2]d, or if the call passes a slice with "...".
func (p *printing) format(args []ast.Expr) {
	if sites, ok := p.callers(args); ok {
		p.checkCallers(sites)
		return
	}
	tv := p.b.info().Types[args[0]]
	if tv.Value == nil || tv.Value.Kind() != constant.String || p.call.Ellipsis.IsValid() {
		for _, a := range args[1:] {
			p.argument(a, anyVerb)
		}
		return
	}
	verbs, plain := library.VerbsOf(constant.StringVal(tv.Value))
	for i, a := range args[1:] {
		verb := 'v'
		switch {
		case !plain:
			verb = anyVerb
		case i < len(verbs):
			if verb = verbs[i].Verb; p.call == p.shows && p.TextMethod(p.b.info().TypeOf(a), verb) != nil {
				continue // package lower calls the method; see entitytext.go there
			}
		}
		p.argument(a, verb)
	}
}

// argument checks the argument a, which the call formats with verb. If a finding depends on what an interface value holds,
// it is only suspected: argument keeps it for Confirm.
func (p *printing) argument(a ast.Expr, verb rune) {
	t := p.b.argType(a)
	if t == nil || t == types.Typ[types.UntypedNil] {
		return
	}
	if s, ok := t.Underlying().(*types.Slice); ok && p.call.Ellipsis.IsValid() && a == p.call.Args[len(p.call.Args)-1] {
		t = s.Elem()
	}
	s := &shown{printing: p, verb: verb, seen: map[shownType]bool{}, whole: t, arg: a}
	shares := p.decodes() && !types.IsInterface(t) // each UnmarshalJSON of an SDK may lead to all its types
	if shares && p.decodable != nil {
		s.seen = p.decodable
	}
	s.argument(a, t)
	if shares {
		p.decodable = s.seen
	}
	if shares && s.found() {
		p.decodable = nil
	}
	isForwardedFunc := p.call != p.shows && s.name == "a func"
	if verb == 'T' && !isForwardedFunc && p.hasShownName(t, map[*types.TypeParam]bool{}) && s.reference == nil {
		return // package lower replaces the argument by this name, or else runner.Thread.FormatOf does
	}
	if isError(t) && (verb == 'T' || verb == '#') && !s.found() && p.b.role != InRequests && len(p.Outside)+len(p.marked) > 0 {
		p.refuse("SF1510", p.b, a, "gives "+p.name+" an error to show its type", "the error of an outside call has another type in the generated program").
			WithHelp("print its text with %%v, or test its type with errors.As").AsWarning()
	}
	if s.boxed == nil {
		s.report()
	} else { // Confirm decides
		p.suspected = append(p.suspected, s)
	}
}

// hasShownName reports whether the text that %T prints for t is known. If t is a type parameter,
// the text must be known for each of its type arguments.
func (p *printing) hasShownName(t types.Type, seen map[*types.TypeParam]bool) bool {
	param, isOpen := t.(*types.TypeParam)
	if !isOpen {
		_, told := source.ShownName(t)
		return told
	}
	if seen[param] {
		return true
	}
	seen[param] = true
	return !slices.ContainsFunc(p.instancesOf(param), func(x instance) bool { return !p.hasShownName(x.typ, seen) })
}

// report adds a diagnostic for the finding, if there is one.
func (s *shown) report() {
	p, a := s.printing, s.arg
	var d *diag.Diagnostic
	switch {
	case s.absent != nil:
		p.refuseOmitted(p.b, a, "gives "+p.name, s.absent)
		return
	case s.reference != nil && p.b.self != nil && p.b.named(a) == p.b.self && s.path == "":
		name := s.reference.Obj.Name()
		d = p.refuseHostUse("SF1309", p.b, a, "gives "+p.name+" a whole "+name, "the state of an entity is read and written by its own methods, field by field")
		if p.decodes() {
			d.WithHelp("decode into a struct of its own type, and set the fields from that")
		} else {
			d.WithHelp("give it a struct with the fields that it should show, as in `struct{ Total int }{%s.Total}`", p.b.self.Name())
		}
	case s.reference != nil:
		d = p.refuseHostUse("SF1309", p.b, a, "gives "+p.name+" "+s.words("a reference to "+s.reference.Obj.Name()), "it would look inside an entity that may be elsewhere").
			WithHelp("use its key (`.Key()`), or what its methods say")
	case s.address == protobufMessage:
		d = p.refuseHostUse("SF1302", p.b, a, "gives "+p.name+" "+s.words(s.address), "only plain Go has the inside of a message").WithHelp(pure.WayOut)
	case s.method != "":
		d = p.refuseHostUse("SF1302", p.b, a, "gives "+p.name+" "+s.words("the method "+s.method), "a template may call it, and templates can only call String and Error").
			WithHelp("execute the template in a function with //sfc:pure")
	case s.address != "" && (s.verb == templateVerb || s.verb == binaryVerb):
		d = p.refuseHostUse("SF1302", p.b, a, "gives "+p.name+" "+s.words(s.address), "it works on plain data only").
			WithHelp("give it a struct with the values that it needs")
	case s.name != "":
		d = p.refuse("SF1510", p.b, a, "gives "+p.name+" "+s.words(s.name), "it may show the name of the type, which is another one in the generated program")
		if p.decodes() {
			d.WithHelp("declare the type: `type name struct { … }`")
		} else {
			d.WithHelp("use a constant format without %%T and %%#v, or a text of your own")
		}
	case s.address != "":
		d = p.refuseHostUse("SF1308", p.b, a, "gives "+p.name+" "+s.words(s.address), "it would show an address, which differs from run to run").
			WithHelp("print the fields that you mean, or give the type a String method")
	}
	if d != nil && p.shownAt != nil {
		d.AsWarning().WithRelated(p.Position(p.shownAt), "this may show it outside of a log")
	}
	if d != nil && isImplicit(a) {
		d.AsWarning().WithHelp("or call %s directly, with one expression for each argument, so that the compiler sees what it shows", p.name)
	}
	if d != nil && s.boxed != nil {
		how := "put into an interface here"
		if s.boxed.client {
			how = "clients can give one here"
		}
		if d.Code == "SF1308" && p.isPureArgument(s.boxed.at) { // the function is not analyzed
			d.Warning, how = true, "only if this pure function stores or returns the argument"
		}
		d.WithRelated(p.Position(s.boxed.at), "%s", how)
	}
}

// A shownType is the type of an argument or, if deep is set, of a value inside an argument. The difference matters for
// pointers. If an argument is a pointer to a struct, fmt prints the struct. If the pointer is inside an argument, fmt
// prints its address.
type shownType struct {
	typ         types.Type
	deep        bool
	addressable bool // see shown.addressable
}

// A shown searches one argument of a library call for something that the call must not show. It stops at the first finding.
type shown struct {
	*printing
	// renames makes the search accept the types whose names the runner can supply for %T. It is not
	// set until the compiler has decided which code runs outside. Until then, printing such a type
	// counts as unsupported, which makes a method of a client run outside.
	renames bool

	// addressable says that the current value is behind a pointer or in a slice. Only then does
	// encoding/json call the value's methods that have a pointer receiver.
	addressable bool

	verb      rune
	seen      map[shownType]bool
	except    []types.Type // dynamic types that the argument does not have
	panics    bool         // the argument is the result of recover
	arg       ast.Expr
	whole     types.Type            // type of the argument
	gets      func(types.Type) bool // reports whether a value of the type may get to the call in an interface; nil: any may
	boxed     *box                  // the conversion to an interface through which the finding gets to the call
	reference *source.Entity        // finding: a reference to this entity type
	address   string                // finding: "a pointer", "a func", …
	name      string                // finding: the name of a type, or "a func"
	method    string                // finding: a method that a template may call
	absent    *types.Var            // finding, with address: an omitted field
	path      string                // where in the argument the finding is
}

// words returns a description of the finding, with its place in the argument, such as "a Cart with a func in its lines".
// The text what names the finding itself: "a func".
func (s *shown) words(what string) string {
	where := ""
	switch {
	case strings.HasPrefix(s.path, "[]"):
		where = " in its elements" + strings.TrimPrefix(s.path, "[]")
	case strings.HasPrefix(s.path, "[key]"):
		where = " in its keys" + strings.TrimPrefix(s.path, "[key]")
	case s.path != "":
		where = " in its " + s.path
	}
	whole := article(s.typeName(s.whole))
	switch {
	case s.boxed != nil && types.IsInterface(s.whole):
		return whole + " that may hold " + article(s.typeName(s.boxed.typ)) + ", with " + what + where
	case s.boxed != nil:
		return whole + " whose parts may hold " + article(s.typeName(s.boxed.typ)) + ", with " + what + where
	case where != "":
		return whole + " with " + what + where
	}
	return what
}

func (s *shown) found() bool {
	return s.reference != nil || s.address != "" || s.name != "" || s.method != ""
}

// showsName reports whether look need not search inside a value of type t. There are two reasons. Either the call shows
// only the name of the type, as with %T. Or it may show the name, and the type has another name in the generated program,
// which is a single package. showsName records this as a finding. It concerns types of other packages, instances of generic
// types, local types and funcs.
func (s *shown) showsName(t types.Type, path string) bool {
	if s.verb != 'T' && s.verb != '#' && s.verb != anyVerb || types.IsInterface(t) {
		return false
	}
	switch t := t.(type) {
	case *types.Named:
		o := t.Obj()
		if o.Pkg() == nil || !s.ours(o.Pkg()) && !s.isPlainStruct(o) {
			return s.verb == 'T'
		}
		if s.verb == 'T' && s.renames && s.runnerKnowsName(t) {
			return true
		}
		if o.Pkg() != s.Main.Types || o.Parent() != o.Pkg().Scope() || t.TypeArgs().Len() > 0 || o.Pkg().Name() == "main" || ir.TakenName(o.Name()) {
			s.name, s.path = article(s.typeName(t)), path
			return true
		}
		return s.verb == 'T'
	case *types.Signature:
		s.name, s.path = "a func", path
		return true
	}
	return false
}

// runnerKnowsName reports whether runner.Program.Names has the exact name of t. If several packages
// have the same name, the IR reveals the name of t's package only through the last element of its
// import path, so the two must match.
func (c *Checker) runnerKnowsName(t *types.Named) bool {
	own := t.Obj().Pkg()
	isNamesake := func(p *packages.Package) bool { return p.Types != own && p.Name == own.Name() }
	knowsPackage := strings.HasSuffix("/"+own.Path(), "/"+own.Name()) || !slices.ContainsFunc(c.Packages, isNamesake)
	mayBeGeneric := t.TypeArgs().Len() > 0 || t.Obj().Parent() != own.Scope()
	return knowsPackage && !mayBeGeneric && !source.IsCode(t.Underlying()) && source.StandIn(t) == ""
}

// showsGivenName reports whether the call may show that t has a name in the generated program, but none in the source, and records this
// as a finding. A struct type gets a name if it has methods and is converted to an interface, or if one method hides another.
// The errors of decoding JSON show names, too.
func (s *shown) showsGivenName(t types.Type, path string) bool {
	u, ok := source.Deref(t).(*types.Struct)
	if !ok || s.verb != 'T' && s.verb != '#' && s.verb != anyVerb && !s.decodes() || types.NewMethodSet(types.NewPointer(u)).Len() == 0 {
		return false
	}
	if source.HidesMethod(u) || slices.ContainsFunc(s.boxes, func(x box) bool { return types.Identical(source.Deref(x.typ), u) }) {
		s.name, s.path = article(s.typeName(u)), path
	}
	return s.found()
}

// look searches a value of type t, as fmt and encoding/json look through it. At depth 0, fmt prints what a pointer to a
// struct, slice, array or map points to; deeper, it prints the address.
func (s *shown) look(t types.Type, depth int, path string) {
	t = types.Unalias(t)
	if s.found() || s.seen[shownType{t, depth > 0, s.addressable}] {
		return
	}
	s.seen[shownType{t, depth > 0, s.addressable}] = true
	if e := s.RefTo(t); e != nil {
		inList := (s.call != s.shows || s.call.Ellipsis.IsValid()) && !isImplicit(s.arg)
		if depth > 0 || !inList || s.TextMethod(t, s.verb) == nil {
			s.reference, s.path = e, path
			return
		}
		s.showing(t)
		return
	}
	if p, ok := t.(*types.TypeParam); ok {
		s.instance(p, depth, path)
		return
	}
	if outside.IsResponse(t) { // Go would show its other fields, too
		s.address, s.path = "an http.Response", path
		return
	}
	if kind := source.StandIn(t); kind != "" && s.verb != 'T' && (kind != "Mutex" || s.verb != jsonVerb) {
		s.address, s.path = "the inside of a "+s.typeName(t), path // its stand-in has another
		if kind == "Chan" {
			s.address = "a channel"
		}
		return
	}
	if s.calledByTemplate(t, path) || s.showsGivenName(t, path) || s.speaks(t) || s.showsName(t, path) {
		return
	}
	defer func(was bool) { s.addressable = was }(s.addressable)
	switch t.Underlying().(type) {
	case *types.Pointer, *types.Slice:
		s.addressable = true
	case *types.Map, *types.Interface:
		s.addressable = false
	}
	switch u := t.Underlying().(type) {
	case *types.Pointer:
		s.pointer(u, depth, path)
	case *types.Signature:
		s.leak("a func", path)
	case *types.Chan:
		s.leak("a channel", path)
	case *types.Basic:
		if u.Kind() == types.UnsafePointer {
			s.leak("a pointer", path)
		}
	case *types.Map:
		s.mapping(u, depth, path)
	case interface{ Elem() types.Type }: // slices and arrays
		s.elements(u.Elem(), depth, path+"[]")
	case *types.Struct:
		s.fields(t, u, depth, path)
	case *types.Interface:
		s.dynamic(u, depth, path)
	}
}

// leak records that the call shows the address of a value. The text what describes the value, as in "a func". leak
// records nothing for a call to encoding/json, since that returns an error instead of showing an address.
func (s *shown) leak(what, path string) {
	if s.verb != jsonVerb { // encoding/json returns an error for funcs and channels
		s.address, s.path = what, path
	}
}

func (s *shown) pointer(u *types.Pointer, depth int, path string) {
	inside := s.verb == jsonVerb || s.verb == 'T' || s.verb == binaryVerb || s.verb == templateVerb
	switch u.Elem().Underlying().(type) {
	case *types.Struct, *types.Slice, *types.Array, *types.Map:
		inside = inside || depth == 0 && s.verb != 'p' && s.verb != anyVerb
	}
	if !inside {
		s.leak("a pointer ("+s.typeName(u)+")", path)
		return
	}
	s.look(u.Elem(), depth+1, path)
}

func (s *shown) elements(elem types.Type, depth int, path string) {
	if s.verb == 'p' {
		s.leak("a slice", path)
		return
	}
	s.look(elem, depth+1, path)
}

func (s *shown) mapping(u *types.Map, depth int, path string) {
	if s.verb == 'p' {
		s.leak("a map", path)
		return
	}
	s.look(u.Key(), depth+1, path+"[key]")
	s.look(u.Elem(), depth+1, path+"[]")
}

func (s *shown) fields(t types.Type, u *types.Struct, depth int, path string) {
	if pure.IsMessage(t) {
		s.address, s.path = protobufMessage, path
		return
	}
	if n, ok := t.(*types.Named); ok && n.Obj().Pkg() != nil && !s.ours(n.Obj().Pkg()) && !s.isPlainStruct(n.Obj()) {
		if s.verb != binaryVerb && s.verb != templateVerb { // what a template prints is checked when it runs
			s.leak("the inside of a "+s.typeName(n), path)
		}
		return
	}
	for i := range u.NumFields() {
		f := u.Field(i)
		hidden := !f.Exported() && !f.Embedded()
		if s.verb == templateVerb && hidden || s.verb == jsonVerb && (hidden || reflect.StructTag(u.Tag(i)).Get("json") == "-") {
			continue
		}
		field := strings.TrimPrefix(path+"."+f.Name(), ".")
		if s.omitted[f.Origin()] != nil && !s.found() {
			s.address, s.path, s.absent = "a field", field, f
		}
		s.look(f.Type(), depth+1, field)
	}
}

// argument searches a whole argument, using what the body reveals about its dynamic type.
func (s *shown) argument(a ast.Expr, t types.Type) {
	if call, ok := ast.Unparen(a).(*ast.CallExpr); ok && isBuiltin(s.b.info(), call, "recover") {
		s.panics = true
	}
	if n := s.narrowed(s.b)[s.b.named(a)]; n != nil {
		s.except, s.panics = n.except, n.panics
		for _, o := range n.only {
			s.look(o, 0, "")
		}
		if n.only != nil {
			return
		}
	}
	s.look(t, 0, "")
}

// dynamic searches an interface value. The value in it may have any type that implements face and that the program converts
// to an interface.
func (s *shown) dynamic(face *types.Interface, depth int, path string) {
	for _, x := range s.boxes {
		if x.library || x.instance || !types.Implements(x.typ, face) || s.panics && !s.panicked(x) || s.excluded(x.typ, depth) || s.gets != nil && !s.gets(x.typ) {
			continue
		}
		mayBePointer := source.IsPtr(x.typ) || parametric(x.typ)
		if s.decodes() && depth > 0 && !mayBePointer {
			// Package json replaces such a value without looking at it.
			continue
		}
		if s.look(x.typ, depth, path); s.found() {
			if s.boxed == nil {
				s.boxed = &x
			}
			return
		}
	}
}

// instance searches the types that a type parameter stands for.
func (s *shown) instance(p *types.TypeParam, depth int, path string) {
	for _, x := range s.instancesOf(p) {
		if s.look(x.typ, depth, path); s.found() {
			return
		}
	}
}

// excluded reports whether the type switch around the call rules out that the argument has type t.
func (s *shown) excluded(t types.Type, depth int) bool {
	return depth == 0 && slices.ContainsFunc(s.except, func(e types.Type) bool { return types.Identical(e, t) })
}

// panicked reports whether recover can return the value that is converted to an interface at x. That is so if the value is
// an argument of panic, or if it implements the interface type of such an argument.
func (c *Checker) panicked(x box) bool {
	return x.panics || slices.ContainsFunc(c.panicInterfaces, func(face *types.Interface) bool { return types.Implements(x.typ, face) })
}

// speaks reports whether a type has a method that the call uses instead of looking inside the value, such as String. It also
// reports true for json.Token, which holds nothing but texts, numbers and the like.
func (s *shown) speaks(t types.Type) bool {
	if n, ok := t.(*types.Named); ok && n.Obj().Name() == "Token" && n.Obj().Pkg().Path() == "encoding/json" {
		return true
	}
	if f := generic.Visible(t, "Format"); f != nil && !strings.ContainsRune("Tp{[.", s.verb) && f.Signature().Params().Len() == 2 {
		return true // by its method of fmt.Formatter
	}
	names := []string{"Error", "String"}
	switch s.verb {
	case jsonVerb:
		names = []string{"MarshalJSON", "MarshalText", "AppendText"}
		if s.decodes() {
			names = []string{"UnmarshalJSON", "UnmarshalText"}
		}
	case '#':
		names = []string{"GoString"}
	case 'v', 's', 'q', 'x', 'X', 'w':
	default:
		return false
	}
	if types.IsInterface(t) {
		return false
	}
	for _, name := range names {
		if generic.Visible(t, name) != nil {
			return true
		}
		if (s.addressable || s.decodes()) && s.verb == jsonVerb && generic.Visible(types.NewPointer(t), name) != nil {
			return true
		}
	}
	return false
}
