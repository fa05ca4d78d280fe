// This file tests clients in Python without a server. The scripts of cmd/sfc use them with one.

package clients

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/gateway"
	"github.com/stateful-entities/sfc/frontend"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

func TestPythonNames(t *testing.T) {
	for name, want := range map[string][2]string{
		"BuyItem": {"BuyItem", "buy_item"}, "HTTPGet": {"HTTPGet", "http_get"}, "UserIDs": {"UserIDs", "user_ids"}, "IDIsSet": {"IDIsSet", "id_is_set"},
		"Job.Await": {"JobAwait", "job_await"}, "Sha256Sum": {"Sha256Sum", "sha256_sum"}, "_": {"X", "x"}, "2b": {"X2b", "x2b"}, "ﬁx": {"Fix", "fix"},
		"世界": {"X世界", "世界"}, "a\"\n#b": {"AB", "a_b"},
	} {
		require.Equal(t, want, [2]string{pascal(name), snake(name)}, name)
	}
	require.Equal(t, `b"\xff\x00\x22"`, pyLiteral("\xff\x00\""))
	require.Equal(t, `"""a\"\"\"\n\\"""`, docstring("%s", "a\"\"\"\n\\"))
}

func TestPythonClient(t *testing.T) {
	sample.With(t, sample.Python)
	dir := t.TempDir()
	require.NoError(t, os.CopyFS(dir, os.DirFS(filepath.Join("testdata", "python"))))
	require.NoError(t, os.WriteFile(filepath.Join(dir, "go.mod"), []byte("module example.com/m\n\ngo 1.27\n"), 0o600))
	r, err := frontend.Compile(frontend.Options{Dir: dir, Pattern: "./odd"})
	require.NoError(t, err)
	api, err := gateway.OpenAPI(r.Program)
	require.NoError(t, err)
	files, err := Options{Constants: r.Constants}.Python(api, "odd")
	require.NoError(t, err)
	for range 2 { // it replaces its own files
		_, err = Write(filepath.Join(dir, "client"), files)
		require.NoError(t, err)
	}
	for name, args := range map[string][]string{
		"rules": {"rules_test.py"}, "ruff": {"-m", "ruff", "check", "--target-version=py314", "client"}, "mypy": {"-m", "mypy", "--strict", "client"},
	} {
		t.Run(name, func(t *testing.T) {
			python := exec.CommandContext(t.Context(), "python3", args...)
			python.Dir = dir
			out, err := python.CombinedOutput()
			require.NoError(t, err, "%s", out)
		})
	}
}
