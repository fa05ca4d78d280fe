// This file lowers statements.

package lower

import (
	"go/ast"
	"go/constant"
	"go/token"

	"github.com/stateful-entities/sfc/ir"
)

// A loop is a statement to which break or continue can refer: a loop or a switch.
type loop struct {
	label string
	brk   *ir.Block
	cont  *ir.Block // nil for switch
}

func (f *fn) block(list []ast.Stmt) {
	for _, s := range list {
		f.stmt(s)
	}
}

func (f *fn) stmt(s ast.Stmt) {
	defer f.guard(s)
	defer f.within(s)()
	f.at = f.line(s.Pos())
	label := f.label
	f.label = ""
	if f.Settings.Loggers[s] || f.stmtElsewhere(s) {
		return
	}
	switch s := s.(type) {
	case *ast.EmptyStmt:
	case *ast.BlockStmt:
		f.block(s.List)
	case *ast.ExprStmt:
		f.exprStmt(s)
	case *ast.AssignStmt:
		f.assignStmt(s)
	case *ast.IncDecStmt:
		f.incDec(s)
	case *ast.DeclStmt:
		if d, ok := s.Decl.(*ast.GenDecl); ok {
			f.declStmt(d)
		}
	case *ast.ReturnStmt:
		f.returnStmt(s)
	case *ast.IfStmt:
		f.ifStmt(s)
	case *ast.ForStmt:
		f.forStmt(s, label)
	case *ast.RangeStmt:
		f.rangeStmt(s, label)
	case *ast.SwitchStmt:
		f.switchStmt(s, label)
	case *ast.TypeSwitchStmt:
		f.typeSwitch(s, label)
	case *ast.LabeledStmt:
		f.labeled(s)
	case *ast.BranchStmt:
		f.branchStmt(s)
	case *ast.DeferStmt:
		f.deferStmt(s)
	case *ast.GoStmt:
		if f.isOwnProcess(s) {
			f.ownProcess(s.Call)
		} else {
			f.goStmt(s.Call)
		}
	case *ast.SendStmt:
		f.sendStmt(s)
	case *ast.SelectStmt:
		f.selectStmt(s, label)
	default:
		f.report("SF1511", s, "write it in another form", "this statement is not supported")
	}
	f.flush()
}

func (f *fn) exprStmt(s *ast.ExprStmt) {
	if call, ok := ast.Unparen(s.X).(*ast.CallExpr); ok && !f.pkg.TypesInfo.Types[call.Fun].IsType() {
		f.callStmt(call)
		return
	}
	x := f.value(s.X)
	f.flush()
	f.do(&ir.Eval{X: x, At: f.at})
}

func (f *fn) incDec(s *ast.IncDecStmt) {
	op := "add"
	if s.Tok == token.DEC {
		op = "sub"
	}
	t := f.target(s.X)
	f.update(t, op, f.constant(constant.MakeInt64(1), f.plain(t.typ), s))
}

// first lowers init, the statement before the condition of s, if there is one.
func (f *fn) first(init, s ast.Stmt) {
	if init != nil {
		f.stmt(init)
		f.at = f.line(s.Pos())
	}
}

func (f *fn) ifStmt(s *ast.IfStmt) {
	f.first(s.Init, s)
	yes, after := f.newBlock(), f.newBlock()
	no := after
	if s.Else != nil {
		no = f.newBlock()
	}
	f.cond(s.Cond, yes, no)
	f.start(yes)
	f.block(s.Body.List)
	f.fallTo(after)
	if s.Else != nil {
		f.start(no)
		f.stmt(s.Else)
		f.fallTo(after)
	}
	f.start(after)
}

// fallTo emits a jump to a block, unless the current block has ended.
func (f *fn) fallTo(b *ir.Block) {
	if f.cur != nil {
		f.jump(b)
	}
}

func (f *fn) enter(label string, brk, cont *ir.Block) {
	f.loops = append(f.loops, &loop{label: label, brk: brk, cont: cont})
	if cont != nil {
		f.scope.loopDepth++
	}
}

func (f *fn) leaveLoop() {
	if f.loops[len(f.loops)-1].cont != nil {
		f.scope.loopDepth--
	}
	f.loops = f.loops[:len(f.loops)-1]
}

// forStmt lowers a for statement.
func (f *fn) forStmt(s *ast.ForStmt, label string) {
	f.first(s.Init, s)
	head, body, post, after := f.newBlock(), f.newBlock(), f.newBlock(), f.newBlock()
	f.goOn(head)
	if s.Cond != nil {
		f.cond(s.Cond, body, after)
		f.start(body)
	}
	f.enter(label, after, post)
	f.block(s.Body.List)
	f.leaveLoop()
	f.fallTo(post)
	f.start(post)
	f.freshCells(s)
	if s.Post != nil {
		f.stmt(s.Post)
	}
	f.jump(head)
	f.start(after)
}

// freshCells emits code that makes new cells for the captured variables of a for statement, since each iteration has its
// own.
func (f *fn) freshCells(s *ast.ForStmt) {
	init, ok := s.Init.(*ast.AssignStmt)
	if !ok || init.Tok != token.DEFINE {
		return
	}
	for _, l := range init.Lhs {
		if v := f.defines(l); v != nil {
			if x := f.vars[v]; x != nil && x.cell && !f.isShared(v) {
				f.do(&ir.NewCell{Local: x.name, To: &ir.Name{Name: x.name}, At: f.at})
			}
		}
	}
}

func (f *fn) labeled(s *ast.LabeledStmt) {
	b := f.labelBlock(s.Label.Name)
	f.fallTo(b)
	f.start(b)
	switch s.Stmt.(type) {
	case *ast.ForStmt, *ast.RangeStmt, *ast.SwitchStmt, *ast.TypeSwitchStmt, *ast.SelectStmt:
		f.label = s.Label.Name
	}
	f.stmt(s.Stmt)
}

func (f *fn) labelBlock(name string) *ir.Block {
	b := f.scope.labels[name]
	if b == nil {
		b = f.newBlock()
		f.scope.labels[name] = b
	}
	return b
}

func (f *fn) branchStmt(s *ast.BranchStmt) {
	switch s.Tok {
	case token.GOTO:
		if f.inRange() && !declaresLabel(f.ranged.stmt, s.Label.Name) {
			f.exit(func() { f.parent.branchStmt(s) })
			return
		}
		f.jump(f.labelBlock(s.Label.Name))
	case token.FALLTHROUGH:
		f.jump(f.next)
	default:
		for i := len(f.loops) - 1; i >= 0; i-- {
			l := f.loops[i]
			if s.Label != nil && l.label != s.Label.Name || s.Tok == token.CONTINUE && l.cont == nil {
				continue
			}
			if s.Tok == token.BREAK {
				f.jump(l.brk)
			} else {
				f.jump(l.cont)
			}
			return
		}
		if !f.inRange() {
			internal("%s leads nowhere", s.Tok)
		}
		f.exit(func() { f.parent.branchStmt(s) })
	}
}
