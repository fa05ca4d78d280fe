// This file compiles test programs under the import paths that their stored backups record.

package clustertest

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/project/module"
)

// sampledModule is the start of the import paths in testdata/called-v1.tar, crowd-v1.tar and
// signals-v1.tar. A server only restores a backup of a program with the same import path.
const sampledModule = module.Path + "/internal/clustertest"

// sampled returns an executable of the program called, crowd or signals, with the import path that
// its stored backup has.
func (b builder) sampled(name, target string) string {
	dir := b.t.TempDir()
	for _, program := range []string{"testdata/called", "testdata/crowd", "testdata/signals"} {
		require.NoError(b.t, os.CopyFS(filepath.Join(dir, program), os.DirFS(program)))
	}
	read := func(file string) string {
		text, err := os.ReadFile(file)
		require.NoError(b.t, err)
		return string(text)
	}
	_, requires, _ := strings.Cut(read(filepath.Join(b.root, "go.mod")), "\n")
	for file, text := range map[string]string{
		"go.mod":   fmt.Sprintf("module %s\n%s\nrequire %s v0.0.0\n\nreplace %[3]s => %q\n", sampledModule, requires, module.Path, b.root),
		"go.sum":   read(filepath.Join(b.root, "go.sum")),
		"sfc.yaml": read("testdata/sampled.yaml"),
	} {
		require.NoError(b.t, os.WriteFile(filepath.Join(dir, file), []byte(text), 0o600))
	}
	return b.compile(target, dir, "./testdata/"+name)
}
