// This file bounds how long a client can hold a request in the server of a user.

package gateway

import (
	"context"
	"net"
	"net/http"
	"slices"
	"sync"
	"time"
)

// A borrowed is the connection of another server, for the time of one request. It has the deadlines of a [connection] in place of those
// of that server, which would end streams and waits.
type borrowed struct {
	http.ResponseWriter
	control *http.ResponseController
	cancel  func() // ends the context of the request

	mu    sync.Mutex
	final bool // the deadlines must not change any more
}

// borrow returns the connection of a request, and a request that has it in its context. The caller must call giveBack.
func borrow(w http.ResponseWriter, r *http.Request) (*borrowed, *http.Request) {
	ctx, cancel := context.WithCancel(r.Context())
	b := &borrowed{ResponseWriter: w, control: http.NewResponseController(w), cancel: cancel}
	b.writeUntil(time.Time{})
	return b, r.WithContext(context.WithValue(ctx, connectionKey{}, b))
}

// giveBack ends the use of the connection. The server may still have to send the end of the response.
func (b *borrowed) giveBack() {
	defer b.cancel()
	_ = b.change(true, func() error { return b.control.SetWriteDeadline(time.Now().Add(writeTimeout)) })
}

// Close makes all reads and writes of the request fail, and ends its context.
func (b *borrowed) Close() error {
	defer b.cancel()
	return b.change(true, func() error {
		_ = b.control.SetReadDeadline(time.Now())
		return b.control.SetWriteDeadline(time.Now())
	})
}

// change calls set unless an earlier change was final.
func (b *borrowed) change(final bool, set func() error) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.final {
		return net.ErrClosed
	}
	b.final = final
	return set()
}

func (b *borrowed) writeUntil(t time.Time) {
	_ = b.change(false, func() error { return b.control.SetWriteDeadline(t) }) // middleware may hide the method
}

// Write writes p in parts, each with its own deadline.
func (b *borrowed) Write(p []byte) (n int, err error) {
	defer b.writeUntil(time.Time{}) // in HTTP/2, a deadline also ends an idle response
	for part := range slices.Chunk(p, writePart) {
		b.writeUntil(time.Now().Add(writeTimeout))
		m, err := b.ResponseWriter.Write(part)
		n += m
		if err != nil {
			return n, err
		}
	}
	return n, nil
}

// FlushError is for [http.ResponseController].
func (b *borrowed) FlushError() error {
	defer b.writeUntil(time.Time{})
	b.writeUntil(time.Now().Add(writeTimeout))
	return b.control.Flush()
}

// SetReadDeadline is for [http.ResponseController].
func (b *borrowed) SetReadDeadline(t time.Time) error {
	return b.change(false, func() error { return b.control.SetReadDeadline(t) })
}

// Unwrap is for [http.ResponseController].
func (b *borrowed) Unwrap() http.ResponseWriter { return b.ResponseWriter }
