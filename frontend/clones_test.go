// This file tests the analysis with functions that clone a field unless it is nil.

package frontend

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const nilTestsPrelude = `package p

import (
	"maps"
	"slices"
)

type T struct {
	m, mm map[int]int
	in    struct{ m map[int]int }
	pair  [2]map[int]int
	xs    []int
	next  *T
	kids  []*T
}

var table = map[int]int{0: 0}

func full() *T {
	t := &T{m: table, mm: table, pair: [2]map[int]int{table, table}, xs: slices.Clone([]int{1})}
	t.in.m, t.next = table, &T{m: table}
	return t
}

func drop(t *T)                   { t.m = nil }
func count(t *T) int              { return len(t.m) }
func own() map[int]int            { return maps.Clone(table) }
func dropVia(m *map[int]int)      { *m = nil }
func dropper(t *T) func()         { return func() { t.m = nil } }
func dropAll(ts []T)              { clear(ts) }
`

// clonesUnlessNil is the usual statement for cloning a field. The bodies below write CLONE for it.
const clonesUnlessNil = "if c.m != nil { out.m = maps.Clone(c.m) }"

// These function bodies follow `c := full()`. Each body is followed by a write to out.m, which at
// that point must be a clone or nil.
var writesToClones = []string{
	"out := *c; CLONE",
	"out := *c; _ = count(c); CLONE",
	"out := *c; if c.m == nil { _ = count(c) } else { out.m = own() }",
	"out := *c; if out.m != nil { out.m = maps.Clone(out.m) }",
	"out := *c; if c.xs != nil { out.xs = make([]int, len(c.xs)); copy(out.xs, c.xs) }; CLONE",
	"out := *c; out.kids = make([]*T, len(c.kids)); for i, k := range c.kids { out.kids[i] = k }; CLONE",
	"out := *c; if c.next != nil { n := *c.next; out.next = &n }; CLONE",
	"out := *c.next; if c.next.m != nil { out.m = own() }",
	"v := *c; out := v; if v.m != nil { out.m = own() }",
	"out := T{}; for _, k := range []*T{c} { one := *k; if k.m != nil { one.m = own() }; out = one }",
	"all := *c; if c.in.m != nil { all.in.m = own() }; out := all.in",
	"out := *c; out.m = own(); if len(c.xs) > 0 { _ = count(&out) } else { _ = count(&out) }",
}

// After these function bodies, out.m is still the map in the package variable.
var writesToTable = []string{
	"out := *c; c.m = nil; CLONE",
	"out := *c; drop(c); CLONE",
	"out := *c; *c = T{}; CLONE",
	"out := *c; dropVia(&c.m); CLONE",
	"out := *c; dropper(c)(); CLONE",
	"out := *c; c = &T{}; CLONE",
	"out := *c; for range 2 { c = &T{} }; CLONE",
	"out := *c; for range 2 { drop(c) }; CLONE",
	"out := *c; func() { c = &T{} }(); CLONE",
	"ts := []T{*c}; c = &ts[0]; out := *c; dropAll(ts); CLONE",
	"ts := []T{*c}; c = &ts[0]; out := *c; ts[0] = T{}; CLONE",
	"ts := []T{*c}; c = &ts[0]; out := *c; copy(ts, []T{{}}); CLONE",
	"ts := []T{*c}; c = &ts[0]; out := *c; _ = append(ts[:0], T{}); CLONE",
	"ts := []T{*c, {}}; c = &ts[0]; out := *c; slices.Reverse(ts); CLONE",
	"v := *c; c = &v; out := *c; v.m = nil; CLONE",
	"v := *c; out := v; v.m = nil; if v.m != nil { out.m = own() }",
	"c = &T{}; out := *c; out.m = table; CLONE",
	"d := c; c = &T{}; out := *c; out = *d; CLONE",
	"d := &T{}; out := *c; if d.m != nil { out.m = own() }",
	"d := &T{m: table}; out := *d; if d.mm != nil { out.m = own(); out.mm = own() }",
	"d := &T{m: table}; out := *d; if d.in.m != nil { out.m = own() }",
	"out := *c; if c.m == nil { out.m = own() }",
	"out := *c.next; c.next = &T{}; if c.next.m != nil { out.m = own() }",
	"out := T{}; for i, k := range []*T{c, {}} { if i == 0 { out = *k } else if k.m != nil { out.m = own() } }",
	"all := *c; all.pair[0] = own(); out := T{m: all.pair[1]}",
	"all := *c; all.m = own(); out := T{m: all.mm}",
}

func TestClonesUnlessNil(t *testing.T) {
	t.Parallel()
	var lines []string
	var want []bool
	for _, write := range []string{"out.m[0]++", "q := &out; q.m[0]++"} {
		for i, body := range slices.Concat(writesToClones, writesToTable) {
			body = strings.ReplaceAll(body, "CLONE", clonesUnlessNil)
			lines = append(lines, fmt.Sprintf("func F%d() { c := full(); _ = c; %s; %s }", len(lines), body, write))
			want = append(want, i >= len(writesToClones))
		}
	}
	refused := make([]bool, len(lines))
	m := newTestModule(t, map[string]string{"p/p.go": nilTestsPrelude + strings.Join(lines, "\n")})
	for _, d := range m.findings(t, "p") {
		require.Equal(t, "SF1204", d.Code, "%v", d)
		refused[d.Pos.Line-strings.Count(nilTestsPrelude, "\n")-1] = true
	}
	for i, line := range lines {
		assert.Equal(t, want[i], refused[i], line)
	}
}
