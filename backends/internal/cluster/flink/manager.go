// This file starts, replaces and restores the job of an application.

// Package flink manages the job of an application on an Apache Flink session cluster, through Flink's REST API.
//
// The invariant is that an application has at most one job that has not ended. Two jobs would both process the requests. So a job is
// submitted only after Flink has reported that all earlier ones have ended.
package flink

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/stateful-entities/sfc/internal/deploy/kafka"
)

// An Application describes what a [Manager] needs to know about an application and its target.
type Application struct {
	Flink Client
	Name  string // prefix of the names of its jobs and of its Kafka resources
	// Version is part of the job's name. A job with another version is replaced when the manager starts.
	Version        string
	Parallelism    int // of a new job; 0 for that of the previous job, or else the cluster's default
	MaxParallelism int
	Patience       time.Duration // maximum duration of an operation
	Delay          time.Duration // how long the engine holds back a response by design
	Log            *slog.Logger

	// Prepare, if not nil, is called before jobs are canceled for a new one, and can prevent that. upgrade is set if the jobs may belong to
	// another server.
	Prepare func(upgrade bool) error
	// BeforeRestore, if not nil, is called before jobs are canceled for one with another state, and can prevent that.
	BeforeRestore func(context.Context) error
	// Submit submits a job, and returns when Flink has it.
	Submit func(context.Context, Submission) error
	// Probe returns an error unless requests travel through the engine and back. If own is set, this version must answer them.
	Probe func(ctx context.Context, own bool) error
	// Outdated, if not nil, says why Submit would now submit a better job than the one that runs, or returns "".
	Outdated func() string
	// Canceled, if not nil, is called after running jobs have been canceled. It must return only when
	// nothing that those jobs have left behind can disturb a new job.
	Canceled func(context.Context, Progress) error
	// Grow starts workers until they have a number of slots. It is nil unless the cluster is private.
	Grow    func(slots int) error
	Private bool // the cluster belongs to this process

	// The remaining fields are set if the job's checkpoints hold the entities.

	Kafka  *kafka.Client        // for the transactions of the job's producers
	HasRun func() (bool, error) // reports whether a job has ever answered a request
	// Explain returns advice for a job that fails with a stack trace, or "".
	Explain func(trace string) string
}

// HoldsEntities reports whether the entities are in the job's checkpoints, and not in Kafka.
func (a Application) HoldsEntities() bool { return a.Kafka != nil }

// A Submission describes a job to submit.
type Submission struct {
	ID, Name    string
	Parallelism int
	From        string // URL of the checkpoint or savepoint to restore, or ""
	Claim       bool   // the job deletes From when it no longer needs it
	// Epoch must be part of the operator id of the job's Kafka producer. A job with another epoch than From drops the producer's state.
	Epoch int
}

// A Manager keeps the job of an application running, and carries out operations on it. It is safe for concurrent use.
type Manager struct {
	Application
	Restarts atomic.Int64 // that Flink or the manager has made since the manager started

	replacing atomic.Bool // a job is being canceled for a new one

	busy      sync.Mutex // held during an operation; guards the fields below
	submitted Submission // the latest
	seen      Job        // the latest job that the supervisor has seen
	restarts  int        // of that job
	orphans   orphans
	refused   refusal
	stall     stall
	outdated  int       // number of checks in a row at which the job was outdated
	renewing  string    // id of the job that the supervisor has last begun to replace
	nextSync  time.Time // when to look at the synced savepoint again
	restored  bool      // the synced savepoint is from before a restore
}

// ErrNoState is returned if the application has run before, but no checkpoint is known. A new job would have lost all entities.
var ErrNoState = errors.New("the application has run before, but Flink has no job of it, and this server sees no checkpoint: " +
	"run `sfc cluster restore` with its latest checkpoint or savepoint")

// A Progress receives the steps of an operation.
type Progress func(step string)

// operate runs an operation. It continues if the caller's context ends, because it may have canceled a job that it must still replace.
func (m *Manager) operate(ctx context.Context, do func(context.Context) error) error {
	for tries := 0; !m.busy.TryLock(); tries++ { // the supervisor holds the lock for a moment
		if tries == 100 || pause(ctx) != nil {
			return errors.New("another operation is in progress: wait until it has ended")
		}
	}
	defer m.busy.Unlock()
	ctx, cancel := context.WithTimeoutCause(context.WithoutCancel(ctx), m.Patience, fmt.Errorf("not done within %s (option start-timeout)", m.Patience))
	defer cancel()
	return do(ctx)
}

