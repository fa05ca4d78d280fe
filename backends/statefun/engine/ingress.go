// This file reads requests from Kafka.

package engine

import (
	"fmt"
	"time"

	"github.com/stateful-entities/sfc/backends/statefun/module"
	"github.com/stateful-entities/sfc/backends/statefun/wire"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
)

// read starts a reader for each partition of the topics with requests. The readers begin at the offsets of the newest
// checkpoint. The caller must have locked e.mu.
func (e *Engine) read() error {
	for _, function := range e.options.Module.Functions {
		topic := e.options.Module.Ingress(function)
		n, err := e.options.Kafka.Partitions(topic)
		if err != nil {
			return err
		}
		for p := range n {
			r, err := e.readPartition(function, p)
			if err != nil {
				return err
			}
			e.readers = append(e.readers, r)
		}
	}
	return nil
}

// readPartition starts the reader of one partition. If the record at the checkpoint's offset was deleted, the reader
// begins at the oldest record that exists. The caller must have locked e.mu.
func (e *Engine) readPartition(function string, p int) (*kafka.Reader, error) {
	topic := e.options.Module.Ingress(function)
	run, offset := e.run, e.offsets[partition(topic, p)]
	receive := func(r kafka.Record) {
		if r.Offset >= offset { // the first attempt below may fail for another reason, and no record may be read twice
			e.ingest(function, r, run)
		}
	}
	r, err := e.options.Kafka.Read(topic, p, offset, receive)
	if err != nil {
		if end, endErr := e.options.Kafka.End(topic, p); endErr == nil && offset <= end {
			return e.options.Kafka.Read(topic, p, kafka.Start, receive)
		}
	}
	return r, err
}

func partition(topic string, p int) string { return fmt.Sprintf("%s/%d", topic, p) }

// ingest adds a request from Kafka to the messages of its address, which consists of the function and the record's key.
// It blocks while maxWaiting messages are waiting, or the address has a backlog of module.MaxBatch. If the given run has
// ended or its ingress has stopped, it ignores the request.
func (e *Engine) ingest(function string, r kafka.Record, run int) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for e.run == run && !e.closed && (e.waiting >= maxWaiting || e.backlog(function, string(r.Key)) >= module.MaxBatch) {
		e.room.Wait()
	}
	if e.run != run || e.closed || e.halted == run {
		return
	}
	if r.Key == nil || r.Value == nil {
		e.halt(r)
		return
	}
	e.offsets[partition(r.Topic, r.Partition)] = r.Offset + 1
	e.deliver(e.cell(function, string(r.Key)), wire.Invocation{Argument: wire.Value{Type: e.options.Module.RequestType(), Data: r.Value}})
}

// backlog returns the number of messages for an address that are in no request yet. The caller must have locked e.mu.
func (e *Engine) backlog(function, id string) int {
	if c := e.cells[function+"/"+id]; c != nil {
		return len(c.waiting) - c.sent
	}
	return 0
}

// halt stops the ingress at a record on which StateFun's ingress fails, and restarts the engine after a pause. The caller
// must have locked e.mu.
func (e *Engine) halt(r kafka.Record) {
	missing := "key"
	if r.Key != nil {
		missing = "value"
	}
	err := fmt.Errorf("the record at offset %d of topic %q, partition %d has no %s, and StateFun cannot read past it: "+
		"delete the records of this partition before offset %d, for example with kafka-delete-records.sh",
		r.Offset, r.Topic, r.Partition, missing, r.Offset+1)
	run := e.run
	e.halted = run
	e.work.Go(func() { // a recovery waits for the reader that has called halt
		select {
		case <-time.After(time.Second):
			e.fail(run, err)
		case <-e.closing:
		}
	})
}
