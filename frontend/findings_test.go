// This file tests the findings about immutable types, single fields and decoded values.

package frontend

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/stateful-entities/sfc/internal/compile/diag"
)

// In these programs, each line that must get a diagnostic ends with a comment that has the
// diagnostic's code. A "?" after the code stands for a warning.
const (
	immutableHead = `package app

import (
	"slices"

	"github.com/shopspring/decimal"
)

type Tags struct{ list []string }

func (t *Tags) UnmarshalText(b []byte) error { t.list = []string{string(b)}; return nil }

type Open struct{ List []int }
type Lazy struct{ get func() int }

func Use() int { return len(Open{}.List) + Lazy{}.get() + slices.Index([]int{}, decimal.Zero.Sign()) }
`
	immutableUses = `
type Noted struct {
	T
	Notes []string
}

//sfc:entity
type A struct {
	ID string
	x  T
}

func (a *A) Key() string   { return a.ID }
func (a *A) get() T        { return a.x }
func (a *A) parse(x *T)    { _ = x.UnmarshalText([]byte("1")) }
func (a *A) note(n Noted)  { n.Notes[0] = "" }
func (a *A) Own(b *A)      { x := b.get(); a.parse(&x); a.x = x }
func (a *A) Lost(b *A)     { var x T; b.parse(&x); a.x = x } // SF1401
func Note(a *A) string     { n := Noted{Notes: []string{"n"}}; a.note(n); return n.Notes[0] } // SF1401
`
	decimalComparisons = `
func Same(a, b *A) bool   { return a.get() == b.get() } // SF1404?
func Inside(a, b *A) bool { return [1]T{a.get()} != [1]T{b.get()} } // SF1404?
func Boxed(a, b *A) bool  { return any(a.get()) == any(b.get()) } // SF1404?
func Among(a, b *A) bool  { return slices.Contains([]T{a.get()}, b.get()) } // SF1404?
func Lookup(a *A) int     { return map[T]int{}[a.get()] } // SF1404?
func Defined(a, b *A) bool { type M T; return M(a.get()) == M(b.get()) } // SF1404?
func Unset(a *A) bool     { return a.get() == T{} }
func Equal(a, b *A) bool  { return a.get().Equal(b.get()) }
`
	fieldReads = `package app

import "fmt"

type Row struct{ N, Fee int }

func (r Row) fee() int { return r.Fee }

//sfc:entity
type L struct {
	ID   string
	Rows []Row
}

func NewL(id string) *L  { return &L{id, []Row{{}, {}}} }
func (l *L) Key() string { return l.ID }
func (l *L) charge()     { l.Rows[1].Fee++ }
func (l *L) keep(r []Row) int { return r[1].Fee }

func Other(l *L) (n int)    { for _, r := range l.Rows { l.charge(); n += r.N }; return n }
func Indexed(l *L) int      { rs := l.Rows; l.charge(); return rs[1].N }
func Before(l *L) int       { rs := l.Rows; n := rs[1].fee(); l.charge(); return n + rs[1].N }
func Anew(l *L) (n int)     { for range 2 { rs := l.Rows; n += rs[1].Fee; l.charge(); n += rs[1].N }; return n }
func Again(l *L) (n int)    { rs := l.Rows; for range 2 { n += rs[1].Fee; l.charge() }; return n } // SF1402
func Deferred(l *L) (n int) { rs := l.Rows; defer func(r *Row) { n = r.Fee }(&rs[1]); l.charge(); return } // SF1402
func Ranged(l *L) (n int)   { for _, r := range l.Rows { l.charge(); n += r.Fee }; return n } // SF1402
func Copied(l *L) int       { rs := l.Rows; l.charge(); r := rs[1]; s := r; return r.N + s.Fee } // SF1402
func Method(l *L) int       { rs := l.Rows; l.charge(); r := rs[1]; return r.N + r.fee() } // SF1402
func Captured(l *L) int     { rs := l.Rows; l.charge(); r := rs[1]; return r.N + func() int { return r.Fee }() } // SF1402
func Pointed(l *L) int      { rs := l.Rows; p := &rs[1].Fee; l.charge(); return *p } // SF1402
func Compared(l *L) bool    { rs := l.Rows; l.charge(); return rs[0] == rs[1] } // SF1402
func Printed(l *L) string   { rs := l.Rows; l.charge(); return fmt.Sprint(rs) } // SF1402
func Returned(l *L) []Row   { rs := l.Rows; l.charge(); return rs } // SF1402
func Named(l *L) (r Row)    { rs := l.Rows; l.charge(); r = rs[1]; r.N++; return } // SF1402
func Appended(l *L) int     { rs := l.Rows; l.charge(); return append([]Row{}, rs...)[1].Fee } // SF1402
func Passed(l *L) int       { rs := l.Rows; l.charge(); return l.keep(rs) } // SF1402
`
)

