// This file makes the names of package storage available, for programs that embed the target native.

// Package engine connects the storage engine to the server of the target native. Generated programs call [Target]. A Go
// program that embeds the engine without serving HTTP only needs package [storage], whose names this package repeats.
package engine

import (
	"github.com/stateful-entities/sfc/backends/storage"
	"github.com/stateful-entities/sfc/runner"
)

// The types of package [storage].
type (
	Engine   = storage.Engine
	Options  = storage.Options
	Entry    = storage.Entry
	Contents = storage.Contents
	State    = storage.State
)

// The constants of package [storage].
const (
	Folder   = storage.Folder
	HeldFile = storage.HeldFile
)

// Open calls [storage.Open].
func Open(dir string, p *runner.Program, text []byte, o Options) (*Engine, error) {
	return storage.Open(dir, p, text, o)
}

// Check calls [storage.Check].
func Check(dir string, read func(bytes int64), then func(*Contents) error) error {
	return storage.Check(dir, read, then)
}

// Remove calls [storage.Remove].
func Remove(dir string) error { return storage.Remove(dir) }

// ReadState calls [storage.ReadState].
func ReadState(dir, entity string) (*State, error) { return storage.ReadState(dir, entity) }

// WriteState calls [storage.WriteState].
func WriteState(dir, entity string, to *State) error { return storage.WriteState(dir, entity, to) }
