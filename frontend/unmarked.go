// This file warns of types that look like entities, but are not marked.

package frontend

import (
	"go/types"

	"github.com/stateful-entities/sfc/frontend/source"
	"github.com/stateful-entities/sfc/internal/compile/diag"
)

// unmarked warns of a type with a key that is no entity, if the program has no entities at all, or if a method of an entity takes a pointer to it and
// a function makes such pointers.
func (c *compilation) unmarked() {
	if len(c.Entities) == 0 {
		for _, name := range c.Main.Types.Scope().Names() {
			if t, ok := c.Main.Types.Scope().Lookup(name).(*types.TypeName); ok && c.warnUnmarked(t, "nothing in package "+c.Main.Types.Name()+" is stored") {
				return
			}
		}
		return
	}
	for _, e := range c.SortedEntities() {
		for m := range e.Obj.Type().(*types.Named).Methods() {
			for v := range m.Signature().Params().Variables() {
				if t, ok := source.Deref(v.Type()).(*types.Named); ok && source.IsPtr(v.Type()) && c.Package[t.Obj().Pkg()] != nil && made(t.Obj()) {
					c.warnUnmarked(t.Obj(), e.Name+"."+m.Name()+" gets a value that nothing stores")
				}
			}
		}
	}
}

// warnUnmarked warns of t if it has a method that can be the key of an entity, and is none. It reports whether that is so.
func (c *compilation) warnUnmarked(t *types.TypeName, so string) bool {
	m, path, _ := types.LookupFieldOrMethod(types.NewPointer(t.Type()), true, t.Pkg(), "Key")
	key, ok := m.(*types.Func)
	if !ok || len(path) > 1 || c.Entities[t] != nil || key.Signature().Params().Len() > 0 || key.Signature().Results().Len() != 1 {
		return false
	}
	c.Diags.Add(diag.New("SF1121", c.Position(source.Place(key)), "%s has a key, but is no entity: %s", t.Name(), so).AsWarning())
	return true
}

// made reports whether a function in the package of the type t returns a pointer to it.
func made(t *types.TypeName) bool {
	for _, name := range t.Pkg().Scope().Names() {
		fn, ok := t.Pkg().Scope().Lookup(name).(*types.Func)
		if ok && fn.Signature().Results().Len() > 0 && types.Identical(fn.Signature().Results().At(0).Type(), types.NewPointer(t.Type())) {
			return true
		}
	}
	return false
}
