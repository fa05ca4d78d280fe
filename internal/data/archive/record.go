// This file encodes commits, for objects and for the spool of a server.

package archive

import (
	"encoding/binary"
	"hash/crc32"
)

// A Point identifies a commit, and the state after it.
type Point struct {
	Timeline ID
	Position uint64
	Time     Time   // it grows with the position, except after a gap
	Offset   uint64 // how far a mirror had read the feed of its cluster
}

// recordHead is the length of what precedes a write batch: its point and its length. A CRC-32C of both follows the batch.
const recordHead = 40

// AppendRecord appends the record of a commit to b.
func AppendRecord(b []byte, p Point, batch []byte) []byte {
	start := len(b)
	for _, n := range [...]uint64{uint64(p.Timeline), p.Position, uint64(p.Time), p.Offset, uint64(len(batch))} {
		b = binary.BigEndian.AppendUint64(b, n)
	}
	b = append(b, batch...)
	return binary.BigEndian.AppendUint32(b, crc32.Checksum(b[start:], castagnoli))
}

// CutRecord decodes the first record in b. If that is incomplete or damaged, it returns the zero Point, which is of no commit.
func CutRecord(b []byte) (p Point, batch, rest []byte) {
	field := func(i int) uint64 { return binary.BigEndian.Uint64(b[8*i:]) }
	room := len(b) - recordHead - crc32.Size
	if room < 0 || field(4) > uint64(room) {
		return Point{}, nil, nil
	}
	end := recordHead + field(4)
	if binary.BigEndian.Uint32(b[end:]) != crc32.Checksum(b[:end], castagnoli) {
		return Point{}, nil, nil
	}
	return Point{ID(field(0)), field(1), Time(field(2)), field(3)}, b[recordHead:end:end], b[end+crc32.Size:]
}
