// This file keeps a group in Beam's keyed state.
//
// The value state "head" holds the group's most recent entries, so a request to a small group reads and writes one value. When they outgrow
// maxRecent, they move to the rest of the group, which has one of two layouts:
//
//	map   map state with a key for each entry. A request reads only the entries that it uses.
//	log   bag state to which entries are appended; the last one with a name counts. It is for runners without map state, such as Flink. A
//	      worker reads the whole log once, and caches it.
//
// The first move tries the map, and the head records the layout. So the layout of a group never depends on a later error, or on a later runner.

package transform

import (
	"crypto/rand"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/apache/beam/sdks/v2/go/pkg/beam/core/state"
)

// version is the first byte of a head. It gives the format of the whole state: of [head], [entry] and [record].
const version = 1

// maxRecent is the size of the entries in a head above which they move, in bytes. A single entry never moves.
const maxRecent = 4 << 10

// maxRecentEntries is the number of entries above which they move at once. Each access searches them, and a timer may expire millions of ids.
const maxRecentEntries = 1000

// The layouts of the rest of a group.
const (
	noRest = iota
	inMap
	inLog
)

// A head is the part of a group that each request reads.
type head struct {
	Sequence int64  // of the latest change
	Timer    *int64 // event time of the pending timer, in Unix milliseconds
	Layout   int64
	Tag      string // random; changes with each change of the log
	Logged   int64  // size of the entries in the log, including those that later ones replace
	Recent   []entry
}

// An entry is a name and a value of a [table]. A nil value hides older entries.
type entry struct {
	Name  string
	Value []byte
}

func (e entry) size() int64 { return int64(len(e.Name) + len(e.Value)) }

// A keyed is the [table] of a group during one element or timer. After an error it returns no values and writes nothing, and close returns the error.
type keyed struct {
	name     string
	cells    *stream
	provider state.Provider
	head     head
	log      *replayed // nil until it is needed
	dirty    bool      // the head has changed
	recorded bool      // a request id has been recorded
	err      error
}

// open returns the group with a name, which must be the current key.
func (f *stream) open(p state.Provider, name string) *keyed {
	t := &keyed{name: name, cells: f, provider: p}
	stored, known := f.heads.stored[name]
	if !known {
		var err error
		if stored, _, err = f.Head.Read(p); !t.fail(err) {
			f.heads.set(name, stored)
		}
	}
	switch {
	case len(stored) == 0:
	case stored[0] != version:
		t.fail(fmt.Errorf("the state has the format %d, and this release reads %d: run the release that wrote it", stored[0], version))
	default:
		t.fail(decode(stored[1:], &t.head))
	}
	return t
}

// fail notes the first error, and reports whether there is one.
func (t *keyed) fail(err error) bool {
	if t.err == nil {
		t.err = err
	}
	return t.err != nil
}

func (t *keyed) recent(name string) int {
	return slices.IndexFunc(t.head.Recent, func(e entry) bool { return e.Name == name })
}

func (t *keyed) get(name string) []byte {
	switch i := t.recent(name); {
	case t.err != nil:
	case i >= 0:
		return t.head.Recent[i].Value
	case t.head.Layout == inMap:
		value, _, err := t.cells.Map.Get(t.provider, name)
		t.fail(err)
		return value
	case t.head.Layout == inLog:
		return t.replay().values[name]
	}
	return nil
}

func (t *keyed) put(name string, value []byte) {
	if i := t.recent(name); i >= 0 {
		t.head.Recent = slices.Delete(t.head.Recent, i, i+1)
	}
	if value != nil || t.head.Layout != noRest {
		t.head.Recent = append(t.head.Recent, entry{name, value})
	}
	t.dirty, t.recorded = true, t.recorded || value != nil && strings.HasPrefix(name, idPrefix)
	if len(t.head.Recent) > maxRecentEntries {
		t.flush(false)
	}
}

func (t *keyed) next() int64 {
	t.head.Sequence++
	return t.head.Sequence
}

