// This file tests each way to start a process with each kind of callee.

package conformance_test

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/testing/sample"
)

// A callee is what a process calls. Its code can use the entity l, the text s and the context ctx.
type callee struct {
	name       string
	setup      string // statements before the start
	fun, args  string
	results    bool   // time.AfterFunc cannot take it
	asValue    string // the code with which a start is refused that must copy the function; "" if none is
	everywhere string // the code with which every start is refused
}

// callees has each kind of function that Go can call.
var callees = []callee{
	{name: "function", fun: "add", args: "l, s"},
	{name: "function without parameters", fun: "tick"},
	{name: "function in parentheses", fun: "(add)", args: "l, s"},
	{name: "function with a context", fun: "addWith", args: "ctx, l, s"},
	{name: "function with results", fun: "measure", args: "l, s"},
	{name: "function with the results of a call", fun: "add", args: "both(l, s)"},
	{name: "function that returns an error", fun: "fails", args: "l"},
	{name: "variadic function", fun: "addAll", args: `l, s, "more"`},
	{name: "variadic function with a slice", fun: "addAll", args: "l, []string{s, s}..."},
	{name: "generic function", fun: "addAny", args: "l, s"},
	{name: "instance of a generic function", fun: "tickAny[int]"},
	{name: "constructor", fun: "NewLog", args: `s + "new"`},
	{name: "method of the entity", fun: "l.Add", args: "s"},
	{name: "method of the entity without parameters", fun: "l.Tick"},
	{name: "method of another entity", fun: `sfc.Get[Log]("other").Tick`},
	{name: "method of a nil reference", setup: "var none *Log", fun: "none.Safe"},
	{name: "promoted method of the entity", fun: "l.Count"},
	{name: "method expression of the entity", fun: "(*Log).Add", args: "l, s"},
	{name: "method of a value", fun: "plain{l, s}.send"},
	{name: "method of a pointer", fun: "(&plain{l, s}).post"},
	{name: "method of an addressable value", setup: "v := plain{l, s}", fun: "v.post"},
	{name: "method of a generic type", fun: "boxed[string]{l, s}.send"},
	{name: "promoted method of a value", fun: "outer{plain{l, s}}.send"},
	{name: "promoted method of a reference", fun: "holder{l}.Tick"},
	{name: "method expression of a value", fun: "plain.send", args: "plain{l, s}"},
	{name: "interface with an entity", setup: "var x adder = l", fun: "x.Add", args: "s"},
	{name: "interface with an entity, without parameters", setup: "var x ticker = l", fun: "x.Tick"},
	{name: "interface with a value", setup: "var x sender = plain{l, s}", fun: "x.send"},
	{name: "nil interface", setup: "var x ticker", fun: "x.Tick"},
	{name: "embedded interface", fun: "wrapper{l}.Tick"},
	{name: "method expression of an interface", fun: "adder.Add", args: "l, s"},
	{name: "literal", fun: "func() { add(l, s); l.n++ }"},
	{name: "literal that reads and assigns a field", fun: "func() { add(l, s); l.n = l.n*2 + 1 }", asValue: waitsWithField},
	{name: "literal with parameters", fun: "func(to *Log, _ int, text string) { add(to, text+s) }", args: "l, 1, s"},
	{name: "variable with a literal", setup: "f := func(int8) { l.Add(s) }", fun: "f", args: "1", everywhere: "SF1603"},
	{name: "variable with a method value", setup: `f := sfc.Get[Log]("other").Add`, fun: "f", args: "s", everywhere: "SF1603"},
	{name: "package variable", fun: "hook", args: "l, 1", asValue: "SF1603"},
	{name: "element of a package variable", fun: "hooks[0]", args: "l, 1", asValue: "SF1603"},
	{name: "result of a call", fun: "adding(l)", args: "1", asValue: "SF1603"},
	{name: "library function", fun: "strings.ToUpper", args: "s"},
	{name: "library function with interfaces", fun: "fmt.Sprint", args: "s, 1"},
	{name: "library method", fun: "time.Second.String", results: true},
	{name: "time.Now", fun: "time.Now", results: true},
	{name: "time.Sleep", fun: "time.Sleep", args: "time.Minute"},
	{name: "time.AfterFunc", fun: "time.AfterFunc", args: "time.Minute, l.Tick", asValue: "SF1605"},
	{name: "delete", fun: "delete", args: "map[string]int{s: 1}, s"},
	{name: "clear", fun: "clear", args: "[]int{1}"},
	{name: "copy", fun: "copy", args: "[]byte{1}, s"},
	{name: "print", fun: "print", args: `""`},
	{name: "panic", fun: "panic", args: "s"},
	{name: "sfc.Delete", fun: "sfc.Delete", args: "l"},
	{name: "sfc.Exists", fun: "sfc.Exists", args: "l"},
	{name: "sfc.Get", fun: "sfc.Get[Log]", args: "s"},
	{name: "sfc.Caller", fun: "sfc.Caller", args: "ctx"},
	{name: "Key", fun: "l.Key", results: true},
	{name: "function outside", fun: "out.Send", args: "s"},
	{name: "function outside without parameters", fun: "out.Ping"},
	{name: "function outside with a context", fun: "out.SendWith", args: "ctx, s"},
	{name: "function outside with results", fun: "out.Count", args: "s"},
	{name: "variadic function outside", fun: "out.SendAll", args: "s, s"},
	{name: "variable outside", fun: "out.Hook", args: "s"},
}