// Upgrade makes the application run in this version, and waits until this version answers. It replaces a job with another version or
// parallelism, and starts one if there is none.
func (m *Manager) Upgrade(ctx context.Context, say Progress) error {
	return m.operate(ctx, func(ctx context.Context) error {
		wanted := m.Parallelism
		if m.seen.ID != "" {
			wanted = 0 // keep what a rescaling has set
		}
		jobs, err := m.Flink.jobs(ctx, m.Name)
		if err != nil {
			say(err.Error())
		}
		for err != nil { // Flink may be starting
			if end := pause(ctx); end != nil {
				return fmt.Errorf("%w: %w", end, err)
			}
			jobs, err = m.Flink.jobs(ctx, m.Name)
		}
		if live := liveJobs(jobs); len(live) == 1 && live[0].Name == m.jobName() {
			d, err := m.Flink.details(ctx, live[0].ID)
			if err != nil {
				return err
			}
			if wanted == 0 || wanted == d.parallelism() {
				err = m.await(ctx, true, say)
				if !errors.Is(err, errNoJob) || ctx.Err() != nil {
					return err
				}
				wanted = d.parallelism() // Flink has forgotten the job.
			}
		}
		return m.replace(ctx, change{parallelism: wanted, own: true}, say)
	})
}

// Rescale restarts the job with another parallelism.
func (m *Manager) Rescale(ctx context.Context, parallelism int, say Progress) error {
	return m.operate(ctx, func(ctx context.Context) error {
		if parallelism < 1 {
			return fmt.Errorf("the parallelism is %d: want at least 1", parallelism)
		}
		if err := m.mine(ctx); err != nil {
			return err
		}
		return m.replace(ctx, change{parallelism: parallelism}, say)
	})
}

// Restore replaces the job with one that starts from a savepoint or checkpoint or, if from is empty, without entities. If parallelism is 0, it
// does not change.
func (m *Manager) Restore(ctx context.Context, from string, parallelism int, say Progress) (err error) {
	if from != "" {
		if from, err = asURL(from); err != nil {
			return err
		}
	}
	if path := localPath(from); m.Private && path != "" && !hasMetadata(path) { // another cluster may have other files than this server
		return fmt.Errorf("%q is not a savepoint or checkpoint: want a folder with a file _metadata, as `sfc cluster savepoint` prints it", path)
	}
	return m.operate(ctx, func(ctx context.Context) error {
		if err := m.mine(ctx); err != nil {
			return err
		}
		return m.replace(ctx, change{parallelism: parallelism, restore: true, from: from}, say)
	})
}

// Savepoint takes a savepoint below a folder, and returns its URL. If folder is empty, the cluster's settings choose it.
func (m *Manager) Savepoint(ctx context.Context, folder string, say Progress) (location string, err error) {
	err = m.operate(ctx, func(ctx context.Context) error {
		job, err := m.job(ctx)
		if err == nil && folder == "" {
			folder, err = m.Flink.setting(ctx, "state.savepoints.dir")
		}
		if err != nil {
			return err
		}
		if folder == "" {
			return errors.New("the cluster has no setting state.savepoints.dir: name a folder for the savepoint")
		}
		if folder, err = asURL(folder); err != nil {
			return err
		}
		say("taking a savepoint of job " + job.ID)
		location, err = m.Flink.savepoint(ctx, job.ID, folder, "CANONICAL")
		return err
	})
	return location, err
}

func (m *Manager) jobName() string { return m.Name + "-" + m.Version }

func liveJobs(jobs []Job) (live []Job) {
	for _, j := range jobs {
		if !j.ended() {
			live = append(live, j)
		}
	}
	return live
}

// mine returns an error if a job of another version runs, so that only an upgrade changes the version.
func (m *Manager) mine(ctx context.Context) error {
	jobs, err := m.Flink.jobs(ctx, m.Name)
	if live := liveJobs(jobs); len(live) > 0 && live[0].Name != m.jobName() {
		return fmt.Errorf("job %s belongs to another server: send the command to the server that has started last, or run `sfc cluster upgrade` first", live[0].ID)
	}
	return err
}

// A change says how a job differs from the one that it replaces.
type change struct {
	parallelism int  // 0 to keep it
	own         bool // wait until this version answers
	restore     bool // start with the state in from
	from        string

	// faulty is the id of the job that the supervisor has found faulty. If a different job is live,
	// replace does nothing: another server has submitted that job, and may have upgraded the
	// application.
	faulty string

	// repeated is set if Flink has forgotten the first job that was submitted for this change.
	repeated bool

	// former is the parallelism of the job that the first attempt has canceled, or 0.
	former int
}

