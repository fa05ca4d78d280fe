// This file declares all options.

package option

import (
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/stateful-entities/sfc/internal/topics"
)

// Defaults that the packages of targets export as constants.
const (
	DefaultHorizon      = 24 * time.Hour
	DefaultLocalQueue   = 1024
	DefaultBrokers      = "127.0.0.1:9092"
	DefaultFunctionsURL = "http://127.0.0.1:8000/"
)

// Options of every program.
var (
	Listen        = declare("listen", text, "127.0.0.1:8484", "`host:port` to serve on; port 0 picks a free one")
	Data          = declare("data", text, "", "`folder` for everything that must outlive the process")
	TokenFile     = declare("token-file", text, "", "`file` with bearer tokens, one a line; without it nobody is asked who they are")
	TLSCert       = declare("tls-cert", text, "", "`file` with the certificate chain to serve HTTPS with, in PEM")
	TLSKey        = declare("tls-key", text, "", "`file` with the certificate's key, in PEM")
	AllowOrigin   = declare("allow-origin", text, "", "`origins` whose web pages may use the API, separated by commas")
	RequestMemory = declare("request-memory", mebibytes, "256", "memory for all requests and responses together, in `MiB`")
	Insecure      = declare("insecure", boolean, "false", "serve other machines without tokens or HTTPS")
	Page          = declare("page", boolean, "true", "serve a page at / for people, which shows the program, its entities and requests")
	VirtualClock  = declare("virtual-clock", boolean, "false", "for tests: time stands still until a client moves it, by a line such as advance 15m in a script")

	Program = Set{Listen.Option, Data.Option, TokenFile.Option, TLSCert.Option, TLSKey.Option, AllowOrigin.Option, RequestMemory.Option, Insecure.Option, Page.Option, VirtualClock.Option}
)

var (
	count     = number(math.MaxInt32, "")
	mebibytes = number[int64](math.MaxInt64>>20, "MiB")
)

// Options of several targets.
var (
	Horizon = declare("horizon", duration(1, "48h"), fmt.Sprint(DefaultHorizon.Hours(), "h"), "the `time` for which responses are kept by their request's id")
	Queue   = declare("queue", count, "4096", "`number` of requests that may wait")
	Chaos   = declare("chaos", boolean, "false", "for tests: encode, drop and decode everything at each suspension").flagOnly()
)

// Options of the target local.
var (
	LocalQueue = declare(Queue.Name, count, fmt.Sprint(DefaultLocalQueue), Queue.Help)

	Local = Set{Horizon.Option, LocalQueue.Option, Chaos.Option}
)

// Options of the target native.
var (
	History  = declare("history", number[uint64](math.MaxUint64, ""), "10000000", "`number` of responses that are kept at most")
	Cache    = declare("cache", mebibytes, "256", "memory for entities, in `MiB`")
	PageSize = declare("page-size", number(math.MaxInt32, "bytes"), "1024", "`bytes` of the pages in which large lists and maps of entities are stored")
	Hold     = declare("hold", boolean, "false", "let no process go on until sfc ps resume").flagOnly()

	Native = Set{Horizon.Option, History.Option, Cache.Option, Queue.Option, PageSize.Option, Hold.Option, Chaos.Option}
)

// Options of the targets with Kafka.
var (
	KafkaSecurity     = declare("kafka-security", word("plaintext", "ssl", "sasl_plaintext", "sasl_ssl"), "plaintext", "`protocol` of connections to Kafka: plaintext, ssl, sasl_plaintext or sasl_ssl")
	KafkaCA           = declare("kafka-ca", text, "", "`file` with the certificates that sign those of the brokers, in PEM, if the system does not know them")
	KafkaMechanism    = declare("kafka-mechanism", word("PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"), "PLAIN", "`mechanism` of signing in to Kafka: PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512")
	KafkaUser         = declare("kafka-user", text, "", "`name` to sign in to Kafka with")
	KafkaPasswordFile = declare("kafka-password-file", text, "", "`file` with the password for Kafka")
	Partitions        = declare("partitions", number(topics.MaxPartitions, ""), "4", "`number` of partitions of each topic, when it is made: at most as many workers read requests")
	Timeout           = declare("timeout", duration(1, "30s"), "30s", "the `time` for which a request waits for its answer")
	Changes           = declare("changes", boolean, "true", "write each committed state to a topic, for other programs; never where Kafka is imitated")

	Kafka = Set{
		KafkaSecurity.Option, KafkaCA.Option, KafkaMechanism.Option, KafkaUser.Option, KafkaPasswordFile.Option,
		Partitions.Option, Horizon.Option, Queue.Option, Timeout.Option, Changes.Option,
	}
)

// Options of the target statefun.
var (
	StateFunEngine = declare("engine", word("local", "flink", "remote"), "local", "`what` runs the functions: local, within this process; flink, as child processes; remote, a cluster that is there")
	StateFunRole   = declare("role", word("all", "gateway", "functions"), "all", "`part` of the application that this process is: all, gateway or functions").flagOnly()
	StateFunKafka  = declare("kafka", text, DefaultBrokers, "`brokers` of a remote engine, host:port with commas between")
	StateFunChaos  = declare(Chaos.Name, boolean, "false", "for tests: messages arrive in random order").flagOnly()
	Functions      = declare("functions", text, "127.0.0.1:0", "`host:port` to serve the functions on; let only the engine reach it")
	FunctionsURL   = declare("functions-url", address(DefaultFunctionsURL), DefaultFunctionsURL, "`URL` at which a remote engine finds the functions: it stands in module.yaml")
	Interval       = declare("interval", duration(0, "200ms"), "5ms", "the `time` between checkpoints, with which answers leave; on Flink at least 50ms")

	StateFun = slices.Concat(
		Set{StateFunEngine.Option, StateFunRole.Option, Interval.Option, Functions.Option, FunctionsURL.Option, StateFunKafka.Option}, Kafka, Set{StateFunChaos.Option})
)

// Options of the target beam.
var (
	Runner      = declare("runner", word("prism", "flink"), "prism", "`what` runs the pipeline: prism, within this process, or flink")
	BeamEngine  = declare("engine", word("", "local"), "", "`local`: start Kafka as a child process, and Flink if that is the runner, with their data in --data")
	BeamRole    = declare("role", word("all", "gateway"), "all", "`part` of the application that this process is: all, or gateway, for one more beside a pipeline").flagOnly()
	BeamKafka   = declare("kafka", text, "", "`brokers`, host:port with commas between; without them and --engine Kafka is imitated in memory, and nothing outlives this process")
	JobServer   = declare("job-server", text, "", "`host:port` of Beam's job server, for a Flink that is there")
	Parallelism = declare("parallelism", number(math.MaxInt16, ""), "1", "`number` of tasks of Flink that run the shards")
	Memory      = declare("memory", number[int64](math.MaxInt64, "bytes"), "4294967296", "`bytes` of entities and answers that one worker keeps: beyond it refuses to take more")

	Beam = slices.Concat(
		Set{Runner.Option, BeamEngine.Option, BeamRole.Option, JobServer.Option, Parallelism.Option, Memory.Option, BeamKafka.Option}, Kafka)
)

// Targets has the options of the built-in targets, by their names.
var Targets = map[string]Set{"local": Local, "native": Native, "statefun": StateFun, "beam": Beam}
