// This file serves many requests on one connection.

package gateway

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"os"
	"runtime"
	"strings"
	"sync"
	"time"
	"unicode/utf8"

	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/internal/base/textfile"
	"github.com/stateful-entities/sfc/runner"
)

// maxStreamed is the maximum number of requests of one stream that run at the same time. Later ones wait in the connection.
const maxStreamed = 256

// maxIdle is the maximum number of goroutines of one stream that wait for a request. To reuse them is faster than to start new ones, whose
// stacks have to grow first.
const maxIdle = 64

// A stream is a connection with many requests. The goroutine that has read a request serves it, while another one reads on. So the request
// need not wait until a second goroutine runs. Responses that are ready at about the same time are sent together.
type stream struct {
	handler *Handler
	request *http.Request   // which opened the stream
	cancel  func()          // ends the context of the request
	ending  context.Context // ends when no further requests are to be read
	w       http.ResponseWriter
	control *http.ResponseController
	conn    *connection   // nil if the stream has not arrived over a connection, as in tests
	lines   *bufio.Reader // of the request; for the goroutine that has the token
	token   chan struct{} // contains a token while no goroutine reads; closed when there is nothing more to read
	slots   chan struct{} // semaphore for the requests that run

	mu      sync.Mutex
	running int    // requests
	idle    int    // goroutines that wait for the token, except one for which it is meant
	writing bool   // whether a goroutine is sending responses, also those of others
	holding bool   // whether the response has not begun; see stream_hold.go
	next    *batch // responses to send next
	spare   *batch // an empty one, or nil
}

// A batch is a number of responses that are sent together.
type batch struct {
	text  []byte
	share *share // memory of their requests
}

// serveStream serves POST /v1/requests. Each line of the body is an api.Line: a request of its own, whose response is the same as that of
// a single request. The responses are sent, one in a line, in the order in which the requests end. Clients may read them before they have
// sent all requests.
func (h *Handler) serveStream(w http.ResponseWriter, r *http.Request) {
	ctx, cancel := context.WithCancel(r.Context())
	defer cancel()
	s := &stream{
		handler: h, request: r.WithContext(ctx), cancel: cancel, ending: h.ending(r), w: w, control: http.NewResponseController(w),
		lines: bufio.NewReaderSize(textfile.NewReader(r.Body), 64<<10), token: make(chan struct{}, 1), slots: make(chan struct{}, maxStreamed),
	}
	s.conn, _ = r.Context().Value(connectionKey{}).(*connection)
	s.next, s.spare = &batch{share: s.share()}, &batch{share: s.share()}
	_ = s.control.EnableFullDuplex() // if it is not supported, the responses begin after the whole body
	beginLines(w)
	if s.holding = r.ContentLength > holdAbove; !s.holding {
		_ = s.control.Flush() // clients may wait for the header before they send more
	}
	shareOf(r).release()
	defer context.AfterFunc(s.ending, s.interrupt)()

	var working sync.WaitGroup
	s.token <- struct{}{}
	working.Go(func() { s.work(&working) })
	defer s.showLife()()
	working.Wait()
}

// beginLines sets the header of a response that consists of lines, which a proxy must pass on as they come.
func beginLines(w http.ResponseWriter) {
	acceptStream(w)
	w.Header().Set("Content-Type", "application/x-ndjson")
	w.Header().Set("X-Accel-Buffering", "no") // for nginx
}

// showLife sends an empty line every heartbeat, until the returned function is called.
func (s *stream) showLife() (stop func()) {
	var beating sync.WaitGroup
	ended := make(chan struct{})
	beating.Go(func() {
		beats := time.NewTicker(heartbeat)
		defer beats.Stop()
		for {
			select {
			case <-beats.C:
				s.endHold()
				s.send([]byte("\n"), s.share(), 0)
			case <-ended:
				return
			}
		}
	})
	return func() { close(ended); beating.Wait() }
}

// interrupt ends the reading of requests.
func (s *stream) interrupt() { _ = s.control.SetReadDeadline(time.Now()) }

