// This file declares the options of programs and targets. kafka.go has those that concern Kafka.

package option

import (
	"fmt"
	"math"
	"slices"
	"time"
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
	Listen         = declare("listen", text, "127.0.0.1:8484", "`host:port` to listen on; port 0 picks a free one")
	Data           = declare("data", text, "", "data `folder`")
	TokenFile      = declare("token-file", text, "", "`file` with a bearer token, its name and its scope on each line; without it, clients are not authenticated")
	TLSCert        = declare("tls-cert", text, "", "PEM `file` with the certificate chain for HTTPS")
	TLSKey         = declare("tls-key", text, "", "PEM `file` with the certificate's private key")
	WebhookSecrets = declare("webhook-secrets", text, "", "`folder` with a file of secrets for each webhook; without it, webhooks refuse all deliveries")
	AllowOrigin    = declare("allow-origin", text, "", "comma-separated `origins` whose web pages can use the API")
	RequestMemory  = declare("request-memory", mebibytes, "256", "memory for all requests and responses together, in `MiB`")
	Insecure       = declare("insecure", boolean, "false", "allow a non-loopback address without tokens or HTTPS")
	Page           = declare("page", boolean, "true", "serve the web console at /")
	LogFormat      = declare("log-format", word("text", "json"), "text", "`format` of the log: text or json")
	Pprof          = declare("pprof", boolean, "false", "serve Go's profiles below /debug/pprof/, to tokens with the scope cluster")
	VirtualClock   = declare("virtual-clock", boolean, "false", "for tests: stop the clock until a client advances it")

	Program = Set{Listen.Option, Data.Option, TokenFile.Option, TLSCert.Option, TLSKey.Option, WebhookSecrets.Option, AllowOrigin.Option, RequestMemory.Option, Insecure.Option, Page.Option, LogFormat.Option, Pprof.Option, VirtualClock.Option}
)

var (
	count     = number(math.MaxInt32, "")
	mebibytes = number[int64](math.MaxInt64>>20, "MiB")
)

// Options of several targets.
var (
	Horizon        = declare("horizon", duration(1, "48h"), fmt.Sprint(DefaultHorizon.Hours(), "h"), "`time` for which a response stays recorded under its request id")
	ProcessHistory = declare("process-history", boolean, "true", "record the latest steps of each process that waits, until one horizon after its end")
	DrainTimeout   = declare("drain-timeout", duration(1, "30s"), "5s", "`time` that a stopping server gives running outside calls")
	Queue          = declare("queue", count, "4096", "maximum `number` of waiting requests")
	Chaos          = declare("chaos", boolean, "false", "for tests: encode and decode all frames at each split point").flagOnly()
	Hold           = declare("hold", boolean, "false", "hold all processes until sfc ps resume").flagOnly()
	Restore        = declare("restore", text, "", "backup `file` to load before serving; the target must be empty, or restored from this file").flagOnly()

	AcceptLoss = declare("accept-loss", text, "", "comma-separated `fields` that this version lacks, and whose stored values may be lost").flagOnly()
)

// Options of the targets that have a data folder or a mirror.
var (
	Archive          = declare("archive", text, "", "`place` of a continuous backup: a folder, or s3://BUCKET/PREFIX")
	ArchiveRetention = declare("archive-retention", duration(time.Second, "720h"), "168h", "`time` for which past states can be restored from the archive")
	ArchiveSpool     = declare("archive-spool", mebibytes, "1024", "room in the data folder for commits that wait for the archive, in `MiB`")

	Archiving = Set{Archive.Option, ArchiveRetention.Option, ArchiveSpool.Option}
)

// Options of the target local.
var (
	LocalQueue = declare(Queue.Name, count, fmt.Sprint(DefaultLocalQueue), Queue.Help)

	Local = Set{Horizon.Option, ProcessHistory.Option, DrainTimeout.Option, LocalQueue.Option, Chaos.Option}
)

