// This file records what a request does on entities, so that users can see it.

package runner

import "time"

// A Trace contains the calls of one request between entities, in the order in which they began. A request never does two things at the
// same time, so the open spans form a stack.
type Trace struct {
	Spans   []Span `json:"spans"`
	Dropped int    `json:"dropped,omitempty"` // spans that were left out because there were more than MaxSpans
	Open    int    `json:"-"`                 // index of the open span that began last, plus 1; 0 if there is none
	Skipped int    `json:"-"`                 // open spans that were left out
}

// A Span is the request itself, or an operation of an entity on another one: an invocation, a creation, a deletion, or the question
// whether it exists.
type Span struct {
	Parent int    `json:"parent"` // index of the span that caused this one; -1 for the first span
	Name   string `json:"name"`   // the function as the program names it, such as User.BuyItem, or create, delete or exists
	Type   string `json:"type,omitempty"`
	Key    string `json:"key,omitempty"`    // of the entity; both are empty for functions that are not methods, and Key for nil references
	Start  int64  `json:"start"`            // in nanoseconds since 1970, by the clock of the machine that did the call
	End    int64  `json:"end"`              // in the same way
	Failed bool   `json:"failed,omitempty"` // the operation ended with a panic
}

// MaxSpans is the maximum number of spans of a trace. On StateFun and Beam, the trace travels with each message of the request.
const MaxSpans = 100

// begin opens a span. It does nothing if t is nil.
func (t *Trace) begin(name, typ, key string) {
	if t != nil { // apart from the rest, so that it is inlined
		t.open(name, typ, key)
	}
}

func (t *Trace) open(name, typ, key string) {
	switch {
	case len(t.Spans) == MaxSpans:
		t.Dropped++
		t.Skipped++
	default:
		t.Spans = append(t.Spans, Span{Parent: t.Open - 1, Name: name, Type: typ, Key: key, Start: time.Now().UnixNano()})
		t.Open = len(t.Spans)
	}
}

// end closes the open span that began last. It does nothing if t is nil.
func (t *Trace) end(failed bool) {
	if t != nil {
		t.close(failed)
	}
}

func (t *Trace) close(failed bool) {
	switch {
	case t.Open == 0:
	case t.Skipped > 0:
		t.Skipped--
	default:
		s := &t.Spans[t.Open-1]
		s.End, s.Failed = time.Now().UnixNano(), failed
		t.Open = s.Parent + 1
	}
}

// endAll closes all open spans.
func (t *Trace) endAll(failed bool) {
	for t != nil && t.Open > 0 {
		t.end(failed)
	}
}