// ids returns the names of the records of request ids.
func (t *keyed) ids() (names []string) {
	switch t.head.Layout {
	case inMap:
		var err error
		names, _, err = t.cells.Map.Keys(t.provider)
		t.fail(err)
	case inLog:
		names = slices.Collect(maps.Keys(t.replay().values))
	}
	names = slices.DeleteFunc(names, func(name string) bool { return t.recent(name) >= 0 })
	for _, e := range t.head.Recent {
		if e.Value != nil {
			names = append(names, e.Name)
		}
	}
	return slices.DeleteFunc(names, func(name string) bool { return !strings.HasPrefix(name, idPrefix) })
}

// close writes what has changed.
func (t *keyed) close() error {
	if t.dirty {
		t.flush(false)
	}
	switch h := t.head; {
	case t.err != nil:
		return fmt.Errorf("the state of a group: %w", t.err)
	case t.log != nil:
		logs.put(h.Tag, t.log)
	}
	switch h := t.head; {
	case !t.dirty:
		return nil
	case h.Sequence == 0 && h.Timer == nil && h.Layout == noRest && len(h.Recent) == 0:
		t.cells.heads.set(t.name, nil)
		return t.cells.Head.Clear(t.provider)
	}
	stored := append([]byte{version}, encode(t.head)...)
	t.cells.heads.set(t.name, stored)
	return t.cells.Head.Write(t.provider, stored)
}

// flush moves the recent entries to the rest of the group if they are large, or if all is set and there is a rest.
func (t *keyed) flush(all bool) {
	h, size := &t.head, int64(0)
	for _, e := range h.Recent {
		size += e.size()
	}
	if due := size > maxRecent && len(h.Recent) > 1 || all && size > 0 && h.Layout != noRest; !due || t.err != nil {
		return
	}
	if h.Layout == noRest {
		h.Layout = inMap
		if _, _, err := t.cells.Map.Get(t.provider, ""); err != nil {
			h.Layout, t.log = inLog, &replayed{values: map[string][]byte{}}
		}
	}
	if h.Layout == inLog {
		t.appendToLog(size)
	} else {
		t.writeToMap()
	}
	h.Recent = nil
}

func (t *keyed) writeToMap() {
	for _, e := range t.head.Recent {
		if e.Value == nil {
			t.fail(t.cells.Map.Remove(t.provider, e.Name))
		} else {
			t.fail(t.cells.Map.Put(t.provider, e.Name, e.Value))
		}
	}
}

// appendToLog appends the recent entries, which have the given size. If more than half of the log would be obsolete, it writes the log anew.
func (t *keyed) appendToLog(size int64) {
	h, log, entries := &t.head, t.replay(), t.head.Recent
	log.apply(entries)
	if h.Tag, h.Logged = rand.Text(), h.Logged+size; h.Logged > 2*log.size {
		t.fail(t.cells.Log.Clear(t.provider))
		h.Logged, entries = log.size, nil
		for name, value := range log.values {
			entries = append(entries, entry{name, value})
		}
	}
	const atOnce = 1000 // entries in an element of the bag
	for some := range slices.Chunk(entries, atOnce) {
		t.fail(t.cells.Log.Add(t.provider, encode(some)))
	}
}

// replay returns the contents of the log.
func (t *keyed) replay() *replayed {
	if t.log == nil {
		t.log = logs.take(t.head.Tag)
	}
	if t.log == nil {
		t.log = &replayed{values: map[string][]byte{}}
		all, _, err := t.cells.Log.Read(t.provider)
		t.fail(err)
		for _, some := range all {
			var entries []entry
			t.fail(decode(some, &entries))
			t.log.apply(entries)
		}
	}
	return t.log
}

// A replayed holds the entries of a log that no later ones replace.
type replayed struct {
	values map[string][]byte
	size   int64
}

func (r *replayed) apply(entries []entry) {
	for _, e := range entries {
		if old, ok := r.values[e.Name]; ok {
			r.size -= entry{e.Name, old}.size()
			delete(r.values, e.Name)
		}
		if e.Value != nil {
			r.values[e.Name] = slices.Clone(e.Value) // it would keep obsolete entries in memory
			r.size += e.size()
		}
	}
}
