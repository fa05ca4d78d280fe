// This file sends the commits in the spool to the store.

package archiver

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"math"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"golang.org/x/time/rate"

	"github.com/stateful-entities/sfc/internal/data/archive"
)

// grace is how long a stopping server waits for the store. The spool keeps the rest for the next start.
const grace = 5 * time.Second

// An upload is the work of a started writer in the background.
type upload struct {
	*Archiver
	w      *Writer
	header archive.Header

	ctx       context.Context // ends a while after the stop
	cancel    context.CancelFunc
	stopping  chan struct{}
	end       atomic.Uint64 // no later commit may be uploaded
	announced atomic.Bool   // the header is in the store
	changed   chan struct{} // has a token if a base may be due
	room      atomic.Int64  // bytes of commits until one may be

	open atomic.Pointer[[]archive.ID] // the open findings at the last listing

	forced *rate.Limiter // limits the bases that erasures force

	// Only maintain uses the next fields.
	intact   []archive.Object
	reported map[archive.ID]time.Time // when each finding was last logged
	alarm    rate.Sometimes           // limits the errors logged for a missing archive folder
	warning  rate.Sometimes           // limits the warnings about failed pruning
	// forks maps the root timeline of each fork to its finding, if that finding was open at the last
	// listing. A fork that keeps growing gets no new finding until its open finding is accepted.
	forks map[archive.ID]archive.ID
}

func startUpload(w *Writer, h archive.Header) *upload {
	u := &upload{Archiver: w.r.a, w: w, header: h, stopping: make(chan struct{}), changed: make(chan struct{}, 1)}
	u.reported, u.forks = map[archive.ID]time.Time{}, map[archive.ID]archive.ID{}
	u.alarm.Interval, u.warning.Interval = time.Hour, time.Minute
	u.forced = rate.NewLimiter(rate.Every(u.Retention/forcedPerRetention), forcedInARow)
	u.ctx, u.cancel = context.WithCancel(w.r.db.Context())
	u.end.Store(math.MaxUint64)
	u.room.Store(minLog)
	u.Log.Info("archiving", "timeline", h.ID().String())
	w.r.uploads.Go(u.run)
	return u
}

func (u *upload) stopAt(position uint64) {
	u.end.Store(position)
	close(u.stopping)
	time.AfterFunc(grace, u.cancel)
}

func (u *upload) run() {
	defer u.cancel()
	var maintaining sync.WaitGroup
	maintaining.Go(func() { u.repeat(u.maintain, u.period(), 60*u.Interval, u.changed) })
	// After a restore, the previous server may still be running. Only its next commits can reveal
	// that, so list the archive again soon.
	if u.followsRestore() {
		defer time.AfterFunc(60*u.Interval, func() { wake(u.changed) }).Stop()
	}
	maintaining.Go(func() { u.repeat(u.awaitAcceptance, 10*u.Interval, 0, nil) })
	u.repeat(u.ship, u.Interval, u.Interval, u.w.filled)
	err := u.ship()
	maintaining.Wait()
	if err == nil && !u.w.progress.get().isRestorable() {
		err = u.maintain()
	}
	if err != nil {
		u.Log.Warn("the archive may lack the last commits", "error", err)
	}
}

// followsRestore reports whether the folder has been restored within the last period.
func (u *upload) followsRestore() bool {
	m, _ := u.w.recall()
	return m.Origin > 1 && slices.ContainsFunc(u.header.Branches, func(b archive.Branch) bool {
		return b.First == m.Origin && archive.Now().Sub(b.Began) < u.period()
	})
}

// period returns the longest time between two listings.
func (a *Archiver) period() time.Duration { return min(time.Hour, a.Retention/checksPerRetention) }

// repeat calls f once in each period and for each token, until the stop. After errors, it backs off up to the given time.
func (u *upload) repeat(f func() error, period, backoff time.Duration, tokens <-chan struct{}) {
	var pause time.Duration
	warning := rate.Sometimes{Interval: time.Minute}
	for {
		next, early := time.After(period), tokens
		if err := f(); err == nil {
			if pause > 0 {
				u.Log.Info("the archive can be updated again")
			}
			pause = 0
		} else {
			u.failures.Add(1)
			warning.Do(func() { u.Log.Warn("the archive cannot be updated, and the server will try again", "error", err) })
			pause = min(max(2*pause, u.Interval), backoff)
			next, early = time.After(pause), nil
		}
		select {
		case <-next:
		case <-early:
		case <-u.stopping:
			return
		case <-u.ctx.Done():
			return
		}
	}
}

// last returns the newest commit, or only the position of the last one that may be uploaded.
func (u *upload) last() archive.Point {
	p := u.w.progress.get().committed
	if end := u.end.Load(); end < p.Position {
		return archive.Point{Position: end}
	}
	return p
}

