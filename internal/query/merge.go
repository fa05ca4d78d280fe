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

// A Partial is the result of a selection in one of the stores. It can be sent as JSON without loss.
type Partial struct {
	Entities []execution.Entity `json:"entities,omitempty"`
	// Values has the value by which each of Entities is ordered, encoded as in a cursor.
	Values []json.RawMessage `json:"values,omitempty"`
	// Next is the key at which the page ended, if more entities may follow.
	Next string `json:"next,omitempty"`
	// IsShare reports that a page in key order ended only because of [Work.Stores].
	IsShare bool               `json:"isShare,omitempty"`
	Groups  []partialGroup     `json:"groups,omitempty"`
	SumKind jsonvalue.FormKind `json:"sumKind,omitempty"`

	// Err is the error that ended the selection, at the entity with the key At. The other fields hold
	// the results from before that entity.
	Err *sfc.Error `json:"error,omitempty"`
	At  string     `json:"at,omitempty"`
	// AtValue is the value by which the entity At is ordered, encoded like Values. It is nil unless
	// Entities has all entities that precede At in the order.
	AtValue json.RawMessage `json:"atValue,omitempty"`
}

// ErrShort is returned by [Merge] if it cannot fill the page, because a store stopped at its
// expected share of the page although it has more entities. The caller must then ask the stores
// again, with [Work.Stores] set to 0.
var ErrShort = errors.New("a store has more than its share of the page")

// shareOf returns an upper bound for how many of n entities fall into one store, if a hash divides
// them among the given number of stores. The bound is about three standard deviations above the
// mean, so it is exceeded in about one case in a thousand.
func shareOf(n, stores int) int {
	if stores <= 1 {
		return n
	}
	mean := float64(n) / float64(stores)
	return min(n, int(mean+3*math.Sqrt(mean))+3)
}

// A partialGroup is one store's part of a group. Its sum is not yet converted to the field's type,
// because the sum of one store may overflow that type although the total does not.
type partialGroup struct {
	execution.Group
	Label  []byte `json:"label"`
	Place  []byte `json:"place"`
	First  string `json:"first"`
	Units  []byte `json:"units"` // encoded by big.Int.GobEncode
	Exp    int64  `json:"exp"`
	Float  uint64 `json:"float"` // the result of math.Float64bits
	HasSum bool   `json:"hasSum"`
}

// Partial is like [Picker.Result] for one of several stores. stopped is the error with which the
// store has stopped passing entities, or nil.
func (p *Picker) Partial(ctx context.Context, stopped error) (Partial, error) {
	fail, _ := errors.AsType[*sfc.Error](stopped)
	if p.InOrder && isOfEntity(fail) && p.rooted != "" && p.rooted == p.last {
		if value, err := p.at(p.order, goView); err == nil {
			return p.partialPage(ctx, fail, ranked{value: value, key: p.last})
		}
	}
	switch {
	case fail != nil && fail.Code == "InvalidArgument":
		return Partial{Entities: p.found.Entities, Err: fail, At: p.last}, nil
	case stopped != nil:
		return Partial{}, stopped
	case p.isSum():
		return p.partialGroups(), nil
	case p.order != nil:
		return p.partialPage(ctx, nil, ranked{})
	}
	return Partial{Entities: p.found.Entities, Next: p.found.Next, IsShare: p.isShare && p.found.Next != ""}, nil
}

// isOfEntity reports whether fail is a kind of error that a single entity can cause.
func isOfEntity(fail *sfc.Error) bool {
	return fail != nil && (fail.Code == "InvalidArgument" || fail.Code == "Unavailable")
}

