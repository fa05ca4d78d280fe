// This file sends probes, which are requests that the engine answers without touching an entity.

package cluster

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/stateful-entities/sfc/backends/internal/records"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/txn"
)

// probeKeys returns a record key for each partition of a topic.
func probeKeys(partitions int) []string {
	keys := make([]string, partitions)
	for i, left := 0, partitions; left > 0; i++ {
		key := "probe-" + strconv.Itoa(i)
		if p := kafka.PartitionOf(key, partitions); keys[p] == "" {
			keys[p] = key
			left--
		}
	}
	return keys
}

// probe sends a probe to each partition, and returns the responses, by partition. It returns when ctx ends, even if Kafka does not answer.
func (x *Executor) probe(ctx context.Context) ([]records.Status, error) {
	topic := x.options.Topic(runner.Address{Type: runner.RequestCell})
	var waiting []chan txn.Answer
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	send := func() error {
		n, err := x.options.Client.Partitions(topic)
		if err != nil {
			return err
		}
		var probes []kafka.Record
		for _, key := range probeKeys(n) {
			reply, answer := x.expect(true)
			context.AfterFunc(ctx, func() { x.abandon(reply) })
			r, err := json.Marshal(txn.Request{ID: api.NewID(time.Now()), Kind: records.ProbeKind, Time: time.Now().UTC(), Reply: reply})
			if err != nil {
				return err
			}
			waiting, probes = append(waiting, answer), append(probes, kafka.Record{Topic: topic, Key: []byte(key), Value: r})
		}
		return cmp.Or(x.readOn(), x.options.Client.Send(probes...))
	}
	sent := make(chan error, 1)
	go func() { sent <- send() }()
	select {
	case err := <-sent:
		if err != nil {
			return nil, fmt.Errorf("requests cannot be written to Kafka: %w", err)
		}
	case <-ctx.Done():
		return nil, errors.New("requests cannot be written to Kafka: the brokers do not acknowledge them in time")
	}
	all := make([]records.Status, len(waiting))
	for i, answer := range waiting {
		select {
		case a := <-answer:
			_ = json.Unmarshal(a.Result, &all[i]) // an older version answers with an error, and has no status
		case <-ctx.Done():
			if err := x.readError(); err != nil {
				return all[:i], fmt.Errorf("responses cannot be read from Kafka: %w", err)
			}
			return all[:i], fmt.Errorf("the engine does not answer requests in partition %d of topic %q", i, topic)
		}
	}
	return all, nil
}

// readError returns the error that keeps the executor from reading answers, or nil.
func (x *Executor) readError() error {
	if !x.reading.TryLock() { // a new reader is being started, which may take long
		return nil
	}
	defer x.reading.Unlock()
	return x.reader.Err()
}
