// This file recognizes erased entities without storing their keys.

package archive

import (
	"cmp"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"iter"
	"maps"
	"slices"
	"sort"
	"strings"
)

// A Digest stands for an entity on the way to the writer of an archive, which may be another gateway.
type Digest [sha256.Size]byte

// DigestOf returns the digest of an entity, which is given as Type/key.
func DigestOf(entity string) Digest { return sha256.Sum256([]byte(entity)) }

// digestPrefix begins the ids that carry a digest.
const digestPrefix = " erased v1 "

// RequestID returns an id that no request has. A cluster erases its record to pass d to all mirrors; earlier releases find no such record.
func (d Digest) RequestID() string { return digestPrefix + hex.EncodeToString(d[:]) }

// DigestIn is the inverse of [Digest.RequestID]. It returns false for other ids.
func DigestIn(id string) (d Digest, ok bool) {
	b, _ := hex.DecodeString(strings.TrimPrefix(id, digestPrefix)) // the comparison finds errors
	copy(d[:], b)
	return d, d.RequestID() == id
}

// Hash returns what the timelines with a key store for an erased entity. The retention deletes it with the last state that has the entity.
func (d Digest) Hash(key string) []byte {
	h := hmac.New(sha256.New, []byte(key))
	h.Write(d[:])
	return h.Sum(nil)
}

// Erasures has the times of erasures, by key and hash.
type Erasures map[string]map[string]Time

// Find returns when an entity was erased, or 0 if it was not.
func (e Erasures) Find(entity string) (erased Time) {
	d := DigestOf(entity)
	for key, times := range e {
		erased = max(erased, times[string(d.Hash(key))])
	}
	return erased
}

// Others returns the times of the later erasures of all but the given entities, in order.
func (e Erasures) Others(entities map[string]Time, after Time) (others []Time) {
	for key, times := range e {
		times = maps.Clone(times)
		for entity := range entities {
			delete(times, string(DigestOf(entity).Hash(key)))
		}
		others = slices.AppendSeq(others, maps.Values(times))
	}
	slices.Sort(others)
	return slices.DeleteFunc(others, func(t Time) bool { return t <= after })
}

// Undone returns the erasures that the state after a commit of the plan lacks: the later ones, and those of other branches. The
// state does not depend on their objects, so it returns their faults apart from other errors.
func (p *Plan) Undone(ctx context.Context, reached Point) (undone Erasures, faults []error, err error) {
	var objects []Object
	shared := p.Timeline.shared()
	for _, t := range p.catalog.family(p.Timeline) {
		faults = append(faults, t.lostErasures(min(shared[t], reached.Position))...)
		for _, o := range t.objects {
			restored := o.First <= min(shared[t], reached.Position)
			mirrored := t.mirrors(p.Timeline) && o.Offset <= reached.Offset
			if o.Kind == Erasure && !restored && !mirrored {
				objects = append(objects, o)
			}
		}
	}
	undone = Erasures{}
	err = readEach(ctx, p.catalog.store, objects, func(o Object, hashes []byte, err error) error {
		if isFault(err) {
			faults = append(faults, err)
			return nil
		}
		key := p.catalog.byID[o.Timeline].Header.Key
		if undone[key] == nil {
			undone[key] = map[string]Time{}
		}
		for hash := range slices.Chunk(hashes, sha256.Size) {
			undone[key][string(hash)] = o.To
		}
		return err
	})
	for i, fault := range faults {
		faults[i] = fmt.Errorf("%w, so this may undo an erasure that cannot be named", fault)
	}
	return undone, faults, err
}

// erasures returns each object of t whose name announces erasures, with those that the archive has.
func (t *Timeline) erasures() iter.Seq2[*Object, []*Object] {
	var all []*Object
	for i, o := range t.objects {
		if o.Kind == Erasure {
			all = append(all, &t.objects[i])
		}
	}
	slices.SortFunc(all, func(a, b *Object) int { return cmp.Compare(a.First, b.First) })
	from := func(position uint64) int {
		return sort.Search(len(all), func(i int) bool { return all[i].First >= position })
	}
	return func(yield func(*Object, []*Object) bool) {
		for i, o := range t.objects {
			announces := (o.Kind == Commits || o.Kind == Gap) && o.Number > 0
			if announces && !yield(&t.objects[i], all[from(o.First):from(o.Last+1)]) {
				return
			}
		}
	}
}

// lostErasures returns the faults of the missing erasures of t that may follow a position.
func (t *Timeline) lostErasures(after uint64) (faults []error) {
	for o, found := range t.erasures() {
		if o.Last > after && len(found) < int(o.Number) {
			faults = append(faults, lostErasure(*o))
		}
	}
	return faults
}

// lostErasure returns the fault for an object o that announces more erasures than the archive
// contains.
func lostErasure(o Object) error {
	return &Fault{o.Timeline.String() + "/erasure-*", fmt.Sprintf("missing for a commit from %d to %d", o.First, o.Last)}
}
