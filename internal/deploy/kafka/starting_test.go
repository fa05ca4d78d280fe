// This file tests the connection to a broker that has not yet joined its cluster.

package kafka

import (
	"fmt"
	"testing"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
)

func TestStartingBrokerIsUnreachable(t *testing.T) {
	broker := sarama.NewMockBroker(t, 1)
	defer broker.Close()
	broker.SetHandlerByMap(map[string]sarama.MockResponse{
		"ApiVersionsRequest": sarama.NewMockApiVersionsResponse(t),
		"MetadataRequest":    sarama.NewMockMetadataResponse(t), // which lists no broker
	})
	_, err := Connect([]string{broker.Addr()}, Security{})
	require.True(t, IsUnreachable(err), "%v", err)

	refused := fmt.Errorf("connecting: %w", sarama.Wrap(sarama.ErrOutOfBrokers, sarama.ErrSASLAuthenticationFailed))
	require.False(t, IsUnreachable(refused))
}
