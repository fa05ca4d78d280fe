// This file defines small programs for the tests. A method is a list of operations.

package txn

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/runner"
)

// An op is an operation in a method. What it reads is appended to the method's trace, which is its result.
type op struct {
	do string // read, write, call, odd (call if the value has an odd length), create, delete, fail, heal (recover), now, print; and those of process_test.go
	n  int    // method of call, odd, go and run, entity of create and delete
}

func read() op        { return op{do: "read"} }
func write() op       { return op{do: "write"} }
func call_(n int) op  { return op{"call", n} }
func odd(n int) op    { return op{"odd", n} }
func create(e int) op { return op{"create", e} }
func remove(e int) op { return op{"delete", e} }
func fail() op        { return op{do: "fail"} }
func heal() op        { return op{do: "heal"} }
func now() op         { return op{do: "now"} }

// A method belongs to entity e; with e = none it is a function.
type method struct {
	e   int
	ops []op
}

const none = -1

func m(e int, ops ...op) method { return method{e, ops} }

// box is the state of every entity.
type box struct {
	key string
	val string
}

// model is a program that consists of methods. Each entity has a type of its own unless types is set.
type model struct {
	methods []method
	types   []int // entity → type
	prog    *runner.Program
	tosses  int
}

func newModel(entities int, types []int, methods []method) *model {
	x := &model{methods: methods, types: types, prog: &runner.Program{ID: "model", Name: "model", Version: 1, Hash: "h"}}
	if types == nil {
		for e := range entities {
			x.types = append(x.types, e)
		}
	}
	for id := range slices.Max(x.types) + 1 {
		x.prog.Types = append(x.prog.Types, &runner.EntityType{
			Name: fmt.Sprintf("E%d", id), ID: id, Rank: id, New: func() any { return new(box) }, Key: func(s any) string { return s.(*box).key },
			Enc: func(e *runner.Enc, s any) {
				e.Map(2)
				e.String("key")
				e.String(s.(*box).key)
				e.String("val")
				e.String(s.(*box).val)
			},
			Dec: func(d *runner.Dec) any {
				b := new(box)
				for range d.Map() {
					if d.String() == "key" {
						b.key = d.String()
					} else {
						b.val = d.String()
					}
				}
				return b
			},
		})
	}
	for i, md := range methods {
		fn := &runner.Func{Name: fmt.Sprintf("m%d", i), ID: i, Exported: true, Results: 2, HasError: true, New: func() runner.Frame { return &frame{model: x, i: i} }}
		if md.e != none {
			fn.Entity = x.prog.Types[x.types[md.e]]
		}
		fn.Writes = slices.ContainsFunc(md.ops, func(o op) bool { return o.do == "write" || o.do == "put" })
		fn.Suspends = slices.ContainsFunc(md.ops, func(o op) bool { return slices.Contains([]string{"call", "odd", "run", "create", "delete"}, o.do) })
		if isSleep(md) && i == slices.IndexFunc(methods, isSleep) {
			fn.Outside = "sleep"
		}
		fn.Waits = x.waits(i)
		fn.Locks = x.locks(i, map[int]bool{})
		x.prog.Funcs = append(x.prog.Funcs, fn)
	}
	return x
}

func (x *model) locks(i int, seen map[int]bool) (types []int) {
	if seen[i] {
		return nil
	}
	seen[i] = true
	for _, o := range x.methods[i].ops {
		switch o.do {
		case "write", "put":
			types = append(types, x.types[x.methods[i].e])
		case "create", "delete":
			types = append(types, x.types[o.n])
		case "call", "odd", "run":
			types = append(types, x.locks(o.n, seen)...)
		}
	}
	slices.Sort(types)
	return slices.Compact(types)
}

func (x *model) entity(e int) (*runner.EntityType, string) {
	return x.prog.Types[x.types[e]], fmt.Sprint("e", e)
}

// frame is a call of a method.
type frame struct {
	model *model
	i     int // the method
	pc    int // the next operation
	waits bool
	trace string
	err   error // nil or errRefused
}

