// This file lets the client library sign in with SCRAM (RFC 5802), which proves that the client knows a password without
// sending it.

package kafka

import (
	"context"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/scram"
)

// mechanisms has a function for each variant of SCRAM.
var mechanisms = map[sarama.SASLMechanism]func(scram.Auth) sasl.Mechanism{
	sarama.SASLTypeSCRAMSHA256: scram.Auth.AsSha256Mechanism,
	sarama.SASLTypeSCRAMSHA512: scram.Auth.AsSha512Mechanism,
}

// scramClient is one authentication. It implements sarama.SCRAMClient.
type scramClient struct {
	mechanism func(scram.Auth) sasl.Mechanism
	password  func() (string, error)
	session   sasl.Session
	first     []byte // the client's first message
	done      bool
}

// Begin sets the user, and reads the password.
func (s *scramClient) Begin(user, _, _ string) error {
	password, err := s.password()
	if err != nil {
		return err
	}
	s.session, s.first, err = s.mechanism(scram.Auth{User: user, Pass: password}).Authenticate(context.Background(), "")
	return err
}

// Step returns the client's next message. challenge is the server's last message, or "" at the start.
func (s *scramClient) Step(challenge string) (string, error) {
	if challenge == "" {
		return string(s.first), nil
	}
	done, next, err := s.session.Challenge([]byte(challenge))
	s.done = done
	return string(next), err
}

// Done reports whether both sides have proved that they know the password.
func (s *scramClient) Done() bool { return s.done }
