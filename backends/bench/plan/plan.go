// This file defines the plan of a benchmark.

// Package plan defines what sfc bench measures. The command creates a [Plan] from its flags and passes it as JSON to
// the program that it builds from package bench and the application in folder ledger.
package plan

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Suites of measurements.
const (
	Aims      = "aims"      // the rows with an aim, and the overhead
	Cells     = "cells"     // all combinations of workloads, keys, clients and ways
	Overhead  = "overhead"  // how the time of a request is distributed, by size of the state
	Growth    = "growth"    // how the time of a request depends on the size of the entity
	Parallel  = "parallel"  // the workers of native against serial execution
	Figures   = "figures"   // the paper's Figures 3 and 4, on several targets
	Pipelines = "pipelines" // the transform of the target beam, and a hand-written DoFn
)

// Ways to reach the entities.
const (
	Process = "process" // calls to the engine in the same process
	HTTP    = "http"    // requests over HTTP on the loopback interface
	Stream  = "stream"  // the same, but all clients share one connection
)

// Targets, and their engines.
const (
	Native   = "native"
	StateFun = "statefun"
	Beam     = "beam"
	Local    = "local" // an engine in Go, in the same process
	Flink    = "flink" // Apache Flink
)

// Promises says for each target what a response guarantees in the configuration of the benchmark.
var Promises = map[string]string{
	Native:   "what an answer tells is synced to the disk",
	StateFun: "the local runtime; what an answer tells is in a checkpoint that is synced to the disk",
	Beam:     "on the runner Prism; Kafka is imitated in memory, and nothing is written to the disk",
}

// ByHand is the name of the hand-written baseline for the target beam.
const ByHand = "hand-written"

// Workloads by name.
const (
	YCSBA    = "A" // 50 % reads, 50 % updates
	YCSBB    = "B" // 95 % reads, 5 % updates
	Transfer = "T" // YCSB+T: transfers between two accounts
	Mixed    = "M" // 45 % reads, 45 % updates, 10 % transfers
)

// Elements are the sizes of the entities in the suite growth: the number of elements in a list and in a map.
var Elements = []int{10, 100, 1000, 10_000, 100_000}

// A Plan says what a benchmark measures, and how.
type Plan struct {
	Target    string        `json:"target"`
	Engine    string        `json:"engine,omitempty"` // of statefun and beam; in the suite figures, Flink also replicates native
	Suite     string        `json:"suite"`
	Compare   []string      `json:"compare,omitempty"` // targets of the suite figures
	Workloads []string      `json:"workloads"`         // A, B, T, M
	Keys      []string      `json:"keys"`              // uniform, zipf0.99, zipf1.5, …
	Clients   []int         `json:"clients"`
	Ways      []string      `json:"ways"`     // process, http, stream
	Accounts  int           `json:"accounts"` // number of accounts
	Field     int           `json:"field"`    // length of each of an account's ten fields, in bytes
	Rounds    int           `json:"rounds"`   // per side of a row
	Duration  time.Duration `json:"duration"` // of one round, in nanoseconds
	Rate      float64       `json:"rate"`     // requests per second of an open loop; 0 for closed loops
	Sizes     []int         `json:"sizes"`    // sizes of states for the overhead, in bytes
	Seed      uint64        `json:"seed"`
	Data      string        `json:"data,omitempty"`    // folder for the databases, on the disk to measure
	Format    string        `json:"format"`            // of the report: text or json
	Profile   string        `json:"profile,omitempty"` // file for a CPU profile
	Plot      string        `json:"plot,omitempty"`    // file for a drawing of the figures
	Command   string        `json:"command"`           // the command line, for the report

	Programs map[string]string `json:"programs,omitempty"` // executables, by target or [ByHand]
}

// Default returns the plan for the table in the README.
func Default() Plan {
	return Plan{
		Target:    Native,
		Suite:     Aims,
		Workloads: []string{Transfer, YCSBA, YCSBB, Mixed},
		Keys:      []string{"uniform"},
		Clients:   []int{1, 16, 64, 512},
		Ways:      []string{Process},
		Accounts:  100_000, Field: 100,
		Rounds: 9, Duration: 500 * time.Millisecond,
		Sizes:  []int{50_000, 100_000, 150_000, 200_000},
		Seed:   1,
		Format: "text",
	}
}

// On returns the plan p for another target. engine is not used for the target native. Requests take longer on
// targets other than native, so there the rounds are longer and there are fewer accounts.
func (p Plan) On(target, engine string) Plan {
	p.Target = target
	if target != Native {
		p.Accounts, p.Duration, p.Rounds = 10_000, 3*time.Second, 5
		p.Engine, p.Clients = engine, []int{1, 2048}
		if engine == Flink {
			p.Duration, p.Rounds = 10*time.Second, 3
		}
	}
	return p
}

