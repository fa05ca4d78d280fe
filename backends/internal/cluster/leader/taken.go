// This file handles the wakes of other shards whose listeners are in this shard. A term "takes"
// such a wake by giving it to its own scheduler.
//
// Invariant: when the scheduler sees a listener in the data folder, the term has taken every wake
// that the replica has applied since that listener began to listen. So signals and timers happen in
// the same order as with one shard.
//
// Suppose that a signal is sent while the shard has no leader, and that the listener's timer is due
// a second later. If the next term had to wait for the other shard to offer the wake (wake.go), the
// timer would fire first. So each replica stores the wakes together with the transactions, and a
// term begins by taking the stored wakes.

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

// takenWakes holds the wakes of other shards that a term has taken. Each is a Process without an id
// or an address, whose Key is the wake's token. The zero value is empty.
type takenWakes struct {
	// arriving is held while the data folder has wakes that are not taken yet, and while the scheduler
	// looks for due processes. Lock it after Leader.mu, and before term.mu and mu.
	arriving sync.Mutex

	mu sync.Mutex
	// Each wake is in one of two lists, both sorted by compareWakes. A shown wake stays shown until
	// forget removes it, even if earlier wakes arrive, because its listener's turn already occupies a
	// place in the window.
	shown, hidden []*process.Process // the wakes that the scheduler has seen, and the others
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

// show moves the earliest hidden wakes to the shown ones until n are shown, and returns all shown
// wakes. It also returns a time: only those of the shard's own processes that are due by then may
// have their turns, so that none of them overtakes a hidden wake.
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

// Take returns the tokens of those offers for which a process in db is listening. If a term is
// running on db, Take also schedules a turn for each of these processes.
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
	// This version has no wakes, so only a gateway with another version can handle them as leader.
	if fn == nil {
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

// takeHeard takes those of the wakes that have a listener in this shard. The map has the due time
// of each wake, by token. A time may be in the future if the engine's clock is ahead, but the wake
// does not wait for that time, because its signal has already been sent.
func (t *term) takeHeard(wakes map[string]time.Time) error {
	var offers []Offer
	for token, due := range wakes {
		offers = append(offers, Offer{token, due})
	}
	offers, err := withListeners(t.db, offers)
	if err != nil {
		return err
	}
	// Sort the offers, so that each insertion into the sorted list is at its end.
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

// WakeIn is like [WakeOf], but takes the JSON of a process. It searches the text for the name of
// the wake function first, so it rarely decodes a process that is not a wake.
func (l *Leader) WakeIn(text []byte) (Offer, bool) {
	mayBeWake := l.wakeName != nil && bytes.Contains(text, l.wakeName)
	var p process.Process
	if !mayBeWake || json.Unmarshal(text, &p) != nil {
		return Offer{}, false
	}
	return WakeOf(l.o.Outside.Program, &p)
}

// wakeFunc returns the function that the program's wakes run, or nil if there is none.
func wakeFunc(program *runner.Program) *runner.Func {
	i := slices.IndexFunc(program.Funcs, func(fn *runner.Func) bool { return fn.Outside == runner.Wake })
	if i < 0 {
		return nil
	}
	return program.Funcs[i]
}
