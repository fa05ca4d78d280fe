// This file moves entities to a second deployment on the same Kafka.

package pipeline

import (
	"context"
	"errors"
	"flag"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/gateway"
	"github.com/stateful-entities/sfc/backends/gateway/gatewaytest"
	"github.com/stateful-entities/sfc/internal/data/backup"
	"github.com/stateful-entities/sfc/internal/deploy/kafka/broker"
	"github.com/stateful-entities/sfc/internal/testing/sample"
	"github.com/stateful-entities/sfc/runner"
)

func TestSecondDeploymentHasOtherShards(t *testing.T) {
	sample.SlowAndConcurrent(t, "it waits for leases to expire")
	broker, err := broker.Start(nil)
	require.NoError(t, err)
	t.Cleanup(broker.Close)
	start := func(args ...string) *app {
		target, fs := Target(gatewaytest.Program(), gatewaytest.Text(), runner.Limits{}), flag.NewFlagSet("", flag.ContinueOnError)
		target.Flags(fs)
		require.NoError(t, fs.Parse(append(args, "--kafka", broker.Addresses()[0])))
		x, err := target.Open(gateway.Options{Log: slog.New(slog.NewTextHandler(t.Output(), nil))})
		require.NoError(t, err)
		t.Cleanup(func() { require.NoError(t, x.Close()) })
		return x.(*app)
	}
	call := func(a *app, id, function, key, arguments string) string {
		r := a.Call(t.Context(), gateway.Request{ID: id, Client: true, Func: a.Program.Func(function), Key: key, Body: []byte(arguments)})
		if r.Err != nil {
			return r.Err.Code
		}
		return string(r.Result)
	}
	first, itsGateway := start("--partitions=3"), start("--role=gateway", "--feed=false")
	require.Equal(t, `"ann"`, call(itsGateway, "open", "NewAccount", "", `["ann", 10]`))
	require.NoError(t, first.SetFinal(t.Context(), true))
	require.Equal(t, "Unavailable", call(itsGateway, "deposit", "Account.Deposit", "ann", "[5]"), "every gateway obeys")

	dir := filepath.Join(t.TempDir(), "copy")
	require.NoError(t, first.Backup(dir))
	list, err := backup.Of(dir, first.Program.ID, 1, "beam")
	require.NoError(t, err)
	file, err := os.Create(dir + ".tar")
	require.NoError(t, err)
	require.NoError(t, errors.Join(list.Write(file, dir), file.Close()))

	second := start("--deployment=second", "--partitions=2", "--restore", file.Name())
	shards, err := second.Client.Partitions(second.names.Log)
	require.NoError(t, err)
	require.Equal(t, 2, shards)
	changed, stop := second.Watch(second.Program.Types[0], "ann")
	defer stop()
	require.Equal(t, "null", call(second, "deposit", "Account.Deposit", "ann", "[5]"))
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	select {
	case <-changed:
	case <-ctx.Done():
		t.Error("a subscriber does not learn of the deposit")
	}
	require.Equal(t, "15", call(second, "read", "Account.Balance", "ann", "[]"))
	require.Equal(t, "10", call(first, "read", "Account.Balance", "ann", "[]"))
}
