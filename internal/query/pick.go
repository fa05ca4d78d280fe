// This file selects entities one by one.

package query

import (
	"context"
	"go/token"
	"math/big"
	"slices"

	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"

	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
	"github.com/stateful-entities/sfc/runner/jsonvalue"
)

// Limits on the work for one query. When the query reaches one of these limits, the current
// selection ends after the current entity. Every selection examines at least one entity. The limits
// do not apply to a selection without a maximum number of entities.
const (
	MaxLooked = 100_000   // entities examined
	MaxWork   = 2_000_000 // total cost of the filters in CEL's units, which takes about a second
	MaxFound  = 16 << 20  // total length of the returned states, in bytes
)

// maxAnswer is the maximum length of all states that a query returns, in bytes. A query with many
// selections of large states fails if it exceeds this limit.
const maxAnswer = 128 << 20

// maxExpressions is the maximum length of all expressions of a query, in bytes. Compiling that much
// takes about half a second.
const maxExpressions = 16 * MaxLength

// Work counts what the selections of one query have done so far.
type Work struct {
	// Stores, if not 0, is the number of stores among which the entities are divided by a hash. Each
	// page then ends early, as soon as it very likely contains all that this store contributes to the
	// merged page. See [ErrShort].
	Stores int

	length int // of the expressions, in bytes
	args   int // the length of their arguments
	looked int
	cost   uint64
	bytes  int
}

// maxSummed is the maximum number of entities that a query examines for results that depend on all
// of them: orders, counts and sums.
const maxSummed = 1_000_000

// workPerSummed is the cost that an order, count or sum may spend per examined entity, in addition
// to MaxWork. It is enough for a few comparisons and a group expression; CEL charges 10 for
// building a list.
const workPerSummed = 40

// A Picker examines the entities of a type, and keeps those that match a selection. The entities
// must come in the order of their keys, unless the selection has an order.
type Picker struct {
	execution.Selection
	Filter *Expression // nil if all entities match
	// Load returns the whole state of an entity that was passed to [Picker.Take]. If Load is set, the
	// states passed to Take need to contain only the fields listed by [Picker.Fields]. If Load is nil,
	// those states must not change until [Picker.Result] is called.
	Load func(key string) (any, error)
	// InOrder says that the entities arrive in the order of the selection, so a later entity never
	// displaces an earlier entity from the page.
	InOrder bool

	codec  *jsonvalue.Codec
	ty     *runner.EntityType
	work   *Work
	before Work // the work of the query's earlier selections
	found  execution.Found
	reader reader
	root   object // the state of the entity that is examined
	last   string // its key; empty before the first entity

	rooted  string // the key of the last entity whose state was read; root has that state
	isShare bool   // the page may end earlier because of Work.Stores

	order path
	after *ranked // where the previous page has ended; nil for the first page
	page  []ranked
	more  bool // more entities follow the page

	sum, group path
	summed     *coded            // the type of the field sum, if it is coded
	groupBy    *Expression       // set if the group clause is not a field path
	groups     map[string]*group // keyed by the result of appendLabel
	numbered   [32]*group        // by the value of a small integer field, such as an enumeration
	sorted     []*group
	scratch    []byte
	term       big.Int
}

// NewPicker returns a picker for sel. All selections of a query must use the same work. An error
// has the code InvalidArgument.
func NewPicker(c *jsonvalue.Codec, ty *runner.EntityType, sel execution.Selection, work *Work) (_ *Picker, fail *sfc.Error) {
	work.length += len(sel.Where) + len(sel.Group)
	work.args += len(sel.Args)
	if work.length > maxExpressions {
		return nil, execution.Errorf("InvalidArgument", "the expressions of a query have more than %d bytes together", maxExpressions)
	}
	if work.args > maxArgs {
		return nil, execution.Errorf("InvalidArgument", "the arguments of a query have more than %d bytes together", maxArgs)
	}
	p := &Picker{Selection: sel, codec: c, ty: ty, work: work, before: *work, groups: map[string]*group{}}
	p.Limit = shareOf(sel.Limit, work.Stores)
	p.isShare = p.Limit < sel.Limit
	p.found = execution.Found{Type: sel.Type, Entities: []execution.Entity{}}
	p.reader = reader{schema: schemaOf(ty), cache: map[cached]ref.Val{}}
	p.root = object{reader: &p.reader, form: p.reader.form, byPointer: true}
	if sel.Where != "" {
		p.Filter, fail = compile(source{p.reader.schema, "where", sel.Where, sel.Args, sel.Strict})
	}
	if fail == nil {
		fail = p.resolve()
	}
	if fail == nil {
		fail = p.readCursor()
	}
	if fail != nil {
		return nil, fail
	}
	if p.sum != nil {
		p.summed = p.reader.coded[p.sum.last().Form]
	}
	if p.isSum() && p.Group == "" { // there is a group even if no entity matches
		p.sorted = []*group{{exact: decimal{units: new(big.Int)}, changed: p.sum != nil}}
	}
	return p, nil
}

