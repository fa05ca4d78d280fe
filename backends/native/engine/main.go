// This file connects the engine to the server of a generated program.

package engine

import (
	"errors"
	"flag"
	"fmt"
	"math"

	"github.com/stateful-entities/sfc/backends/gateway"
	"github.com/stateful-entities/sfc/runner"
)

// Target returns the description of a program on the target native. text is the program's IR as JSON, and limits apply to each request.
//
// If the engine fails, the process exits. Clients then do not know the outcome of their pending requests. When the program runs again, they can
// repeat these requests with the same ids.
func Target(p *runner.Program, text []byte, limits runner.Limits) gateway.Target {
	var o Options
	var cacheMiB int64
	return gateway.Target{
		Name: "native", Program: p, IR: text, Limits: limits,
		Flags: func(fs *flag.FlagSet) {
			fs.BoolVar(&o.Chaos, "chaos", false, "for tests: encode, drop and decode everything at each suspension")
			fs.BoolVar(&o.Hold, "hold", false, "let no process go on until `sfc ps resume`")
			fs.DurationVar(&o.Horizon, "horizon", defaultHorizon, "how long responses are kept by their request's id")
			fs.Uint64Var(&o.HistoryCount, "history", defaultHistory, "how many responses are kept at most")
			fs.Int64Var(&cacheMiB, "cache", defaultCache>>20, "memory for entities, in `MiB`")
			fs.IntVar(&o.Queue, "queue", defaultQueue, "how many requests may wait")
			fs.IntVar(&o.PageSize, "page-size", defaultPageSize, "`bytes` of the pages in which large lists and maps of entities are stored")
		},
		Open: func(g gateway.Options) (gateway.Executor, error) {
			if g.Data == "" {
				return nil, errors.New("the target native keeps its state in a folder: add --data FOLDER")
			}
			const most = math.MaxInt64 >> 20
			if o.Horizon <= 0 || o.HistoryCount < 1 || cacheMiB < 1 || cacheMiB > most || o.Queue < 1 || o.PageSize < 1 {
				return nil, fmt.Errorf("--horizon, --history, --cache, --queue and --page-size: want more than nothing and at most %d MiB, got %v, %d, %d, %d and %d",
					int64(most), o.Horizon, o.HistoryCount, cacheMiB, o.Queue, o.PageSize)
			}
			o.Cache, o.Limits, o.Log, o.Metrics, o.Outside = cacheMiB<<20, g.Limits, g.Log, g.Metrics, g.Outside
			if o.virtual = g.Clock; g.Clock != nil {
				o.Clock = g.Clock.Now
			}
			o.Fatal = func(error) { g.Exit() } // Engine.fail has logged the reason
			return Open(g.Data, p, text, o)
		},
	}
}
