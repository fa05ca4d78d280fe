// This file decides where a replicated server sends a request, and holds requests during a failover.

package gateway

import (
	"context"
	"crypto/tls"
	"log/slog"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/stateful-entities/sfc/backends/internal/standby"
)

// headerForwarded marks a request that a standby has forwarded. Its value names the deployment. It grants nothing: the leader
// authenticates the caller's own token. A server that would forward such a request again responds with status 421 instead.
const headerForwarded = "Sfc-Forwarded"

const (
	forwardPatience = 10 * time.Second       // for a leader that cannot be reached
	forwardPause    = 100 * time.Millisecond // between attempts
	routeGrace      = 250 * time.Millisecond // in which running requests may end after a route has
)

// routing is the handler of a replicated server.
type routing struct {
	*forwarder
	local   *Handler
	router  standby.Router
	running atomic.Int64 // requests at the local handler
}

func newRouting(h *Handler, router standby.Router, certificate *tls.Config, log *slog.Logger) *routing {
	return &routing{forwarder: newForwarder(router, certificate, log), local: h, router: router}
}

// handOverAfter returns the context that stops the server. It ends after ctx, once the router has drained. The handover follows without
// waiting for slow clients, because no standby can reach this server any more.
func (g *routing) handOverAfter(ctx context.Context, drain time.Duration) context.Context {
	stopping, stop := context.WithCancel(context.WithoutCancel(ctx))
	context.AfterFunc(ctx, func() {
		g.router.Drain(drain)
		stop()
		if !g.router.Route().Local {
			return
		}
		for end := time.Now().Add(routeGrace); g.running.Load() > 0 && time.Now().Before(end); {
			time.Sleep(time.Millisecond)
		}
		g.router.Resign()
	})
	return stopping
}

func (g *routing) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if from := r.Header.Get(headerForwarded); from != "" && isPublic(r) { // the probe of a standby
		if from != g.deployment || g.router.Route().URL != "" {
			misdirected(w)
			return
		}
	}
	if isPublic(r) || isProfile(r) || r.URL.Path == "/metrics" || r.URL.Path == "/cluster" {
		g.local.ServeHTTP(w, r)
		return
	}
	from, route, stopping := r.Header.Get(headerForwarded), g.router.Route(), g.local.stopping
	if from != "" && (from != g.deployment || stopping.Err() != nil) {
		misdirected(w)
		return
	}
	if route.Local {
		g.serveHere(route.Context, w, r)
		return
	}
	x := newHeld(g.local, w, r)
	defer x.release()
	for giveUp := time.Now().Add(forwardPatience); !route.Local; route = g.router.Route() {
		pause := time.Until(route.HoldUntil)
		if route.URL != "" {
			if from != "" {
				if x.stopHeartbeat() {
					panic(http.ErrAbortHandler) // the client must notice that its requests have no responses
				}
				misdirected(w)
				return
			}
			if g.forward(route, x) {
				return
			}
			pause = min(forwardPause, time.Until(giveUp))
		}
		if route.Context.Err() == nil && pause <= 0 || stopping.Err() != nil {
			break
		}
		select {
		case <-route.Context.Done():
			giveUp = time.Now().Add(forwardPatience)
		case <-time.After(pause):
		case <-stopping.Done():
		case <-r.Context().Done():
			if begun := x.stopHeartbeat(); !begun { // a client that has only closed its half would get status 200
				writeProblem(w, errLeaderLost, "")
			}
			return
		}
	}
	until := route.Context
	if route.URL != "" { // a stream must try the leader again
		var cancel func()
		until, cancel = context.WithTimeout(until, time.Second)
		defer cancel()
	}
	g.serveHere(until, x.resume(), x.r)
}

func misdirected(w http.ResponseWriter) {
	w.Header().Set("Connection", "close")
	writeStatus(w, http.StatusMisdirectedRequest, Errorf("Unavailable", "this server is not the leader"))
}

// endingKey is the key, in the context of a request, of the result of [Handler.ending].
type endingKey struct{}

// ending returns the context after which a stream or a subscription must end, so that its client connects again.
func (h *Handler) ending(r *http.Request) context.Context {
	if ctx, ok := r.Context().Value(endingKey{}).(context.Context); ok {
		return ctx
	}
	return h.stopping
}

// serveHere passes a request to the local handler, for as long as its route lasts.
func (g *routing) serveHere(route context.Context, w http.ResponseWriter, r *http.Request) {
	g.running.Add(1)
	defer g.running.Add(-1)
	if isEndless(r) {
		ending, end := context.WithCancel(route)
		defer end()
		defer context.AfterFunc(g.local.stopping, end)()
		r = r.WithContext(context.WithValue(r.Context(), endingKey{}, ending))
	}
	g.local.ServeHTTP(w, r)
}

func isStream(r *http.Request) bool {
	return r.Method == http.MethodPost && r.URL.Path == "/v1/requests"
}

// isEndless reports whether a request lasts for as long as its client wants.
func isEndless(r *http.Request) bool {
	return isStream(r) && r.ContentLength < 0 || r.URL.RawQuery != "" && r.URL.Query().Has("watch")
}
