// This file applies what sfc.yaml says about the former fields of struct types. That configuration
// exists because users cannot put //sfc:was and //sfc:drop into a library or into generated code.

package frontend

import (
	"fmt"
	"go/types"
	"maps"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/frontend/source"
	"github.com/stateful-entities/sfc/internal/compile/diag"
)

// FormerFields describes the fields that a struct type has had in earlier versions.
type FormerFields struct {
	Was  map[string]string // maps present names to former names, like //sfc:was
	Drop []string          // the names of removed fields, like //sfc:drop
}

// declareFormerFields applies [Options.Fields] to the types of the program.
func (c *compilation) declareFormerFields(declared map[string]FormerFields) error {
	var errors diag.List
	for _, p := range c.Packages {
		for _, qualified := range slices.Sorted(maps.Keys(declared)) {
			dot := strings.LastIndexByte(qualified, '.')
			if dot < 0 || qualified[:dot] != p.PkgPath {
				continue
			}
			at, why := c.Position(p.Syntax[0].Name), "its package has no such type"
			if t, ok := p.Types.Scope().Lookup(qualified[dot+1:]).(*types.TypeName); ok {
				at, why = c.Position(source.Place(t)), c.setFormerFields(t, declared[qualified])
			}
			if why != "" {
				errors.Add(diag.New("SF1003", at, "sfc.yaml declares former fields of %q, but %s", qualified, why).
					WithHelp("write `was: {PresentName: FormerName}` or `drop: [FormerName]` below the name of a struct type"))
			}
		}
	}
	return errors.Err()
}

// setFormerFields records the former fields of t. If they do not fit t, it returns the reason.
// Otherwise it returns "".
func (c *compilation) setFormerFields(t *types.TypeName, former FormerFields) string {
	s, isStruct := t.Type().Underlying().(*types.Struct)
	if !isStruct || t.IsAlias() {
		return "it is an alias, or no struct type"
	}
	fields := map[string]*types.Var{}
	for f := range s.Fields() {
		fields[f.Name()] = f
	}
	for _, name := range slices.Sorted(maps.Keys(former.Was)) {
		if fields[name] == nil {
			return fmt.Sprintf("it has no field %q", name)
		}
		c.Was[fields[name]] = former.Was[name]
	}
	for _, name := range former.Drop {
		if fields[name] != nil {
			return fmt.Sprintf("it still has the field %q", name)
		}
		if !slices.Contains(c.Drops[t], name) {
			c.Drops[t] = append(c.Drops[t], name)
		}
	}
	return ""
}
