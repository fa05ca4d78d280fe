// This file answers health checks while a target opens, which may take minutes.

package gateway

import (
	"context"
	"io"
	"net/http"
	"time"
)

// A gate is the handler of a server from its start. It holds all requests but health checks until the service is open.
type gate struct {
	opened  chan struct{}
	serving context.Context // ends if the service does not open
	service *service
}

func (g *gate) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	select {
	case <-g.opened:
		g.service.api.ServeHTTP(w, r)
	default:
		g.serveEarly(w, r)
	}
}

func (g *gate) serveEarly(w http.ResponseWriter, r *http.Request) {
	switch r.URL.Path {
	case "/healthz":
		_, _ = io.WriteString(w, "ok\n") // the client may be gone
		return
	case "/readyz":
		writeProblem(w, Errorf("Unavailable", "the program is starting"), "")
		return
	}
	select {
	case <-g.opened:
		if r.ContentLength != 0 {
			_ = http.NewResponseController(w).SetReadDeadline(time.Now().Add(readTimeout)) // it fails only if the connection has
		}
		g.service.api.ServeHTTP(w, r)
	case <-g.serving.Done():
		panic(http.ErrAbortHandler)
	case <-r.Context().Done():
		panic(http.ErrAbortHandler) // a client that has only closed its half would get status 200
	}
}
