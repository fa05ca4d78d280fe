// This file passes what entity code prints and logs to the writer for debug output.

package runner

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"log/slog"
	"strings"

	"github.com/stateful-entities/sfc/internal/base/funcname"
	"github.com/stateful-entities/sfc/internal/base/logging"
)

// debugLog writes debug output to w, with the request id, the entity and the function.
type debugLog struct {
	w io.Writer // nil: discard
	t *Thread

	request string // for entries; see Call.loggedID
}

// loggedID returns the id under which users look for the output of c. That of a process is the request that has started it.
func (c *Call) loggedID() string {
	if c.Track != nil && c.Track.Request != "" {
		return c.Track.Request
	}
	return c.Request.ID
}

// Write writes p as one message.
func (d *debugLog) Write(p []byte) (int, error) {
	if d.w != nil {
		d.write(&logging.Entry{Message: strings.TrimSuffix(string(p), "\n")}, p)
	}
	return len(p), nil
}

// write adds the origin to e, whose form for plain writers is text.
func (d *debugLog) write(e *logging.Entry, text []byte) {
	e.Request = d.request
	if n := len(d.t.stack); n > 0 {
		e.Entity, e.Method = d.t.stack[n-1].home.name(), d.t.stack[n-1].fn.Name
	}
	e.Text = fmt.Appendf(nil, "[%s] %s: %s\n", d.t.request.ID, strings.TrimPrefix(e.Entity+" "+e.Method, " "), bytes.TrimSuffix(text, []byte("\n")))
	e.Method = funcname.Declared(e.Method)
	logging.Write(d.w, e)
}

// Logger replaces slog.Default. It writes to the target's log.
func (t *Thread) Logger() *slog.Logger { return slog.New(logHandler{textHandler, &t.debug}) }

var textHandler = slog.NewTextHandler(io.Discard, nil)

// logHandler passes records to a debugLog. Generated code calls neither WithAttrs nor WithGroup.
type logHandler struct {
	slog.Handler
	to *debugLog
}

func (h logHandler) Enabled(ctx context.Context, level slog.Level) bool {
	return level >= slog.LevelInfo || slog.Default().Enabled(ctx, level)
}

func (h logHandler) Handle(ctx context.Context, r slog.Record) error {
	e := &logging.Entry{Level: r.Level, Message: r.Message}
	for a := range r.Attrs {
		e.Attrs = append(e.Attrs, logging.Freeze(a))
	}
	var text bytes.Buffer
	r = slog.NewRecord(r.Time, r.Level, r.Message, 0)
	r.AddAttrs(e.Attrs...)
	err := slog.NewTextHandler(&text, nil).Handle(ctx, r)
	h.to.write(e, text.Bytes())
	return err
}
