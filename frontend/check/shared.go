// This file checks the package variables that both the program and its functions outside use. Each side has its own
// instance of such a variable, so the two agree only if nobody changes it after initialisation.

package check

import (
	"go/ast"
	"go/token"
	"go/types"
	"slices"

	"golang.org/x/tools/go/types/typeutil"

	"github.com/stateful-entities/sfc/frontend/source"
)

// outsideCode is the code of the module that runs outside of the program.
type outsideCode struct {
	*Checker
	seen    map[part]bool
	parts   []*visited                  // the keys of seen, in the order in which they were found
	used    map[*types.Var]bool         // the package variables that it names
	read    map[*types.Var]place        // those that the program reads, with the first use
	users   map[types.Object][]*visited // of variables and functions
	methods map[*types.Named]int        // how many of them have been added
	aliases map[types.Object][]view     // by variable, and by function for its results
	changed map[*types.Var]place        // package variables that it writes after initialisation, with the first write
	isPure  bool                        // it is the code of a pure function
	callees *Checker                    // decides through which arguments a call writes
}

// A part is a piece of a body. late is set if it may run after initialisation.
type part struct {
	in   *body
	node ast.Node
	late bool
}

// A visited is a part with the state of its analysis.
type visited struct {
	part
	matters bool // it names a variable that the program reads, or an alias of one
	settled bool // findAliases has seen it since the aliases that it names have last grown
}

// A view is an alias of a package variable: it says that a value of type typ, which refers to memory of a package variable, may be in another value.
type view struct {
	of  *types.Var
	typ types.Type
}

type place struct {
	in *body
	at ast.Node
}

func (c *Checker) newOutsideCode() *outsideCode {
	return &outsideCode{
		Checker: c, callees: c, seen: map[part]bool{}, used: map[*types.Var]bool{}, read: map[*types.Var]place{},
		users: map[types.Object][]*visited{}, methods: map[*types.Named]int{},
		aliases: map[types.Object][]view{}, changed: map[*types.Var]place{},
	}
}

// UsedOutside reports whether code that runs outside of the program may use the package variable v.
func (c *Checker) UsedOutside(v *types.Var) bool { return c.usedOutside[v] }

// checkShared refuses uses of package variables that the functions outside which the program calls may change. It warns if only
// other exported functions of their packages do, since a program that embeds this one can call these.
func (c *Checker) checkShared() {
	o := c.newOutsideCode()
	uses := o.read
	var order []*types.Var
	setsValues := false
	for _, b := range c.reached {
		ast.Inspect(b.node, func(n ast.Node) bool {
			id, ok := n.(*ast.Ident)
			if !ok {
				return true
			}
			setsValues = setsValues || id.Name == "WithValue"
			if fn := c.OutsideFunc(b.info(), id); fn != nil {
				o.name(fn, true)
				o.client(fn, place{b, id})
			} else if v, ok := b.info().Uses[id].(*types.Var); ok && c.inits[v] != nil && uses[v].in == nil && c.seesChanges(b, v) {
				uses[v], order = place{b, id}, append(order, v)
			}
			return true
		})
	}
	for _, b := range c.starts {
		if slices.Contains(c.Outside, b.pkg.PkgPath) {
			o.visit(part{b, b.node, false})
		}
	}
	o.findWrites()
	if setsValues {
		o.checkContextValues()
	}
	c.usedOutside = o.used
	c.checkRandomVariables()
	called, unreported := o.parts, map[*types.Var]place{}
	certain, escaped := o.changed, o.escapes()
	o.used, o.changed = map[*types.Var]bool{}, map[*types.Var]place{}
	for _, p := range c.Packages {
		for _, name := range p.Types.Scope().Names() {
			if fn, ok := p.Types.Scope().Lookup(name).(*types.Func); ok && fn.Exported() && slices.Contains(c.Outside, p.PkgPath) {
				o.name(fn, true)
			}
		}
	}
	o.findWrites()
	for _, v := range order {
		write, refused := certain[v]
		if !refused {
			write = o.changed[v]
		}
		does, label := " changes it", "changed here"
		if write.in == nil {
			write, does, label = escaped[v], " may change it", "code that the compiler cannot follow gets it here"
		}
		if write.in == nil {
			if c.Package[v.Pkg()].Module != nil && !isError(v.Type()) {
				unreported[v] = uses[v]
			}
			continue
		}
		d := c.refuse("SF1204", uses[v].in, uses[v].at, "reads the package variable "+v.Pkg().Name()+"."+v.Name(),
			write.in.name+does+" outside of the program, which would still see the initial value").
			WithRelated(c.Position(write.at), "%s", label).
			WithHelp("get the value from a function outside, in a process")
		if c.IsPure(write.in.fn) {
			d.Help = []string{"let the pure function change a copy; if only the cache of a library changes, use the variable in pure functions alone"}
		}
		d.Warning = !refused
	}
	c.checkSharedMemory(called, unreported)
}

