// This file watches the job of an application, says why it does not answer, and repairs what Flink does not repair itself.

package flink

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/stateful-entities/sfc/internal/deploy/kafka"
)

var errNoJob = errors.New("the Flink cluster has no job of the application")

// job returns the application's job. If all jobs have ended, it returns the newest one and an error.
func (m *Manager) job(ctx context.Context) (Job, error) {
	jobs, err := m.Flink.jobs(ctx, m.Name)
	switch live := liveJobs(jobs); {
	case err != nil:
		return Job{}, err
	case len(live) > 0:
		return live[0], nil
	case len(jobs) == 0:
		if m.HoldsEntities() {
			if _, err := m.storedCheckpoint(ctx); errors.Is(err, ErrNoState) {
				return Job{}, err
			}
		}
		return Job{}, errNoJob
	case jobs[0].State == "FAILED":
		trace, _ := m.Flink.failure(ctx, jobs[0].ID) // the state is known without it
		return jobs[0], fmt.Errorf("job %s has failed: %s", jobs[0].ID, cmp.Or(rootCause(trace), "see the job manager's log"))
	}
	if m.replacing.Load() {
		return jobs[0], fmt.Errorf("job %s is being replaced", jobs[0].ID)
	}
	return jobs[0], fmt.Errorf("job %s is %s: `sfc cluster upgrade` starts it again", jobs[0].ID, jobs[0].State)
}

// Status describes the application's job.
func (m *Manager) Status(ctx context.Context) (string, error) {
	job, err := m.job(ctx)
	if err != nil {
		return "", err
	}
	d, err := m.Flink.details(ctx, job.ID)
	state := job.State
	if state == "RUNNING" && !job.running() { // Flink says so even while all tasks wait for a slot
		state = "STARTING"
	}
	return fmt.Sprintf("job %s at %s is %s with parallelism %d", job.ID, m.Flink, state, d.parallelism()), err
}

// Diagnose adds what Flink knows about an outage to the error of a probe, which may be nil.
func (m *Manager) Diagnose(ctx context.Context, probe error) error {
	job, err := m.job(ctx)
	if err != nil {
		return err
	}
	if !job.running() {
		d, _ := m.Flink.details(ctx, job.ID) // without them, the state is reason enough
		if slots, err := m.Flink.slots(ctx); err == nil && slots < d.parallelism() {
			return fmt.Errorf("the job needs %d slots, and Flink has %d: wait for a task manager to return, start one, or run `sfc cluster rescale`", d.parallelism(), slots)
		}
		probe = fmt.Errorf("job %s is starting", job.ID)
	}
	trace, _ := m.Flink.failure(ctx, job.ID)
	if probe == nil || trace == "" {
		return probe
	}
	advice := ""
	if m.HoldsEntities() && unreadable.MatchString(trace) {
		advice = m.cannotRead(ctx, trace).Error()
	} else if m.Explain != nil {
		advice = m.Explain(trace)
	}
	return fmt.Errorf("%w; its latest failure was: %s", probe, cmp.Or(advice, rootCause(trace)))
}

// Supervise watches the job until ctx ends. It submits the job again if Flink has lost it, as a job manager without high availability does
// when it restarts, or if it has failed. It leaves a job alone that somebody has canceled, or that has another version. down reports whether
// requests are known not to be answered.
func (m *Manager) Supervise(ctx context.Context, down func() bool) {
	said := ""
	say := func(step string) { m.Log.Warn("repairing the Flink job", "step", step) }
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(2 * time.Second):
		}
		if !m.busy.TryLock() {
			continue
		}
		limited, cancel := context.WithTimeout(ctx, m.Patience)
		err := m.tend(limited, down(), say)
		if err == nil && !down() {
			if err := m.keepSynced(limited, time.Now()); err != nil && ctx.Err() == nil {
				m.Log.Warn("cannot keep a savepoint for power failures: the server must be able to write Flink's checkpoints, as Flink's user", "error", err)
			}
		}
		cancel()
		m.busy.Unlock()
		if err == nil {
			said = ""
		} else if ctx.Err() == nil && err.Error() != said {
			said = err.Error()
			m.Log.Error("the Flink job needs attention", "error", err)
		}
	}
}

