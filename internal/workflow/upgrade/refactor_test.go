// This file builds three versions of refactored services, as generated code and as plain Go, for the checks in testdata/refactored.

package upgrade

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/testing/sample"
	"github.com/stateful-entities/sfc/ir"
)

func TestRandomRefactorings(t *testing.T) {
	sample.Slow(t, "it builds three versions of a program")
	for _, n := range sample.Some([]uint64{0}, 1, 2, 3, 4, 5, 6, 7) {
		t.Run(fmt.Sprint(n), func(t *testing.T) {
			g, m := &generator{Rand: sample.Rand(t, n)}, newRandomModule(t, "testdata/refactored")
			require.NoError(t, os.CopyFS(filepath.Join(m.dir, "out"), os.DirFS("testdata/random/out")))
			services, programs, outside := g.services()
			excuses, err := json.Marshal(services)
			require.NoError(t, err)
			m.write("services.json", string(excuses))
			starts := ""
			for i := range services {
				starts += fmt.Sprintf("func() { Start%d(&Job{}) },", i)
			}
			var p *ir.Program
			for v := range programs {
				source := strings.Replace(serviceHeader, "MODULE", randomModule, 1) + programs[v]
				ext := fmt.Sprintf("package ext\nimport %q\nvar Funcs = map[string]func(int, int) (int, int){}\n%s", randomModule+"/out", outside[v])
				m.write("p/p.go", source)
				m.write("ext/ext.go", ext)
				m.write(fmt.Sprintf("ext%d/ext.go", v), ext)
				plain := strings.NewReplacer("fmt.Println", "out.Record", `"fmt"`, `"`+randomModule+`/out"`, "/ext", fmt.Sprint("/ext", v)).Replace(source)
				m.write(fmt.Sprintf("plain%d/p.go", v), plain+"var Funcs, Starts = ext.Funcs, []func(){"+starts+"}\n")
				p = m.generate(v, p, "ext")
			}
			m.run()
		})
	}
}

// TestRandomRefactoringsNeedEachRule takes one rule back at a time.
func TestRandomRefactoringsNeedEachRule(t *testing.T) {
	sample.Heavy(t)
	for _, c := range []struct{ name, file, right, wrong string }{
		{"starter", "rules.go", "err = d.sameStarters(f, g)", ""},
		{"past", "frame.go", "a.err = x.samePast(q, a)", ""},
		{"children", "starts.go", "|| v.closesCycle(n)", "|| !isPart(f)"},
		{"agreement", "rules.go", "disagreement := d.agree(o)", "var disagreement error"},
	} {
		t.Run(c.name, func(t *testing.T) {
			file, err := filepath.Abs(c.file)
			require.NoError(t, err)
			text, err := os.ReadFile(file)
			require.NoError(t, err)
			require.Contains(t, string(text), c.right)
			m := &randomFolder{t, t.TempDir()}
			m.write(c.file, strings.Replace(string(text), c.right, c.wrong, 1))
			m.write("overlay.json", fmt.Sprintf(`{"Replace": {%q: %q}}`, file, filepath.Join(m.dir, c.file)))
			cmd := exec.CommandContext(t.Context(), "go", "test", "-vet=off", "-run", "^TestRandomRefactorings$/^0$", ".")
			cmd.Env = append(os.Environ(), "SFC_SEED=1", "GOFLAGS="+os.Getenv("GOFLAGS")+" -buildvcs=false -overlay="+filepath.Join(m.dir, "overlay.json"))
			out, err := cmd.CombinedOutput()
			require.Error(t, err)
			require.Contains(t, string(out), "a mixture of versions")
		})
	}
}
