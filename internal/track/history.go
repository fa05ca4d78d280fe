// This file encodes the history of a process. Each turn stores all of it, so it is compact, and steps are added without decoding the others.
//
// A history is a list of unsigned varints: its version, the number of steps that were removed, and the number that follow. Each step is its
// length, its numbers, and then its texts, each after its length.

package track

import (
	"encoding/binary"
	"strings"
	"time"
)

const (
	version = 1
	// MaxSteps is the number of steps that a history keeps. They are the latest.
	MaxSteps = 64
	maxText  = 200 // bytes of an error
)

// A Kind says what has happened in a step. The values are stored.
type Kind uint8

// The kinds of steps.
const (
	Transaction Kind = iota
	Outside          // an outside call has begun
	Answered         // it has returned
	GivenUp          // its context has ended
	Wait
	Start // of another process
	Failed
	Retried
	Restarted
)

func (k Kind) String() string {
	if names := [...]string{"transaction", "outside", "answered", "given up", "wait", "start", "failed", "retried", "restarted"}; int(k) < len(names) {
		return names[k]
	}
	return "unknown"
}

// A Step is an entry in a history.
type Step struct {
	Kind     Kind
	Time     int64  `json:",omitempty"` // in nanoseconds since 1970
	Call     uint64 `json:",omitempty"` // the number of an outside call; 0 in a process without goroutines
	Attempts int    `json:",omitempty"`
	At       string `json:",omitempty"` // file:line
	Function string `json:",omitempty"`
	Entity   string `json:",omitempty"` // Type/key
	Error    string `json:",omitempty"`
	Last     string `json:",omitempty"` // as in [Outcome]
}

func (s *Step) texts() [5]*string {
	return [...]*string{&s.At, &s.Function, &s.Entity, &s.Error, &s.Last}
}

func shortened(text string) string {
	if len(text) <= maxText {
		return text
	}
	return strings.ToValidUTF8(text[:maxText], "") + "…"
}

// Note adds a step to t.Pending, unless the history is off.
func (t *Track) Note(s Step) {
	if t.On {
		s.Error = shortened(s.Error)
		t.Pending = append(t.Pending, s)
	}
}

// Commit moves t.Pending into the history, as steps at the given time.
func (t *Track) Commit(now time.Time) {
	if len(t.Pending) == 0 {
		return
	}
	removed, count, old := header(t.History)
	added := t.Pending[max(0, len(t.Pending)-MaxSteps):]
	for removed += len(t.Pending) - len(added); count+len(added) > MaxSteps; count, removed = count-1, removed+1 {
		old.bytes()
	}
	b := append(make([]byte, 0, 16+len(old)+80*len(added)), version)
	b = append(binary.AppendUvarint(binary.AppendUvarint(b, uint64(removed)), uint64(count+len(added))), old...)
	for _, s := range added {
		step := make([]byte, 0, 128)
		for _, n := range [...]uint64{uint64(s.Kind), uint64(now.UnixNano()), s.Call, uint64(s.Attempts)} {
			step = binary.AppendUvarint(step, n)
		}
		for _, text := range s.texts() {
			step = append(binary.AppendUvarint(step, uint64(len(*text))), *text...)
		}
		b = append(binary.AppendUvarint(b, uint64(len(step))), step...)
	}
	t.History, t.Pending = b, nil
}

// Steps returns the steps in the history, and the number of earlier ones that it has lost.
func (t *Track) Steps() (steps []Step, removed int) {
	removed, _, rest := header(t.History)
	for len(rest) > 0 {
		r := rest.bytes()
		s := Step{Kind: Kind(r.number()), Time: int64(r.number()), Call: r.number(), Attempts: int(r.number())}
		for _, text := range s.texts() {
			*text = string(r.bytes())
		}
		steps = append(steps, s)
	}
	return steps, removed
}

// header splits a history. One of another version counts as empty.
func header(r reader) (removed, count int, steps reader) {
	if r.number() != version {
		return 0, 0, nil
	}
	removed, count = int(r.number()), int(min(r.number(), MaxSteps))
	return removed, count, r
}

// A reader returns zero values from the end of its input on, and from any damage.
type reader []byte

func (r *reader) number() uint64 {
	x, n := binary.Uvarint(*r)
	if n <= 0 {
		n = len(*r)
	}
	*r = (*r)[n:]
	return x
}

func (r *reader) bytes() (b reader) {
	n := r.number()
	n = min(n, uint64(len(*r)))
	b, *r = (*r)[:n], (*r)[n:]
	return b
}
