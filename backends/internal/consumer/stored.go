// This file defines what the entities of a topic store. All of it is the stored format "lanes v1".

package consumer

import (
	"encoding/json"
	"fmt"
	"hash/crc32"
	"slices"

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
	// Starts has the offset of each partition below which records are left out. Partitions that
	// were added later begin at 0.
	Starts []int64 `json:"starts"`
	// Truncations has, by partition, the ends to which Kafka has cut it back. Kafka uses the
	// offsets above such an end again, so a position that is older than the truncation counts as
	// that end.
	Truncations map[int][]int64 `json:"truncations,omitempty"`
	Stopped     string          `json:"stopped,omitempty"` // why no server may go on
}

// A position is the progress of a lane; see the package comment.
type position struct {
	Version     int    `json:"version"`
	TopicID     string `json:"topic"`
	Truncations int    `json:"truncations,omitempty"` // how many of the partition it has seen
	Next        int64  `json:"next"`
	// Rejected has the first records from Next on, if they are bad. They never run.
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
	if err := json.Unmarshal([]byte(text), &head); err != nil || head.Version != formatVersion {
		return fmt.Errorf("the stored position %.100q is not of version %d: run the release of sfc that has written it", text, formatVersion)
	}
	return json.Unmarshal([]byte(text), v)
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
	ends := o.Truncations[partition]
	for _, end := range ends[min(p.Truncations, len(ends)):] {
		p.Next = min(p.Next, end)
		p.Rejected = slices.DeleteFunc(p.Rejected, func(r rejection) bool { return r.Offset >= end })
	}
	if partition < len(o.Starts) {
		p.Next = max(p.Next, o.Starts[partition])
	}
	p.Version, p.TopicID, p.Truncations = formatVersion, o.TopicID, len(ends)
	return p.at(p.Next), nil
}

// at returns p with the next offset that is given, and without the rejections below it.
func (p position) at(next int64) position {
	p.Next = next
	p.Rejected = slices.DeleteFunc(slices.Clone(p.Rejected), func(r rejection) bool { return r.Offset < next })
	return p
}
