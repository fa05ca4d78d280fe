// This file offers the evaluation of queries to backends outside this module.

// Package where filters entities by CEL expressions over their fields (Common Expression Language,
// cel.dev), and orders, groups and sums them:
//
//	Balance > 10 && owner.startsWith("a")
//	lines.exists(l, l.item == "pen" && l.count >= 2)
//
// The manual describes the language, in docs/guides/queries.md.
package where

import (
	"context"

	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/internal/query"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
	"github.com/stateful-entities/sfc/runner/jsonvalue"
)

// Limits of filters.
const (
	MaxLength = query.MaxLength // of an expression, in bytes
	MaxCost   = query.MaxCost   // per entity, in CEL's units: about one per operation
)

// Limits on the work for one query. When a query reaches one of these limits, a selection that has
// a Limit ends after the current entity. Such a selection always examines at least one entity.
const (
	MaxLooked = query.MaxLooked // entities examined
	MaxWork   = query.MaxWork   // total cost of the filters in CEL's units
	MaxFound  = query.MaxFound  // total length of the returned states, in bytes
)

// Memory answers a query from the entities in m. position is the position of the last request whose
// effects are in m. The caller must not change m meanwhile. Errors are of type *sfc.Error, unless
// ctx has ended.
func Memory(ctx context.Context, p *runner.Program, m *runner.Memory, position uint64, selections []execution.Selection) (*execution.Snapshot, error) {
	return query.Memory(ctx, p, m, position, selections)
}

// A Filter is a compiled expression for the states of one entity type. It may be used concurrently.
type Filter struct{ compiled *query.Expression }

// Compile compiles an expression. Errors have the code InvalidArgument and quote the expression.
func Compile(_ *jsonvalue.Codec, ty *runner.EntityType, text string) (*Filter, *sfc.Error) {
	compiled, fail := query.Compile(ty, text)
	if fail != nil {
		return nil, fail
	}
	return &Filter{compiled}, nil
}

// Match reports whether the filter is true for a state, which is given as JSON. It also returns the
// cost of the evaluation. An error has the code InvalidArgument and mentions name, which is the
// name of the entity.
func (f *Filter) Match(name string, state []byte) (ok bool, cost uint64, fail *sfc.Error) {
	return f.compiled.Match(name, state)
}

// A Condition compares a field with a value. A condition of a filter is true for every entity that
// matches the filter.
type Condition struct {
	Field string
	Op    string // ==, <, <=, > or >=
	Value any    // int64, uint64, float64, string, bool or time.Time
}

// Conditions returns comparisons that make up the whole filter or are joined by && in it. It leaves
// out a comparison if a null value of its field would make the query fail.
func (f *Filter) Conditions() (list []Condition) {
	f.compiled.Conditions(func(field, op string, value any) { list = append(list, Condition{field, op, value}) })
	return list
}

// Work counts what the selections of one query have done so far.
type Work struct{ work query.Work }

// A Picker examines the entities of a type in the order of their keys, and keeps those that match a
// selection.
type Picker struct {
	Found execution.Found
	execution.Selection

	picker *query.Picker
}

// NewPicker returns a picker for a selection. Pass the same work for all selections of a query. An
// error means that the selection is invalid, and has the code InvalidArgument.
func NewPicker(c *jsonvalue.Codec, ty *runner.EntityType, sel execution.Selection, work *Work) (*Picker, *sfc.Error) {
	picker, fail := query.NewPicker(c, ty, sel, &work.work)
	if fail != nil {
		return nil, fail
	}
	p := &Picker{Selection: sel, picker: picker}
	if err := p.update(context.Background(), nil); err != nil {
		return nil, execution.Errorf("InvalidArgument", "%v", err)
	}
	return p, nil
}

// update brings p.Found up to date. If err, the error of the last step, is not nil, update only
// returns err.
func (p *Picker) update(ctx context.Context, err error) error {
	if err == nil {
		p.Found, err = p.picker.Result(ctx)
	}
	return err
}

// Conditions returns conditions that all entities of the selection satisfy; see
// [Filter.Conditions].
func (p *Picker) Conditions() []Condition { return (&Filter{p.picker.Filter}).Conditions() }

// Full reports whether the selection must end. If so, Full sets Found.Next to the key after which
// the client can continue. So Full must only be called if there is at least one more entity.
func (p *Picker) Full() bool {
	full := p.picker.Full()
	if full {
		p.Found, _ = p.picker.Result(context.Background()) // only ordering and summing can fail
	}
	return full
}

// Take examines an entity, and adds it to Found if it matches. state is the decoded state. Errors
// are of type *sfc.Error, unless ctx has ended.
func (p *Picker) Take(ctx context.Context, key string, state any) error {
	return p.update(ctx, p.picker.Take(ctx, key, state))
}

// TakeUnreadable adds an entity whose state cannot be decoded or encoded. why is the reason. The
// entity is added even if there is a filter, because the filter cannot be evaluated.
func (p *Picker) TakeUnreadable(ctx context.Context, key, why string) error {
	return p.update(ctx, p.picker.TakeUnreadable(ctx, key, why))
}

// NeedsState reports whether the selection depends on more than the number of entities. If it does
// not, call [Picker.TakeKey] instead of Take.
func (p *Picker) NeedsState() bool { return p.Where != "" || p.Sum != "" || p.Group != "" || !p.Count }

// TakeKey counts an entity.
func (p *Picker) TakeKey(ctx context.Context, key string) error { return p.Take(ctx, key, nil) }
