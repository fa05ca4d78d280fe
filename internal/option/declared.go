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
	Listen        = declare("listen", text, "127.0.0.1:8484", "`host:port` to listen on; port 0 picks a free one")
	Data          = declare("data", text, "", "data `folder`")
	TokenFile     = declare("token-file", text, "", "`file` with a bearer token, its name and its scope on each line; without it, clients are not authenticated")
	TLSCert       = declare("tls-cert", text, "", "PEM `file` with the certificate chain for HTTPS")
	TLSKey        = declare("tls-key", text, "", "PEM `file` with the certificate's private key")
	AllowOrigin   = declare("allow-origin", text, "", "comma-separated `origins` whose web pages can use the API")
	RequestMemory = declare("request-memory", mebibytes, "256", "memory for all requests and responses together, in `MiB`")
	Insecure      = declare("insecure", boolean, "false", "allow a non-loopback address without tokens or HTTPS")
	Page          = declare("page", boolean, "true", "serve the web console at /")
	VirtualClock  = declare("virtual-clock", boolean, "false", "for tests: stop the clock until a client advances it")

	Program = Set{Listen.Option, Data.Option, TokenFile.Option, TLSCert.Option, TLSKey.Option, AllowOrigin.Option, RequestMemory.Option, Insecure.Option, Page.Option, VirtualClock.Option}
)

var (
	count     = number(math.MaxInt32, "")
	mebibytes = number[int64](math.MaxInt64>>20, "MiB")
)

// Options of several targets.
var (
	Horizon = declare("horizon", duration(1, "48h"), fmt.Sprint(DefaultHorizon.Hours(), "h"), "`time` for which a response stays recorded under its request id")
	Queue   = declare("queue", count, "4096", "maximum `number` of waiting requests")
	Chaos   = declare("chaos", boolean, "false", "for tests: encode and decode all frames at each split point").flagOnly()
)

// Options of the target local.
var (
	LocalQueue = declare(Queue.Name, count, fmt.Sprint(DefaultLocalQueue), Queue.Help)

	Local = Set{Horizon.Option, LocalQueue.Option, Chaos.Option}
)

// Options of the target native.
var (
	History  = declare("history", number[uint64](math.MaxUint64, ""), "10000000", "maximum `number` of recorded responses")
	Cache    = declare("cache", mebibytes, "256", "size of the entity cache, in `MiB`")
	PageSize = declare("page-size", number(math.MaxInt32, "bytes"), "1024", "size of the pages that store large slices and maps, in `bytes`")
	Hold     = declare("hold", boolean, "false", "hold all processes until sfc ps resume").flagOnly()

	Native = Set{Horizon.Option, History.Option, Cache.Option, Queue.Option, PageSize.Option, Hold.Option, Chaos.Option}
)

// Options of the target statefun.
var (
	StateFunEngine = declare("engine", word("local", "flink", "remote"), "local", "`engine` to use: local (built in), flink (child processes) or remote (your cluster)")
	StateFunRole   = declare("role", word("all", "gateway", "functions"), "all", "`role` of this server: all, gateway or functions").flagOnly()
	StateFunKafka  = declare("kafka", text, DefaultBrokers, "comma-separated `brokers` of the remote engine, as host:port")
	StateFunChaos  = declare(Chaos.Name, boolean, "false", "for tests: deliver messages in random order").flagOnly()
	Functions      = declare("functions", text, "127.0.0.1:0", "`host:port` of the function server; only the engine must be able to reach it")
	FunctionsURL   = declare("functions-url", address(DefaultFunctionsURL), DefaultFunctionsURL, "`URL` of the function servers, for module.yaml")
	Interval       = declare("interval", duration(0, "200ms"), "5ms", "`time` between checkpoints, which release the responses; raised to 50ms on Flink")

	StateFun = slices.Concat(
		Set{StateFunEngine.Option, StateFunRole.Option, Interval.Option, Functions.Option, FunctionsURL.Option, StateFunKafka.Option}, Kafka, Set{StateFunChaos.Option})
)

// Options of the target beam.
var (
	Runner      = declare("runner", word("prism", "flink"), "prism", "Beam `runner`: prism (built in) or flink")
	BeamEngine  = declare("engine", word("", "local"), "", "if `local`, Kafka runs as a child process, as does Flink with --runner=flink; their data is in --data")
	BeamRole    = declare("role", word("all", "gateway"), "all", "`role` of this server: all, or gateway for an additional gateway").flagOnly()
	BeamKafka   = declare("kafka", text, "", "comma-separated `brokers`, as host:port; without them or --engine, an in-memory broker is used, and no data is kept")
	JobServer   = declare("job-server", text, "", "`host:port` of Beam's job server, for your own Flink cluster")
	Parallelism = declare("parallelism", number(math.MaxInt16, ""), "1", "`number` of Flink tasks that run the shards")
	Memory      = declare("memory", number[int64](math.MaxInt64, "bytes"), "4294967296", "maximum `bytes` of entities and recorded responses in one worker")

	Beam = slices.Concat(
		Set{Runner.Option, BeamEngine.Option, BeamRole.Option, JobServer.Option, Parallelism.Option, Memory.Option, BeamKafka.Option}, Kafka)
)

// Targets has the options of the built-in targets, by their names.
var Targets = map[string]Set{"local": Local, "native": Native, "statefun": StateFun, "beam": Beam}
