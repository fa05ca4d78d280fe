// This file serves what operators can do with processes if the executor has a tracker.

package gateway

import (
	"context"
	"net/http"
	"regexp"
	"time"

	"github.com/stateful-entities/sfc/backends/internal/tracker"
	"github.com/stateful-entities/sfc/internal/api"
)

func (h *Handler) describer() *tracker.Describer {
	now := time.Now()
	if h.clock != nil {
		now = h.clock.Now()
	}
	return tracker.NewDescriber(h.tracker, h.program, h.codec, now)
}

// findProcesses returns a page of the list. given has the parameters of the query.
func (h *Handler) findProcesses(ctx context.Context, given map[string]string, after uint64, failed bool) (list []api.Process, next uint64, err error) {
	filter, fail := tracker.ParseFilter(given)
	switch {
	case fail != nil:
		return nil, 0, fail
	case failed && filter.State != "" && filter.State != api.StateFailed:
		return nil, 0, Errorf("InvalidArgument", "query: failed=true contradicts state=%s", filter.State)
	case h.tracker == nil && filter != tracker.Filter{}:
		return nil, 0, errNoTracker
	case h.tracker == nil:
		list, next, err = h.processes.Processes(ctx, after, maxList, failed)
		for i := range list {
			h.hideInternal(&list[i])
		}
		return list, next, err
	case failed:
		filter.State = api.StateFailed
	}
	return h.describer().List(ctx, filter, after, maxList, h.hideInternal)
}

// retryProcess repeats the failed step of a process, or its outside calls that are in their delay.
func (h *Handler) retryProcess(ctx context.Context, id uint64) error {
	err := h.processes.Retry(ctx, id)
	if err != nil && asError(err).Code == "Conflict" && h.tracker != nil {
		d := h.describer()
		if p, unfit, _ := d.Find(ctx, id); p != nil && d.Summary(p, unfit).State == api.StateRetrying {
			return h.tracker.Hasten(ctx, id)
		}
	}
	return err
}

// serveProcess serves GET /v1/processes/ID and POST /v1/processes/ID/cancel.
func (h *Handler) serveProcess(w http.ResponseWriter, r *http.Request, id uint64, cancel bool) {
	if h.tracker == nil {
		writeProblem(w, errNoTracker, "")
		return
	}
	d := h.describer()
	p, unfit, err := d.Find(r.Context(), id)
	if err == nil && cancel {
		if fail := h.cancel(r, p); fail != nil {
			err = fail
		}
	}
	if err != nil || cancel {
		h.done(w, r, err)
		return
	}
	x := d.Dump(p, unfit, allows(r, scopeStates) && !h.isInternal(d.Summary(p, unfit).Entity))
	if r := p.Track.Response; r != nil && r.Err != nil {
		x.Error = h.shown(r.Err).Message
	}
	h.hideInDump(x)
	writeJSON(w, r, map[string]any{"result": x})
}

var entityNames = regexp.MustCompile(`[\pL_][\pL\pN_.]*/\S+`)

// hideInDump removes the names of internal entities and functions.
func (h *Handler) hideInDump(x *api.Dump) {
	hide := func(texts ...*string) {
		for _, text := range texts {
			*text = h.withoutInternal(entityNames.ReplaceAllStringFunc(*text, func(name string) string {
				if h.isInternal(name) {
					return "an internal entity"
				}
				return name
			}))
		}
	}
	h.hideInternal(&x.Process)
	hide(&x.Unreadable)
	for i := range x.History {
		e := &x.History[i]
		if hide(&e.Function, &e.Error); h.isInternal(e.Entity) {
			e.Entity = ""
		}
	}
	for _, g := range x.Goroutines {
		for i := range g.Frames {
			hide(&g.Frames[i].Function)
		}
		if w := g.Waits; w != nil {
			hide(&w.Source)
			for i := range w.Cases {
				hide(&w.Cases[i].Source)
			}
		}
	}
}
