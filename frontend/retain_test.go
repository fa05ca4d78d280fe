// This file tests what a program keeps for the process code of its earlier versions.

package frontend

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/ir"
)

const retaining = `package p
import ("context"; "errors"; "time")
var ErrLate = errors.New("late")
type Step interface{ Do() }
type nap struct{}
func (nap) Do() { time.Sleep(1) }
type Cart struct{ n int }
func (c *Cart) checkout() { c.n++ }
//sfc:entity
type Order struct { id string; Cart }
func NewOrder(id string, _ interface{ Cents() int }) *Order { o := &Order{id: id}; return o }
func (o *Order) Key() string { return o.id }
func (o *Order) Start() { notify(o) }
func (o *Order) fail(ctx context.Context) { o.n = 0 }
func (o *Order) wait() { time.Sleep(1) }
func notify(o *Order) { go func() { time.Sleep(1); o.Start() }() }
func transfer(o *Order) { notify(o) }
func generic[T any]() {}
`

func TestRetain(t *testing.T) {
	t.Parallel()
	m := newTestModule(t, map[string]string{
		"p/p.go": retaining,
		"money/m.go": "package money\nfunc Book() {}\ntype Euro int\nfunc (Euro) Cents() int { return 100 }\n" +
			"//sfc:entity\ntype Ledger struct{ id string }\nfunc (l *Ledger) Key() string { return l.id }\nfunc NewLedger() *Ledger { return &Ledger{`l`} }\n",
		"bank/b.go": "package bank\nimport (\"errors\"; \"os\")\nvar ErrDeclined = errors.New(`no`)\ntype Error struct{}\nfunc (*Error) Error() string { return `` }\n" +
			"func Refund() error { return os.Remove(``) }\nvar Charge = Refund\n",
	})
	o := Options{Dir: m.dir, Pattern: "./p", Outside: []string{"example.com/app/bank", "example.org/decimal"}}
	with := func(names ...string) *ir.Program {
		o.Retain = append([]string{
			"package example.com/app/money", "package example.com/app/bank", "package example.org/decimal", "package example.com/app/p",
			"package example.com/app/gone", "func gone", "type Gone", "func generic", "var transfer",
		}, names...)
		r, err := Compile(o)
		require.NoError(t, err)
		return r.Program
	}
	plain := m.program(t, "p")
	names := []string{
		"func Order.fail", "func Order.checkout", "func (*Order).wait", "func transfer", "func notify", "func money.Book", "func Cart.checkout",
		"func bank.Refund", "func bank.Charge", "func decimal.Half", "var ErrLate", "var bank.ErrDeclined", "type bank.Error", "type Step", "type nap",
	}
	p := with(names...)
	for _, entry := range append(names, "func nap.Do", "func bank.Error.Error") {
		kind, name, _ := strings.Cut(entry, " ")
		require.NotNil(t, map[string]any{"func": p.Func(name), "var": p.Var(name), "type": p.Type(name)}[kind], entry)
	}
	require.Contains(t, p.Outside, &ir.Outside{Path: "example.com/app/bank", Errors: []string{"ErrDeclined"}, Types: []string{"Error"}, Exported: true})
	require.Nil(t, p.Type("money.Euro"), "clients could send it")
	for _, f := range p.Funcs {
		if was := plain.Func(f.Name); was != nil || f.Exported {
			require.Equal(t, was, f)
		}
	}

	o.Previous, o.Outside = p, nil
	p = with("func Order.fail[context]", "func bank.Refund")
	require.NotNil(t, p.Func("Order.fail[context]"))
	require.Nil(t, p.Func("bank.Refund"))
}

func TestLiteralsOfTheInitialisationHaveTheirFiles(t *testing.T) {
	t.Parallel()
	p := newTestModule(t, map[string]string{
		"p/a.go": "package p\nfunc Run() { b(); c() }\n",
		"p/b.go": "package p\nvar b, c func() = func() {}, nil\n",
		"p/c.go": "package p\nfunc init() { c = func() {} }\n",
	}).program(t, "p")
	require.Equal(t, "p/b.go", p.Func("init$1").File)
	require.Equal(t, "p/c.go", p.Func("init$2").File)
}
