// This file lists an archive, and arranges its timelines in trees.

package archive

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"time"
)

// A Catalog is what an archive had when it was listed.
type Catalog struct {
	Timelines []*Timeline // by the time at which they began; some are only known as ancestors
	Size      int64       // of all objects, in bytes
	Intact    []Object    // the bases that [Catalog.Prune] has read back, and need not read again when it is repeated

	store    Store
	byID     map[ID]*Timeline
	findings map[Object]bool // the objects that store findings, with Size 0
	packed   packed
	emptied  []Object // objects too short to be valid; a writer treats them as missing
	began    Time     // when the listing began
}

// Latest is a time after all commits.
const Latest = Time(math.MaxInt64)

const listTimeout = 30 * time.Minute

// Load lists a store, and returns its catalog. A writer passes the header of its own timeline,
// which may not be in the store yet. The catalog of a writer takes less memory, but cannot plan a
// restore.
func Load(ctx context.Context, s Store, own ...Header) (*Catalog, error) {
	c := &Catalog{store: s, byID: map[ID]*Timeline{}, findings: map[Object]bool{}, packed: packed{}, began: Now()}
	isWriter := len(own) > 0
	listing, cancel := context.WithTimeout(ctx, listTimeout)
	defer cancel()
	err := s.List(listing, func(name string, size int64) {
		o, ok := parseName(name)
		if !ok {
			return
		}
		if o.Kind.isFinding() {
			c.findings[o] = true
			return
		}
		o.Size = size
		c.Size += size
		t := c.timeline(o.Timeline)
		switch {
		case isWriter && o.Kind != Start && size < int64(len(format)):
			c.emptied = append(c.emptied, o)
		case isWriter && o.Kind == Commits && o.Number == 0:
			c.packed.add(o)
		default:
			t.objects = append(t.objects, o)
		}
	})
	if err != nil {
		return nil, fmt.Errorf("listing the objects: %w", err)
	}
	var headers []Object
	for _, t := range c.Timelines {
		headers = append(headers, Object{Timeline: t.ID, Kind: Start})
	}
	if err := readEach(ctx, s, headers, c.readHeader); err != nil {
		return nil, err
	}
	for _, h := range own {
		c.add(h)
	}
	if isWriter {
		c.mergePacked()
		c.markDamaged()
	}
	c.findEnds()
	slices.SortFunc(c.Timelines, func(a, b *Timeline) int { return cmp.Or(cmp.Compare(a.Began, b.Began), cmp.Compare(a.ID, b.ID)) })
	return c, nil
}

// timeline returns a timeline, which it adds if necessary.
func (c *Catalog) timeline(id ID) *Timeline {
	if c.byID[id] == nil {
		c.byID[id] = &Timeline{Branch: Branch{ID: id}}
		c.Timelines = append(c.Timelines, c.byID[id])
	}
	return c.byID[id]
}

func (c *Catalog) readHeader(o Object, content []byte, err error) error {
	var h Header
	if err == nil {
		if err = json.Unmarshal(content, &h); err != nil || h.ID() != o.Timeline {
			err = damaged(o)
		}
	}
	switch {
	case err == nil:
		c.add(h)
	case isFault(err):
		c.byID[o.Timeline].fault = err
	default:
		return err
	}
	return nil
}

// add adds what a header says. A parent begins before its child, so no header can make a cycle.
func (c *Catalog) add(h Header) {
	if len(h.Branches) == 0 { // the header of a folder without commits
		return
	}
	var parent *Timeline
	for _, b := range h.Branches {
		t := c.timeline(b.ID)
		if t.First == 0 {
			t.Branch, t.since, t.Header.Key = b, b.Began, h.Key
		}
		if t.Parent == nil && parent != nil && 0 < parent.First && parent.First < t.First {
			t.Parent = parent
			parent.children = append(parent.children, t)
		}
		parent = t
	}
	h.Branches = nil
	parent.Header = h
}

// findEnds sets the fields last, since and latest of the timelines.
func (c *Catalog) findEnds() {
	for _, t := range c.Timelines {
		for _, o := range t.objects {
			if origin := t.at(o.Last); origin != nil && (o.Kind == Commits || o.Kind == Base) {
				origin.since = min(origin.since, o.To)
				if o.Last > origin.last {
					origin.last, origin.latest = o.Last, o.To
				}
			}
		}
	}
	slices.SortFunc(c.Timelines, func(a, b *Timeline) int { return cmp.Compare(b.First, a.First) }) // children first
	for _, t := range c.Timelines {
		if t.last > 0 && t.Parent != nil {
			t.Parent.last, t.Parent.since = max(t.Parent.last, t.First-1), min(t.Parent.since, t.since)
		}
	}
}

// Heads returns the newest timeline of each history that existed at a time.
func (c *Catalog) Heads(at Time) []*Timeline {
	return slices.DeleteFunc(slices.Clone(c.Timelines), func(t *Timeline) bool { return !t.isHead(at) })
}

// family returns the timelines whose data has the same origin as that of t: those of its tree, and of all mirrors of a cluster in it.
func (c *Catalog) family(t *Timeline) []*Timeline {
	keys, sources := map[string]bool{t.Header.Key: true}, map[string]bool{}
	for known := 0; known < len(keys)+len(sources); {
		known = len(keys) + len(sources)
		for _, u := range c.Timelines {
			if h := u.Header; h.Source != "" && (keys[h.Key] || sources[h.Source]) {
				keys[h.Key], sources[h.Source] = true, true
			}
		}
	}
	return slices.DeleteFunc(slices.Clone(c.Timelines), func(u *Timeline) bool { return !keys[u.Header.Key] })
}
