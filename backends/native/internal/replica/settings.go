// This file defines the settings of a replicated server.

package replica

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"flag"
	"fmt"
	"net"
	"net/url"
	"strings"
	"time"

	"github.com/stateful-entities/sfc/internal/base/textfile"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
	"github.com/stateful-entities/sfc/internal/deploy/option"
	"github.com/stateful-entities/sfc/internal/deploy/topics"
	"github.com/stateful-entities/sfc/runner"
)

// Settings are the values of the flags of replication.
type Settings struct {
	program *runner.Program
	ir      []byte

	brokers, deployment string
	security            kafka.Security
	replicas            int
	advertise, peerCA   string
	snapshotMiB         int64
	wanted              bridging
	partitions          int
	flags               *flag.FlagSet
	timing
}

// timing decides when a server tries something, and never what is safe. Tests shorten it.
type timing struct {
	heartbeat time.Duration // of the leader; standbys send notices half as often
	vacancy   int           // silence after which a server counts as dead, in notices
	patience  time.Duration // of a leader with Kafka; longer than Kafka takes to replace a silent broker
	hold      time.Duration // of requests while there is no leader
	keep      time.Duration // of what a snapshot replaces, for servers that are reading it
	erasure   time.Duration // least time between snapshots that erasures cause
	trimEvery time.Duration // of the topics requests and published
	noteEvery time.Duration // how often the folder's position is stored while only heartbeats arrive
}

// expiry returns the vacancy as a time.
func (t timing) expiry() time.Duration { return time.Duration(t.vacancy) * 2 * t.heartbeat }

// NewSettings returns the settings of a program whose IR is text.
func NewSettings(p *runner.Program, text []byte) *Settings {
	return &Settings{program: p, ir: text, timing: timing{
		heartbeat: 250 * time.Millisecond, vacancy: 5, patience: 15 * time.Second, hold: 10 * time.Second, keep: 10 * time.Minute, erasure: time.Hour,
		trimEvery: time.Minute, noteEvery: 10 * time.Second,
	}}
}

// Flags defines the flags that set s.
func (s *Settings) Flags(fs *flag.FlagSet) {
	option.LogKafka.Flag(fs, &s.brokers)
	option.LogDeployment.Flag(fs, &s.deployment)
	option.Advertise.Flag(fs, &s.advertise)
	option.PeerCA.Flag(fs, &s.peerCA)
	option.SnapshotAfter.Flag(fs, &s.snapshotMiB)
	option.Replicas.Flag(fs, &s.replicas)
	kafka.SecurityFlags(fs, &s.security)
	option.KafkaRequests.Flag(fs, &s.wanted.Requests)
	option.KafkaChanges.Flag(fs, &s.wanted.Changes)
	option.BridgePartitions.Flag(fs, &s.partitions)
	s.flags = fs
}

// bridgingAfter returns b with the flags that are set. So a server that lacks a flag loses no changes when it takes over.
func (s *Settings) bridgingAfter(b bridging) bridging {
	s.flags.Visit(func(f *flag.Flag) {
		switch f.Name {
		case option.KafkaRequests.Name:
			b.Requests = s.wanted.Requests
		case option.KafkaChanges.Name:
			b.Changes = s.wanted.Changes
		}
	})
	return b
}

// topic returns the full name of one of the deployment's topics.
func (s *Settings) topic(name string) string {
	return topics.Prefix(topics.Deployment(s.program.ID, s.deployment)) + ".-native-" + name
}

// bootstrap returns the addresses of the brokers.
func (s *Settings) bootstrap() ([]string, error) {
	list := strings.Fields(strings.ReplaceAll(s.brokers, ",", " "))
	if len(list) == 0 {
		return nil, errors.New("--replicate keeps its log in Kafka: add --kafka HOST:PORT,HOST:PORT")
	}
	for _, address := range list {
		if _, _, err := net.SplitHostPort(address); err != nil || strings.Contains(address, "/") {
			return nil, fmt.Errorf("--kafka: want host:port, got %q", address)
		}
	}
	return list, nil
}

// advertised returns the URL at which other servers reach one that listens at the given URL.
func (s *Settings) advertised(listening string) (string, error) {
	text := cmp.Or(s.advertise, listening)
	u, err := url.Parse(text)
	switch {
	case err != nil || u.Hostname() == "" || net.ParseIP(u.Hostname()).IsUnspecified():
		return "", fmt.Errorf("the other servers cannot reach this one at %q: name this machine with --advertise URL", text)
	case u.User != nil || u.RawQuery != "" || u.Fragment != "":
		return "", fmt.Errorf("--advertise: want a URL without a user, a query and a fragment, got %q", u.Redacted())
	case u.Scheme == "http" && strings.HasPrefix(listening, "https:"):
		return "", fmt.Errorf("--advertise %q: this server has TLS, so its URL must begin with https", text)
	}
	return strings.TrimSuffix(text, "/"), nil
}

// peerTLS returns the configuration for connections to other servers.
func (s *Settings) peerTLS() (*tls.Config, error) {
	config := &tls.Config{RootCAs: x509.NewCertPool(), MinVersion: tls.VersionTLS12}
	if s.peerCA == "" {
		if system, err := x509.SystemCertPool(); err == nil {
			config.RootCAs = system
		}
		return config, nil
	}
	pem, err := textfile.Read(s.peerCA)
	if err == nil && !config.RootCAs.AppendCertsFromPEM(pem) {
		err = errors.New("it has no certificate in PEM")
	}
	if err != nil {
		return nil, fmt.Errorf("--peer-ca %q: %w", s.peerCA, err)
	}
	return config, nil
}
