// This file tests the replicas of new topics, the checks of existing ones, and the reports of errors.

package kafka

import (
	"log/slog"
	"maps"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A Log collects the text of log records.
type Log struct {
	mu   sync.Mutex
	text strings.Builder
}

func (l *Log) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(p)
}

func (l *Log) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.String()
}

// cluster starts brokers, and returns a client that was given the address of the first.
func cluster(t *testing.T, brokers, replicas int) (*kfake.Cluster, *Client, *Log) {
	b, err := kfake.NewCluster(kfake.NumBrokers(brokers), kfake.AllowAutoTopicCreation())
	require.NoError(t, err)
	t.Cleanup(b.Close)
	log := &Log{}
	c, err := Options{Replicas: replicas, Log: slog.New(slog.NewTextHandler(log, nil))}.Connect(b.ListenAddrs()[:1], Security{})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, c.Close()) })
	return b, c, log
}

func TestReplicas(t *testing.T) {
	for _, x := range []struct{ brokers, option, replicas, inSync int }{{1, 0, 1, 1}, {2, 0, 2, 1}, {3, 0, 3, 2}, {4, 0, 3, 2}, {3, 1, 1, 1}, {4, 4, 4, 2}} {
		_, c, log := cluster(t, x.brokers, x.option)
		require.NoError(t, c.CreateCompacted(1, "a"))
		require.NoError(t, c.CreateCompacted(1, "a"))
		require.Empty(t, log.String())
		partitions, err := c.describe("a")
		require.NoError(t, err)
		require.Len(t, partitions[0].Replicas, x.replicas, "%+v", x)
		s, err := c.configOf(sarama.TopicResource, "a")
		require.NoError(t, err)
		require.Equal(t, strconv.Itoa(x.inSync), s["min.insync.replicas"], "%+v", x)
	}
}

func TestMissingBrokersDoNotLowerTheReplicas(t *testing.T) {
	b, c, log := cluster(t, 1, 0)
	c.brokers = append(c.brokers, "the address of a broker that is starting")
	c.waitUntil = time.Time{}
	require.ErrorContains(t, c.Create(1, "a"), `topic "a" needs 2 brokers for its replicas: start them, or set --replicas`)

	c.waitUntil = time.Now().Add(time.Minute)
	created := make(chan error)
	go func() { created <- c.Create(1, "a") }()
	require.Eventually(t, func() bool { return strings.Contains(log.String(), "waiting for more Kafka brokers") }, time.Minute, time.Millisecond)
	_, _, err := b.AddNode(-1, 0)
	require.NoError(t, err)
	require.NoError(t, <-created)
	partitions, err := c.describe("a")
	require.NoError(t, err)
	require.Len(t, partitions[0].Replicas, 2)
}

// existing creates a topic as an operator or an earlier release would.
func existing(t *testing.T, c *Client, topic string, replicas int16, settings properties) {
	all := properties{"max.message.bytes": "8388608"}
	maps.Copy(all, settings)
	entries := map[string]*string{}
	for name, value := range all {
		entries[name] = &value
	}
	require.NoError(t, c.admin.CreateTopic(topic, &sarama.TopicDetail{NumPartitions: 1, ReplicationFactor: replicas, ConfigEntries: entries}, false))
	require.NoError(t, c.await([]string{topic}))
}

func TestExistingTopics(t *testing.T) { testExistingTopics(t, connect(t), "a") }

// testExistingTopics uses name as the prefix of topics.
func testExistingTopics(t *testing.T, c *Client, name string) {
	for i, x := range []struct {
		kind     kind
		settings properties
		refused  string
	}{
		// These four are the topics of the first release.
		{plain, properties{"cleanup.policy": "delete"}, ""},
		{keyed, properties{"cleanup.policy": "delete"}, ""},
		{kept, properties{"cleanup.policy": "delete", "retention.ms": "-1", "retention.bytes": "-1"}, ""},
		{compacted, properties{"cleanup.policy": "compact"}, ""},

		{compacted, properties{"cleanup.policy": "delete,compact", "retention.ms": "-1"}, ""},
		{compacted, properties{"cleanup.policy": "delete,compact"}, "cleanup.policy=delete,compact"},
		{compacted, properties{"cleanup.policy": "delete"}, "cleanup.policy=delete"},
		{plain, properties{"cleanup.policy": "compact"}, "cleanup.policy=compact"},
		{keyed, properties{"cleanup.policy": "delete,compact"}, "cleanup.policy=delete,compact"},
		{kept, properties{"retention.ms": "1000"}, "retention.ms=1000"},
		{kept, properties{"retention.ms": "-1", "retention.bytes": "1000"}, "retention.bytes=1000"},
		{plain, properties{"max.message.bytes": "8388607"}, "max.message.bytes=8388607"},
	} {
		topic := name + strconv.Itoa(i)
		existing(t, c, topic, 1, x.settings)
		if err := c.create(1, x.kind, []string{topic}); x.refused == "" {
			require.NoError(t, err)
		} else {
			require.ErrorContains(t, err, `topic "`+topic+`" has `+x.refused+", so")
		}
	}
}

