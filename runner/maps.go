// This file orders map keys. Range loops and package maps thereby visit maps in the same order everywhere.

package runner

import (
	"cmp"
	"iter"
	"math/bits"
	"reflect"
	"slices"
	"sort"
	"strings"
	"unsafe"
)

// SortedKeys returns the keys of a map in ascending order, NaNs first.
func SortedKeys[K cmp.Ordered, V any](t *Thread, m map[K]V) []K {
	t.walk(mapAddress(m))
	if len(m) == 0 {
		return nil
	}
	keys := make([]K, 0, len(m))
	for k := range m {
		keys = append(keys, k)
	}
	paySorting(t, keys)
	if hasIntKeys(reflect.TypeFor[K]()) {
		sort.Slice(keys, func(i, j int) bool { return CompareKeys(keys[i], keys[j]) < 0 }) // slices.SortFunc would be compiled for each K
	} else {
		slices.Sort(keys)
	}
	return keys
}

// paySorting charges for sorting keys, including the comparison of long strings.
func paySorting[K comparable](t *Thread, keys []K) {
	if len(keys) < 2 {
		return
	}
	each := int64(bits.Len(uint(len(keys))))
	t.Spend(int64(len(keys)) * each / 4)
	if ty := reflect.TypeFor[K](); heavy(ty) || ty.Size() >= moved {
		t.Spend(Product(Compared(t, keys)/weighed, each))
	}
}

// KeysOf returns the keys of a map in the order of [CompareKeys].
func KeysOf[K comparable, V any](t *Thread, m map[K]V) []K {
	keys, _ := Entries(t, m)
	return keys
}

// Entries returns the keys and values of a map in the order of [CompareKeys]. Unlike a lookup, it finds the values of
// NaN keys. Entries whose keys compare as equal, such as NaNs, are ordered by value.
func Entries[K comparable, V any](t *Thread, m map[K]V) ([]K, []V) {
	t.walk(mapAddress(m))
	if len(m) == 0 {
		return nil, nil
	}
	keys, values := make([]K, 0, len(m)), make([]V, 0, len(m))
	for k, v := range m {
		keys, values = append(keys, k), append(values, v)
	}
	paySorting(t, keys)
	sortEntries(keys, values)
	return keys, values
}

// sortEntries sorts keys and their values in the order of [Entries].
func sortEntries[K comparable, V any](keys []K, values []V) {
	sort.Sort(entries[K, V]{keys, values, keyOrder[K]()})
}

// entries implements sort.Interface for sortEntries.
type entries[K comparable, V any] struct {
	keys   []K
	values []V
	order  func(a, b *K) int
}

func (e entries[K, V]) Len() int { return len(e.keys) }

func (e entries[K, V]) Less(i, j int) bool {
	c := e.order(&e.keys[i], &e.keys[j])
	if c == 0 { // NaNs, or pointers to equal values
		c = cmp.Or(compareVars(&e.values[i], &e.values[j], comparison{}), compareVars(&e.keys[i], &e.keys[j], comparison{addresses: true}))
	}
	return c < 0
}

func (e entries[K, V]) Swap(i, j int) {
	e.keys[i], e.keys[j] = e.keys[j], e.keys[i]
	e.values[i], e.values[j] = e.values[j], e.values[i]
}

// MapsKeys does what maps.Keys does, but yields the keys in the order of [CompareKeys].
func MapsKeys[M ~map[K]V, K comparable, V any](t *Thread, m M) iter.Seq[K] {
	return slices.Values(KeysOf(t, map[K]V(m)))
}

// MapsValues replaces maps.Values. It yields the values in the order of their keys.
func MapsValues[M ~map[K]V, K comparable, V any](t *Thread, m M) iter.Seq[V] {
	_, values := Entries(t, map[K]V(m))
	return slices.Values(values)
}

// MapsAll replaces maps.All. It yields the entries in the order of their keys.
func MapsAll[M ~map[K]V, K comparable, V any](t *Thread, m M) iter.Seq2[K, V] {
	keys, values := Entries(t, map[K]V(m))
	return func(yield func(K, V) bool) {
		for i, k := range keys {
			if !yield(k, values[i]) {
				return
			}
		}
	}
}

// MapsDeleteFunc replaces maps.DeleteFunc. It visits the entries in the order of their keys. As in Go, it cannot
// delete NaN keys.
func MapsDeleteFunc[M ~map[K]V, K comparable, V any](t *Thread, m M, del func(K, V) bool) {
	keys, values := Entries(t, map[K]V(m))
	NoteDeletion(t, m)
	for i, k := range keys {
		if del(k, values[i]) {
			delete(m, k)
		}
	}
}

// CompareKeys compares keys of the same type. It orders false before true, numbers by value with NaNs first, strings
// bytewise, references by their keys, arrays and structs by their elements, interface values by the name of the type and then by value, and
// pointers by what they point to. It follows at most maxFollowed nested pointers, and returns 0 if it finds no difference
// up to there.
func CompareKeys[K comparable](a, b K) int {
	return comparison{}.of(reflect.ValueOf(&a).Elem(), reflect.ValueOf(&b).Elem())
}

