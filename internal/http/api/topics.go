// This file has the requests that concern the Kafka topics of a program.

package api

import (
	"context"
	"net/http"
	"net/url"
)

// The values of Topic.State.
const (
	TopicConsuming = "consuming"
	TopicFailing   = "failing" // the server tries again by itself
	TopicStopped   = "stopped" // until an operator resumes it
	TopicHeld      = "held"    // processes are on hold, or the server is a standby
	TopicOff       = "off"     // the server has no Kafka
)

// A Topic describes the consumption of a topic. GET /topics returns a list of them as its result.
type Topic struct {
	Name     string `json:"name"`
	Function string `json:"function"`
	State    string `json:"state"`
	Detail   string `json:"detail,omitempty"` // why the state is not "consuming"

	Brokers         string `json:"brokers,omitempty"`
	Group           string `json:"group,omitempty"`
	DeadLetterTopic string `json:"deadLetterTopic,omitempty"`
	// Lag is the number of records after the committed offsets of the consumer group. DeadLetters is
	// the number of records in the dead-letter topic. Each is nil if it is not known.
	Lag         *int64 `json:"lag,omitempty"`
	DeadLetters *int64 `json:"deadLetters,omitempty"`
}

// A TopicRecord is a record that a test sends to the function of a topic.
type TopicRecord struct {
	Key     []byte        `json:"key"`
	Value   []byte        `json:"value"` // nil for a tombstone
	Headers []TopicHeader `json:"headers"`
}

// A TopicHeader is a header of a [TopicRecord].
type TopicHeader struct {
	Name  string `json:"name"`
	Value []byte `json:"value"`
}

// SendRecord passes a record to the function of a topic, on a server with a virtual clock.
func (c *Client) SendRecord(ctx context.Context, topic string, r TopicRecord) (Answer, error) {
	return c.post(ctx, "/topics/"+url.PathEscape(topic)+"/records", http.Header{}, r)
}

// ResumeTopic restarts the consumption of a stopped topic, with the records that Kafka still has.
func (c *Client) ResumeTopic(ctx context.Context, topic string) (Answer, error) {
	return c.answer(c.Raw(ctx, http.MethodPost, "/topics/"+url.PathEscape(topic)+"/resume", nil, nil))
}
