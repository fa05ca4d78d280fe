// This file provides the brokers for replicated servers of the target native, as child processes and for Docker Compose.

package engines

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/stateful-entities/sfc/internal/base/progress"
	"github.com/stateful-entities/sfc/internal/deploy/option"
)

const native = "native"

// SpawnBrokers is like [Spawn] for a cluster without Flink. It downloads Kafka if that is missing, and shows its progress on talk.
func SpawnBrokers(ctx context.Context, brokers int, dir string, talk io.Writer, log *slog.Logger) (*Spawned, error) {
	if _, err := Libraries(broker); err != nil {
		if _, err := Fetch(ctx, broker, talk); err != nil {
			return nil, err
		}
	}
	defer progress.Start(talk, "sfc: starting Kafka", nil).Stop()
	return Spawn(Cluster{Engine: native, Brokers: brokers}, dir, log)
}

// PlainKafka returns the arguments with which a server uses brokers of this package, whatever its options say about others.
func PlainKafka(addresses string, options map[string]string) []string {
	return lines("--%s=%s", plainKafka(addresses, options))
}

// plainKafka returns the flags for brokers without TLS and SASL. They override the options for both.
func plainKafka(addresses string, options map[string]string) map[string]string {
	flags := map[string]string{"kafka": addresses}
	for _, o := range option.Kafka {
		if strings.HasPrefix(o.Name, "kafka-") && options[o.Name] != "" {
			flags[o.Name] = o.Preset
		}
	}
	return flags
}

// addServers adds the replicated servers, each with a volume and a port of its own.
func (f *composeFile) addServers(options map[string]string) {
	servers, _ := option.ServersIn(options)
	brokers := strings.Join(f.nodes, ", ")
	f.flags["replicate"] = "true"
	if name := option.Replicas.Name; f.Brokers > 0 { // auto would count only the brokers that have started
		f.flags[name] = cmp.Or(options[name], strconv.Itoa(min(3, f.Brokers)))
	}
	for i := range max(1, servers) {
		name := nameOf(server, i+1)
		f.flags["advertise"] = "http://" + name + ":8484"
		f.service(name, "build: {context: ., target: "+server+"}", gracePeriod(options), "depends_on: ["+brokers+"]")
		f.volumes = append(f.volumes, name)
		f.serve(8484+i, name+":"+dataPath)
	}
}

// serve adds the fields that let the current service serve at a port of the host.
func (f *composeFile) serve(port int, volumes ...string) {
	environment := []string{option.Variable(option.Insecure.Name) + "=true"}
	if f.webhooks {
		environment = append(environment, option.Variable(option.WebhookSecrets.Name)+"=/run/webhooks")
		volumes = append(volumes, "./webhook-secrets:/run/webhooks:ro")
	}
	f.list("volumes", volumes...)
	f.list("command", lines("--%s=%s", f.flags)...)
	f.WriteString(settingsFile)
	f.list("environment", environment...)
	f.list("ports", fmt.Sprintf("127.0.0.1:%d:8484", port))
	f.list("secrets", slices.Sorted(maps.Keys(f.secrets))...)
}
