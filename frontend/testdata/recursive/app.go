// Package app is a random program whose recursive closures copy the same lists many times.
package app

import (
	"fmt"
	"slices"
)

type K int

func either[T any](first bool, x, y T) T {
	if first {
		return x
	}
	return y
}

func text(n int) string { return fmt.Sprint("t", n%100) }

func sI(xs []int) (n int) {
	for i, x := range xs {
		n = n*3 + x + i
	}
	return
}

func sP(p *P) (n int) {
	for d := 0; p != nil && d < 3; d, p = d+1, p.Q {
		n = n*5 + p.N + sI(p.Xs)
	}
	return
}

func sN(n *int) int {
	if n == nil {
		return 3
	}
	return *n
}

func sE(ps []P) (n int) {
	for i := range ps {
		n = n*7 + sP(&ps[i])
	}
	return
}

func sM(m map[string][]int) (n int) { return sI(m["k"]) + 11*sI(m["j"]) + len(m) }
func sR(r R) int                    { return sI(r.Xs)*13 + sP(r.To) }

func putA(a any, v int) {
	switch x := a.(type) {
	case []int:
		put(x, v)
	case *P:
		if x != nil {
			x.N = v
		}
	case R:
		put(x.Xs, v)
	}
}

func put(xs []int, v int) {
	if len(xs) > 0 {
		xs[0] = v
	}
}

func clone(xs []int) []int { return slices.Clone(xs) }

func add(n *int) *int {
	if n != nil {
		*n += 2
	}
	return n
}

//sfc:entity
type A struct {
	id string
	h  int
	t  string
	xs []int
	ys []int
	p  *P
	r  R
	n  *int
}

func NewA(id string) *A {
	return &A{id: id, h: 1, t: "t", xs: []int{1, 2}, ys: []int{3, 4, 5}, p: &P{N: 6, Xs: []int{7}}}
}
func (s *A) Key() string { return s.id }

func (s *A) M0(x *A, y *B, d int, q0 []*P) int {
	var v1 func(K) int
	v1 = func(k K) int {
		if k <= 0 {
			return s.h
		}
		s.h += sI(s.xs)
		v2 := x.xs
		putA(v2, 92)
		s.h = s.h*31 + sN(s.n)
		x.xs = v2
		s.h += s.again(x, y, d-1, 1)
		return v1(k-1) + int(k)
	}
	s.h += v1(2)
	return sI(s.ys)
}

func (s *A) M1(x *A, y *B, d int) int {
	slices.Reverse(either[[]int](s.h%2 == 0, []int{7, 7}, s.ys))
	var v3 func(K) int
	v3 = func(k K) int {
		if k <= 0 {
			return s.h
		}
		s.h += s.again(x, y, d-1, 2)
		s.h += s.again(x, y, d-1, 1)
		return v3(k-1) + int(k)
	}
	s.h += v3(2)
	return sR(s.r)
}

func (s *A) again(x *A, y *B, d, n int) int {
	if d <= 0 || n <= 0 {
		return s.h
	}
	var v4 func(K) int
	v4 = func(k K) int {
		if k <= 0 {
			return s.h
		}
		if d > 0 {
			s.h += s.M1(x, y, d-1)
		}
		add(s.n)
		return v4(k-1) + int(k)
	}
	s.h += v4(2)
	s.h += x.again(x, y, d-1, n-1) + n
	s.h += sP(s.p)
	v5 := x.p
	putA(v5, 53)
	var v6 string = s.t
	_ = v6
	x.p = v5
	return s.h * n
}

//sfc:entity
type B struct {
	id string
	h  int
	xs []int
	ps []*P
	m  map[string][]int
	a  any
	n  *int
	es []P
	g  [2]P
}

func NewB(id string) *B {
	return &B{id: id, h: 1, xs: []int{1, 2}, m: map[string][]int{"k": {8}}, es: []P{{N: 9}, {N: 2}}}
}
func (s *B) Key() string { return s.id }

func (s *B) M0(x *A, y *B, d int, q0 string) R {
	s.h += sI(s.xs)
	v7 := s.xs
	s.h += s.again(x, y, d-1, 3)
	s.xs = clone(s.xs)
	var v8 func(K) int
	v8 = func(k K) int {
		if k <= 0 {
			return s.h
		}
		if d > 0 {
			s.h += x.M0(x, y, d-1, s.ps)
		}
		return v8(k-1) + int(k)
	}
	s.h += v8(2)
	y.xs = v7
	var v9 string = text(sM(s.m))
	_ = v9
	return R{To: &P{N: sE([]P{{N: 8}, {N: 9}})}}
}

func (s *B) M1(x *A, y *B, d int) *int {
	if d > 0 {
		s.h += x.M1(x, y, d-1)
	}
	s.h += sE(s.es)
	v10 := y.es
	putA(v10, 53)
	y.es = v10
	if d > 0 {
		s.h += x.M1(x, y, d-1)
	}
	return &[]int{5, sN(either[*int](s.h%2 == 0, add(s.n), &s.g[1].N))}[1]
}

func (s *B) again(x *A, y *B, d, n int) int {
	if d <= 0 || n <= 0 {
		return s.h
	}
	s.h += s.again(x, y, d-1, 3)
	s.h += s.again(x, y, d-1, n-1) + n
	s.a = s.a
	return s.h * n
}

type S struct {
	N int
	T string
}

type P struct {
	N  int
	Xs []int
	Q  *P
}

type R struct {
	Xs []int
	To *P
}
