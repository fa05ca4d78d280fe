// This file defines the protocol between sfc and backends in separate executables.

// Package external supports backends outside of sfc. If sfc has no target NAME, it looks for the executable
// sfc-backend-NAME on the path. It runs the executable once per question, with the question as argument, and reads
// the answer as JSON from its standard output. A non-zero exit code means failure; sfc then shows the standard error.
//
//	sfc-backend-NAME describe
//	→ {"protocol": "sfc-backend/v1", "name": NAME, "doc": …, "features": […], "options": […]}
//
//	sfc-backend-NAME lower        with a request on standard input:
//	← {"protocol": "sfc-backend/v1", "program": {the IR, verified and complete}, "tool": "sfc v1.2.3",
//	   "limits": {"steps": …, "depth": …, "bytes": …, "invocations": …, "entities": …, "state": …, "message": …},
//	   "options": {those of sfc.yaml}, "module": "sfc.bundle", "goMod": …, "goSum": …, "library": "", "traces": true,
//	   "webhooks": [{"name": …, "function": …, "scheme": …, "headers": […], "tolerance": nanoseconds}]}
//	→ {"protocol": "sfc-backend/v1", "files": {"main.go": "package main…"}, "binary": {"logo.png": base64}}
//	→ {"protocol": "sfc-backend/v1", "problems": [{"message": …, "file": …, "line": 0, "col": 0, "help": […]}]}
//
// The fields have the meaning of those in [backends.Backend] and [backends.Options]. The files are a bundle: a Go
// module whose program accepts the flags of every generated program and serves the HTTP API; package backends/gateway
// does both. sfc compile also writes bundles that are no Go modules, but sfc cannot build them. Both sides ignore
// unknown fields; changes of existing fields need a new protocol version. lower must be deterministic and without
// side effects, as sfc may call it repeatedly. sfc refuses a program with webhooks unless the target has the feature webhooks.
//
// To write a backend in Go, implement [backends.Backend] and call [Main]; docs/internals/backends.md has an example.
package external

import (
	"encoding/json"

	"github.com/stateful-entities/sfc/backends"
	"github.com/stateful-entities/sfc/backends/gateway"
	"github.com/stateful-entities/sfc/runner"
)

// Protocol is the name and version of the protocol.
const Protocol = "sfc-backend/v1"

// Prefix is the beginning of the name of each executable. The name of the target follows.
const Prefix = "sfc-backend-"

// description is the JSON that an executable writes if its argument is describe.
type description struct {
	Protocol string            `json:"protocol"`
	Name     string            `json:"name"`
	Doc      string            `json:"doc"`
	Features backends.Features `json:"features"`
	Options  []string          `json:"options"`
}

// request is the JSON that an executable reads if its argument is lower.
type request struct {
	Protocol string            `json:"protocol"`
	Program  json.RawMessage   `json:"program"`
	Tool     string            `json:"tool"`
	Limits   runner.Limits     `json:"limits"`
	Options  map[string]string `json:"options"`
	Module   string            `json:"module"`
	GoMod    string            `json:"goMod"`
	GoSum    string            `json:"goSum"`
	Library  string            `json:"library"`
	Traces   bool              `json:"traces"`
	Webhooks []gateway.Webhook `json:"webhooks,omitempty"`
}

// answer is the JSON that an executable writes if its argument is lower. It contains either files or problems.
type answer struct {
	Protocol string            `json:"protocol"`
	Files    map[string]string `json:"files,omitempty"`
	Binary   map[string][]byte `json:"binary,omitempty"` // files that are not UTF-8
	Problems []Problem         `json:"problems,omitempty"`
}

// A Problem is a reason why a target cannot run a program. If a backend's Lower returns [Problems], sfc shows them
// like errors of the compiler, with their source positions.
type Problem struct {
	Message string   `json:"message"`        // lower case, no full stop, names the construct
	File    string   `json:"file,omitempty"` // source file, as named in the IR
	Line    int      `json:"line,omitempty"`
	Col     int      `json:"col,omitempty"`
	Help    []string `json:"help,omitempty"` // what to write instead; one suggestion per element
}

// Problems is an error that the method Lower of a backend can return. It says why the target cannot run the program.
type Problems []Problem

func (ps Problems) Error() string {
	text := ""
	for i, p := range ps {
		if i > 0 {
			text += "\n"
		}
		text += p.Message
	}
	return text
}
