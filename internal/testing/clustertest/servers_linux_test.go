// This file tests `sfc run --servers`.

package clustertest

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/deploy/child"
	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

func TestRunWithServers(t *testing.T) {
	sample.With(t, sample.Engines)
	b, dir := newBuilder(t), t.TempDir()
	require.NoError(t, os.CopyFS(dir, os.DirFS("testdata/pay")))
	var said *child.Tail
	// serve runs sfc while it calls use.
	serve := func(use func(*node), args ...string) error {
		cmd := exec.Command(filepath.Join(b.dir, "sfc"), append([]string{"run", "--listen=127.0.0.1:0"}, args...)...)
		said = &child.Tail{}
		cmd.Dir, cmd.Env, cmd.Stderr = dir, append(os.Environ(), "SFC_MODULE="+b.root), said
		defer t.Logf("sfc run %s:\n%s", args, said)
		p, err := child.Serve(t.Context(), cmd)
		if err == nil {
			defer func() { require.NoError(t, p.End(os.Interrupt)) }()
			use(&node{t: t, client: &api.Client{Endpoint: func() string { return p.URL }}})
		}
		return err
	}
	create := func(n *node) { n.call("NewOrder", "o") }
	prepared := func(n *node) { require.Contains(t, n.ok(n.client.State(t.Context(), "Order", "o")), `"Ready":true`) }
	starts := func() [][]string {
		return regexp.MustCompile(`server-1 serves at \S+ with pid (\d+)`).FindAllStringSubmatch(said.String(), -1)
	}
	require.NoError(t, serve(create))
	require.NoError(t, serve(func(n *node) {
		leader, err := strconv.Atoi(starts()[0][1])
		require.NoError(t, err)
		require.NoError(t, syscall.Kill(leader, syscall.SIGKILL))
		n.ok(n.client.Stream().Call(t.Context(), request("Order/o/Prepare")))
		require.Eventually(t, func() bool { return len(starts()) == 2 }, time.Minute, 100*time.Millisecond)
	}, "--servers=3"))

	require.Error(t, serve(prepared))
	require.Contains(t, said.String(), "is replicated: add --servers")
	var backup string
	require.NoError(t, serve(func(n *node) { prepared(n); backup = n.backup() }, "--servers=2"))
	require.NoError(t, serve(prepared, "--servers=2", "--fresh", "--restore="+backup))
	own := []string{"--servers=2", "--data=" + t.TempDir(), "--restore=" + backup, "--kafka=" + spawnBrokers(t, 1).Kafka}
	require.NoError(t, serve(prepared, own...))

	extra := filepath.Join(dir, "extra.go")
	declare := func(field string) {
		text := "package pay\n\n//sfc:entity\ntype Extra struct{ ID string; X " + field + " }\n" +
			"func NewExtra(id string) *Extra { return &Extra{ID: id} }\nfunc (e *Extra) Key() string { return e.ID }\n"
		require.NoError(t, os.WriteFile(extra, []byte(text), 0o600))
	}
	declare("int")
	require.NoError(t, serve(func(n *node) { n.call("NewExtra", "e") }, own...))
	declare("string")
	require.Error(t, serve(prepared, own...))
	require.Contains(t, said.String(), "has logged the reason above")
	require.NoError(t, os.Remove(extra))
	require.NoError(t, serve(create, "--fresh"))
}
