// Package streams notes which records of its topics have taken effect, and in which order.
package streams

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/stateful-entities/sfc"
)

// A Stream has what the records with one key have brought.
//
//sfc:entity
type Stream struct {
	ID    string
	Seen  []int
	Notes []string
}

func (s *Stream) Key() string      { return s.ID }
func NewStream(id string) *Stream  { return &Stream{ID: id} }
func (s *Stream) Add(n int)        { s.Seen = append(s.Seen, n) }
func (s *Stream) Note(text string) { s.Notes = append(s.Notes, text) }

func stream(id string) *Stream {
	if s := sfc.Get[Stream](id); sfc.Exists(s) {
		return s
	}
	return NewStream(id)
}

// An Event is a number, and what to do after it was added to its stream.
type Event struct {
	N  int
	Do string
}

// OnEvent has an effect before it fails, which must be rolled back.
func OnEvent(e Event, r sfc.Record) error {
	stream(string(r.Key)).Add(e.N)
	switch e.Do {
	case "share":
		stream("shared").Note("x")
	case "fail":
		return errors.New("asked to fail")
	case "panic":
		panic("asked to panic")
	case "miss":
		sfc.Get[Stream]("missing").Add(e.N)
	case "spin":
		for e.N >= 0 {
			e.N |= 1
		}
	case "wait":
		if !sfc.Exists(sfc.Get[Stream]("open")) {
			return fmt.Errorf("closed: %w", &sfc.Error{Code: "Unavailable"})
		}
	}
	return nil
}

type Payload []byte

// OnRaw notes all that it gets.
func OnRaw(ctx context.Context, value Payload, r sfc.Record) {
	text := fmt.Sprintf("%s %s/%d@%d %q=%q %t", sfc.Caller(ctx), r.Topic, r.Partition, r.Offset, r.Key, value, value == nil)
	for _, h := range r.Headers {
		text += fmt.Sprintf(" %s:%s", h.Name, h.Value)
	}
	stream("raw").Note(fmt.Sprint(text, " ", time.Since(r.Time).Abs() < time.Hour))
}

// OnJob is a workflow.
//
//sfc:process
func OnJob(ctx context.Context, id string) error {
	time.Sleep(10 * time.Millisecond)
	if id == "bad" {
		return errors.New("asked to fail")
	}
	if id == "canceled" {
		return fmt.Errorf("gave up: %w", context.Canceled)
	}
	stream(id).Note("done")
	return ctx.Err()
}

// OnChore is a workflow that never waits.
//
//sfc:process
func OnChore(id string) error {
	stream(id).Note("begun")
	return context.Canceled
}

// Post is OnEvent for clients, to compare the speed.
func Post(key string, e Event) error { return OnEvent(e, sfc.Record{Key: []byte(key)}) }
