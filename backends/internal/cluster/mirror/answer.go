// This file answers the questions in the feed.

package mirror

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/backends/internal/feed"
	"github.com/stateful-entities/sfc/backends/internal/mirrordb"
	"github.com/stateful-entities/sfc/backends/storage"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
	"github.com/stateful-entities/sfc/runner/execution"
	"github.com/stateful-entities/sfc/runner/txn"
)

// Bounds on the questions of other gateways that a shard answers at a time.
const (
	maxAnswers = 1024 // each keeps a snapshot
	maxHeavy   = 4    // those with large results
)

// maxSkew is how far a gateway's clock may be ahead before the gateway mistakes new questions for
// expired ones.
const maxSkew = 30 * time.Second

// isExpired reports whether another gateway no longer waits for the first reply to a question.
func isExpired(x feed.Question) bool { return time.Since(x.Deadline) > maxSkew }

// answers has the answers that a shard is working on.
type answers struct {
	running sync.WaitGroup
	foreign atomic.Int64  // number of running answers to other gateways
	heavy   chan struct{} // semaphore for the heavy answers to other gateways
	warning rate.Sometimes
}

// A site is the shard and the snapshot on which an operation runs. For a command (see
// handler.isCommand), only the shard is set.
type site struct {
	*shard
	db       *storage.Engine
	pin      mirrordb.Pin
	snapshot feed.Snapshot // describes pin, without a location
}

// A call is a question that a shard has accepted.
type call struct {
	feed.Question
	*handler
	site
	own     *question // nil if another gateway has asked
	r       *replica
	offset  int64 // of the barrier
	refusal error // why the replica cannot answer, as far as that was known at the barrier
}

func (s *shard) ownCall(x feed.Question, q *question) *call {
	return &call{Question: x, handler: q.handler, site: site{shard: s}, own: q}
}

// accept returns the call for a question in the feed, or nil if the shard need not answer it.
func (s *shard) accept(r *replica, x feed.Question, offset int64) *call {
	// The first reply ends a question, and the asker then forgets it. A question that every replica
	// must see is therefore handled like that of another gateway, even on the asker itself.
	outlivesAsker := handlers[x.Operation] != nil && handlers[x.Operation].isForAll
	if x.Asker == s.m.name && !outlivesAsker {
		if q := s.m.asker.find(x.Number); q != nil && !q.isCommand && q.isFor(s) {
			return s.ownCall(x, q)
		}
		return nil
	}
	// Skip old questions: a replica may read a part of the feed twice, and a command must not run
	// again. Askers repeat the questions whose answers they still need.
	isOld := offset < r.backlog || isExpired(x)
	if isOld || s.m.deploying || !(audience{x.Shards, x.Replicas}).isFor(s) {
		return nil
	}
	c := &call{Question: x, handler: handlers[x.Operation], site: site{shard: s}}
	switch {
	case c.handler == nil:
		c.handler, c.refusal = &handler{isCommand: true}, execution.Errorf("Unavailable", "a replica does not know the operation %q: upgrade sfc there", x.Operation)
	case x.Hash != "" && x.Hash != s.o.Program.Hash:
		c.refusal = errOtherVersion
	}
	return c
}

// barrierKey is the address of the dummy part that represents a barrier in the serial order. No
// request has such an id.
const barrierKey = " barrier"

// A barrier describes what a replica must do when the serial order reaches a barrier record.
type barrier struct {
	calls []*call
	isCut bool
	read  time.Time
}

// takeBarrier processes a barrier, which is a record of the feed without a value.
func (u *update) takeBarrier(record kafka.Record) {
	r, b := u.r, barrier{isCut: feed.IsCut(record), read: time.Now()}
	for _, x := range feed.QuestionsIn(record) {
		c := u.accept(r, x, record.Offset)
		switch {
		case c == nil:
		case c.isCommand || c.refusal != nil:
			u.start(c)
		default:
			b.calls = append(b.calls, c)
		}
	}
	if !b.isCut && len(b.calls) == 0 {
		return
	}
	r.isAsked = r.isAsked || len(b.calls) > 0
	r.barriers[record.Offset] = b
	// With a gap, the serial order may never reach the barrier, so pass the barrier at once.
	if r.fault() != nil {
		u.pass(record.Offset)
		return
	}
	u.tellStalled(b.calls, record.Offset)
	// The part carries the text of the questions, so that they count towards maxPending.
	r.order.Add(&txn.Part{Key: barrierKey, Value: record.Key}, record.Offset)
}

