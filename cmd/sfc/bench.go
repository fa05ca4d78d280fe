// This file implements the command bench.

package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/stateful-entities/sfc/backends"
	"github.com/stateful-entities/sfc/backends/beam"
	"github.com/stateful-entities/sfc/backends/bench/plan"
	"github.com/stateful-entities/sfc/backends/native"
	"github.com/stateful-entities/sfc/internal/deploy/option"
	"github.com/stateful-entities/sfc/internal/project/module"
	"github.com/stateful-entities/sfc/ir"
)

func benchCommand() *cli.Command {
	d := plan.Default()
	s, spawned := d.On(plan.StateFun, plan.Local), d.On(plan.StateFun, plan.Flink)
	return &cli.Command{
		Name: "bench", Usage: "benchmark a target against baselines on this machine", ArgsUsage: " ",
		Flags: []cli.Flag{
			&cli.StringFlag{Name: "target", Usage: "`name` of the target: native, statefun or beam", Value: d.Target},
			&cli.StringFlag{Name: "engine", Usage: "`engine` of statefun and beam: embedded or spawn; with --compare, spawn also replicates native", Value: option.Embedded},
			&cli.IntFlag{Name: "workers", Usage: "`number` of Flink task managers, with --engine=spawn", Value: 1},
			&cli.IntFlag{Name: "brokers", Usage: "`number` of Kafka brokers, with --engine=spawn", Value: 1},
			&cli.DurationFlag{Name: "warmup", Usage: "longest `duration` of the warm-up on statefun, beam and with --compare, which ends when the rate settles", DefaultText: "one round, spawn: " + javaWarmup.String()},
			&cli.StringFlag{Name: "emit", Usage: "`form` of the target beam to measure instead of its server: transform", Action: oneOf("emit", emitTransform)},
			&cli.StringFlag{Name: "compare", Usage: "`list` of targets on which to measure the paper's Figures 3 and 4: native, statefun, beam"},
			&cli.StringFlag{Name: "plot", Usage: "SVG `file` for the plot of --compare"},
			&cli.StringFlag{Name: "workload", Usage: "`list` of A, B (YCSB), T (transfers), M (45/45/10), or " + workloadTPCC + " (TPC-C)", DefaultText: strings.Join(d.Workloads, ",")},
			&cli.StringFlag{Name: "keys", Usage: "`list` of uniform, zipf0.99, zipf1.5 …", DefaultText: strings.Join(d.Keys, ",")},
			&cli.StringFlag{Name: "clients", Usage: "`list` of client counts", DefaultText: joinInts(d.Clients) + ", other targets: " + joinInts(s.Clients)},
			&cli.StringFlag{Name: "over", Usage: "`list` of transports: process, http, stream", DefaultText: strings.Join(d.Ways, ",")},
			&cli.IntFlag{Name: "warehouses", Usage: "`number` of TPC-C warehouses", Value: 1},
			&cli.IntFlag{Name: "kills", Usage: "`number` of times to kill and restart the server during TPC-C"},
			&cli.Float64Flag{Name: "rate", Usage: "`requests` per second in an open loop; 0 means a closed loop"},
			&cli.BoolFlag{Name: "overhead", Usage: "measure only the breakdown of a request's time, by state size"},
			&cli.BoolFlag{Name: "growth", Usage: "measure only how latency depends on the size of an entity"},
			&cli.BoolFlag{Name: "parallel", Usage: "measure only the workers of native, in turns with one worker; also with --workload=" + workloadTPCC},
			&cli.StringFlag{Name: "sizes", Usage: "`list` of state sizes for --overhead, in bytes", DefaultText: joinInts(d.Sizes)},
			&cli.IntFlag{Name: "accounts", Usage: "`number` of accounts", DefaultText: fmt.Sprintf("%d, other targets: %d", d.Accounts, s.Accounts)},
			&cli.IntFlag{Name: "field", Usage: "`bytes` in each of an account's ten fields", Value: d.Field},
			&cli.DurationFlag{Name: "duration", Usage: "`duration` of one round", DefaultText: fmt.Sprintf("%s, other targets: %s, spawn: %s", d.Duration, s.Duration, spawned.Duration)},
			&cli.IntFlag{Name: "rounds", Usage: "`number` of rounds, alternating with the baseline", DefaultText: fmt.Sprintf("%d, other targets: %d, spawn: %d", d.Rounds, s.Rounds, spawned.Rounds)},
			&cli.Uint64Flag{Name: "seed", Usage: "random `seed` of the requests", Value: d.Seed},
			&cli.BoolFlag{Name: "quick", Usage: "run a smoke test, whose numbers are meaningless"},
			&cli.StringFlag{Name: "data", Usage: "`folder` for the databases, on the disk to measure (default .sfc)"},
			&cli.StringFlag{Name: "profile", Usage: "`file` for a CPU profile of the measurement"},
			formatFlag(),
		},
		Action: func(c *cli.Context) error {
			if c.String("workload") == workloadTPCC {
				return benchTPCC(c)
			}
			p, err := planOf(c)
			if err != nil {
				return err
			}
			return runBench(c, p)
		},
	}
}

