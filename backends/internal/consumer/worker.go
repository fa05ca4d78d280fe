// This file runs the records of one lane, in batches.

package consumer

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/backends/internal/lane"
	"github.com/stateful-entities/sfc/internal/compile/lanes"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
)

// Limits of a batch. A transaction keeps the entities of all its records locked.
const (
	maxBatch      = 32
	maxBatchBytes = 128 << 10
)

// A worker runs the records of a lane. Only its own goroutine uses its fields.
type worker struct {
	*partition
	name  string
	queue *queue

	stored string   // the position as the entity has it
	at     position // the decoded position; see origin.positionOf

	limit   int        // maximum number of records in the next batch
	suspect int64      // the offset of a record that has failed in a batch, and so runs alone
	failed  *rejection // of a record that has failed alone, and is not rejected yet
}

// load reads the position of the lane.
func (w *worker) load(ctx context.Context) (err error) {
	if err := w.c.enter(ctx); err != nil {
		return err
	}
	defer w.c.leave()
	if w.stored, err = w.Position(ctx, w.name); err != nil {
		return err
	}
	w.at, err = w.view.positionOf(w.number, w.stored)
	*w.queue = queue{filled: kafka.Mark{Offset: w.at.Next, Epoch: w.at.Epoch}, stored: w.at.Next, grown: make(chan struct{}, 1)}
	return err
}

// run runs the lane's records until ctx ends, or until the worker's position is outdated, for
// example because the lane has been moved back.
func (w *worker) run(ctx context.Context) error {
	defer w.setStalled(w.queue, false)
	// When ctx ends, the last batch may finish, and the lane stores how far it has read.
	grace, abort := context.WithCancel(context.WithoutCancel(ctx))
	defer abort()
	defer context.AfterFunc(ctx, func() { time.AfterFunc(w.c.Tick/2, abort) })()

	tick := time.NewTicker(w.c.Tick)
	defer tick.Stop()
	isDue, backoff, ticks := false, time.Duration(0), 0
	for ctx.Err() == nil {
		busy, err := w.step(grace, w.limit, isDue)
		switch {
		case err == errOutdated:
			return err
		case err != nil && ctx.Err() == nil:
			w.status.fail(fmt.Errorf("partition %d: %w", w.number, err))
			w.setStalled(w.queue, true)
			backoff = min(max(2*backoff, w.c.Tick/50), 2*w.c.Tick)
			sleep(ctx, backoff)
		case err == nil:
			w.setStalled(w.queue, false)
			isDue, backoff = false, 0
		}
		if err == nil && !busy {
			select {
			case <-w.queue.grown:
			case <-tick.C:
				isDue = true
				ticks++
			case <-ctx.Done():
			}
		}
		if ticks == ticksPerCheck {
			ticks = 0
			if w.hasMoved(ctx) {
				return errOutdated
			}
		}
	}
	// A failure is harmless: the next owner of the lane begins at whichever position is stored.
	_, _ = w.step(grace, 0, true)
	return nil
}

// ticksPerCheck says how often an idle lane reads its position again.
const ticksPerCheck = 12

// hasMoved reports whether the stored position is known to differ from that of the worker. A lane
// that commits nothing would not notice otherwise that the engine has gone back to a savepoint.
func (w *worker) hasMoved(ctx context.Context) bool {
	if w.c.enter(ctx) != nil {
		return false
	}
	defer w.c.leave()
	stored, err := w.Position(ctx, w.name)
	return err == nil && stored != w.stored
}

// step takes the lane one step further, with at most limit records. It reports whether there was
// anything to do.
//
// If isDue is set, step also moves the position of a lane that has no records. Otherwise that
// position would stay behind for ever, and Kafka's retention would seem to have deleted unread
// records.
func (w *worker) step(ctx context.Context, limit int, isDue bool) (busy bool, err error) {
	records, end := w.peek(w.queue, limit)
	if letters := w.rejectedAmong(records); len(letters) > 0 {
		if err := w.writeDeadLetters(ctx, letters); err != nil {
			return true, err
		}
		w.finish(w.queue, letters[len(letters)-1].Offset+1)
		return true, nil
	}
	hasPassedRejected := len(w.at.Rejected) > len(w.at.at(end).Rejected)
	if len(records) == 0 && !hasPassedRejected && (!isDue || end.Offset == w.at.Next) {
		return false, nil
	}
	if err := w.c.enter(ctx); err != nil {
		return true, err
	}
	defer w.c.leave()
	batch, to, fail := w.plan(records, end)
	if fail != nil {
		return true, fail
	}
	wanted := encode(to)
	stored, fail := w.Commit(ctx, w.name, w.stored, wanted, batch)
	if fail != nil {
		return true, w.learn(fail, records[:len(batch)])
	}
	if stored != wanted {
		return true, w.adopt(stored)
	}
	w.status.records.Add(int64(len(batch)))
	w.limit = min(w.limit+1, maxBatch)
	w.advance(stored, to)
	return true, nil
}