// resolve finds the fields of the clauses order, sum and group.
func (p *Picker) resolve() (fail *sfc.Error) {
	s := p.reader.schema
	for _, c := range []struct {
		clause, text string
		into         *path
	}{{"order", p.Order, &p.order}, {"sum", p.Sum, &p.sum}, {"group", p.Group, &p.group}} {
		if c.text == "" {
			continue
		}
		field, err := s.parsePath(c.text)
		if err != nil && c.clause == "group" && !token.IsIdentifier(c.text) {
			p.groupBy, fail = compile(source{s, "group", p.Group, p.Args, p.Strict})
			return fail
		}
		if err != nil {
			return execution.Errorf("InvalidArgument", "%s: %v", c.clause, err)
		}
		kind, form := s.kind(field), field.last().Form
		isNumber := kind == jsonvalue.Int || kind == jsonvalue.Uint || kind == jsonvalue.Float || kind == decimalKind
		isLabel := c.clause == "group" && (form.Coded || form.Is == jsonvalue.Anything)
		isDate := form.Coded && p.codec.IsStrict() // an integer whose JSON is a text
		if c.clause == "sum" && (!isNumber || isDate) {
			return execution.Errorf("InvalidArgument", "sum: the values of %s have no sum", c.text)
		}
		isOrdered := kind != jsonvalue.Anything && (s.coded[form] == nil || s.coded[form].isOrdered())
		if !isOrdered && !isLabel {
			return execution.Errorf("InvalidArgument", "%s: the values of %s have no order", c.clause, c.text)
		}
		*c.into = field
	}
	return nil
}

// isSum reports whether the selection wants groups instead of entities.
func (p *Picker) isSum() bool { return p.Count || p.Sum != "" || p.Group != "" }

// needsAll reports whether the result depends on all entities of the selection.
func (p *Picker) needsAll() bool { return p.isSum() || p.Order != "" }

// IsPageOfKeys reports whether the selection asks for a limited number of entities in key order, so
// that it can end after its first matches.
func (p *Picker) IsPageOfKeys() bool { return p.Limit > 0 && !p.needsAll() }

