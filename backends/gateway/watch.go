// This file sends the states of an entity as they change.

package gateway

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"net/http"
	"time"

	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/runner"
)

const (
	// heartbeat is the time after which the server sends an empty line to those who watch an entity or send a stream of requests. So both sides and
	// what is between them notice a broken connection.
	heartbeat = 5 * time.Second
	readEvery = time.Second // for executors that do not tell when entities change
)

// watch serves GET /v1/{Type}/{key}?watch. The response has a line for the present state of an entity, and one for each later state that is
// committed, until the client closes the connection. If the state changes faster than the client reads, some states are left out, but never the last one.
func (h *Handler) watch(w http.ResponseWriter, r *http.Request, ty *runner.EntityType, key string) {
	changed, every := (<-chan struct{})(nil), readEvery
	if watcher, ok := h.exec.(Watcher); ok {
		channel, stop := watcher.Watch(ty, key) // before the first state is read
		defer stop()
		if changed = channel; changed != nil {
			every = heartbeat
		}
	}
	conn, _ := r.Context().Value(connectionKey{}).(*connection)
	control := http.NewResponseController(w)
	_ = control.SetReadDeadline(time.Time{}) // package http reads on, to find out whether the client is gone
	beginLines(w)
	share, ticks := shareOf(r), time.NewTicker(every)
	defer ticks.Stop()
	var last [sha256.Size]byte // hash of the last state
	var sent time.Time
	for {
		state, err := h.exec.State(r.Context(), ty, key)
		if fail := (*sfc.Error)(nil); errors.As(err, &fail) && fail.Code == "NotFound" {
			state, err = json.RawMessage("null"), nil
		}
		text := append(append([]byte(`{"state":`), state...), "}\n"...)
		if err != nil {
			var refused reply
			writeProblem(&refused, asError(err), "")
			text = refused.text
		} else if sum := sha256.Sum256(state); sum != last {
			last = sum
		} else if text = text[:0]; time.Since(sent) >= heartbeat {
			text = append(text, '\n')
		}
		if len(text) > 0 {
			if conn != nil && !conn.begin() {
				return
			}
			sent = time.Now()
			share.waitForClient(func() {
				if _, wrong := w.Write(text); wrong == nil {
					_ = control.Flush()
				}
			})
		}
		share.release()
		if err != nil {
			return
		}
		if conn != nil {
			conn.pause() // the server may close it for another one
		}
		select {
		case <-changed:
		case <-ticks.C:
		case <-r.Context().Done():
			return
		case <-h.ending(r).Done():
			return
		}
	}
}
