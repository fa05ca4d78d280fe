// This file lets a writer list a large archive in little memory.
//
// A server writes one object for each second in which it has had a request, so a week may have
// 600,000 objects. A writer needs their names only to delete them. So its catalog packs the fields
// of the names as varints, and represents each run of consecutive commits by one merged object.
//
// Invariant: a merged object contains neither the position of a base, nor a position at which a
// timeline begins or forks. So all objects that it stands for, its members, belong to the same
// histories, and expire together.

package archive

import (
	"cmp"
	"encoding/binary"
	"iter"
	"math"
	"slices"
	"time"
)

// packed holds, in compact form, the objects of the kind Commits that announce no erasures.
type packed map[hour]*pack

// An hour identifies the objects of one timeline that begin in one hour.
type hour struct {
	timeline ID
	number   Time
}

func hourOf(o Object) hour { return hour{o.Timeline, o.From / Time(time.Hour)} }

// A pack holds the objects of an hour. Each object is encoded as its differences from first.
type pack struct {
	first Object
	data  []byte
}

func (p packed) add(o Object) {
	key := hourOf(o)
	if p[key] == nil {
		p[key] = &pack{first: o}
	}
	to := p[key]
	for _, n := range [...]int64{
		int64(o.First - to.first.First), int64(o.Last - o.First), int64(o.From - to.first.From),
		int64(o.To - o.From), int64(o.Offset - to.first.Offset), o.Size,
	} {
		to.data = binary.AppendVarint(to.data, n)
	}
}

// unpack returns the objects in the order of their positions.
func (p *pack) unpack() (objects []Object) {
	data := p.data
	next := func() int64 {
		n, length := binary.Varint(data)
		data = data[length:]
		return n
	}
	for len(data) > 0 {
		o := p.first
		o.First += uint64(next())
		o.Last = o.First + uint64(next())
		o.From += Time(next())
		o.To = o.From + Time(next())
		o.Offset += uint64(next())
		o.Size = next()
		objects = append(objects, o)
	}
	slices.SortFunc(objects, func(a, b Object) int { return cmp.Compare(a.First, b.First) })
	return objects
}

// mergePacked adds the packed objects to their timelines, merged as far as the invariant allows.
func (c *Catalog) mergePacked() {
	var cuts []uint64
	for _, t := range c.Timelines {
		cuts = append(cuts, t.First)
		for _, o := range t.objects {
			if o.Kind == Base {
				cuts = append(cuts, o.First)
			}
		}
	}
	slices.Sort(cuts)
	canMerge := func(run, next Object) bool {
		i, _ := slices.BinarySearch(cuts, run.First)
		hasCut := i < len(cuts) && cuts[i] <= next.Last
		return next.First == run.Last+1 && !hasCut && run.merged < math.MaxUint16
	}
	for key, p := range c.packed {
		t, objects := c.byID[key.timeline], p.unpack()
		run := objects[0]
		for _, next := range objects[1:] {
			if !canMerge(run, next) {
				t.objects, run = append(t.objects, run), next
				continue
			}
			run.Last, run.To, run.Offset = next.Last, next.To, next.Offset
			run.Size += next.Size
			run.merged++
		}
		t.objects = append(t.objects, run)
	}
}

// expand yields the given objects, but replaces each merged object by its members.
func (p packed) expand(objects []Object) iter.Seq[Object] {
	return func(yield func(Object) bool) {
		for _, run := range objects {
			members := []Object{run}
			if run.merged > 0 {
				members = p[hourOf(run)].unpack()
			}
			for _, o := range members {
				isMember := run.First <= o.First && o.Last <= run.Last
				if isMember && !yield(o) {
					return
				}
			}
		}
	}
}
