// This file tells the gateway where the leader is.

package replica

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"time"

	"github.com/stateful-entities/sfc/backends/internal/standby"
)

var _ standby.Router = (*node)(nil)

var (
	errNoLeader = errors.New("the deployment has no leader at present")
	errStarting = errors.New("the leader is checking the data, or building indexes")
)

type route struct {
	standby.Route
	why error // there is no leader to send requests to
	end func()
}

// setRoute replaces the route, unless it stays the same. Without a leader, requests are held for the given time from now on.
func (n *node) setRoute(r route, hold time.Duration) {
	n.mu.Lock()
	defer n.mu.Unlock()
	old := n.route
	if r.Local == old.Local && r.URL == old.URL && r.why == old.why {
		return
	}
	r.HoldUntil = time.Now().Add(hold)
	r.Context, r.end = context.WithCancel(context.Background())
	if n.route = r; old.end != nil {
		old.end()
	}
	if r.URL != "" {
		n.log.Info("this server is a standby", "leader", r.URL)
	}
}

// routeToLeader sets the route of a standby. One that loses Kafka keeps its route for a while, which is safe: the leader checks each request against the log.
func (n *node) routeToLeader(vacant bool) {
	if url := n.term.Leader.URL; vacant || url == n.self.URL {
		n.setRoute(route{why: errNoLeader}, n.hold)
	} else {
		n.setRoute(route{Route: standby.Route{URL: url}}, 0)
	}
}

// Route implements [standby.Router].
func (n *node) Route() standby.Route {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.route.Route
}

// Peers implements [standby.Router].
func (n *node) Peers() (string, *tls.Config) { return n.topic("log"), n.tls }

// IDRetention is like that of the storage engine. The gateway tells it to clients.
func (n *node) IDRetention() time.Duration { return n.options.ForgetIDs }

func unavailable(trouble error) error {
	return fmt.Errorf("the replicated log in Kafka is unavailable: %w", trouble)
}

// leading returns the present term if its engine takes requests, and otherwise the reason.
func (n *node) leading() (*leader, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	switch {
	case n.route.Local:
		return n.leader, nil
	case n.draining:
		return nil, errStopping
	case n.trouble != nil:
		return nil, unavailable(n.trouble)
	case n.route.URL != "":
		return nil, fmt.Errorf("this server is a standby, and has not reached the leader at %q: see this server's log", n.route.URL)
	case n.obstacle != nil:
		return nil, fmt.Errorf("%w, and this server cannot take over: %w", n.route.why, n.obstacle)
	}
	return nil, n.route.why
}
