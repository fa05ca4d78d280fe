// This file generates random programs with processes that sleep, call functions outside, start each other in all ways, keep
// what package variables point to, fail, panic and recover.

package conformance_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
)

// randomProcesses returns a package that starts three processes, and a script that lets time pass.
func randomProcesses(r *rand.Rand) program {
	g := &processGenerator{generator: generator{r: r}, shares: r.IntN(4) == 0}
	g.out(processHeader)
	g.start()
	for i := range 3 {
		g.function("func p%d(a, b *Log, x int) {\nn := &x\n*n++\n", i, true, "}\n")
	}
	for i := range helpers {
		for _, kind := range []string{"sleeps", "helps"} {
			if strings.Contains(g.text.String(), fmt.Sprintf("%s%d(a", kind, i)) { // the compiler leaves out what nothing calls
				g.function("func "+kind+"%d(a, b *Log, n *int) error {\n", i, kind == "sleeps", "return odd(*n)\n}\n")
			}
		}
	}
	script := []string{"NewLog a", "NewLog b", "Reset", "Log/a Start b"}
	for range 5 {
		script = append(script, fmt.Sprintf("advance %dm", 1+r.IntN(9)), "get Log/a", "get Log/b")
	}
	return program{g.text.String(), append(script, "advance 1000h", "Log/b Report")}
}

// helpers is the number of functions of each kind that processes call. A function calls only those with greater numbers.
const helpers = 3

const processHeader = `package p

import (
	"context"
	"errors"
	"fmt"
	"time"

	"cases/out"
)

type route struct {
	name string
	next *route
}

type fault struct{ code int }

func (f *fault) Error() string { return fmt.Sprint("fault ", f.code) }

var primary = &route{name: "primary"}

var backup = &route{"backup", primary}

var routes = []route{{name: "north"}, {name: "south"}}

var spare = &[]route{{name: "spare"}}[0]

var errBusy = &fault{1}

var known = map[string]error{"late": errors.New("late"), "lost": &fault{2}}

func routeTo(name string) *route {
	for i := range routes {
		if routes[i].name == name {
			return &routes[i]
		}
	}
	return spare
}

// nameOf tells constants by their identity.
func nameOf(r *route) string {
	names := map[*route]string{primary: "p", backup: "b", routeTo("north"): "n", routeTo("south"): "s", spare: "x"}
	return names[r] + r.name
}

func kindOf(err error) string {
	var e *out.Error
	return fmt.Sprint(err, errors.Is(err, errBusy), errors.Is(err, errOdd), errors.Is(err, known["late"]), errors.Is(err, known["lost"]),
		errors.Is(err, out.ErrDeclined), errors.Is(err, out.ErrPlain), errors.Is(err, out.ErrLimit), errors.As(err, &e) && e == out.ErrDeclined)
}

type adder interface{ Add(what ...any) }

type ticker interface{ Tick() }

type note struct {
	to *Log
	n  int
}

func (n note) send() { n.to.Add("note", n.n) }

func (n note) late() {
	time.Sleep(time.Minute)
	n.send()
}

func tell[T any](l *Log, v T) { l.Add("tell", v) }

func Reset() { go out.Reset(context.Background()) }

var errOdd = errors.New("odd")
var errEmpty = errors.New("empty")

func odd(n int) error {
	if n%%2 == 0 {
		return nil
	}
	return errOdd
}

// twice calls f until it succeeds, but not more than twice.
func twice(f func() error) error {
	err := f()
	if err != nil {
		err = f()
	}
	return err
}

//sfc:entity
type Log struct {
	name  string
	n     int
	lines []string
}

func NewLog(name string) *Log { return &Log{name: name, n: 20} }

func (l *Log) Key() string { return l.name }

func (l *Log) Report() { go func() { l.Add(out.Sent()) }() }

func (l *Log) Tick() { l.n++ }

//sfc:internal
func (l *Log) Declined(err error) bool { return errors.Is(err, out.ErrPlain) || errors.Is(err, errBusy) }

//sfc:internal
func (l *Log) Add(what ...any) { l.lines = append(l.lines, fmt.Sprint(what...)) }

func (l *Log) Take(n int) (left int, err error) {
	if l.n -= n; l.n < 0 {
		err = errEmpty
	}
	return l.n, err
}

func (l *Log) Put(n int) int {
	if l.n += n; l.n%%5 == 0 {
		panic(fmt.Sprint("put ", l.n))
	}
	return l.n
}
`

