// This file lets the initialization of a program read the environment and configure its host.

package frontend

import (
	"go/ast"
	"go/token"
	"go/types"
	"maps"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/frontend/check"
	"github.com/stateful-entities/sfc/frontend/internal/outside"
	"github.com/stateful-entities/sfc/frontend/internal/pure"
	"github.com/stateful-entities/sfc/frontend/library"
	"github.com/stateful-entities/sfc/frontend/source"
	"github.com/stateful-entities/sfc/internal/compile/callgraph"
	"github.com/stateful-entities/sfc/ir"
)

// decideSettings is the pass for a program that would be refused. The cause may be its use of the
// host, so the pass tries in turn:
//
//  1. The init functions that use the host become plain Go in the server.
//  2. The remaining initialization may read the environment. It gets back the init functions whose variables entity code uses.
//
// So the environment is an obstacle until all forms are decided, and the keys of clients stay outside.
func (c *compilation) decideSettings() outcome {
	if c.Settings.Kept == nil {
		c.Settings.Kept = outside.Inits{}
		c.Settings.Linkable = c.Main.Name != "main" && !c.OutsideCode().CallsAtStart(source.SfcPath)
	}
	moved := c.hostInits()
	if moved {
		return c.learn(entityCode, "init functions that use the host")
	}
	c.settled = true
	unset := !c.Settings.Linkable && len(c.Settings.Kept) > 0 && len(c.Outside) > 0 // for outside functions
	if unset {
		return c.learn(entityCode, "that the initialization cannot read the environment")
	}
	for _, inits := range []outside.Inits{c.Inits, c.Settings.Kept} {
		for _, changed := range inits {
			maps.DeleteFunc(changed, func(v *types.Var, _ bool) bool { return c.isLibrary(v.Pkg()) }) // such as os.Stderr
		}
	}
	c.Settings.Allowed, c.Settings.Loggers = true, c.OutsideCode().ServerLoggers()
	return c.learn(entityCode, "that the initialization may read the environment")
}

// isLibrary reports whether p belongs to the standard library, or is no part of the program.
func (c *compilation) isLibrary(p *types.Package) bool {
	return c.Package[p] == nil || slices.Contains(library.Compiled, p.Path())
}

// hostInits leaves the init functions that use the host to the server, if it can run them, and reports whether there were such functions.
func (c *compilation) hostInits() (moved bool) {
	places, code := c.checked.HostUses(), c.outsideCode()
	usesHost := func(n ast.Node) bool {
		return slices.ContainsFunc(places, func(p token.Pos) bool { return n.Pos() <= p && p < n.End() })
	}
	for decl, changed := range code.Using(usesHost) {
		if c.Settings.Linkable && !code.Names(decl, c.concernsEntities) {
			c.Inits[decl], moved = changed, true
		} else {
			c.Settings.Kept[decl] = changed
		}
	}
	return moved
}

// sharedWithHost lists what plain Go could change without entity code seeing it as it would in Go.
var sharedWithHost = []string{"os.Setenv", "os.Unsetenv", "os.Clearenv", "syscall.Setenv", "syscall.Unsetenv", "syscall.Clearenv", "time.Local", "math/rand.Seed"}

// concernsEntities reports whether an init function that names o would mean something else as plain Go.
func (c *compilation) concernsEntities(o types.Object) bool {
	path := o.Pkg().Path()
	return path == source.SfcPath || c.EntityOf(o.Type()) != nil || slices.Contains(sharedWithHost, path+"."+o.Name())
}

// keepInits makes entity code of the init functions whose variables it uses, each only once, and reports whether there are any.
func (c *compilation) keepInits() (kept bool) {
	for _, decl := range c.checked.MissedInits() {
		if c.Libraries.Inits[decl] != nil {
			// The init functions of Protobuf code are never kept, because they need reflection.
			if c.Settings.Allowed && !pure.IsProtobuf(c.Fset, decl.Pos()) {
				kept = true
				delete(c.Inits, decl)
			}
		} else if c.Settings.Allowed && c.Settings.Kept[decl] == nil {
			c.Settings.Kept[decl], kept = c.Inits[decl], true
			// Keep the function from moving outside. If its use of a library is refused, the user then gets
			// the single message of atUsersCalls.
			if c.Libraries.Found != nil {
				c.outsideCode().Staying[decl] = c.Inits[decl]
			}
			delete(c.Inits, decl)
		}
	}
	return kept
}

// settings refuses the requests that read the environment or end the process through func values, and the keys and migrations that depend on settings.
func (c *compilation) settings() {
	if !c.Settings.Allowed {
		return
	}
	roots := c.calls.Where(func(n *callgraph.Node) bool { return callgraph.IsTransaction(n.Func) })
	for _, fn := range callgraph.Funcs(callgraph.Below(roots, callgraph.Runs|callgraph.Start)) {
		for step := range fn.Steps() {
			call, ok := step.(*ir.CallExtern)
			if !ok {
				continue
			}
			if row := library.Lookup(strings.TrimPrefix(call.Extern, "go:")); row.Initial {
				c.refuse(row.Code, fn, step, "a request or process may use %s through a func value: %s", row.Name, row.Why).WithHelp("%s", row.Instead)
			}
		}
	}
	for _, e := range c.IR.Entities {
		if key := c.IR.Func(e.Key); c.readsSetting(key) {
			c.Diags.Add(check.KeyDoes(c.at(key, nil), inWords(key.Name), "depends on the environment"))
		}
		for _, m := range ir.Migrations(c.IR, e) {
			if c.readsSetting(m.Func) {
				c.refuse("SF1124", m.Func, nil, "migration %s depends on the environment", m.Func.Name).
					WithHelp("use a constant, or set the field in a method, and call that for all entities with `sfc backfill`")
			}
		}
	}
}

// readsSetting reports whether fn may use a package variable whose value depends on the environment.
func (c *compilation) readsSetting(fn *ir.Func) bool {
	return c.OutsideCode().Names(c.declaration(fn.File, fn.At), c.fromEnvironment())
}

// fromEnvironment returns a predicate for one search. It holds for package os, and for the variables that init functions set from it.
func (c *compilation) fromEnvironment() func(types.Object) bool {
	return c.setFrom(func(o types.Object) bool { return o.Pkg().Path() == "os" })
}

// setFrom returns a predicate that holds for the objects that satisfy isSource, and for the
// variables that init functions set from such an object. The predicate examines each init function
// only once, so it is good for only one search.
func (c *compilation) setFrom(isSource func(types.Object) bool) func(types.Object) bool {
	code := c.OutsideCode()
	inits := code.Using(func(ast.Node) bool { return true })
	var isSetting func(o types.Object) bool
	isSetting = func(o types.Object) bool {
		v, _ := o.(*types.Var)
		for decl := inits.Setter(v); decl != nil; decl = inits.Setter(v) {
			delete(inits, decl)
			if code.Names(decl, isSetting) {
				return true
			}
		}
		return isSource(o)
	}
	return isSetting
}
