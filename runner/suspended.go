// This file keeps the record of an address decoded between events.

package runner

// Suspended is like a series of calls to [Activate] for one transaction at one address, but does not encode and decode the record between them.
type Suspended struct{ a activation }

// NewSuspended returns a Suspended that has had no event yet.
func NewSuspended(p *Program) *Suspended { return &Suspended{activation{t: p.thread()}} }

// Deliver delivers an event, and returns the event to send next. After the first call, it uses only the field Debug of h.
// After an error, s must not be used.
func (s *Suspended) Deliver(l Limits, h Participant, ev Event) (Event, error) {
	s.a.t.end() // the thread stays the same, because values in frames may point to it
	return s.a.deliver(l, h, ev)
}

// Waits reports whether frames wait for an answer.
func (s *Suspended) Waits() bool { return len(s.a.r.waits) > 0 && s.a.t.stopped == nil }

// Close returns what Activate would have returned for the last event. out is the result of Deliver for that event.
func (s *Suspended) Close(out Event) (record []byte, next Event, err error) {
	defer s.a.t.prog.release(s.a.t)
	return s.a.encode(out)
}
