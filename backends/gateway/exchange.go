// This file takes a request for a function or method to the executor, and its response back.

package gateway

import (
	"cmp"
	"context"
	"net/http"
	"time"

	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/backends/internal/tracker"
	"github.com/stateful-entities/sfc/internal/workflow/track"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
)

// An exchange is a request for a function or method, from its arrival to its response.
type exchange struct {
	ctx    context.Context // contains share
	share  *share
	req    Request
	resp   Response
	queued execution.Queued // nil unless the request was enqueued
	ended  bool             // whether resp is set

	origin   *http.Request
	prefer   []string      // the header Prefer
	deadline time.Time     // by the clock of the machine
	call     *tracker.Call // nil unless the request is for a process
	async    bool          // whether the client prefers status 202
	signed   bool          // whether it is the verified delivery of a webhook

	end      func(*sfc.Error) (time.Time, time.Duration)
	endTrace func(*Request, Response, time.Time)
}

// call serves one request for a function or method. prepare adds the id, the deadline and the arguments.
func (h *Handler) call(w http.ResponseWriter, r *http.Request, f *runner.Func, key string, prepare func(*Request) *sfc.Error) {
	if permit(w, r, f.Name) {
		x := &exchange{ctx: r.Context(), share: shareOf(r), prefer: r.Header["Prefer"]}
		h.begin(x, r, f, key, prepare)
		h.finish(x, w)
	}
}

// begin decodes the request of x. The caller must then call finish.
func (h *Handler) begin(x *exchange, r *http.Request, f *runner.Func, key string, prepare func(*Request) *sfc.Error) {
	x.end, x.endTrace = h.metrics.begin(f.Name), h.traces.Begin(r, f.Name)
	x.req = Request{Func: f, Key: key, Caller: callerOf(r), Trace: h.page || x.endTrace != nil}
	fail := prepare(&x.req)
	if !x.signed {
		fail = cmp.Or(h.webhooks.refusal(r, &x.req, h.clock != nil), fail)
	}
	if x.origin, x.deadline = r, x.req.Deadline; fail == nil && f.Process {
		fail = h.attach(x)
	}
	if fail != nil {
		if fail.Method == "" {
			fail.Method, fail.Entity = f.Name, x.req.Entity()
		}
		x.resp, x.ended = Response{ID: x.req.ID, Err: fail}, true
	}
}

// finish waits for the response of x, and writes it.
func (h *Handler) finish(x *exchange, w http.ResponseWriter) {
	if h.conclude(x) {
		h.respondRunning(w, x.share, x.req.ID, x.async)
		return
	}
	h.respond(w, x.share, x.resp)
}

// conclude waits for the response of x. It reports whether x has started a process that has not returned.
func (h *Handler) conclude(x *exchange) (running bool) {
	if !x.ended {
		x.resp = h.run(x)
	}
	h.follow(x)
	running = x.resp.Err == tracker.ErrRunning
	if running { // no failure, for metrics and traces
		x.resp.Err, x.resp.Result = nil, []byte(track.Accepted)
	}
	began, took := x.end(x.resp.Err)
	h.last.add(h, &x.req, &x.resp, began, took)
	if x.endTrace != nil {
		x.endTrace(&x.req, x.resp, began.Add(took))
	}
	return running
}

// A laggard is an [execution.Queued] that later requests may overtake.
type laggard interface {
	// Lags waits until the response has arrived, ctx ends, or the executor knows that later requests may overtake this one. It reports
	// whether the last is the case.
	Lags(ctx context.Context) bool
}

// lags is [laggard.Lags] until the deadline of the request.
func (x *exchange) lags() bool {
	q, ok := x.queued.(laggard)
	if !ok || x.req.Deadline.IsZero() {
		return ok && q.Lags(x.ctx)
	}
	ctx, cancel := context.WithDeadline(x.ctx, x.req.Deadline)
	defer cancel()
	return q.Lags(ctx)
}

func (h *Handler) run(x *exchange) Response {
	ctx := x.ctx
	if !x.req.Deadline.IsZero() && (x.queued == nil || !x.queued.Ready()) {
		var cancel context.CancelFunc
		ctx, cancel = context.WithDeadline(ctx, x.req.Deadline)
		defer cancel()
		if h.clock != nil { // the deadline is a time of machines, which ctx enforces; the executor would compare it with the virtual clock
			x.req.Deadline = time.Time{}
		}
	}
	if x.queued != nil {
		return x.queued.Wait(ctx)
	}
	resp := h.exec.Call(ctx, x.req)
	if h.clock != nil {
		if err := h.processes.Advance(ctx, 0); err != nil {
			return x.req.Refuse(Errorf("Unavailable", "the processes that were started: %v", err))
		}
	}
	return resp
}
