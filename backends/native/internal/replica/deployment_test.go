// This file runs deployments in this process, on the in-memory broker.

package replica

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/gateway"
	"github.com/stateful-entities/sfc/backends/gateway/gatewaytest"
	"github.com/stateful-entities/sfc/backends/internal/archiver"
	"github.com/stateful-entities/sfc/backends/internal/archiver/archivetest"
	"github.com/stateful-entities/sfc/backends/internal/chain"
	"github.com/stateful-entities/sfc/backends/native/internal/server"
	"github.com/stateful-entities/sfc/backends/storage"
	"github.com/stateful-entities/sfc/internal/deploy/child"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
	"github.com/stateful-entities/sfc/internal/deploy/kafka/broker"
	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/runner"
)

func init() { time.Local = time.UTC } // gateway.Run would set it while other servers run

type deployment struct {
	*testing.T
	broker string
	halt   func() // stops the broker
	client *kafka.Client
	down   atomic.Bool                             // the broker drops all connections
	ir     []byte                                  // of the servers that start from now on
	tap    atomic.Pointer[func(chain.Record) fate] // sees the beginning of each record before the broker
	timing timing
	http   http.Client

	archive *archivetest.Archive // of the servers that start from now on; may be nil
}

type cutListener struct {
	net.Listener
	d *deployment
}

func (l cutListener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	return &cutConn{Conn: c, d: l.d}, err
}

type cutConn struct {
	net.Conn
	d    *deployment
	mute atomic.Bool
}

func (c *cutConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	what := delivered
	if f, i := c.d.tap.Load(), bytes.Index(p[:n], []byte("sfc-log")); f != nil && i >= 0 {
		r, _ := chain.Decode(p[i:n])
		what = (*f)(r)
	}
	if c.d.down.Load() || what == lost {
		return 0, cmp.Or(c.Close(), io.EOF)
	}
	c.mute.CompareAndSwap(false, what == unacknowledged)
	return n, err
}

func (c *cutConn) Write(p []byte) (int, error) {
	if c.mute.Load() {
		return 0, cmp.Or(c.Close(), io.EOF)
	}
	return c.Conn.Write(p)
}

// A fate is what becomes of a record on its way to the log.
type fate int

const (
	delivered fate = iota
	unacknowledged
	lost
)

// at has f decide the fate of the n-th record of a kind from now on. The channel is closed when it has.
func (d *deployment) at(kind chain.Kind, n int64, f func(chain.Record) fate) <-chan struct{} {
	var count atomic.Int64
	done := make(chan struct{})
	d.tap.Store(new(func(r chain.Record) fate {
		if r.Kind != kind || count.Add(1) != n {
			return delivered
		}
		defer close(done)
		return f(r)
	}))
	return done
}

func newDeployment(t *testing.T) *deployment {
	t.Parallel()
	return otherDeployment(t)
}

func otherDeployment(t *testing.T) *deployment {
	return deploymentAt(t, "127.0.0.1:0")
}

func deploymentAt(t *testing.T, address string) *deployment {
	d := &deployment{T: t, ir: gatewaytest.Text(), timing: timing{heartbeat: 50 * time.Millisecond, vacancy: 600, patience: time.Minute, hold: time.Minute}}
	d.timing.trimEvery, d.timing.noteEvery = time.Minute, 10*time.Second
	d.http.Transport = &http.Transport{DisableKeepAlives: true}
	b, err := broker.Start(func(network, _ string) (net.Listener, error) {
		l, err := net.Listen(network, address)
		return cutListener{l, d}, err
	})
	require.NoError(t, err)
	d.halt = sync.OnceFunc(b.Close)
	t.Cleanup(d.halt)
	d.broker = b.Addresses()[0]
	d.client, err = kafka.Connect(b.Addresses(), kafka.Security{})
	require.NoError(t, err)
	t.Cleanup(func() { _ = d.client.Close() })
	return d
}

// A machine is a server. Its node is nil without --replicate.
type machine struct {
	*Settings
	d        *deployment
	node     *node
	url, dir string
	log      child.Tail
	listens  chan struct{}
	exited   chan struct{}
	cancel   func()
	archiver *archiver.Archiver
}

func (m *machine) Open(g gateway.Options, o storage.Options, restore string) (gateway.Executor, error) {
	o.Fatal = func(error) { m.cancel() }
	o.Archiver = m.archiver
	x, err := m.Settings.Open(g, o, restore)
	m.node, _ = x.(*node)
	return x, err
}

func (m *machine) Write(p []byte) (int, error) {
	m.url = strings.Fields(string(p))[2]
	close(m.listens)
	return len(p), nil
}

// try starts a server, and waits until it listens or has exited. An empty dir means a new folder.
func (d *deployment) try(dir string, args ...string) *machine { return d.launch(dir, args...).await() }

func (d *deployment) launch(dir string, args ...string) *machine {
	p := gatewaytest.Program()
	m := &machine{Settings: NewSettings(p, d.ir), d: d, dir: cmp.Or(dir, d.TempDir()), listens: make(chan struct{}), exited: make(chan struct{})}
	m.timing = d.timing
	if d.archive != nil {
		m.archiver = d.archive.Archiver()
	}
	ctx, cancel := context.WithCancel(context.Background())
	m.cancel = cancel
	args = append([]string{"--listen=127.0.0.1:0", "--replicate", "--kafka", d.broker, "--data", m.dir}, args...)
	go func() {
		defer close(m.exited)
		gateway.Run(ctx, server.Target(p, m.ir, runner.Limits{Message: 4 << 20}, m), args, m, &m.log)
	}()
	d.Cleanup(func() {
		if m.stop(); d.Failed() {
			d.Log(m.url, "\n", m.log.String())
		}
	})
	return m
}

