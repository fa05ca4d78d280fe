// This file tests that the names of types in the IR let ir.Diff judge edits of the source.

package frontend

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/testing/sample"
	"github.com/stateful-entities/sfc/ir"
)

// TestStoredValuesKeepTheirTypes checks that the name under which NewS stores a value in an interface still means the same type after an edit, or
// else that the edit is refused.
func TestStoredValuesKeepTheirTypes(t *testing.T) {
	const (
		entity = "package p\nimport (`encoding/json`; `fmt`; `sort`)\ntype _ json.Number; type _ fmt.Stringer; type _ sort.IntSlice\n" +
			"//sfc:entity\ntype S struct { k string; x any }\nfunc (s *S) Key() string { return s.k }\n"
		unnamed = "func NewS() *S { return &S{`s`, struct{ N int }{7}} }\n"
		inMap   = "func NewS() *S { return &S{`s`, map[int]struct{ N int }{}} }\n"
		local   = "func NewS() *S { type T struct{ N int }; return &S{`s`, T{7}} }\n"
		generic = "func g[X any]() any { type T struct{ N int }; return T{} }\nfunc NewS() *S { return &S{`s`, g[int]()} }\n"
		wider   = "func A() any { return struct{ N, Y int }{} }\n"
		twin    = "func A() any { type T struct{ N int }; return T{} }\n"
		block   = "{ type T struct{ N int }; _ = any(T{}) }; "
		lends   = "type row struct{}\nfunc L(n int) string { sort.Slice([]row{}, func(i, j int) bool { return i < j }); return fmt.Sprint(struct{ A int }{}) }\n"
		marshal = "func J() { json.Marshal(struct{ J int }{}) }\n"
	)
	twins := func(first, second string) string {
		const block = "{ type T int; if n == N { return &S{`s`, T(5)} } }; "
		return "func NewS(n int) *S { " + strings.Replace(block, "N", first, 1) + strings.Replace(block, "N", second, 1) + "return nil }\n"
	}
	cases := []struct {
		name, old, new string
		refused        bool
	}{
		{"added before", unnamed, wider + unnamed, false},
		{"in a map", inMap, wider + inMap, false},
		{"local type added", local, twin + local, false},
		{"local types change places", local + twin, twin + local, false},
		{"local type is hidden by another", local, strings.Replace(local, "{ type", "{ { type T struct{ Y int }; _ = any(T{}) }; type", 1), true},
		{"equal local type in the same function", local, strings.Replace(local, "{ type", "{ "+block+"type", 1), true},
		{"third equal local type", strings.Replace(local, "{ type", "{ "+block+"type", 1), strings.Replace(local, "{ type", "{ "+block+block+"type", 1), true},
		{"equal local types change places", twins("1", "2"), twins("2", "1"), true},
		{"edit beside equal local types", twins("1", "2"), wider + twins("1", "2"), false},
		{"types for the library alone", unnamed + lends, unnamed + strings.NewReplacer("row", "line", "A int", "A, B int").Replace(lends), false},
		{"declared type of the same name", local, "type T struct{ N int }\nfunc A() any { return T{} }\n" + local, false},
		{"another instance", generic, "func A() any { return g[bool]() }\n" + generic, false},
		{"new field of a local type", local, strings.NewReplacer("N int", "N, Y int", "{7}", "{}").Replace(local), false},
		{"new field makes another type", unnamed, "func NewS() *S { return &S{`s`, struct{ N, Y int }{}} }\n", true},
		{"new field of a type in a map", inMap, strings.Replace(inMap, "N int", "N, Y int", 1), true},
		{"new field of a type for JSON", unnamed + marshal, unnamed + strings.Replace(marshal, "J int", "J, K int", 1), false},
	}
	files := map[string]string{}
	for i, c := range cases {
		files[fmt.Sprint("old", i, "/p.go")], files[fmt.Sprint("new", i, "/p.go")] = entity+c.old, entity+c.new
	}
	m := newTestModule(t, files)
	for i, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			old, new := m.program(t, fmt.Sprint("old", i)), m.program(t, fmt.Sprint("new", i))
			changes := ir.Diff(old, new)
			require.Equal(t, c.refused, slices.ContainsFunc(changes, func(c ir.Change) bool { return !c.Compatible }), "%v", changes)
			if !c.refused {
				require.Equal(t, boxedIn(t, old, "NewS", "g[int]"), boxedIn(t, new, "NewS", "g[int]"))
			}
		})
	}
}