// work reads and serves requests, until there are no more, or until enough other goroutines wait for one.
func (s *stream) work(working *sync.WaitGroup) {
	for range s.token {
		q := s.handler.queuer()
		all, more := s.readBatch(q != nil)
		if !more {
			close(s.token)
			working.Go(s.endHold)
			s.serveBatch(all, q, working)
			return
		}
		s.mu.Lock()
		if s.idle > 0 {
			s.idle--
		} else {
			working.Go(func() { s.work(working) })
		}
		s.mu.Unlock()
		s.token <- struct{}{}

		if s.serveBatch(all, q, working); !s.stay() {
			return
		}
	}
}

// read reads a line, and adds its memory to share. It returns nil if the line is no request, and false if there are no more lines.
func (s *stream) read(share *share) (text []byte, more bool) {
	if !hasLine(s.lines) {
		_ = s.control.SetReadDeadline(time.Now().Add(idleTimeout))
	}
	if s.ending.Err() != nil {
		s.interrupt()
	}
	text, err := s.handler.readLine(s.lines, share)
	text = bytes.TrimLeft(text, textfile.Mark)
	if fail, ok := errors.AsType[*sfc.Error](err); ok {
		var refused reply
		writeProblem(&refused, fail, idIn(text))
		s.send(refused.text, share, 0)
		text, err = nil, discardLine(s.lines)
	}
	if err == io.EOF {
		_ = s.control.SetReadDeadline(time.Time{}) // package http reads on, to find out whether the client is gone
	} else if errors.Is(err, textfile.ErrDamaged) { // the requests before it go on
		var refused reply
		writeProblem(&refused, Errorf("InvalidArgument", "the body cannot be read: %v", err), idIn(text))
		s.send(refused.text, share, 0)
		if s.request.ContentLength > 0 { // the client of a batch expects to keep its connection
			_, _ = io.Copy(io.Discard, s.request.Body)
		}
		return nil, false
	} else if err != nil {
		if !errors.Is(err, os.ErrDeadlineExceeded) {
			s.cancel() // the client is gone
		}
		s.interrupt() // or package http would read the rest of the body
		return nil, false
	}
	if len(bytes.TrimSpace(text)) > 0 {
		return text, true
	}
	share.release()
	return nil, err != io.EOF
}

// maxLineHead is how long a line can be without its arguments, in bytes.
const maxLineHead = 4 << 10

// readLine reads one line, and adds its memory to the share s. If the line is too long, or if there is no memory for it, it returns its beginning
// with an error of type [*sfc.Error].
func (h *Handler) readLine(r *bufio.Reader, s *share) (line []byte, err error) {
	for {
		var part []byte
		if read := func() { part, err = r.ReadSlice('\n') }; hasLine(r) {
			read()
		} else {
			s.waitForClient(read)
		}
		if len(part) == 0 {
			return line, err
		}
		rest := err == bufio.ErrBufferFull
		fail := s.take(bodyCopies * len(part))
		if len(line)+len(part)-maxLineHead > h.limits.Message { // the limit may be the largest int
			fail = h.bodyTooLong()
		}
		if fail != nil {
			if !rest { // discardLine must not discard the next line
				_ = r.UnreadByte()
			}
			return append(line, part...)[:min(len(line)+len(part), 1<<10)], fail
		}
		if line = append(line, part...); !rest {
			return line, err
		}
	}
}

// hasLine reports whether a line can be read without waiting.
func hasLine(r *bufio.Reader) bool {
	buffered, _ := r.Peek(r.Buffered())
	return bytes.IndexByte(buffered, '\n') >= 0
}

// discardLine reads to the end of the line.
func discardLine(r *bufio.Reader) error {
	for {
		if _, err := r.ReadSlice('\n'); err != bufio.ErrBufferFull {
			return err
		}
	}
}

// idIn returns the id in the beginning of a line, or "" if it has none.
func idIn(line []byte) string {
	d := json.NewDecoder(bytes.NewReader(line))
	for _, want := range []json.Token{json.Delim('{'), "id"} { // clients write the id first
		if token, err := d.Token(); err != nil || token != want {
			return ""
		}
	}
	id, _ := d.Token()
	text, _ := id.(string)
	return text
}

