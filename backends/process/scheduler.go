// This file decides when the calls of processes are made.

package process

import (
	"context"
	"math"
	"time"

	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/internal/workflow/dump"
	"github.com/stateful-entities/sfc/runner/execution"
)

// A Store keeps the processes of an executor. A [Scheduler] calls its methods on one goroutine.
type Store interface {
	// Due returns the first processes, at most limit, whose calls are due at the time now. They are in the order of their due
	// times, and then of their ids. next is the time when another one is due; it is zero if there is none.
	Due(now time.Time, limit int) (list []*Process, next time.Time, err error)
	// Run lets the processes go on, in their order. It returns when the outcomes are as durable as those of requests.
	Run(list []*Process) error
	// Process returns the process with the given id. The error is NotFound if there is none.
	Process(id uint64) (*Process, error)
}

// batch is the number of processes that a scheduler takes from its store at once.
const batch = 1024

// longestWait is the time after which a scheduler looks at the clock again. A clock that was set ahead makes calls due earlier
// than a timer shows.
const longestWait = time.Minute

// A Scheduler makes the calls of processes when they are due. They are never early.
type Scheduler struct {
	store  Store
	clock  func() time.Time
	calls  *caller
	large  large
	held   bool          // no process goes on; only used by the goroutine that runs the scheduler
	paused bool          // like held, but also in Advance; see Pause
	work   chan func()   // see Do
	woken  chan struct{} // contains a token after Wake
	stop   chan struct{}
	ended  chan struct{}
}

// Start returns a scheduler that runs until Close is called. If held is set, processes go on only in [Scheduler.Advance], and after
// [Scheduler.Resume].
func Start(store Store, clock func() time.Time, o Outside, held bool) *Scheduler {
	s := &Scheduler{
		store: store, clock: clock, calls: newCaller(o, store, held), held: held, work: make(chan func()), woken: make(chan struct{}, 1), stop: make(chan struct{}), ended: make(chan struct{}),
	}
	s.calls.live = liveCalls{of: map[uint64]*liveProcess{}, answered: map[uint64]bool{}, asked: map[uint64]uint64{}, wake: s.Wake}
	s.large = large{Outside: o, of: map[uint64]int{}}
	go s.run()
	return s
}

// Wake tells the scheduler that the store has new processes.
func (s *Scheduler) Wake() {
	select {
	case s.woken <- struct{}{}:
	default:
	}
}

// Stored tells the scheduler that the store has a new or changed process. It does not block.
func (s *Scheduler) Stored(p *Process) { s.stored(p, noDelay) }

func (s *Scheduler) stored(p *Process, delay delayFunc) {
	s.calls.update(p, delay)
	s.large.note(p)
	if p.IsOutside() && p.Call != nil {
		s.calls.callAfter(callID{p.ID, p.CallTurn(), 0}, p.Waits, delay)
	} else if p.IsDue() || p.Goroutines {
		s.Wake()
	}
	if p.Failure != nil {
		s.calls.log.Warn("a process has failed", "process", p.ID, "function", dump.ProcessName(s.calls.program, p.Function, p.Arguments), "error", p.Failure.Error(), "at", p.Failure.At)
	}
}

// Ended tells the scheduler that the process with the given id has ended or was dropped, so that its calls are canceled. It does not block.
func (s *Scheduler) Ended(id uint64) {
	s.calls.update(&Process{ID: id, Turns: math.MaxUint64}, noDelay)
	s.large.note(&Process{ID: id})
	s.Wake()
}

// Tell adds to descriptions of processes what has become of their calls outside of the program.
func (s *Scheduler) Tell(list []api.Process) { s.calls.tell(list) }

// Close ends the scheduler, after the turn that processes have at present. It does not wait for calls outside of the program, but ends
// their contexts. They are made again when the program runs the next time. To avoid that, call [Scheduler.Drain] first.
func (s *Scheduler) Close() {
	s.calls.stop()
	s.large.clear()
	s.calls.journal.close()
	close(s.stop)
	<-s.ended
}

