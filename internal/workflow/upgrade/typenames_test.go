// This file tests which names types have after an edit.

package upgrade

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/frontend"
	"github.com/stateful-entities/sfc/internal/compile/typenames"
	"github.com/stateful-entities/sfc/internal/testing/sample"
	"github.com/stateful-entities/sfc/ir"
)

const boxEntity = `
//sfc:entity
type Box struct { ID string; N int; Last interface{ Kind() int }; Err error }
func NewBox(id string) *Box { return &Box{ID: id} }
func (b *Box) Key() string { return b.ID }
func (b *Box) Start() { go run(b) }
`

func newBoxModule(t *testing.T) *randomFolder {
	sample.Slow(t, "it compiles several versions of a program")
	m := &randomFolder{t, t.TempDir()}
	m.write("go.mod", "module example.com/p\n\ngo 1.27.0\n")
	return m
}

// compileBox compiles a program with the entity type Box as sfc compile does. previous may be nil.
func (m *randomFolder) compileBox(previous *ir.Program, source string) *ir.Program {
	m.write("p.go", "package p\nimport `time`\n"+source+boxEntity)
	build := func(retain []string) (*ir.Program, error) {
		r, err := frontend.Compile(frontend.Options{Dir: m.dir, Previous: previous, Retain: retain})
		require.NoError(m.t, err)
		return r.Program, nil
	}
	p, err := build(nil)
	if previous != nil {
		p, err = Keep(Of(previous), p, build)
	}
	require.NoError(m.t, err)
	return p
}

// atSleep returns the verdict for the process that sleeps, with its reason.
func atSleep(old, now *ir.Program) string {
	for _, w := range Compare(Of(old), now).Waits {
		if w.State == "waits for time.Sleep" && w.Version == 0 {
			return strings.TrimSpace(string(w.Verdict) + " " + w.Why)
		}
	}
	return ""
}

func TestNamesakePackages(t *testing.T) {
	m := newBoxModule(t)
	for i, team := range []string{"accounts", "billing"} {
		m.write(team+"/events/type.go", eventsSource(i))
		m.write(team+"/events/error.go", "package events\nimport `errors`\nvar ErrClosed = errors.New(`closed`)\n")
	}
	using := func(teams ...string) (source string) {
		for _, team := range teams {
			source = fmt.Sprintf("import %s `example.com/p/%[1]s/events`\n", team) + source
			source += fmt.Sprintf("func (b *Box) Set%s() { b.Last, b.Err = %[1]s.Opened{}, %[1]s.ErrClosed }\n", team)
		}
		return source + "func run(b *Box) { e := b.Last; time.Sleep(1); b.N = e.Kind() }"
	}
	const accounts, billing = "example.com/p/accounts/events", "example.com/p/billing/events"
	first := m.compileBox(nil, using("billing"))
	second := m.compileBox(first, using("accounts", "billing"))
	require.Equal(t, billing, second.Type("events.Opened").Package)
	require.Contains(t, second.Var("events.ErrClosed").At, "billing/")
	require.Equal(t, "unchanged", atSleep(first, second))
	require.NoError(t, ir.CheckStates([]*ir.Program{first, second}, []string{"Box"}, nil))
	require.Equal(t, ir.Hash(second), ir.Hash(m.compileBox(second, using("accounts", "billing"))))
	for _, previous := range []*ir.Program{first, second} {
		require.Equal(t, accounts, m.compileBox(previous, using("accounts")).Type("events2.Opened").Package)
	}

	alone := m.compileBox(nil, using("accounts", "billing"))
	for old, now := range map[*ir.Program]*ir.Program{first: alone, alone: first} {
		require.Nil(t, typenames.Upgrade(old, now)[0])
		require.Regexp(t, "^refused .*events.Opened, whose name now stands for another", atSleep(old, now))
		require.Contains(t, fmt.Sprint(ir.Diff(old, now)), "type events.Opened: now stands for another")
		err := ir.CheckStates([]*ir.Program{old, now}, []string{"Box"}, nil)
		require.ErrorContains(t, err, "could be taken for another type")
		require.ErrorContains(t, err, "error variable events.ErrClosed in state")
	}

	m.write("accounts/events/doc.go", "//sfc:was events2\npackage events\n")
	require.Equal(t, "unchanged", atSleep(second, m.compileBox(nil, using("accounts", "billing"))))
}

