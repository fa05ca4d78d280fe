// This file lets a program keep the compound calls of an earlier version, which its stored processes may still make.

package outside

import (
	"fmt"
	"go/importer"
	"go/token"
	"go/types"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/internal/compile/golink"
	"github.com/stateful-entities/sfc/ir"
)

// Revive returns the method for f, a function of an earlier version. It returns nil unless f is a compound call that still compiles.
func (c *Code) Revive(f *ir.Func) *Method {
	if f == nil || !strings.HasPrefix(f.Link, "func(") || !strings.Contains(f.Outside, ".") {
		return nil
	}
	var known []*types.Package
	for _, p := range c.Packages {
		known = append(known, p.Types)
	}
	byPath := map[string]*types.Package{}
	for ; len(known) > 0; known = known[1:] {
		if p := known[0]; byPath[p.Path()] == nil {
			byPath[p.Path()], known = p, append(known, p.Imports()...)
		}
	}
	here := types.NewPackage("link", "link")
	fresh := func() string { return fmt.Sprint("link", here.Scope().Len()) }
	gone := false
	text := golink.Expand(f.Link, func(path string) string {
		name := fresh()
		if p := importOf(byPath, path); p != nil {
			here.Scope().Insert(types.NewPkgName(token.NoPos, here, name, p))
		} else {
			gone = true
		}
		return name
	}, func(path, name, typ string) string {
		if byPath[path] != nil {
			// The linker would not notice that the variable is gone, or has another type.
			if v, ok := byPath[path].Scope().Lookup(name).(*types.Var); ok {
				if now, _ := variable(v); strings.HasSuffix(now, ".("+typ+")") {
					name = fresh()
					here.Scope().Insert(types.NewVar(token.NoPos, here, name, v.Type()))
					return name
				}
			}
		}
		gone = true
		return name
	})
	value, err := types.Eval(token.NewFileSet(), here, token.NoPos, text)
	sig, ok := value.Type.(*types.Signature)
	dot := strings.LastIndexByte(f.Outside, '.')
	owner := byPath[f.Outside[:dot]]
	if err != nil || gone || !ok || owner == nil {
		return nil
	}
	fn := types.NewFunc(token.NoPos, owner, f.Outside[dot+1:], sig)
	return &Method{Func: fn, Owner: owner, Compound: &Compound{Name: f.Name, Literal: f.Link, sig: sig}}
}

// importOf returns the package with the given path, or nil. The program may no longer import that of a wrapper.
func importOf(byPath map[string]*types.Package, path string) *types.Package {
	p := byPath[path]
	if (p == nil || !p.Complete()) && slices.ContainsFunc(wrappers, func(name string) bool { return strings.HasPrefix(name, path+".") }) {
		p, _ = importer.Default().Import(path)
	}
	return p
}