// parse begins the exchange of a line. If the line names nothing that the client may request, parse writes a response and returns false.
func (s *stream) parse(w http.ResponseWriter, line *streamed) bool {
	h, r, text := s.handler, s.request, line.text
	x, err := parseLine(text)
	if err != nil {
		writeProblem(w, Errorf("InvalidArgument", "line %.100q: %v", text, err), "")
		return false
	}
	if fail := CheckID(x.ID); fail != nil {
		writeProblem(w, fail, x.ID)
		return false
	}
	if x.Attach {
		line.attach = new(x)
		return true
	}
	f, fail := h.function(r, x.Method)
	// Package json replaces invalid characters by U+FFFD, which would turn different keys into the
	// same key.
	if strings.ContainsRune(x.Key, utf8.RuneError) && !isUnicode(text) {
		fail = errNotUTF8
	}
	if fail == nil && f.Entity != nil {
		fail = checkKey(f.Entity, x.Key)
	}
	if fail != nil {
		writeProblem(w, fail, x.ID)
		return false
	}
	if !allows(r, f.Name) {
		writeProblem(w, denied(r, f.Name), x.ID)
		return false
	}
	line.prefer = preferenceOf(&x)
	h.begin(&line.exchange, r, f, x.Key, func(req *Request) *sfc.Error {
		req.ID, req.Client = x.ID, true
		if len(x.Arguments) > h.limits.Message {
			return h.bodyTooLong()
		}
		if fail := setDeadline(req, "deadline", x.Deadline); fail != nil {
			return fail
		}
		return h.decode(line.ctx, req, x.Arguments)
	})
	return true
}

// function returns the function or method with the given name, such as NewUser or User.Buy.
func (h *Handler) function(r *http.Request, name string) (*runner.Func, *sfc.Error) {
	typ, method, isMethod := strings.Cut(name, ".")
	if f := h.funcs[name]; f != nil {
		return f, nil
	}
	if !isMethod {
		return nil, h.unknown(r, name)
	}
	ty, fail := h.entityType(r, typ)
	if fail != nil {
		return nil, fail
	}
	return h.method(r, ty, method)
}

// share returns an empty share.
func (s *stream) share() *share {
	return &share{of: s.handler.memory, conn: shareOf(s.request).conn}
}

// begin waits until the next request of the stream can run. It returns false if the connection is closed. While no request runs, the server
// may close it for another one.
func (s *stream) begin() bool {
	s.slots <- struct{}{}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.running == 0 && s.conn != nil && !s.conn.begin() {
		s.cancel()
		return false
	}
	s.running++
	return true
}

// done ends n requests that have begun.
func (s *stream) done(n int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.running -= n; s.running == 0 && s.conn != nil {
		s.conn.pause()
	}
	for range n {
		<-s.slots
	}
}

// stay reports whether a goroutine that has served its requests should wait for further ones.
func (s *stream) stay() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.idle == maxIdle {
		return false
	}
	s.idle++
	return true
}

// send sends the responses to a number of running requests, together with others that are ready. It may return before the client has got them.
// It takes their memory, and releases it after that.
func (s *stream) send(text []byte, of *share, requests int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.next.text = append(s.next.text, text...)
	of.give(s.next.share)
	if s.writing || s.holds() {
		return
	}
	if s.writing = true; s.running > requests {
		s.mu.Unlock()
		runtime.Gosched() // requests that have ended at the same time add their responses
		s.mu.Lock()
	}
	for len(s.next.text) > 0 {
		now := s.next
		s.next, s.spare = s.spare, nil
		s.mu.Unlock()
		now.share.waitForClient(func() {
			if _, err := s.w.Write(now.text); err == nil {
				_ = s.control.Flush()
			}
		})
		now.share.release()
		if now.text = now.text[:0]; cap(now.text) > 1<<20 {
			now.text = nil
		}
		s.mu.Lock()
		s.spare = now
	}
	s.writing = false
}

// A reply receives responses to requests of a stream, without the HTTP header.
type reply struct {
	text   []byte
	header http.Header
}

func (r *reply) Header() http.Header {
	if r.header == nil {
		r.header = http.Header{}
	}
	return r.header
}

func (r *reply) WriteHeader(int) {}

func (r *reply) Write(text []byte) (int, error) {
	r.text = append(r.text, text...)
	return len(text), nil
}
