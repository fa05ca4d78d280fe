// This file is the leader: it claims, serves the log to a storage engine, and resigns.

package replica

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/stateful-entities/sfc/backends/internal/chain"
	"github.com/stateful-entities/sfc/backends/internal/feed"
	"github.com/stateful-entities/sfc/backends/internal/standby"
)

// lease is how long after sending a valid record the leader may begin outside calls. A successor's claim follows that record in the log,
// so all such calls have timed out a lease and an attempt after the claim.
const lease = time.Second

// A leader is one term of a node. It implements [standby.Log].
type leader struct {
	n       *node
	ctx     context.Context // its cause is why the term has ended
	end     context.CancelCauseFunc
	engine  standby.Engine // set before the route becomes local
	commits chan commit
	sent    atomic.Pointer[time.Time] // when the last valid record was first sent
	quiet   <-chan time.Time          // receives when all attempts of earlier leaders have timed out
	keeper  keeper

	mu    sync.Mutex
	next  chan struct{} // closed when the next record to be sent is valid; nil while no read waits for that
	reads chan struct{} // has a token while next is not nil
}

type commit struct {
	batch []byte
	done  chan struct{}
}

// lead claims the leadership at the tip at which the program was checked. If the claim is valid, it returns at the end of the term.
func (n *node) lead() error {
	l := &leader{n: n, commits: make(chan commit), reads: make(chan struct{}, 1)}
	l.ctx, l.end = context.WithCancelCause(n.ctx)
	defer l.end(nil)
	before := n.term.quietTimes
	claim, err := n.claim()
	if err != nil {
		return err
	}
	// Each claim gets a new random writer id, as package chain requires.
	_, _ = rand.Read(n.last.Writer[:]) // it never fails
	if l.append(chain.Term, encode(claim)) != nil {
		return nil // another claim has won, or Kafka has failed
	}
	n.log.Info("this server is the leader", "term", claim.Number)
	n.publish(func() { n.leader = l; n.onTerm() })
	n.setRoute(route{why: errStarting}, 24*time.Hour)

	t := standby.Term{Log: l, Context: l.ctx}
	if before.Quiet > 0 {
		claimed := time.Now()
		t.QuietUntil = func(function string) time.Time { return claimed.Add(before.quietOf(function)) }
		t.MaxDeaths = func() uint64 { return n.maxDeaths(claim.Former) }
		l.quiet = time.After(before.Quiet)
	}
	if claim.Changes {
		t.Change = changeMessages
	}
	started := make(chan struct{})
	go func() {
		defer close(started)
		var err error
		if l.engine, err = n.folder.Lead(t); l.ctx.Err() == nil {
			_ = n.halt(n.inFolder(err))
		}
	}()
	l.serve(started)

	why, hold := context.Cause(l.ctx), n.hold
	if why != errDeposed {
		hold = 0
	}
	n.log.Info("this server is no longer the leader", "reason", why)
	n.setRoute(route{why: errNoLeader}, hold)
	n.publish(func() { n.leader = nil })
	if <-started; l.engine == nil {
		return nil
	}
	return l.engine.Close()
}

// claim returns the term that would follow the present one. For a folder that seeds the log, it writes the first snapshot.
func (n *node) claim() (t term, err error) {
	t = n.term
	if t.Number > 0 {
		t.Ends = t.Ends.With(n.state.Tip)
	}
	if n.seeds && t.Snapshot.Key == "" {
		n.log.Info("seeding the log from the data folder")
		if t.Snapshot, err = n.writeSnapshot(n.ctx, n.folder, n.covered()); err != nil {
			return t, err
		}
		n.publish(func() { n.term = t })
	}
	if t.Origin == "" {
		t.Origin, t.Snapshot.Time = rand.Text(), time.Now()
	}
	if !slices.Contains(t.Programs, n.self.Program) {
		t.Programs = slices.Concat(t.Programs[max(0, len(t.Programs)+1-maxPrograms):], []string{n.self.Program})
	}
	if t.Leader.ID != "" {
		t.Former = slices.Concat([]string{t.Leader.ID}, t.Former[:min(len(t.Former), maxFormer-1)])
	}
	t.Number, t.Leader, t.Resigned, t.bridging = t.Number+1, n.self, false, n.bridgingAfter(t.bridging)
	t.quietTimes = quietTimesOf(n.options.Outside, t.quietTimes)
	return t, nil
}

