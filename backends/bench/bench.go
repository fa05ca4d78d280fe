// This file is the program that sfc bench builds and runs.

// Package bench measures the targets native, statefun and beam. It runs the workloads of YCSB and YCSB+T and the
// paper's mix, in closed loops (each client waits for the response before its next request) or at a fixed rate. Each
// measurement has a baseline on the same machine. The package also measures the paper's figures on several targets,
// each in its own process. sfc bench compiles the application in plan/ledger like that of a user and links it with
// this package.
//
// Since machines are noisy, the results are ratios between medians, over rounds in which measured side and baseline
// alternate.
package bench

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"runtime/pprof"
	"syscall"

	"github.com/stateful-entities/sfc/backends/bench/plan"
	"github.com/stateful-entities/sfc/runner"
)

// Main runs the benchmark that the flag -plan describes, and exits. p is the compiled application, and text its IR as
// JSON. The exit code is 0 after a complete measurement, even if the results miss their aims. It is 2 if the command
// line is wrong, and 1 for other errors, for example if money has disappeared from the accounts.
func Main(p *runner.Program, text []byte) {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	code := run(ctx, p, text, os.Args[1:], os.Stdout, os.Stderr)
	stop()
	os.Exit(code)
}

func run(ctx context.Context, p *runner.Program, text []byte, args []string, stdout, stderr io.Writer) int {
	fs := flag.NewFlagSet("bench", flag.ContinueOnError)
	fs.SetOutput(stderr)
	asked := fs.String("plan", "", "what to measure, as `JSON`")
	var with setup
	fs.IntVar(&with.workers, "workers", 1, "`number` of Flink's task managers")
	fs.IntVar(&with.brokers, "brokers", 1, "`number` of Kafka's brokers")
	fs.DurationVar(&with.warmup, "warmup", 0, "longest `duration` of the warm-up")
	if err := fs.Parse(args); err != nil {
		return 2
	}
	var what plan.Plan
	err := json.Unmarshal([]byte(*asked), &what)
	if err == nil {
		err = what.Check()
	}
	if err != nil {
		fmt.Fprintf(stderr, "bench: plan: %v\n", err)
		return 2
	}
	report, err := measure(ctx, p, text, what, with, newProgress(stderr))
	if report != nil {
		err = errors.Join(err, report.write(stdout, what.Format))
	}
	if err != nil {
		fmt.Fprintf(stderr, "bench: %v\n", err)
		return 1
	}
	return 0
}

// measure runs a plan and returns the report. After an error, the report may contain the results up to then.
func measure(ctx context.Context, p *runner.Program, text []byte, what plan.Plan, with setup, say *progress) (report *Report, err error) {
	defer say.end()
	functions, err := findFunctions(p)
	if err != nil {
		return nil, err
	}
	dir, err := os.MkdirTemp(what.Data, "bench-")
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	a := &app{
		setup: with, plan: what, program: p, text: text, functions: functions,
		records: newRecords(what.Accounts, what.Field, what.Seed), profile: &profile{file: what.Profile},
	}
	defer func() { err = errors.Join(err, a.profile.end()) }()
	report = newReport(what)
	if what.Suite == plan.Figures {
		return report, errors.Join(a.figures(ctx, dir, report, say), report.draw(what.Plot))
	}
	if what.Suite == plan.Pipelines {
		return report, a.pipelines(ctx, report, say)
	}
	if what.Target == plan.Beam {
		return report, a.beam(ctx, dir, report, say)
	}
	if what.Target == plan.StateFun {
		return report, a.statefun(ctx, dir, report, say)
	}
	if what.Suite == plan.Growth {
		return report, a.growth(ctx, dir, report, say)
	}
	if what.Suite == plan.Parallel {
		return report, a.parallel(ctx, dir, report, say)
	}
	if what.Suite != plan.Overhead {
		if err := a.rows(ctx, dir, report, say); err != nil {
			return report, err
		}
	}
	if what.Suite != plan.Cells {
		if err := a.overhead(ctx, dir, report, say); err != nil {
			return report, err
		}
	}
	return report, nil
}

// An app contains the application that is measured, and the plan.
type app struct {
	setup
	plan      plan.Plan
	program   *runner.Program
	text      []byte
	functions functions
	records   *records
	profile   *profile
	capacity  float64 // transfers per second in the latest warm-up; 0 without one
}

// A profile is an optional CPU profile. It does not include the preparations before the first measurement.
type profile struct {
	file string // empty for none
	to   *os.File
}

// begin starts the profile. Further calls do nothing.
func (p *profile) begin() (err error) {
	if p.file == "" || p.to != nil {
		return nil
	}
	if p.to, err = os.Create(p.file); err != nil {
		return err
	}
	return pprof.StartCPUProfile(p.to)
}

func (p *profile) end() error {
	if p.to == nil {
		return nil
	}
	pprof.StopCPUProfile()
	return p.to.Close()
}
