// This file records the entities that a process has touched.

package track

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"maps"
	"slices"
	"sort"
	"strings"
)

const (
	digestSize = 8       // bytes at the beginning of the SHA-256 of a key
	filterSize = 1 << 13 // bytes; each two bytes of a digest select one of their bits
)

// A keySet is a set of keys. Each turn stores it, so its size is bounded: it is the sorted digests of the keys, until these take filterSize bytes.
// From then on, it is a Bloom filter of that size.
type keySet []byte

func digestOf(key string) []byte {
	sum := sha256.Sum256([]byte(key))
	return sum[:digestSize]
}

// find reports whether s has a digest. Unless s is a filter, at is the offset at which the digest belongs.
func (s keySet) find(digest []byte) (at int, found bool) {
	if len(s) < filterSize {
		at, found = sort.Find(len(s)/digestSize, func(i int) int { return bytes.Compare(digest, s[i*digestSize:][:digestSize]) })
		return at * digestSize, found
	}
	for pair := range slices.Chunk(digest, 2) {
		if bit := binary.BigEndian.Uint16(pair); s[bit/8]&(1<<(bit%8)) == 0 {
			return 0, false
		}
	}
	return 0, true
}

// with returns a copy of s with a digest that it lacks. at is the result of find.
func (s keySet) with(digest []byte, at int) keySet {
	if len(s) >= filterSize {
		return slices.Clone(s).mark(digest)
	}
	if s = slices.Concat(s[:at], digest, s[at:]); len(s) < filterSize {
		return s
	}
	return make(keySet, filterSize).mark(s)
}

// mark adds digests to the filter s, and returns it.
func (s keySet) mark(digests []byte) keySet {
	for ; len(digests) >= 2; digests = digests[2:] {
		bit := binary.BigEndian.Uint16(digests)
		s[bit/8] |= 1 << (bit % 8)
	}
	return s
}

// Touch records that the process has used the entity of the given type and key. It reports whether that changes t.
func (t *Track) Touch(ty, key string) bool {
	digest := digestOf(key)
	at, found := t.Touched[ty].find(digest)
	if found {
		return false
	}
	touched := make(map[string]keySet, len(t.Touched)+1)
	maps.Copy(touched, t.Touched)
	touched[ty] = touched[ty].with(digest, at)
	t.Touched = touched
	return true
}

// HasTouched reports whether the process has used the entity Type/key, or any entity of a Type. It misses none, but if the process has used 1,024
// or more of that type, it may also report others.
func (t *Track) HasTouched(entity string) bool {
	ty, key, one := strings.Cut(entity, "/")
	keys, found := t.Touched[ty]
	if found && one {
		_, found = keys.find(digestOf(key))
	}
	return found
}
