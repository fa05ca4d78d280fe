// This file runs a target's program as a process and sends it requests over HTTP.

package bench

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"syscall"
	"time"

	"github.com/stateful-entities/sfc/backends/bench/plan"
	"github.com/stateful-entities/sfc/internal/deploy/child"
	"github.com/stateful-entities/sfc/internal/http/api"
)

// A program runs the application on one target, in other processes. Its clients use the transport of generated Go clients, which chooses
// the request ids.
type program struct {
	*endpoint
	*meter
	streams  [plan.MaxClients/perStream + 1]*api.Stream
	sessions int
	stops    []func() error // in the order in which the parts have started
}

// perStream is the number of requests of one stream that a gateway runs at a time.
const perStream = 256

// giveUp is how long the benchmark waits for a program's response.
const giveUp = 2 * time.Minute

// start starts the executable exe and creates the accounts. The program keeps its data in the folder data.
func (a *app) start(ctx context.Context, name, exe, data string, args ...string) (*program, error) {
	p := &program{}
	server, err := p.serve(ctx, exe, data, args)
	if err != nil {
		return nil, err
	}
	return p, a.connect(ctx, p, name, server.URL, server.Pid, data)
}

// serve starts a server of the program.
func (p *program) serve(ctx context.Context, exe, data string, args []string) (*child.Program, error) {
	cmd := exec.Command(exe, append(args, "--listen", "127.0.0.1:0", "--data", data)...)
	cmd.Stderr = os.Stderr
	server, err := child.Serve(ctx, cmd)
	if err == nil {
		p.stops = append(p.stops, func() error { return server.End(syscall.SIGTERM) })
	}
	return server, err
}

// connect gives a program its clients and its meter, and creates the accounts. If that fails, it stops the program.
func (a *app) connect(ctx context.Context, p *program, name, url string, pid int, data string) (err error) {
	if a.spawns() {
		a.records.atOnce = 512 // each response waits for a checkpoint or a Kafka transaction
	}
	p.endpoint = newEndpoint(name, url, a.records, plan.MaxClients)
	for i := range p.streams {
		p.streams[i] = (&api.Client{Endpoint: func() string { return url }}).Stream()
	}
	p.meter, err = a.newMeter(pid, data)
	p.stops = append(p.stops, func() error {
		p.client.CloseIdleConnections()
		for _, s := range p.streams {
			s.Close()
		}
		return p.close()
	})
	if err == nil {
		err = p.fill(ctx, a.plan.Seed)
	}
	if err != nil {
		return errors.Join(err, p.stop())
	}
	return nil
}

// stop stops the program.
func (p *program) stop() (err error) {
	for _, stop := range slices.Backward(p.stops) {
		err = errors.Join(err, stop())
	}
	return err
}

func (p *program) session() session {
	stream := p.streams[p.sessions/perStream%len(p.streams)]
	p.sessions++
	return bounded{&streamClient{Stream: stream, records: p.records}}
}

// A bounded is a client that gives up. A stream would keep repeating its requests after the program has ended.
type bounded struct{ session }

func (b bounded) do(ctx context.Context, o *operation) (bool, error) {
	ctx, cancel := context.WithTimeout(ctx, giveUp)
	defer cancel()
	return b.session.do(ctx, o)
}

// fill creates the accounts.
func (e *endpoint) fill(ctx context.Context, seed uint64) error {
	return e.records.each(ctx, seed, func(ctx context.Context, name string, r *rand.Rand) error {
		c := httpClient{endpoint: e}
		if err := json.NewEncoder(&c.body).Encode([]any{name, deposit, e.records.fields(r)}); err != nil {
			return err
		}
		if err := c.ask(ctx, http.MethodPost, "NewAccount"); err != nil {
			return fmt.Errorf("account %s: %w", name, err)
		}
		return nil
	})
}

// checkMoney adds up the balances of all accounts. It returns a *MoneyError if the sum is not what the accounts had at
// the start. No requests may run meanwhile.
func (e *endpoint) checkMoney(ctx context.Context) error {
	return e.records.checkMoney(ctx, func(ctx context.Context, name string) ([]byte, error) {
		c := httpClient{endpoint: e}
		if err := c.ask(ctx, http.MethodGet, "Account/"+name); err != nil {
			return nil, err
		}
		var answer struct{ State json.RawMessage }
		err := json.Unmarshal(c.answer.Bytes(), &answer)
		return answer.State, err
	})
}