// client adds the code behind fn, if that stands for a method of a client which is called at the given place. The client counts as changed
// unless the source of the method shows otherwise.
func (o *outsideCode) client(fn types.Object, at place) {
	m := o.Clients[fn]
	if m == nil {
		return
	}
	method := m.Func.Origin()
	if m.Compound != nil {
		for _, used := range m.Compound.Uses {
			o.name(used, true)
		}
	}
	o.name(m.Var, true)
	if o.name(method, true); m.Compound != nil || o.bodies[method] == nil || o.filledParams(method)[0] {
		o.changed[m.Var] = at
	}
}

// seesChanges reports whether plain Go could show the program a later change of the package variable v, which b names. After
// initialisation that is always so. An initialiser sees it if it keeps memory that v refers to.
func (c *Checker) seesChanges(b *body, v *types.Var) bool {
	if !b.init {
		return true
	}
	switch v.Type().Underlying().(type) {
	case *types.Pointer, *types.Slice, *types.Map:
		for _, m := range c.Clients {
			if m.Var == v && b.fn == nil {
				return true
			}
		}
		return b.fn == nil && b.pkg.Types != v.Pkg() && !slices.Contains(c.Outside, b.pkg.PkgPath)
	}
	return false
}

// name adds the code behind a function, a package variable or a type. late is set if a function may run after initialisation.
func (o *outsideCode) name(x types.Object, late bool) {
	switch x := x.(type) {
	case *types.Func:
		if b := o.bodies[x.Origin()]; b != nil {
			o.visit(part{b, b.node, late})
		}
	case *types.Var:
		if b := o.inits[x]; b != nil {
			o.used[x] = true
			o.visit(part{b, b.node, false})
		}
	case *types.TypeName: // its methods may be called through interfaces
		if n, ok := x.Type().(*types.Named); ok {
			for i := o.methods[n]; i < n.NumMethods(); i = o.methods[n] { // each of them names n again
				o.methods[n]++
				o.name(n.Method(i), true)
			}
		}
	}
}

// visit adds p and all code that it names. Initialisation leaves code for later in go statements and in func values.
func (o *outsideCode) visit(p part) {
	if o.seen[p] {
		return
	}
	user := &visited{part: p}
	o.seen[p], o.parts = true, append(o.parts, user)
	called := map[ast.Node]bool{}
	ast.Inspect(p.node, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.CallExpr:
			fun := ast.Unparen(n.Fun)
			if sel, ok := fun.(*ast.SelectorExpr); ok {
				fun = sel.Sel
			}
			if !p.late {
				called[fun] = true
			}
		case *ast.GoStmt, *ast.FuncLit:
			if !p.late && !called[n] {
				o.visit(part{p.in, n, true})
			}
		case *ast.Ident:
			used := p.in.info().Uses[n]
			switch x := used.(type) {
			case *types.Func:
				o.noteUser(x.Origin(), user)
			case *types.Var:
				if x.IsField() {
					return true
				}
				o.noteUser(x, user)
			}
			o.name(used, p.late || !called[n])
		}
		return true
	})
}

