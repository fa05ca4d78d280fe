// This file declares the options that concern Kafka.

package option

import "github.com/stateful-entities/sfc/internal/topics"

// Options of the targets with Kafka.
var (
	KafkaSecurity     = declare("kafka-security", word("plaintext", "ssl", "sasl_plaintext", "sasl_ssl"), "plaintext", "security `protocol` for Kafka: plaintext, ssl, sasl_plaintext or sasl_ssl")
	KafkaCA           = declare("kafka-ca", text, "", "PEM `file` with the CA certificates of the brokers, if the system does not trust them")
	KafkaMechanism    = declare("kafka-mechanism", word("PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"), "PLAIN", "SASL `mechanism`: PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512")
	KafkaUser         = declare("kafka-user", text, "", "SASL user `name`")
	KafkaPasswordFile = declare("kafka-password-file", text, "", "`file` with the SASL password")
	Partitions        = declare("partitions", number(topics.MaxPartitions, ""), "4", "`number` of partitions of new topics, which limits the number of workers that read requests; beam uses 1 by default if kafka is not set")
	Timeout           = declare("timeout", duration(1, "30s"), "30s", "`time` for which the gateway waits for a response")
	Changes           = declare("changes", boolean, "true", "publish each committed state to a topic; ignored with the in-memory broker")

	Kafka = Set{
		KafkaSecurity.Option, KafkaCA.Option, KafkaMechanism.Option, KafkaUser.Option, KafkaPasswordFile.Option,
		Partitions.Option, Horizon.Option, Queue.Option, Timeout.Option, Changes.Option,
	}
)
