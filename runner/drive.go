// This file drives a thread's frames: it steps them, takes their results, and unwinds panics.

package runner

// run steps frames until the bottom one has returned, a panic has left it, the request is stopped or, in mode
// byMessage, the activation must wait for an answer.
func (t *Thread) run() {
	for t.stopped == nil && t.panicked == nil && len(t.stack) > 0 {
		if t.loop() {
			return
		}
	}
}

// loop steps frames until all have returned or the activation must wait for an answer. It then returns true. If a Step
// panics, loop handles the panic and returns false, so that run can call it again. All frames share the deferred recover
// of loop, which is cheaper than one for each Step.
func (t *Thread) loop() (done bool) {
	defer func() {
		if !done {
			t.caught(recover())
		}
	}()
	for {
		top := &t.stack[len(t.stack)-1]
		if t.mode == chaotic {
			t.watchTop(top)
		}
		op := top.f.Step(t)
		if t.mode == chaotic {
			t.checkWatched()
		}
		if op == Return {
			if t.returned() {
				if t.mode == inProcess {
					t.goroutineReturned()
				}
				return true
			}
			continue
		}
		switch t.mode {
		case chaotic:
			t.shake()
		case byMessage:
			if t.out.Kind != 0 {
				return true
			}
		case inProcess:
			if t.afterStep() {
				return true
			}
		}
	}
}

// returned removes the top frame, which has returned, from the stack. It stores the frame, or a copy with the same results,
// in Ret for the caller. It returns true if the stack is now empty.
func (t *Thread) returned() bool {
	n := len(t.stack) - 1
	top := &t.stack[n]
	f := top.f
	if top.entry && (n > 0 || t.mode != byMessage) {
		t.trace.end(false)
		if t.facts.funcs[top.fn.ID].results {
			f = t.crossed(f, top.fn, top.fn.CopyResults, "results")
			if n > 0 {
				t.payCrossing()
			}
		}
		if top.fn.CopyResults && n > 0 { // the root frame belongs to the client
			t.Free(top.f)
		}
	}
	t.pop()
	t.Ret = f
	return n == 0
}

// depth returns the depth that the frames on the stack use.
func (t *Thread) depth() int {
	if n := len(t.stack); n > 0 {
		return t.stack[n-1].depth
	}
	return t.base
}

// caught handles a Go panic that left a Step. r is the result of recover. A Stop ends the request, any other panic unwinds
// frames.
func (t *Thread) caught(r any) {
	if s, ok := pendingStop(); ok {
		r = s
	}
	switch r := r.(type) {
	case nil: // runtime.Goexit: the goroutine ends
	case Stop:
		at := r.at
		if at == "" {
			at = t.place(true)
		}
		t.halt(r, at)
	case rethrown:
		if r.p.traceback == nil { // it comes from the runner, or from a method that the library has called
			r.p = new(*r.p)
			r.p.traceback = t.raised()
		}
		t.throw(t.located(r.p))
	default:
		t.throw(t.located(&Panic{Val: t.prog.errorInSourceNames(r), At: t.place(true), traceback: t.raised()}))
	}
}

// located returns p with its entity and method. If p does not have them yet, they are those of the top frame.
func (t *Thread) located(p *Panic) *Panic {
	if p.Method == "" && len(t.stack) > 0 {
		q := *p
		top := &t.stack[len(t.stack)-1]
		q.Entity, q.Method = top.home.name(), top.fn.Name
		return &q
	}
	return p
}

// halt stops the request because of s. The failure names the function of the top frame. Its position is at or, if at is "",
// the declaration of that function.
func (t *Thread) halt(s Stop, at string) {
	where := &Panic{At: at}
	if len(t.stack) > 0 {
		top := &t.stack[len(t.stack)-1]
		where.Entity, where.Method = top.home.name(), top.fn.Name
		if at == "" {
			where.At = top.fn.place()
		}
	}
	t.haltAt(s, where)
}

// haltAt stops the request because of s. The failure has the position, method and entity of p.
func (t *Thread) haltAt(s Stop, p *Panic) {
	t.stopped = &Failure{
		Error: Error{Code: s.Code, Message: s.Message, Entity: p.Entity, Method: p.Method, At: p.At},
		ID:    t.request.ID,
	}
}

// throw removes frames from the stack until it finds one whose current block has an unwind edge. Each frame costs a step;
// otherwise a block whose unwind edge leads back to it could panic forever. When the panic leaves an entity, the value of
// the panic is copied.
func (t *Thread) throw(p *Panic) {
	for len(t.stack) > 0 {
		n := len(t.stack) - 1
		top := &t.stack[n]
		if t.Budget--; t.Budget < 0 {
			t.halt(exceeded("steps", t.limits.Steps), p.At)
			return
		}
		t.Depth = top.depth
		if u, ok := top.f.(Unwinder); ok && u.Unwind(p) {
			return
		}
		if top.entry && (n > 0 || t.mode != byMessage) {
			t.trace.end(true)
		}
		if top.entry && n > 0 {
			q, err := t.prog.copyPanic(p)
			if err != nil {
				t.haltAt(asStop(err), p)
				return
			}
			p = q
		}
		t.stack[n] = slot{}
		t.stack = t.stack[:n]
	}
	t.Depth = t.base
	t.panicked = p
}

// attempt runs f outside of any frame. It handles a panic in f like a panic in generated code.
func (t *Thread) attempt(f func()) {
	done := false
	defer func() {
		if !done {
			t.caught(recover())
		}
	}()
	f()
	done = true
}
