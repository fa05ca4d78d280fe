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

// laneOf returns the lane of a key. No common producer chooses partitions by this hash. If one did,
// the keys of a partition would share few lanes.
func laneOf(key []byte) int { return int(crc32.Checksum(key, castagnoli) % laneCount) }

// laneName returns the key of a lane's entity. That of the topic's origin is the name of the topic.
func laneName(topic string, partition, lane int) string {
	return fmt.Sprintf("%s/%d/%d", topic, partition, lane)
}

// An origin says what the offsets of a topic mean, and where its consumption has begun.
type origin struct {
	Version int    `json:"version"`
	TopicID string `json:"topic"` // empty while the consumer waits for the topic to be created
	// Starts has the mark of each partition below which records are left out. Partitions that
	// were added later begin at 0.
	Starts  []kafka.Mark `json:"starts"`
	Stopped string       `json:"stopped,omitempty"` // why no server may go on
	// Resumes makes the origin after a resume differ from all earlier ones. Otherwise a delayed
	// commit of the stop would find the origin that it expects, and stop the topic again.
	Resumes int `json:"resumes,omitempty"`
}

// A position is the progress of a lane; see the package comment.
type position struct {
	Version int    `json:"version"`
	TopicID string `json:"topic"`
	Epoch   int32  `json:"epoch"` // says which records the offsets mean; see [kafka.Mark]
	Next    int64  `json:"next"`
	// Rejected has the first records from Next on, if they are bad. They never run. All of them
	// have the epoch of the position.
	Rejected []rejection `json:"rejected,omitempty"`
}

// A rejection is the reason why a record becomes a dead letter.
type rejection struct {
	Offset int64  `json:"offset"`
	Reason string `json:"reason"`
}

// Limits of rejections, in bytes. JSON takes at most six bytes for one, and twice that in the
// arguments of a request, which have two positions. Those must fit into lane.PositionRoom.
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

// positionOf returns what the stored text of a lane means under the origin o.
func (o *origin) positionOf(partition int, stored string) (position, error) {
	var p position
	if err := decode(stored, &p); err != nil {
		return p, err
	}
	if p.TopicID != o.TopicID { // the lane is new, or the topic is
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

// marks returns where a lane reads on, and how far it has read with the rejected records.
func (p position) marks() [2]kafka.Mark {
	read := p.Next
	for _, r := range p.Rejected {
		read = max(read, r.Offset+1)
	}
	return [2]kafka.Mark{{Offset: p.Next, Epoch: p.Epoch}, {Offset: read, Epoch: p.Epoch}}
}

// realigned returns p after Kafka has lost records that the lane has read. broken is the first
// mark of p that does not hold, and m is the mark before the first record written after the loss.
//
// The result has a later epoch than p, or else fewer rejections. So a delayed commit that expects
// p does nothing.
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
