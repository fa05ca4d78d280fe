// This file keeps the output of a node.

package engines

import (
	"bytes"
	"context"
	"log/slog"
	"os"
	"regexp"
	"strconv"
)

// An output appends what a node writes to a file, and passes the log records of sfc's workers on to a log.
type output struct {
	file string
	log  *slog.Logger
	rest []byte // a line without its end
}

// WorkerMark precedes the log records of sfc's workers in the log of a task manager.
const WorkerMark = "sfc worker: "

var workerRecord = regexp.MustCompile(WorkerMark + `level=(\S+) (.*)`)

// attribute matches a key with its value, as slog.TextHandler writes them.
var attribute = regexp.MustCompile(`("(?:\\.|[^"\\])*"|[^\s=]+)=("(?:\\.|[^"\\])*"|\S*)`)

// relay logs the record of a worker, whose first attribute is the message. All values become strings.
func (o *output) relay(levelText []byte, record string) {
	var level slog.Level
	_ = level.UnmarshalText(levelText) // or it is INFO
	var attrs []slog.Attr
	for _, m := range attribute.FindAllStringSubmatch(record, -1) {
		attrs = append(attrs, slog.String(unquoted(m[1]), unquoted(m[2])))
	}
	if len(attrs) > 0 {
		o.log.LogAttrs(context.Background(), level, attrs[0].Value.String(), append(attrs[1:], slog.Bool("worker", true))...)
	}
}

func unquoted(text string) string {
	if plain, err := strconv.Unquote(text); err == nil && text[0] == '"' {
		return plain
	}
	return text
}

func (o *output) Write(text []byte) (int, error) {
	if f, err := os.OpenFile(o.file, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o644); err == nil {
		_, _ = f.Write(text) // a full disk must not block the node
		_ = f.Close()
	}
	o.rest = append(o.rest, text...)
	whole := bytes.LastIndexByte(o.rest, '\n') + 1
	for _, m := range workerRecord.FindAllSubmatch(o.rest[:whole], -1) {
		o.relay(m[1], string(m[2]))
	}
	o.rest = o.rest[whole:]
	return len(text), nil
}