// tellStalled tells other gateways why their calls must wait, if the serial order has been stuck
// before an earlier barrier for a long time.
func (u *update) tellStalled(calls []*call, offset int64) {
	r := u.r
	if r.watched == 0 || r.barriers[r.watched].read.IsZero() {
		r.watched = offset
	}
	if time.Since(r.barriers[r.watched].read) < silence/2 {
		return
	}
	why := r.waitsFor(offset)
	for _, c := range calls {
		if c.own == nil && why != nil {
			head := feed.Reply{Number: c.Number, Shard: u.number, Kind: feed.Stalled}
			u.answers.running.Go(func() { u.reply(c, reply{Reply: head, err: errBehind(why)}) })
		}
	}
}

// pass must be called when the serial order has reached the barrier at the given offset. It stores
// the transactions up to there, and answers the barrier's questions in the background, from
// snapshots.
func (u *update) pass(offset int64) {
	r := u.r
	b := r.barriers[offset]
	delete(r.barriers, offset)
	fault := r.fault()
	if fault == nil {
		u.commit()
	}
	if u.err != nil { // The replica is about to be opened again.
		return
	}
	if b.isCut {
		u.cut(offset)
	}
	for _, c := range b.calls {
		if c.isAbandoned() {
			continue
		}
		c.r, c.offset, c.db, c.refusal = r, offset, r.db, fault
		c.snapshot = feed.Snapshot{Epoch: r.Epoch, Feed: r.first()}
		if c.own == nil && u.answers.foreign.Load() >= maxAnswers {
			c.refusal = execution.Errorf("Unavailable", "a replica is answering %d other questions", maxAnswers)
		}
		if c.refusal == nil {
			c.pin, c.refusal = storage.ForMirror(r.db).Pin()
		}
		u.start(c)
	}
}

// isAbandoned reports whether the asker has stopped waiting for a call that has not begun yet. The
// asker may have repeated the question meanwhile.
func (c *call) isAbandoned() bool {
	if c.own != nil {
		return c.own.ctx.Err() != nil
	}
	return isExpired(c.Question)
}

// start answers a call in the background.
func (s *shard) start(c *call) {
	if c.own != nil {
		s.answers.running.Go(func() { s.answer(c) })
		return
	}
	s.answers.foreign.Add(1)
	s.answers.running.Go(func() {
		defer s.answers.foreign.Add(-1)
		s.answer(c)
	})
}

// errSilent makes a replica send no reply, for example while the replica is being replaced. An
// asker that is still waiting repeats its question.
var errSilent = errors.New("the replica does not reply")

// A declined wraps the error of an operation that this replica cannot carry out, but another
// replica may.
type declined struct{ error }

// answer carries out a call, and replies.
func (s *shard) answer(c *call) {
	if c.pin != nil {
		defer c.pin.Release()
	}
	ctx := s.m.life
	if c.own != nil { // The question ends with m.life, too.
		ctx = c.own.ctx
	}
	head := feed.Reply{Number: c.Number, Shard: s.number, Replica: s.m.name, Attempt: rand.Uint64(), Epoch: c.snapshot.Epoch, Hash: s.o.Program.Hash}
	var value any
	err := s.settle(ctx, c)
	if err != nil {
		err = declined{err}
	} else {
		defer s.tellWorking(c, head)()
		defer s.awaitRoom(ctx, c)()
		value, err = s.evaluate(ctx, c)
	}
	head.Kind = feed.Done
	if d, ok := errors.AsType[declined](err); ok {
		head.Kind, err = feed.Fault, d.error
	}
	if ctx.Err() == nil && !errors.Is(err, errSilent) {
		s.reply(c, reply{head, value, err})
	}
}

