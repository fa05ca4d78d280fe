// This file is the program of the faulty targets: a correct target with one fault.

// Package broken provides faulty targets to test the suite with. Each violates one promise in one way. Its programs
// have the flag --fault with the name of one of [Faults]. Without it they are the target journal, which keeps all
// promises.
package broken

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"time"

	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/backends/gateway"
	"github.com/stateful-entities/sfc/conformance/example/journal"
	"github.com/stateful-entities/sfc/runner"
)

// A Fault describes one defect. Exactly one of its functions is set. This function causes the defect: it wraps or changes a
// part of the correct target.
type Fault struct {
	Name string
	Says string // the defect, in one sentence

	// call runs each request, and query each query.
	call  caller
	query querier
	// executor wraps the executor.
	executor func(gateway.Executor) gateway.Executor
	// store wraps the store of each request.
	store storer
	// overlap is set if the defect needs requests that overlap. Each request then waits for another one before it starts.
	overlap bool
	// file returns the path of the file that the journal uses instead of path.
	file func(path string) (string, error)
	// limits changes the limits of requests.
	limits func(*runner.Limits)
	// front changes requests and responses of the HTTP API.
	front *front
}

// Faults returns all faults.
func Faults() []Fault {
	return slices.Concat(requestFaults(), roomFaults(), queryFaults(), worldFaults(), fileFaults(), httpFaults())
}

// settings are the flags of the faulty target.
type settings struct {
	all     *flag.FlagSet
	fault   string
	queue   int
	horizon time.Duration
}

func (s *settings) define(fs *flag.FlagSet) {
	s.all = fs
	fs.StringVar(&s.fault, "fault", "", "the fault's `name`")
	fs.IntVar(&s.queue, "queue", 1024, "how many requests may wait")
	fs.DurationVar(&s.horizon, "horizon", 24*time.Hour, "how long responses are kept")
}

// Target returns the faulty target for a program. text is the program's IR as JSON, and limits apply to each request.
func Target(p *runner.Program, text []byte, limits runner.Limits) gateway.Target {
	var s settings
	var f *Fault
	return gateway.Target{
		Name: "broken", Program: p, IR: text, Limits: limits, Flags: s.define,
		Open: func(o gateway.Options) (x gateway.Executor, err error) {
			if o.Data == "" {
				return nil, errors.New("add --data FOLDER")
			}
			if f, err = find(s.fault); err != nil {
				return nil, err
			}
			return f.open(p, o, &s)
		},
		Wrap: func(api http.Handler) http.Handler {
			if f.front == nil {
				return api
			}
			return f.front.wrap(api, s.all.Lookup("token-file").Value.String())
		},
	}
}

// find returns the fault with the given name. For "" it returns a fault without any defect.
func find(name string) (*Fault, error) {
	all := Faults()
	i := slices.IndexFunc(all, func(f Fault) bool { return f.Name == name })
	switch {
	case i >= 0:
		return &all[i], nil
	case name == "":
		return &Fault{}, nil
	}
	return nil, fmt.Errorf("no fault %q", name)
}

// open opens a journal and adds the fault to it.
func (f *Fault) open(p *runner.Program, o gateway.Options, s *settings) (gateway.Executor, error) {
	path := filepath.Join(o.Data, "journal")
	if f.limits != nil {
		o.Limits = o.Limits.OrDefault()
		f.limits(&o.Limits)
	}
	if f.file != nil {
		var err error
		if path, err = f.file(path); err != nil {
			return nil, err
		}
	}
	good, err := journal.Open(path, p, o, s.queue)
	if err != nil {
		return nil, err
	}
	t := &traffic{program: p, arrived: map[string]uint64{}, partners: make(chan struct{})}
	if f.store != nil {
		good.Store = func(r gateway.Request, own runner.Store) runner.Store { return f.store(t, r, own) }
	}
	x := counted{expiring{good, s.horizon}, t, f.overlap}
	switch {
	case f.call != nil:
		return calls{x, f.call}, nil
	case f.query != nil:
		return queries{x, f.query}, nil
	case f.executor != nil:
		return f.executor(x), nil
	}
	return x, nil
}

// expiring refuses requests whose recorded response is older than horizon. The journal itself keeps responses forever.
type expiring struct {
	gateway.Executor
	horizon time.Duration
}

func (x expiring) Call(ctx context.Context, r gateway.Request) gateway.Response {
	if fail := x.gone(ctx, r.ID); fail != nil && r.Client {
		return gateway.Response{ID: r.ID, Err: fail}
	}
	return x.Executor.Call(ctx, r)
}

func (x expiring) Recorded(ctx context.Context, id string) (*gateway.Record, error) {
	if fail := x.gone(ctx, id); fail != nil {
		return nil, fail
	}
	return x.Executor.Recorded(ctx, id)
}

func (x expiring) gone(ctx context.Context, id string) *sfc.Error {
	if rec, err := x.Executor.Recorded(ctx, id); err == nil && time.Since(rec.Time) > x.horizon {
		return gateway.Errorf("Expired", "the response of %q is not kept any longer", id)
	}
	return nil
}
