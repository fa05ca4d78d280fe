// This file defines timelines, and how their histories relate.

package archive

import (
	"cmp"
	"crypto/rand"
	"fmt"
	"iter"
	"maps"
	"math"
	mathrand "math/rand/v2"
	"slices"
	"strconv"
	"time"
)

// An ID is the random name of a timeline.
type ID uint64

func (id ID) String() string { return fmt.Sprintf("%016x", uint64(id)) }

// ParseID is the inverse of [ID.String].
func ParseID(text string) (ID, error) {
	n, err := strconv.ParseUint(text, 16, 64)
	if err != nil || len(text) != 16 || n == 0 {
		return 0, fmt.Errorf("%q is not the name of a timeline, which has 16 hexadecimal digits", text)
	}
	return ID(n), nil
}

// A Branch says where a timeline begins.
type Branch struct {
	ID    ID     `json:"id,string"`
	First uint64 `json:"first"` // the earlier positions are those of its parent's history
	Began Time   `json:"began"`
	After Time   `json:"after"` // of the commit before First

	Changed bool `json:"changed,omitempty"` // the data was changed in between, without the archive
	Copied  bool `json:"copied,omitempty"`  // the data may be a copy, so the parent may still run
}

// A Lineage is a timeline with its ancestors. A data folder stores that of its last writer.
type Lineage struct {
	// Key is random, and the same for all timelines of a tree. It is the key of the hashes of erased entities.
	Key string `json:"key"`
	// Branches ends with the timeline itself, and each is the parent of the next. Ancestors may have stopped before they have reached the store.
	Branches []Branch `json:"branches"`
}

// maxBranches bounds a lineage. The headers of its ancestors name the earlier ones.
const maxBranches = 256

// Fork returns the lineage of a new child, which it names. The zero Lineage has the root of a new tree as its child.
func (l Lineage) Fork(child Branch) Lineage {
	kept := l.Branches[max(0, len(l.Branches)+1-maxBranches):]
	child.ID = ID(max(1, mathrand.Uint64()))
	return Lineage{cmp.Or(l.Key, rand.Text()), append(slices.Clip(kept), child)}
}

// At returns the timeline that has the commit at a position, or 0 if that is not known.
func (l Lineage) At(position uint64) ID {
	for _, b := range slices.Backward(l.Branches) {
		if b.First <= position {
			return b.ID
		}
	}
	return 0
}

// ID returns the name of the timeline.
func (l Lineage) ID() ID { return l.At(math.MaxUint64) }

// has reports whether a timeline is in the lineage.
func (l Lineage) has(id ID) bool {
	return slices.ContainsFunc(l.Branches, func(b Branch) bool { return b.ID == id })
}

// A Header is the first object of a timeline.
type Header struct {
	Lineage
	Program   string        `json:"program"`
	Version   int           `json:"version"`
	Retention time.Duration `json:"retention"`
	// Source identifies the cluster that a mirror follows. Its mirrors have different commits, but the same transactions.
	Source string `json:"source,omitempty"`
	// Choice is the last choice that an operator has made in the history of the timeline.
	Choice Choice `json:"choice,omitzero"`
}

// A Timeline is a timeline in a [Catalog].
type Timeline struct {
	Branch
	Parent *Timeline // may be nil
	Header Header    // without its branches; it has only the key if the archive lacks it

	fault    error // why it has objects, but no header
	objects  []Object
	children []*Timeline
	last     uint64 // the last position of its own that the archive has, or that a child with commits in the archive continues; 0 if none
	since    Time   // like Began, unless later commits have earlier times because the clock was set back
	latest   Time   // of the newest commit of its own that ends an object
}

// ancestry returns t, its parent and so on, each with the last position at which it is in the history of t.
func (t *Timeline) ancestry() iter.Seq2[*Timeline, uint64] {
	return func(yield func(*Timeline, uint64) bool) {
		last := uint64(math.MaxUint64)
		for a := t; a != nil && yield(a, last); a = a.Parent {
			last = a.First - 1
		}
	}
}

// at returns the timeline that has the commit at a position of the history of t, or nil if that is not known.
func (t *Timeline) at(position uint64) *Timeline {
	for t != nil && t.First > position {
		t = t.Parent
	}
	return t
}

// shared returns, for each timeline in the tree of t, the last position up to which the two have the same history.
func (t *Timeline) shared() map[*Timeline]uint64 {
	shared := maps.Collect(t.ancestry())
	for queue := slices.Collect(maps.Keys(shared)); len(queue) > 0; queue = queue[1:] {
		for _, child := range queue[0].children {
			if _, isAncestor := shared[child]; !isAncestor {
				shared[child] = min(shared[queue[0]], child.First-1)
				queue = append(queue, child)
			}
		}
	}
	return shared
}

// history returns the objects that begin with a commit of the history of t, by position. The end of an object may be of another
// history, so each comes with the last position that counts.
func (t *Timeline) history() (list []piece) {
	for other, last := range t.shared() {
		for i := range other.objects {
			if o := &other.objects[i]; o.Kind != Start && o.First <= last {
				list = append(list, piece{o, min(o.Last, last)})
			}
		}
	}
	slices.SortFunc(list, func(a, b piece) int {
		return cmp.Or(cmp.Compare(a.First, b.First), cmp.Compare(b.last, a.last), cmp.Compare(a.Number, b.Number), cmp.Compare(a.Timeline, b.Timeline))
	})
	return list
}

// A piece is an object up to a position.
type piece struct {
	*Object
	last uint64
}

// timeOf returns the time of the last commit of a piece in the history of t.
func (t *Timeline) timeOf(p piece) Time {
	if next := t.at(p.last + 1); next != nil && next.First == p.last+1 {
		return next.After
	}
	return p.To
}

// isHead reports whether t had begun at a time, and no child had that continues all of it.
func (t *Timeline) isHead(at Time) bool {
	exists := func(t *Timeline) bool { return t.last > 0 && t.since <= at }
	continues := func(child *Timeline) bool { return exists(child) && child.First > t.last }
	return exists(t) && !slices.ContainsFunc(t.children, continues)
}

// mirrors reports whether t and u are of mirrors of the same cluster.
func (t *Timeline) mirrors(u *Timeline) bool {
	return t.Header.Source != "" && t.Header.Source == u.Header.Source
}

// offsetAt returns about how far the mirror with the history of t had read its feed at a time.
func (t *Timeline) offsetAt(at Time) (offset uint64) {
	for a := t; a != nil && (a.mirrors(t) || len(a.objects) == 0); a = a.Parent {
		for _, o := range a.objects {
			if o.From <= at && t.at(o.Last) == a.at(o.Last) {
				offset = max(offset, o.Offset)
			}
		}
	}
	return offset
}
