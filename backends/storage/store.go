// This file gives transactions access to entities, in memory or else from the database. A transaction that writes takes
// the decoded state out of the cache. Its commit encodes the changed state, its abort drops it, and the next transaction
// decodes again. Only states that consist of scalars stay decoded: an abort restores them from a copy.

package storage

import (
	"errors"
	"fmt"
	"math"
	"reflect"
	"unsafe"

	"github.com/cockroachdb/pebble/v2"

	"github.com/stateful-entities/sfc/runner"
)

// store implements runner.Store for the executor's goroutine. It caches the encoded states of entities. It also keeps
// decoded states, but only while they are exactly what decoding would yield.
//
// Transactions change decoded states in place. Before such a change, SaveUndo removes the state from the cache. A commit
// encodes the new state. An abort has nothing to undo, because the old encoding is still in the cache. In both cases the
// next transaction decodes the state again. So capacities of slices and shared pointers are always the same as after a
// restart, and no result depends on the cache.
//
// States that consist of scalars contain neither slices nor pointers. So their decoded form stays in the cache. It is
// encoded once per group instead of once per transaction. An abort restores a copy of the struct.
//
// If a state is not in the cache, the executor reads it from the database, and all requests behind it wait. To make this
// wait shorter, Call reads the entities that a request names into the database's block cache beforehand
// ([Engine.prefetch]).
type store struct {
	program  *runner.Program
	db       pebble.Reader
	cache    *cache
	scalar   []*scalar // by EntityType.ID; nil for types with other than scalar fields
	fail     func(error)
	metrics  *metrics
	enc      *runner.Encoder
	pageSize int       // of the pages of large lists and maps, in bytes
	maxState int       // limit of a state, in bytes
	backups  []undo    // copies of states, for an abort of the running transaction
	group    []*entity // entities that the current group wrote
	pinned   []*entity // entities that the previous group wrote, until the database has them
	bytes    int       // estimated size of the states in group
	changed  []string  // entities that the last committed transaction wrote, as Type/key

	putVisible func(runner.Change, *runner.Paged) // replaces put for changes that clients may see; may be nil
	conflicts  *conflicts                         // is told of each write
}

var _ runner.Store = (*store)(nil)

func newStore(e *Engine) *store {
	w := &store{
		program: e.program, db: e.db, cache: newCache(e.program, e.options.Cache), metrics: e.metrics, enc: e.program.NewEncoder(), pageSize: e.options.PageSize,
		fail: e.fail, maxState: e.options.Limits.OrDefault().State,
	}
	for _, ty := range e.program.Types {
		w.scalar = append(w.scalar, newScalar(w.enc, ty))
	}
	return w
}

// An undo is a copy of a scalar state, made before a transaction changes that state. Abort restores it.
type undo struct {
	of    *entity
	state any
}

// scalar describes an entity type whose states consist of scalars. With this description, the engine can compute an
// upper bound for the length of an encoded state without encoding the state.
type scalar struct {
	texts []uintptr // offsets of the strings in the struct
	most  int       // maximum length of the encoding without the contents of the strings
}

// maxTexts is the maximum number of strings in a state that counts as scalar. The method bound visits all strings
// whenever a state is written.
const maxTexts = 1000

// newScalar returns the description of a type, or nil if its states are not scalar.
func newScalar(enc *runner.Encoder, ty *runner.EntityType) *scalar {
	zero := ty.New()
	t := reflect.TypeOf(zero).Elem()
	if !isScalar(t) {
		return nil
	}
	b, err := enc.State(ty, zero, math.MaxInt)
	if err != nil {
		return nil
	}
	s := &scalar{most: len(b)}
	if s.leaves(t, 0); len(s.texts) > maxTexts {
		return nil
	}
	return s
}

// leaves adds a value of type t, and the values in it, to the description. at is the offset of the value in the state. For
// each string, leaves records the offset. For each scalar, it adds 8 bytes to s.most, because its encoding is at most 8
// bytes longer than that of the zero value. The contents of strings are not included.
func (s *scalar) leaves(t reflect.Type, at uintptr) {
	switch t.Kind() {
	case reflect.Struct:
		for i := range t.NumField() {
			s.leaves(t.Field(i).Type, at+t.Field(i).Offset)
		}
	case reflect.Array:
		one := &scalar{}
		one.leaves(t.Elem(), 0)
		s.most += t.Len() * one.most
		for i := 0; i < t.Len() && len(one.texts) > 0 && len(s.texts) <= maxTexts; i++ {
			for _, text := range one.texts {
				s.texts = append(s.texts, at+uintptr(i)*t.Elem().Size()+text)
			}
		}
	case reflect.String:
		s.texts = append(s.texts, at)
		s.most += 8
	default:
		s.most += 8
	}
}

