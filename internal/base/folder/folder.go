// This file lets a data folder belong to one target, and to one process at a time.

// Package folder prevents several targets or processes from writing to the same data folder.
package folder

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// Entries returns the names in a folder, except lost+found, which a new file system contains.
func Entries(dir string) ([]string, error) {
	list, err := os.ReadDir(dir)
	var names []string
	for _, e := range list {
		if e.Name() != "lost+found" {
			names = append(names, e.Name())
		}
	}
	return names, err
}

// mark is the name of the file that contains the name of the folder's target.
const mark = "target"

// Claim claims the data folder dir for a target, and creates the folder if it does not exist. The claim lasts until the
// returned file is closed or the process ends. Claim returns an error if the folder contains other files, belongs to another
// target, or is claimed by another process.
func Claim(dir, target string) (*os.File, error) {
	path := filepath.Join(dir, mark)
	if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
		if some, err := Entries(dir); err == nil && len(some) > 0 {
			return nil, fmt.Errorf("data folder %q holds other files than those of target %s: give a new or empty one", dir, target)
		}
		if err := os.MkdirAll(dir, 0o755); err != nil {
			return nil, err
		}
	}
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o644)
	if err != nil {
		return nil, err
	}
	if !Lock(f) {
		return nil, errors.Join(fmt.Errorf("data folder %q is in use by another process", dir), f.Close())
	}
	text, err := os.ReadFile(path)
	if owner := strings.TrimSpace(string(text)); err == nil && owner != "" && owner != target {
		err = fmt.Errorf("data folder %q is of target %s, not of %s: give another", dir, owner, target)
	}
	if err == nil {
		_, err = f.WriteAt([]byte(target+"\n"), 0)
	}
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}
