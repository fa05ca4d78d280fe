// This file defines what the archiver stores in a database.

package archiver

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/batchrepr"

	"github.com/stateful-entities/sfc/internal/data/archive"
)

// The keys all begin with z, which the storage engine does not use.
var (
	keyStamp   = []byte("z stamp v1")   // a stamp, in big-endian
	keyLineage = []byte("z lineage v1") // the lineage of the stamp's timeline, as JSON
	keyMemory  = []byte("z memory v1")  // a memory, as JSON
	// keySeal has the [Database.Sequence] at which the database was last known to be in the state of its stamp. It is not replicated.
	keySeal = []byte("z seal v1")
	// prefixErasure and a position lead to the stamp of that commit and its hashes, until they are uploaded. They outlast a full spool.
	prefixErasure = []byte("z erasure v1")
)

func erasureKey(position uint64) []byte {
	return binary.BigEndian.AppendUint64(slices.Clip(prefixErasure), position)
}

// A stamp is set by each batch of a writer.
type stamp struct {
	archive.Point
	Shipped uint64 // the commits up to this position are uploaded or given up
}

func (s stamp) encode() []byte {
	b, _ := binary.Append(nil, binary.BigEndian, s) // the type has a fixed size
	return b
}

func (s *stamp) decode(b []byte) error {
	_, err := binary.Decode(b, binary.BigEndian, s)
	return err
}

// stampOf returns the stamp in an encoded batch, or the zero value.
func stampOf(batch []byte) (s stamp, err error) {
	for r := batchrepr.Read(batch); ; {
		_, key, value, ok, err := r.Next()
		if !ok {
			return s, err
		}
		if bytes.Equal(key, keyStamp) {
			err := s.decode(value)
			return s, err
		}
	}
}

// OnlyRemembers reports whether an encoded batch changes nothing but the memory of the archive's
// listings. Such a batch does not advance the position, and describes the archive, not the data. So
// a replicated log may lose the batch. At worst, a folder that lacks the batch reports an expired
// base as lost.
func OnlyRemembers(batch []byte) bool {
	r := batchrepr.Read(batch)
	for _, want := range [][]byte{keyMemory, keyStamp} {
		_, key, _, _, _ := r.Next() // A damaged batch has no key, and fails when it is applied.
		if !bytes.Equal(key, want) {
			return false
		}
	}
	return len(r) == 0
}

// load passes the value of a key to decode, if there is one.
func load(db pebble.Reader, key []byte, decode func([]byte) error) error {
	value, closer, err := db.Get(key)
	if errors.Is(err, pebble.ErrNotFound) {
		return nil
	}
	if err != nil {
		return err
	}
	return errors.Join(decode(value), closer.Close())
}

// seal adds to b that the database is in the state of its stamp once b is committed. It returns the value of keySeal.
func seal(db Database, b *pebble.Batch) (uint64, error) {
	sequence := db.Sequence() + uint64(b.Count()) + 1
	return sequence, b.Set(keySeal, binary.BigEndian.AppendUint64(nil, sequence), nil)
}

// restamp commits a stamp to a database that is in its state.
func restamp(db Database, s stamp) error {
	b := db.NewBatch()
	err := b.Set(keyStamp, s.encode(), nil)
	if err == nil {
		_, err = seal(db, b)
	}
	if err == nil {
		err = db.Commit(b, pebble.Sync)
	}
	return errors.Join(err, b.Close())
}

// Restored checks that a restored database is at the commit p, and lets a new timeline continue there.
// ends is the result of [archive.Plan.Ends].
func Restored(db Database, p archive.Point, ends map[archive.ID]uint64) error {
	var s stamp
	if err := load(db, keyStamp, s.decode); err != nil {
		return err
	}
	if s.Point != p {
		return fmt.Errorf("the objects lead to position %d of timeline %v, not to %d of %v", s.Position, s.Timeline, p.Position, p.Timeline)
	}
	var m memory
	if err := load(db, keyMemory, m.decode); err != nil {
		return err
	}
	m.Ends = ends
	b := db.NewBatch()
	err := m.addTo(b)
	if err == nil {
		err = db.Commit(b, pebble.NoSync)
	}
	return errors.Join(err, b.Close(), restamp(db, stamp{p, p.Position}))
}
