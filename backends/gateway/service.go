// This file opens and closes a program with its API, for its own server and for that of a user.

package gateway

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"sync"

	"github.com/stateful-entities/sfc/backends/internal/standby"
	"github.com/stateful-entities/sfc/ir"
	"github.com/stateful-entities/sfc/runner/execution"
)

// A service is all of a running program but its HTTP server.
type service struct {
	target      Target
	flags       flags
	prefix      string
	warnings    []string
	certificate *tls.Config
	guard       guard
	program     *ir.Program
	hooks       webhooks
	openAPI     []byte
	traces      Exporter
	memory      *memory

	// open sets the rest.

	log     *slog.Logger
	handler *Handler
	routing *routing     // nil without replication
	api     http.Handler // handler, behind the guard
}

// newService checks the flags, and reads the files that they name. Clients reach the API below prefix.
func newService(t Target, f flags, prefix string) (*service, error) {
	tokens, warnings, err := readTokens(f.tokenFile, t.Program)
	if err != nil {
		return nil, err
	}
	certificate, err := readCertificate(f.tlsCert, f.tlsKey)
	if err != nil {
		return nil, err
	}
	if err := checkListen(f, tokens); err != nil {
		return nil, err
	}
	guard, err := newGuard(f, tokens)
	if err != nil {
		return nil, err
	}
	program, err := ir.Decode(t.IR, "program.ir.json")
	if err != nil {
		return nil, fmt.Errorf("the program's IR: %w", err)
	}
	hooks, err := readWebhooks(t.Webhooks, program, f.webhookSecrets)
	if err != nil {
		return nil, err
	}
	if len(t.Webhooks) > 0 && f.webhookSecrets == "" && !f.virtual {
		warnings = append(warnings, "the webhooks refuse all deliveries: add --webhook-secrets FOLDER")
	} else if len(t.Webhooks) == 0 && f.webhookSecrets != "" {
		warnings = append(warnings, "--webhook-secrets has no effect: sfc.yaml declares no webhooks for this program")
	}
	for _, name := range program.Webhooks {
		if hooks.pathOf(name) == "" {
			warnings = append(warnings, fmt.Sprintf("%q receives a webhook, but has no path: compile the program in the module whose sfc.yaml declares it", name))
		}
	}
	openAPI, err := describeAPI(program, t.Webhooks, prefix)
	if err != nil {
		return nil, err
	}
	traces, err := openExporter(t)
	if err != nil {
		return nil, err
	}
	return &service{
		target: t, flags: f, prefix: prefix, warnings: warnings, certificate: certificate, guard: guard,
		program: program, hooks: hooks, openAPI: openAPI, traces: traces, memory: newMemory(f.memory << 20),
	}, nil
}

// open opens the executor with o, which it completes from the flags. The service begins to stop when ctx ends. If the target returns no
// executor, s.handler stays nil.
func (s *service) open(ctx context.Context, o Options) error {
	t, f, m := s.target, s.flags, newMetrics()
	s.log = o.Log
	warnOfProtocol(s.log)
	for _, w := range s.warnings {
		s.log.Warn(w)
	}
	m.registry.MustRegister(largeStates{t.Program})
	execution.LogLargeStates(t.Program, s.log)
	o.Data, o.Limits, o.Metrics, o.Outside = f.data, t.Limits, m.registry, t.Outside
	if f.virtual {
		o.Clock = &Clock{}
	}
	exec, err := t.Open(o)
	if err != nil || exec == nil {
		s.release()
		return err
	}
	h := NewHandler(t.Program, s.openAPI, exec)
	if f.virtual && h.processes == nil {
		defer s.release()
		return errors.Join(fmt.Errorf("--virtual-clock: the target %s has no processes", t.Name), exec.Close())
	}
	h.clock, h.stopping, h.prefix, h.profiles = o.Clock, ctx, s.prefix, f.profiles
	h.metrics, h.traces, h.target, h.data = m, s.traces, t.Name, f.data
	h.limits, h.memory = t.Limits.OrDefault(), s.memory
	h.page, h.graph, h.hidden = f.page, s.program, hidden(s.program)
	h.webhooks, h.webhooks.log = s.hooks, s.log
	h.webhooks.warnOfRetention(exec)
	m.describe(s.program, t.Name)
	if err := h.openTopics(ctx, s.log); err != nil {
		defer s.release()
		return errors.Join(err, exec.Close())
	}
	s.handler, s.api = h, s.guard.protect(h)
	if router, ok := exec.(standby.Router); ok {
		s.routing = newRouting(h, router, s.certificate, s.log)
		s.api, h.stopping = s.guard.protect(s.routing), s.routing.handOverAfter(ctx, f.drain)
	}
	if t.Wrap != nil {
		s.api = t.Wrap(s.api)
	}
	return nil
}

// A drainer is an executor that lets its outside calls finish before it is closed. The context has the deadline for that.
type drainer interface{ Drain(context.Context) }

// run calls serve, and then closes the service. When serve returns, no request may be running.
func (s *service) run(serve func(stopping context.Context) error) error {
	defer s.release()
	exec, stopping := s.handler.exec, s.handler.stopping
	drain := sync.OnceFunc(func() {
		if d, ok := exec.(drainer); ok {
			ctx, cancel := context.WithTimeout(context.WithoutCancel(stopping), s.flags.drain)
			defer cancel()
			d.Drain(ctx)
		}
	})
	defer context.AfterFunc(stopping, drain)() // while the last requests run
	err := serve(stopping)
	s.handler.closeTopics()
	drain()
	return errors.Join(err, exec.Close())
}

// release frees all but the executor.
func (s *service) release() {
	if lost := s.traces.Close(); lost != nil {
		s.log.Warn(lost.Error())
	}
	if s.routing != nil {
		s.routing.transport.CloseIdleConnections()
	}
	s.target.Program.OnLargeState(nil)
}
