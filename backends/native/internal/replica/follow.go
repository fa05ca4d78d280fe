// This file is a standby: it follows the log, and decides when to claim the leadership.
//
// A standby measures the leader's silence in its own notices, as they come back from the log. So neither an outage of Kafka nor a slow
// standby looks like a dead leader.

package replica

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"time"

	"github.com/stateful-entities/sfc/backends/internal/chain"
	"github.com/stateful-entities/sfc/backends/internal/feed"
	"github.com/stateful-entities/sfc/internal/deploy/option"
)

// deference is the silence after which a standby no longer waits for one with a newer program, in notices.
const deference = 25

// election is what a standby needs to decide whether to claim.
type election struct {
	notices int       // own ones that it has read
	silence int       // those since the leader's last record
	seeder  string    // URL of a server that has announced data for the empty log
	joined  bool      // it has been at the end of the log
	checked chain.ID  // the tip at which it has last checked its program
	recheck time.Time // when it does so again
}

// follow reads some records. If the leadership is then vacant, it may lead for a term.
func (n *node) follow() error {
	e := &n.election
	err := n.read(n.ctx, nil)
	if errors.Is(err, errGap) {
		return n.join()
	}
	if err != nil {
		return err
	}
	current := n.verified && e.notices > 0 && n.state.Next >= n.end
	if e.joined = e.joined || current; !e.joined {
		if lag := n.end - n.state.Next; lag > 0 {
			n.progress.Do(func() { n.log.Info("catching up with the log", "records", lag) })
		}
		return nil
	}
	if err := n.checkRestored(); err != nil {
		return err
	}
	vacant := n.isVacant()
	n.routeToLeader(vacant)
	if time.Now().After(e.recheck) || vacant && current && e.checked != n.state.Tip {
		n.checkProgram()
	}
	if n.obstacle != nil || !vacant && e.silence < e.notices {
		n.open()
	}
	if vacant && current && n.obstacle == nil && !n.defers() {
		return n.takeOver()
	}
	if current {
		feed.Sleep(n.ctx, n.heartbeat/10) // so that one fetch and one sync serve many batches
	}
	return nil
}

// takeOver leads for a term, unless that would replace a lost log by an empty one.
func (n *node) takeOver() error {
	if n.state.IsEmpty() && !n.seeds {
		if unused, err := n.checkUnused(); !unused {
			return err
		}
	}
	return n.lead()
}

func (n *node) isVacant() bool {
	return n.state.IsEmpty() || n.term.Resigned || n.term.Leader.ID == n.self.ID || n.election.silence >= n.vacancy
}

// defers reports whether this server leaves a vacancy to another one. An older program's takeover would be a rollback.
func (n *node) defers() bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	e := &n.election
	if n.state.IsEmpty() && !n.seeds && (e.seeder != "" || e.notices < 2) {
		if e.seeder != "" {
			n.progress.Do(func() {
				n.log.Info("waiting for the server whose data seeds the log: if that data is gone, choose another --deployment", "server", e.seeder)
			})
		}
		return true
	}
	for _, p := range n.livePeers() {
		if p.Obstacle == "" && n.term.isNewer(p.member, n.self) && e.silence < deference && !n.seeds {
			return true
		}
	}
	return n.draining
}

// checkProgram finds out whether the program can serve the folder as it is now. That may read all states, so it takes a small share of the time.
func (n *node) checkProgram() {
	began := time.Now()
	err := n.folder.Check()
	n.election.checked, n.election.recheck = n.state.Tip, time.Now().Add(max(8*n.heartbeat, 50*time.Since(began)))
	if err != nil && (n.obstacle == nil || n.obstacle == errJoining) {
		n.log.Error(option.UnfitMessage, "error", err)
	}
	if err == nil && n.fitUnder == "" { // the log says so before /readyz does
		n.noticing.Lock()
		defer n.noticing.Unlock()
		var x notice
		n.publish(func() { n.obstacle = nil; x = n.notice() })
		// Without a writer, it is no measure of silence. After an error, the next notice serves.
		_, _ = n.produce(n.ctx, chain.Record{Data: encode(x)}.Encode(), 0)
	}
	n.publish(func() {
		n.obstacle = err
		if err == nil {
			n.fitUnder = cmp.Or(n.fitUnder, n.term.Leader.Program, n.self.Program)
		}
	})
}

// observe learns from a record who is alive. The caller holds n.mu.
func (n *node) observe(r chain.Record) {
	e := &n.election
	switch {
	case r.Kind != chain.Notice:
		if r.ID.Writer == n.state.Tip.Writer {
			e.silence = 0
			delete(n.peers, n.term.Leader.ID)
		}
	case r.ID.Writer == n.writer:
		e.notices++
		e.silence++
	default:
		p := notice{seen: time.Now()}
		if json.Unmarshal(r.Data, &p) != nil || p.ID == n.self.ID {
			return
		}
		if e.notices == 0 && p.Sent.Before(p.seen) { // it is from before this server started
			p.seen = p.Sent
		}
		if p.Seeds {
			e.seeder = p.URL
		}
		if p.URL != n.self.URL {
			n.livePeers()[p.ID] = p
		} else if e.notices > 1 || n.leader != nil {
			n.warnings.Do(func() {
				n.log.Warn("another server advertises the same URL: give each its own --advertise", "url", p.URL)
			})
		}
		maps.DeleteFunc(n.peers, func(id string, q notice) bool { return q.URL == p.URL && id != p.ID })
	}
}

// livePeers forgets silent standbys, and returns the others. The caller holds n.mu.
func (n *node) livePeers() map[string]notice {
	maps.DeleteFunc(n.peers, func(_ string, p notice) bool { return time.Since(p.seen) > n.expiry() })
	return n.peers
}

// notice describes this server. The caller holds n.mu.
func (n *node) notice() notice {
	x := notice{member: n.self, Lag: max(n.end-n.next, 0), Seeds: n.seeds, Stranded: n.obstacle == errGap, Sent: time.Now()}
	if n.draining {
		x.Obstacle = "it is stopping"
	} else if n.obstacle != nil {
		x.Obstacle = fmt.Sprintf("%.1000s", n.obstacle)
	}
	return x
}

// sendNotices runs beside the loop. Its last notice keeps others from waiting for this server.
func (n *node) sendNotices() {
	next := func() (value []byte, length int64, leads bool) {
		n.mu.Lock()
		defer n.mu.Unlock()
		return chain.Record{ID: chain.ID{Writer: n.writer}, Data: encode(n.notice())}.Encode(), n.needed, n.leader != nil
	}
	for worked := time.Now(); n.ctx.Err() == nil; feed.Sleep(n.ctx, 2*n.heartbeat) {
		var err error
		n.noticing.Lock()
		if value, length, leads := next(); !leads {
			_, err = n.produce(n.ctx, value, length)
		}
		n.noticing.Unlock()
		if err == nil {
			worked = time.Now()
			n.publish(func() { n.mute = nil })
		} else if n.complain(err); time.Since(worked) > n.patience {
			n.publish(func() { n.mute = unavailable(err) })
			n.open()
		}
	}
	value, _, _ := next()
	_, _ = n.producer.Produce(value) // otherwise the previous notice expires
}
