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
	project func(root []byte, pages runner.Pages) any // nil if the picker needs no field of the state
	pages   viewPages

	prefix  []byte           // the prefix of the database keys of the type's states
	states  *pebble.Iterator // over the states of the selection
	entries *pebble.Iterator // over all indexes; nil if the search uses none
	// within is set if a scan of the states replaces a lookup. The scan then skips the entities that
	// are outside the lookup. That way both plans have the same result, even if the filter would fail
	// for such an entity, as it does for a NaN.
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

// run passes entities to the picker. from is the smallest key to consider, without the prefix of
// the type.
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

// seek moves q.states to the state with the database key k, and reports whether that state exists.
// If the iterator has an error, seek does not move it, because moving would clear the error.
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

// takeIndexed passes to the picker an entity that was found in an index. key is the entity's
// database key without the prefix of the type.
func (q *search) takeIndexed(key []byte) error {
	if found := q.seek(slices.Concat(q.prefix, key)); !found {
		return errors.Join(fmt.Errorf("an index of %s has an entity that does not exist", q.ty.Name), q.states.Error())
	}
	return q.take()
}

// useIndexes runs the search with an index, if one helps. done reports whether it has run the
// search.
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

// takeAll passes the entities with the given keys to the picker, until the picker is full.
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

// entriesPerState is roughly the number of index entries that can be read and sorted in the time
// that it takes to read one state.
const entriesPerState = 8

// scanOrSort passes the entities of a lookup to the picker, in the order of their keys.
//
// The index entries are sorted by value, not by key. To use the index, each page would have to read
// and sort all entries, and a loop over all pages would take quadratic time. But if there are many
// entries, many entities match, and a scan of the states soon fills the page. So scanOrSort scans
// the states with a growing budget, for as long as reading the entries would cost more than that
// budget. Thus a page costs at most a small multiple of the better plan.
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
// be decoded. These entities may match any filter. complete is false if there are too many of them.
func (q *search) unreadable(from []byte) (keys [][]byte, complete bool) {
	prefix := unreadablePrefix(q.ty)
	for k := range q.scan(span{slices.Concat(prefix, from), after(prefix)}) {
		if len(keys) == query.MaxLooked {
			return nil, false
		}
		// A later version of the program may have deleted the entity.
		exists := q.seek(slices.Concat(q.prefix, k[len(prefix):]))
		if exists {
			keys = append(keys, bytes.Clone(k[len(prefix):]))
		}
	}
	return keys, true
}

// sampled is the maximum number of entries that choose counts to estimate how many entities an
// index lookup matches.
const sampled = 256

// choose returns the lookup that narrows the search most, and the lookup whose index is sorted in
// the order that the selection asks for. Either may be nil.
func (q *search) choose(from []byte) (best, ordered *lookup) {
	weigh := func(l *lookup) int {
		if l.isOneValue() { // wins a tie, because its keys need no sorting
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
// walk reads the index of l, which has that order. If few entities match the filter, it is cheaper
// to find them all through the other lookup, rival, and to sort them. So walk proceeds in rounds,
// each with a budget of four times as many entities as the round before. After each round, it gives
// up if rival has no more entities than that budget. Thus the search costs at most a small multiple
// of the better plan, and needs no statistics.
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
