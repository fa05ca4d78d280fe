// This file runs the query engine on the entities of a Go test.

// Package queries is linked with the Go tests of programs that use sfc.Select. Only the code that
// `sfc test` adds to them should import it.
package queries

import (
	"context"
	"maps"
	"reflect"
	"slices"

	"github.com/stateful-entities/sfc/internal/query"
	"github.com/stateful-entities/sfc/internal/query/refs"
	"github.com/stateful-entities/sfc/internal/workflow/page"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
	"github.com/stateful-entities/sfc/runner/jsonvalue"
)

// Entities gives access to the entities of a test. Package world implements it.
type Entities = interface {
	Type(pointer reflect.Type) (name string, intKey bool)
	Key(reference any) string
	States(pointer reflect.Type) map[string]any
}

type reference struct {
	ty  *runner.EntityType
	key string
}

func (r reference) EntityType() *runner.EntityType { return r.ty }
func (r reference) RefKey() string                 { return r.key }

// referenceTo returns the reference that a pointer stands for, or nil if the pointer does not point
// to an entity type.
func referenceTo(all Entities, pointer reflect.Value) runner.Ref {
	name, intKey := all.Type(pointer.Type())
	if name == "" {
		return nil
	}
	newState := func() any { return reflect.New(pointer.Type().Elem()).Interface() }
	return reference{&runner.EntityType{Name: name, IntKey: intKey, New: newState}, all.Key(pointer.Interface())}
}

// Page returns the page of a query that follows the key after. It returns the keys in the page, and
// the value to pass as after for the next page. The argument of is the type of the pointers to the
// entities. Page must not be called concurrently.
func Page(all Entities, of reflect.Type, filter string, args map[string]any, after string) (keys []string, next string, err error) {
	refs.Plain = func(pointer reflect.Value) runner.Ref { return referenceTo(all, pointer) }
	if !refs.IsPlain(of) {
		return nil, "", execution.Errorf("InvalidArgument", "sfc.Select needs an entity type, and %s is none", of.Elem())
	}
	codec, ty := jsonvalue.For(&runner.Program{}), refs.Of(reflect.Zero(of)).EntityType()
	sel, err := page.Selection(codec, ty.Name, filter, args, after)
	if err != nil {
		return nil, "", err
	}
	found, err := find(codec, ty, sel, all.States(of))
	if err != nil {
		return nil, "", err
	}
	keys, err = page.Keys(found)
	return keys, found.Next, err
}

// find answers a selection from states, which maps the keys of the entities of type ty to their
// states.
func find(codec *jsonvalue.Codec, ty *runner.EntityType, sel execution.Selection, states map[string]any) (execution.Found, error) {
	picker, fail := query.NewPicker(codec, ty, sel, &query.Work{})
	if fail != nil {
		return execution.Found{}, fail
	}
	compare := func(a, b string) int { return execution.CompareKeys(ty, a, b) }
	for _, key := range slices.SortedFunc(maps.Keys(states), compare) {
		if sel.After != "" && compare(key, sel.After) <= 0 {
			continue
		}
		full := picker.Full()
		if full {
			break
		}
		if err := picker.Take(context.Background(), key, states[key]); err != nil {
			return execution.Found{}, err
		}
	}
	return picker.Result(context.Background())
}