type processGenerator struct {
	generator
	shares bool // processes use the variable n of those that start them. Most of these programs are refused, or get goroutines
}

// start generates the method that starts everything. Each of its timers is one line, which an upgrade may move, change or drop.
func (g *processGenerator) start() {
	g.out("\nfunc (l *Log) Start(other *Log) {\ngo p0(l, other, 0)\ngo p1(other, l, 1)\n")
	g.out("time.AfterFunc(time.Minute, func() { p2(l, l, 2) })\n")
	for range 2 + g.r.IntN(3) {
		body := g.pick([]string{
			"l.n += %d", "l.Add(%d); other.Tick()", "other.n -= %d", "_ = twice(func() error { l.Add(%d); return nil })",
			"time.Sleep(5 * time.Minute); l.Add(%d)", "time.AfterFunc(time.Minute, func() { l.n += %d })",
		})
		g.out("time.AfterFunc(%d*time.Minute, func() { "+body+" })\n", 1+g.r.IntN(20), 1+g.r.IntN(99))
	}
	g.out("}\n")
}

// starts generates a statement that starts a process, in one of the ways that Go has.
func (g *processGenerator) starts(log string, k int) {
	m := g.captured()
	g.out(g.pick([]string{
		"go %[1]s.Add(%[2]d, %[3]s)", "go adder(%[1]s).Add(%[2]d, %[3]s)", "go (*Log).Add(%[1]s, %[2]d, %[3]s)", "go tell(%[1]s, %[2]d+%[3]s)",
		"go note{%[1]s, %[2]d + %[3]s}.send()", "go note{%[1]s, %[2]d + %[3]s}.late()", "go out.Send(fmt.Sprint(%[1]s.Key(), %[2]d, %[3]s))",
		"go func(s string) { out.Send(s) }(fmt.Sprint(%[1]s.Key(), %[2]d, %[3]s))", "defer func() { go tell(%[1]s, %[2]d+%[3]s); %[1]s.Tick() }()",
		"time.AfterFunc(time.Duration(%[2]d+%[3]s%%2)*time.Minute, ticker(%[1]s).Tick)", "time.AfterFunc(%[2]d*time.Minute, note{%[1]s, %[3]s}.late)",
		"time.AfterFunc(%[2]d*time.Minute, func() { %[1]s.Add(out.Echo(%[3]s)) })",
	})+"\n%[1]s.Add(%[3]s)\n", log, k, m) // if a process fails, what it has started since its last request waits for the retry
}

// keeps generates statements that keep a pointer or an error of a package variable across a wait, and then tell which it is.
func (g *processGenerator) keeps(log string, k int) {
	v, wait := g.fresh(), g.pick([]string{"time.Sleep(4 * time.Minute)", "out.Send(\"wait\")"})
	value, show := g.pick([]string{"primary", "backup", "backup.next", `routeTo("north")`, `routeTo("south")`, "spare", `&route{name: "new"}`}), "nameOf(%s)"
	switch g.r.IntN(4) {
	case 0:
		value, show = g.pick([]string{"error(errBusy)", "errOdd", `known["late"]`, `known["lost"]`, `fmt.Errorf("so %w", errBusy)`, "error(&fault{1})",
			"out.Wrap(errOdd)", "out.Wrap(errBusy)", `out.Wrap(known["late"])`, "out.Wrap(out.ErrDeclined)"}), "kindOf(%s)"
	case 1:
		value, show = fmt.Sprintf("out.Charge(context.Background(), *n+%d)", k), "kindOf(%[1]s), out.Kind(%[1]s), "+log+".Declined(%[1]s)"
	case 2:
		value, show = fmt.Sprintf("out.CardOf(*n + %d)", k), "%[1]s.Network == out.Visa, %[1]s.Network.IsLocal(), out.NameOf(%[1]s.Network), out.NameOf(out.Visa)"
	}
	g.out("%s := %s\n%s\n%s.Add(%s)\n", v, value, wait, log, fmt.Sprintf(show, v))
}

