// This file records which entities exist, and which entity a pointer refers to.

// Package world is the runtime that rewritten packages link with. It holds the entities, runs requests with rollback, iterates
// over maps in sorted order, provides the time and randomness of a request, and converts values to and from JSON.
//
// Package plain adds its sources to the user's module. So it may import nothing of this repository but the type [Error].
//
// There is one world in an executable, since the user's functions have no parameter for it. Only one goroutine may use it at a time;
// see hold.
package world

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"time"
	"unicode/utf8"
)

// An entityType is a registered entity type.
type entityType struct {
	name   string // in the HTTP API
	pkg    string // import path
	state  reflect.Type
	intKey bool
	keyOf  func(object any) any // calls the user's Key method
}

// An identity is what a reference stands for: a type and a key.
type identity struct {
	of  *entityType
	key string
}

func (id identity) String() string { return id.of.name + "/" + id.key }

// A world holds the entities. A reference to an entity of type T has the type *T. There is only one pointer for each
// identity, whether a reference comes from a constructor, from Get or from JSON. So references can be compared with == and
// used as keys of maps. This pointer is called canonical.
//
// When an entity is created, its state is moved to where the canonical pointer already points. There is one exception. If
// calls still run on an entity that was deleted, they keep its object, and a new entity with the same key gets another
// one.
type world struct {
	types     map[reflect.Type]*entityType // by the pointer type *T
	ids       map[any]identity             // by reference
	keys      map[any]any                  // by reference: the result of its Key method
	canonical map[identity]any
	live      map[identity]any // the entities that exist
	running   map[any]int      // number of calls that run on an object
	timers    map[*time.Timer]*timer
	processes *queue
}

var w = &world{
	types:     map[reflect.Type]*entityType{},
	ids:       map[any]identity{},
	keys:      map[any]any{},
	canonical: map[identity]any{},
	live:      map[identity]any{},
	running:   map[any]int{},
	timers:    map[*time.Timer]*timer{},
	processes: &queue{},
}

// Keyed is the constraint of key types.
type Keyed interface {
	~string | ~int | ~int8 | ~int16 | ~int32 | ~int64 | ~uint | ~uint8 | ~uint16 | ~uint32 | ~uint64
}

// Entity registers an entity type. Rewritten packages call it during initialization.
func Entity[T any, K Keyed](pkg, name string, key func(*T) K) {
	t := reflect.TypeFor[*T]()
	w.types[t] = &entityType{
		name: name, pkg: pkg, state: t.Elem(),
		intKey: reflect.TypeFor[K]().Kind() != reflect.String,
		keyOf:  func(object any) any { return key(object.(*T)) },
	}
}

// Reset deletes all entities, and forgets all references and processes.
func Reset() {
	clear(w.ids)
	clear(w.keys)
	clear(w.canonical)
	clear(w.live)
	clear(w.running)
	clear(w.timers)
	w.processes = &queue{}
}

// Local reports whether a method call on ref is an ordinary one, because ref is nil or its object is not an entity yet.
// The call is also an ordinary one if it comes from a function that works in place on ref.
func Local[T any](ref *T) bool {
	if IsDraft(ref) {
		return true
	}
	defer hold()()
	c := current.method
	return c != nil && c.helpers > 0 && c.object == any(ref) && !current.copyOne
}

// IsDraft is like [Local] for a call with //sfc:copy, which never works in place.
func IsDraft[T any](ref *T) bool {
	if ref == nil {
		return true
	}
	defer hold()()
	_, known := w.ids[ref]
	return !known
}

// Key returns the key of a reference. The entity need not exist.
func Key[T any, K Keyed](ref *T) K {
	defer hold()()
	return w.keys[ref].(K)
}

// Create makes the result of a constructor an entity, and returns the reference to it. If copies or current.copyAll is
// set, it copies the state. If draft is nil or already refers to an entity, Create returns it unchanged. It panics with
// an *Error if the entity exists (AlreadyExists) or if the key is not valid (InvalidArgument).
func Create[T any](copies bool, draft *T) *T {
	defer Transact()()
	defer hold()()
	if _, known := w.ids[draft]; !known && draft != nil {
		if copies || current.copyAll {
			copyState(draft)
		}
		return w.create(draft).(*T)
	}
	return draft
}

func (w *world) create(draft any) any {
	of := w.types[reflect.TypeOf(draft)]
	key := of.keyOf(draft)
	id := identity{of, keyText(of, key)}
	if _, exists := w.live[id]; exists {
		panic(&Error{Code: "AlreadyExists", Message: fmt.Sprintf("%s exists already", id), Entity: id.String()})
	}
	object, known := w.canonical[id]
	if known && w.running[object] == 0 {
		reflect.ValueOf(object).Elem().Set(reflect.ValueOf(draft).Elem())
	} else {
		object = draft
		w.name(object, id, key)
	}
	w.live[id] = object
	return object
}

