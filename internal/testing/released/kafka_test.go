// This file lets the targets statefun and beam go on with the transactions that a release has begun.

package released

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/frontend"
	"github.com/stateful-entities/sfc/internal/project/module"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

// TestStateFunAndBeam resumes eight payments that were stopped at different points, with requests that wait for their locks; see testdata/driver.
// On statefun, the same version of the program goes on in the stored frames. A newer version, and each submission on beam, begins the
// transactions again.
func TestStateFunAndBeam(t *testing.T) {
	sample.Slow(t, "it links a program with a Kafka broker")
	source := newModule(t, "example.com/samples")
	require.NoError(t, os.CopyFS(filepath.Join(source, "ledger"), os.DirFS("testdata/ledger")))
	r, err := frontend.Compile(frontend.Options{Dir: source, Pattern: "./ledger"})
	require.NoError(t, err)
	dir := newModule(t, module.Path+"/samples")
	writeLibrary(t, r.Program, module.Path+"/samples/library", filepath.Join(dir, "library"))
	require.NoError(t, os.CopyFS(dir, os.DirFS("testdata/driver")))
	exe := filepath.Join(dir, "driver")
	out, err := module.BuildQuickly(t.Context(), dir, exe)
	require.NoError(t, err, "%s", out)

	const paid = `"30 [-20] true"`
	answers := map[string]string{"pay": paid, "again": paid, "other": "InvalidArgument", "five": "5", "seven": "7", "payer": `"75 2"`, "payee": `"137 0"`}
	s := stored{"6a4b7a0", "ledger"}
	for _, c := range []struct{ mode, target string }{{"resume", "statefun"}, {"upgrade", "statefun"}, {"resume", "beam"}} {
		t.Run(c.target+"/"+c.mode, func(t *testing.T) {
			var replies []string // that have not been answered
			require.NoError(t, json.Unmarshal(s.read(t, c.target+"/waiting.json"), &replies))
			require.Greater(t, len(replies), 10)
			for i := range 8 {
				for _, kind := range []string{"again", "other", "payer", "payee"} {
					replies = append(replies, fmt.Sprint(kind, " ", i))
				}
			}
			want := ""
			for _, reply := range slices.Sorted(slices.Values(replies)) {
				want += reply + ": " + answers[strings.Fields(reply)[0]] + "\n"
			}

			folder := t.TempDir()
			s.extract(t, c.target, folder)
			var said bytes.Buffer
			cmd := exec.CommandContext(t.Context(), exe, c.mode, c.target, folder)
			cmd.Stderr = &said
			got, err := cmd.Output()
			require.NoError(t, err, "%s", &said)
			require.Equal(t, want, string(got), "%s", &said)
		})
	}
}
