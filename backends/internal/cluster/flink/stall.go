// This file notices a job that runs, but whose checkpoint never ends.
//
// When a worker resumes after a brief freeze, it continues its old tasks, whose Kafka producers can
// fence the producers of the running tasks. A fenced producer sends nothing more, but Flink's
// FlinkKafkaInternalProducer.flush may wait indefinitely for the producer to send a request. No
// task fails, so only Flink's checkpoint timeout would end the outage, after ten minutes. That
// timeout cannot be shorter, because it also limits the savepoints of large states.

package flink

import (
	"context"
	"time"
)

const (
	// stallTime is how long a checkpoint may take while no request is answered.
	stallTime = time.Minute
	// stallPause is the minimum time between two replacements of stalled jobs. Thus a checkpoint that
	// is merely slow gets Flink's full timeout at its second attempt.
	stallPause = time.Hour
)

// A stall describes the checkpoint that was last seen in progress.
type stall struct {
	job        string
	checkpoint int64
	since      time.Time
	replaced   time.Time // when a stalled job was last replaced
}

// lasts records which checkpoint is in progress, and reports whether that checkpoint has taken too
// long. It always returns false for a savepoint and for the first checkpoint of a job, because
// these write the whole state.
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

// hasStalled reports whether the running job is stuck in a checkpoint, and a new job could help.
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

// replaceStalled replaces the running job. An attempt that leaves the job running counts neither as
// a restart nor towards stallPause.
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
