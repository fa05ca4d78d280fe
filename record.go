// This file describes the records of Kafka topics.

package sfc

import "time"

// A Record describes the Kafka record whose value a function receives. The function of a topic can
// take it after the value:
//
//	func OnReading(r *Reading, record sfc.Record) error
type Record struct {
	Topic     string
	Partition int
	Offset    int64
	Time      time.Time // the record's timestamp, in UTC; zero if it has none
	Key       []byte    // nil if the record has none
	Headers   []Header  // in their order; several may have the same name
}

// A Header is a header of a [Record].
type Header struct {
	Name  string
	Value []byte
}
