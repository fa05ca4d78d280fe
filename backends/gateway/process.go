// This file serves the resources that concern processes.

package gateway

import (
	"context"
	"encoding/json"
	"io"
	"net/http"
	"slices"
	"strconv"
	"time"

	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/backends/internal/tracker"
	"github.com/stateful-entities/sfc/internal/base/textfile"
	"github.com/stateful-entities/sfc/internal/http/api"
)

// serveProcesses serves the paths below /v1/processes. segments are the rest of the path.
func (h *Handler) serveProcesses(w http.ResponseWriter, r *http.Request, segments []string) {
	if h.processes == nil {
		writeProblem(w, Errorf("Unimplemented", "this target has no processes"), "")
		return
	}
	if len(segments) == 0 {
		if allow(w, r, http.MethodGet, http.MethodHead) {
			h.listProcesses(w, r)
		}
		return
	}
	id, err := strconv.ParseUint(segments[0], 10, 64)
	if err == nil && len(segments) == 2 && segments[1] == "move" {
		if allow(w, r, http.MethodPost) {
			h.moveProcess(w, r, id)
		}
		return
	}
	if cancel := len(segments) == 2 && segments[1] == "cancel"; err == nil && (cancel || len(segments) == 1) {
		if cancel && allow(w, r, http.MethodPost) || !cancel && allow(w, r, http.MethodGet, http.MethodHead) {
			h.serveProcess(w, r, id, cancel)
		}
		return
	}
	change := map[string]func(context.Context, uint64) error{
		"retry": h.retryProcess, "restart": h.processes.Restart, "drop": h.processes.Drop,
	}[segments[len(segments)-1]]
	if len(segments) == 1 && segments[0] == "resume" {
		change, err = func(ctx context.Context, _ uint64) error { return h.processes.Resume(ctx) }, nil
	} else if len(segments) != 2 {
		change = nil
	}
	if err != nil || change == nil {
		writeProblem(w, Errorf("NotFound", "no resource %q: want /v1/processes/ID, /v1/processes/ID/retry, restart, move, cancel or drop, or /v1/processes/resume", r.URL.Path), "")
		return
	}
	if !allow(w, r, http.MethodPost) {
		return
	}
	err = change(r.Context(), id)
	if err == nil && h.clock != nil { // the response waits for the calls that are due, like that of a request
		err = h.processes.Advance(r.Context(), 0)
	}
	h.done(w, r, err)
}

// done responds with the result null, or with err if it is not nil.
func (h *Handler) done(w http.ResponseWriter, r *http.Request, err error) {
	if err != nil {
		writeProblem(w, h.shown(asError(err)), "")
		return
	}
	writeJSON(w, r, map[string]any{"result": nil})
}

func (h *Handler) listProcesses(w http.ResponseWriter, r *http.Request) {
	given, after, failed, fail := pageParameters(r, tracker.Parameters...)
	if fail != nil {
		writeProblem(w, fail, "")
		return
	}
	var list api.Processes
	var err error
	if list.Processes, list.Next, err = h.findProcesses(r.Context(), given, after, failed); err != nil {
		writeProblem(w, asError(err), "")
		return
	}
	list.Held = h.processes.Held()
	if list.Processes == nil {
		list.Processes = []api.Process{}
	}
	writeJSON(w, r, list)
}

// hideInternal removes from a process what clients may not know.
func (h *Handler) hideInternal(p *api.Process) {
	fail := h.shown(&sfc.Error{Code: p.Code, Message: p.Detail, Entity: p.Entity, At: p.At})
	if !h.wasRequested(p, p.Method) {
		p.Method = h.withoutInternal(p.Method)
	}
	p.Detail, p.At = h.withoutInternal(h.withoutInternalKeys(fail.Message)), fail.At
	p.Source, p.Entities = h.withoutInternal(p.Source), slices.DeleteFunc(p.Entities, h.isInternal)
	if h.isInternal(p.Entity) {
		p.Entity, p.Entities, p.Arguments = "", nil, nil
	}
}

// advance serves POST /clock, which moves the clock of a program that is being tested.
func (h *Handler) advance(w http.ResponseWriter, r *http.Request) {
	if h.clock == nil {
		writeProblem(w, Errorf("InvalidArgument", "the program runs by the clock of its machine: start it with --virtual-clock to move the time"), "")
		return
	}
	var move struct{ Advance string }
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, 1024))
	if err == nil {
		body, err = textfile.UTF8(body)
	}
	if err == nil {
		err = json.Unmarshal(body, &move)
	}
	d, invalid := time.ParseDuration(move.Advance)
	if err != nil || invalid != nil || d < 0 {
		writeProblem(w, Errorf("InvalidArgument", `the body: want {"advance":"15m"} (write days as hours, such as 48h), got %q`, body), "")
		return
	}
	h.done(w, r, h.processes.Advance(r.Context(), d))
}

// fake serves POST /outside, which sets what a function outside returns in a test.
func (h *Handler) fake(w http.ResponseWriter, r *http.Request) {
	if h.clock == nil {
		writeProblem(w, Errorf("InvalidArgument", "the program calls the functions themselves: start it with --virtual-clock to set their results"), "")
		return
	}
	var set struct {
		Function string
		Results  []json.RawMessage
		Error    string
	}
	body, fail := h.body(w, r)
	if fail != nil {
		writeProblem(w, fail, "")
		return
	}
	if err := json.Unmarshal(body, &set); err != nil {
		writeProblem(w, Errorf("InvalidArgument", `the body: want {"function":"bank.Charge","results":[],"error":""}: %v`, err), "")
		return
	}
	h.done(w, r, h.processes.Answer(r.Context(), set.Function, set.Results, set.Error))
}
