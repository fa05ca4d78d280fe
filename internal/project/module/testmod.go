// This file lets Go tests link packages of sfc whose libraries the user's module does not list.

package module

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
)

// WriteTestFiles copies the go.mod and go.sum of user to dir, and adds the checksums of own, sfc's
// own module. It returns the flags with which the go command uses and completes these copies.
func WriteTestFiles(dir string, user, own *Module) (flags []string, err error) {
	mod, err := user.File.Format()
	if err != nil {
		return nil, err
	}
	file := filepath.Join(dir, "go.mod")
	sum := joinSums(slices.Concat(own.Sum, user.Sum))
	err = errors.Join(os.WriteFile(file, mod, 0o600), os.WriteFile(filepath.Join(dir, "go.sum"), sum, 0o600))
	return []string{"-mod=mod", "-modfile=" + file}, err
}