// replace cancels the application's jobs, submits a new one, and waits until it answers. If Flink refuses a new job that differs in state or
// parallelism, replace goes back to the previous ones.
func (m *Manager) replace(ctx context.Context, c change, say Progress) error {
	jobs, err := m.Flink.jobs(ctx, m.Name)
	if err != nil {
		return err
	}
	before, err := m.parallelismOf(ctx, jobs)
	if err != nil {
		return err
	}
	live, parallelism := liveJobs(jobs), cmp.Or(c.parallelism, before)
	isOther := func(j Job) bool { return j.ID != c.faulty }
	if c.faulty != "" && slices.ContainsFunc(live, isOther) {
		return nil
	}
	if err := m.checkSlots(ctx, parallelism, len(live) > 0 && parallelism != before); err != nil {
		return err
	}
	if len(live) == 0 && m.HoldsEntities() && !m.Private && m.probe(ctx, false, 5*time.Second) == nil {
		return errors.New("a job that this Flink cluster does not know answers the application's requests: cancel it first, since two jobs would both run each request")
	}
	if m.Prepare != nil {
		if err := m.Prepare(c.own); err != nil {
			return err
		}
	}
	if c.restore && m.BeforeRestore != nil {
		if err := m.BeforeRestore(ctx); err != nil {
			return err
		}
	}
	m.replacing.Store(true)
	defer m.replacing.Store(false)
	m.renewing = cmp.Or(c.faulty, m.renewing)
	if jobs, err = m.cancel(ctx, live, say); err != nil {
		return err
	}
	if len(live) > 0 && m.Canceled != nil {
		if err := m.Canceled(ctx, say); err != nil {
			return err
		}
		jobs, err = m.cancel(ctx, nil, say) // another server may have run a job meanwhile
		if err != nil {
			return err
		}
	}
	s := Submission{Name: m.jobName(), Parallelism: parallelism}
	previous := ""
	if m.HoldsEntities() {
		if previous, err = m.latestCheckpoint(ctx, jobs); err != nil && (!c.restore || !errors.Is(err, ErrNoState)) {
			return err
		}
		s.From, s.Claim = previous, true
	}
	switch {
	case c.restore:
		if s.From, s.Claim = c.from, false; previous != "" && previous != c.from {
			say("the previous state stays in " + previous)
		}
	case m.HoldsEntities() && previous == "" && !m.Private:
		if ran, err := m.HasRun(); err != nil || ran {
			return cmp.Or(err, ErrNoState)
		}
	}
	s.Epoch = epochOf(s.From)
	if err = m.submit(ctx, s, say); err == nil {
		err = m.await(ctx, c.own, say)
	}
	switch {
	case err == nil && c.restore:
		m.restored, m.nextSync = true, time.Time{}
	case err != nil && s.From != "" && s.Claim && strings.HasSuffix(err.Error(), "java.io.EOFException"):
		err = m.lost(ctx, fmt.Sprintf("the newest checkpoint %q is truncated", s.From))
	}
	if err == nil || ctx.Err() != nil {
		return err
	}
	if c.former == 0 && len(live) > 0 {
		c.former = before
	}
	// A job that Flink has forgotten is not at fault, and may have the newest checkpoint already.
	isForgotten := errors.Is(err, errNoJob)
	switch {
	case isForgotten && c.repeated:
		return fmt.Errorf("%w, although it was submitted twice: repeat the operation once the job manager stays up", err)
	case isForgotten:
		say("submitting the job again, because Flink has forgotten it")
		c.parallelism, c.repeated = parallelism, true
		return m.replace(ctx, c, say)
	case c.former != 0 && (c.restore || parallelism != c.former):
		say("going back to the previous job, because " + err.Error())
		if again := m.replace(ctx, change{parallelism: c.former}, say); again != nil {
			return errors.Join(err, again)
		}
		return fmt.Errorf("the new job has not started, and the previous one runs again: %w", err)
	}
	return err
}

// parallelismOf returns the parallelism that a new job has unless an operation changes it.
func (m *Manager) parallelismOf(ctx context.Context, jobs []Job) (int, error) {
	for _, j := range jobs {
		if d, err := m.Flink.details(ctx, j.ID); err != nil || d.parallelism() > 0 {
			return d.parallelism(), err
		}
	}
	if n := cmp.Or(m.submitted.Parallelism, m.Parallelism); n > 0 {
		return n, nil
	}
	text, err := m.Flink.setting(ctx, "parallelism.default")
	n := 1
	_, _ = fmt.Sscan(text, &n) // the setting may be absent
	return n, err
}

