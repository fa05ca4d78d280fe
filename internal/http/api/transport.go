// This file sends requests of many callers over one connection, and repeats those that have no answer. It is part of typed clients, as typed.go is.

package api

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	crypto "crypto/rand"
	"crypto/tls"
	"encoding/base32"
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"net/url"
	"os"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"
	"unicode/utf8"
)

// A transport sends requests to a program. Requests that run at the same time share one connection. It is safe for concurrent use.
type transport struct {
	endpoint func() string // returns the URL of the program; called for each connection
	token    string        // bearer token; empty for none
	tls      *tls.Config   // for https; nil for the default
	ids      ids
	ahead    atomic.Int64  // how far the clock of the program is ahead of the one here, in nanoseconds
	http     http.Client   // for states, and for requests that are sent alone
	slots    chan struct{} // semaphore for the requests that are sent alone
	waits    chan struct{} // likewise for those that wait for a process

	mu     sync.Mutex
	conn   *connection // the last one; nil before the first request
	opened time.Time   // when conn was made, or alone was set
	alone  bool        // whether each request is sent alone, because something between here and the program lets no stream pass
}

func newTransport(endpoint func() string, options ...Option) *transport {
	t := &transport{endpoint: endpoint, slots: make(chan struct{}, maxAlone), waits: make(chan struct{}, maxWaitsAlone)}
	for _, o := range options {
		o(t)
	}
	t.http.Transport = &http.Transport{Proxy: http.ProxyFromEnvironment, TLSClientConfig: t.tls, IdleConnTimeout: time.Minute, MaxIdleConnsPerHost: maxAlone}
	t.http.CheckRedirect = keepMethod
	return t
}

// A request calls a method, a function or a constructor.
type request struct {
	id        string // if empty, call generates one
	method    string // such as User.BuyItem, or a function
	key       string // of the entity; empty for functions
	arguments []byte // JSON: an array, or an object with their names
	deadline  time.Time
	doubt     error // set by call: the last error after which the request may have run

	process bool // the function is known to run as a process
	async   bool // the response does not wait for the process
	attach  bool // the request starts nothing, and asks for the result of the process with its id
}

// Times of repetitions. The pause doubles with each attempt.
const (
	firstPause = 10 * time.Millisecond
	maxPause   = 2 * time.Second
	patience   = 15 * time.Second // after the first failure, if there is no deadline
)

// repeat calls try until that returns false or ctx ends. If ctx has no deadline, it gives up some time after the first failure. It returns the last
// error, which also wraps that of ctx if the attempts have ended for that reason.
func repeat(ctx context.Context, try func() (again bool, err error)) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	until, limited := ctx.Deadline()
	for pause := firstPause; ; pause = min(2*pause, maxPause) {
		again, err := try()
		if until.IsZero() {
			until = time.Now().Add(patience)
		}
		left := time.Until(until)
		switch {
		case err != nil && limited && left <= 0 && repeatable(err) && !errors.Is(err, context.DeadlineExceeded):
			// The program has the same deadline, and its response may arrive before ctx has noticed.
			return fmt.Errorf("%w: %w", context.DeadlineExceeded, err)
		case !again || left <= retryAfter(err):
			return err
		case !wait(ctx, retryAfter(err), min(pause, left)):
			return fmt.Errorf("%w: %w", ctx.Err(), err)
		}
	}
}

// wait waits for least, and then for half of the pause to the whole pause. It returns false if ctx has ended.
func wait(ctx context.Context, least, pause time.Duration) bool {
	select {
	case <-time.After(least + pause - rand.N(pause/2+1)):
		return ctx.Err() == nil
	case <-ctx.Done():
		return false
	}
}

// repeatable reports whether something that has ended with err can end otherwise if it is tried again.
func repeatable(err error) bool {
	var e *Error
	if errors.As(err, &e) {
		return (e.Code == "Overloaded" || e.Code == "Unavailable" && !migrationFailed(e.Message)) && !hasStopped(e.Code, e.Message)
	}
	if p := (*proxyError)(nil); errors.As(err, &p) {
		return p.temporary()
	}
	return !errors.Is(err, errClosed) && !errors.As(err, new(*tls.CertificateVerificationError)) && !errors.As(err, new(tls.RecordHeaderError))
}

