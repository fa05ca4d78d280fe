// This file groups entities, counts them and adds them up.

package query

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"math/big"
	"reflect"
	"slices"
	"strings"
	"time"

	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
	"cel.dev/cel-go/common/types/traits"

	"github.com/stateful-entities/sfc/runner/execution"
	"github.com/stateful-entities/sfc/runner/jsonvalue"
)

// maxGroups is the maximum number of groups of a selection.
const maxGroups = 1000

// A group holds the count and the sum of the entities that have the same label. The label of an
// entity is its value of the group clause.
type group struct {
	execution.Group
	label   string  // its key in Picker.groups
	first   string  // the key of its first entity
	place   string  // the sort key of the group
	exact   decimal // the sum of integers or decimals
	float   float64
	changed bool // the sum differs from Group.Sum
}

// groupKinds lists the types that a label can have, in the order in which they are sorted.
var groupKinds = []ref.Type{
	types.NullType, types.BoolType, types.IntType, types.UintType, types.DoubleType, decimalType,
	types.StringType, types.TimestampType, types.DurationType, types.ListType,
}

// appendLabel is like appendKey, but also accepts lists, and begins each key with the value's type
// so that values of different types can be mixed.
func appendLabel(k []byte, v ref.Val) (_ []byte, err error) {
	kind := slices.Index(groupKinds, v.Type())
	if kind < 0 {
		return k, fmt.Errorf("it gives %s, which has no order", article(v.Type().TypeName()))
	}
	k = append(k, byte(1+kind))
	list, isList := v.(traits.Lister)
	if !isList {
		return appendKey(k, v), nil
	}
	for it := list.Iterator(); err == nil && it.HasNext() == types.True; {
		k, err = appendLabel(k, it.Next())
	}
	return append(k, 0), err
}

// label returns the value by which the current entity is grouped.
func (p *Picker) label() (ref.Val, error) {
	if p.groupBy != nil {
		return p.eval(p.groupBy)
	}
	if p.reader.coded[p.group.last().Form].isExact() {
		return p.at(p.group, goView)
	}
	return p.at(p.group, shownView)
}

// groupOf returns the group of the current entity, and adds the group if it is new.
func (p *Picker) groupOf(ctx context.Context) (*group, error) {
	if p.Group == "" {
		return p.sorted[0], nil
	}
	var v reflect.Value
	if p.group != nil {
		v, _ = p.group.locate(p.root.state) // after a nil pointer, v.CanInt is false
	}
	if !v.CanInt() || uint64(v.Int()) >= uint64(len(p.numbered)) {
		return p.groupByLabel(ctx)
	}
	var err error
	if p.numbered[v.Int()] == nil {
		p.numbered[v.Int()], err = p.groupByLabel(ctx)
	}
	return p.numbered[v.Int()], err
}

func (p *Picker) groupByLabel(ctx context.Context) (*group, error) {
	label, err := p.label()
	if err != nil {
		return nil, err
	}
	p.scratch, err = appendLabel(p.scratch[:0], label)
	if err != nil {
		return nil, execution.Errorf("InvalidArgument", "group %q: %s/%s: %v", p.Group, p.ty.Name, p.last, err)
	}
	if g := p.groups[string(p.scratch)]; g != nil {
		return g, nil
	}
	if len(p.groups) == maxGroups {
		return nil, p.tooManyGroups()
	}
	g := &group{label: string(p.scratch), first: p.last, exact: decimal{units: new(big.Int)}}
	p.groups[g.label] = g
	g.place = p.placeOf(label) + g.label
	switch d, isDecimal := label.(decimal); {
	case isDecimal && p.groupBy != nil: // see unrounded
		g.Value = []byte(d.String())
	case isDecimal:
		g.Value, err = p.reader.coded[p.group.last().Form].show(label)
	default:
		g.Value, err = json.Marshal(native(label))
	}
	if err != nil {
		return nil, p.unreadable(p.last, err.Error())
	}
	at, _ := slices.BinarySearchFunc(p.sorted, g, func(a, b *group) int { return strings.Compare(a.place, b.place) })
	p.sorted = slices.Insert(p.sorted, at, g)
	return g, p.charge(ctx, len(g.Value))
}

