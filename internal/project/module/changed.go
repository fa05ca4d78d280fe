// This file detects changes of source files.

package module

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// Sources returns where the source files in the folder dir and those below it are, as an argument for [Changed]. It leaves out folders called
// testdata or node_modules, and those whose names begin with a dot.
func Sources(dir string) map[string][]string {
	files := map[string][]string{}
	_ = filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || !d.IsDir() {
			return nil
		}
		if name := d.Name(); path != dir && (strings.HasPrefix(name, ".") || name == "testdata" || name == "node_modules") {
			return fs.SkipDir
		}
		files[path] = []string{"*.go", "*_test.go", "go.mod", "go.sum", ConfigName}
		return nil
	})
	return files
}

// Changed returns a fingerprint of files. It is different whenever the name, size or modification time of one of them has changed. files has
// patterns by folder, as for [fs.Glob]. If a folder matches, it stands for all files in it and below. Tests in Go count only if the pattern
// ends with _test.go.
func Changed(files map[string][]string) string {
	h := sha256.New()
	for _, dir := range slices.Sorted(maps.Keys(files)) {
		tree := os.DirFS(dir)
		for _, pattern := range files[dir] {
			names, _ := fs.Glob(tree, pattern) // none if the pattern is malformed, which the Go command reports
			for _, name := range names {
				_ = fs.WalkDir(tree, name, func(path string, d fs.DirEntry, err error) error {
					if err != nil || d.IsDir() || strings.HasSuffix(path, "_test.go") && !strings.HasSuffix(pattern, "_test.go") {
						return nil
					}
					if info, err := d.Info(); err == nil {
						fmt.Fprintf(h, "%q %q %d %d\n", dir, path, info.Size(), info.ModTime().UnixNano())
					}
					return nil
				})
			}
		}
	}
	return hex.EncodeToString(h.Sum(nil))
}
