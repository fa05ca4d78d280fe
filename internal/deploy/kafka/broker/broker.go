// This file runs a broker in this process.

// Package broker imitates a Kafka broker. It is separate from package kafka so that the servers of
// native do not link it. It must not import package kafka, because the tests of that package import
// broker.
package broker

import (
	"net"
	"strconv"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A Broker is a Kafka broker in this process. It keeps its topics in memory.
type Broker struct{ cluster *kfake.Cluster }

// segmentInMemory is the size of a Broker's segments, in bytes. It is small, because the memory of deleted records is freed
// only when all records of their segment are deleted.
const segmentInMemory = 4 << 20

// Start starts a broker. It listens with the function listen or, if that is nil, on a free port of
// the loopback interface.
func Start(listen func(network, address string) (net.Listener, error)) (*Broker, error) {
	options := []kfake.Opt{kfake.NumBrokers(1), kfake.BrokerConfigs(map[string]string{"log.segment.bytes": strconv.Itoa(segmentInMemory)})}
	if listen != nil {
		options = append(options, kfake.ListenFn(listen))
	}
	c, err := kfake.NewCluster(options...)
	if err != nil {
		return nil, err
	}
	c.ControlKey(kmsg.CreateTopics.Int16(), adaptTopics)
	return &Broker{c}, nil
}

// adaptTopics modifies a request to create topics, and then lets the broker handle the request. All
// topics keep the broker's small segments. The topics of kafka.Client.CreateKeyed get the cleanup
// policy delete, because this broker ignores min.compaction.lag.ms.
func adaptTopics(r kmsg.Request) (_ kmsg.Response, _ error, handled bool) {
	for _, t := range r.(*kmsg.CreateTopicsRequest).Topics {
		for i, c := range t.Configs {
			switch {
			case c.Name == "segment.bytes":
				t.Configs[i].Value = new(strconv.Itoa(segmentInMemory))
			case c.Name == "cleanup.policy" && c.Value != nil && *c.Value == "compact,delete":
				t.Configs[i].Value = new("delete")
			}
		}
	}
	return nil, nil, false
}

// Addresses returns the addresses, host:port, at which the broker listens.
func (b *Broker) Addresses() []string { return b.cluster.ListenAddrs() }

// Close stops the broker. Its topics are lost.
func (b *Broker) Close() { b.cluster.Close() }
