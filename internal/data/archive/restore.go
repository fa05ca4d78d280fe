// This file chooses the objects for a restore, and reads them.

package archive

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
)

// A Plan is the way to the state of one history at one time.
type Plan struct {
	Timeline *Timeline
	// Shards has a plan for each shard, if the archive belongs to a mirror with several shards. The
	// other fields are then those of the first shard's plan.
	Shards []*Plan

	catalog  *Catalog
	at       Time
	base     base
	commits  []piece
	overlaps bool // several spans have its time
	cut      *Cut // where a shard's plan ends, instead of at the time at; nil for other plans

	shortened error // a warning, set if this shard makes the other shards' plans end early
}

// Restored is the outcome of a plan.
type Restored struct {
	Point
	Program string
	Version int
	Undone  map[string]Time // the erased entities that are back, or whose records are, and when they were erased
	Unnamed []Time          // of the other erasures that the state lacks; their entities are usually younger than it
	Doubts  []error         // see [Plan.Doubts] and [Plan.Undone]
}

// Plan returns the plan for the state at a time, in the history of a timeline. If id is 0, the archive must have had only one history then.
func (c *Catalog) Plan(at Time, id ID) (*Plan, error) {
	if id != 0 {
		if t := c.byID[id]; t != nil && t.last > 0 {
			return c.plan(at, t)
		}
		return nil, fmt.Errorf("it has no commits of a timeline %v: `sfc archive` lists the timelines", id)
	}
	heads := c.Heads(at)
	if len(heads) == 0 {
		if heads = c.Heads(Latest); len(heads) == 0 {
			return nil, ErrEmpty
		}
		return c.plan(at, heads[0]) // it fails, and says what is there
	}
	var names []string
	for _, t := range heads {
		if t.First == 0 {
			return nil, fmt.Errorf("%w, so it is not known which history the timeline continues: choose one with --timeline", t.fault)
		}
		names = append(names, fmt.Sprintf("%v (until %v)", t.ID, max(t.Began, t.latest)))
	}
	if slices.ContainsFunc(heads[1:], func(t *Timeline) bool { return !t.mirrors(heads[0]) }) {
		return nil, fmt.Errorf("it has different histories, in the timelines %s: compare them with `sfc archive`, and choose one with --timeline", strings.Join(names, ", "))
	}
	return c.planNewest(at, heads)
}

// planNewest returns the plan of a mirror that had come furthest in the feed. Times do not tell that, since a mirror may lag.
func (c *Catalog) planNewest(at Time, mirrors []*Timeline) (*Plan, error) {
	slices.SortStableFunc(mirrors, func(a, b *Timeline) int { return cmp.Compare(b.offsetAt(at), a.offsetAt(at)) })
	var first error
	for _, t := range mirrors {
		p, err := c.plan(at, t)
		switch {
		case err != nil:
			first = cmp.Or(first, err)
		case t.offsetAt(at) == mirrors[0].offsetAt(at):
			return p, nil
		default:
			return nil, fmt.Errorf("%w; --timeline %v restores a mirror that has fewer requests", first, t.ID)
		}
	}
	return nil, first
}

// ErrEmpty is the error for an archive without commits.
var ErrEmpty = errors.New("it is empty, or no archive: name the place that a server has as its option archive")

func (c *Catalog) plan(at Time, t *Timeline) (*Plan, error) {
	history, last := t.history(), t.last
	for a := t; a != nil && a.since > at; a = a.Parent {
		last = a.First - 1
	}
	spans, _ := spansOf(t, history, last)
	i, overlaps := -1, 0
	for j, s := range spans { // their times overlap if the clock was set back
		if s.From <= at && (i < 0 || at == Latest || s.reach(at) > spans[i].reach(at)) {
			i = j
		}
		if s.From <= at && at <= s.To {
			overlaps++
		}
	}
	if i < 0 {
		return nil, c.tooEarly(at, t)
	}
	s := spans[i]
	if s.Next != nil && at > s.To {
		ways := "--at " + s.To.String()
		if i+1 < len(spans) {
			ways += " or --at " + spans[i+1].From.String()
		}
		return nil, fmt.Errorf("after %v, %w: restore with %s", s.To, s.Next, ways)
	}
	for _, next := range cmp.Or(t.at(last), t).children {
		follows := t.at(last+1) == next || next.Parent == t && next.First > last
		if follows && next.Changed && next.After < at && at < next.since {
			return nil, fmt.Errorf("between %v and %v, the data was changed without the archive: restore with --at %[1]v, or to a later time", next.After, next.Began)
		}
	}
	p := &Plan{Timeline: t, catalog: c, at: at, overlaps: overlaps > 1}
	for _, b := range s.bases {
		if b.To <= at {
			p.base = b
		}
	}
	for _, next := range s.commits {
		if next.last <= p.base.First {
			continue
		}
		if next.From > at {
			break
		}
		p.commits = append(p.commits, next)
	}
	return p, p.advise(p.base.Object, p.base.fault)
}