func (s *Scheduler) run() {
	defer close(s.ended)
	timer := time.NewTimer(0)
	defer timer.Stop()
	for {
		woken, due, answers := s.woken, timer.C, s.calls.answers
		if s.held {
			woken, due = nil, nil
		}
		if s.paused {
			answers = nil
		}
		var err error
		select {
		case <-s.stop:
			if s.calls.replicated != nil && !s.held {
				_, _ = s.step() // stores the answers for goroutines; after an error, the next leader makes their calls again
			}
			return
		case f := <-s.work:
			f()
			if !s.held {
				timer.Reset(0)
			}
			continue
		case a := <-answers:
			err = s.answered(a)
		case <-woken:
		case <-due:
		}
		next := time.Time{}
		if err == nil {
			next, err = s.step()
		}
		if err != nil { // the store has failed for good, or is being closed
			s.held = true
			continue
		}
		wait := longestWait
		if !next.IsZero() {
			wait = min(wait, next.Sub(s.clock()))
		}
		timer.Reset(wait)
	}
}

// step makes the first calls that are due. It returns the time when the next ones are due, or a zero time if no process is
// left.
func (s *Scheduler) step() (next time.Time, err error) {
	list, next, err := s.store.Due(s.clock(), batch)
	if err == nil {
		list, err = s.turns(list)
	}
	if err != nil || len(list) == 0 {
		return next, err
	}
	if err := s.store.Run(list); err != nil {
		return next, err
	}
	return s.clock(), nil // these calls may have started others
}

// Resume lets processes go on that Start has held.
func (s *Scheduler) Resume(ctx context.Context) error {
	return s.Do(ctx, func() error {
		s.held = false
		s.calls.hold(false)
		return nil
	})
}

// Pause holds all processes, even in [Scheduler.Advance], or ends that. Outside calls that are under way continue, but their outcomes
// wait. After a pause the processes stay held until [Scheduler.Resume].
func (s *Scheduler) Pause(ctx context.Context, on bool) error {
	return s.Do(ctx, func() error {
		if s.paused = on; on {
			s.held = true
			s.calls.hold(true)
		}
		return nil
	})
}

// answered lets the processes go on whose calls outside of the program have outcomes. first is one of these.
func (s *Scheduler) answered(first answer) error {
	var list []*Process
	for a, more := first, true; more; {
		if p, err := s.store.Process(a.process); err == nil && give(p, a) { // otherwise it was dropped or restarted meanwhile
			list = append(list, p)
		}
		select {
		case a = <-s.calls.answers:
		default:
			more = false
		}
	}
	return s.store.Run(list)
}

// Do calls f while the scheduler makes no calls, and returns its error. f may change the processes in the store.
func (s *Scheduler) Do(ctx context.Context, f func() error) error {
	var err error
	done := make(chan struct{})
	select {
	case s.work <- func() { err = f(); close(done) }:
		<-done
		return err
	case <-s.ended:
		return execution.Errorf("Unavailable", "the program is stopping")
	case <-ctx.Done():
		return ctx.Err()
	}
}

// maxAtOnce is how often processes can go on while a virtual clock stands still.
const maxAtOnce = 100_000

// Advance moves a virtual clock, which the executor must use, by d. On the way, it stops at each time when processes are due,
// and makes their calls. It returns the error LimitExceeded if they go on without end at the same time.
func (s *Scheduler) Advance(ctx context.Context, clock *execution.Clock, d time.Duration) error {
	return s.Do(ctx, func() error {
		end := clock.Now().Add(d)
		if s.paused {
			clock.Set(end)
			return nil
		}
		for steps := 0; ctx.Err() == nil; steps++ {
			if steps == maxAtOnce {
				return execution.Errorf("LimitExceeded", "processes have gone on %d times at %s, and do not wait", steps, clock.Now().Format(time.RFC3339))
			}
			next, err := s.step()
			if err == nil {
				var some bool
				if some, err = s.answerHeld(); some && err == nil {
					continue
				}
			}
			for _, d := range s.calls.delayed {
				if next.IsZero() || d.at.Before(next) {
					next = d.at
				}
			}
			if err != nil {
				return err
			}
			if next.IsZero() || next.After(end) {
				clock.Set(end)
				return nil
			}
			if next.After(clock.Now()) {
				steps = 0
			}
			clock.Set(next)
		}
		return ctx.Err()
	})
}
