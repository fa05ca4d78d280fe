// This file encodes and decodes random values of all types that the codec knows by itself. Two decoded values must be equal
// under ==, under reflect.DeepEqual and as map keys exactly if the original values were.

package runner

import (
	"fmt"
	"io"
	"maps"
	"math"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/testing/sample"
)

// thing resembles a declared type of a program: it contains other values and refers to itself.
type thing struct {
	N     int
	Any   any
	Next  *thing
	Keys  map[any]int
	Cells [3]int
	View  []int
	At    *int // points into a thing
}

func encThing(e *Enc, x *thing) {
	e.Array(7)
	EncField(e, &x.N)
	e.Int(int64(x.N))
	e.Any(x.Any)
	EncPtr(e, x.Next, encThing)
	EncMap(e, x.Keys, (*Enc).Any, EncInt[int])
	EncArray(e, x.Cells[:])
	for _, c := range x.Cells {
		e.Int(int64(c))
	}
	EncList(e, x.View, EncInt[int])
	EncInner(e, x.At, func(e *Enc, n *int) { e.Int(int64(*n)) }, encList(EncInt[int]))
}

func decThing(d *Dec, x *thing) {
	d.ArrayOf(7)
	DecField(d, &x.N)
	x.N, x.Any, x.Next = DecInt[int](d), d.Any(), DecPtr(d, decThing)
	x.Keys = DecMap(d, (*Dec).Any, DecInt[int])
	DecArray(d, x.Cells[:])
	for i := range x.Cells {
		x.Cells[i] = DecInt[int](d)
	}
	x.View = DecList(d, DecInt[int])
	x.At = DecInner(d, func(d *Dec, n *int) { *n = DecInt[int](d) }, decList(DecInt[int]))
}

// things returns a program that declares the types thing and *thing.
func things() *Program {
	return &Program{Dyn: []*DynType{
		{Name: "thing", Zero: thing{},
			Enc: func(e *Enc, v any) { x := v.(thing); encThing(e, &x) },
			Dec: func(d *Dec) any { var x thing; decThing(d, &x); return x }},
		{Name: "ptr thing", Zero: (*thing)(nil),
			Enc: func(e *Enc, v any) { EncPtr(e, v.(*thing), encThing) },
			Dec: func(d *Dec) any { return DecPtr(d, decThing) }},
	}}
}

// maker generates random values.
type maker struct {
	*rand.Rand
	types  []reflect.Type // that the codec knows by itself
	fixed  []any          // error variables and other variables of the standard library
	made   []any          // values made so far, which may be used again
	serial int
}

func newMaker(r *rand.Rand) *maker {
	m := &maker{Rand: r}
	known, _ := knownTypes()
	for ty := range known {
		m.types = append(m.types, ty)
	}
	for _, ty := range hostErrors {
		m.types = append(m.types, ty)
	}
	m.types = append(m.types, reflect.TypeFor[thing](), reflect.TypeFor[*thing]())
	slices.SortFunc(m.types, func(a, b reflect.Type) int { return compareVars(ptrTo(a.String()), ptrTo(b.String()), comparison{}) })
	for _, name := range slices.Sorted(maps.Keys(hostSentinels)) {
		m.fixed = append(m.fixed, hostSentinels[name])
	}
	vars, _ := libraryVars()
	for _, name := range slices.Sorted(maps.Keys(vars)) {
		m.fixed = append(m.fixed, vars[name])
	}
	return m
}

func ptrTo[T any](v T) *T { return &v }

// any returns a value for an interface. Often the same value also occurs elsewhere.
func (m *maker) any(depth int) any {
	switch n := m.IntN(20); {
	case n == 0:
		return nil
	case n < 6 && len(m.made) > 0:
		return m.made[m.IntN(len(m.made))]
	case n == 6:
		return m.fixed[m.IntN(len(m.fixed))]
	case n == 7:
		return m.machine()
	case n == 8:
		return m.error()
	}
	v := m.value(m.types[m.IntN(len(m.types))], depth).Interface()
	m.made = append(m.made, v)
	return v
}

