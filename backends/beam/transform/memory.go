// This file keeps a group of a bounded run in memory, and converts the group to and from the parts
// of a state file.

package transform

import (
	"maps"
	"slices"
	"strings"
)

// A memory is a [table] in memory.
type memory struct {
	values   map[string][]byte
	last     map[string]Change // the last change of each entity, without its State
	sequence int64
}

func newMemory() *memory { return &memory{values: map[string][]byte{}, last: map[string]Change{}} }

func (m *memory) get(name string) []byte        { return m.values[name] }
func (m *memory) put(name string, value []byte) { m.values[name] = value }

func (m *memory) next() int64 {
	m.sequence++
	return m.sequence
}

// load decodes a [part] of the group, and adds its items to m.
func (m *memory) load(encoded []byte) error {
	var p part
	if err := decode(encoded, &p); err != nil {
		return err
	}
	m.sequence = p.Sequence
	for _, it := range p.Items {
		name := it.Type + "/" + it.Key // a request id has no type, so its name begins with idPrefix
		m.values[name] = it.Value
		if it.Type != "" {
			m.last[name] = Change{Type: it.Type, Key: it.Key, Sequence: it.Sequence, Time: it.Time, ID: it.ID}
		}
	}
	return nil
}

// maxPart is the size in bytes at which save starts a new [part]. A group is split into parts
// because Beam's runners limit the size of an element.
const maxPart = 256 << 10

// save emits the group as encoded parts. If all entities of the group have been deleted, save still
// emits a part, which preserves the group's sequence number.
func (m *memory) save(group string, emit func([]byte)) {
	p, size := part{Group: group, Sequence: m.sequence}, 0
	for _, name := range slices.Sorted(maps.Keys(m.values)) {
		value := m.values[name]
		if value == nil {
			continue
		}
		if size >= maxPart {
			emit(encode(p))
			p.Items, size = nil, 0
		}
		ty, key, _ := strings.Cut(name, "/")
		c := m.last[name]
		p.Items = append(p.Items, item{ty, key, value, c.Sequence, c.Time, c.ID})
		size += len(name) + len(value) + len(c.ID)
	}
	if p.Items != nil || p.Sequence > 0 {
		emit(encode(p))
	}
}
