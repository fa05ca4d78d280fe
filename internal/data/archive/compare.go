// This file compares what a data folder remembers of its archive with a new listing of the archive.

package archive

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// A Memory is what a data folder has seen in its archive. It is needed because the archive alone
// does not show whether a missing base has expired or was lost. Nor does the archive show whether
// another history was abandoned, or is the continuation of a folder that is out of date.
//
// Invariant: after a listing, a writer first stores its findings, then stores its Memory, and only
// then deletes anything. So a crash never hides a loss. And a deletion never looks like a loss,
// unless a replicated log loses the batch that contains the Memory.
type Memory struct {
	// Origin is the first position that the folder has written itself, after a restore or as a new
	// folder.
	Origin uint64 `json:"origin"`
	Choice Choice `json:"choice,omitzero"`
	// Others has the last position of each timeline that the folder's lineage lacks, or includes only
	// in part. The commits up to that position need no new finding: they are explained, or have
	// already caused one.
	Others map[ID]uint64 `json:"others,omitempty"`

	Floor uint64   `json:"floor,omitempty"` // the earlier positions have expired
	Bases []uint64 `json:"bases,omitempty"` // the positions of the whole bases from Floor on
	Holes []uint64 `json:"holes,omitempty"` // the first position of each reported loss from Floor on

	Clock Clock `json:"clock"`
}

// A Fork is a history other than that of a data folder, with commits that the folder's [Memory]
// does not explain.
type Fork struct {
	Finding
	Root ID // the first timeline of that history with a commit that the folder lacks

	head      *Timeline
	continues bool // that history has all commits of the folder, and more
}

// Forks returns the forks for a data folder that has the history of the timeline id up to the given
// position, and whose memory is m.
func (c *Catalog) Forks(id ID, position uint64, m Memory) (forks []Fork) {
	own := cmp.Or(c.byID[id], &Timeline{})
	ours := maps.Collect(own.ancestry())
	ours[own] = position
	for _, head := range c.Heads(Latest) {
		root, shared := head.partFrom(ours)
		isKnown := head.last <= max(ours[head], m.Others[head.ID])
		isAbandoned := shared < m.Origin && m.Choice.abandons(head)
		if isKnown || isAbandoned || head.leadsToMirrorOf(own) {
			continue
		}
		relation := "have the data of different folders"
		if shared > 0 {
			relation = fmt.Sprintf("are different histories, which part after commit %d", shared)
		}
		text := fmt.Sprintf("timeline %v, whose server has found this, and timeline %v, which goes until %v, %s. "+
			"Stop a server that has the wrong data, and restore the right timeline if no server has it",
			id, head.ID, max(head.Began, head.latest), relation)
		f := NewFinding(text, "fork", head.ID, head.last, m.Clock.Read)
		forks = append(forks, Fork{f, root.ID, head, shared > 0 && shared == position})
	}
	return forks
}

// partFrom finds where the history of t diverges from another history. ours has the timelines of
// the other history, as [Timeline.ancestry] returns them. first is the earliest timeline in the
// history of t with a commit that the other history lacks. shared is the last position that both
// histories have in common.
func (t *Timeline) partFrom(ours map[*Timeline]uint64) (first *Timeline, shared uint64) {
	for a, last := range t.ancestry() {
		limit, isShared := ours[a]
		switch {
		case isShared && last > limit:
			return a, limit
		case isShared:
			return first, last
		}
		first = a
	}
	return first, 0
}

// leadsToMirrorOf reports whether t or a descendant of t mirrors the same cluster as u. The
// descendants matter because the header of t itself may be missing from the archive.
func (t *Timeline) leadsToMirrorOf(u *Timeline) bool {
	leads := func(child *Timeline) bool { return child.leadsToMirrorOf(u) }
	return t.mirrors(u) || t.Header.Source == "" && slices.ContainsFunc(t.children, leads)
}

