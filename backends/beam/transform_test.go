// This file runs the conformance suite on the transform.

package beam_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends"
	"github.com/stateful-entities/sfc/backends/beam"
	"github.com/stateful-entities/sfc/conformance"
	"github.com/stateful-entities/sfc/conformance/conformancetest"
	"github.com/stateful-entities/sfc/internal/testing/sample"
	"github.com/stateful-entities/sfc/ir"
)

// served is a target that sends each request through the transform, on Prism.
type served struct{ beam.Transform }

func (served) Name() string { return "transform" }

func (served) Options() []string { return nil }

func (served) Lower(p *ir.Program, o backends.Options) (*backends.Bundle, error) {
	return backends.LowerGo(p, o, backends.Runtime{Target: "transform", Import: "github.com/stateful-entities/sfc/backends/beam/transform/testdata/served"})
}

// failures is a conformance.T for a run that should fail.
type failures struct {
	*testing.T
	count int
}

func (f *failures) Errorf(string, ...any) { f.count++ }

func TestTransformGivesPlainGo(t *testing.T) {
	sample.Slow(t, "it builds the language cases")
	target := conformancetest.NewProcess(t, served{})
	wanted := func(x conformance.Test) bool {
		return strings.HasPrefix(x.Name, "plain_go/") && !slices.Contains(x.Needs, backends.Processes)
	}
	report := conformance.Run(t, target, conformancetest.Options(t, func(x conformance.Test) bool {
		return wanted(x) && !strings.HasPrefix(x.Name, "plain_go/cases/")
	}, wanted))
	require.Zero(t, report.Core.Skipped+report.Extended.Skipped)

	const name = "plain_go/cases/calls/reentrance"
	f := &failures{T: t}
	report = conformance.Run(f, target.With("lossy", "--lose-write=3"), conformance.Options{Only: func(x conformance.Test) bool { return x.Name == name }})
	require.Equal(t, 1, report.Extended.Failed, "a lost write of state must fail %s", name)
}