// migrationFailed reports whether the message of an Unavailable error says that an entity cannot be migrated. That lasts until the program changes.
func migrationFailed(message string) bool {
	return strings.Contains(message, ": a migration has ")
}

// unaware are the codes with which a program refuses a request before it looks whether the request has run earlier.
var unaware = []string{"Overloaded", "DeadlineExceeded", "Expired", "Unauthenticated", "PermissionDenied"}

// call sends a request, and returns its result as JSON. If there is no answer, it sends the request again, with the same id. So the request takes
// effect at most once. If r has no id, call sets it. If the request starts a process, call waits for that unless r.async is set.
//
// Once an attempt may have run, only an answer of the program that has looked up the id ends the doubt.
func (t *transport) call(ctx context.Context, r *request) (result json.RawMessage, err error) {
	if until, limited := ctx.Deadline(); limited && r.deadline.IsZero() {
		r.deadline = until
	}
	chosen, sent := r.id != "", false
	startOnly, running := r.async, false
	var unknown error // the last one after which the request may have run
	err = repeat(ctx, func() (again bool, err error) {
		if r.id == "" {
			r.id, sent = t.ids.next(time.Now().Add(time.Duration(t.ahead.Load()))), false
		}
		result, err = t.send(ctx, r)
		if running = errors.Is(err, errRunning); err == nil || running {
			return false, nil
		}
		again = repeatable(err)
		var e *Error
		switch errors.As(err, &e); {
		case e != nil && hasStopped(e.Code, e.Message):
			unknown = nil
		case e == nil || e.Code == "Unavailable":
			unknown = err
		case unknown != nil && e.ID == "": // the connection was refused, which says nothing about the request
			err = unknown
		case !chosen && (e.Code == "Conflict" || e.Code == "Expired" && !sent):
			// The answer is final for the id, and the request has not run. An id can only have expired at once if the clock here is wrong.
			again, r.id, unknown = true, "", nil
		case unknown != nil && slices.Contains(unaware, e.Code):
			err = unknown
		}
		sent = true
		return again, err
	})
	if running && !startOnly {
		return t.await(ctx, r.id, r.method)
	}
	r.doubt = unknown
	return result, err
}

// send sends a request once. If it has an answer, the error is nil, errRunning or an [*Error]. Otherwise it is unknown whether the request has run.
func (t *transport) send(ctx context.Context, r *request) (json.RawMessage, error) {
	if !utf8.ValidString(r.key) {
		return nil, &Error{Code: "InvalidArgument", Message: fmt.Sprintf("key %q is not valid UTF-8", r.key), Method: r.method}
	}
	conn, alone := t.shared(time.Now())
	var answer []byte
	err := errNoStream
	if !alone {
		answer, err = conn.send(ctx, r)
	}
	if err == errNoStream {
		answer, err = t.sendAlone(ctx, r)
	}
	if err == nil {
		return resultOf(answer, r.id)
	}
	if errors.As(err, new(*Error)) {
		return nil, err
	}
	return nil, fmt.Errorf("%s: no answer to request %s: %w", r.method, r.id, err)
}

// aloneFor is how long requests are sent alone before the transport tries again to open a connection for all.
const aloneFor = time.Minute

// shared returns the connection that all requests share, and whether they have to be sent alone instead. It opens a new connection if the last one has
// ended or is silent. Requests that are on a silent one stay there.
func (t *transport) shared(now time.Time) (conn *connection, alone bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.conn == nil || t.conn.hasEnded(now) && (!t.alone || now.Sub(t.opened) > aloneFor) {
		t.conn, t.opened = t.connect(), now
	}
	return t.conn, t.alone
}

// setAlone sets whether requests have to be sent alone.
func (t *transport) setAlone(alone bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.alone, t.opened = alone, time.Now()
}

