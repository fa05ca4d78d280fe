// This file collects facts along the call graph, once for each of its strongly connected components.
//
// A call of a func value may reach every function of its type, so in a large program thousands of functions reach each other. A search from each
// would take cubic time.

package ir

import (
	"iter"
	"math/big"
)

// A component is a set of functions that all reach each other.
type component struct {
	facts  big.Int // the numbers of the facts of all functions that they reach, as bits
	cyclic bool
}

// A collected has, for each function, the facts of type T of all functions that it reaches, itself included.
type collected[T comparable] struct {
	of    map[*Func]*component
	facts []T
}

// collect is Tarjan's algorithm on the calls for which follow is true. own returns the facts of one function.
func collect[T comparable](g *callGraph, follow func(how) bool, own func(*Func) []T) *collected[T] {
	c := &collected[T]{of: map[*Func]*component{}}
	numbers, depths := map[T]int{}, map[*Func]int{}
	var stack []*Func
	finish := func(members []*Func) {
		k := &component{}
		for _, f := range members {
			c.of[f] = k
		}
		for _, f := range members {
			for _, fact := range own(f) {
				if _, ok := numbers[fact]; !ok {
					numbers[fact], c.facts = len(c.facts), append(c.facts, fact)
				}
				k.facts.SetBit(&k.facts, numbers[fact], 1)
			}
			for _, call := range g.out[f.Name] {
				if to := c.of[call.to]; follow(call.how) && to == k {
					k.cyclic = true
				} else if follow(call.how) {
					k.facts.Or(&k.facts, &to.facts)
				}
			}
		}
	}
	var visit func(f *Func) int // returns the lowest depth on the stack that f reaches
	visit = func(f *Func) int {
		if depth, ok := depths[f]; ok {
			return depth
		}
		depth := len(stack)
		depths[f], stack = depth, append(stack, f)
		low := depth
		for _, call := range g.out[f.Name] {
			if follow(call.how) && c.of[call.to] == nil {
				low = min(low, visit(call.to))
			}
		}
		if low == depth {
			finish(stack[depth:])
			stack = stack[:depth]
		}
		return low
	}
	for _, f := range g.p.Funcs {
		visit(f)
	}
	return c
}

// all returns an iterator over the facts that f reaches.
func (c *collected[T]) all(f *Func) iter.Seq[T] {
	return func(yield func(T) bool) {
		bits := &c.of[f].facts
		for i, fact := range c.facts[:bits.BitLen()] {
			if bits.Bit(i) == 1 && !yield(fact) {
				return
			}
		}
	}
}
