// This file tests the combinations of flags, and how a program recognizes that it runs as a worker.

package pipeline

import (
	"cmp"
	"flag"
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/gateway"
)

func TestFlagsGoTogether(t *testing.T) {
	for args, refusal := range map[string]string{
		"":                              "",
		"--kafka=k:1":                   "",
		"--engine=local":                "",
		"--engine=local --runner=flink": "",
		"--runner=flink --kafka=k:1 --job-server=j:1": "",
		"--runner=flink":                                 "add --engine=local",
		"--runner=flink --kafka=k:1":                     "add --engine=local",
		"--runner=flink --job-server=j:1":                "add --engine=local",
		"--engine=local --kafka=k:1":                     "leave out --kafka",
		"--engine=local --runner=flink --job-server=j:1": "leave out --kafka",
		"--job-server=j:1 --kafka=k:1":                   "add --runner=flink",
		"--role=gateway --kafka=k:1":                     "",
		"--role=gateway":                                 "name the Kafka",
		"--role=pipeline":                                "want all, gateway",
		"--runner=spark":                                 "want prism, flink",
		"--engine=flink":                                 "want local",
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

func TestBootKnowsWorkers(t *testing.T) {
	require.NotNil(t, boot(gateway.Target{}, []string{"--id=1-1", "--provision_endpoint=localhost:1"}))
	for _, args := range [][]string{nil, {"--runner=flink", "--data", "d"}, {"--listen=127.0.0.1:0"}, {"--id=1-1"}, {"-h"}} {
		require.Nil(t, boot(gateway.Target{}, args), "%q", args)
	}
}
