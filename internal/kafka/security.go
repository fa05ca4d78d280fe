// This file configures encryption and authentication for connections to Kafka.

package kafka

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"strings"

	"github.com/IBM/sarama"

	"github.com/stateful-entities/sfc/internal/textfile"
)

// Security describes how to connect to the brokers. Protocol and Mechanism have the same values as in Kafka's own
// settings. The zero value means connections without encryption and authentication.
type Security struct {
	Protocol     string // plaintext, ssl, sasl_plaintext or sasl_ssl; default plaintext
	CA           string // file with the CA certificates for those of the brokers, in PEM; default: those of the system
	Mechanism    string // PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512; default PLAIN
	User         string
	PasswordFile string
}

// set changes the configuration c of the client library so that it connects as s describes.
func (s Security) set(c *sarama.Config) error {
	protocol, signIn := strings.CutPrefix(cmp.Or(strings.ToLower(s.Protocol), "plaintext"), "sasl_")
	if protocol != "plaintext" && protocol != "ssl" {
		return fmt.Errorf("the security protocol of Kafka: want plaintext, ssl, sasl_plaintext or sasl_ssl, got %q", s.Protocol)
	}
	if protocol == "ssl" {
		roots, err := s.roots()
		if err != nil {
			return err
		}
		c.Net.TLS.Enable, c.Net.TLS.Config = true, &tls.Config{RootCAs: roots}
	}
	if !signIn {
		if s.User != "" || s.PasswordFile != "" {
			return fmt.Errorf("a user of Kafka needs the security protocol sasl_ssl or sasl_plaintext, not %q", protocol)
		}
		return nil
	}
	return s.signIn(c)
}

func (s Security) roots() (*x509.CertPool, error) {
	if s.CA == "" {
		return nil, nil
	}
	text, err := textfile.Read(s.CA)
	if err != nil {
		return nil, err
	}
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM(text) {
		return nil, fmt.Errorf("%q has no certificate in PEM", s.CA)
	}
	return roots, nil
}

func (s Security) signIn(c *sarama.Config) error {
	if s.User == "" || s.PasswordFile == "" {
		return errors.New("signing in to Kafka needs a user and a file with the password")
	}
	password, err := textfile.Read(s.PasswordFile)
	if err != nil {
		return err
	}
	c.Net.SASL.Enable, c.Net.SASL.User, c.Net.SASL.Password = true, s.User, strings.TrimRight(string(password), "\n")
	c.Net.SASL.Mechanism = sarama.SASLMechanism(cmp.Or(strings.ToUpper(s.Mechanism), sarama.SASLTypePlaintext))
	mechanism, ok := mechanisms[c.Net.SASL.Mechanism]
	if !ok && c.Net.SASL.Mechanism != sarama.SASLTypePlaintext {
		return fmt.Errorf("the mechanism of signing in to Kafka: want PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512, got %q", s.Mechanism)
	}
	c.Net.SASL.SCRAMClientGeneratorFunc = func() sarama.SCRAMClient { return &scramClient{mechanism: mechanism} }
	return nil
}
