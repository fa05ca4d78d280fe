// This file recognizes encoded values that are zero or empty.

package rollback

import (
	"slices"

	"github.com/stateful-entities/sfc/ir"
	"github.com/stateful-entities/sfc/runner"
)

// The encodings of values that are zero or empty whatever their type is: false, nil, 0, 0.0, "", and a slice or map without elements.
var empties = []string{"\xf4", "\xf6", "\x00", "\xf9\x00\x00", "\x60", "\x40", "\x80", "\xa0"}

// isEmpty reports whether value, which version has encoded as a value of type t, is zero or has no elements. If in doubt, it returns false.
func isEmpty(p *runner.Program, version *ir.Program, t *ir.Type, value []byte) (empty bool) {
	// In a strict version, an absent field gets its initial value, which need not be zero. So even the
	// loss of a stored 0 would be visible.
	if version.Strict {
		return false
	}
	err := p.Decode(value, func(d *runner.Dec) { empty = readEmpty(d, version, t) })
	return empty && err == nil
}

// readEmpty reads a value of type t and reports whether it is zero or has no elements. It may stop reading if it returns false.
func readEmpty(d *runner.Dec, version *ir.Program, t *ir.Type) bool {
	u := ir.Underlying(version, t)
	if fields, isStruct := ir.Fields(version, u); isStruct {
		for n := d.Map(); n > 0; n-- {
			name := d.String()
			i := slices.IndexFunc(fields, func(fd *ir.FieldDef) bool { return fd.Name == name })
			if i < 0 || !readEmpty(d, version, fields[i].Type) {
				return false
			}
		}
		return true
	}
	switch {
	case u.Kind == ir.ArrayKind:
		for n := d.Array(); n > 0; n-- {
			if !readEmpty(d, version, u.Elem) {
				return false
			}
		}
		return true
	case u.Kind == ir.Time:
		return d.Time().IsZero()
	case u.Kind == ir.C64, u.Kind == ir.C128:
		return d.Complex() == 0
	case u.Kind == ir.PtrKind, ir.IsInterface(version, u): // a pointer to zero is a value
		return d.Nil()
	}
	return slices.Contains(empties, string(d.Raw()))
}
