// This file tests the manager against a model of Flink's REST API. Package clustertest tests it against Flink.

package flink

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/deploy/kafka"
)

// A model is a cluster whose jobs run and complete a checkpoint as soon as they are submitted.
type model struct {
	url, dir string

	mu    sync.Mutex
	slots int
	jobs  []*modelJob
	ran   bool // the application has answered a request
	other bool // a job on another cluster answers

	unlisted      []string // ids of jobs that have ended long ago
	onCheckpoints func()   // if not nil, called for each request for a job's checkpoints
}

type modelJob struct {
	Job
	Submission          Submission `json:"-"`
	trace               string     // of its latest failure
	completed, restored int
	history             []map[string]any // of its checkpoints
}

func (c *model) checkpoint(j *modelJob) string { return "file:" + c.dir + "/" + j.ID + "/chk-1" }

func newModel(t *testing.T) *model {
	c := &model{dir: filepath.ToSlash(t.TempDir()), slots: 2}
	mux := http.NewServeMux()
	type object = map[string]any
	handle := func(pattern string, f func(*modelJob) any) {
		mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
			c.mu.Lock()
			defer c.mu.Unlock()
			var j *modelJob
			if i := slices.IndexFunc(c.jobs, func(j *modelJob) bool { return j.ID == r.PathValue("id") }); i >= 0 {
				j = c.jobs[i]
			} else if r.PathValue("id") != "" {
				http.NotFound(w, r)
				return
			}
			require.NoError(t, json.NewEncoder(w).Encode(f(j)))
		})
	}
	handle("GET /overview", func(*modelJob) any { return object{"slots-total": c.slots} })
	handle("GET /jobmanager/config", func(*modelJob) any { return []object{{"key": "state.checkpoints.dir", "value": "file:" + c.dir}} })
	handle("GET /jobs/overview", func(*modelJob) any { return object{"jobs": c.jobs} })
	handle("GET /jobs/{id}", func(j *modelJob) any {
		return object{"state": j.State, "vertices": []object{{"parallelism": j.Submission.Parallelism}}}
	})
	handle("GET /jobs/{id}/checkpoints", func(j *modelJob) any {
		if c.onCheckpoints != nil {
			c.onCheckpoints()
		}
		return object{"history": j.history, "latest": object{"completed": object{"external_path": c.checkpoint(j)}}, "counts": object{"completed": j.completed, "restored": j.restored}}
	})
	handle("GET /jobs/{id}/exceptions", func(j *modelJob) any {
		return object{"exceptionHistory": object{"entries": []object{{"stacktrace": j.trace, "timestamp": time.Now().UnixMilli()}}}}
	})
	handle("POST /jobs/{id}/savepoints", func(*modelJob) any { return object{"request-id": "1"} })
	handle("GET /jobs/{id}/savepoints/1", func(*modelJob) any {
		path, err := os.MkdirTemp(filepath.Join(c.dir, "synced-shop"), "savepoint-")
		require.NoError(t, errors.Join(err, os.WriteFile(filepath.Join(path, "_metadata"), []byte(metadataMagic), 0o644)))
		return object{"status": object{"id": "COMPLETED"}, "operation": object{"location": "file:" + path}}
	})
	handle("PATCH /jobs/{id}", func(j *modelJob) any { j.State = "CANCELED"; return nil })
	s := httptest.NewServer(mux)
	t.Cleanup(s.Close)
	c.url = s.URL
	return c
}

func (c *model) live() (all []Submission) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, j := range c.jobs {
		if !j.ended() {
			all = append(all, j.Submission)
		}
	}
	return all
}

// only returns the submission of the one job that has not ended.
func (c *model) only(t *testing.T) Submission {
	t.Helper()
	require.Len(t, c.live(), 1)
	return c.live()[0]
}

func (c *model) submit(_ context.Context, s Submission) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if slices.ContainsFunc(c.jobs, func(j *modelJob) bool { return j.ID == s.ID }) || slices.Contains(c.unlisted, s.ID) {
		return errors.New("org.apache.flink.runtime.client.DuplicateJobSubmissionException")
	}
	if strings.Contains(s.From, "missing") {
		return errors.New("no such savepoint")
	}
	j := &modelJob{Job: Job{ID: s.ID, Name: s.Name, State: "RUNNING", Start: int64(len(c.jobs))}, Submission: s}
	j.Tasks.Total, j.Tasks.Running = 1, 1
	c.jobs, c.ran = append(c.jobs, j), true
	dir := localPath(c.checkpoint(j))
	metadata, at := filepath.Join(dir, "_metadata"), time.Now().Add(time.Duration(len(c.jobs))*time.Hour)
	return errors.Join(os.MkdirAll(dir, 0o755), os.WriteFile(metadata, []byte(metadataMagic), 0o644), os.Chtimes(metadata, at, at))
}

