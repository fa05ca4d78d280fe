// This file kills the real Apache Kafka while a writer commits.

package kafka_test

import (
	"fmt"
	"log/slog"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/deploy/engines"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

// If the broker is killed, new writers with the same names end what the old ones have left open. Then both partitions can be read to the end, and
// either both have the records of a transaction, or none. The fault that settle works around appears only now and then, on busy machines.
func TestWritersAfterKills(t *testing.T) {
	sample.With(t, sample.Engines)
	require.NoError(t, engines.Installed("kafka"))
	address, broker, err := engines.StartKafka(filepath.Join(t.TempDir(), "kafka"), "test", slog.New(slog.NewTextHandler(t.Output(), nil)))
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, broker.Close()) })
	c, err := kafka.Connect([]string{address}, kafka.Security{})
	require.NoError(t, err)
	t.Cleanup(func() { c.Close() }) // may return errors of connections that the kills have ended
	require.NoError(t, c.Create(1, "a", "b"))

	for round := range 2 {
		var all sync.WaitGroup
		var killed atomic.Bool
		last := make([]string, 8) // by writer, the value of the last acknowledged transaction
		for i := range last {
			name := fmt.Sprintf("w%d", i)
			all.Go(func() {
				w, err := openWriter(c, name)
				if !assert.NoError(t, err) {
					return
				}
				for n := 0; !killed.Load(); n++ {
					value := fmt.Sprintf("%s-%d-%d", name, round, n)
					if err := w.Commit(kafka.Record{Topic: "a", Value: []byte(value)}, kafka.Record{Topic: "b", Value: []byte(value)}); err != nil {
						t.Logf("%s was not acknowledged: %v", value, err)
						break
					}
					last[i] = value
				}
				w.Close() // may return an error of the connection that the kill has ended
				if w, err = openWriter(c, name); assert.NoError(t, err) {
					assert.NoError(t, w.Close())
				}
			})
		}
		time.Sleep(5 * time.Second)
		require.NoError(t, broker.Kill())
		killed.Store(true)
		all.Wait()

		end := fmt.Sprintf("end of round %d", round)
		require.NoError(t, c.Send(kafka.Record{Topic: "a", Value: []byte(end)}, kafka.Record{Topic: "b", Value: []byte(end)}))
		values := valuesUpTo(t, c, "a", end)
		require.Equal(t, values, valuesUpTo(t, c, "b", end))
		require.Subset(t, values, last)
	}
}

// openWriter connects a writer to the topics a and b. It tries again for a minute, because a broker that was killed needs some time to start.
func openWriter(c *kafka.Client, name string) (*kafka.Writer, error) {
	for end := time.Now().Add(time.Minute); ; time.Sleep(5 * time.Millisecond) {
		w, err := c.Writer(name, "a", "b")
		if err == nil || time.Now().After(end) {
			return w, err
		}
	}
}

// valuesUpTo returns the sorted values in a topic with one partition that come before the value end, and after the previous such value.
func valuesUpTo(t *testing.T, c *kafka.Client, topic, end string) (values []string) {
	found := make(chan struct{})
	r, err := c.Read(topic, 0, kafka.Start, func(r kafka.Record) {
		switch value := string(r.Value); {
		case value == end:
			close(found)
		case strings.HasPrefix(value, "end"):
			values = nil
		default:
			values = append(values, value)
		}
	})
	require.NoError(t, err)
	select {
	case <-found:
	case <-time.After(30 * time.Second):
		t.Fatalf("topic %q cannot be read to its end: a transaction is open", topic)
	}
	require.NoError(t, kafka.Close(r))
	slices.Sort(values)
	return values
}
