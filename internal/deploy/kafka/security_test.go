// This file tests authentication with a broker that requires it.

package kafka

import (
	"crypto/tls"
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"

	"github.com/stateful-entities/sfc/internal/testing/sample"
)

func TestSignIn(t *testing.T) {
	password := filepath.Join(t.TempDir(), "password")
	require.NoError(t, os.WriteFile(password, []byte("secret, =\n"), 0o600))
	for _, mechanism := range sample.Of(t, []string{"PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"}, 1) {
		t.Run(mechanism, func(t *testing.T) {
			b, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.EnableSASL(), kfake.Superuser(mechanism, "ann", "secret, ="))
			require.NoError(t, err)
			defer b.Close()
			s := Security{Protocol: "sasl_plaintext", Mechanism: mechanism, User: "ann", PasswordFile: password}
			c, err := Connect(b.ListenAddrs(), s)
			require.NoError(t, err)
			require.NoError(t, c.Create(1, "a"))
			require.NoError(t, c.Close())
			s.User = "bob"
			_, err = Connect(b.ListenAddrs(), s)
			require.Error(t, err)
		})
	}
}

func TestSecurityIsChecked(t *testing.T) {
	for _, s := range []Security{
		{Protocol: "tls"}, {Protocol: "ssl", CA: "nowhere"}, {Protocol: "sasl_ssl"}, {User: "ann"},
		{Protocol: "sasl_ssl", User: "ann", PasswordFile: "security_test.go", Mechanism: "GSSAPI"},
		{Cert: "security_test.go", Key: "security_test.go"}, {Protocol: "ssl", Cert: "security_test.go"},
		{Protocol: "ssl", Cert: "security_test.go", Key: "security_test.go"}, {Protocol: "ssl", TokenURL: "file:///token"},
		{Protocol: "sasl_ssl", Mechanism: "OAUTHBEARER"}, {Protocol: "sasl_ssl", Mechanism: "OAUTHBEARER", TokenURL: "https://127.0.0.1/token"},
		{Protocol: "sasl_ssl", Mechanism: "OAUTHBEARER", User: "ann", PasswordFile: "security_test.go", TokenURL: "https://ann:secret@127.0.0.1/"},
	} {
		require.Error(t, s.set(config()), "%+v", s)
	}
}

func TestChangedPasswordIsRead(t *testing.T) {
	server := httptest.NewTLSServer(nil) // for its certificate
	server.Close()
	ca, password := filepath.Join(t.TempDir(), "ca"), filepath.Join(t.TempDir(), "password")
	require.NoError(t, os.WriteFile(ca, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}), 0o600))
	for _, mechanism := range []string{"PLAIN", "SCRAM-SHA-256"} {
		t.Run(mechanism, func(t *testing.T) {
			b, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.EnableSASL(), kfake.Superuser(mechanism, "ann", "second"),
				kfake.TLS(&tls.Config{Certificates: server.TLS.Certificates}))
			require.NoError(t, err)
			defer b.Close()
			signIn := func(conf *sarama.Config) error {
				broker := sarama.NewBroker(b.ListenAddrs()[0])
				require.NoError(t, broker.Open(conf))
				defer func() { _ = broker.Close() }()
				_, err := broker.GetMetadata(&sarama.MetadataRequest{Version: 7})
				return err
			}
			require.NoError(t, os.WriteFile(password, []byte("first"), 0o600))
			s, conf := Security{Protocol: "sasl_ssl", CA: ca, Mechanism: mechanism, User: "ann", PasswordFile: password}, config()
			require.NoError(t, s.set(conf))
			require.Error(t, signIn(conf))
			require.NoError(t, os.WriteFile(password, []byte("second"), 0o600))
			require.NoError(t, signIn(conf))

			c, err := Connect(b.ListenAddrs(), s) // through the watchdog
			require.NoError(t, err)
			require.NoError(t, c.Close())

			s.CA, conf = "", config()
			require.NoError(t, s.set(conf))
			require.ErrorContains(t, signIn(conf), "certificate")
		})
	}
}

func TestChangedClientSecretIsRead(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, secret, _ := r.BasicAuth()
		w.Header().Set("Content-Type", "application/json")
		_, _ = fmt.Fprintf(w, `{"access_token":%q}`, secret)
	}))
	defer server.Close()
	s := Security{User: "ann", PasswordFile: filepath.Join(t.TempDir(), "password"), TokenURL: server.URL}
	require.NoError(t, os.WriteFile(s.PasswordFile, []byte("first"), 0o600))
	tokens, err := s.tokens()
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(s.PasswordFile, []byte("second"), 0o600))
	token, err := tokens()
	require.NoError(t, err)
	require.Equal(t, "second", token)
}
