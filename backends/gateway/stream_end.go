// This file closes the connection of a stream that was not read to its end.
//
// In full duplex, package http would reuse such a connection. It then takes the rest of the body for a request, or panics because it reads twice at once.

package gateway

import (
	"context"
	"io"
	"net/http"
	"strings"
)

// duplex lets the response to a stream begin before its body has arrived. The caller must call end after the handler.
func duplex(stopping context.Context, w http.ResponseWriter, r *http.Request) (end func()) {
	_ = http.NewResponseController(w).EnableFullDuplex() // or package http would read the stream before it sends a refusal
	w.Header().Set("Connection", "close")                // until acceptStream
	body, _ := r.Body.(*arriving)
	return func() {
		switch {
		case (body == nil || body.whole.Load()) && r.Context().Err() == nil: // an interrupted read ends the contexts of later requests too
		case stopping.Err() != nil: // the other way lingers for half a second
			r.Context().Value(http.ServerContextKey).(*http.Server).SetKeepAlivesEnabled(false)
		default: // once the header is sent, only an exceeded limit makes package http complete the response and then close
			_, _ = io.ReadAll(http.MaxBytesReader(w, io.NopCloser(strings.NewReader(" ")), 0))
		}
	}
}

// acceptStream lets the client keep its connection, because the response is no refusal. A borrowed connection is never kept: behind
// a user's middleware, nothing could close it later.
func acceptStream(w http.ResponseWriter) {
	if _, ok := w.(*borrowed); !ok {
		w.Header().Del("Connection")
	}
}
