// This file measures how much is written to a cluster.

package kafka

import (
	"fmt"
	"sync"
)

// A Usage counts what is written to all partitions of a cluster, including those of Kafka's internal topics. It is safe for concurrent use.
type Usage struct {
	Client *Client

	mu    sync.Mutex
	sizes map[usedPartition]int64 // of the largest replica
	bytes int64
}

type usedPartition struct {
	topic string
	id    int32
}

// Bytes returns by how much the partitions have grown. Call it often: it misses what a partition has got between two calls if Kafka has
// deleted or compacted one of its segments meanwhile.
func (u *Usage) Bytes() (int64, error) {
	u.mu.Lock()
	defer u.mu.Unlock()
	var ids []int32
	for _, b := range u.Client.client.Brokers() {
		ids = append(ids, b.ID())
	}
	brokers, err := u.Client.admin.DescribeLogDirs(ids)
	if err != nil {
		return 0, fmt.Errorf("the sizes of Kafka's partitions: %w", err)
	}
	sizes := map[usedPartition]int64{}
	for _, dirs := range brokers {
		for _, dir := range dirs {
			for _, t := range dir.Topics {
				for _, p := range t.Partitions {
					key := usedPartition{t.Topic, p.PartitionID}
					sizes[key] = max(sizes[key], p.Size)
				}
			}
		}
	}
	for key, size := range sizes {
		u.bytes += max(0, size-u.sizes[key])
	}
	u.sizes = sizes
	return u.bytes, nil
}

// Written returns the number of records so far, including the markers of transactions, and the result of [Usage.Bytes].
func (u *Usage) Written() (records, bytes int64, err error) {
	if bytes, err = u.Bytes(); err != nil {
		return 0, 0, err
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	for key := range u.sizes {
		end, err := u.Client.End(key.topic, int(key.id))
		if err != nil {
			return 0, 0, err
		}
		records += end
	}
	return records, bytes, nil
}
