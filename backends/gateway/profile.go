// This file serves Go's profiles. Importing net/http/pprof would also add them, unprotected, to the default mux of a user's own server.

package gateway

import (
	"cmp"
	"io"
	"net/http"
	"runtime/pprof"
	"runtime/trace"
	"strconv"
	"strings"
	"time"
)

const (
	profilePath       = "/debug/pprof/"
	maxProfileSeconds = 300
)

func isProfile(r *http.Request) bool { return strings.HasPrefix(r.URL.Path, profilePath) }

func (h *Handler) serveProfile(w http.ResponseWriter, r *http.Request) {
	name, query := strings.TrimPrefix(r.URL.Path, profilePath), r.URL.Query()
	w.Header().Set("X-Content-Type-Options", "nosniff")
	w.Header().Set("Content-Type", "application/octet-stream")
	switch profile := pprof.Lookup(name); {
	case !h.profiles:
		writeProblem(w, Errorf("NotFound", "profiles are off: start the server with --pprof"), "")
	case name == "":
		w.Header().Set("Content-Type", "text/plain; charset=utf-8")
		names := "profile\ntrace\n"
		for _, p := range pprof.Profiles() {
			names += p.Name() + "\n"
		}
		_, _ = io.WriteString(w, names)
	case name == "profile":
		h.recordProfile(w, r, cmp.Or(query.Get("seconds"), "30"), pprof.StartCPUProfile, pprof.StopCPUProfile)
	case name == "trace":
		h.recordProfile(w, r, cmp.Or(query.Get("seconds"), "1"), trace.Start, trace.Stop)
	case profile == nil:
		writeProblem(w, Errorf("NotFound", "no profile %q: %s lists them", name, profilePath), "")
	case query.Has("seconds"):
		writeProblem(w, Errorf("InvalidArgument", "the profile %q takes no seconds: fetch it twice, and give pprof the first as -base", name), "")
	default:
		debug, _ := strconv.Atoi(query.Get("debug"))
		if debug != 0 {
			w.Header().Set("Content-Type", "text/plain; charset=utf-8")
		}
		_ = profile.WriteTo(w, debug) // it fails only if the client has gone
	}
}

// recordProfile responds with what start records in the given number of seconds.
func (h *Handler) recordProfile(w http.ResponseWriter, r *http.Request, seconds string, start func(io.Writer) error, stop func()) {
	n, err := strconv.Atoi(seconds)
	if err != nil || n < 1 || n > maxProfileSeconds {
		writeProblem(w, Errorf("InvalidArgument", "seconds: want a number from 1 to %d, got %q", maxProfileSeconds, seconds), "")
		return
	}
	_ = http.NewResponseController(w).SetReadDeadline(time.Time{}) // package http reads on, to find out whether the client is gone
	if err := start(w); err != nil {
		writeProblem(w, Errorf("Conflict", "%v: try again later", err), "")
		return
	}
	defer stop()
	select {
	case <-time.After(time.Duration(n) * time.Second):
	case <-r.Context().Done():
	case <-h.stopping.Done():
	}
}
