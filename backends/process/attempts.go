// This file lets operators see and hasten the attempts of outside calls.

package process

import (
	"context"
	"maps"
	"slices"

	"github.com/stateful-entities/sfc/internal/workflow/track"
)

// Attempts returns the failed attempts of the outside calls for which processes wait.
func (s *Scheduler) Attempts() (list []Attempts) {
	for _, p := range s.calls.all {
		p.mu.Lock()
		list = slices.AppendSeq(list, maps.Values(p.attempts))
		p.mu.Unlock()
	}
	return list
}

// Hasten ends the delays before the next attempts of the outside calls of a process.
func (s *Scheduler) Hasten(ctx context.Context, id uint64) error {
	return s.Do(ctx, func() error {
		for i, d := range s.calls.delayed {
			if d.process == id && d.hangs == nil {
				s.calls.delayed[i].at = s.clock()
			}
		}
		for _, p := range s.calls.all {
			p.mu.Lock()
			for call, a := range p.attempts { // its delay may be about to begin
				if call.process == id {
					a.hastened = true
					p.attempts[call] = a
				}
			}
			for call, timer := range p.delays {
				if call.process == id && timer.Stop() {
					timer.Reset(0)
				}
			}
			p.mu.Unlock()
		}
		return nil
	})
}

// tellAttempts adds the failed attempts of the calls of goroutines to the track of p.
func (c *caller) tellAttempts(p *Process) {
	for _, call := range p.Calls {
		if pkg := c.packages[call.Function]; pkg != nil && !p.CountOnly && len(p.Track.Outcomes) < 2*track.MaxSteps {
			if a := pkg.noted(callID{p.ID, call.Turn, call.Number}); a.Count > 0 {
				p.Track.Tell(track.Outcome{Call: call.Number, Attempts: a.Count, Last: a.Last})
			}
		}
	}
}
