// Package tpcc runs the benchmark TPC-C (revision 5.11) on a program of examples/tpcc, over the HTTP API. It creates the entities, sends
// the mix of the five transactions, and checks the twelve consistency conditions.
//
// It differs from the benchmark's rules in that the clients neither type nor think between requests, and that a delivery is a request
// like the others instead of one that waits in a queue. So its results cannot be compared with published ones.
package tpcc

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"path"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/stateful-entities/sfc/internal/deploy/child"
	"github.com/stateful-entities/sfc/internal/http/api"
)

// A Size says how many entities the benchmark begins with.
type Size struct {
	Warehouses int
	Items      int // stocked by each warehouse
	Customers  int // of each of a warehouse's ten districts
}

// Full returns the size that the benchmark asks for.
func Full(warehouses int) Size { return Size{warehouses, 100_000, 3000} }

// Small returns a size for tests.
func Small(warehouses int) Size { return Size{warehouses, 200, 60} }

// districts is the number of districts of a warehouse.
const districts = 10

// A Plan says what to measure.
type Plan struct {
	Size
	Clients  int
	Duration time.Duration
	Kills    int    // how often the server is killed and started again meanwhile
	Seed     uint64 // that the requests follow from
}

// Measure creates the entities on a server that has none, measures the transactions, and then checks the twelve consistency conditions.
// It returns an error for each violation. say receives a line about each step.
func (p Plan) Measure(ctx context.Context, server *child.Server, say func(format string, args ...any)) (*Result, error) {
	client := &api.Client{Endpoint: server.URL, HTTP: http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: parallel}}}
	b := &benchmark{p, client, client.Stream()}
	defer client.HTTP.CloseIdleConnections()
	defer b.stream.Close()

	say("creating %d warehouses, %d items and %d customers", p.Warehouses, p.Items, p.Warehouses*districts*p.Customers)
	if err := b.load(ctx); err != nil {
		return nil, err
	}
	say("sending requests of %d clients for %v", p.Clients, p.Duration)
	g, run := errgroup.WithContext(ctx)
	g.Go(func() error { return p.kill(run, server) })
	var result *Result
	g.Go(func() (err error) {
		result, err = b.run(run, p.Clients, p.Duration)
		return err
	})
	if err := g.Wait(); err != nil {
		return nil, err
	}
	result.Kills = p.Kills
	say("checking the consistency conditions")
	return result, b.check(ctx)
}

// kill kills the server p.Kills times, at regular intervals, and starts it again.
func (p Plan) kill(ctx context.Context, server *child.Server) error {
	if p.Kills == 0 {
		return nil
	}
	ticker := time.NewTicker(p.Duration / time.Duration(p.Kills+1))
	defer ticker.Stop()
	for range p.Kills {
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return nil // the clients return the error
		}
		if err := server.Kill(); err != nil {
			return err
		}
		if err := server.Restart(ctx); err != nil {
			return err
		}
	}
	return nil
}

// parallel is the number of concurrent requests that create entities or read their states.
const parallel = 16

// A benchmark carries out a plan.
type benchmark struct {
	Plan
	client *api.Client // for states
	stream *api.Stream // for requests, which it repeats until they have an answer
}

// call sends a request. If the program answers with an error, call returns an *api.Error.
func (b *benchmark) call(ctx context.Context, r api.Request) error {
	a, err := b.stream.Call(ctx, r)
	return failure(a, err, path.Join(r.Type, r.Key, r.Name))
}

// state returns the committed state of an entity.
func state[T any](ctx context.Context, b *benchmark, typ, key string) (v T, err error) {
	a, err := b.client.State(ctx, typ, key)
	if err = failure(a, err, path.Join(typ, key)); err == nil {
		err = json.Unmarshal(a.Value, &v)
	}
	return v, err
}

// failure returns err, or the error of an answer, with the name of the request.
func failure(a api.Answer, err error, request string) error {
	if err == nil && a.Code != "" {
		err = &api.Error{Code: a.Code, Message: a.Detail, Entity: a.Entity}
	}
	if err != nil {
		return fmt.Errorf("%s: %w", request, err)
	}
	return nil
}

// isMissing reports whether err is the program's error about an entity that does not exist.
func isMissing(err error) bool {
	e := (*api.Error)(nil)
	return errors.As(err, &e) && e.Code == "NotFound"
}

// random returns a random source for one purpose.
func (b *benchmark) random(purpose int) *rand.Rand {
	return rand.New(rand.NewPCG(b.Seed, uint64(purpose)))
}

// between returns a random number from low to high.
func between(r *rand.Rand, low, high int) int { return low + r.IntN(high-low+1) }

// uneven returns a random number from low to high, of which some are chosen more often. This is the function NURand of clause 2.1.6.
func uneven(r *rand.Rand, a, c, low, high int) int {
	return ((between(r, 0, a)|between(r, low, high))+c)%(high-low+1) + low
}

// Constants C of NURand. Those for last names differ between the load and the run, as clause 2.1.6.1 asks for.
const (
	chooseItem     = 5987
	chooseCustomer = 259
	chooseNameLoad = 157
	chooseName     = 223
)

// surname returns the last name with the given number, from 0 to 999 (clause 4.3.2.3).
func surname(n int) string {
	syllables := [...]string{"BAR", "OUGHT", "ABLE", "PRI", "PRES", "ESE", "ANTI", "CALLY", "ATION", "EING"}
	return syllables[n/100] + syllables[n/10%10] + syllables[n%10]
}

// names returns how many last names the customers of a district have.
func (s Size) names() int { return min(s.Customers, 1000) }

// key returns a key that consists of numbers, such as 1-10-3000 for a customer of a district.
func key(numbers ...int) string {
	text := fmt.Append(nil, numbers[0])
	for _, n := range numbers[1:] {
		text = fmt.Append(append(text, '-'), n)
	}
	return string(text)
}
