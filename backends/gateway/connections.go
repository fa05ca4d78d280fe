// This file limits the number of open connections.

package gateway

import (
	"container/list"
	"context"
	"crypto/tls"
	"io"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/stateful-entities/sfc/backends/internal/openfiles"
)

// Each connection takes a file descriptor, and without a limit clients could take those that the executor needs for
// its files. So connections get at most half of the descriptors. When the limit is reached and a new connection
// arrives, the server closes the one that has been without a complete request for the longest time. Clients that only
// hold connections open, or that send a body slowly, therefore do not keep others out.

// maxConnections is the maximum number of connections, however many descriptors the process may open.
const maxConnections = 10_000

// connections is a net.Listener with a limited number of connections.
type connections struct {
	net.Listener
	most   int
	memory *memory // that requests take

	mu      sync.Mutex
	changed *sync.Cond // signaled when a connection closes or becomes idle
	open    int
	waiting *list.List // connections without a complete request, longest waiting first
	closed  bool
}

// A connection is an accepted connection. It is either serving a request or waiting for one.
type connection struct {
	net.Conn
	of    *connections
	share *share        // memory that the current request has taken
	idle  atomic.Bool   // whether the header of the next request has not arrived completely
	head  int           // length of the part that has arrived, in bytes
	place *list.Element // element of of.waiting; nil while a request is served
	gone  bool
}

// connectionKey is the key of a request's *connection or *borrowed in its context.
type connectionKey struct{}

func newConnections(l net.Listener, m *memory) *connections {
	c := &connections{Listener: l, memory: m, most: min(maxConnections, max(openfiles.Limit()/2, 1)), waiting: list.New()}
	c.changed = sync.NewCond(&c.mu)
	return c
}

// attach makes the server s tell l which connections are serving a request. Serving begins when the body of the request
// has arrived completely, and ends when the response has been sent.
func (l *connections) attach(s *http.Server) {
	handler := s.Handler
	s.ConnContext = func(ctx context.Context, c net.Conn) context.Context {
		return context.WithValue(ctx, connectionKey{}, below(c))
	}
	s.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		c := r.Context().Value(connectionKey{}).(*connection)
		c.idle.Store(false)
		c.share.endWaiting()
		if r.Body != http.NoBody {
			r.Body = &arriving{ReadCloser: r.Body, conn: c}
		} else if !c.begin() {
			panic(http.ErrAbortHandler) // before the request has any effect: nobody would receive the response
		}
		handler.ServeHTTP(w, r)
	})
	s.ConnState = func(c net.Conn, state http.ConnState) {
		if state == http.StateIdle { // the response has been sent
			below(c).rest()
		}
	}
}

// An arriving is the body of a request that is still being received. When the handler has read the end of the body, the
// connection is marked as serving a request.
type arriving struct {
	io.ReadCloser
	conn  *connection
	whole atomic.Bool // whether it was read to its end
}

func (a *arriving) Read(p []byte) (int, error) {
	n, err := a.ReadCloser.Read(p)
	if a.whole.Store(err == io.EOF); err == io.EOF && !a.conn.begin() {
		return 0, net.ErrClosed
	}
	return n, err
}

// below returns c as a *connection, the type that [connections.Accept] returns. If c is a TLS connection, below returns the
// connection that c uses.
func below(c net.Conn) *connection {
	if t, ok := c.(*tls.Conn); ok {
		c = t.NetConn()
	}
	return c.(*connection)
}

// Accept returns the next connection. If there are too many connections, it first closes the one that has waited
// longest for a request. If all of them are serving requests, it blocks until one has finished.
func (l *connections) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	for l.open >= l.most && !l.closed {
		if first := l.waiting.Front(); first != nil {
			first.Value.(*connection).end()
		} else {
			l.changed.Wait()
		}
	}
	if l.closed {
		conn.Close()
		return nil, net.ErrClosed
	}
	c := &connection{Conn: conn, of: l, share: &share{of: l.memory}}
	c.share.conn = c
	c.expectHeader()
	c.place = l.waiting.PushBack(c)
	l.open++
	return c, nil
}

// Close closes the listener, but not the accepted connections.
func (l *connections) Close() error {
	l.mu.Lock()
	l.closed = true
	l.changed.Broadcast()
	l.mu.Unlock()
	return l.Listener.Close()
}

// begin marks the connection as serving a request, so that Accept does not close it. It returns false if the connection
// is already closed.
func (c *connection) begin() bool {
	c.of.mu.Lock()
	defer c.of.mu.Unlock()
	c.leave()
	return !c.gone
}

// expectHeader prepares for the header of the next request.
func (c *connection) expectHeader() {
	c.share.endWaiting() // net/http answers OPTIONS * without the handler
	c.share.release()
	c.share.beginWaiting()
	c.head = 0
	c.idle.Store(true)
}

// shortHeader is the length up to which the header of a request is always read, in bytes. So if the memory is full, clients with
// such headers get a response.
const shortHeader = 4 << 10

// Read reads from the connection. It returns an error if there is no memory for a long header. net/http then closes the connection.
func (c *connection) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if n > 0 && c.idle.Load() {
		c.head += n
		if full := c.share.take(headerCopies * n); full != nil && c.head > shortHeader {
			return 0, &net.OpError{Op: "read", Net: "tcp", Err: full}
		}
	}
	return n, err
}

// rest marks the connection as waiting for a request.
func (c *connection) rest() {
	c.expectHeader()
	c.pause()
}

// pause lets Accept close the connection, because nothing runs for it.
func (c *connection) pause() {
	c.of.mu.Lock()
	defer c.of.mu.Unlock()
	if c.leave(); !c.gone {
		c.place = c.of.waiting.PushBack(c)
		c.of.changed.Signal()
	}
}

func (c *connection) leave() {
	if c.place != nil {
		c.of.waiting.Remove(c.place)
		c.place = nil
	}
}

// Close closes the connection.
func (c *connection) Close() error {
	c.of.mu.Lock()
	defer c.of.mu.Unlock()
	return c.end()
}

func (c *connection) end() error {
	c.share.endWaiting()
	c.share.release()
	if c.leave(); !c.gone {
		c.gone = true
		c.of.open--
		c.of.changed.Signal()
	}
	return c.Conn.Close()
}

// CloseWrite closes the connection for writing. net/http calls it when the server will not read the rest of a request,
// so that the client can still read the response.
func (c *connection) CloseWrite() error {
	if w, ok := c.Conn.(interface{ CloseWrite() error }); ok {
		return w.CloseWrite()
	}
	return nil
}

// A response is written in parts of writePart bytes. If a client does not accept a part within writeTimeout, it is
// disconnected. The whole response may take longer.
const (
	writeTimeout = 30 * time.Second
	writePart    = 64 << 10
)

// Write writes p in parts, each with its own deadline.
func (c *connection) Write(p []byte) (n int, err error) {
	for {
		part := p[n:min(len(p), n+writePart)]
		if err := c.SetWriteDeadline(time.Now().Add(writeTimeout)); err != nil {
			return n, err
		}
		m, err := c.Conn.Write(part)
		if n += m; err != nil || n == len(p) {
			return n, err
		}
	}
}
