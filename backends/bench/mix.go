// This file generates the requests of the workloads.

package bench

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"sync"

	"github.com/stateful-entities/sfc/backends/bench/plan"
	"github.com/stateful-entities/sfc/backends/bench/plan/ledger"
)

// A kind says what a request does.
type kind uint8

const (
	read     kind = iota // returns all fields of an account
	update               // sets one field
	transfer             // moves money between two accounts
	kinds                // number of kinds
)

// An operation is one request.
type operation struct {
	kind   kind
	a, b   int // indexes of accounts; a transfer goes from a to b
	field  int
	value  string
	amount int
}

// writeArguments writes the arguments of the operation as a JSON array. If another account is among them, its key is
// prefix followed by the account's name.
func (o *operation) writeArguments(b *bytes.Buffer, x *records, prefix string) {
	switch o.kind {
	case update:
		fmt.Fprintf(b, `[%d,"%s"]`, o.field, o.value)
	case transfer:
		fmt.Fprintf(b, `["%s%s",%d]`, prefix, x.names[o.b], o.amount)
	case read:
		b.WriteString("[]")
	}
}

// shares maps each workload to the percentage of each kind of request.
var shares = map[string][kinds]int{
	plan.YCSBA:    {read: 50, update: 50},
	plan.YCSBB:    {read: 95, update: 5},
	plan.Transfer: {transfer: 100},
	plan.Mixed:    {read: 45, update: 45, transfer: 10},
}

// Amounts of money, as in YCSB+T. Each account starts with a balance of deposit, and a transfer moves at most
// maxAmount.
const (
	deposit   = 10_000
	maxAmount = 10
)

// records contains the names of all accounts and a supply of values for their fields. All names have the same length.
// The values are created in advance, so that generating a request takes little time.
type records struct {
	names  []string
	values []string
	atOnce int // number of goroutines in each
}

func newRecords(accounts, field int, seed uint64) *records {
	r := rand.New(rand.NewPCG(seed, 0))
	x := &records{names: make([]string, accounts), values: make([]string, 1024), atOnce: 64}
	for i := range x.names {
		x.names[i] = fmt.Sprintf("user%08d", i)
	}
	for i := range x.values {
		x.values[i] = randomText(r, field)
	}
	return x
}

// randomText returns n printable ASCII characters that need no escaping in JSON.
func randomText(r *rand.Rand, n int) string {
	const letters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789 -"
	b := make([]byte, n)
	for i := range b {
		b[i] = letters[r.IntN(len(letters))]
	}
	return string(b)
}

// fields returns the initial fields of an account.
func (x *records) fields(r *rand.Rand) (f [ledger.Fields]string) {
	for i := range f {
		f[i] = x.values[r.IntN(len(x.values))]
	}
	return f
}

// each calls do for every account, concurrently, until a call fails.
func (x *records) each(ctx context.Context, seed uint64, do func(ctx context.Context, name string, r *rand.Rand) error) error {
	workers := x.atOnce
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	var wg sync.WaitGroup
	for w := range workers {
		r := rand.New(rand.NewPCG(seed, uint64(w)))
		wg.Go(func() {
			for i := w; i < len(x.names) && ctx.Err() == nil; i += workers {
				if err := do(ctx, x.names[i], r); err != nil {
					cancel(err)
				}
			}
		})
	}
	wg.Wait()
	return context.Cause(ctx)
}

// A generator generates the requests of one client. Two generators with the same seed and stream generate the same
// requests.
type generator struct {
	shares  [kinds]int
	records *records
	random  *rand.Rand
	choose  chooser
}

func newGenerator(w string, x *records, keys func(*rand.Rand) chooser, seed, stream uint64) *generator {
	r := rand.New(rand.NewPCG(seed, stream))
	return &generator{shares[w], x, r, keys(r)}
}

func (g *generator) next(o *operation) {
	o.kind, o.a = g.kind(), g.choose(g.random)
	switch o.kind {
	case update:
		o.field, o.value = g.random.IntN(ledger.Fields), g.records.values[g.random.IntN(len(g.records.values))]
	case transfer:
		o.b, o.amount = g.choose(g.random), 1+g.random.IntN(maxAmount)
		if o.b == o.a {
			o.b = (o.a + 1) % len(g.records.names)
		}
	}
}

func (g *generator) kind() kind {
	percent := g.random.IntN(100)
	for k, share := range g.shares {
		if percent -= share; percent < 0 {
			return kind(k)
		}
	}
	panic("shares are not 100 percent")
}