// noteUser records that p names x.
func (o *outsideCode) noteUser(x types.Object, p *visited) {
	if list := o.users[x]; len(list) == 0 || list[len(list)-1] != p {
		o.users[x] = append(list, p)
		p.matters = p.matters || o.aliases[x] != nil
	}
}

// findWrites fills changed. It follows memory through variables and results, regardless of the order of statements, and into
// the parameters that [Checker.filledParams] finds. It does not find all writes that are possible.
func (o *outsideCode) findWrites() {
	for v := range o.read {
		for _, p := range o.users[v] {
			p.matters = true
		}
	}
	for grown := true; grown; {
		grown = false
		for _, p := range o.parts {
			if p.matters && !p.settled {
				p.settled = true
				grown = o.findAliases(p.part) || grown
			}
		}
	}
	for _, p := range o.parts {
		if !p.late || !p.matters {
			continue
		}
		source.EachWrite(p.node, func(x ast.Expr, at ast.Node) {
			if _, address := at.(*ast.UnaryExpr); !address {
				o.write(p.part, x, at)
			}
		})
		ast.Inspect(p.node, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.CallExpr:
				o.writesOfCall(p.part, n)
			case *ast.SelectorExpr:
				o.writesOfMethod(p.part, n)
			}
			return true
		})
	}
}

// findAliases records the aliases that the assignments and return statements of p make. It reports whether some are new.
func (o *outsideCode) findAliases(p part) (grown bool) {
	info := p.in.info()
	addViews := func(to types.Object, views []view) {
		for _, a := range views {
			if !slices.ContainsFunc(o.aliases[to], func(b view) bool { return a.of == b.of && types.Identical(a.typ, b.typ) }) {
				o.aliases[to], grown = append(o.aliases[to], a), true
				for _, user := range o.users[to] {
					user.matters, user.settled = true, false
				}
			}
		}
	}
	add := func(to types.Object, value ast.Expr) { addViews(to, o.aliasesIn(info, value)) }
	assign := func(to, value ast.Expr) {
		if id, ok := to.(*ast.Ident); ok && info.ObjectOf(id) != nil {
			add(info.ObjectOf(id), value)
		} else if v := source.RootVar(info, to); v != nil {
			add(v, value)
		}
	}
	ast.Inspect(p.node, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.AssignStmt:
			if len(n.Lhs) > len(n.Rhs) { // v, ok := m[k]
				assign(n.Lhs[0], n.Rhs[0])
			}
		case *ast.RangeStmt:
			for _, x := range []ast.Expr{n.Key, n.Value} {
				if x != nil {
					assign(x, n.X)
				}
			}
		case *ast.CallExpr:
			o.eachBoxedArgument(info, n, add)
		case *ast.TypeSwitchStmt:
			if guard, ok := n.Assign.(*ast.AssignStmt); ok && o.isPure {
				for _, clause := range n.Body.List {
					v := info.Implicits[clause]
					addViews(v, o.partOf(rootOf(info, guard.Rhs[0]), v.Type()))
				}
			}
		case *ast.SendStmt:
			assign(n.Chan, n.Value)
		case *ast.ReturnStmt:
			for _, x := range n.Results {
				if p.in.fn != nil {
					add(p.in.fn, x)
				}
			}
		}
		return true
	})
	source.EachAssigned(p.node, assign)
	return grown
}

// aliasesIn returns the memory of package variables that the value of x may refer to.
func (o *outsideCode) aliasesIn(info *types.Info, x ast.Expr) (list []view) {
	switch x := ast.Unparen(x).(type) {
	case *ast.CompositeLit:
		for _, e := range x.Elts {
			list = append(list, o.aliasesIn(info, e)...)
		}
		return list
	case *ast.KeyValueExpr:
		return o.aliasesIn(info, x.Value)
	case *ast.CallExpr:
		if fn, ok := typeutil.Callee(info, x).(*types.Func); ok {
			return slices.Concat(o.aliases[fn.Origin()], o.iterated(info, fn, x))
		}
		if isBuiltin(info, x, "append") || info.Types[x.Fun].IsType() {
			for _, e := range x.Args {
				list = append(list, o.aliasesIn(info, e)...)
			}
		}
		return list
	case *ast.UnaryExpr:
		v := source.RootVar(info, x.X)
		if x.Op == token.AND && (o.inits[v] != nil || isShared(info, x.X)) {
			return o.partOf(v, info.TypeOf(x))
		}
		return o.aliasesIn(info, x.X)
	}
	if o.isPure {
		return o.partOf(rootOf(info, x), info.TypeOf(x))
	}
	return o.partOf(source.RootVar(info, x), info.TypeOf(x))
}

