// This file checks the expected results of cases with outside calls against Go itself. Package plain would copy the deviations of sfc.

package conformance

import (
	"fmt"
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/sample"
)

func TestCrashCasesEqualUnmodifiedGo(t *testing.T) {
	sample.Slow(t, "it builds programs")
	all, err := Cases()
	require.NoError(t, err)
	answers, err := readAnswers()
	require.NoError(t, err)
	dir := t.TempDir()
	var imports, body string
	var want []string
	for i, c := range all {
		if !isCrashCase(c) {
			continue
		}
		for name, text := range c.Files {
			require.NoError(t, writeFile(dir, c.Name+"/"+name, []byte(text)))
		}
		imports += fmt.Sprintf("import p%d %q\n", i, CasesModule+"/"+c.Name)
		for _, r := range c.Script {
			body += fmt.Sprintf("json.NewEncoder(os.Stdout).Encode(p%d.%s())\n", i, strings.Fields(r.Text)[0])
		}
		want = append(want, answers[c.Name].Requests...)
	}
	require.NoError(t, writeFile(dir, "go.mod", []byte("module "+CasesModule+"\n\ngo 1.26\n")))
	require.NoError(t, writeFile(dir, "main.go", []byte(`package main; import ("encoding/json"; "os");`+imports+"func main() {\n"+body+"}\n")))
	out, err := exec.CommandContext(t.Context(), "go", "run", "-C", dir, ".").CombinedOutput()
	require.NoError(t, err, "%s", out)
	require.Equal(t, want, strings.Split(strings.TrimSpace(string(out)), "\n"))
}
