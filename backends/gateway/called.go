// This file lets clients call, start, attach to and cancel the functions with the directive //sfc:process.

package gateway

import (
	"cmp"
	"context"
	"encoding/json"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/backends/internal/tracker"
	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/internal/workflow/called"
	"github.com/stateful-entities/sfc/runner/execution"
)

const (
	// longestWait is how long one HTTP request waits for a process. It is below readTimeout, and below the timeouts of usual proxies.
	longestWait = 25 * time.Second
	// waiterMemory is what a caller who waits counts toward the memory for requests, which so bounds their number.
	waiterMemory = 8 << 10
)

var errNoTracker = Errorf("Unimplemented", "this target keeps no results and histories of processes")

// A preference is what a client asks for in the header Prefer (RFC 7240).
type preference struct {
	async bool // respond with status 202 when the wait ends
	wait  time.Duration
}

// preferenceIn parses the values of the header. It ignores what it does not know, as the RFC demands.
func preferenceIn(values []string) (p preference) {
	p.wait = -1
	for item := range strings.SplitSeq(strings.ToLower(strings.Join(values, ",")), ",") {
		item, _, _ = strings.Cut(item, ";")
		name, value, _ := strings.Cut(item, "=")
		seconds, err := strconv.ParseUint(strings.Trim(value, ` "`), 10, 32)
		if name = strings.TrimSpace(name); name == "wait" && err == nil && p.wait < 0 {
			p.wait = min(time.Duration(seconds)*time.Second, longestWait)
		}
		p.async = p.async || name == "respond-async"
	}
	if p.wait < 0 && !p.async {
		p.wait = longestWait
	}
	return p
}

// preferenceOf returns the values of the header that a line of a stream stands for.
func preferenceOf(x *api.Line) (values []string) {
	if x.Async {
		values = append(values, "respond-async")
	}
	if x.Wait > 0 {
		values = append(values, "wait="+strconv.FormatUint(uint64(x.Wait), 10))
	}
	return values
}

// waitFor returns the context that ends a client's wait for a process.
func (h *Handler) waitFor(ctx context.Context, r *http.Request, p preference) (context.Context, func()) {
	ctx, cancel := context.WithTimeout(ctx, p.wait)
	stop := context.AfterFunc(h.ending(r), cancel)
	return ctx, func() { stop(); cancel() }
}

// attach must precede a request that starts a process.
func (h *Handler) attach(x *exchange) *sfc.Error {
	if h.tracker == nil {
		return new(*errNoTracker)
	}
	if err := Take(x.ctx, waiterMemory); err != nil {
		return new(*asError(err))
	}
	x.req.StartOnly, x.call = true, tracker.Attach(h.tracker, x.req.ID)
	return nil
}

// follow replaces the executor's response to x by that of its process. An earlier version of the function may have started one, too.
func (h *Handler) follow(x *exchange) {
	if x.call == nil {
		if h.tracker == nil || !x.req.Client || !tracker.MayHaveStarted(x.resp) {
			return
		}
		x.call = tracker.Attach(h.tracker, x.req.ID)
	}
	defer x.call.Close()
	p := preferenceIn(x.prefer)
	if x.async = p.async; !x.deadline.IsZero() {
		p.wait = min(p.wait, time.Until(x.deadline))
	}
	wait, stop := h.waitFor(x.ctx, x.origin, p)
	defer stop()
	x.call.StartOnly = p.async && p.wait <= 0
	x.resp = x.call.Follow(x.ctx, wait, h.program, h.codec, &x.req, x.resp)
}

// respondRunning tells a client that the process of its request has not returned, and where it can wait.
func (h *Handler) respondRunning(w http.ResponseWriter, share *share, id string, async bool) {
	location := h.prefix + "/v1/requests/" + strings.ReplaceAll(url.PathEscape(id), ".", "%2E") + "/result"
	w.Header().Set("Location", location)
	if !async {
		p := problemOf(tracker.ErrRunning)
		p.ID, p.Location = id, location
		p.writeCounted(w, share)
		return
	}
	text, _ := json.Marshal(map[string]string{"id": id, "location": location}) // any string can be encoded
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Preference-Applied", "respond-async")
	w.WriteHeader(http.StatusAccepted)
	_, _ = w.Write(append(text, '\n'))
}

// serveCalled serves GET /v1/requests/ID/result and POST /v1/requests/ID/cancel. To any other caller, the request does not exist.
func (h *Handler) serveCalled(w http.ResponseWriter, r *http.Request, id string, cancel bool) {
	id, fail := h.meantID(r.Context(), id)
	if fail = cmp.Or(fail, CheckID(id)); fail != nil {
		writeProblem(w, fail, "")
		return
	}
	h.serveCall(w, r, id, r.URL.Query().Get("method"), cancel)
}

