// This file tests compose.yaml.

package engines

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"gopkg.in/yaml.v3"

	"github.com/stateful-entities/sfc/internal/testing/sample"
)

// odd is text that means something to YAML or to Compose.
const odd = "${HOME} $x \"a\": [b] #c \\ é\n\x7f- d"

var composeOptions = map[string]map[string]string{
	"default": nil,
	"large":   {"servers": "3", "workers": "2", "brokers": "3", "parallelism": "5", "kafka-security": "ssl", "kafka-ca": "ca.pem"},
	"external": {
		"kafka": odd, "brokers": "3", "kafka-security": "sasl_ssl", "kafka-mechanism": "OAUTHBEARER", "kafka-ca": "~" + odd,
		"kafka-cert": "/tls/cert.pem", "kafka-key": "key.pem", "kafka-token-url": "file:///run/my%20token",
	},
}

type composed struct {
	Services map[string]struct {
		Command, Ports       []string
		Secrets              []any
		Volumes, Environment []string
		Restart              string
		EnvFile              []struct{ Path string } `yaml:"env_file"`
	}
	Secrets map[string]struct{ File string }
}

func compose(t *testing.T, engine, options string) (c composed) {
	t.Helper()
	require.NoError(t, yaml.Unmarshal([]byte(Compose(engine, "shop-1a2b3c4d", composeOptions[options], options == "large")), &c))
	return c
}

func TestComposeHasTheNodesOfTheCluster(t *testing.T) {
	for engine, extra := range map[string][]string{"statefun": nil, "beam": {"jobserver"}} {
		c := compose(t, engine, "large")
		var names, ports []string
		for name, s := range c.Services {
			names, ports = append(names, name), append(ports, s.Ports...)
			assert.Equal(t, name != "chown", s.Restart == "unless-stopped", name)
		}
		assert.ElementsMatch(t, append(extra, "kafka-1", "kafka-2", "kafka-3", "jobmanager", "taskmanager-1", "taskmanager-2", "server", "chown"), names)
		assert.ElementsMatch(t, []string{"127.0.0.1:8081:8081", "127.0.0.1:8484:8484"}, ports)
		assert.Contains(t, c.Services["taskmanager-2"].Command, "-Dtaskmanager.numberOfTaskSlots=3")
		assert.Subset(t, c.Services["server"].Command, []string{
			"--engine=remote", "--flink=http://jobmanager:8081", "--parallelism=5",
			"--kafka=kafka-1:9092,kafka-2:9092,kafka-3:9092", "--kafka-security=plaintext", "--kafka-ca=",
		})
		assert.Empty(t, c.Secrets)
	}
}

func TestComposeHasReplicatedServers(t *testing.T) {
	c := compose(t, "native", "large")
	assert.Len(t, c.Services, 6)
	assert.Equal(t, []string{"127.0.0.1:8486:8484"}, c.Services["server-3"].Ports)
	assert.Equal(t, []string{
		"--advertise=http://server-3:8484", "--kafka=kafka-1:9092,kafka-2:9092,kafka-3:9092", "--kafka-ca=", "--kafka-security=plaintext",
		"--replicas=3", "--replicate=true",
	}, c.Services["server-3"].Command)
	assert.Len(t, compose(t, "native", "external").Services["server-1"].Secrets, 4)
}

func TestComposeGivesOnlyServersTheSecretsOfWebhooks(t *testing.T) {
	for _, engine := range []string{"native", "statefun", "beam"} {
		for name, s := range compose(t, engine, "large").Services {
			assert.Equal(t, strings.HasPrefix(name, "server"), slices.Contains(s.Volumes, "./webhook-secrets:/run/webhooks:ro"), name)
			assert.Equal(t, strings.HasPrefix(name, "server"), slices.Contains(s.Environment, "SFC_WEBHOOK_SECRETS=/run/webhooks"), name)
		}
		assert.NotContains(t, Compose(engine, "shop", nil, false), "webhook")
	}
}

func TestComposePassesSettingsToTheProgram(t *testing.T) {
	for _, engine := range []string{"native", "statefun", "beam"} {
		for name, s := range compose(t, engine, "large").Services {
			runsProgram := strings.HasPrefix(name, "server") || engine == "beam" && strings.HasPrefix(name, "taskmanager")
			assert.Equal(t, runsProgram, len(s.EnvFile) == 1, name)
		}
	}
}

