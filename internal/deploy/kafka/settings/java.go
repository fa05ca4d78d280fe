// This file describes the security settings to Kafka's Java client, which Flink uses.

package settings

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
)

// JavaProperties returns the properties with which a Java client connects as s describes, each a line of YAML in the form
// NAME: VALUE. They contain no secrets. For OAUTHBEARER, the client also needs jackson-databind on its class path.
func (s Security) JavaProperties() []string {
	protocol := strings.ToUpper(cmp.Or(s.Protocol, "plaintext"))
	if protocol == "PLAINTEXT" {
		return nil
	}
	all := []string{"security.protocol: " + protocol}
	if strings.HasSuffix(protocol, "SSL") && s.CA != "" {
		all = append(all, "ssl.truststore.type: PEM", fmt.Sprintf("ssl.truststore.location: %q", s.CA))
	}
	if s.Cert != "" {
		// A key store in PEM would have to be one file. The provider inserts the contents of two.
		content := func(file string) string { return fmt.Sprintf("${dir:%s:%s}", path.Dir(file), path.Base(file)) }
		all = append(all, "config.providers: dir", "config.providers.dir.class: org.apache.kafka.common.config.provider.DirectoryConfigProvider",
			"ssl.keystore.type: PEM", fmt.Sprintf("ssl.keystore.certificate.chain: %q", content(s.Cert)), fmt.Sprintf("ssl.keystore.key: %q", content(s.Key)))
	}
	if mechanism := s.SASL(); mechanism != "" {
		all = append(all, "sasl.mechanism: "+mechanism)
	}
	if s.SASL() == "OAUTHBEARER" {
		all = append(all, fmt.Sprintf("sasl.oauthbearer.token.endpoint.url: %q", s.TokenURL),
			"sasl.login.callback.handler.class: org.apache.kafka.common.security.oauthbearer.secured.OAuthBearerLoginCallbackHandler")
	}
	return all
}

// JAAS returns the text of the JAAS file that a Java client needs in addition to [Security.JavaProperties], with "…" in
// place of the secret. It returns "" if the client needs no such file.
func (s Security) JAAS() string {
	module, options := "scram.ScramLoginModule", fmt.Sprintf(` username=%q password="…"`, s.User)
	switch s.SASL() {
	case "":
		return ""
	case "PLAIN":
		module = "plain.PlainLoginModule"
	case "OAUTHBEARER":
		module, options = "oauthbearer.OAuthBearerLoginModule", fmt.Sprintf(` clientId=%q clientSecret="…"`, s.User)
		if strings.HasPrefix(s.TokenURL, "file:") {
			options = ""
		} else if s.Scope != "" {
			options += fmt.Sprintf(" scope=%q", s.Scope)
		}
		extensions, _ := s.SASLExtensions() // the server refuses invalid ones
		for _, name := range slices.Sorted(maps.Keys(extensions)) {
			options += fmt.Sprintf(" extension_%s=%q", name, extensions[name])
		}
	}
	return "KafkaClient { org.apache.kafka.common.security." + module + " required" + options + "; };\n"
}

// SASL returns the SASL mechanism in upper case, or "" if the protocol does not use SASL.
func (s Security) SASL() string {
	if !strings.HasPrefix(strings.ToLower(s.Protocol), "sasl_") {
		return ""
	}
	return strings.ToUpper(cmp.Or(s.Mechanism, "PLAIN"))
}
