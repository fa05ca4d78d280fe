// This file keeps the output of a node.

package engines

import (
	"bytes"
	"log/slog"
	"os"
	"regexp"
)

// An output appends what a node writes to a file, and passes the log records of sfc's workers on to a log.
type output struct {
	file string
	log  *slog.Logger
	rest []byte // a line without its end
}

// WorkerMark precedes the log records of sfc's workers in the log of a task manager.
const WorkerMark = "sfc worker: "

var workerRecord = regexp.MustCompile(WorkerMark + `level=(\w+) (.*)`)

func (o *output) Write(text []byte) (int, error) {
	if f, err := os.OpenFile(o.file, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o644); err == nil {
		_, _ = f.Write(text) // a full disk must not block the node
		_ = f.Close()
	}
	o.rest = append(o.rest, text...)
	whole := bytes.LastIndexByte(o.rest, '\n') + 1
	for _, m := range workerRecord.FindAllSubmatch(o.rest[:whole], -1) {
		report := map[string]func(string, ...any){"ERROR": o.log.Error, "WARN": o.log.Warn}[string(m[1])]
		if report == nil {
			report = o.log.Info
		}
		report("a worker has logged", "record", string(m[2]))
	}
	o.rest = o.rest[whole:]
	return len(text), nil
}
