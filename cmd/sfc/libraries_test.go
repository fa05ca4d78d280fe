// This file runs the program in testdata/libraries, which uses 30 popular libraries, both on a
// native server and as unmodified Go, and compares the results.

package main

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/mod/modfile"

	"github.com/stateful-entities/sfc/internal/testing/sample"
)

// A shopAnswer is the response to a call, with the state of the shop after it.
type shopAnswer struct {
	Result, State any
	Code, Detail  string
}

// A shopCaller makes a call, which is the name of a method, a space and a JSON array of arguments.
type shopCaller func(t testing.TB, call string) shopAnswer

// TestLibraries makes the calls of calls.txt. Each paragraph there is the path of a module, a call
// that succeeds, and any further calls.
func TestLibraries(t *testing.T) {
	sample.Slow(t, "it downloads 30 libraries, and builds a program with them twice")
	inGo, withSfc := startShops(t)
	table, err := os.ReadFile("calls.txt")
	require.NoError(t, err)
	var called []string
	for paragraph := range strings.SplitSeq(strings.TrimSpace(string(table)), "\n\n") {
		lines := strings.Split(paragraph, "\n")
		library, calls := lines[0], lines[1:]
		require.NotEmpty(t, calls, "%s has no call", library)
		called = append(called, library)
		t.Run(library, func(t *testing.T) {
			for i, call := range calls {
				want, got := inGo(t, call), withSfc(t, call)
				assert.False(t, i == 0 && want.Code != "", "%s must succeed: %s", call, want.Detail)
				if want.Code == "InvalidArgument" && strings.HasSuffix(got.Detail, want.Detail) {
					got.Detail = want.Detail // the server also names the argument
				}
				assert.Equal(t, want, got, call)
			}
		})
	}
	assert.ElementsMatch(t, directRequirements(t), called, "each library in go.mod needs calls")
	assert.GreaterOrEqual(t, len(called), 30)
}

// BenchmarkPureValidation measures the overhead that a server adds to a pure call that validates
// four fields. Each round times a request with many calls, and subtracts the time of a request with
// a single call. The metrics are medians of the rounds:
//
//	go test ./cmd/sfc -run '^$' -bench PureValidation -benchtime 21x
func BenchmarkPureValidation(b *testing.B) {
	const (
		calls   = 10000
		request = `Validate [{"Name":"Ada","Email":"ada@example.com","Age":36,"Country":"GB"}, %d]`
	)
	microseconds := func(shop shopCaller) float64 {
		took := func(n int) float64 {
			return seconds(func() { require.Empty(b, shop(b, fmt.Sprintf(request, n)).Detail) })
		}
		took(1) // starts a child process, and fills the library's caches
		return (took(calls+1) - took(1)) / calls * 1e6
	}
	inGo, withSfc := startShops(b)
	rounds := map[string][]float64{}
	for b.Loop() {
		plain, served := microseconds(inGo), microseconds(withSfc)
		rounds["go-µs/call"] = append(rounds["go-µs/call"], plain)
		rounds["sfc-µs/call"] = append(rounds["sfc-µs/call"], served)
		rounds["added-µs/call"] = append(rounds["added-µs/call"], served-plain)
	}
	b.ReportMetric(0, "ns/op")
	for unit, values := range rounds {
		slices.Sort(values)
		b.ReportMetric(values[len(values)/2], unit)
	}
}

// startShops changes to the folder of the program, and starts the program twice: as plain Go, and
// compiled by sfc.
func startShops(t testing.TB) (inGo, withSfc shopCaller) {
	checkout, err := filepath.Abs(filepath.Join("..", ".."))
	require.NoError(t, err)
	t.Setenv("SFC_MODULE", checkout)
	t.Setenv("TZ", "UTC")
	t.Chdir(filepath.Join("testdata", "libraries"))
	return startPlainShop(t), startServedShop(t)
}

func startPlainShop(t testing.TB) shopCaller {
	program := filepath.Join(t.TempDir(), "plain.exe")
	mustRun(t, "go", "build", "-buildvcs=false", "-o", program, "./plain")
	cmd := exec.CommandContext(t.Context(), program)
	cmd.Stderr = os.Stderr
	in, err := cmd.StdinPipe()
	require.NoError(t, err)
	out, err := cmd.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, cmd.Start())
	t.Cleanup(func() { _ = cmd.Wait() })
	return func(t testing.TB, call string) (answer shopAnswer) {
		_, err := fmt.Fprintln(in, call)
		require.NoError(t, err)
		answer.read(t, out)
		return answer
	}
}

func startServedShop(t testing.TB) shopCaller {
	api := serveFolder(t, ".", "--target=native") + "v1/"
	var created shopAnswer
	created.fetch(t, http.MethodPost, api+"NewShop", `["corner"]`)
	require.Empty(t, created.Detail)
	return func(t testing.TB, call string) (answer shopAnswer) {
		method, arguments, _ := strings.Cut(call, " ")
		answer.fetch(t, http.MethodPost, api+"Shop/corner/"+method, arguments)
		answer.fetch(t, http.MethodGet, api+"Shop/corner", "")
		return answer
	}
}

// fetch sends an HTTP request, and decodes the JSON response into a.
func (a *shopAnswer) fetch(t testing.TB, method, url, body string) {
	request, err := http.NewRequestWithContext(t.Context(), method, url, strings.NewReader(body))
	require.NoError(t, err)
	response, err := http.DefaultClient.Do(request)
	require.NoError(t, err)
	defer func() { _ = response.Body.Close() }()
	a.read(t, response.Body)
}

func (a *shopAnswer) read(t testing.TB, from io.Reader) {
	decoder := json.NewDecoder(from)
	decoder.UseNumber() // a float64 would hide the last digits of a hash
	require.NoError(t, decoder.Decode(a))
}

// directRequirements returns the modules that the go.mod of the current folder requires directly.
func directRequirements(t *testing.T) (paths []string) {
	text, err := os.ReadFile("go.mod")
	require.NoError(t, err)
	file, err := modfile.Parse("go.mod", text, nil)
	require.NoError(t, err)
	for _, required := range file.Require {
		if !required.Indirect {
			paths = append(paths, required.Mod.Path)
		}
	}
	return paths
}
