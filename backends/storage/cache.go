// This file caches entities in memory, up to a number of bytes.

package storage

import (
	"github.com/stateful-entities/sfc/runner"
)

// An entity is an element of the cache: the state of one entity, with the bookkeeping of the cache.
type entity struct {
	ty      *runner.EntityType
	key     string
	bytes   []byte // the encoded committed state; out of date if stale
	state   any    // the same state decoded; nil if it must be decoded first
	stale   bool   // only state is up to date; it is encoded when the group ends
	deleted bool   // the entity does not exist
	length  int    // of bytes; an upper bound if stale
	unused  int    // bytes of capacity in state that bytes does not contain
	paged   int    // bytes of the pages that have been decoded into state
	size    int64
	pages   []runner.PageSet // of the committed state
	indexed []string         // keys in indexes, for the committed state
	stored  []string         // keys in indexes, as the previous group has left them

	// An entity that is not in the database yet cannot be dropped.
	dirty  bool // written by the current group
	pinned bool // written by the group that is being committed

	used         bool    // since it was added or last spared by shrink
	newer, older *entity // list in the order of being added or last spared
}

// The memory of a cached entity is estimated, in bytes: overhead, plus the length of the key, plus the length of the
// encoded state, plus expansion times that length for the decoded state, plus its unused capacity. Pages are entities of their own.
const (
	overhead  = 256
	expansion = 4
)

func (x *entity) weigh() int64 {
	if isPage(x.key) { // the decoded state contains it
		return int64(overhead + len(x.key) + x.length)
	}
	return int64(overhead + len(x.key) + x.length + x.unused + expansion*runner.SizeOfParts(x.length, x.pages))
}

// cache holds entities up to a number of bytes. To make room, it looks at the oldest entity. If the entity was not used
// since it was added, the cache drops it. Otherwise the entity gets a second chance: the cache treats it as if it had
// just been added.
type cache struct {
	bound  int64
	size   int64
	of     []map[string]*entity // by EntityType.ID and key
	newest *entity
	oldest *entity
}

func newCache(p *runner.Program, bound int64) *cache {
	c := &cache{bound: bound, of: make([]map[string]*entity, len(p.Types))}
	for i := range c.of {
		c.of[i] = map[string]*entity{}
	}
	return c
}

// get returns a cached entity and marks it as used, or returns nil.
func (c *cache) get(ty *runner.EntityType, key string) *entity {
	x := c.of[ty.ID][key]
	if x != nil {
		x.used = true
	}
	return x
}

// add adds an entity, which must not be in the cache.
func (c *cache) add(x *entity) {
	c.of[x.ty.ID][x.key] = x
	c.link(x)
	c.weigh(x)
}

// weigh updates the estimated memory of an entity, and the total size of the cache.
func (c *cache) weigh(x *entity) {
	c.size -= x.size
	x.size = x.weigh()
	c.size += x.size
}

// drop removes an entity.
func (c *cache) drop(x *entity) {
	delete(c.of[x.ty.ID], x.key)
	c.unlink(x)
	c.size -= x.size
}

// shrink drops entities until the cache is within its bound. It keeps entities whose changes are not in the database
// yet.
func (c *cache) shrink() {
	left := 0 // at most two rounds: in the second all are unused
	for _, of := range c.of {
		left += 2 * len(of)
	}
	for ; left > 0 && c.size > c.bound; left-- {
		x := c.oldest
		if !x.used && !x.dirty && !x.pinned {
			c.drop(x)
			continue
		}
		x.used = false
		c.unlink(x)
		c.link(x)
	}
}

func (c *cache) link(x *entity) {
	x.newer, x.older = nil, c.newest
	if c.newest != nil {
		c.newest.newer = x
	} else {
		c.oldest = x
	}
	c.newest = x
}

func (c *cache) unlink(x *entity) {
	if x.newer != nil {
		x.newer.older = x.older
	} else {
		c.newest = x.older
	}
	if x.older != nil {
		x.older.newer = x.newer
	} else {
		c.oldest = x.newer
	}
}
