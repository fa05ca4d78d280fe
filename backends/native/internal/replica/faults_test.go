// This file tests faults at chosen records of the log, and damaged or shared folders.

package replica

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/gateway/gatewaytest"
	"github.com/stateful-entities/sfc/backends/internal/chain"
	"github.com/stateful-entities/sfc/backends/storage"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
	"github.com/stateful-entities/sfc/internal/testing/sample"
	"github.com/stateful-entities/sfc/ir"
	"github.com/stateful-entities/sfc/runner/execution"
)

func TestLostRecordsAndAcknowledgements(t *testing.T) {
	d := newDeployment(t)
	var counts [chain.Term + 1]atomic.Int64
	d.tap.Store(new(func(r chain.Record) fate { return fate(counts[r.Kind].Add(1) % 3) }))
	a, b := d.start(""), d.start("")
	require.Equal(t, "1", b.call(create))
	l := d.load(a, b)
	l.continues()
	l.stop()
	d.equal(a, b)
}

func TestFaultWithinBatch(t *testing.T) {
	sample.SlowAndConcurrent(t, "it waits for many failovers")
	for _, fault := range []string{"crash", "claim", "duplicate"} {
		for _, kind := range []chain.Kind{chain.Chunk, chain.Batch} {
			t.Run(fmt.Sprint(fault, kind), func(t *testing.T) {
				d := newDeployment(t)
				a := d.start("")
				require.Contains(t, a.send("POST", "/v1/NewAccount", `["ann",0]`), "200 ")
				claim := a.view().term
				claim.Resigned = true
				d.at(kind, 1, func(r chain.Record) fate {
					switch fault {
					case "crash":
						a.node.cancel(errStopping)
					case "claim":
						r = chain.Record{Kind: chain.Term, ID: chain.ID{Sequence: 1}, Follows: r.Follows, Data: encode(claim)}
						_, err := d.client.Partition(a.topic("log"), 0).Produce(r.Encode())
						assert.NoError(t, err)
					}
					return unacknowledged
				})
				large := func() bool {
					return len(a.send("POST", "/v1/Account/ann/Repeat", "[400000]", "Idempotency-Key", "r")) > 2_400_000
				}
				require.Equal(t, fault == "duplicate", large())
				if fault == "crash" {
					a.stop()
					d.timing.vacancy = 3
					a = d.start(a.dir)
					d.timing.vacancy = 600
				}
				d.eventually(large)
				d.equal(a, d.start(""))
			})
		}
	}
}

func TestCrashBetweenPublishingAndForgetting(t *testing.T) {
	d := newDeployment(t)
	d.timing.vacancy, d.timing.trimEvery = 3, 50*time.Millisecond
	a := d.start("", "--kafka-changes")
	crashed := d.at(chain.Batch, 2, func(chain.Record) fate { a.node.cancel(errStopping); return lost })
	a.send("POST", "/v1/NewCounter", "[1]")
	<-crashed
	require.Len(t, d.values(a.topic(topicChanges), 1), 1)
	require.Equal(t, "1", d.start("").call(bump))
	require.Contains(t, d.values(a.topic(topicChanges), 2)[1], `"n":1`)
}

func TestAbortedAndTrimmedRequests(t *testing.T) {
	d := newDeployment(t)
	d.timing.vacancy, d.timing.trimEvery = 3, 50*time.Millisecond
	m := d.start("", "--kafka-requests", "--partitions=1")
	require.Equal(t, "1", m.call(create))
	config := sarama.NewConfig()
	config.Producer.Transaction.ID, config.Producer.RequiredAcks, config.Net.MaxOpenRequests = "client", sarama.WaitForAll, 1
	config.Producer.Idempotent, config.Producer.Return.Successes = true, true
	p, err := sarama.NewSyncProducer([]string{d.broker}, config)
	require.NoError(t, err)
	defer func() { _ = p.Close() }()
	for round := range 3 {
		var offset int64
		for _, end := range []func() error{p.AbortTxn, p.CommitTxn} {
			require.NoError(t, p.BeginTxn())
			_, offset, err = p.SendMessage(&sarama.ProducerMessage{Topic: m.topic(topicRequests), Value: sarama.StringEncoder(`{"id":"r","method":"Counter.Bump","key":"1"}`)})
			require.NoError(t, err)
			require.NoError(t, end())
		}
		d.eventually(func() bool { return d.first(m.topic(topicRequests)) > offset })
		require.Contains(t, d.values(m.topic(topicAnswers), round+1)[round], fmt.Sprint(`"result":`, round+1))
		m.kill()
		m = d.start("")
	}
	require.Equal(t, "4", m.call(bump))
}

func TestLargeRecordsHoldUpNothing(t *testing.T) {
	d := newDeployment(t)
	m := d.start("", "--kafka-requests", "--partitions=1")
	long := strings.Repeat("<", kafka.MaxRecord/2)
	for _, value := range []string{
		long, `{"id":"` + long + `","method":"x"}`, `{"id":"r","method":"x","reply":"` + long + `"}`, `{"id":"r","method":"Counter.Bump","key":"` + long + `"}`,
		`{"id":"r","method":"NewAccount","arguments":["ann",0]}`, `{"id":"r","method":"Account.Repeat","key":"ann","arguments":[3000000]}`,
		`{"id":"last","method":"NewCounter","arguments":[1]}`,
	} {
		require.NoError(t, d.client.Send(kafka.Record{Topic: m.topic(topicRequests), Value: []byte(value)}))
	}
	d.eventually(func() bool { return strings.Contains(strings.Join(d.values(m.topic(topicAnswers), 1), ""), `"last"`) })
}