func TestWeakReplicationIsLogged(t *testing.T) {
	_, c, log := cluster(t, 3, 0)
	existing(t, c, "a", 1, nil)
	existing(t, c, "b", 3, nil)
	require.NoError(t, c.Create(1, "a", "b"))
	require.Regexp(t, `^.*too few replicas.* topic=a replicas=1 want=3\n.*min.insync.replicas=2" topic=b\n$`, log.String())
}

func TestMissingTopicIsNamedAndNotCreated(t *testing.T) {
	_, c, _ := cluster(t, 1, 0)
	c.client.Config().Metadata.Retry.Max = 0
	_, err := c.Partitions("a")
	require.ErrorContains(t, err, `topic "a" does not exist`)
	err = c.Send(Record{Topic: "a"}, Record{Topic: "a"})
	require.ErrorIs(t, err, sarama.ErrUnknownTopicOrPartition)
	require.Regexp(t, `^writing to topic "a": .*$`, err.Error())
	n, err := c.Exists("a")
	require.NoError(t, err)
	require.Zero(t, n)
}

func TestReaderReportsErrorsUntilTheyEnd(t *testing.T) {
	b, c, log := cluster(t, 1, 0)
	c.client.Config().Consumer.Retry.Backoff = 20 * time.Millisecond
	require.NoError(t, c.Create(1, "a"))
	allowed := make(chan struct{})
	b.ControlKey(kmsg.Fetch.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		select {
		case <-allowed:
			return nil, nil, false
		default:
		}
		b.KeepControl()
		refusal := r.ResponseKind().(*kmsg.FetchResponse)
		refusal.Topics = []kmsg.FetchResponseTopic{{Topic: "a", Partitions: []kmsg.FetchResponseTopicPartition{{ErrorCode: int16(sarama.ErrTopicAuthorizationFailed)}}}}
		return refusal, nil, true
	})
	r, err := c.Read("a", 0, Start, func(Record) {})
	require.NoError(t, err)
	require.Eventually(t, func() bool { err = r.Err(); return err != nil }, time.Minute, time.Millisecond)
	require.EqualError(t, err, `reading topic "a", partition 0: `+sarama.ErrTopicAuthorizationFailed.Error())
	close(allowed)
	require.Eventually(t, func() bool { return r.Err() == nil }, time.Minute, time.Millisecond)
	require.NoError(t, Close(r))
	require.Contains(t, log.String(), `"a topic cannot be read" topic=a partition=0`)
}

func TestSegmentsAreBounded(t *testing.T) {
	b, c, log := cluster(t, 1, 0)
	c.options.Trimmed = 256 << 20
	existing(t, c, "earlier", 1, replicated.settings)
	existing(t, c, "chosen", 1, properties{"retention.ms": "-1", "segment.bytes": "500000000"})
	existing(t, c, "feed", 1, properties{"retention.ms": "-1"})
	require.NoError(t, c.CreateLogs("new", "earlier", "chosen"))
	require.NoError(t, c.CreateKept(1, "feed"))
	for topic, want := range map[string]int64{"new": 32 << 20, "earlier": 32 << 20, "chosen": 500000000, "feed": 64 << 20} {
		s, err := c.configOf(sarama.TopicResource, topic)
		require.NoError(t, err)
		require.Equal(t, want, s.number("segment.bytes", 0), topic)
		require.Equal(t, "-1", s["retention.ms"], topic)
	}
	require.Empty(t, log.String())

	b.ControlKey(kmsg.IncrementalAlterConfigs.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		b.KeepControl()
		refusal := r.ResponseKind().(*kmsg.IncrementalAlterConfigsResponse)
		refusal.Resources = []kmsg.IncrementalAlterConfigsResponseResource{{ResourceName: "managed", ErrorCode: int16(sarama.ErrPolicyViolation)}}
		return refusal, nil, true
	})
	existing(t, c, "managed", 1, properties{"retention.ms": "-1"})
	require.NoError(t, c.CreateLogs("managed"))
	require.Contains(t, log.String(), `topic=managed want="segment.bytes=33554432"`)
	require.Contains(t, log.String(), `topic=managed want="segment.ms=3600000"`)
}

func TestSettingsAreCheckedOnABrokerThatLags(t *testing.T) {
	b, c, _ := cluster(t, 3, 0)
	require.NoError(t, c.Create(1, "a"))
	for range 3 { // Each control answers one request.
		b.ControlKey(kmsg.DescribeConfigs.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) { //nolint:staticcheck // the library's signature
			response := r.ResponseKind().(*kmsg.DescribeConfigsResponse)
			response.Resources = []kmsg.DescribeConfigsResponseResource{{ErrorCode: int16(sarama.ErrUnknownTopicOrPartition), ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: "a"}}
			return response, nil, true
		})
	}
	require.ErrorContains(t, c.CreateCompacted(1, "a"), `topic "a" has cleanup.policy=delete`)
}
