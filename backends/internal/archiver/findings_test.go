// This file tests what a server does when its folder and its archive differ.

package archiver_test

import (
	"bytes"
	"flag"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/gateway/gatewaytest"
	"github.com/stateful-entities/sfc/backends/internal/archiver"
	"github.com/stateful-entities/sfc/backends/internal/archiver/archivetest"
	"github.com/stateful-entities/sfc/backends/storage"
	"github.com/stateful-entities/sfc/internal/base/folder"
	"github.com/stateful-entities/sfc/internal/data/archive"
	"github.com/stateful-entities/sfc/internal/data/backup"
)

// openArchiver returns an archiver with the flags of a server, and its metrics.
func openArchiver(t *testing.T, args ...string) (*archiver.Archiver, *prometheus.Registry) {
	var settings archiver.Settings
	flags := flag.NewFlagSet("", flag.ContinueOnError)
	settings.Flags(flags)
	settings.StartFlags(flags)
	require.NoError(t, flags.Parse(args))
	metrics := prometheus.NewRegistry()
	x, err := settings.Open(gatewaytest.Program(), slog.New(slog.DiscardHandler), metrics)
	require.NoError(t, err)
	return x, metrics
}

// withFlags is like [openArchiver], but the archiver writes to a, unless args has --archive.
func withFlags(t *testing.T, a *archivetest.Archive, args ...string) (*archiver.Archiver, *prometheus.Registry) {
	x, metrics := openArchiver(t, append([]string{"--archive", a.Dir}, args...)...)
	if x.Location == a.Dir {
		x.Store = a
	}
	x.Interval = time.Millisecond
	return x, metrics
}

func awaitMetric(t *testing.T, metrics *prometheus.Registry, name string, want float64) {
	t.Helper()
	require.Eventually(t, func() bool { return metric(t, metrics, "sfc_archive_"+name) == want }, time.Minute, time.Millisecond, name)
}

func requireRefusal(t *testing.T, dir string, x *archiver.Archiver, why string) {
	t.Helper()
	_, err := storage.Open(dir, gatewaytest.Program(), gatewaytest.Text(), storage.Options{Archiver: x})
	require.ErrorContains(t, err, why)
}

func copyOf(t *testing.T, dir string) string {
	to := t.TempDir()
	require.NoError(t, os.CopyFS(to, os.DirFS(dir)))
	return to
}

// outdated returns a data folder in which the counter is 1, and its archive, in which the counter
// is 3.
func outdated(t *testing.T) (*archivetest.Archive, string) {
	a, s := begin(t)
	s.bump(1)
	s.stop()
	old := copyOf(t, s.dir)
	// Without the identity file, the copy passes for the original, as a disk snapshot would.
	require.NoError(t, os.Remove(filepath.Join(old, archiver.SpoolFolder, "identity.v1")))
	s = start(t, s.dir, a.Archiver())
	s.bump(2)
	s.stop()
	return a, old
}

func TestAnOutdatedFolderWaitsForTheOperator(t *testing.T) {
	a, dir := outdated(t)
	for range 2 {
		requireRefusal(t, dir, a.Archiver(), "but its archive has commits until")
	}
	require.Empty(t, a.Findings(), "a refused server has done no harm")
	require.Equal(t, 3, count(t, a, archive.Latest, 0))
	a.Accept()
	s := start(t, dir, a.Archiver())
	require.True(t, s.Held())
	require.Equal(t, "2", s.call("", "Counter.Bump", "1", ""))
	a.Await(s.Archiver)
	s.stop()
	start(t, dir, a.Archiver()).stop()
	require.Empty(t, a.Findings())
}

func TestAnOutdatedFolderThatServesDeletesNothing(t *testing.T) {
	for name, flags := range map[string][]string{"without the check": {"--archive-check=false"}, "without the store": nil} {
		t.Run(name, func(t *testing.T) {
			a, dir := outdated(t)
			before := a.Files("*")
			a.Unreachable.Store(flags == nil)
			x, metrics := withFlags(t, a, flags...)
			x.Retention = 50 * time.Millisecond
			s := start(t, dir, x)
			a.Unreachable.Store(false)
			awaitMetric(t, metrics, "findings", 1)
			require.Contains(t, a.Findings(), "different histories")
			// A base is written once in each seventh of the retention, so 20 bases outlast the retention.
			for bases := len(a.Files("base-*")); len(a.Files("base-*")) < bases+20; {
				s.bump(1)
			}
			require.Subset(t, a.Files("*"), before)
			own := a.Files("base-*")
			a.Accept()
			awaitMetric(t, metrics, "findings", 0)
			require.Eventually(t, func() bool { return len(a.Files("base-*")) < len(own) }, time.Minute, time.Millisecond)
		})
	}
}

