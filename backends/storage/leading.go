// This file is the engine of a leader. Most of it concerns outside calls, which the log cannot fence.

package storage

import (
	"context"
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
	quiet    time.Time // until when earlier leaders may be making inherited calls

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
func (l *leading) inherit() (err error) {
	l.guard.Lock()
	defer l.guard.Unlock()
	l.inherited, l.deaths, l.noted = map[uint64]uint64{}, map[string]uint64{}, map[[3]uint64]bool{}
	if l.QuietUntil == nil || l.options.VirtualClock != nil {
		return l.EachOutside(l.Context, l.scheduler.Stored)
	}
	each := func(ctx context.Context, f func(*process.Process)) error {
		return l.EachOutside(ctx, func(p *process.Process) {
			l.inherited[p.ID] = p.CallTurn()
			if p.Goroutines {
				l.inherited[p.ID] = p.Turns
			}
			f(p)
		})
	}
	l.quiet, err = l.scheduler.TakeOver(l.Context, each, func(function string, _ time.Duration) time.Time { return l.QuietUntil(function) })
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

// isInherited reports whether a call was waiting when the term began. The caller holds l.guard.
func (l *leading) isInherited(call [3]uint64) bool {
	turns, ok := l.inherited[call[0]]
	return ok && call[1] <= turns
}

// Deaths returns how many leaders in a row may have died during a call, or 0 once this one has attempted it.
func (l *leading) Deaths(call [3]uint64) uint64 {
	l.guard.Lock()
	defer l.guard.Unlock()
	if !l.isInherited(call) || l.noted[call] {
		return 0
	}
	deaths := max(l.deaths[string(attemptKey(call))], 1) // the first leader of a call notes nothing
	return min(deaths, l.MaxDeaths())
}

// NoteDeaths stores the count of an inherited call in the log, until erase is called.
func (l *leading) NoteDeaths(call [3]uint64, deaths uint64) (erase func()) {
	l.guard.Lock()
	inherited := l.isInherited(call)
	if inherited {
		l.noted[call] = true
	}
	l.guard.Unlock()
	if !inherited {
		return func() {}
	}
	note := func(value []byte) {
		_ = l.onExecutor(func(x *executor) error { // it only fails when the term has ended, and then no attempt begins
			if l.stopping.Load() { // acquit may have run
				value = nil
			}
			x.group.puts = append(x.group.puts, keyValue{attemptKey(call), value})
			return nil
		})
	}
	note(number(deaths))
	return func() { note(nil) }
}

// BeginAttempt counts an attempt as running until end is called. It returns nil if this leader must not make the attempt.
func (l *leading) BeginAttempt() (end func()) {
	if l.stopping.Load() || l.hasFailed() { // or Stop could count the refused attempt, and the successor would wait for it
		return nil
	}
	l.running.Add(1)
	end = func() { l.running.Add(-1) }
	if l.stopping.Load() || l.Lease(l.Context) != nil {
		end()
		return nil
	}
	return end
}

func (l *leading) Stop() (calling bool) {
	l.stopping.Store(true)
	calling = l.running.Load() > 0 || time.Now().Before(l.quiet)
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
	l.writer.Close()
	return nil
}

func (l *leading) CanEnqueue(execution.Executor) bool { return l.Engine.CanEnqueue(l.Engine) }
