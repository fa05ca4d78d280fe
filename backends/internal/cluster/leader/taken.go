// This file takes the wakes of other shards whose listeners are in this shard.
//
// Invariant: if the folder shows a listener to the scheduler, the term has taken every wake that
// the replica has applied since the listener began to listen. So signals and timers keep the order
// that they have with one shard.
//
// Suppose that a signal is sent while the shard has no leader, and that the listener's timer is due
// a second later. If the next term had to wait for an offer, the timer would go first. So each
// replica stores the wakes together with the transactions, and a term begins by taking those.

package leader

import (
	"bytes"
	"cmp"
	"encoding/json"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/stateful-entities/sfc/backends/process"
	"github.com/stateful-entities/sfc/backends/storage"
	"github.com/stateful-entities/sfc/runner"
)

// takenWakes has the wakes of other shards that a term has taken. Such a wake has no id and no
// address, and its key is the token. The zero value is empty.
type takenWakes struct {
	// arriving is locked while the folder has wakes that are not taken yet, and while the scheduler
	// looks for due processes. It is locked after Leader.mu, and before term.mu and mu.
	arriving sync.Mutex

	mu sync.Mutex
	// A wake is in one of two lists, which are in the order of compareWakes. It stays shown until it is
	// forgotten, even if earlier wakes arrive, because the turn of its listener has a place in the window.
	shown, hidden []*process.Process // whether the scheduler has seen them
}

func isTaken(p *process.Process) bool { return p.ID == 0 }

func compareWakes(a, b *process.Process) int {
	return cmp.Or(a.Due.Compare(b.Due), strings.Compare(a.Key, b.Key))
}

func (w *takenWakes) add(p *process.Process) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if i, isShown := slices.BinarySearchFunc(w.shown, p, compareWakes); isShown {
		w.shown[i] = p
	} else if i, isHidden := slices.BinarySearchFunc(w.hidden, p, compareWakes); !isHidden {
		w.hidden = slices.Insert(w.hidden, i, p)
	}
}

// forget removes a shown wake, unless it has been taken again since [takenWakes.show] returned it.
func (w *takenWakes) forget(p *process.Process) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if i, isShown := slices.BinarySearchFunc(w.shown, p, compareWakes); isShown && w.shown[i] == p {
		w.shown = slices.Delete(w.shown, i, i+1)
	}
}

// show shows the earliest hidden wakes until n are shown, and returns all shown wakes. The shard's
// own processes may have their turns up to the returned time, so they overtake no hidden wake.
func (w *takenWakes) show(n int, now time.Time) ([]*process.Process, time.Time) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if more := min(n-len(w.shown), len(w.hidden)); more > 0 {
		w.shown, w.hidden = append(w.shown, w.hidden[:more]...), w.hidden[more:]
		slices.SortFunc(w.shown, compareWakes)
	}
	until := now
	if len(w.hidden) > 0 && w.hidden[0].Due.Before(now) {
		until = w.hidden[0].Due
	}
	return slices.Clone(w.shown), until
}

// Take returns the tokens of those offers for which a process in db listens. If there is a term on
// db, it gives these processes a turn.
func (l *Leader) Take(db *storage.Engine, offers []Offer) (tokens []string, err error) {
	if offers, err = withListeners(db, offers); err != nil || len(offers) == 0 {
		return nil, err
	}
	for _, o := range offers {
		tokens = append(tokens, o.Token)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.term != nil && l.term.db == db {
		err = l.term.take(offers)
		l.term.scheduler.Wake()
	}
	return tokens, err
}

// withListeners returns the offers for which a process in db listens.
func withListeners(db *storage.Engine, offers []Offer) (heard []Offer, _ error) {
	for _, o := range offers {
		listens, err := storage.ForMirror(db).Listens(o.Token)
		if err != nil {
			return nil, err
		}
		if listens {
			heard = append(heard, o)
		}
	}
	return heard, nil
}

// take adds a wake for each offer.
func (t *term) take(offers []Offer) error {
	program := t.o.Outside.Program
	fn := wakeFunc(program)
	if fn == nil { // A gateway with another version of the program must lead.
		return nil
	}
	for _, o := range offers {
		frame := fn.New()
		*frame.Args()[0].(*string) = o.Token
		arguments, err := program.NewEncoder().Arguments(frame)
		if err != nil {
			return err
		}
		t.taken.add(&process.Process{Function: fn.Name, Key: o.Token, Arguments: arguments, Due: o.Due})
	}
	return nil
}

// takeHeard takes those wakes that have a listener, given their times by their tokens. A time may
// be in the future if the engine's clock is ahead. The signal has been sent, so its wake does not
// wait.
func (t *term) takeHeard(wakes map[string]time.Time) error {
	var offers []Offer
	for token, due := range wakes {
		offers = append(offers, Offer{token, due})
	}
	offers, err := withListeners(t.db, offers)
	if err != nil {
		return err
	}
	// In this order, each wake is added at the end of its list.
	slices.SortFunc(offers, func(a, b Offer) int { return cmp.Or(a.Due.Compare(b.Due), strings.Compare(a.Token, b.Token)) })
	return t.take(offers)
}

// takeStored takes the wakes in the folder. The caller must hold Leader.mu.
func (t *term) takeStored() error {
	wakes, err := storage.ForMirror(t.db).Wakes()
	if err != nil {
		return err
	}
	return t.takeHeard(wakes)
}

// apply stores an update, and takes its wakes before the scheduler can see their listeners. The
// caller must hold Leader.mu.
func (t *term) apply(u storage.Update) error {
	if len(u.Wakes) == 0 {
		return t.db.Apply(u)
	}
	defer t.scheduler.Wake()
	t.taken.arriving.Lock()
	defer t.taken.arriving.Unlock()
	if err := t.db.Apply(u); err != nil {
		return err
	}
	return t.takeHeard(u.Wakes)
}

// WakeIn is like [WakeOf], given the JSON of a process. It decodes few processes that are no wakes.
func (l *Leader) WakeIn(text []byte) (Offer, bool) {
	mayBeWake := l.wakeName != nil && bytes.Contains(text, l.wakeName)
	var p process.Process
	if !mayBeWake || json.Unmarshal(text, &p) != nil {
		return Offer{}, false
	}
	return WakeOf(l.o.Outside.Program, &p)
}

// wakeFunc returns the function of a program's wakes, or nil.
func wakeFunc(program *runner.Program) *runner.Func {
	i := slices.IndexFunc(program.Funcs, func(fn *runner.Func) bool { return fn.Outside == runner.Wake })
	if i < 0 {
		return nil
	}
	return program.Funcs[i]
}
