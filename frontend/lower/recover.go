// This file lowers recover. In a function literal that is deferred where it stands, recover reads the panic of the function
// around it:
//
//	defer func() { err = recover() }() // becomes a part of the function that panics
//
// All other deferred functions get the panic from the function that defers them, and return it if they did not recover it. Both
// sides use the instruction HandPanic for that:
//
//	handpanic slot      // in the function that panics, around the call
//	handle()            // begins and ends with handpanic, too
//	handpanic slot
//
// Only the function that is deferred may recover, not those that it calls. So each function that a panic could be handed to must
// take it, whether it recovers or not. Functions that only forward a call to another one leave it to that.

package lower

import (
	"fmt"
	"go/ast"
	"go/types"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/frontend/source"
	"github.com/stateful-entities/sfc/ir"
)

// callsRecover reports whether a body calls recover itself, and not only in a function literal inside of it.
func callsRecover(info *types.Info, body *ast.BlockStmt) bool {
	found := false
	ast.Inspect(body, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.FuncLit:
			return false
		case *ast.CallExpr:
			found = found || source.Builtin(info, n) == "recover"
		}
		return !found
	})
	return found
}

// recovers reports whether the declared function obj calls recover itself.
func (c *compiler) recovers(obj *types.Func) bool {
	d := c.Funcs[obj.Origin()]
	return d != nil && callsRecover(d.Pkg.TypesInfo, d.Decl.Body)
}

// recoverValue lowers recover(). In the body of a deferred literal it reads the panic of the function around it. Elsewhere it reads
// the one that the function was handed, if any.
func (f *fn) recoverValue() operand {
	slot := ""
	switch s := f.scope; {
	case s.deferred:
		slot = s.outer.defers.slot
	case s.outer == nil:
		if f.handed == "" {
			f.handed = f.temp(ir.Basic(ir.PanicKind))
			f.recovering[f.out] = f.handed
		}
		slot = f.handed
	default: // a literal that is called where it stands
		return func() ir.Expr { return &ir.Nil{Type: ir.Basic(ir.Any)} }
	}
	into := f.temp(ir.Basic(ir.Any))
	f.effect(&ir.Recover{Slot: slot, Into: into, At: f.at})
	return nameOf(into)
}

// handOver emits a deferred call. If recovers is set, the callee may recover the panic.
func (f *fn) handOver(recovers bool, call func()) {
	slot := f.scope.defers.slot
	if recovers {
		f.do(&ir.HandPanic{Slot: slot, At: f.at})
	}
	call()
	if recovers {
		f.do(&ir.HandPanic{Slot: slot, At: f.at})
	}
}

// handPanics completes the functions of the program. If one of them recovers, it adds HandPanic to all functions that may be
// deferred. Otherwise it removes the instruction.
func (c *compiler) handPanics() {
	if c.diags.Refused() {
		return
	}
	if len(c.recovering) == 0 {
		for _, f := range c.prog.Funcs {
			for _, b := range f.Blocks {
				b.Do = slices.DeleteFunc(b.Do, handsPanic)
			}
		}
		return
	}
	h := &handing{compiler: c, done: map[*ir.Func]bool{}}
	for f := range c.recovering {
		h.function(f)
	}
	for _, f := range c.prog.Funcs {
		ir.WalkExprs(f, func(x ir.Expr) {
			if v, ok := x.(*ir.FuncVal); ok {
				h.function(c.funcs[v.Func])
			}
		})
		for _, b := range f.Blocks {
			for i, in := range b.Do {
				switch in := in.(type) {
				case *ir.Closure:
					h.function(c.funcs[in.Func])
				case *ir.CallInterface:
					if i > 0 && handsPanic(b.Do[i-1]) && h.method(in) == 0 {
						b.Do[i-1], b.Do[i+1] = nil, nil
					}
				}
			}
			b.Do = slices.DeleteFunc(b.Do, func(i ir.Instr) bool { return i == nil })
		}
	}
}

func handsPanic(i ir.Instr) bool {
	_, ok := i.(*ir.HandPanic)
	return ok
}

// handing adds HandPanic to the functions that a panic can be handed to.
type handing struct {
	*compiler
	done map[*ir.Func]bool
}

// function lets f take the panic, or the function to which f forwards its call.
func (h *handing) function(f *ir.Func) {
	if f == nil || h.done[f] {
		return
	}
	h.done[f] = true
	if h.forwards[f] {
		for _, b := range f.Blocks {
			if slices.ContainsFunc(b.Do, func(i ir.Instr) bool { return h.forwarded(i) }) {
				return
			}
		}
	}
	h.take(f)
}

// forwarded reports whether the instruction i is the call that a function forwards, and the callee
// of i takes over the panic.
func (h *handing) forwarded(i ir.Instr) bool {
	switch i := i.(type) {
	case *ir.Call:
		to := h.funcs[i.Func]
		if h.recovering[to] == "" && !h.forwards[to] {
			return false
		}
		h.function(to)
		return true
	case *ir.CallInterface:
		return h.method(i) > 0
	case *ir.CallFunc: // a func value, which takes it itself
		return true
	}
	return false
}

// method prepares a call through an interface that hands a panic to its callee. If any method with
// the called name recovers, all methods with that name are made to accept the panic. method returns
// the number of methods that recover.
func (h *handing) method(call *ir.CallInterface) (recover int) {
	name := call.Method
	for g := range h.recovering {
		if strings.HasSuffix(g.Name, "."+name) {
			recover++
		}
	}
	if recover == 0 {
		return 0
	}
	for _, d := range h.prog.Types {
		for _, m := range d.Methods {
			if m.Name != name {
				continue
			}
			if to := h.funcs[m.Func]; to != nil && to.Entity != "" {
				h.checker.Pending.Deferred[call] = true
				continue
			}
			h.function(h.funcs[m.Func])
		}
	}
	return recover
}

// take adds the instructions with which f takes a panic when it begins, and returns it when it ends. The results are computed
// before, because that may cause another panic.
func (h *handing) take(f *ir.Func) {
	scope := ir.NewScope(h.prog, f)
	local := func(name string, t *ir.Type) string {
		for n := 1; scope.Local(name) != nil || slices.ContainsFunc(f.Locals, func(l *ir.Local) bool { return l.Name == name }); n++ {
			name = fmt.Sprintf("%s%d", strings.TrimRight(name, "0123456789"), n)
		}
		f.Locals = append(f.Locals, &ir.Local{Name: name, Type: t})
		return name
	}
	slot := h.recovering[f]
	if slot == "" {
		slot = local("handed", ir.Basic(ir.PanicKind))
	}
	for _, b := range f.Blocks {
		end, ok := b.End.(*ir.Return)
		if !ok {
			continue
		}
		for i, x := range end.Values {
			if _, ok := x.(*ir.Name); !ok {
				name := &ir.Name{Name: local("result", f.Results[i].Type)}
				b.Do = append(b.Do, &ir.Set{Place: name, To: x, At: end.At})
				end.Values[i] = name
			}
		}
		b.Do = append(b.Do, &ir.HandPanic{Slot: slot})
	}
	first := &ir.Block{Name: "handed", Do: []ir.Instr{&ir.HandPanic{Slot: slot}}, End: &ir.Jump{To: f.Blocks[0].Name}}
	f.Blocks = slices.Insert(f.Blocks, 0, first)
}