// sendAlone sends a request in an HTTP request of its own, and returns the line with the answer.
func (t *transport) sendAlone(ctx context.Context, r *request) ([]byte, error) {
	slots, err := t.takeSlot(ctx, r)
	if err != nil {
		return nil, err
	}
	defer func() { <-slots }()
	body, err := t.do(ctx, http.MethodPost, "/v1/requests", r.appendLine(nil), silence)
	if err != nil {
		return nil, err
	}
	defer body.Close()
	answer, err := io.ReadAll(body)
	if err != nil {
		return nil, err
	}
	// The program cannot repeat the id of a line that it cannot read.
	var a struct{ ID, Code string }
	if answer = bytes.TrimSpace(answer); json.Unmarshal(answer, &a) != nil || a.ID != r.id && a.Code != "InvalidArgument" {
		return nil, fmt.Errorf("the response is incomplete, or not from the program: %.200q", answer)
	}
	return answer, nil
}

// do sends an HTTP request, and returns the body of the response. The exchange fails if it makes no progress for the time limit.
func (t *transport) do(ctx context.Context, method, path string, body []byte, limit time.Duration) (io.ReadCloser, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	r, err := http.NewRequestWithContext(ctx, method, strings.TrimSuffix(t.endpoint(), "/")+path, bytes.NewReader(body))
	if err != nil {
		cancel(nil)
		return nil, &Error{Code: "InvalidArgument", Message: err.Error()}
	}
	if t.token != "" {
		r.Header.Set("Authorization", "Bearer "+t.token)
	}
	timer := time.AfterFunc(limit, func() { cancel(errSilent) })
	defer timer.Stop()
	if len(body) > socketRoom {
		r.Body = upload{r.Body, timer, limit}
	}
	resp, err := t.http.Do(r)
	if err != nil {
		cancel(nil)
		return nil, err
	}
	resp.Body = download{resp.Body, timer, limit, cancel}
	if resp.StatusCode != http.StatusOK {
		defer resp.Body.Close()
		return nil, refusal(resp)
	}
	return resp.Body, nil
}

// An upload is the body of a request. Its progress restarts a timer.
type upload struct {
	io.ReadCloser
	timer *time.Timer
	limit time.Duration
}

func (u upload) Read(p []byte) (int, error) {
	u.timer.Reset(u.limit)
	return u.ReadCloser.Read(p)
}

// A download is the body of a response. Its timer runs only during a read, because the reader may pause for long.
type download struct {
	body   io.ReadCloser
	timer  *time.Timer
	limit  time.Duration
	cancel context.CancelCauseFunc
}

func (d download) Read(p []byte) (int, error) {
	d.timer.Reset(d.limit)
	defer d.timer.Stop()
	return d.body.Read(p)
}

func (d download) Close() error {
	defer d.cancel(nil)
	return d.body.Close()
}

// resultOf returns the result in an answer, or its error.
func resultOf(answer []byte, id string) (json.RawMessage, error) {
	// Nearly all answers have this form. To parse them only for that would take as long as to decode the result.
	if rest, ok := bytes.CutPrefix(answer, []byte(`{"id":"`)); ok && bytes.HasPrefix(rest, []byte(id)) {
		if result, ok := bytes.CutPrefix(rest[len(id):], []byte(`","result":`)); ok {
			return bytes.TrimSuffix(bytes.TrimSpace(result), []byte("}")), nil
		}
	}
	var a struct {
		Error
		Result   json.RawMessage
		Location string
	}
	if err := json.Unmarshal(answer, &a); err != nil {
		return nil, fmt.Errorf("answer %.200q: %w", answer, err)
	}
	if a.Location != "" {
		return nil, errRunning
	}
	if a.Code != "" {
		return nil, &a.Error
	}
	return a.Result, nil
}

// close closes the connections. Requests without an answer may run or not.
func (t *transport) close() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.conn != nil {
		t.conn.end(errClosed)
	}
	t.http.CloseIdleConnections()
}

