// This file finds the parts of a history that can be restored, and explains the others.

package archive

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
)

// A Span is a base and the commits that follow it without a gap.
type Span struct {
	From, To Time
	// Next says why the next commit cannot be restored: a [Fault], or that it was not archived or has expired. It is nil at the end of the history.
	Next error

	last    uint64 // position
	bases   []base // the first one begins the span
	commits []piece
}

// A base is a copy of the database.
type base struct {
	Object          // its last part
	parts  []Object // all of them
	fault  error    // names a missing part
}

// Spans returns the spans of the history of t. The error is a [Fault] if there is none.
func (t *Timeline) Spans() ([]Span, error) { return spansOf(t, t.history(), t.last) }

// spansOf returns the spans of the history of t up to a position.
func spansOf(t *Timeline, history []piece, last uint64) (spans []Span, _ error) {
	commits := slices.DeleteFunc(slices.Clone(history), func(p piece) bool { return p.Kind != Commits })
	for _, b := range basesOf(history) {
		if b.First > last {
			break
		}
		if n := len(spans); n > 0 && b.First <= spans[n-1].last {
			spans[n-1].bases = append(spans[n-1].bases, b)
			continue
		}
		if n := len(spans); n > 0 && t.Header.Retention > 0 && Now().Sub(b.To) > t.Header.Retention {
			spans[n-1].Next = errExpired // another history still needs the earlier base
		}
		s := Span{From: b.To, To: b.To, last: b.First, bases: []base{b}}
		for ; len(commits) > 0 && commits[0].First <= s.last+1; commits = commits[1:] {
			p := commits[0]
			p.last = min(p.last, last)
			if p.last > s.last {
				s.commits, s.last, s.To = append(s.commits, p), p.last, t.timeOf(p)
			}
		}
		if s.last < last {
			s.Next = t.lacks(history, s.last+1)
		}
		spans = append(spans, s)
	}
	noBase := &Fault{t.ID.String() + "/base-*", "missing, or its upload has not finished"}
	if len(spans) == 0 {
		return nil, cmp.Or[error](t.fault, noBase)
	}
	if end := &spans[len(spans)-1]; end.Next == errNotArchived {
		end.Next = fmt.Errorf("%w, and %w", errNotArchived, noBase)
	}
	return spans, nil
}

var (
	errNotArchived = errors.New("the next commits were not archived")
	errExpired     = errors.New("the next commits have expired")
)

// reach returns about the time of the last commit of a span that is not after the given time.
func (s Span) reach(at Time) Time {
	reach := s.From
	for _, p := range s.commits {
		if p.To <= at {
			reach = p.To
		} else if p.From <= at {
			reach = max(reach, p.From)
		}
	}
	return reach
}

// lacks returns the reason why no object in the history of t has the commit at a position.
func (t *Timeline) lacks(history []piece, position uint64) error {
	if slices.ContainsFunc(history, func(p piece) bool { return p.Kind == Gap && p.First <= position && position <= p.last }) {
		return errNotArchived
	}
	return &Fault{fmt.Sprintf("%v/commits-%012d-*", cmp.Or(t.at(position), t).ID, position), "missing"}
}

// basesOf returns the bases in a history whose upload has finished.
func basesOf(history []piece) (bases []base) {
	var parts []Object
	for _, p := range history {
		if p.Kind != Base && p.Kind != Part {
			continue
		}
		if len(parts) > 0 && parts[0].First != p.First {
			parts = nil
		}
		parts = append(parts, *p.Object)
		if p.Kind == Part {
			continue
		}
		b := base{Object: *p.Object, parts: parts}
		if b.isDamaged {
			b.fault = damaged(b.Object)
		}
		for i, o := range slices.Backward(parts) {
			if int(o.Number) != i {
				o.Kind, o.Number = Part, int32(i)
				b.fault = missing(o)
			}
		}
		bases, parts = append(bases, b), nil
	}
	return bases
}

func sizeOf(objects []Object) (size int64) {
	for _, o := range objects {
		size += o.Size
	}
	return size
}
