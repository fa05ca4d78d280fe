// This file decides whether a server is ready: it serves requests, and a rolling upgrade may stop the next server.

package replica

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/stateful-entities/sfc/backends/internal/standby"
)

// probeTimeout fits into the second that Kubernetes allows a probe by default.
const probeTimeout = 800 * time.Millisecond

// contact is what a standby knows of its connection to the leader.
type contact struct {
	mu      sync.Mutex
	probe   standby.Probe
	route   context.Context // for which the following fields hold
	at      time.Time       // of the last probe
	err     error
	reached bool      // a probe has connected
	failing time.Time // since when none has, or zero
}

// UseProbe implements [standby.Router].
func (n *node) UseProbe(p standby.Probe) { n.contact.probe = p }

// probeLeader returns an error if this server is a standby, and the leader does not answer it. lasting is false if the leader is only slow, or may
// just have died: all standbys would otherwise leave their load balancer at once.
func (n *node) probeLeader() (lasting bool, err error) {
	c, r := &n.contact, n.Route()
	if r.URL == "" {
		return false, nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.route != r.Context {
		c.route, c.at, c.reached, c.failing = r.Context, time.Time{}, false, time.Time{}
	}
	if time.Since(c.at) > n.heartbeat {
		c.renew(r)
	}
	if c.err == nil || r.Context.Err() != nil {
		return false, nil
	}
	lasting = !c.reached || !c.failing.IsZero() && time.Since(c.failing) > 2*n.expiry()
	return lasting, fmt.Errorf("this standby cannot reach the leader at %q: unless a failover follows, check the leader's --advertise: %w", r.URL, c.err)
}

func (c *contact) renew(r standby.Route) {
	ctx, cancel := context.WithTimeout(r.Context, probeTimeout)
	defer cancel()
	c.err = c.probe(ctx, r.URL)
	c.at = time.Now()
	if c.err == nil || errors.Is(c.err, standby.ErrSlow) {
		c.reached, c.failing = true, time.Time{}
	} else if c.failing.IsZero() {
		c.failing = c.at
	}
}

// Ready implements [standby.Router].
func (n *node) Ready() error {
	if lasting, err := n.probeLeader(); lasting {
		return err
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.draining {
		return errStopping
	}
	if refuses := n.route.why != nil && time.Now().After(n.route.HoldUntil); refuses {
		return n.route.why
	}
	return cmp.Or(n.mute, n.unfit())
}

// unfit returns why this server cannot take over. It returns nil for one that an upgrade has left behind: that still forwards, and is replaced
// next. The caller holds n.mu.
func (n *node) unfit() error {
	follows := n.obstacle != errJoining && n.obstacle != errGap
	leftBehind := follows && n.fitUnder != n.term.Leader.Program
	if n.fitUnder != "" && (n.obstacle == nil || leftBehind) {
		return nil
	}
	return fmt.Errorf("this server cannot take over: %w", cmp.Or(n.obstacle, errJoining))
}
