// This file checks functions that are called from outside of the program: functions that are passed to the standard library,
// and methods such as String and MarshalJSON, which the library or the gateway calls. They cannot reach another entity,
// because the code that calls them cannot be suspended. Nor can these methods use the time or random numbers of a request,
// because they are also called when no request is running.

package check

import (
	"go/ast"
	"go/types"
	"slices"

	"github.com/stateful-entities/sfc/frontend/internal/pending"
	"github.com/stateful-entities/sfc/frontend/source"
	"github.com/stateful-entities/sfc/internal/compile/diag"
	"github.com/stateful-entities/sfc/ir"
)

// bodyLeaves returns the node at which b, or a body that b may call, reaches another entity. It returns nil if there is
// none.
func (c *Checker) bodyLeaves(b *body) ast.Node {
	return c.within(b, map[*body]bool{}, func(b *body) ast.Node {
		if b.callsEntity != nil {
			return b.callsEntity
		}
		if e := c.Creates(b.fn); e != nil {
			return b.node.(*ast.FuncDecl).Name
		}
		for _, call := range c.interfaceCalls {
			if call.in == b && c.faceLeaves(call.method) {
				return call.at
			}
		}
		return nil
	})
}

// bodyAsks returns the node at which b, or a body that b may call, uses the time or the random numbers of a request. It
// returns nil if there is none.
func (c *Checker) bodyAsks(b *body) ast.Node {
	return c.within(b, map[*body]bool{}, func(b *body) ast.Node { return b.usesContext })
}

// within calls ask for b and for all bodies that b may call, directly or not, until ask returns a node, and returns that
// node. It skips the bodies in seen.
func (c *Checker) within(b *body, seen map[*body]bool, ask func(*body) ast.Node) ast.Node {
	if b == nil || seen[b] {
		return nil
	}
	seen[b] = true
	if at := ask(b); at != nil {
		return at
	}
	for to, elsewhere := range c.callees(b) {
		if elsewhere {
			continue
		}
		if at := c.within(to, seen, ask); at != nil {
			return at
		}
	}
	return nil
}

// faceLeaves reports whether a call to the interface method m can reach another entity. That is so if an entity reference
// such as *User implements the interface of m, and the program converts such references to interfaces.
func (c *Checker) faceLeaves(m *types.Func) bool {
	recv := m.Signature().Recv()
	if recv == nil || m.Name() == "Key" {
		return false
	}
	face, ok := recv.Type().Underlying().(*types.Interface)
	if !ok {
		return false
	}
	return slices.ContainsFunc(c.boxes, func(x box) bool { return c.RefTo(x.typ) != nil && types.Implements(x.typ, face) })
}

// checkCallbacks refuses the methods that the gateway calls if they reach another entity, or use
// the time or random numbers of a request. For the methods of values in interfaces, it only adds
// such errors to c.Pending.Callbacks, because it is not yet known whether the library gets those
// values.
func (c *Checker) checkCallbacks() {
	reported := map[*body]bool{}
	for _, x := range c.surface.Values {
		for _, sel := range c.surface.FormMethods(x) {
			m := sel.Obj().(*types.Func)
			to := c.bodies[m.Origin()]
			faults := c.callbackFaults(to, source.Place(x.At))
			if c.ThroughReference(x.Type, sel.Index()) {
				faults = []pending.Callback{c.leavingCallback(m, source.Place(x.Type.Obj()), source.Place(x.At))}
			}
			if len(faults) > 0 && !reported[to] {
				reported[to] = true
				c.Diags.Add(faults[0].Diagnostic)
				c.nodes[faults[0].Diagnostic] = source.Place(m)
			}
		}
	}
	c.Pending.Callbacks = append(c.Pending.Callbacks, c.boxedFaults(c.usedByLibrary, reported)...)

	// Any other value may reach the library as a part of an argument, or reach the server as an error.
	indirectly := func(box) ir.HostUse { return ir.OnErrors | ir.OnValues | ir.OnTargets }
	for _, fault := range c.boxedFaults(indirectly, reported) {
		fault.AsWarning().Message += " (the compiler is not sure that the value gets there)"
		c.Pending.Callbacks = append(c.Pending.Callbacks, fault)
	}
}

