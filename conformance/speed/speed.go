// Package speed holds computations that are measured as plain Go and as compiled by sfc.
package speed

import (
	"encoding/json"
	"slices"
	"sort"
	"strings"
)

// Loop counts the numbers below n whose squares leave the remainder 1 when divided by 7.
func Loop(n int) int {
	count := 0
	for i := range n {
		if i*i%7 == 1 {
			count++
		}
	}
	return count
}

// Sieve returns the number of primes below n.
func Sieve(n int) int {
	composite := make([]bool, n)
	count := 0
	for i := 2; i < n; i++ {
		if composite[i] {
			continue
		}
		count++
		for j := i * i; j < n; j += i {
			composite[j] = true
		}
	}
	return count
}

// Recursion returns the Fibonacci number n.
func Recursion(n int) int {
	if n < 2 {
		return n
	}
	return Recursion(n-1) + Recursion(n-2)
}

// Strings builds a text of n words, and returns how many different letters begin them.
func Strings(n int) int {
	var b strings.Builder
	for i := range n {
		b.WriteByte(byte('a' + i*i%26))
		b.WriteString("word ")
	}
	seen := map[string]bool{}
	for _, word := range strings.Fields(strings.ToUpper(b.String())) {
		seen[word[:1]] = true
	}
	return len(seen)
}

// Maps counts n numbers by their remainders, and returns the sum of the squares of the counts.
func Maps(n int) int {
	counts := map[int]int{}
	for i := range n {
		counts[i*i%1009]++
	}
	sum := 0
	for _, c := range counts {
		sum += c * c
	}
	return sum
}

type item struct {
	Name  string
	Price int
}

func items(n int) []item {
	list := make([]item, n)
	for i := range list {
		list[i] = item{"item " + string(rune('a'+i%26)), i * 7919 % 10007}
	}
	return list
}

// Sorting sorts n items by price with a function, and then by name and price with an interface.
func Sorting(n int) int {
	list := items(n)
	slices.SortFunc(list, func(a, b item) int { return a.Price - b.Price })
	sort.Sort(byName(list))
	return list[0].Price + list[n/2].Price
}

// SortingIndirectly is like Sorting, but the library reaches each function of the program through one more call, as in generated code.
func SortingIndirectly(n int) int {
	list := items(n)
	x := &indirect{func(a, b item) int { return a.Price - b.Price }, list, byName.Less, byName.Swap}
	slices.SortFunc(list, func(a, b item) int { return x.compare(a, b) })
	sort.Sort(x)
	return list[0].Price + list[n/2].Price
}

type indirect struct {
	compare func(a, b item) int
	list    byName
	less    func(byName, int, int) bool
	swap    func(byName, int, int)
}

func (x *indirect) Len() int           { return len(x.list) }
func (x *indirect) Swap(i, j int)      { x.swap(x.list, i, j) }
func (x *indirect) Less(i, j int) bool { return x.less(x.list, i, j) }

type byName []item

func (l byName) Len() int      { return len(l) }
func (l byName) Swap(i, j int) { l[i], l[j] = l[j], l[i] }
func (l byName) Less(i, j int) bool {
	if l[i].Name != l[j].Name {
		return l[i].Name < l[j].Name
	}
	return l[i].Price < l[j].Price
}

// JSON encodes n items, decodes them, and returns the sum of their prices.
func JSON(n int) int {
	text, err := json.Marshal(items(n))
	if err != nil {
		return -1
	}
	var list []item
	if err := json.Unmarshal(text, &list); err != nil {
		return -1
	}
	sum := 0
	for _, x := range list {
		sum += x.Price
	}
	return sum
}

// Counter is another entity.
//
//sfc:entity
type Counter struct {
	name string
	n    int
}

// NewCounter creates a counter.
func NewCounter(name string) *Counter { return &Counter{name: name} }

// Key returns the name of the counter.
func (c *Counter) Key() string { return c.name }

// Add adds d, and returns the sum.
func (c *Counter) Add(d int) int {
	c.n += d
	return c.n
}

// Calls makes n calls to a counter.
func Calls(c *Counter, n int) int {
	sum := 0
	for i := range n {
		sum = c.Add(i)
	}
	return sum
}

// AddOrPass adds d to the counter next, or to c if next is nil.
func (c *Counter) AddOrPass(d int, next *Counter) int {
	if next != nil {
		return next.Add(d)
	}
	return c.Add(d)
}

// SuspendingCalls makes n calls to a method that may call another entity, and so needs a frame.
func SuspendingCalls(c *Counter, n int) int {
	sum := 0
	for i := range n {
		sum = c.AddOrPass(i, nil)
	}
	return sum
}
