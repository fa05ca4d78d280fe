// This file runs pure functions, usually in a child process; see pure.go.

package runner

import (
	"cmp"
	"fmt"
	"reflect"
	"runtime"
	"time"
	"unsafe"

	"github.com/stateful-entities/sfc/internal/base/isolate"
	"github.com/stateful-entities/sfc/internal/workflow/stack"
)

// isWorker is true in the executable of a cluster's workers. Their main package defines it as
// static data, so it is set before any package is initialized.
//
//go:linkname isWorker
var isWorker bool

// OnlyPure reports whether pure functions are the only plain Go code of the user that this process
// calls. If so, a bundle skips the initializers that pure functions do not need, such as those that
// open connections.
func OnlyPure() bool { return isWorker || isolate.ChildOf() != "" }

// Link connects f with the user's functions. It must be called once, before the program is
// initialized. In a child process that runs the functions, it never returns.
func (f *PureFuncs) Link(links PureLinks) {
	f.links = links
	if !links.Isolated {
		return
	}
	if isolate.ChildOf() == f.Hash {
		time.Local = time.UTC // as in the server
		f.Program()
		isolate.Serve(f.handle)
	}
	f.pool = isolate.NewPool(f.Hash)
}

// Initialized must be called once the package variables are set. It returns the final description
// of the program.
func (f *PureFuncs) Initialized() *Program {
	p := f.Describe()
	f.border.Store(f.newBorder(p))
	return p
}

// newBorder links the frame types of f.Calls, and returns a border for p, which is a result of
// f.Describe.
func (f *PureFuncs) newBorder(p *Program) *Border {
	for i := range f.Calls {
		if frame := &f.Calls[i].Frame; frame.Step == nil {
			frame.Step = onlyReturn
			frame.link(f.Codecs)
		}
	}
	b := NewBorder(p, cmp.Or(p.Path, p.ID), f.links.Errors)
	b.Share(f.links.Variables, f.links.ErrorTypes)
	b.ShareTypes(f.links.Types)
	return b
}

func onlyReturn(frame unsafe.Pointer, _ *Thread) Op {
	*(*Head)(frame).pc() = Done
	return Return
}

func (f *PureFuncs) handle(request []byte) []byte { return f.serve(f.border.Load(), request) }

// serve runs the call that request encodes, and returns the encoded reply. The reply has three
// parts: the message of a failure or "", the answer, and the value of a panic or nil.
func (f *PureFuncs) serve(b *Border, request []byte) []byte {
	encode := func(failure string, answer []byte, panicked any) ([]byte, error) {
		return b.program.encodeWithConstants(true, func(e *Enc) {
			e.String(failure)
			e.Bytes(answer)
			e.Any(panicked)
		})
	}
	var reply []byte
	answer, panicked, err := f.run(b.ForCall(), request)
	if err == nil {
		reply, err = encode("", answer, panicked)
	}
	if err != nil {
		reply, _ = encode(err.Error(), nil, nil) // a string can always be encoded
	}
	return reply
}

func (f *PureFuncs) run(b *Border, request []byte) (answer []byte, panicked any, err error) {
	defer func() {
		if r := recover(); r != nil { // a method of a result, such as Error, has panicked
			err = fmt.Errorf("its results cannot be copied: %v", r)
		}
	}()
	var index int64
	var frame Frame
	err = b.program.Decode(request, func(d *Dec) {
		index = d.Int()
		if frame == nil { // if Decode makes a second pass, it must fill the same variables
			frame = f.Calls[index].Frame.Func.New()
		}
		frame.Dec(d)
	})
	if err != nil {
		return nil, nil, err
	}
	fn := reflect.ValueOf(f.links.Funcs[index])
	b.placeholders = map[any]reflect.Value{}
	c := b.copier(true)
	c.lengths = map[memoryOf]int{}
	b.loan.lends, b.loan.lengths = stack.Maps, c.lengths
	args, err := c.arguments(frame, fn.Type())
	if err != nil {
		return nil, nil, err
	}
	c.lend()
	results, panicked := callRecovering(fn, args)
	answer, err = b.Answer(frame, results)
	return answer, b.panicValue(panicked), err
}

// callRecovering calls fn. After a panic, the results are zero.
func callRecovering(fn reflect.Value, args []reflect.Value) (results []reflect.Value, panicked any) {
	defer func() {
		panicked = recover()
		for i := len(results); i < fn.Type().NumOut(); i++ {
			results = append(results, reflect.Zero(fn.Type().Out(i)))
		}
	}()
	if fn.Type().IsVariadic() {
		return fn.CallSlice(args), nil
	}
	return fn.Call(args), nil
}

// panicValue converts the value of a pure function's panic to a value of the program. If the
// program lacks the value's type, the result is the value formatted as a string.
func (b *Border) panicValue(theirs any) any {
	if _, ofRuntime := theirs.(runtime.Error); ofRuntime || theirs == nil {
		return theirs
	}
	var ours any
	err := b.Results([]any{&ours}, []reflect.Value{reflect.ValueOf(&theirs).Elem()})
	if err == nil {
		_, err = b.program.encodeWithConstants(true, func(e *Enc) { e.Any(ours) })
	}
	if err != nil {
		return fmt.Sprint(theirs)
	}
	return ours
}

// reference copies a reference to an entity, and reports whether to or from is such a reference. In
// place of a reference, a pure function gets a placeholder: a pointer to a zero state. Equal
// references get the same pointer. If the function returns a placeholder, the program gets the
// reference back.
func (c *copier) reference(to, from reflect.Value) bool {
	ours := to.Type()
	if c.out {
		ours = from.Type()
	}
	if c.placeholders == nil || ours.Kind() != reflect.String || !ours.Implements(referenceType) {
		return false
	}
	other := c.placeholders[from.Interface()]
	switch {
	case from.IsZero():
		other = reflect.Zero(to.Type())
	case from.Type() == to.Type(): // in an interface
		other = from
	case other.IsValid():
	case c.out:
		other = reflect.New(to.Type().Elem())
		c.placeholders[from.Interface()], c.placeholders[other.Interface()] = other, addressable(from)
	default:
		panic("it holds an entity that the function has made: return its key")
	}
	to.Set(other)
	return true
}

// pairErrors records that a pure function gets the error theirs in place of the program's error
// ours. If the function returns or wraps theirs, errors.Is in the program must find ours.
func (c *copier) pairErrors(ours, theirs error) {
	if c.out && c.placeholders != nil && reflect.TypeOf(ours).Kind() == reflect.Pointer && isComparable(theirs) {
		c.placeholders[ours], c.placeholders[theirs] = reflect.ValueOf(theirs), reflect.ValueOf(ours)
	}
}

// pairedError returns the counterpart that pairErrors has recorded for err, or nil.
func (c *copier) pairedError(err error) error {
	if c.placeholders == nil || !isComparable(err) || !c.placeholders[err].IsValid() {
		return nil
	}
	c.returnsLoan = true
	return c.placeholders[err].Interface().(error)
}