// captured returns the name of a variable for a process that starts next. It has the value of n.
func (g *processGenerator) captured() string {
	if g.shares {
		return "*n"
	}
	m := g.fresh()
	g.out("%s := *n\n", m)
	return m
}

// function generates the function with the number i. It may sleep if waits is set.
func (g *processGenerator) function(begin string, i int, waits bool, end string) {
	g.out("\n"+begin, i)
	g.statements(i, waits, 0)
	g.out("%s", end)
}

func (g *processGenerator) statements(i int, waits bool, depth int) {
	for range 2 + g.r.IntN(4) {
		g.statement(i, waits, depth)
	}
}

func (g *processGenerator) statement(i int, waits bool, depth int) {
	log, k := g.pick([]string{"a", "b"}), 1+g.r.IntN(9)
	inner := func(begin, end string) {
		g.out("%s\n", begin)
		g.statements(i, waits, depth+1)
		g.out("%s\n", end)
	}
	x := g.r.IntN(17)
	if depth == 2 {
		x %= 10
	}
	if g.chance(.3) {
		x = -1
	}
	switch x {
	case -1:
		if waits && g.chance(.6) {
			g.keeps(log, k)
		} else {
			g.starts(log, k)
		}
	case 0, 1:
		if waits {
			g.out("time.Sleep(%d * time.Minute)\n", k-1)
		} else { // only a function that uses an entity is a request
			m := g.captured()
			g.out("%[1]s.Add(\"timer\")\ntime.AfterFunc(%[2]d*time.Minute, func() { %[1]s.Add(%[2]d, %[3]s) })\n", log, k, m)
		}
	case 2, 3:
		g.out("%s.Add(%d, *n, time.Now().Format(\" 15:04\"))\n", log, g.r.IntN(1000))
	case 4:
		g.out("if left, err := %s.Take(%d); err != nil {\n%s.Add(left, err)\n}\n", log, k, log)
	case 5, 6:
		g.out("*n += %s.Put(%d)\n", log, k)
	case 7, 8, 9:
		if i+1 < helpers {
			kind := "helps"
			if waits {
				kind = g.pick([]string{"helps", "sleeps"})
			}
			g.out("%s.Add(%s%d(a, b, n))\n", log, kind, i+1+g.r.IntN(helpers-i-1))
		}
	case 10:
		if f := g.fresh(); g.chance(.3) {
			inner("var "+f+" []func()\nfor range 2 {\n"+f+" = append("+f+", func() {", "})\n}\nfor _, f := range "+f+" {\nf()\n}")
		} else {
			inner("for range 2 {", "}")
		}
	case 11:
		inner("if *n%2 == 0 {", "}")
	case 12:
		f, m := g.fresh(), g.captured()
		g.out("go func() { %s.Add(%s); %s.Put(%d) }()\nfor %s := range 2 {\ndefer func() { %s.Add(%s, recover()) }()\n}\n", log, m, log, k, f, log, f)
	case 13, 14:
		inner("func() {\ndefer func() { "+log+".Add(recover()) }()", "}()")
	default:
		f := g.fresh()
		if g.chance(.3) {
			inner(log+".Add(twice(func() error {", "*n++\nreturn odd(*n)\n}))")
		} else {
			inner(f+" := func() error {", "return odd(*n)\n}\n"+log+".Add("+f+"())")
		}
	}
}
