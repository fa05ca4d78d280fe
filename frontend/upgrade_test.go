// This file tests that the names of types in the IR let ir.Diff judge edits of the source.

package frontend_test

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/frontend"
	"github.com/stateful-entities/sfc/ir"
)

// TestStoredValuesKeepTheirTypes checks that an edit is refused if a value in an interface would be read as one of another type.
func TestStoredValuesKeepTheirTypes(t *testing.T) {
	const (
		entity  = "package p\n//sfc:entity\ntype S struct { k string; x any }\nfunc (s *S) Key() string { return s.k }\n"
		unnamed = "func NewS() *S { return &S{`s`, struct{ N int }{7}} }\n"
		inMap   = "func NewS() *S { return &S{`s`, map[int]struct{ N int }{}} }\n"
		local   = "func NewS() *S { type T struct{ N int }; return &S{`s`, T{7}} }\n"
		wider   = "func A() any { return struct{ N, Y int }{} }\n"
	)
	for _, c := range []struct {
		name, old, new string
		refused        bool
	}{
		{"added before", unnamed, wider + unnamed, true},
		{"in a map", inMap, wider + inMap, true},
		{"local type", local, "func A() any { type T struct{ N int }; return T{} }\n" + local, true},
		{"added with a name", unnamed, "func A() any { type U struct{ N, Y int }; return U{} }\n" + unnamed, false},
		{"new field", unnamed, "func NewS() *S { return &S{`s`, struct{ N, Y int }{}} }\n", false},
	} {
		t.Run(c.name, func(t *testing.T) {
			compile := func(text string) *ir.Program {
				dir := t.TempDir()
				write(t, dir, "go.mod", "module p\n\ngo 1.26\n")
				write(t, dir, "p.go", entity+text)
				r, err := frontend.Compile(frontend.Options{Dir: dir})
				require.NoError(t, err)
				return r.Program
			}
			changes := ir.Diff(compile(c.old), compile(c.new))
			require.Equal(t, c.refused, slices.ContainsFunc(changes, func(c ir.Change) bool { return !c.Compatible }), "%v", changes)
		})
	}
}