// Behind returns a finding if the archive has newer commits than a folder whose last commit is p.
// The catalog must be loaded with the folder's lineage. A folder without commits has the zero
// Point.
func (c *Catalog) Behind(p Point, m Memory) (_ Finding, isBehind bool) {
	var heads []ID
	newest, hasCopy := Time(0), false
	for _, f := range c.Forks(p.Timeline, p.Position, m) {
		if f.continues || f.head.latest > p.Time {
			heads, newest = append(heads, f.head.ID), max(newest, f.head.latest)
			root := c.byID[f.Root]
			hasCopy = hasCopy || root.Copied && root.Parent != nil && m.Origin <= p.Position
		}
	}
	text := fmt.Sprintf("it ends at %v, but its archive has commits until %v", p.Time, newest)
	if hasCopy {
		text += ", from a copy or a restore of this folder, which may only be a test"
	}
	if p.Position == 0 {
		text = fmt.Sprintf("it has none of the commits in its archive, which go until %v", newest)
	}
	return NewFinding(text, "behind", p.Timeline, p.Position, heads), len(heads) > 0
}

// HasNews reports whether a store may have commits that a data folder has not seen. The folder has
// the lineage l, ends at the position last, and has uploaded its commits up to shipped. Unlike a
// full listing, HasNews makes only a few requests, however large the archive is. limit is the
// timeout of each request.
func HasNews(ctx context.Context, s Store, l Lineage, shipped, last uint64, m Memory, limit time.Duration) (bool, error) {
	names := func(prefix, after string) ([]string, error) {
		limited, cancel := context.WithTimeout(ctx, limit)
		defer cancel()
		return s.Names(limited, prefix, after)
	}
	folders, err := names("", "")
	isNewTimeline := func(folder string) bool {
		id, err := ParseID(folder)
		_, isKnown := m.Others[id]
		return err == nil && !isKnown && !l.has(id)
	}
	if err != nil || slices.ContainsFunc(folders, isNewTimeline) {
		return err == nil, err
	}
	isNewObject := func(name string) bool {
		o, ok := parseName(name)
		return ok && o.Last > last
	}
	for _, kind := range []Kind{Commits, Base} {
		prefix := l.ID().String() + "/" + kindNames[kind] + "-"
		objects, err := names(prefix, fmt.Sprintf("%s%012d", prefix, shipped))
		if err != nil || slices.ContainsFunc(objects, isNewObject) {
			return err == nil, err
		}
	}
	return false, nil
}

// A View is what the writer of a timeline knows at the time of a listing.
type View struct {
	Lineage
	// Shipped is the position up to which all commits had been uploaded or given up before the
	// listing.
	Shipped uint64
	Clock   Clock
}

// Compare compares the catalog with the previous memory m, and returns the new memory. If objects
// are missing, and m does not explain why, Compare also returns a finding.
func (c *Catalog) Compare(v View, m Memory) (Memory, []Finding) {
	own := c.byID[v.ID()]
	history := own.history()
	next := Memory{Origin: m.Origin, Choice: m.Choice, Others: map[ID]uint64{}, Clock: v.Clock}
	ours := maps.Collect(own.ancestry())
	for _, t := range c.Timelines {
		if t.last > ours[t] || len(t.objects) > 0 && !v.has(t.ID) {
			next.Others[t.ID] = max(t.last, m.Others[t.ID])
		}
	}
	oldest := own.markNeeded(map[*Object]bool{}, v.Clock.Trusted(), own.Header.Retention, false)
	floor := c.floor(own, history, m, v.Clock)
	next.Floor = max(floor, oldest.First)

	lost := map[uint64]error{}
	for _, position := range m.Bases {
		if position >= floor {
			lost[position] = &Fault{fmt.Sprintf("%v/base-%012d-*", cmp.Or(own.at(position), own).ID, position), "missing"}
		}
	}
	bases := basesOf(history)
	for _, b := range bases {
		if b.fault == nil || b.isDamaged { // A damaged base has a finding of its own.
			delete(lost, b.First)
		}
		if b.fault == nil && b.First >= next.Floor {
			next.Bases = append(next.Bases, b.First)
		}
	}

	holes := own.holes(history, v.Shipped)
	// Until a history has its first base, only its first object shows that the archive has the history
	// at all. So the absence of that object counts as a hole.
	awaitsBase := m.Floor < m.Origin && len(bases) == 0 && v.Shipped >= m.Origin
	hasFirstObject := len(history) > 0 && history[0].First <= m.Origin
	if awaitsBase && !hasFirstObject {
		holes[m.Origin] = own.lacks(history, m.Origin)
	}
	for _, position := range slices.Sorted(maps.Keys(holes)) {
		if position > floor && !slices.Contains(m.Holes, position) {
			lost[position] = holes[position]
		}
		if position > next.Floor {
			next.Holes = append(next.Holes, position)
		}
	}
	if len(lost) == 0 {
		return next, nil
	}
	return next, []Finding{lossOf(lost, m.Clock.Read)}
}

