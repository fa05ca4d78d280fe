// This file runs the shards of a process.

package pipeline

import (
	"context"
	"crypto/rand"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/stateful-entities/sfc/backends/beam/shard"
	"github.com/stateful-entities/sfc/backends/gateway"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
	"github.com/stateful-entities/sfc/runner"
)

// A worker runs the shards that Beam assigns to this process.
type worker struct {
	shard.Options
	host  *shard.Host
	news  chan int      // numbers of shards that need a bundle
	asked atomic.Bool   // whether a record has asked for a bundle that has not ended yet
	slots []slot        // by number of shard
	ended chan struct{} // closed by close
	done  func() error  // see job.folder

	bundling sync.Mutex                // held while a bundle runs the shards
	rest     atomic.Pointer[time.Time] // after a failed turn, no shard is opened before this time
	looping  sync.Once                 // starts loop; only used on Flink

	draining   context.Context // ends when no further bundle may start
	endBundles context.CancelFunc

	server, id string // job.Server, and what identifies this worker

	reported atomic.Int64 // number of commits that Beam's metrics include
}

// A slot is the state of the attempts to open one shard.
type slot struct {
	mu       sync.Mutex // held during an attempt
	rest     time.Time  // after a failure, there is no attempt before this time
	replaced bool       // the shard belongs to a newer submission of the program

	noted atomic.Int64 // second of the last comparison with the position that Beam stores
}

// newWorker creates the worker of a job, and starts to wake all shards once a second.
func newWorker(j job, c *kafka.Client, p *runner.Program, options gateway.Options) (*worker, error) {
	folder, done, err := j.folder()
	if err != nil {
		return nil, err
	}
	o := optionsOf(j, c, p, options)
	o.Folder = folder
	w := &worker{
		Options: o, news: make(chan int, 2*o.Shards), slots: make([]slot, o.Shards), ended: make(chan struct{}),
		server: j.Server, id: rand.Text(), done: done,
	}
	w.Options.Wake, w.Options.Memory, w.Options.Commits, w.Options.Messages = w.wake, &atomic.Int64{}, &atomic.Int64{}, &atomic.Int64{}
	w.Options.Waits, w.Options.Restarts, w.Options.Topics.Reporter = &atomic.Int64{}, &atomic.Int64{}, w
	w.draining, w.endBundles = context.WithCancel(context.Background())
	w.host = shard.NewHost(w.Options)
	go w.wakeAll()
	return w, nil
}

// wakeAll wakes all shards every second. Otherwise a shard without requests would not delete its expired answers.
func (w *worker) wakeAll() {
	for {
		for i := range w.slots {
			w.announce(i)
		}
		select {
		case <-time.After(time.Second):
		case <-w.ended:
			return
		}
	}
}

// wake asks for a bundle because a shard has received a record. Each bundle runs all open shards, so one is enough.
func (w *worker) wake(shard int) {
	if !w.asked.Swap(true) {
		w.announce(shard)
	}
}

// announce sends a shard's number to the channel news.
func (w *worker) announce(shard int) {
	select {
	case w.news <- shard:
	default: // a bundle will come anyway or, on Flink, nobody receives from it
	}
}

// drain starts no further bundles, and waits a short time for those that run. Prism logs errors if its job is canceled during one.
func (w *worker) drain() {
	w.endBundles()
	time.Sleep(3 * maxTurn)
}

// applied returns the current position of a shard, so that the caller can compare it with the position that Beam
// stores. For an open shard, one comparison per second is enough: further calls return false. p is zero if this
// process does not run the shard.
func (w *worker) applied(number int) (p position, compare bool) {
	at, open := w.host.Progress(number)
	now := time.Now().Unix()
	return position{at.Requests, at.Messages}, w.slots[number].noted.Swap(now) != now || !open
}

// lag returns the number of records that a shard of this process has not taken yet.
func (w *worker) lag(number int) int64 {
	at, _ := w.host.Progress(number)
	return at.Lag
}

// A position says how far a shard has read: it contains the offsets of the next request and of the next message.
type position [2]int64

const (
	maxTurn   = 60 * time.Millisecond  // for which a turn takes records
	maxBundle = 300 * time.Millisecond // after which a bundle begins no further turn
	linger    = 4 * time.Millisecond   // duration without work after which a bundle ends; Beam would need longer to start the next
)

// open takes over a shard unless it is open, and reports whether it has done so. remembered is the position that Beam stores for the shard.
func (w *worker) open(number int, remembered position) bool {
	s := &w.slots[number]
	if !s.mu.TryLock() {
		return false
	}
	defer s.mu.Unlock()
	_, open := w.host.Progress(number)
	if rest := w.rest.Load(); open || s.replaced || w.isClosed() || time.Now().Before(s.rest) || rest != nil && time.Now().Before(*rest) {
		return false
	}
	err := w.host.Open(number, shard.Progress{Requests: remembered[0], Messages: remembered[1]})
	if s.replaced = errors.Is(err, shard.ErrReplaced); s.replaced {
		w.Log.Info("left to a newer submission of the program", "shard", number)
	} else if err != nil {
		s.rest = time.Now().Add(time.Second)
		w.Log.Error("a shard failed, and is taken over again", "shard", number, "error", err)
	}
	return err == nil
}

// bundle runs the open shards for maxBundle, or until they have had nothing to do for linger. If another bundle runs them, it does nothing.
func (w *worker) bundle() {
	if !w.bundling.TryLock() {
		return
	}
	end := time.Now().Add(maxBundle)
	for idle := time.Now().Add(linger); ; {
		left := min(time.Until(end), time.Until(idle))
		if left <= 0 || w.draining.Err() != nil {
			break
		}
		if w.turn(left) {
			idle = time.Now().Add(linger)
		}
	}
	w.bundling.Unlock()
	w.asked.Store(false) // wake did nothing for records that arrived before this
	if w.host.Waiting() {
		w.wake(0)
	}
}

// turn runs one turn of the open shards, and reports whether it has committed anything. If it fails, the shards are opened again when Beam next
// sends their numbers, and continue with the data in Kafka.
func (w *worker) turn(wait time.Duration) bool {
	worked, err := w.host.Turn(wait, time.Now().Add(wait+maxTurn))
	if err != nil {
		w.rest.Store(new(time.Now().Add(time.Second)))
		w.Log.Error("the shards of a worker failed, and are taken over again", "error", err)
	}
	return worked
}

func (w *worker) isClosed() bool {
	select {
	case <-w.ended:
		return true
	default:
		return false
	}
}

// close ends the goroutine that wakes the shards, and closes all shards.
func (w *worker) close() error {
	close(w.ended)
	for i := range w.slots {
		w.slots[i].mu.Lock() // waits for the attempt that runs
		defer w.slots[i].mu.Unlock()
	}
	return errors.Join(w.host.Close(), w.done())
}
