// This file tests writers and senders against brokers that fail, move and lose acknowledgements.

package kafka

import (
	"errors"
	"fmt"
	"math"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// committedKeys returns the keys of the committed records in a topic.
func committedKeys(t *testing.T, c *Client, topic string) (keys []string) {
	require.NoError(t, c.Each(topic, func(r Record) error {
		keys = append(keys, string(r.Key))
		return nil
	}))
	return keys
}

func withKey(key string) Record { return Record{Topic: "t", Key: []byte(key)} }

func newWriter(t *testing.T, c *Client) *Writer {
	w, err := c.Writer("w", "t")
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, w.Close()) })
	return w
}

func newSender(t *testing.T, c *Client) *Sender {
	s := c.Sender(func() time.Duration { return 0 })
	t.Cleanup(s.Close)
	return s
}

// sendAll sends records, and waits for their outcomes.
func (s *Sender) sendAll(records ...Record) error {
	errs := make([]error, len(records))
	var sending sync.WaitGroup
	sending.Add(len(records))
	for i, r := range records {
		s.Send(r, func(err error) {
			errs[i] = err
			sending.Done()
		})
	}
	sending.Wait()
	return errors.Join(errs...)
}

// before calls f before the cluster handles its next request of a kind.
func before(cluster *kfake.Cluster, key kmsg.Key, f func()) {
	cluster.ControlKey(key.Int16(), func(kmsg.Request) (kmsg.Response, error, bool) { //nolint:staticcheck // the library's signature
		cluster.DropControl()
		f()
		return nil, nil, false
	})
}

// disconnect closes all connections of a client.
func (w *watchdog) disconnect() {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, p := range w.peers {
		for _, c := range p.conns {
			_ = c.Close()
		}
	}
}

func TestRetriesWriteOnce(t *testing.T) {
	for _, transactional := range []bool{false, true} {
		t.Run(fmt.Sprint("transactional=", transactional), func(t *testing.T) {
			t.Parallel()
			cluster, _, c := scripted(t, 3)
			other, err := Connect(cluster.ListenAddrs(), Security{})
			require.NoError(t, err)
			t.Cleanup(func() { _ = other.Close() }) // its connections are broken
			write, kinds := newSender(t, other).sendAll, []kmsg.Key{kmsg.InitProducerID, kmsg.Produce}
			if transactional {
				write, kinds = newWriter(t, other).Commit, []kmsg.Key{kmsg.AddPartitionsToTxn, kmsg.Produce, kmsg.EndTxn}
			}
			var want []string
			after := func(fault string) {
				want = append(want, fault+" 1", fault+" 2")
				require.NoError(t, write(withKey(fault+" 1"), withKey(fault+" 2")), fault)
			}
			for _, kind := range kinds {
				before(cluster, kind, other.watchdog.disconnect)
				after("lost response to " + kind.Name())
				codes := []*kerr.Error{kerr.NotCoordinator, kerr.CoordinatorLoadInProgress, kerr.ConcurrentTransactions}
				if kind == kmsg.Produce { // the broker appends the batch that times out
					codes = []*kerr.Error{kerr.RequestTimedOut, kerr.NotEnoughReplicas, kerr.UnknownTopicOrPartition, kerr.CorruptMessage, kerr.ReplicaNotAvailable}
				}
				for _, code := range codes {
					if kind != kmsg.InitProducerID { // the sender has its id
						fault := cluster.Fault(kfake.Fault{Keys: []kmsg.Key{kind}, Err: code, Count: 2})
						after(kind.Name() + " " + code.Message)
						require.EqualValues(t, 2, fault.Hits())
					}
				}
			}
			for leader := range int32(3) {
				require.NoError(t, cluster.MoveTopicPartition("t", 0, 2-leader))
				cluster.RehashCoordinators()
				after(fmt.Sprint("move ", leader))
			}
			require.Equal(t, want, committedKeys(t, c, "t"))
		})
	}
}

func TestWriterIsFencedDuringATransaction(t *testing.T) {
	_, _, c := scripted(t, 1)
	older := newWriter(t, c)
	require.NoError(t, older.write(withKey("open")))
	newer := newWriter(t, c)
	require.Error(t, older.producer.write(backlogs([]Record{withKey("late")})))
	require.Error(t, older.end(true))
	require.NoError(t, newer.Commit(withKey("new")))
	require.Equal(t, []string{"new"}, committedKeys(t, c, "t"))
}