func TestAStartListsNothingBeforeItServes(t *testing.T) {
	a, s := begin(t)
	s.bump(2)
	s.stop()
	before := a.Listings.Load()
	s = start(t, s.dir, a.Archiver())
	a.Await(s.Archiver)
	require.Equal(t, before+1, a.Listings.Load(), "only the listing in the background")
}

func TestAnEmptyFolder(t *testing.T) {
	a, s := begin(t)
	s.bump(2)
	s.stop()
	dir := filepath.Join(t.TempDir(), "data")
	refuses := func(why string, flags ...string) {
		t.Helper()
		x, _ := withFlags(t, a, flags...)
		requireRefusal(t, dir, x, why)
		require.NoDirExists(t, dir, "`sfc restore` needs a new folder")
	}
	refuses("it has none of the commits in its archive")
	missing := filepath.Join(t.TempDir(), "disk")
	refuses("the folder does not exist", "--restore-if-empty", "--archive", missing)
	refuses("the folder does not exist", "--archive", filepath.Join(missing, "archive"))
	require.NoDirExists(t, missing)
	a.Unreachable.Store(true)
	refuses("unreachable")
	refuses("unreachable", "--restore-if-empty", "--archive-check=false")
	a.Unreachable.Store(false)

	for _, want := range []string{"3", "4"} { // The second start finds a folder with data.
		x, _ := withFlags(t, a, "--restore-if-empty")
		s = start(t, dir, x)
		require.True(t, s.Held())
		require.Equal(t, want, s.call("", "Counter.Bump", "1", ""))
		s.stop()
	}
	x, _ := withFlags(t, a, "--restore-if-empty", "--resume-after-restore")
	s = start(t, "", x)
	require.False(t, s.Held())
	require.Equal(t, "5", s.call("", "Counter.Bump", "1", ""))
	a.Await(x)
	s.stop()
	require.Empty(t, a.Findings())
}

func TestARestoreExplainsNoLaterCommit(t *testing.T) {
	a, s := begin(t)
	s.bump(1)
	a.Await(s.Archiver)
	dir, _, err := a.Restore(archive.Latest, 0)
	require.NoError(t, err)
	s.bump(1)
	s.stop()
	s = start(t, dir, a.Archiver())
	a.Await(s.Archiver)
	require.Contains(t, a.Findings(), "different histories")
}

func TestARestoredServerNoticesThatItsPredecessorRuns(t *testing.T) {
	a, old := begin(t)
	old.bump(1)
	a.Await(old.Archiver)
	dir, _, err := a.Restore(archive.Latest, 0)
	require.NoError(t, err)
	var listsAgain atomic.Bool
	hasGoneOn := make(chan struct{})
	a.BeforeList.Store(new(func() {
		a.BeforeList.Store(new(func() {
			listsAgain.Store(true)
			<-hasGoneOn
		}))
	}))
	start(t, dir, a.Archiver())
	require.Eventually(t, listsAgain.Load, time.Minute, time.Millisecond)
	old.bump(1)
	a.Await(old.Archiver)
	close(hasGoneOn)
	require.Eventually(t, func() bool { return strings.Contains(a.Findings(), "different histories") }, time.Minute, time.Millisecond)
}

func TestAnArchiveWithOnlyAHeaderIsNotEmpty(t *testing.T) {
	a, s := begin(t)
	s.stop()
	for _, file := range a.Files("*-*") {
		require.NoError(t, os.Remove(file))
	}
	require.Len(t, a.Files("*"), 1)
	x, _ := withFlags(t, a, "--restore-if-empty")
	requireRefusal(t, t.TempDir(), x, "it has timelines, but none of their commits")
}

