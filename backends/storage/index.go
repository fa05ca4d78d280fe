// This file keeps indexes: for a field of an entity type, they list the entities in the order of its values.

package storage

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/cockroachdb/pebble/v2"

	"github.com/stateful-entities/sfc/backends/gateway/where"
	"github.com/stateful-entities/sfc/backends/storage/internal/database"
	"github.com/stateful-entities/sfc/runner"
)

// indexPrefix returns the common prefix of the keys of an index.
func indexPrefix(ty *runner.EntityType, field string) []byte {
	return append(append(append(append([]byte{prefixIndex}, ty.Name...), 0), field...), 0)
}

// unreadablePrefix returns the common prefix of the keys that list the entities which are in no index, because their states could not be decoded.
func unreadablePrefix(ty *runner.EntityType) []byte { return indexPrefix(ty, "") }

// unreadableKey returns the key for an entity in that list. at is the database key of its state.
func unreadableKey(ty *runner.EntityType, at []byte) []byte {
	return append(unreadablePrefix(ty), at[len(typePrefix(ty.Name)):]...)
}

// appendValue appends the value of an indexed field to a key, in such a way that the database orders the keys by value, and no value is the beginning
// of another one. A string ends with 00 01, and its zero bytes become 00 ff. Filters see strings as JSON has them, with U+FFFD in place of each byte that is not
// UTF-8, and so does the index. An integer begins with 0 if it is negative, and else with 1. Floats and times, too, have the values that JSON shows.
func appendValue(k []byte, value any) []byte {
	switch v := value.(type) {
	case string:
		if !utf8.ValidString(v) {
			v = string([]rune(v))
		}
		return append(append(k, strings.ReplaceAll(v, "\x00", "\x00\xff")...), 0, 1)
	case bool:
		if v {
			return append(k, 1)
		}
		return append(k, 0)
	case int64:
		if v < 0 {
			return binary.BigEndian.AppendUint64(append(k, 0), uint64(v))
		}
		return binary.BigEndian.AppendUint64(append(k, 1), uint64(v))
	case uint64:
		return binary.BigEndian.AppendUint64(append(k, 1), v)
	case float32:
		shown, _ := strconv.ParseFloat(strconv.FormatFloat(float64(v), 'g', -1, 32), 64) // it parses what it has formatted
		return appendValue(k, shown)
	case float64: // nine bytes, like an integer
		switch {
		case math.IsNaN(v):
			return binary.BigEndian.AppendUint64(append(k, floatNaN), 0)
		case v < 0:
			return binary.BigEndian.AppendUint64(append(k, floatNegative), ^math.Float64bits(v))
		}
		return binary.BigEndian.AppendUint64(append(k, floatOther), math.Float64bits(math.Abs(v))) // -0 equals 0
	case time.Time:
		_, offset := v.Zone() // JSON leaves out its seconds
		return binary.BigEndian.AppendUint32(appendValue(k, v.Unix()+int64(offset%60)), uint32(v.Nanosecond()))
	}
	panic(fmt.Sprintf("a value of type %T cannot be indexed", value)) // a fault of the generated code
}

// The first bytes of floats in an index.
const (
	floatNaN = iota
	floatNegative
	floatOther
)

// indexKeys returns the database keys for an entity in the indexes of its type. They end like the key of its state.
func indexKeys(ty *runner.EntityType, key string, state any) (keys []string) {
	if len(ty.Indexes) == 0 {
		return nil
	}
	at, err := entityKey(ty, key)
	if err != nil {
		return nil // no entity of the type can have this key
	}
	for _, ix := range ty.Indexes {
		keys = append(keys, string(append(appendValue(indexPrefix(ty, ix.Field), ix.Value(state)), at[len(typePrefix(ty.Name)):]...)))
	}
	return keys
}

// An indexChange lists the keys that a group adds to indexes and removes from them.
type indexChange struct{ added, removed []string }

// index adds the change of an entity to c. The entity is in the group that ends.
func (c *indexChange) index(x *entity) {
	for _, k := range x.stored {
		if !slices.Contains(x.indexed, k) {
			c.removed = append(c.removed, k)
		}
	}
	for _, k := range x.indexed {
		if !slices.Contains(x.stored, k) {
			c.added = append(c.added, k)
		}
	}
	x.stored = x.indexed
}

func (c *indexChange) fill(b *pebble.Batch) error {
	for _, k := range c.removed {
		if err := b.Delete([]byte(k), nil); err != nil {
			return err
		}
	}
	for _, k := range c.added {
		if err := b.Set([]byte(k), nil, nil); err != nil {
			return err
		}
	}
	return nil
}

