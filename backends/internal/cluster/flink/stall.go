// This file notices a job that runs, but whose checkpoint never ends.
//
// A worker that was frozen briefly goes on with its old tasks when it thaws, and their producers
// can fence those of the running tasks. A fenced producer sends nothing more, but Flink's
// FlinkKafkaInternalProducer.flush may wait without a time limit for it to send a request. No task
// fails, so only Flink's timeout for checkpoints would end the outage, after ten minutes. That
// timeout cannot be shorter, because it also limits the savepoints of large states.

package flink

import (
	"context"
	"time"
)

const (
	// stallTime is how long a checkpoint may take while no request is answered.
	stallTime = time.Minute
	// stallPause is the least time between two replacements of stalled jobs. So a checkpoint that
	// is merely slow gets the whole of Flink's timeout at its second attempt.
	stallPause = time.Hour
)

// A stall describes the checkpoint that was last seen in progress.
type stall struct {
	job        string
	checkpoint int64
	since      time.Time
	replaced   time.Time // when a stalled job was last replaced
}

// lasts notes the checkpoint in progress, and reports whether it has taken too long. It never
// objects to a savepoint or to the first checkpoint of a job, which write the whole state.
func (s *stall) lasts(job string, all checkpoints, now time.Time) bool {
	var pending int64
	for _, c := range all.History {
		switch {
		case c.Status != "IN_PROGRESS":
		case c.IsSavepoint:
			s.checkpoint = 0
			return false
		default:
			pending = c.ID // the oldest comes last
		}
	}
	if s.job != job || s.checkpoint != pending {
		s.job, s.checkpoint, s.since = job, pending, now
	}
	isLate := pending != 0 && now.Sub(s.since) >= stallTime
	return isLate && all.Counts.Completed > 0 && now.Sub(s.replaced) >= stallPause
}

// hasStalled reports whether a new job may end an outage of the job that runs.
func (m *Manager) hasStalled(ctx context.Context) bool {
	if !m.HoldsEntities() || !m.seen.running() {
		return false
	}
	all, err := m.Flink.checkpoints(ctx, m.seen.ID)
	if err != nil || !m.stall.lasts(m.seen.ID, all, time.Now()) {
		return false
	}
	if _, err := m.Kafka.OpenTransactions(m.Name + "-"); err != nil {
		m.stall.since = time.Now() // No job can complete a checkpoint without Kafka.
		return false
	}
	return true
}

// replaceStalled replaces the job that runs. An attempt that leaves the job running does not count.
func (m *Manager) replaceStalled(ctx context.Context, say Progress) error {
	say("replacing the job, because its checkpoint does not end")
	id := m.seen.ID
	err := m.replace(ctx, change{faulty: id}, say)
	if m.renewing == id {
		m.Restarts.Add(1)
		m.stall.replaced = time.Now()
	}
	return err
}