func (m *machine) await() *machine {
	select {
	case <-m.listens:
	case <-m.exited:
	case <-time.After(time.Minute):
		m.d.Fatal("a server does not start")
	}
	return m
}

func (d *deployment) start(dir string, args ...string) *machine {
	m := d.try(dir, args...)
	require.NotEmpty(d, m.url)
	return m
}

func (d *deployment) refused(why, dir string, args ...string) {
	m := d.try(dir, args...)
	require.Empty(d, m.url)
	require.Contains(d, m.log.String(), why)
}

func (d *deployment) eventually(f func() bool) {
	d.Helper()
	require.Eventually(d, f, time.Minute, 5*time.Millisecond)
}

func (m *machine) stop() {
	m.cancel()
	<-m.exited
}

// kill stops a server without a handover.
func (m *machine) kill() {
	m.node.cancel(errStopping)
	m.stop()
}

func (m *machine) leads() bool { return m.node.Route().Local }

func (m *machine) view() (p published) {
	m.node.publish(func() { p = m.node.published })
	return p
}

// send returns the status and the body of the response. header has names and values in turns.
func (m *machine) send(method, path, body string, header ...string) string {
	r, err := http.NewRequest(method, m.url+path, strings.NewReader(body))
	require.NoError(m.d, err)
	for ; len(header) > 0; header = header[2:] {
		r.Header.Set(header[0], header[1])
	}
	resp, err := m.d.http.Do(r)
	if err != nil {
		return err.Error()
	}
	defer func() { _ = resp.Body.Close() }()
	text, err := io.ReadAll(resp.Body)
	return fmt.Sprint(resp.StatusCode, " ", string(text), err)
}

// call sends a request as generated clients do, and returns the result or the code of the error.
func (m *machine) call(r api.Request) string {
	s := (&api.Client{Endpoint: func() string { return m.url }}).Stream()
	defer s.Close()
	a, err := s.Call(m.d.Context(), r)
	require.NoError(m.d, err)
	return a.Code + string(a.Value)
}

var (
	create = api.Request{Name: "NewCounter", Args: []any{1}}
	bump   = api.Request{Type: "Counter", Key: "1", Name: "Bump"}
)

// A load increments one counter. Each result must be new, and above all that were acknowledged before the request was sent.
type load struct {
	d    *deployment
	mu   sync.Mutex
	urls []string
	seen map[int]bool
	most int
	stop func()
}

func (d *deployment) load(servers ...*machine) *load {
	l := &load{d: d, seen: map[int]bool{}}
	l.use(servers...)
	var over atomic.Bool
	var clients sync.WaitGroup
	for i := range 6 {
		clients.Go(func() {
			s := (&api.Client{Endpoint: func() string {
				l.mu.Lock()
				defer l.mu.Unlock()
				i++
				return l.urls[i%len(l.urls)]
			}}).Stream()
			defer s.Close()
			for ok := true; ok && !over.Load(); {
				ok = l.bump(s)
			}
		})
	}
	l.stop = sync.OnceFunc(func() {
		over.Store(true)
		clients.Wait()
		assert.Len(d, l.seen, l.most, "a request has run twice")
	})
	d.Cleanup(l.stop)
	return l
}

func (l *load) bump(s *api.Stream) bool {
	ctx, cancel := context.WithTimeout(l.d.Context(), time.Minute)
	defer cancel()
	before, n := l.count(), 0
	a, err := s.Call(ctx, bump)
	_, _ = fmt.Sscan(string(a.Value), &n)
	l.mu.Lock()
	defer l.mu.Unlock()
	ok := assert.True(l.d, n > before && !l.seen[n], "%d after %d: %v %s", n, before, err, a.Detail)
	l.seen[n], l.most = true, max(l.most, n)
	return ok
}

func (l *load) use(servers ...*machine) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.urls = nil
	for _, m := range servers {
		l.urls = append(l.urls, m.url)
	}
}

func (l *load) count() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.most
}

func (l *load) continues() {
	before := l.count()
	l.d.eventually(func() bool { return l.count() > before+50 })
}

type quiet struct{ pebble.Logger }

func (quiet) Infof(string, ...any) {}

// equal stops idle servers, and compares their databases key by key.
func (d *deployment) equal(servers ...*machine) {
	end, err := d.client.End(servers[0].topic("log"), 0)
	require.NoError(d, err)
	for _, m := range servers {
		m.node.Drain(time.Minute)
		d.eventually(func() bool { return m.view().next >= end })
	}
	var first map[string]string
	for _, m := range servers {
		m.kill()
		db, err := pebble.Open(filepath.Join(m.dir, storage.Folder), &pebble.Options{ReadOnly: true, Logger: quiet{pebble.DefaultLogger}})
		require.NoError(d, err)
		it, err := db.NewIter(nil)
		require.NoError(d, err)
		keys := map[string]string{}
		for it.First(); it.Valid(); it.Next() {
			keys[string(it.Key())] = string(it.Value())
		}
		require.NoError(d, cmp.Or(it.Close(), db.Close()))
		for _, local := range []string{"mposition", "mterm", "merased"} {
			delete(keys, local)
		}
		if first == nil {
			first = keys
		}
		require.Greater(d, len(keys), 8)
		require.Equal(d, first, keys)
	}
}
