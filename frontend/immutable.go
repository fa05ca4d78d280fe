// This file checks the types that sfc.yaml declares immutable.

package frontend

import (
	"go/token"
	"go/types"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/frontend/source"
	"github.com/stateful-entities/sfc/internal/compile/diag"
	"github.com/stateful-entities/sfc/ir"
)

// checkImmutable returns an error for each type that sfc.yaml declares immutable although it
// evidently is not. It also refuses a type that leads to a function, an interface or a channel,
// because the analysis must follow such values to know what the program does. Beyond these checks,
// the declaration is trusted.
func (c *compilation) checkImmutable() (errors diag.List) {
	for _, p := range c.Packages {
		for _, declared := range c.asked.Immutable {
			name, inPackage := strings.CutPrefix(declared, p.PkgPath+".")
			if !inPackage || !token.IsIdentifier(name) {
				continue
			}
			at, why := c.Position(p.Syntax[0].Name), "its package has no such type"
			if t, ok := p.Types.Scope().Lookup(name).(*types.TypeName); ok {
				at, why = c.Position(source.Place(t)), c.whyMutable(t)
			}
			if why != "" {
				errors.Add(diag.New("SF1003", at, "sfc.yaml declares %q immutable, but %s", declared, why).
					WithHelp("remove it from the list `immutable`"))
			}
		}
	}
	return errors
}

// whyMutable returns why t cannot be declared immutable, or "".
func (c *compilation) whyMutable(t *types.TypeName) string {
	named, isNamed := t.Type().(*types.Named)
	_, isStruct := t.Type().Underlying().(*types.Struct)
	if !isNamed || !isStruct || named.TypeParams().Len() > 0 || c.Entities[t] != nil {
		return "only a struct type that is neither generic, an alias nor an entity can be"
	}
	decidesMeaning := func(t *ir.Type) bool {
		return t.Kind == ir.FuncKind || ir.IsInterface(c.IR, t) || strings.HasPrefix(t.Name, "sfc.")
	}
	isPointer := func(t *ir.Type) bool { return t.Kind == ir.PtrKind || t.Kind == ir.ListKind || t.Kind == ir.MapKind }
	i := slices.IndexFunc(c.IR.Types, func(d *ir.TypeDef) bool {
		return d.At == c.At(t.Pos()) && strings.HasSuffix("."+d.Name, "."+t.Name())
	})
	if i < 0 { // the program does not use it
		return ""
	}
	for _, field := range c.IR.Types[i].Struct {
		if ir.FindType(c.IR, field.Type, true, decidesMeaning) != nil {
			return "its field " + field.Name + " leads to a function, an interface or a channel"
		}
		isVisible := token.IsExported(field.Name) || field.Embedded
		if isVisible && ir.FindType(c.IR, field.Type, false, isPointer) != nil {
			return "other packages may write through its field " + field.Name
		}
	}
	return ""
}
