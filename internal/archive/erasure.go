// This file recognizes erased entities without storing their keys.

package archive

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"slices"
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

// Others returns the times of the erasures of all but the given entities, in order.
func (e Erasures) Others(entities map[string]Time) (others []Time) {
	for key, times := range e {
		times = maps.Clone(times)
		for entity := range entities {
			delete(times, string(DigestOf(entity).Hash(key)))
		}
		others = slices.AppendSeq(others, maps.Values(times))
	}
	slices.Sort(others)
	return others
}

// Undone returns the erasures that the state after a commit of the plan lacks: the later ones, and those of other branches.
func (p *Plan) Undone(ctx context.Context, reached Point) (Erasures, error) {
	var objects []Object
	shared := p.Timeline.shared()
	for _, t := range p.catalog.family(p.Timeline) {
		for _, o := range t.objects {
			restored := o.First <= min(shared[t], reached.Position)
			mirrored := t.mirrors(p.Timeline) && o.To <= reached.Time
			if o.Kind == Erasure && !restored && !mirrored {
				objects = append(objects, o)
			}
		}
	}
	undone := Erasures{}
	return undone, readEach(ctx, p.catalog.store, objects, func(o Object, hashes []byte, err error) error {
		if isFault(err) {
			return fmt.Errorf("%w, so it is not known what was erased at %v: put back a copy of it, or move it away", err, o.To)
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
}
