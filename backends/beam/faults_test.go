// This file kills parts of an application on the real Flink and Kafka, while the conformance suite tests it.

package beam_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strconv"
	"testing"

	"github.com/stateful-entities/sfc/backends"
	"github.com/stateful-entities/sfc/backends/beam"
	"github.com/stateful-entities/sfc/backends/beam/flink"
	"github.com/stateful-entities/sfc/conformance"
	"github.com/stateful-entities/sfc/conformance/conformancetest"
	"github.com/stateful-entities/sfc/internal/engines"
	"github.com/stateful-entities/sfc/internal/sample"
)

// TestKillsOnFlink checks that no acknowledged request is lost or takes effect twice, whichever part is killed under
// load.
func TestKillsOnFlink(t *testing.T) {
	sample.With(t, sample.Engines)
	if err := engines.Installed("kafka", "beam"); err != nil {
		t.Fatal(err)
	}
	target := conformancetest.NewProcess(t, beam.Backend{})
	conformance.Run(t, &apart{Process: target, t: t}, conformance.Options{
		Seed:   int64(sample.Seed(t)),
		Effort: 4. / 20, // one round for each part
		Only:   func(x conformance.Test) bool { return x.Name == "durability/kill" },
		Seen:   func(_ conformance.Test, r conformance.Result) { t.Logf("%s in %s: %s", r.Outcome, r.Took, r.Log) },
	})
}

// apart is a target whose parts run in separate processes. Each kill ends another part.
type apart struct {
	*conformance.Process
	t *testing.T
}

func (*apart) Features() backends.Features { return beam.Backend{}.Features() }

func (*apart) Abilities() []conformance.Ability {
	return []conformance.Ability{conformance.CanStart, conformance.CanKill}
}

func (a *apart) Start(ctx context.Context, s conformance.Settings) (conformance.Service, error) {
	log := slog.New(slog.NewTextHandler(a.t.Output(), nil))
	dir := a.t.TempDir()
	broker, kafka, err := engines.StartKafka(filepath.Join(dir, "kafka"), "beam", log)
	if err != nil {
		return nil, err
	}
	jobServer, runner, err := flink.Start(filepath.Join(dir, "flink"), 1, log)
	if err != nil {
		return nil, errors.Join(err, kafka.Close())
	}
	program, err := a.With("flink", "--runner=flink", "--partitions=1", "--kafka="+broker, "--job-server="+jobServer).Start(ctx, s)
	if err != nil {
		return nil, errors.Join(err, runner.Close(), kafka.Close())
	}
	victims := []part{worker{}, program.(conformance.Killer), child{runner}, child{kafka}}
	return &service{Service: program, victims: victims, engines: []*engines.Process{runner, kafka}}, nil
}

// service is a running application. It implements conformance.Killer.
type service struct {
	conformance.Service
	victims []part // the first is killed next
	engines []*engines.Process
}

// A part is a part of a running application.
type part interface {
	Kill() error                   // returns when it has ended
	Restart(context.Context) error // returns when it runs again
}

func (s *service) Kill() error { return s.victims[0].Kill() }

func (s *service) Restart(ctx context.Context) error {
	struck := s.victims[0]
	s.victims = append(s.victims[1:], struck)
	return struck.Restart(ctx)
}

func (*service) Terminate() error { return errors.New("only kills are tried") }

func (s *service) Stop() error {
	err := s.Service.Stop()
	for _, e := range s.engines {
		err = errors.Join(err, e.Close())
	}
	return err
}

// child is a process that restarts by itself.
type child struct{ *engines.Process }

func (c child) Restart(context.Context) error { return c.Wait() }

// worker is the process that Flink has started to run the entities. Flink replaces it when it ends.
type worker struct{}

func (worker) Kill() error {
	processes, err := filepath.Glob("/proc/[0-9]*")
	if err != nil {
		return err
	}
	for _, dir := range processes {
		command, _ := os.ReadFile(filepath.Join(dir, "cmdline")) // fails if the process has ended
		pid, _ := strconv.Atoi(filepath.Base(dir))
		if bytes.Contains(command, []byte("--provision_endpoint=")) && parent(parent(pid)) == os.Getpid() {
			p, err := os.FindProcess(pid)
			if err != nil {
				return err
			}
			return p.Kill()
		}
	}
	return errors.New("Flink runs no worker")
}

func (worker) Restart(context.Context) error { return nil }

// parent returns the id of a process's parent, or 0 if the process has ended.
func parent(pid int) (ppid int) {
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	fields := bytes.Fields(text[bytes.LastIndexByte(text, ')')+1:]) // state, parent
	if len(fields) > 1 {
		ppid, _ = strconv.Atoi(string(fields[1]))
	}
	return ppid
}
