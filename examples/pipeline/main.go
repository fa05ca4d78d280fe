// This file builds and runs the pipeline.

// Command pipeline is a Beam pipeline that applies a file of requests to the entities in package wallets. It reports the lowest balance that
// each wallet has had, and the requests that have had no effect.
package main

//go:generate go run github.com/stateful-entities/sfc/cmd/sfc compile --target=beam --emit=transform --group-separator=/ -o walletsbeam ./wallets

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"

	"github.com/apache/beam/sdks/v2/go/pkg/beam"
	"github.com/apache/beam/sdks/v2/go/pkg/beam/io/textio"
	"github.com/apache/beam/sdks/v2/go/pkg/beam/log"
	"github.com/apache/beam/sdks/v2/go/pkg/beam/transforms/stats"

	"github.com/stateful-entities/sfc/examples/pipeline/walletsbeam"
)

var (
	input  = flag.String("input", "examples/pipeline/requests.ndjson", "`pattern` of the files with the requests")
	output = flag.String("output", "report.txt", "`file` for the report")
)

func main() {
	walletsbeam.Init()
	p, s := beam.NewPipelineWithRoot()
	textio.Write(s, *output, report(s, walletsbeam.ReadLines(s, *input)))
	ctx := context.Background()
	if _, err := walletsbeam.Run(ctx, p); err != nil {
		log.Exit(ctx, err)
	}
}

// report applies requests, and returns the lines of the report.
func report(s beam.Scope, requests beam.PCollection) beam.PCollection {
	out := walletsbeam.Apply(s, requests, walletsbeam.Options{})
	lowest := stats.MinPerKey(s, beam.ParDo(s, balance, out.Changes))
	return beam.Flatten(s, beam.ParDo(s, describeLowest, lowest), beam.ParDo(s, describeFailure, out.Responses), beam.ParDo(s, describeRejection, out.Rejected))
}

func init() {
	for _, f := range []any{balance, describeLowest, describeFailure, describeRejection} {
		beam.RegisterFunction(f)
	}
}

// balance emits the key and the new balance of a changed wallet.
func balance(c walletsbeam.Change, emit func(string, int)) error {
	if c.Deleted {
		return nil
	}
	var w walletsbeam.WalletState
	if err := json.Unmarshal(c.State, &w); err != nil {
		return err
	}
	emit(c.Key, w.Balance)
	return nil
}

func describeLowest(wallet string, lowest int) string {
	return fmt.Sprintf("%s: at least %d", wallet, lowest)
}

func describeFailure(r walletsbeam.Response, emit func(string)) {
	if r.Error != nil {
		emit(fmt.Sprintf("request %s failed: %s", r.ID, r.Error.Code))
	}
}

func describeRejection(r walletsbeam.Rejection) string {
	return fmt.Sprintf("line %d rejected: %s", r.Line, r.Reason)
}
