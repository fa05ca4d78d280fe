// This file checks the expected results of cases with outside calls against Go itself. Package plain would copy the deviations of sfc.

package conformance

import (
	"encoding/json"
	"fmt"
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/project/calls"
)

var IsCrashCase = isCrashCase

// RunUnmodified returns the answers of the named case in the module in dir. Its script must only call functions without arguments.
func RunUnmodified(t *testing.T, dir, name string, script []*calls.Request) Answers {
	text := fmt.Sprintf(`package main; import ("encoding/json"; "os"; p %q); func main() {`, CasesModule+"/"+name)
	for _, r := range script {
		text += fmt.Sprintf("json.NewEncoder(os.Stdout).Encode(p.%s())\n", strings.Fields(r.Text)[0])
	}
	require.NoError(t, writeFile(dir, name+"/main/main.go", []byte(text+"}\n")))
	out, err := exec.CommandContext(t.Context(), "go", "run", "-C", dir, "./"+name+"/main").CombinedOutput()
	require.NoError(t, err, "%s", out)
	got := Answers{Requests: strings.Split(strings.TrimSpace(string(out)), "\n"), States: map[string]json.RawMessage{}}
	for i, r := range script {
		require.JSONEq(t, r.Want.Value.Text, got.Requests[i], r.Text)
	}
	return got
}