// Fields returns the Go names of the state's fields that the selection names.
func (p *Picker) Fields() (names []string) {
	for _, e := range []*Expression{p.Filter, p.groupBy} {
		if e != nil {
			names = append(names, e.fields...)
		}
	}
	for _, field := range []path{p.order, p.sum, p.group} {
		if field != nil {
			names = append(names, field[0].outermost())
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// Full reports whether the page is complete, so that the store must stop. If so, Full records in
// the result the key after which the client can continue. Therefore Full must only be called if
// there is at least one more entity.
func (p *Picker) Full() bool {
	ends := len(p.found.Entities) == p.Limit || p.work.looked >= MaxLooked || p.work.cost >= MaxWork || p.work.bytes >= MaxFound
	// shareOf counts entities, so treat the limit on bytes as a number of states of 256 KiB each.
	endsShare := p.work.bytes >= shareOf(MaxFound>>18, p.work.Stores)<<18
	if !p.IsPageOfKeys() || p.last == "" || !ends && !endsShare {
		return false
	}
	p.isShare = !ends || p.isShare && len(p.found.Entities) == p.Limit
	p.found.Next = p.last
	return true
}

// Restart makes an ordered selection forget the entities that it has examined.
func (p *Picker) Restart() { p.page, p.more, p.InOrder, *p.work = nil, false, false, p.before }

// Take examines an entity. state may be nil if [Picker.Fields] is empty and, in addition, either
// Load is set or the selection only counts. Errors are of type *sfc.Error, unless ctx has ended.
func (p *Picker) Take(ctx context.Context, key string, state any) error {
	if err := p.Skip(ctx, key); err != nil {
		return err
	}
	p.reader.elements, p.reader.unreadable = 0, nil
	p.root.reset(state)
	p.rooted = key
	err := p.examine(ctx, key, state)
	if why := p.reader.unreadable; why != nil {
		return p.unreadable(key, "the state cannot be written as JSON: "+why.Error())
	}
	return err
}

func (p *Picker) examine(ctx context.Context, key string, state any) error {
	if p.Filter != nil {
		matches, err := p.eval(p.Filter)
		if matches != types.True || p.reader.unreadable != nil {
			return err
		}
	}
	if p.Load != nil {
		state = nil
	}
	switch {
	case p.isSum():
		return p.add(ctx)
	case p.order != nil:
		value, err := p.at(p.order, goView)
		if err != nil {
			return err
		}
		p.rank(ranked{value: value, key: key, state: state})
		if p.InOrder && len(p.page) > 0 {
			// Encode the state now, while the store still has it at hand.
			return p.show(ctx, &p.page[len(p.page)-1])
		}
		return nil
	}
	entity, err := p.entity(ctx, key, state)
	p.found.Entities = append(p.found.Entities, entity)
	return err
}

// eval returns the value of an expression for the current entity.
func (p *Picker) eval(e *Expression) (ref.Val, error) {
	v, cost, err := e.eval(&p.root)
	p.work.cost += cost
	if err != nil {
		return nil, e.fail("%s/%s: %v", p.ty.Name, p.last, err)
	}
	return v, nil
}

// at returns the value of a field of the current entity.
func (p *Picker) at(field path, as view) (ref.Val, error) {
	v := p.reader.at(field, p.root.state, as)
	if err, failed := v.(*types.Err); failed {
		return nil, execution.Errorf("InvalidArgument", "%s/%s: %s: %v", p.ty.Name, p.last, field.last().Name, err)
	}
	return v, nil
}

// entity returns an entity as the result shows it. If state is nil, Load returns the state.
func (p *Picker) entity(ctx context.Context, key string, state any) (x execution.Entity, err error) {
	x.Key = key
	if p.KeysOnly {
		return x, nil
	}
	if state == nil {
		state, err = p.Load(key)
	}
	if err != nil {
		x.Error = err.Error()
		return x, nil
	}
	text, fail := execution.StateOf(p.codec, state)
	if fail != nil {
		x.Error = fail.Message
		return x, nil
	}
	x.State = text
	return x, p.charge(ctx, len(text))
}

// charge adds bytes to the size of the result, and returns an error if the result exceeds a limit.
func (p *Picker) charge(ctx context.Context, bytes int) error {
	p.work.bytes += bytes
	if p.Limit > 0 && p.work.bytes > maxAnswer {
		return execution.Errorf("LimitExceeded", "the states that were found take more than %d MiB: ask for fewer at once", maxAnswer>>20)
	}
	return execution.Take(ctx, 3*bytes) // the text, and a buffer for the whole response
}

// TakeUnreadable adds an entity whose state cannot be decoded. why is the reason. The entity is
// added even if there is a filter, because the filter cannot be evaluated.
func (p *Picker) TakeUnreadable(ctx context.Context, key, why string) error {
	if err := p.Skip(ctx, key); err != nil {
		return err
	}
	return p.unreadable(key, why)
}

func (p *Picker) unreadable(key, why string) error {
	if p.needsAll() {
		return execution.Errorf("Unavailable", "%s/%s: %s", p.ty.Name, key, why)
	}
	p.found.Entities = append(p.found.Entities, execution.Entity{Key: key, Error: why})
	return nil
}

// Skip counts an entity as examined, without taking it. It returns an error if ctx has ended.
func (p *Picker) Skip(ctx context.Context, key string) error {
	if p.IsExhausted() {
		return execution.Errorf("LimitExceeded", "there are too many entities to order or add up: choose some with where, by a field with an index, or simplify the expressions")
	}
	p.work.looked++
	p.last = key
	return ctx.Err()
}

// IsExhausted reports whether an order, count or sum has reached its limit on work, so that
// examining another entity would make it fail.
func (p *Picker) IsExhausted() bool {
	return p.needsAll() && (p.work.looked >= maxSummed || p.work.cost > MaxWork+workPerSummed*uint64(p.work.looked))
}

// Result returns the result for the entities that the picker has examined so far.
func (p *Picker) Result(ctx context.Context) (found execution.Found, err error) {
	switch {
	case p.isSum():
		err = p.finishGroups()
	case p.order != nil:
		err = p.finishPage(ctx)
	}
	return p.found, err
}
