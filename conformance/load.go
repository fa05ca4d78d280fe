// This file runs many clients concurrently and records their requests.

package conformance

import (
	"context"
	crand "crypto/rand"
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/stateful-entities/sfc/conformance/history"
)

// clients is a set of clients that work concurrently.
type clients struct {
	t        T
	begin    time.Time
	name     string // prefix of the request ids
	service  Service
	shifts   int // number of calls to work
	unknown  atomic.Int64
	gone     atomic.Bool // the service no longer answers, so requests are no longer sent
	reported sync.Map    // codes and messages that were reported

	// longWork extends the time for which [trip.ask] waits. Tests set it if their processes take many
	// steps.
	longWork time.Duration

	// upSince is the time, on the clock of [clients.now], at which the test finished its last restart
	// of the service. During a restart, it is math.MaxInt64.
	upSince atomic.Int64
}

// A client is one of several that work concurrently.
type client struct {
	*clients
	Session
	rnd   *rand.Rand
	shift int // number of the call to work, from 1
	n     int // number of the client within the shift, from 0
	count int // of requests
}

// newClients returns a set of clients of the service s. name is the prefix of their request ids.
func newClients(t T, s Service, name string) *clients {
	return &clients{t: reportFew(t), begin: time.Now(), name: name, service: s}
}

// maxFaults is the maximum number of errors that a test reports. A broken target would cause very many.
const maxFaults = 10

// fewFaults is a T that reports only the first errors.
type fewFaults struct {
	T
	count atomic.Int64
}

func reportFew(t T) T {
	if f, ok := t.(*fewFaults); ok {
		return f
	}
	return &fewFaults{T: t}
}

func (f *fewFaults) Errorf(format string, args ...any) {
	f.T.Helper()
	switch n := f.count.Add(1); {
	case n <= maxFaults:
		f.T.Errorf(format, args...)
	case n == maxFaults+1:
		f.T.Errorf("there are more faults")
	}
}

// work calls do concurrently for n new clients, and waits until all calls have returned. It may be called again. If the service no longer
// answers, work ends the test.
func (c *clients) work(rnd *rand.Rand, n int, do func(*client)) {
	c.shifts++
	var group sync.WaitGroup
	for i := range n {
		one := &client{clients: c, Session: c.service.Session(), rnd: rand.New(rand.NewPCG(rnd.Uint64(), rnd.Uint64())), shift: c.shifts, n: i}
		group.Go(func() {
			defer func() {
				if v := recover(); v != nil {
					c.t.Errorf("the test itself panics: %v\n%s", v, stack())
				}
			}()
			do(one)
		})
	}
	group.Wait()
	if c.gone.Load() {
		fatal(c.t, "the service no longer answers")
	}
}

// now returns the time since the clients were created.
func (c *clients) now() time.Duration { return time.Since(c.begin) }

// tell fails the test with a message. It reports each message once.
func (c *clients) tell(text string) {
	if _, told := c.reported.LoadOrStore(text, true); !told {
		c.t.Errorf("%s", text)
	}
}

// id returns a new request id.
func (c *client) id() string {
	c.count++
	return fmt.Sprintf("%s.%d.c%d.%d", c.name, c.shift, c.n, c.count)
}

// outcome returns whether the request took effect, as far as the client can know from the answer.
func outcome(a Answer, err error) history.Outcome {
	switch {
	case err != nil || a.Code == "Unavailable":
		return history.Unknown
	case a.Code == "":
		return history.Done
	}
	return history.Failed
}

// Times for repeated requests: pause is the time between two attempts, and a client gives up after patience.
const (
	pause    = 10 * time.Millisecond
	patience = 30 * time.Second
)

// do sends a request and returns its record and the response. An Overloaded request has not run, so it is sent again.
func (c *client) do(r Request) (history.Op, Answer) {
	if r.ID == "" {
		r.ID = c.id()
	}
	op := history.Op{ID: r.ID, Text: r.String(), Call: c.now()}
	if c.gone.Load() {
		op.Return, op.Outcome, op.Answer = op.Call, history.Unknown, "not sent"
		return op, Answer{Code: "Unavailable"}
	}
	for {
		a, err := c.Call(c.t.Context(), r)
		if err == nil && a.Code == "Overloaded" && c.now() < op.Call+patience {
			time.Sleep(pause)
			continue
		}
		op.Return, op.Outcome, op.Answer = c.now(), outcome(a, err), said(a, err)
		if op.Outcome == history.Unknown {
			c.unknown.Add(1)
		}
		return op, a
	}
}

