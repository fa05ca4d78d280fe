// This file tests authentication with a broker that requires it.

package kafka

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"

	"github.com/stateful-entities/sfc/internal/sample"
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
