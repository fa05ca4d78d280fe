// This file runs the shards of a process.

package pipeline

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/stateful-entities/sfc/backends/beam/shard"
	"github.com/stateful-entities/sfc/backends/gateway"
	"github.com/stateful-entities/sfc/internal/kafka"
	"github.com/stateful-entities/sfc/runner"
)

// A worker runs the shards that Beam assigns to this process.
type worker struct {
	shard.Options
	news  chan int      // shards with something to do, each at most once
	asked []atomic.Bool // whether a shard is in news or running, by its number
	slots []slot        // by number of shard
	ended chan struct{} // closed by close

	draining   context.Context // ends when no further bundle may start
	endBundles context.CancelFunc

	server, id string // job.Server, and what identifies this worker

	reported atomic.Int64 // number of commits that Beam's metrics include
	places   []place      // by number of shard; only used on Flink
}

// A slot holds one shard of a worker. Usually Beam runs a shard in only one bundle at a time. But when a job has failed
// and the next one starts, a bundle of the failed job may still run. mu then makes the new bundle wait.
type slot struct {
	mu       sync.Mutex
	shard    *shard.Shard // nil if this process does not have the shard
	noted    time.Time    // time of the last comparison with the position that Beam stores
	rest     time.Time    // after a failure, the shard does not run before this time
	replaced bool         // the shard belongs to a newer submission of the program
	lag      atomic.Int64 // value of shard.Lag after the last turn
}

// newWorker creates the worker of a job, and starts to wake all shards once a second.
func newWorker(j job, c *kafka.Client, p *runner.Program, options gateway.Options) *worker {
	o := optionsOf(j, c, p, options)
	w := &worker{
		Options: o, news: make(chan int, o.Shards), asked: make([]atomic.Bool, o.Shards), slots: make([]slot, o.Shards), ended: make(chan struct{}),
		places: make([]place, o.Shards), server: j.Server, id: rand.Text(),
	}
	w.Options.Wake, w.Options.Memory, w.Options.Commits = w.wake, &atomic.Int64{}, &atomic.Int64{}
	w.Options.Waits, w.Options.Restarts, w.Options.Topics.Reporter = &atomic.Int64{}, &atomic.Int64{}, w
	w.draining, w.endBundles = context.WithCancel(context.Background())
	go w.wakeAll()
	return w
}

// wakeAll wakes all shards every second. Otherwise a shard without requests would not delete its expired answers.
func (w *worker) wakeAll() {
	for {
		for i := range w.slots {
			w.wake(i)
		}
		select {
		case <-time.After(time.Second):
		case <-w.ended:
			return
		}
	}
}

// wake sends a shard's number to the channel news, unless the shard is running or its number is there already.
func (w *worker) wake(shard int) {
	if !w.asked[shard].Swap(true) {
		select {
		case w.news <- shard: // has room for all shards
		default: // it is full on Flink, where nobody receives from it
		}
	}
}

// drain starts no further bundles, and waits a short time for those that run. Prism logs errors if its job is canceled during one.
func (w *worker) drain() {
	w.endBundles()
	time.Sleep(5 * maxTurn)
}

// applied returns the current position of a shard, so that the caller can compare it with the position that Beam
// stores. One comparison per second is enough: until a second has passed, further calls return false. p is zero if this
// process does not run the shard.
func (w *worker) applied(number int) (p position, compare bool) {
	s := &w.slots[number]
	s.mu.Lock()
	defer s.mu.Unlock()
	if time.Since(s.noted) < time.Second {
		return p, false
	}
	s.noted = time.Now()
	if s.shard != nil {
		p[0], p[1] = s.shard.Applied()
	}
	return p, true
}

// A position says how far a shard has read: it contains the offsets of the next request and of the next message.
type position [2]int64

// A bundle is the time during which some shards run: on Prism the shards of one Beam bundle, on Flink a single shard.
// It ends after maxTurn. On Prism it ends earlier if none of the shards has had anything to do for a short time; see
// linger. Until then, a shard without work waits, because the others may send it messages, and Beam would need longer
// to start it again.
type bundle struct {
	end  time.Time
	last atomic.Int64 // time at which a shard last did something, in Unix nanoseconds
}

const (
	maxTurn = 20 * time.Millisecond // maximum duration of a bundle, for which other shards may have to wait
	linger  = 4 * time.Millisecond  // duration without work after which a bundle ends
)

func newBundle() *bundle {
	b := &bundle{end: time.Now().Add(maxTurn)}
	b.worked()
	return b
}

// worked records that a shard did something.
func (b *bundle) worked() { b.last.Store(time.Now().UnixNano()) }

// left returns how long a shard may still wait for something to do. If the result is not positive, the bundle is over.
func (b *bundle) left() time.Duration {
	return min(time.Until(b.end), time.Until(time.Unix(0, b.last.Load()).Add(linger)))
}

// turn runs a shard until the bundle b is over. If the shard fails, turn closes it; a later turn opens it again, and
// continues with the data in Kafka. remembered is the position that Beam stores for the shard. If the shard's own
// position is before that, Kafka has lost records, and the shard fails.
func (w *worker) turn(number int, remembered position, b *bundle) {
	s := &w.slots[number]
	s.mu.Lock()
	defer s.mu.Unlock()
	defer func() {
		w.asked[number].Store(false) // wake did nothing for records that arrived before this
		if s.shard != nil && s.shard.Waiting() {
			w.wake(number)
		}
	}()
	if s.replaced || time.Now().Before(s.rest) {
		return
	}
	err := w.work(s, number, remembered, b)
	if err == nil {
		return
	}
	if s.shard != nil {
		err = errors.Join(err, s.shard.Close())
		s.shard = nil
	}
	if s.replaced = errors.Is(err, shard.ErrReplaced); s.replaced {
		w.Log.Info("left to a newer submission of the program", "shard", number)
		return
	}
	s.rest = time.Now().Add(time.Second)
	w.Log.Error("a shard failed, and is taken over again", "shard", number, "error", err)
}

// work opens the shard if necessary, and runs it until the bundle b is over. If the worker is closed, work does
// nothing.
func (w *worker) work(s *slot, number int, remembered position, b *bundle) (err error) {
	select {
	case <-w.ended:
		return nil
	default:
	}
	if s.shard == nil {
		if s.shard, err = shard.Open(w.Options, number); err != nil {
			return err
		}
		b.worked()
	}
	if requests, messages := s.shard.Applied(); requests < remembered[0] || messages < remembered[1] {
		return fmt.Errorf("it has taken %v requests and messages, and Kafka knows of %v: its topics were lost", remembered, position{requests, messages})
	}
	for left := b.left(); left > 0; left = b.left() {
		worked, err := s.shard.Turn(left, b.end)
		if err != nil {
			return err
		}
		if worked {
			b.worked()
		}
		s.lag.Store(s.shard.Lag())
	}
	return nil
}

// close ends the goroutine that wakes the shards, and closes all shards.
func (w *worker) close() error {
	close(w.ended)
	var errs []error
	for i := range w.slots {
		s := &w.slots[i]
		s.mu.Lock()
		if s.shard != nil {
			errs = append(errs, s.shard.Close())
			s.shard = nil
		}
		s.mu.Unlock()
	}
	return errors.Join(errs...)
}
