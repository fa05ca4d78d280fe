// This file decides when a base is due, and writes it.

package archiver

import (
	"bytes"
	"errors"
	"slices"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"github.com/stateful-entities/sfc/internal/data/archive"
)

// How often things happen in one retention.
const (
	basesPerRetention  = 7  // if there are commits
	forcedPerRetention = 28 // bases after erasures, beyond the first forcedInARow
	checksPerRetention = 28 // listings; at least one an hour
)

const forcedInARow = 3

// A base is due when the commits after the last one have logPerBase times its size, and at least minLog bytes. So the time of a
// restore depends on the size of the data, and not on its traffic.
const (
	logPerBase = 4
	minLog     = 256 << 20
)

// partSize is the size of the parts of a base, in bytes before compression.
const partSize = 4 << 20

// readBackEvery is how often the newest base is read back, so that damage is found before a restore
// needs the base.
const readBackEvery = 24 * time.Hour

// maintain compares the archive with what was uploaded. It deletes what has expired, and writes a base if one is due.
func (u *upload) maintain() error {
	shipping := u.ship() // if the store is full, pruning may help
	shipped := u.w.progress.get().shipped.Position
	before, _ := u.w.recall()
	uncompared := u.compareFormer() // An error only stops the pruning.
	c, err := u.compare(shipped)
	isStopped := errors.Is(err, errStopped)
	if err != nil && !isStopped {
		return err
	}
	v, now := c.Coverage(u.header.ID()), archive.Now()
	if v.Last < shipped {
		v.Last = 0
	}
	if !v.HasHeader {
		u.announced.Store(false)
	}
	u.w.progress.update(func(s *positions) { s.verified = v.Last })
	u.earliest.Store(int64(v.Earliest.Sub(0) / time.Second))
	if v.Last == 0 && len(before.Bases) > 0 {
		u.countGap()
	}
	if !isStopped && uncompared == nil {
		u.prune(c) // a store that forbids deletions still gets bases
	}
	if shipping != nil {
		return shipping
	}
	err = u.renew(c, v, now)
	if errors.Is(err, errStopped) {
		return nil
	}
	return errors.Join(err, uncompared)
}

// renew writes a base if one is due, and reads the newest base back to check it. If another
// timeline writes to the archive (see [archive.Coverage.Rival]), renew also makes a commit now and
// then, to show that this writer is still running.
func (u *upload) renew(c *archive.Catalog, v archive.Coverage, now archive.Time) error {
	if reason := u.whyBase(v, now); reason != "" {
		parts, err := u.writeBase(reason)
		if err == nil {
			// If the new base is damaged, do not trigger another listing at once. A store that damages every
			// base then gets only one base per periodic listing.
			_, err = u.readBack(c, parts)
		}
		return err
	}
	last := u.last().Time
	if v.Rival != 0 && (last < v.Rival || now.Sub(last) > u.Retention/archive.SignsPerRetention) {
		u.w.mu.Lock()
		err := u.touch()
		u.w.mu.Unlock()
		if err != nil {
			return err
		}
	}
	m, _ := u.w.recall()
	if m.Base == v.Base.First && now.Sub(m.BaseRead).Abs() < readBackEvery {
		return nil
	}
	isDamaged, err := u.readBack(c, v.Parts)
	if isDamaged {
		wake(u.changed)
	}
	return err
}

// countGap counts and logs a gap, after which only a new base can continue the archive. Further
// calls do nothing until that base is written.
func (u *upload) countGap() {
	if wasCounted := u.isGapCounted.Swap(true); !wasCounted {
		u.gaps.Add(1)
		u.Log.Warn("the archive has a gap, and will continue with a new base: `sfc archive` lists the times")
	}
}

// prune deletes the expired objects, unless a finding is open. After a failure, prune runs again
// with the next listing, and does not download the bases that it has already checked. It does not
// retry sooner, because each attempt costs a listing of all objects.
func (u *upload) prune(c *archive.Catalog) {
	if u.findings.Load() > 0 {
		return
	}
	m, _ := u.w.recall()
	c.Intact, u.intact = u.intact, nil
	err := c.Prune(u.ctx, u.header.ID(), m.Clock.Trusted())
	if f, ok := errors.AsType[archive.Finding](err); ok {
		err = u.raise(c, f)
	}
	if err == nil {
		u.pruningFailed.Store(0)
		return
	}
	u.intact = c.Intact
	u.pruningFailed.Store(1)
	u.failures.Add(1)
	u.warning.Do(func() { u.Log.Warn("the archive cannot be pruned, and the server will try again", "error", err) })
}

