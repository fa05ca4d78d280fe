// This file lowers the operations on channels to calls of package concurrent.

package lower

import (
	"go/ast"
	"go/token"
	"go/types"

	"github.com/stateful-entities/sfc/ir"
)

// channel lowers the channel e. It also returns the type of its elements, as a list of type arguments.
func (f *fn) channel(e ast.Expr) (operand, []types.Type) {
	t := f.typeOf(e).Underlying().(*types.Chan)
	return f.exprTo(e, t), []types.Type{t.Elem()}
}

// onChannel emits a call to the function of package concurrent with the given name, whose only argument is the channel e.
func (f *fn) onChannel(name string, e ast.Expr) []string {
	c, elem := f.channel(e)
	return f.callConcurrent(name, elem, c())
}

func (f *fn) makeChannel(e *ast.CallExpr) operand {
	size := ir.Expr(integer(0))
	if len(e.Args) > 1 {
		size = f.conversionTo(e.Args[1], intType)()
	}
	t, name := f.typeOf(e).Underlying().(*types.Chan), "Make"
	shared, offer := f.chosen(e)
	if shared {
		name += "Shared"
	}
	made := f.callConcurrent(name, []types.Type{t.Elem()}, size)
	offer()
	return f.convert(nameOf(made[0]), nil, t, f.typeOf(e), len(f.pending))
}

func (f *fn) prepareClose(p *prepared, e ast.Expr) {
	c, elem := f.channel(e)
	p.arg(c, f.typ(f.typeOf(e).Underlying(), e))
	p.emit = func(args []ir.Expr, _ []string) { f.callConcurrent("Close", elem, args...) }
}

// send emits a call to the function of package concurrent with the given name, with the operands of s.
func (f *fn) send(name string, s *ast.SendStmt) []string {
	c, elem := f.channel(s.Chan)
	v := f.exprTo(s.Value, elem[0])
	return f.callConcurrent(name, elem, c(), v())
}

func (f *fn) rangeChannel(s *ast.RangeStmt, label string) {
	x, elem := f.channel(s.X)
	c := f.now(x, f.typ(f.typeOf(s.X).Underlying(), s.X))
	head, body, after := f.newBlock(), f.newBlock(), f.newBlock()
	f.goOn(head)
	received := f.callConcurrent("Receive", elem, c())
	f.branch(&ir.Name{Name: received[1]}, body, after)
	f.start(body)
	f.iterate(s, nameOf(received[0]), nil, elem[0], nil)
	f.enter(label, after, head)
	f.block(s.Body.List)
	f.leaveLoop()
	f.fallTo(head)
	f.start(after)
}

// selectStmt lowers a select statement. It makes an operation of each case, and then switches on the index of the one that was performed.
func (f *fn) selectStmt(s *ast.SelectStmt, label string) {
	face, name, after := f.concurrent("Case").Type(), "Select", f.newBlock()
	sw := &ir.Switch{At: f.at}
	cases := &ir.List{Type: ir.ListType(f.typ(face, s)), At: f.at}
	var bodies []func()
	for _, clause := range s.Body.List {
		clause, block, assign := clause.(*ast.CommClause), f.newBlock(), func() {}
		if f.at = f.line(clause.Pos()); clause.Comm == nil {
			name, sw.Default = "Poll", block.Name
		} else {
			var op string
			var elem types.Type
			op, elem, assign = f.operation(clause.Comm)
			t := types.NewPointer(instantiate(f.compiler, f.concurrent("Op").Type().(*types.Named), []types.Type{elem}))
			sw.Cases = append(sw.Cases, &ir.Case{Is: &ir.Lit{Type: ir.Basic(ir.Int), Value: int64(len(sw.Cases))}, To: block.Name})
			cases.Elems = append(cases.Elems, f.convert(nameOf(op), nil, t, face, len(f.pending))())
		}
		bodies = append(bodies, func() {
			f.start(block)
			f.at = f.line(clause.Pos())
			assign()
			f.block(clause.Body)
			f.fallTo(after)
		})
	}
	f.at, cases.Into = sw.At, f.temp(cases.Type)
	f.do(cases)
	sw.X = &ir.Name{Name: f.callConcurrent(name, nil, &ir.Name{Name: cases.Into})[0]}
	if n := len(sw.Cases) - 1; sw.Default == "" && n >= 0 {
		sw.Default, sw.Cases = sw.Cases[n].To, sw.Cases[:n]
	}
	switch {
	case sw.Default == "":
		f.end(&ir.Unreachable{Why: "an empty select blocks forever"})
	case len(sw.Cases) == 0:
		f.end(&ir.Jump{To: sw.Default})
	default:
		f.end(sw)
	}
	f.enter(label, after, nil)
	for _, body := range bodies {
		body()
	}
	f.leaveLoop()
	f.start(after)
}

// operation lowers the send or receive in a case of a select. It returns the variable that holds the operation, the type of the channel's elements,
// and a function that emits the assignment of what was received.
func (f *fn) operation(s ast.Stmt) (op string, elem types.Type, assign func()) {
	elemOf := func(c ast.Expr) types.Type { return f.typeOf(c).Underlying().(*types.Chan).Elem() }
	var received ast.Expr
	assign = func() {}
	switch s := s.(type) {
	case *ast.SendStmt:
		return f.send("Sending", s)[0], elemOf(s.Chan), assign
	case *ast.ExprStmt:
		received = s.X
	case *ast.AssignStmt:
		received = s.Rhs[0]
		assign = func() {
			field := func(name string, t types.Type) string {
				return f.saved(&ir.Field{X: &ir.Field{X: &ir.Name{Name: op}, Name: "slot"}, Name: name}, f.typ(t, s))
			}
			boolType := types.Typ[types.Bool]
			f.assignResults(f.targets(s.Lhs, s.Tok == token.DEFINE), []string{field("Value", elem), field("OK", boolType)}, []types.Type{elem, boolType})
		}
	}
	c := ast.Unparen(received).(*ast.UnaryExpr).X
	return f.onChannel("Receiving", c)[0], elemOf(c), assign
}