// waitsWithField is the code for a literal that uses a field, and is refused only if it waits.
const waitsWithField = "SF1602"

// startForms are the statements that start a process. WAIT stands for a wait, or for nothing.
var startForms = map[string]string{
	"go":            "go FUN(ARGS)",
	"timer":         "time.AfterFunc(time.Minute, FUN)",
	"go_literal":    "go func() { WAIT FUN(ARGS) }()",
	"timer_literal": "time.AfterFunc(time.Minute, func() { WAIT FUN(ARGS) })",
}

// startPlaces are the places of such a statement, START. The script calls the function CELL, or the method.
var startPlaces = map[string]string{
	"function":        "func CELL(ctx context.Context, l *Log, s string) { START }",
	"method":          "func (l *Log) CELL(ctx context.Context, s string) { START }",
	"constructor":     `func CELL(ctx context.Context, _ *Log, s string) *Log { l := &Log{name: "made"}; START; return l }`,
	"process":         "func CELL(ctx context.Context, l *Log, s string) { go func() { l.Tick(); START }() }",
	"waiting process": "func CELL(ctx context.Context, l *Log, s string) { go func() { time.Sleep(time.Second); START }() }",
	"deferred call":   "func (l *Log) CELL(ctx context.Context, s string) { defer func() { START }(); l.n++ }",
}

const startImports = `package p

import (
	"context"
	"fmt"
	"strings"
	"time"

	"cases/out"

	"github.com/stateful-entities/sfc"
)

var _, _, _, _, _, _ = context.TODO, fmt.Sprint, strings.ToUpper, time.Now, out.ErrPlain, sfc.Error{}
`

