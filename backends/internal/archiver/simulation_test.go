// This file simulates the life of an archive, with kills, wrong folders, lost objects and wrong
// clocks.
//
// A history is a series of episodes. Each episode begins with an accident, continues with some runs
// of the server that are killed or cut off from the store, and ends with an undisturbed run. Each
// run has its own fake clock. An alert is a refusal to start, a finding or a gap. After an episode:
//
//   - Each archived request within the retention can be restored, or there was an alert.
//   - If a server has continued without an archived request, there was an alert, except after a
//     restore.
//   - If the episode had no accident, there was no alert.
//
// An operator then accepts the findings, and the test gives up only the requests that are lost by
// then. So an alert does not excuse a later loss.

package archiver_test

import (
	"bytes"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/batchrepr"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/internal/archiver"
	"github.com/stateful-entities/sfc/internal/data/archive"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

const (
	retention      = 28 * time.Minute
	listingPeriod  = retention / 28
	uploadInterval = 10 * time.Second
	episodes       = 6
)

func TestSimulation(t *testing.T) {
	t.Parallel()
	histories := sample.Some([]int{40}, 10_000)
	for i := range slices.Max(histories) {
		t.Run(strconv.Itoa(i), func(t *testing.T) { simulate(t, sample.Rand(t, uint64(i))) })
	}
}

// A request is a client's request that the server has acknowledged.
type request struct {
	number, previous int
	real             time.Time
	at               archive.Time // of its commit, by the server's clock
	isArchived       bool         // the server has since reported no lag
	isGivenUp        bool
}

// A world is one history.
type world struct {
	t        *testing.T
	random   *rand.Rand
	root     string
	store    *memoryStore
	folder   *dataFolder
	now      time.Time     // the real time
	offset   time.Duration // how far the server's clock is off
	requests []*request    // the first one stands for the empty state
	snapshot func()        // puts an earlier state of the folder back
	hasLost  bool          // objects were lost; a restored folder may report them again
	// wasOff says that the clock was wrong at some time. A restored folder may then report a gap that
	// has expired.
	wasOff bool
	diary  []string

	isAlerted, mayAlert, mustAlert bool // in this episode
}

func simulate(t *testing.T, random *rand.Rand) {
	w := &world{
		t: t, random: random, root: t.TempDir(), store: &memoryStore{objects: map[string][]byte{}},
		now: time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC), requests: []*request{{}},
	}
	defer func() {
		if t.Failed() {
			t.Log(strings.Join(slices.Concat(w.diary, slices.Sorted(maps.Keys(w.store.objects))), "\n"))
		}
	}()
	w.folder = w.newFolder()
	for i := range episodes {
		w.isAlerted, w.mayAlert, w.mustAlert = false, false, false
		if i > 0 {
			w.accident()
		}
		for range random.IntN(3) {
			w.serve(run{folder: w.folder, retention: retention, steps: random.IntN(4), fuse: 1 + random.IntN(20), isCutOff: random.IntN(4) == 0})
		}
		w.serve(run{folder: w.folder, retention: retention, steps: 1 + random.IntN(5), isCalm: true})
		w.judge()
	}
	if random.IntN(8) == 0 {
		w.outlive()
	}
}

func (w *world) note(format string, args ...any) {
	w.diary = append(w.diary, w.now.Format(time.DateTime)+" "+fmt.Sprintf(format, args...))
}

// clock returns the time on the server's clock.
func (w *world) clock() archive.Time { return archive.Time(w.now.Add(w.offset).Sub(time.Unix(0, 0))) }

func (w *world) newFolder() *dataFolder {
	dir, err := os.MkdirTemp(w.root, "")
	require.NoError(w.t, err)
	return &dataFolder{dir: dir}
}

// copyFolder returns a copy of the files of the server's folder.
func (w *world) copyFolder() *dataFolder {
	f := *w.folder
	f.dir = w.newFolder().dir
	setSpool(w.t, &f, spoolOf(w.t, w.folder))
	return &f
}

