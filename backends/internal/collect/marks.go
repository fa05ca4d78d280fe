// This file finds the ids of signals in encoded values.

package collect

import (
	"encoding/binary"
	"math/bits"
	"reflect"
	"slices"
	"sync"

	"github.com/stateful-entities/sfc/runner/execution"
)

// Marks records which of a set of signals are reachable. It is safe for concurrent use.
//
// Marking is conservative: a signal is reachable if its id occurs anywhere in the bytes of a value. The codec writes each string in one piece. So
// marking needs no types, and works alike for closures, interfaces, dropped fields, and the states and frames of other versions of the program.
type Marks struct {
	lengths []int    // of the ids
	filter  []uint64 // has a bit for the hash of each id's prefix
	shift   int      // turns a hash into the number of a bit

	mu       sync.Mutex
	marked   map[string]bool // by id
	untraced []string        // marked ids that take has not returned
}

// prefixSize is the number of bytes of an id that the filter uses. No id may be shorter.
const prefixSize = 8

// newMarks takes over a map whose keys are ids, and whose values are false.
func newMarks(ids map[string]bool) *Marks {
	size := bits.Len(uint(len(ids)))
	m := &Marks{marked: ids, filter: make([]uint64, 1<<size), shift: 64 - 6 - size}
	for id := range ids {
		bit := m.bit([]byte(id))
		m.filter[bit/64] |= 1 << (bit % 64)
		if !slices.Contains(m.lengths, len(id)) {
			m.lengths = append(m.lengths, len(id))
		}
	}
	return m
}

func (m *Marks) bit(b []byte) uint64 {
	return binary.LittleEndian.Uint64(b) * 0x9e3779b97f4a7c15 >> m.shift // Fibonacci hashing
}

// Bytes marks the signals whose ids occur in value, and returns its length.
func (m *Marks) Bytes(value []byte) int {
	for b := value; len(b) >= prefixSize; b = b[1:] {
		if bit := m.bit(b); m.filter[bit/64]&(1<<(bit%64)) != 0 {
			m.markPrefixes(b)
		}
	}
	return len(value)
}

func (m *Marks) markPrefixes(b []byte) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, n := range m.lengths {
		prefix := b[:min(n, len(b))]
		if marked, member := m.marked[string(prefix)]; member && !marked {
			id := string(prefix)
			m.marked[id], m.untraced = true, append(m.untraced, id)
		}
	}
}

// Process marks the signals whose ids occur in any field of p, which may be nil. It returns the number of bytes that it has searched.
func (m *Marks) Process(p *execution.Process) int { return m.value(reflect.ValueOf(p)) }

func (m *Marks) value(v reflect.Value) (size int) {
	switch v.Kind() {
	case reflect.String:
		return m.Bytes([]byte(v.String()))
	case reflect.Pointer, reflect.Interface:
		return m.value(v.Elem())
	case reflect.Struct:
		for i := range v.NumField() {
			if field := v.Field(i); field.CanInterface() { // others are not stored
				size += m.value(field)
			}
		}
	case reflect.Slice, reflect.Array, reflect.Map:
		if v.Kind() == reflect.Slice && v.Type().Elem().Kind() == reflect.Uint8 {
			return m.Bytes(v.Bytes())
		}
		for key, element := range v.Seq2() {
			size += m.value(key) + m.value(element)
		}
	default:
	}
	return size
}

// IDs returns the ids of the marked signals if marked is true, and otherwise the unmarked ones.
func (m *Marks) IDs(marked bool) (ids []string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for id, is := range m.marked {
		if is == marked {
			ids = append(ids, id)
		}
	}
	return ids
}

// lookup reports whether a signal is marked, and whether it is in the set.
func (m *Marks) lookup(id string) (marked, member bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	marked, member = m.marked[id]
	return marked, member
}

// take returns each marked id once, and "" if there is no further one.
func (m *Marks) take() (id string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if n := len(m.untraced) - 1; n >= 0 {
		id, m.untraced = m.untraced[n], m.untraced[:n]
	}
	return id
}
