// This file tests that passwords and certificates may have the forms in which editors save them.

package kafka

import (
	"encoding/pem"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/base/textfile/saved"
)

func TestFormsOfFiles(t *testing.T) {
	server := httptest.NewTLSServer(nil) // for its certificate
	server.Close()
	certificates := saved.Forms(string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})))
	dir := t.TempDir()
	s := Security{Protocol: "sasl_ssl", User: "ann", CA: filepath.Join(dir, "ca"), PasswordFile: filepath.Join(dir, "password")}
	for name, password := range saved.Forms("sé cret \n") {
		require.NoError(t, os.WriteFile(s.CA, certificates[name], 0o600))
		require.NoError(t, os.WriteFile(s.PasswordFile, password, 0o600))
		c := sarama.NewConfig()
		require.NoError(t, s.set(c), name)
		require.Equal(t, "sé cret ", c.Net.SASL.Password, name)
	}
}