// touch makes a commit, unless the upload is stopping. The caller must hold u.w.mu.
func (u *upload) touch() error {
	if u.w.upload != u {
		return nil
	}
	return u.w.touch()
}

// whyBase returns the reason why a base is due, or "".
func (u *upload) whyBase(v archive.Coverage, now archive.Time) string {
	room := max(minLog, logPerBase*v.BaseSize) - v.LogSize
	u.room.Store(max(minLog, room))
	switch {
	case v.Earliest == 0:
		return "the archive has no base yet"
	case v.Last == 0:
		return "no base leads to the newest commit"
	case room < 0:
		return "many commits follow the last base"
	case v.Last > v.Base.First && now.Sub(v.Base.To) > u.Retention/basesPerRetention:
		return "the last base is old"
	case !v.Erased:
		return ""
	}
	if allowed := u.forced.Allow(); !allowed {
		return ""
	}
	return "data was erased"
}

// snapshot returns the state after a commit of this timeline. No earlier base has begun there, so two attempts never share a name.
func (u *upload) snapshot() (*pebble.Snapshot, archive.Point, error) {
	w, r := u.w, u.w.r
	w.mu.Lock()
	defer w.mu.Unlock()
	if err := u.touch(); err != nil {
		return nil, archive.Point{}, err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	p := u.last()
	if r.stamp.Point != p || !r.isExact() || w.progress.get().base == p {
		return nil, p, errors.New("the timeline has ended before its base could begin")
	}
	r.spool.cut() // no object that follows the base has older data
	w.progress.update(func(s *positions) { s.base = p })
	return r.db.NewSnapshot(), p, nil
}

// writeBase uploads the database key by key, and returns the objects of the new base. Unlike a copy
// of the database's files, such a base contains no deleted values, and needs no disk space.
func (u *upload) writeBase(reason string) (parts []archive.Object, err error) {
	snapshot, p, err := u.snapshot()
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, snapshot.Close()) }()
	it, err := snapshot.NewIter(nil)
	if err != nil {
		return nil, err
	}
	o := archive.Object{Timeline: u.header.ID(), Kind: archive.Part, First: p.Position, Last: p.Position, From: p.Time, To: p.Time, Offset: p.Offset}
	var b pebble.Batch
	flush := func() error {
		err := u.persist(func() error { return u.write(o, b.Repr()) })
		// The size of the batch approximates the size of the object. It determines the time limit for
		// reading the object back.
		o.Size = int64(b.Len())
		parts = append(parts, o)
		o.Number++
		b.Reset()
		return err
	}
	for ok := it.First(); ok && err == nil; ok = it.Next() {
		if bytes.Equal(it.Key(), keySeal) || bytes.HasPrefix(it.Key(), prefixErasure) {
			continue
		}
		value, failed := it.ValueAndErr()
		err = errors.Join(failed, b.Set(it.Key(), value, nil))
		if err == nil && b.Len() >= partSize {
			err = flush()
		}
	}
	if err := errors.Join(err, it.Close()); err != nil {
		return nil, err
	}
	if err := u.persist(u.ship); err != nil { // otherwise the commits before the base would look lost
		return nil, err
	}
	o.Kind = archive.Base
	if err := flush(); err != nil {
		return nil, err
	}
	u.Log.Info("a base is archived", "reason", reason, "at", p.Time.String())
	err = u.remember(func(m *memory) { m.Bases = append(slices.Clip(m.Bases), p.Position) })
	u.w.progress.update(func(s *positions) { s.verified = p.Position })
	u.earliest.CompareAndSwap(0, int64(p.Time.Sub(0)/time.Second))
	u.isGapCounted.Store(false)
	return parts, err
}

// persist repeats a failed step of a base, so that a short outage does not waste the earlier steps.
func (u *upload) persist(step func() error) (err error) {
	for range 10 {
		if err = step(); err == nil {
			break
		}
		select {
		case <-time.After(u.Interval):
		case <-u.ctx.Done():
			return err
		}
	}
	return err
}
