// This file replaces functions of package sort that call methods Less and Swap of the program. The number of these calls depends on the length of the list, so the replacements charge when the library calls Len.

package runner

import "sort"

// Sort does what sort.Sort does, and charges for the work.
func Sort(t *Thread, x sort.Interface) { sort.Sort(priced(t, x, 32)) }

// Stable does what sort.Stable does, and charges for the work.
func Stable(t *Thread, x sort.Interface) { sort.Stable(priced(t, x, 64)) }

// IsSorted does what sort.IsSorted does, and charges for the work.
func IsSorted(t *Thread, x sort.Interface) bool { return sort.IsSorted(priced(t, x, 2)) }

// A price is the cost of a function such as sort.Sort. The function calls Len exactly once, and Len charges for the work on all elements.
type price struct {
	t    *Thread
	each int64 // steps for each element
}

func (p *price) setPrice(t *Thread, each int64) { *p = price{t, each} }

// pay charges for n elements, and returns n.
func (p *price) pay(n int) int {
	p.t.Spend(Product(int64(max(n, 0)), p.each))
	return n
}

// priced returns x with a method Len that charges steps for each element.
func priced(t *Thread, x sort.Interface, each int64) sort.Interface {
	if own, ok := x.(interface{ setPrice(*Thread, int64) }); ok { // from Methods: a wrapper would slow down each comparison
		own.setPrice(t, each)
		return x
	}
	return &pricedList{x, price{t, each}}
}

type pricedList struct {
	sort.Interface
	price
}

func (w *pricedList) Len() int { return w.pay(w.Interface.Len()) }

// Methods returns x as a [sort.Interface] for Sort, Stable and IsSorted. The functions are the methods of x, and run on the thread t. So they
// need no threads of their own, as methods do that the library calls.
func Methods[T any](t *Thread, x T, length func(*Thread, T) int, less func(*Thread, T, int, int) bool, swap func(*Thread, T, int, int)) sort.Interface {
	return &methods[T]{price{t: t}, x, length, less, swap}
}

type methods[T any] struct {
	price
	x      T
	length func(*Thread, T) int
	less   func(*Thread, T, int, int) bool
	swap   func(*Thread, T, int, int)
}

func (m *methods[T]) Len() int           { return m.pay(m.length(m.t, m.x)) }
func (m *methods[T]) Less(i, j int) bool { return m.less(m.t, m.x, i, j) }
func (m *methods[T]) Swap(i, j int)      { m.swap(m.t, m.x, i, j) }
