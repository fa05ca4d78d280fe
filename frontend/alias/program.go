// This file holds the information about a program that is computed before the solver runs.

package alias

import (
	"math"
	"slices"
	"sync"

	"github.com/stateful-entities/sfc/frontend/internal/debug"
	"github.com/stateful-entities/sfc/frontend/internal/pure"
	"github.com/stateful-entities/sfc/ir"
)

// A program holds the data that all runs of the solver on one program share.
type program struct {
	pureVariables map[string]pure.Variables // see Options

	meter
	p      *ir.Program
	types  *types
	models bool // if false, package concurrent is analyzed from source, to test its models
	budget int  // for each run of the solver
	// judgesCrossings says that the way in which the program is compiled depends on the crossing at
	// which an entity has received a copy. Even the least precise run must then keep the copies of
	// different crossings apart.
	judgesCrossings bool

	// Caches:
	byTypes  func() *ir.Facts
	scopes   map[*ir.Func]*ir.Scope
	forms    map[*ir.Func]*form
	rows     map[string]*row
	asserted map[string]bool // see isAsserted
	// sdks holds the import paths of SDKs. selected holds the fields that the program selects, each as
	// its name and type. See findSelected.
	sdks, selected                    map[string]bool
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
