// This file forwards requests to the leader. It decodes nothing, so a standby can serve for another version of the program.

package gateway

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptrace"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/stateful-entities/sfc/backends/internal/standby"
)

// A forwarder sends requests to other servers of a deployment.
type forwarder struct {
	deployment string
	secure     bool // this server has TLS, so tokens must not leave it in plain text
	dialer     net.Dialer
	transport  *http.Transport
	log        *slog.Logger
	warned     atomic.Int64 // when, in units of forwardPatience
}

func newForwarder(router standby.Router, certificate *tls.Config, log *slog.Logger) *forwarder {
	deployment, config := router.Peers()
	if certificate != nil {
		config.RootCAs.AddCert(certificate.Certificates[0].Leaf) // servers may share a self-signed one
	}
	f := &forwarder{deployment: deployment, secure: certificate != nil, dialer: net.Dialer{Timeout: 3 * time.Second}, log: log}
	f.transport = &http.Transport{
		DialContext: f.dialer.DialContext, TLSClientConfig: config, TLSHandshakeTimeout: f.dialer.Timeout,
		MaxIdleConnsPerHost: 256, IdleConnTimeout: idleTimeout / 2, DisableCompression: true,
	}
	router.UseProbe(f.probe)
	return f
}

func (f *forwarder) newRequest(ctx context.Context, method, leader, path string) (*http.Request, error) {
	out, err := http.NewRequestWithContext(ctx, method, strings.TrimSuffix(leader, "/")+path, nil)
	if err == nil && f.secure && out.URL.Scheme != "https" {
		return nil, errors.New("this server has TLS, and the leader has none")
	}
	return out, err
}

// probe is a [standby.Probe].
func (f *forwarder) probe(ctx context.Context, leader string) error {
	var connected atomic.Bool
	trace := &httptrace.ClientTrace{GotConn: func(httptrace.GotConnInfo) { connected.Store(true) }}
	out, err := f.newRequest(httptrace.WithClientTrace(ctx, trace), http.MethodGet, leader, "/healthz")
	if err != nil {
		return err
	}
	out.Header.Set(headerForwarded, f.deployment)
	resp, err := f.transport.RoundTrip(out)
	if err != nil && ctx.Err() != nil && connected.Load() {
		return standby.ErrSlow
	}
	if err != nil {
		return err
	}
	defer func() { _ = resp.Body.Close() }()      // it is only read
	_, _ = io.CopyN(io.Discard, resp.Body, 1<<10) // so that the connection is used again
	if resp.StatusCode != http.StatusOK {
		return fmt.Errorf("%w: it responds with status %d", errNotLeader, resp.StatusCode)
	}
	return nil
}

// forward makes one attempt to have the leader serve x. It returns false if x has no response yet, and may be sent again.
func (f *forwarder) forward(route standby.Route, x *held) (done bool) {
	ctx, cancel := context.WithCancel(x.r.Context())
	defer cancel()
	later := func() { time.AfterFunc(routeGrace, cancel) }
	defer context.AfterFunc(route.Context, later)()
	if isEndless(x.r) {
		defer context.AfterFunc(x.h.stopping, later)()
	}
	out, err := f.newRequest(ctx, x.r.Method, route.URL, x.r.URL.RequestURI())
	if err == nil {
		out.Header = x.r.Header.Clone()
		for _, name := range []string{"Connection", "Expect", "Upgrade", "Origin", "Sec-Fetch-Site"} { // this server has checked the origin
			out.Header.Del(name)
		}
		if out.Header.Set(headerForwarded, f.deployment); isStream(x.r) {
			done, err = f.stream(out, x)
		} else {
			done, err = f.single(out, x)
		}
	}
	if now := time.Now().UnixNano() / int64(forwardPatience); err != nil && ctx.Err() == nil && f.warned.Swap(now) != now {
		f.log.Warn("a request cannot be forwarded to the leader", "leader", route.URL, "error", err)
	}
	return done
}

var errNotLeader = errors.New("the server at this address is not the leader")

func (x *held) replay() io.ReadCloser {
	if len(x.body) == 0 {
		return http.NoBody
	}
	return io.NopCloser(bytes.NewReader(x.body))
}

