// This file lends the spare capacity of slices to an outside function, so that h.Sum(sum[:0]) fills sum.
//
// The stored arguments of a call end with the lengths of their slices: otherwise each call with a part of a list would store the rest of it. The
// frames of the process have the same arguments with their capacity.

package runner

import (
	"bytes"
	"reflect"
	"sync"
	"sync/atomic"
)

// Locate tells b where the process waits for the call. stored is its TurnEnd.Stack, and number is OutsideCall.Number or 0. b must come from
// [Border.ForCall].
func (b *Border) Locate(stored []byte, number uint64) { b.loan.stack, b.loan.number = stored, number }

// A decodedStack has the goroutines of a process. Nothing writes to them.
type decodedStack struct {
	stored []byte
	all    func() ([]*coroutine, error)
}

// A lastStack has the stack that was decoded last, since all calls of a turn need the same one.
type lastStack = atomic.Pointer[decodedStack]

// waiter returns the frames of the goroutine that waits for the call. They are empty if b does not know it.
func (b *Border) waiter() (suspended, error) {
	stored, last := b.loan.stack, b.last.Load()
	if stored == nil {
		return suspended{}, nil
	}
	if last == nil || !bytes.Equal(last.stored, stored) {
		last = &decodedStack{stored, sync.OnceValues(func() ([]*coroutine, error) { return b.program.decodeCoroutines(stored) })}
		b.last.Store(last)
	}
	all, err := last.all()
	for _, g := range all {
		if g.outside != nil && g.call == b.loan.number {
			return g.suspended, nil
		}
	}
	return suspended{}, err
}

// withRoom returns the arguments in call with their capacity. It returns nil if another goroutine has changed which of them share memory.
func (b *Border) withRoom(call Frame) Frame {
	g, _ := b.waiter() // the next turn reports an error
	if g.outside == nil {
		return nil
	}
	was, _ := b.program.EncodeFrame(call) // it has been decoded
	isOriginal := func(f Frame) bool {
		is, err := b.program.EncodeFrame(f)
		return err == nil && bytes.Equal(was, is)
	}
	if isOriginal(g.outside) {
		return g.outside
	}
	private := *b
	private.last = &lastStack{}
	g, _ = private.waiter()
	seen := map[memoryOf]bool{}
	for i, p := range g.outside.Args() {
		b.program.rewind(reflect.ValueOf(p), reflect.ValueOf(call.Args()[i]), seen)
	}
	if isOriginal(g.outside) {
		return g.outside
	}
	return nil
}

// rewind takes back what other goroutines have changed behind the pointer or slice is, and keeps its memory where it can.
func (p *Program) rewind(is, was reflect.Value, seen map[memoryOf]bool) {
	key, ok := identityOf(is)
	if !ok || seen[key] || p.isPackageMemory(is) {
		return
	}
	seen[key] = true
	p.eachLeaf(is, was, func(_ int, is, was reflect.Value) {
		now, then := is, was
		if is.Kind() == reflect.Interface {
			now, then = is.Elem(), was.Elem()
		}
		if isAlike(now, then) && !p.mayBeGlobal(now.Type()) {
			p.rewind(now, then, seen)
		} else if !reflect.DeepEqual(is.Interface(), was.Interface()) {
			is.Set(was)
		}
	})
}

// mayBeGlobal reports whether a decoded pointer of type t may be one that all processes have, such as io.EOF.
func (p *Program) mayBeGlobal(t reflect.Type) bool {
	return t.Kind() == reflect.Pointer && (t.Implements(errorType) || p.isLibraryStruct(t.Elem()))
}

// isAlike reports whether a and b are pointers or slices to the same number of variables of one type.
func isAlike(a, b reflect.Value) bool {
	refers := func(v reflect.Value) bool {
		return (v.Kind() == reflect.Pointer || v.Kind() == reflect.Slice) && !v.IsNil()
	}
	return refers(a) && refers(b) && a.Type() == b.Type() && variablesOf(a).Len() == variablesOf(b).Len()
}

// lendsRoom reports whether v is a slice whose spare capacity is copied. An append never writes to the array of a package variable.
func (c *copier) lendsRoom(v reflect.Value) bool {
	return c.lengths != nil && v.Kind() == reflect.Slice && v.Cap() > v.Len() && !c.program.isPackageMemory(v)
}

// roomy copies such a slice. Its elements and its whole capacity become separate pairs, so that an answer only has the latter if it was written to.
func (c *copier) roomy(to, from reflect.Value) {
	whole, copied := addressable(from.Slice(0, from.Cap())), reflect.New(to.Type()).Elem()
	c.memory(copied, whole)
	key, _ := identityOf(whole)
	c.lengths[key] = from.Len()
	to.Set(copied.Slice(0, from.Len()))
	c.pairs = append(c.pairs, memoryPair{from: to, to: from})
}