// state returns the last request that a folder has.
func (f *dataFolder) state() int {
	n, _ := strconv.Atoi(string(f.keys[string(keyState)])) // An empty folder has 0.
	return n
}

// past returns the requests that have led to a state.
func (w *world) past(state int) (past []*request) {
	for ; state != 0; state = w.requests[state].previous {
		past = append(past, w.requests[state])
	}
	return past
}

func (w *world) accident() {
	before, isWhole := w.past(w.folder.state()), true
	if w.random.IntN(3) == 0 {
		folder, files := *w.folder, spoolOf(w.t, w.folder)
		defer func(into *dataFolder) {
			w.snapshot = func() { // like a snapshot of the disk, which keeps the inodes
				*into, w.folder = folder, into
				setSpool(w.t, into, files)
			}
		}(w.folder)
	}
	switch w.random.IntN(10) {
	case 0, 1:
		if w.snapshot != nil {
			w.note("a snapshot is put back")
			w.snapshot()
			w.mayAlert, isWhole = true, false
		}
	case 2:
		w.note("the volume is empty")
		w.folder, w.mayAlert, isWhole = w.newFolder(), true, false
	case 3:
		w.note("a copy of the folder is tested")
		w.serve(run{folder: w.copyFolder(), retention: retention / 7, steps: 3, isCalm: true})
		w.mayAlert, w.mustAlert, isWhole = true, true, false
	case 4:
		w.note("the folder is moved")
		w.folder, w.mayAlert = w.copyFolder(), true
	case 5:
		w.restore()
		before, isWhole = nil, false
	case 6:
		w.note("the power fails")
		w.serve(run{folder: w.folder, retention: retention, steps: 2, fuse: 2 + w.random.IntN(6), isCutOff: w.random.IntN(2) == 0})
		files, _ := filepath.Glob(filepath.Join(w.folder.dir, archiver.SpoolFolder, "0*"))
		for _, file := range files {
			require.NoError(w.t, os.Truncate(file, int64(w.random.IntN(2)*w.random.IntN(300))))
		}
		w.mayAlert = true
	}
	after := w.past(w.folder.state())
	for _, r := range before {
		w.mustAlert = w.mustAlert || w.isPromised(r) && !slices.Contains(after, r)
	}
	// Lose objects only if the folder knows the whole history. No server can notice the loss of
	// objects that its folder has never known.
	if isWhole && w.random.IntN(3) == 0 {
		w.loseObjects()
	}
	w.changeClock()
}

// restore replaces the folder by one that is restored to a random request, if any can be restored.
func (w *world) restore() {
	candidates := slices.DeleteFunc(slices.Clone(w.requests), func(r *request) bool { return !w.isPromised(r) })
	if len(candidates) == 0 {
		return
	}
	r := candidates[w.random.IntN(len(candidates))]
	w.note("request %d is restored", r.number)
	plan, _ := w.plan(w.catalog(), r)
	require.NotNil(w.t, plan)
	w.folder = w.newFolder()
	w.mayAlert = w.hasLost || w.wasOff
	m := boot(w.t, w.folder, w.store)
	defer m.halt(w.t)
	p, err := plan.Replay(w.t.Context(), func(data []byte) error {
		var b pebble.Batch
		require.NoError(w.t, b.SetRepr(slices.Clone(data)))
		return m.Commit(&b, nil)
	}, func(int64) {})
	require.NoError(w.t, err)
	require.NoError(w.t, archiver.Restored(m, p, plan.Ends()))
}

func (w *world) loseObjects() {
	// The timelines have random names, so sort by the rest of each name, to keep the test
	// reproducible.
	names := slices.SortedFunc(maps.Keys(w.store.objects), func(a, b string) int {
		_, a, _ = strings.Cut(a, "-")
		_, b, _ = strings.Cut(b, "-")
		return strings.Compare(a, b)
	})
	switch first := w.random.IntN(len(names)); w.random.IntN(4) {
	case 0: // The bucket is emptied.
	case 1: // An expiry deletes the oldest objects.
		names = names[:first]
	default:
		names = names[first : first+1]
	}
	w.note("lost: %v", names)
	for _, name := range names {
		delete(w.store.objects, name)
	}
	w.mayAlert, w.hasLost = true, true
	// No server watches the histories that an operator has abandoned.
	own, c := w.past(w.folder.state()), w.catalog()
	for _, r := range w.requests {
		if w.isPromised(r) && !slices.Contains(own, r) {
			plan, _ := w.plan(c, r)
			r.isGivenUp = plan == nil
		}
	}
}

