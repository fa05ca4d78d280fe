// This file serves the requests of a stream that have arrived together, on one goroutine.

package gateway

import (
	"context"
	"sync"
	"time"

	"github.com/stateful-entities/sfc/backends/internal/tracker"
	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/runner/execution"
)

// A streamed is a request of a stream.
type streamed struct {
	exchange
	text   []byte
	memory share
	attach *api.Line // nil unless the line only asks for the result of a process
}

// queuer returns the executor if one goroutine can wait for many of its requests, and otherwise nil.
func (h *Handler) queuer() execution.Queuer {
	if q, ok := h.exec.(execution.Queuer); ok && h.clock == nil && q.CanEnqueue(h.exec) {
		return q
	}
	return nil
}

// readBatch waits for a request. If many is set, it adds those that can begin without waiting. It returns false if no further ones will come.
func (s *stream) readBatch(many bool) (all []*streamed, more bool) {
	for len(all) == 0 || many && len(all[0].text) <= longBody && len(s.slots) < cap(s.slots) && hasLine(s.lines) {
		x := &streamed{memory: *s.share()}
		x.share = &x.memory
		if x.text, more = s.read(x.share); x.text == nil && more {
			continue
		}
		if x.text == nil || !s.begin() { // before the request has any effect: nobody would receive the response
			x.share.release()
			return all, false
		}
		x.ctx = context.WithValue(s.request.Context(), shareKey{}, x.share)
		all = append(all, x)
	}
	return all, true
}

// serveBatch serves requests, and sends their responses. If q is nil, there must be at most one.
//
// It waits for the requests in their order, in which q responds. So that none delays its successors, a request gets a goroutine of its own
// if it lags, or has an earlier deadline than its predecessors.
func (s *stream) serveBatch(all []*streamed, q execution.Queuer, working *sync.WaitGroup) {
	out := outbox{stream: s, share: s.share(), reply: reply{text: make([]byte, 0, 80*len(all))}}
	waiting := all[:0]
	for _, x := range all {
		if !s.parse(&out.reply, x) {
			out.add(x)
			continue
		}
		if x.attach != nil {
			working.Go(func() { s.attach(x) })
			continue
		}
		if q != nil && !x.ended {
			x.queued, x.resp = q.Enqueue(x.req)
			x.ended = x.queued == nil
		}
		switch n := len(waiting); {
		case x.ended:
			out.finish(x)
		case x.call != nil:
			working.Go(func() { s.await(x) })
		case n > 0 && endsBefore(x.req.Deadline, waiting[n-1].req.Deadline):
			working.Go(func() {
				own := outbox{stream: s, share: s.share()}
				own.finish(x)
				own.flush()
			})
		default:
			waiting = append(waiting, x)
		}
	}
	clear(all[len(waiting):])
	for i, x := range waiting {
		if x.queued != nil && !x.queued.Ready() {
			if out.flushBeside(working); i < len(waiting)-1 && x.lags() {
				working.Go(func() { s.await(x) })
				waiting[i] = nil
				continue
			}
		}
		if x.resp, x.ended = s.handler.run(&x.exchange), true; tracker.MayHaveStarted(x.resp) { // in an earlier version of the function
			working.Go(func() { s.await(x) })
		} else {
			out.finish(x)
		}
		waiting[i] = nil
	}
	out.flush()
}

// await serves a request that lags, or is for a process. It gives up its slot while it waits for the process, because the process may wait for a later request of the stream.
func (s *stream) await(x *streamed) {
	if !x.ended {
		x.resp, x.ended = s.handler.run(&x.exchange), true
	}
	<-s.slots
	own := outbox{stream: s, share: s.share()}
	own.finish(x)
	s.slots <- struct{}{}
	own.flush()
}

// endsBefore reports whether the deadline a is before b. The zero time means none.
func endsBefore(a, b time.Time) bool { return !a.IsZero() && (b.IsZero() || a.Before(b)) }

// An outbox has the responses that one goroutine has written and not sent yet.
type outbox struct {
	stream *stream
	reply  reply
	share  *share
	count  int
}

// finish waits for the response to x, and adds it.
func (r *outbox) finish(x *streamed) {
	r.stream.handler.finish(&x.exchange, &r.reply)
	r.add(x)
}

// add counts x, whose response has been written.
func (r *outbox) add(x *streamed) {
	x.share.give(r.share)
	r.count++
}

// flush sends the responses, and ends their requests.
func (r outbox) flush() {
	if r.count > 0 {
		r.stream.send(r.reply.text, r.share, r.count)
		r.stream.done(r.count)
	}
}

// flushBeside is like flush, but does not wait for a slow client: results count toward the limit on memory only when they have been fetched.
func (r *outbox) flushBeside(working *sync.WaitGroup) {
	if r.count > 0 {
		working.Go(r.flush)
		*r = outbox{stream: r.stream, share: r.stream.share()}
	}
}