func TestAnEmptyFolderGetsTheChosenHistory(t *testing.T) {
	a, s := begin(t)
	good := s.bump(1)
	s.bump(10)
	s.stop()
	dir, _, err := a.Restore(good, 0)
	require.NoError(t, err)
	for _, want := range []string{"2", "3", "4"} {
		x, _ := withFlags(t, a, "--restore-if-empty")
		s = start(t, dir, x)
		require.Equal(t, want, s.call("", "Counter.Bump", "1", ""))
		a.Await(x)
		s.stop()
		dir = ""
	}
	require.Empty(t, a.Findings())
}

func TestAnAcceptedFindingChoosesNoHistory(t *testing.T) {
	a, dir := outdated(t)
	for range 2 {
		x, _ := withFlags(t, a, "--archive-check=false")
		s := start(t, dir, x)
		a.Await(x)
		s.stop()
	}
	a.Accept()
	x, _ := withFlags(t, a, "--restore-if-empty")
	requireRefusal(t, t.TempDir(), x, "different histories")
}

func TestABackupFileIsChosenOnlyOnce(t *testing.T) {
	a, s := begin(t)
	s.bump(1)
	dir, file := filepath.Join(t.TempDir(), "copy"), filepath.Join(t.TempDir(), "backup.tar")
	require.NoError(t, s.Backup(dir))
	s.bump(1)
	s.stop()
	list, err := backup.Of(dir, gatewaytest.Program().ID, 0, "native")
	require.NoError(t, err)
	var tar bytes.Buffer
	require.NoError(t, list.Write(&tar, dir))
	require.NoError(t, os.WriteFile(file, tar.Bytes(), 0o600))
	newVolume := func() string {
		dir := t.TempDir()
		require.NoError(t, storage.Restore(file, dir, gatewaytest.Program(), gatewaytest.Text(), storage.Options{}, io.Discard))
		return dir
	}
	s = start(t, newVolume(), a.Archiver())
	a.Await(s.Archiver)
	s.stop()
	start(t, s.dir, a.Archiver()).stop()
	require.Empty(t, a.Findings())
	requireRefusal(t, newVolume(), a.Archiver(), "has been restored with this archive before")
	x, _ := withFlags(t, a, "--restore-if-empty")
	require.Equal(t, "2", start(t, "", x).call("", "Counter.Bump", "1", ""))
}

func TestALostSpoolOfUploadedCommitsIsNoFinding(t *testing.T) {
	a, s := begin(t)
	s.bump(2)
	a.Await(s.Archiver)
	dir := copyOf(t, s.dir) // The copy's stamp does not record the last upload.
	s.stop()
	files, _ := filepath.Glob(filepath.Join(dir, archiver.SpoolFolder, "*"))
	for _, file := range files {
		require.NoError(t, os.Truncate(file, 0))
	}
	s = start(t, dir, a.Archiver())
	a.Await(s.Archiver)
	require.Empty(t, a.Findings())
	require.Len(t, a.Files("base-*"), 1)
}

func TestALostErasureIsAFinding(t *testing.T) {
	a, s := begin(t)
	_, err := s.Erase(t.Context(), gatewaytest.Program().Types[0], "nobody")
	require.NoError(t, err)
	awaitBases(t, a, 2)
	s.stop()
	require.NoError(t, os.Remove(a.Files("erasure-*")[0]))
	a.Await(start(t, s.dir, a.Archiver()).Archiver)
	require.Contains(t, a.Findings(), "/erasure-")
}

// The sample has a data folder, and its archive with an accepted refusal and an open finding.
// It must never change.
func TestSampleOfFindings(t *testing.T) {
	t.Parallel()
	a, dir := unpack(t, "testdata/findings-v1.zip")
	require.Contains(t, a.Findings(), "the spool lacked the commits")
	require.Len(t, a.Catalog().OpenFindings(), 1)
	a.Accept()
	_, err := a.Catalog().PlanUnattended()
	require.NoError(t, err, "the headers have the choice")
	require.NoError(t, os.Remove(slices.MinFunc(a.Files("base-*"), byName)))
	x := a.Archiver()
	x.Retention = 200 * 365 * 24 * time.Hour
	s := start(t, dir, x)
	a.Await(x)
	require.Equal(t, "4", s.call("", "Counter.Bump", "1", ""))
	require.Contains(t, a.Findings(), "/base-", "the folder remembers its bases")
	require.NotContains(t, a.Findings(), "different histories", "and the abandoned history")
	if folder.Identity(dir) != "" {
		require.Contains(t, a.Findings(), "in a copy of the data folder")
	}
}