// serveCall is like serveCalled for a valid id. Unless function is empty, the request must have called it.
func (h *Handler) serveCall(w http.ResponseWriter, r *http.Request, id, function string, cancel bool) {
	x := &exchange{ctx: r.Context(), req: Request{ID: id}}
	if fail := h.webhooks.refusal(r, &x.req, false); fail != nil {
		writeProblem(w, fail, id)
		return
	}
	if fail := h.attach(x); fail != nil {
		writeProblem(w, fail, id)
		return
	}
	defer x.call.Close()
	x.call.Check = func(p *execution.Process) *sfc.Error { return checkCaller(r, id, p.Caller, p.Track.Called) }
	p, fail := x.call.Read(r.Context())
	resp, prefers := Response{ID: id, Err: fail}, preferenceIn(r.Header.Values("Prefer"))
	switch {
	case fail != nil:
	case p == nil:
		resp = h.withoutProcess(r, id, cancel)
	case function != "" && function != p.Track.Called:
		resp.Err = Errorf("InvalidArgument", "request %q has called %s, not %q", id, p.Track.Called, function)
	case cancel:
		resp.Err = h.cancel(r, p)
	default:
		wait, stop := h.waitFor(r.Context(), r, prefers)
		defer stop()
		resp = x.call.Wait(wait, p)
	}
	if w.Header().Set("Cache-Control", "no-store"); resp.Err == tracker.ErrRunning {
		h.respondRunning(w, shareOf(r), id, prefers.async && !cancel)
		return
	}
	h.respond(w, shareOf(r), resp)
}

func checkCaller(r *http.Request, id, caller, function string) *sfc.Error {
	switch {
	case caller != callerOf(r):
		return execution.NotRecorded(id)
	case !allows(r, function):
		return denied(r, function)
	}
	return nil
}

// withoutProcess returns the response for a request id that no process has.
func (h *Handler) withoutProcess(r *http.Request, id string, cancel bool) Response {
	rec, err := h.exec.Recorded(r.Context(), id)
	if err != nil {
		return Response{ID: id, Err: asError(err)}
	}
	fail := checkCaller(r, id, rec.Caller, rec.Method)
	switch f := h.program.Func(rec.Method); {
	case fail != nil:
	case tracker.MayHaveStarted(rec.Response):
		fail = execution.Expired(id)
		if p, err := h.tracker.Called(r.Context(), id); p != nil || err != nil || h.tracker.Waiters() == nil { // it has only just been started
			fail = tracker.ErrRunning
		}
	case f == nil || !f.Process || cancel:
		fail = Errorf("NotFound", "request %q has called no process: repeat it to get its response", id)
	default: // it could not be started, or was a transaction in an earlier version
		return rec.Response
	}
	return Response{ID: id, Err: fail}
}

// cancel ends the context of the process p, unless that has ended.
func (h *Handler) cancel(r *http.Request, p *execution.Process) *sfc.Error {
	f := h.program.Func(called.CancelFunc)
	switch {
	case p.Track.HasEnded():
		return nil
	case p.Track.Signal == "" || f == nil:
		return Errorf("InvalidArgument", "the process has no context to cancel: that needs a function with //sfc:process whose first parameter is a context.Context, and which a client has called")
	}
	x := &exchange{ctx: r.Context(), req: Request{ID: api.NewID(time.Now()), Func: f, Caller: callerOf(r)}}
	body, _ := json.Marshal([]string{p.Track.Signal}) // any string can be encoded
	if fail := h.decode(x.ctx, &x.req, body); fail != nil {
		return fail
	}
	return h.run(x).Err
}

// recordOf returns the record of a request. If that has called a process, the record has the present response of the process.
func (h *Handler) recordOf(ctx context.Context, id string) (*Record, error) {
	rec, err := h.exec.Recorded(ctx, id)
	if h.tracker == nil || err == nil && !tracker.MayHaveStarted(rec.Response) || err != nil && !h.hasCalled {
		return rec, err
	}
	p, failed := h.tracker.Called(ctx, id)
	if p == nil || failed != nil {
		return nil, cmp.Or(failed, err, error(execution.Expired(id)))
	}
	if err != nil {
		rec = &Record{Time: time.Unix(0, p.Track.Started).UTC(), Method: p.Track.Called, Caller: p.Caller, Entity: p.Shown(h.program, h.codec).Entity}
	}
	rec.Response = tracker.ResponseOf(p)
	return rec, nil
}
