// This file describes the security settings to Kafka's Java client, which Flink uses.

package kafka

import (
	"cmp"
	"fmt"
	"strings"
)

// JavaProperties returns the properties with which a Java client connects as s describes, each a line of YAML in the form
// NAME: VALUE. They contain no secrets.
func (s Security) JavaProperties() []string {
	protocol := strings.ToUpper(cmp.Or(s.Protocol, "plaintext"))
	if protocol == "PLAINTEXT" {
		return nil
	}
	all := []string{"security.protocol: " + protocol}
	if strings.HasSuffix(protocol, "SSL") && s.CA != "" {
		all = append(all, "ssl.truststore.type: PEM", fmt.Sprintf("ssl.truststore.location: %q", s.CA))
	}
	if mechanism := s.mechanism(); mechanism != "" {
		all = append(all, "sasl.mechanism: "+mechanism)
	}
	return all
}

// JAAS returns the text of the JAAS file that a Java client needs in addition to [Security.JavaProperties], with "…" in
// place of the secret. It returns "" if the client needs no such file.
func (s Security) JAAS() string {
	const form = "KafkaClient { org.apache.kafka.common.security.%s required %s=%q %s=\"…\"; };\n"
	switch s.mechanism() {
	case "":
		return ""
	case "PLAIN":
		return fmt.Sprintf(form, "plain.PlainLoginModule", "username", s.User, "password")
	}
	return fmt.Sprintf(form, "scram.ScramLoginModule", "username", s.User, "password")
}

// mechanism returns the SASL mechanism in upper case, or "" if the protocol does not use SASL.
func (s Security) mechanism() string {
	if !strings.HasPrefix(strings.ToLower(s.Protocol), "sasl_") {
		return ""
	}
	return strings.ToUpper(cmp.Or(s.Mechanism, "PLAIN"))
}