func (c *model) manager(version string) *Manager {
	return &Manager{Application: Application{
		Flink: Client(c.url), Name: "shop", Version: version, MaxParallelism: 4, Patience: time.Minute, Log: slog.New(slog.DiscardHandler),
		Submit: c.submit, Kafka: &kafka.Client{}, HasRun: func() (bool, error) { return c.ran, nil },
		Probe: func(context.Context, bool) error {
			if len(c.live()) == 0 && !c.other {
				return errors.New("no response")
			}
			return nil
		},
	}}
}

func quiet(string) {}

func TestJobsContinueFromTheLatestCheckpoint(t *testing.T) {
	c, ctx := newModel(t), t.Context()
	old := c.manager("1")
	require.NoError(t, old.Upgrade(ctx, quiet))
	first := c.only(t)
	require.Equal(t, Submission{ID: first.ID, Name: "shop-1", Parallelism: 1, Claim: true}, first)
	require.NoError(t, c.manager("1").Upgrade(ctx, quiet))
	require.Equal(t, first, c.only(t), "a server of the same version keeps the job")

	require.NoError(t, old.Rescale(ctx, 2, quiet))
	require.Equal(t, c.checkpoint(c.jobs[0]), c.only(t).From)
	require.ErrorContains(t, old.Rescale(ctx, 3, quiet), "Flink has 2 slots")
	require.ErrorContains(t, old.Rescale(ctx, 5, quiet), "want at most 4")

	next := c.manager("2")
	require.NoError(t, next.Upgrade(ctx, quiet))
	require.Equal(t, Submission{ID: c.only(t).ID, Name: "shop-2", Parallelism: 2, From: c.checkpoint(c.jobs[1]), Claim: true}, c.only(t))
	require.ErrorContains(t, old.Rescale(ctx, 1, quiet), "belongs to another server")

	// The job manager restarts, and forgets all jobs. Only the server of the running version submits one.
	require.NoError(t, errors.Join(old.tend(ctx, false, quiet), next.tend(ctx, false, quiet)))
	latest := c.checkpoint(c.jobs[2])
	c.jobs = nil
	require.NoError(t, old.tend(ctx, true, quiet))
	require.Empty(t, c.live())
	require.NoError(t, next.tend(ctx, true, quiet))
	require.Equal(t, Submission{ID: c.only(t).ID, Name: "shop-2", Parallelism: 2, From: latest, Claim: true}, c.only(t))
	require.EqualValues(t, 1, next.Restarts.Load())

	c.jobs[0].State = "CANCELED"
	require.NoError(t, next.tend(ctx, true, quiet))
	require.Empty(t, c.live(), "a job that the operator has canceled stays so")
	require.ErrorContains(t, next.Diagnose(ctx, nil), "`sfc cluster upgrade` starts it again")
}

func TestAForgottenJobIsNotAwaited(t *testing.T) {
	for name, answers := range map[string]bool{"before it answers": false, "while transactions are open": true} {
		t.Run(name, func(t *testing.T) {
			c := newModel(t)
			m := c.manager("1")
			require.NoError(t, m.Upgrade(t.Context(), quiet))
			first := c.only(t)
			restart := func() {
				c.mu.Lock()
				defer c.mu.Unlock()
				c.jobs = nil
			}
			probe := m.Probe
			m.Probe = func(context.Context, bool) error {
				if answers {
					// The manager asks for the checkpoints when it looks for open transactions.
					c.onCheckpoints = func() {
						m.orphans.open = make([]kafka.Transaction, 1)
						c.jobs = nil
					}
					return nil
				}
				restart()
				return errors.New("no response")
			}
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			err := m.await(ctx, true, quiet)
			require.NoError(t, ctx.Err())
			require.Equal(t, answers, err == nil, err)

			m.Probe, c.onCheckpoints = probe, nil
			require.NoError(t, m.tend(ctx, true, quiet))
			require.NotEqual(t, first.ID, c.only(t).ID)
		})
	}
}

