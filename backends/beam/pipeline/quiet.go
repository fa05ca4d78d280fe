// This file keeps the chatter of Beam's SDK out of the log.

package pipeline

import (
	"context"
	"log"
	"log/slog"
	"strings"
)

// logQuietly makes h the default handler, and filters out the records that quietBeam drops.
//
// A worker that stops writes its last messages to package log. quietBeam needs the source location
// of a record, which package log only provides if a flag such as log.Lshortfile is set.
func logQuietly(h slog.Handler) {
	log.SetFlags(log.Lshortfile)
	slog.SetDefault(slog.New(quietBeam{h}))
}

// quietBeam drops the records of Beam's SDK, except errors.
type quietBeam struct{ slog.Handler }

func (h quietBeam) WithAttrs(attrs []slog.Attr) slog.Handler {
	return quietBeam{h.Handler.WithAttrs(attrs)}
}
func (h quietBeam) WithGroup(name string) slog.Handler { return quietBeam{h.Handler.WithGroup(name)} }

func (h quietBeam) Handle(ctx context.Context, r slog.Record) error {
	if source := r.Source(); source != nil && r.Level < slog.LevelError && strings.HasPrefix(source.Function, "github.com/apache/beam/") {
		return nil
	}
	return h.Handler.Handle(ctx, r)
}