// see notes the current state of the application's job.
func (m *Manager) see(job Job) {
	if job.ID != m.seen.ID {
		m.restarts = 0
	}
	m.seen = job
}

// tend checks the job once.
func (m *Manager) tend(ctx context.Context, down bool, say Progress) error {
	jobs, err := m.Flink.jobs(ctx, m.Name)
	if err != nil {
		return err
	}
	if len(jobs) > 0 {
		m.see(append(liveJobs(jobs), jobs[0])[0])
	}
	switch job := m.seen; {
	case job.Name != m.jobName() || job.ended() && job.State != "FAILED" && job.ID != m.renewing:
		return nil
	case len(jobs) == 0 || job.ended():
		m.Restarts.Add(1)
		return m.replace(ctx, change{faulty: job.ID}, say)
	}
	if d, err := m.Flink.details(ctx, m.seen.ID); err == nil && d.parallelism() > 0 {
		m.submitted.Parallelism = d.parallelism() // another server may have rescaled it
	}
	if n, err := m.Flink.restarts(ctx, m.seen.ID); err == nil && n > m.restarts {
		times := n - m.restarts
		m.Restarts.Add(int64(times))
		m.restarts = n
		trace, _ := m.Flink.failure(ctx, m.seen.ID) // the restart is worth a record without it
		m.Log.Warn("Flink has restarted the job", "job", m.seen.ID, "times", times, "cause", rootCause(trace))
	}
	if why := m.staysOutdated(); why != "" && m.seen.running() && !down {
		say("replacing the job, because " + why)
		m.outdated = 0
		return m.replace(ctx, change{faulty: m.seen.ID}, say)
	}
	if down && m.hasStalled(ctx) {
		return m.replaceStalled(ctx, say)
	}
	// An open transaction may block only other gateways than this one.
	if !down && len(m.orphans.open) == 0 && m.restarts == m.orphans.restarts && time.Since(m.orphans.since) < time.Minute {
		return nil
	}
	return m.repair(ctx, m.seen, say)
}

// outdatedChecks is the number of checks at which a job must be outdated before it is replaced, which interrupts the service for some seconds.
const outdatedChecks = 10

// staysOutdated returns the result of Outdated once that has lasted, and "" until then.
func (m *Manager) staysOutdated() (why string) {
	if m.Outdated != nil {
		why = m.Outdated()
	}
	if m.outdated++; why == "" {
		m.outdated = 0
	}
	if m.outdated < outdatedChecks {
		return ""
	}
	return why
}

// repair removes two obstacles that the Kafka producer of a job leaves behind. It returns an error if the job cannot read its checkpoint.
func (m *Manager) repair(ctx context.Context, job Job, say Progress) error {
	if !m.HoldsEntities() {
		return nil
	}
	s, err := m.Flink.checkpoints(ctx, job.ID)
	if err != nil {
		return nil // the job is initializing
	}
	trace, _ := m.Flink.failure(ctx, job.ID)
	switch {
	case strings.Contains(trace, "InvalidPidMappingException") && job.Name == m.jobName() && m.refused.lasts(job, s):
		return m.renewProducer(ctx, job, s, say)
	case s.Counts.Completed > 0:
		m.abortOrphans(job, s, say)
	case unreadable.MatchString(trace):
		return m.cannotRead(ctx, trace)
	}
	return nil
}

// A refusal has the counts that a job had when Kafka was first seen to refuse its producer.
type refusal struct {
	job                 string
	completed, restored int
}

