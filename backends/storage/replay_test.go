// This file builds and runs the random test in testdata/replay, with and without planted faults.

package storage_test

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/frontend"
	"github.com/stateful-entities/sfc/internal/testing/sample"
	"github.com/stateful-entities/sfc/ir"
	"github.com/stateful-entities/sfc/runner/codegen"
)

// replayModule returns a module with the test and the generated code of its program.
func replayModule(t *testing.T) string {
	const own = "github.com/stateful-entities/sfc"
	dir := t.TempDir()
	root, err := filepath.Abs("../..")
	require.NoError(t, err)
	require.NoError(t, os.CopyFS(dir, os.DirFS("testdata/replay")))
	put := func(name string, text []byte) {
		require.NoError(t, os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o700))
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), text, 0o600))
	}
	put("go.mod", fmt.Appendf(nil, "%srequire %s v0.0.0\nreplace %[2]s => %q\n", strings.Replace(contentOf(t, root+"/go.mod"), own, "replay", 1), own, root))
	put("go.sum", []byte(contentOf(t, root+"/go.sum")))
	r, err := frontend.Compile(frontend.Options{Dir: filepath.Join(dir, "app")})
	require.NoError(t, err)
	files, err := codegen.Generate(r.Program, codegen.Options{Tool: "sfc test"})
	require.NoError(t, err)
	for name, text := range files {
		put("program/"+name, text)
	}
	text, err := ir.Encode(r.Program, ir.JSON)
	require.NoError(t, err)
	put("program.json", text)
	return dir
}

func contentOf(t *testing.T, name string) string {
	text, err := os.ReadFile(name)
	require.NoError(t, err)
	return string(text)
}

// replay runs the test, under the race detector if this one is.
func replay(t *testing.T, dir string, rounds int, flags ...string) (string, error) {
	if info, ok := debug.ReadBuildInfo(); ok && slices.Contains(info.Settings, debug.BuildSetting{Key: "-race", Value: "true"}) {
		// Use the same flags as .ci/lib.sh, to share its build cache.
		flags = append(flags, "-race", "-gcflags=all=-dwarf=false")
	}
	cmd := exec.CommandContext(t.Context(), "go", append([]string{"test", "-C", dir, "-v", "-vet=off"}, flags...)...)
	cmd.Env = append(os.Environ(), fmt.Sprint("SEED=", sample.Seed(t)), fmt.Sprint("ROUNDS=", rounds))
	out, err := cmd.CombinedOutput()
	return string(out), err
}

func TestCommittedOrderReplaysOnLocal(t *testing.T) {
	sample.SlowAndConcurrent(t, "it builds and runs the tests of another module")
	rounds := 2
	if sample.All() {
		rounds = 40
	}
	out, err := replay(t, replayModule(t), rounds)
	require.NoError(t, err, out)
	t.Log(out)
}

func TestPlantedFaultsOfValidationAreCaught(t *testing.T) {
	sample.Slow(t, "it compiles the engine again for each fault")
	dir := replayModule(t)
	for _, fault := range []struct{ name, cases, file, good, bad string }{
		{"entities are not validated", "forced", "parallel.go", "if !ev.page {", "if b, _ := x.store.encoded(ev.entityID); b == nil {"},
		{"absent entities are not validated", "absent", "parallel.go", "if !ev.page {", "if b, _ := x.store.encoded(ev.entityID); b != nil {"},
		{
			"a write to a page does not count as one to its entity", "pages", "store.go", "\tx.bytes, x.state, x.length = encoded.Root,",
			"\tif c := w.conflicts; len(x.pages) > 0 && string(x.bytes) == string(encoded.Root) {\nw.conflicts = nil\ndefer func() { w.conflicts = c }()\n}\n" +
				"x.bytes, x.state, x.length = encoded.Root,",
		},
		{"time is not validated", "forced", "parallel.go", "if !lost && x.isOutdated(a) {", "if false {"},
	} {
		t.Run(fault.name, func(t *testing.T) {
			good, err := filepath.Abs(fault.file)
			require.NoError(t, err)
			source, bad, overlay := contentOf(t, good), filepath.Join(t.TempDir(), fault.file), filepath.Join(t.TempDir(), "overlay.json")
			require.Equal(t, 1, strings.Count(source, fault.good))
			require.NoError(t, os.WriteFile(bad, []byte(strings.Replace(source, fault.good, fault.bad, 1)), 0o600))
			text, err := json.Marshal(map[string]any{"Replace": map[string]string{good: bad}})
			require.NoError(t, err)
			require.NoError(t, os.WriteFile(overlay, text, 0o600))
			out, err := replay(t, dir, 40, "-overlay", overlay, "-failfast", "-run", "/"+fault.cases)
			require.Error(t, err)
			require.Contains(t, out, "differs from the replay")
		})
	}
}
