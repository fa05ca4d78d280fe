// This file uses the real Apache Kafka to test transactions whose commit or abort marker is lost.

package kafka

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/deploy/engines"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

// cutLastBatch removes the last batch of records from the only segment of a topic.
func cutLastBatch(t *testing.T, dir, topic string) {
	const head = 12 // bytes for the offset and the length of a batch
	path := filepath.Join(dir, "data", topic+"-0", "00000000000000000000.log")
	segment, err := os.ReadFile(path)
	require.NoError(t, err)
	last := 0
	for next := 0; next < len(segment); next += head + int(binary.BigEndian.Uint32(segment[next+8:])) {
		last = next
	}
	require.NoError(t, os.Truncate(path, int64(last)))
}

func TestHangingTransactionsKeepTheirOutcomes(t *testing.T) {
	sample.With(t, sample.Engines)
	dir := filepath.Join(t.TempDir(), "kafka")
	address, broker, err := engines.StartKafka(dir, "test", slog.New(slog.DiscardHandler))
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, broker.Close()) })
	eventually := func(f func(*assert.CollectT, *Client)) {
		require.EventuallyWithT(t, func(t *assert.CollectT) {
			c, err := Connect([]string{address}, Security{})
			require.NoError(t, err)
			defer func() { _ = c.Close() }() // the kill may have ended its connections
			f(t, c)
		}, 2*time.Minute, 200*time.Millisecond)
	}

	c, err := Connect([]string{address}, Security{})
	require.NoError(t, err)
	names := []string{"committed", "aborted", "ongoing"} // of the writers and of their topics
	require.NoError(t, c.Create(1, names...))
	for _, name := range names {
		w, err := c.Writer(name, name)
		require.NoError(t, err)
		require.NoError(t, w.write(Record{Topic: name, Value: []byte(name)}))
		if name != "ongoing" {
			require.NoError(t, w.end(name == "committed"))
		}
		require.NoError(t, w.Close())
	}
	require.NoError(t, c.Close())
	eventually(func(t *assert.CollectT, c *Client) {
		states, err := c.admin.DescribeTransactions(names)
		require.NoError(t, err)
		require.Equal(t, sarama.TransactionStateCompleteCommit, states["committed"].TransactionState)
		require.Equal(t, sarama.TransactionStateCompleteAbort, states["aborted"].TransactionState)
	})

	release := broker.Hold()
	defer release()
	require.NoError(t, broker.Kill())
	cutLastBatch(t, dir, "committed")
	cutLastBatch(t, dir, "aborted")
	release()

	eventually(func(t *assert.CollectT, c *Client) {
		open, err := c.openByProducer()
		require.NoError(t, err)
		require.Len(t, open, len(names))
	})
	eventually(func(t *assert.CollectT, c *Client) {
		require.NoError(t, c.SettleHanging())
	})
	eventually(func(t *assert.CollectT, c *Client) {
		for _, name := range names[:2] {
			p := c.Partition(name, 0)
			batch, err := p.Fetch(0, time.Millisecond)
			p.disconnect()
			require.NoError(t, err)
			require.Len(t, batch.Records, 1, name)
			require.Equal(t, name == "aborted", batch.Records[0].Aborted, name)
		}
		open, err := c.OpenTransactions("")
		require.NoError(t, err)
		require.Len(t, open, 1)
		require.Equal(t, "ongoing", open[0].ID)
	})
}

func TestUnknownOutcomesAreNotSettled(t *testing.T) {
	const week = 7 * 24 * time.Hour
	for name, c := range map[string]struct {
		state   string
		epoch   int16 // the open transaction has the epoch 5
		timeout time.Duration
		want    string // a part of the log or of the error
	}{
		"ongoing":                  {"Ongoing", 5, week, "^<nil>$"},
		"ongoing, like a settle":   {"Ongoing", 5, committing, "^<nil>$"},
		"committed, like an abort": {"CompleteCommit", 5, aborting, "lost the outcome"},
		"aborted, like a commit":   {"CompleteAbort", 5, committing, "lost the outcome"},
		"a later commit":           {"CompleteCommit", 6, week, "lost the outcome"},
		"a later abort":            {"CompleteAbort", 6, week, "lost the outcome"},
		"a later start":            {"Empty", 6, week, "lost the outcome"},
		"later, like a settle":     {"Ongoing", 6, committing, "lost the outcome"},
		"not yet complete":         {"PrepareCommit", 5, week, "still completing"},
	} {
		var log bytes.Buffer
		// The client is not connected, so a call of settle would panic.
		unconnected := &Client{options: Options{Log: slog.New(slog.NewTextHandler(&log, nil))}}
		s := sarama.TransactionState{TransactionState: c.state, ProducerEpoch: c.epoch, TransactionTimeout: c.timeout}
		err := unconnected.settleIfHanging(s, &openTransaction{epoch: 5})
		assert.Regexp(t, c.want, fmt.Sprint(log.String(), err), name)
	}
}