// changeClock sometimes makes the clock wrong or right, or stops the server for long.
func (w *world) changeClock() {
	lengths := []time.Duration{retention / 4, retention, 3 * retention, 30 * 24 * time.Hour}
	length := lengths[w.random.IntN(len(lengths))]
	switch choice := w.random.IntN(12); {
	case w.offset != 0 && choice < 6:
		w.offset = 0
	case w.offset != 0 || choice > 3:
		return
	case choice == 0:
		w.now = w.now.Add(length)
	case choice == 1:
		w.offset = -length
	default:
		w.offset = length
	}
	w.note("the clock is off by %v", w.offset)
	w.mayAlert, w.wasOff = true, w.wasOff || w.offset != 0
}

// A run is the time from the start of a server to its end.
type run struct {
	folder    *dataFolder
	retention time.Duration
	steps     int  // each has a request and a pause
	fuse      int  // see machine
	isCutOff  bool // from the store
	isCalm    bool // no faults; the run ends with a listing and a check of the metrics
}

// serve runs a server. If the server refuses its folder, an operator accepts the refusal.
func (w *world) serve(r run) {
	for attempt := 0; ; attempt++ {
		var refusal error
		synctest.Test(w.t, func(t *testing.T) {
			w.now = w.now.Add(time.Second)
			time.Sleep(time.Until(w.now.Add(w.offset)))
			refusal = w.runServer(t, r)
			w.now = time.Now().UTC().Add(-w.offset)
		})
		if refusal == nil {
			return
		}
		w.note("refused: %v", refusal)
		if !r.isCalm {
			return
		}
		require.Less(w.t, attempt, 1, "an accepted folder is refused")
		w.isAlerted = true
		for id, kind := range w.store.openFindings() {
			if kind == "refused" {
				w.store.accept(w.t, id)
			}
		}
	}
}

func (w *world) runServer(t *testing.T, r run) (refusal error) {
	m := boot(t, r.folder, w.store)
	defer m.halt(t)
	m.isCutOff = r.isCutOff
	m.onDelete = func() {
		assert.NotContains(t, slices.Collect(maps.Values(w.store.openFindings())), "raised", "a deletion despite a finding")
	}
	a, metrics := newArchiver(t, m, r.retention)
	recorder, err := attach(a, m)
	if err != nil {
		return err
	}
	w.note("runs: %+v", r)
	m.fuse = r.fuse
	writer := recorder.NewWriter(func(b *pebble.Batch, o *pebble.WriteOptions) error { return recorder.Commit(b, o, b.Repr()) })
	defer recorder.Close()
	defer writer.Close()
	state, isUp := r.folder.state(), a.Start("") == nil
	var waiting []*request
	pause := func(length time.Duration) {
		time.Sleep(length)
		synctest.Wait()
		if m.life.Err() != nil {
			return
		}
		if lag, _ := a.Lag(); lag == 0 {
			for _, done := range waiting {
				done.isArchived = true
			}
		}
		if gaps := metric(t, metrics, "sfc_archive_gaps_total"); gaps > 0 {
			w.isAlerted = true
		}
	}
	for step := 0; step < r.steps && isUp; step++ {
		// Let the background work finish, so that the next commit is that of the request.
		pause(time.Millisecond)
		next := &request{number: len(w.requests), previous: state, real: time.Now().Add(-w.offset)}
		// A shorter retention means that the run only tests a copy of the folder.
		next.isGivenUp = r.retention < retention
		b := m.NewBatch()
		require.NoError(t, b.Set(keyState, []byte(strconv.Itoa(next.number)), nil))
		length := []time.Duration{time.Second, uploadInterval, retention / 8, retention / 4}[w.random.IntN(4)]
		if err := writer.Commit(b, pebble.Sync, archiver.Note{}); err != nil {
			break
		}
		next.at = m.timeOfLastCommit(t)
		state, w.requests, waiting = next.number, append(w.requests, next), append(waiting, next)
		w.note("request %d at %d", next.number, next.at)
		pause(length + time.Millisecond)
	}
	if !r.isCalm {
		m.die()
		return nil
	}
	pause(listingPeriod + time.Second)
	for range 2 { // A writer with a rival may just have committed.
		pause(uploadInterval)
	}
	assert.True(t, waiting[len(waiting)-1].isArchived)
	if findings := metric(t, metrics, "sfc_archive_findings"); findings > 0 {
		w.isAlerted = true
	}
	return nil
}

