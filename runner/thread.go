// This file defines the thread of a request: its stack of frames, and the operations that generated code calls on it.

package runner

import "unsafe"

// A Thread runs frames of one request, on one goroutine: all of them with [Direct], those of one event with
// [Activate]. Generated functions take it as their first parameter. Threads are pooled and reused.
type Thread struct {
	Ret    Frame // the frame of the callee that has just returned; Free releases it
	Found  bool  // the result of Exists
	Budget int64 // steps left, without those that a loop has prepaid with Take
	Depth  int   // depth in use; see Limits.Depth

	// The checks in bounds.go compare what is left of a limit with a mark instead of zero, so that a meter costs no second comparison.
	// The marks are zero without a meter, and never negative. In an embedded struct, they would keep Enter from being inlined.
	stepMark, byteMark int64
	metering

	prog        *Program
	facts       *tables
	request     Request
	limits      Limits
	debug       debugLog
	random      randomness
	clock       bool                   // the request has read its time
	bytes       int64                  // bytes that may still be allocated
	invocations int                    // invocations made
	started     []Start                // processes that the request starts
	callback    bool                   // runs outside of a request; see Callback
	called      bool                   // runs a method that the standard library called; see Called
	sparse      map[unsafe.Pointer]int // maps that were large, with the number of entries they had; see NoteDeletion
	thawed      map[thawedKey]any      // its copies of the arrays of package variables; see Writable

	mode     mode
	process  *waitingProcess // inProcess
	watch    watched         // Chaos: the state that the next Step must not write
	unshaken int64           // Chaos: bytes that it may still encode
	stack    []slot
	base     int // depth below the bottom frame: in mode byMessage, that of its callers
	entities entities
	trace    *Trace // nil if the request is not traced
	out      Event  // byMessage: the event that the activation waits for an answer to

	stopped  *Failure // set if the request was stopped
	stopping bool     // a Stop is unwinding the Go stack
	panicked *Panic   // the panic that has left the bottom frame
	handed   *Panic   // see HandPanic; nil while another entity is called

	pool [][]Frame // frames for reuse, by Func.ID
	enc  Enc       // reused buffer
}

// mode is what a thread does when a frame suspends.
type mode uint8

const (
	directly  mode = iota // run the callee on the same stack
	chaotic               // the same, after all frames and states were encoded, dropped and decoded
	byMessage             // return from run: the callee runs at another address
	inProcess             // run the callee as a request of its own; see process.go
)

// slot is a frame on a thread's stack.
type slot struct {
	f     Frame // nil after BeginInvocation
	fn    *Func
	self  *object // the state that the frame works on; nil for a nil receiver and outside entities
	home  *entry  // the entity that the frame runs at; nil outside entities
	entry bool    // the frame was invoked: its arguments and results are copied
	depth int     // Thread.Depth while this frame is on top
}

func newThread(p *Program) *Thread {
	t := &Thread{prog: p, facts: p.tables(), pool: make([][]Frame, len(p.Funcs))}
	t.entities.of = make([]map[string]*entry, len(p.Types))
	t.enc = *newEnc(p)
	t.enc.t = t
	return t
}

// begin prepares the thread for a request.
func (t *Thread) begin(l Limits, c *Call, m mode) {
	TakeStop() // drop a stop that was left on this goroutine
	t.limits = l.OrDefault()
	t.request = c.Request
	t.request.Time = t.request.Time.UTC().Round(0)
	t.debug = debugLog{w: c.Debug, t: t, request: c.loggedID()}
	t.random = randomness{}
	t.mode, t.clock = m, false
	t.Budget, t.bytes, t.invocations, t.started = t.limits.Steps, t.limits.Bytes, 0, nil
}

// end clears what belongs to the request. The pools remain.
func (t *Thread) end() {
	t.Ret, t.Found, t.Depth, t.base = nil, false, 0, 0
	t.request = Request{}
	t.debug = debugLog{}
	clear(t.stack)
	t.stack = t.stack[:0]
	t.entities.forget()
	t.out, t.watch, t.trace = Event{}, watched{}, nil
	t.stopped, t.panicked, t.handed, t.stopping = nil, nil, nil, false
	t.sparse, t.thawed, t.started, t.process = nil, nil, nil, nil
	t.stepMark, t.byteMark, t.metering = 0, 0, metering{}
}

// Self returns the state of the current entity, as a pointer to its struct. It returns nil for a nil receiver and
// outside entities. The result is valid until the next suspension.
func (t *Thread) Self() any {
	if len(t.stack) == 0 {
		return nil
	}
	o := t.stack[len(t.stack)-1].self
	if o == nil {
		return nil
	}
	return o.state
}

// SelfKey returns the key of the current entity, or "" if [Thread.Self] returns nil.
func (t *Thread) SelfKey() string {
	if len(t.stack) == 0 {
		return ""
	}
	o := t.stack[len(t.stack)-1].self
	if o == nil {
		return ""
	}
	return o.entry.key
}

