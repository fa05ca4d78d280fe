// This file finds the entities that a selection must examine, by a scan or by an index.

package storage

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"math"
	"slices"

	"github.com/cockroachdb/pebble/v2"

	"github.com/stateful-entities/sfc/internal/query"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
)

// A search runs one selection. The picker applies the whole filter to each entity that it gets, so
// the choice of an index only affects the cost.
type search struct {
	ctx     context.Context
	view    *view
	ty      *runner.EntityType
	picker  *query.Picker
	project func(root []byte, pages runner.Pages) any // nil if the picker needs no field
	pages   viewPages

	prefix  []byte           // of the keys of states
	states  *pebble.Iterator // over the states of the selection
	entries *pebble.Iterator // over all indexes; nil if the search uses none
	// If a scan stands in for a lookup, it skips the entities that are not within the lookup. So both
	// plans have the same result, even if the filter would fail for such an entity, as it does at NaN.
	within *lookup
}

func (s *view) search(ctx context.Context, sel execution.Selection, work *query.Work, done searched) (err error) {
	ty := s.e.entityType(sel.Type)
	if ty == nil {
		return execution.Errorf("NotFound", "no entity type %q", sel.Type)
	}
	from, end, fail := bounds(ty, sel)
	if fail != nil {
		return fail
	}
	picker, fail := query.NewPicker(s.e.codec, ty, sel, work)
	if fail != nil {
		return fail
	}
	q := &search{ctx: ctx, view: s, ty: ty, picker: picker, prefix: typePrefix(ty.Name), pages: viewPages{s, ty, ""}}
	picker.Load = q.load
	if fields := picker.Fields(); len(fields) > 0 {
		q.project = s.e.program.Projection(ty, fields)
	}
	q.states, err = s.NewIter(&pebble.IterOptions{LowerBound: from, UpperBound: end})
	if err != nil {
		return err
	}
	defer func() { err = cmp.Or(q.states.Close(), err) }()
	return done(picker, q.run(from[len(q.prefix):]))
}

// run passes entities to the picker. from is the least key, without the prefix of the type.
func (q *search) run(from []byte) error {
	if q.picker.Key == "" && q.project != nil && len(q.ty.Indexes) > 0 {
		done, err := q.useIndexes(from)
		if done || err != nil {
			return err
		}
	}
	_, err := q.scanStates(from, math.MaxInt)
	return err
}

// scanStates passes at most limit entities to the picker, beginning at the key from. It returns the
// key of the next entity, or nil if the search has ended.
func (q *search) scanStates(from []byte, limit int) (next []byte, err error) {
	q.seek(slices.Concat(q.prefix, from))
	for ok := q.states.Valid(); ok && !q.picker.Full(); ok = q.states.Next() {
		if limit == 0 {
			return bytes.Clone(q.states.Key()[len(q.prefix):]), nil
		}
		limit--
		if err := q.take(); err != nil {
			return nil, err
		}
	}
	return nil, q.states.Error()
}

// take passes the entity at the iterator to the picker.
func (q *search) take() error {
	key, err := keyText(q.ty, q.states.Key()[len(q.prefix):])
	if err != nil {
		return err
	}
	if q.project == nil {
		return q.picker.Take(q.ctx, key, nil)
	}
	root, err := q.states.ValueAndErr()
	if err != nil {
		return err
	}
	q.pages.key = key
	state := q.project(root, &q.pages)
	if state == nil {
		state, err = q.load(key)
	}
	if err != nil {
		return q.picker.TakeUnreadable(q.ctx, key, err.Error())
	}
	if q.within != nil && !q.within.has(state) {
		return q.picker.Skip(q.ctx, key)
	}
	return q.picker.Take(q.ctx, key, state)
}

// seek moves the iterator to the state with a database key, and reports whether there is one. A
// seek would clear an earlier error, so the iterator stays where an error has occurred.
func (q *search) seek(k []byte) bool {
	isThere := func() bool { return q.states.Valid() && bytes.Equal(q.states.Key(), k) }
	if !isThere() && q.states.Error() == nil {
		q.states.SeekGE(k)
	}
	return isThere()
}

// load decodes the whole state of an entity that the picker has taken.
func (q *search) load(key string) (any, error) {
	k, err := entityKey(q.ty, key)
	if err != nil {
		return nil, err
	}
	if found := q.seek(k); !found {
		return nil, errors.Join(errors.New("the state is missing"), q.states.Error())
	}
	state, _, err := decodeState(q.view.e.program, q.ty, key, q.states.Value(), viewPages{q.view, q.ty, key}, true)
	return state, err
}

// takeIndexed passes an entity that an index has to the picker. key lacks the prefix of the type.
func (q *search) takeIndexed(key []byte) error {
	if found := q.seek(slices.Concat(q.prefix, key)); !found {
		return errors.Join(fmt.Errorf("an index of %s has an entity that does not exist", q.ty.Name), q.states.Error())
	}
	return q.take()
}