// name makes a pointer the canonical reference to an identity.
func (w *world) name(pointer any, id identity, key any) {
	w.ids[pointer], w.keys[pointer], w.canonical[id] = id, key, pointer
}

// object returns the entity that a reference refers to. It panics with *Error NotFound if there is none.
func (w *world) object(ref any) any {
	id, known := w.ids[ref]
	if !known { // such as nil
		id.of = w.types[reflect.TypeOf(ref)]
	}
	object, exists := w.live[id]
	if !exists {
		panic(&Error{Code: "NotFound", Message: fmt.Sprintf("%s does not exist", id), Entity: id.String()})
	}
	return object
}

// Live returns the entity that ref refers to. It returns ref itself if this is nil or not an entity yet. It panics with *Error
// NotFound if the entity does not exist.
func Live[T any](ref *T) *T {
	if Local(ref) {
		return ref
	}
	defer hold()()
	return w.object(ref).(*T)
}

// Missing panics with *Error NotFound if the entity that ref refers to does not exist.
func Missing(ref any) { w.object(ref) }

// Get replaces sfc.Get. It returns the reference with the given key; the entity need not exist.
func Get[T any](key any) *T {
	defer hold()()
	return w.reference(w.types[reflect.TypeFor[*T]()], key).(*T)
}

// reference returns the canonical reference with a key, and creates it if needed.
func (w *world) reference(of *entityType, key any) any {
	id := identity{of, keyText(of, key)}
	if pointer, known := w.canonical[id]; known {
		return pointer
	}
	// Store the key with the result type of the user's Key method.
	method, _ := reflect.PointerTo(of.state).MethodByName("Key")
	pointer := reflect.New(of.state).Interface()
	w.name(pointer, id, reflect.ValueOf(key).Convert(method.Type.Out(0)).Interface())
	return pointer
}

// keyText returns the text of a key. It panics with *Error InvalidArgument if the key is not valid.
func keyText(of *entityType, key any) string {
	v := reflect.ValueOf(key)
	switch {
	case v.Kind() == reflect.String && !of.intKey:
		return checkedKey(v.String())
	case v.CanInt() && of.intKey:
		return strconv.FormatInt(v.Int(), 10)
	case v.CanUint() && of.intKey:
		return strconv.FormatUint(v.Uint(), 10)
	}
	panic(&Error{Code: "InvalidArgument", Message: fmt.Sprintf("%#v cannot be the key of a %s", key, of.name)})
}

// checkedKey returns its argument. It panics with *Error InvalidArgument if the text cannot be a key.
func checkedKey(key string) string {
	why := ""
	switch {
	case key == "":
		why = "key is empty"
	case len(key) > 512:
		why = fmt.Sprintf("key has %d bytes, more than 512", len(key))
	case !utf8.ValidString(key):
		why = fmt.Sprintf("key %q is not UTF-8", key)
	default:
		return key
	}
	panic(&Error{Code: "InvalidArgument", Message: why})
}

// Exists replaces sfc.Exists.
func Exists(ref any) bool {
	if ref == nil || reflect.ValueOf(ref).IsNil() {
		return false
	}
	defer hold()()
	_, exists := w.live[w.ids[ref]]
	return exists
}

// Delete replaces sfc.Delete. It panics with *Error NotFound if the entity does not exist.
func Delete(ref any) {
	defer hold()()
	orphanTimers(w.object(ref))
	delete(w.live, w.ids[ref])
}

// Sub replaces the current set of entities, so that a test can create and delete entities without effect on other tests.
// If fresh is set, the new set is empty. Otherwise it contains the same entities, as a subtest needs. Calling end brings
// back the former set, but does not undo changes to the states of its entities. Processes that have not run by then never do.
func Sub(fresh bool) (end func()) {
	defer hold()()
	saved := *w
	w = &world{
		types: saved.types, ids: maps.Clone(saved.ids), keys: maps.Clone(saved.keys), canonical: maps.Clone(saved.canonical),
		live: maps.Clone(saved.live), running: map[any]int{}, timers: maps.Clone(saved.timers),
		processes: &queue{},
	}
	if fresh {
		Reset()
	}
	return func() {
		defer hold()()
		w.processes.waiting = nil
		w.processes.over.Store(true)
		w = &saved
	}
}

// entities returns the existing entities whose types belong to the given packages. The result is grouped by type, and
// then by key.
func (w *world) entities(pkgs []string) map[*entityType]map[string]any {
	all := map[*entityType]map[string]any{}
	for id, object := range w.live {
		if !slices.Contains(pkgs, id.of.pkg) {
			continue
		}
		if all[id.of] == nil {
			all[id.of] = map[string]any{}
		}
		all[id.of][id.key] = object
	}
	return all
}
