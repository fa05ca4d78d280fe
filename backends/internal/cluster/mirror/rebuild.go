// This file asks the engine to report states: to check addresses that may have lost a part, and to rebuild a mirror.

package mirror

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"
	"golang.org/x/sync/semaphore"

	"github.com/stateful-entities/sfc/backends/internal/feed"
	"github.com/stateful-entities/sfc/backends/process"
	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
	"github.com/stateful-entities/sfc/runner/txn"
)

// A window sends many requests to the engine at a time, with a bound on their number and memory.
type window struct {
	ctx   context.Context
	group *errgroup.Group
	room  *semaphore.Weighted
	done  atomic.Int64
}

// A window has room for windowSize bytes, and a request takes at least leastSize.
const (
	windowSize = 32 << 20
	leastSize  = windowSize / 2048
)

func newWindow(ctx context.Context) *window {
	w := &window{room: semaphore.NewWeighted(windowSize)}
	w.group, w.ctx = errgroup.WithContext(ctx)
	return w
}

// start waits for room, and then calls f on a new goroutine. It returns an error if an earlier f has.
func (w *window) start(size int, f func(context.Context) error) error {
	n := int64(min(max(3*size, leastSize), windowSize))
	if w.room.Acquire(w.ctx, n) != nil {
		return context.Cause(w.ctx)
	}
	w.group.Go(func() error {
		defer w.room.Release(n)
		err := f(w.ctx)
		if err == nil {
			w.done.Add(1)
		}
		return err
	})
	return nil
}

// wait waits for all calls. err is the result of the code that has started them.
func (w *window) wait(err error) error {
	if failed := w.group.Wait(); failed != nil {
		return failed
	}
	return err
}

// patience is how long a request of the mirror is repeated while the engine is unavailable or overloaded.
const patience = 2 * time.Minute

// ask sends a request that may be repeated, and returns its result, which is a number.
func (m *Mirror) ask(ctx context.Context, r txn.Request) (int64, error) {
	for end := time.Now().Add(patience); ; feed.Sleep(ctx, 250*time.Millisecond) {
		r.ID = api.NewID(time.Now())
		a, fail := m.o.Ask(ctx, r)
		switch {
		case fail == nil:
			return strconv.ParseInt(string(a.Result), 10, 64)
		case fail.Code == "NotFound":
			return 0, fmt.Errorf("%s/%s: the engine runs another version of the program: upgrade all servers first (%w)", r.Method, r.Key, fail)
		case fail.Code != "Unavailable" && fail.Code != "Overloaded" || time.Now().After(end) || ctx.Err() != nil:
			return 0, fmt.Errorf("%s/%s: %w", r.Method, r.Key, fail)
		}
	}
}

// isAddress reports whether the program can have a state at the address with the given name.
func (m *Mirror) isAddress(name string) bool {
	ty, key, _ := strings.Cut(name, "/")
	return ty == "" && key != "" || m.types[ty] != nil && m.types[ty].KeyFault(key) == ""
}

// report makes an address emit its state in the given epoch. It skips other names.
func (m *Mirror) report(w *window, name string, epoch int64) error {
	if !m.isAddress(name) {
		return nil
	}
	ty, key, _ := strings.Cut(name, "/")
	return w.start(0, func(ctx context.Context) error {
		got, err := m.ask(ctx, txn.Request{Kind: txn.Report, Method: ty, Key: key})
		if err == nil && got != epoch {
			err = errors.New("the engine writes another feed, or none: start all servers without --feed=false, and run one `sfc cluster mirror` at a time")
		}
		return err
	})
}

// check asks the suspect entities for reports.
func (m *Mirror) check(ctx context.Context) error {
	m.mu.Lock()
	var names []string
	var epoch int64
	if r := m.copy; r != nil && (r.Gap == "" || r.rebuilding) {
		maps.DeleteFunc(r.Suspects, func(name string, _ int64) bool { return !m.isAddress(name) })
		names, epoch = slices.DeleteFunc(slices.Collect(maps.Keys(r.Suspects)), isID), r.Epoch
	}
	m.mu.Unlock()
	if len(names) == 0 {
		return nil
	}
	w := newWindow(ctx)
	for _, name := range names {
		if err := m.report(w, name, epoch); err != nil {
			return w.wait(err)
		}
	}
	if err := w.wait(nil); err != nil {
		return err
	}
	// The reports need time to come back through the feed. If they do not, they are asked for again.
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	_, _ = m.await(ctx, func(r *replica) (bool, error) { return true, r.fault() })
	return nil
}

