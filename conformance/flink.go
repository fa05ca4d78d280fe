// This file runs language cases one after another on the same Kafka and Flink, because starting
// these engines takes several times as long as starting a job.

package conformance

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	beamflink "github.com/stateful-entities/sfc/backends/beam/flink"
	statefun "github.com/stateful-entities/sfc/backends/statefun/module"
	"github.com/stateful-entities/sfc/internal/deploy/choice"
	"github.com/stateful-entities/sfc/internal/deploy/engines"
	"github.com/stateful-entities/sfc/internal/deploy/option"
)

// casesPerCluster is the number of cases after which the shared cluster is replaced with a new one.
// The limit is needed because the topics of each case stay in Kafka, and the broker has little
// memory.
const casesPerCluster = 40

// A clusterSize has the numbers of Flink's task managers and of Kafka's brokers.
type clusterSize struct{ workers, brokers int }

// A sharedCluster is a cluster that runs one language case at a time.
//
// A case never sees the data of an earlier case: its topics and its job are named after its
// program, and no case runs twice on one cluster.
type sharedCluster struct {
	*engines.Spawned
	dir   string
	size  clusterSize
	cases []string // the cases that have started on this cluster
	busy  bool     // the last of the cases still runs
}

// sharingKey is the context key that [withSharing] sets.
type sharingKey struct{}

// withSharing returns a context in which [Process.StartProgram] may use the shared cluster. A
// service on that cluster does not implement [Killer], since a test that kills a server expects to
// kill its engines too.
func withSharing(ctx context.Context) context.Context {
	return context.WithValue(ctx, sharingKey{}, true)
}

// sizeToShare returns the size of the cluster that a server with the target's arguments would
// start. It returns false if the server would not start Flink, or if it needs a cluster of its own.
func (p *Process) sizeToShare() (clusterSize, bool) {
	target := p.backend.Name()
	if target != choice.StateFun && target != choice.Beam {
		return clusterSize{}, false
	}
	// Any other option may change the cluster, as --interval does.
	harmless := []string{"engine", option.Workers.Name, option.Brokers.Name, option.MirrorShards.Name, optionTimeout}
	for _, argument := range p.args {
		flag, _, _ := strings.Cut(strings.TrimPrefix(argument, "--"), "=")
		if strings.HasPrefix(argument, "-") && !slices.Contains(harmless, flag) {
			return clusterSize{}, false
		}
	}
	options := map[string]string{}
	for _, flag := range harmless {
		value := option.ValueIn(p.args, flag)
		if value != "" && option.Targets[target].Find(flag).Check(value) != "" {
			return clusterSize{}, false // the server explains what is wrong
		}
		options[flag] = value
	}
	chosen, err := choice.Of(target, func(flag string) string { return options[flag] })
	size := clusterSize{option.Workers.In(options), option.Brokers.In(options)}
	return size, err == nil && chosen.Engine == option.Spawn && chosen.OnFlink
}

// reserveCluster reserves the shared cluster for the named case and returns it. It starts the
// cluster if necessary. It returns nil if the case cannot use the shared cluster.
func (p *Process) reserveCluster(ctx context.Context, name string) (*sharedCluster, error) {
	size, canShare := p.sizeToShare()
	if !canShare || ctx.Value(sharingKey{}) == nil {
		return nil, nil
	}
	b := p.built
	b.guard.Lock()
	defer b.guard.Unlock()
	if b.flink != nil && b.flink.busy {
		return nil, nil
	}
	if c := b.flink; c != nil && !c.suits(name, size) {
		if err := b.closeCluster(); err != nil {
			return nil, err
		}
	}
	if b.flink == nil {
		c, err := startCluster(p.backend.Name(), size, filepath.Join(b.folder.Path, "cluster"))
		if err != nil {
			return nil, err
		}
		b.flink = c
	}
	b.flink.busy = true
	b.flink.cases = append(b.flink.cases, name)
	return b.flink, nil
}

// suits reports whether the named case, which needs a cluster of the given size, can run next on c.
func (c *sharedCluster) suits(name string, size clusterSize) bool {
	return c.size == size && len(c.cases) < casesPerCluster && !slices.Contains(c.cases, name)
}