// New returns a zeroed frame of a function.
func (t *Thread) New(fn *Func) Frame {
	if fn.ID >= len(t.pool) || len(t.pool[fn.ID]) == 0 { // the thread of a callback has no pool
		return fn.New()
	}
	free := t.pool[fn.ID]
	last := len(free) - 1
	t.pool[fn.ID] = free[:last]
	return free[last]
}

// maxPooled is the number of frames of one function that a thread keeps for reuse.
const maxPooled = 1024

// Free returns the frame f to the pool. Nothing may refer to f afterwards.
func (t *Thread) Free(f Frame) {
	fn := f.Func()
	if fn.Zero == nil || len(t.pool[fn.ID]) >= maxPooled {
		return
	}
	fn.Zero(f)
	t.pool[fn.ID] = append(t.pool[fn.ID], f)
}

// Call puts the frame of a callee on the stack, to run on the current entity. The caller's Step must return the result of
// Call.
func (t *Thread) Call(f Frame) Op {
	if t.mode == inProcess {
		return t.callInProcess(f)
	}
	top, fn := &t.stack[len(t.stack)-1], f.Func()
	if fn.Outside != "" { // an atomic function has got a value that only an earlier version of the program makes
		t.stop(Stop{Code: "Unavailable", Message: "a transaction calls " + fn.Name + ", which waits: replace the stored value that leads there"})
	}
	t.push(f, fn, top.self, top.home, false)
	return Calling
}

// CallAtomic is like [Thread.Call], but a process makes the call as one transaction, even if the function waits for other callers.
func (t *Thread) CallAtomic(f Frame) Op {
	if t.mode != inProcess || f.Func().Outside != "" {
		return t.Call(f)
	}
	t.transact(Call{Func: f.Func(), Frame: f, within: t})
	return Calling
}

// Invoke runs a frame on another entity, with copies of the arguments. If the entity does not exist, the invocation panics
// with an [*Error] of code NotFound. An empty key means a call on a nil reference: the frame then runs at the caller's
// entity, but with a nil receiver.
func (t *Thread) Invoke(f Frame, ty *EntityType, key string) Op {
	fn := f.Func()
	if t.mode == inProcess {
		t.transact(Call{Func: fn, Key: key, Frame: f, NilReference: key == ""})
		return Invoking
	}
	t.countInvocation()
	if key == "" {
		f = t.copied(f, fn)
		t.trace.begin(fn.Name, "", "")
		t.push(f, fn, nil, t.stack[len(t.stack)-1].home, true)
		return Invoking
	}
	if t.mode == byMessage {
		t.checkDepth(fn)
		body := t.encodeFrame(f, fn.CopyArgs, true, "arguments")
		if t.facts.funcs[fn.ID].args {
			t.payCrossing()
		}
		t.trace.begin(fn.Name, ty.Name, key)
		t.leave(Event{Kind: Invocation, To: Address{ty.ID, key}, Func: fn.ID, Body: body})
		return Invoking
	}
	f = t.copied(f, fn)
	c := t.entry(ty, key)
	t.trace.begin(fn.Name, ty.Name, key)
	if c.obj == nil {
		t.trace.end(true)
		panic(notFound(c.name(), fn.Name, t.place(false)))
	}
	if fn.Writes {
		t.beforeWrite(c.obj)
	}
	t.push(f, fn, c.obj, c, true)
	return Invoking
}

// BeginInvocation is a shortcut for [Thread.Invoke] that needs no frame. fn must be a method that does not suspend. If the result is not nil, it
// is the state of the entity: the caller must call the plain function of fn with it, and then [Thread.EndInvocation]. This has the same effects and
// charges as Invoke. If the result is nil, nothing has happened, and the caller must use Invoke.
//
// The shortcut is for entities that the request has loaded already, if nothing must be copied or measured.
func (t *Thread) BeginInvocation(fn *Func, key string) any {
	if facts := &t.facts.funcs[fn.ID]; facts.args || facts.results || t.mode != directly {
		return nil
	}
	c := t.entities.loaded(fn.Entity, key)
	if c == nil || c.obj == nil {
		return nil
	}
	t.countInvocation()
	t.trace.begin(fn.Name, fn.Entity.Name, key)
	if fn.Writes && !c.obj.dirty {
		t.beforeWrite(c.obj)
	}
	t.push(nil, fn, c.obj, c, true)
	return c.obj.state
}

// EndInvocation ends the invocation that [Thread.BeginInvocation] has begun.
func (t *Thread) EndInvocation() {
	t.trace.end(false)
	t.pop()
}

// copied returns the frame that the callee runs: a copy if the arguments must be copied, otherwise f itself. It charges for
// encoding the arguments, and releases f if it was copied.
func (t *Thread) copied(f Frame, fn *Func) Frame {
	if !t.facts.funcs[fn.ID].args {
		return f
	}
	g := t.crossed(f, fn, fn.CopyArgs, "arguments")
	t.payCrossing()
	if fn.CopyArgs {
		t.Free(f)
	}
	return g
}

