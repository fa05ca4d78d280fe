// This file tests the connection to a broker that lists no brokers or refuses the client.

package kafka

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
)

// versions lists the supported versions of the requests Metadata, SaslHandshake and ApiVersions.
var versions = []sarama.ApiVersionsResponseKey{{ApiKey: 3, MaxVersion: 10}, {ApiKey: 17, MaxVersion: 1}, {ApiKey: 18, MaxVersion: 3}}

func TestStartingBrokerIsUnreachable(t *testing.T) {
	broker := sarama.NewMockBroker(t, 1)
	defer broker.Close()
	broker.SetHandlerByMap(map[string]sarama.MockResponse{
		"ApiVersionsRequest": sarama.NewMockApiVersionsResponse(t).SetApiKeys(versions),
		"MetadataRequest":    sarama.NewMockMetadataResponse(t), // which lists no broker
	})
	_, err := Connect([]string{broker.Addr()}, Security{})
	require.ErrorIs(t, err, errStarting)
	require.True(t, IsUnreachable(err))
}

func TestRefusalOfSASLIsNamed(t *testing.T) {
	password := filepath.Join(t.TempDir(), "password")
	require.NoError(t, os.WriteFile(password, []byte("x"), 0o600))
	for _, refusal := range []sarama.KError{sarama.ErrUnsupportedSASLMechanism, sarama.ErrIllegalSASLState} {
		broker := sarama.NewMockBroker(t, 1)
		t.Cleanup(broker.Close)
		broker.SetHandlerByMap(map[string]sarama.MockResponse{
			"ApiVersionsRequest":   sarama.NewMockApiVersionsResponse(t).SetApiKeys(versions),
			"SaslHandshakeRequest": sarama.NewMockSaslHandshakeResponse(t).SetError(refusal),
		})
		_, err := Connect([]string{broker.Addr()}, Security{Protocol: "sasl_plaintext", User: "ann", PasswordFile: password})
		require.ErrorIs(t, err, refusal)
		require.False(t, IsUnreachable(err), "%v", err)
	}
}
