// This file answers a query whose entities are divided among several stores.

package query

import (
	"context"
	"encoding/json"
	"errors"
	"math"
	"math/big"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
	"github.com/stateful-entities/sfc/runner/jsonvalue"
)

// A Partial is the result of a selection in one of the stores. Its JSON loses nothing.
type Partial struct {
	Entities []execution.Entity `json:"entities,omitempty"`
	Values   []json.RawMessage  `json:"values,omitempty"` // by which Entities are ordered, as in a cursor
	Next     string             `json:"next,omitempty"`
	Groups   []partialGroup     `json:"groups,omitempty"`
	SumKind  jsonvalue.FormKind `json:"sumKind,omitempty"`

	// Err has ended the selection at the entity with the key At. The other fields have what precedes.
	Err *sfc.Error `json:"error,omitempty"`
	At  string     `json:"at,omitempty"`
}

// A partialGroup is a group whose sum is not shown yet. The sum of one store may overflow although
// the total does not.
type partialGroup struct {
	execution.Group
	Label  []byte `json:"label"`
	Place  []byte `json:"place"`
	First  string `json:"first"`
	Units  []byte `json:"units"` // by big.Int.GobEncode
	Exp    int64  `json:"exp"`
	Float  uint64 `json:"float"` // its bits
	HasSum bool   `json:"hasSum"`
}

// Partial is like [Picker.Result] for one of several stores. stopped is the error with which the
// store has stopped passing entities, or nil.
func (p *Picker) Partial(ctx context.Context, stopped error) (Partial, error) {
	if fail, ok := errors.AsType[*sfc.Error](stopped); ok && fail.Code == "InvalidArgument" {
		return Partial{Entities: p.found.Entities, Err: fail, At: p.last}, nil
	}
	if stopped != nil {
		return Partial{}, stopped
	}
	if p.isSum() {
		return p.partialGroups(), nil
	}
	found, err := p.Result(ctx)
	part := Partial{Entities: found.Entities, Next: found.Next}
	for _, x := range p.page {
		value, failed := cursorText(x.value)
		part.Values, err = append(part.Values, value), errors.Join(err, failed)
	}
	return part, err
}

func (p *Picker) partialGroups() (part Partial) {
	if p.sum != nil {
		part.SumKind = p.reader.kind(p.sum)
	}
	for _, g := range p.sorted {
		units, _ := g.exact.units.GobEncode() // It never fails.
		part.Groups = append(part.Groups, partialGroup{
			Group: g.Group, Label: []byte(g.label), Place: []byte(g.place), First: g.first,
			Units: units, Exp: g.exact.exp, Float: math.Float64bits(g.float), HasSum: g.changed,
		})
	}
	return part
}

// Merge returns the result of a selection, given that of each store. All selections of a query
// share their work. The result is the one of a single store with all entities, except that sums of
// floats are rounded in another order, and that a page may end at another limit on work.
func Merge(ctx context.Context, program *runner.Program, sel execution.Selection, parts []Partial, work *Work) (execution.Found, error) {
	i := slices.IndexFunc(program.Types, func(ty *runner.EntityType) bool { return ty.Name == sel.Type })
	if i < 0 {
		return execution.Found{}, execution.Errorf("NotFound", "no entity type %q", sel.Type)
	}
	sel.Where = "" // The stores have applied the filter.
	p, fail := NewPicker(jsonvalue.For(program), program.Types[i], sel, work)
	if fail != nil {
		return execution.Found{}, fail
	}
	var failed *Partial
	for i, part := range parts {
		if part.Err != nil && (failed == nil || p.compareKeys(part.At, failed.At) < 0) {
			failed = &parts[i]
		}
	}
	var err error
	switch {
	case !p.needsAll():
		err = p.mergeByKeys(parts, failed)
	case failed != nil:
		err = failed.Err
	case p.isSum():
		err = p.mergeGroups(parts)
	default:
		err = p.mergeByOrder(parts)
	}
	if err == nil {
		err = p.charge(ctx, 0) // checks the total length
	}
	if err != nil {
		return execution.Found{}, err
	}
	return p.Result(ctx)
}

