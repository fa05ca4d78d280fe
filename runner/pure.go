// This file calls the functions with the directive //sfc:pure, which are plain Go.
//
// A pure call is encoded like a call of an outside function: the arguments are a frame, and the
// answer has the results and the writes to the arguments; see answer.go. Unlike for an outside
// call, the thread waits for the answer within its transaction. The function shares no memory with
// the thread, so it can run in a child process, and the thread can abandon it at any time.
// pure_serve.go has the side that runs the function.

package runner

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"reflect"
	"sync/atomic"
	"time"
	"unsafe"

	"github.com/stateful-entities/sfc/internal/base/isolate"
)

// PureFuncs are the pure functions of a generated package. The generated code sets all fields
// before it calls [PureFuncs.Link].
type PureFuncs struct {
	Hash    string // as in Program
	Calls   []PureCall
	Program func() *Program // initializes the package variables once, and describes the program
	// Describe returns a new description of the program, with the present values of its variables.
	Describe func() *Program
	Codecs   []Codec

	links  PureLinks
	pool   *isolate.Pool // nil if the functions run in this process
	border atomic.Pointer[Border]
}

// A PureCall describes the calls of one pure function. If the calls of a function differ in which
// arguments they may write through, there is a PureCall for each variant.
type PureCall struct {
	Frame FrameType // without the function Step
	// Writes has a letter for each argument: W if the function may write to all memory that is
	// reachable from the argument, w if it may write only to the memory that the argument refers to
	// directly, and - if it may not write through the argument.
	Writes string
}

// PureLinks connects [PureFuncs] with the user's packages.
type PureLinks struct {
	Funcs      []any            // the function for each element of PureFuncs.Calls
	Errors     map[string]error // as for NewBorder
	Variables  map[string]any   // as for Border.Share
	ErrorTypes map[string]error
	Types      map[string]any // as for Border.ShareTypes
	Anchors    []func()       // see ir.Program; nothing calls them
	// Isolated says that the functions run in child processes. Otherwise a fatal error in a pure
	// function ends this process.
	Isolated bool
}

const (
	stepTime  = 50 * time.Nanosecond
	pureSteps = 2000 // the cost of a call, without that of its data
	// freePureTime is how long a call may run without costing more than pureSteps. It is generous, so
	// that the cost of a short call does not depend on the machine's speed, and a journal with such
	// calls can be replayed. It must not be much larger, or a request with many short calls could run
	// far longer than a request with one call that uses up all steps.
	freePureTime = 3 * pureSteps * stepTime
	// decodedPerByte estimates how many bytes of memory each byte of an answer takes once it is
	// decoded.
	decodedPerByte = 4
)

// Call makes the call with the index i in f.Calls. args and results point to variables.
func (f *PureFuncs) Call(t *Thread, i int, args, results []any) {
	border := f.border.Load()
	isInitial := border == nil
	if isInitial {
		partial := f.Describe()
		partial.Variables = nil // they are not constants until the initialization has ended
		border = f.newBorder(partial)
	}
	p, call := border.program, &f.Calls[i]
	frame := call.Frame.Func.New()
	assignAll(frame.Args(), args)
	request, err := p.encodeWithConstants(false, func(e *Enc) {
		e.Int(int64(i))
		frame.Enc(e)
	})
	call.check(t, err)

	var reply []byte
	if isInitial {
		// During initialization, run the function in this process. No client can influence the call, and
		// a child process would first have to run the same initialization.
		reply = f.serve(border, request)
	} else {
		reply = f.exchange(t, call, request)
	}
	answer, panicked, err := call.decodeReply(p, reply)
	call.check(t, err)
	call.check(t, call.receive(p, frame, answer))
	if panicked != nil {
		panic(panicked)
	}
	assignAll(results, answer.results.Results())
}

// assignAll sets *to[i] = *from[i] for each i.
func assignAll(to, from []any) {
	for i := range to {
		reflect.ValueOf(to[i]).Elem().Set(reflect.ValueOf(from[i]).Elem())
	}
}

// check stops the request if err is not nil.
func (c *PureCall) check(t *Thread, err error) {
	if err != nil {
		c.stop(t, "Unimplemented", err)
	}
}

func (c *PureCall) stop(t *Thread, code string, err error) {
	t.stop(Stop{Code: code, Message: fmt.Sprintf("pure function %s: %v", c.Frame.Func.Name, err)})
}