// assertMarked compiles a program, and compares its diagnostics with the comments in it.
func assertMarked(t *testing.T, source string, immutable ...string) {
	t.Helper()
	want, got := map[string]bool{}, map[string]bool{}
	lines, mark := strings.Split(source, "\n"), regexp.MustCompile(`SF\d+\??$`)
	for _, line := range lines {
		if code := mark.FindString(line); code != "" {
			want[code+" "+line] = true
		}
	}
	_, err := compileWithDecimals(t, source, immutable...)
	for _, d := range diag.Of(err) {
		got[fmt.Sprint(d.Code, map[bool]string{true: "?"}[d.Warning], " ", lines[d.Pos.Line-1])] = true
		if !d.Warning {
			assert.NotContains(t, strings.Join(d.Help, " "), "//sfc:copy")
		}
	}
	assert.Equal(t, want, got, "%v", err)
}

func TestImmutableTypes(t *testing.T) {
	t.Parallel()
	assertMarked(t, immutableHead+"type T = decimal.Decimal\n"+immutableUses+decimalComparisons)
	assertMarked(t, immutableHead+"type T = Tags\n"+immutableUses, "app.Tags")
}

func TestWrongDeclarationsOfImmutableTypes(t *testing.T) {
	t.Parallel()
	_, err := compileWithDecimals(t, immutableHead, "app.Open", "app.Lazy", "app.Use")
	assert.ErrorContains(t, err, `"app.Open" immutable, but other packages may write through its field List`)
	assert.ErrorContains(t, err, `"app.Lazy" immutable, but its field get leads to a function`)
	assert.ErrorContains(t, err, `"app.Use" immutable, but its package has no such type`)
}

func TestWritesToFieldsThatNobodyReads(t *testing.T) {
	t.Parallel()
	assertMarked(t, fieldReads)
}

func TestWritesToDecodedValues(t *testing.T) {
	t.Parallel()
	assertMarked(t, `package app
import "encoding/json"
//sfc:entity
type E struct{ ID string }
func (e *E) Key() string  { return e.ID }
func (e *E) set(v any)    { v.(map[string]any)["k"] = 1 }
func (e *E) deep(v any)   { v.(map[string]any)["k"].([]any)[0] = 1 }
func (e *E) size(v any) int { return len(v.(map[string]any)) }
func decode(b []byte) (v any) { _ = json.Unmarshal(b, &v); return v }
func Set(e *E, b []byte) any  { v := decode(b); e.set(v); return v } // SF1401
func Deep(e *E, b []byte) any { v := decode(b); e.deep(v); return v } // SF1401
func Map(e *E, b []byte) any  { var m map[string]any; _ = json.Unmarshal(b, &m); e.deep(m); return m } // SF1401
func (e *E) zero(xs []int)    { clear(xs) }
func List(e *E, b []byte) any { var xs []int; _ = json.Unmarshal(b, &xs); e.zero(xs); return xs } // SF1401
func Read(e *E, b []byte) any { v := decode(b); e.size(v); return v }
func Give(e *E, b []byte)     { e.set(decode(b)) }`)
}

func TestClosuresOfHelpersThatTheLibraryCalls(t *testing.T) {
	t.Parallel()
	accepted(t, `package app
//sfc:entity
type E struct{ ID string }
type lazy struct{ text func() string }
func (l lazy) Error() string { return l.text() }
func (e *E) Key() string     { return e.ID }
func (e *E) Text() string    { return failure(e).Error() }
func failure(e *E) error     { return lazy{func() string { return e.ID }} }`)
}

func TestFindingsInProcesses(t *testing.T) {
	t.Parallel()
	const head = `package app
import ("errors"; "maps"; "slices"; "sync"; "time"; "github.com/shopspring/decimal")
type Report struct{ N []int }
//sfc:entity
type E struct{ ID string; last *Report; uses map[int]int; sum decimal.Decimal; xs []int }
func (e *E) Key() string    { return e.ID }
func (e *E) file(r *Report) { e.last = r }
func (e *E) Edit()          { e.xs[0]++ }
func with(m map[int]int) map[int]int { next := map[int]int{}; maps.Copy(next, m); next[1]++; return next }
func (e *E) bill() error { m := with(e.uses); if e.sum.Add(e.sum).IsZero() { return errors.New("") }; e.uses = m; return nil }
//sfc:process
func Joined(e *E) int {
	var g sync.WaitGroup
	r := &Report{}
	for range 2 { g.Go(func() { time.Sleep(1); r.N = append(r.N, 1) }) }
	g.Wait()
	slices.Sort(r.N)
	e.file(r)
	return len(r.N)
}
//sfc:process
func Bill(e *E) error { time.Sleep(1); return e.bill() }
`
	r, err := compileWithDecimals(t, head)
	if assert.NoError(t, err) {
		assert.Empty(t, r.Warnings)
	}
	assertMarked(t, head+`
func Once(e *E) int { var l []int; each(func() { l = append(l, 1) }); e.xs = l; return len(l) }
func Twice(es []*E) { l := []int{1}; for _, e := range es { e.xs = l } } // SF1401
func Sums(e *E) int { r := &struct{ m map[int]int }{}; for range 2 { r.m = with(r.m) }; e.uses = r.m; return len(r.m) }
func each(f func()) { f() }
//sfc:process
func Early(e *E) { var g sync.WaitGroup; r := &Report{}; g.Go(func() { time.Sleep(1); r.N = nil }); e.file(r); g.Wait() } // SF1402`)
}
