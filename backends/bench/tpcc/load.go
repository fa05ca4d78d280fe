// This file creates the entities that the benchmark begins with.

package tpcc

import (
	"context"

	"golang.org/x/sync/errgroup"

	"github.com/stateful-entities/sfc/internal/http/api"
)

// batch is the number of entities that one request creates. It keeps within the default limits of requests on every target.
const batch = 100

// past is an order that was placed before the benchmark began. It is an argument of the function LoadOrders.
type past struct {
	Customer string
	Stocks   []string
	Open     bool
}

// load creates the entities. The program must not have any yet.
func (b *benchmark) load(ctx context.Context) error {
	if err := b.batches(ctx, b.Items, func(first, last int) api.Request {
		return api.Request{Name: "LoadItems", Args: []any{first, last}}
	}); err != nil {
		return err
	}
	for w := 1; w <= b.Warehouses; w++ {
		if err := b.call(ctx, api.Request{Name: "LoadWarehouse", Args: []any{w}}); err != nil {
			return err
		}
		if err := b.batches(ctx, b.Items, func(first, last int) api.Request {
			var items []int
			for i := first; i <= last; i++ {
				items = append(items, i)
			}
			return api.Request{Name: "LoadStock", Args: []any{w, items}}
		}); err != nil {
			return err
		}
		g, ctx := errgroup.WithContext(ctx)
		for d := 1; d <= districts; d++ {
			g.Go(func() error { return b.loadDistrict(ctx, w, d) })
		}
		if err := g.Wait(); err != nil {
			return err
		}
	}
	return nil
}

// batches sends a request for each batch of the numbers 1 to n.
func (b *benchmark) batches(ctx context.Context, n int, request func(first, last int) api.Request) error {
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(parallel)
	for first := 1; first <= n; first += batch {
		g.Go(func() error { return b.call(ctx, request(first, min(first+batch-1, n))) })
	}
	return g.Wait()
}

// loadDistrict creates the customers of a district, and an order of each of them. The last 30 % of the orders are open.
func (b *benchmark) loadDistrict(ctx context.Context, w, d int) error {
	r := b.random(-(w*districts + d))
	byName := make([][]int, b.names())
	for c := 1; c <= b.Customers; c++ {
		name := c - 1
		if name >= len(byName) {
			name = uneven(r, 255, chooseNameLoad, 0, len(byName)-1)
		}
		byName[name] = append(byName[name], c)
	}
	for name, ids := range byName {
		if err := b.call(ctx, api.Request{Name: "LoadCustomers", Args: []any{key(w, d), d, surname(name), ids}}); err != nil {
			return err
		}
	}
	var orders []past
	for n, c := range r.Perm(b.Customers) {
		o := past{Customer: key(w, d, c+1), Open: n >= b.delivered()}
		for range between(r, 5, 15) {
			o.Stocks = append(o.Stocks, key(w, between(r, 1, b.Items)))
		}
		if orders = append(orders, o); len(orders) == batch || n == b.Customers-1 {
			if err := b.call(ctx, api.Request{Name: "LoadOrders", Args: []any{key(w, d), orders}}); err != nil {
				return err
			}
			orders = nil
		}
	}
	return nil
}

// delivered returns how many orders of a district are delivered when the benchmark begins.
func (s Size) delivered() int { return s.Customers * 7 / 10 }
