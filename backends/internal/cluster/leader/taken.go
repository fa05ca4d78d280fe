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
// until the offer is repeated, the timer would overtake the signal.
type takenWakes struct {
	mu      sync.Mutex
	db      *storage.Engine
	list    []*process.Process // in the order of compareWakes
	pruneAt int                // the length at which the wakes without a listener are removed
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
		w.db, w.list, w.pruneAt = db, nil, 0
	}
	if len(w.list) >= w.pruneAt { // Outside of a term, nothing else removes wakes.
		w.list = slices.DeleteFunc(w.list, func(old *process.Process) bool {
			listens, err := storage.ForMirror(db).Listens(old.Key)
			return err == nil && !listens
		})
		w.pruneAt = 2*len(w.list) + leastWindow
	}
	i, isKnown := slices.BinarySearchFunc(w.list, p, compareWakes)
	if isKnown {
		w.list[i] = p
	} else {
		w.list = slices.Insert(w.list, i, p)
	}
}

// forget removes a wake, unless it has been taken again since [takenWakes.first] returned it.
func (w *takenWakes) forget(p *process.Process) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if i, isKnown := slices.BinarySearchFunc(w.list, p, compareWakes); isKnown && w.list[i] == p {
		w.list = slices.Delete(w.list, i, i+1)
	}
}

// first returns the n earliest wakes for db, and the time up to which the processes in db may have
// their turns. That time is now, unless they would overtake one of the remaining wakes.
func (w *takenWakes) first(db *storage.Engine, n int, now time.Time) ([]*process.Process, time.Time) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.db != db {
		return nil, now
	}
	until := now
	if n < len(w.list) && w.list[n].Due.Before(now) {
		until = w.list[n].Due
	}
	return slices.Clone(w.list[:min(n, len(w.list))]), until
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
