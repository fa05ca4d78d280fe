// This file reads the directive //sfc:outside. A function that has it is called marked.

package outside

import (
	"fmt"
	"go/token"
	"go/types"
	"strconv"
	"strings"
	"time"

	"github.com/stateful-entities/sfc/frontend/internal/pure"
	"github.com/stateful-entities/sfc/ir"
)

// ParseOptions parses the text after //sfc:outside, such as "timeout=5s attempts=3".
func ParseOptions(text string) (*ir.Policy, error) {
	p := &ir.Policy{}
	counts := map[string]*int{"attempts": &p.Attempts, "parallel": &p.Parallel}
	durations := map[string]*string{"timeout": &p.Timeout, "backoff": &p.Backoff, "max-backoff": &p.MaxBackoff}
	seen := map[string]bool{}
	for word := range strings.FieldsSeq(text) {
		name, value, _ := strings.Cut(word, "=")
		switch {
		case seen[name]:
			return p, fmt.Errorf("sets %s twice", name)
		case counts[name] != nil:
			n, err := strconv.ParseInt(value, 10, 32)
			if err != nil || n <= 0 {
				return p, fmt.Errorf("sets %s to %q: want a positive number, such as 3", name, value)
			}
			*counts[name] = int(n)
		case durations[name] != nil:
			if d, err := time.ParseDuration(value); err != nil || d <= 0 {
				return p, fmt.Errorf("sets %s to %q: want a positive duration, such as 5s", name, value)
			}
			*durations[name] = value
		default:
			return p, fmt.Errorf("has no option %q", name)
		}
		seen[name] = true
	}
	return p, nil
}

// LinkMarked returns the value of ir.Func.Link for a marked function without type parameters. The error says why a server cannot link with it.
//
// No other package can name an unexported function, so the server declares one with the same symbol. In its signature, a type that cannot be
// imported is replaced by one with the same memory layout.
func LinkMarked(fn types.Object) (string, error) {
	name := fmt.Sprintf("%q.%s", fn.Pkg().Path(), fn.Name())
	if method := pure.MethodOf(fn); method != "" {
		recv := types.Unalias(fn.Type().(*types.Signature).Params().At(0).Type())
		if text, err := spell(recv, maxDepth); err == nil && token.IsExported(method) {
			return "(" + text + ")." + method, nil
		}
		owner := named(recv).Obj().Name()
		if _, isPointer := recv.(*types.Pointer); isPointer {
			owner = "(*" + owner + ")"
		}
		name = fmt.Sprintf("%q.[%s.%s]", fn.Pkg().Path(), owner, method)
	} else if fn.Exported() {
		return name, nil
	}
	sig, err := spell(layoutOf(fn.Type(), map[*types.Named]bool{}), maxDepth)
	return name + ".(" + sig + ")", err
}

// layoutOf returns a type with the layout of t. Of the named types that cannot be imported, only recursive ones remain. open has those around t.
func layoutOf(t types.Type, open map[*types.Named]bool) types.Type {
	if _, err := spell(t, maxDepth); err == nil {
		return t
	}
	tuple := func(list *types.Tuple) *types.Tuple {
		var vars []*types.Var
		for v := range list.Variables() {
			vars = append(vars, types.NewParam(0, nil, "", layoutOf(v.Type(), open)))
		}
		return types.NewTuple(vars...)
	}
	switch t := types.Unalias(t).(type) {
	case *types.Named:
		if !open[t] {
			open[t] = true
			defer delete(open, t)
			return layoutOf(t.Underlying(), open)
		}
	case *types.Pointer:
		return types.NewPointer(layoutOf(t.Elem(), open))
	case *types.Slice:
		return types.NewSlice(layoutOf(t.Elem(), open))
	case *types.Array:
		return types.NewArray(layoutOf(t.Elem(), open), t.Len())
	case *types.Map:
		return types.NewMap(layoutOf(t.Key(), open), layoutOf(t.Elem(), open))
	case *types.Struct:
		var fields []*types.Var
		for f := range t.Fields() {
			fields = append(fields, types.NewField(0, f.Pkg(), f.Name(), layoutOf(f.Type(), open), false))
		}
		return types.NewStruct(fields, nil)
	case *types.Signature:
		return types.NewSignatureType(nil, nil, nil, tuple(t.Params()), tuple(t.Results()), t.Variadic())
	}
	return t
}
