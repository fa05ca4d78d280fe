// This file tests that the suite provokes each error code, as documented for authors of backends.

package conformance_test

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/gateway"
	"github.com/stateful-entities/sfc/conformance"
)

// codes are all codes that a response may have.
var codes = []string{
	"InvalidArgument", "Unauthenticated", "PermissionDenied", "Unimplemented", "Overloaded", "Expired", "DeadlineExceeded", "Unavailable",
	"NotFound", "AlreadyExists", "Application", "Panic", "LimitExceeded", "Conflict", "Aborted", "Deadlock",
}

// TestEachCodeIsCaused reads the table of codes in docs/internals/backends.md. It must have exactly the codes of the gateway.
// Each code needs a test that exists, or a reason why there is none.
func TestEachCodeIsCaused(t *testing.T) {
	page, err := os.ReadFile("../docs/internals/backends.md")
	require.NoError(t, err)
	source, err := os.ReadFile("../backends/gateway/problem.go")
	require.NoError(t, err)
	var known []string
	for _, m := range regexp.MustCompile(`(?m)^\t"([A-Z][A-Za-z]+)": +http\.Status`).FindAllStringSubmatch(string(source), -1) {
		known = append(known, m[1])
	}
	require.ElementsMatch(t, codes, known, "the gateway's codes")

	reference, err := os.ReadFile("../docs/reference/http.md")
	require.NoError(t, err)
	tests := map[string]bool{}
	for _, x := range conformance.Tests() {
		tests[x.Name] = true
	}
	table := map[string]string{} // by code: the last column
	for _, m := range regexp.MustCompile("(?m)^\\| `([A-Za-z]+)` \\|.*\\| (.*) \\|$").FindAllStringSubmatch(string(page), -1) {
		table[m[1]] = m[2]
	}
	for _, code := range codes {
		require.NotEqual(t, 500, gateway.Status(code), code)
		require.Contains(t, string(reference), fmt.Sprintf("\n| `%s` | %d | ", code, gateway.Status(code)))
		causes := table[code]
		require.NotEmpty(t, causes, "docs/internals/backends.md says nothing of %s", code)
		if m := regexp.MustCompile(`^outside the suite, by \[.*\]\((.*)\)$`).FindStringSubmatch(causes); m != nil {
			require.Contains(t, []string{"Aborted", "Deadlock"}, code, "only processes end with these")
			test, err := os.ReadFile("../docs/internals/" + m[1])
			require.NoError(t, err)
			require.Contains(t, string(test), " "+code)
			continue
		}
		named := regexp.MustCompile("`([a-z_]+/[a-z0-9_]+)`").FindAllStringSubmatch(causes, -1)
		require.NotEmpty(t, named, code)
		for _, m := range named {
			require.True(t, tests[m[1]], "docs/internals/backends.md names the test %q", m[1])
		}
		if strings.HasPrefix(causes, "no request") {
			require.Contains(t, []string{"Unavailable", "Conflict"}, code, "all others can be caused")
		}
	}
}
