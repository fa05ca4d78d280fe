// This file delivers wakes to listeners in other shards.
//
// A wake is a process with a token, and at most one process listens for that token. The two are
// usually in different shards. So the wake's leader offers the token to the other shards, at a
// barrier. The listener's leader then treats the token like a wake of its own.
//
// Invariant: a wake ends only when each shard has lacked its token at some barrier after the wake's
// start. A listener never changes its shard, so the barriers may differ, and once a shard has had the
// token, only that shard is asked. An offer is only kept in memory, and is repeated until then.

package leader

import (
	"bytes"
	"context"
	"encoding/json"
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
	// shard that has replied, with the tokens that the shard has.
	Offer func(ctx context.Context, shards []int, offers []Offer) map[int][]string
}

const (
	maxOffers = 1024 // in one question
	maxRounds = 16   // questions in flight

	// slowRound is the time after which a question no longer counts towards maxRounds. A shard that
	// lags must not hold up the offers to the others.
	slowRound = time.Second

	firstOfferPause   = 100 * time.Millisecond
	longestOfferPause = 5 * time.Second
)

// wakes has the wakes that cross between shards. term.mu guards its fields, except arrived.
type wakes struct {
	sent    map[uint64]*sentWake // this shard's wakes without a listener here, by their ids
	ready   []*sentWake          // to be offered now
	arrived chan struct{}        // has a token after ready has grown

	taken  map[string]*process.Process // the wakes of other shards with a listener here, by their tokens
	tokens []string                    // of taken, the oldest first; the scheduler sees Options.Turns of them
}

type sentWake struct {
	Offer
	shards []int // that may have the token; the wake can end if there are none
	pause  time.Duration
}

// isAway reports whether a process is a wake that other shards may still need. Such wakes take no
// place among the turns, so a shard that is down does not stop the others. The caller must hold t.mu.
func (t *term) isAway(id uint64) bool {
	w := t.wakes.sent[id]
	return w != nil && len(w.shards) > 0
}

// dueUntil returns the time up to which this shard's processes may have their turns. They must not
// overtake a wake of another shard that the scheduler does not see yet.
func (t *term) dueUntil(now time.Time) time.Time {
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(t.wakes.tokens) <= t.o.Turns {
		return now
	}
	if due := t.wakes.taken[t.wakes.tokens[t.o.Turns]].Due; due.Before(now) {
		return due
	}
	return now
}

// exchangeWakes removes the wakes without a listener in this shard from a list of due processes,
// and begins to offer them. It adds the wakes that other shards have offered.
func (t *term) exchangeWakes(due []*process.Process) (list []*process.Process, err error) {
	if len(t.o.Peers.Shards) == 0 {
		return due, nil
	}
	for _, p := range due {
		token, isWake := tokenOf(t.o.Outside.Program, p)
		staysHere := !isWake
		if isWake {
			if staysHere, err = storage.ForMirror(t.db).Listens(token); err != nil {
				return nil, err
			}
		}
		if staysHere || !t.send(p, token) {
			list = append(list, p)
		}
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(list) < len(due) { // There is room for more.
		t.scheduler.Wake()
	}
	for _, token := range t.wakes.tokens[:min(len(t.wakes.tokens), t.o.Turns)] {
		list = append(list, t.wakes.taken[token])
	}
	return list, nil
}

// tokenOf returns the token of a wake. It returns false for other processes.
func tokenOf(program *runner.Program, p *process.Process) (string, bool) {
	fn := program.Func(p.Function)
	if fn == nil || fn.Outside != runner.Wake {
		return "", false
	}
	frame, err := program.DecodeFrame(fn, p.Arguments)
	if err != nil { // Its turn fails, and says why.
		return "", false
	}
	return *frame.Args()[0].(*string), true
}

// send begins to offer a wake. It returns false if the offers are over, so that the wake can end.
func (t *term) send(p *process.Process, token string) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.wakes.sent[p.ID] != nil {
		return false
	}
	w := &sentWake{Offer: Offer{token, p.Due}, shards: t.o.Peers.Shards, pause: firstOfferPause}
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

// offer offers some wakes once. Until it returns, nothing else changes them.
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

// Take returns the tokens of those offers for which a process in db listens. If there is a term on
// db, it gives these processes a turn.
func (l *Leader) Take(db *storage.Engine, offers []Offer) (tokens []string, err error) {
	l.mu.Lock()
	t := l.term
	l.mu.Unlock()
	for _, o := range offers {
		listens, err := storage.ForMirror(db).Listens(o.Token)
		if err == nil && listens && t != nil && t.db == db {
			err = t.take(o)
		}
		if err != nil {
			return nil, err
		}
		if listens {
			tokens = append(tokens, o.Token)
		}
	}
	return tokens, nil
}

// Notice is a shortcut for a process of another shard that the feed has shown, given its JSON. If
// that is a due wake for a listener in db, Notice takes it like an offer. So the listener usually
// need not wait for the wake's leader, which may be down.
func (l *Leader) Notice(db *storage.Engine, text []byte) {
	var p process.Process
	if json.Unmarshal(text, &p) != nil || p.Due.After(time.Now()) {
		return
	}
	if token, isWake := tokenOf(l.o.Outside.Program, &p); isWake {
		_, _ = l.Take(db, []Offer{{token, p.Due}}) // After a failure, the offer follows.
	}
}

// MayBeWake reports whether [Leader.Notice] may have a use for a process. It does not decode the JSON.
func (l *Leader) MayBeWake(text []byte) bool {
	return l.wakeName != nil && bytes.Contains(text, l.wakeName)
}

// wakeFunc returns the function of a program's wakes, or nil.
func wakeFunc(program *runner.Program) *runner.Func {
	i := slices.IndexFunc(program.Funcs, func(fn *runner.Func) bool { return fn.Outside == runner.Wake })
	if i < 0 {
		return nil
	}
	return program.Funcs[i]
}

// take shows the scheduler a wake for an offer. That wake has no address, and its key is the token.
func (t *term) take(o Offer) error {
	program := t.o.Outside.Program
	fn := wakeFunc(program)
	if fn == nil { // A gateway with another version of the program must lead.
		return nil
	}
	frame := fn.New()
	*frame.Args()[0].(*string) = o.Token
	arguments, err := program.NewEncoder().Arguments(frame)
	if err != nil {
		return err
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.wakes.taken[o.Token] == nil {
		t.wakes.tokens = append(t.wakes.tokens, o.Token)
	}
	t.wakes.taken[o.Token] = &process.Process{Function: fn.Name, Key: o.Token, Arguments: arguments, Due: o.Due}
	t.scheduler.Wake()
	return nil
}

// forgetTaken forgets p if it is the wake for an offer, and reports whether it is. The scheduler
// only runs a wake when nobody listens any more.
func (t *term) forgetTaken(p *process.Process) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	isTaken := p.ID == 0
	if !isTaken || t.wakes.taken[p.Key] != p {
		return isTaken
	}
	delete(t.wakes.taken, p.Key)
	i := slices.Index(t.wakes.tokens, p.Key)
	t.wakes.tokens = slices.Delete(t.wakes.tokens, i, i+1)
	if len(t.wakes.tokens) >= t.o.Turns { // The next one takes its place.
		t.scheduler.Wake()
	}
	return true
}