// retry repeats a request with the same id until its outcome is known.
func (c *client) retry(r Request) (history.Op, Answer) {
	if r.ID == "" {
		r.ID = c.id()
	}
	begin := c.now()
	for {
		op, a := c.do(r)
		op.Call = begin
		if op.Outcome != history.Unknown {
			return op, a
		}
		if c.waited(begin) > patience && !c.gone.Swap(true) {
			c.tell(fmt.Sprintf("no answer in %s: %s", patience, op.String()))
		}
		if c.gone.Load() || c.t.Context().Err() != nil {
			return op, a
		}
		time.Sleep(pause)
	}
}

// restart kills the service, and starts it again.
func (c *clients) restart(k Killer) error {
	c.upSince.Store(math.MaxInt64)
	defer func() { c.upSince.Store(int64(c.now())) }()
	if err := k.Kill(); err != nil {
		return err
	}
	return k.Restart(c.t.Context())
}

// waited returns how long the service has had to answer a request that began at the given time. It
// only counts the time since the test finished its last restart of the service, because a cluster
// can take longer to start than the timeout [patience]. During a restart, the result is negative.
func (c *clients) waited(begin time.Duration) time.Duration {
	return c.now() - max(begin, time.Duration(c.upSince.Load()))
}

// check reports whether a request succeeded. It fails the test if the request failed with a code other than Conflict
// and those in expected.
func (c *client) check(op history.Op, a Answer, expected ...string) bool {
	if op.Outcome != history.Failed {
		return op.Outcome == history.Done
	}
	for _, code := range append(expected, "Conflict") { // a conflict is rolled back and may always occur
		if a.Code == code {
			return false
		}
	}
	if _, told := c.reported.LoadOrStore(a.Code, true); !told {
		c.t.Errorf("unexpected answer: %s", op.String())
	}
	return false
}

// answered fails the test if more than a tenth of all requests have an unknown outcome. The parameter of is the number
// of all requests.
func (c *clients) answered(of int) {
	if n := c.unknown.Load(); n*10 > int64(of) {
		c.t.Errorf("%d of %d requests have no answer that tells whether they ran", n, of)
	}
}

// decode decodes the value of an answer. If that is not possible the test fails.
func decode[V any](c *client, op history.Op, a Answer) (v V) {
	if err := json.Unmarshal(a.Value, &v); err != nil {
		c.tell(fmt.Sprintf("an answer of another form: %s: %v", op.String(), err))
	}
	return v
}

// String returns the request in a short form.
func (r Request) String() string {
	args, err := json.Marshal(append([]any{}, r.Args...))
	if err != nil {
		args = []byte(err.Error())
	}
	to := r.Name
	if r.Type != "" {
		to = r.Type + "/" + r.Key + " " + r.Name
	}
	return to + " " + clipped(string(args))
}

// said returns an answer in a short form.
func said(a Answer, err error) string {
	switch {
	case err != nil:
		return "no answer: " + err.Error()
	case a.Code != "":
		return "error " + a.Code + " " + fmt.Sprintf("%q", clipped(a.Detail))
	}
	return clipped(string(a.Value))
}

// clipped returns the beginning and end of a long text.
func clipped(s string) string {
	const most = 120
	s = strings.TrimSpace(s)
	if len(s) <= most {
		return s
	}
	return strings.ToValidUTF8(s[:most/2]+" … "+s[len(s)-most/2:], "")
}

// read sends a request that must succeed, and decodes its result.
func read[V any](t T, s Session, r Request) (v V) {
	t.Helper()
	if result := setUp(t, s, r); json.Unmarshal(result, &v) != nil {
		fatal(t, "%s: a result of another form: %s", r, result)
	}
	return v
}

// setUp sends a request that must succeed, and returns its result.
func setUp(t T, s Session, r Request) json.RawMessage {
	t.Helper()
	a := retry(t, s, r)
	if a.Code != "" {
		fatal(t, "%s: want a result, got %s", r, shown(a))
	}
	return a.Value
}

// retry repeats a request until its outcome is known.
func retry(t T, s Session, r Request) Answer {
	t.Helper()
	if r.ID == "" {
		r.ID = "set-up-" + crand.Text()
	}
	a, err := persist(t.Context(), func() (Answer, error) { return s.Call(t.Context(), r) })
	if err != nil {
		fatal(t, "%s: no answer: %v", r, err)
	}
	return a
}

// persist calls ask repeatedly, until the answer shows the outcome of the request, but not for longer than patience.
func persist(ctx context.Context, ask func() (Answer, error)) (Answer, error) {
	for end := time.Now().Add(patience); ; {
		a, err := ask()
		if err == nil && a.Code != "Unavailable" && a.Code != "Overloaded" || time.Now().After(end) || ctx.Err() != nil {
			return a, err
		}
		time.Sleep(pause)
	}
}