func (p *Picker) compareKeys(a, b string) int { return execution.CompareKeys(p.ty, a, b) }

// mergeByKeys merges pages in the order of keys. failed is the part that has failed at the least key.
//
// Each store ends its page at its own limits, so the merged page is only complete up to the least
// key at which one has ended. Likewise, a failure only counts if the page reaches its entity.
func (p *Picker) mergeByKeys(parts []Partial, failed *Partial) error {
	var all []execution.Entity
	var end string
	for _, part := range parts {
		all = append(all, part.Entities...)
		if part.Next != "" && (end == "" || p.compareKeys(part.Next, end) < 0) {
			end = part.Next
		}
	}
	slices.SortFunc(all, func(a, b execution.Entity) int { return p.compareKeys(a.Key, b.Key) })
	for _, x := range all {
		isBeyondEnd := end != "" && p.compareKeys(x.Key, end) > 0
		isBeyondFailure := failed != nil && p.compareKeys(x.Key, failed.At) > 0
		if isBeyondEnd || isBeyondFailure {
			break
		}
		if p.Full() {
			return nil
		}
		p.found.Entities, p.last = append(p.found.Entities, x), x.Key
		p.work.bytes += len(x.State)
	}
	if (end != "" || failed != nil) && p.Full() {
		return nil
	}
	if failed != nil && (end == "" || p.compareKeys(failed.At, end) < 0) {
		return failed.Err
	}
	p.found.Next = end
	return nil
}

// errOtherVersion is for results of stores that have another version of the program than the picker.
var errOtherVersion = execution.Errorf("Unavailable", "the field has another type in the version of the program that has answered: ask again after the upgrade")

func (p *Picker) mergeByOrder(parts []Partial) error {
	hasMore := false
	for _, part := range parts {
		hasMore = hasMore || part.Next != ""
		for i, x := range part.Entities {
			value := p.cursorValue(part.Values[i])
			if value == nil {
				return errOtherVersion
			}
			p.work.bytes += len(x.State)
			p.page = append(p.page, ranked{value: value, key: x.Key, text: x.State})
		}
	}
	slices.SortFunc(p.page, p.comparePlaces)
	for p.more = hasMore; p.Limit > 0 && len(p.page) > p.Limit; p.more = true {
		last := len(p.page) - 1
		p.work.bytes -= len(p.page[last].text)
		p.page = p.page[:last]
	}
	return nil
}

func (p *Picker) mergeGroups(parts []Partial) error {
	p.sorted = nil
	for _, part := range parts {
		if p.sum != nil && part.SumKind != p.reader.kind(p.sum) {
			return errOtherVersion
		}
		for _, x := range part.Groups {
			if err := p.mergeGroup(x); err != nil {
				return err
			}
		}
	}
	slices.SortFunc(p.sorted, func(a, b *group) int { return strings.Compare(a.place, b.place) })
	return nil
}

func (p *Picker) mergeGroup(x partialGroup) error {
	g := p.groups[string(x.Label)]
	isNew := g == nil
	if isNew && len(p.groups) == maxGroups {
		return p.tooManyGroups()
	}
	if isNew {
		g = &group{exact: decimal{units: new(big.Int)}}
		p.groups[string(x.Label)], p.sorted = g, append(p.sorted, g)
	}
	if isNew || p.compareKeys(x.First, g.first) < 0 { // Equal labels may have different texts.
		g.Value, g.place, g.first = x.Value, string(x.Place), x.First
	}
	g.Count += x.Count
	g.float += math.Float64frombits(x.Float)
	g.changed = g.changed || x.HasSum
	term := decimal{units: new(big.Int), exp: x.Exp}
	if err := term.units.GobDecode(x.Units); err != nil {
		return err
	}
	return g.exact.add(term)
}