func (w *world) catalog() *archive.Catalog {
	c, err := archive.Load(w.t.Context(), w.store)
	require.NoError(w.t, err)
	return c
}

// isPromised reports whether the archive must be able to restore a request.
func (w *world) isPromised(r *request) bool {
	age := w.now.Sub(r.real)
	// For a request in an abandoned history, the archive only knows the age by the commit's timestamp.
	if !slices.Contains(w.past(w.folder.state()), r) {
		age = max(age, w.now.Sub(time.Unix(0, int64(r.at))))
	}
	return r.isArchived && !r.isGivenUp && age < retention
}

// plan returns a plan that restores the state after a request, or nil if there is none. After the
// clock was set back, the request's time may also match another state. The restore then warns, and
// isAmbiguous is true.
func (w *world) plan(c *archive.Catalog, r *request) (_ *archive.Plan, isAmbiguous bool) {
	for _, head := range slices.Backward(c.Timelines) {
		plan, err := c.Plan(r.at, head.ID)
		if err != nil {
			continue
		}
		var state string
		reached, err := plan.Replay(w.t.Context(), func(batch []byte) error {
			for reader := batchrepr.Read(batch); ; {
				_, key, value, ok, err := reader.Next()
				if !ok {
					return err
				}
				if bytes.Equal(key, keyState) {
					state = string(value)
				}
			}
		}, func(int64) {})
		if err == nil && state == strconv.Itoa(r.number) {
			return plan, false
		}
		isAmbiguous = isAmbiguous || err == nil && strings.Contains(fmt.Sprint(plan.Doubts(reached)), "this time twice")
	}
	return nil, isAmbiguous
}

func (w *world) judge() {
	c := w.catalog()
	for _, r := range w.requests {
		if !w.isPromised(r) {
			continue
		}
		plan, isAmbiguous := w.plan(c, r)
		if plan == nil {
			require.True(w.t, w.isAlerted || isAmbiguous, "request %d is lost silently", r.number)
			r.isGivenUp = true
		}
	}
	require.True(w.t, w.isAlerted || !w.mustAlert, "the server goes on silently with the wrong folder")
	for id := range w.store.openFindings() {
		w.note("accepted: %s", w.store.accept(w.t, id))
	}
	require.True(w.t, w.mayAlert || !w.isAlerted, "a needless alert")
}

// outlive checks that the server deletes what has expired, whatever has happened before.
func (w *world) outlive() {
	isFromTheFuture := func(r *request) bool { return r.at > w.clock() }
	if w.offset < 0 || slices.ContainsFunc(w.requests, isFromTheFuture) {
		return // Objects with times in the future do not expire.
	}
	if w.hasLost {
		// An abandoned timeline that has lost its header looks like another folder's data, and is kept.
		return
	}
	old := w.past(w.folder.state())
	w.isAlerted, w.mayAlert, w.mustAlert = false, false, false
	for end := w.now.Add(3 * retention); w.now.Before(end); {
		w.serve(run{folder: w.folder, retention: retention, steps: 8, isCalm: true})
	}
	w.judge()
	for _, r := range old {
		plan, _ := w.plan(w.catalog(), r)
		require.Nil(w.t, plan, "request %d has not expired", r.number)
	}
}
