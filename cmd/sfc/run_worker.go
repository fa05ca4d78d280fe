// This file builds the executable for the workers of Beam.

package main

import (
	"bytes"
	"context"

	"github.com/stateful-entities/sfc/backends"
	"github.com/stateful-entities/sfc/internal/deploy/choice"
	"github.com/stateful-entities/sfc/internal/deploy/engines"
	"github.com/stateful-entities/sfc/internal/deploy/option"
	"github.com/stateful-entities/sfc/ir"
)

// buildWorker builds a separate worker if the program has one and starts its own Flink. It returns the server's arguments for that worker.
func (r *session) buildWorker(ctx context.Context, s *source, to backends.Backend) ([]string, error) {
	if to.Name() != choice.Beam || len(s.program.Outside) == 0 {
		return nil, nil
	}
	options, err := s.effectiveOptions(r.c, to)
	if err != nil {
		return nil, err
	}
	chosen, _ := choice.Of(choice.Beam, func(name string) string { return options[name] }) // the server reports contradictions
	if chosen.Engine != option.Spawn || !chosen.OnFlink || options[option.WorkerPath.Name] != "" {
		return nil, nil
	}
	exe, err := s.buildIn(ctx, s.bundleDir(to)+"-worker", workerBackend{to}, r.talk)
	return []string{"--" + option.WorkerPath.Name, exe}, err
}

// A workerBackend generates bundles whose main package is the worker.
type workerBackend struct{ backends.Backend }

// Lower implements [backends.Backend].
func (w workerBackend) Lower(p *ir.Program, o backends.Options) (*backends.Bundle, error) {
	b, err := w.Backend.Lower(p, o)
	if err != nil {
		return nil, err
	}
	b.Files["main.go"] = bytes.Replace(b.Files[engines.WorkerFile], []byte("//go:build ignore\n"), nil, 1)
	return b, nil
}
