// This file lets parts of a running application fail, while the conformance suite tests it.

package statefun_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/iotest"
	"time"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/encoding/protowire"

	"github.com/stateful-entities/sfc/backends/statefun"
	"github.com/stateful-entities/sfc/backends/statefun/engine"
	"github.com/stateful-entities/sfc/backends/statefun/flink"
	"github.com/stateful-entities/sfc/backends/statefun/module"
	"github.com/stateful-entities/sfc/conformance"
	"github.com/stateful-entities/sfc/conformance/conformancetest"
	"github.com/stateful-entities/sfc/internal/deploy/engines"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
	"github.com/stateful-entities/sfc/internal/deploy/kafka/broker"
	"github.com/stateful-entities/sfc/internal/testing/sample"
	"github.com/stateful-entities/sfc/ir"
)

// A part is a part of a running application.
type part interface {
	Kill() error                   // returns when it has failed
	Restart(context.Context) error // returns when it works again
}

// apart is a target whose parts run separately, as on several machines. Each kill strikes another part.
type apart struct {
	*conformance.Process // runs the functions and the gateway
	t                    *testing.T
	engine               string // local or flink
	victims              []string
	atLeastOnce          bool
}

func (*apart) Abilities() []conformance.Ability {
	return []conformance.Ability{conformance.CanStart, conformance.CanKill}
}

// service is a running application. Its gateway receives the requests of clients.
type service struct {
	conformance.Service
	victims []part // the first is killed next
	struck  part
	ends    []func() error // functions that stop the parts, in the order of their start
}

func (s *service) Kill() error {
	s.struck = s.victims[0]
	s.victims = append(s.victims[1:], s.struck)
	return s.struck.Kill()
}

// Restart also waits for the engine, because a killed broker listens many seconds before it accepts records.
func (s *service) Restart(ctx context.Context) error {
	err := s.struck.Restart(ctx)
	for ; err == nil; err = ctx.Err() {
		if r, _, _ := s.Session().Raw(ctx, http.MethodGet, "/readyz?engine", nil, nil); r != nil && r.StatusCode == http.StatusOK {
			break
		}
		time.Sleep(100 * time.Millisecond)
	}
	return err
}

func (*service) Terminate() error { return errors.New("only kills are tried") }

func (s *service) Stop() error {
	var errs []error
	for _, end := range slices.Backward(s.ends) {
		errs = append(errs, end())
	}
	return errors.Join(errs...)
}

func (a *apart) Start(ctx context.Context, _ conformance.Settings) (conformance.Service, error) {
	program, err := conformance.CompileApp()
	if err != nil {
		return nil, err
	}
	s, parts := &service{}, map[string]part{}
	m := module.New(program.ID, typeNames(program))
	interval := module.MinInterval // long enough for several requests
	if a.atLeastOnce {
		m.AtLeastOnce, interval = true, time.Minute // a failure then undoes most requests, although clients have their answers
	}
	o := flink.Options{Dir: a.t.TempDir(), Module: m, Interval: interval, Log: slog.New(slog.NewTextHandler(a.t.Output(), nil))}

	address := sample.Address(a.t)
	process := func(role string, args ...string) error {
		p, err := a.With(role, append(args, "--role="+role, "--engine=remote", "--timeout=8s")...).Start(ctx, conformance.Settings{})
		if err == nil {
			s.Service, parts[role], s.ends = p, p.(conformance.Killer), append(s.ends, p.Stop)
		}
		return err
	}
	way := newWay(address, sample.Seed(a.t))
	parts["network"], s.ends = way, append(s.ends, way.close)
	start := startLocal
	if a.engine == "flink" {
		start = startFlink
	}
	broker, err := start(a.t, o, way.URL, program, s, parts)
	if err == nil {
		err = process("functions", "--functions="+address, "--kafka="+broker)
	}
	if err == nil {
		err = process("gateway", "--kafka="+broker)
	}
	if err != nil {
		return nil, errors.Join(err, s.Stop())
	}
	for _, name := range a.victims {
		s.victims = append(s.victims, parts[name])
	}
	return s, nil
}

func typeNames(p *ir.Program) (names []string) {
	for _, e := range p.Entities {
		names = append(names, e.Name)
	}
	return names
}

// way is the network between an engine and the functions. While it fails, it closes the connection within each response. It does so between
// two fields, where a decoder may take what has arrived for the whole message.
type way struct {
	*httptest.Server
	fails atomic.Bool
}

func newWay(address string, seed uint64) *way {
	w := &way{}
	var faults atomic.Uint64
	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: address})
	proxy.ErrorLog, proxy.FlushInterval = slog.NewLogLogger(slog.DiscardHandler, 0), -1
	proxy.ModifyResponse = func(r *http.Response) error {
		if !w.fails.Load() || r.StatusCode != http.StatusOK {
			return nil
		}
		text, err := io.ReadAll(r.Body)
		if err != nil {
			return err
		}
		part := someFields(text, rand.New(rand.NewPCG(seed, faults.Add(1))))
		r.Body = io.NopCloser(io.MultiReader(bytes.NewReader(part), iotest.ErrReader(errors.New("a fault of the test"))))
		return nil
	}
	w.Server = httptest.NewServer(proxy)
	return w
}

// someFields returns the beginning of a response of the functions: a random number of its fields, but not all.
func someFields(response []byte, r *rand.Rand) []byte {
	_, _, tag := protowire.ConsumeTag(response)
	_, length := protowire.ConsumeVarint(response[tag:])
	var begins []int // of the fields
	for i := tag + length; i < len(response); {
		begins = append(begins, i)
		_, _, field := protowire.ConsumeField(response[i:])
		i += field
	}
	if len(begins) == 0 {
		return nil
	}
	return response[:begins[r.IntN(len(begins))]]
}

