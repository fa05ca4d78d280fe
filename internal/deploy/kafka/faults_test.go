// This file tests the client against brokers that are silent, throttle, compact, or refuse settings.

package kafka

import (
	"encoding/binary"
	"hash/crc32"
	"net"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stateful-entities/sfc/internal/testing/sample"
)

// A freezer is a listener whose connections deliver nothing while it is locked.
type freezer struct {
	net.Listener
	sync.RWMutex
}

type freezable struct {
	net.Conn
	by *freezer
}

func (f *freezer) Accept() (net.Conn, error) {
	c, err := f.Listener.Accept()
	return freezable{c, f}, err
}

func (c freezable) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	c.by.RLock()
	defer c.by.RUnlock()
	return n, err
}

// scripted returns a cluster with the topic t, its listeners, and a client.
func scripted(t *testing.T, brokers int) (cluster *kfake.Cluster, listeners []*freezer, c *Client) {
	cluster, err := kfake.NewCluster(kfake.NumBrokers(brokers), kfake.SeedTopics(1, "t"), kfake.ListenFn(func(network, address string) (net.Listener, error) {
		l, err := net.Listen(network, address)
		listeners = append(listeners, &freezer{Listener: l})
		return listeners[len(listeners)-1], err
	}))
	require.NoError(t, err)
	t.Cleanup(cluster.Close)
	require.NoError(t, cluster.MoveTopicPartition("t", 0, 0))
	c, err = Options{silence: 2 * time.Second}.Connect(cluster.ListenAddrs(), Security{})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, c.Close()) })
	return cluster, listeners, c
}

func (w *watchdog) admits(address string) bool {
	c, err := w.Dial("tcp", address)
	return err == nil && c.Close() == nil
}

func TestSilentBroker(t *testing.T) {
	sample.SlowAndConcurrent(t, "it waits for timeouts")
	cluster, listeners, c := scripted(t, 3)
	var last atomic.Value
	r, err := c.Read("t", 0, Start, func(r Record) { last.Store(string(r.Value)) })
	require.NoError(t, err)
	defer func() { require.NoError(t, Close(r)) }()
	passes := func(value string) {
		require.Eventually(t, func() bool { return c.Send(Record{Topic: "t", Value: []byte(value)}) == nil && last.Load() == value }, time.Minute, 20*time.Millisecond)
	}
	passes("before")
	address := cluster.ListenAddrs()[0]
	conn, err := c.watchdog.Dial("tcp", address)
	require.NoError(t, err)

	listeners[0].Lock()
	thaw := sync.OnceFunc(listeners[0].Unlock)
	defer thaw()
	require.NoError(t, cluster.MoveTopicPartition("t", 0, 1))
	passes("frozen")
	require.True(t, isClosed(conn.(*net.TCPConn)))
	require.False(t, c.watchdog.admits(address))
	require.NotContains(t, c.Bootstrap(), address)

	thaw()
	require.Eventually(t, func() bool { return c.watchdog.admits(address) }, time.Minute, 20*time.Millisecond)
	require.NoError(t, cluster.MoveTopicPartition("t", 0, 0))
	passes("thawed")
}

func TestOnlyBrokerIsNotGivenUp(t *testing.T) {
	cluster, listeners, c := scripted(t, 1)
	w, address := c.watchdog, cluster.ListenAddrs()[0]
	awaitAnswers := func(want bool) {
		require.Eventually(t, func() bool {
			w.mu.Lock()
			defer w.mu.Unlock()
			return (w.peers[address].members != nil) == want
		}, time.Minute, 10*time.Millisecond)
	}
	awaitAnswers(true)
	listeners[0].Lock()
	defer listeners[0].Unlock()
	awaitAnswers(false)
	require.True(t, w.admits(address))
}

// TestDeposedBroker has a broker that answers clients, although the cluster has dropped it.
func TestDeposedBroker(t *testing.T) {
	cluster, listeners, c := scripted(t, 3)
	cluster.ControlKey(kmsg.Metadata.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) { //nolint:staticcheck // the library's signature
		cluster.KeepControl()
		response := r.ResponseKind().(*kmsg.MetadataResponse)
		for i, l := range listeners[1:] {
			response.Brokers = append(response.Brokers, kmsg.MetadataResponseBroker{NodeID: int32(i + 1), Host: "127.0.0.1", Port: int32(l.Addr().(*net.TCPAddr).Port)})
		}
		return response, nil, cluster.CurrentNode() != 0
	})
	require.Eventually(t, func() bool { return !c.watchdog.admits(listeners[0].Addr().String()) }, time.Minute, 20*time.Millisecond)
	require.True(t, c.watchdog.admits(listeners[1].Addr().String()))
}