// keyOrder returns a function that compares keys like [CompareKeys]. For strings and integers, the most frequent keys, the
// function needs no reflection.
func keyOrder[K comparable]() func(a, b *K) int {
	switch reflect.TypeFor[K]().Kind() {
	case reflect.String:
		compare := cmp.Compare[string]
		if hasIntKeys(reflect.TypeFor[K]()) {
			compare = compareDecimals
		}
		return func(a, b *K) int { return compare(*(*string)(unsafe.Pointer(a)), *(*string)(unsafe.Pointer(b))) }
	case reflect.Int, reflect.Int64:
		return func(a, b *K) int { return cmp.Compare(*(*int64)(unsafe.Pointer(a)), *(*int64)(unsafe.Pointer(b))) }
	}
	return func(a, b *K) int { return CompareKeys(*a, *b) }
}

// hasIntKeys reports whether values of type t are references to entities with integer keys.
func hasIntKeys(t reflect.Type) bool {
	if t.Kind() != reflect.String || t.PkgPath() == "" {
		return false
	}
	ref, ok := reflect.Zero(t).Interface().(Ref)
	return ok && ref.EntityType().IntKey
}

// compareDecimals compares two integers in the form of [IntKey]. The empty text of a nil reference is the least.
func compareDecimals(a, b string) int {
	x, y := strings.TrimPrefix(a, "-"), strings.TrimPrefix(b, "-")
	negative := len(x) < len(a)
	switch {
	case a == "" || b == "" || negative != (len(y) < len(b)):
		return cmp.Compare(a, b) // "-" stands before all digits
	case negative:
		x, y = y, x
	}
	return cmp.Or(cmp.Compare(len(x), len(y)), cmp.Compare(x, y))
}

// compareVars compares the variables that two pointers of the same type point to.
func compareVars(a, b any, by comparison) int {
	return by.of(reflect.ValueOf(a).Elem(), reflect.ValueOf(b).Elem())
}

// maxFollowed is the number of nested pointers that a comparison follows. Without this limit, it could follow a cycle
// forever.
const maxFollowed = 4

// comparison compares values of the same type.
type comparison struct {
	addresses bool // compare pointers by address: an order within this process, for values that are otherwise equal
	levels    int  // interfaces that enclose the values
	followed  int  // pointers that were followed to the values
}

func (c comparison) of(a, b reflect.Value) int {
	switch {
	case a.Kind() == reflect.Bool:
		return cmp.Compare(btoi(a.Bool()), btoi(b.Bool()))
	case a.CanInt():
		return cmp.Compare(a.Int(), b.Int())
	case a.CanUint():
		return cmp.Compare(a.Uint(), b.Uint())
	case a.CanFloat():
		return cmp.Compare(a.Float(), b.Float())
	case a.CanComplex():
		x, y := a.Complex(), b.Complex()
		return cmp.Or(cmp.Compare(real(x), real(y)), cmp.Compare(imag(x), imag(y)))
	}
	switch a.Kind() {
	case reflect.String:
		if hasIntKeys(a.Type()) {
			return compareDecimals(a.String(), b.String())
		}
		return cmp.Compare(a.String(), b.String())
	case reflect.Array:
		return c.parts(a.Len(), a.Index, b.Index)
	case reflect.Struct:
		if a.Type() == timeType { // compare the second field first: it holds the seconds
			return cmp.Or(c.of(a.Field(1), b.Field(1)), c.parts(a.NumField(), a.Field, b.Field))
		}
		return c.parts(a.NumField(), a.Field, b.Field)
	case reflect.Interface:
		return c.dynamic(a, b)
	case reflect.Pointer:
		return c.pointers(a, b)
	}
	return 0
}

func btoi(b bool) int {
	if b {
		return 1
	}
	return 0
}

func (c comparison) parts(n int, a, b func(int) reflect.Value) int {
	for i := range n {
		if order := c.of(a(i), b(i)); order != 0 {
			return order
		}
	}
	return 0
}

func (c comparison) dynamic(a, b reflect.Value) int {
	if c.levels++; c.levels > maxNesting {
		raise(exceeded("levels of nesting", maxNesting))
	}
	if a.IsNil() || b.IsNil() {
		return btoi(!a.IsNil()) - btoi(!b.IsNil())
	}
	a, b = a.Elem(), b.Elem()
	if a.Type() != b.Type() {
		return cmp.Compare(a.Type().String(), b.Type().String())
	}
	return c.of(a, b)
}

func (c comparison) pointers(a, b reflect.Value) int {
	switch {
	case a.Pointer() == b.Pointer():
		return 0
	case c.addresses:
		return cmp.Compare(a.Pointer(), b.Pointer())
	case a.IsNil() || b.IsNil():
		return btoi(!a.IsNil()) - btoi(!b.IsNil())
	}
	if c.followed++; c.followed > maxFollowed {
		return 0
	}
	return c.of(a.Elem(), b.Elem())
}
