// This file tests the client with a broker in this process.

package kafka

import (
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/deploy/kafka/broker"
)

// connect returns a client of a new broker.
func connect(t *testing.T) *Client {
	b, err := broker.Start(nil)
	require.NoError(t, err)
	t.Cleanup(b.Close)
	c, err := Connect(b.Addresses(), Security{})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, c.Close()) })
	return c
}

func TestSendAndRead(t *testing.T) {
	c := connect(t)
	require.NoError(t, c.Create(3, "a", "b"))
	require.NoError(t, c.Create(5, "a"), "it is there")
	n, err := c.Partitions("a")
	require.NoError(t, err)
	require.Equal(t, 3, n)

	long := make([]byte, 3<<20)
	require.NoError(t, c.Send(Record{Topic: "a", Key: []byte("k"), Value: []byte("1")}, Record{Topic: "a", Key: []byte("k"), Value: long}))
	got := make(chan Record, 2)
	at := PartitionOf("k", 3)
	r, err := c.Read("a", at, 0, func(r Record) { got <- r })
	require.NoError(t, err)
	for i, value := range [][]byte{[]byte("1"), long} {
		r := <-got
		require.WithinDuration(t, time.Now(), r.Time, time.Minute)
		r.Time = time.Time{}
		require.Equal(t, Record{Topic: "a", Partition: at, Offset: int64(i), Key: []byte("k"), Value: value}, r)
	}
	require.NoError(t, Close(r))
}

// DeleteSeen deletes the records that existed at the previous call, and keeps later ones.
func TestDeleteSeen(t *testing.T) {
	c := connect(t)
	require.NoError(t, c.Create(1, "a"))
	from := func(offset int64) error {
		r, err := c.Read("a", 0, offset, func(Record) {})
		if err != nil {
			return err
		}
		return Close(r)
	}
	ends := map[string][]int64{}
	require.NoError(t, c.Send(Record{Topic: "a", Value: []byte("1")}, Record{Topic: "a", Value: []byte("2")}))
	require.NoError(t, c.DeleteSeen(ends, "a"))
	require.NoError(t, from(0), "all are there")
	require.NoError(t, c.Send(Record{Topic: "a", Value: []byte("3")}))
	require.NoError(t, c.DeleteSeen(ends, "a"))
	require.Error(t, from(1))
	require.NoError(t, from(2))
}

// The expected values come from the Java client's hash, made positive, modulo the number of partitions. The hash of foobar
// is -790332482, that of 21 is -973932308.
func TestPartitionIsThatOfTheJavaClient(t *testing.T) {
	require.Equal(t, (-790332482&0x7fffffff)%7, PartitionOf("foobar", 7))
	require.Equal(t, (-973932308&0x7fffffff)%1000, PartitionOf("21", 1000))
	const text = "größer als \xff\x00 alle"
	for n := range len(text) {
		want, err := sarama.NewMurmur2Partitioner("").Partition(message(Record{Key: []byte(text[:n])}), 1009)
		require.NoError(t, err)
		require.EqualValues(t, want, PartitionOf(text[:n], 1009))
	}
}

// Of two writers with the same name only the newer can write, and readers see a transaction as a whole or not at all.
func TestWriter(t *testing.T) {
	c := connect(t)
	require.NoError(t, c.Create(2, "a"))

	older, err := c.Writer("w", "a")
	require.NoError(t, err)
	defer older.Close() // it may say that it was replaced
	require.NoError(t, older.Commit(Record{Topic: "a", Partition: 1, Value: []byte("1")}))
	newer, err := c.Writer("w", "a")
	require.NoError(t, err)
	defer func() { require.NoError(t, newer.Close()) }()
	require.Error(t, older.Commit(Record{Topic: "a", Partition: 1, Value: []byte("2")}))
	require.NoError(t, newer.Commit(Record{Topic: "a", Partition: 0, Value: []byte("3")}, Record{Topic: "a", Partition: 1, Key: []byte("k")}))

	got := make(chan Record, 9)
	r, err := c.Read("a", 1, Start, func(r Record) { got <- r })
	require.NoError(t, err)
	require.Equal(t, "1", string((<-got).Value))
	deletes := <-got
	require.Equal(t, "k", string(deletes.Key))
	require.Nil(t, deletes.Value)
	require.NoError(t, Close(r))
	require.Empty(t, got)
}

// A new writer aborts a transaction that its predecessor has not ended. But if that was one of settle, it ends as settle had decided.
func TestOpenTransactions(t *testing.T) {
	for timeout, kept := range map[time.Duration]bool{transactionTimeout: false, aborting: false, committing: true} {
		c := connect(t)
		require.NoError(t, c.Create(1, "a"))
		conf := config()
		conf.Producer.Transaction.ID, conf.Producer.Transaction.Timeout = "w", timeout
		open, err := sarama.NewSyncProducer(c.brokers, conf)
		require.NoError(t, err)
		require.NoError(t, open.BeginTxn())
		require.NoError(t, open.SendMessages([]*sarama.ProducerMessage{message(Record{Topic: "a", Value: []byte("open")})}))
		w, err := c.Writer("w", "a")
		require.NoError(t, err)
		require.NoError(t, w.Commit(Record{Topic: "a", Value: []byte("end")}))
		got := make(chan string, 2)
		r, err := c.Read("a", 0, Start, func(r Record) { got <- string(r.Value) })
		require.NoError(t, err)
		if kept {
			require.Equal(t, "open", <-got)
		}
		require.Equal(t, "end", <-got)
		require.NoError(t, Close(r))
		require.NoError(t, w.Close())
		open.Close() // may say that it was replaced
	}
}
