// This file restores a savepoint of Flink into another executable, with a new version of the program.

package transform_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/beam/transform"
	wallets "github.com/stateful-entities/sfc/examples/pipeline/walletsbeam"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

// inCents is what the new version adds to the example, after its field Balance has become Cents.
const inCents = `
//sfc:migrate Wallet 1
func inCents(old struct{ Balance int }) (now struct{ Cents int }) {
	now.Cents = 100 * old.Balance
	return now
}

//sfc:entity
type Club struct{ Name string }

func NewClub(name string) *Club { return &Club{name} }

func (c *Club) Key() string { return c.Name }

func (w *Wallet) About() (cents, note int) { return w.Cents, len(w.Note) }
`

// buildVersions builds testdata/upgraded with the example's program and with its new version, and returns the executables.
func buildVersions(t *testing.T) (first, second string) {
	const module = "github.com/stateful-entities/sfc"
	root, err := filepath.Abs("../../..")
	require.NoError(t, err)
	dir := t.TempDir()
	read := func(name string) string {
		text, err := os.ReadFile(filepath.Join(root, name))
		require.NoError(t, err)
		return string(text)
	}
	write := func(name, text string) {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644))
	}
	do := func(name string, args ...string) {
		cmd := exec.Command(name, args...)
		cmd.Dir, cmd.Env = dir, append(os.Environ(), "SFC_MODULE="+root)
		out, err := cmd.CombinedOutput()
		require.NoError(t, err, "%s", out)
	}
	require.NoError(t, os.CopyFS(dir, os.DirFS("testdata/upgraded")))
	require.NoError(t, os.Mkdir(filepath.Join(dir, "wallets"), 0o755))
	write("go.mod", read("go.mod"))
	write("go.sum", read("go.sum"))
	do("go", "mod", "edit", "-module=example.com/upgraded", "-require="+module+"@v0.0.0", "-replace="+module+"="+root)
	do("go", "build", "-C", root, "-ldflags=-s", "-o", dir, "./cmd/sfc")
	build := func(name, source string) string {
		write("wallets/wallets.go", source)
		do(filepath.Join(dir, "sfc"), "compile", "--target=beam", "--emit=transform", "--group-separator=/", "-o", "walletsbeam", "./wallets")
		do("go", "build", "-ldflags=-s", "-o", name, ".")
		return filepath.Join(dir, name)
	}
	source := read("examples/pipeline/wallets/wallets.go")
	return build("first", source), build("second", strings.ReplaceAll(source, "Balance", "Cents")+inCents)
}

// cancelWithSavepoint ends the only job of the Flink at a URL, and returns the location of its savepoint.
func cancelWithSavepoint(t *testing.T, flink string) string {
	var got struct {
		Jobs      []struct{ ID string }
		Trigger   string `json:"request-id"`
		Operation map[string]any
	}
	decode := func(r *http.Response, err error) {
		require.NoError(t, err)
		require.Less(t, r.StatusCode, 300)
		require.NoError(t, json.NewDecoder(r.Body).Decode(&got))
		require.NoError(t, r.Body.Close())
	}
	decode(http.Get(flink + "/jobs"))
	url := flink + "/jobs/" + got.Jobs[0].ID + "/savepoints"
	decode(http.Post(url, "application/json", strings.NewReader(fmt.Sprintf(`{"target-directory":%q,"cancel-job":true}`, "file:"+t.TempDir()))))
	for ; got.Operation == nil; time.Sleep(200 * time.Millisecond) {
		decode(http.Get(url + "/" + got.Trigger))
	}
	require.Contains(t, got.Operation, "location")
	return got.Operation["location"].(string)
}

func TestFlinkRestoresASavepointIntoANewVersion(t *testing.T) {
	sample.Slow(t, "it starts a cluster")
	cluster, _ := onFlink(t, 1)
	first, second := buildVersions(t)
	// submit starts a pipeline, and returns the first response to each request.
	submit := func(exe string, args []string, requests ...transform.Request) []string {
		file := exe + ".responses"
		args = append(args, "--output="+file, "--runner=flink", "--endpoint="+cluster.JobServer, "--parallelism=1",
			"--environment_type=PROCESS", fmt.Sprintf(`--environment_config={"command":%q}`, exe))
		for _, r := range requests {
			line, err := json.Marshal(r)
			require.NoError(t, err)
			args = append(args, string(line))
		}
		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
		var said []byte
		ended := make(chan struct{})
		go func() {
			said, _ = exec.CommandContext(ctx, exe, args...).CombinedOutput() // it never succeeds
			close(ended)
		}()
		defer func() { cancel(); <-ended }() // the job keeps running
		for {
			select {
			case <-ended:
				require.FailNow(t, "the pipeline has ended", "%s", said[max(0, len(said)-5000):])
			case <-time.After(200 * time.Millisecond):
			}
			text, _ := os.ReadFile(file) // it may not exist yet
			if lines := strings.Split(string(text), "\n"); len(lines) > len(requests) {
				return lines[:len(requests)]
			}
		}
	}
	small, large := wallets.Wallet("small/a"), wallets.Wallet("large/a") // the groups are in a head and in a log
	toSmall, toLarge := small.Deposit(1).WithID("deposit"), large.Deposit(2).WithID("deposit")
	submit(first, nil, wallets.NewWallet(small.Key, 10).WithID("new"), wallets.NewWallet(large.Key, 20).WithID("new"),
		toSmall, toLarge, large.Annotate(strings.Repeat("x", 5000)).WithID("note"))
	restore := []string{"--runner_option", "savepoint_path=" + cancelWithSavepoint(t, cluster.Flink)}
	require.Equal(t, []string{
		"11 repeated=true error=<nil>", "22 repeated=true error=<nil>", "2205 repeated=false error=<nil>",
		"[1100,0] repeated=false error=<nil>", "[2205,5000] repeated=false error=<nil>",
	}, submit(second, restore, toSmall, toLarge, large.Deposit(5).WithID("later"),
		transform.NewRequest("Wallet.About", small.Key), transform.NewRequest("Wallet.About", large.Key)))
}