// startDeclarations are what the callees need.
const startDeclarations = startImports + `
type counter struct{ count int }

func (c *counter) Count() { c.count++ }

//sfc:entity
type Log struct {
	counter
	name  string
	n     int
	lines []string
}

func NewLog(name string) *Log { return &Log{name: name} }
func (l *Log) Key() string    { return l.name }
func (l *Log) Add(s string)   { l.lines = append(l.lines, s+time.Now().Format(" 15:04:05")) }
func (l *Log) Tick()          { l.Add("tick") }
func (l *Log) Safe()          { tick0() }

func Reset()  { go out.Reset(context.Background()) }
func Report() { go func() { sfc.Get[Log]("other").Add(fmt.Sprint(out.Sent())) }() }

func tick0()                                      { sfc.Get[Log]("other").Tick() }
func tick()                                       { WAIT tick0() }
func tickAny[T any]()                             { WAIT tick0() }
func add(l *Log, s string)                        { WAIT l.Add(s) }
func addWith(_ context.Context, l *Log, s string) { WAIT l.Add(s) }
func addAll(l *Log, all ...string)                { WAIT l.Add(strings.Join(all, "+")) }
func addAny[T any](l *Log, v T)                   { WAIT l.Add(fmt.Sprint(v)) }
func measure(l *Log, s string) (int, bool)        { WAIT l.Add(s); return len(s), true }
func fails(l *Log) error                          { WAIT l.Tick(); return nil }
func both(l *Log, s string) (*Log, string)        { return l, s }
func adding(l *Log) func(int16)                   { return func(int16) { WAIT l.Tick() } }

var hook = func(l *Log, _ int32) { WAIT l.Count() }
var hooks = []func(*Log, int32){hook}

type plain struct {
	to   *Log
	text string
}

func (p plain) send()  { WAIT p.to.Add(p.text) }
func (p *plain) post() { WAIT p.to.Add(p.text) }

type boxed[T any] struct {
	to *Log
	v  T
}

func (b boxed[T]) send() { WAIT b.to.Add(fmt.Sprint(b.v)) }

type (
	outer   struct{ plain }
	holder  struct{ *Log }
	wrapper struct{ ticker }
	adder   interface{ Add(string) }
	ticker  interface{ Tick() }
	sender  interface{ send() }
)
`

// refusal returns the code with which a start of c must be refused, or "" if it must behave as in plain Go.
func (c callee) refusal(form, place string, waits bool) string {
	literal := strings.HasSuffix(form, "_literal")
	switch {
	case c.asValue == waitsWithField:
		if waits {
			return waitsWithField
		}
		return ""
	case cmp.Or(c.everywhere, c.asValue) == "SF1603" && strings.HasSuffix(place, "process"): // a goroutine shares the function
		return ""
	case c.name == "variable with a literal" && !literal: // the variable is only a name for the literal
		return ""
	case literal:
		return c.everywhere
	}
	return cmp.Or(c.everywhere, c.asValue)
}

// TestStartsEqualPlainGo checks that each statement that starts a process, at each place, with each kind of callee, with and without a
// wait, does what plain Go does, or is refused with the expected code.
func TestStartsEqualPlainGo(t *testing.T) {
	sample.Slow(t, "it compiles two thousand cells")
	var cases []*testCase
	names, codes := map[*testCase]string{}, map[*testCase]string{}
	for _, wait := range []string{"", "time.Sleep(time.Minute);"} {
		for _, form := range sample.Of(t, slices.Sorted(maps.Keys(startForms)), 1) {
			folder := fmt.Sprintf("starts/%s_%t", form, wait != "")
			for _, place := range sample.Of(t, slices.Sorted(maps.Keys(startPlaces)), 3) {
				for _, c := range callees {
					if form == "timer" && (c.args != "" || c.results) {
						continue
					}
					cell := fmt.Sprintf("Cell%d", len(cases))
					start := strings.NewReplacer("FUN", c.fun, "ARGS", c.args, "WAIT", wait).Replace(c.setup + "\n" + startForms[form])
					source := strings.NewReplacer("CELL", cell, "START", start).Replace(startPlaces[place])
					request := cell + " a text"
					if strings.HasPrefix(source, "func (l") {
						request = "Log/a " + cell + " text"
					}
					script := []string{"NewLog a", "NewLog other", "Reset", request, "get Log/a", "advance 1h", "Report"}
					x, err := program{startImports + source + "\n", script}.inFolder(folder, strings.ToLower(cell))
					require.NoError(t, err)
					x.files["declarations.go"] = strings.ReplaceAll(startDeclarations, "WAIT", wait)
					names[x], codes[x] = fmt.Sprintf("%s in a %s, %s: %s", folder, place, c.name, strings.TrimSpace(start)), c.refusal(form, place, wait != "")
					cases = append(cases, x)
				}
			}
		}
	}
	verdicts := judgeAll(t, cases)
	for _, x := range cases {
		if v := verdicts[x]; v.kind != codes[x] {
			t.Errorf("%s\nwant %q, got %q%s", names[x], codes[x], v.kind, v.text)
		}
	}
	t.Logf("%d cells", len(cases))
}
