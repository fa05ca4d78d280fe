// This file orders entities by a field, and divides them into pages.

package query

import (
	"cmp"
	"context"
	"encoding/base64"
	"encoding/json"
	"slices"
	"time"

	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
	"cel.dev/cel-go/common/types/traits"

	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/runner/execution"
	"github.com/stateful-entities/sfc/runner/jsonvalue"
)

// A ranked is an entity of an ordered selection, with the value by which it is ordered. Its state
// is only encoded as JSON if the entity stays on the page.
type ranked struct {
	value ref.Val
	key   string
	state any // nil if Picker.Load returns it
	text  json.RawMessage
}

// A cursor is the position of an entity in an ordered selection. It contains the Go value by which
// the entity was ordered, so it stays valid if the entity is changed or deleted. Clients see the
// cursor's JSON in base64.
type cursor struct {
	Order      string          `json:"o"`
	Descending bool            `json:"d,omitempty"`
	Value      json.RawMessage `json:"v"`
	Key        string          `json:"k"`
}

// compare orders two values of a field. Null is the least value, and NaN is less than all numbers.
func compare(a, b ref.Val) int {
	if a == types.NullValue || b == types.NullValue {
		return btoi(a != types.NullValue) - btoi(b != types.NullValue)
	}
	if x, ok := a.(types.Double); ok {
		y, _ := b.(types.Double)
		return cmp.Compare(x, y)
	}
	order, _ := a.(traits.Comparer).Compare(b).(types.Int)
	return int(order)
}

// comparePlaces orders two entities. Those with equal values are in the order of their keys.
func (p *Picker) comparePlaces(a, b ranked) int {
	switch order := compare(a.value, b.value); {
	case order == 0:
		return execution.CompareKeys(p.ty, a.key, b.key)
	case p.Descending:
		return -order
	default:
		return order
	}
}

// rank inserts x into the sorted page, and drops the last entity if the page then exceeds the
// limit.
func (p *Picker) rank(x ranked) {
	if p.after != nil && p.comparePlaces(x, *p.after) <= 0 {
		return
	}
	if p.more && p.comparePlaces(x, p.page[len(p.page)-1]) > 0 {
		return
	}
	at, _ := slices.BinarySearchFunc(p.page, x, p.comparePlaces)
	p.page = slices.Insert(p.page, at, x)
	if p.Limit > 0 && len(p.page) > p.Limit {
		p.work.bytes -= len(p.page[p.Limit].text)
		p.page, p.more = p.page[:p.Limit], true
	}
}

// HasNextPage reports whether an ordered selection has found more entities than its limit. A store
// that passes the entities in their order can then stop.
func (p *Picker) HasNextPage() bool { return p.more }

// show sets x.text to the JSON of the entity's state, unless it is already set.
func (p *Picker) show(ctx context.Context, x *ranked) error {
	if x.text != nil {
		return nil
	}
	entity, err := p.entity(ctx, x.key, x.state)
	if entity.Error != "" {
		return p.unreadable(x.key, entity.Error)
	}
	x.text, x.state = entity.State, nil
	return err
}

// finishPage sets the entities and the cursor of an ordered selection.
func (p *Picker) finishPage(ctx context.Context) error {
	p.found.Entities = make([]execution.Entity, len(p.page))
	for i := range p.page {
		x := &p.page[i]
		if err := p.show(ctx, x); err != nil {
			return err
		}
		p.found.Entities[i] = execution.Entity{Key: x.key, State: x.text}
	}
	if !p.more {
		return nil
	}
	last := p.page[len(p.page)-1]
	value, err := cursorText(last.value)
	if err != nil {
		return err
	}
	text, err := json.Marshal(cursor{Order: p.Order, Descending: p.Descending, Value: value, Key: last.key})
	p.found.Next = base64.RawURLEncoding.EncodeToString(text)
	return err
}

// readCursor decodes Selection.After, if the selection has an order.
func (p *Picker) readCursor() *sfc.Error {
	if p.Order == "" || p.After == "" {
		return nil
	}
	var c cursor
	text, err := base64.RawURLEncoding.DecodeString(p.After)
	if err == nil {
		err = json.Unmarshal(text, &c)
	}
	value := p.cursorValue(c.Value)
	sameOrder := c.Order == p.Order && c.Descending == p.Descending
	if err != nil || value == nil || !sameOrder || p.ty.KeyFault(c.Key) != "" {
		return execution.Errorf("InvalidArgument", "after: want the value of next from a result with the same order, got %.100q", p.After)
	}
	p.after = &ranked{value: value, key: c.Key}
	return nil
}

// cursorText encodes the value in a cursor.
func cursorText(value ref.Val) (json.RawMessage, error) {
	if d, ok := value.(decimal); ok {
		value = types.String(d.scientific())
	}
	if t, ok := value.(types.Timestamp); ok && (t.Year() < 0 || t.Year() > 9999) {
		// RFC 3339 cannot represent these years.
		return json.Marshal([2]int64{t.Unix(), int64(t.Nanosecond())})
	}
	return json.Marshal(native(value))
}

// cursorValue decodes the value in a cursor. It returns nil if the field cannot have the value.
func (p *Picker) cursorValue(text json.RawMessage) ref.Val {
	kind := p.reader.kind(p.order)
	if string(text) == "null" && slices.ContainsFunc(p.order, p.reader.isNullable) {
		return types.NullValue
	}
	var unix []int64
	_ = json.Unmarshal(text, &unix) // If text is not an array, unix stays empty.
	if kind == jsonvalue.Time && len(unix) == 2 {
		return types.Timestamp{Time: time.Unix(unix[0], unix[1]).UTC()}
	}
	form := &jsonvalue.Form{} // the JSON reveals the type, except for floats and times
	if kind == jsonvalue.Float || kind == jsonvalue.Time {
		form.Is = kind
	}
	return asKind(p.reader.value(form, text), kind)
}
