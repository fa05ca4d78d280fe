// Package kinds stores values of many kinds, above all in interfaces. The first release also ran an earlier version of it, which
// write.sh makes from the lines with comments about versions.
package kinds

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"math/big"
	"slices"
	"sort"
	"strconv"
	"strings"
	"time"

	"example.com/samples/kinds/seal"
)

var ErrGone = errors.New("gone")

type Box[T any] struct{ V T }

type Shape interface{ Area() int }

type Square struct{ Side int }

func (s Square) Area() int { return s.Side * s.Side }

// Forged has a method with the name of the one in seal.Sealed.
type Forged struct{}

func (Forged) number() int { return 99 }

//sfc:entity
type Log struct {
	name   string
	events []any
	counts map[any]int
	shapes []Shape
	// in version 1: dropped int
}

func NewLog(name string) *Log { return &Log{name: name, counts: map[any]int{}} }
func (l *Log) Key() string    { return l.name }

// Each of these functions returns values of its types, and describes v if it is of one of them.

func early(n int, v any) ([]any, string) {
	type note struct{ N int } // has the name of a type of the package, and is declared before it
	if x, ok := v.(note); ok {
		return nil, fmt.Sprint("local note ", x.N)
	}
	return []any{note{n}}, ""
}

func orders(n int, v any) ([]any, string) {
	type paid struct{ Amount int }
	switch x := v.(type) {
	case paid:
		return nil, fmt.Sprint("order ", x.Amount)
	case *paid:
		x.Amount++
		return nil, fmt.Sprint("pointer ", x.Amount)
	case Box[paid]:
		return nil, fmt.Sprint("box ", x.V.Amount)
	}
	shared := &paid{n}
	return []any{paid{n}, shared, shared, Box[paid]{paid{n}}}, ""
}

func refunds(n int, v any) ([]any, string) {
	type paid struct{ Amount int }
	if x, ok := v.(paid); ok {
		return nil, fmt.Sprint("refund ", x.Amount)
	}
	list := []any{paid{n}}
	{
		type paid struct{ Cents int }
		if x, ok := v.(paid); ok {
			return nil, fmt.Sprint("cents ", x.Cents)
		}
		return append(list, paid{100 * n}), ""
	}
}

type note struct{ N int }

type grown = struct {
	N    int
	Unit string // since version 2
}

func others(n int, v any) ([]any, string) {
	switch x := v.(type) {
	case note:
		return nil, fmt.Sprint("note ", x.N)
	case grown:
		return nil, fmt.Sprint("grown ", x.N)
	case map[string]struct{}:
		return nil, "set " + strings.Join(slices.Sorted(maps.Keys(x)), "+")
	case Box[[]struct{ X int }]:
		return nil, fmt.Sprint("points ", x.V[0].X)
	case []interface{ Area() int }:
		return nil, fmt.Sprint("areas ", x[0].Area())
	case []string:
		return nil, strings.Join(x, " ")
	}
	return []any{
		note{n}, grown{N: n}, map[string]struct{}{"a": {}, "b": {}}, Box[[]struct{ X int }]{[]struct{ X int }{{n}}},
		[]interface{ Area() int }{Square{n}},
		[]string{"paid", "twice"}, // is encoded like a value of a type with this name
	}, ""
}

var sources = []func(int, any) ([]any, string){early, orders, refunds, others}

// Fill stores a value of each type.
func (l *Log) Fill(n int) int {
	for _, f := range sources {
		values, _ := f(n, nil)
		l.events = append(l.events, values...)
	}
	return len(l.events)
}

// Describe names the types of the stored values. It adds 1 to each value that it reaches through a pointer.
func (l *Log) Describe() string {
	var texts []string
	for _, v := range l.events {
		for _, f := range sources {
			if _, text := f(0, v); text != "" {
				texts = append(texts, text)
			}
		}
	}
	return strings.Join(texts, ", ")
}

// Count counts its calls under the first value of each source, and returns the counts.
func (l *Log) Count() (counts []int) {
	for _, f := range sources {
		values, _ := f(1, nil)
		l.counts[values[0]]++
		counts = append(counts, l.counts[values[0]])
	}
	return counts
}

func (l *Log) Put(v any) int { l.events = append(l.events, v); return len(l.events) }

func (l *Log) Add(s Shape, times []int) (area int) {
	for range times {
		l.shapes = append(l.shapes, s)
	}
	for _, s := range l.shapes {
		area += s.Area()
	}
	return area
}

func Sealed() []int { return []int{seal.Number(seal.Stamp{N: 7}), seal.Number(Forged{})} }

type node struct {
	n    int
	next *node
}

//sfc:entity
type Shelf struct {
	id      int
	log     *Log
	all, in []int
	ring    *node
	at      time.Time
	large   *big.Int
	errs    []error
}

func NewShelf(id int, log *Log) *Shelf {
	s := &Shelf{id: id, log: log, all: []int{1, 2, 3, 4}, ring: &node{n: 1}, large: new(big.Int).Lsh(big.NewInt(1), 70)}
	s.in, s.ring.next = s.all[1:3], &node{2, s.ring}
	s.at = time.Date(2024, 2, 29, 1, 2, 3, 0, time.FixedZone("IST", 19800))
	_, err := strconv.Atoi("x")
	s.errs = []error{ErrGone, fmt.Errorf("w: %w", io.EOF), err}
	return s
}

func (s *Shelf) Key() int { return s.id }

// Step writes through one path to shared memory, and reads through another.
func (s *Shelf) Step() string {
	s.in[0] += 10
	s.ring.next.next.n++
	return fmt.Sprint(s.all, s.ring.n, s.log.Key() == "a", s.at.Format(time.RFC3339)+" "+s.large.String(),
		s.errs[0] == ErrGone, errors.Is(s.errs[1], io.EOF), errors.Is(s.errs[2], strconv.ErrSyntax))
}

// A Stock has a list and a map that are large enough for pages.
//
//sfc:entity
type Stock struct {
	name    string
	numbers []int
	byName  map[string]int
}

func NewStock(name string) *Stock { return &Stock{name: name, byName: map[string]int{}} }
func (s *Stock) Key() string      { return s.name }

func (s *Stock) Push(n int) (sum int) {
	for range n {
		i := len(s.numbers)
		s.numbers = append(s.numbers, i)
		s.byName["n"+strconv.Itoa(i)] = 2 * i
	}
	for _, i := range s.numbers {
		sum += i + s.byName["n"+strconv.Itoa(i)]
	}
	return sum
}

// Order uses functions of the library whose costs the first release described in other words.
func Order(words []string) (string, error) {
	if len(words) == 0 {
		return "", fmt.Errorf("no words: %w", ErrGone)
	}
	sort.Strings(words)
	slices.SortStableFunc(words, func(a, b string) int { return len(a) - len(b) })
	return strings.Join(slices.Compact(words), " "), nil
}

// Move changes two entities.
func Move(from, to *Stock) (int, error) {
	if from.Push(1) > 1e6 {
		return 0, ErrGone
	}
	return to.Push(1), nil
}
