// This file declares the options that concern Kafka.

package option

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/stateful-entities/sfc/internal/deploy/topics"
)

// Options of the targets with Kafka.
var (
	KafkaSecurity     = declare("kafka-security", word("plaintext", "ssl", "sasl_plaintext", "sasl_ssl"), "plaintext", "security `protocol` for Kafka: plaintext, ssl, sasl_plaintext or sasl_ssl")
	KafkaCA           = declare("kafka-ca", text, "", "PEM `file` with the CA certificates of the brokers, if the system does not trust them")
	KafkaCert         = declare("kafka-cert", text, "", "PEM `file` with a client certificate for Kafka, followed by its intermediate certificates")
	KafkaKey          = declare("kafka-key", text, "", "PEM `file` with the private key of the client certificate")
	KafkaMechanism    = declare("kafka-mechanism", word("PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512", "OAUTHBEARER"), "PLAIN", "SASL `mechanism`: PLAIN, SCRAM-SHA-256, SCRAM-SHA-512 or OAUTHBEARER")
	KafkaUser         = declare("kafka-user", text, "", "SASL user `name`, or the OAuth client id")
	KafkaPasswordFile = declare("kafka-password-file", text, "", "`file` with the SASL password, or the OAuth client secret")
	KafkaTokenURL     = declare("kafka-token-url", text, "", "`URL` of the OAuth token endpoint for OAUTHBEARER, or the file: URL of a token")
	KafkaScope        = declare("kafka-scope", text, "", "OAuth `scopes` to request for OAUTHBEARER, separated by spaces")
	KafkaExtensions   = declare("kafka-extensions", text, "", "SASL `extensions` for OAUTHBEARER, as NAME=VALUE separated by commas")
	Replicas          = declare("replicas", replicas, "auto", "`number` of replicas of new topics; auto means 3, or the number of brokers if that is lower")
	Partitions        = declare("partitions", number(topics.MaxPartitions, ""), "4", "`number` of partitions of new topics, which limits the number of workers that read requests; on beam, the number of shards, whose default depends on the engine")
	Timeout           = declare("timeout", duration(1, "30s"), "30s", "`time` for which the gateway waits for a response")
	Changes           = declare("changes", boolean, "true", "publish each committed state to a topic; ignored with the in-memory broker")
	Feed              = declare("feed", boolean, "true", "keep a feed of transactions and a mirror, which queries, backups and processes need")
	Turns             = declare("turns", number(1<<16, ""), "1024", "greatest `number` of turns of processes that a leader has in flight; more turns delay the requests to an entity that all of them call")
	MirrorShards      = declare("mirror-shards", optional(number(MaxShards, "")), "", "`number` of shards into which a new deployment divides its mirror; if the option is not set, a new deployment has one shard, and an existing deployment keeps its number")
	MirrorShard       = declare("mirror-shard", shards, "all", "`shards` of the mirror that this server stores: numbers from 0 with commas between them, all or none")

	KafkaClient = Set{
		KafkaSecurity.Option, KafkaCA.Option, KafkaCert.Option, KafkaKey.Option, KafkaMechanism.Option, KafkaUser.Option, KafkaPasswordFile.Option,
		KafkaTokenURL.Option, KafkaScope.Option, KafkaExtensions.Option, Replicas.Option,
	}
	Kafka = slices.Concat(KafkaClient, Set{Partitions.Option, Horizon.Option, ProcessHistory.Option, Turns.Option, DrainTimeout.Option, Queue.Option, Timeout.Option, Changes.Option, Feed.Option, MirrorShards.Option, MirrorShard.Option, Hold.Option, Restore.Option, AcceptLoss.Option}, Archiving)
)

// deployment is the type of a deployment's name, which is a part of the names of topics.
func deployment(given string) (string, string) {
	if len(given) > 40 || topics.Escape(given) != given {
		return "", "at most 40 ASCII letters, digits, underscores and dots"
	}
	return given, ""
}

// MaxShards is the maximum number of shards of a mirror. Each shard reads the whole feed.
const MaxShards = 64

// Shards is a subset of the shards of a mirror. The zero value contains all shards.
type Shards struct {
	Numbers  []int
	isChosen bool // the subset contains only the shards in Numbers
}

// Has reports whether a shard is among s.
func (s Shards) Has(shard int) bool { return s.IsAll() || slices.Contains(s.Numbers, shard) }

// IsAll reports whether s has all shards, however many there are.
func (s Shards) IsAll() bool { return !s.isChosen }

// IsNone reports whether s has no shard.
func (s Shards) IsNone() bool { return s.isChosen && len(s.Numbers) == 0 }

// shards parses the value of an option of the type [Shards].
func shards(given string) (s Shards, want string) {
	switch strings.ToLower(given) {
	case "", "all":
		return s, ""
	case "none":
		return Shards{isChosen: true}, ""
	}
	for text := range strings.SplitSeq(given, ",") {
		n, err := strconv.Atoi(strings.TrimSpace(text))
		if err != nil || n < 0 || n >= MaxShards {
			return s, fmt.Sprintf("all, none, or numbers from 0 to %d with commas between them", MaxShards-1)
		}
		s.Numbers, s.isChosen = append(s.Numbers, n), true
	}
	return s, ""
}

// ValueIn returns the value that command-line arguments give to an option, as --name=value or as two arguments. It returns "" if there is none.
func ValueIn(args []string, name string) string {
	if i := slices.Index(args, "--"+name); i >= 0 && i+1 < len(args) {
		return args[i+1]
	}
	for _, a := range args {
		if v, ok := strings.CutPrefix(a, "--"+name+"="); ok {
			return v
		}
	}
	return ""
}

// FeedIn reports whether command-line arguments leave the feed on.
func FeedIn(args []string) bool {
	on, want := boolean(ValueIn(args, Feed.Name))
	return on || want != ""
}

// replicas is the type of a replication factor. The word auto has the value 0.
func replicas(given string) (int, string) {
	n, want := number(math.MaxInt16, "")(given)
	if want != "" && given != "auto" {
		return 0, "auto, or " + want
	}
	return n, ""
}

// Remembered returns for how long a cluster remembers a request id after its response has expired.
func Remembered(horizon time.Duration) time.Duration { return max(2*horizon, time.Minute) }
