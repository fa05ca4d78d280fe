// This file chooses the folder in which workers keep their cells.

package pipeline

import (
	"fmt"
	"os"
	"path/filepath"

	"github.com/stateful-entities/sfc/internal/base/scratch"
)

// cellsFolder returns job.Folder. named is the option worker-data, and data the server's folder. local says whether the workers
// run on the server's machine.
func cellsFolder(named, data string, local bool) string {
	if named == "" && local && data != "" {
		named = filepath.Join(data, "cells")
	}
	if path, err := filepath.Abs(named); err == nil && local && named != "" { // Flink gives workers another working directory
		return path
	}
	return named
}

// folder returns the folder for the cells on this machine, and a function to call after its use.
func (j job) folder() (path string, done func() error, err error) {
	keep := func() error { return nil }
	switch {
	case j.Shorten: // the broker has everything in memory anyway, and nothing outlives it
		return "", keep, nil
	case j.Folder != "":
		return j.Folder, keep, writable(j.Folder)
	}
	if cache, err := os.UserCacheDir(); err == nil {
		if path := filepath.Join(cache, "sfc", "cells"); writable(path) == nil {
			return path, keep, nil
		}
	}
	temporary, err := scratch.New("", "sfc-cells-")
	if err != nil {
		return "", nil, fmt.Errorf("a worker needs a folder: name one with --worker-data (%w)", err)
	}
	return temporary.Path, temporary.Remove, nil
}

// writable creates a folder if necessary, and checks that it can be written.
func writable(path string) error {
	err := os.MkdirAll(path, 0o750)
	if err == nil {
		path, err = os.MkdirTemp(path, "probe-")
	}
	if err != nil {
		return fmt.Errorf("the folder for cells: %w: make it writable, or name another with --worker-data", err)
	}
	return os.Remove(path)
}
