// This file decides when a replica is archived, and gives the archives of all shards common states.

package mirror

import (
	"context"
	"strconv"
	"time"

	"github.com/stateful-entities/sfc/backends/internal/feed"
	"github.com/stateful-entities/sfc/internal/data/archive"
)

// identify gives a deployment whose feed has begun late a first epoch, which only serves as its name in archives.
func (s *shard) identify(ctx context.Context, state *feed.State) error {
	if s.archiver == nil || state.First != 0 || state.Later <= 0 {
		return nil
	}
	return s.o.Control.Begin(ctx)
}

// archive starts the archiver if the replica has no gap, and has caught up once. The caller must hold s.mu.
func (s *shard) archive(r *replica) error {
	state := s.o.Control.Last()
	if r.fault() != nil || r.from < r.backlog || state.Loading() || state.First == 0 {
		return nil
	}
	s.archiver.Follow(s.progress(r))
	return s.archiver.Start(archive.ShardSource(strconv.FormatInt(state.First, 10), s.number, s.o.Shards))
}

// progress returns what the archive records of how far a replica has come.
func (s *shard) progress(r *replica) int64 {
	if s.o.Shards == 1 {
		return r.Next
	}
	return int64(r.Cut)
}

// cutEvery is the least time between two cuts.
const cutEvery = time.Second

// requestCut appends a cut if transactions have followed the last one. The replicas wait for different
// times, so usually one is first, and the others see its cut.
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

// cutAtStop lets the archives of all shards have the transactions that the replica has drained.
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

// cut notes that the replica has reached the cut at an offset. The transactions before it must be
// stored: the folder also commits by itself, and every commit from here on counts as being at the cut.
func (u *update) cut(offset int64) {
	r := u.r
	r.Cut, r.cutSeen = archive.CutAt(offset), time.Now()
	if r.fault() != nil {
		r.Cut = r.Cut.Passed()
	} else if u.archiver != nil {
		u.err = u.store()
	}
}
