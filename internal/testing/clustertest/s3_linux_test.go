// This file tests archives in MinIO, a real S3 server.

package clustertest

import (
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/deploy/child"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

// A minio is a store with the bucket backups.
type minio struct {
	t            testing.TB
	dir, address string
	cmd          *exec.Cmd
}

// startMinio starts a store, and sets the variables that lead all child processes to it, and to no other host.
func startMinio(t testing.TB) *minio {
	m := &minio{t: t, dir: t.TempDir(), address: sample.Address(t)}
	for name, value := range map[string]string{
		"AWS_ENDPOINT_URL": "http://" + m.address, "AWS_ENDPOINT_URL_S3": "", "AWS_EC2_METADATA_DISABLED": "true", "AWS_REGION": "us-east-1",
		"AWS_ACCESS_KEY_ID": "dummy", "AWS_SECRET_ACCESS_KEY": "dummy-secret", "AWS_SESSION_TOKEN": "",
		"MINIO_ROOT_USER": "dummy", "MINIO_ROOT_PASSWORD": "dummy-secret", "MINIO_UPDATE": "off", "MINIO_BROWSER": "off",
	} {
		t.Setenv(name, value)
	}
	require.NoError(t, os.Mkdir(filepath.Join(m.dir, "backups"), 0o700))
	m.start()
	return m
}

func (m *minio) start() {
	said := &child.Tail{}
	m.cmd = exec.Command("minio", "server", "--address", m.address, "--certs-dir", m.t.TempDir(), m.dir)
	m.cmd.Stdout, m.cmd.Stderr = said, said
	child.Tie(m.cmd)
	require.NoError(m.t, m.cmd.Start())
	m.t.Cleanup(m.kill)
	require.Eventually(m.t, func() bool {
		status, _, _ := get(m.t.Context(), "http://"+m.address+"/minio/health/cluster")
		return status == http.StatusOK
	}, time.Minute, 50*time.Millisecond, "%s", said)
}

func (m *minio) kill() {
	_ = m.cmd.Process.Kill() // it may have ended
	_ = m.cmd.Wait()
}

func (m *minio) archive(t testing.TB, b builder, native, prefix string) archive {
	b.t = t
	return archive{b, native, "s3://backups/" + prefix, filepath.Join(m.dir, "backups", prefix)}
}

func TestArchiveInS3(t *testing.T) {
	sample.With(t, sample.Engines)
	b, m := newBuilder(t), startMinio(t)
	exe := b.pay("native", withLists("")...)
	t.Run("settings", func(t *testing.T) {
		a := m.archive(t, b, exe, "refused")
		require.Contains(t, a.fails("archive"), "it is empty")
		missing := a
		missing.location = "s3://missing/bank"
		require.Contains(t, missing.fails("archive"), `bucket "missing" does not exist: create it`)
		t.Setenv("AWS_SECRET_ACCESS_KEY", "wrong-secret")
		said := a.fails("restore", "--data="+t.TempDir())
		require.Contains(t, said, "check AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY")
		require.NotContains(t, said, "wrong-secret")
		require.Contains(t, a.refuses("--data="+t.TempDir()), "which may have its data, cannot be read")
		n := startNode(t, exe, "--data="+t.TempDir(), a.flag(), "--archive-check=false")
		n.awaitMetric("sfc_archive_failures_total", 1)
		n.call("NewTill", "served")
		require.NoError(t, n.Kill())
	})
	t.Run("retention", func(t *testing.T) { testRetention(t, m.archive(t, b, exe, "bank"), m.archive(t, b, exe, "bank2")) })
	// So far, each command has asked the Go tool for the client of S3.
	b.run(b.root, "go", "build", "-tags=s3", "-ldflags=-w", "-o", b.dir, "./cmd/sfc")
	t.Run("start", func(t *testing.T) { m.archive(t, b, exe, "start").testStart() })
	t.Run("faults", func(t *testing.T) { testArchiveFaults(t, m, m.archive(t, b, exe, "lists")) })
}

// testRetention lets the objects of a expire. The location of its neighbor begins with that of a.
func testRetention(t *testing.T, a, neighbor archive) {
	other := startNode(t, a.native, "--data="+t.TempDir(), neighbor.flag())
	other.call("NewTill", "first")
	other.awaitArchived()
	kept := neighbor.objects("*")
	n := startNode(t, a.native, "--data="+t.TempDir(), a.flag(), "--archive-retention=2s")
	n.call("NewOrder", "first")
	n.awaitArchived()
	early, old := time.Now().Format(time.RFC3339Nano), a.objects("*-*")
	require.NotEmpty(t, old)
	n.call("NewOrder", "second")
	require.Eventually(t, func() bool {
		return !slices.ContainsFunc(a.objects("*"), func(name string) bool { return slices.Contains(old, name) })
	}, time.Minute, 100*time.Millisecond, "%s do not expire", old)
	require.NoError(t, n.Terminate())
	require.Contains(t, a.fails("restore", "--data="+t.TempDir(), "--at="+early), "does not reach back")
	a.succeeds("archive", "--verify")
	n = a.restore()
	n.order("first")
	n.order("second")
	require.Equal(t, kept, neighbor.objects("*"))
	neighbor.restore().call("Till/first/Remind", 0)
}

func testArchiveFaults(t *testing.T, m *minio, a archive) {
	brokers, rounds := 1, 1
	if sample.All() {
		brokers, rounds = 3, 3
	}
	r := startTrio(t, spawnBrokers(t, brokers), a.native, allKinds, a.flag())
	a.awaitBase()
	from := time.Now()
	for range rounds {
		r.survive("a killed leader", r.killLeader)
		r.survive("a frozen leader", r.freezeLeader)
		r.survive("a frozen store", func() {
			require.NoError(t, m.cmd.Process.Signal(syscall.SIGSTOP))
			r.advances(3*time.Second, r.nodes...)
			require.NoError(t, m.cmd.Process.Signal(syscall.SIGCONT))
		})
		r.survive("a killed store", m.kill)
		r.survive("a killed leader without the store", r.killLeader)
		r.survive("the return of the store", m.start)
	}
	leader, _ := r.roles()
	a.judgeRestores(r.listLoad, leader, from, 50)
	a.staysIdle(leader)
}
