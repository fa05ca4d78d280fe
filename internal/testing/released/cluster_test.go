// This file lets statefun, beam and replicated native go on with the processes, the logs and the mirror of a release.

package released

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/beam/shard"
	"github.com/stateful-entities/sfc/frontend"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
	"github.com/stateful-entities/sfc/internal/deploy/kafka/broker"
	"github.com/stateful-entities/sfc/internal/project/calls"
	"github.com/stateful-entities/sfc/internal/project/module"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

// clusterTargets completes testdata/main.go.
const clusterTargets = `package main

import (
	"example.com/samples/edited"
	errands "example.com/samples/errandsbuilt"
	"example.com/samples/kept"
	"example.com/samples/library"

	"github.com/stateful-entities/sfc/backends/beam/pipeline"
	"github.com/stateful-entities/sfc/backends/gateway"
	"github.com/stateful-entities/sfc/backends/native/replicated"
	"github.com/stateful-entities/sfc/backends/statefun/server"
	"github.com/stateful-entities/sfc/runner"
)

var targets = map[string]func() gateway.Target{
	"native": library.Target, "statefun": on(library.Target, server.Target), "beam": on(library.Target, pipeline.Target),
	"edited statefun": on(edited.Target, server.Target), "edited beam": on(edited.Target, pipeline.Target),
	"desks statefun": on(kept.Target, server.Target), "desks beam": on(kept.Target, pipeline.Target), "desks replicated": on(kept.Target, replicated.Target),
	"errands statefun": on(errands.Target, server.Target), "errands beam": on(errands.Target, pipeline.Target), "errands replicated": on(errands.Target, replicated.Target),
}

func on(program func() gateway.Target, target func(*runner.Program, []byte, runner.Limits) gateway.Target) func() gateway.Target {
	return func() gateway.Target {
		native := program()
		t := target(native.Program, native.IR, native.Limits)
		t.Outside = native.Outside
		return t
	}
}
`

// keepIDs lets no request id of a sample expire. The engines measure the age of their state by the
// machine's clock, even if the clock of the program is virtual, and the samples get older each day.
const keepIDs = "--horizon=" + century

func TestProcessesOfClusters(t *testing.T) {
	sample.Slow(t, "it links a program with both engines")
	const path = "example.com/samples"
	dir := newModule(t, path)
	require.NoError(t, os.CopyFS(dir, os.DirFS("testdata")))
	r, err := frontend.Compile(frontend.Options{Dir: dir, Pattern: "./jobs", Outside: []string{path + "/jobs/bank"}})
	require.NoError(t, err)
	writeLibrary(t, r.Program, path+"/library", filepath.Join(dir, "library"))
	writeLibrary(t, jobs.upgrade(t, dir, slices.Concat(afterWaits, beforeWaits)...), path+"/edited", filepath.Join(dir, "edited"))
	writeLibrary(t, desks.upgrade(t, dir), path+"/kept", filepath.Join(dir, "kept"))
	withOutside, err := frontend.Compile(frontend.Options{Dir: dir, Pattern: "./errands"})
	require.NoError(t, err)
	writeLibrary(t, withOutside.Program, path+"/errandsbuilt", filepath.Join(dir, "errandsbuilt"))
	require.NoError(t, os.WriteFile(filepath.Join(dir, "targets.go"), []byte(clusterTargets), 0o600))
	exe := filepath.Join(dir, "samples")
	out, err := module.BuildQuickly(t.Context(), dir, exe)
	require.NoError(t, err, "%s", out)

	statefun, beam := stored{"a210fe60", "jobs-statefun"}, stored{"a210fe60", "jobs-beam"}
	for name, c := range map[string]struct {
		stored
		target string
		fill   func(t *testing.T, dir string)
	}{
		"statefun":              {statefun, "statefun", statefun.folder},
		"beam":                  {beam, "beam", beam.folder},
		"beam without a mirror": {beam, "beam", func(*testing.T, string) {}}, // loads the snapshot and the feed
		"edited statefun":       {statefun, "edited statefun", statefun.folder},
		"edited beam":           {beam, "edited beam", beam.folder},
		"backup of statefun":    {statefun, "native", statefun.restore},
		"backup of beam":        {beam, "native", beam.restore},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			data := filepath.Join(t.TempDir(), "data")
			c.fill(t, data)
			var edits []string
			flags := []string{keepIDs}
			target, edited := strings.CutPrefix(c.target, "edited ")
			if edited {
				edits = afterWaits
			}
			if target == "beam" {
				flags = append(flags, "--kafka", c.broker(t, shard.NamesOf(r.Program.ID)))
			}
			require.NoError(t, c.tryServe(t, exe, c.target, data, func(client *calls.Client) {
				checkEditedJobs(t, func(use func(*calls.Client)) { use(client) }, edits)
			}, flags...))
		})
	}
	for of, check := range map[stored]func(*testing.T, start){desks: checkDesks, errands: checkErrands} {
		for _, name := range []string{"statefun", "beam", "replicated", "replicated without a folder"} {
			t.Run(of.program+" on "+name, func(t *testing.T) {
				t.Parallel()
				target, joins := strings.CutSuffix(name, " without a folder") // loads the snapshot and the log
				s, data := stored{of.release, of.program + "-" + target}, filepath.Join(t.TempDir(), "data")
				if !joins {
					s.folder(t, data)
				}
				flags := []string{keepIDs}
				if target != "statefun" {
					flags = append(flags, "--kafka", s.broker(t, shard.NamesOf(path+"/"+of.program)))
				}
				if target == "replicated" {
					flags = append(flags, "--replicate")
				}
				require.NoError(t, s.tryServe(t, exe, of.program+" "+target, data, func(client *calls.Client) {
					check(t, func(use func(*calls.Client)) { use(client) })
				}, flags...))
			})
		}
	}
}

// broker returns the address of a Kafka broker with the topics of the sample. Each record keeps its offset. The offsets of deleted records and of the
// ends of transactions get records without effect: barriers in the feed, and elsewhere the previous record again.
func (s stored) broker(t *testing.T, names shard.Names) string {
	broker, err := broker.Start(nil)
	require.NoError(t, err)
	t.Cleanup(broker.Close)
	client, err := kafka.Connect(broker.Addresses(), kafka.Security{})
	require.NoError(t, err)
	defer func() { require.NoError(t, client.Close()) }()
	require.NoError(t, names.Create(client, 1))
	require.NoError(t, names.Feed().Create(client))
	var topics map[string]kafka.Batch
	require.NoError(t, json.Unmarshal(s.read(t, "topics.json"), &topics))
	for topic, b := range topics {
		if strings.Contains(topic, ".-native-") {
			require.NoError(t, client.CreateLogs(topic))
		}
		var records []kafka.Record
		filler := kafka.Record{Topic: topic, Key: []byte("barrier"), Value: []byte{}}
		for _, r := range append(b.Records, kafka.Record{Offset: b.End}) {
			for int64(len(records)) < r.Offset {
				records = append(records, filler)
			}
			if records = append(records, r); topic != names.Feed().Feed {
				filler = r
			}
		}
		if topic != names.Messages { // a single shard sends none
			require.NoError(t, client.Send(records[:b.End]...))
		}
	}
	return broker.Addresses()[0]
}
