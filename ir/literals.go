// This file identifies function literals across versions of a program.

package ir

import (
	"crypto/sha256"
	"fmt"
	"reflect"
	"slices"
	"strings"
)

// Successor returns the name that a function of the program old has in the program new, or "" if it has none. A declared
// function keeps its name. The name of a function literal, such as Order.Place$1, is only a position, so a literal is
// identified by its code: its successor is a literal that does exactly the same, wherever it stands. A literal that was
// edited has no successor, because nothing tells it from a new one.
func Successor(old, new *Facts, name string) string {
	f := old.graph.p.Func(name)
	if !isPart(name) || f == nil {
		return name
	}
	want := fingerprint(old.graph.p, f, nil)
	best, rank := "", -1
	for _, g := range new.graph.p.Funcs {
		if !isPart(g.Name) || len(g.Params) != len(f.Params) || len(g.Blocks) != len(f.Blocks) || fingerprint(new.graph.p, g, nil) != want {
			continue
		}
		// All of these behave alike. The one with the same names is also best for messages.
		r := 0
		if slices.EqualFunc(f.Params, g.Params, func(p, q *Local) bool { return p.Name == q.Name }) {
			r += 2
		}
		if g.Name == name {
			r++
		}
		if r > rank {
			best, rank = g.Name, r
		}
	}
	return best
}

// fingerprint returns a hash of the code of f and of the literals in it. It does not depend on the names of these, or of
// variables. around has the literals whose fingerprints are being computed, outermost first.
func fingerprint(p *Program, f *Func, around []*Func) string {
	if i := slices.Index(around, f); i >= 0 {
		return fmt.Sprint("$", i)
	}
	c := clone(reflect.ValueOf(f)).Interface().(*Func)
	canonicalize(c)
	eachFuncName(c, func(name *string) {
		if g := p.Func(*name); g != nil && isPart(*name) {
			*name = fingerprint(p, g, append(around, f))
		}
	})
	e := &encoder{p: p, meaning: true}
	return fmt.Sprintf("$%x", sha256.Sum256(writeJSON(e.fields(reflect.ValueOf(c).Elem(), shapes[reflect.TypeFor[Func]()]))))
}

// eachFuncName calls visit for each name of a function in the body of f. visit may change the name.
func eachFuncName(f *Func, visit func(name *string)) {
	for step := range f.Steps() {
		switch s := step.(type) {
		case *Call:
			visit(&s.Func)
		case *Closure:
			visit(&s.Func)
		case *Start:
			visit(&s.Func)
		case *Invoke:
			visit(&s.Method)
		}
	}
	WalkExprs(f, func(e Expr) {
		if v, ok := e.(*FuncVal); ok {
			visit(&v.Func)
		}
	})
}

// LostLiteral returns why a process cannot go on that needs f, for which [Successor] finds no successor.
func LostLiteral(f *Func) string {
	around, _, _ := strings.Cut(f.Name, "$")
	return fmt.Sprintf("the function literal in %s that was at %s:%d has changed or is gone", around, f.File, f.At)
}
