// This file finds the constants that typed clients get.

package source

import (
	"go/constant"
	"go/types"
	"math"
	"strconv"
	"unicode/utf8"

	"github.com/stateful-entities/sfc/frontend/internal/generic"
)

// Constants returns the exported constants of the program's package, and those of other packages whose types clients send or receive. The
// names of the latter are qualified. A value is a bool, string, int64, uint64 or float64. Constants leaves out those whose JSON it does not
// know, because their type has a marshaler or no such type holds them.
func (s *Surface) Constants() map[string]any {
	shown := map[types.Type]bool{}
	for _, v := range s.Values {
		shown[v.Type] = true
	}
	found := map[string]any{}
	for _, p := range s.Packages {
		for _, name := range p.Types.Scope().Names() {
			c, ok := p.Types.Scope().Lookup(name).(*types.Const)
			if !ok || !c.Exported() || p != s.Main && !shown[types.Unalias(c.Type())] {
				continue
			}
			if p != s.Main {
				name = p.Types.Name() + "." + name
			}
			if _, taken := found[name]; taken { // by another package of the same name
				name = p.PkgPath + "." + c.Name()
			}
			if v := constantValue(c); v != nil {
				found[name] = v
			}
		}
	}
	return found
}

// constantValue returns the value that a constant has in JSON, or nil.
func constantValue(c *types.Const) any {
	for _, marshals := range []string{"MarshalJSON", "MarshalText", "UnmarshalJSON", "UnmarshalText"} {
		if generic.Visible(types.NewPointer(c.Type()), marshals) != nil {
			return nil
		}
	}
	switch basic, v := c.Type().Underlying().(*types.Basic), c.Val(); {
	case basic.Info()&types.IsBoolean != 0:
		return constant.BoolVal(v)
	case basic.Info()&types.IsString != 0 && utf8.ValidString(constant.StringVal(v)):
		return constant.StringVal(v)
	case basic.Info()&types.IsInteger != 0:
		if n, exact := constant.Int64Val(v); exact {
			return n
		} else if n, exact := constant.Uint64Val(v); exact {
			return n
		}
	case basic.Info()&types.IsFloat != 0:
		x, _ := constant.Float64Val(v)
		if basic.Kind() == types.Float32 { // JSON has the shortest decimal
			x, _ = strconv.ParseFloat(strconv.FormatFloat(x, 'g', -1, 32), 64)
		}
		if !math.IsInf(x, 0) {
			return x
		}
	}
	return nil
}
