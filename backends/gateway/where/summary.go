// This file orders entities by a field, and counts and adds them up.

package where

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"time"

	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
	"cel.dev/cel-go/common/types/traits"

	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/internal/base/near"
	"github.com/stateful-entities/sfc/runner/execution"
	"github.com/stateful-entities/sfc/runner/jsonvalue"
)

// maxSummed is the maximum number of entities that a selection examines if its result depends on all of them: if it orders, counts or adds up.
const maxSummed = 1_000_000

// maxGroups is the maximum number of groups of a selection.
const maxGroups = 1000

// A summary says what a selection makes of the entities that match, besides listing them.
type summary struct {
	execution.Selection
	types  *schema
	values []ref.Val // by which the entities or groups that were found are ordered
}

// isSum reports whether the selection wants groups instead of entities.
func (s *summary) isSum() bool { return s.Count || s.Sum != "" || s.Group != "" }

// needsAll reports whether the result depends on all entities of the selection.
func (s *summary) needsAll() bool { return s.isSum() || s.Order != "" }

// check returns an error if a field that the selection names does not exist, or has no values that can be ordered or added up.
func (s *summary) check() *sfc.Error {
	for _, c := range []struct{ clause, field string }{{"order", s.Order}, {"sum", s.Sum}, {"group", s.Group}} {
		if c.field == "" {
			continue
		}
		form := s.types.structs[s.types.form.Name][c.field]
		if form == nil {
			return execution.Errorf("InvalidArgument", "%s: unknown field %q%s", c.clause, c.field, near.HintOrList(c.field, s.types.names("")))
		}
		_, scalar := scalars[form.Is]
		isNumber := form.Is == jsonvalue.Int || form.Is == jsonvalue.Uint || form.Is == jsonvalue.Float
		if !scalar || c.clause == "sum" && !isNumber || c.clause == "order" && form.Coded {
			return execution.Errorf("InvalidArgument", "%s: the values of %s have no %s", c.clause, c.field, map[bool]string{true: "sum", false: "order"}[c.clause == "sum"])
		}
	}
	return nil
}

// field returns the value of a field in a state.
func (s *summary) field(state []byte, name string) (ref.Val, error) {
	root, err := s.types.root(state)
	if err != nil {
		return nil, err
	}
	v, _ := root.ResolveName(name)
	val, ok := v.(ref.Val)
	if !ok {
		return nil, fmt.Errorf("%v", v)
	}
	if err, bad := val.(*types.Err); bad {
		return nil, err
	}
	return val, nil
}

// compare orders two values of a field. Null is less than everything else, and NaN is less than all numbers.
func compare(a, b ref.Val) int {
	if a.Type() == types.NullType || b.Type() == types.NullType {
		return btoi(a.Type() != types.NullType) - btoi(b.Type() != types.NullType)
	}
	if x, ok := a.(types.Double); ok {
		y, _ := b.(types.Double)
		return cmp.Compare(x, y)
	}
	c, ok := a.(traits.Comparer)
	if !ok {
		return 0
	}
	order, _ := c.Compare(b).(types.Int)
	return int(order)
}

func btoi(b bool) int {
	if b {
		return 1
	}
	return 0
}

// rank returns the place of a value among those that were found, behind equal ones, and whether an equal one is directly before it.
func (s *summary) rank(v ref.Val) (at int, found bool) {
	at, _ = slices.BinarySearchFunc(s.values, v, func(x, v ref.Val) int {
		order := compare(x, v)
		if s.Descending {
			order = -order
		}
		return order*2 - 1 // x is before v if it is equal
	})
	return at, at > 0 && compare(s.values[at-1], v) == 0
}

// order adds an entity at its place, and drops the last one if there are too many. It reports whether x was added.
func (p *Picker) order(x execution.Entity) (added bool, err error) {
	v, err := p.field(x.State, p.Order)
	if err != nil {
		return false, err
	}
	if p.isOnEarlierPage(v, x.Key) {
		return false, nil
	}
	at, _ := p.rank(v)
	if p.limit > 0 && at == p.limit {
		if p.Found.Next == "" {
			err = p.setNext()
		}
		return false, err
	}
	p.values, p.Found.Entities = slices.Insert(p.values, at, v), slices.Insert(p.Found.Entities, at, x)
	if n := len(p.values) - 1; p.limit > 0 && n == p.limit {
		p.work.bytes -= len(p.Found.Entities[n].State)
		p.values, p.Found.Entities = p.values[:n], p.Found.Entities[:n]
		err = p.setNext()
	}
	return true, err
}

// sum adds an entity to its group.
func (p *Picker) sum(state []byte) error {
	by, err := ref.Val(types.NullValue), error(nil)
	if p.Group != "" {
		if by, err = p.field(state, p.Group); err != nil {
			return err
		}
	}
	at, found := p.rank(by)
	if !found {
		if len(p.values) == maxGroups {
			return execution.Errorf("LimitExceeded", "group: there are more than %d values of %s", maxGroups, p.Group)
		}
		p.values, p.Found.Groups = slices.Insert(p.values, at, by), slices.Insert(p.Found.Groups, at, execution.Group{})
		at++
		if p.Group != "" {
			if p.Found.Groups[at-1].Value, err = json.Marshal(native(by)); err != nil {
				return err
			}
		}
	}
	g := &p.Found.Groups[at-1]
	if g.Count++; p.Sum == "" {
		return nil
	}
	v, err := p.field(state, p.Sum)
	if err != nil || v.Type() == types.NullType {
		return err
	}
	if before, ok := p.sums[string(g.Value)]; ok {
		v = before.(traits.Adder).Add(v)
	}
	if err, bad := v.(*types.Err); bad {
		return execution.Errorf("LimitExceeded", "sum: %v", err)
	}
	p.sums[string(g.Value)] = v
	g.Sum, err = json.Marshal(native(v))
	return err
}

// native returns a value for package json.
func native(v ref.Val) any {
	switch v := v.(type) {
	case types.Null:
		return nil
	case types.Double:
		if x := float64(v); math.IsNaN(x) || math.IsInf(x, 0) {
			return fmt.Sprint(x) // as states show them
		}
	case types.Timestamp:
		return v.Time.Format(time.RFC3339Nano)
	}
	return v.Value()
}

// NeedsState reports whether the selection depends on more than the number of entities. If not, [Picker.TakeKey] replaces Take.
func (p *Picker) NeedsState() bool {
	return p.filter != nil || p.Sum != "" || p.Group != "" || !p.Count
}

// TakeKey counts an entity.
func (p *Picker) TakeKey(ctx context.Context, key string) error {
	if err := p.look(ctx, key); err != nil {
		return err
	}
	return p.sum(nil)
}
