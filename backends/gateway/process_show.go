// This file serves what operators can do with processes if the executor has a tracker.

package gateway

import (
	"context"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/stateful-entities/sfc/backends/internal/tracker"
	"github.com/stateful-entities/sfc/internal/http/api"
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
	if err == nil && cancel && p.Track.HasEnded() {
		err = Errorf("NotFound", "process %d has ended: there is nothing to cancel", id)
	} else if err == nil && cancel {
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

var (
	typeBeforeKey = regexp.MustCompile(`[\pL_][\pL\pN_.]*/`)
	afterKey      = regexp.MustCompile(` (does not exist|exists already)$`)
)

// withoutInternalKeys removes the keys of internal entities from a message. A key can be any text, so of what follows, only known endings stay.
func (h *Handler) withoutInternalKeys(text string) string {
	for _, at := range typeBeforeKey.FindAllStringIndex(text, -1) {
		if h.isInternal(text[at[0]:at[1]]) {
			return text[:at[0]] + "an internal entity" + afterKey.FindString(text)
		}
	}
	return text
}

// wasRequested reports whether function is the one that a client has called as the process p, or a literal in it. Its name is no secret, even if
// an upgrade has left only its old code.
func (h *Handler) wasRequested(p *api.Process, function string) bool {
	name, _, _ := strings.Cut(function, "$")
	return p.Called && name == p.Method && !h.isInternal(name[:max(0, strings.LastIndexByte(name, '.'))])
}

// hideInDump removes the names of internal entities and functions, and the variables in the methods of such entities.
func (h *Handler) hideInDump(x *api.Dump) {
	hide := func(texts ...*string) {
		for _, text := range texts {
			*text = h.withoutInternal(h.withoutInternalKeys(*text))
		}
	}
	h.hideInternal(&x.Process)
	hide(&x.Unreadable)
	for i := range x.History {
		e := &x.History[i]
		if !h.wasRequested(&x.Process, e.Function) {
			hide(&e.Function)
		}
		if hide(&e.Error); h.isInternal(e.Entity) {
			e.Entity = ""
		}
	}
	for _, g := range x.Goroutines {
		inside := false // such a method passes its state to the functions that it calls
		for i, f := range slices.Backward(g.Frames) {
			if inside = inside || h.isInternal(f.Function[:max(0, strings.LastIndexByte(f.Function, '.'))]); inside {
				g.Frames[i].Variables = nil
			}
			if !h.wasRequested(&x.Process, f.Function) {
				hide(&g.Frames[i].Function)
			}
		}
		if w := g.Waits; w != nil {
			if hide(&w.Source); inside {
				w.Arguments = nil
			}
			for i := range w.Cases {
				hide(&w.Cases[i].Source)
			}
		}
	}
}
