// This file defines the questions that gateways ask the shards of the mirror, and the replies.

package feed

import (
	"bytes"
	"encoding/json"
	"time"

	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
)

// The keys of barriers. A barrier has an empty value, so earlier releases skip it, whatever its
// key.
const (
	questionsPrefix = "questions v1 " // followed by a JSON array of questions
	cutKey          = "cut v1"
)

// A Question asks shards to carry out an operation at a barrier.
type Question struct {
	Asker  string `json:"asker"`
	Number uint64 `json:"number"` // a retry gets a new number

	// The other fields are zero if the question is only for the asker's own shards, which find the
	// details in the asker's memory.

	Operation string          `json:"operation,omitempty"`
	Arguments json.RawMessage `json:"arguments,omitempty"`
	Shards    []int           `json:"shards,omitempty"`
	Replicas  map[int]string  `json:"replicas,omitempty"` // by shard: the only gateway that is asked
	Hash      string          `json:"hash,omitempty"`     // if set, only this program may answer
	Deadline  time.Time       `json:"deadline,omitzero"`  // after which nobody waits for a first reply
}

// Marshal is like [json.Marshal], but does not escape HTML characters, so it leaves embedded JSON
// as it is.
func Marshal(v any) ([]byte, error) {
	var text bytes.Buffer
	e := json.NewEncoder(&text)
	e.SetEscapeHTML(false)
	err := e.Encode(v)
	return bytes.TrimSpace(text.Bytes()), err
}

// AppendQuestions appends one barrier with questions, and returns the barrier's offset.
func AppendQuestions(l Log, list []Question) (int64, error) {
	text, err := Marshal(list)
	if err != nil {
		return 0, err
	}
	return l.Append(append([]byte(questionsPrefix), text...), []byte{})
}

// QuestionsIn returns what [AppendQuestions] has written in a record. It returns nil for other
// records.
func QuestionsIn(r kafka.Record) (list []Question) {
	text, ok := bytes.CutPrefix(r.Key, []byte(questionsPrefix))
	if !ok || len(r.Value) > 0 || json.Unmarshal(text, &list) != nil {
		return nil
	}
	return list
}

// AppendCut appends a barrier at which all shards commit, so that their archives have a common
// state.
func AppendCut(l Log) error {
	_, err := l.Append([]byte(cutKey), []byte{})
	return err
}

// IsCut reports whether [AppendCut] has written a record.
func IsCut(r kafka.Record) bool { return len(r.Value) == 0 && string(r.Key) == cutKey }

// A Reply is a record in the log of replies. The record's key is the name of the asker, and its
// value is a line of JSON followed by Chunk.
type Reply struct {
	Version int    `json:"version"`
	Number  uint64 `json:"number"` // of the question
	Shard   int    `json:"shard"`
	Replica string `json:"replica"` // the gateway that replies
	Attempt uint64 `json:"attempt"` // is random, and the same in all records of one result
	Epoch   int64  `json:"epoch"`
	Hash    string `json:"hash"` // of the gateway's program

	Kind  ReplyKind  `json:"kind"`
	Error *sfc.Error `json:"error,omitempty"`
	Chunk []byte     `json:"-"` // a piece of the result's JSON
}

// A ReplyKind says what a reply means.
type ReplyKind string

// The kinds of replies.
const (
	Working ReplyKind = "working" // the result will follow; the reply may have its next chunk
	Done    ReplyKind = "done"    // the reply has the last chunk, or the operation's error
	Fault   ReplyKind = "fault"   // this replica cannot answer, but another one may
	Stalled ReplyKind = "stalled" // the serial order has not reached the barrier; the error says why
)

const replyVersion = 1

// AppendReply appends a reply, in several records if its chunk is long.
func AppendReply(l Log, asker string, r Reply) error {
	for rest, kind := r.Chunk, r.Kind; ; {
		size := min(len(rest), ChunkSize)
		r.Version, r.Kind = replyVersion, kind
		if size < len(rest) {
			r.Kind = Working
		}
		head, err := json.Marshal(r)
		if err == nil {
			_, err = l.Append([]byte(asker), append(append(head, '\n'), rest[:size]...))
		}
		rest = rest[size:]
		if err != nil || len(rest) == 0 {
			return err
		}
	}
}

// ReplyIn returns the reply in a record, and whether it has one.
func ReplyIn(record kafka.Record) (r Reply, ok bool) {
	head, chunk, _ := bytes.Cut(record.Value, []byte("\n"))
	err := json.Unmarshal(head, &r)
	r.Chunk = chunk
	return r, err == nil && r.Version == replyVersion
}
