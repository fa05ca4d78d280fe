// This file schedules processes that have goroutines. Such a process may wait for a time, several outside calls and signals at once, so its turns
// race with what it waits for. Each event is therefore kept until the stored process shows that it has arrived: an answer in memory until its call is
// not listed any more, and a wake as a process of its own until its token is not.

package process

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/stateful-entities/sfc/runner"
)

// A ListenerStore is a [Store] that can find processes by their tokens. Programs with signals, or with timers that stop, need one.
type ListenerStore interface {
	// Listener returns the process that has the given token among its Tokens, or nil.
	Listener(token string) (*Process, error)
}

// liveCalls has the calls that processes list in their field Calls.
type liveCalls struct {
	mu       sync.Mutex
	of       map[uint64]*liveProcess
	answered map[uint64]bool   // processes that have answers, and have not been asked for a turn since
	asked    map[uint64]uint64 // by process: its field Turns when it was given events, until it changes
	wake     func()
}

type liveProcess struct {
	turns uint64
	calls map[callID]*liveCall
}

type liveCall struct {
	ctx    context.Context // ends when the process does not wait for the call any more
	cancel func()
	answer *answer

	attempts  context.Context // also ends when the context in the process is canceled
	interrupt func()
	running   *time.Timer // ends the wait for the attempt that is under way, or nil
	closed    bool        // no further attempt begins
}

// contextOf returns the context that ends when nobody waits for the call id.
func (c *caller) contextOf(id callID) context.Context {
	if id.number == 0 {
		return c.ctx
	}
	c.live.mu.Lock()
	defer c.live.mu.Unlock()
	if call := c.live.find(id); call != nil {
		return call.ctx
	}
	ended, cancel := context.WithCancel(c.ctx)
	cancel()
	return ended
}

func (l *liveCalls) find(id callID) *liveCall {
	if p := l.of[id.process]; p != nil {
		return p.calls[id]
	}
	return nil
}

// update cancels the calls that p does not list any more, and makes the new ones after the given delay.
func (c *caller) update(p *Process, delay delayFunc) {
	l := &c.live
	l.mu.Lock()
	defer l.mu.Unlock()
	before := cmp.Or(l.of[p.ID], &liveProcess{})
	if p.Turns < before.turns {
		return
	}
	delete(l.asked, p.ID)
	delete(l.answered, p.ID)
	if len(p.Calls)+len(before.calls) == 0 {
		return
	}
	now := &liveProcess{p.Turns, map[callID]*liveCall{}}
	for _, call := range p.Calls {
		id := callID{p.ID, call.Turn, call.Number}
		live := before.calls[id]
		if live == nil {
			live = c.open(id, call.Function, delay)
		}
		now.calls[id] = live
		if call.Canceled {
			c.heed(live, call, time.Now())
		}
		if live.answer != nil || live.isOver() {
			l.answered[p.ID] = true
			l.wake()
		}
	}
	for id, call := range before.calls {
		if now.calls[id] == nil {
			call.cancel()
		}
	}
	if l.of[p.ID] = now; len(now.calls) == 0 {
		delete(l.of, p.ID)
	}
}

// open returns a new call of a function, whose first attempt follows after the delay.
func (c *caller) open(id callID, function string, delay delayFunc) *liveCall {
	ctx, cancel := context.WithCancel(c.ctx)
	live := &liveCall{ctx: ctx, cancel: func() {
		if cancel(); c.packages[function] != nil {
			c.packages[function].forget(id)
		}
	}}
	live.attempts, live.interrupt = context.WithCancel(ctx)
	c.callAfter(id, function, delay)
	return live
}

// keep holds an answer for the next turn of its process.
func (l *liveCalls) keep(a answer) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if call := l.find(a.callID); call != nil {
		call.answer, l.answered[a.process] = &a, true
		l.wake()
	}
}

// takeAnswered returns the ids of the processes that have new answers.
func (l *liveCalls) takeAnswered() []uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	ids := slices.Sorted(maps.Keys(l.answered))
	clear(l.answered)
	return ids
}

