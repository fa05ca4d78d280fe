// This file injects faults and carries out operations while the conformance suite sends requests.

package clustertest

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends"
	"github.com/stateful-entities/sfc/conformance"
	"github.com/stateful-entities/sfc/internal/sample"
)

// A fault is injected under load. It returns when the suite may expect responses again, apart from the recovery that must follow by itself.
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
			left := slices.DeleteFunc(slices.Clone(faults), func(f fault) bool { return f.only != "" && f.only != target })
			conformance.Run(t, &faulty{d, left}, conformance.Options{
				Seed: int64(sample.Seed(t)), Effort: (float64(len(left)) + 0.5) / 20, // one round for each fault
				Only: func(x conformance.Test) bool { return x.Name == "durability/kill" },
			})
		})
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

// faulty is a target for the suite whose only service is a deployment. To kill the service is to inject a fault.
type faulty struct {
	d    *deployment
	left []fault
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
func (f *faulty) Session() conformance.Session { return f.d.gateway.Session() }
func (*faulty) Terminate() error               { return errors.ErrUnsupported }
func (*faulty) Stop() error                    { return nil }

func (f *faulty) Kill() error {
	f.d.t.Log(time.Now().Format(time.TimeOnly), f.left[0].name)
	return f.left[0].inject(f.d)
}

func (f *faulty) Restart(context.Context) error {
	err := f.d.ready()
	f.d.t.Log(time.Now().Format(time.TimeOnly), "recovered from:", f.left[0].name)
	f.left = f.left[1:]
	return err
}
