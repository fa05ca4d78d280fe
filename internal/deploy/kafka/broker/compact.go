// This file lets tests compact the topics of a broker in this process.

package broker

import (
	"errors"

	"github.com/IBM/sarama"
)

// Compact compacts a topic now, as if its tombstones had expired.
func (b *Broker) Compact(topic string) error {
	admin, err := sarama.NewClusterAdmin(b.Addresses(), sarama.NewConfig())
	if err != nil {
		return err
	}
	entries := map[string]sarama.IncrementalAlterConfigsEntry{"delete.retention.ms": {Value: new("0")}}
	err = admin.IncrementalAlterConfig(sarama.TopicResource, topic, entries, false)
	if err == nil {
		b.cluster.Compact()
	}
	return errors.Join(err, admin.Close())
}
