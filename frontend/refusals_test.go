// This file tests the edge cases of the rules that depend on the values of a program rather than on
// its types, and of functions that work in place.

package frontend

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/compile/diag"
	"github.com/stateful-entities/sfc/ir"
)

const bordersHeader = `package app

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"
)

func _() { _ = []any{json.Valid, slog.Any, slices.Sort[[]int], context.TODO, hmac.New, sha256.New, fmt.Sprint, sync.OnceFunc} }

//sfc:entity
type E struct {
	id   string
	n    int
	list []int
	kept any
	c    chan any
}

func NewE(id string) *E  { return &E{id: id, list: []int{1}, c: make(chan any, 1)} }
func (e *E) Key() string { return e.id }
func (e *E) Add(n int)   { e.n += n }
func pause()             { time.Sleep(1) }
`

func TestRefusalsThatValuesConfirm(t *testing.T) {
	const run = "func Start(e *E) { go run(e) }\nfunc run(e *E) { pause()\n"
	const shown = "type shown struct{ e *E }\nfunc (s shown) String() string { s.e.Add(1); return \"\" }\n"
	const show = "func show(v any) error { return fmt.Errorf(\"%v\", v) }\n"
	cases := []struct{ code, source string }{
		{"SF1107", "func (e *E) M() { f(e) }\nfunc f(e *E) { e.id = \"x\" }"},
		{"SF1601", "func (e *E) M() { f(e) }\nfunc f(e *E) { pause() }"},
		{"SF1401", "func (e *E) M(o *E) { f(e); f(o) }\nfunc f(e *E) { l := e.list; l[0]++ }"},
		{"SF1401", "func (e *E) M(o *E) { f(e, o) }\nfunc f(e, o *E) { e = o; l := e.list; l[0]++ }"},

		{"SF1109", "func (e *E) M() { f(*e) }\nfunc f(e E) { e.n++ }"},
		{"SF1109", "func (e *E) M() { f(*e) }\nfunc f(e E) { e.Add(1) }"},
		{"SF1109", "func (e *E) M() { f(*e) }\nfunc f(e E) any { return e }"},
		{"SF1109", "func (e *E) M() { f(*e) }\nfunc f(e E) *int { return &e.n }"},
		{"SF1109", "func F(e E) int { return e.n }"},
		{"SF1110", "func (e *E) M() { defer f(*e) }\nfunc f(e E) int { return e.n }"},
		{"SF1110", "func (e *E) M() { f(*e, e) }\nfunc f(e E, o *E) int { o.Add(1); return e.n }"},
		{"SF1110", "func (e *E) M() { f(*e, &e.n) }\nfunc f(e E, n *int) int { *n++; return e.n }"},
		{"SF1110", "func M(a, b *E) { f(*a, *b) }\nfunc f(a E, b E) int { return a.n + b.n }"},
		{"SF1110", run + "f(*e) }\nfunc f(e E) int { pause(); return e.n }"},

		{"SF1401", run + "n := 0\ngo func() { n++ }() //sfc:process\npause(); e.Add(n) }"},
		{"SF1402", run + "l := []int{1}\ngo func() { e.Add(l[0]) }() //sfc:process\nl[0]++ }"},
		{"SF1402", run + "l := []int{1}\ngo func() { pause(); l[0]++ }()\ngo func() { e.Add(l[0]) }() //sfc:process\n}"},
		{"SF1401", run + "var g sync.WaitGroup; g.Add(1)\ngo g.Done() //sfc:process\ng.Wait() }"},
		{"SF1401", run + "var m sync.Mutex; m.Lock()\ngo func() { m.Unlock() }() //sfc:process\nm.Lock() }"},
		{"SF1603", run + "go func(f func()) { f() }(pause) //sfc:process\n}"},
		{"SF1006", run + "pause() //sfc:process\ngo pause() }"},

		{"SF1113", "func (e *E) M() { e.kept = pause }"},
		{"SF1113", "func (e *E) M() { e.c <- pause }"},
		{"SF1113", "func (e *E) Set(v any) { e.kept = []any{v} }\nfunc M(e *E) { e.Set(pause) }"},
		{"SF1113", "func New() *E { return &E{id: \"a\", kept: pause} }"},
		{"SF1115", "func (e *E) M() { e.kept = hmac.New(sha256.New, nil) }"},
		{"SF1508", "func (e *E) h() any { return hmac.New(sha256.New, nil) }\nfunc M(e *E) { e.h() }"},

		{"SF1511", "type g struct{}\nfunc (g) Add(int) { recover() }\nfunc M(e *E) { f(g{}); f(e) }\n" +
			"func f(a interface{ Add(int) }) { defer a.Add(1) }"},
		{"SF1511", "func (e *E) C() { recover() }\ntype w struct{ *E }\n" +
			"func M(e *E) { var c interface{ C() } = w{e}; defer c.C() }"},
		{"SF1209", "type T struct{}\nfunc (T) String() string { go w(); return \"\" }\nfunc w() { NewE(\"a\") }\n" +
			"func M() string { return fmt.Sprint(T{}) }"},
		{"SF1401", "type H struct{ l []int }\nfunc (e *E) Edit() { e.list[0]++ }\nfunc give(e *E, h *H) *H { e.list = h.l; return h }\n" +
			"func M(es []*E) { h := &H{[]int{1}}; for _, e := range es { h = give(e, h) } }"},
		{"SF1211", show + "type T struct{}\nfunc (T) String() string { return time.Now().String() }\n" +
			"func M() error { return show(struct{ T }{}) }"},
		{"SF1209", shown + show + "func M(e *E) error { var s fmt.Stringer = shown{e}; return show(s) }"},
		{"SF1209", shown + "func M(e *E) { panic(shown{e}) }"},
		{"SF1209", shown + "type bad struct{ e *E }\nfunc M(e *E) error { return bad{e} }\n" +
			"func (b bad) Error() string { return fmt.Sprint([]any{shown{b.e}}) }"},
		{"SF1309", show + "type T struct{ e *E }\nfunc M(e *E) T { return T{e} }\n" +
			"func (t T) MarshalJSON() ([]byte, error) { return nil, show(t.e) }"},
		{"SF1309", show + "type T struct{ v any }\nfunc M(e *E) T { return T{e} }\n" +
			"func (t T) MarshalJSON() ([]byte, error) { return nil, show(t.v) }"},
	}
	files := map[string]string{}
	for i, c := range cases {
		files[fmt.Sprintf("c%d/app.go", i)] = bordersHeader + c.source
	}
	m := newTestModule(t, files)
	for i, c := range cases {
		_, err := m.result(t, fmt.Sprint("c", i))
		var list diag.List
		if assert.ErrorAs(t, err, &list, c.source) {
			isWanted := func(d *diag.Diagnostic) bool { return d.Code == c.code && !d.Warning }
			assert.True(t, slices.ContainsFunc(list, isWanted), "%s\nwant %s, got %v", c.source, c.code, err)
			assert.NotContains(t, err.Error(), "[own")
		}
	}
}

