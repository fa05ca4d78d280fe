// This file offers wakes to listeners in other shards.
//
// A wake is a process with a token, and at most one process listens for that token. The wake and
// its listener are usually in different shards. So the leader of the wake's shard offers the token
// to the other shards, at a barrier. The leader of the listener's shard treats the token like a
// wake of its own (taken.go). That leader has usually found the wake in the feed already, and then
// the offer only serves to find out when the wake can end.
//
// Invariant: a wake ends only when each shard has had no listener for its token at some barrier
// after the wake's start. A listener never changes its shard, so the shards may use different
// barriers, and once a shard has reported a listener, only that shard is asked again. An offer is
// kept only in memory, and is repeated until the wake can end.

package leader

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/stateful-entities/sfc/backends/process"
	"github.com/stateful-entities/sfc/backends/storage"
	"github.com/stateful-entities/sfc/runner"
)

// An Offer tells a shard of a wake in another shard.
type Offer struct {
	Token string    `json:"token"`
	Due   time.Time `json:"due"`
}

// Peers are the other shards of a mirror.
type Peers struct {
	Shards []int
	// Offer calls [Leader.Take] on the given shards, after a barrier. The result has an entry for each
	// shard that has replied, with the tokens for which that shard has a listener.
	Offer func(ctx context.Context, shards []int, offers []Offer) map[int][]string
}

const (
	maxOffers = 1024 // offers in one question
	maxRounds = 16   // questions in flight

	// slowRound is the time after which a question no longer counts towards maxRounds. A shard that
	// lags must not hold up the offers to the others.
	slowRound = time.Second

	firstOfferPause   = 100 * time.Millisecond
	longestOfferPause = 5 * time.Second
)

// wakes has the wakes that this shard offers to others. term.mu guards its fields, except arrived.
type wakes struct {
	sent    map[uint64]*sentWake // this shard's wakes without a listener here, by their ids
	ready   []*sentWake          // to be offered now
	arrived chan struct{}        // has a token after ready has grown
}

type sentWake struct {
	Offer
	shards []int // those that may have the listener; the wake can end when none is left
	pause  time.Duration
}

// isAway reports whether a process is a wake that other shards may still need. Such wakes do not
// count towards the limit on turns, so that a shard that is down does not stop the other shards.
// The caller must hold t.mu.
func (t *term) isAway(id uint64) bool {
	w := t.wakes.sent[id]
	return w != nil && len(w.shards) > 0
}

// sendWakes begins to offer those wakes in due that have no listener in this shard, and returns the
// remaining processes.
func (t *term) sendWakes(due []*process.Process) (list []*process.Process, err error) {
	if len(t.o.Peers.Shards) == 0 {
		return due, nil
	}
	for _, p := range due {
		offer, isWake := WakeOf(t.o.Outside.Program, p)
		staysHere := !isWake
		if isWake {
			if staysHere, err = storage.ForMirror(t.db).Listens(offer.Token); err != nil {
				return nil, err
			}
		}
		if staysHere || !t.send(p, offer) {
			list = append(list, p)
		}
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	// The removed wakes have left room for more due processes.
	if len(list) < len(due) {
		t.scheduler.Wake()
	}
	return list, nil
}

// WakeOf returns the offer for a wake. It returns false for other processes.
func WakeOf(program *runner.Program, p *process.Process) (Offer, bool) {
	fn := program.Func(p.Function)
	if fn == nil || fn.Outside != runner.Wake {
		return Offer{}, false
	}
	frame, err := program.DecodeFrame(fn, p.Arguments)
	// Treat it as an ordinary process. Its turn will fail, and report the error.
	if err != nil {
		return Offer{}, false
	}
	return Offer{*frame.Args()[0].(*string), p.Due}, true
}

// send begins to offer the wake p to the other shards. It returns false if p has been offered
// already and no shard needs it any more, so that p can end.
func (t *term) send(p *process.Process, offer Offer) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.wakes.sent[p.ID] != nil {
		return false
	}
	w := &sentWake{Offer: offer, shards: t.o.Peers.Shards, pause: firstOfferPause}
	t.wakes.sent[p.ID] = w
	t.enqueue(w)
	return true
}

// enqueue makes a wake ready for its next offer. The caller must hold t.mu.
func (t *term) enqueue(w *sentWake) {
	t.wakes.ready = append(t.wakes.ready, w)
	select {
	case t.wakes.arrived <- struct{}{}:
	default:
	}
}

// offerWakes offers the ready wakes until the term ends.
func (t *term) offerWakes() {
	var rounds sync.WaitGroup
	defer rounds.Wait()
	for room := make(chan struct{}, maxRounds); t.ctx.Err() == nil; {
		room <- struct{}{}
		batch := t.awaitReady()
		rounds.Go(func() {
			free := sync.OnceFunc(func() { <-room })
			defer free()
			defer time.AfterFunc(slowRound, free).Stop()
			t.offer(batch)
		})
	}
}

// awaitReady returns the next ready wakes. It returns none when the term ends.
func (t *term) awaitReady() []*sentWake {
	for {
		t.mu.Lock()
		n := min(len(t.wakes.ready), maxOffers)
		batch := t.wakes.ready[:n:n]
		t.wakes.ready = t.wakes.ready[n:]
		t.mu.Unlock()
		if n > 0 {
			return batch
		}
		select {
		case <-t.wakes.arrived:
		case <-t.ctx.Done():
			return nil
		}
	}
}

// offer offers a batch of wakes once. Nothing else changes these wakes until offer returns.
func (t *term) offer(batch []*sentWake) {
	if len(batch) == 0 {
		return
	}
	var offers []Offer
	var shards []int
	for _, w := range batch {
		offers, shards = append(offers, w.Offer), append(shards, w.shards...)
	}
	slices.Sort(shards)
	replies := t.o.Peers.Offer(t.ctx, slices.Compact(shards), offers)
	homes := map[string]int{}
	for shard, tokens := range replies {
		for _, token := range tokens {
			homes[token] = shard
		}
	}
	hasReplied := func(shard int) bool {
		_, ok := replies[shard]
		return ok
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, w := range batch {
		if home, isFound := homes[w.Token]; isFound {
			w.shards = []int{home}
		} else {
			w.shards = slices.DeleteFunc(slices.Clone(w.shards), hasReplied)
		}
		if len(w.shards) > 0 {
			t.offerLater(w)
		}
	}
	t.scheduler.Wake()
}

// offerLater enqueues a wake after its pause. The caller must hold t.mu.
func (t *term) offerLater(w *sentWake) {
	time.AfterFunc(w.pause, func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		if t.ctx.Err() == nil {
			t.enqueue(w)
		}
	})
	w.pause = min(2*w.pause, longestOfferPause)
}
