// This file asks the engine to report states, and checks the addresses that may have lost a part.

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
	"github.com/stateful-entities/sfc/internal/http/api"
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

// start waits for room, and then calls f on a new goroutine. It returns an error if an earlier call
// of f has failed.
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

// wait waits for all calls, and returns the first error among them. If none has failed, it returns
// err, the error of the code that has started the calls.
func (w *window) wait(err error) error {
	if failed := w.group.Wait(); failed != nil {
		return failed
	}
	return err
}

// patience is how long a request of the mirror is repeated while the engine is unavailable or
// overloaded.
const patience = 2 * time.Minute

// askEngine sends a request that may be repeated, and returns its result, which is a number.
func (m *Mirror) askEngine(ctx context.Context, r txn.Request) (int64, error) {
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

// report makes the address with the given name write its state to the feed of the given epoch. It
// does nothing if the name is not that of an address.
func (m *Mirror) report(w *window, name string, epoch int64) error {
	if !m.isAddress(name) {
		return nil
	}
	ty, key, _ := strings.Cut(name, "/")
	return w.start(0, func(ctx context.Context) error {
		got, err := m.askEngine(ctx, txn.Request{Kind: txn.Report, Method: ty, Key: key})
		if err == nil && got != epoch {
			err = errors.New("the engine writes another feed, or none: start all servers without --feed=false, and run one `sfc cluster mirror` at a time")
		}
		return err
	})
}

// check asks the suspect entities for reports.
func (s *shard) check(ctx context.Context) error {
	s.mu.Lock()
	var names []string
	var epoch int64
	if r := s.copy; r != nil && r.isOrdered() {
		maps.DeleteFunc(r.Suspects, func(name string, _ int64) bool { return !s.m.isAddress(name) })
		names, epoch = slices.DeleteFunc(slices.Collect(maps.Keys(r.Suspects)), isID), r.Epoch
	}
	s.mu.Unlock()
	if len(names) == 0 {
		return nil
	}
	w := newWindow(ctx)
	for _, name := range names {
		if err := s.m.report(w, name, epoch); err != nil {
			return w.wait(err)
		}
	}
	if err := w.wait(nil); err != nil {
		return err
	}
	// The reports need time to come back through the feed. If they do not, they are asked for again.
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	_, _ = s.await(ctx, func(r *replica) (bool, error) { return true, r.fault() })
	return nil
}