// bound returns an upper bound for the length of an encoded state.
func (s *scalar) bound(state any) int {
	n, at := s.most, reflect.ValueOf(state).UnsafePointer()
	for _, text := range s.texts {
		n += len(*(*string)(unsafe.Add(at, text)))
	}
	return n
}

// copyOf returns a copy of a scalar state.
func copyOf(state any) any {
	v := reflect.ValueOf(state).Elem()
	c := reflect.New(v.Type())
	c.Elem().Set(v)
	return c.Interface()
}

// isScalar reports whether a type consists of bools, integers and strings only. Floats do not count as scalars, because
// a NaN may have other bits after it was encoded and decoded.
func isScalar(t reflect.Type) bool {
	switch t.Kind() {
	case reflect.Bool, reflect.String,
		reflect.Int, reflect.Int8, reflect.Int16, reflect.Int32, reflect.Int64,
		reflect.Uint, reflect.Uint8, reflect.Uint16, reflect.Uint32, reflect.Uint64:
		return true
	case reflect.Array:
		return isScalar(t.Elem())
	case reflect.Struct:
		for i := range t.NumField() {
			if !isScalar(t.Field(i).Type) {
				return false
			}
		}
		return true
	}
	return false
}

// Load returns the state of an entity, or nil if the entity does not exist.
func (w *store) Load(ty *runner.EntityType, key string) (any, error) {
	x, err := w.fetch(ty, key)
	if x == nil || x.deleted || err != nil {
		return nil, err
	}
	if x.state == nil {
		x.paged = 0
		x.state, x.pages, err = decodeState(w.program, ty, key, x.bytes, storedPages{w, ty, key}, false)
		if x.indexed == nil && err == nil {
			x.indexed = indexKeys(ty, key, x.state)
			x.stored = x.indexed
		}
		w.cache.weigh(x)
	}
	return x.state, err
}

// fetch returns an entity from the cache or else from the database, or nil if it does not exist.
func (w *store) fetch(ty *runner.EntityType, key string) (*entity, error) {
	if x := w.cache.get(ty, key); x != nil {
		w.metrics.hits.Inc()
		return x, nil
	}
	w.metrics.misses.Inc()
	b, err := w.read(ty, key)
	if b == nil || err != nil {
		return nil, err
	}
	x := &entity{ty: ty, key: key, bytes: b, length: len(b)}
	w.cache.add(x)
	return x, nil
}

// decodeState decodes a stored state, as [runner.Program.DecodeParts] does. If that fails, only requests that use this entity fail; the engine
// continues.
func decodeState(p *runner.Program, ty *runner.EntityType, key string, b []byte, pages runner.Pages, entire bool) (any, []runner.PageSet, error) {
	state, sets, err := p.DecodeParts(ty, b, pages, entire)
	if errors.As(err, new(*runner.MigrationError)) {
		return nil, nil, fmt.Errorf("stored entity %s/%s cannot be migrated (%w): it is unchanged, so deploy a program that can migrate it", ty.Name, key, err)
	}
	if err != nil {
		return nil, nil, fmt.Errorf("stored entity %s/%s cannot be read (%w): `sfc repair` exports, restores or deletes it", ty.Name, key, err)
	}
	return state, sets, nil
}

// read returns an encoded state from the database, or nil if there is none.
func (w *store) read(ty *runner.EntityType, key string) ([]byte, error) {
	k, err := entityKey(ty, key)
	if err != nil {
		return nil, nil // no entity of the type can have this key
	}
	b, err := get(w.db, k)
	if err != nil {
		w.fail(err)
	}
	return b, err
}

// SaveUndo must be called before a transaction changes an entity. It copies the state if it consists of scalars. Any
// other decoded state is removed from the cache, so that the next transaction decodes it again.
func (w *store) SaveUndo(ty *runner.EntityType, key string, _ any) {
	x := w.cache.of[ty.ID][key]
	switch {
	case x == nil || x.state == nil:
	case w.scalar[ty.ID] != nil:
		w.backups = append(w.backups, undo{x, copyOf(x.state)})
	default:
		x.state = nil
	}
}

// Commit adds the changes of a transaction to the group. It changes nothing if it returns an error, for instance
// because a state is longer than maxState bytes.
func (w *store) Commit(changes []runner.Change, maxState int) error {
	encoded := make([]*runner.Paged, len(changes))
	for i, c := range changes {
		if c.State == nil {
			continue
		}
		if c.Type.IntKey {
			if _, err := entityKey(c.Type, c.Key); err != nil {
				return err
			}
		}
		if s := w.scalar[c.Type.ID]; s != nil && s.bound(c.State) <= maxState {
			continue
		}
		x, err := w.enc.Parts(c.Type, c.State, maxState, w.pageSize)
		if err != nil {
			return err
		}
		encoded[i] = x
	}
	w.putAll(changes, encoded)
	return nil
}

