// This file sends the mix of transactions.

package tpcc

import (
	"context"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"
	"golang.org/x/sync/errgroup"

	"github.com/stateful-entities/sfc/internal/http/api"
)

// A Kind is one of the five transactions.
type Kind int

// The transactions.
const (
	NewOrder Kind = iota
	Payment
	OrderStatus
	Delivery
	StockLevel
	kinds
)

// String returns the transaction's name in the benchmark.
func (k Kind) String() string {
	return [...]string{"New-Order", "Payment", "Order-Status", "Delivery", "Stock-Level"}[k]
}

// shares are the percentages of the transactions (clause 5.2.3).
var shares = [kinds]int{45, 43, 4, 4, 4}

// A Result is what a run has measured.
type Result struct {
	Elapsed   time.Duration
	Kills     int                            // how often the program was killed
	Cancelled int                            // orders with an item that does not exist, which had no effect
	Latencies [kinds]*hdrhistogram.Histogram // in microseconds, without cancelled orders
}

// PerMinute returns how many new orders the program has taken each minute. Cancelled ones do not count.
func (r *Result) PerMinute() float64 {
	return float64(r.Latencies[NewOrder].TotalCount()) / r.Elapsed.Minutes()
}

// run sends requests with the given number of clients, one after another each, until the time is over.
func (b *benchmark) run(ctx context.Context, clients int, during time.Duration) (*Result, error) {
	r := &Result{}
	for k := range r.Latencies {
		r.Latencies[k] = hdrhistogram.New(1, time.Minute.Microseconds(), 3)
	}
	var guard sync.Mutex
	g, ctx := errgroup.WithContext(ctx)
	start := time.Now()
	for i := range clients {
		t := &terminal{b.Size, b.random(i), 1 + i%b.Warehouses, 1 + i/b.Warehouses%districts}
		g.Go(func() error {
			for began := time.Now(); began.Sub(start) < during; began = time.Now() {
				kind, request := t.next()
				err := b.call(ctx, request)
				cancelled := kind == NewOrder && isMissing(err)
				if err != nil && !cancelled {
					return err
				}
				took := time.Since(began)
				guard.Lock()
				if cancelled {
					r.Cancelled++
				} else {
					// The value is in range, so there is no error.
					_ = r.Latencies[kind].RecordValue(min(took, time.Minute).Microseconds())
				}
				guard.Unlock()
			}
			return nil
		})
	}
	err := g.Wait()
	r.Elapsed = time.Since(start)
	return r, err
}

// A terminal generates the requests of one client, which belongs to a warehouse and to one of its districts.
type terminal struct {
	size      Size
	random    *rand.Rand
	warehouse int
	district  int
}

// next returns the next request.
func (t *terminal) next() (Kind, api.Request) {
	kind := NewOrder
	for n := t.random.IntN(100); n >= shares[kind]; kind++ {
		n -= shares[kind]
	}
	switch kind {
	case NewOrder:
		return kind, api.Request{Type: "Customer", Key: t.customer(t.warehouse, t.anyDistrict()), Name: "Order", Args: []any{t.lines()}}
	case Payment:
		at := t.anyDistrict()
		w, d := t.warehouse, at
		if t.random.IntN(100) < 15 { // a customer of another warehouse
			w, d = t.otherWarehouse(), t.anyDistrict()
		}
		r := t.byNameOrNumber(w, d)
		r.Name, r.Args = "Pay", []any{key(t.warehouse, at), between(t.random, 1_00, 5000_00)}
		return kind, r
	case OrderStatus:
		r := t.byNameOrNumber(t.warehouse, t.anyDistrict())
		r.Name = "LastOrder"
		return kind, r
	case Delivery:
		return kind, api.Request{Type: "Warehouse", Key: key(t.warehouse), Name: "Deliver", Args: []any{between(t.random, 1, 10)}}
	default:
		return kind, api.Request{Type: "District", Key: key(t.warehouse, t.district), Name: "StockLevel", Args: []any{between(t.random, 10, 20)}}
	}
}

func (t *terminal) anyDistrict() int { return between(t.random, 1, districts) }

// otherWarehouse returns another warehouse than the terminal's own, if there is one.
func (t *terminal) otherWarehouse() int {
	if t.size.Warehouses == 1 {
		return t.warehouse
	}
	return 1 + (t.warehouse-1+between(t.random, 1, t.size.Warehouses-1))%t.size.Warehouses
}

func (t *terminal) customer(w, d int) string {
	return key(w, d, uneven(t.random, 1023, chooseCustomer, 1, t.size.Customers))
}

// byNameOrNumber returns a request to a customer of a district, who is chosen by last name in 60 % of the cases.
func (t *terminal) byNameOrNumber(w, d int) api.Request {
	if t.random.IntN(100) < 60 {
		return api.Request{Type: "Surname", Key: key(w, d) + "-" + surname(uneven(t.random, 255, chooseName, 0, t.size.names()-1))}
	}
	return api.Request{Type: "Customer", Key: t.customer(w, d)}
}

// wanted is a line of an order, as an argument of Customer.Order.
type wanted struct {
	Stock    string
	Supplier *string
	Pieces   int
}

// lines returns the lines of an order. In 1 % of the orders, the last item does not exist.
func (t *terminal) lines() []wanted {
	lines := make([]wanted, between(t.random, 5, 15))
	for i := range lines {
		item := uneven(t.random, 8191, chooseItem, 1, t.size.Items)
		lines[i] = wanted{Stock: key(t.warehouse, item), Pieces: between(t.random, 1, 10)}
		if t.size.Warehouses > 1 && t.random.IntN(100) == 0 {
			supplier := key(t.otherWarehouse(), item)
			lines[i].Supplier = &supplier
		}
	}
	if t.random.IntN(100) == 0 {
		lines[len(lines)-1] = wanted{Stock: key(t.warehouse, t.size.Items+1), Pieces: 1}
	}
	return lines
}