// Keys calls f with the names of addresses in an engine: Type/key for entities, and /key for requests and processes. It must name every entity and
// process that exists at the time of the call, and may name anything else, even twice.
type Keys func(ctx context.Context, f func(name string) error) error

// own reserves the mirror for a rebuild or a restore, until the result is called.
func (m *Mirror) own() (release func()) {
	m.working.Lock()
	set := func(owned bool) {
		m.mu.Lock()
		defer m.mu.Unlock()
		if m.owned = owned; m.copy != nil {
			m.copy.rebuilding = false
		}
	}
	set(true)
	return func() { set(false); m.working.Unlock() }
}

// Rebuild starts a new epoch of the feed, and makes the mirror equal to the engine, while requests continue. Other mirrors then load its
// snapshot. Rebuild returns the number of addresses that it has asked.
//
// Every address that the mirror or keys know reports its state. From there on its parts are complete, so the mirror is whole once all reports
// are applied. The mirror keeps its history: an engine cannot name the request ids whose answers have expired.
func (m *Mirror) Rebuild(ctx context.Context, keys Keys, progress func(done int64)) (int64, error) {
	defer m.own()()
	epoch := feed.NewEpoch()
	r, suspects, err := m.beginEpoch(epoch)
	if err == nil {
		err = m.o.Control.SetEpoch(ctx, epoch)
	}
	if err != nil {
		return 0, err
	}
	w, asked := newWindow(ctx), map[string]bool{}
	report := func(name string) error {
		if asked[name] {
			return nil
		}
		asked[name] = true
		progress(w.done.Load())
		return m.report(w, name, epoch)
	}
	err = keys(w.ctx, report)
	if err == nil { // entities that the engine no longer has
		err = r.db.EachKey(w.ctx, func(ty *runner.EntityType, key string) error { return report(ty.Name + "/" + key) })
	}
	if err == nil {
		err = r.db.EachProcess(w.ctx, 0, func(p *process.Process) (bool, error) { return true, report("/" + p.Address) })
	}
	for i := 0; i < len(suspects) && err == nil; i++ {
		err = report(suspects[i])
	}
	if err := w.wait(err); err != nil {
		return 0, err
	}
	return w.done.Load(), m.complete(ctx, r)
}

// unfinished is the gap of a mirror whose rebuild has begun.
const unfinished = "its rebuild was not finished"

// beginEpoch prepares the data folder for the reports of a new epoch. It returns the suspect addresses, which the caller must ask.
func (m *Mirror) beginEpoch(epoch int64) (r *replica, suspects []string, err error) {
	end, err := m.o.Feed.Barrier()
	if err != nil {
		return nil, nil, err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if r = m.copy; r == nil {
		if r, err = m.openFolder(); err != nil {
			if err := m.removeFolder(); err != nil {
				return nil, nil, err
			}
			if r, err = m.openFolder(); err != nil {
				return nil, nil, err
			}
		}
		m.copy, r.Next, r.from, r.Pending = r, end, end, nil // the feed may no longer reach back to the folder
	}
	r.Gap, r.rebuilding = unfinished, false
	u := &update{Mirror: m, r: r, writes: map[string]int{}}
	u.flush()
	suspects = slices.Collect(maps.Keys(r.Suspects))
	r.Epoch, r.decoder = epoch, feed.Decoder{}
	err = u.store()
	r.rebuilding = true
	return r, suspects, err
}

// complete waits until a rebuilt replica has applied all reports, and publishes it.
func (m *Mirror) complete(ctx context.Context, r *replica) error {
	limited, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	interrupted := func() error {
		if m.copy != r || !r.rebuilding {
			return execution.Errorf("Unavailable", "the feed had another gap meanwhile (%s): run the command again", r.Gap)
		}
		return nil
	}
	if _, err := m.await(limited, func(*replica) (bool, error) { return true, interrupted() }); err != nil {
		return err
	}
	m.mu.Lock()
	err := interrupted() // the replica has read on since
	if err == nil {
		r.Gap, r.rebuilding, r.local = "", false, false
	}
	m.mu.Unlock()
	if err != nil {
		return err
	}
	return m.publish(ctx, r)
}
