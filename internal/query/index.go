// This file computes the keys of indexes, and the keys that a selection must look up.

package query

import (
	"fmt"
	"math"
	"reflect"
	"slices"
	"time"

	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"

	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/jsonvalue"
)

// An Index orders entities by the Go value of a field. Its keys do not depend on marshalers, so the
// index stays valid when a new version of the program changes a marshaler.
type Index struct {
	runner.Index
	Encoding string // the name of the encoding of its keys

	types  *schema
	path   path
	kind   jsonvalue.FormKind
	tagged bool // a key begins with 0 for null, and else with 1
}

var encodings = map[jsonvalue.FormKind]string{
	jsonvalue.Bool: "bool", jsonvalue.Int: "int64", jsonvalue.Uint: "uint64", jsonvalue.Float: "float64",
	jsonvalue.Text: "string", jsonvalue.Time: "time.Time", decimalKind: "decimal v1",
}

// Indexes returns the indexes of an entity type, except for those that no query could use.
func Indexes(ty *runner.EntityType) (list []*Index) {
	for _, declared := range ty.Indexes {
		s := schemaOf(ty)
		p, err := s.parsePath(declared.Field)
		if err != nil || s.kind(p) == jsonvalue.Anything || p.last().Form.Type.Kind() == reflect.Interface {
			continue
		}
		ix := &Index{Index: declared, Encoding: encodings[s.kind(p)], types: s, path: p, kind: s.kind(p)}
		if p.last().Form.Type.Kind() == reflect.Float32 {
			ix.Encoding = "float32"
		}
		if ix.kind == jsonvalue.Text && s.coded[p.last().Form] != nil { // see coded.value
			ix.Encoding = "bytes v1"
		}
		// A nil reference can be stored as "" without a tag, because no entity has the key "".
		nullIsEmpty := s.references[p.last().Form] && ix.kind == jsonvalue.Text
		ix.tagged = slices.ContainsFunc(p, s.isNullable) && !nullIsEmpty
		if ix.tagged {
			ix.Encoding = "nullable v1 " + ix.Encoding
		}
		if ix.Value != nil && fmt.Sprintf("%T", ix.Value(ty.New())) != ix.Encoding {
			// Use reflection instead: ix.Value could not distinguish a nil reference from the key 0.
			ix.Value = nil
		}
		list = append(list, ix)
	}
	return list
}

// Append appends the key for the field's value in a state.
func (ix *Index) Append(k []byte, state any) []byte {
	if ix.Value == nil {
		r := reader{schema: ix.types}
		return ix.appendValue(k, r.at(ix.path, reflect.ValueOf(state).Elem(), goView))
	}
	v := ix.Value(state)
	if t, ok := v.(time.Time); ok {
		return appendKey(k, timestamp(t))
	}
	return appendKey(k, basic(reflect.ValueOf(v)))
}

func (ix *Index) appendValue(k []byte, v ref.Val) []byte {
	switch isNull := v == types.NullValue; {
	case ix.tagged && isNull:
		return append(k, 0)
	case ix.tagged:
		return appendKey(append(k, 1), v)
	case isNull:
		return appendKey(k, types.String(""))
	}
	return appendKey(k, v)
}

// Length returns the length of the key with which k begins.
func (ix *Index) Length(k []byte) int {
	switch {
	case !ix.tagged:
		return keyLength(k, ix.kind)
	case k[0] == 0:
		return 1
	}
	return 1 + keyLength(k[1:], ix.kind)
}

// A Bound restricts the index keys of the entities that can match a filter: `key Op k` holds for at
// least one k in Keys.
type Bound struct {
	Op   string   // ==, <, <=, > or >=
	Keys [][]byte // exactly one key, unless Op is ==
	// Accepts is set instead of Keys if the filter compares the text of an enumeration. Several values
	// may have the same text, such as "unknown", so the keys cannot be derived from the text. The
	// store must call Accepts for each key in the index.
	Accepts func(key []byte) bool
}

// Bounds returns the restrictions that the filter places on the keys of ix.
func (p *Picker) Bounds(ix *Index) (bounds []Bound) {
	if p.Filter == nil {
		return nil
	}
	of := ix.types.coded[ix.path.last().Form]
	for _, c := range p.Filter.conditions {
		switch {
		case !slices.Equal(c.path, ix.path):
		case of == nil || c.view == goView:
			bounds = append(bounds, ix.bounds(c)...)
		case c.op == "==" && of.isDiscrete():
			bounds = append(bounds, Bound{Op: c.op, Accepts: func(key []byte) bool { return ix.mayShow(of, key, c.values) }})
		}
	}
	return bounds
}

func (ix *Index) bounds(c condition) []Bound {
	b := Bound{Op: c.op}
	for _, v := range c.values {
		findsNull := v == types.NullValue && c.op == "==" && ix.types.isNullable(ix.path.last())
		if !findsNull {
			v = asKind(v, ix.kind)
		}
		if v == nil {
			return nil
		}
		b.Keys = append(b.Keys, ix.appendValue(nil, v))
	}
	// Null and NaN sort before all other values, but match no range, so add a lower bound that
	// excludes them.
	var least ref.Val
	switch {
	case c.op != "==" && ix.kind == jsonvalue.Float:
		least = types.Double(math.NaN())
	case c.op != "==" && ix.tagged:
		least = types.NullValue
	default:
		return []Bound{b}
	}
	return []Bound{b, {Op: ">", Keys: [][]byte{ix.appendValue(nil, least)}}}
}

// mayShow reports whether the Go value that key encodes may be marshaled as one of values.
func (ix *Index) mayShow(c *coded, key []byte, values []ref.Val) bool {
	var shown ref.Val = types.NullValue
	if !ix.tagged || key[0] != 0 {
		text, err := c.show(parseKey(key[btoi(ix.tagged):], ix.kind))
		if err == nil {
			shown, err = ix.types.anything(text)
		}
		if err != nil {
			return true // let the picker examine the entity and report the error
		}
	}
	return slices.ContainsFunc(values, func(v ref.Val) bool { return types.Equal(shown, v) == types.True })
}

// IsOrderedBy reports whether the selection wants a page in the order of an index.
func (p *Picker) IsOrderedBy(ix *Index) bool {
	return p.Limit > 0 && !p.isSum() && slices.Equal(p.order, ix.path)
}

// Cursor returns the position at which the previous page ended: the key in ix, and the key of the
// entity. For the first page, value is nil.
func (p *Picker) Cursor(ix *Index) (value []byte, key string) {
	if p.after == nil {
		return nil, ""
	}
	return ix.appendValue(nil, p.after.value), p.after.key
}
