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

	"github.com/stateful-entities/sfc/internal/base/textfile"
	"github.com/stateful-entities/sfc/internal/deploy/kafka/settings"
)

// Security describes how to connect to the brokers.
type Security settings.Security

// JavaProperties calls [settings.Security.JavaProperties].
func (s Security) JavaProperties() []string { return settings.Security(s).JavaProperties() }

// JAAS calls [settings.Security.JAAS].
func (s Security) JAAS() string { return settings.Security(s).JAAS() }

func (s Security) mechanism() string { return settings.Security(s).SASL() }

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
	if s.Cert != "" || s.Key != "" {
		if protocol != "ssl" {
			return errors.New("a client certificate for Kafka needs the security protocol ssl or sasl_ssl")
		}
		if _, err := s.certificate(nil); err != nil {
			return err
		}
		c.Net.TLS.Config.GetClientCertificate = s.certificate
	}
	if (s.TokenURL != "" || s.Scope != "") && s.mechanism() != sarama.SASLTypeOAuth {
		return errors.New("a token URL or scope for Kafka needs the mechanism OAUTHBEARER, and the security protocol sasl_ssl or sasl_plaintext")
	}
	if s.Extensions != "" && s.mechanism() != sarama.SASLTypeOAuth {
		return errors.New("--kafka-extensions needs the mechanism OAUTHBEARER")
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

// certificate reads the client's certificate. It is called for each connection, so the files can be renewed.
func (s Security) certificate(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
	if s.Cert == "" || s.Key == "" {
		return nil, errors.New("a client certificate for Kafka needs both --kafka-cert and --kafka-key")
	}
	chain, err := textfile.Read(s.Cert)
	if err != nil {
		return nil, err
	}
	key, err := textfile.Read(s.Key)
	if err != nil {
		return nil, err
	}
	pair, err := tls.X509KeyPair(chain, key)
	if err != nil {
		return nil, fmt.Errorf("certificate %q with key %q: %w", s.Cert, s.Key, err)
	}
	return &pair, nil
}

// password reads the password. It is called each time that the client signs in, so the file can be renewed.
func (s Security) password() (string, error) {
	if s.User == "" || s.PasswordFile == "" {
		return "", errors.New("signing in to Kafka needs a user and a file with the password")
	}
	password, err := textfile.Read(s.PasswordFile)
	return strings.TrimRight(string(password), "\n"), err
}

func (s Security) signIn(c *sarama.Config) (err error) {
	c.Net.SASL.Enable, c.Net.SASL.User, c.Net.SASL.Mechanism = true, s.User, sarama.SASLMechanism(s.mechanism())
	if c.Net.SASL.Mechanism == sarama.SASLTypeOAuth {
		tokens, err := s.tokens()
		extensions, invalid := settings.Security(s).SASLExtensions()
		c.Net.SASL.TokenProvider = extended{tokens, extensions}
		return cmp.Or(err, invalid)
	}
	if c.Net.SASL.Password, err = s.password(); err != nil {
		return err
	}
	if c.Net.SASL.Mechanism == sarama.SASLTypePlaintext {
		s.renewPlain(c)
		return nil
	}
	mechanism, ok := mechanisms[c.Net.SASL.Mechanism]
	if !ok {
		return fmt.Errorf("the mechanism of signing in to Kafka: want PLAIN, SCRAM-SHA-256, SCRAM-SHA-512 or OAUTHBEARER, got %q", s.Mechanism)
	}
	c.Net.SASL.SCRAMClientGeneratorFunc = func() sarama.SCRAMClient { return &scramClient{mechanism: mechanism, password: s.password} }
	return nil
}
