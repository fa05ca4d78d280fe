// This file keeps recently written cells in a map, which is several times faster to read than Pebble's memtable.

package store

import "bytes"

// recent has two generations of cells. Invariant: if either has a name, the younger entry equals what the database has.
type recent struct {
	young, old map[string]Cell
	size       int64 // of young, in bytes
}

func (r *recent) get(name string) (c Cell, ok bool) {
	if c, ok = r.young[name]; !ok {
		c, ok = r.old[name]
	}
	return c, ok
}

// put notes a written cell. capacity is that of a generation, in bytes. Recorded answers are rarely read, and are left out.
func (r *recent) put(name string, c Cell, capacity int64) {
	sizeOf := func(c Cell) int64 { return int64(128 + len(name) + cap(c.Value) + cap(c.Log)) }
	if before, ok := r.young[name]; ok {
		r.size -= sizeOf(before)
	}
	if c.Queue(name) == Answers || sizeOf(c) > capacity/16 {
		delete(r.young, name)
		delete(r.old, name)
		return
	}
	if r.young == nil || r.size > capacity {
		r.young, r.old, r.size = map[string]Cell{}, r.young, 0
	}
	c.Value, c.Log = bytes.Clone(c.Value), bytes.Clone(c.Log) // either may be a part of a much longer cell; see decode
	r.young[name] = c
	r.size += sizeOf(c)
}
