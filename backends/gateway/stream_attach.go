// This file lets a client wait for many processes on one connection.

package gateway

import "net/http"

// attach serves a line that asks for the result of a process. Like await, it gives up its slot while it waits.
func (s *stream) attach(x *streamed) {
	r := s.request.WithContext(x.ctx)
	r.Header = http.Header{"Prefer": preferenceOf(x.attach)}
	<-s.slots
	own := outbox{stream: s, share: s.share()}
	s.handler.serveCall(&own.reply, r, x.attach.ID, x.attach.Method, false)
	own.add(x)
	s.slots <- struct{}{}
	own.flush()
}
