// This file reads the entries of an index. An entry is a database key with three parts: the prefix
// of the index, the encoded value of the indexed field, and the key of an entity.

package storage

import (
	"bytes"
	"iter"
	"slices"
	"sort"

	"github.com/stateful-entities/sfc/internal/query"
)

// A span is the range [low, end) of database keys.
type span struct{ low, end []byte }

func (s span) intersect(t span) span {
	if bytes.Compare(t.low, s.low) > 0 {
		s.low = t.low
	}
	if bytes.Compare(t.end, s.end) < 0 {
		s.end = t.end
	}
	return s
}

// A lookup describes the ranges of an index that contain the entities which may match a filter.
type lookup struct {
	index   *query.Index
	prefix  []byte
	spans   []span // in ascending order
	exact   bool   // each span covers exactly one value of the field
	narrows bool   // the spans cover less than the whole index
}

// isOneValue reports whether all entries of the lookup have the same value of the field. If so, the
// entries are sorted by the keys of their entities.
func (l *lookup) isOneValue() bool { return l.exact && len(l.spans) <= 1 }

// value returns entry without its last part, the key of the entity.
func (l *lookup) value(entry []byte) []byte {
	return entry[:len(l.prefix)+l.index.Length(entry[len(l.prefix):])]
}

// has reports whether the index entry for state is in one of the lookup's spans.
func (l *lookup) has(state any) bool {
	k := l.index.Append(slices.Clip(l.prefix), state)
	at := sort.Search(len(l.spans), func(i int) bool { return bytes.Compare(k, l.spans[i].end) < 0 })
	return at < len(l.spans) && bytes.Compare(l.spans[at].low, k) <= 0
}

func (q *search) lookup(ix *query.Index, bounds []query.Bound) *lookup {
	l := &lookup{index: ix, prefix: indexPrefix(q.ty, ix.Field)}
	all := span{l.prefix, after(l.prefix)}
	var equal *query.Bound
	for _, b := range bounds {
		if b.Op == "==" {
			equal = &b
			continue
		}
		l.narrows = true
		switch at := slices.Concat(l.prefix, b.Keys[0]); b.Op {
		case ">=":
			all = all.intersect(span{at, all.end})
		case ">":
			all = all.intersect(span{after(at), all.end})
		case "<":
			all = all.intersect(span{all.low, at})
		case "<=":
			all = all.intersect(span{all.low, after(at)})
		}
	}
	l.spans = []span{all}
	if equal == nil {
		return l
	}
	keys, complete := equal.Keys, true
	if equal.Accepts != nil {
		keys, complete = q.accepted(l, equal.Accepts)
	}
	if !complete {
		return l
	}
	l.spans, l.exact, l.narrows = nil, true, true
	slices.SortFunc(keys, bytes.Compare)
	for _, key := range slices.CompactFunc(keys, bytes.Equal) {
		at := slices.Concat(l.prefix, key)
		l.spans = append(l.spans, span{at, after(at)})
	}
	return l
}

// maxDistinct is the maximum number of values that a skip scan visits.
const maxDistinct = 10_000

// accepted performs a skip scan: it visits each distinct value in the lookup's span once, and
// returns the values for which accepts returns true. complete is false if there are too many values
// to visit.
func (q *search) accepted(l *lookup, accepts func([]byte) bool) (keys [][]byte, complete bool) {
	rest := l.spans[0]
	for range maxDistinct {
		if found := q.enter(rest, q.entries.First); !found {
			return keys, true
		}
		value := bytes.Clone(l.value(q.entries.Key()))
		if accepts(value[len(l.prefix):]) {
			keys = append(keys, value[len(l.prefix):])
		}
		rest.low = after(value)
	}
	return nil, false
}

// enter restricts q.entries to the span s, and positions the iterator by calling move. It returns
// false if the span is empty or the iterator has an error. The iterator then keeps that error until
// it is closed.
func (q *search) enter(s span, move func() bool) bool {
	if bytes.Compare(s.low, s.end) >= 0 || q.entries.Error() != nil {
		return false
	}
	q.entries.SetBounds(s.low, s.end)
	return move()
}

// scan yields the entries of some spans. Each entry is valid until the next one is yielded.
func (q *search) scan(spans ...span) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		for _, s := range spans {
			for ok := q.enter(s, q.entries.First); ok; ok = q.entries.Next() {
				if !yield(q.entries.Key()) {
					return
				}
			}
		}
	}
}

// spansFrom returns the spans of the lookup. If the lookup is exact, it narrows each span to leave
// out the entities whose keys are less than from.
func (l *lookup) spansFrom(from []byte) []span {
	spans := slices.Clone(l.spans)
	for i := 0; l.exact && i < len(spans); i++ {
		spans[i].low = slices.Concat(spans[i].low, from)
	}
	return spans
}

// count returns the number of entries that [search.keys] would read, but at most limit.
func (q *search) count(l *lookup, from []byte, limit int) (n int) {
	for range q.scan(l.spansFrom(from)...) {
		n++
		if n == limit {
			break
		}
	}
	return n
}

// keys yields the keys of the entities in the lookup l, skipping the keys that are less than from.
func (q *search) keys(l *lookup, from []byte) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		for entry := range q.scan(l.spansFrom(from)...) {
			key := entry[len(l.value(entry)):]
			if bytes.Compare(key, from) >= 0 && !yield(key) {
				return
			}
		}
	}
}

// mergeKeys yields the union of two sorted sequences of keys.
func mergeKeys(keys iter.Seq[[]byte], more [][]byte) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		for key := range keys {
			for ; len(more) > 0 && bytes.Compare(more[0], key) <= 0; more = more[1:] {
				if !bytes.Equal(more[0], key) && !yield(more[0]) {
					return
				}
			}
			if !yield(key) {
				return
			}
		}
		slices.Values(more)(yield)
	}
}

// inOrder yields the entries of a lookup in the order of the selection. It starts after the entry
// last, or at the beginning if last is nil. Entities with equal values are in ascending order of
// their keys, even if the values are in descending order.
func (q *search) inOrder(l *lookup, last []byte) iter.Seq[[]byte] {
	rest := span{l.prefix, after(l.prefix)} // the entries whose values come after the value of last
	var ties span                           // the entries after last that have the same value
	if last != nil {
		ties = span{slices.Concat(last, []byte{0}), after(l.value(last))}
		if q.picker.Descending {
			rest.end = l.value(last)
		} else {
			rest.low = ties.end
		}
	}
	var later []span
	for _, s := range l.spans {
		later = append(later, s.intersect(rest))
	}
	if !q.picker.Descending {
		return q.scan(append([]span{ties}, later...)...)
	}
	return func(yield func([]byte) bool) {
		for next := ties; ; {
			for entry := range q.scan(next) {
				if !yield(entry) {
					return
				}
			}
			next, later = q.greatestValue(l, later)
			if next.low == nil {
				return
			}
		}
	}
}

// greatestValue splits spans into the entries with the greatest value, if any, and the other
// entries.
func (q *search) greatestValue(l *lookup, spans []span) (greatest span, rest []span) {
	for i, s := range slices.Backward(spans) {
		if found := q.enter(s, q.entries.Last); found {
			value := bytes.Clone(l.value(q.entries.Key()))
			spans[i].end = value
			return span{value, after(value)}, spans[:i+1]
		}
	}
	return span{}, nil
}
