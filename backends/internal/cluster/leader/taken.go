// This file takes the wakes of other shards whose listeners are in this shard.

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

// takenWakes has the wakes of other shards for which a process in a folder has listened. Such a
// wake has no id and no address, and its key is the token. The zero value is empty.
//
// A replica also takes wakes while it does not lead. Suppose that a signal is sent while the shard
// has no leader, and that the listener's timer is due a second later. If the next term had to wait
// until the offer is repeated, the timer would overtake the signal. For the same reason, the folder
// stores the wakes that the feed has shown, and each term begins by taking them.
type takenWakes struct {
	mu sync.Mutex
	db *storage.Engine

	// A wake is in one of two lists, which are in the order of compareWakes. It stays shown until it is
	// forgotten, even if earlier wakes arrive, because the turn of its listener has a place in the window.
	shown, hidden []*process.Process // whether the scheduler has seen them
	pruneAt       int                // the length of hidden at which its wakes without a listener are removed
}

func isTaken(p *process.Process) bool { return p.ID == 0 }

func compareWakes(a, b *process.Process) int {
	return cmp.Or(a.Due.Compare(b.Due), strings.Compare(a.Key, b.Key))
}

// add adds a wake whose listener is in db. It forgets the wakes of any other folder.
func (w *takenWakes) add(db *storage.Engine, p *process.Process) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.db != db {
		w.db, w.shown, w.hidden, w.pruneAt = db, nil, nil, 0
	}
	if i, isShown := slices.BinarySearchFunc(w.shown, p, compareWakes); isShown {
		w.shown[i] = p
		return
	}
	if len(w.hidden) >= w.pruneAt { // Outside of a term, nothing else removes wakes.
		w.hidden = slices.DeleteFunc(w.hidden, func(old *process.Process) bool {
			listens, err := storage.ForMirror(db).Listens(old.Key)
			return err == nil && !listens
		})
		w.pruneAt = 2*len(w.hidden) + leastWindow
	}
	if i, isHidden := slices.BinarySearchFunc(w.hidden, p, compareWakes); !isHidden {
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

// show shows the earliest hidden wakes for db until n are shown, and returns all shown wakes. The
// processes in db may have their turns up to the returned time, so they overtake no hidden wake.
func (w *takenWakes) show(db *storage.Engine, n int, now time.Time) ([]*process.Process, time.Time) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.db != db {
		return nil, now
	}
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

// ForgetWakes forgets the wakes of other shards. It must be called when the processes may go back to
// earlier states, in which they listen for tokens that they have already had.
func (l *Leader) ForgetWakes(db *storage.Engine) error {
	l.taken.mu.Lock()
	l.taken.shown, l.taken.hidden = nil, nil
	l.taken.mu.Unlock()
	return storage.ForMirror(db).ForgetWakes()
}

// Take returns the tokens of those offers for which a process in db listens. The present or next
// term on db gives these processes a turn.
func (l *Leader) Take(db *storage.Engine, offers []Offer) (tokens []string, err error) {
	for _, o := range offers {
		listens, err := storage.ForMirror(db).Listens(o.Token)
		if err != nil {
			return nil, err
		}
		if !listens {
			continue
		}
		if err := l.take(db, o); err != nil {
			return nil, err
		}
		tokens = append(tokens, o.Token)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(tokens) > 0 && l.term != nil {
		l.term.scheduler.Wake()
	}
	return tokens, nil
}

// take adds the wake for an offer.
func (l *Leader) take(db *storage.Engine, o Offer) error {
	program := l.o.Outside.Program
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
	l.taken.add(db, &process.Process{Function: fn.Name, Key: o.Token, Arguments: arguments, Due: o.Due})
	return nil
}

// WakeIn returns the offer for the process with the given JSON, if that process is a wake.
func (l *Leader) WakeIn(text []byte) (Offer, bool) {
	mayBeWake := l.wakeName != nil && bytes.Contains(text, l.wakeName) // saves decoding most others
	var p process.Process
	if !mayBeWake || json.Unmarshal(text, &p) != nil {
		return Offer{}, false
	}
	token, isWake := tokenOf(l.o.Outside.Program, &p)
	return Offer{token, p.Due}, isWake
}

// Notice takes the due wakes of other shards like offers, given their times by their tokens. The
// feed shows these wakes, so a listener in db usually need not wait for a wake's leader, which may
// be down.
func (l *Leader) Notice(db *storage.Engine, wakes map[string]time.Time) error {
	var offers []Offer
	now := time.Now()
	for token, due := range wakes {
		if !due.After(now) {
			offers = append(offers, Offer{token, due})
		}
	}
	if len(offers) == 0 {
		return nil
	}
	// In this order, each wake is added at the end of its list.
	slices.SortFunc(offers, func(a, b Offer) int { return cmp.Or(a.Due.Compare(b.Due), strings.Compare(a.Token, b.Token)) })
	_, err := l.Take(db, offers)
	return err
}

// takeStored takes the wakes that db has stored.
func (l *Leader) takeStored(db *storage.Engine) error {
	wakes, err := storage.ForMirror(db).Wakes()
	if err != nil {
		return err
	}
	return l.Notice(db, wakes)
}

// wakeFunc returns the function of a program's wakes, or nil.
func wakeFunc(program *runner.Program) *runner.Func {
	i := slices.IndexFunc(program.Funcs, func(fn *runner.Func) bool { return fn.Outside == runner.Wake })
	if i < 0 {
		return nil
	}
	return program.Funcs[i]
}
