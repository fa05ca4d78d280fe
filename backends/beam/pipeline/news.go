// This file defines the source of the pipeline on Prism.

package pipeline

import (
	"context"
	"strconv"
	"time"

	"github.com/apache/beam/sdks/v2/go/pkg/beam/core/sdf"
)

// News is a source that emits the numbers of shards that have something to do. It is a splittable DoFn with a single
// element, which is never finished: ProcessElement returns after each batch, and Prism calls it again.
type News struct {
	Endless
	Job    job
	worker *worker
}

// patience is how long EmitNews waits for a shard that has something to do.
const patience = 50 * time.Millisecond

// Setup sets n.worker to the worker of this process.
func (n *News) Setup() (err error) {
	n.worker, err = workerOf(n.Job)
	return err
}

// ProcessElement emits the numbers of shards that have something to do; see [EmitNews].
func (n *News) ProcessElement(ctx context.Context, _ *sdf.LockRTracker, _ []byte, emit func(string, []byte)) sdf.ProcessContinuation {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(n.worker.draining, cancel)()
	if next := EmitNews(ctx, n.worker.news, emit); n.worker.draining.Err() == nil {
		return next
	}
	return sdf.ResumeProcessingIn(time.Hour) // this DoFn always has a bundle running otherwise
}

// EmitNews waits until at least one shard has something to do, and then emits the numbers of all such shards. They come from the
// channel news. If this takes longer than patience, EmitNews returns without emitting anything.
func EmitNews(ctx context.Context, news <-chan int, emit func(string, []byte)) sdf.ProcessContinuation {
	select {
	case shard := <-news:
		for more := true; more; {
			emit(strconv.Itoa(shard), nil)
			select {
			case shard = <-news:
			default:
				more = false
			}
		}
	case <-time.After(patience):
	case <-ctx.Done():
	}
	return sdf.ResumeProcessingIn(0)
}

// Endless has the methods that make a splittable DoFn a source without an end. Prism can pause the source, but not split
// it.
type Endless struct{}

// CreateInitialRestriction returns false, which means that the source has not ended.
func (Endless) CreateInitialRestriction([]byte) bool { return false }

// SplitRestriction does not split the restriction: it returns a list that contains only the restriction itself.
func (Endless) SplitRestriction(_ []byte, ended bool) []bool { return []bool{ended} }

// RestrictionSize returns the same size for all restrictions.
func (Endless) RestrictionSize([]byte, bool) float64 { return 1 }

// CreateTracker returns a tracker with which Prism can pause the source, but not split it.
func (Endless) CreateTracker(ended bool) *sdf.LockRTracker {
	return sdf.NewLockRTracker(&endless{ended})
}

// endless is the restriction tracker of a source without an end.
type endless struct{ ended bool }

func (t *endless) TryClaim(any) bool               { return !t.ended }
func (t *endless) GetError() error                 { return nil }
func (t *endless) GetProgress() (float64, float64) { return 0, 1 }
func (t *endless) IsDone() bool                    { return t.ended }
func (t *endless) GetRestriction() any             { return t.ended }
func (t *endless) IsBounded() bool                 { return false }

// TrySplit pauses the source if fraction is 0. It then ends the current restriction, and returns a new one with which
// Beam resumes the source. For any other fraction it does nothing.
func (t *endless) TrySplit(fraction float64) (primary, residual any, err error) {
	if t.ended || fraction != 0 {
		return t.ended, nil, nil
	}
	t.ended = true
	return true, false, nil
}