func (m *maker) machine() any {
	names := slices.Sorted(maps.Keys(machines))
	v := machines[names[m.IntN(len(names))]]()
	if w, ok := v.(io.Writer); ok {
		fmt.Fprint(w, m.Uint32())
	}
	m.made = append(m.made, v)
	return v
}

// error returns a random error with a text and perhaps wrapped errors.
func (m *maker) error() error {
	m.serial++
	inner := m.fixed[m.IntN(len(hostSentinels))].(error)
	err := []error{fmt.Errorf("e%d", m.serial), fmt.Errorf("e%d: %w", m.serial, inner), fmt.Errorf("e%d: %w %w", m.serial, inner, inner),
		RuntimeError{fmt.Sprint("e", m.serial%3)}, RuntimeText("text")}[m.IntN(5)]
	m.made = append(m.made, err)
	return err
}

var someInts = []int64{0, 1, -1, 23, 24, 255, 256, math.MaxInt8, math.MinInt8, math.MaxInt32, math.MinInt32, math.MaxInt64, math.MinInt64}

var someFloats = []float64{0, math.Copysign(0, -1), 1, 1.5, 0.1, 65504, 1e300, 5e-324, 6e-8, math.Inf(1), math.Inf(-1), math.NaN(), math.MaxFloat32}

var someTexts = []string{"", "a", "b", "ü", "\xff", "a\x00b", "a longer text of more than 23 bytes"}

// value returns a value of a type.
func (m *maker) value(ty reflect.Type, depth int) reflect.Value {
	v := reflect.New(ty).Elem()
	switch x := v.Addr().Interface().(type) {
	case *time.Time:
		*x = m.time()
		return v
	case *reflect.Type:
		*x = []reflect.Type{nil, reflect.TypeFor[int](), reflect.TypeFor[map[string][]thing](), reflect.TypeFor[func(...error) bool]()}[m.IntN(4)]
		return v
	case *reflect.Value: // programs cannot inspect it
		return v
	}
	switch k := ty.Kind(); {
	case k == reflect.Bool:
		v.SetBool(m.IntN(2) == 0)
	case v.CanInt():
		v.SetInt(someInts[m.IntN(len(someInts))])
		if v.OverflowInt(someInts[0]) {
			v.SetInt(1)
		}
	case v.CanUint():
		v.SetUint(uint64(someInts[m.IntN(len(someInts))]))
	case v.CanFloat():
		v.SetFloat(someFloats[m.IntN(len(someFloats))])
	case v.CanComplex():
		v.SetComplex(complex(someFloats[m.IntN(len(someFloats))], someFloats[m.IntN(len(someFloats))]))
	case k == reflect.String:
		v.SetString(someTexts[m.IntN(len(someTexts))])
	case k == reflect.Interface && ty.NumMethod() > 0:
		v.Set(reflect.ValueOf(m.error()))
	case depth > 4:
	case k == reflect.Interface:
		if x := m.any(depth + 1); x != nil {
			v.Set(reflect.ValueOf(x))
		}
	case k == reflect.Pointer:
		v.Set(reflect.New(ty.Elem()))
		v.Elem().Set(m.value(ty.Elem(), depth+1))
	case k == reflect.Slice:
		n := m.IntN(5) - 1
		if n >= 0 {
			v.Set(reflect.MakeSlice(ty, n, n))
		}
		for i := range n {
			v.Index(i).Set(m.value(ty.Elem(), depth+1))
		}
	case k == reflect.Array:
		for i := range v.Len() {
			v.Index(i).Set(m.value(ty.Elem(), depth+1))
		}
	case k == reflect.Map:
		n := m.IntN(5) - 1
		if n >= 0 {
			v.Set(reflect.MakeMap(ty))
		}
		for range n {
			if key := m.value(ty.Key(), depth+1); hashable(key.Interface()) {
				v.SetMapIndex(key, m.value(ty.Elem(), depth+1))
			}
		}
	case k == reflect.Struct:
		for i := range v.NumField() {
			settable(v.Field(i)).Set(m.value(ty.Field(i).Type, depth+1))
		}
		if x, ok := v.Addr().Interface().(*thing); ok {
			m.serial++
			x.N = m.serial // maps with pointers as keys are ordered by what these point to
		}
	default:
		panic("no values of type " + ty.String())
	}
	return v
}