// alone returns a folder that is not replicated, and has a counter.
func (d *deployment) alone() string {
	m := d.start("", "--replicate=false")
	require.Equal(d, "1", m.call(create))
	m.stop()
	return m.dir
}

func TestSeedingRace(t *testing.T) {
	d := newDeployment(t)
	arrived, overtaken := make(chan struct{}), make(chan struct{})
	d.at(chain.Term, 1, func(chain.Record) fate { close(arrived); <-overtaken; return delivered })
	other, loser := d.alone(), d.launch(d.alone())
	<-arrived
	crashed := t.TempDir() // between the snapshot and the claim
	require.NoError(t, os.CopyFS(crashed, os.DirFS(loser.dir)))
	empty, winner := d.launch(""), d.start(other)
	close(overtaken)
	<-loser.exited
	require.Contains(t, loser.log.String(), "began with other data")
	require.Equal(t, "1", empty.await().call(bump))
	d.equal(winner, empty, d.start(""))
	require.Equal(t, "1", otherDeployment(t).start(crashed).call(bump))
}

func TestUnusableFolders(t *testing.T) {
	d := newDeployment(t)
	foreign, p, described := t.TempDir(), gatewaytest.Program(), gatewaytest.Described()
	p.ID, described.ID = "example.com/other", "example.com/other"
	text, err := ir.Encode(described, ir.JSON)
	require.NoError(t, err)
	e, err := storage.Open(foreign, p, text, storage.Options{})
	require.NoError(t, err)
	require.NoError(t, e.Close())
	d.refused("example.com/other", foreign)
	require.False(t, exists(foreign, "replicated"))

	a, b := d.start(d.alone()), d.start("")
	d.refused("in use", b.dir)
	b.stop()
	manifests, err := filepath.Glob(filepath.Join(b.dir, storage.Folder, "MANIFEST-*"))
	require.NoError(t, err)
	for _, name := range manifests {
		require.NoError(t, os.Truncate(name, 10))
	}
	d.refused("damaged", b.dir)
	require.NoError(t, os.RemoveAll(filepath.Join(b.dir, storage.Folder))) // as a crash between the renames of a join leaves it
	d.equal(a, d.start(b.dir))
}

func TestSameURL(t *testing.T) {
	d := newDeployment(t)
	d.timing.heartbeat = time.Second // the leader claims after its first notice
	a := d.start(d.alone())
	d.start("", "--advertise", a.url)
	d.eventually(func() bool { return strings.Contains(a.log.String(), "advertises the same URL") })
}

func TestDamagedSnapshot(t *testing.T) {
	d := newDeployment(t)
	a := d.start(d.alone())
	a.stop()
	copied := otherDeployment(t)
	copied.timing.vacancy, copied.timing.hold = 10, 500*time.Millisecond
	require.NoError(t, copied.client.CreateLogs(a.topic("log"), a.topic("snapshots")))
	records := append(d.read(a.topic("snapshots")), d.read(a.topic("log"))...)
	records[0].Value[len(records[0].Value)/2]++
	require.NoError(t, copied.client.Send(records...))
	b := copied.launch("")
	d.eventually(func() bool { return strings.Contains(b.log.String(), "no snapshot to join from") })
	a = copied.start(a.dir)
	d.eventually(func() bool { return b.await().node.Ready() == nil })
	require.Equal(t, "1", b.call(bump))
	copied.equal(a, b)
}

func TestUncleanElection(t *testing.T) {
	d := newDeployment(t)
	admin, err := sarama.NewClusterAdmin([]string{d.broker}, nil)
	require.NoError(t, err)
	defer func() { _ = admin.Close() }()
	detail := &sarama.TopicDetail{NumPartitions: 1, ReplicationFactor: 1, ConfigEntries: map[string]*string{"unclean.leader.election.enable": new("true")}}
	require.NoError(t, admin.CreateTopic(NewSettings(gatewaytest.Program(), nil).topic("log"), detail, false))
	d.refused("may drop acknowledged records", "")
}

// Requests and snapshots run on goroutines that may outlast the folder.
func TestUseAfterClose(t *testing.T) {
	m := newDeployment(t).start("", "--hold")
	e, ctx, ty := m.view().leader.engine, t.Context(), m.program.Types[1]
	m.stop()
	second := func(_ any, err error) error { return err }
	_, _, listed := e.Processes(ctx, 0, 1, false)
	for i, err := range []error{
		listed, second(e.State(ctx, ty, "1")), second(e.Query(ctx, execution.Selection{Type: "Counter"})), second(e.Recorded(ctx, "r")),
		second(e.Erase(ctx, ty, "1")), second(e.Consumed("s")), e.Forget(1, 1), e.Resume(ctx), e.Drop(ctx, 1), e.SetFinal(ctx, true),
		e.Backup(filepath.Join(t.TempDir(), "copy")), second(m.node.writeSnapshot(ctx, m.node.folder, announcement{})),
	} {
		require.Error(t, err, i)
	}
}