// single forwards a request that is no stream.
func (f *forwarder) single(out *http.Request, x *held) (done bool, err error) {
	if x.body == nil && x.r.ContentLength != 0 {
		if !plain(x.w, x.r) {
			return true, nil
		}
		_ = x.control.SetReadDeadline(time.Now().Add(readTimeout)) // the request may have been held for longer
		body, fail := x.h.rawBody(x.w, x.r)                        // a signature may cover it
		if fail != nil {
			writeProblem(x.w, fail, "")
			return true, nil
		}
		x.body = append([]byte{}, body...)
	}
	out.Body, out.ContentLength = x.replay(), int64(len(x.body))
	var sent atomic.Int32 // the transport may repeat a request with an id
	trace := &httptrace.ClientTrace{GotConn: func(httptrace.GotConnInfo) { sent.Add(1) }}
	resp, err := f.transport.RoundTrip(out.WithContext(httptrace.WithClientTrace(out.Context(), trace)))
	if err == nil {
		sent.Add(-1)
		defer func() { _ = resp.Body.Close() }() // it is only read
	}
	path := x.r.URL.Path
	if reads := x.r.Method == http.MethodGet || x.r.Method == http.MethodHead || path == "/query"; !reads && sent.Load() > 0 {
		hasID := isWebhook(x.r) || x.r.Header.Get(HeaderID) != "" && strings.HasPrefix(path, "/v1/") && !strings.HasPrefix(path, "/v1/processes")
		if x.doubt = true; !hasID {
			writeProblem(x.w, errLeaderLost, "")
			return true, err
		}
	}
	if err != nil || resp.StatusCode == http.StatusMisdirectedRequest {
		return false, cmp.Or(err, errNotLeader)
	}
	x.relay(resp)
	return true, nil
}

// stream forwards a stream of requests over a connection of its own. A transport would not return while it waits for the client.
func (f *forwarder) stream(out *http.Request, x *held) (done bool, err error) {
	dial := f.dialer.DialContext
	if out.URL.Scheme == "https" {
		dial = (&tls.Dialer{NetDialer: &f.dialer, Config: f.transport.TLSClientConfig}).DialContext
	}
	conn, err := dial(out.Context(), "tcp", net.JoinHostPort(out.URL.Hostname(), cmp.Or(out.URL.Port(), out.URL.Scheme)))
	if err != nil {
		return false, err
	}
	hangUp := func() { _ = conn.Close() }
	defer context.AfterFunc(out.Context(), hangUp)()
	body := &upload{x: x, gate: make(chan struct{})}
	open := sync.OnceFunc(func() { close(body.gate) })
	// Nothing is taken from the client before the leader has accepted the stream, except for a long batch (stream_hold.go).
	if done = x.r.ContentLength > holdAbove; done {
		open()
	}
	out.Body, out.ContentLength = io.NopCloser(body), x.r.ContentLength
	var writing sync.WaitGroup
	writing.Go(func() {
		if out.Write(conn) != nil {
			time.AfterFunc(routeGrace, hangUp) // a refusal may be on its way
		}
	})
	defer func() {
		body.interrupt()
		open()
		hangUp()
		writing.Wait()
	}()
	resp, err := http.ReadResponse(bufio.NewReaderSize(conn, 32<<10), out)
	if err != nil || resp.StatusCode == http.StatusMisdirectedRequest {
		if done {
			writeProblem(x.w, errLeaderLost, "")
		}
		return done, cmp.Or(err, errNotLeader)
	}
	open()
	x.relay(resp)
	return true, nil
}

// An upload is the body of a forwarded stream.
type upload struct {
	x    *held
	gate chan struct{} // closed when it may be read

	mu             sync.Mutex
	reading, ended bool
}

func (u *upload) Read(p []byte) (int, error) {
	<-u.gate
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.ended {
		return 0, net.ErrClosed
	}
	u.reading = true
	_ = u.x.control.SetReadDeadline(time.Now().Add(idleTimeout))
	u.mu.Unlock()
	n, err := u.x.r.Body.Read(p)
	if u.mu.Lock(); err == io.EOF {
		u.reading = false
		_ = u.x.control.SetReadDeadline(time.Time{}) // package http reads on, to find out whether the client is gone
	}
	return n, err
}

// interrupt makes Read return, now and later.
func (u *upload) interrupt() {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.ended = true; u.reading {
		_ = u.x.control.SetReadDeadline(time.Now())
	}
}

// relay sends the leader's response to the client as it arrives.
func (x *held) relay(resp *http.Response) {
	w := x.writer()
	if x.share.release(); !x.stopHeartbeat() {
		for name, values := range resp.Header {
			if name != "Connection" && name != "Vary" {
				w.Header()[name] = values
			}
		}
		if resp.StatusCode == http.StatusOK {
			acceptStream(w)
		}
		w.WriteHeader(resp.StatusCode)
	}
	if conn, ok := x.r.Context().Value(connectionKey{}).(*connection); ok && isEndless(x.r) {
		conn.pause() // the server may close it for another one
	}
	size := int64(32 << 10)
	if resp.ContentLength >= 0 {
		size = min(size, resp.ContentLength+1)
	}
	for buffer := make([]byte, size); ; {
		if resp.ContentLength < 0 {
			_ = x.control.Flush()
		}
		n, err := resp.Body.Read(buffer)
		if _, failed := w.Write(buffer[:n]); failed != nil || err == io.EOF {
			return
		}
		if err != nil {
			panic(http.ErrAbortHandler) // the client must notice that the response is incomplete
		}
	}
}
