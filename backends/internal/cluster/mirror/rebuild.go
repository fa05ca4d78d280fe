// This file rebuilds a mirror that has a gap.
//
// The gateway that gets the command chooses one replica of each shard as the shard's builder. The
// builders begin a new epoch, in which every address reports its state. After an address has
// reported, the feed has all of its changes, so a shard is complete once it has applied all
// reports. The builder then publishes a snapshot, which the shard's other replicas load.
//
// Invariant: before the engine writes the first part of the epoch, all builders have begun the
// epoch, and agree on the count of processes (see [update.newID]). So all builders order the
// transactions of the epoch alike, and number its processes alike.

package mirror

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/stateful-entities/sfc/backends/internal/feed"
	"github.com/stateful-entities/sfc/backends/process"
	"github.com/stateful-entities/sfc/backends/storage"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
)

// Keys calls f with the names of addresses in an engine: Type/key for entities, and /key for
// requests and processes. It must name every entity and process that exists at the time of the
// call, and may name anything else, even twice.
type Keys func(ctx context.Context, f func(name string) error) error

// maxRemembered bounds the sets in which a rebuild remembers the addresses that it has asked for
// reports. Forgetting an address is harmless, because asking it twice only takes time.
const maxRemembered = 1 << 20

// A plan identifies a rebuild.
type plan struct {
	Epoch       int64  `json:"epoch"`
	LastProcess uint64 `json:"lastProcess"` // the highest count of processes among the builders
}

// The commands of a rebuild, in their order.
var (
	volunteerOp = define(handler{name: "volunteer", isCommand: true, patience: patience / 4, rank: func(n any) uint64 { return n.(uint64) }}, rateHistory)
	confirmOp   = define(handler{name: "confirm", isCommand: true, patience: patience / 4}, nothing)
	beginOp     = define(handler{name: "begin a rebuild", isCommand: true, patience: patience}, beginBuild)
	renewOp     = define(handler{name: "renew a rebuild", isCommand: true, patience: patience}, renewBuild)
	finishOp    = define(handler{name: "finish a rebuild", isCommand: true, patience: patience}, finishBuild)
	abandonOp   = define(handler{name: "abandon a rebuild", isCommand: true}, func(_ context.Context, at site, p plan) (none, error) {
		at.builder.abandon(p.Epoch)
		return none{}, nil
	})
)

// Rebuild starts a new epoch of the feed, and makes all shards equal to the engine, while requests
// continue. It returns the number of addresses that were asked.
//
// A shard keeps its history of requests, because an engine cannot list the request ids whose
// answers have expired.
func (m *Mirror) Rebuild(ctx context.Context, keys Keys, progress func(done int64)) (asked int64, err error) {
	m.rebuilding.Lock()
	defer m.rebuilding.Unlock()
	builders, err := m.chooseBuilders(ctx)
	if err != nil {
		return 0, err
	}
	p := plan{Epoch: feed.NewEpoch()}
	defer func() {
		// Release the builders. A builder that misses this command gives up after a timeout.
		if err != nil {
			limited, cancel := context.WithTimeout(context.WithoutCancel(ctx), silence)
			defer cancel()
			_, _ = abandonOp.ask(limited, m, builders, p)
		}
	}()
	counts, err := beginOp.ask(ctx, m, builders, p)
	if err != nil {
		return 0, err
	}
	for _, c := range counts {
		p.LastProcess = max(p.LastProcess, c.value)
	}
	if _, err := renewOp.ask(ctx, m, builders, p); err != nil {
		return 0, err
	}
	if err := m.o.Control.SetEpoch(ctx, p.Epoch); err != nil {
		return 0, err
	}
	if asked, err = m.reportKeys(ctx, builders, p, keys, progress); err != nil {
		return 0, err
	}
	more, err := finishOp.ask(ctx, m, builders, p)
	for _, n := range more {
		asked += n.value
	}
	return asked, err
}

// chooseBuilders returns a replica of each shard.
func (m *Mirror) chooseBuilders(ctx context.Context) (audience, error) {
	state, err := m.o.Control.Read(ctx)
	if err != nil {
		return audience{}, err
	}
	hadFeed := state.First != 0 || state.Later != 0
	needsOthers := len(m.shards) < m.o.Shards || m.o.Shards > 1 && !m.isAlone()
	if state.Epoch() == 0 && needsOthers { // Other gateways only read a feed with an epoch.
		if err := m.o.Control.SetEpoch(ctx, feed.NewEpoch()); err != nil {
			return audience{}, err
		}
	}
	const attempts = 3
	for attempt := 1; ; attempt++ {
		volunteers, err := volunteerOp.ask(ctx, m, audience{}, hadFeed)
		if err != nil {
			return audience{}, err
		}
		// A volunteer may have stopped while this gateway was waiting for another shard. Check that all
		// are still there: if the others began the rebuild without it, they would be left with a gap.
		builders := repliers(volunteers)
		_, err = confirmOp.ask(ctx, m, builders, none{})
		if err == nil || attempt == attempts {
			return builders, err
		}
	}
}