// partOf returns the aliases in a value of type t that is taken from the variable v, which may be nil.
func (o *outsideCode) partOf(v *types.Var, t types.Type) (list []view) {
	if tuple, ok := t.(*types.Tuple); ok {
		t = tuple.At(0).Type()
	}
	if v == nil || t == nil {
		return nil
	}
	if o.read[v].in != nil {
		list = append(list, view{v, t})
	}
	for _, a := range o.aliases[v] {
		if contains(t, a.typ) || types.IsInterface(t) && t == v.Type() {
			list = append(list, a)
		} else if contains(a.typ, source.Deref(t)) {
			list = append(list, view{a.of, t})
		}
	}
	return list
}

// contains reports whether a value of type t may contain or lead to one of type part.
func contains(t, part types.Type) bool {
	return source.FindPart(t, func(t types.Type) (found, inside bool) {
		c, isChannel := t.Underlying().(*types.Chan)
		return types.Identical(t, part) || isChannel && types.Identical(c.Elem(), part), true
	}) != nil
}

// write records that the statement at in p assigns the place x.
func (o *outsideCode) write(p part, x ast.Expr, at ast.Node) {
	info := p.in.info()
	if v := source.RootVar(info, x); o.inits[v] != nil {
		o.change(v, p, at)
	}
	for {
		switch e := ast.Unparen(x).(type) {
		case *ast.SelectorExpr:
			x = e.X
		case *ast.IndexExpr:
			x = e.X
		case *ast.StarExpr:
			x = e.X
		default:
			return
		}
		if info.TypeOf(x) != nil && isReference(info, x) {
			o.writeThrough(p, x, at)
			return
		}
	}
}

// writeThrough records that at writes to the memory that the pointer, slice or map x refers to.
func (o *outsideCode) writeThrough(p part, x ast.Expr, at ast.Node) {
	info := p.in.info()
	for _, a := range o.aliasesIn(info, x) {
		if contains(a.typ, info.TypeOf(x)) {
			o.change(a.of, p, at)
		}
	}
}

// writesOfCall records what a call writes through its arguments. A function of another module is taken to write to every
// variable whose address it gets, as flag.StringVar does.
func (o *outsideCode) writesOfCall(p part, call *ast.CallExpr) {
	info := p.in.info()
	for _, x := range o.callees.writtenArgs(info, call) {
		o.writeThrough(p, x, call)
	}
	fn, ok := typeutil.Callee(info, call).(*types.Func)
	if !ok {
		return
	}
	for _, x := range call.Args {
		if u, ok := ast.Unparen(x).(*ast.UnaryExpr); ok && u.Op == token.AND && !o.ours(fn.Pkg()) {
			o.write(p, u.X, call)
		}
	}
}

// writesOfMethod records what the method that sel selects writes through its receiver, whether it is called there or later.
func (o *outsideCode) writesOfMethod(p part, sel *ast.SelectorExpr) {
	info := p.in.info()
	switch s := info.Selections[sel]; {
	case s == nil || s.Kind() != types.MethodVal || !o.callees.filledParams(s.Obj().(*types.Func).Origin())[0]:
	case isReference(info, sel.X):
		o.writeThrough(p, sel.X, sel)
	default: // the method gets its address
		o.write(p, sel.X, sel)
	}
}

func (o *outsideCode) change(v *types.Var, p part, at ast.Node) {
	if o.changed[v].in == nil {
		o.changed[v] = place{p.in, at}
	}
}