// floor returns the position before which the history of own may lack objects without a loss. That
// is m.Floor, unless the writer of another history may have pruned the history of own further.
func (c *Catalog) floor(own *Timeline, history []piece, m Memory, clock Clock) uint64 {
	if c.rival(own) == 0 {
		return m.Floor
	}
	floor, from := m.Floor, clock.Trusted().Add(-own.Header.Retention)
	// While this mirror is stopped, other mirrors keep running, and may delete its history as
	// abandoned.
	if own.Header.Source != "" {
		from = clock.Read.Add(-own.Header.Retention)
		if own.lastSign(m.Clock.Read) <= from {
			floor = max(floor, own.First+1)
		}
	}
	for _, b := range basesOf(history) {
		if b.fault == nil && b.To <= from {
			floor = max(floor, b.First)
		}
	}
	return floor
}

// lastSign returns the time of the last sign of life of t, from which other mirrors measure how
// long t has been silent. That is the time of its last commit before it stopped, but not later than
// listed, the time of its last listing.
//
// The result is also at most a third of the retention period before listed. While a writer runs and
// has a rival, its last commit is never older than that: the bound covers the time between two
// signs of life, plus one more listing.
func (t *Timeline) lastSign(listed Time) Time {
	last := listed
	for a := range t.ancestry() {
		if a.Began > listed {
			last = min(last, a.After)
		}
	}
	return max(last, listed.Add(-t.Header.Retention/(SignsPerRetention-1)))
}

// holes returns the positions up to shipped at which the history of t lacks an object, each with
// the reason. It leaves out the gaps whose reason the writer knew, and the bases that already have
// a finding.
func (t *Timeline) holes(history []piece, shipped uint64) map[uint64]error {
	holes := map[uint64]error{}
	spans, _ := spansOf(t, history, shipped)
	for _, s := range spans {
		end := s.last + 1
		explains := func(p piece) bool { return p.isExplainedGap() && p.First <= end && end <= p.last }
		if end <= shipped && !slices.ContainsFunc(history, explains) {
			holes[end] = t.lacks(history, end)
		}
		if holes[end] == errNotArchived {
			holes[end] = fmt.Errorf("the spool lacked the commits after %v, as after a power failure or a full spool", s.To)
		}
		for _, b := range s.bases {
			if b.fault != nil && !b.isDamaged {
				holes[b.First] = b.fault
			}
		}
	}
	for a, last := range t.ancestry() {
		for o, found := range a.erasures() {
			if o.Last <= min(last, shipped) && len(found) < int(o.Number) {
				holes[o.First] = lostErasure(*o)
			}
		}
	}
	return holes
}

// lossOf returns a single finding for all objects that have been lost since the listing at the time
// since.
func lossOf(lost map[uint64]error, since Time) Finding {
	const maxReasons = 3
	var reasons []string
	for _, position := range slices.Sorted(maps.Keys(lost)) {
		reasons = append(reasons, lost[position].Error())
	}
	text := strings.Join(reasons[:min(len(reasons), maxReasons)], "; ")
	if len(reasons) > maxReasons {
		text += fmt.Sprintf("; and %d more", len(reasons)-maxReasons)
	}
	text = "the archive is incomplete: " + text + ". Put back copies of missing objects if you " +
		"have any, and check that the archive is the right one and has no expiry"
	return NewFinding(text, "loss", since, reasons)
}