// A connection carries requests of many callers: each line of the body of POST /v1/requests is one, and each line of the response is the
// answer to one. Package http could send them, too. But it would hand each line to a goroutine of its own, which takes a fifth of the
// throughput.
type connection struct {
	callers atomic.Int32  // goroutines in send
	opened  chan struct{} // closed when conn or err is set

	mu      sync.Mutex
	conn    net.Conn            // nil until the program has accepted the connection
	heard   time.Time           // when something arrived last
	lines   []byte              // to send, after space for the head of a chunk
	spare   []byte              // memory for lines
	writing bool                // whether a goroutine sends lines
	calls   map[string]*pending // requests without an answer, by id
	size    int                 // of the lines of calls, in bytes
	proxied bool                // whether an HTTP proxy is in between
	beats   int                 // heartbeats since the last answer, while there are calls
	err     error               // why the connection has ended
}

// A pending is a request that waits for its answer.
type pending struct {
	size   int // of its line
	answer []byte
	err    error         // why there is no answer
	done   chan struct{} // closed when answer or err is set
}

const (
	dialTimeout   = 10 * time.Second
	streamTimeout = 3 * time.Second  // until the program accepts a stream of requests
	quiet         = 7 * time.Second  // more than the time in which the program sends something
	silence       = 15 * time.Second // until a connection ends on which nothing arrives
	querySilence  = 5 * time.Minute  // likewise for a query, which has no heartbeats
)

const (
	maxAlone   = 256      // requests that are sent alone at a time: as many as the program runs for a stream
	socketRoom = 16 << 10 // bytes that an empty socket takes without blocking
)

var (
	// errNoStream is the error of connections through a proxy that waits for the end of the stream before it passes it on. A request with
	// this error was not sent.
	errNoStream = errors.New("the program accepts no stream of requests")
	errSilent   = errors.New("the program is silent")
	errClosed   = errors.New("the client was closed")
)

// connect returns a new connection. It opens in the background, while callers add their requests.
func (t *transport) connect() *connection {
	c := &connection{calls: map[string]*pending{}, opened: make(chan struct{})}
	go func() {
		err := t.serve(c)
		if err == errNoStream || err == errStalled {
			t.setAlone(true)
		}
		c.end(err)
	}()
	return c
}

// serve opens the connection c, and receives answers until it ends. It returns the reason, which is an [*Error] if the program has refused
// the connection.
func (t *transport) serve(c *connection) error {
	u, err := url.Parse(t.endpoint())
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" {
		return &Error{Code: "InvalidArgument", Message: fmt.Sprintf("endpoint %q: want a URL such as http://127.0.0.1:8484", t.endpoint())}
	}
	if strings.ContainsFunc(t.token, func(r rune) bool { return r <= ' ' || r > '~' }) {
		return &Error{Code: "InvalidArgument", Message: "the token has other characters than visible ones of ASCII"}
	}
	if proxy, err := http.ProxyFromEnvironment(&http.Request{URL: u}); proxy != nil || err != nil {
		return cmp.Or(err, errNoStream)
	}
	conn, err := t.dial(u)
	if err != nil {
		return err
	}
	defer conn.Close()
	head := "POST " + strings.TrimSuffix(u.EscapedPath(), "/") + "/v1/requests HTTP/1.1\r\nHost: " + u.Host +
		"\r\nContent-Type: application/x-ndjson\r\nTransfer-Encoding: chunked\r\n"
	if t.token != "" {
		head += "Authorization: Bearer " + t.token + "\r\n"
	}
	if err := conn.SetDeadline(time.Now().Add(streamTimeout)); err != nil {
		return err
	}
	if _, err := io.WriteString(conn, head+"\r\n"); err != nil {
		return err
	}
	resp, err := http.ReadResponse(bufio.NewReaderSize(conn, 64<<10), nil)
	if errors.Is(err, os.ErrDeadlineExceeded) {
		return errNoStream
	}
	if err != nil {
		return err
	}
	if resp.StatusCode != http.StatusOK {
		err := refusal(resp)
		if p := (*proxyError)(nil); errors.As(err, &p) && !p.temporary() { // such as 411 Length Required
			return errNoStream
		}
		return err
	}
	if date, err := http.ParseTime(resp.Header.Get("Date")); err == nil {
		t.ahead.Store(int64(time.Until(date)))
	}
	if err := conn.SetDeadline(time.Time{}); err != nil {
		return err
	}
	t.setAlone(false)
	c.begin(conn, isProxied(resp.Header))
	return c.receive(conn, bufio.NewReaderSize(resp.Body, 64<<10))
}

