// This file lets the user's Go tests link packages of sfc whose dependencies are missing from the
// user's go.mod.

package module

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
)

// WriteTestFiles copies the go.mod and go.sum of the module user to dir, and adds the checksums of
// own, which is sfc's own module. It returns the flags that make the go command use these copies
// and add missing requirements to them.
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
