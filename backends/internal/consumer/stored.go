// This file defines what the entities of a topic store. All of it is the stored format "lanes v1".

package consumer

import (
	"encoding/json"
	"fmt"
	"hash/crc32"
	"slices"

	"github.com/stateful-entities/sfc/internal/deploy/kafka"
	"github.com/stateful-entities/sfc/internal/http/webhook"
)

const (
	formatVersion = 1
	laneCount     = 16 // of each partition
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// laneOf returns the lane of a key. It uses a hash that no common producer uses to choose
// partitions. With the same hash, the keys of one partition would fall into only a few lanes.
func laneOf(key []byte) int { return int(crc32.Checksum(key, castagnoli) % laneCount) }

// laneName returns the key of a lane's entity. The entity with the topic's origin has the bare name
// of the topic as its key.
func laneName(topic string, partition, lane int) string {
	return fmt.Sprintf("%s/%d/%d", topic, partition, lane)
}

// An origin identifies the Kafka topic to which the lanes' offsets refer, and records where the
// consumption of that topic has begun.
type origin struct {
	Version int    `json:"version"`
	TopicID string `json:"topic"` // empty while the consumer waits for the topic to be created
	// Starts has, for each partition, the mark below which records are skipped. Partitions that were
	// added later begin at 0.
	Starts  []kafka.Mark `json:"starts"`
	Stopped string       `json:"stopped,omitempty"` // why no server may go on
	// Resumes counts the resumes, so that the origin after a resume differs from all earlier origins.
	// Otherwise a delayed commit that stops the topic would find the origin that it expects, and would
	// stop the topic again.
	Resumes int `json:"resumes,omitempty"`
}

// A position is the progress of a lane; see the package comment.
type position struct {
	Version int    `json:"version"`
	TopicID string `json:"topic"`
	Epoch   int32  `json:"epoch"` // says which records the offsets mean; see [kafka.Mark]
	Next    int64  `json:"next"`
	// Rejected lists the bad records that the lane has next, from Next on. These records never run.
	// All of them have the epoch of the position.
	Rejected []rejection `json:"rejected,omitempty"`
}

// A rejection is the reason why a record becomes a dead letter.
type rejection struct {
	Offset int64  `json:"offset"`
	Reason string `json:"reason"`
}

// Limits of rejections, in bytes. JSON needs at most six bytes to escape one byte, and twice that
// in the arguments of a request. The arguments contain two positions, which must fit into
// lane.PositionRoom.
const (
	maxReason   = 1000
	maxRejected = 7 << 10 // in JSON
)

// encode returns an origin, a position or a part of one as JSON.
func encode(v any) string {
	text, _ := webhook.Marshal(v) // these types have only numbers and strings
	return string(text)
}

// decode reads an origin or a position. The empty text leaves v as it is.
func decode(text string, v any) error {
	if text == "" {
		return nil
	}
	var head struct{ Version int }
	err := json.Unmarshal([]byte(text), &head)
	if err == nil && head.Version == formatVersion {
		err = json.Unmarshal([]byte(text), v)
	}
	if err != nil || head.Version != formatVersion {
		return fmt.Errorf("the stored position %.100q is not of version %d: run the release of sfc that has written it", text, formatVersion)
	}
	return nil
}

// positionOf decodes the stored position of a lane, and adjusts it to the origin o. A position of
// another topic id, or one before the partition's start, becomes the start.
func (o *origin) positionOf(partition int, stored string) (position, error) {
	var p position
	if err := decode(stored, &p); err != nil {
		return p, err
	}
	if p.TopicID != o.TopicID { // the lane is new, or the topic was created again
		p = position{}
	}
	if start := o.startOf(partition); p.Next < start.Offset {
		p = p.at(kafka.Mark{Offset: start.Offset, Epoch: max(p.Epoch, start.Epoch)})
	}
	p.Version, p.TopicID = formatVersion, o.TopicID
	return p, nil
}

// startOf returns the mark below which the records of a partition are left out.
func (o *origin) startOf(partition int) kafka.Mark {
	if partition < len(o.Starts) {
		return o.Starts[partition]
	}
	return kafka.Mark{}
}

// marks returns two marks: where the lane continues, and how far it has read if its rejected
// records count as read.
func (p position) marks() [2]kafka.Mark {
	read := p.Next
	for _, r := range p.Rejected {
		read = max(read, r.Offset+1)
	}
	return [2]kafka.Mark{{Offset: p.Next, Epoch: p.Epoch}, {Offset: read, Epoch: p.Epoch}}
}

// realigned returns p, adjusted for Kafka's loss of records that the lane has read. broken is the
// first mark of p that no longer matches the partition, and m is the mark before the first record
// that was written after the loss.
//
// The result has a later epoch than p, or else fewer rejections. So it always differs from p, and a
// delayed commit that expects p does nothing.
func (p position) realigned(broken, m kafka.Mark) position {
	losesOnlyRejected := p.Next < m.Offset && m.Offset < broken.Offset
	if !losesOnlyRejected {
		p.Next, p.Epoch, p.Rejected = m.Offset, m.Epoch, nil
	}
	p.Rejected = slices.DeleteFunc(slices.Clone(p.Rejected), func(r rejection) bool { return r.Offset >= m.Offset })
	return p
}

// at returns p at the given mark, without the rejections before it.
func (p position) at(m kafka.Mark) position {
	p.Next, p.Epoch = m.Offset, m.Epoch
	p.Rejected = slices.DeleteFunc(slices.Clone(p.Rejected), func(r rejection) bool { return r.Offset < m.Offset })
	return p
}
