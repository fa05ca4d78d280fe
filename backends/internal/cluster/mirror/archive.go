// This file decides when a replica is archived. It also makes all shards commit at common points in
// the feed, the cuts, so that their archives can be restored to one consistent state.

package mirror

import (
	"context"
	"strconv"
	"time"

	"github.com/stateful-entities/sfc/backends/internal/feed"
	"github.com/stateful-entities/sfc/internal/data/archive"
)

// identify sets State.First for a deployment whose feed was started later than the deployment. That
// epoch is never used for a feed; it only identifies the deployment in archives.
func (s *shard) identify(ctx context.Context, state *feed.State) error {
	if s.archiver == nil || state.First != 0 || state.Later <= 0 {
		return nil
	}
	return s.o.Control.Begin(ctx)
}

// archive starts the archiver if the replica has no gap, and has caught up once. The caller must
// hold s.mu.
func (s *shard) archive(r *replica) error {
	state := s.o.Control.Last()
	if r.fault() != nil || r.from < r.backlog || state.Loading() || state.First == 0 {
		return nil
	}
	s.archiver.Follow(s.progress(r))
	return s.archiver.Start(archive.ShardSource(strconv.FormatInt(state.First, 10), s.number, s.o.Shards))
}

// progress returns the value with which the archive records how far a replica has come: its offset
// in the feed or, if there are several shards, its cut.
func (s *shard) progress(r *replica) int64 {
	if s.o.Shards == 1 {
		return r.Next
	}
	return int64(r.Cut)
}

// cutEvery is the least time between two cuts.
const cutEvery = time.Second

// requestCut appends a cut to the feed if transactions have followed the last cut. Each replica
// waits for a slightly different time, so usually only one appends the cut, and the others see it.
func (s *shard) requestCut(context.Context) error {
	if s.archiver == nil || s.o.Shards == 1 {
		return nil
	}
	pause := cutEvery + time.Duration(s.jitter*float64(cutEvery)/2)
	s.mu.Lock()
	r := s.copy
	isDue := r != nil && r.fault() == nil && !r.Cut.IsExact() && time.Since(r.cutSeen) > pause
	if isDue {
		r.cutSeen = time.Now()
	}
	s.mu.Unlock()
	if !isDue {
		return nil
	}
	return feed.AppendCut(s.o.Feed)
}

// cutAtStop appends and applies a last cut when the replica stops, so that the archives of all
// shards can restore the transactions that the replica has drained.
func (s *shard) cutAtStop() {
	s.mu.Lock()
	r := s.copy
	isDue := s.archiver != nil && s.o.Shards > 1 && r != nil && r.fault() == nil && !r.Cut.IsExact()
	s.mu.Unlock()
	if !isDue {
		return
	}
	appended := make(chan error, 1)
	go func() { appended <- feed.AppendCut(s.o.Feed) }() // It blocks while Kafka is down.
	select {
	case err := <-appended:
		if err == nil {
			s.drain()
		}
	case <-time.After(drainTime):
	}
}

// cut notes that the replica has reached the cut at the given offset. The transactions before the
// cut must already be stored, because the data folder also makes commits of its own, and every
// commit from now on counts as being at the cut.
func (u *update) cut(offset int64) {
	r := u.r
	r.Cut, r.cutSeen = archive.CutAt(offset), time.Now()
	if r.fault() != nil {
		r.Cut = r.Cut.Passed()
	} else if u.archiver != nil {
		u.err = u.store()
	}
}
