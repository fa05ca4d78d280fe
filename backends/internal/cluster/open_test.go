// This file tests how long a server waits for its brokers.

package cluster

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/deploy/kafka"
)

func TestConnectWaitsForABrokerThatRecovers(t *testing.T) {
	for patience, want := range map[time.Duration]error{
		0: sarama.ErrOutOfBrokers, 30 * time.Second: sarama.ErrOutOfBrokers, 5 * time.Minute: nil,
	} {
		synctest.Test(t, func(t *testing.T) {
			ready := time.Now().Add(time.Minute)
			_, err := connectWithin(patience, func() (*kafka.Client, error) {
				if time.Now().Before(ready) {
					return nil, sarama.ErrOutOfBrokers
				}
				return new(kafka.Client), nil
			})
			require.ErrorIs(t, err, want, patience)
		})
	}
}
