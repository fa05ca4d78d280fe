// This file runs the loops over sfc.Select.

package world

import (
	"context"
	"iter"
	"maps"
	"reflect"
)

// FindPage is set to queries.Page in the tests of a program that uses sfc.Select. It stays nil in
// other executables, so that they need not link the query engine.
var FindPage func(entities interface {
	Type(pointer reflect.Type) (name string, intKey bool)
	Key(reference any) string
	States(pointer reflect.Type) map[string]any
}, of reflect.Type, filter string, args map[string]any, after string) (keys []string, next string, err error)

// Select replaces sfc.Select.
func Select[T any](ctx context.Context, filter string, args map[string]any) iter.Seq2[*T, error] {
	args = maps.Clone(args)
	return func(yield func(*T, error) bool) {
		after := ""
		for {
			page, next, err := nextPage[T](ctx, filter, args, after)
			for _, entity := range page {
				more := yield(entity, nil)
				if !more {
					return
				}
			}
			if err != nil {
				yield(nil, err)
				return
			}
			if next == "" {
				return
			}
			after = next
		}
	}
}

// nextPage returns the page that follows the key after. It reads the page while no request is
// running.
func nextPage[T any](ctx context.Context, filter string, args map[string]any, after string) (page []*T, next string, err error) {
	if FindPage == nil || Inside() || inAttempt() {
		panic("sfc.Select cannot run here: range over it in a workflow or a test, under `sfc test`")
	}
	if ctx != nil && ended(ctx) {
		return nil, "", ctx.Err()
	}
	defer hold()()
	of := reflect.TypeFor[*T]()
	keys, next, err := FindPage(w, of, filter, args, after)
	for _, key := range keys {
		page = append(page, w.canonical[identity{w.types[of], key}].(*T))
	}
	return page, next, err
}

// Type describes the entity type that a pointer refers to. The name is "" for all other types.
func (w *world) Type(pointer reflect.Type) (name string, intKey bool) {
	of := w.types[pointer]
	if of == nil {
		return "", false
	}
	return of.name, of.intKey
}

// Key returns the key of a reference as text, or "" if the reference is nil.
func (w *world) Key(reference any) string { return w.ids[reference].key }

// States returns the entities of a type, by their keys.
func (w *world) States(pointer reflect.Type) map[string]any {
	of := w.types[pointer]
	return w.entities([]string{of.pkg})[of]
}