// buildBatch is the length of the batches in which buildIndexes writes, in bytes.
const buildBatch = 1 << 20

// Values in the list of indexes. That of a complete index is completeIndex, followed by what determines its values. Earlier releases wrote no such
// prefix, and could list an index that a crash had left incomplete, so theirs are built again.
const (
	completeIndex = "v2 "
	partialIndex  = "partial"
)

// buildIndexes makes the indexes in the database those that the program declares. An index is listed as partial from the batch that empties it until it
// is complete, so after a crash every version of the program builds it again or deletes it.
func buildIndexes(db *database.DB, commit commitFunc, p *runner.Program, log *slog.Logger) error {
	stored, err := get(db, keyIndexes)
	if err != nil {
		return err
	}
	have, want := map[string]string{}, map[string]string{} // by the prefix of the index
	if stored != nil {
		if err := json.Unmarshal(stored, &have); err != nil {
			return fmt.Errorf("the list of indexes: %w", err)
		}
	}
	meanwhile := map[string]string{}
	for _, ty := range p.Types {
		unreadable := string(unreadablePrefix(ty))
		for _, ix := range ty.Indexes {
			prefix := string(indexPrefix(ty, ix.Field))
			want[prefix] = fmt.Sprintf("%s%T %s %s", completeIndex, ix.Value(ty.New()), ix.Stored, ty.Migrated) // other migrations give other values
			want[unreadable] = "unreadable"
			meanwhile[prefix], meanwhile[unreadable] = partialIndex, cmp.Or(meanwhile[unreadable], partialIndex)
			if have[prefix] == want[prefix] { // it stays, and so does the list of the entities that it lacks
				meanwhile[prefix], meanwhile[unreadable] = want[prefix], want[unreadable]
			}
		}
	}
	if maps.Equal(have, want) {
		return nil
	}
	if err := listIndexes(db, commit, have, meanwhile); err != nil {
		return err
	}
	for _, ty := range p.Types {
		for i, ix := range ty.Indexes {
			if meanwhile[string(indexPrefix(ty, ix.Field))] != partialIndex {
				continue
			}
			log.Info("building an index", "type", ty.Name, "field", ix.Field)
			if err := buildIndex(db, commit, p, ty, i); err != nil {
				return err
			}
		}
	}
	return listIndexes(db, commit, meanwhile, want)
}

// listIndexes replaces the list of indexes. In the same batch, it empties those that are now partial or gone.
func listIndexes(db *database.DB, commit commitFunc, before, now map[string]string) error {
	text, err := json.Marshal(now)
	if err != nil {
		return err
	}
	b := db.NewBatch()
	defer b.Close()
	all := maps.Clone(now)
	maps.Copy(all, before)
	for prefix := range all {
		if now[prefix] == "" || now[prefix] == partialIndex {
			err = errors.Join(err, b.DeleteRange([]byte(prefix), after([]byte(prefix)), nil))
		}
	}
	if err := errors.Join(err, b.Set(keyIndexes, text, nil)); err != nil {
		return err
	}
	return commit(b, pebble.Sync)
}

// buildIndex builds the i-th index of an entity type, and adds to the list of its unreadable entities.
func buildIndex(db *database.DB, commit commitFunc, p *runner.Program, ty *runner.EntityType, i int) error {
	it, err := db.NewIter(&pebble.IterOptions{LowerBound: typePrefix(ty.Name), UpperBound: typeEnd(ty.Name)})
	if err != nil {
		return err
	}
	defer it.Close()
	b := db.NewBatch()
	defer func() { b.Close() }()
	for ok := it.First(); ok; ok = it.Next() {
		key, err := keyText(ty, it.Key()[len(typePrefix(ty.Name)):])
		if err != nil {
			return err
		}
		k := unreadableKey(ty, it.Key())
		if state, _, err := decodeState(p, ty, key, it.Value(), viewPages{db, ty, key}, false); err == nil {
			k = []byte(indexKeys(ty, key, state)[i])
		}
		if err := b.Set(k, nil, nil); err != nil {
			return err
		}
		if b.Len() > buildBatch {
			if err := commit(b, pebble.NoSync); err != nil {
				return err
			}
			b.Reset()
		}
	}
	if err := it.Error(); err != nil {
		return err
	}
	return commit(b, pebble.Sync)
}

// after returns the smallest key that is greater than all keys that begin with prefix. prefix must have a byte other than 0xff.
func after(prefix []byte) []byte {
	n := len(prefix)
	for prefix[n-1] == 0xff {
		n--
	}
	k := bytes.Clone(prefix[:n])
	k[n-1]++
	return k
}

