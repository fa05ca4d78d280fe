// This file lists and dumps processes.

package tracker

import (
	"cmp"
	"context"
	"strings"
	"time"

	"github.com/stateful-entities/sfc/backends/process"
	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/internal/workflow/dump"
	"github.com/stateful-entities/sfc/internal/workflow/track"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
	"github.com/stateful-entities/sfc/runner/jsonvalue"
)

// A Describer describes the processes of a tracker at one time.
type Describer struct {
	tracker  Tracker
	program  *runner.Program
	codec    *jsonvalue.Codec
	now      time.Time
	attempts map[[3]uint64]process.Attempts // by process, turn and call
}

// NewDescriber returns a describer for the time now.
func NewDescriber(t Tracker, program *runner.Program, codec *jsonvalue.Codec, now time.Time) *Describer {
	return &Describer{tracker: t, program: program, codec: codec, now: now}
}

// attemptsOf returns the failed attempts of the outside calls of p, by their numbers.
func (d *Describer) attemptsOf(p *process.Process) map[uint64]execution.FailedAttempts {
	if !p.IsOutside() {
		return nil
	}
	if d.attempts == nil { // only now, when a mirror has caught up
		d.attempts = map[[3]uint64]process.Attempts{}
		for _, a := range d.tracker.Attempts() {
			d.attempts[[...]uint64{a.Process, a.Turns, a.Call}] = a
		}
	}
	all := map[uint64]execution.FailedAttempts{}
	for _, c := range append([]execution.Call{{Turn: p.CallTurn(), Failed: p.Failed}}, p.Calls...) {
		if a, ok := d.attempts[[...]uint64{p.ID, c.Turn, c.Number}]; ok && a.Count >= c.Failed.Count {
			c.Failed = execution.FailedAttempts{Count: a.Count, Last: a.Last}
		}
		if c.Failed.Count > 0 || c.Failed.Last != "" {
			all[c.Number] = c.Failed
		}
	}
	return all
}

// Summary returns the entry for p in a list. unfit is as for [Tracker].
func (d *Describer) Summary(p *process.Process, unfit error) api.Process {
	s := p.Shown(d.program, d.codec)
	if unfit != nil && !p.Track.HasEnded() { // in this program, its function may stand for another call
		s.Method = dump.FuncName(p.Function)
	}
	for _, a := range d.attemptsOf(p) {
		if cmp.Or(a.Count-s.Attempts, cmp.Compare(a.Last, s.Detail)) > 0 {
			s.Attempts, s.Detail = a.Count, a.Last
		}
	}
	if unfit != nil && p.Failure == nil {
		s.Detail = "this program cannot continue it: " + unfit.Error()
	}
	if p.IsDue() && p.Due.After(d.now) {
		s.Until = p.Due
	}
	switch {
	case p.Track.HasEnded():
		if s.State = api.StateEnded; p.Track.Response != nil && p.Track.Response.Err != nil {
			s.Detail = p.Track.Response.Err.Message
		}
	case p.Failure != nil:
		s.State = api.StateFailed
	case s.Attempts > 0:
		s.State = api.StateRetrying
	case !p.IsOutside() && (p.Untimed || !s.Until.IsZero()):
		s.State = api.StateWaiting
	default:
		s.State = api.StateRunning
	}
	return s
}

// List returns at most limit processes after the given id that match a filter, and the id to continue after, or 0. hide is applied to each before
// the filter, which must not reveal what it removes.
func (d *Describer) List(ctx context.Context, f Filter, after uint64, limit int, hide func(*api.Process)) (list []api.Process, next uint64, err error) {
	err = d.tracker.Each(ctx, f.State == api.StateEnded, after, func(p *process.Process, unfit error) bool {
		bare := *p
		bare.Stack = nil // the filter needs no frames, which take longest to decode
		s := d.Summary(&bare, unfit)
		receiver := s.Entity
		if hide(&s); s.Entity != receiver { // the entities of a hidden receiver are hidden too
			bare.Track = track.Track{}
		}
		stored := s // filters also match the name under which the process is stored
		if f.Function != "" {
			stored.Method = dump.FuncName(p.Function)
			hide(&stored)
		}
		if !f.Matches(&s, &bare.Track, d.now) && !f.Matches(&stored, &bare.Track, d.now) {
			return true
		}
		if len(list) == limit {
			next = list[limit-1].ID
			return false
		}
		if p.Stack != nil {
			s = d.Summary(p, unfit)
			hide(&s)
		}
		list = append(list, s)
		return true
	})
	if err != nil {
		return nil, 0, err
	}
	return list, next, nil
}

// Page implements the method Processes of [execution.ProcessExecutor].
func (d *Describer) Page(ctx context.Context, after uint64, limit int, failed bool) (list []api.Process, next uint64, err error) {
	var f Filter
	if failed {
		f.State = api.StateFailed
	}
	return d.List(ctx, f, after, limit, func(*api.Process) {})
}

// Find returns the process with the given id, even if it has ended. unfit is as for [Tracker].
func (d *Describer) Find(ctx context.Context, id uint64) (found *process.Process, unfit, err error) {
	for _, ended := range []bool{false, true} { // in this order, because it may end meanwhile
		err := d.tracker.Each(ctx, ended, max(id, 1)-1, func(p *process.Process, why error) bool {
			found, unfit = p, why
			return false
		})
		if err != nil {
			return nil, nil, err
		}
		if found != nil && found.ID == id {
			return found, unfit, nil
		}
	}
	return nil, nil, execution.Errorf("NotFound", "no process %d is running, and none has left a history", id)
}

// Dump returns the full description of p. variables says whether it includes values.
func (d *Describer) Dump(p *process.Process, unfit error, variables bool) *api.Dump {
	x := &api.Dump{Process: d.Summary(p, unfit), Variables: variables, Bytes: len(p.Stack), Goroutines: []api.Goroutine{}}
	if p.Track.HasEnded() {
		x.Detail = "" // the field Error has it
	}
	x.History, x.Omitted = history(&p.Track)
	var visible func(*runner.EntityType) bool
	if variables {
		visible = func(ty *runner.EntityType) bool { return !ty.Internal }
	}
	if r := p.Track.Response; r != nil && variables {
		x.Result = r.Result
	}
	if p.Stack == nil {
		return x
	}
	list, err := dump.Goroutines(d.program, p.Stack, visible)
	if err = cmp.Or(unfit, err); err != nil {
		x.Unreadable = err.Error()
		return x
	}
	attempts := d.attemptsOf(p)
	for _, g := range list {
		if w := g.Waits; w != nil && w.Outside {
			w.Attempts, w.Last = attempts[w.Call].Count, attempts[w.Call].Last
		} else if w != nil && !p.Goroutines && p.IsDue() {
			w.Until = p.Due
		}
	}
	x.Goroutines = append(x.Goroutines, list...)
	return x
}

// history returns the steps in a track.
func history(t *track.Track) (list []api.Event, omitted int) {
	steps, omitted := t.Steps()
	list = []api.Event{}
	for _, s := range steps {
		e := api.Event{
			Time: time.Unix(0, s.Time).UTC(), Kind: s.Kind.String(), At: s.At, Function: dump.WaitName(s.Function), Entity: s.Entity,
			Attempts: s.Attempts, Last: s.Last, Error: s.Error,
		}
		if field, access, _ := strings.Cut(e.Function, "$"); access > "a" { // a literal has a number there
			e.Function = field
		}
		if s.Since != 0 {
			e.Since = time.Unix(0, s.Since).UTC()
		}
		list = append(list, e)
	}
	return list, omitted
}