// Create creates an entity. Its state is a copy of state, and its key is computed from the state. The creation panics with
// an [*Error] of code AlreadyExists if the entity exists, and of code InvalidArgument if the key is invalid.
func (t *Thread) Create(ty *EntityType, state any) Op {
	if t.mode == inProcess {
		return t.doInProcess(func(t *Thread) { t.Create(ty, state) })
	}
	t.countInvocation()
	key := ty.Key(state)
	if why := keyFault(key); why != "" {
		panic(&Error{Code: "InvalidArgument", Message: why, Entity: ty.Name, At: t.place(false)})
	}
	b := t.encodeState(ty, state)
	t.trace.begin("create", ty.Name, key)
	if t.mode == byMessage {
		t.leave(Event{Kind: Creation, To: Address{ty.ID, key}, Body: b})
		return Creating
	}
	c := t.entry(ty, key)
	t.trace.end(c.obj != nil)
	if c.obj != nil {
		panic(alreadyExists(c.name(), t.place(false)))
	}
	c.obj = &object{entry: c, state: t.decodeState(ty, b), created: true}
	return Creating
}

// Delete removes an entity. Frames that run on it keep its state. The deletion panics with an [*Error] of code NotFound if
// the entity does not exist or the reference is nil.
func (t *Thread) Delete(ty *EntityType, key string) Op {
	if t.mode == inProcess {
		return t.doInProcess(func(t *Thread) { t.Delete(ty, key) })
	}
	t.countInvocation()
	if key == "" {
		panic(notFound(ty.Name+"/", "", t.place(false)))
	}
	t.trace.begin("delete", ty.Name, key)
	if t.mode == byMessage {
		t.leave(Event{Kind: Deletion, To: Address{ty.ID, key}})
		return Deleting
	}
	c := t.entry(ty, key)
	t.trace.end(c.obj == nil)
	if c.obj == nil {
		panic(notFound(c.name(), "", t.place(false)))
	}
	c.obj = nil
	return Deleting
}

// Exists looks up an entity. When the caller continues, Found tells whether the entity exists. It is false for a nil
// reference.
func (t *Thread) Exists(ty *EntityType, key string) Op {
	if t.mode == inProcess {
		return t.doInProcess(func(in *Thread) { in.Exists(ty, key); t.Found = in.Found })
	}
	t.countInvocation()
	t.trace.begin("exists", ty.Name, key)
	if key != "" && t.mode == byMessage {
		t.leave(Event{Kind: Question, To: Address{ty.ID, key}})
		return Asking
	}
	t.Found = key != "" && t.entry(ty, key).obj != nil
	t.trace.end(false)
	return Asking
}

// push puts a frame on the stack. It charges one step for each 512 bytes of the frame, and stops the request if the stack
// becomes too deep.
func (t *Thread) push(f Frame, fn *Func, self *object, home *entry, entry bool) {
	units := t.facts.funcs[fn.ID].units
	depth := t.Depth + units
	if depth > t.limits.Depth {
		t.tooDeep()
	}
	t.Spend(int64(units)) // a larger frame takes longer to clear
	t.Depth = depth
	n := len(t.stack)
	if n == cap(t.stack) {
		t.stack = append(t.stack, slot{})
	}
	t.stack = t.stack[:n+1]
	s := &t.stack[n] // filled in place: copying a slot would take longer than everything else here
	s.f, s.fn, s.self, s.home, s.entry, s.depth = f, fn, self, home, entry, depth
}

// pop removes the top frame from the stack.
func (t *Thread) pop() {
	n := len(t.stack) - 1
	t.stack[n] = slot{}
	t.stack = t.stack[:n]
	t.Depth = t.depth()
}

func (t *Thread) checkDepth(fn *Func) {
	if t.Depth+t.facts.funcs[fn.ID].units > t.limits.Depth {
		t.tooDeep()
	}
}

func (t *Thread) countInvocation() {
	if t.invocations++; t.invocations > t.limits.Invocations {
		t.tooManyInvocations()
	}
}

// leave sets the event to send when the activation suspends. The activation then waits for the answer to it.
func (t *Thread) leave(ev Event) {
	if ev.At = t.place(false); len(t.stack) > 0 { // otherwise the event is all of a process's request
		ev.Method = t.stack[len(t.stack)-1].fn.Name
	}
	t.out = ev
}

// stop ends the request with a panic. In a method that the standard library called, the stop is also recorded for
// Guard, because the library may recover the panic.
func (t *Thread) stop(s Stop) {
	t.stopping = true
	if s.at == "" && t.facts != nil { // a callback has no program; Guard adds the position of the library call
		s.at = t.place(false)
	}
	if t.callback {
		noteStop(s)
	}
	if t.called {
		panic(abortPanic{s})
	}
	panic(s)
}

// Stopping reports whether a Stop is unwinding the Go stack. Deferred functions of generated code then return without
// recovering: recovering and raising it again in every function would take too long.
func (t *Thread) Stopping() bool { return t.stopping }

// place returns a position in the user's source: where the Go panic in progress began if raised is true, otherwise the
// position of the current call.
func (t *Thread) place(raised bool) string {
	if at := findPlace(t.facts.pkg, raised, t.facts.userFile); at != "" {
		return at
	}
	if n := len(t.stack); n > 0 && t.stack[n-1].fn.File == "" {
		return waitingPlace(t.stack[:n-1])
	}
	return ""
}