// candidates is like [view.indexed], and also takes the unreadable entities, which may satisfy any condition. listed is true for those.
func (s *view) candidates(ty *runner.EntityType, conditions []where.Condition, from []byte, take func(key []byte, listed bool) (bool, error)) (done bool, err error) {
	prefix := unreadablePrefix(ty)
	next, none, more := slices.Concat(prefix, from), true, true
	if err := s.scan(next, after(prefix), func(_, _ []byte) (bool, error) { none = false; return false, nil }); err != nil {
		return false, err
	}
	takeUpTo := func(end []byte) error {
		if none || !more {
			return nil
		}
		return s.scan(next, end, func(k, _ []byte) (_ bool, err error) {
			more, err = take(k[len(prefix):], true)
			return more, err
		})
	}
	done, err = s.indexed(ty, conditions, from, func(key []byte) (_ bool, err error) {
		end := slices.Concat(prefix, key, []byte{0})
		if err := takeUpTo(end[:len(end)-1]); err != nil || !more {
			return false, err
		}
		next = end
		more, err = take(key, false)
		return more, err
	})
	if done && err == nil {
		err = takeUpTo(after(prefix))
	}
	return done, err
}

// indexed looks for entities that satisfy the conditions of a filter in an index. It calls take with the key of each, without the prefix of the type, in the order of
// keys and after the key from, until take returns false. It returns false if there is no index for any of the conditions, or if it has too many entities.
func (s *view) indexed(ty *runner.EntityType, conditions []where.Condition, from []byte, take func(key []byte) (bool, error)) (done bool, err error) {
	for _, ix := range ty.Indexes {
		prefix := indexPrefix(ty, ix.Field)
		low, end, exact := prefix, after(prefix), false
		bounded := false
		for _, c := range conditions {
			if c.Field != ix.Field {
				continue
			}
			at := appendValue(prefix[:len(prefix):len(prefix)], c.Value)
			if _, isFloat := c.Value.(float64); isFloat { // NaN is in no range
				low = greater(low, append(prefix[:len(prefix):len(prefix)], floatNegative))
			}
			switch c.Op {
			case "==":
				low, end, exact = at, after(at), true
			case ">=":
				low = greater(low, at)
			case ">":
				low = greater(low, after(at))
			case "<":
				end = lesser(end, at)
			case "<=":
				end = lesser(end, after(at))
			}
			if bounded = true; exact {
				break
			}
		}
		if !bounded {
			continue
		}
		value := len(low) // where the key of the entity begins, if all have the same value
		if exact {
			low = append(low[:len(low):len(low)], from...)
		}
		if bytes.Compare(low, end) >= 0 {
			return true, nil
		}
		if exact {
			return true, s.scan(low, end, func(k, _ []byte) (bool, error) { return take(k[value:]) })
		}
		keys, err := s.sorted(low, end, len(prefix), ix.Value(ty.New()), from)
		if err != nil || keys == nil {
			return false, err
		}
		for _, k := range keys {
			if more, err := take(k); !more || err != nil {
				return true, err
			}
		}
		return true, nil
	}
	return false, nil
}

// sorted returns the keys of the entities in a range of an index, from the key from on and in order. It returns nil if there are more than a query may examine. The value in
// each key begins at the offset prefix and is of the same type as like.
func (s *view) sorted(low, end []byte, prefix int, like any, from []byte) ([][]byte, error) {
	keys := [][]byte{}
	err := s.scan(low, end, func(k, _ []byte) (bool, error) {
		if len(keys) == where.MaxLooked {
			keys = nil
			return false, nil
		}
		if k = k[prefix+valueLength(k[prefix:], like):]; bytes.Compare(k, from) >= 0 {
			keys = append(keys, bytes.Clone(k))
		}
		return true, nil
	})
	slices.SortFunc(keys, bytes.Compare)
	return keys, err
}

// valueLength returns the length of the value at the beginning of k, which appendValue has written for a value of the same type as like.
func valueLength(k []byte, like any) int {
	switch like.(type) {
	case string:
		return bytes.Index(k, []byte{0, 1}) + 2
	case bool:
		return 1
	case time.Time:
		return 13
	}
	return 9
}

func greater(a, b []byte) []byte {
	if bytes.Compare(a, b) > 0 {
		return a
	}
	return b
}

func lesser(a, b []byte) []byte {
	if bytes.Compare(a, b) < 0 {
		return a
	}
	return b
}
