// This file encodes records.

package chain

import (
	"bytes"
	"encoding/binary"
	"fmt"
)

// A Kind is the meaning of a record.
type Kind byte

// The kinds of records. Their numbers are stored.
const (
	Notice Kind = iota // describes a standby, and is never valid
	Empty              // confirms that its writer leads: for reads, and as the heartbeat
	Chunk              // a part of a write batch, which the next valid record continues
	Batch              // a write batch, or its last part
	Term               // describes the leader: a claim, the announcement of a snapshot, or a resignation
)

// A Record is a record of the log.
type Record struct {
	Kind        Kind
	ID, Follows ID
	Data        []byte
}

// An encoded record is the magic text, the version, the kind, both ids, and the data.
const (
	magic      = "sfc-log"
	version    = 1
	idSize     = 24
	headerSize = len(magic) + 2 + 2*idSize
)

// Encode returns the value of r in Kafka.
func (r Record) Encode() []byte {
	b := append(append(make([]byte, 0, headerSize+len(r.Data)), magic...), version, byte(r.Kind))
	for _, id := range [...]ID{r.ID, r.Follows} {
		b = binary.BigEndian.AppendUint64(append(b, id.Writer[:]...), id.Sequence)
	}
	return append(b, r.Data...)
}

// Decode is the inverse of [Record.Encode]. A value that no server has written becomes an empty notice, so it is ignored.
func Decode(value []byte) (Record, error) {
	b, ours := bytes.CutPrefix(value, []byte(magic))
	if !ours || len(value) < headerSize {
		return Record{}, nil
	}
	if b[0] != version || Kind(b[1]) > Term {
		return Record{}, fmt.Errorf("it has the version %d and the kind %d, which this release of sfc does not know: upgrade this server", b[0], b[1])
	}
	return Record{Kind(b[1]), decodeID(b[2:]), decodeID(b[2+idSize:]), value[headerSize:]}, nil
}

func decodeID(b []byte) ID { return ID{[16]byte(b), binary.BigEndian.Uint64(b[16:])} }
