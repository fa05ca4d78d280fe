// This file measures a replicated server that starts with an empty folder.

package clustertest

import (
	"crypto/rand"
	"fmt"
	"log/slog"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/deploy/engines"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

// BenchmarkJoin seeds a log from a folder, and lets a second server join from the snapshot and take over.
func BenchmarkJoin(b *testing.B) {
	sample.With(b, sample.Engines)
	exe := newBuilder(b).edited("tills", "native")
	address, broker, err := engines.StartKafka(b.TempDir(), "beam", slog.New(slog.DiscardHandler))
	require.NoError(b, err)
	b.Cleanup(func() { require.NoError(b, broker.Close()) })
	for _, entities := range []int{100_000, 1_000_000} {
		data := b.TempDir()
		alone := startNode(b, exe, "--data", data)
		alone.stream(entities, func(i int) (string, any) {
			return "NewTill", fmt.Sprintf("%08d", i) + rand.Text() + rand.Text() + rand.Text() + rand.Text()
		})
		require.NoError(b, alone.Terminate())
		start := func(what, dir string) *node {
			begin, pid := time.Now(), b.TempDir()+"/pid"
			n := startNode(b, "sh", "-c", `echo $$ >"$0" && exec "$@"`, pid, exe, "--replicate", "--kafka", address, fmt.Sprint("--deployment=", entities), "--data", dir)
			took := time.Since(begin)
			id, err := os.ReadFile(pid)
			require.NoError(b, err)
			status, err := os.ReadFile("/proc/" + strings.TrimSpace(string(id)) + "/status")
			require.NoError(b, err)
			fmt.Printf("%d entities, %.0f MB: %s in %.1f s, peak memory %s\n", entities, megabytesIn(dir), what, took.Seconds(), regexp.MustCompile(`VmHWM:\s*(.*)`).FindSubmatch(status)[1])
			return n
		}
		first, second := start("seeded", data), start("joined", b.TempDir())
		require.NoError(b, first.Terminate())
		second.call(fmt.Sprintf("Till/%08d/Pay", entities-1), 1)
		require.NoError(b, second.Terminate())
	}
	b.ReportMetric(0, "ns/op")
}
