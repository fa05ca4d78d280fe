// This file is the engine of a leader. Most of it concerns outside calls, which the log cannot fence.

package storage

import (
	"encoding/binary"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/stateful-entities/sfc/backends/internal/standby"
	"github.com/stateful-entities/sfc/backends/process"
	"github.com/stateful-entities/sfc/runner/execution"
)

// leading implements [standby.Engine]. It is also the store of the scheduler, which announces each attempt of an outside call to it.
//
// A call that kills its server is waiting when the next term begins. So only attempts of such inherited calls are noted in the log, and all
// others cost no commit.
type leading struct {
	*Engine
	standby.Term

	running  atomic.Int64 // attempts
	stopping atomic.Bool
	stopOnce sync.Once

	guard     sync.Mutex
	inherited map[uint64]uint64  // by process: its field Turns when the term began
	deaths    map[string]uint64  // by attemptKey
	noted     map[[3]uint64]bool // calls whose attempts this term has noted
}

func attemptKey(call [3]uint64) []byte {
	k, _ := binary.Append([]byte{prefixAttempt}, binary.BigEndian, call) // the type has a fixed size
	return k
}

// inherit passes the outside calls that are waiting to the scheduler, when those of the previous leader have timed out.
func (l *leading) inherit() error {
	l.guard.Lock()
	defer l.guard.Unlock()
	l.inherited, l.deaths, l.noted = map[uint64]uint64{}, map[string]uint64{}, map[[3]uint64]bool{}
	if l.QuietUntil.IsZero() || l.options.VirtualClock != nil {
		return l.EachOutside(l.Context, l.scheduler.Stored)
	}
	quiet := time.Until(l.QuietUntil)
	var waiting []*process.Process
	err := l.EachOutside(l.Context, func(p *process.Process) {
		if l.inherited[p.ID] = p.Turns; p.Goroutines {
			l.scheduler.Inherited(p, quiet)
		} else {
			l.inherited[p.ID] = p.CallTurn()
			waiting = append(waiting, &process.Process{ID: p.ID, Turns: p.CallTurn(), Waits: p.Waits, Call: []byte{}})
		}
	})
	if len(l.inherited) > 0 {
		l.options.Log.Info("outside calls wait until the attempts of the previous leader have timed out", "calls", len(l.inherited), "for", quiet.Round(time.Second))
	}
	time.AfterFunc(quiet, func() {
		for _, p := range waiting {
			l.scheduler.Stored(p)
		}
	})
	if err != nil {
		return err
	}
	return l.view(l.Context, l.readDeaths)
}

// readDeaths reads the attempts that earlier leaders have not survived, and deletes those of processes that no longer wait.
func (l *leading) readDeaths(s *view) error {
	b := l.db.NewBatch()
	err := s.scan([]byte{prefixAttempt}, []byte{prefixAttempt + 1}, func(key, value []byte) (_ bool, err error) {
		if _, waits := l.inherited[binary.BigEndian.Uint64(key[1:])]; !waits {
			return true, b.Delete(key, nil)
		}
		l.deaths[string(key)], err = parseNumber(key, value)
		return true, err
	})
	if err == nil {
		err = l.commitBatch(b, nil)
	}
	return errors.Join(err, b.Close())
}

// Deaths returns how many leaders in a row may have died during a call, and forgets the count.
func (l *leading) Deaths(call [3]uint64) uint64 {
	l.guard.Lock()
	defer l.guard.Unlock()
	key := string(attemptKey(call))
	defer delete(l.deaths, key)
	return l.deaths[key]
}

// BeginAttempt notes an attempt of a call until end is called. It returns nil if this leader must not make the attempt.
func (l *leading) BeginAttempt(call [3]uint64, deaths uint64) (end func()) {
	if l.stopping.Load() { // or Stop could count the refused attempt, and the successor would wait for it
		return nil
	}
	l.guard.Lock()
	turns, inherited := l.inherited[call[0]]
	if inherited = inherited && call[1] <= turns; inherited {
		l.noted[call] = true
	}
	l.guard.Unlock()
	note := func(value []byte) error {
		if !inherited {
			return nil
		}
		return l.onExecutor(func(x *executor) error {
			if l.stopping.Load() { // acquit may have run
				value = nil
			}
			x.group.puts = append(x.group.puts, keyValue{attemptKey(call), value})
			return nil
		})
	}
	if l.running.Add(1); l.stopping.Load() || note(number(max(deaths, 1)+1)) != nil || l.Lease(l.Context) != nil {
		l.running.Add(-1)
		return nil
	}
	return func() {
		_ = note(nil) // it only fails when the term has ended
		l.running.Add(-1)
	}
}

func (l *leading) Stop() (calling bool) {
	l.stopping.Store(true)
	calling = l.running.Load() > 0 || len(l.inherited) > 0 && time.Now().Before(l.QuietUntil)
	l.stopOnce.Do(func() {
		l.acquit()
		l.stop()
	})
	return calling
}

// acquit deletes the notes of this term: calls that a clean stop interrupts are not to blame.
func (l *leading) acquit() {
	var deletions []keyValue
	l.guard.Lock()
	for call := range l.noted {
		deletions = append(deletions, keyValue{key: attemptKey(call)})
	}
	l.guard.Unlock()
	if deletions != nil {
		_ = l.onExecutor(func(x *executor) error { // it only fails when the term has ended
			x.group.puts = append(x.group.puts, deletions...)
			return nil
		})
	}
}

// Close returns when nothing of this term uses the database any more.
func (l *leading) Close() error {
	l.Stop()
	l.metrics.unregister()
	l.working.Wait()
	l.finalizing.Lock()
	defer l.finalizing.Unlock()
	l.reading.Lock()
	defer l.reading.Unlock()
	l.closed = true
	return nil
}

func (l *leading) CanEnqueue(execution.Executor) bool { return l.Engine.CanEnqueue(l.Engine) }
