// This file tests the pipeline on Prism.

package main

import (
	"testing"
	"time"

	"github.com/apache/beam/sdks/v2/go/pkg/beam"
	"github.com/apache/beam/sdks/v2/go/pkg/beam/testing/passert"
	"github.com/apache/beam/sdks/v2/go/pkg/beam/testing/ptest"

	"github.com/stateful-entities/sfc/examples/pipeline/walletsbeam"
)

func TestMain(m *testing.M) { ptest.Main(m) }

func TestReport(t *testing.T) {
	day := func(n int) time.Time { return time.Date(2026, 3, n, 0, 0, 0, 0, time.UTC) }
	ann, ben := walletsbeam.Wallet("chess/ann"), walletsbeam.Wallet("chess/ben")
	p, s := beam.NewPipelineWithRoot()
	requests := beam.Create(s,
		ann.Pay(ben, 80).WithID("late").At(day(3)),
		ann.Pay(ben, 30).WithID("early").At(day(2)),
		walletsbeam.NewWallet("chess/ann", 100).At(day(1)),
		walletsbeam.NewWallet("chess/ben", 5).At(day(1)),
	)
	passert.Equals(s, report(s, requests), "chess/ann: at least 70", "chess/ben: at least 5", "request late failed: Application")
	ptest.RunAndValidate(t, p)
}