// Options of the target native.
var (
	TryBackup = declare("try-backup", text, "", "list the entities in a backup `file` that the program cannot read, and exit; sfc compat uses it").flagOnly()

	History  = declare("history", number[uint64](math.MaxUint64, ""), "10000000", "maximum `number` of recorded responses; the server warns if it drops one before the horizon")
	Cache    = declare("cache", mebibytes, "256", "size of the entity cache, in `MiB`")
	PageSize = declare("page-size", number(math.MaxInt32, "bytes"), "1024", "size of the pages that store large slices and maps, in `bytes`")

	ForgetIDs = declare("forget-ids", optional(duration(time.Second, "720h")), "", "`time` after which a request id that a caller has chosen is forgotten, and can run again; at least the horizon; by default never")

	NativeWorkers = declare(Workers.Name, optional(number(4096, "")), "", "`number` of long requests that run in parallel, at most 4096; by default one for each processor, and at least 2; with 1, all requests run serially")
	ForceWorkers  = declare("force-workers", boolean, "false", "for tests: run even the shortest requests on workers")

	ArchiveCheck       = declare("archive-check", boolean, "true", "without replication, refuse a data folder that is behind its archive, or is empty while the archive may have data")
	RestoreIfEmpty     = declare("restore-if-empty", boolean, "false", "without replication, fill an empty data folder with the latest state in the archive, and hold its processes")
	ResumeAfterRestore = declare("resume-after-restore", boolean, "false", "do not hold the processes after restore-if-empty; only safe if the previous server cannot still run")

	ArchiveStart = Set{ArchiveCheck.Option, RestoreIfEmpty.Option, ResumeAfterRestore.Option}

	Native = slices.Concat(Set{
		Horizon.Option, ProcessHistory.Option, DrainTimeout.Option, History.Option, ForgetIDs.Option, Cache.Option, Queue.Option, PageSize.Option, NativeWorkers.Option,
		Hold.Option, Restore.Option, AcceptLoss.Option, TryBackup.Option, Chaos.Option, ForceWorkers.Option,
	}, Archiving, ArchiveStart, Replicated)
)

// Options of the target native with replication.
var (
	Replicate        = declare("replicate", boolean, "false", "replicate the data folder through a log in Kafka")
	LogKafka         = declare("kafka", text, "", "comma-separated `brokers` of the replicated log and of the program's topics, as host:port")
	Advertise        = declare("advertise", optional(address("http://a:8484")), "", "`URL` at which the other servers reach this one; by default the address on which it listens").flagOnly()
	PeerCA           = declare("peer-ca", text, "", "PEM `file` with the CA certificates of the other servers, if the system does not trust them")
	LogDeployment    = declare("deployment", deployment, "", "`name` that sets this deployment's topics apart from others of the same program")
	KafkaRequests    = declare("kafka-requests", boolean, "false", "run the requests that producers write to a topic, and publish the responses; if the option is not set, a new leader keeps the previous leader's setting")
	KafkaChanges     = declare("kafka-changes", boolean, "false", "publish each committed state to a topic; if the option is not set, a new leader keeps the previous leader's setting")
	BridgePartitions = declare(Partitions.Name, Partitions.parse, Partitions.Preset, "`number` of partitions of new topics for requests, responses and changes")
	SnapshotAfter    = declare("snapshot-after", mebibytes, "1024", "`MiB` by which the log must grow before the leader writes a snapshot; if the last snapshot is larger, the log must grow by the size of that snapshot")

	Replication = slices.Concat(Set{Replicate.Option, LogKafka.Option, Advertise.Option, PeerCA.Option, LogDeployment.Option, SnapshotAfter.Option, KafkaRequests.Option, KafkaChanges.Option, BridgePartitions.Option}, KafkaClient)

	// Consuming has the options that a program needs to consume topics, even without replication.
	Consuming = slices.Concat(Set{LogKafka.Option, LogDeployment.Option}, KafkaClient)
)

// The values of the option engine.
const (
	Embedded = "embedded"
	Spawn    = "spawn"
	Remote   = "remote"
)

// Options of the targets that run on Flink.
var (
	Workers      = declare("workers", number(64, ""), "1", "`number` of Flink task managers to start, and to write to compose.yaml; makes spawn the default engine")
	Brokers      = declare("brokers", number(9, ""), "1", "`number` of Kafka brokers to start, and to write to compose.yaml; makes spawn the default engine")
	Flink        = declare("flink", optional(address("http://jobmanager:8081")), "", "`URL` of the remote engine's job manager; the server then starts the Flink job, and keeps it running")
	Parallelism  = declare("parallelism", number(math.MaxInt16, ""), "1", "`number` of Flink tasks; if the option is not set, the engine spawn runs one task for each worker, and the engine remote keeps the job's current number")
	StartTimeout = declare("start-timeout", duration(1, "10m"), "5m", "`time` within which a new Flink job or a spawned broker must answer")

	Cluster = Set{Workers.Option, Brokers.Option, Flink.Option, Parallelism.Option, StartTimeout.Option}
)