// exchange returns the reply to a request, and charges t for it.
func (f *PureFuncs) exchange(t *Thread, call *PureCall, request []byte) []byte {
	t.Spend(pureSteps + int64(len(request))/encodedPerStep)
	steps, memory := t.Budget, t.limits.Bytes
	if t.callback {
		// A callback's own limits are too small for the first use of a library, so use larger limits.
		steps, memory = calledSteps, DefaultLimits().Bytes
	}
	steps = min(steps, math.MaxInt64/int64(2*stepTime))
	limited := isolate.Call{Body: request, Time: time.Duration(steps)*stepTime + freePureTime, Memory: memory}

	ctx, abandon := context.WithCancel(context.Background())
	defer abandon()
	var reply isolate.Reply
	if f.pool != nil {
		reply = t.awaitReply(f.pool.Start(ctx, limited))
	} else {
		reply = t.awaitReply(isolate.Here(ctx, limited, f.handle))
	}
	switch {
	case errors.Is(reply.Err, isolate.ErrTime):
		call.stop(t, "LimitExceeded", fmt.Errorf("steps: more than %d", t.limits.Steps))
	case errors.Is(reply.Err, isolate.ErrMemory):
		call.stop(t, "LimitExceeded", fmt.Errorf("bytes: more than %d", memory))
	case errors.Is(reply.Err, isolate.ErrCrashed):
		call.stop(t, "LimitExceeded", reply.Err)
	case reply.Err != nil:
		call.stop(t, "Unavailable", reply.Err)
	}
	used := int64(max(0, reply.Time-freePureTime) / stepTime)
	if t.callback {
		used = min(used, callbackSteps/2)
	}
	t.Spend(used + int64(len(reply.Body))/encodedPerStep)
	t.Charge(decodedPerByte * int64(len(reply.Body)))
	return reply.Body
}

// awaitReply waits for a reply. Meanwhile it lets the meter stop the request, so that a long call
// does not hold up the executor.
func (t *Thread) awaitReply(replies <-chan isolate.Reply) isolate.Reply {
	if t.meter == nil {
		return <-replies
	}
	for pause := time.Millisecond; ; pause = min(2*pause, 20*time.Millisecond) {
		t.report(0, 0)
		t.askMeter()
		t.report(0, 0)
		select {
		case reply := <-replies:
			return reply
		case <-time.After(pause):
		}
	}
}

// decodeReply reads what [PureFuncs.serve] has written. panicked is nil if the function returned.
func (c *PureCall) decodeReply(p *Program, reply []byte) (w *writeBack, panicked any, err error) {
	var failure string
	var answer []byte
	err = p.Decode(reply, func(d *Dec) { failure, answer, panicked = d.String(), d.Bytes(), d.Any() })
	if err != nil || failure != "" {
		return nil, nil, cmp.Or(err, errors.New(failure))
	}
	w = &writeBack{results: c.Frame.Func.New()}
	return w, panicked, w.decode(p, answer)
}

// receive applies the writes of an answer to the arguments in frame.
func (c *PureCall) receive(p *Program, frame Frame, w *writeBack) error {
	if w.call == nil {
		return nil
	}
	if w.lost != "" {
		return fmt.Errorf("it has written a value to its arguments that is no data of the program: %s: convert it", w.lost)
	}
	r := newReceiver(p)
	was, is := w.call.Args(), frame.Args()
	walk := func(letter byte) {
		for i := range was {
			if c.Writes[i] == letter {
				r.walk(reflect.ValueOf(was[i]).Elem(), reflect.ValueOf(is[i]).Elem(), "", "")
			}
		}
	}
	// Pair the decoded copies with the caller's memory, beginning with the writable arguments. All
	// memory that has been paired before the read-only arguments are walked is writable.
	walk('W')
	r.drain()
	walk('w')
	writable := map[unsafe.Pointer]bool{}
	for key := range r.exact {
		writable[key.at] = true
	}
	walk('-')
	r.drain()
	for _, x := range w.writes {
		key, _ := identityOf(x.target)
		onlyAppends := r.room[key] && !p.overwrites(x)
		if !writable[key.at] && !onlyAppends {
			return errSharedWrite
		}
	}
	r.apply(w)
	return nil
}

// overwrites reports whether w changes a variable that is not zero. If such a variable is in the
// spare capacity of a slice, it may be an element of a longer slice, so the write is more than an
// append.
func (p *Program) overwrites(w write) (found bool) {
	p.eachLeaf(w.target, w.target, func(n int, was, _ reflect.Value) {
		found = found || w.isMarked(n) && !was.IsZero()
	})
	return found
}

var errSharedWrite = errors.New("it has written to an argument that plain Go would share with another entity, " +
	"a process or a package variable: let it change a copy, and return that (SF1310)")