// lasts notes that Kafka has refused the producer of a job, and reports whether restarts do not help. A job that can recover must keep its
// producer, which may have a transaction to commit.
func (r *refusal) lasts(job Job, s checkpoints) bool {
	if r.job != job.ID || r.completed != s.Counts.Completed {
		*r = refusal{job.ID, s.Counts.Completed, s.Counts.Restored}
	}
	return s.Counts.Completed == 0 || s.Counts.Restored > r.restored+2
}

// renewProducer replaces a job with one that has its state, except for that of the producer.
//
// A restored producer commits the transaction of its checkpoint again, and fails for ever if Kafka no longer knows its producer id. Kafka
// forgets the id after a week without use or after 32767 transactions, and another Kafka has never known it. In all these cases the
// transaction has ended long ago, so nothing is lost with the producer's state.
func (m *Manager) renewProducer(ctx context.Context, job Job, s checkpoints, say Progress) error {
	next := m.submitted
	if next.ID != job.ID {
		d, err := m.Flink.details(ctx, job.ID)
		if err != nil {
			return err
		}
		next = Submission{Name: job.Name, Parallelism: d.parallelism(), From: s.Latest.Restored.Path, Epoch: epochOf("/" + job.ID + "/chk-0")}
	}
	if s.Latest.Completed.Path == "" && (next.From == "" || next.Epoch != epochOf(next.From)) {
		return nil // its producer is new already
	}
	say("Kafka no longer knows the producer in the restored state, so the job gets a new one")
	jobs, err := m.cancel(ctx, []Job{job}, say)
	if err != nil {
		return err
	}
	if s.Latest.Completed.Path != "" {
		if next.From, err = m.latestCheckpoint(ctx, jobs); err != nil || next.From == "" {
			return cmp.Or(err, ErrNoState)
		}
		next.Claim = true
	}
	next.Epoch++
	return m.submit(ctx, next, say)
}

// orphans are the Kafka transactions that have been open since a job had reached a number of checkpoints.
type orphans struct {
	job      string
	counts   struct{ Completed, Restored int }
	changes  int // of counts
	restarts int // Manager.restarts at that time
	since    time.Time
	open     []kafka.Transaction
}

// orphanAge is the number of checkpoints after which a transaction cannot belong to the running job. Each task of the job opens a transaction
// for each checkpoint, and fails if more than five are uncommitted.
const orphanAge = 8

// abortOrphans aborts transactions that an earlier job or attempt has left open. They block all consumers of the responses for 15 minutes.
// Flink aborts only those of the tasks that its checkpoint knows, so it misses some if the checkpoint is from before a scale-up.
//
// Each call follows the transactions that were open at the first one, until all have ended or are aborted. The next call begins anew.
func (m *Manager) abortOrphans(job Job, s checkpoints, say Progress) {
	open, err := m.Kafka.OpenTransactions(m.Name + "-")
	o := &m.orphans
	if err != nil && time.Since(o.since) > time.Minute {
		say("cannot look for open Kafka transactions: " + err.Error())
	} else if err != nil {
		o.open = nil
		return
	}
	if len(o.open) == 0 || o.job != job.ID || o.counts.Restored != s.Counts.Restored {
		*o = orphans{job: job.ID, counts: s.Counts, restarts: m.restarts, since: time.Now(), open: open}
		return
	}
	o.open = slices.DeleteFunc(o.open, func(t kafka.Transaction) bool { return !slices.Contains(open, t) })
	// Flink caches the counts. Only when they have changed twice are they certainly newer than the list of transactions.
	if o.changes < 2 && s.Counts != o.counts {
		o.changes, o.counts = o.changes+1, s.Counts
	}
	if o.changes < 2 || s.Counts.Completed < o.counts.Completed+orphanAge {
		return
	}
	for _, t := range o.open {
		say(fmt.Sprintf("aborting the Kafka transaction %q, which an earlier job has left open", t.ID))
		if err := m.Kafka.Abort(t); err != nil {
			say(err.Error())
		}
	}
	o.open = nil
}
