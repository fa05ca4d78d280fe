// This file runs an application of the target native on several replicated servers.

package conformance

import (
	"context"
	crand "crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/stateful-entities/sfc/internal/deploy/child"
	"github.com/stateful-entities/sfc/internal/deploy/engines"
	"github.com/stateful-entities/sfc/internal/deploy/option"
)

// replication returns the options among the target's arguments if they ask for replicated servers, and otherwise nil.
func (p *Process) replication() map[string]string {
	options := map[string]string{}
	for _, o := range option.Native {
		if value := option.ValueIn(p.args, o.Name); value != "" {
			options[o.Name] = value
		}
	}
	if !slices.Contains(p.backend.Options(), option.Replicate.Name) || !option.Replicates(options) || options[option.Replicate.Name] == "false" {
		return nil
	}
	return options
}

// linked returns the options that a bundle needs in order to take the target's arguments.
func (p *Process) linked() map[string]string {
	if p.replication() == nil {
		return nil
	}
	return map[string]string{option.Replicate.Name: "true"}
}

// programs returns the executables that take the target's arguments. The caller must hold p.built.guard.
func (p *Process) programs() map[string]*executable {
	if p.replication() == nil {
		return p.built.programs
	}
	return p.built.replicated
}

// brokers returns the addresses of the brokers that all applications share. The first call starts them.
func (p *Process) brokers(ctx context.Context, count int) (addresses string, err error) {
	b := p.built
	b.guard.Lock()
	defer b.guard.Unlock()
	if b.kafka == nil {
		if b.kafka, err = engines.SpawnBrokers(ctx, count, b.folder.Path, p.talk(), slog.New(slog.DiscardHandler)); err != nil {
			return "", err
		}
	}
	return b.kafka.Kafka, nil
}

// replicas is an application with a log of its own. Kill and Terminate end all of its servers at once.
type replicas struct {
	process  // the first server
	servers  []*child.Server
	sessions atomic.Int64
}

// serveReplicated is like serve, for a target whose arguments ask for replication.
func (p *Process) serveReplicated(ctx context.Context, exe string, args []string, data, token string) (Service, error) {
	options := p.replication()
	servers, brokers := option.ServersIn(options)
	args = append(option.ForServer(args), "--listen=127.0.0.1:0", "--deployment=test_"+crand.Text()[:10])
	if options["kafka"] == "" {
		addresses, err := p.brokers(ctx, brokers)
		if err != nil {
			return nil, err
		}
		args = append(args, engines.PlainKafka(addresses, options)...)
	}
	r := &replicas{process: process{data: data, token: token, stream: p.Stream}}
	for i := range max(1, servers) {
		r.servers = append(r.servers, child.NewServer(exe, append(slices.Clone(args), "--data", filepath.Join(data, fmt.Sprint(i)))...))
		args = append(args, "--restore=") // the first server seeds the log
	}
	r.Server = r.servers[0]
	err := r.Server.Restart(ctx)
	if err == nil {
		err = onEach(r.servers[1:], func(s *child.Server) error { return s.Restart(ctx) })
	}
	if err != nil {
		return nil, errors.Join(err, r.Stop())
	}
	return r, nil
}

// Session returns a client of each server in turn, beginning with a standby.
func (r *replicas) Session() Session {
	return newSession(r.servers[int(r.sessions.Add(1))%len(r.servers)].URL, r.token, r.stream)
}

func (r *replicas) Kill() error      { return onEach(r.servers, (*child.Server).Kill) }
func (r *replicas) Terminate() error { return onEach(r.servers, (*child.Server).Terminate) }

func (r *replicas) Restart(ctx context.Context) error {
	return onEach(r.servers, func(s *child.Server) error { return s.Restart(ctx) })
}

func (r *replicas) Stop() error {
	return errors.Join(onEach(r.servers, (*child.Server).Stop), os.RemoveAll(r.data))
}

// onEach calls f for all servers concurrently.
func onEach(servers []*child.Server, f func(*child.Server) error) error {
	errs := make([]error, len(servers))
	var all sync.WaitGroup
	for i, s := range servers {
		all.Go(func() { errs[i] = f(s) })
	}
	all.Wait()
	return errors.Join(errs...)
}