// putAll adds the changes of a transaction to the group. The elements of encoded are as for [store.put].
func (w *store) putAll(changes []runner.Change, encoded []*runner.Paged) {
	for i, c := range changes {
		if w.putVisible != nil && !c.Type.Internal {
			w.putVisible(c, encoded[i])
		} else {
			w.put(c, encoded[i])
		}
	}
	w.backups = w.backups[:0]
}

// put adds a change to the group. encoded is the encoded state. If it is nil although the change does not delete the entity, the state is encoded
// when the group ends.
func (w *store) put(c runner.Change, encoded *runner.Paged) {
	x := w.cache.get(c.Type, c.Key)
	if x == nil {
		x = &entity{ty: c.Type, key: c.Key}
		w.cache.add(x)
	}
	s := w.scalar[c.Type.ID]
	x.deleted, x.stale = c.State == nil, c.State != nil && encoded == nil
	if encoded == nil {
		encoded = &runner.Paged{}
	}
	x.bytes, x.state, x.length = encoded.Root, nil, len(encoded.Root)
	w.putPages(x, encoded.Sets, encoded.Pages)
	if x.indexed = nil; !x.deleted {
		x.indexed = indexKeys(x.ty, x.key, c.State)
	}
	if s != nil {
		x.state = c.State
	}
	if x.stale {
		x.length = s.bound(c.State)
	}
	w.add(x)
	w.conflicts.wrote(entityID{c.Type, c.Key})
	w.changed = append(w.changed, c.Type.Name+"/"+c.Key)
}

// add adds an entity to the group.
func (w *store) add(x *entity) {
	w.cache.weigh(x)
	w.bytes += x.length
	if !x.dirty {
		x.dirty = true
		w.group = append(w.group, x)
	}
}

// Abort restores the copies of scalar states. Other states need no restoring, because they will be decoded again.
func (w *store) Abort() {
	for _, b := range w.backups {
		b.of.state = b.state
	}
	w.backups = w.backups[:0]
}

// A stateWrite is the final state of an entity in a group.
type stateWrite struct {
	ty    *runner.EntityType
	key   string
	bytes []byte // nil if the entity was deleted

	unpaged bool // whether the state is known to have no pages
}

// sealed ends the group and returns its writes, one for each entity, and its changes of indexes. The cache keeps these entities until applied is
// called.
func (w *store) sealed() ([]stateWrite, indexChange, error) {
	list, indexes := make([]stateWrite, len(w.group)), indexChange{}
	for i, x := range w.group {
		if err := w.refresh(x); err != nil {
			return nil, indexes, err
		}
		list[i] = stateWrite{x.ty, x.key, x.bytes, len(x.pages) == 0}
		if !isPage(x.key) {
			w.program.NoteState(x.ty.Name, x.key, x.bytes, x.pages, w.maxState)
		}
		x.dirty, x.pinned = false, true
		indexes.index(x)
	}
	w.pinned, w.group, w.bytes = w.group, w.pinned[:0], 0
	return list, indexes, nil
}

// refresh encodes the state of an entity if it is stale. The running transaction must not have changed it.
func (w *store) refresh(x *entity) error {
	if !x.stale {
		return nil
	}
	b, err := w.enc.State(x.ty, x.state, math.MaxInt)
	if err != nil {
		return err
	}
	x.bytes, x.stale = append(make([]byte, 0, len(b)), b...), false
	x.length = len(b)
	w.cache.weigh(x)
	return nil
}

// applied must be called when the writes that the method sealed has returned are in the database. The cache may then
// drop their entities, except those that the current group has written again.
func (w *store) applied() {
	for _, x := range w.pinned {
		if x.pinned = false; x.deleted && !x.dirty {
			w.cache.drop(x)
		}
	}
	clear(w.pinned)
	w.pinned = w.pinned[:0]
	w.cache.shrink()
}

// get returns a copy of a value from a database or snapshot, or nil if there is none.
func get(r pebble.Reader, key []byte) ([]byte, error) {
	v, closer, err := r.Get(key)
	if errors.Is(err, pebble.ErrNotFound) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	b := append(make([]byte, 0, len(v)), v...)
	return b, closer.Close()
}

// getNumber returns a number from a database or snapshot, or 0 if there is none.
func getNumber(r pebble.Reader, key []byte) (uint64, error) {
	b, err := get(r, key)
	if b == nil || err != nil {
		return 0, err
	}
	return parseNumber(key, b)
}