func (f *frame) Func() *runner.Func { return f.model.prog.Funcs[f.i] }
func (f *frame) Results() []any     { return []any{&f.trace, &f.err} }
func (f *frame) Enc(e *runner.Enc) {
	e.Pc(f.pc)
	e.Bool(f.waits)
	e.String(f.trace)
	e.Bool(f.err != nil)
}

func (f *frame) Dec(d *runner.Dec) {
	if f.pc, f.waits, f.trace = d.Pc(), d.Bool(), d.String(); d.Bool() {
		f.err = errRefused
	}
}

var errRefused = errors.New("refused")

func (f *frame) Args() []any {
	if f.Func().Outside != "" {
		return []any{new(time.Second)}
	}
	return nil
}

func (f *frame) Step(t *runner.Thread) runner.Op {
	if f.waits {
		f.trace += t.Ret.(*frame).trace
		f.waits = false
	}
	for f.pc < len(f.model.methods[f.i].ops) {
		o := f.model.methods[f.i].ops[f.pc]
		f.pc++
		switch self, _ := t.Self().(*box); o.do {
		case "read":
			f.trace += "(" + self.key + ":" + self.val + ")"
		case "write":
			self.val += mark(t)
		case "odd", "call":
			if o.do == "odd" && len(self.val)%2 == 0 {
				continue
			}
			f.waits = true
			ty, key := f.model.entity(f.model.methods[o.n].e)
			return t.Invoke(&frame{model: f.model, i: o.n}, ty, key)
		case "toss": // an input that no replay repeats
			f.model.tosses++
			f.waits = true
			ty, key := f.model.entity(f.model.methods[o.n].e)
			f.trace += fmt.Sprint(f.model.tosses, "=")
			return t.Invoke(&frame{model: f.model, i: o.n, trace: fmt.Sprint(f.model.tosses, ";")}, ty, key)
		case "print":
			fmt.Fprintln(t.Debug(), self.val)
		case "put":
			self.val += string(rune(o.n))
		case "go":
			key := ""
			if e := f.model.methods[o.n].e; e != none {
				_, key = f.model.entity(e)
			}
			t.Start(&frame{model: f.model, i: o.n}, key, 0)
		case "run":
			f.waits = true
			return t.Call(&frame{model: f.model, i: o.n})
		case "create":
			ty, key := f.model.entity(o.n)
			return t.Create(ty, &box{key: key, val: mark(t)})
		case "delete":
			ty, key := f.model.entity(o.n)
			return t.Delete(ty, key)
		case "refuse":
			f.pc, f.err = len(f.model.methods[f.i].ops), errRefused
		case "fail":
			panic(f.trace)
		case "now":
			f.trace += fmt.Sprintf("@%d@", t.Now().Unix())
		}
	}
	f.pc = runner.Done
	return runner.Return
}

// mark returns what a request writes: the part of its id that distinguishes it from others.
func mark(t *runner.Thread) string {
	id, _, _ := strings.Cut(t.Request().ID, "-")
	return id
}

// Unwind continues after the next heal.
func (f *frame) Unwind(p *runner.Panic) bool {
	ops := f.model.methods[f.i].ops
	for i := max(f.pc, 0); i < len(ops); i++ {
		if ops[i].do == "heal" {
			f.pc, f.waits = i+1, false
			f.trace += "!"
			if e, ok := p.Val.(*sfc.Error); ok {
				f.trace += e.Code
			}
			return true
		}
	}
	return false
}

// machine returns a machine for the model.
func (x *model) machine() *Machine {
	text := func(s string) (json.RawMessage, *sfc.Error) { b, _ := json.Marshal(s); return b, nil }
	return New(Options{
		Program: x.prog,
		Result:  func(f runner.Frame) (json.RawMessage, *sfc.Error) { return text(f.(*frame).trace) },
		State:   func(s any) (json.RawMessage, *sfc.Error) { return text(s.(*box).val) },
	})
}

