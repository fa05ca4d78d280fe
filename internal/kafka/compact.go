// This file lets tests compact the topics of a broker in this process.

package kafka

import "github.com/IBM/sarama"

// Compact compacts a topic now, as if its tombstones had expired. c must be connected to b.
func (b *Broker) Compact(c *Client, topic string) error {
	entries := map[string]sarama.IncrementalAlterConfigsEntry{"delete.retention.ms": {Value: new("0")}}
	if err := c.admin.IncrementalAlterConfig(sarama.TopicResource, topic, entries, false); err != nil {
		return err
	}
	b.cluster.Compact()
	return nil
}
