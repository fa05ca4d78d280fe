// This file serves the resources for upgrades of a program whose processes wait.

package gateway

import (
	"net/http"

	"github.com/stateful-entities/sfc/backends/internal/standby"
	"github.com/stateful-entities/sfc/internal/workflow/upgrade"
	"github.com/stateful-entities/sfc/ir"
)

// serveProgram serves GET /program. If the executor cannot count the processes, the census has only the present version.
func (h *Handler) serveProgram(w http.ResponseWriter, r *http.Request) {
	var c *upgrade.Census
	var err error
	if x, ok := h.exec.(standby.Upgrader); ok {
		c, err = x.Census(r.Context())
	}
	switch {
	case c != nil || err != nil:
	case h.graph.ID == "":
		err = Errorf("Unimplemented", "this server does not have its IR: use the program.ir.json of its bundle")
	default:
		c = upgrade.Of(h.graph)
		c.Versions[0].IR, err = ir.Encode(h.graph, ir.JSON)
	}
	if err != nil {
		writeProblem(w, asError(err), "")
		return
	}
	writeJSON(w, r, c)
}

// moveProcess serves POST /v1/processes/ID/move.
func (h *Handler) moveProcess(w http.ResponseWriter, r *http.Request, id uint64) {
	dry, known := map[string]bool{"": false, "dry=false": false, "dry=true": true}[r.URL.RawQuery]
	if !known { // a misspelled dry run must not move the process
		writeProblem(w, Errorf("InvalidArgument", "the query: want dry=true, dry=false or none, got %q", r.URL.RawQuery), "")
		return
	}
	x, ok := h.exec.(standby.Upgrader)
	if !ok {
		writeProblem(w, Errorf("Unimplemented", "no process runs old code on this target, so there is nothing to move"), "")
		return
	}
	move, err := x.Move(r.Context(), id, dry)
	if err != nil {
		writeProblem(w, h.shown(asError(err)), "")
		return
	}
	for i, line := range move.Differences {
		move.Differences[i] = h.withoutInternal(line)
	}
	writeJSON(w, r, map[string]any{"result": move})
}