func TestWarningsWhereTheCompilerIsUnsure(t *testing.T) {
	const edit = "func (e *E) Edit() { e.list[0]++ }\n"
	const give = edit + "func give(e *E, l []int) []int { e.list = l; return l }\n"
	const nested = "func (e *E) Edit() { *e.kept.([]*int)[0]++ }\n"
	const named = "func (e *E) String() string { return `e` }\n"
	const encoder = "func newEncoder() interface{ Encode(any) error } { return json.NewEncoder(sha256.New()) }\n"
	const fails = "func (e *E) Start() { go e.do() }\nfunc (e *E) do() error { "
	const omits = "type T struct{ A int; F func() }\n//sfc:outside attempts=3\nfunc get() (T, error) { return T{}, nil }\n" +
		"//sfc:process\nfunc R() string { "
	cases := []struct{ code, source string }{
		{"SF1401", give + "func M(es []*E) { l := []int{1}; for _, e := range es { l = give(e, l) } }"},
		{"", give + "func M(es []*E) { for _, e := range es { give(e, []int{1}) } }"},
		{"SF1401", edit + "func M(es []*E, l []int) { if len(es) > 0 { es[0].list = l; M(es[1:], l) } }"},
		{"SF1401", edit + "func M(es []*E) []int { if len(es) == 0 { return []int{1} }; l := M(es[1:]); es[0].list = l; return l }"},
		{"", edit + "func M(es []*E) int { l := []int{1}; es[0].list = l; return M(es[1:]) + len(es) }"},
		{"", edit + "func M(es []*E, l []int) { if len(es) > 0 { es[0].list = l; M(es[1:], slices.Clone(l)) } }"},
		{"SF1401", nested + "func M(es []*E, l []*int) { if len(es) > 0 { es[0].kept = l; M(es[1:], slices.Clone(l)) } }"},
		{"SF1401", nested + "func give(e *E, l []*int) []*int { e.kept = l; return l }\n" +
			"func M(es []*E) { l := []*int{new(int)}; for _, e := range es { l = give(e, l) } }"},

		{"SF1211", "type T struct{}\nfunc (T) String() string { return time.Now().String() }\n" +
			"func M() string { return fmt.Sprint([]any{map[int]T{1: {}}}) }"},
		{"SF1209", "type T struct{}\nfunc (T) Error() string { go w(); return `` }\nfunc w() { NewE(`a`) }\n" +
			"func M() error { return T{} }"},

		{"SF1309", named + "func M(e *E) string { return slog.AnyValue(e).String() }"},
		{"SF1309", named + "func M(e *E) string { return fmt.Sprint(slog.Group(`g`, `e`, e)) }"},
		{"SF1309", named + "func M(e *E) string { var s fmt.Stringer = slog.AnyValue(e); return s.String() }"},
		{"SF1309", named + "func M(e *E) string { var s interface{ String() string } = slog.AnyValue(e); return s.String() }"},
		{"SF1309", named + "func M(e *E) string { list := []any{slog.AnyValue(e)}; return fmt.Sprint(list...) }"},
		{"SF1309", named + "func M(e *E) string { text := slog.AnyValue(e).String; return text() }"},
		{"", named + "func M(e *E) error { list := []any{slog.Any(`e`, e)}; slog.Info(`m`, list...); return fmt.Errorf(`%w`, context.Canceled) }"},
		{"SF1309", named + "func M(e *E) string { return fmt.Sprint(slog.Group(`g`, `e`, e).Value.Any()) }"},
		{"SF1309", encoder + "func M(e *E) error { return newEncoder().Encode(e) }"},
		{"SF1309", encoder + "func M(e *E) error { encode := newEncoder().Encode; return encode(e) }"},
		{"", encoder + "func M(e *E) error { slog.Info(`m`, `e`, e); return newEncoder().Encode(e.id) }"},
		{"SF1308", "func M() string { return slog.Any(`p`, new(int)).String() }"},
		{"", named + "func M(e *E) { slog.Info(`m`, slog.Any(`e`, e)) }"},

		{"SF1603", omits + "return fmt.Sprint(get()) }"},
		{"SF1603", omits + "t, _ := get(); f := fmt.Sprint; return f(t) }"},
		{"", omits + "t, _ := get(); f := fmt.Sprint; return f(t.A) }"},

		{"SF1610", fails + "slices.IndexFunc([][]int{e.list}, func(l []int) bool { l[0]++; return true }); return fmt.Errorf(`no`) }"},
		{"SF1610", fails + "e.bump(e.list); return fmt.Errorf(`no`) }\nfunc (e *E) bump(l []int) { l[0]++ }"},
		{"SF1610", fails + "l := e.list; func() { l[0]++ }(); return fmt.Errorf(`no`) }"},
		{"", fails + "m := map[int]int{}; slices.IndexFunc(e.list, func(x int) bool { m[x]++; return true }); return fmt.Errorf(`no`) }"},
		{"", fails + "e.bump([]int{1}); return fmt.Errorf(`no`) }\nfunc (e *E) bump(l []int) { l[0]++ }"},
	}
	for _, use := range []string{ // the source has no expression for the argument that is shown
		"f := fmt.Sprint; return f(x)",
		"f := fmt.Sprintf; return f(`%v`, x)",
		"f := slog.AnyValue; return f(x).String()",
		"return fmt.Sprint(two(`a`, x))",
		"return fmt.Sprintf(two(`%v`, x))",
		"return string(fmt.Appendf(three(`%v`, x)))",
		"return slog.Any(two(`k`, x)).String()",
		"return fmt.Sprint(two(`a`, slog.AnyValue(x)))",
		"return forward(two(`%v`, x))",
	} {
		const helpers = "func two[T any](s string, x T) (string, T) { return s, x }\n" +
			"func three[T any](s string, x T) ([]byte, string, T) { return nil, s, x }\n" +
			"func forward(format string, args ...any) string { return fmt.Sprintf(format, args...) }\n"
		for _, c := range []struct{ code, source string }{{"SF1309", "e"}, {"SF1308", "new(int)"}, {"", "1"}} {
			c.source = named + helpers + "func M(e *E) string { x := " + c.source + "; " + use + " }"
			cases = append(cases, c)
		}
	}
	files := map[string]string{}
	for i, c := range cases {
		files[fmt.Sprintf("c%d/app.go", i)] = bordersHeader + c.source
	}
	m := newTestModule(t, files)
	for i, c := range cases {
		r, err := m.result(t, fmt.Sprint("c", i))
		if !assert.NoError(t, err, c.source) {
			continue
		}
		codes := ""
		for _, d := range r.Warnings {
			codes += d.Code
		}
		assert.Equal(t, c.code, codes, "%s\n%v", c.source, r.Warnings)
	}
}

