// This file fences the Kafka producers of a running StateFun job, as a frozen worker can do when it
// resumes.

package clustertest

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/conformance"
)

// fenceProducers takes over each transactional id of the job that has no records in a transaction.
func (d *deployment) fenceProducers() {
	config := sarama.NewConfig()
	config.Version = sarama.V3_0_0_0
	client, err := sarama.NewClient(strings.Split(d.cluster.Kafka, ","), config)
	require.NoError(d.t, err)
	defer func() { require.NoError(d.t, client.Close()) }()
	admin, err := sarama.NewClusterAdminFromClient(client)
	require.NoError(d.t, err)
	listed, err := admin.(sarama.TransactionClusterAdmin).ListTransactions([]string{sarama.TransactionStateEmpty}, nil, -1)
	require.NoError(d.t, err)
	for _, l := range listed {
		if !strings.Contains(l.TransactionalID, "egress") {
			continue
		}
		coordinator, err := client.TransactionCoordinator(l.TransactionalID)
		require.NoError(d.t, err)
		_, err = coordinator.InitProducerID(&sarama.InitProducerIDRequest{TransactionalID: &l.TransactionalID, TransactionTimeout: time.Minute})
		require.NoError(d.t, err)
	}
}

// openAccounts keeps opening accounts whose keys begin with prefix, until stop is called.
func (d *deployment) openAccounts(prefix string) (stop func()) {
	ctx, cancel := context.WithCancel(d.t.Context())
	var clients sync.WaitGroup
	for c := range 8 {
		clients.Go(func() {
			for i := 0; ctx.Err() == nil; i++ {
				// Only the traffic matters, so the results are ignored.
				_, _ = d.gateway.Session().Call(ctx, conformance.To("Open", fmt.Sprint(prefix, "-", c, "-", i), 1))
			}
		})
	}
	return func() { cancel(); clients.Wait() }
}

// TestFencedProducerOnFlink fences producers until a task hangs, and the job is replaced. A task
// hangs only if it was adding a partition to its transaction; otherwise Flink restarts it.
func TestFencedProducerOnFlink(t *testing.T) {
	d := deploy(t, "statefun", 1)
	d.call(conformance.To("Open", "ann", 0).With("open-ann"))
	for try, jobs := 1, 1; jobs == 1; try++ {
		require.Less(t, try, 200, "no task has hung")
		stop := d.openAccounts(fmt.Sprint(try))
		time.Sleep(time.Second)
		d.fenceProducers()
		time.Sleep(300 * time.Millisecond)
		stop()

		// The call gives up after four minutes, long before Flink would end a stalled checkpoint.
		d.call(conformance.On("Account", "ann", "Deposit", 1).With(fmt.Sprint("deposit-", try)))
		require.Equal(t, fmt.Sprint(try), d.call(conformance.On("Account", "ann", "Balance")))
		_, overview, err := get(t.Context(), d.cluster.Flink+"/jobs/overview")
		require.NoError(t, err)
		jobs = strings.Count(overview, `"jid"`)
		t.Logf("after try %d, Flink has had %d jobs", try, jobs)
	}
}