// settle waits until the snapshot of a call is known to be correct, and then returns nil. Until
// then, the snapshot may have an address whose change was lost in an aborted Kafka transaction (see
// cursor.Suspects). Only a report that comes after the barrier can clear such an address, so the
// replica keeps reading the feed meanwhile.
func (s *shard) settle(ctx context.Context, c *call) error {
	if c.r == nil {
		return c.refusal
	}
	ctx, cancel := context.WithTimeout(ctx, s.o.Timeout)
	defer cancel()
	if c.refusal != nil {
		_, _ = s.o.Control.Read(ctx) // Another gateway may just have repaired the shard.
	}
	_, err := s.reach(ctx, c.offset, func(*replica) (bool, error) { return true, s.faultOf(c) })
	return err
}

// faultOf returns why the replica of a call cannot answer, or nil. The caller must hold s.mu.
func (s *shard) faultOf(c *call) error {
	isCurrent, fault := s.isCurrent(c.r)
	switch {
	case s.copy != c.r, fault == nil && !isCurrent:
		return errSilent
	case fault != nil:
		return fault
	case c.r.Epoch != c.snapshot.Epoch:
		return errSilent
	}
	return c.refusal
}

// evaluate returns the result of a call.
func (s *shard) evaluate(ctx context.Context, c *call) (value any, err error) {
	// The asker may have given up while the call was waiting in awaitRoom.
	if c.isAbandoned() {
		return nil, errSilent
	}
	var args any
	if c.own != nil {
		args = c.own.args
	} else if args, err = c.decodeArgs(c.Arguments); err != nil {
		return nil, declined{err}
	}
	if c.isCommand {
		return c.answer(ctx, c.site, args)
	}
	value, err = c.answer(c.pin.In(ctx), c.site, args)
	s.mu.Lock()
	defer s.mu.Unlock()
	// A gap that was detected meanwhile may have begun before the barrier.
	if fault := s.faultOf(c); fault != nil {
		return nil, declined{fault}
	}
	return value, err
}

// awaitRoom limits memory use: it waits until fewer than maxHeavy heavy calls of other gateways are
// running, and returns a function that frees the call's slot. This gateway's own calls do not wait,
// because the memory budgets of their requests limit them.
func (s *shard) awaitRoom(ctx context.Context, c *call) (free func()) {
	if c.own != nil || !c.isHeavy {
		return func() {}
	}
	select {
	case s.answers.heavy <- struct{}{}:
		return func() { <-s.answers.heavy }
	case <-ctx.Done():
		return func() {}
	}
}

// tellWorking tells the asker now and then that the result will follow, until stop is called.
func (s *shard) tellWorking(c *call, head feed.Reply) (stop func()) {
	head.Kind = feed.Working
	// A reply within this gateway costs nothing, so send the first one at once.
	if c.own != nil {
		s.reply(c, reply{Reply: head})
	}
	var isStopped atomic.Bool
	var tell func()
	tell = func() {
		if !isStopped.Load() {
			s.reply(c, reply{Reply: head})
			time.AfterFunc(silence/4, tell)
		}
	}
	timer := time.AfterFunc(silence/4, tell)
	return func() {
		isStopped.Store(true)
		timer.Stop()
	}
}

// reply sends a reply to the asker of a call.
func (s *shard) reply(c *call, r reply) {
	if c.own != nil {
		c.own.deliver(r)
		return
	}
	err := r.err
	if err == nil && r.Kind == feed.Done {
		r.Chunk, err = feed.Marshal(r.value)
	}
	if err != nil {
		r.Chunk, r.Error = nil, coded(err)
	}
	if err := feed.AppendReply(s.o.Replies, c.Asker, r.Reply); err != nil {
		s.answers.warning.Do(func() { s.log.Warn("the mirror cannot reply to another gateway", "error", err) })
	}
}

// coded converts err to an error with a code, as clients receive it.
func coded(err error) *sfc.Error {
	if fail, ok := errors.AsType[*sfc.Error](err); ok {
		return fail
	}
	return execution.Errorf("Unavailable", "%v", err)
}
