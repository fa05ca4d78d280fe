// This file builds one function: its blocks, its instructions, and the reads that are pending while a statement is
// lowered.

package lower

import (
	"fmt"
	"go/ast"
	"go/token"
	"go/types"
	"slices"
	"strings"

	"golang.org/x/tools/go/packages"

	"github.com/stateful-entities/sfc/frontend/check"
	"github.com/stateful-entities/sfc/frontend/internal/generic"
	"github.com/stateful-entities/sfc/frontend/source"
	"github.com/stateful-entities/sfc/ir"
)

// fn is a function that is being built. Most function literals become closures, each with an fn of its own. Literals that
// are deferred or called where they stand are lowered in place: they become inner scopes of the same fn.
type fn struct {
	*compiler
	pkg     *packages.Package
	out     *ir.Func
	root    ast.Node // the declaration that is lowered
	parent  *fn      // the function around a closure
	sub     substitution
	vars    map[types.Object]*variable
	cells   map[types.Object]bool // variables that closures share, or whose address is taken
	inPlace bool                  // function literals are lowered in place; see source.CapturedVars
	names   map[string]int        // how often each name is taken; shared by a function and its closures
	lits    *int                  // number of closures so far; shared likewise
	temps   int

	invoked *ir.Invoke // the last access to a field of another entity

	cur     *ir.Block // the current block; nil after its terminator
	blocks  int
	pending []*pendingRead // see seq

	self        types.Object          // the receiver of an entity method
	entity      *source.Entity        // the entity type, if this is a method of one
	creates     *source.Entity        // the entity type, if this is a constructor
	partOf      map[ast.Expr]bool     // expressions that must be lowered as places in another entity; see elsewhere.go
	drafts      map[types.Object]bool // variables that hold drafts
	sure        map[types.Object]bool // those in drafts that are never nil
	surelyDraft map[string]bool       // the names that those in sure have in the IR
	role        check.Role
	explicit    bool     // a context that is the first parameter is one in the IR, too; see context.go
	implicit    bool     // this function forwards a call, and has no such parameter
	detached    ast.Expr // the function that the last go statement or timer has started
	inInit      bool     // this is the initialisation, which cannot call entities

	scope  *scope
	ranged *rangeBody // the loop over a function whose body this is, or nil
	loops  []*loop    // innermost last
	label  string     // label of the statement that follows
	next   *ir.Block  // where fallthrough goes
	at     int        // line of the current statement
	node   ast.Node   // the innermost statement or expression that is being lowered, or nil
	handed string     // the panic slot of a function that recovers, and may be deferred; see recover.go

	promotedArgs []types.Type // in the wrapper of a promoted generic method, its type arguments
}

// A scope is a body with its own results, deferred calls and return statements. It is the body of a function, or of a
// function literal that is lowered in place.
type scope struct {
	outer     *scope
	results   []*variable // nil for a result without a variable
	sig       *types.Signature
	draft     *variable // the draft that a constructor returns
	ref       *variable // the reference that it returns instead, to an existing entity
	exit      *ir.Block // where a body that is lowered in place ends; nil for the body of the function itself
	deferred  bool      // the body of a deferred call: recover reads the panic of the outer scope
	defers    *defers
	labels    map[string]*ir.Block
	loopDepth int  // number of loops around the current statement, in this scope
	backward  bool // has a goto to an earlier label
}

// An operand is the rest of an expression whose calls have been emitted already. Calling it returns the expression of the
// IR. It is called where the value is used; see expr.go.
type operand func() ir.Expr

// A pendingRead is a value that must be read before the calls that follow in the statement. If such a call is emitted
// before the value is used, the value is first saved in a temporary.
type pendingRead struct {
	build operand
	node  ast.Node // that is read
	typ   *ir.Type
	temp  string
	done  bool
}

// lowerDecl lowers the function d into out. targs are its type arguments, and recv is the entity type if it is a method
// of one.
func lowerDecl(c *compiler, d *source.Func, out *ir.Func, targs []types.Type, recv *source.Entity) {
	f := newFn(c, d.Pkg, out)
	c.record(out, d.Decl.Name)
	sig := d.Obj.Signature()
	f.sub, f.role, f.explicit = c.substitute(sig, targs), c.checker.RoleOf(d.Obj), strings.HasSuffix(out.Name, twinSuffix)
	if c.isConcurrent(d.Obj.Pkg()) {
		f.role = check.InBoth
	}
	if recv != nil {
		f.entity = recv
		out.Entity = recv.Name
	}
	f.creates = f.checker.Creates(d.Obj)
	if f.creates != nil {
		out.Creates = f.creates.Name
	}
	f.body(d.Decl, d.Decl.Recv, d.Decl.Type, d.Decl.Body, sig)
}

func newFn(c *compiler, p *packages.Package, out *ir.Func) *fn {
	return &fn{
		compiler: c, pkg: p, out: out, vars: map[types.Object]*variable{}, names: map[string]int{}, lits: new(int), scope: &scope{labels: map[string]*ir.Block{}},
		cells: map[types.Object]bool{}, partOf: map[ast.Expr]bool{}, drafts: map[types.Object]bool{}, sure: map[types.Object]bool{}, surelyDraft: map[string]bool{},
	}
}

