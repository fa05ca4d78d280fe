// This file refuses programs whose initialisation uses entities, and programs that write package variables after it.

package frontend

import (
	"go/ast"
	"go/types"

	"github.com/stateful-entities/sfc/frontend/source"
	"github.com/stateful-entities/sfc/internal/compile/diag"
	"github.com/stateful-entities/sfc/ir"
)

// initialisation refuses a program that may create or call an entity before the first request, in a function or a func value that its
// initialisation calls. A call in an initialiser itself has been refused when it was lowered.
func (c *compilation) initialisation() *survey {
	s := &survey{compilation: c}
	if c.IR.Init == "" || !c.IR.Func(c.IR.Init).Suspends {
		return s
	}
	init := c.IR.Func(c.IR.Init)
	first := splitStep(c.facts.Func(init.Name).Splits[0])
	s.places = append(s.places, c.pos(init, first))
	at, who := c.at(init, first), "initialisation"
	if v := c.initialised(c.Nodes[first]); v != nil {
		at, who = c.Position(source.Place(v)), "the initialiser of "+v.Name()
	}
	fn, step := c.entityCall(init)
	if _, creates := step.(*ir.Create); creates {
		s.errors.Add(diag.New("SF1511", at, "%s creates an entity of type %s, but there are none before the first request", who, fn.Creates).
			WithHelp("create it in a function that is requested, and name it where it is needed: `sfc.Get[%s](%s)`", fn.Creates, onlyLiteral(c.Nodes[first])))
		return s
	}
	if call, ok := first.(*ir.Call); ok && c.IR.Func(call.Func).Policy != nil {
		s.errors.Add(diag.New("SF1511", at, "%s calls the outside function %s, but only a process can", who, call.Func).
			WithHelp("call it in a process, or use the variable only in outside functions"))
		return s
	}
	s.errors.Add(diag.New("SF1511", at, "%s may call an entity, but there are none before the first request", who).
		WithRelated(c.at(fn, step), "this is the call").
		WithHelp("call it in a method or function that is requested"))
	return s
}

// initialised returns the package variable whose initialiser contains n, or nil.
func (c *compilation) initialised(n ast.Node) *types.Var {
	for _, p := range c.Packages {
		for _, i := range p.TypesInfo.InitOrder {
			if n != nil && i.Rhs.Pos() <= n.Pos() && n.End() <= i.Rhs.End() {
				return i.Lhs[0]
			}
		}
	}
	return nil
}

// onlyLiteral returns the argument of a call that has a literal as its only argument, or "key".
func onlyLiteral(call ast.Node) string {
	if c, ok := call.(*ast.CallExpr); ok && len(c.Args) == 1 {
		if key, ok := c.Args[0].(*ast.BasicLit); ok {
			return key.Value
		}
	}
	return "key"
}

// lateAssignments refuses a function that the initialisation uses, that assigns a package variable, and that a request may call later, through
// a func value.
func (c *compilation) lateAssignments() *survey {
	s := &survey{compilation: c}
	late := c.facts.LateAssignments(c.IR)
	for _, fn := range c.IR.Funcs {
		for _, b := range fn.Blocks {
			for _, step := range b.Do {
				if set, ok := step.(*ir.Set); ok && late[set] != "" {
					s.refuse("SF1204", fn, set, "package variable %s is written after initialisation, if a request calls %s", late[set], inWords(fn.Name)).
						WithHelp("keep it in the state of an entity")
				}
			}
		}
	}
	return s
}