func joinInts(list []int) string {
	return strings.Trim(strings.Join(strings.Fields(fmt.Sprint(list)), ","), "[]")
}

// planOf returns the plan that the flags describe. By default, it contains the measurements that have an expected result
// (the suite plan.Aims). With flags such as --workload or --clients, it contains all combinations of the chosen values
// instead (the suite plan.Cells).
func planOf(c *cli.Context) (plan.Plan, error) {
	engine := cmp.Or(map[string]string{option.Embedded: plan.Local, option.Spawn: plan.Flink}[c.String("engine")], c.String("engine"))
	if err := checkEngineFlags(c, engine); err != nil {
		return plan.Plan{}, err
	}
	p := plan.Default().On(c.String("target"), engine)
	if c.IsSet("compare") {
		for _, name := range []string{"target", "workload", "keys", "over", "clients", "rate", "overhead", "growth", "parallel", "sizes", "profile"} {
			if c.IsSet(name) {
				return p, usage("--compare measures the paper's figures as they are: it goes without --%s", name)
			}
		}
		p = p.Comparing(strings.Split(c.String("compare"), ","))
		p.Engine = engine
	}
	if c.IsSet("emit") {
		others := []string{"compare", "workload", "keys", "over", "clients", "rate", "overhead", "growth", "parallel", "sizes", "profile", "duration", "engine", "warmup"}
		if i := slices.IndexFunc(others, c.IsSet); i >= 0 {
			return p, usage("--emit=transform has one workload, and runs to its end: it goes without --%s", others[i])
		}
		if p.Target != plan.Beam {
			return p, usage("--emit=transform is for --target=%s", plan.Beam)
		}
		p.Suite, p.Accounts, p.Rounds = plan.Pipelines, 1000, 3
	}
	if c.Bool("quick") {
		p = p.Quick()
	}
	for _, name := range []string{"warehouses", "kills"} {
		if c.IsSet(name) {
			return p, usage("--%s is for --workload=%s", name, workloadTPCC)
		}
	}
	for name, to := range map[string]*[]string{"workload": &p.Workloads, "keys": &p.Keys, "over": &p.Ways} {
		if c.IsSet(name) {
			p.Suite, *to = plan.Cells, strings.Split(c.String(name), ",")
		}
	}
	if c.IsSet("clients") || c.IsSet("rate") {
		p.Suite = plan.Cells
	}
	for name, suite := range map[string]string{"overhead": plan.Overhead, "growth": plan.Growth, "parallel": plan.Parallel} {
		if !c.Bool(name) {
			continue
		}
		if p.Suite != plan.Aims {
			return p, usage("--%s has no workloads, keys, clients or rates, and no other suite beside it", name)
		}
		p.Suite = suite
	}
	for name, to := range map[string]*[]int{"clients": &p.Clients, "sizes": &p.Sizes} {
		if !c.IsSet(name) {
			continue
		}
		*to = nil
		for _, text := range strings.Split(c.String(name), ",") {
			n, err := strconv.Atoi(text)
			if err != nil {
				return p, usage("--%s: want numbers with commas between, got %q", name, text)
			}
			*to = append(*to, n)
		}
	}
	for name, to := range map[string]*int{"accounts": &p.Accounts, "field": &p.Field, "rounds": &p.Rounds} {
		if c.IsSet(name) {
			*to = c.Int(name)
		}
	}
	if c.IsSet("duration") {
		p.Duration = c.Duration("duration")
	}
	p.Rate, p.Seed, p.Format = c.Float64("rate"), c.Uint64("seed"), c.String("format")
	p.Command = commandLine(c)
	var err error
	if p.Data, err = benchFolder(c); err != nil {
		return p, err
	}
	for name, to := range map[string]*string{"profile": &p.Profile, "plot": &p.Plot} {
		if file := c.String(name); file != "" {
			if *to, err = filepath.Abs(file); err != nil {
				return p, err
			}
		}
	}
	if err := p.Check(); err != nil {
		return p, usage("%v", err)
	}
	return p, nil
}