func (t *transport) dial(u *url.URL) (net.Conn, error) {
	dialer := &net.Dialer{Timeout: dialTimeout}
	if u.Scheme == "https" {
		return (&tls.Dialer{NetDialer: dialer, Config: t.tls}).Dial("tcp", net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), "443")))
	}
	return dialer.Dial("tcp", net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), "80")))
}

// begin sends the lines that callers have added while the connection opened.
func (c *connection) begin(conn net.Conn, proxied bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.conn, c.heard, c.proxied = conn, time.Now(), proxied; c.err != nil {
		conn.Close()
		return
	}
	close(c.opened)
	c.write()
}

// hasEnded reports whether the connection has ended, or seems to lead nowhere.
func (c *connection) hasEnded(now time.Time) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.err != nil || c.conn != nil && now.Sub(c.heard) > quiet
}

// end ends the connection, and all requests that wait for an answer.
func (c *connection) end(why error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.err != nil {
		return
	}
	if c.err = why; c.conn != nil {
		c.conn.Close()
	} else {
		close(c.opened)
	}
	for _, p := range c.calls {
		p.err = why
		close(p.done)
	}
	c.calls = nil
}

// send sends a request, and returns the line with the answer.
func (c *connection) send(ctx context.Context, r *request) ([]byte, error) {
	if err := c.admit(ctx, r); err != nil {
		return nil, err
	}
	c.callers.Add(1)
	defer c.callers.Add(-1)
	p := &pending{done: make(chan struct{})}
	c.mu.Lock()
	for c.calls[r.id] != nil { // the answers to both could not be told apart
		other := c.calls[r.id]
		c.mu.Unlock()
		if r.async { // the other one may wait for the process
			return nil, errNoStream
		}
		select {
		case <-other.done:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
		c.mu.Lock()
	}
	if c.err != nil {
		defer c.mu.Unlock()
		return nil, c.err
	}
	c.add(r, p)
	c.mu.Unlock()
	select {
	case <-p.done:
		return p.answer, p.err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// add sends a request whose id has no pending one. The caller must hold c.mu.
func (c *connection) add(r *request, p *pending) {
	c.calls[r.id] = p
	if len(c.lines) == 0 {
		c.lines = append(c.lines, emptyChunk...)
	}
	before := len(c.lines)
	c.lines = r.appendLine(c.lines)
	p.size = len(c.lines) - before
	c.size += p.size
	c.write()
}

// emptyChunk is the head of a chunk in HTTP/1.1, with the length 0. Lines are sent as one chunk.
const emptyChunk = "00000000\r\n"

// write sends the lines, unless another goroutine does. The caller must hold c.mu. If others add lines meanwhile, a new goroutine sends them,
// so that the caller can wait for its own answer.
//
// The caller never blocks: the socket holds only lines without an answer, and if those could fill it, a new goroutine writes.
func (c *connection) write() {
	if c.writing || c.conn == nil || len(c.lines) == 0 {
		return
	}
	if c.writing = true; c.callers.Load() > 1 {
		c.mu.Unlock()
		runtime.Gosched() // callers whose answers came together add their next requests, which saves a system call for each
		c.mu.Lock()
	}
	if c.size <= socketRoom {
		c.flush()
		return
	}
	go func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.flush()
	}()
}

// flush writes the lines as a chunk. The caller must hold c.mu, and have set c.writing.
func (c *connection) flush() {
	chunk := append(c.lines, "\r\n"...)
	copy(chunk, fmt.Appendf(nil, "%08x", len(chunk)-len(emptyChunk)-2))
	c.lines, c.spare = c.spare[:0], nil
	c.mu.Unlock()
	_, err := c.conn.Write(chunk)
	c.mu.Lock()
	if c.writing, c.spare = false, chunk; err != nil {
		c.conn.Close() // which ends receive
		return
	}
	if len(c.lines) > 0 {
		go func() {
			c.mu.Lock()
			defer c.mu.Unlock()
			c.write()
		}()
	}
}

// receive reads answers and ends their requests. It returns why the connection has ended.
func (c *connection) receive(conn net.Conn, lines *bufio.Reader) error {
	for {
		if lines.Buffered() == 0 {
			if err := conn.SetReadDeadline(time.Now().Add(silence)); err != nil {
				return err
			}
		}
		line, err := lines.ReadBytes('\n')
		switch {
		case err == io.EOF:
			return errors.New("the program has closed the connection")
		case errors.Is(err, os.ErrDeadlineExceeded):
			return errSilent
		case err != nil:
			return err
		}
		if c.answer(idOf(line), line); len(line) == 1 && c.hasStalled() {
			return errStalled
		}
	}
}

// answer ends the request with the given id. An empty line is no answer, and only shows that the connection lives.
func (c *connection) answer(id, line []byte) {
	now := time.Now()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.heard = now
	if p := c.calls[string(id)]; p != nil {
		delete(c.calls, string(id))
		p.answer, c.size, c.beats = line, c.size-p.size, 0
		close(p.done)
	}
}

// idOf returns the id in an answer.
func idOf(answer []byte) []byte {
	if rest, ok := bytes.CutPrefix(answer, []byte(`{"id":"`)); ok {
		if end := bytes.IndexAny(rest, `"\`); end >= 0 && rest[end] == '"' {
			return rest[:end]
		}
	}
	var a struct{ ID string }
	_ = json.Unmarshal(answer, &a) // without an id, it is the answer to no request
	return []byte(a.ID)
}

// appendLine appends the line that stands for the request. The id comes first, so that the program finds it even in a line that is too long.
func (r *request) appendLine(b []byte) []byte {
	b = appendString(append(b, `{"id":`...), r.id)
	b = appendString(append(b, `,"method":`...), r.method)
	if r.key != "" {
		b = appendString(append(b, `,"key":`...), r.key)
	}
	if !r.deadline.IsZero() {
		b = append(r.deadline.UTC().AppendFormat(append(b, `,"deadline":"`...), time.RFC3339Nano), '"')
	}
	if r.async {
		b = append(b, `,"async":true`...)
	} else if r.process && r.deadline.IsZero() {
		// Only a client that knows of the process waits beyond its patience, so it asks to be told after a second.
		b = append(b, `,"wait":1`...)
	}
	if r.attach {
		b = append(b, `,"attach":true`...)
	}
	if len(r.arguments) > 0 {
		b = append(append(b, `,"arguments":`...), r.arguments...)
	}
	return append(b, "}\n"...)
}

// appendString appends s as JSON.
func appendString(b []byte, s string) []byte {
	if strings.ContainsFunc(s, func(c rune) bool { return c < ' ' || c > '~' || c == '"' || c == '\\' }) {
		text, _ := json.Marshal(s) // every string has a JSON form
		return append(b, text...)
	}
	return append(append(append(b, '"'), s...), '"')
}

// ids generates the ids of a client's requests. They differ from those of all other clients, by 80 random bits.
type ids struct {
	once   sync.Once
	random [10]byte
	count  atomic.Uint64
}

// next returns a new id.
func (g *ids) next(now time.Time) string {
	g.once.Do(func() { crypto.Read(g.random[:]) })
	var unique [16]byte
	binary.BigEndian.PutUint64(unique[8:], g.count.Add(1)) // of which 6 bytes count
	copy(unique[:], g.random[:])
	return formatID("call-", now, unique)
}

// A generated id consists of
//
//   - a word of four letters and "-": "auto-" in ids that a program generates for requests without one, and "call-" in ids of clients,
//   - the time in seconds, in 8 characters (5 bytes as base32hex, which sorts by time),
//   - and 16 bytes that no other id has, in 22 characters (base64url).
//
// The program may forget such an id a day later, because the time in it shows that the request may have run.
const idLength = len("call-") + 8 + 22

var idTime = base32.HexEncoding.WithPadding(base32.NoPadding)

func formatID(word string, now time.Time, unique [16]byte) string {
	var second [8]byte
	binary.BigEndian.PutUint64(second[:], uint64(now.Unix()))
	id := append(make([]byte, 0, idLength), word...)
	id = idTime.AppendEncode(id, second[3:])
	return string(base64.RawURLEncoding.AppendEncode(id, unique[:]))
}
