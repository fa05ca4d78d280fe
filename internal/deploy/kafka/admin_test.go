// This file tests the calls that inspect topics, consumer groups and transactions.

package kafka

import (
	"sync"
	"testing"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/deploy/kafka/broker"
)

func TestExists(t *testing.T) {
	c := connect(t)
	require.NoError(t, c.Create(3, "a"))
	for topic, want := range map[string]int{"a": 3, "b": 0} {
		n, err := c.Exists(topic)
		require.NoError(t, err)
		require.Equal(t, want, n)
	}
}

func TestBrokerInMemoryDoesNotCompactKeyedTopics(t *testing.T) {
	b, err := broker.Start(nil)
	require.NoError(t, err)
	defer b.Close()
	c, err := Connect(b.Addresses(), Security{})
	require.NoError(t, err)
	defer func() { require.NoError(t, c.Close()) }()
	require.NoError(t, c.CreateKeyed(1, "a", "b"))
	for _, v := range []string{"1", "2", "3"} {
		require.NoError(t, c.Send(Record{Topic: "b", Key: []byte("k"), Value: []byte(v)}))
	}
	require.NoError(t, b.Compact("b"))
	require.Equal(t, "1", first(t, c, "b"))
}

// first returns the value of the first record in partition 0 of a topic.
func first(t *testing.T, c *Client, topic string) string {
	got := make(chan string, 1)
	var once sync.Once
	r, err := c.Read(topic, 0, Start, func(r Record) { once.Do(func() { got <- string(r.Value) }) })
	require.NoError(t, err)
	defer func() { require.NoError(t, Close(r)) }()
	return <-got
}

func TestGroupLag(t *testing.T) { testGroupLag(t, connect(t), "a") }

// testGroupLag uses name for a topic and for a consumer group.
func testGroupLag(t *testing.T, c *Client, name string) {
	require.NoError(t, c.Create(1, name))
	expect := func(lag int64, committed bool) {
		t.Helper()
		l, ok, err := c.GroupLag(name, name)
		require.NoError(t, err)
		require.Equal(t, []any{lag, committed}, []any{l, ok})
	}
	r := Record{Topic: name, Value: []byte("v")}
	require.NoError(t, c.Send(r, r, r, r))
	require.NoError(t, c.Delete(name, 0, 1))
	expect(3, false)
	_, err := c.admin.AlterConsumerGroupOffsets(name, map[string]map[int32]sarama.OffsetAndMetadata{name: {0: {Offset: 3, LeaderEpoch: -1}}}, nil)
	require.NoError(t, err)
	expect(1, true)
}

func TestAbort(t *testing.T) { testAbort(t, connect(t), "a") }

// testAbort uses name for a topic, and as the prefix of transactional ids.
func testAbort(t *testing.T, c *Client, name string) {
	require.NoError(t, c.Create(1, name))
	open := func() Transaction {
		w, err := c.Writer(name+" -> sink", name)
		require.NoError(t, err)
		t.Cleanup(func() { _ = w.Close() }) // may report that its transaction was aborted
		require.NoError(t, w.write(Record{Topic: name, Value: []byte("open")}))
		all, err := c.OpenTransactions("sink")
		require.NoError(t, err)
		require.Len(t, all, 1)
		return all[0]
	}
	expect := func(containing string, want ...Transaction) {
		t.Helper()
		all, err := c.OpenTransactions(containing)
		require.NoError(t, err)
		require.Equal(t, want, all)
	}
	older, newer := open(), open()
	require.NoError(t, c.Abort(older))
	expect("sink", newer)
	expect("source")
	require.NoError(t, c.Abort(newer))
	require.NoError(t, c.Abort(newer))
	expect("sink")
	require.NoError(t, c.Send(Record{Topic: name, Value: []byte("after")}))
	require.Equal(t, "after", first(t, c, name))
}
