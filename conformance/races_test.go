// This file runs the language cases concurrently under the race detector.

package conformance

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends"
	"github.com/stateful-entities/sfc/backends/local"
	"github.com/stateful-entities/sfc/internal/project/module"
	"github.com/stateful-entities/sfc/internal/testing/sample"
	"github.com/stateful-entities/sfc/ir"
)

// crowded is the backend local, whose servers run each request several times at once; see testdata/crowd.
type crowded struct{ local.Backend }

func (c crowded) Lower(p *ir.Program, o backends.Options) (*backends.Bundle, error) {
	b, err := c.Backend.Lower(p, o)
	if err == nil && o.Library != "" {
		file := soleGoFile(b.Files)
		edit := strings.NewReplacer("import (", "import (\n\""+module.Path+"/conformance/testdata/crowd\"", "func Target(", "func alone(")
		b.Files[file] = []byte(edit.Replace(string(b.Files[file])) + "\nfunc Target() gateway.Target { return crowd.Of(alone) }\n")
	}
	return b, err
}

// TestCasesHaveNoRaces leaves out the cases with outside packages, whose variables the deployments would share.
func TestCasesHaveNoRaces(t *testing.T) {
	sample.Slow(t, "it links a server")
	all, err := Cases()
	require.NoError(t, err)
	all = slices.DeleteFunc(all, func(c *Case) bool { return outsideOf(c.Name) != nil })
	// With -race, gc evaluates the operands of m[k] += v in another order, in plain Go too.
	all = slices.DeleteFunc(all, func(c *Case) bool { return c.Name == "values/two_bad_indexes" })
	chosen := map[string]bool{casePrefix + "values/package_appends": true}
	for _, c := range sample.Of(t, all, 4) {
		chosen[casePrefix+c.Name] = true
	}
	sample.DetectRacesInPrograms(t)
	target := NewProcess(crowded{})
	defer func() { require.NoError(t, target.Close()) }()
	report := Run(t, target, Options{Only: func(x Test) bool { return chosen[x.Name] }})
	require.Equal(t, len(chosen), report.Extended.Passed)
}
