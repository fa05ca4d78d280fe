// This file holds back the response to a long batch until its body has been read.
//
// Once a response has begun, nginx stops forwarding the body for good when its socket to the gateway is full. A client that declares the length
// of its body needs no response to send the rest. The requests run meanwhile. The first heartbeat ends the hold in any case.

package gateway

const (
	holdAbove = 16 << 10 // length of a body that cannot fill a socket
	maxHeld   = 4 << 20  // length of the responses that are held back
)

// holds reports whether the responses in s.next must wait. Only their text then counts as memory, since their requests have ended. The
// caller must hold s.mu.
func (s *stream) holds() bool {
	if s.holding = s.holding && int64(len(s.next.text)) <= min(maxHeld, s.handler.memory.limit/16); s.holding {
		s.next.share.release()
		s.holding = s.next.share.reserve(int64(cap(s.next.text))) <= 0
	}
	return s.holding
}

// endHold sends the responses that were held back, and lets later ones pass.
func (s *stream) endHold() {
	s.mu.Lock()
	held := s.holding
	s.holding = false
	s.mu.Unlock()
	if held {
		s.send(nil, s.share(), 0)
	}
}
