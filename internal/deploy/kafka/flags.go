// This file defines the flags of a connection to Kafka.

package kafka

import (
	"flag"

	"github.com/stateful-entities/sfc/internal/deploy/option"
)

// SecurityFlags defines the flags that set s.
func SecurityFlags(fs *flag.FlagSet, s *Security) {
	option.KafkaSecurity.Flag(fs, &s.Protocol)
	option.KafkaCA.Flag(fs, &s.CA)
	option.KafkaCert.Flag(fs, &s.Cert)
	option.KafkaKey.Flag(fs, &s.Key)
	option.KafkaMechanism.Flag(fs, &s.Mechanism)
	option.KafkaUser.Flag(fs, &s.User)
	option.KafkaPasswordFile.Flag(fs, &s.PasswordFile)
	option.KafkaTokenURL.Flag(fs, &s.TokenURL)
	option.KafkaScope.Flag(fs, &s.Scope)
	option.KafkaExtensions.Flag(fs, &s.Extensions)
}
