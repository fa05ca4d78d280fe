// This file tests the combinations of flags, and how a program recognizes that it runs as a worker.

package pipeline

import (
	"cmp"
	"flag"
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/gateway"
	gatewaykafka "github.com/stateful-entities/sfc/backends/gateway/kafka"
	"github.com/stateful-entities/sfc/runner"
)

func TestFlagsGoTogether(t *testing.T) {
	for args, refusal := range map[string]string{
		"":                              "",
		"--kafka=k:1":                   "",
		"--engine=local":                "",
		"--engine=local --runner=flink": "",
		"--runner=flink --kafka=k:1 --job-server=j:1": "",
		"--runner=flink":                                 "add --engine=spawn",
		"--runner=flink --kafka=k:1":                     "add --engine=spawn",
		"--runner=flink --job-server=j:1":                "add --engine=spawn",
		"--engine=local --kafka=k:1":                     "leave out --kafka",
		"--engine=local --runner=flink --job-server=j:1": "leave out --kafka",
		"--job-server=j:1 --kafka=k:1":                   "add --runner=flink",
		"--role=gateway --kafka=k:1":                     "",
		"--engine=remote":                                "name the brokers",
		"--engine=embedded --kafka=k:1":                  "leave out --kafka",
		"--kafka=k:1 --flink=http://f:1":                 "name that with --job-server",
		"--role=gateway":                                 "name the Kafka",
		"--role=pipeline":                                "want all, gateway",
		"--runner=spark":                                 "want prism, flink",
		"--engine=flink":                                 "want embedded, spawn, remote",
		"--engine=local --runner=flink --parallelism=0":  "want 1 to 32767",
	} {
		s, fs := &settings{}, flag.NewFlagSet("", flag.ContinueOnError)
		s.flags(fs)
		fs.SetOutput(io.Discard)
		if err := cmp.Or(fs.Parse(strings.Fields(args)), s.check()); refusal == "" {
			require.NoError(t, err, args)
		} else {
			require.ErrorContains(t, err, refusal, args)
		}
	}
}

func TestDefaultsOfEngineAndRunner(t *testing.T) {
	for args, want := range map[string]string{
		"": "embedded prism 0", "--kafka=k:1": "remote prism 0", "--engine=local": "spawn prism 1", "--engine=spawn": "spawn flink 1",
		"--engine=spawn --runner=prism": "spawn prism 1", "--workers=3": "spawn flink 3", "--engine=local --workers=2": "spawn flink 2",
		"--engine=local --runner=flink --parallelism=2": "spawn flink 2", "--workers=2 --engine=embedded": "embedded prism 0",
		"--workers=2 --kafka=k:1 --flink=http://f:1 --job-server=j:1": "remote flink 0",
	} {
		s, fs := &settings{}, flag.NewFlagSet("", flag.ContinueOnError)
		s.flags(fs)
		require.NoError(t, cmp.Or(fs.Parse(strings.Fields(args)), s.check()), args)
		require.Equal(t, want, fmt.Sprint(s.Engine, " ", map[bool]string{true: "flink", false: "prism"}[s.OnFlink], " ", s.Parallelism), args)
	}
}

func TestBootKnowsWorkers(t *testing.T) {
	require.NotNil(t, boot(gateway.Target{}, []string{"--id=1-1", "--provision_endpoint=localhost:1"}))
	for _, args := range [][]string{nil, {"--runner=flink", "--data", "d"}, {"--listen=127.0.0.1:0"}, {"--id=1-1"}, {"-h"}} {
		require.Nil(t, boot(gateway.Target{}, args), "%q", args)
	}
}

func TestWorkersRefuseAnotherVersion(t *testing.T) {
	here.target = gateway.Target{Program: &runner.Program{}, IR: []byte("version 1")}
	defer func() { here.target = gateway.Target{} }()
	_, err := workerOf(job{ID: "j", Program: gatewaykafka.Fingerprint("version 2", runner.Limits{})})
	require.ErrorContains(t, err, "is not the version of the program that the job was submitted with")
}

func TestWorkersNameMissingSettings(t *testing.T) {
	server := &app{}
	server.Program = &runner.Program{Environment: map[string]bool{"KEY": true, "LIMIT": true, "ZONE": false}}
	here.target = gateway.Target{Program: &runner.Program{Environment: map[string]bool{"KEY": true, "LIMIT": false, "ZONE": false}}}
	defer func() { here.target = gateway.Target{} }()
	_, err := workerOf(server.newJob())
	require.ErrorContains(t, err, "set LIMIT, and restart it")
}