// serve appends records until the term ends. It also sends the heartbeat, which so continues while the engine builds indexes, and stops
// when the disk hangs.
func (l *leader) serve(started <-chan struct{}) {
	n := l.n
	leaving, stopped := n.leaving.Done(), make(chan bool, 1)
	for ticks := time.Tick(n.heartbeat); l.ctx.Err() == nil; { // each error of append ends the term
		select {
		case c := <-l.commits:
			l.commit(c)
		case <-l.reads:
			select {
			case c := <-l.commits:
				l.commit(c)
			default:
				_ = l.append(chain.Empty, nil)
			}
		case <-ticks:
			if time.Since(*l.sent.Load()) < n.heartbeat/2 || l.append(chain.Empty, nil) == nil {
				l.keepLogBounded()
			}
		case <-l.quiet:
			l.forgetEarlierTimes()
		case <-started:
			if started = nil; l.engine != nil {
				n.setRoute(route{Route: standby.Route{Local: true}}, 0)
				n.open()
				t := n.term
				n.calls.Go(func() { l.bridge(t) })
			}
		case <-leaving:
			if leaving = nil; started != nil {
				stopped <- true
			} else {
				go func() { stopped <- l.engine.Stop() }()
			}
		case calling := <-stopped:
			t := n.term
			if t.Resigned = true; !calling {
				t.quietTimes = quietTimes{}
			}
			_ = l.append(chain.Term, encode(t))
			l.end(errStopping)
		case <-l.ctx.Done():
		}
	}
}

func (l *leader) commit(c commit) {
	for ; len(c.batch) > feed.ChunkSize; c.batch = c.batch[feed.ChunkSize:] {
		if l.append(chain.Chunk, c.batch[:feed.ChunkSize]) != nil {
			return
		}
	}
	if l.append(chain.Batch, c.batch) == nil {
		close(c.done)
	}
}

// append is like [node.append], and ends the term unless the record is valid in time. The record confirms only the reads that have
// arrived before: a later read could follow a write that a successor has acknowledged meanwhile.
func (l *leader) append(kind chain.Kind, data []byte) error {
	l.mu.Lock()
	confirmed := l.next
	l.next = nil
	select {
	case <-l.reads:
	default:
	}
	l.mu.Unlock()

	sent := time.Now()
	defer time.AfterFunc(l.n.patience, l.giveUp).Stop()
	if err := l.n.append(l.ctx, kind, data); err != nil {
		l.end(err)
		return err
	}
	if l.sent.Store(&sent); confirmed != nil {
		close(confirmed)
	}
	return nil
}

func (l *leader) giveUp() {
	n := l.n
	n.publish(func() {
		n.trouble = cmp.Or(n.trouble, fmt.Errorf("no record has been stored for %v", n.patience))
		l.end(unavailable(n.trouble))
	})
}

// Commit implements [standby.Log].
func (l *leader) Commit(batch []byte) error {
	c := commit{batch, make(chan struct{})}
	select {
	case l.commits <- c:
	case <-l.ctx.Done():
	}
	return l.wait(context.Background(), c.done)
}

// Confirm implements [standby.Log].
func (l *leader) Confirm(ctx context.Context) error {
	l.mu.Lock()
	if l.next == nil {
		l.next = make(chan struct{})
		l.reads <- struct{}{}
	}
	confirmed := l.next
	l.mu.Unlock()
	return l.wait(ctx, confirmed)
}

// Lease implements [standby.Log].
func (l *leader) Lease(ctx context.Context) error {
	for time.Since(*l.sent.Load()) > lease {
		if err := l.Confirm(ctx); err != nil {
			return err
		}
	}
	return context.Cause(l.ctx)
}

func (l *leader) wait(ctx context.Context, done <-chan struct{}) error {
	select {
	case <-done:
		return nil
	case <-l.ctx.Done():
		return context.Cause(l.ctx)
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}
