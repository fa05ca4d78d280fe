// This file reads the pages of the queries that processes range over. To a process, reading a page
// is an outside call, so the read is stored, retried and canceled like any other outside call.

package process

import (
	"context"
	"errors"
	"reflect"
	"time"

	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/internal/workflow/page"
	"github.com/stateful-entities/sfc/ir"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
	"github.com/stateful-entities/sfc/runner/jsonvalue"
)

// A QueryStore is a [Store] whose processes can use sfc.Select.
type QueryStore interface {
	// Query returns a snapshot that includes all transactions of those processes that [Store.Process]
	// has returned so far. It may be called on any goroutine.
	Query(ctx context.Context, selections ...execution.Selection) (*execution.Snapshot, error)
}

// A pager reads pages from a store.
type pager struct {
	program *runner.Program
	codec   *jsonvalue.Codec
	store   QueryStore
}

// addQueries adds an outsidePackage for the functions that return the pages of queries, if the
// program has such functions.
func (c *caller) addQueries(store QueryStore, held bool) {
	p := &outsidePackage{
		Outside: execution.Outside{
			Package: "sfc", Timeout: defaultTimeout, Parallel: 4,
			Retries: execution.Retries{Backoff: 100 * time.Millisecond, MaxBackoff: 10 * time.Second},
		},
		held: held, attempts: map[callID]Attempts{}, delays: map[callID]*time.Timer{},
	}
	known := len(c.packages)
	for _, fn := range c.program.Funcs {
		if fn.Outside == ir.Select {
			c.packages[fn.Name] = p
		}
	}
	if len(c.packages) > known {
		p.pager = &pager{c.program, jsonvalue.For(c.program), store}
		c.all = append(c.all, p)
	}
}

// answer is like [caller.make] for a call that asks for a page. An attempt has no timeout, because
// the store limits the work for a page, and the next attempt would take just as long.
func (p *pager) answer(ctx context.Context, call execution.Call, a *answer) (unknown, fail error) {
	fn := p.program.Func(call.Function)
	frame, err := p.program.DecodeFrame(fn, call.Arguments)
	if err != nil {
		return nil, err
	}
	list := reflect.TypeOf(frame.Results()[0]).Elem()
	found, err := p.find(ctx, reflect.Zero(list.Elem()).Interface().(runner.Ref).EntityType(), frame.Args())
	if isUnavailable(err) {
		return err, nil
	}
	keys, final := page.Keys(found)
	if err != nil {
		final = err
	}
	references := reflect.MakeSlice(list, len(keys), len(keys))
	for i, key := range keys {
		references.Index(i).SetString(key)
	}
	if final != nil {
		a.final, a.text = true, final.Error()
	}
	a.results, fail = runner.Answer(p.program, fn, func(results []any) {
		reflect.ValueOf(results[0]).Elem().Set(references)
		*results[1].(*string) = found.Next
		*results[2].(*error) = final
	})
	return nil, fail
}

// find runs the query for one page. params has pointers to the arguments of an ir.Select function.
func (p *pager) find(ctx context.Context, ty *runner.EntityType, params []any) (execution.Found, error) {
	sel, err := page.Selection(p.codec, ty.Name, *params[0].(*string), *params[1].(*map[string]any), *params[2].(*string))
	if err != nil {
		return execution.Found{}, err
	}
	snapshot, err := p.store.Query(ctx, sel)
	if err != nil {
		return execution.Found{}, err
	}
	return snapshot.Select[0], nil
}

// isUnavailable reports whether err says that the store cannot answer at present. Every error
// without a code counts as such an error, as it does for a client's query.
func isUnavailable(err error) bool {
	coded, ok := errors.AsType[*sfc.Error](err)
	if !ok {
		return err != nil
	}
	return coded.Code == "Unavailable" || coded.Code == "Overloaded" || coded.Code == "DeadlineExceeded"
}
