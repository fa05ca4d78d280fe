// This file tests mirrors whose data folder is replaced, with the fake clock.

package archiver_test

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/internal/archiver"
)

// newMirrorSite returns a site whose mirror has worked for three days.
func newMirrorSite(t *testing.T) *site {
	s := newSite(t)
	s.source = "cluster"
	s.serve(t, 0, time.Minute, func(x shift) { x.work(3*day, time.Hour) })
	return s
}

func (s *site) requireFindings(t *testing.T, after time.Duration, want float64) {
	s.serve(t, after, time.Minute, func(x shift) {
		x.work(2*time.Hour, time.Hour)
		require.Equal(x.t, want, x.metric("findings"))
	})
}

func TestAReplacedMirrorNoticesALoss(t *testing.T) {
	for _, stop := range []time.Duration{time.Hour, 8 * day} {
		t.Run(stop.String(), func(t *testing.T) {
			s := newMirrorSite(t)
			clear(s.objects)
			s.folder, s.replaced = &dataFolder{dir: t.TempDir()}, s.folder
			s.isUnreachable.Store(true)
			s.requireFindings(t, 3*day+stop, 0)
			s.replaced = nil
			s.isUnreachable.Store(false)
			s.requireFindings(t, 4*day+stop, 1)
			require.NoFileExists(t, filepath.Join(filepath.Dir(s.folder.dir), "archive-memory.v1"))
		})
	}
}

func TestADamagedMemoryIsRemoved(t *testing.T) {
	s := newMirrorSite(t)
	file := filepath.Join(filepath.Dir(s.folder.dir), "archive-memory.v1")
	require.NoError(t, os.WriteFile(file, []byte("{"), 0o600))
	s.requireFindings(t, 3*day, 0)
	require.NoFileExists(t, file)
}

func TestAnUnreadableMemoryIsKept(t *testing.T) {
	s := newMirrorSite(t)
	file := filepath.Join(filepath.Dir(s.folder.dir), "archive-memory.v1")
	require.NoError(t, os.Mkdir(file, 0o700)) // Reading a folder fails, also for root.
	s.folder = &dataFolder{dir: filepath.Join(filepath.Dir(file), "new")}
	s.serve(t, 3*day, time.Minute, func(x shift) {
		x.work(2*time.Hour, time.Hour)
		require.Zero(x.t, x.metric("lag_seconds"), "the new folder has a base")
		require.Positive(x.t, x.metric("failures_total"))
	})
	require.DirExists(t, file)
}

func TestTwoReplacementsHideNoLoss(t *testing.T) {
	for name, want := range map[string]float64{"whole": 0, "lost": 1} {
		t.Run(name, func(t *testing.T) {
			s := newMirrorSite(t)
			if want == 1 {
				clear(s.objects)
			}
			s.folder, s.replaced = &dataFolder{dir: t.TempDir()}, s.folder
			s.isUnreachable.Store(true)
			s.requireFindings(t, 12*day, 0)
			s.isUnreachable.Store(false)
			s.folder, s.replaced = &dataFolder{dir: t.TempDir()}, s.folder
			s.requireFindings(t, 13*day, want)
		})
	}
}

func TestAStopWithinTheRetentionExplainsNoLoss(t *testing.T) {
	s := newMirrorSite(t)
	lost, stopped := slices.Collect(maps.Keys(s.objects)), s.folder
	s.folder = &dataFolder{dir: t.TempDir()}
	s.serve(t, 3*day, time.Minute, func(x shift) { x.work(time.Hour, time.Hour) })
	for _, name := range lost {
		delete(s.objects, name)
	}
	s.folder = stopped
	s.requireFindings(t, 9*day, 1)
}

func TestAnAbandonedFolderMayGoOn(t *testing.T) {
	s := newMirrorSite(t)
	s.replaced = s.folder
	s.requireFindings(t, 3*day, 0)
}

// The running mirror deletes the history of the stopped mirror a week after that mirror's last
// commit.
func TestAStoppedMirrorMayHaveExpired(t *testing.T) {
	for _, idle := range []time.Duration{0, 40 * time.Hour} {
		for _, stop := range []time.Duration{day, 6 * day, 160 * time.Hour, 8 * day, 20 * day} {
			t.Run(fmt.Sprint(idle, stop), func(t *testing.T) {
				s := newSite(t)
				s.source = "cluster"
				stopped, other := s.folder, &dataFolder{dir: t.TempDir()}
				s.folder = other
				s.serve(t, 0, time.Minute, func(x shift) { x.work(time.Hour, time.Hour) })
				s.folder = stopped
				s.serve(t, 0, time.Minute, func(x shift) {
					x.work(day, time.Hour)
					time.Sleep(idle)
				})
				s.folder = other
				s.serve(t, time.Hour, time.Minute, func(x shift) { x.work(day+idle+stop, time.Hour) })
				s.folder, s.replaced = &dataFolder{dir: t.TempDir()}, stopped
				s.requireFindings(t, day+idle+stop+time.Hour, 0)
			})
		}
	}
}

// The sample says that a former folder has archived a base at position 1. It must never change.
func TestSampleOfAFormerFolder(t *testing.T) {
	const sample = `{"lineage":{"key":"K","branches":[
		{"id":"161","first":1,"began":946684800000000000,"after":0},
		{"id":"162","first":3,"began":946688400000000000,"after":946684800000000001}]},
		"shipped":2,"memory":{"origin":1,"floor":1,"bases":[1],"clock":{"read":946684800000000000}}}`
	s := newSite(t)
	s.source = "cluster"
	require.NoError(t, os.WriteFile(filepath.Join(filepath.Dir(s.folder.dir), "archive-memory.v1"), []byte(sample), 0o600))
	missing := filepath.Join(t.TempDir(), "disk", "archive")
	a, metrics := openArchiver(t, "--archive", missing)
	m := boot(t, s.folder, nil)
	recorder, err := a.Attach(m, archiver.Mirror, archiver.Marks{})
	require.NoError(t, err)
	writer := recorder.NewWriter(func(b *pebble.Batch, o *pebble.WriteOptions) error { return recorder.Commit(b, o, b.Repr()) })
	require.NoError(t, a.Start(s.source))
	awaitMetric(t, metrics, "findings", 1)
	writer.Close()
	recorder.Close()
	m.halt(t)
	require.NoDirExists(t, missing, "its disk may not be mounted")

	s.requireFindings(t, day, 1)
}