// TestRenamedBroker has a broker that begins to advertise another name. Clients can only learn that name at the old one.
func TestRenamedBroker(t *testing.T) {
	cluster, listeners, c := scripted(t, 1)
	w, old := c.watchdog, listeners[0].Addr().(*net.TCPAddr)
	awaitVote := func(host string) {
		address := net.JoinHostPort(host, strconv.Itoa(old.Port))
		require.Eventually(t, func() bool {
			w.mu.Lock()
			defer w.mu.Unlock()
			return w.peers[address] != nil && slices.Contains(w.peers[address].members, address)
		}, time.Minute, 10*time.Millisecond)
	}
	awaitVote("127.0.0.1")
	cluster.ControlKey(kmsg.Metadata.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) { //nolint:staticcheck // the library's signature
		cluster.KeepControl()
		response := r.ResponseKind().(*kmsg.MetadataResponse)
		response.Brokers = []kmsg.MetadataResponseBroker{{Host: "localhost", Port: int32(old.Port)}}
		return response, nil, true
	})
	awaitVote("localhost")
	require.True(t, w.admits(old.String()))
}

func TestFetchPassesResponsesWithoutRecords(t *testing.T) {
	empty := (&kmsg.RecordBatch{Length: 49, Magic: 2, LastOffsetDelta: 1, ProducerID: -1}).AppendTo(nil) // offsets 0 and 1
	binary.BigEndian.PutUint32(empty[17:], crc32.Checksum(empty[21:], crc32.MakeTable(crc32.Castagnoli)))
	partial := (&kmsg.RecordBatch{FirstOffset: 2, Length: 1000, Magic: 2, NumRecords: 1, Records: make([]byte, 10)}).AppendTo(nil)
	with := func(batches ...[]byte) kmsg.FetchResponse {
		p := kmsg.FetchResponseTopicPartition{HighWatermark: 3, LastStableOffset: 3, RecordBatches: append([]byte{}, slices.Concat(batches...)...)}
		return kmsg.FetchResponse{Topics: []kmsg.FetchResponseTopic{{Topic: "t", Partitions: []kmsg.FetchResponseTopicPartition{p}}}}
	}
	for name, x := range map[string]struct {
		first kmsg.FetchResponse
		want  string
		next  int64
	}{
		"throttled":                {kmsg.FetchResponse{ThrottleMillis: 10}, "abc", 3},
		"empty batch":              {with(empty), "c", 3},
		"empty and partial batch":  {with(empty, partial), "c", 3},
		"nothing is not an answer": {with(), "", 0},
	} {
		t.Run(name, func(t *testing.T) {
			cluster, _, c := scripted(t, 1)
			for _, value := range []byte("abc") {
				require.NoError(t, c.Send(Record{Topic: "t", Value: []byte{value}}))
			}
			cluster.ControlKey(kmsg.Fetch.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) { //nolint:staticcheck // the library's signature
				x.first.Version = r.GetVersion()
				return &x.first, nil, true
			})
			b, err := c.Partition("t", 0).Fetch(0, 0)
			require.NoError(t, err)
			var got []byte
			for _, r := range b.Records {
				got = append(got, r.Value...)
			}
			require.Equal(t, []any{x.want, x.next}, []any{string(got), b.Next})
		})
	}
}

func TestRefusedSettings(t *testing.T) {
	for refused, created := range map[string]bool{"segment.bytes": true, "min.insync.replicas": true, "cleanup.policy": false} {
		cluster, _, c := scripted(t, 1)
		cluster.ControlKey(kmsg.CreateTopics.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) { //nolint:staticcheck // the library's signature
			cluster.KeepControl()
			response := r.ResponseKind().(*kmsg.CreateTopicsResponse)
			response.Topics = []kmsg.CreateTopicsResponseTopic{{Topic: "new", ErrorCode: int16(sarama.ErrPolicyViolation)}}
			return response, nil, slices.ContainsFunc(r.(*kmsg.CreateTopicsRequest).Topics[0].Configs, func(c kmsg.CreateTopicsRequestTopicConfig) bool { return c.Name == refused })
		})
		err := c.CreateCompacted(1, "new")
		require.Equal(t, created, err == nil, "%s: %v", refused, err)
	}
}

func TestSASLExtensions(t *testing.T) {
	s, conf := Security{Protocol: "sasl_plaintext", Mechanism: "OAUTHBEARER", TokenURL: "file:///dev/null", Extensions: "logicalCluster=lkc-1, pool = a=b"}, config()
	require.NoError(t, s.set(conf))
	token, err := conf.Net.SASL.TokenProvider.Token()
	require.NoError(t, err)
	require.Equal(t, map[string]string{"logicalCluster": "lkc-1", "pool": "a=b"}, token.Extensions)
	require.Contains(t, s.JAAS(), ` extension_logicalCluster="lkc-1" extension_pool="a=b";`)
	for _, s.Extensions = range []string{"a", "a=", "a_b=1", "auth=x", "a=1,a=2", "a=\x01"} {
		require.ErrorContains(t, s.set(config()), "want NAME=VALUE", s.Extensions)
	}
}
