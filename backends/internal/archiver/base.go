// This file decides when a base is due, and writes it.

package archiver

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"github.com/stateful-entities/sfc/internal/data/archive"
)

// How often things happen in one retention.
const (
	basesPerRetention  = 7  // if there are commits
	forcedPerRetention = 28 // bases after erasures, beyond the first forcedInARow
	checksPerRetention = 28 // listings; at least one an hour
	signsPerRetention  = 4  // commits of an idle writer that has a rival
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

// maintain compares the archive with what was uploaded. It deletes what has expired, and writes a base if one is due.
func (u *upload) maintain() error {
	shipping := u.ship() // if the store is full, pruning may help
	shipped := u.w.progress.get().shipped.Position
	c, err := archive.Load(u.ctx, u.Store, u.header)
	if err != nil {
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
	if len(v.Strangers) > 0 {
		u.strangers.Do(func() {
			u.Log.Warn("the archive also has other data, which is never deleted, so a restore needs --timeline: "+
				"restore that data if this server should have it, or else give each its own archive", "timelines", fmt.Sprint(v.Strangers))
		})
	}
	pruning := u.prune(c, now) // a store that forbids deletions still gets bases
	if shipping != nil {
		return shipping
	}
	if reason := u.whyBase(v, now); reason != "" {
		return cmp.Or(u.writeBase(reason), pruning)
	}
	last := u.last().Time
	if v.Rival != 0 && (last < v.Rival || now.Sub(last) > u.Retention/signsPerRetention) {
		u.w.mu.Lock()
		defer u.w.mu.Unlock()
		return cmp.Or(u.touch(), pruning)
	}
	return pruning
}

// prune deletes what has expired. While that fails, it downloads each base only once.
func (u *upload) prune(c *archive.Catalog, now archive.Time) error {
	c.Intact, u.intact = u.intact, nil
	err := c.Prune(u.ctx, u.header.ID(), now)
	if err != nil {
		u.intact = c.Intact
	}
	return err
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

// writeBase uploads the database key by key. Unlike its files, that has no deleted values, and needs no room on the disk.
func (u *upload) writeBase(reason string) (err error) {
	snapshot, p, err := u.snapshot()
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, snapshot.Close()) }()
	it, err := snapshot.NewIter(nil)
	if err != nil {
		return err
	}
	o := archive.Object{Kind: archive.Part, First: p.Position, Last: p.Position, From: p.Time, To: p.Time, Offset: p.Offset}
	var b pebble.Batch
	for ok := it.First(); ok && err == nil; ok = it.Next() {
		if bytes.Equal(it.Key(), keySeal) || bytes.HasPrefix(it.Key(), prefixErasure) {
			continue
		}
		value, failed := it.ValueAndErr()
		err = errors.Join(failed, b.Set(it.Key(), value, nil))
		if err == nil && b.Len() >= partSize {
			err = u.persist(func() error { return u.write(o, b.Repr()) })
			o.Number++
			b.Reset()
		}
	}
	if err := errors.Join(err, it.Close()); err != nil {
		return err
	}
	if err := u.persist(u.ship); err != nil { // otherwise the commits before the base would look lost
		return err
	}
	o.Kind = archive.Base
	if err := u.persist(func() error { return u.write(o, b.Repr()) }); err != nil {
		return err
	}
	u.w.progress.update(func(s *positions) { s.verified = p.Position })
	u.Log.Info("a base is archived", "reason", reason, "at", p.Time.String())
	return nil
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