// boxedFaults returns the errors about the methods that the library may call on values in
// interfaces. uses tells how the library may use each value. boxedFaults skips the methods that are
// in reported, and adds all other methods that it visits to reported.
func (c *Checker) boxedFaults(uses func(box) ir.HostUse, reported map[*body]bool) (faults []pending.Callback) {
	seen := map[typeUse]bool{}
	for _, x := range c.boxes {
		c.libraryMethods(x, uses(x), seen, func(to *body) {
			if !reported[to] {
				reported[to] = true
				faults = append(faults, c.callbackFaults(to, x.at)...)
			}
		})
	}
	return faults
}

// callbackFaults returns the reasons why the library or the gateway cannot call the method whose
// body is to. at is the place that exposes the method to them, such as a conversion to an
// interface.
func (c *Checker) callbackFaults(to *body, at ast.Node) (faults []pending.Callback) {
	if leaves := c.bodyLeaves(to); leaves != nil {
		faults = append(faults, c.leavingCallback(to.fn, leaves, at))
	}
	if asks := c.bodyAsks(to); asks != nil {
		d := diag.New("SF1211", c.Position(source.Place(to.fn)), "%s asks for the time, the caller or a random number, but it is called on its own, where no request is known", to.name).
			WithRelated(c.Position(asks), "here it asks").
			WithRelated(c.Position(at), "by this it gets called").
			WithHelp("ask in the method that makes the value, and keep the answer in it")
		faults = append(faults, pending.Callback{Diagnostic: d, Method: to.fn.Pos()})
	}
	return faults
}

// leavingCallback returns the error for the method m, which reaches another entity at the node
// leaves. at is the place that exposes m to the library or the gateway.
func (c *Checker) leavingCallback(m *types.Func, leaves, at ast.Node) pending.Callback {
	d := diag.New("SF1209", c.Position(source.Place(m)), "%s reaches another entity, but it is called by the library, or by what reads and writes JSON, which cannot be put aside meanwhile", c.nameOf(m)).
		WithRelated(c.Position(leaves), "here it leaves").
		WithRelated(c.Position(at), "by this it gets called").
		WithHelp("fetch the values first and keep them in the value that is printed, compared or encoded")
	return pending.Callback{Diagnostic: d, Method: m.Pos(), Leaves: true}
}

// usedByLibrary returns the uses that the library may have for the value that is converted to an interface at x. It can use
// the value if this itself is an argument of a library call, or if it implements the interface type of such an argument. As
// an argument of type any, the value is not sorted or compared.
func (c *Checker) usedByLibrary(x box) (use ir.HostUse) {
	if x.library && x.toAny {
		return ir.OnErrors | ir.OnValues | ir.OnTargets
	}
	if x.instance || x.library {
		return ir.AnyUse
	}
	for _, face := range c.libraryFaces() {
		switch {
		case face.Empty():
			use |= ir.OnErrors | ir.OnValues | ir.OnTargets
		case types.Implements(x.typ, face):
			return ir.AnyUse
		}
	}
	return use
}

// libraryFaces returns the interface types of the arguments that reached code passes to the library.
func (c *Checker) libraryFaces() []*types.Interface {
	if c.interfaces != nil {
		return c.interfaces
	}
	c.interfaces = []*types.Interface{}
	for _, b := range c.reached {
		c.libraryCalls(b, func(call *ast.CallExpr, fn *types.Func) {
			for _, a := range call.Args {
				t := b.info().TypeOf(a)
				if s, ok := t.Underlying().(*types.Slice); ok && call.Ellipsis.IsValid() {
					t = s.Elem()
				}
				if face, ok := t.Underlying().(*types.Interface); ok && !sorts(fn, t) {
					c.interfaces = append(c.interfaces, face)
				}
			}
		})
	}
	return c.interfaces
}
