// This file tells a writer what the archive has of its history, and deletes what has expired.

package archive

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"math"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"
)

// A Coverage describes the newest base of a history, and what follows it.
type Coverage struct {
	Base      Object   // the zero value if there is no base, or the base lacks a part
	Parts     []Object // the parts of the base, including Base itself
	Last      uint64   // the last position that can be restored from the base
	Earliest  Time     // the earliest time that can be restored, from any base
	BaseSize  int64
	LogSize   int64 // size of the later commits; each object counts as at least [minObjectSize]
	Erased    bool  // an erasure follows the base
	HasHeader bool

	// Rival is when the newest timeline began that has data of the same origin, unless it is an ancestor that has stopped; 0 if there is none.
	Rival Time
}

// minObjectSize is the fixed cost of reading an object, expressed as roughly the number of bytes
// that a restore could read in the same time.
const minObjectSize = 16 << 10

// Coverage returns the coverage of the timeline whose header was passed to [Load].
func (c *Catalog) Coverage(id ID) (v Coverage) {
	t := c.byID[id]
	v.HasHeader = t.fault == nil && len(t.objects) > 0
	v.Rival = c.rival(t)
	history := t.history()
	spans, err := spansOf(t, history, math.MaxUint64)
	if err != nil {
		return v
	}
	v.Earliest = spans[0].From
	s := spans[len(spans)-1]
	b := s.bases[len(s.bases)-1]
	if b.fault != nil {
		return v
	}
	v.Base, v.Parts, v.Last, v.BaseSize = b.Object, b.parts, s.last, sizeOf(b.parts)
	for _, p := range history {
		if p.First > b.First {
			v.LogSize += max(p.Size, minObjectSize*(1+int64(p.merged)))
			v.Erased = v.Erased || p.Kind == Erasure
		}
	}
	return v
}

// rival returns the value of Coverage.Rival for t.
func (c *Catalog) rival(t *Timeline) (began Time) {
	ancestry := maps.Collect(t.ancestry())
	for _, u := range c.family(t) {
		last, isAncestor := ancestry[u]
		if u.last > last && (!isAncestor || u.latest > t.parted(u)) {
			began = max(began, u.since)
		}
	}
	return began
}

// SignsPerRetention is how many times per retention period an idle writer must commit if it has a
// rival (see Coverage.Rival). These commits are signs of life: they keep the rival from deleting
// the writer's history as abandoned.
const SignsPerRetention = 4

// Prune deletes the objects that have expired, for the writer of a timeline, which must not be uploading a base.
//
// Each history keeps its newest whole base that is older than its own retention, and all that follows. So it never loses its last base.
// Another history of the same origin is abandoned, and is deleted, if it has had no commit for both retentions since the two have parted.
// A writer that has a rival therefore commits from time to time, even if it is idle.
//
// Before it deletes a base, Prune reads the newer bases that are about to replace it. If one of
// them is damaged, Prune deletes nothing, and returns a [Finding].
func (c *Catalog) Prune(ctx context.Context, id ID, now Time) error {
	// An interrupted deletion must leave neither a base without its parts, nor commits without their erasures and their header.
	var stages [4][]Object
	expired, floors := c.expired(c.byID[id], now)
	for _, o := range expired {
		stage := 1
		switch o.Kind {
		case Base:
			stage = 0
		case Erasure:
			stage = 2
		case Start:
			stage = 3
		}
		stages[stage] = append(stages[stage], o)
	}
	for _, b := range floors {
		if len(stages[0]) == 0 || slices.Contains(c.Intact, b.Object) {
			continue
		}
		switch err := readTwice(ctx, c.store, b.parts); {
		// Either another writer has pruned the base, or the next listing will report its loss.
		case errors.Is(err, fs.ErrNotExist):
			return nil
		case isFault(err):
			return damagedBase(b.Object, err)
		case err != nil:
			return err
		}
		c.Intact = append(c.Intact, b.Object)
	}
	for _, objects := range stages {
		if err := c.delete(ctx, objects); err != nil {
			return err
		}
	}
	return nil
}

// delete deletes objects, and stops at the first error.
func (c *Catalog) delete(ctx context.Context, objects []Object) error {
	group, running := errgroup.WithContext(ctx)
	group.SetLimit(parallel)
	for o := range c.packed.expand(objects) {
		if running.Err() != nil {
			break
		}
		group.Go(func() error {
			limited, cancel := context.WithTimeout(running, timeout(0))
			defer cancel()
			if err := c.store.Delete(limited, o.Name()); err != nil {
				return fmt.Errorf("deleting object %q: %w", o.Name(), err)
			}
			return nil
		})
	}
	return cmp.Or(group.Wait(), ctx.Err())
}

// handover is how long a former leader may keep uploading a base after its successor has begun.
const handover = time.Minute

// challenged returns the time since which the writer of t has had a rival. From then on, that
// writer commits regularly if it is still running. The rival is the history own, or an earlier
// mirror of the same cluster. Earlier mirrors count because gateways may get new volumes, and so
// begin new histories, more often than once per retention period.
func (c *Catalog) challenged(t, own *Timeline) Time {
	if t.last == 0 { // A running writer uploads a commit before it begins a base.
		return t.since
	}
	since := own.parted(t)
	for _, u := range c.Timelines {
		if u.mirrors(t) && u.last > 0 && u.since > max(t.since, t.latest) {
			since = min(since, u.since)
		}
	}
	return since
}

