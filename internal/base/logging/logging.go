// This file carries the log records of entity code to the server's log.

// Package logging passes log records through the writers that the runner has for debug output, with their levels and attributes.
package logging

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"strings"
)

// An Entry is a record of entity code, with its origin. It shares no memory with the program, so an executor may hold it back.
type Entry struct {
	Level   slog.Level
	Message string
	Attrs   []slog.Attr // from Freeze

	Request, Entity, Method string

	Text []byte // for writers that only take text; nil if they do not get the entry
}

// Log writes the entry to log.
func (e *Entry) Log(log *slog.Logger) {
	origin := []slog.Attr{slog.String("entity", e.Entity), slog.String("method", e.Method), slog.String("request", e.Request)}
	for i, own := range origin {
		if slices.ContainsFunc(e.Attrs, func(a slog.Attr) bool { return a.Key == own.Key }) { // most readers of JSON would drop one
			origin[i].Key = "sfc_" + own.Key
		}
	}
	log.LogAttrs(context.Background(), e.Level, e.Message, slices.Concat(e.Attrs, origin)...)
}

// A Sink is a writer of debug output that gets entries in place of text.
type Sink func(*Entry)

// Write passes text as one message.
func (s Sink) Write(text []byte) (int, error) {
	s(&Entry{Message: strings.TrimSuffix(string(text), "\n"), Text: slices.Clone(text)})
	return len(text), nil
}

// Write passes e to w, which may be nil. It ignores errors, which the program must not see.
func Write(w io.Writer, e *Entry) {
	if sink, ok := w.(Sink); ok {
		sink(e)
	} else if w != nil && e.Text != nil {
		_, _ = w.Write(e.Text)
	}
}

// New returns a logger that writes to w in the given format, which is json or text.
func New(w io.Writer, format string) *slog.Logger {
	if format == "json" {
		return slog.New(slog.NewJSONHandler(w, nil))
	}
	return slog.New(slog.NewTextHandler(w, nil))
}

// Default returns the handler that the program has passed to [slog.SetDefault], or nil if there is none.
func Default() slog.Handler {
	if h := slog.Default().Handler(); fmt.Sprintf("%T", h) != "*slog.defaultHandler" {
		return h
	}
	return nil
}

// Size estimates the memory of an attribute from [Freeze], in bytes.
func Size(a slog.Attr) int {
	const fixed = 40
	n := fixed + len(a.Key)
	switch v := a.Value.Any().(type) {
	case string:
		n += len(v)
	case frozen:
		n += len(v.text) + len(v.json)
	case []slog.Attr:
		for _, member := range v {
			n += Size(member)
		}
	}
	return n
}