func TestRenamedTypes(t *testing.T) {
	m := newBoxModule(t)
	const source = `type Euros int
		type Receipt struct{ Sum Euros }
		func (r Receipt) Kind() int { return int(r.Sum) }
		func (b *Box) record(r []Receipt) { b.N += r[0].Kind() }
		func run(b *Box) { r := []Receipt{{5}}; b.record(r); time.Sleep(1); b.record(r) }`
	edited := func(replace ...string) string { return strings.NewReplacer(replace...).Replace(source) }
	first := m.compileBox(nil, source)
	second := m.compileBox(first, edited("Receipt", "Payment", "Euros", "Amount"))
	require.Equal(t, "unchanged", atSleep(first, second))
	third := m.compileBox(second, edited("Receipt", "Payment", "Euros", "Money", "{5}", "{Sum: 5}", "Sum Euros", "Sum Money; Note string"))
	require.Equal(t, "unchanged", atSleep(second, third))

	otherUnit := m.compileBox(first, edited("Euros", "Cents", "5", "500"))
	require.NotNil(t, otherUnit.Type("Cents"))
	inInterface := m.compileBox(first, edited("Receipt", "Payment", "b.N +=", "b.Last = r[0]; b.N +="))
	require.Regexp(t, "^refused .*//sfc:was Receipt", atSleep(first, inInterface))
}

func TestRenamedKeyOfContext(t *testing.T) {
	m := newBoxModule(t)
	const source = `import "context"
type tenantKey struct{}
//sfc:outside
func send(ctx context.Context) bool { return ctx.Value(tenantKey{}) != nil }
func run(b *Box) { ctx := context.WithValue(context.Background(), tenantKey{}, 1); time.Sleep(1); send(ctx) }`
	first := m.compileBox(nil, source)
	renamed := strings.ReplaceAll(source, "tenantKey", "key")
	require.Regexp(t, "^refused .*//sfc:was tenantKey", atSleep(first, m.compileBox(first, renamed)))
	directed := strings.Replace(renamed, "type", "//sfc:was tenantKey\ntype", 1)
	require.Equal(t, "unchanged", atSleep(first, m.compileBox(first, directed)))
}

// The IR of release 971087c0 does not mark the omitted fields of errors. Adding the mark must not
// count as a change.
func TestOmittedFieldOfErrorIsNoChange(t *testing.T) {
	m := newBoxModule(t)
	const source = `import "net/http"
type Fault struct{ Request *http.Request }
func (*Fault) Error() string { return "fault" }
//sfc:outside
func send() error { return &Fault{} }
func run(b *Box) { if _, ok := send().(*Fault); ok { time.Sleep(1); b.N = 7 } }`
	first := m.compileBox(nil, source)
	require.NotEmpty(t, first.Type("Fault").Struct[0].Tag)
	first.Type("Fault").Struct[0].Tag = ""
	require.Equal(t, "new", atSleep(first, m.compileBox(first, strings.Replace(source, "7", "8", 1))))
}

func TestRemovedEntityTypeWithTimer(t *testing.T) {
	m := newBoxModule(t)
	const run = "func run(b *Box) { time.Sleep(1) }"
	first := m.compileBox(nil, run+`
//sfc:entity
type Visit struct { ID string; idle *time.Timer }
func NewVisit(id string) *Visit { return &Visit{ID: id} }
func (v *Visit) Key() string { return v.ID }
func (v *Visit) Arm() { v.idle = time.AfterFunc(1, v.Arm) }`)
	second := m.compileBox(first, run)
	census := Of(first)
	require.Contains(t, fmt.Sprint(census.Diff(first, second)), "sfc ps drop")
	census.Empty = []string{"Visit"}
	for _, c := range census.Diff(first, second) {
		require.True(t, c.Compatible || c.Clients, c)
	}
}
