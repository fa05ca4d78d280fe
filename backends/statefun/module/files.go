// This file generates the configuration of StateFun and Flink.

package module

import (
	"fmt"
	"maps"
	"net/url"
	"strings"
	"time"

	"github.com/stateful-entities/sfc/internal/deploy/engines"
	"github.com/stateful-entities/sfc/internal/deploy/option"
)

// Limits for what StateFun, the functions and Kafka send to each other. If a response of the functions exceeds
// MaxPayload, or contains a record that exceeds MaxRecord, the runtime repeats the request forever, and no entity
// makes progress.
const (
	MaxRecord   = 8 << 20  // maximum size of a Kafka record, in bytes
	MaxResponse = 32 << 20 // size of a response beyond which the functions shed load, in bytes; StateFun's default maximum
	MaxPayload  = 1 << 30  // maximum size of a response to the runtime, in bytes: payload_max_bytes in module.yaml
	MaxBatch    = 30       // backlog of an address at which the runtime pauses its input; a request has the whole backlog, which may be longer
)

// MinInterval is the shortest interval of checkpoints that Flink can sustain.
const MinInterval = 50 * time.Millisecond

// Default addresses of Kafka and of the functions.
const (
	Brokers      = option.DefaultBrokers
	FunctionsURL = option.DefaultFunctionsURL
)

// YAML returns the file module.yaml, which tells StateFun the URL of the functions, the Kafka brokers, and the topics
// of requests. properties are additional settings for StateFun's Kafka clients, each in the form NAME: VALUE.
func (m Module) YAML(functionsURL, brokers string, properties ...string) string {
	egress := Egress
	if u, err := url.Parse(functionsURL); err == nil && m.Epoch > 0 {
		egress = fmt.Sprint(Egress, "-", m.Epoch)
		u.RawQuery = strings.TrimPrefix(u.RawQuery+"&egress="+egress, "&")
		functionsURL = u.String()
	}
	var more strings.Builder
	for _, p := range properties {
		fmt.Fprintf(&more, "    - %s\n", p)
	}
	var topics strings.Builder
	for _, f := range m.Functions {
		fmt.Fprintf(&topics, "    - topic: %s\n      valueType: %s\n      targets: [%s/%s]\n", m.Ingress(f), m.RequestType(), m.Name, f)
	}
	semantic := "exactly-once\n    transactionTimeout: 15min"
	if t := m.TransactionTimeout; t != 0 && t != 15*time.Minute {
		semantic = fmt.Sprintf("exactly-once\n    transactionTimeout: %dms", t.Milliseconds())
	}
	linger := 100
	if m.AtLeastOnce {
		semantic, linger = "at-least-once", 0
	}
	return fmt.Sprintf(`kind: io.statefun.endpoints.v2/http
spec:
  functions: %[1]s/*
  urlPathTemplate: %[2]q
  maxNumBatchRequests: %[8]d
  transport:
    type: io.statefun.transports.v1/async
    call: %[11]ds # longer pauses between tries end in a restart of the job, which tries at once
    payload_max_bytes: 1073741824
---
kind: io.statefun.kafka.v1/ingress
spec:
  id: %[1]s/requests
  address: %[3]q
  consumerGroupId: %[1]s
  startupPosition:
    type: earliest
  autoOffsetResetPosition: earliest # the default skips requests if those after a savepoint have expired in part
  topics:
%[4]s  properties:
    - flink.partition-discovery.interval-millis: "1000" # else a topic that comes later is never read
    - isolation.level: read_committed # else requests of aborted Kafka transactions run
    - request.timeout.ms: "5000" # the client waits so long for a silent broker
    - socket.connection.setup.timeout.ms: "1000"
%[7]s---
kind: io.statefun.kafka.v1/egress
spec:
  id: %[1]s/%[5]s
  address: %[3]q
  deliverySemantic: # at-least-once would answer again after a crash, and differently
    type: %[9]s
  properties:
    - linger.ms: "%[10]d" # no record is visible before the next checkpoint, which flushes
    - retry.backoff.ms: "5" # the default makes each checkpoint 100 ms longer
    - metrics.jmx.exclude: ".*" # Flink makes a client for each checkpoint, and most of that time would go into its metrics
    - request.timeout.ms: "3000"
    - socket.connection.setup.timeout.ms: "1000"
    - max.request.size: "%[6]d"
%[7]s`, m.Name, functionsURL, brokers, topics.String(), egress, MaxRecord, more.String(), MaxBatch, semantic, linger, m.callSeconds())
}

// Configuration returns the settings of Flink on which the guarantees of the target depend. interval is the time
// between checkpoints. A client gets its answer only after the next checkpoint. checkpoints is the URL of the folder in
// which Flink stores the checkpoints.
func Configuration(interval time.Duration, checkpoints string) map[string]string {
	settings := engines.FlinkDefaults()
	maps.Copy(settings, map[string]string{
		"classloader.parent-first-patterns.additional":              "org.apache.flink.statefun;org.apache.kafka;com.google.protobuf",
		"execution.savepoint.ignore-unclaimed-state":                "true", // a new version may lack an entity type
		"execution.checkpointing.interval":                          fmt.Sprintf("%dms", interval.Milliseconds()),
		"execution.checkpointing.mode":                              "EXACTLY_ONCE",
		"execution.checkpointing.externalized-checkpoint-retention": "RETAIN_ON_CANCELLATION",
		"execution.buffer-timeout":                                  "1ms",
		"state.backend":                                             "rocksdb", // with hashmap, each checkpoint writes all entities, and responses wait for that
		"state.backend.incremental":                                 "true",
		"state.savepoints.dir":                                      checkpoints + "/savepoints",
		"state.checkpoints.dir":                                     checkpoints,
		"restart-strategy":                                          "fixed-delay",
		"restart-strategy.fixed-delay.attempts":                     "2147483647",
		"restart-strategy.fixed-delay.delay":                        "1s",
	})
	return settings
}

// FlinkConf returns the settings in the form of flink-conf.yaml.
func FlinkConf(settings map[string]string) string { return engines.FlinkConf(settings) }

// callSeconds returns how many seconds the runtime waits for a response. The runtime would retry a
// slower request forever. So the timeout is ten times as long as a pure function takes to reach the
// limit m.Steps, but at least 10 seconds and at most a day.
func (m Module) callSeconds() int64 {
	const stepsPerSecond, least, most = 20_000_000, 10, 24 * 60 * 60
	return min(max(m.Steps/(stepsPerSecond/10), least), most)
}