// expired returns the objects that no history needs, and the oldest base that each keeps.
func (c *Catalog) expired(own *Timeline, now Time) (expired []Object, floors []base) {
	family, needed := c.family(own), map[*Object]bool{}
	retention := func(t *Timeline) time.Duration { return cmp.Or(t.Header.Retention, own.Header.Retention) }
	floors = append(floors, own.markNeeded(needed, now, retention(own), false))
	hasBase := floors[0].parts != nil
	ancestry := maps.Collect(own.ancestry())
	for _, t := range family {
		last, isAncestor := ancestry[t]
		hasEnded := isAncestor && t.last <= last || t.last > 0 && !t.isHead(Latest)
		mayRun := slices.ContainsFunc(t.children, func(child *Timeline) bool { return child.Copied })
		isGone := len(t.objects) == 0 && !t.isHead(Latest)
		if t == own || isGone || hasEnded && !mayRun {
			continue
		}
		quiet := now.Sub(max(t.since, t.latest, c.challenged(t, own)))
		if !hasBase || quiet <= max(retention(own), retention(t)) {
			floors = append(floors, t.markNeeded(needed, now, retention(t), true))
		}
	}
	for _, t := range family {
		for o, erasures := range t.erasures() {
			for _, e := range erasures {
				needed[e] = needed[e] || needed[o]
			}
		}
		keepsHeader := t == own || now.Sub(t.since) <= retention(t)
		hasJustEnded := slices.ContainsFunc(t.children, func(child *Timeline) bool { return c.began.Sub(child.since).Abs() < handover })
		for i, o := range t.objects {
			if needed[&t.objects[i]] || o.Kind == Part && hasJustEnded {
				keepsHeader = true
			} else if o.Kind != Start {
				expired = append(expired, o)
			}
		}
		if !keepsHeader && len(t.objects) > 0 {
			expired = append(expired, Object{Timeline: t.ID, Kind: Start})
		}
	}
	for _, o := range c.emptied {
		if now.Sub(o.To) > retention(c.byID[o.Timeline]) {
			expired = append(expired, o)
		}
	}
	return expired, floors
}

// markNeeded marks the objects that restore the history of t for a retention, and returns the
// oldest whole base among them, if any. isForeign says that t is not the caller's timeline. The
// parts of an unfinished base are only needed in a foreign timeline, which may be uploading them.
//
// A base is not old if a recent commit precedes it, whatever a wrong clock has written on the base.
// In a foreign history, a commit with a time after now counts as recent too. The reason is that now
// is the [Clock.Trusted] time of the caller, which may lag, and which knows nothing of the jumps in
// a foreign history. For example, a server commits at 12:10, and then writes a base while its clock
// is a month behind. After a restore to 12:00, now is 12:00, but the commit of 12:10 must stay.
//
// In the caller's own history, a commit from the future does not count, because it would stop all
// pruning until its time has come. A foreign history cannot grow for that reason: if its writer
// still runs, that writer prunes it.
func (t *Timeline) markNeeded(needed map[*Object]bool, now Time, retention time.Duration, isForeign bool) (oldest base) {
	from := now.Add(-retention)
	history := t.withoutOldSnapshot(t.history(), from)
	recent := uint64(math.MaxUint64) // the first position of a recent commit
	for _, p := range history {
		if from < p.From && (p.From <= now || isForeign) {
			recent = min(recent, p.First)
		}
	}
	var floor uint64
	finished := map[uint64]bool{}
	for _, b := range basesOf(history) {
		finished[b.First] = true
		switch {
		case b.fault != nil:
		case b.To <= from && b.First < recent:
			oldest, floor = b, b.First
		case oldest.parts == nil:
			oldest = b
		}
	}
	for _, p := range history {
		keep := p.last > floor
		if p.Kind == Base || p.Kind == Part {
			keep = p.First >= floor && (finished[p.First] || isForeign && p.Timeline == t.ID)
		}
		if keep {
			needed[p.Object] = true
		}
	}
	return oldest
}

// withoutOldSnapshot returns the history of a mirror without the part that leads up to a snapshot,
// provided that no restore to a time after from needs that part. That is the case if the snapshot
// is older than from, and is followed by a gap and then by a base. If the part were not dropped, it
// would be kept for as long as new gateways load the snapshot.
func (t *Timeline) withoutOldSnapshot(history []piece, from Time) []piece {
	for a := range t.ancestry() {
		if t.Header.Source == "" || !a.Copied || a.After > from {
			continue
		}
		own := slices.DeleteFunc(slices.Clone(history), func(p piece) bool { return p.last < a.First })
		hasGap := slices.ContainsFunc(own, func(p piece) bool { return p.Kind == Gap && p.First <= a.First })
		hasBase := slices.ContainsFunc(basesOf(own), func(b base) bool { return b.fault == nil })
		if hasGap && hasBase {
			return own
		}
	}
	return history
}

// parted returns when the first timeline began that is in the history of t, and not in that of u.
func (t *Timeline) parted(u *Timeline) (began Time) {
	common := maps.Collect(u.ancestry())
	for a := range t.ancestry() {
		if _, ok := common[a]; ok {
			break
		}
		began = a.since
	}
	return began
}
