// This file chooses the objects for a restore, and reads them.

package archive

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// A Plan is the way to the state of one history at one time.
type Plan struct {
	Timeline *Timeline

	catalog *Catalog
	at      Time
	base    base
	commits []piece
}

// Restored is the outcome of a plan.
type Restored struct {
	Point
	Program string
	Version int
	Undone  map[string]Time // the erased entities that are back, or whose records are, and when they were erased
	Unnamed []Time          // of the other erasures that the state lacks; their entities are usually younger than it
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
		names = append(names, fmt.Sprintf("%v (began %v)", t.ID, t.Began))
	}
	if slices.ContainsFunc(heads[1:], func(t *Timeline) bool { return !t.mirrors(heads[0]) }) {
		return nil, fmt.Errorf("it has different histories, in the timelines %s: compare them with `sfc archive`, and choose one with --timeline", strings.Join(names, ", "))
	}
	// Any mirror will do that comes closest to the time.
	reach := func(t *Timeline) Time { return min(at, max(t.latest, t.Began)) }
	slices.SortStableFunc(heads, func(a, b *Timeline) int { return cmp.Compare(reach(b), reach(a)) })
	p, err := c.plan(at, heads[0])
	for _, t := range heads[1:] {
		if err != nil && !isFault(err) && reach(t) == reach(heads[0]) {
			p, err = c.plan(at, t)
		}
	}
	return p, err
}

// ErrEmpty is the error for an archive without commits.
var ErrEmpty = errors.New("it is empty: name the place that a server has as its option archive")

func (c *Catalog) plan(at Time, t *Timeline) (*Plan, error) {
	history, last := t.history(), t.last
	for a := t; a != nil && a.Began > at; a = a.Parent {
		last = a.First - 1
	}
	spans, _ := spansOf(t, history, last)
	i := len(spans) - 1
	for i >= 0 && spans[i].From > at {
		i--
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
	p := &Plan{Timeline: t, catalog: c, at: at}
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

// IsContinued reports whether another timeline had continued that of the plan by its time.
func (p *Plan) IsContinued() bool { return p.Timeline.Began <= p.at && !p.Timeline.isHead(p.at) }

func (p *Plan) objects() []Object {
	objects := slices.Clone(p.base.parts)
	for _, c := range p.commits {
		objects = append(objects, *c.Object)
	}
	return objects
}

// Size returns the number of bytes that [Plan.Replay] reads.
func (p *Plan) Size() int64 { return sizeOf(p.objects()) }

// Replay passes the write batches that lead from an empty database to the planned state to apply, and returns the last commit. It
// passes the size of each object to done.
func (p *Plan) Replay(ctx context.Context, apply func(batch []byte) error, done func(size int64)) (Point, error) {
	reached, commits := Point{p.base.Timeline, p.base.First, p.base.To}, p.commits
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
			case next.Time > p.at:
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
	return reached, err
}

var errReached = errors.New("the time is reached")