// checkEngineFlags returns an error if a flag for the engines is out of range, or would have no effect.
func checkEngineFlags(c *cli.Context, engine string) error {
	for _, name := range []string{"engine", "warmup"} {
		if c.IsSet(name) && c.String("target") == plan.Native && !c.IsSet("compare") {
			return usage("--%s is for --target=statefun, --target=beam and --compare", name)
		}
	}
	for _, name := range []string{"workers", "brokers"} {
		if c.IsSet(name) && engine != plan.Flink {
			return usage("--%s needs real engines: add --engine=spawn", name)
		}
		if c.Int(name) < 1 {
			return usage("--%s: want at least 1, got %d", name, c.Int(name))
		}
	}
	if d := c.Duration("warmup"); d < 0 {
		return usage("--warmup: want 0s or more, got %s", d)
	}
	return nil
}

// javaWarmup is the default limit of the warm-up on Kafka and Flink.
const javaWarmup = 2 * time.Minute

// benchEngineArgs returns the arguments of the benchmark's program that concern the engines.
func benchEngineArgs(c *cli.Context, p plan.Plan) []string {
	warmup := p.Duration
	if c.IsSet("warmup") {
		warmup = c.Duration("warmup")
	} else if p.Engine == plan.Flink && !c.Bool("quick") {
		warmup = javaWarmup
	}
	return []string{fmt.Sprint("-warmup=", warmup), fmt.Sprint("-workers=", c.Int("workers")), fmt.Sprint("-brokers=", c.Int("brokers"))}
}

// commandLine returns the `sfc bench` command that repeats the measurements. It leaves out flags for paths and formats.
func commandLine(c *cli.Context) string {
	words := []string{"sfc bench"}
	for _, name := range c.FlagNames() {
		if name != "data" && name != "profile" && name != "plot" && name != "format" {
			words = append(words, fmt.Sprintf("--%s=%v", name, c.Value(name)))
		}
	}
	return strings.Join(words, " ")
}

// benchFolder returns the folder for the databases. By default this is .sfc/bench, which is on the same disk as the data of
// programs. In that case, benchFolder creates the folder .sfc.
func benchFolder(c *cli.Context) (string, error) {
	if c.IsSet("data") {
		return filepath.Abs(c.String("data"))
	}
	dir, err := filepath.Abs(".")
	if err != nil {
		return "", err
	}
	m, err := module.Find(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return "", err
	}
	here := &source{module: m, dir: dir}
	return filepath.Join(here.work(), "bench"), here.makeWork()
}