// Comparing returns the plan that measures Figures 3 and 4 on the given targets. Each round takes several seconds,
// because some loads have only 100 requests per second.
func (p Plan) Comparing(targets []string) Plan {
	p.Suite, p.Compare, p.Accounts, p.Duration, p.Rounds = Figures, targets, 10_000, 4*time.Second, 3
	return p
}

// Quick returns a plan that is fast enough for tests. Its results mean nothing.
func (p Plan) Quick() Plan {
	p.Accounts, p.Rounds, p.Duration, p.Sizes = 1000, 1, 50*time.Millisecond, []int{50_000}
	return p
}

// Limits of a plan, so that a typing error does not fill the disk.
const (
	MaxAccounts = 10_000_000
	MaxClients  = 4000 // the engine's queue has room for 4096 requests
	MaxField    = 10_000
	MaxSize     = 2_000_000
)

// Check returns an error if the plan is not valid.
func (p Plan) Check() error {
	for _, w := range p.Workloads {
		if !slices.Contains([]string{YCSBA, YCSBB, Transfer, Mixed}, w) {
			return fmt.Errorf("workload %q: want A, B, T (transfers) or M (the paper's mix)", w)
		}
	}
	for _, k := range p.Keys {
		if _, err := Theta(k); err != nil {
			return err
		}
	}
	for _, w := range p.Ways {
		if w != Process && w != HTTP && w != Stream {
			return fmt.Errorf("way %q: want process, http or stream", w)
		}
	}
	for _, n := range p.Clients {
		if n < 1 || n > MaxClients {
			return fmt.Errorf("%d clients: want 1 to %d", n, MaxClients)
		}
	}
	for _, n := range p.Sizes {
		if n < 1000 || n > MaxSize {
			return fmt.Errorf("states of %d bytes: want 1000 to %d", n, MaxSize)
		}
	}
	for i, target := range p.Compare {
		if Promises[target] == "" || slices.Contains(p.Compare[:i], target) {
			return fmt.Errorf("target %q: want some of native, statefun and beam, each once", target)
		}
	}
	switch {
	case p.Target != Native && p.Target != StateFun && p.Target != Beam:
		return fmt.Errorf("target %q: want native, statefun or beam", p.Target)
	case (p.Target == StateFun || p.Engine != "") && p.Engine != Local && p.Engine != Flink:
		return fmt.Errorf("engine %q: want embedded or spawn", p.Engine)
	case p.Target != Native && (p.Suite == Overhead || p.Suite == Growth || p.Suite == Parallel || slices.Contains(p.Ways, HTTP) || slices.Contains(p.Ways, Stream)):
		return fmt.Errorf("the target %s is measured by its rows alone, in one way", p.Target)
	case !slices.Contains([]string{Aims, Cells, Overhead, Growth, Parallel, Figures, Pipelines}, p.Suite):
		return fmt.Errorf("suite %q: want aims, cells, overhead, growth, parallel, figures or pipelines", p.Suite)
	case (p.Suite == Figures) != (len(p.Compare) > 0):
		return errors.New("figures compare targets, and nothing else does")
	case p.Plot != "" && p.Suite != Figures:
		return errors.New("only figures can be drawn: name targets to compare")
	case len(p.Workloads) == 0 || len(p.Keys) == 0 || len(p.Clients) == 0 || len(p.Ways) == 0 || len(p.Sizes) == 0:
		return errors.New("nothing to measure: a list is empty")
	case p.Accounts < 2 || p.Accounts > MaxAccounts:
		return fmt.Errorf("%d accounts: want 2 to %d", p.Accounts, MaxAccounts)
	case p.Field < 1 || p.Field > MaxField:
		return fmt.Errorf("fields of %d bytes: want 1 to %d", p.Field, MaxField)
	case p.Rounds < 1 || p.Duration <= 0:
		return errors.New("want at least one round of some duration")
	case !(p.Rate >= 0) || math.IsInf(p.Rate, 1):
		return fmt.Errorf("a rate of %v: want requests a second", p.Rate)
	case p.Rate > 0 && p.Suite != Cells:
		return errors.New("a rate is for cells: aims compare closed loops")
	case p.Data == "":
		return errors.New("no folder for the data")
	}
	return nil
}

// Theta returns the skew of a distribution of keys: 0 for uniform, 0.99 for zipf0.99.
func Theta(keys string) (float64, error) {
	if keys == "uniform" {
		return 0, nil
	}
	text, ok := strings.CutPrefix(keys, "zipf")
	theta, err := strconv.ParseFloat(text, 64)
	if !ok || err != nil || !(theta > 0 && theta < 10) || theta == 1 {
		return 0, fmt.Errorf("keys %q: want uniform or zipfS with S above 0 and not 1, as zipf0.99", keys)
	}
	return theta, nil
}
