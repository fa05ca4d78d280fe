// This file lets tests elect new leaders in a broker in this process.

package broker

// Elect begins a new leader epoch in each partition.
func (b *Broker) Elect() { b.cluster.ShufflePartitionLeaders() }
