// This file tests the work of a writer over days, with the fake clock and store of the simulation.

package archiver_test

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/internal/archiver"
	"github.com/stateful-entities/sfc/internal/data/archive"
)

const (
	day  = 24 * time.Hour
	week = 7 * day
)

// A site is a data folder and its archive.
type site struct {
	*memoryStore
	folder *dataFolder
	source string // set if the site's servers are mirrors

	// replaced, if not nil, is opened and closed first, as by a mirror that then loads a snapshot.
	replaced *dataFolder

	listings                   atomic.Int64
	isUnreachable              atomic.Bool // for listings
	isImmutable, forgetsAtOnce atomic.Bool // the latter answers the next read of a base with "missing"
}

func newSite(t *testing.T) *site {
	t.Parallel()
	return &site{memoryStore: &memoryStore{objects: map[string][]byte{}}, folder: &dataFolder{dir: t.TempDir()}}
}

func (s *site) List(ctx context.Context, f func(string, int64)) error {
	if s.isUnreachable.Load() {
		return errors.New("the store is unreachable")
	}
	s.listings.Add(1)
	return s.memoryStore.List(ctx, f)
}

func (s *site) Get(ctx context.Context, name string) ([]byte, error) {
	if strings.Contains(name, "/base-") && s.forgetsAtOnce.CompareAndSwap(true, false) {
		return nil, fs.ErrNotExist
	}
	return s.memoryStore.Get(ctx, name)
}

func (s *site) Delete(ctx context.Context, name string) error {
	if s.isImmutable.Load() {
		return errors.New("the store refuses deletions")
	}
	return s.memoryStore.Delete(ctx, name)
}

// A shift is a run of a server with a retention of a week.
type shift struct {
	t       *testing.T
	m       *machine
	writer  *archiver.Writer
	metrics *prometheus.Registry
}

// serve runs a server. Its clock begins at the start of the fake clock plus after.
func (s *site) serve(t *testing.T, after, interval time.Duration, use func(shift)) {
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(after)
		m := boot(t, s.folder, s.memoryStore)
		defer m.halt(t)
		a, metrics := newArchiver(t, m, week)
		a.Store, a.Interval = s, interval
		role := archiver.Alone
		if s.source != "" {
			role = archiver.Mirror
		}
		if s.replaced != nil {
			old := boot(t, s.replaced, s.memoryStore)
			recorder, err := a.Attach(old, role, archiver.Marks{})
			require.NoError(t, err)
			recorder.Close()
			old.halt(t)
			a.Abandon()
		}
		recorder, err := a.Attach(m, role, archiver.Marks{})
		require.NoError(t, err)
		defer recorder.Close()
		writer := recorder.NewWriter(func(b *pebble.Batch, o *pebble.WriteOptions) error { return recorder.Commit(b, o, b.Repr()) })
		defer writer.Close()
		require.NoError(t, a.Start(s.source))
		use(shift{t, m, writer, metrics})
	})
}

// work makes one commit per pause, for the duration length.
func (s shift) work(length, pause time.Duration) {
	for end := time.Now().Add(length); time.Now().Before(end); time.Sleep(pause) {
		require.NoError(s.t, s.writer.Commit(s.m.NewBatch(), pebble.Sync, archiver.Note{}))
	}
	synctest.Wait()
}

func (s shift) metric(name string) float64 { return metric(s.t, s.metrics, "sfc_archive_"+name) }

// reach returns how far back the archive goes.
func (s shift) reach() time.Duration {
	return time.Since(time.Unix(int64(s.metric("earliest_timestamp_seconds")), 0))
}

func (s *site) acceptAll(t *testing.T) {
	for id := range s.openFindings() {
		s.accept(t, id)
	}
}

func TestAClockThatIsAheadDeletesNothing(t *testing.T) {
	s := newSite(t)
	s.serve(t, 0, time.Minute, func(x shift) { x.work(6*day, time.Hour) })
	s.serve(t, 36*day, time.Minute, func(x shift) {
		x.work(time.Hour, time.Hour)
		require.Equal(x.t, 1.0, x.metric("findings"))
		s.acceptAll(x.t)
		x.work(12*time.Hour, time.Hour)
		require.Zero(x.t, x.metric("findings"))
		require.Greater(x.t, x.reach(), 36*day, "the first day is not a week old")
		x.work(9*day, time.Hour)
		require.InDelta(x.t, 7.5, x.reach().Hours()/24, 0.7)
	})
}