// checkSlots returns an error if the application cannot have a parallelism. The cluster must have enough slots now only if a job would be
// canceled for the sake of this parallelism; otherwise the new job waits for workers.
func (m *Manager) checkSlots(ctx context.Context, parallelism int, now bool) error {
	if parallelism > m.MaxParallelism {
		return fmt.Errorf("the parallelism is %d: want at most %d, the number of shards or key groups", parallelism, m.MaxParallelism)
	}
	if m.Grow != nil {
		return m.Grow(parallelism)
	}
	slots, err := m.Flink.slots(ctx)
	if err == nil && now && slots < parallelism {
		return fmt.Errorf("the parallelism is %d, but Flink has %d slots: start more task managers first", parallelism, slots)
	}
	return err
}

// cancel cancels jobs, and waits until the application has none that has not ended. It returns the application's jobs.
func (m *Manager) cancel(ctx context.Context, live []Job, say Progress) ([]Job, error) {
	for _, j := range live {
		say("canceling job " + j.ID)
		if err := m.Flink.cancel(ctx, j.ID); err != nil {
			say(err.Error()) // it may have ended meanwhile
		}
	}
	for {
		jobs, err := m.Flink.jobs(ctx, m.Name)
		left := liveJobs(jobs)
		if err != nil || len(left) == 0 {
			return jobs, err
		}
		if len(live) == 0 || left[0].Start > live[0].Start {
			return nil, fmt.Errorf("another server has just started job %s: an application must not have a second job", left[0].ID)
		}
		if err := pause(ctx); err != nil {
			return nil, fmt.Errorf("%w: job %s is still %s", err, left[0].ID, left[0].State)
		}
	}
}

// submit submits a job unless the application has one that has not ended. It sets the job's id.
//
// The caller has chosen s.From before this check. If another server has submitted a job since then, the check sees it. If that happens after
// the check, both servers have seen the same state and jobs, so Flink refuses the second submission for its id.
func (m *Manager) submit(ctx context.Context, s Submission, say Progress) error {
	jobs, err := m.cancel(ctx, nil, say)
	if err != nil {
		return err
	}
	seed := s.From
	if len(jobs) > 0 {
		seed += jobs[0].ID
	}
	step := fmt.Sprintf("submitting a job with parallelism %d", s.Parallelism)
	if s.From != "" {
		step += " from " + s.From
	}
	say(step)
	for ; ; seed = s.ID {
		s.ID = jobID(m.Name, s.Epoch, seed)
		m.submitted = s
		refusal := m.Submit(ctx, s)
		if refusal == nil || !strings.Contains(refusal.Error(), "DuplicateJobSubmissionException") || pause(ctx) != nil {
			return refusal
		}
		// Flink lists an ended job for an hour, but refuses its id for longer. Unless a job has appeared, all servers derive the same next id.
		now, err := m.cancel(ctx, nil, say)
		if err != nil || len(now) > 0 && (len(jobs) == 0 || now[0].ID != jobs[0].ID) {
			return cmp.Or(err, refusal)
		}
	}
}

// probe calls Probe with a time limit.
func (m *Manager) probe(ctx context.Context, own bool, limit time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, limit+2*m.Delay)
	defer cancel()
	return m.Probe(ctx, own)
}

// await waits until the application's job answers requests. If own is set, this version must answer them.
func (m *Manager) await(ctx context.Context, own bool, say Progress) error {
	var job Job
	for said, wasListed := "", false; ; {
		var err error
		job, err = m.job(ctx)
		// A job manager without high availability forgets its jobs when it restarts. Waiting for
		// such a job would only delay its replacement.
		isUnlisted := errors.Is(err, errNoJob) || errors.Is(err, ErrNoState)
		if wasListed && isUnlisted {
			return errNoJob
		}
		if job.ended() {
			return err
		}
		if job.ID != "" {
			wasListed = true
			m.see(job) // Supervise replaces only a job that it has seen.
		}
		if err == nil && job.running() {
			if err = m.probe(ctx, own, 10*time.Second); err == nil {
				break
			}
		}
		if job.ID != "" {
			if err := m.repair(ctx, job, say); err != nil {
				return err
			}
		}
		why := m.Diagnose(ctx, err)
		if why != nil && why.Error() != said && ctx.Err() == nil {
			said = why.Error()
			say("waiting: " + said)
		}
		if err := pause(ctx); err != nil {
			return fmt.Errorf("%w: %s", err, strings.TrimSpace(said))
		}
	}
	// The probe shows only that no open transaction blocks this server's partition of the responses.
	for m.orphans.open = nil; ; {
		if err := m.repair(ctx, job, say); err != nil || len(m.orphans.open) == 0 || pause(ctx) != nil {
			break
		}
		if now, err := m.job(ctx); err != nil || now.ID != job.ID {
			break // Only a running job shows which transactions are orphans. Supervise continues.
		}
	}
	say("job " + job.ID + " answers requests")
	return nil
}