func (u *upload) write(o archive.Object, content []byte) error {
	o.Timeline = u.header.ID()
	return archive.Write(u.ctx, u.Store, o, content)
}

// ship uploads the commits that precede the call, or declares a gap for them.
func (u *upload) ship() error {
	u.w.shipping.Lock()
	defer u.w.shipping.Unlock()
	if !u.announced.Load() {
		u.createFolder()
		text, _ := json.Marshal(u.header) // it has no type that fails
		if err := u.write(archive.Object{Kind: archive.Start}, text); err != nil {
			return err
		}
		u.announced.Store(true)
	}
	for last := u.last().Position; u.w.progress.get().shipped.Position < last; {
		o, records := u.next()
		if err := u.shipErasures(&o); err != nil {
			return err
		}
		if err := u.write(o, records); err != nil {
			return err
		}
		u.w.progress.update(func(s *positions) {
			s.shipped = archive.Point{Position: o.Last, Time: o.To}
			if o.Kind == archive.Gap {
				s.gap = o.Last
			}
		})
		u.w.r.shipped.Store(o.Last)
		room := u.room.Add(-int64(len(records)))
		if o.Kind == archive.Gap || room < 0 {
			wake(u.changed)
		}
	}
	return nil
}

// createFolder creates the folder of the archive, unless this data folder or a former one has
// already uploaded commits. In that case, a missing archive folder usually means that a disk is not
// mounted.
func (u *upload) createFolder() {
	m, _ := u.w.recall()
	former, err := u.former()
	if err != nil { // The next comparison reports the error.
		return
	}
	hasShipped := u.w.progress.get().shipped.Position >= m.Origin
	formerHasShipped := former != nil && former.Shipped >= former.Memory.Origin
	if u.folder == "" || hasShipped || formerHasShipped {
		return
	}
	mkdir := os.MkdirAll
	if u.w.r.role == Alone && !u.Unchecked { // as in Begin
		mkdir = os.Mkdir
	}
	_ = mkdir(u.folder, 0o750) // The next write reports a failure.
}

// next returns the next object with commits, or a gap if the spool lacks the next commit. If the
// reason for the gap is known, the gap also covers the rest of the spool: a new base can only be
// made of the present state, so no restore could use those commits. The exception is a base that
// has already begun within the spool; the gap then ends at that base.
func (u *upload) next() (archive.Object, []byte) {
	r := u.w.r
	u.w.mu.Lock() // so the file has no commit after last
	r.mu.Lock()
	s, last := u.w.progress.get(), u.last()
	first := s.shipped.Position + 1
	f, found := r.spool.find(first)
	isDropped, isRestored := first <= r.explained, first < u.w.memory.Origin
	resumes := r.spool.firstAfter(first)
	r.mu.Unlock()
	u.w.mu.Unlock()
	if found {
		f.last = min(f.last, last.Position)
		if o, records := r.spool.read(f, first, u.header.Lineage); len(records) > 0 {
			return o, records
		}
	}
	if s.base.Position >= first {
		last = s.base
	}
	gap := archive.Object{Kind: archive.Gap, First: first, Last: last.Position, To: last.Time}
	isSkipped := slices.ContainsFunc(u.header.Branches, func(b archive.Branch) bool { return b.Changed && b.First == first })
	if isDropped || isRestored || isSkipped {
		return gap, nil
	}
	// The stored stamp may be older than the last upload, so the archive may already have the commits
	// that the spool lacks. In that case the rest of the spool continues them, so the gap must end
	// where the spool resumes.
	gap.Last = min(gap.Last, resumes-1)
	return gap.Unexplained(), nil
}

// shipErasures uploads the erasures up to the end of an object, and counts those in it, so that a restore notices if one is missing.
func (u *upload) shipErasures(in *archive.Object) error {
	w := u.w
	it, err := w.r.db.NewIter(&pebble.IterOptions{LowerBound: erasureKey(w.sent + 1), UpperBound: erasureKey(max(w.sent, in.Last) + 1)})
	if err != nil {
		return err
	}
	for ok := it.First(); ok; ok = it.Next() {
		var s stamp
		if err := s.decode(it.Value()); err != nil {
			return errors.Join(err, it.Close())
		}
		o := archive.Object{Kind: archive.Erasure, First: s.Position, Last: s.Position, From: s.Time, To: s.Time, Offset: s.Offset}
		if s.Position >= in.First { // a predecessor has uploaded the others
			if err := u.write(o, it.Value()[binary.Size(s):]); err != nil {
				return errors.Join(err, it.Close())
			}
			in.Number++
		}
		w.mu.Lock()
		w.sent = s.Position
		w.mu.Unlock()
		// Trigger a listing only if the rate limit allows a new base, because listings cost money.
		if u.forced.Tokens() >= 1 {
			wake(u.changed)
		}
	}
	return it.Close()
}
