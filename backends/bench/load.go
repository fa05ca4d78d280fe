// This file generates load, in closed loops or at a fixed rate.

package bench

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"
)

// A side is one of the two things that a measurement compares: the measured one, or its baseline.
type side interface {
	name() string
	// session returns a new client.
	session() session
}

// A grouper is a side that uses group commit. groups returns the number of commits so far, and the number of requests
// in them.
type grouper interface {
	groups() (commits, requests float64, err error)
}

// A session is one client, which sends one request at a time.
type session interface {
	// do sends a request and waits for the response. A transfer without sufficient funds is aborted, which is not an
	// error.
	do(ctx context.Context, o *operation) (aborted bool, err error)
}

// A round describes one measurement of a side: the load, and how long it lasts.
type round struct {
	workload string
	keys     string
	clients  int
	duration time.Duration
	lead     time.Duration // least length of the warm-up
	rate     float64       // requests per second of an open loop; 0 for a closed loop
	seed     uint64
	turn     uint64 // part of the random seed: requests differ between rounds
}

// A sample is the result of a round.
type sample struct {
	requests, aborted int64         // completed in time
	late              int64         // never started, in an open loop
	cpu               time.Duration // processor time per request, of clients and side
	group             float64       // average number of requests per commit; 0 without groups
	records, bytes    float64       // written to Kafka, per request
	loopback          float64       // bytes per request
	overall           float64       // requests per second, including those outside of the period
	elapsed           time.Duration
	latencies         *latencies
}

// perSecond returns the throughput.
func (s sample) perSecond() float64 { return float64(s.requests) / s.elapsed.Seconds() }

// warming is the length of the warm-up, as a fraction of the round's duration. Requests that end in the warm-up are not
// counted.
const warming = 0.1

// run measures a side for one round.
func (r round) run(ctx context.Context, s side, x *records) (sample, error) {
	g, ok := s.(grouper)
	if !ok {
		return r.load(ctx, s, x)
	}
	commits, requests, err := g.groups()
	if err != nil {
		return sample{}, err
	}
	out, err := r.load(ctx, s, x)
	if err != nil {
		return out, err
	}
	commitsAfter, requestsAfter, err := g.groups()
	if commitsAfter > commits {
		out.group = (requestsAfter - requests) / (commitsAfter - commits)
	}
	return out, err
}