// rejectedAmong returns the dead letters for the longest prefix of records that the lane's position
// has rejected.
func (w *worker) rejectedAmong(records []kafka.Record) (letters []deadLetter) {
	for _, r := range records {
		i := slices.IndexFunc(w.at.Rejected, func(x rejection) bool { return x.Offset == r.Offset })
		if i < 0 {
			break
		}
		letters = append(letters, deadLetter{r, w.at.Rejected[i].Reason})
	}
	return letters
}

// plan returns the prefix of records that can run as one batch, and the position after that batch.
// The position rejects the bad records that directly follow the batch. end is the mark that
// [partition.peek] has returned.
func (w *worker) plan(records []kafka.Record, end kafka.Mark) (batch []lane.Record, to position, _ *sfc.Error) {
	var rejected []rejection
	room := min(w.Room(), maxBatchBytes)
	for _, r := range records {
		decoded, bad, fail := w.decode(r)
		if fail != nil {
			return nil, to, fail
		}
		if bad != nil {
			isOtherEpoch := r.Epoch != records[len(batch)].Epoch
			if isOtherEpoch || len(encode(append(rejected, *bad))) > maxRejected {
				break
			}
			rejected = append(rejected, *bad)
			continue
		}
		room -= decoded.Size()
		mustWait := room < 0 || r.Offset == w.suspect || records[0].Offset == w.suspect
		if len(rejected) > 0 || len(batch) > 0 && mustWait {
			break
		}
		batch = append(batch, decoded)
	}
	if len(batch) < len(records) {
		end = markBefore(records[len(batch)])
	}
	to = w.at.at(end)
	if len(rejected) > 0 {
		to.Rejected = rejected
	}
	return batch, to, nil
}

// decode returns one of three things: the record as its function receives it, the reason why the
// record is bad, or a temporary failure.
func (w *worker) decode(r kafka.Record) (lane.Record, *rejection, *sfc.Error) {
	if w.failed != nil && w.failed.Offset == r.Offset {
		return lane.Record{}, w.failed, nil
	}
	about := sfc.Record{Topic: r.Topic, Partition: r.Partition, Offset: r.Offset, Key: r.Key}
	// JSON cannot encode later times. They occur if a producer writes microseconds in place of
	// milliseconds.
	if r.Time.UTC().Year() <= 9999 {
		about.Time = r.Time.UTC()
	}
	for _, h := range r.Headers {
		about.Headers = append(about.Headers, sfc.Header(h))
	}
	decoded, fail := w.Decode(r.Value, about)
	if fail == nil || fail.Code == "Unavailable" {
		return decoded, nil, fail
	}
	return decoded, rejectionOf(r, fail), nil
}

// learn decides what to try after a batch of records has failed. It returns an error if the lane
// must wait first.
//
// A record is rejected only if it fails when it runs alone. A failure in a batch proves nothing:
// the record has seen the effects of other records that were rolled back with it, and has shared
// the request's limits with them.
func (w *worker) learn(fail *sfc.Error, records []kafka.Record) error {
	own, isOfRecord := lane.IsOfRecord(fail)
	i, hasIndex := lanes.FailedAt(fail.Message)
	switch {
	case !isOfRecord && len(records) > 0:
		w.limit = max(len(records)/2, 1) // the batch may have taken too long
		return fmt.Errorf("the record at offset %d will be tried again: %w", records[0].Offset, fail)
	case len(records) == 0:
		return fmt.Errorf("storing the position: %w", fail)
	case len(records) == 1:
		w.failed = rejectionOf(records[0], own)
	case hasIndex && i >= 0 && i < len(records):
		w.suspect = records[i].Offset
	default:
		w.limit = len(records) / 2
	}
	return nil
}

// adopt takes over the stored position. That position may come from another server, or from an
// earlier attempt of this worker whose outcome was unknown.
func (w *worker) adopt(stored string) error {
	var raw position
	if err := decode(stored, &raw); err != nil {
		return err
	}
	meansSameRecords := raw.TopicID == w.at.TopicID && w.covers(w.queue, raw.marks()[1])
	if !meansSameRecords || raw.Next < w.at.Next { // the engine may have gone back to a savepoint
		return errOutdated
	}
	w.advance(stored, raw)
	return nil
}

// advance notes the lane's new position, and drops the records before it.
func (w *worker) advance(stored string, to position) {
	w.stored, w.at = stored, to
	w.finish(w.queue, to.Next)
	w.setStored(w.queue, to.Next)
}

// rejectionOf returns the rejection of a record that has failed.
func rejectionOf(r kafka.Record, fail *sfc.Error) *rejection {
	reason := fail.Error()
	if fail.At != "" {
		reason += " (" + fail.At + ")"
	}
	return &rejection{r.Offset, strings.ToValidUTF8(reason[:min(len(reason), maxReason)], "?")}
}