// rateHistory rates a replica as a builder, by how complete its history of request ids is. It
// returns [perfect] unless the replica may lack ids that other replicas still have. A replica that
// has kept its data folder has the oldest ids, so it ranks above any replica that has lost its
// folder. Within each of these groups, more requests rank higher. If the deployment had no feed
// before, no replica has any ids, so all are perfect.
func rateHistory(ctx context.Context, at site, hadFeed bool) (uint64, error) {
	at.mu.Lock()
	r, lacks := at.copy, skippedAll
	if r != nil {
		lacks = r.Skipped
	}
	at.mu.Unlock()
	switch {
	case lacks == skippedNothing || !hadFeed:
		return perfect, nil
	case r == nil:
		return 0, nil
	}
	found, _ := r.db.Summary(ctx) // An unreadable folder counts as having no requests.
	if lacks == skippedSome {
		return perfect/2 + found.Position, nil
	}
	return found.Position, nil
}

// reportKeys makes each address that keys names report its state. Meanwhile it renews the
// reservations of the builders, so that they do not expire.
func (m *Mirror) reportKeys(ctx context.Context, builders audience, p plan, keys Keys, progress func(done int64)) (int64, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	var renewing sync.WaitGroup
	defer renewing.Wait()
	defer cancel(nil)
	renewing.Go(func() {
		for feed.Sleep(ctx, patience/4); ctx.Err() == nil; feed.Sleep(ctx, patience/4) {
			// Tolerate a missing reply. A builder that lags behind the reports does not reply soon, but
			// still reads the renewals before its build expires.
			limited, stop := context.WithTimeout(ctx, patience/4)
			_, err := renewOp.ask(limited, m, builders, p)
			stop()
			if err != nil && coded(err).Code != "Unavailable" {
				cancel(err)
			}
		}
	})
	w, asked := newWindow(ctx), map[string]bool{}
	err := keys(w.ctx, func(name string) error {
		if asked[name] {
			return nil
		}
		if len(asked) == maxRemembered {
			clear(asked)
		}
		asked[name] = true
		progress(w.done.Load())
		return m.report(w, name, p.Epoch)
	})
	err = w.wait(err)
	if err != nil && ctx.Err() != nil {
		err = context.Cause(ctx)
	}
	return w.done.Load(), err
}

// A builder holds the rebuild for which a replica is reserved, from one command of the rebuild to
// the next.
type builder struct {
	beginning sync.Mutex // locked by beginBuild, so that a later build finds the earlier one

	mu    sync.Mutex
	build *build // nil if there is none
}

// A build is one shard's part of a rebuild.
type build struct {
	r        *replica
	epoch    int64
	suspects []string
	release  func()
	expiry   *time.Timer // ends the build if the coordinating gateway stops renewing it
}

// anyEpoch stands for the epoch of any build.
const anyEpoch = 0

// take removes the build for an epoch, and returns it. It returns nil if there is none.
func (b *builder) take(epoch int64) *build {
	b.mu.Lock()
	defer b.mu.Unlock()
	x := b.build
	if x == nil || epoch != anyEpoch && epoch != x.epoch {
		return nil
	}
	b.build = nil
	x.expiry.Stop()
	return x
}

// abandon ends the build for an epoch, if there is one. Its replica keeps its gap.
func (b *builder) abandon(epoch int64) {
	if x := b.take(epoch); x != nil {
		x.release()
	}
}

var errNoBuild = execution.Errorf("Conflict", "a replica has given the rebuild up, or another rebuild has begun: run the command again")

// beginBuild reserves a shard for an epoch, and returns its count of processes.
func beginBuild(ctx context.Context, at site, p plan) (uint64, error) {
	at.builder.beginning.Lock()
	defer at.builder.beginning.Unlock()
	at.builder.abandon(anyEpoch)
	b := &build{epoch: p.Epoch, release: at.reserve()}
	err := ctx.Err()
	if err == nil {
		b.r, b.suspects, err = at.beginEpoch(p.Epoch)
	}
	if err != nil {
		b.release()
		return 0, err
	}
	at.builder.mu.Lock()
	b.expiry, at.builder.build = time.AfterFunc(patience, func() { at.builder.abandon(p.Epoch) }), b
	at.builder.mu.Unlock()
	at.mu.Lock()
	defer at.mu.Unlock()
	return b.r.lastProcess, nil
}

