// This file provides the package that generated test programs call outside, and upgrades such programs while they wait.

package conformance_test

import (
	"fmt"
	"hash/fnv"
	"math/rand/v2"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stateful-entities/sfc/conformance/driver"
	"github.com/stateful-entities/sfc/frontend"
	"github.com/stateful-entities/sfc/ir"
)

const outsidePath = "cases/out"

const outsideSource = `package out

import (
	"context"
	"errors"
	"fmt"
	"slices"
)

var sent []string

func Reset(context.Context) { sent = nil }

// Sent returns what was sent, in sorted order: Go leaves the order of goroutines open.
func Sent() []string { return slices.Sorted(slices.Values(sent)) }

func Send(text string)                         { sent = append(sent, text) }
func SendWith(ctx context.Context, s string)   { Send(s) }
func SendAll(texts ...string)                  { sent = append(sent, texts...) }
func Count(text string) int                    { Send(text); return len(text) }
func Ping()                                    { Send("ping") }
func Echo(n int) int                           { return n }

var Hook = Send

type Error struct{ Code string }

func (e *Error) Error() string { return e.Code }

type Limit int

func (l Limit) Error() string { return fmt.Sprint("limit ", int(l)) }

var (
	ErrDeclined = &Error{"declined"}
	ErrPlain    = errors.New("plain")
	ErrLimit    = Limit(7)
)

func Charge(_ context.Context, n int) error {
	all := []error{nil, ErrDeclined, ErrPlain, ErrLimit, &Error{"declined"}, fmt.Errorf("card: %w", ErrDeclined), errors.Join(ErrLimit, ErrPlain)}
	return all[(n%7+7)%7]
}

func Kind(err error) string {
	var e *Error
	return fmt.Sprint(errors.Is(err, ErrDeclined), errors.Is(err, ErrPlain), errors.Is(err, ErrLimit), errors.As(err, &e))
}

func Wrap(err error) error { return fmt.Errorf("%w: %w", ErrLimit, err) }

type Network struct{ Name string }

func (n *Network) IsLocal() bool { return n == &Others[0] }

type Card struct{ Network *Network }

var (
	Visa   = &Network{"visa"}
	Others = []Network{{"local"}, {"other"}}
)

func CardOf(n int) *Card { return &Card{[]*Network{Visa, &Others[0], &Others[1], {"visa"}}[n&3]} }

func NameOf(n *Network) string { return fmt.Sprint(n.Name, n == Visa, n == &Others[1]) }
`

// linked returns an entry for the last argument of [driver.ServeLinked], which links p with the package outside as a bundle does.
func linked(p *ir.Program) string {
	if len(p.Outside) == 0 {
		return ""
	}
	var functions, errs, variables string
	for _, f := range p.Funcs {
		if strings.HasPrefix(f.Outside, outsidePath) {
			functions += fmt.Sprintf("%q: %[1]s, ", f.Name)
		}
	}
	for _, name := range p.Outside[0].Errors {
		errs += fmt.Sprintf("%q: %[1]s, ", "out."+name)
	}
	for _, v := range p.Vars {
		if _, name, ok := ir.Linked(p, v); ok {
			variables += fmt.Sprintf("%q: &out.%s, ", v.Name, name)
		}
	}
	return fmt.Sprintf("%q: {Functions: map[string]any{%s}, Errors: map[string]error{%s}, Variables: map[string]any{%s}, ErrorTypes: %s},\n",
		p.ID, functions, errs, variables, `map[string]error{"ptr out.Error": (*out.Error)(nil), "out.Limit": out.Limit(0)}`)
}

// An upgrade is an edited version of a random program with processes. The edits are in code that has run by the time of the upgrade,
// or do not change what the program does. So the processes must go on as in the first version, unless the upgrade is refused.
type upgrade struct {
	source     string
	lossy      bool // a function literal was changed or dropped, so a refusal may be right
	successors map[string]string
}

var (
	startMethod = regexp.MustCompile(`(?s)func \(l \*Log\) Start\(other \*Log\) \{\n(.*?)\n\}\n`)
	lastNumber  = regexp.MustCompile(`\d+(\D*)$`)
)

// upgradeOf returns an upgrade of p that depends only on its script, or nil if p is no random program with processes.
func upgradeOf(p program) *upgrade {
	at := startMethod.FindStringSubmatchIndex(p.source)
	if at == nil {
		return nil
	}
	h := fnv.New64a()
	fmt.Fprint(h, p.script)
	r := rand.New(rand.NewPCG(h.Sum64(), 1))
	u, lines := &upgrade{}, strings.Split(p.source[at[2]:at[3]], "\n")
	if i := len(lines) - 1; strings.Contains(lines[i], "AfterFunc") && r.IntN(2) == 0 {
		u.lossy, lines[i] = true, lastNumber.ReplaceAllString(lines[i], "100$1")
	} else {
		lines = append(lines, `time.AfterFunc(time.Minute, func() { l.n += 100 })`)
	}
	r.Shuffle(len(lines), func(i, j int) { lines[i], lines[j] = lines[j], lines[i] })
	u.source = strings.Replace(p.source[:at[2]]+strings.Join(lines, "\n")+p.source[at[3]:],
		`{{name: "north"}, {name: "south"}}`, `{{name: "west"}, {name: "south"}, {name: "north"}}`, 1)
	return u
}

// generate compiles the upgrade of c, whose first version is old, in the module in dir.
func (u *upgrade) generate(t testing.TB, dir string, c *testCase, old *ir.Program) (variant, error) {
	name := c.name + "_next"
	for file := range c.files {
		write(t, filepath.Join(dir, name, file), u.source)
	}
	r, err := frontend.Compile(frontend.Options{Dir: dir, Pattern: "./" + name, Outside: []string{outsidePath}})
	if err != nil {
		return variant{}, fmt.Errorf("the upgrade: %w", err)
	}
	before, after := ir.Analyze(old), ir.Analyze(r.Program)
	u.successors = map[string]string{}
	for _, f := range old.Funcs {
		u.successors[f.Name] = ir.Successor(before, after, f.Name)
	}
	return generate(name, r.Program)
}

// check plays the script of c with the upgrade at its first advance. want is what plain Go gives without the upgrade.
func (u *upgrade) check(t testing.TB, programs *process, c *testCase, functions map[string][]parameter, want record) {
	to := &driver.Upgrade{Program: c.name + "_next", Successors: u.successors}
	programs.ask(t, line{Request: driver.Request{Op: "start", Program: c.name, Driver: "direct", Upgrade: to}})
	got := play(t, programs, c.name, c, functions)
	requireEqual(t, c, want, got, "upgraded")
	if i := slices.IndexFunc(got.answers, func(a driver.Answer) bool { return a.Output != "" }); i >= 0 && !u.lossy {
		t.Errorf("the upgrade is refused without need: %s", got.answers[i].Output)
	}
}
