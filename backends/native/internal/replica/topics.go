// This file lets a server of native consume the program's topics, with or without replication.

package replica

import (
	topicconsumer "github.com/stateful-entities/sfc/backends/internal/consumer"
	"github.com/stateful-entities/sfc/backends/internal/lane"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
	"github.com/stateful-entities/sfc/internal/deploy/topics"
)

var _ lane.Source = (*node)(nil)

// Consumer implements [lane.Source].
func (s *Settings) Consumer(server lane.Server) (lane.Consumer, error) {
	if s.brokers == "" {
		return nil, nil
	}
	brokers, err := s.bootstrap()
	if err != nil {
		return nil, err
	}
	connect := func() (*kafka.Client, error) {
		return kafka.Options{Replicas: s.replicas, Log: server.Log}.Connect(brokers, s.security)
	}
	prefix := topics.Prefix(topics.Deployment(s.program.ID, s.deployment))
	return topicconsumer.New(topicconsumer.Options{Server: server, Brokers: s.brokers, Connect: connect, Prefix: prefix, Alone: true}), nil
}