// partialPage returns the entities of an ordered page that precede the first failure. fail, if not
// nil, is a failure at the position at. A failure is returned in the Partial and not as an error,
// because other stores may fill the merged page before that position.
func (p *Picker) partialPage(ctx context.Context, fail *sfc.Error, at ranked) (part Partial, err error) {
	for i := range p.page {
		x := &p.page[i]
		if fail != nil && p.comparePlaces(*x, at) >= 0 {
			break
		}
		err := p.show(ctx, x)
		if unshown, _ := errors.AsType[*sfc.Error](err); isOfEntity(unshown) {
			fail, at = unshown, *x
			break
		}
		if err != nil {
			return part, err
		}
		value, err := cursorText(x.value)
		if err != nil {
			return part, err
		}
		part.Entities, part.Values = append(part.Entities, execution.Entity{Key: x.key, State: x.text}), append(part.Values, value)
	}
	if fail != nil {
		part.Err, part.At = fail, at.key
		part.AtValue, err = cursorText(at.value)
	} else if p.more {
		part.Next = p.page[len(p.page)-1].key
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

// Merge combines parts, the results of sel in each store, into one result. All selections of a
// query must use the same work.
//
// The result equals that of a single store with all entities, with two exceptions: floats are added
// in another order, so their sums may be rounded differently, and the limits on work may end a page
// at another entity.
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
		if part.Err != nil && part.AtValue == nil && (failed == nil || p.compareKeys(part.At, failed.At) < 0) {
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

// mergeByKeys merges pages that are in key order. failed is the part that failed at the smallest
// key, or nil.
//
// Each store ends its page at its own limits, so the merged page is only complete up to the
// smallest key at which a store ended its page. Likewise, a failure only counts if the merged page
// reaches the entity that caused it.
func (p *Picker) mergeByKeys(parts []Partial, failed *Partial) error {
	var all []execution.Entity
	var end string
	isShort := false
	for _, part := range parts {
		all = append(all, part.Entities...)
		if part.Next != "" && (end == "" || p.compareKeys(part.Next, end) < 0) {
			end, isShort = part.Next, part.IsShare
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
	if isShort {
		return ErrShort
	}
	p.found.Next = end
	return nil
}

// errOtherVersion reports that a store's result does not fit the field's type, because the store
// runs another version of the program than the picker.
var errOtherVersion = execution.Errorf("Unavailable", "the field has another type in the version of the program that has answered: ask again after the upgrade")

// mergeByOrder merges ordered pages. As in mergeByKeys, the result is only complete up to the first
// position at which a store ended its page.
func (p *Picker) mergeByOrder(parts []Partial) error {
	var end *ranked
	var why error // the error to return if the merged page reaches end before it is full
	for _, part := range parts {
		for i, x := range part.Entities {
			p.page = append(p.page, ranked{value: p.cursorValue(part.Values[i]), key: x.Key, text: x.State})
		}
		last, reason := ranked{key: part.At}, ErrShort
		switch {
		case part.Err != nil:
			last.value, reason = p.cursorValue(part.AtValue), part.Err
		case part.Next != "":
			last = p.page[len(p.page)-1]
		default:
			continue
		}
		if last.value == nil {
			return errOtherVersion
		}
		if end == nil || p.comparePlaces(last, *end) < 0 {
			end, why = &last, reason
		}
	}
	if slices.ContainsFunc(p.page, func(x ranked) bool { return x.value == nil }) {
		return errOtherVersion
	}
	p.page = slices.DeleteFunc(p.page, func(x ranked) bool { return end != nil && p.comparePlaces(x, *end) > 0 })
	slices.SortFunc(p.page, p.comparePlaces)
	isFull := p.Limit > 0 && len(p.page) >= p.Limit
	if end != nil && !isFull {
		return why
	}
	if isFull {
		p.page, p.more = p.page[:p.Limit], end != nil || len(p.page) > p.Limit
	}
	for _, x := range p.page {
		p.work.bytes += len(x.text)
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
	if isNew || p.compareKeys(x.First, g.first) < 0 {
		// Equal labels may have different texts, so use the text of the entity with the smallest key, as
		// a single store would.
		g.Value, g.place, g.first = x.Value, string(x.Place), x.First
	}
	g.Count += x.Count
	g.float += math.Float64frombits(x.Float)
	g.changed = g.changed || x.HasSum
	term := decimal{units: new(big.Int), exp: x.Exp}
	if err := term.units.GobDecode(x.Units); err != nil {
		return err
	}
	if err := g.exact.add(term); err != nil {
		return execution.Errorf("LimitExceeded", "sum: %v", err)
	}
	return nil
}