func TestFailedTransactionIsNeverCommitted(t *testing.T) {
	_, _, c := scripted(t, 1)
	w := newWriter(t, c)
	require.ErrorIs(t, w.Commit(withKey("half"), Record{Topic: "t", Value: make([]byte, MaxRecord)}), sarama.ErrMessageSizeTooLarge)
	require.Error(t, w.Commit(withKey("next")))
	require.NoError(t, newWriter(t, c).Commit(withKey("new")))
	require.Equal(t, []string{"new"}, committedKeys(t, c, "t"))
}

func TestCommitOfSeveralRequests(t *testing.T) {
	cluster, _, c := scripted(t, 1)
	require.NoError(t, c.Create(4, "long"))
	var records []Record
	var want []string
	long := make([]byte, maxRequest/3)
	for partition := range 4 {
		for i, size := range []int{len(long), 0, maxBatch / 2, maxBatch / 2} {
			want = append(want, fmt.Sprint(partition, i))
			records = append(records, Record{Topic: "long", Partition: partition, Key: fmt.Append(nil, partition, i), Value: long[:size]})
		}
	}
	cluster.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.Produce}, Partitions: []int32{1}, Err: kerr.RequestTimedOut})
	require.NoError(t, newWriter(t, c).Commit(records...))
	require.Equal(t, want, committedKeys(t, c, "long"))
}

// The broker in this process wraps one number earlier than Apache Kafka, so it cannot judge the next batch.
func TestSequenceNumbersWrap(t *testing.T) {
	_, _, c := scripted(t, 1)
	require.NoError(t, c.Send(withKey("first"))) // an empty partition accepts only the number 0
	w, at := newWriter(t, c), topicPartition{topic: "t"}
	w.producer.sequences[at] = math.MaxInt32 - 1
	require.NoError(t, w.Commit(slices.Repeat([]Record{withKey("k")}, 3)...))
	require.EqualValues(t, 1, w.producer.sequences[at])
}

func TestSenderContinuesAfterErrors(t *testing.T) {
	cluster, _, c := scripted(t, 1)
	s := newSender(t, c)
	var want []string
	for _, code := range []*kerr.Error{kerr.OutOfOrderSequenceNumber, kerr.UnknownProducerID, kerr.TopicAuthorizationFailed} {
		// The batch is stored, but its retry is refused. The next one must not pass for its duplicate.
		cluster.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.Produce}, Err: kerr.RequestTimedOut}, kfake.Fault{Keys: []kmsg.Key{kmsg.Produce}, Err: code})
		require.ErrorIs(t, s.sendAll(withKey("unknown")), sarama.KError(code.Code))
		require.NoError(t, s.sendAll(withKey("next")))
		want = append(want, "unknown", "next")
	}
	require.ErrorIs(t, s.sendAll(withKey(strings.Repeat("k", MaxRecord)), withKey("behind")), sarama.ErrMessageSizeTooLarge)
	require.NoError(t, c.Create(1, "long"))
	require.NoError(t, s.sendAll(Record{Topic: "long", Value: make([]byte, MaxRecord-128)}))
	s.Close()
	require.ErrorIs(t, s.sendAll(withKey("closed")), errSenderClosed)
	require.Equal(t, append(want, "behind"), committedKeys(t, c, "t"))
}

// A broker lists a topic without partitions while it creates it.
func TestSenderMeetsTopicWithoutPartitions(t *testing.T) {
	t.Parallel()
	cluster, listeners, c := scripted(t, 1)
	cluster.ControlKey(kmsg.Metadata.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) { //nolint:staticcheck // the library's signature
		cluster.KeepControl()
		response, topics := r.ResponseKind().(*kmsg.MetadataResponse), r.(*kmsg.MetadataRequest).Topics
		response.Brokers = []kmsg.MetadataResponseBroker{{Host: "127.0.0.1", Port: int32(listeners[0].Addr().(*net.TCPAddr).Port)}}
		response.Topics = []kmsg.MetadataResponseTopic{{Topic: new("new"), ErrorCode: kerr.LeaderNotAvailable.Code}}
		return response, nil, len(topics) == 1 && *topics[0].Topic == "new"
	})
	require.ErrorIs(t, newSender(t, c).sendAll(Record{Topic: "new"}), sarama.ErrLeaderNotAvailable)
}

func TestSenderOutlivesTheBootstrapBroker(t *testing.T) {
	t.Parallel()
	cluster, _, _ := scripted(t, 3)
	c, err := Connect(cluster.ListenAddrs()[2:], Security{})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, c.Close()) })
	s := newSender(t, c)
	require.NoError(t, cluster.RemoveNode(2))
	require.NoError(t, s.sendAll(withKey("k")))
}