// substitute returns the substitution that replaces the type parameters of a function by targs. For
// a method, targs begins with the type arguments of the receiver.
func (c *compiler) substitute(sig *types.Signature, targs []types.Type) substitution {
	s := substitution{c: c, targs: targs, args: map[*types.TypeParam]types.Type{}, local: map[*types.TypeName]*types.Named{}, known: map[*types.Named]*types.Named{}}
	params := slices.AppendSeq(slices.Collect(sig.RecvTypeParams().TypeParams()), sig.TypeParams().TypeParams())
	for i := range min(len(params), len(targs)) {
		s.args[params[i]] = targs[i]
	}
	return s
}

// guard turns a panic in the compiler into a finding at n. If something is reported already, the panic is most likely a
// consequence, and is ignored. guard must be called by defer.
func (f *fn) guard(n ast.Node) {
	if r := recover(); r != nil {
		if f.diags.Refused() {
			return
		}
		f.report("SF9001", n, "", "lowering %s: %v", f.out.Name, r)
	}
}

// body lowers a declared function.
func (f *fn) body(n ast.Node, recv *ast.FieldList, typ *ast.FuncType, body *ast.BlockStmt, sig *types.Signature) {
	defer f.guard(n)
	f.cells, f.inPlace = source.CapturedVars(f.pkg.TypesInfo, n)
	f.root = n
	handOut := func() {}
	if f.creates != nil {
		f.drafts = f.draftVars(body)
		body, handOut = f.handOut(n.(*ast.FuncDecl))
	}
	f.start(f.newBlock())
	f.scope = &scope{sig: f.sub.signature(sig), labels: map[string]*ir.Block{}, backward: source.JumpsBack(body)}
	f.receiver(recv)
	f.params(typ)
	f.complete(typ, body, handOut)
}

// complete lowers the body of a function whose parameters are declared. rest adds code to the end of the body.
func (f *fn) complete(typ *ast.FuncType, body *ast.BlockStmt, rest func()) {
	defer f.guard(body)
	f.results(typ)
	f.prepareDefers(body)
	f.block(body.List)
	rest()
	f.finishScope(body)
	f.tidy()
}

func (s substitution) signature(sig *types.Signature) *types.Signature {
	return types.NewSignatureType(nil, nil, nil, s.tuple(sig.Params()), s.tuple(sig.Results()), sig.Variadic())
}

func (f *fn) newBlock() *ir.Block {
	f.blocks++
	return &ir.Block{Name: fmt.Sprintf("b%d", f.blocks-1)}
}

// start appends a block to the function and makes it the current one. It also sets where execution continues after a
// panic in the block.
func (f *fn) start(b *ir.Block) {
	b.Unwind = f.unwind()
	f.out.Blocks = append(f.out.Blocks, b)
	f.cur = b
}

// do appends an instruction to the current block.
func (f *fn) do(i ir.Instr) {
	if f.cur == nil {
		f.start(f.newBlock()) // unreachable code, which tidy removes
	}
	f.cur.Do = append(f.cur.Do, i)
	f.record(i, f.node)
}

// end ends the current block with a terminator.
func (f *fn) end(t ir.Term) {
	if f.cur == nil {
		f.start(f.newBlock())
	}
	f.cur.End = t
	f.record(t, f.node)
	f.cur = nil
}

// within makes n the node that is being lowered, until the function that it returns is called.
func (f *fn) within(n ast.Node) (leave func()) {
	outer := f.node
	f.node = n
	return func() { f.node = outer }
}

// record notes that x, a step or a function, comes from the node n, which may be nil. In a library function that is compiled from its source, it comes
// from the call.
func (c *compiler) record(x any, n ast.Node) {
	if c.site != nil {
		n = c.site.call
	}
	if n != nil && !c.isConcurrentAt(n.Pos()) {
		c.nodes[x] = n
	}
}

func (f *fn) jump(b *ir.Block) { f.end(&ir.Jump{To: b.Name}) }

// goOn ends the current block with a jump to b, and makes b the current block.
func (f *fn) goOn(b *ir.Block) {
	f.jump(b)
	f.start(b)
}

// split ends the current block with a terminator that reaches another entity, and goes on in a new block. end returns the terminator,
// given the name of this block.
func (f *fn) split(end func(then string) ir.Term) {
	then := f.newBlock()
	f.end(end(then.Name))
	f.start(then)
}

// when emits code that runs only if cond holds. do emits this code.
func (f *fn) when(cond ir.Expr, do func()) {
	then, after := f.newBlock(), f.newBlock()
	f.end(&ir.If{Cond: cond, Then: then.Name, Else: after.Name, At: f.at})
	f.start(then)
	do()
	f.fallTo(after)
	f.start(after)
}