// TestPackagesOfOneName checks that an edit is refused after which a stored name would mean a type of another package.
func TestPackagesOfOneName(t *testing.T) {
	const entity = "\n//sfc:entity\ntype S struct { k string; x any }\nfunc (s *S) Key() string { return s.k }\nfunc NewS() *S { return &S{`s`, Tag[b.T]{}} }\ntype Tag[X any] struct{}\n"
	m := newTestModule(t, map[string]string{
		"a/m/m.go": "package m\ntype T struct{ N int }\n",
		"b/m/m.go": "package m\ntype T struct{ N int }\n",
		"old/p.go": "package p\nimport b `example.com/app/b/m`" + entity,
		"new/p.go": "package p\nimport (a `example.com/app/a/m`; b `example.com/app/b/m`)" + entity + "func A() any { return Tag[a.T]{} }\n",
	})
	require.Contains(t, fmt.Sprint(ir.Diff(m.program(t, "old"), m.program(t, "new"))), "type Tag[m.T] behind an interface in state: could be taken for another type")
}

// program compiles the package in a folder of the module, which must be accepted. All such programs have the same id.
func (m *testModule) program(t *testing.T, folder string) *ir.Program {
	r, err := m.result(t, folder)
	require.NoError(t, err)
	r.Program.ID = "p"
	return r.Program
}

// boxedIn returns the types that the named functions convert to interfaces.
func boxedIn(t *testing.T, p *ir.Program, funcs ...string) (names []string) {
	for _, f := range p.Funcs {
		ir.WalkExprs(f, func(x ir.Expr) {
			if b, ok := x.(*ir.Box); ok && slices.Contains(funcs, f.Name) {
				boxed, err := ir.NewScope(p, f).TypeOf(b.X)
				require.NoError(t, err)
				names = append(names, boxed.String())
			}
		})
	}
	require.NotEmpty(t, names)
	return names
}

// TestChangesNameNoMadeUpTypes checks the messages about channels and timers, and that their advice works.
func TestChangesNameNoMadeUpTypes(t *testing.T) {
	sample.Slow(t, "it compiles many programs")
	t.Parallel()
	const (
		entity = "package p\nimport `time`\nvar _ time.Time\n//sfc:entity\ntype S struct { k string; c chan D; t *time.Timer }\n" +
			"func (s *S) Key() string { return s.k }\ntype D struct{ A, B int }\nfunc NewS() *S { return &S{k: `s`} }\n"
		channel = "func (s *S) Send() { s.c = make(chan D, 1); s.c <- D{} }\n"
		timer   = "func (s *S) Beat() { s.t = time.AfterFunc(1, func() { println(s.k, 1) }) }\n"
		old     = entity + channel + timer
	)
	cases := []struct {
		edits []string
		want  string // in the refusal; empty if there is none
	}{
		{[]string{"D", "V"}, "type chan D in state: is gone: if it has another name now, say //sfc:was D above the type"},
		{[]string{"type D", "//sfc:was D\ntype V", "D", "V"}, ""},
		{[]string{"A, B", "A"}, "type chan D in state, field B: is gone"},
		{[]string{"type D struct{ A, B", "//sfc:drop B\ntype D struct{ A"}, ""},
		{[]string{"c chan D", "c int", channel, ""}, "field c: is of type int, was of type chan D: keep the field as it was, and add one with another name"},
		{[]string{"c chan D", "c chan D; n int; e chan struct{ X int }"}, ""},
		{[]string{"s.k, 1", "s.k, 2"}, "the function literal in S.Beat that a kept timer runs (old/p.go:10): is gone or has changed: compile with `sfc compile --previous`"},
		{[]string{timer, ""}, "the storage of timers: is gone, because the program no longer uses it: compile with `sfc compile --previous`"},
		{[]string{timer, "", channel, ""}, "the storage of channels and locks: is gone"},
	}
	files := map[string]string{"old/p.go": old, "first/p.go": entity}
	for i, c := range cases {
		files[fmt.Sprint("new", i, "/p.go")] = strings.NewReplacer(c.edits...).Replace(old)
	}
	m := newTestModule(t, files)
	first, before := m.program(t, "first"), m.program(t, "old")
	for i, c := range cases {
		now := m.program(t, fmt.Sprint("new", i))
		err := ir.CheckStates([]*ir.Program{before, now}, []string{"S", "SfcSignal", "SfcTimer"}, nil)
		if c.want == "" {
			require.NoError(t, err)
		} else {
			require.ErrorContains(t, err, c.want)
		}
		require.NotRegexp(t, `sfc\.|Sfc|@|sfc:migrate|field (is|value|buffer)`, fmt.Sprint(err, ir.Diff(before, now), ir.Diff(now, before)))
	}
	require.Equal(t, "[function S.Beat: is new function S.Send: is new]", fmt.Sprint(ir.Diff(first, before)))
	require.True(t, ir.StatesDiffer(first, before))
	require.NoError(t, ir.CheckStates([]*ir.Program{before, first}, []string{"S"}, func(int, string) bool { return false }), "nothing of them is stored")
}