// startCluster starts the cluster that a server of the target would start, in the folder dir.
func startCluster(target string, size clusterSize, dir string) (*sharedCluster, error) {
	nodes := engines.Cluster{Engine: target, Brokers: size.brokers, Workers: size.workers, Slots: 1}
	if target == choice.Beam {
		nodes.Settings = beamflink.Configuration()
	} else {
		checkpoints := "file:" + filepath.ToSlash(filepath.Join(dir, "checkpoints"))
		nodes.Settings = statefun.Configuration(statefun.MinInterval, checkpoints)
	}
	spawned, err := engines.Spawn(nodes, dir, slog.New(slog.DiscardHandler))
	if err != nil {
		return nil, errors.Join(err, os.RemoveAll(dir))
	}
	return &sharedCluster{Spawned: spawned, dir: dir, size: size}, nil
}

// closeCluster stops the shared cluster, if there is one. The caller must hold b.guard.
func (b *built) closeCluster() error {
	c := b.flink
	if c == nil {
		return nil
	}
	b.flink = nil
	return errors.Join(c.Close(), os.RemoveAll(c.dir))
}

// releaseCluster ends the reservation of the shared cluster. After a failure it stops the cluster,
// so that one failure does not spread to the next cases.
func (b *built) releaseCluster(failure error) error {
	b.guard.Lock()
	defer b.guard.Unlock()
	if failure != nil {
		return errors.Join(failure, b.closeCluster())
	}
	b.flink.busy = false
	return nil
}

// serveOnCluster is like serve for the named case, which has reserved the cluster c.
func (p *Process) serveOnCluster(ctx context.Context, c *sharedCluster, name, exe string, args []string, data string) (Service, error) {
	args = append(args, "--engine="+option.Remote, "--kafka="+c.Kafka, "--flink="+c.Flink, fmt.Sprint("--parallelism=", c.size.workers))
	if p.backend.Name() == choice.Beam {
		// Flink starts the workers with its own environment, which does not name the case. So a wrapper
		// script sets the variable.
		worker := data + ".worker"
		script := fmt.Sprintf("#!/bin/sh\n%s=%s exec %s \"$@\"\n", caseVariable, shellQuoted(name), shellQuoted(exe))
		if err := os.WriteFile(worker, []byte(script), 0o700); err != nil { //nolint:gosec // Flink runs the file
			return nil, p.built.releaseCluster(err)
		}
		args = append(args, "--job-server="+c.JobServer, "--worker-path="+worker, "--worker-data="+filepath.Join(data, "cells"))
	}
	service, err := p.serve(ctx, exe, args, data, "")
	if err != nil {
		return nil, p.built.releaseCluster(err)
	}
	return &caseOnCluster{Service: service, flink: c.Flink, built: p.built}, nil
}

func shellQuoted(text string) string { return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'" }

// A caseOnCluster is a language case that runs on the shared cluster.
type caseOnCluster struct {
	Service
	flink string // URL of Flink's REST API
	built *built
}

// Stop ends the server and then its job, which frees the slots of Flink for the next case.
func (c *caseOnCluster) Stop() error {
	err := c.Service.Stop()
	if err == nil {
		err = cancelJobs(c.flink)
	}
	return c.built.releaseCluster(err)
}

// cancelJobs cancels all jobs of the Flink cluster at a URL, and waits until they have ended.
func cancelJobs(flink string) error {
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
	defer cancel()
	for ; ; time.Sleep(100 * time.Millisecond) {
		var list struct{ Jobs []struct{ ID, Status string } }
		if err := askFlink(ctx, http.MethodGet, flink+"/jobs", &list); err != nil {
			return fmt.Errorf("cannot cancel the job of the case: %w", err)
		}
		allEnded := true
		for _, job := range list.Jobs {
			if !slices.Contains([]string{"CANCELED", "FAILED", "FINISHED"}, job.Status) {
				allEnded = false
				// The job may have ended meanwhile. The next list shows whether it still runs.
				_ = askFlink(ctx, http.MethodPatch, flink+"/jobs/"+job.ID+"?mode=cancel", &struct{}{})
			}
		}
		if allEnded {
			return nil
		}
	}
}

// askFlink sends a request without a body to Flink's REST API, and decodes the response into out.
func askFlink(ctx context.Context, method, url string, out any) error {
	request, err := http.NewRequestWithContext(ctx, method, url, nil)
	if err != nil {
		return err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	defer func() { _ = response.Body.Close() }() // the body is only read
	if response.StatusCode >= http.StatusMultipleChoices {
		return fmt.Errorf("%s %s: %s", method, url, response.Status)
	}
	return json.NewDecoder(response.Body).Decode(out)
}
