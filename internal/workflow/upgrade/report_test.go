// This file tests the texts of a report: the list of changed functions, and the reason of a
// refusal.

package upgrade

import (
	"os"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/frontend"
	"github.com/stateful-entities/sfc/ir"
)

func TestChangedCalls(t *testing.T) {
	compile := func(replace ...string) *ir.Program {
		dir, files := t.TempDir(), fstest.MapFS{}
		for name, text := range map[string]string{
			"go.mod":       "module example.com/p\n\ngo 1.27.0\n",
			"bank/bank.go": "package bank\nimport `log`\ntype _ log.Logger\nfunc Charge() int { return t.fee() }\nvar t interface{ fee() int } = flat{}\ntype flat struct{}\nfunc (flat) fee() int { return 11 }\n// Refund is old.\nfunc Refund() { n := 1; _ = n }",
			"p.go": "package p\nimport `example.com/p/bank`\n//sfc:entity\ntype J struct{ K, n int }\nfunc (j *J) Key() int { return j.K }\n" +
				"func (j *J) add() { j.n += step() }\nfunc step() int { return 22 }\nfunc (j *J) clear() { j.n = 0 }\n" +
				"func Start(j *J) { go func() { bank.Charge(); bank.Refund(); j.add(); j.clear() }() }",
		} {
			files[name] = &fstest.MapFile{Data: []byte(strings.NewReplacer(append(replace, "`", `"`)...).Replace(text))}
		}
		require.NoError(t, os.CopyFS(dir, files))
		r, err := frontend.Compile(frontend.Options{Dir: dir, Outside: []string{"example.com/p/bank"}})
		require.NoError(t, err)
		return r.Program
	}
	report := Compare(Of(compile()), compile("11", "12", "22", "23", "n := 1; _ = n", "k := 1; log.Print(k); _ = k", "is old", "is\n// new"))
	require.Equal(t, []string{"bank.Charge", "J.add (p.go:6)"}, report.Changed)
}

// TestRefusalOfCodeThatNoLongerFits renames a field of a declared type. The waiting process needs
// its old code, and old code shares its declared types with the new version.
func TestRefusalOfCodeThatNoLongerFits(t *testing.T) {
	p := compileEdits(t, []edit{{
		body:    "j.charge(1); WAIT; x := pair{left: n}; j.ship(x.left) }\ntype pair struct{ left int",
		replace: pastAnd("left", "first", "j.ship(x", "j.ship(1 + x"),
	}})
	waits := Compare(Of(p[0]), follow(t, Of(p[0]), p[1])).Waits
	asleep := waits[2] // The process has not begun, is past the charge, or sleeps.
	require.Equal(t, Refused, asleep.Verdict)
	require.Contains(t, asleep.Why, "no longer fits the program's types")
	require.Contains(t, asleep.Why, "undo that change until its processes have ended")
}
