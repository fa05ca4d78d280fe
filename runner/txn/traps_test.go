// This file changes one rule of the protocol at a time. The tests must detect each change.

package txn

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/testing/bend"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

// traps are plausible but wrong versions of the rules.
var traps = []struct {
	name      string
	file      string
	rule, not string // text in the file, and its replacement
	finds     string // part of the expected error
}{
	{"waiting without an order", "step.go", "outOfOrder := len(x.held) > 0 &&", "outOfOrder := false &&", "something is left"},
	{"a request that touches one entity ignores locks", "request.go", "if alone && s.fits(s.alone(r)) {", "if alone {", "no serial order"},
	{"one waiting request is served, then none", "step.go", "err = s.begin(x.request)", "return s.begin(x.request)", "something is left"},
	{"a failed request leaves no time", "step.go", "s.cell.last = max(s.cell.last, floor)", "if commit {\n		s.cell.last = max(s.cell.last, floor)\n	}", "no serial order"},
	{"the time of an address is not compared", "step.go", "if s.cell.last <= x.floor {", "if true {", "no serial order"},
	{"a repeated id is dropped while it runs", "request.go", "a.waiting = append(a.waiting, waiter{r.Reply, r.Deadline})", "", "has no answer"},
	{"the answer goes to the first who asked", "request.go", "for _, w := range waiting {", "for _, w := range waiting[:1] {", "has no answer"},
	{"a refusal is kept as an answer", "request.go", "case x.refused || !s", "case !s", "no serial order"},
	{"runs count from one again after a refusal", "request.go", "*a = asked{run: a.run}", "*a = asked{}", ""},
	{"locks are given back before the commit", "step.go", "kind = commit", "kind = abort", "no serial order"},
	{"a restart keeps its locks", "step.go", "if err := s.send(h.at, message{kind: abort, tx: x.tx}); err != nil {\n			return err\n		}\n	}\n	if wanted", "_ = h\n	}\n	if wanted", ""},
	{"a callee sees the committed state, not the transaction's", "activate.go", "home.Committed = h.value", "", ""},
}

// processTraps are like traps, for the tests of processes.
var processTraps = []struct{ name, rule, not string }{
	{"revisions are not compared", "r.Process != nil && r.Revision != here.revision", "false"},
	{"a turn begins while another runs", "|| here.turn != nil ", ""},
	{"a step commits without its frames", "(changed || leg.Ahead == nil", "(leg.Ahead == nil"},
	{"a step that fails commits", "changed, x.now()), leg.Commit,", "changed, x.now()), true,"},
}

func TestTrapsOfProcessesAreFound(t *testing.T) {
	for _, trap := range processTraps {
		bend.Once(t, "process.go", trap.rule)
	}
	sample.Slow(t, "it builds and runs tests of this package again for each trap")
	for _, trap := range sample.Of(t, processTraps, 1) {
		t.Run(trap.name, func(t *testing.T) {
			out, err := bend.Test(t, "process.go", trap.rule, trap.not, "^Test(ProcessesInEveryOrder|TurnsAgreeWithContinue)$")
			require.Error(t, err, "the checker finds nothing")
			require.Contains(t, out, "--- FAIL")
		})
	}
}

func TestTrapsAreFound(t *testing.T) {
	for _, trap := range traps {
		bend.Once(t, trap.file, trap.rule)
	}
	sample.Slow(t, "it builds and runs tests of this package again for each trap")
	for _, trap := range sample.Of(t, traps, 1) {
		t.Run(trap.name, func(t *testing.T) {
			out, err := bend.Test(t, trap.file, trap.rule, trap.not, "^TestEveryOrder$")
			require.Error(t, err, "the checker finds nothing")
			require.Contains(t, out, "steps:")
			require.Contains(t, out, trap.finds)
			_, shortest, _ := strings.Cut(out, "Received unexpected error:")
			t.Logf("%.900s", shortest)
		})
	}
}
