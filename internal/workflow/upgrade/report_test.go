// This file tests the list of changed transactions and outside functions.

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
