// This file compares a data folder with its archive, and raises a finding for each difference that
// the writer cannot explain.

package archiver

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/stateful-entities/sfc/internal/data/archive"
)

// compare lists the archive, raises the findings of that listing, and then stores what the next
// comparison must remember. The returned catalog has the commits up to the position shipped, unless
// the archive has lost them.
func (u *upload) compare(shipped uint64) (*archive.Catalog, error) {
	m, began := u.w.recall()
	l, err := confirmed(func() (listing, error) { return u.list(shipped, m, began) })
	if errors.Is(err, archive.ErrNoFolder) {
		u.findings.Store(1)
		u.alarm.Do(func() { u.Log.Error("nothing is archived", "error", archive.ErrNoFolder) })
	}
	if err != nil {
		return nil, err
	}
	if len(l.found) > 0 {
		// To a leader whose term has ended, its successor's timeline looks like a fork. Such a leader
		// cannot commit, so an empty commit stops it here, before it raises a false finding.
		if err := u.remember(func(*memory) {}); err != nil {
			return l.Catalog, err
		}
	}
	if err := u.raise(l.Catalog, l.found...); err != nil {
		return nil, err
	}
	maps.DeleteFunc(l.forks, func(_, finding archive.ID) bool { return l.Has(archive.Accepted, finding) })
	u.forks = l.forks
	return l.Catalog, u.remember(func(m *memory) { m.Memory, m.Copy, u.w.listed = l.memory, 0, l.at })
}

// A listing is a catalog of the archive, with the result of comparing it with the folder's memory.
type listing struct {
	*archive.Catalog
	at     time.Time
	memory archive.Memory // for the next comparison
	found  []archive.Finding
	forks  map[archive.ID]archive.ID // see upload.forks
}

// confirmed calls list, and calls it again if the listing has findings, because the listing may
// have overlapped with the pruning of another writer.
func confirmed(list func() (listing, error)) (listing, error) {
	l, err := list()
	if len(l.found) > 0 {
		return list()
	}
	return l, err
}

// list lists the archive, and compares the listing with the memory m. began is the time at which
// the clock in m was read.
func (u *upload) list(shipped uint64, m memory, began time.Time) (l listing, err error) {
	if l.Catalog, err = archive.Load(u.ctx, u.Store, u.header); err != nil {
		return l, err
	}
	l.at = time.Now()
	// The stored clock is that of the last listing, so it can be up to one period old when the server
	// is killed. The restart may take another period.
	clock, tolerance := m.Clock, 2*u.period()
	// A new mirror has no stored clock, so it estimates one from the archive. Otherwise a wrong system
	// clock could make it prune the objects of the other mirrors.
	if clock.Read == 0 {
		clock = l.GuessClock(u.header.ID(), tolerance)
	}
	clock, jumps := clock.Advance(archive.Now(), l.at.Sub(began), tolerance, u.Retention)
	next, losses := l.Compare(archive.View{Lineage: u.header.Lineage, Shipped: shipped, Clock: clock}, m.Memory)
	l.memory, l.found = next, append(losses, jumps...)
	l.forks = maps.Clone(u.forks)
	for _, f := range l.Forks(u.header.ID(), math.MaxUint64, m.Memory) {
		if u.forks[f.Root] == 0 {
			l.found, l.forks[f.Root] = append(l.found, f.Finding), f.ID
		}
	}
	if m.Copy != 0 {
		text := fmt.Sprintf("timeline %v has begun in a copy of the data folder. If the folder was only moved, "+
			"all is well. If the copy is for a test, stop it, and give it another archive", m.Copy)
		l.found = append(l.found, archive.NewFinding(text, "copy", m.Copy))
	}
	other, err := archive.OtherLayout(u.ctx, cmp.Or(u.whole, u.Store), max(u.shards, 1))
	if other != 0 {
		text := fmt.Sprintf("the archive also has the history of a deployment with another number of shards (%d), "+
			"so `sfc restore` needs --timeline. Give each deployment an archive of its own", other)
		l.found = append(l.found, archive.NewFinding(text, "shards", other))
	}
	return l, err
}

// raise stores those of the given findings that the archive does not have yet. It then reports all
// open findings in the metric and the log.
func (u *upload) raise(c *archive.Catalog, found ...archive.Finding) (err error) {
	var unstored []archive.Finding
	for _, f := range slices.DeleteFunc(found, c.Knows) {
		if failed := c.Add(u.ctx, archive.Raised, f); failed != nil {
			unstored, err = append(unstored, f), failed
		}
	}
	open := c.OpenFindings()
	u.open.Store(&open)
	before := u.findings.Swap(int64(len(open) + len(unstored)))
	if before > 0 && len(open)+len(unstored) == 0 {
		u.Log.Info("the archive has no open finding")
	}
	for _, f := range unstored {
		u.report(f.ID, func() archive.Finding { return f })
	}
	for _, id := range open {
		u.report(id, func() archive.Finding {
			f, err := c.Finding(u.ctx, id)
			if err != nil {
				f = archive.Finding{ID: id, Text: err.Error()}
			}
			return f
		})
	}
	return err
}

// report logs a finding, at most once an hour.
func (u *upload) report(id archive.ID, read func() archive.Finding) {
	if last, ok := u.reported[id]; ok && time.Since(last) < time.Hour {
		return
	}
	u.reported[id] = time.Now()
	f := read()
	u.Log.Error("the archive has a finding, and nothing is deleted from it until an operator accepts the finding",
		"finding", f.Text, "accept", f.AcceptCommand(u.Location))
}

// awaitAcceptance triggers a new listing if an operator has accepted all open findings.
func (u *upload) awaitAcceptance() error {
	open := u.open.Load()
	isOpen := func(id archive.ID) bool { return !archive.IsAccepted(u.ctx, u.Store, id) }
	if open == nil || len(*open) == 0 || slices.ContainsFunc(*open, isOpen) {
		return nil
	}
	wake(u.changed)
	return nil
}

// errStopped is returned for an attempt to change the memory after the writer has stopped.
var errStopped = errors.New("the timeline has ended")

// remember commits a change of the memory, in a batch for which [OnlyRemembers] is true.
func (u *upload) remember(change func(*memory)) error {
	w := u.w
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.upload != u {
		return errStopped
	}
	change(&w.memory)
	b := w.r.db.NewBatch()
	err := w.memory.addTo(b)
	if err == nil {
		err = w.stampAndCommit(b, Note{Idle: true})
	}
	return errors.Join(err, b.Close())
}

// readBack reads a base. If the base is damaged, readBack raises a finding.
func (u *upload) readBack(c *archive.Catalog, parts []archive.Object) (isDamaged bool, _ error) {
	err := archive.ReadBack(u.ctx, u.Store, parts)
	if f, ok := errors.AsType[archive.Finding](err); ok {
		u.w.progress.update(func(s *positions) { s.verified = 0 })
		return true, u.raise(c, f)
	}
	if err != nil {
		return false, err
	}
	return false, u.remember(func(m *memory) { m.Base, m.BaseRead = parts[0].First, archive.Now() })
}