// renewBuild keeps a build from expiring. Its first call sets the count of processes.
func renewBuild(_ context.Context, at site, p plan) (none, error) {
	at.builder.mu.Lock()
	defer at.builder.mu.Unlock()
	b := at.builder.build
	if b == nil || b.epoch != p.Epoch {
		return none{}, errNoBuild
	}
	b.expiry.Reset(patience)
	at.mu.Lock()
	defer at.mu.Unlock()
	b.r.lastProcess = max(b.r.lastProcess, p.LastProcess)
	return none{}, nil
}

// finishBuild requests reports from the addresses that only the shard knows, such as entities that
// the engine no longer has. It then publishes a snapshot of the shard, and returns the number of
// these addresses.
func finishBuild(ctx context.Context, at site, p plan) (int64, error) {
	b := at.builder.take(p.Epoch)
	if b == nil {
		return 0, errNoBuild
	}
	defer b.release()
	if err := at.awaitReports(ctx, b.r); err != nil {
		return 0, err
	}
	at.mu.Lock()
	reported := b.r.reported
	b.r.reported = nil
	at.mu.Unlock()
	w := newWindow(ctx)
	report := func(name string) error {
		if reported[name] {
			return nil
		}
		return at.m.report(w, name, p.Epoch)
	}
	err := b.r.db.EachKey(w.ctx, func(ty *runner.EntityType, key string) error { return report(ty.Name + "/" + key) })
	if err == nil {
		err = b.r.db.EachProcess(w.ctx, 0, func(x *process.Process) (bool, error) { return true, report("/" + x.Address) })
	}
	for i := 0; i < len(b.suspects) && err == nil; i++ {
		err = report(b.suspects[i])
	}
	if err := w.wait(err); err != nil {
		return 0, err
	}
	return w.done.Load(), at.complete(ctx, b.r)
}

// unfinished is the gap of a mirror whose rebuild has begun.
const unfinished = "its rebuild was not finished"

// beginEpoch prepares the data folder for the reports of a new epoch. It returns the suspect
// addresses, which the caller must ask for reports.
func (s *shard) beginEpoch(epoch int64) (r *replica, suspects []string, err error) {
	end, err := s.o.Feed.Barrier()
	if err != nil {
		return nil, nil, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if r = s.copy; r == nil {
		if r, err = s.openFolder(); err != nil {
			if err := s.removeFolder(); err != nil {
				return nil, nil, err
			}
			if r, err = s.openFolder(); err != nil {
				return nil, nil, err
			}
		}
		r.skipTo(end) // the feed may no longer reach back to the folder
		s.copy, r.from = r, end
	}
	r.Gap, r.rebuilding = unfinished, false
	u := s.newUpdate(r)
	u.flush()
	suspects = slices.Collect(maps.Keys(r.Suspects))
	r.Epoch, r.decoder, r.rebuiltFrom = epoch, feed.Decoder{}, end
	if s.o.Shards > 1 {
		r.Cut = r.Cut.Passed()
	}
	err = u.store()
	// The stored wakes may be obsolete, because the engine may have been restored from a savepoint.
	err = errors.Join(err, storage.ForMirror(r.db).ForgetWakes())
	r.rebuilding, r.reported, r.wakes = true, map[string]bool{}, map[string]time.Time{}
	return r, suspects, err
}

// interrupted returns an error if a replica is no longer being rebuilt. The caller must hold s.mu.
func (s *shard) interrupted(r *replica) error {
	if s.copy != r || !r.rebuilding {
		return execution.Errorf("Unavailable", "the feed had another gap meanwhile (%s): run the command again", r.Gap)
	}
	return nil
}

// awaitReports waits until a replica that is being rebuilt has applied the reports so far.
func (s *shard) awaitReports(ctx context.Context, r *replica) error {
	limited, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	_, err := s.await(limited, func(*replica) (bool, error) { return true, s.interrupted(r) })
	return err
}

// complete waits until a rebuilt replica has applied all reports, and publishes it.
func (s *shard) complete(ctx context.Context, r *replica) error {
	if err := s.awaitReports(ctx, r); err != nil {
		return err
	}
	s.mu.Lock()
	// Check again, because the replica has kept reading the feed meanwhile.
	err := s.interrupted(r)
	if err == nil {
		u := s.newUpdate(r)
		u.Wakes = r.wakes
		err = u.store()
	}
	if err == nil {
		r.Gap, r.rebuilding, r.Skipped = "", false, skippedNothing
	}
	s.mu.Unlock()
	if err != nil {
		return err
	}
	return s.publish(ctx, r)
}