func byName(a, b string) int { return strings.Compare(filepath.Base(a), filepath.Base(b)) }

func TestAnEmptyArchiveBeginsADeployment(t *testing.T) {
	t.Parallel()
	a := archivetest.New(t)
	x, _ := withFlags(t, a, "--restore-if-empty")
	s := start(t, "", x)
	require.False(t, s.Held())
	require.Equal(t, "1", s.call("", "Counter.Bump", "1", ""))
}

func TestAMissingFolderIsNotCreatedAgain(t *testing.T) {
	a, s := begin(t)
	s.stop()
	disk := filepath.Join(t.TempDir(), "disk")
	require.NoError(t, os.Rename(a.Dir, disk))
	x, metrics := withFlags(t, a)
	s = start(t, s.dir, x)
	s.bump(1)
	awaitMetric(t, metrics, "findings", 1)
	require.NoDirExists(t, a.Dir)
	require.NoError(t, os.Rename(disk, a.Dir))
	a.Await(x)
	awaitMetric(t, metrics, "findings", 0)
	require.Equal(t, 1, count(t, a, archive.Latest, 0))
}

func TestLossesAreFindings(t *testing.T) {
	for name, c := range map[string]struct {
		lose func(a *archivetest.Archive, dir string) error
		says string
	}{
		"a power failure": {func(_ *archivetest.Archive, dir string) error {
			files, _ := filepath.Glob(filepath.Join(dir, archiver.SpoolFolder, "0*"))
			return os.Truncate(files[len(files)-1], 0)
		}, "the spool lacked the commits"},
		"the base": {func(a *archivetest.Archive, _ string) error { return os.Remove(a.Files("base-*")[0]) }, "/base-"},
		"the newest commits": {func(a *archivetest.Archive, _ string) error {
			files := a.Files("commits-*")
			return os.Remove(files[len(files)-1])
		}, "/commits-"},
		"an emptied object": {func(a *archivetest.Archive, _ string) error {
			return os.Truncate(slices.MaxFunc(a.Files("commits-*"), byName), 0)
		}, "/commits-"},
		"all objects": {func(a *archivetest.Archive, _ string) error {
			return os.RemoveAll(filepath.Dir(a.Files("timeline")[0]))
		}, "/base-"},
	} {
		t.Run(name, func(t *testing.T) {
			a, s := begin(t)
			s.bump(1)
			a.Await(s.Archiver)
			a.Down.Store(true)
			s.bump(1)
			s.stop()
			require.NoError(t, c.lose(a, s.dir))
			a.Down.Store(false)
			for _, gaps := range []float64{1, 0} { // The finding outlasts a restart.
				x, metrics := withFlags(t, a)
				s = start(t, s.dir, x)
				a.Await(x)
				require.Equal(t, 1.0, metric(t, metrics, "sfc_archive_findings"))
				require.Equal(t, gaps, metric(t, metrics, "sfc_archive_gaps_total"))
				hasEarliest := func() bool { return metric(t, metrics, "sfc_archive_earliest_timestamp_seconds") > 0 }
				// This metric is updated after the lag has dropped to zero, so wait for it.
				require.Eventually(t, hasEarliest, time.Minute, time.Millisecond)
				s.stop()
			}
			require.Contains(t, a.Findings(), c.says)
			require.Equal(t, 2, count(t, a, archive.Latest, 0))
		})
	}
}

func TestErasuresBeyondTheLimitCauseNoListing(t *testing.T) {
	a, s := begin(t)
	erase := func() {
		_, err := s.Erase(t.Context(), gatewaytest.Program().Types[0], "nobody")
		require.NoError(t, err)
		a.Await(s.Archiver)
	}
	for bases := 2; bases <= 4; bases++ {
		erase()
		awaitBases(t, a, bases)
	}
	before := a.Listings.Load()
	for range 10 {
		erase()
	}
	require.LessOrEqual(t, a.Listings.Load()-before, int64(1), "the third erasure may have left one")
}
