// This file restores StateFun from savepoints, and gives it records that it cannot read.

package clustertest

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/statefun/module"
	"github.com/stateful-entities/sfc/conformance"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
	"github.com/stateful-entities/sfc/internal/http/api"
)

func TestStateFunRecovers(t *testing.T) {
	d := deploy(t, "statefun", 1)
	app, err := conformance.CompileApp()
	require.NoError(t, err)
	names := module.New(app.ID, nil)
	brokers, err := kafka.Connect(strings.Split(d.cluster.Kafka, ","), kafka.Security{})
	require.NoError(t, err)
	defer func() { require.NoError(t, brokers.Close()) }()
	balance := conformance.On("Account", "ann", "Balance")
	d.call(conformance.To("Open", "ann", 100).With("open-ann"))
	d.call(conformance.To("NewNumbered", -3, "three"))
	d.call(conformance.To("NewRegister", "é/𝄞"+strings.Repeat("x", 200), "", 1))
	for range 8 { // The savepoint's offset in this partition is beyond what another Kafka gets.
		d.call(balance)
	}
	require.NoError(t, d.rescale(1))
	_, savepoint, err := d.operate(api.Operation{Name: "savepoint"})
	require.NoError(t, err)

	t.Run("with a bound for the manifest of RocksDB", func(t *testing.T) {
		files, err := filepath.Glob(filepath.Join(d.dir, "flink", "tmp", "tm_*", "tmp", "*", "db", "OPTIONS-*"))
		require.NoError(t, err)
		require.NotEmpty(t, files)
		options, err := os.ReadFile(files[0])
		require.NoError(t, err)
		require.Contains(t, string(options), "max_manifest_file_size=131072")
	})

	t.Run("from a savepoint before a scale-up", func(t *testing.T) {
		d.call(conformance.On("Account", "ann", "Deposit", 5).With("deposit"))
		// The restored job has one task, so it does not abort the transactions of the second. Under load one is open almost all the time.
		var steps string
		for try := 0; !strings.Contains(steps, "aborting the Kafka transaction"); try++ {
			require.Less(t, try, 5, "no transaction has stayed open")
			require.NoError(t, d.rescale(2))
			stop := d.load()
			var first, second func()
			var kills sync.WaitGroup // at the same time, since a task that survives aborts its transaction
			kills.Go(func() { first = d.kill("taskmanager-1") })
			second = d.kill("taskmanager-2")
			kills.Wait()
			stop()
			require.NoError(t, d.await(d.cluster.Flink, "/overview", `"slots-total":0`))
			first() // one worker does not suffice for the running job, which would abort its own transactions
			require.NoError(t, d.await(d.cluster.Flink, "/overview", `"slots-total":1`))
			steps, _, err = d.operate(api.Operation{Name: "restore", Location: savepoint, Parallelism: 1})
			require.NoError(t, err)
			second()
			require.NoError(t, d.await(d.cluster.Flink, "/overview", `"slots-total":2`))
		}
		require.Equal(t, "105", d.call(balance), "the job replays the requests after the savepoint")
	})

	t.Run("and rebuilds the mirror", func(t *testing.T) {
		found, err := d.gateway.Session().Query(t.Context(), conformance.Selection{Type: "Account"})
		require.NoError(t, err)
		require.Contains(t, found.Detail, "the mirror has a gap")
		_, _, err = d.operate(api.Operation{Name: "mirror"})
		require.NoError(t, err)
		d.checkMirror("Account")
	})

	t.Run("from a location without a savepoint", func(t *testing.T) {
		_, _, err := d.operate(api.Operation{Name: "restore", Location: t.TempDir()})
		require.ErrorContains(t, err, "_metadata")
		require.Equal(t, "105", d.call(balance), "the previous job continues")
	})

	t.Run("but not beyond the slots", func(t *testing.T) {
		require.ErrorContains(t, d.rescale(3), "Flink has 2 slots")
	})

	topic := names.Ingress("Account")
	partition := kafka.PartitionOf("ann", 4)
	t.Run("without the requests of aborted transactions", func(t *testing.T) {
		request := func(amount int) kafka.Record {
			return kafka.Record{Topic: topic, Partition: partition, Key: []byte("ann"), Value: fmt.Appendf(nil,
				`{"id":"k-%d","method":"Account.Deposit","key":"ann","arguments":[%[1]d],"time":"2026-04-01T10:00:00Z","reply":"test"}`, amount)}
		}
		w, err := brokers.Writer("test", topic)
		require.NoError(t, err)
		// The broker refuses the second record, so the transaction stays open, and the next writer aborts it.
		require.Error(t, w.Commit(request(1000), kafka.Record{Topic: names.Ingress("requests"), Value: make([]byte, 2*kafka.MaxRecord)}))
		_ = w.Close() // it has failed
		w, err = brokers.Writer("test", topic)
		require.NoError(t, err)
		require.NoError(t, w.Commit(request(1)))
		require.NoError(t, w.Close())
		require.Equal(t, "106", d.call(balance))
	})

	t.Run("from a record without a value", func(t *testing.T) {
		offset, err := brokers.Append(kafka.Record{Topic: topic, Key: []byte("ann")})
		require.NoError(t, err)
		require.NoError(t, d.await(d.manager.URL(), "/readyz?engine", fmt.Sprintf("record %d of partition %d", offset, partition)))
		require.NoError(t, brokers.Delete(topic, partition, offset+1))
		require.NoError(t, d.ready())
		require.Equal(t, "106", d.call(balance))
	})

	t.Run("on another Kafka", func(t *testing.T) {
		require.NoError(t, errors.Join(d.manager.Stop(), d.gateway.Stop(), d.cluster.Close()))
		other := deploy(t, "statefun", 1)
		steps, _, err := other.operate(api.Operation{Name: "restore", Location: savepoint})
		require.NoError(t, err)
		require.Contains(t, steps, "Kafka no longer knows the producer")
		require.Equal(t, "100", other.call(balance))

		// This request has an offset that the savepoint includes, but it is newer than the
		// savepoint, so a second restore runs it again.
		require.Equal(t, "103", other.call(conformance.On("Account", "ann", "Deposit", 3)))
		_, _, err = other.operate(api.Operation{Name: "restore", Location: savepoint})
		require.NoError(t, err)
		require.Equal(t, "103", other.call(balance))

		other.call(conformance.On("Account", "ann", "Deposit", 7).With("deposit-again"))
		require.NoError(t, other.rescale(1))
		require.Equal(t, "110", other.call(balance))
		_, _, err = other.operate(api.Operation{Name: "mirror", Location: t.TempDir()}) // the new topics do not name the other entities
		require.NoError(t, err)
		other.checkMirror("Numbered")
		other.checkMirror("Register")

		// The deposit of 3 runs again also after its partition has grown beyond the savepoint's
		// offset. The deposit of 7 has an id and takes another topic, so a read can overtake it.
		for range 12 {
			other.call(balance)
		}
		_, _, err = other.operate(api.Operation{Name: "restore", Location: savepoint})
		require.NoError(t, err)
		got := other.call(balance)
		for try := 0; got == "103" && try < 60; try++ {
			time.Sleep(time.Second)
			got = other.call(balance)
		}
		require.Equal(t, "110", got)
	})
}

// load sends read-only requests for many keys until stop is called. It returns when some have been answered.
func (d *deployment) load() (stop func()) {
	answered := make(chan struct{}, 1)
	ctx, cancel := context.WithCancel(d.t.Context())
	var clients sync.WaitGroup
	for c := range 32 {
		clients.Go(func() {
			for i := 0; ctx.Err() == nil; i++ {
				_, _ = d.gateway.Session().State(ctx, "Account", fmt.Sprint(c, "-", i)) // only the traffic matters
				time.Sleep(time.Duration(c) * 3 * time.Millisecond)                     // so that the clients do not all wait for the same checkpoint
				if i == 5 {
					select {
					case answered <- struct{}{}:
					default:
					}
				}
			}
		})
	}
	<-answered
	return func() { cancel(); clients.Wait() }
}
