// This file stops a deployment whose log has lost acknowledged data. If the log has lost only
// records that change no data, such as heartbeats and claims, each server falls back to its last
// change of data and continues.
//
// Only a server whose data folder has the lost data can detect the loss. That server appends an
// objection and exits. No server reads past an objection, so the log is never served again. An
// operator must then choose a data folder from which to seed a new log.

package replica

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"time"

	"github.com/stateful-entities/sfc/backends/internal/chain"
	"github.com/stateful-entities/sfc/backends/internal/feed"
)

const wayBack = "run the server's command detach on each folder, and start the most complete one with a new --deployment; " +
	"if a server has led since the loss, each may have requests that the other lacks (docs/operations/replication.md)"

// fallBack is called when the log lacks the record at the server's tip. It moves the tip back to
// the last record that has changed the folder's data, and the next read checks that the log has
// that record. If the tip already is that record, data has been lost, and fallBack stops the
// server.
//
// A record that is still being appended follows the old tip, so it becomes invalid. If this server
// is the leader, its term therefore ends.
func (n *node) fallBack(how string) error {
	fell := n.state.FallBack()
	if !fell {
		return n.diverged(how)
	}
	n.log.Warn("the log lacks the last records that this server has read: it returns to its last change of data",
		"reason", how, "offset", n.state.Offset)
	t := n.termAtChange()
	n.earlier, n.unstored.term = nil, encode(t)
	n.verified, n.election = false, election{}
	n.publish(func() { n.term, n.next = t, n.state.Next })
	return nil
}

// termAtChange returns the term at the folder's last change of data.
func (n *node) termAtChange() term { return *cmp.Or(n.earlier, &n.term) }

// diverged stops the server, because its folder is no prefix of the log. Any goroutine may call it.
func (n *node) diverged(how string) error {
	n.object()
	return n.halt(fmt.Errorf("data folder %q does not continue in topic %q: %s. If the folder is of another deployment, move it away. "+
		"Otherwise Kafka has lost records: %s", n.dir, n.topic("log"), how, wayBack))
}

// object appends an objection if the folder has followed a log. If that fails, the next start tries again.
func (n *node) object() {
	x := notice{member: n.self, Obstacle: "its folder has records that the log lacks", Sent: time.Now()}
	n.publish(func() {
		if !n.seeds {
			x.Objects = n.term.Origin
		}
	})
	ctx, cancel := context.WithTimeout(n.ctx, n.patience)
	defer cancel()
	for ; x.Objects != "" && ctx.Err() == nil; feed.Sleep(ctx, n.heartbeat) {
		if _, err := n.produce(ctx, chain.Record{Data: encode(x)}.Encode(), 0); err == nil {
			return
		}
	}
}

// noticeIn returns the notice in r, or the zero value.
func noticeIn(r chain.Record) (x notice) {
	if r.Kind != chain.Notice || json.Unmarshal(r.Data, &x) != nil {
		return notice{}
	}
	return x
}

// heed stops the server if r objects to its history. A folder of another origin is only reported, since it may be a leftover.
func (n *node) heed(r chain.Record) error {
	x := noticeIn(r)
	if x.Objects == "" || x.ID == n.self.ID || n.state.IsEmpty() { // see checkUnused for an empty log
		return nil
	}
	if x.Objects != n.term.Origin {
		n.publish(func() { n.stranger = x })
		if err := n.strangerError(); err != nil {
			n.warnings.Do(func() { n.log.Error(err.Error()) })
		}
		return nil
	}
	if err := n.store(true); err != nil {
		return err
	}
	return n.halt(fmt.Errorf("topic %q has lost records that the server %q has: %s", n.topic("log"), x.URL, wayBack))
}

// strangerError describes the last objection of another origin, for a day. The caller is the loop, or holds n.mu.
func (n *node) strangerError() error {
	if time.Since(n.stranger.Sent) > 24*time.Hour {
		return nil
	}
	return fmt.Errorf("the server %q has data from an earlier topic %q: if Kafka has lost that, this deployment has begun without the data", n.stranger.URL, n.topic("log"))
}

// checkUnused reports whether this server may write the first record of the log. It stops the
// server if the deployment has had another log before. Such a log leaves a trace, because a leader
// writes a marker to the topic of snapshots as soon as its term begins.
func (n *node) checkUnused() (unused bool, err error) {
	end, err := await(n.ctx, n, func() (int64, error) { return n.client.End(n.topic("snapshots"), 0) })
	if err != nil {
		return false, err
	}
	used, begun := end > 0, false
	err = n.scan(0, func(r chain.Record) bool { // after End, so that it finds whoever has just written there
		x := noticeIn(r)
		used, begun = used || x.Objects != "", x.Seeds || r.Kind == chain.Term && r.Follows == chain.ID{}
		return !begun
	})
	if err != nil || begun {
		return false, err
	}
	if used {
		return false, n.halt(fmt.Errorf("topic %q is empty, but its deployment has had data: %s. If no folder is left, start an empty one "+
			"with a new --deployment and --restore FILE", n.topic("log"), wayBack))
	}
	return true, nil
}

// checkAncestry stops the server if its folder has data that the chain of records up to the term t
// lacks. t.Ends must include t itself. proven is false if t.Ends does not reach back to the
// folder's last change of data, so that the check is inconclusive.
func (n *node) checkAncestry(t term) (proven bool, err error) {
	if err := n.checkOrigin(t); err != nil || n.state.IsEmpty() {
		return true, err
	}
	number := n.termAtChange().Number
	has, known := t.Ends.Has(n.state.Changed.Tip, int(t.Number)-int(number))
	if known && !has {
		return false, n.diverged(fmt.Sprintf("it has gone on without the folder's last records of term %d", number))
	}
	return known, nil
}