func (p *Picker) tooManyGroups() error {
	return execution.Errorf("LimitExceeded", "group: there are more than %d values of %s", maxGroups, p.Group)
}

// placeOf returns the sort key for a label. Numbers are sorted by their values, whatever their
// types and texts are.
func (p *Picker) placeOf(label ref.Val) string {
	switch {
	case label == types.NullValue:
	case p.group != nil && p.reader.kind(p.group) == decimalKind:
		label = p.reader.at(p.group, p.root.state, goView)
	case slices.Contains(numeric, label.Type()):
		label = label.ConvertToType(types.DoubleType)
	case label.Type() == decimalType:
		label = round(label)
	}
	place, _ := appendLabel(nil, label) // the caller has checked that the label can be ordered
	return string(place)
}

// add adds the current entity to its group.
func (p *Picker) add(ctx context.Context) error {
	g, err := p.groupOf(ctx)
	if err != nil {
		return err
	}
	g.Count++
	if p.sum == nil {
		return nil
	}
	if p.summed != nil && p.summed.kind == decimalKind {
		return p.addDecimal(g)
	}
	value, err := p.at(p.sum, goView)
	if err != nil || value == types.NullValue {
		return err
	}
	g.changed = true
	switch v := value.(type) {
	case types.Double:
		g.float += float64(v)
	case types.Int:
		g.exact.units.Add(g.exact.units, p.term.SetInt64(int64(v)))
	case types.Uint:
		g.exact.units.Add(g.exact.units, p.term.SetUint64(uint64(v)))
	}
	return nil
}

// addDecimal adds the current entity's decimal to the sum of a group, unless the decimal is null.
func (p *Picker) addDecimal(g *group) error {
	v, exists := p.sum.locate(p.root.state)
	if exists {
		v, exists = follow(p.sum.last().Form, v)
	}
	if !exists {
		return nil
	}
	term, isValid := p.summed.decimal(v)
	if !isValid {
		return nil
	}
	g.changed = true
	if err := g.exact.add(term); err != nil {
		return execution.Errorf("LimitExceeded", "sum: %s/%s: %v", p.ty.Name, p.last, err)
	}
	return nil
}

// finishGroups sets the groups of the result.
func (p *Picker) finishGroups() (err error) {
	p.found.Groups = nil
	for _, g := range p.sorted {
		if g.changed {
			g.Sum, err = p.showSum(g)
			g.changed = false
		}
		if refused, ok := errors.AsType[*jsonvalue.Error](err); ok && !refused.TooLong {
			return execution.Errorf("InvalidArgument", "sum: the marshaler of %s cannot show the sum: %v", p.Sum, err)
		}
		if err != nil {
			return execution.Errorf("LimitExceeded", "sum: %v", err)
		}
		p.found.Groups = append(p.found.Groups, g.Group)
	}
	if p.Descending {
		slices.Reverse(p.found.Groups)
	}
	return nil
}

func (p *Picker) showSum(g *group) ([]byte, error) {
	var sum ref.Val
	switch kind, units := p.reader.kind(p.sum), g.exact.units; {
	case kind == jsonvalue.Float:
		sum = types.Double(g.float)
	case kind == decimalKind:
		sum = g.exact
	case kind == jsonvalue.Int && units.IsInt64():
		sum = types.Int(units.Int64())
	case kind == jsonvalue.Uint && units.IsUint64():
		sum = types.Uint(units.Uint64())
	default:
		return nil, fmt.Errorf("integer overflow: %s has more than 64 bits", units)
	}
	if p.summed != nil && !p.summed.mixed {
		return p.summed.show(sum)
	}
	return json.Marshal(native(sum))
}

// native converts a CEL value to a Go value that package json can marshal.
func native(v ref.Val) any {
	switch v := v.(type) {
	case types.Null:
		return nil
	case types.Double:
		if x := float64(v); math.IsNaN(x) || math.IsInf(x, 0) {
			return fmt.Sprint(x) // NaN and infinities are strings, as in states
		}
	case types.Timestamp:
		return v.Format(time.RFC3339Nano)
	case traits.Lister:
		list := []any{}
		for it := v.Iterator(); it.HasNext() == types.True; {
			list = append(list, native(it.Next()))
		}
		return list
	}
	return v.Value()
}
