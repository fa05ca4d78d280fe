// This file keeps a request while a replicated server looks for the leader.

package gateway

import (
	"io"
	"net/http"
	"time"
)

// A held is a request at a server that is not the leader.
type held struct {
	h       *Handler
	w       http.ResponseWriter
	r       *http.Request
	control *http.ResponseController
	share   *share
	body    []byte // nil until it is read, and for streams
	doubt   bool   // a former leader may have run the request

	quit  chan struct{} // nil without a heartbeat
	begun bool          // the heartbeat has sent the header of the response
}

// newHeld starts the heartbeat of a stream, which keeps its client waiting while a new leader builds indexes.
func newHeld(h *Handler, w http.ResponseWriter, r *http.Request) *held {
	x := &held{h: h, w: w, control: http.NewResponseController(w)}
	if x.r, x.share = h.memory.shared(r); !isStream(r) || r.ContentLength > holdAbove {
		return x
	}
	quit := make(chan struct{})
	x.quit = quit
	go func() {
		for beats := time.Tick(time.Second); ; {
			select {
			case <-quit:
				return
			case <-beats:
				x.begun = true
				beginLines(w)
				_, _ = io.WriteString(w, "\n") // an error ends the context of the request
				_ = x.control.Flush()
			}
		}
	}()
	return x
}

// stopHeartbeat must precede any use of x.w. It reports whether the response has begun.
func (x *held) stopHeartbeat() (begun bool) {
	if x.quit != nil {
		x.quit <- struct{}{}
		x.quit = nil
	}
	return x.begun
}

func (x *held) release() {
	x.stopHeartbeat()
	x.share.release()
}

// resume prepares x.r for the local handler, and returns the writer for its response.
func (x *held) resume() http.ResponseWriter {
	if x.release(); x.body != nil {
		x.r.Body = x.replay()
	} else if x.r.ContentLength != 0 {
		_ = x.control.SetReadDeadline(time.Now().Add(readTimeout))
	}
	return x.writer()
}

func (x *held) writer() http.ResponseWriter {
	if x.doubt {
		return &doubting{ResponseWriter: x.w}
	}
	return x.w
}

var errLeaderLost = Errorf("Unavailable", "the leader has not answered, and may have run the request: ask again with the same id")

// doubting writes the response to a repeated request. It replaces each refusal that may precede the lookup of the id, because that
// would say that nothing has changed. For example, the new leader may have a version without the method.
type doubting struct {
	http.ResponseWriter
	replaced bool
}

func (d *doubting) WriteHeader(status int) {
	hasRun := status < http.StatusBadRequest || status == http.StatusUnprocessableEntity
	if hasRun || status == http.StatusServiceUnavailable {
		d.ResponseWriter.WriteHeader(status)
		return
	}
	d.replaced = true
	d.Header().Del("Content-Length")
	writeProblem(d.ResponseWriter, errLeaderLost, "")
}

func (d *doubting) Write(p []byte) (int, error) {
	if d.replaced {
		return len(p), nil
	}
	return d.ResponseWriter.Write(p)
}