// request returns the n-th copy of a transaction's request. Its id begins with the transaction's letter.
func (x *model) request(i, copy int, t transaction) *Request {
	r := &Request{ID: string(rune('a'+i)) + "-id", Client: t.copies > 0, Method: fmt.Sprintf("m%d", t.root), Time: time.Unix(int64(t.time), 0).UTC(), Reply: fmt.Sprintf("%c%d", 'a'+i, copy)}
	if t.hasty && copy != again {
		r.Deadline = deadline
	}
	if e := x.methods[t.root].e; e != none {
		_, r.Key = x.entity(e)
	}
	return r
}

var deadline = time.Unix(50, 0)

func said(a Answer) string {
	if a.Error != nil {
		return failed(a.Error)
	}
	return string(a.Result)
}

func failed(e *sfc.Error) string {
	if e.Code == "Panic" {
		return "Panic " + e.Message
	}
	return e.Code
}

// again is the number of the copy that a client sends after a refusal. It has no deadline.
const again = 9

func TestModelRunsByItself(t *testing.T) {
	x := newModel(2, nil, []method{m(0, read(), write(), call_(1)), m(1, read(), write())})
	w := newWorld(x, 2, nil)
	w.ask(&w.items, x.request(0, 0, transaction{root: 0}))
	for len(w.items) > 0 {
		require.NoError(t, w.deliver(x.machine(), 0))
	}
	require.Equal(t, []string{`a0="(e0:0)(e1:0)"`}, w.seen)
	require.Equal(t, "e0=0a e1=0a", w.values(x))
	require.Empty(t, w.left())
}

// A client whose deadline is this very moment is still in time, although another one, who asked for the same, is late.
func TestDeadlinesOfOneRequest(t *testing.T) {
	x := newModel(1, nil, []method{m(0, read())})
	w := newWorld(x, 1, nil)
	for i := range 2 {
		r := x.request(0, i, transaction{copies: 2, hasty: true})
		r.Deadline = deadline.Add(time.Duration(i) * time.Second)
		w.ask(&w.items, r)
	}
	for i := 0; len(w.items) > 0; i++ {
		w.late = i >= 2 // a second after deadline
		require.NoError(t, w.deliver(x.machine(), 0))
	}
	require.Equal(t, []string{"a0=DeadlineExceeded", `a1="(e0:0)"`}, w.seen)
}

// A request that fails because a state cannot be decoded runs when it is repeated with its id after a repair.
func TestUnavailableIsNotRecorded(t *testing.T) {
	x := newModel(1, nil, []method{m(0, read(), write())})
	w := newWorld(x, 1, nil)
	ty, key := x.entity(0)
	at := runner.Address{Type: ty.ID, Key: key}
	whole := w.cells[at]
	w.cells[at] = Cell{Value: []byte("damaged")}
	for i := range 2 {
		w.ask(&w.items, x.request(0, i, transaction{copies: 2}))
		for len(w.items) > 0 {
			require.NoError(t, w.deliver(x.machine(), 0))
		}
		c := w.cells[at]
		c.Value = whole.Value
		w.cells[at] = c
	}
	require.Equal(t, []string{"a0=Unavailable", `a1="(e0:0)"`}, w.seen)
}

// After a request whose time comes from a clock that is 30 days ahead, other requests get their own times again. This holds for
// requests that touch one address or several.
func TestTimeFromWrongClock(t *testing.T) {
	x := newModel(2, nil, []method{m(0, now(), write()), m(0, write(), call_(2)), m(1, now(), write())})
	const wrong = 30 * 24 * 3600
	for root := range 2 {
		w := newWorld(x, 2, nil)
		for i, at := range []int{10, wrong, 20} {
			w.ask(&w.items, x.request(i, 0, transaction{root: root, time: at}))
			for len(w.items) > 0 {
				require.NoError(t, w.deliver(x.machine(), 0))
			}
			w.seen[i] = strings.TrimPrefix(w.seen[i], string(rune('a'+i))+"0=")
		}
		require.Equal(t, []string{`"@10@"`, `"@2592000@"`, `"@20@"`}, w.seen)
	}
}