// seq returns an operand for a value that must be read before the calls that follow in the statement. If such a call is
// emitted before the operand is used, flush first saves the value in a temporary. mark is the length of f.pending before
// the parts of the expression were lowered. seq removes their reads from f.pending, because the new read includes them.
func (f *fn) seq(mark int, t *ir.Type, build operand) operand {
	p := &pendingRead{build: build, node: f.node, typ: t}
	f.pending = append(f.pending[:min(mark, len(f.pending))], p)
	return func() ir.Expr {
		if p.temp != "" {
			return &ir.Name{Name: p.temp}
		}
		p.done = true
		return p.build()
	}
}

// flush saves the values of all pending reads in temporaries. It is called before an instruction that may change them.
func (f *fn) flush() {
	list := f.pending
	f.pending = nil
	for _, p := range list {
		if !p.done {
			leave := f.within(p.node)
			x := p.build()
			p.temp = f.saved(x, p.typ)
			leave()
		}
	}
}

// effect appends an instruction that may change memory. Before that, it flushes the pending reads.
func (f *fn) effect(i ir.Instr) {
	f.flush()
	f.do(i)
}

// saved emits code that saves the value of x, which has the type t, in a new temporary, and returns its name.
func (f *fn) saved(x ir.Expr, t *ir.Type) string {
	name := f.temp(t)
	f.do(&ir.Set{Place: &ir.Name{Name: name}, To: x, At: f.at})
	return name
}

// give emits code that assigns x to a variable that gets a result, unless its name is blank.
func (f *fn) give(name string, x ir.Expr) {
	if name != "_" {
		f.do(&ir.Set{Place: &ir.Name{Name: name}, To: x, At: f.at})
	}
}

// now reads an operand at once and saves its value in a temporary. Literals need no temporary.
func (f *fn) now(op operand, t *ir.Type) operand {
	x := op()
	if _, ok := x.(*ir.Lit); ok {
		return func() ir.Expr { return x }
	}
	f.flush()
	name := f.saved(x, t)
	return nameOf(name)
}

// built returns the expressions that operands build, in their order.
func built(ops []operand) []ir.Expr {
	var list []ir.Expr
	for _, op := range ops {
		list = append(list, op())
	}
	return list
}

func nameOf(name string) operand { return func() ir.Expr { return &ir.Name{Name: name} } }

func (f *fn) typeOf(e ast.Expr) types.Type { return f.sub.apply(generic.TypeOf(f.pkg.TypesInfo, e)) }

func (f *fn) irType(e ast.Expr) *ir.Type { return f.typ(f.typeOf(e), e) }

// zero returns the zero value of a type.
func (f *fn) zero(t *ir.Type) ir.Expr {
	if t.Kind == ir.PtrKind && t.Elem.Kind == ir.NamedKind && f.entityNamed(t.Elem.Name) != nil {
		return &ir.Zero{Type: t} // a nil draft
	}
	switch t.Kind {
	case ir.ListKind, ir.MapKind, ir.PtrKind, ir.RefKind, ir.FuncKind, ir.Any, ir.Error:
		return &ir.Nil{Type: t}
	case ir.Bool:
		return &ir.Lit{Type: t, Value: false}
	case ir.String:
		return &ir.Lit{Type: t, Value: ""}
	case ir.Int, ir.I8, ir.I16, ir.I32, ir.I64:
		return &ir.Lit{Type: t, Value: int64(0)}
	}
	return &ir.Zero{Type: t}
}

// unsupported reports a construct that cannot be lowered. It returns an operand, so that the rest of the function is
// checked too.
func (f *fn) unsupported(code string, n ast.Node, help, format string, args ...any) operand {
	f.report(code, n, help, format, args...)
	return func() ir.Expr { return &ir.Zero{Type: ir.Basic(ir.Any)} }
}

func (f *fn) object(id *ast.Ident) types.Object { return f.pkg.TypesInfo.ObjectOf(id) }

// named returns the object that e names, or nil if e is no name.
func (f *fn) named(e ast.Expr) types.Object {
	if id, ok := ast.Unparen(e).(*ast.Ident); ok {
		return f.object(id)
	}
	return nil
}

// isSelf reports whether an expression is the receiver of the entity method that is being lowered.
func (f *fn) isSelf(e ast.Expr) bool {
	return f.self != nil && f.named(e) == f.self
}

// line returns the line at pos. In a library function that is compiled from its source, it is the line of the call.
func (f *fn) line(pos token.Pos) int {
	if f.site != nil {
		return f.site.at
	}
	if f.isConcurrent(f.pkg.Types) {
		return 0
	}
	return f.Line(pos)
}

// tidy ends the last block, removes empty and unreachable blocks, and removes needless temporaries.
func (f *fn) tidy() {
	if f.cur != nil {
		f.end(&ir.Unreachable{Why: "the end of the function is not reached"})
	}
	thread(f.out)
	ir.Normalize(&ir.Program{Funcs: []*ir.Func{f.out}}) // removes unreachable blocks
	forward(f.out)
	f.dropUnused()
}

// dropUnused removes temporaries and blank variables that nothing mentions any more.
func (f *fn) dropUnused() {
	used := mentions(f.out.Blocks)
	f.out.Locals = slices.DeleteFunc(f.out.Locals, func(l *ir.Local) bool { return used[l.Name] == 0 && (l.Temp || strings.HasPrefix(l.Name, "blank")) })
}
