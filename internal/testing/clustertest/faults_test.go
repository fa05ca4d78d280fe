// This file injects faults and carries out operations while the conformance suite sends requests.

package clustertest

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends"
	"github.com/stateful-entities/sfc/conformance"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

// A fault is injected under load. When inject has returned, the application must recover by itself.
type fault struct {
	name   string
	only   string // target, or "" for both
	inject func(*deployment) error
}

// The upgrade precedes the killed worker, because a job that an upgrade leaves behind keeps its slots, and stops all requests at that kill.
var faults = []fault{
	{"upgrade without spare slots", "", (*deployment).upgrade},
	{"killed worker", "", func(d *deployment) error {
		defer d.kill("taskmanager-1")()
		err := d.await(d.manager.URL(), "/readyz?engine", "the job needs 2 slots, and Flink has 1")
		return errors.Join(err, d.await(d.gateway.URL(), "/readyz?engine", "does not answer"), d.await(d.gateway.URL(), "/readyz", "ready"))
	}},
	{"killed leader", "", func(d *deployment) error {
		// Each topic has four partitions, so each of the three brokers leads some.
		release := d.kill(fmt.Sprint("kafka-", 1+sample.Seed(d.t)%3))
		defer release()
		return d.ready()
	}},
	{"killed function server", "statefun", func(d *deployment) error {
		if err := d.functions[0].Kill(); err != nil {
			return err
		}
		return errors.Join(d.ready(), d.functions[0].Restart(d.t.Context()))
	}},
	{"killed job manager", "", func(d *deployment) error {
		defer d.kill("jobmanager")()
		return d.await(d.manager.URL(), "/readyz?engine", "cannot reach Flink's job manager")
	}},
	{"killed job server", "beam", func(d *deployment) error {
		d.kill("jobserver")()
		return d.cluster.Node("jobserver").Wait()
	}},
	{"killed manager", "", func(d *deployment) error { return errors.Join(d.manager.Kill(), d.manager.Restart(d.t.Context())) }},
	{"rescale to 1", "", func(d *deployment) error { return d.rescale(1) }},
	{"rescale to 2", "", func(d *deployment) error { return d.rescale(2) }},
	{"rescale back to 1", "", func(d *deployment) error { return d.rescale(1) }},
}

// upgrade replaces all servers but the clients' gateway with those of version 2. On statefun the module changes too, so the job must be replaced.
func (d *deployment) upgrade() error {
	d.build(2)
	for i, old := range d.functions {
		if err := old.Stop(); err != nil {
			return err
		}
		d.functions[i] = d.startFunctions(i)
	}
	old := d.manager
	d.manager = d.startManager("v2")
	return old.Stop()
}

// TestFaults checks that no acknowledged request is lost, takes effect twice or is reordered, and that each outage ends without an operator.
func TestFaults(t *testing.T) {
	for _, target := range []string{"statefun", "beam"} {
		t.Run(target, func(t *testing.T) {
			d := deploy(t, target, 3)
			if target == "beam" {
				d.checkSpread()
			}
			its := slices.DeleteFunc(slices.Clone(faults), func(f fault) bool { return f.only != "" && f.only != target })
			conformance.Run(t, &faulty{d: d, faults: its}, conformance.Options{
				Seed: int64(sample.Seed(t)), Effort: 1. / 20, // one round
				Only: func(x conformance.Test) bool { return x.Name == "durability/kill" },
			})
			d.checkMirror("List")
		})
	}
}

// checkMirror checks that each gateway's mirror has all entities of a type as the engine has them.
func (d *deployment) checkMirror(ty string) {
	for _, s := range []conformance.Session{d.gateway.Session(), d.manager.Session()} {
		found, err := s.Query(d.t.Context(), conformance.Selection{Type: ty, Limit: 30})
		require.NoError(d.t, err)
		require.Empty(d.t, found.Code, found.Detail)
		require.NotEmpty(d.t, found.Select[0].Entities)
		for _, e := range found.Select[0].Entities {
			a, err := s.State(d.t.Context(), ty, e.Key)
			require.NoError(d.t, err)
			require.JSONEq(d.t, string(a.Value), string(e.State))
		}
	}
}

// checkSpread checks that each worker runs two of the four shards, and that its log says so.
func (d *deployment) checkSpread() {
	for _, name := range []string{"taskmanager-1", "taskmanager-2"} {
		shards := map[string]bool{}
		for _, m := range regexp.MustCompile(`msg="running a shard" shard=(\d+)`).FindAllStringSubmatch(d.log(name), -1) {
			shards[m[1]] = true
		}
		require.Len(d.t, shards, 2, name)
	}
}

// faulty is a target for the suite whose only service is a deployment. To kill the service is to inject all faults, one after another, while
// the clients continue.
type faulty struct {
	d        *deployment
	faults   []fault
	answered atomic.Int64 // requests
}

func (f *faulty) Name() string { return f.d.target }

func (*faulty) Features() backends.Features {
	return backends.Features{backends.Durable, backends.Recorded, backends.Transactions}
}

func (*faulty) Abilities() []conformance.Ability {
	return []conformance.Ability{conformance.CanStart, conformance.CanKill}
}

func (f *faulty) Start(context.Context, conformance.Settings) (conformance.Service, error) {
	return f, nil
}
func (f *faulty) Session() conformance.Session { return patient{f.d.gateway.Session(), f} }
func (*faulty) Terminate() error               { return errors.ErrUnsupported }
func (*faulty) Stop() error                    { return nil }

func (*faulty) Restart(context.Context) error { return nil }

func (f *faulty) Kill() error {
	for _, x := range f.faults {
		begin := time.Now()
		if err := errors.Join(x.inject(f.d), f.d.ready(), f.awaitResponses()); err != nil {
			return fmt.Errorf("%s: %w", x.name, err)
		}
		f.d.t.Logf("recovered after %.0fs from: %s", time.Since(begin).Seconds(), x.name)
	}
	return nil
}

// awaitResponses waits until more requests have been answered than the suite has clients, so the load continues after a fault.
func (f *faulty) awaitResponses() error {
	for wanted, end := f.answered.Load()+32, time.Now().Add(4*time.Minute); f.answered.Load() < wanted; time.Sleep(50 * time.Millisecond) {
		if time.Now().After(end) {
			return errors.New("probes are answered, but requests are not")
		}
	}
	return nil
}

// A patient client sends a request again, with the same id, until it has a response or five minutes have passed.
type patient struct {
	conformance.Session
	target *faulty
}

func (p patient) Call(_ context.Context, r conformance.Request) (conformance.Answer, error) {
	ctx, cancel := context.WithTimeout(p.target.d.t.Context(), 5*time.Minute)
	defer cancel()
	for {
		a, err := p.Session.Call(ctx, r)
		if err != nil || a.Code != "Unavailable" {
			p.target.answered.Add(1)
			return a, err
		}
		time.Sleep(100 * time.Millisecond)
	}
}