// maxAnswers is the number of bytes of answers after which the others wait for the next turn.
const maxAnswers = 1 << 20

// attach adds the answers that are known to p, and the calls that it may give up. It reports whether p needs a turn: it is due, or has events and was
// not asked for a turn yet.
func (s *Scheduler) attach(p *Process, due bool) bool {
	l, now := &s.calls.live, s.clock()
	l.mu.Lock()
	defer l.mu.Unlock()
	size := 0
	p.Calls, p.Patient, p.GivenUp = slices.Clone(p.Calls), !s.held, nil
	for _, c := range p.Calls {
		live := l.find(callID{p.ID, c.Turn, c.Number})
		if live == nil { // update will follow
			continue
		}
		s.calls.heed(live, c, now)
		if live.isOver() {
			p.GivenUp = append(p.GivenUp, c.Number)
		} else if live.answer != nil && size < maxAnswers {
			give(p, *live.answer)
			size += len(live.answer.results)
		}
	}
	turns, asked := l.asked[p.ID]
	goesOn := due || len(p.Answers)+len(p.Woken)+len(p.GivenUp) > 0 || p.Refused != nil
	p.CountOnly = p.CountOnly && !goesOn // a turn stores the counts too
	if !due && asked && turns == p.Turns || !goesOn && !p.CountOnly {
		return false
	}
	l.asked[p.ID] = p.Turns
	return true
}

// turns returns the processes that take a turn now: the given ones, which are due, and those that have answers or are woken. A wake is left out
// until its listener has had a turn.
func (s *Scheduler) turns(due []*Process) ([]*Process, error) {
	var list []*Process
	byID, isDue := map[uint64]*Process{}, map[uint64]bool{}
	add := func(p *Process) *Process {
		if !p.Goroutines {
			list = append(list, p)
		} else if byID[p.ID] == nil {
			own := *p
			list, byID[p.ID] = append(list, &own), &own
		}
		return byID[p.ID]
	}
	for _, id := range s.calls.live.takeAnswered() {
		if p, err := s.store.Process(id); err == nil && p.Goroutines { // otherwise it has ended, or the store has
			add(p)
		}
	}
	listeners := map[string]*Process{}
	for _, p := range due {
		listener, token, err := s.listener(p, listeners)
		switch {
		case err != nil:
			return nil, err
		case listener != nil:
			listener = add(listener)
			listener.Woken = append(listener.Woken, token)
			if listener.IsDue() && listener.Due.Before(p.Due) {
				if listener.WokenAt == nil {
					listener.WokenAt = map[string]time.Time{}
				}
				listener.WokenAt[token] = p.Due
			}
		case add(p) != nil:
			isDue[p.ID] = true
		}
	}
	list = slices.DeleteFunc(list, func(p *Process) bool { return p.Goroutines && !s.attach(p, isDue[p.ID]) })
	for _, p := range list {
		s.calls.tellAttempts(p) // the turn may give the calls up
	}
	return list, nil
}

// listener returns the process that p must wake, with the token for which it listens. It returns nil if p is no wake, or nobody listens.
// known collects the listeners by all their tokens, so that a process is read once, however many of its goroutines are woken.
func (s *Scheduler) listener(p *Process, known map[string]*Process) (*Process, string, error) {
	if s.calls.program == nil {
		return nil, "", nil
	}
	store, ok := s.store.(ListenerStore)
	fn := s.calls.program.Func(p.Function)
	if fn == nil || fn.Outside != runner.Wake {
		return nil, "", nil
	}
	if !ok {
		s.calls.log.Error("a signal is lost, because the store of this target is no process.ListenerStore", "process", p.ID)
		return nil, "", nil
	}
	frame, err := s.calls.program.DecodeFrame(fn, p.Arguments)
	if err != nil {
		return nil, "", nil // its turn fails, and says why
	}
	token := *frame.Args()[0].(*string)
	if known[token] != nil {
		return known[token], token, nil
	}
	listener, err := store.Listener(token)
	if listener != nil {
		for _, other := range listener.Tokens {
			known[other] = listener
		}
	}
	return listener, token, err
}
