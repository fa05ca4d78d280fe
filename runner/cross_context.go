// This file passes the values of a context to an outside function.
//
// They are not stored with the call. Its caller has a live variable of the type Call of package concurrent, which leads to them.

package runner

import (
	"context"
	"reflect"
	"unsafe"

	"github.com/stateful-entities/sfc/internal/workflow/stack"
)

// contextValues returns the entries in the context of the outside call for which g waits, the latest first.
func (g suspended) contextValues() (keys, values []any) {
	h := g.caller()
	if h == nil {
		return nil, nil
	}
	for _, f := range h.of.at(*h.pc()).fields {
		call := reflect.ValueOf(f.in(unsafe.Pointer(h))).Elem()
		if call.Kind() != reflect.Pointer || call.Type().Elem().Name() != "sfc_Call" {
			continue
		}
		for e := call.Elem().FieldByName("ctx").FieldByName("values").Elem(); e.IsValid(); e = e.FieldByName("next").Elem() {
			keys = append(keys, settable(e.FieldByName("key")).Interface())
			values = append(values, settable(e.FieldByName("value")).Interface())
		}
	}
	return keys, values
}

// Context returns parent with copies of the values that the program has passed in the context of a call. A value that is no data becomes nil.
// [Border.Locate] must have been called.
func (b *Border) Context(parent context.Context, call Frame) (context.Context, error) {
	if h, ok := call.(*Head); !ok || h.tag().Get(stack.ValuesTag) == "" {
		return parent, nil
	}
	g, err := b.waiter()
	ctx := &valuesContext{Context: parent, border: *b}
	ctx.border.loan = nil // the function may use ctx on any goroutine, and after it has returned
	ctx.keys, b.loan.values = g.contextValues()
	ctx.values = make([]any, len(ctx.keys))
	for i := range ctx.values {
		c := b.copier(true)
		fail := c.all(func() error {
			return c.try(reflect.ValueOf(&ctx.values[i]).Elem(), reflect.ValueOf(&b.loan.values[i]).Elem())
		})
		if fail == nil {
			c.lend()
		}
	}
	return ctx, err
}

// A valuesContext is a context with values whose keys keep the program's generated types, because a
// server may lack the real types of the keys.
type valuesContext struct {
	context.Context
	border       Border
	keys, values []any
}

// Value implements [context.Context].
func (ctx *valuesContext) Value(key any) any {
	for i, ours := range ctx.keys {
		if key != nil && ctx.border.copier(false).isKey(ours, key) {
			return ctx.values[i]
		}
	}
	return ctx.Context.Value(key)
}

// isKey reports whether a key of the program stands for one of an outside function. Each side has its own &contextKey{"user"}, so such structs are
// compared by their contents.
func (c *copier) isKey(ours, theirs any) bool {
	t := reflect.TypeOf(ours)
	if c.dynamicType(reflect.TypeOf(theirs)) != t {
		return false
	}
	key := reflect.New(t).Elem()
	if err := c.try(key, addressable(reflect.ValueOf(theirs))); err != nil || !key.Comparable() {
		return false
	}
	byContents := t.Kind() == reflect.Pointer && t.Elem().Kind() == reflect.Struct && !c.program.isPackageMemory(key)
	return key.Interface() == ours || byContents && reflect.DeepEqual(key.Interface(), ours)
}
