// This file stores the pages of large lists and maps; see runner/pages.go. In the cache and in groups, a page is an entity of its own. Its key is the
// key of the entity that it belongs to, followed by the byte 0xff, which no key of an entity contains, since these are UTF-8.

package storage

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"strings"

	"github.com/cockroachdb/pebble/v2"

	"github.com/stateful-entities/sfc/runner"
)

// pageMark separates the key of an entity from the rest of a page's key.
const pageMark = 0xff

func isPage(key string) bool { return strings.IndexByte(key, pageMark) >= 0 }

// pageKey returns the key of a page of the entity with the given key.
func pageKey(entity string, id runner.PageID) string {
	k := append(append(append(make([]byte, 0, len(entity)+len(id.Field)+10), entity...), pageMark), id.Field...)
	return string(binary.BigEndian.AppendUint64(append(k, 0), uint64(id.Number)))
}

// storedPages reads the pages of an entity for the executor.
type storedPages struct {
	w   *store
	ty  *runner.EntityType
	key string // of the entity
}

// Unused notes the capacity that the decoded state has beyond its elements; see runner.Weigher.
func (s storedPages) Unused(bytes int) {
	if x := s.w.cache.of[s.ty.ID][s.key]; x != nil {
		x.unused = bytes
	}
}

// Page returns a page.
func (s storedPages) Page(id runner.PageID) ([]byte, error) {
	x, err := s.w.fetch(s.ty, pageKey(s.key, id))
	if err != nil {
		return nil, err
	}
	if x == nil || x.deleted {
		return nil, missingPage(id)
	}
	if of := s.w.cache.of[s.ty.ID][s.key]; of != nil {
		of.paged += len(x.bytes)
	}
	return x.bytes, nil
}

func missingPage(id runner.PageID) error {
	return fmt.Errorf("page %d of %s is missing in the database", id.Number, id.Field)
}

// viewPages reads the pages of an entity from a snapshot, or from the database itself.
type viewPages struct {
	from pebble.Reader
	ty   *runner.EntityType
	key  string // of the entity
}

// Page returns a page.
func (v viewPages) Page(id runner.PageID) ([]byte, error) {
	k, err := entityKey(v.ty, pageKey(v.key, id))
	if err != nil {
		return nil, err
	}
	b, err := get(v.from, k)
	if b == nil && err == nil {
		err = missingPage(id)
	}
	return b, err
}

// putPages adds the pages of an entity to the group: those that a transaction has changed, and the deletion of those that it no longer needs. x is
// the entity as it was before. after describes its pages now.
func (w *store) putPages(x *entity, after []runner.PageSet, pages []runner.Page) {
	for _, p := range pages {
		w.putPage(x, p.PageID, p.Bytes)
	}
	for _, before := range x.pages {
		now := runner.PageSet{First: before.End, End: before.End}
		for _, s := range after {
			if s.Field == before.Field {
				now = s
			}
		}
		for n := before.First; n < before.End; n++ {
			if n < now.First || n >= now.End {
				w.putPage(x, runner.PageID{Field: before.Field, Number: n}, nil)
			}
		}
	}
	x.pages = after
}

// putPage adds a page of the entity x to the group, unless it has not changed. If b is nil, the page is deleted.
func (w *store) putPage(x *entity, id runner.PageID, b []byte) {
	key := pageKey(x.key, id)
	p := w.cache.get(x.ty, key)
	if p == nil {
		p = &entity{ty: x.ty, key: key}
		w.cache.add(p)
	} else if b != nil && bytes.Equal(p.bytes, b) {
		return
	}
	p.bytes, p.length, p.deleted = b, len(b), b == nil
	w.add(p)
}

// pageRange returns the range [from, end) of the database keys of an entity's pages.
func pageRange(ty *runner.EntityType, key string) (from, end []byte) {
	from = append(append(append(append([]byte{prefixPage}, ty.Name...), 0), key...), pageMark)
	return from, append(from[:len(from):len(from)], pageMark) // no field begins with this byte
}

// readPages returns all pages of an entity.
func readPages(db pebble.Reader, ty *runner.EntityType, key string) (map[runner.PageID][]byte, error) {
	from, end := pageRange(ty, key)
	it, err := db.NewIter(&pebble.IterOptions{LowerBound: from, UpperBound: end})
	if err != nil {
		return nil, err
	}
	all := map[runner.PageID][]byte{}
	for ok := it.First(); ok; ok = it.Next() {
		rest := it.Key()[len(from):]
		n := len(rest) - 9 // a zero byte and the number
		if n < 0 {
			return nil, errors.Join(fmt.Errorf("a page of %s/%s has the key %q", ty.Name, key, rest), it.Close())
		}
		all[runner.PageID{Field: string(rest[:n]), Number: int(binary.BigEndian.Uint64(rest[n+1:]))}] = bytes.Clone(it.Value())
	}
	return all, errors.Join(it.Error(), it.Close())
}