func TestAJobIsForgottenWhileItStarts(t *testing.T) {
	// start returns a cluster with a job, and a manager whose next jobs the cluster forgets.
	start := func(t *testing.T, forgotten int) (*model, *Manager) {
		c := newModel(t)
		require.NoError(t, c.manager("1").Upgrade(t.Context(), quiet))
		m := c.manager("1")
		m.Submit = func(ctx context.Context, s Submission) error {
			err := c.submit(ctx, s)
			c.mu.Lock()
			defer c.mu.Unlock()
			if forgotten > 0 {
				forgotten--
				c.jobs[len(c.jobs)-1].Tasks.Running = 0
				c.onCheckpoints = func() { c.jobs, c.onCheckpoints = nil, nil }
			}
			return err
		}
		return c, m
	}
	t.Run("upgrade", func(t *testing.T) {
		c, m := start(t, 1)
		m.Version = "2"
		require.NoError(t, m.Upgrade(t.Context(), quiet))
		require.Equal(t, m.jobName(), c.only(t).Name)
	})
	t.Run("rescale", func(t *testing.T) {
		c, m := start(t, 1)
		require.NoError(t, m.Rescale(t.Context(), 2, quiet))
		require.Equal(t, 2, c.only(t).Parallelism)
	})
	t.Run("restore", func(t *testing.T) {
		c, m := start(t, 1)
		require.NoError(t, m.Restore(t.Context(), "s3://bucket/savepoint", 0, quiet))
		require.Equal(t, "s3://bucket/savepoint", c.only(t).From)
		require.True(t, m.restored)
	})
	t.Run("start of a server whose job exists", func(t *testing.T) {
		c, m := start(t, 0)
		first := c.only(t)
		c.jobs[0].Tasks.Running = 0
		c.onCheckpoints = func() { c.jobs, c.onCheckpoints = nil, nil }
		require.NoError(t, m.Upgrade(t.Context(), quiet))
		require.NotEqual(t, first.ID, c.only(t).ID)
	})
	t.Run("restore without a checkpoint", func(t *testing.T) {
		c, m := start(t, 1)
		submit := m.Submit
		m.Submit = func(ctx context.Context, s Submission) error {
			m.Submit = submit
			err := submit(ctx, s)
			files, _ := filepath.Glob(filepath.Join(c.dir, "*", "chk-1", "_metadata"))
			for _, file := range files {
				require.NoError(t, os.Truncate(file, 0))
			}
			return err
		}
		require.NoError(t, m.Restore(t.Context(), "s3://bucket/savepoint", 0, quiet))
		require.Equal(t, "s3://bucket/savepoint", c.only(t).From)
	})
	t.Run("and then refused", func(t *testing.T) {
		c, m := start(t, 1)
		submit := m.Submit
		m.Submit = func(ctx context.Context, s Submission) error {
			if len(c.jobs) == 0 && s.Parallelism == 2 {
				return errors.New("refused")
			}
			return submit(ctx, s)
		}
		require.ErrorContains(t, m.Rescale(t.Context(), 2, quiet), "the previous one runs again")
		require.Equal(t, 1, c.only(t).Parallelism)
	})
	t.Run("twice", func(t *testing.T) {
		c, m := start(t, 2)
		require.ErrorContains(t, m.Rescale(t.Context(), 2, quiet), "submitted twice")
		require.Empty(t, c.live())
		require.NoError(t, m.tend(t.Context(), true, quiet))
		require.Equal(t, 2, c.only(t).Parallelism)
	})
}

func TestNoSecondJob(t *testing.T) {
	c := newModel(t)
	var servers sync.WaitGroup
	for range 8 {
		m := c.manager("1")
		m.HasRun = func() (bool, error) { return false, nil }
		servers.Go(func() { _ = m.Upgrade(t.Context(), quiet) }) // all but one may be refused
	}
	servers.Wait()
	c.only(t)

	c = newModel(t)
	c.other = true
	require.ErrorContains(t, c.manager("1").Restore(t.Context(), "/saved", 0, quiet), "a job that this Flink cluster does not know")
	require.Empty(t, c.live())
}

func TestRestore(t *testing.T) {
	c, ctx := newModel(t), t.Context()
	c.ran = true
	foreign := filepath.Join(c.dir, jobID("bank", 0, ""), "chk-7") // of another application on the cluster
	require.NoError(t, errors.Join(os.MkdirAll(foreign, 0o755), os.WriteFile(filepath.Join(foreign, "_metadata"), nil, 0o644)))
	m := c.manager("1")
	require.ErrorIs(t, m.Upgrade(ctx, quiet), ErrNoState)
	require.Empty(t, c.live())

	require.ErrorContains(t, m.Restore(ctx, "saved", 0, quiet), "want an absolute path or a URL")
	require.NoError(t, m.Restore(ctx, "/saved/savepoint-5fc002-0123", 2, quiet))
	require.Equal(t, Submission{ID: c.only(t).ID, Name: "shop-1", Parallelism: 2, From: "file:/saved/savepoint-5fc002-0123", Epoch: 2}, c.only(t))

	require.ErrorContains(t, m.Restore(ctx, "s3://bucket/missing", 1, quiet), "no such savepoint")
	require.Equal(t, Submission{ID: c.only(t).ID, Name: "shop-1", Parallelism: 2, From: c.checkpoint(c.jobs[0]), Claim: true, Epoch: 2}, c.only(t))

	m.Private = true
	running := c.only(t)
	require.ErrorContains(t, m.Restore(ctx, c.dir, 0, quiet), "is not a savepoint or checkpoint")
	require.Equal(t, running, c.only(t), "the job is not canceled for a location that cannot be restored")
	require.NoError(t, m.Restore(ctx, foreign, 0, quiet))
}

