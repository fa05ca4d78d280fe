// This file keeps indexes: for a field of an entity type, they list the entities in the order of its values.

package storage

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"

	"github.com/cockroachdb/pebble/v2"

	"github.com/stateful-entities/sfc/backends/storage/internal/database"
	"github.com/stateful-entities/sfc/internal/query"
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

// indexes caches the result of query.Indexes for each entity type.
var indexes sync.Map

func indexesOf(ty *runner.EntityType) []*query.Index {
	list, ok := indexes.Load(ty)
	if !ok {
		list, _ = indexes.LoadOrStore(ty, query.Indexes(ty))
	}
	return list.([]*query.Index)
}

// indexKeys returns the database keys for an entity in the indexes of its type. They end like the key of its state.
func indexKeys(ty *runner.EntityType, key string, state any) (keys []string) {
	if len(ty.Indexes) == 0 {
		return nil
	}
	at, err := entityKey(ty, key)
	if err != nil {
		return nil // no entity of the type can have this key
	}
	for _, ix := range indexesOf(ty) {
		keys = append(keys, string(append(ix.Append(indexPrefix(ty, ix.Field), state), at[len(typePrefix(ty.Name)):]...)))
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
		for _, ix := range indexesOf(ty) {
			prefix := string(indexPrefix(ty, ix.Field))
			// The description includes ty.Migrated, because different migrations may give the field
			// different values, so that the index must be rebuilt.
			want[prefix] = fmt.Sprintf("%s%s %s %s", completeIndex, ix.Encoding, ix.Stored, ty.Migrated)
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
		for i, ix := range indexesOf(ty) {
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