// tooEarly returns the error for a time that no base precedes in the history of t.
func (c *Catalog) tooEarly(at Time, t *Timeline) error {
	for _, head := range append([]*Timeline{t}, c.Heads(Latest)...) {
		if spans, err := head.Spans(); err == nil && spans[0].From > at {
			return fmt.Errorf("it does not reach back to %v: the earliest time is %v", at, spans[0].From)
		}
	}
	_, err := t.Spans()
	return cmp.Or(err, fmt.Errorf("it does not reach back to %v: `sfc archive` lists the times", at))
}

// advise adds the way out to a fault of the object o.
func (p *Plan) advise(o Object, err error) error {
	switch {
	case !isFault(err):
		return err
	case o.Kind == Commits:
		return fmt.Errorf("%w: put back a copy of it, or restore with --at %v", err, o.From-1)
	}
	return fmt.Errorf("%w: put back a copy of it or, to start from an earlier base, move %q away", err, p.base.Name())
}

// Doubts returns the reasons why the state after a commit of the plan may not be the one that the user means.
func (p *Plan) Doubts(reached Point) (doubts []error) {
	t := p.Timeline
	if p.overlaps {
		doubts = append(doubts, errors.New("the server's clock was set back, so the archive has this time twice: check the data"))
	}
	const uploadInterval = time.Second
	beyond := p.at.Sub(reached.Time)
	if p.shortened != nil {
		doubts = append(doubts, p.shortened)
	}
	if p.at != Latest && p.endsAt(reached) && beyond > uploadInterval {
		doubts = append(doubts, fmt.Errorf("this history ends %v before %v: if its server was not idle or stopped then, requests are missing",
			beyond.Round(time.Second), p.at))
	}
	if t.since <= p.at && !t.isHead(p.at) {
		doubts = append(doubts, fmt.Errorf("later timelines continue %v, and are not restored: `sfc archive` lists them", t.ID))
	}
	for a := t.at(reached.Position); a != nil && a.Parent != nil; a = a.Parent {
		isUnforked := a.First > a.Parent.last && len(a.Parent.children) == 1 // otherwise the user has chosen
		if a.Copied && isUnforked && !a.mirrors(a.Parent) && len(a.Parent.objects) > 0 {
			doubts = append(doubts, fmt.Errorf("since %v, this is the history of a copy, as after a recovery: if that was only a test, restore --timeline %v", a.Began, a.Parent.ID))
			break
		}
	}
	for _, u := range p.catalog.Timelines {
		if u.last == 0 && len(u.objects) > 0 && reached.Time < u.Began && u.Began <= p.at {
			doubts = append(doubts, fmt.Errorf("timeline %v began at %v, but the archive has none of its commits", u.ID, u.Began))
		}
	}
	for _, id := range p.catalog.OpenFindings() {
		doubts = append(doubts, fmt.Errorf("a server has raised the finding %v: `sfc archive` shows it", id))
	}
	return doubts
}

// endsAt reports whether the state after the commit reached is the last state in the plan's
// history.
func (p *Plan) endsAt(reached Point) bool {
	if p.cut == nil {
		return reached.Position >= p.Timeline.last
	}
	return !slices.ContainsFunc(p.Timeline.history(), func(next piece) bool { return Cut(next.Offset) > p.cut.Passed() })
}

func (p *Plan) objects() []Object {
	objects := slices.Clone(p.base.parts)
	for _, c := range p.commits {
		objects = append(objects, *c.Object)
	}
	return objects
}

// Ends returns [Catalog.Ends] of the plan's catalog.
func (p *Plan) Ends() map[ID]uint64 { return p.catalog.Ends() }

// Size returns the number of bytes that [Plan.Replay] reads.
func (p *Plan) Size() int64 {
	size := sizeOf(p.objects())
	for _, shard := range p.Shards[min(1, len(p.Shards)):] {
		size += shard.Size()
	}
	return size
}

// Replay passes the write batches that lead from an empty database to the planned state to apply, and returns the last commit. It
// passes the size of each object to done.
func (p *Plan) Replay(ctx context.Context, apply func(batch []byte) error, done func(size int64)) (Point, error) {
	reached, commits := Point{p.base.Timeline, p.base.First, p.base.To, p.base.Offset}, p.commits
	err := readEach(ctx, p.catalog.store, p.objects(), func(o Object, content []byte, err error) error {
		defer done(o.Size)
		if err != nil {
			return p.advise(o, err)
		}
		if o.Kind != Commits {
			return apply(content)
		}
		last := commits[0].last
		commits = commits[1:]
		for position := o.First; position <= last; position++ {
			next, batch, rest := CutRecord(content)
			content = rest
			switch {
			case next.Position != position:
				return p.advise(o, damaged(o))
			case position <= reached.Position:
				continue
			case p.cut == nil && next.Time > p.at, p.cut != nil && Cut(next.Offset) > *p.cut:
				return errReached
			}
			if err := apply(batch); err != nil {
				return err
			}
			reached = next
		}
		return nil
	})
	if err == errReached {
		err = nil
	}
	if err == nil && p.cut != nil && Cut(reached.Offset) != *p.cut {
		err = errNoCut
	}
	return reached, err
}

var errReached = errors.New("the time is reached")