// time returns one of a few times, in one of a few zones.
func (m *maker) time() time.Time {
	at := time.Unix([]int64{0, 1, -1 << 40, 1 << 33}[m.IntN(4)], []int64{0, 1, 999_999_999}[m.IntN(3)]).UTC()
	if m.IntN(2) == 0 {
		at = at.In(fixedZone([]string{"", "CET"}[m.IntN(2)], []int{0, 3600, -19800, 1}[m.IntN(4)]))
	}
	return at
}

// hashable reports whether a value can be compared and used as a map key.
func hashable(v any) bool { return v == nil || isComparable(v) && v == v }

func TestValuesAreToldApartAsBefore(t *testing.T) {
	seed := sample.Seed(t)
	p := things()
	for round := range uint64(400) {
		m := newMaker(rand.New(rand.NewPCG(seed, round)))
		root := &thing{Keys: map[any]int{}}
		var list []any
		pointed := []*thing{root}
		for i := range 20 {
			v := m.any(0)
			if x, ok := v.(*thing); ok && x != nil { // an array that slices refer to
				root.View, x.View = x.Cells[:2], root.Cells[1:]
				x.At = []*int{x.At, root.At, &x.N, &root.N, &x.Cells[0], &root.Cells[2], &x.View[1]}[m.IntN(7)]
				pointed = append(pointed, x)
			}
			list = append(list, v)
			if hashable(v) {
				root.Keys[v] = i
			}
		}
		root.Any = list
		root.At = &pointed[m.IntN(len(pointed))].N
		b, err := p.Encode(true, func(e *Enc) { EncPtr(e, root, encThing) })
		require.NoError(t, err, "round %d", round)
		var got *thing
		require.NoError(t, p.Decode(b, func(d *Dec) { got = DecPtr(d, decThing) }), "round %d", round)
		again, err := p.Encode(true, func(e *Enc) { EncPtr(e, got, encThing) })
		require.NoError(t, err, "round %d", round)
		require.Equal(t, b, again, "round %d: the same encoding", round)
		requireToldApart(t, round, root, got)
		require.Equal(t, pointsTo(root), pointsTo(got), "round %d: what pointers to numbers point to", round)
	}
}

// pointsTo returns for each pointer to a number in the things of x.Any where the number is: the index of the thing, and -1 for
// its field N or the index of the cell.
func pointsTo(x *thing) (list [][2]int) {
	all := []*thing{x}
	for _, v := range x.Any.([]any) {
		if v, ok := v.(*thing); ok && v != nil {
			all = append(all, v)
		}
	}
	for _, from := range all {
		at := [2]int{-1, -1}
		for i, to := range all {
			if from.At == &to.N {
				at = [2]int{i, -1}
			}
			for j := range to.Cells {
				if from.At == &to.Cells[j] {
					at = [2]int{i, j}
				}
			}
		}
		list = append(list, at)
	}
	return list
}

// requireToldApart checks that the values in a thing relate to each other as before.
func requireToldApart(t *testing.T, round uint64, before, after *thing) {
	t.Helper()
	a, b := before.Any.([]any), after.Any.([]any)
	require.Len(t, b, len(a))
	require.Len(t, after.Keys, len(before.Keys))
	for i := range a {
		what := fmt.Sprintf("round %d, value %d, a %T", round, i, a[i])
		require.Equal(t, reflect.TypeOf(a[i]), reflect.TypeOf(b[i]), what)
		if hashable(a[i]) {
			n, ok := before.Keys[a[i]]
			m, found := after.Keys[b[i]]
			require.Equal(t, ok, found, "%s as a key", what)
			require.Equal(t, n, m, "%s as a key", what)
		}
		for j := range a[:i] {
			if hashable(a[i]) && hashable(a[j]) {
				require.Equal(t, a[i] == a[j], b[i] == b[j], "%s and value %d by ==", what, j)
			}
			require.Equal(t, reflect.DeepEqual(a[i], a[j]), reflect.DeepEqual(b[i], b[j]), "%s and value %d by DeepEqual", what, j)
		}
	}
}
