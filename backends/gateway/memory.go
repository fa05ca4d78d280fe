// This file limits the memory of all requests together.

package gateway

import (
	"container/list"
	"context"
	"io"
	"net/http"
	"runtime"
	"sync"
	"time"

	"github.com/stateful-entities/sfc/internal/deploy/option"
	"github.com/stateful-entities/sfc/runner/execution"
)

// Clients can make a program use much memory: with many requests at the same time, with arguments whose values are larger
// than their text, and with responses that they do not read. So each request takes a share of a limited memory before it
// allocates its own, and is refused if there is not enough. Shares are estimates. They do not include what the executor
// uses while it runs a request. A share belongs to a connection, since the header of a request takes memory before the request
// is complete.
//
// When the memory is full, the gateway disconnects clients that have kept it waiting for a while, either for the rest of a
// request or to read a response. So they cannot keep others out.

// A memory is the memory that requests may take together.
type memory struct {
	limit int64 // in bytes

	mu   sync.Mutex
	used int64
	slow *list.List // shares whose requests wait for their clients, longest waiting first

	encoding chan struct{} // semaphore for responses that are being encoded, before their length is known
}

// defaultMemory is the default limit, in bytes.
var defaultMemory = option.RequestMemory.Default << 20

// Shares of up to smallShare bytes may use a quarter more than the limit. So small requests are served even if large ones
// take all of the memory.
const smallShare = 64 << 10

// patience is how long a request may wait for its client when the memory is full: for the next part of the request, or until
// the client has read the response.
const patience = 5 * time.Second

func newMemory(limit int64) *memory {
	return &memory{limit: limit, slow: list.New(), encoding: make(chan struct{}, runtime.GOMAXPROCS(0))}
}

// A share is the part of a memory that one request has taken. It is used by one goroutine at a time.
type share struct {
	of    *memory
	bytes int64
	conn  io.Closer // nil if the connection cannot be closed, as in tests

	place *list.Element // in of.slow, while the request waits for its client
	since time.Time     // when it began to wait, or received something
}

type shareKey = execution.BudgetKey

// shared returns a request whose context contains a share: that of its connection, or a new one if r has not arrived over a
// connection of the gateway.
func (m *memory) shared(r *http.Request) (*http.Request, *share) {
	s := &share{of: m}
	switch conn := r.Context().Value(connectionKey{}).(type) {
	case *connection:
		s = conn.share
	case *borrowed:
		s.conn = conn
	}
	return r.WithContext(context.WithValue(r.Context(), shareKey{}, s)), s
}

func shareOf(r *http.Request) *share { return r.Context().Value(shareKey{}).(*share) }

// Take implements [execution.Budget].
func (s *share) Take(bytes int) error { return s.take(bytes) }

// take adds n bytes to the share. It returns the error Overloaded if the memory is full, and then disconnects slow clients. But a
// request that is alone always gets what it asks for: other limits bound its size.
func (s *share) take(n int) error {
	over := s.reserve(int64(n))
	if over <= 0 {
		return nil
	}
	for _, conn := range s.of.slowest(over) {
		conn.Close()
	}
	return Errorf("Overloaded", "requests and responses take all of the %d MiB that they may take together", s.of.limit>>20)
}

// reserve adds n bytes to the share if there is enough memory. Otherwise, it returns how many bytes are missing.
func (s *share) reserve(n int64) (missing int64) {
	m := s.of
	m.mu.Lock()
	defer m.mu.Unlock()
	limit := m.limit
	if s.bytes+n <= smallShare {
		limit += limit / 4
	}
	if over := m.used + n - limit; over > 0 && m.used > s.bytes {
		return over
	}
	m.used += n
	s.bytes += n
	if s.place != nil {
		s.since = time.Now()
		m.slow.MoveToBack(s.place)
	}
	return 0
}

// slowest returns connections of slow clients, whose requests have taken at least n bytes if there are enough. When these connections
// are closed, the requests end and release their shares.
func (m *memory) slowest(n int64) (conns []io.Closer) {
	m.mu.Lock()
	defer m.mu.Unlock()
	latest := time.Now().Add(-patience)
	for e := m.slow.Front(); e != nil && n > 0; e = e.Next() {
		s := e.Value.(*share)
		if s.since.After(latest) {
			break
		}
		if s.conn != nil && s.bytes > 0 {
			n -= s.bytes
			conns = append(conns, s.conn)
		}
	}
	return conns
}

// waitForClient runs f, which reads the request or writes the response. The client determines how long this takes.
func (s *share) waitForClient(f func()) {
	s.beginWaiting()
	defer s.endWaiting()
	f()
}

func (s *share) beginWaiting() {
	s.of.mu.Lock()
	defer s.of.mu.Unlock()
	s.since, s.place = time.Now(), s.of.slow.PushBack(s)
}

func (s *share) endWaiting() {
	s.of.mu.Lock()
	defer s.of.mu.Unlock()
	if s.place != nil {
		s.of.slow.Remove(s.place)
		s.place = nil
	}
}

// encode returns v as JSON, and adds its length to the share.
func (s *share) encode(v any) ([]byte, error) {
	s.of.encoding <- struct{}{}
	defer func() { <-s.of.encoding }()
	text, err := encode(v)
	if err != nil {
		return nil, Errorf("Unavailable", "the answer cannot be written: %v", err)
	}
	return text, s.take(cap(text))
}

// give moves the bytes of s to another share.
func (s *share) give(to *share) {
	s.of.mu.Lock()
	defer s.of.mu.Unlock()
	to.bytes += s.bytes
	s.bytes = 0
}

// release returns the whole share.
func (s *share) release() {
	s.of.mu.Lock()
	defer s.of.mu.Unlock()
	s.of.used -= s.bytes
	s.bytes = 0
}

// headerCopies is how many times as long as its text a header can be in memory, if it consists of very short lines.
const headerCopies = 16

// bodyCopies is how many times as long as its body a request is while it waits: the body itself, with spare capacity, and the
// encoded arguments.
const bodyCopies = 3

// A countedBody is the body of a request. It adds what is read to the request's share.
type countedBody struct {
	io.Reader
	share *share
}

// Read reads from the body. It returns the error of [share.take].
func (c countedBody) Read(p []byte) (int, error) {
	n, err := c.Reader.Read(p)
	if full := c.share.take(bodyCopies * n); full != nil {
		return n, full
	}
	return n, err
}