func TestComposeUsesTheTransactionTimeoutOfItsBrokers(t *testing.T) {
	const flag = "--transaction-timeout"
	assert.Contains(t, Compose("statefun", "shop", nil, false), flag+"=168h")
	assert.NotContains(t, Compose("statefun", "shop", map[string]string{"transaction-timeout": "1h"}, false), flag)
	assert.NotContains(t, Compose("statefun", "shop", composeOptions["external"], false), flag)
	assert.NotContains(t, Compose("beam", "shop", nil, false), flag)
}

func TestComposeWithExternalKafka(t *testing.T) {
	c := compose(t, "statefun", "external")
	assert.NotContains(t, c.Services, "kafka-1")
	assert.Subset(t, c.Services["server"].Command, []string{
		"--kafka=" + strings.ReplaceAll(odd, "$", "$$"), "--kafka-key=/run/secrets/kafka-key", "--kafka-token-url=file:///run/secrets/kafka-token-url",
	})
	assert.Equal(t, "/run/my token", c.Secrets["kafka-token-url"].File)
	files, login := []any{"kafka-ca", "kafka-cert", "kafka-key", "kafka-token-url"}, map[string]any{"source": jaas, "target": JAASPath}
	assert.Equal(t, files, c.Services["server"].Secrets)
	assert.Equal(t, []any{login}, c.Services["jobmanager"].Secrets)
	assert.Equal(t, append(files, login), c.Services["taskmanager-1"].Secrets)
	assert.Equal(t, files, compose(t, "beam", "external").Services["taskmanager-1"].Secrets)
}

func TestImagesHaveTheVersionsOfTheLibraries(t *testing.T) {
	for _, x := range []struct{ image, file, artifact string }{
		{kafkaImage, "kafka.xml", "kafka_2.13"},
		{statefunImage, "statefun.xml", "statefun-flink-core"},
		{jobServerImage, "beam.xml", "beam-runners-flink-" + strings.TrimSuffix(strings.TrimPrefix(beamFlinkImage, "flink:"), ".0-java11")},
	} {
		pom, err := os.ReadFile(x.file)
		require.NoError(t, err)
		_, version, _ := strings.Cut(strings.TrimSuffix(x.image, "-java11"), ":")
		assert.Contains(t, strings.Join(strings.Fields(string(pom)), ""), x.artifact+"</artifactId><version>"+version+"<")
	}
}

// TestComposeConfig lets Docker Compose validate the files, which needs no Docker engine.
func TestComposeConfig(t *testing.T) {
	sample.With(t, sample.Engines)
	command := []string{"docker", "compose"}
	if exec.CommandContext(t.Context(), "docker", "compose", "version").Run() != nil {
		command = []string{"docker-compose"}
	}
	for engine, server := range map[string]string{"statefun": "server", "beam": "server", "native": "server-1"} {
		for name, options := range composeOptions {
			dir := t.TempDir()
			require.NoError(t, os.WriteFile(filepath.Join(dir, "compose.yaml"), []byte(Compose(engine, "_My.shop-1a2b3c4d", options, name == "large")), 0o600))
			cmd := exec.CommandContext(t.Context(), command[0], append(command[1:], "config", "--format=json")...)
			var warnings strings.Builder
			cmd.Dir, cmd.Stderr = dir, &warnings
			out, err := cmd.Output()
			require.NoError(t, err, "%s, %s: %s", engine, name, &warnings)
			assert.Empty(t, warnings.String())
			var c struct {
				Services map[string]struct{ Command []string }
				Secrets  map[string]struct{ File string }
			}
			require.NoError(t, json.Unmarshal([]byte(strings.ReplaceAll(string(out), "$$", "$")), &c)) // the output is a Compose file again
			if name == "external" {
				assert.Contains(t, c.Services[server].Command, "--kafka="+odd)
				assert.Equal(t, "~"+odd, filepath.Base(c.Secrets["kafka-ca"].File))
			}
		}
	}
}

func TestGracePeriodCoversOutsideCalls(t *testing.T) {
	for _, engine := range []string{"native", "statefun", "beam"} {
		assert.Contains(t, Compose(engine, "shop", nil, false), "stop_grace_period: 30s")
		assert.Contains(t, Compose(engine, "shop", map[string]string{"drain-timeout": "2m"}, false), "stop_grace_period: 145s")
	}
}