func (w *way) Kill() error {
	w.fails.Store(true)
	return nil
}

// Restart repairs the network after 20 seconds, when an engine has given up its request.
func (w *way) Restart(context.Context) error {
	time.Sleep(20 * time.Second)
	w.fails.Store(false)
	return nil
}

func (w *way) close() error {
	w.Close()
	return nil
}

// child is a process that restarts by itself.
type child struct{ *engines.Process }

func (c child) Restart(context.Context) error { return c.Wait() }

func startFlink(_ *testing.T, o flink.Options, functions string, _ *ir.Program, s *service, parts map[string]part) (string, error) {
	address, broker, err := engines.StartKafka(filepath.Join(o.Dir, "kafka"), "statefun", o.Log)
	if err != nil {
		return "", err
	}
	s.ends = append(s.ends, broker.Close)
	c, err := kafka.Connect([]string{address}, kafka.Security{})
	if err != nil {
		return "", err
	}
	if err := errors.Join(c.Create(2, o.Module.Topics()...), c.Close()); err != nil {
		return "", err
	}
	e, err := flink.Start(o, functions, address)
	if err != nil {
		return "", err
	}
	s.ends = append(s.ends, e.Close)
	parts["broker"], parts["engine"] = child{broker}, child{e}
	return address, nil
}

// line is the network of a broker. While it fails, all connections are closed, including new ones.
type line struct {
	net.Listener
	mu    sync.Mutex
	fails bool
	open  []net.Conn
}

func (l *line) listen(network, address string) (_ net.Listener, err error) {
	l.Listener, err = net.Listen(network, address)
	return l, err
}

func (l *line) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.fails {
		c.Close()
	}
	l.open = append(l.open, c)
	return c, nil
}

func (l *line) Kill() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.fails = true
	for _, c := range l.open {
		c.Close()
	}
	l.open = nil
	return nil
}

func (l *line) Restart(context.Context) error {
	time.Sleep(3 * time.Second)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.fails = false
	return nil
}

// localEngine is an engine in the process of the test. Closing it has the same effect as a kill, because Close makes no
// last checkpoint.
type localEngine struct {
	engine.Options
	running *engine.Engine
}

func (e *localEngine) Kill() error { return e.running.Close() }

func (e *localEngine) Restart(context.Context) (err error) {
	e.running, err = engine.Start(e.Options)
	return err
}

func startLocal(t *testing.T, o flink.Options, functions string, program *ir.Program, s *service, parts map[string]part) (string, error) {
	wire := &line{}
	broker, err := broker.Start(wire.listen)
	if err != nil {
		return "", err
	}
	s.ends = append(s.ends, func() error { broker.Close(); return nil })
	c, err := kafka.Connect(broker.Addresses(), kafka.Security{})
	if err != nil {
		return "", err
	}
	s.ends = append(s.ends, c.Close)
	if err := c.Create(2, o.Module.Topics()...); err != nil {
		return "", err
	}
	text, err := ir.Encode(program, ir.JSON)
	if err != nil {
		return "", err
	}
	e := &localEngine{Options: engine.Options{
		Module: o.Module, Program: text, URL: functions, Kafka: c, Cluster: "of the test", Dir: filepath.Join(o.Dir, "engine"),
		Interval: o.Interval, Log: o.Log,
	}}
	if err := e.Restart(t.Context()); err != nil {
		return "", err
	}
	s.ends = append(s.ends, e.Kill)
	parts["broker"], parts["engine"] = wire, e
	return broker.Addresses()[0], nil
}

// TestFaults checks that no acknowledged request is lost, takes effect twice, or gets two different answers, whichever
// part fails under load. The control undoes acknowledged requests on purpose, and the suite must report that.
func TestFaults(t *testing.T) {
	sample.Heavy(t)
	target := conformancetest.NewProcess(t, statefun.Backend{})
	victims := []string{"engine", "functions", "network", "gateway", "broker"}
	options := func(t *testing.T, test string, effort float64) conformance.Options {
		return conformance.Options{
			Seed: int64(sample.Seed(t)), Effort: effort, Only: func(x conformance.Test) bool { return x.Name == test },
			Seen: func(_ conformance.Test, r conformance.Result) { t.Logf("%s in %s: %s", r.Outcome, r.Took, r.Log) },
		}
	}
	for _, engine := range []string{"local", "flink"} {
		t.Run(engine, func(t *testing.T) {
			if engine == "flink" {
				needEngines(t)
			}
			t.Run("each part", func(t *testing.T) {
				// One round for each part.
				conformance.Run(t, &apart{Process: target, t: t, engine: engine, victims: victims}, options(t, "durability/kill", float64(len(victims))/20))
			})
			t.Run("control", func(t *testing.T) {
				found := &findings{T: t}
				a := &apart{Process: target, t: t, engine: engine, victims: victims[:1], atLeastOnce: true}
				// One kill undoes everything before it. The engine then repeats that, which takes long on a busy machine.
				conformance.Run(found, a, options(t, "durability/order", 1.0/5))
				require.Contains(t, found.text.String(), "incompatible order", "answers leave before their checkpoint, and nobody notices that a failure takes them back")
			})
		})
	}
}

// findings collects the failures that the suite reports, instead of failing the test.
type findings struct {
	conformance.T
	text strings.Builder
}

func (f *findings) Errorf(format string, args ...any) { fmt.Fprintf(&f.text, format, args...) }