func TestIDOfAnUnlistedJob(t *testing.T) {
	c := newModel(t)
	for range 3 {
		require.NoError(t, c.manager("1").Restore(t.Context(), "/saved", 0, quiet))
		c.unlisted = append(c.unlisted, c.only(t).ID)
		c.jobs = nil
	}
}

func TestExpiredProducerOfAJobWithCheckpoints(t *testing.T) {
	c, ctx := newModel(t), t.Context()
	require.NoError(t, c.manager("1").Restore(ctx, "/saved/savepoint-5fc002-0123", 2, quiet))
	m, j := c.manager("1"), c.jobs[0] // another server has submitted it
	var s checkpoints
	for _, counts := range [][2]int{{5, 1}, {5, 2}, {9, 4}, {9, 6}} {
		s.Counts.Completed, s.Counts.Restored = counts[0], counts[1]
		require.False(t, m.refused.lasts(j.Job, s), "the job may still recover")
	}
	j.trace, j.completed, j.restored = "InvalidPidMappingException", 9, 7
	require.NoError(t, m.tend(ctx, true, quiet))
	require.Equal(t, Submission{ID: c.only(t).ID, Name: "shop-1", Parallelism: 2, From: c.checkpoint(j), Claim: true, Epoch: 3}, c.only(t))
}

func TestEpochOf(t *testing.T) {
	id := jobID("shop", 0x1a, "")
	require.Len(t, id, 32)
	for path, want := range map[string]int{
		"": 0, "file:/c/" + id + "/chk-3": 0x1a, "s3://b/" + id + "/chk-3/_metadata": 0x1a, "/s/savepoint-" + id[:6] + "-0fa5edd22424/": 0x1a,
		"file:/c/" + strings.Repeat("a", 32) + "/chk-3": 0, "/s/savepoint-abcdef-0fa5edd22424": 0, "/s/renamed": 0,
	} {
		require.Equal(t, want, epochOf(path), path)
	}
}

func TestRootCause(t *testing.T) {
	trace := "a.Outer: wrapped\n\tat a.B.c(B.java:1)\nCaused by: a.Inner: first line\n second\n\tat a.B.d(B.java:2)\n\t... 3 more"
	require.Equal(t, "a.Inner: first line second", rootCause(trace))
	require.Len(t, rootCause(fmt.Sprintf("%1000s", "x")+strings.Repeat("y", 1000)), 600)
}

func TestOutdatedJobIsReplaced(t *testing.T) {
	c, say := newModel(t), func(string) {}
	m := c.manager("1")
	require.NoError(t, m.Upgrade(t.Context(), say))
	first := c.only(t)
	m.Outdated = func() string { return "a broker is silent" }
	for range outdatedChecks - 1 {
		require.NoError(t, m.tend(t.Context(), false, say))
	}
	require.NoError(t, m.tend(t.Context(), true, say))
	require.Equal(t, first, c.only(t), "not at once, and not during an outage")

	m.Submit = func(context.Context, Submission) error { return errors.New("no answer") }
	require.Error(t, m.tend(t.Context(), false, say))
	m.Submit = c.submit
	require.NoError(t, m.tend(t.Context(), true, say))
	require.Contains(t, c.only(t).From, first.ID, "no operator has canceled the job, so it starts again")
}

func TestRestoreIsAnnouncedFirst(t *testing.T) {
	c, ctx := newModel(t), t.Context()
	m := c.manager("1")
	m.BeforeRestore = func(context.Context) error { return context.Canceled }
	require.NoError(t, m.Upgrade(ctx, quiet))
	before := c.only(t)
	require.ErrorIs(t, m.Restore(ctx, "/saved/savepoint-5fc002-0123", 0, quiet), context.Canceled)
	require.Equal(t, before, c.only(t))
}

func TestNewJobWaitsForTheCanceledOne(t *testing.T) {
	c, waits := newModel(t), 0
	m := c.manager("1")
	m.Canceled = func(ctx context.Context, _ Progress) error {
		waits++
		jobs, err := m.Flink.jobs(ctx, m.Name)
		require.Len(t, jobs, 1)
		require.Empty(t, liveJobs(jobs))
		return err
	}
	require.NoError(t, m.Upgrade(t.Context(), quiet))
	require.Zero(t, waits)

	first := c.only(t)
	require.NoError(t, m.Rescale(t.Context(), 2, quiet))
	require.Equal(t, 1, waits)
	require.Contains(t, c.only(t).From, first.ID)
}