// runBench builds the benchmark, which contains the application and package bench, and runs it. If the plan compares
// several programs, such as the application on different targets, runBench builds these first.
func runBench(c *cli.Context, p plan.Plan) error {
	if err := os.MkdirAll(p.Data, 0o755); err != nil {
		return err
	}
	dir, err := os.MkdirTemp(p.Data, "build-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	fmt.Fprintln(c.App.ErrWriter, "sfc: compiling the benchmark (the first time takes longest)")
	s, err := loadBench(c.Context, dir, plan.Source(), "ledger")
	if err != nil {
		return err
	}
	measures := fmt.Appendf(nil, benchMain, module.BundlePath+"/"+s.program.Name)
	exe, err := s.buildBench(c, native.Backend{}, filepath.Join(dir, "bench"), measures)
	if err != nil {
		return err
	}
	s.replication = p.Engine == plan.Flink
	beside := map[string]backends.Backend{}
	for _, name := range p.Compare {
		if beside[name], err = target(name); err != nil {
			return err
		}
	}
	var mainFile []byte
	if p.Suite == plan.Pipelines {
		beside[plan.ByHand], mainFile = byHand{}, fmt.Appendf(nil, pipelinesMain, module.BundlePath+"/"+s.program.Name)
	} else if p.Target == plan.Beam {
		if beside[plan.Beam] = (beam.Backend{}); p.Engine != plan.Flink {
			beside[plan.ByHand] = byHand{}
		}
	}
	p.Programs = map[string]string{}
	for _, name := range sortedNames(beside) {
		fmt.Fprintf(c.App.ErrWriter, "sfc: compiling the program %q\n", name)
		if p.Programs[name], err = s.buildBench(c, beside[name], filepath.Join(dir, name), mainFile); err != nil {
			return err
		}
	}
	text, err := json.Marshal(p)
	if err != nil {
		return err
	}
	run := &prepared{exe: exe, args: append(benchEngineArgs(c, p), "-plan", string(text))}
	return run.serve(c.Context, c.App.Writer, c.App.ErrWriter)
}

// byHand is a backend that links the application with a hand-written Beam pipeline, for comparison with the target beam.
type byHand struct{ beam.Backend }

// Lower generates the same Go module as the target beam, but with the hand-written pipeline.
func (byHand) Lower(p *ir.Program, o backends.Options) (*backends.Bundle, error) {
	return backends.LowerGo(p, o, backends.Runtime{Target: plan.Beam, Import: "github.com/stateful-entities/sfc/backends/beam/handwritten"})
}

// loadBench writes the source code of a benchmark's application to the folder dir, and compiles its package.
func loadBench(ctx context.Context, dir string, files fs.FS, pkg string) (*source, error) {
	app := filepath.Join(dir, "app")
	if err := os.CopyFS(app, files); err != nil {
		return nil, err
	}
	if err := os.WriteFile(filepath.Join(app, "go.mod"), []byte("module sfc.bench\n\ngo 1.27\n"), 0o644); err != nil {
		return nil, err
	}
	return load(ctx, filepath.Join(app, pkg), nil)
}

// buildBench builds the application for a target in the folder dir, and returns the path of the executable. If mainFile
// is not nil, it replaces the main.go that the target generates.
func (s *source) buildBench(c *cli.Context, to backends.Backend, dir string, mainFile []byte) (string, error) {
	bundle, err := s.lower(to)
	if err != nil {
		return "", err
	}
	if mainFile != nil {
		bundle.Files["main.go"] = mainFile
	}
	if err := bundle.Write(dir); err != nil {
		return "", err
	}
	exe := filepath.Join(dir, "bin", "program")
	return exe, goBuild(c.Context, module.Build, dir, exe)
}

// benchMain is the main package of the benchmark. %q stands for the import path of the compiled application.
const benchMain = `// Code generated by sfc bench. DO NOT EDIT.

// Command bench measures a target.
package main

import (
	_ "embed"

	program %q

	"github.com/stateful-entities/sfc/backends/bench"
)

//go:embed program.ir.json
var text []byte

func main() { bench.Main(program.Program(), text) }
`

// pipelinesMain is the main package of the program that runs the pipelines of --emit=transform. %q is as in benchMain.
const pipelinesMain = `// Code generated by sfc bench. DO NOT EDIT.

// Command pipelines runs one pipeline.
package main

import (
	program %q

	"github.com/stateful-entities/sfc/backends/beam/handwritten"
)

func main() { handwritten.RunTrial(program.Program()) }
`