func (r round) load(ctx context.Context, s side, x *records) (sample, error) {
	keys, err := choosers(r.keys, len(x.names))
	if err != nil {
		return sample{}, err
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	out := sample{latencies: newLatencies(), elapsed: r.duration}
	var requests, aborted, late, all atomic.Int64
	var wg sync.WaitGroup
	var mu sync.Mutex
	var first time.Time // when the first request ended after the round
	before, err := usedBy(s)
	if err != nil {
		return sample{}, err
	}
	schedule := &schedule{start: time.Now(), rate: r.rate}
	begin := schedule.start.Add(max(r.lead, time.Duration(warming*float64(r.duration))))
	for i := range r.clients {
		c := client{
			session: s.session(), generator: newGenerator(r.workload, x, keys, r.seed, r.turn<<32|uint64(i)),
			from: begin, to: begin.Add(r.duration), notebook: notebook{to: out.latencies},
		}
		wg.Go(func() {
			var err error
			if r.rate > 0 {
				err = c.open(ctx, schedule)
			} else {
				err = c.closed(ctx)
			}
			if err != nil {
				cancel(fmt.Errorf("%s: %w", s.name(), err))
			}
			c.notebook.flush()
			requests.Add(c.requests)
			aborted.Add(c.aborted)
			late.Add(c.late)
			all.Add(c.all)
			mu.Lock()
			defer mu.Unlock()
			if !c.overtime.IsZero() && (first.IsZero() || c.overtime.Before(first)) {
				first = c.overtime
			}
		})
	}
	wg.Wait()
	n := float64(max(all.Load(), 1))
	out.overall = n / time.Since(schedule.start).Seconds()
	after, err := usedBy(s)
	if err := cmp.Or(context.Cause(ctx), err); err != nil {
		return sample{}, err
	}
	out.requests, out.aborted, out.late = requests.Load(), aborted.Load(), late.Load()
	if out.requests == 0 && first.IsZero() {
		return sample{}, errors.New("no request was due within a round: it is too short for the rate")
	}
	if out.requests == 0 { // no request ended in time: the round becomes as long as the first one
		out.requests, out.elapsed = 1, first.Sub(begin)
		one := notebook{to: out.latencies}
		one.add(out.elapsed)
		one.flush()
	}
	records, bytes := after.records-before.records, after.bytes-before.bytes
	out.cpu = (after.cpu - before.cpu) / time.Duration(n)
	out.records, out.bytes, out.loopback = float64(records)/n, float64(bytes)/n, float64(after.loopback-before.loopback)/n
	return out, nil
}

// A client is one client in one round.
type client struct {
	session   session
	generator *generator
	from, to  time.Time // the period that counts
	notebook  notebook
	operation operation

	requests, aborted, late int64
	all                     int64     // including requests outside of the period
	overtime                time.Time // when a request ended after the period
}

// closed sends requests one after another until the measured period is over. It records the latencies of the requests
// that end in that period.
func (c *client) closed(ctx context.Context) error {
	for began := time.Now(); ; {
		ended, err := c.request(ctx)
		if err != nil {
			return err
		}
		if ended.After(c.to) {
			c.overtime = ended
			return nil
		}
		if !ended.Before(c.from) {
			c.notebook.add(ended.Sub(began))
		}
		began = ended
	}
}

// request sends one request and returns the time at which it ended. It counts the request if that time is in the
// measured period.
func (c *client) request(ctx context.Context) (time.Time, error) {
	c.generator.next(&c.operation)
	aborted, err := c.session.do(ctx, &c.operation)
	ended := time.Now()
	c.all++
	if err != nil || ended.Before(c.from) || ended.After(c.to) {
		return ended, err
	}
	c.requests++
	if aborted {
		c.aborted++
	}
	return ended, nil
}

// A schedule determines when the requests of an open loop are due: at regular intervals, regardless of earlier
// responses.
type schedule struct {
	start time.Time
	rate  float64
	taken atomic.Int64
}

func (s *schedule) next() time.Time {
	n := s.taken.Add(1) - 1
	return s.start.Add(time.Duration(float64(n) / s.rate * float64(time.Second)))
}

// open sends requests at the times of the schedule s, which all clients share. The latency of a request begins when the
// request was due, so it includes the wait for a free client. Otherwise a slow server would delay the next requests, and
// nobody would see this delay (coordinated omission).
//
// open records the latency of every request that was due in the measured period, however late the request ends. After
// the period, clients continue for at most the same time again. Requests that have not started by then are never sent.
// They count as late, and their latencies end at that time.
func (c *client) open(ctx context.Context, s *schedule) error {
	give := c.to.Add(c.to.Sub(c.from))
	for {
		intended := s.next()
		if intended.After(c.to) {
			return nil
		}
		if err := sleepUntil(ctx, intended); err != nil {
			return err
		}
		ended := give
		if time.Now().Before(give) {
			var err error
			if ended, err = c.request(ctx); err != nil {
				return err
			}
			if ended.After(c.to) && c.overtime.IsZero() {
				c.overtime = ended
			}
		} else if !intended.Before(c.from) {
			c.late++
		}
		if !intended.Before(c.from) {
			c.notebook.add(ended.Sub(intended))
		}
	}
}

func sleepUntil(ctx context.Context, t time.Time) error {
	wait := time.Until(t)
	if wait <= 0 {
		return ctx.Err()
	}
	timer := time.NewTimer(wait)
	defer timer.Stop()
	select {
	case <-timer.C:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
