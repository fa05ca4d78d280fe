// This file has what the solver knows of a program before it runs.

package alias

import (
	"math"
	"slices"
	"sync"

	"github.com/stateful-entities/sfc/frontend/internal/debug"
	"github.com/stateful-entities/sfc/frontend/internal/pure"
	"github.com/stateful-entities/sfc/ir"
)

// A program has what all runs of the solver on one program share.
type program struct {
	pureVariables map[string]pure.Variables // see Options

	meter
	p      *ir.Program
	types  *types
	models bool // false to analyze all of package concurrent, which tests the models
	budget int  // for each run of the solver
	// judgesCrossings says that the meaning depends on where an entity has got a copy.
	judgesCrossings bool

	// Caches:
	byTypes                           func() *ir.Facts
	scopes                            map[*ir.Func]*ir.Scope
	forms                             map[*ir.Func]*form
	rows                              map[string]*row
	asserted                          map[string]bool // see isAsserted
	sdks, selected                    map[string]bool // import paths; fields, each with its type
	suspending                        map[string]bool // see maySuspend
	closed, detaches, deep, mergeable map[*ir.Func]bool
	usages                            map[*ir.Func]usage
	helpersOf                         map[*ir.Func][]*ir.Func
	crowds                            map[*ir.Func]map[*ir.Func]bool
	implementersOf                    map[string][]*ir.Type
}

// newProgram builds the forms of the functions of code.
func newProgram(code *ir.Program, o *Options, models bool) *program {
	p := &program{
		pureVariables: o.PureVariables,
		p:             code, meter: meter{limit: math.MaxInt}, models: models, budget: baseBudget, judgesCrossings: o.Tentative != nil,
		types:  &types{p: code, leavesOf: map[*ir.Type][]leaf{}, names: map[*ir.Type]string{}, plain: o.Plain},
		scopes: map[*ir.Func]*ir.Scope{}, forms: map[*ir.Func]*form{}, rows: map[string]*row{}, suspending: map[string]bool{},
		deep: map[*ir.Func]bool{}, closed: map[*ir.Func]bool{}, detaches: map[*ir.Func]bool{}, mergeable: map[*ir.Func]bool{},
		usages: map[*ir.Func]usage{}, helpersOf: map[*ir.Func][]*ir.Func{}, crowds: map[*ir.Func]map[*ir.Func]bool{},
		implementersOf: map[string][]*ir.Type{},
	}
	p.byTypes = sync.OnceValue(func() *ir.Facts { return ir.Analyze(code) })
	p.types.findImmutable(o.Immutable)
	for _, fn := range code.Funcs {
		if fn.File == "" && models {
			continue
		}
		ops := p.form(fn).list
		p.budget += budgetForOp * len(ops)
		p.judgesCrossings = p.judgesCrossings || slices.ContainsFunc(ops, writesBack)
	}
	for _, fn := range code.Funcs {
		if fn.File != "" {
			p.confirmNilTests(p.form(fn))
		}
	}
	if debug.NoBudget.On() {
		p.budget = 0
	}
	return p
}

func (p *program) form(f *ir.Func) *form {
	return cached(p.forms, f, func() *form { return p.build(f) })
}

func (p *program) typeOf(f *ir.Func, e ir.Expr) *ir.Type {
	t, err := p.scope(f).TypeOf(e)
	if err != nil {
		panic("alias: the program is not verified: " + err.Error())
	}
	return t
}

func (p *program) scope(f *ir.Func) *ir.Scope {
	return cached(p.scopes, f, func() *ir.Scope { return ir.NewScope(p.p, f) })
}