// Options of the target statefun.
var (
	StateFunEngine = declare("engine", alias(word(Embedded, Spawn, Remote), map[string]string{"local": Embedded, "flink": Spawn}), Embedded, "`engine` to use: embedded (built in; also local), spawn (Kafka and Flink as child processes; also flink) or remote (your cluster)")
	StateFunRole   = declare("role", word("all", "gateway", "functions"), "all", "`role` of this server: all, gateway or functions").flagOnly()
	StateFunKafka  = declare("kafka", text, DefaultBrokers, "comma-separated `brokers` of the remote engine, as host:port")
	StateFunChaos  = declare(Chaos.Name, boolean, "false", "for tests: deliver messages in random order").flagOnly()
	Functions      = declare("functions", text, "127.0.0.1:0", "`host:port` of the function server; only the engine must be able to reach it")
	FunctionsURL   = declare("functions-url", address(DefaultFunctionsURL), DefaultFunctionsURL, "`URL` of the function servers, for module.yaml")
	Interval       = declare("interval", duration(0, "200ms"), "5ms", "`time` between checkpoints, which release the responses; raised to 50ms on Flink")

	TransactionTimeout = declare("transaction-timeout", duration(time.Second, "24h"), "15m", "`time` for which Flink may be down before Kafka drops the output of its last checkpoint; it must not exceed the brokers' transaction.max.timeout.ms; with the engine spawn, the default is a week")

	StateFun = slices.Concat(
		Set{StateFunEngine.Option, StateFunRole.Option, Interval.Option, Functions.Option, FunctionsURL.Option, StateFunKafka.Option, TransactionTimeout.Option}, Cluster, Kafka, Set{StateFunChaos.Option})
)

// Options of the target beam.
var (
	Runner     = declare("runner", word("prism", "flink"), "prism", "Beam `runner`: prism (built in) or flink, which is the default with the engine spawn and with the option flink")
	BeamEngine = declare("engine", optional(alias(word(Embedded, Spawn, Remote), map[string]string{"local": "local"})), "", "`engine` to use: embedded (a broker in memory), spawn (Kafka and Flink as child processes), remote (your cluster) or local (Kafka as a child process, with prism as the default runner); the default is embedded, unless the option kafka selects remote, or the option workers or brokers selects spawn")
	BeamRole   = declare("role", word("all", "gateway"), "all", "`role` of this server: all, or gateway for an additional gateway").flagOnly()
	BeamKafka  = declare("kafka", text, "", "comma-separated `brokers` of the remote engine, as host:port")
	JobServer  = declare("job-server", text, "", "`host:port` of Beam's job server, for your own Flink cluster")
	WorkerPath = declare("worker-path", text, "", "`path` of the program's executable on the task managers, if it differs from the server's")
	Memory     = declare("memory", number[int64](math.MaxInt64, "bytes"), "268435456", "size of one worker's cache of entities and recorded responses, in `bytes`")
	WorkerData = declare("worker-data", text, "", "`folder` in which workers keep their entities; by default in the data folder or, on your own Flink cluster, in the user's cache folder")

	Deployment = declare("deployment", deployment, "", "`name` that sets this deployment's topics and Flink job apart from others of the same program")

	Group          = declare("group", optional(word("entity", "all")), "", "`grouping` of entities without a separator: entity (each is its own group; the default) or all (one group)")
	GroupSeparator = declare("group-separator", text, "", "`text` that ends the name of an entity's group in its key: with /, acme/ann is in the group acme")

	Beam = slices.Concat(Set{
		Runner.Option, BeamEngine.Option, BeamRole.Option, JobServer.Option, WorkerPath.Option, Memory.Option, WorkerData.Option, BeamKafka.Option, Deployment.Option, Group.Option, GroupSeparator.Option,
	}, Cluster, Kafka)
)

// Targets has the options of the built-in targets, by their names.
var Targets = map[string]Set{"local": Local, "native": Native, "statefun": StateFun, "beam": Beam}