func TestANewMirrorWhoseClockIsAheadDeletesNothing(t *testing.T) {
	s := newSite(t)
	s.source = "cluster"
	s.serve(t, 0, time.Minute, func(x shift) { x.work(6*day, time.Hour) })
	before := slices.Collect(maps.Keys(s.objects))
	for _, start := range []time.Duration{36 * day, 36*day + 3*time.Hour} {
		s.folder = &dataFolder{dir: t.TempDir()}
		s.serve(t, start, time.Minute, func(x shift) { x.work(2*time.Hour, time.Hour) })
	}
	require.Subset(t, slices.Collect(maps.Keys(s.objects)), before)
}

func TestMirrorsOnNewVolumesDeleteTheirPredecessors(t *testing.T) {
	for _, loadsSnapshot := range []bool{false, true} {
		t.Run(fmt.Sprint("snapshot=", loadsSnapshot), func(t *testing.T) {
			s := newSite(t)
			s.source = "cluster"
			var snapshot dataFolder
			for i := range 20 {
				s.folder = &dataFolder{dir: t.TempDir(), keys: snapshot.keys, sequence: snapshot.sequence}
				s.serve(t, time.Duration(i)*day, time.Minute, func(x shift) {
					x.work(day, time.Hour)
					require.Zero(x.t, x.metric("findings"))
				})
				if i == 0 && loadsSnapshot {
					snapshot = *s.folder
					// The snapshot's stamp does not record the uploads, so a gap follows.
					clear(snapshot.keys["z stamp v1"][32:])
				}
			}
			timelines, err := s.Names(t.Context(), "", "")
			require.NoError(t, err)
			require.InDelta(t, 8.5, len(timelines), 0.5, "a week's, and the present one")
		})
	}
}

func TestAMovedMirrorKeepsTheWholeRetention(t *testing.T) {
	s := newSite(t)
	s.source = "cluster"
	s.serve(t, 0, time.Minute, func(x shift) { x.work(3*day+time.Hour, time.Hour) })
	s.folder.dir = t.TempDir()
	s.serve(t, 3*day+time.Hour, time.Minute, func(x shift) {
		x.work(5*day, time.Hour)
		for range 30 {
			x.work(4*time.Hour, time.Hour)
			require.GreaterOrEqual(x.t, x.reach(), week)
		}
	})
}

func TestNightlyStopsDoNotPileUp(t *testing.T) {
	s := newSite(t)
	for i := range 40 {
		s.serve(t, time.Duration(i)*day, time.Minute, func(x shift) {
			x.work(8*time.Hour, time.Hour)
			require.Zero(x.t, x.metric("findings"))
			require.Less(x.t, x.reach(), 2*week+2*day)
		})
	}
}

func TestRefusedDeletionsCostOneListingAnHour(t *testing.T) {
	s := newSite(t)
	s.isImmutable.Store(true)
	s.serve(t, 0, time.Minute, func(x shift) {
		x.work(9*day, time.Hour)
		require.Equal(x.t, 1.0, x.metric("pruning_failed"))
		require.InDelta(x.t, 9*24, s.listings.Load(), 4)
		s.isImmutable.Store(false)
		x.work(2*time.Hour, time.Hour)
		require.Zero(x.t, x.metric("pruning_failed"))
	})
}

func TestTheNewestBaseIsReadBack(t *testing.T) {
	s := newSite(t)
	s.forgetsAtOnce.Store(true)
	s.serve(t, 0, time.Minute, func(x shift) {
		x.work(time.Hour, time.Hour)
		require.False(x.t, s.forgetsAtOnce.Load(), "the new base is read")
		require.Zero(x.t, x.metric("findings"), "and read again")
		x.work(2*day, 2*day)
		var bases []string
		require.NoError(x.t, s.memoryStore.List(x.t.Context(), func(name string, _ int64) {
			if strings.Contains(name, "/base-") {
				bases = append(bases, name)
			}
		}))
		for _, name := range bases {
			require.NoError(x.t, s.Put(x.t.Context(), name, nil))
		}
		time.Sleep(day + 2*time.Hour)
		require.Equal(x.t, 1.0, x.metric("findings"))
	})
	c, err := archive.Load(t.Context(), s)
	require.NoError(t, err)
	plan, err := c.Plan(archive.Latest, 0)
	require.NoError(t, err)
	_, err = plan.Replay(t.Context(), func([]byte) error { return nil }, func(int64) {})
	require.NoError(t, err, "a new base has followed")
}

func TestManyObjectsMakeABaseDue(t *testing.T) {
	s := newSite(t)
	s.serve(t, 0, time.Second, func(x shift) { x.work(7*time.Hour, time.Second) })
	c, err := archive.Load(t.Context(), s)
	require.NoError(t, err)
	v := c.Coverage(c.Timelines[0].ID)
	require.Less(t, v.Last-v.Base.First, uint64(3*3600), "commits that a restore reads")
}
