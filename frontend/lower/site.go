// This file describes sends and locks to package blocking.

package lower

import (
	"go/ast"
	"go/constant"
	"go/types"
	"slices"

	"github.com/stateful-entities/sfc/frontend/check"
	"github.com/stateful-entities/sfc/frontend/internal/blocking"
	"github.com/stateful-entities/sfc/frontend/source"
	"github.com/stateful-entities/sfc/ir"
)

// newSite returns the site of the operation op at the node n, and its mode.
func (f *fn) newSite(op string, n ast.Node) (*blocking.Site, blocking.Mode) {
	s := &blocking.Site{Op: op, At: n, Key: blocking.Key{End: n.End(), Op: op}}
	if d, ok := f.root.(*ast.FuncDecl); ok && f.out.Self != "" && !f.worksInPlace() {
		s.Method = f.pkg.TypesInfo.Defs[d.Name].(*types.Func).FullName()
	}
	return s, f.plan.Blocking.Modes[s.Key]
}

// mark notes a use of a site. If the plan asks for marks, it emits one.
func (f *fn) mark(s *blocking.Site) {
	step := &ir.Eval{X: boolean(true), At: f.at}
	if f.marks[step] = s; f.plan.Marks {
		f.do(step)
	}
}

// sendStmt lowers a send. One that cannot wait is its own mark.
func (f *fn) sendStmt(s *ast.SendStmt) {
	site, mode := f.newSite(blocking.Send, s)
	if f.role == check.InProcesses || mode.Waits {
		f.send("Send", s)
		return
	}
	if v := variableOf(f.pkg.TypesInfo, s.Chan); v != nil {
		site.Unbuffered = v.Kind() == types.ParamVar || f.madeUnbuffered(v)
		sel, isField := ast.Unparen(s.Chan).(*ast.SelectorExpr)
		site.Single = isField && f.isSelf(sel.X) && !f.worksInPlace()
	}
	f.send("SendNow", s)
	f.marks[f.cur.Do[len(f.cur.Do)-1]] = site
}

// callWaits reports whether the call e of the method m of a stand-in can wait, though its role does not say so.
func (f *fn) callWaits(m *types.Func, e *ast.CallExpr) bool {
	if name := m.FullName(); name != "(*time.Timer).Reset" && name != "(*sync.Once).Do" {
		return false
	}
	site, mode := f.newSite(m.Name(), e.Fun)
	if !mode.Waits {
		f.mark(site)
	}
	return mode.Waits
}

// variableOf returns the variable or field that e names, or nil.
func variableOf(info *types.Info, e ast.Expr) *types.Var {
	if sel, ok := ast.Unparen(e).(*ast.SelectorExpr); ok {
		e = sel.Sel
	}
	id, _ := ast.Unparen(e).(*ast.Ident)
	if v, ok := info.ObjectOf(id).(*types.Var); ok {
		return v.Origin()
	}
	return nil
}

// madeUnbuffered reports whether the package of v assigns a new channel without a buffer to it.
func (c *compiler) madeUnbuffered(v *types.Var) bool {
	p := c.Package[v.Pkg()]
	if p == nil || c.unbuffered[v.Pkg()] != nil {
		return c.unbuffered[v.Pkg()][v]
	}
	found := map[*types.Var]bool{}
	c.unbuffered[v.Pkg()] = found
	assigns := func(place, value ast.Expr) {
		call, ok := ast.Unparen(value).(*ast.CallExpr)
		if !ok || source.Builtin(p.TypesInfo, call) != "make" {
			return
		}
		if size := p.TypesInfo.Types[call.Args[len(call.Args)-1]].Value; len(call.Args) == 1 || size != nil && constant.Sign(size) == 0 {
			found[variableOf(p.TypesInfo, place)] = true
		}
	}
	for _, file := range p.Syntax {
		source.EachAssigned(file, assigns)
		for n := range ast.Preorder(file) {
			if pair, ok := n.(*ast.KeyValueExpr); ok {
				assigns(pair.Key, pair.Value)
			}
		}
	}
	return found[v]
}

// keepStartedMethods adds a method for each one that the plan has made wait, and that stored processes may name. It starts the waiting one.
func (c *compiler) keepStartedMethods() {
	for _, to := range slices.Clone(c.prog.Funcs) {
		name := blocking.AsMethod(to.Name)
		if !c.plan.Blocking.Started[name] || c.funcs[name] != nil {
			continue
		}
		entity, self := to.Params[0].Type.Name, to.Params[0].Name
		starter := func(name string, start *ir.Start) {
			fn := &ir.Func{Name: name, File: to.File, At: to.At, Entity: entity, Self: self}
			for _, p := range to.Params[1:] {
				fn.Params, start.Args = append(fn.Params, &ir.Local{Name: p.Name, Type: p.Type}), append(start.Args, &ir.Name{Name: p.Name})
			}
			start.Copy, start.At = true, to.At
			fn.Blocks = []*ir.Block{{Name: "b0", Do: []ir.Instr{start}, End: &ir.Return{At: to.At}}}
			c.add(fn)
		}
		starter(name, &ir.Start{Func: to.Name, Args: []ir.Expr{&ir.Name{Name: self}}, After: &ir.Zero{Type: ir.Basic(ir.Duration)}})
		starter(name+"$start", &ir.Start{Func: name, On: &ir.Name{Name: self}}) // only functions that something starts can be processes
	}
}
