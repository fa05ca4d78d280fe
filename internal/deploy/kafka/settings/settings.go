// This file defines the settings.

// Package settings has the settings for Kafka that deployment files need. It imports no client library, so the command sfc builds without one.
package settings

import (
	"fmt"
	"regexp"
	"strings"
)

// MaxRecord is the maximum size of a record in a program's topics, in bytes.
const MaxRecord = 8 << 20

// Security describes how to connect to the brokers. Protocol and Mechanism have the same values as in Kafka's own
// settings. The zero value means connections without encryption and authentication.
//
// It contains no secrets, only the names of their files, because it is sent to workers.
type Security struct {
	Protocol     string // plaintext, ssl, sasl_plaintext or sasl_ssl; default plaintext
	CA           string // file with the CA certificates for those of the brokers, in PEM; default: those of the system
	Cert, Key    string // files with the client's certificate chain and private key, in PEM
	Mechanism    string // PLAIN, SCRAM-SHA-256, SCRAM-SHA-512 or OAUTHBEARER; default PLAIN
	User         string // for OAUTHBEARER, the client id
	PasswordFile string // for OAUTHBEARER, it contains the client secret
	TokenURL     string // for OAUTHBEARER: the token endpoint, or the file: URL of a token
	Scope        string // for OAUTHBEARER: the scopes to request, separated by spaces
	Extensions   string // for OAUTHBEARER: the SASL extensions, as NAME=VALUE separated by commas
}

// extension matches a SASL extension of RFC 7628.
var extension = regexp.MustCompile(`^\s*([A-Za-z]+)\s*=\s*([!-~][ -~]*?)\s*$`)

// SASLExtensions returns the values of the SASL extensions by name.
func (s Security) SASLExtensions() (map[string]string, error) {
	all := map[string]string{}
	for pair := range strings.FieldsFuncSeq(s.Extensions, func(r rune) bool { return r == ',' }) {
		m := extension.FindStringSubmatch(pair)
		if m == nil || m[1] == "auth" || all[m[1]] != "" {
			return nil, fmt.Errorf("--kafka-extensions has %q: want NAME=VALUE with distinct names of letters, other than auth", pair)
		}
		all[m[1]] = m[2]
	}
	return all, nil
}
