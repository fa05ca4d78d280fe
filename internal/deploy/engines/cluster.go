// This file describes a cluster of Kafka and Flink. spawn.go starts it as child processes, and compose.go writes it for Docker Compose.

package engines

import (
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	kafka "github.com/stateful-entities/sfc/internal/deploy/kafka/settings"
)

// A Cluster describes the servers on which an application runs.
type Cluster struct {
	Engine   string // name of the target
	Brokers  int
	Workers  int               // number of task managers; 0 for a cluster without Flink
	Slots    int               // of each task manager
	Settings map[string]string // of Flink, without addresses and memory sizes
}

// The roles of nodes.
const (
	broker      = "kafka"
	jobManager  = "jobmanager"
	taskManager = "taskmanager"
	jobServer   = "jobserver" // Beam's, which translates pipelines to Flink jobs
)

// The usual ports of the nodes.
const (
	brokerPort     = 9092
	controllerPort = 9093
	rpcPort        = 6123
	restPort       = 8081
	jobPort        = 8099
	artifactPort   = 8098
)

// A node is one server of a cluster.
type node struct {
	role, name string
	settings   map[string]string // in addition to Cluster.Settings if the node belongs to Flink
}

// A network assigns addresses to nodes.
type network struct {
	bind    string                             // host on which nodes listen
	address func(node string, port int) string // host:port of the node's listener that usually has this port
}

// nameOf returns the name of the node with a role and a number, which counts from 1.
func nameOf(role string, number int) string { return role + "-" + strconv.Itoa(number) }

// bootstrap returns the addresses of the brokers, separated by commas.
func (c Cluster) bootstrap(n network) string {
	var all []string
	for i := range c.Brokers {
		all = append(all, n.address(nameOf(broker, i+1), brokerPort))
	}
	return strings.Join(all, ",")
}

// brokers returns the nodes of Kafka. The first one is also a controller, or the first three if there are as many.
func (c Cluster) brokers(n network) (nodes []node) {
	voters, inSync := make([]string, 1), "1"
	if c.Brokers >= 3 {
		voters, inSync = make([]string, 3), "2"
	}
	for i := range voters {
		voters[i] = fmt.Sprintf("%d@%s", i+1, n.address(nameOf(broker, i+1), controllerPort))
	}
	replicas := strconv.Itoa(min(3, c.Brokers))
	for i := range c.Brokers {
		name := nameOf(broker, i+1)
		listener := func(port int) string { return net.JoinHostPort(n.bind, portOf(n.address(name, port))) }
		roles, listeners := "broker", "PLAINTEXT://"+listener(brokerPort)
		if i < len(voters) {
			roles, listeners = "broker,controller", listeners+",CONTROLLER://"+listener(controllerPort)
		}
		nodes = append(nodes, node{broker, name, map[string]string{
			"process.roles": roles, "node.id": strconv.Itoa(i + 1), "controller.quorum.voters": strings.Join(voters, ","),
			"listeners": listeners, "advertised.listeners": "PLAINTEXT://" + n.address(name, brokerPort),
			"controller.listener.names": "CONTROLLER", "inter.broker.listener.name": "PLAINTEXT",
			"listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT",

			"message.max.bytes": strconv.Itoa(kafka.MaxRecord), "auto.create.topics.enable": "false",
			"request.timeout.ms": "10000", // a coordinator waits so long for a silent broker to end a transaction

			"offsets.topic.replication.factor":                 replicas,
			"transaction.state.log.replication.factor":         replicas,
			"transaction.state.log.min.isr":                    inSync,
			"share.coordinator.state.topic.replication.factor": replicas,
			"share.coordinator.state.topic.min.isr":            inSync,
			"offsets.topic.num.partitions":                     replicas,
			"transaction.state.log.num.partitions":             replicas,

			"transaction.max.timeout.ms":                                  strconv.FormatInt(MaxTransactionTimeout.Milliseconds(), 10),
			"transaction.abort.timed.out.transaction.cleanup.interval.ms": "1000",
		}})
	}
	return nodes
}

// MaxTransactionTimeout is the longest timeout of a transaction that the brokers allow.
const MaxTransactionTimeout = 7 * 24 * time.Hour

// masters returns the job manager and, for Beam, the job server.
func (c Cluster) masters(n network) []node {
	settings := rpcSettings(n)
	maps.Copy(settings, map[string]string{
		"jobmanager.bind-host": n.bind, "rest.bind-address": n.bind,
		"rest.address": hostOf(n.address(jobManager, restPort)), "rest.port": portOf(n.address(jobManager, restPort)),
	})
	nodes := []node{{jobManager, jobManager, settings}}
	if c.Engine == "beam" {
		nodes = append(nodes, node{jobServer, jobServer, map[string]string{
			"flink-master": n.address(jobManager, restPort), "job-host": hostOf(n.address(jobServer, jobPort)),
			"job-port": portOf(n.address(jobServer, jobPort)), "artifact-port": portOf(n.address(jobServer, artifactPort)), "expansion-port": "-1",
		}})
	}
	return nodes
}

// worker returns the task manager with the given number.
func (c Cluster) worker(n network, number int) node {
	name, settings := nameOf(taskManager, number), rpcSettings(n)
	maps.Copy(settings, map[string]string{
		"taskmanager.host": hostOf(n.address(name, rpcPort)), "taskmanager.bind-host": n.bind, "taskmanager.numberOfTaskSlots": strconv.Itoa(c.Slots),
	})
	return node{taskManager, name, settings}
}

// rpcSettings returns the settings that say where the job manager is.
func rpcSettings(n network) map[string]string {
	at := n.address(jobManager, rpcPort)
	return map[string]string{"jobmanager.rpc.address": hostOf(at), "jobmanager.rpc.port": portOf(at)}
}

func hostOf(address string) string { return address[:strings.LastIndex(address, ":")] }
func portOf(address string) string { return address[strings.LastIndex(address, ":")+1:] }

// FlinkDefaults returns the settings of Flink that all targets need. With Flink's own defaults, it takes a minute to replace a dead worker.
func FlinkDefaults() map[string]string {
	return map[string]string{
		"heartbeat.interval": "2000",  // Flink gives up a worker that refuses two connections in a row
		"heartbeat.timeout":  "12000", // for a worker that is silent
		"high-availability.zookeeper.client.session-timeout": "12000", // for a job manager that is silent
		"task.cancellation.timeout":                          "30000", // a restart waits for a task that hangs, until its worker gives up and exits
		"cluster.registration.error-delay":                   "500",
		"web.refresh-interval":                               "1000", // the REST API caches the state of a job for so long
		"jobmanager.memory.process.size":                     "1g",
		"taskmanager.memory.process.size":                    "4g",
		"taskmanager.memory.task.off-heap.size":              "512m", // StateFun keeps each call to a function server in direct memory
		"taskmanager.memory.managed.fraction":                "0.25", // so that this does not shrink the heap
		"taskmanager.numberOfTaskSlots":                      "1",
	}
}

// lines returns each setting in the given format, which has verbs for the name and the value, in the order of the names.
func lines(format string, settings map[string]string) (all []string) {
	for _, name := range slices.Sorted(maps.Keys(settings)) {
		all = append(all, fmt.Sprintf(format, name, settings[name]))
	}
	return all
}

// FlinkConf returns settings in the form of flink-conf.yaml.
func FlinkConf(settings map[string]string) string {
	return strings.Join(lines("%s: %s\n", settings), "")
}