func TestNamesOfStartedProcesses(t *testing.T) {
	m := newTestModule(t, map[string]string{"app/app.go": bordersHeader + `
func (e *E) Start() { begin(e) }

func begin(e *E) { go func() { pause(); run(e) }() }

func (e *E) serve(ctx context.Context) { <-ctx.Done() }

func watch(ctx context.Context) { <-ctx.Done() }

func run(e *E) {
	ctx, cancel := context.WithCancel(context.Background())
	go e.serve(ctx) //sfc:process
	go watch(ctx)
	cancel()
}`})
	r, err := m.result(t, "app")
	require.NoError(t, err)
	var names []string
	for fn := range ir.Started(r.Program) {
		if fn.File != "" {
			names = append(names, fn.Name)
		}
	}
	assert.ElementsMatch(t, []string{"begin$1", "(*E).serve[context]"}, names)
}

func TestSuspicionsThatValuesDisprove(t *testing.T) {
	accepted(t, bordersHeader+`
type stamped struct{}
func (stamped) String() string { return time.Now().String() }
func text(v any) string        { return v.(fmt.Stringer).String() }
func printed(v any) string     { return fmt.Sprint(v) }
func Stamp() string            { return text(stamped{}) + printed(2) }

type rule interface{ apply(*E) }
type of[T any] struct{}
func (of[T]) apply(e *E)    { e.n++ }
func newRule[T any]() rule  { type local struct{ x T }; return of[local]{} }
func (e *E) Apply()         { newRule[int]().apply(e) }`)
}
