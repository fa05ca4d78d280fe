// This file implements the command bench for TPC-C.

package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/stateful-entities/sfc/backends/bench/plan"
	"github.com/stateful-entities/sfc/backends/bench/tpcc"
	"github.com/stateful-entities/sfc/examples"
	"github.com/stateful-entities/sfc/internal/deploy/child"
)

// workloadTPCC is the workload that benchTPCC measures.
const workloadTPCC = "tpcc"

// planTPCC returns the plan that the flags describe.
func planTPCC(c *cli.Context) (p tpcc.Plan, err error) {
	valid := []string{"workload", "target", "engine", "clients", "duration", "seed", "quick", "data", "format", "warehouses", "kills"}
	if c.Bool("parallel") {
		if valid = append(valid, "parallel", "rounds"); c.String("target") != plan.Native || c.IsSet("rounds") && c.Int("rounds") < 1 {
			return p, usage("--parallel wants the target %s and at least one round", plan.Native)
		}
	}
	for _, name := range c.LocalFlagNames() {
		if !slices.Contains(valid, name) {
			return p, usage("--workload=%s goes without --%s", workloadTPCC, name)
		}
	}
	p = tpcc.Plan{Size: tpcc.Full(c.Int("warehouses")), Clients: 16, Duration: 30 * time.Second, Kills: c.Int("kills"), Seed: c.Uint64("seed")}
	if c.Bool("quick") {
		p.Size, p.Duration = tpcc.Small(p.Warehouses), time.Second
	}
	if c.IsSet("duration") {
		p.Duration = c.Duration("duration")
	}
	if c.IsSet("clients") {
		if p.Clients, err = strconv.Atoi(c.String("clients")); err != nil || p.Clients < 1 || p.Clients > plan.MaxClients {
			return p, usage("--clients: want a number from 1 to %d, got %q", plan.MaxClients, c.String("clients"))
		}
	}
	if p.Warehouses < 1 || p.Kills < 0 || p.Duration <= 0 {
		return p, usage("want at least one warehouse, no negative number of kills, and some time")
	}
	return p, nil
}

// benchTPCC runs TPC-C with the program examples/tpcc on a target, and checks its consistency conditions.
func benchTPCC(c *cli.Context) (err error) {
	p, err := planTPCC(c)
	if err != nil {
		return err
	}
	to, err := target(c.String("target"))
	if err != nil {
		return err
	}
	data, err := benchFolder(c)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(data, 0o755); err != nil {
		return err
	}
	dir, err := os.MkdirTemp(data, "tpcc-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	say := func(format string, args ...any) { fmt.Fprintf(c.App.ErrWriter, "sfc: "+format+"\n", args...) }
	say("compiling the program for %s", to.Name())
	s, err := loadBench(c.Context, dir, examples.TPCC(), "tpcc")
	if err != nil {
		return err
	}
	exe, err := s.buildBench(c, to, filepath.Join(dir, "program"), nil)
	if err != nil {
		return err
	}
	measure := func(args ...string) (result *tpcc.Result, err error) {
		data := filepath.Join(dir, "data")
		if c.IsSet("engine") {
			args = append(args, "--engine", c.String("engine"))
		}
		server := child.NewServer(exe, append(args, "--listen", "127.0.0.1:0", "--data", data)...)
		if err := server.Restart(c.Context); err != nil {
			return nil, err
		}
		defer func() { err = errors.Join(err, server.Stop(), os.RemoveAll(data)) }()
		return p.Measure(c.Context, server, say)
	}
	if c.Bool("parallel") {
		return compareWorkers(c, measure)
	}
	result, err := measure()
	if err != nil {
		return err
	}
	if c.String("format") == "json" {
		return json.NewEncoder(c.App.Writer).Encode(result)
	}
	return result.WriteText(c.App.Writer)
}

// compareWorkers measures TPC-C with the default number of workers and with one, in turns, and writes the medians. measure starts a new
// server with the given flags.
func compareWorkers(c *cli.Context, measure func(args ...string) (*tpcc.Result, error)) error {
	rounds := 3
	if c.IsSet("rounds") {
		rounds = c.Int("rounds")
	} else if c.Bool("quick") {
		rounds = 1
	}
	var rates [2][]float64
	for turn := range 2 * rounds {
		side := (turn + 1) / 2 % 2 // the order alternates, since it may favor one side
		result, err := measure([][]string{nil, {"--workers=1"}}[side]...)
		if err != nil {
			return err
		}
		rates[side] = append(rates[side], result.PerMinute())
	}
	median := func(list []float64) float64 {
		list = slices.Sorted(slices.Values(list))
		return (list[(rounds-1)/2] + list[rounds/2]) / 2
	}
	workers, serial := median(rates[0]), median(rates[1])
	if c.String("format") == "json" {
		return json.NewEncoder(c.App.Writer).Encode(map[string]any{"new_orders_per_minute": rates[0], "with_one_worker": rates[1], "ratio": workers / serial})
	}
	_, err := fmt.Fprintf(c.App.Writer, "%.0f new orders a minute %.0f, with one worker %.0f %.0f; ratio %.2f; the twelve consistency conditions hold\n",
		workers, rates[0], serial, rates[1], workers/serial)
	return err
}