// useIndexes runs the search if an index helps, and reports whether it has.
func (q *search) useIndexes(from []byte) (done bool, err error) {
	q.entries, err = q.view.NewIter(&pebble.IterOptions{LowerBound: []byte{prefixIndex}, UpperBound: []byte{prefixIndex + 1}})
	if err != nil {
		return false, err
	}
	defer func() { err = cmp.Or(q.entries.Close(), err) }()
	unreadable, complete := q.unreadable(from)
	if !complete {
		return false, nil
	}
	best, ordered := q.choose(from)
	if ordered != nil && len(unreadable) == 0 {
		done, err := q.walk(ordered, best)
		if done || err != nil {
			return done, err
		}
		q.picker.Restart()
	}
	if best == nil {
		return false, nil
	}
	if best.isOneValue() {
		return true, q.takeAll(mergeKeys(q.keys(best, from), unreadable))
	}
	return true, q.scanOrSort(best, from, unreadable)
}

// takeAll passes the entities with some keys to the picker, until it is full.
func (q *search) takeAll(keys iter.Seq[[]byte]) error {
	for key := range keys {
		if q.picker.Full() {
			break
		}
		if err := q.takeIndexed(key); err != nil {
			return err
		}
	}
	return nil
}

// entriesPerState is about the number of entries that can be read and sorted in the time of one state.
const entriesPerState = 8

// scanOrSort passes the entities of a lookup to the picker, in the order of their keys.
//
// The entries are in the order of their values, so each page would have to read and sort all of them,
// and a loop over all pages would take quadratic time. But if there are many entries, a scan soon
// fills the page. So scanOrSort scans with a growing budget, for as long as the entries would cost
// more. Thus a page costs at most a small multiple of the better plan.
func (q *search) scanOrSort(l *lookup, from []byte, unreadable [][]byte) (err error) {
	q.within = l
	budget := query.MaxLooked / entriesPerState
	if q.picker.IsPageOfKeys() {
		budget = min(budget, q.picker.Limit+1)
	}
	for {
		most := min(entriesPerState*budget, query.MaxLooked)
		if q.count(l, from, most) < most {
			break
		}
		if most == query.MaxLooked { // too many to sort in memory
			budget = math.MaxInt
		}
		from, err = q.scanStates(from, budget)
		if from == nil || err != nil {
			return err
		}
		budget *= 4
	}
	var keys [][]byte
	for key := range q.keys(l, from) {
		keys = append(keys, bytes.Clone(key))
	}
	slices.SortFunc(keys, bytes.Compare)
	passed, _ := slices.BinarySearchFunc(unreadable, from, bytes.Compare)
	return q.takeAll(mergeKeys(slices.Values(keys), unreadable[passed:]))
}

// unreadable returns the keys of the entities that are in no index, because their states could not
// be decoded. They may match any filter. complete is false if there are too many.
func (q *search) unreadable(from []byte) (keys [][]byte, complete bool) {
	prefix := unreadablePrefix(q.ty)
	for k := range q.scan(span{slices.Concat(prefix, from), after(prefix)}) {
		if len(keys) == query.MaxLooked {
			return nil, false
		}
		exists := q.seek(slices.Concat(q.prefix, k[len(prefix):])) // a later program may have deleted it
		if exists {
			keys = append(keys, bytes.Clone(k[len(prefix):]))
		}
	}
	return keys, true
}

// sampled is the number of entries up to which choose counts the matches of an index.
const sampled = 256

// choose returns the lookup that narrows the search most, and the lookup that has the order of the
// selection. Either may be nil.
func (q *search) choose(from []byte) (best, ordered *lookup) {
	weigh := func(l *lookup) int {
		if l.isOneValue() { // its keys need no sorting
			return 2 * q.count(l, from, sampled)
		}
		return 2*q.count(l, from, sampled) + 1
	}
	for _, ix := range indexesOf(q.ty) {
		bounds := q.picker.Bounds(ix)
		hasOrder := q.picker.IsOrderedBy(ix)
		if len(bounds) == 0 && !hasOrder {
			continue
		}
		l := q.lookup(ix, bounds)
		if hasOrder {
			ordered = l
		}
		if l.narrows && (best == nil || weigh(l) < weigh(best)) {
			best = l
		}
	}
	return best, ordered
}

// walk passes entities to the picker in the order of the selection, until the page is full.
//
// If few entities match the filter, it is cheaper to find them all through the lookup rival, and to
// sort them. So whenever walk has examined four times as many entities as at its last check, it gives
// up if rival has no more entities than that. Thus the search costs at most a small multiple of the
// better plan, without statistics.
func (q *search) walk(l, rival *lookup) (done bool, err error) {
	q.picker.InOrder = true
	value, key := q.picker.Cursor(l.index)
	var last []byte
	if value != nil {
		k, err := entityKey(q.ty, key)
		if err != nil {
			return false, err
		}
		last = slices.Concat(l.prefix, value, k[len(q.prefix):])
	}
	for budget := 2 * (q.picker.Limit + 1); ; budget *= 4 {
		left := budget
		hasRival := rival != nil && rival != l
		for k := range q.inOrder(l, last) {
			if hasRival && q.picker.IsExhausted() {
				return false, nil
			}
			err := q.takeIndexed(k[len(l.value(k)):])
			if err != nil || q.picker.HasNextPage() {
				return true, err
			}
			left--
			if left == 0 {
				last = bytes.Clone(k)
				break
			}
		}
		if left > 0 {
			return true, nil
		}
		if hasRival && q.count(rival, nil, budget) < budget {
			return false, nil
		}
	}
}
