// This file encodes the history of a process. Each turn stores all of it, so it is compact.
//
// A history is a list of unsigned varints: its version, the number of steps that were removed, and the number that follow. Each step is its
// length, its numbers, and then its texts, each after its length.

package track

import (
	"bytes"
	"encoding/binary"
	"slices"
	"strings"
	"time"
)

const (
	version = 1
	// MaxSteps is the number of steps that a history keeps. See [thin].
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
	Returned // the function of a go statement has returned an error, which is dropped
)

func (k Kind) String() string {
	if names := [...]string{"transaction", "outside", "answered", "given up", "wait", "start", "failed", "retried", "restarted", "returned"}; int(k) < len(names) {
		return names[k]
	}
	return "unknown"
}

// A Step is an entry in a history.
type Step struct {
	Kind     Kind
	Time     int64  `json:",omitempty"` // in nanoseconds since 1970
	Since    int64  `json:",omitempty"` // for Answered and GivenUp: when the call began, if the history still had that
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
	steps := append(make([]byte, 0, len(old)+80*len(t.Pending)), old...)
	for _, s := range t.Pending {
		if s.Kind == Answered || s.Kind == GivenUp {
			s.At, s.Since = beginning(old, &s)
		}
		step := make([]byte, 0, 128)
		for _, n := range [...]uint64{uint64(s.Kind), uint64(now.UnixNano()), uint64(s.Since), s.Call, uint64(s.Attempts)} {
			step = binary.AppendUvarint(step, n)
		}
		for _, text := range s.texts() {
			step = appendBytes(step, *text)
		}
		steps = appendBytes(steps, step)
	}
	if count += len(t.Pending); count > MaxSteps {
		steps, count, removed = thin(steps), MaxSteps, removed+count-MaxSteps
	}
	head := binary.AppendUvarint(binary.AppendUvarint([]byte{version}, uint64(removed)), uint64(count))
	t.History, t.Pending = slices.Concat(head, steps), nil
}

func appendBytes[T string | ~[]byte](b []byte, x T) []byte {
	return append(binary.AppendUvarint(b, uint64(len(x))), x...)
}

// numbers reads the beginning of a step.
func (r *reader) numbers() Step {
	return Step{Kind: Kind(r.number()), Time: int64(r.number()), Since: int64(r.number()), Call: r.number(), Attempts: int(r.number())}
}

// beginning returns the line and the time at which the outside call of s began. If steps lack that, but have calls of its function from only one
// line, it returns that line.
func beginning(steps reader, s *Step) (at string, since int64) {
	var only reader
	several := false
	for len(steps) > 0 {
		r := steps.bytes()
		if x, line := r.numbers(), r.bytes(); x.Kind == Outside && string(r.bytes()) == s.Function {
			if only, several = line, several || only != nil && !bytes.Equal(only, line); x.Call == s.Call {
				at, since = string(line), x.Time
			}
		}
	}
	if since == 0 && !several {
		at = string(only)
	}
	return at, since
}

// thin returns MaxSteps of the steps. It first removes those that were repeated most often since, and of these the oldest. So neither a loop
// nor a fan-out displaces the other steps, or the few of its own that have failed.
func thin(steps reader) (kept []byte) {
	all := make([]reader, 0, 2*MaxSteps)
	for rest := steps; len(rest) > 0; {
		all = append(all, rest.bytes())
	}
	repeats, ranks, order := map[string]*int{}, make([]int, len(all)), make([]int, 0, len(all))
	var key []byte
	for i, r := range slices.Backward(all) {
		key = appendBytes(appendBytes(append(key[:0], byte(r.numbers().Kind)), r.bytes()), r.bytes())
		r.bytes() // the entity
		key = append(key, byte(min(1, len(r.bytes()))), byte(min(1, len(r.bytes()))))
		n := repeats[string(key)]
		if n == nil {
			n = new(int)
			repeats[string(key)] = n
		}
		ranks[i], order = *n, append(order, i)
		*n++
	}
	slices.SortStableFunc(order, func(a, b int) int { return ranks[a] - ranks[b] })
	order = order[:min(len(order), MaxSteps)]
	slices.Sort(order)
	kept = make([]byte, 0, len(steps))
	for _, i := range order {
		kept = appendBytes(kept, all[i])
	}
	return kept
}

// Steps returns the steps in the history, and the number of those that it has lost.
func (t *Track) Steps() (steps []Step, removed int) {
	removed, _, rest := header(t.History)
	for len(rest) > 0 {
		r := rest.bytes()
		s := r.numbers()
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
