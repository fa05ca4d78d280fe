// This file tests that a stored process finds its function literal after an edit, or that the edit is refused.

package frontend

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/ir"
)

func TestLiteralsAreIdentifiedByTheirCode(t *testing.T) {
	const (
		header = "package p\nimport `time`\n//sfc:entity\ntype S struct { k string; a, b int }\nfunc NewS() *S { return &S{k: `s`} }\n" +
			"func (s *S) Key() string { return s.k }\nfunc do(f func()) { f() }\n"
		remind = "time.AfterFunc(7, func() { s.a++ })\n"
		charge = "time.AfterFunc(14, func() { s.b += 10 })\n"
		survey = "time.AfterFunc(20, func() { s.a += 2 })\n"
		nested = "time.AfterFunc(1, func() { do(func() { s.a++ }) })\n"
		holds  = "func undo(s *S) func() { return func() { do(func() { s.Add(1) }) } }\nfunc (s *S) Add(n int) { s.a += n }\n" +
			"func Go(s *S) { go func() { f := undo(s); time.Sleep(1); f() }() }\n"
	)
	trial := func(body ...string) string { return "func (s *S) Trial() {\n" + strings.Join(body, "") + "}\n" }
	cases := []struct {
		name, old, new string
		literal, want  string // want is "" if the edit must be refused
	}{
		{"unchanged", trial(remind, charge), trial(remind, charge), "S.Trial$2", "S.Trial$2"},
		{"one dropped and one added", trial(remind, charge), trial(charge, survey), "S.Trial$1", ""},
		{"the other one beside these", trial(remind, charge), trial(survey, remind, charge), "S.Trial$2", "S.Trial$3"},
		{"exchanged", trial(remind, charge), trial(charge, remind), "S.Trial$1", "S.Trial$2"},
		{"the only one is edited", trial(charge), trial(strings.Replace(charge, "10", "11", 1)), "S.Trial$1", ""},
		{"another delay", trial(charge), trial(strings.Replace(charge, "14", "15", 1)), "S.Trial$1", "S.Trial$1"},
		{"receiver renamed", trial(charge), strings.NewReplacer("(s ", "(x ", "s.b", "x.b").Replace(trial(charge)), "S.Trial$1", "S.Trial$1"},
		{"kept in another method", trial(remind), trial(survey) + strings.Replace(trial(remind), "Trial", "old", 1) + "var _ = (*S).old\n", "S.Trial$1", "S.old$1"},
		{"inner literal edited", trial(nested), trial(strings.Replace(nested, "s.a", "s.b", 1)), "S.Trial$1", ""},
		{"inner literals exchanged", trial(nested, strings.Replace(nested, "s.a", "s.b", 1)), trial(strings.Replace(nested, "s.a", "s.b", 1), nested), "S.Trial$1", "S.Trial$2"},
		{"literal in a variable edited", holds, strings.Replace(holds, "Add(1)", "Add(2)", 1), "undo$1", ""},
	}
	files := map[string]string{}
	for i, c := range cases {
		files[fmt.Sprint("old", i, "/p.go")], files[fmt.Sprint("new", i, "/p.go")] = header+c.old, header+c.new
	}
	m := newTestModule(t, files)
	for i, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			old, new := m.program(t, fmt.Sprint("old", i)), m.program(t, fmt.Sprint("new", i))
			require.NotNil(t, old.Func(c.literal))
			require.Equal(t, c.want, ir.Successor(ir.Analyze(old), ir.Analyze(new), c.literal))
			if faults := ir.ProcessFaults(old, new); c.want == "" {
				require.Contains(t, faults, ir.LostLiteral(old.Func(c.literal)))
			} else {
				require.Empty(t, faults)
			}
		})
	}
}

func TestChangedConstantsAreReported(t *testing.T) {
	const old = "package p\nimport `time`\ntype plan struct{ price int }\nvar plans, trial, days = []*plan{{1}, {2}}, &plan{0}, []int{1}\n" +
		"func Go(i int) { go func() { p, q := plans[i], trial; time.Sleep(1); print(p.price, q.price, days[0]) }() }\n"
	m := newTestModule(t, map[string]string{
		"old/p.go":     old,
		"edited/p.go":  strings.Replace(old, "{2}", "{3}", 1),
		"renamed/p.go": strings.ReplaceAll(old, "trial", "free"),
	})
	const element = "a process may point to an element of the package variable plans, which must be unchanged"
	require.Empty(t, ir.ProcessFaults(m.program(t, "old"), m.program(t, "old")))
	require.Equal(t, []string{element}, ir.ProcessFaults(m.program(t, "old"), m.program(t, "edited")))
	require.Contains(t, ir.ProcessFaults(m.program(t, "old"), m.program(t, "renamed")), "a process may point to a value of the package variable trial, which is gone")
}
