// This file lets requests start processes: calls that run as requests of their own after the present one has committed.

package runner

import "time"

// A Start is a call that a request has started as a process. Nothing may run it before the request has committed. It is
// independent of the process's memory, so it can be stored.
type Start struct {
	Func      *Func
	Key       string        // of the entity, if Func is a method; "" if it is called on a nil reference
	Arguments []byte        // a frame of Func, for [Program.DecodeFrame]
	After     time.Duration // from the time of the request until the call; never negative
}

// maxStarts is the number of processes that one request can start. Wakes do not count, because a program cannot know how many processes wait.
const maxStarts = 1000

// Start notes that the request starts a process, which will run f. If f is a frame of an entity's method, key is the key of
// the entity, or "" for a nil reference.
func (t *Thread) Start(f Frame, key string, after time.Duration) {
	t.needRequest("start a process")
	fn := f.Func()
	counts := t.mode != inProcess && fn.Outside != Wake
	if counts && len(t.started) >= maxStarts && len(t.started)-wakes(t.started) >= maxStarts {
		t.stop(exceeded("started processes", maxStarts))
	}
	body := t.encodeFrame(f, fn.CopyArgs, true, "arguments")
	t.payCrossing()
	if !counts { // only memory limits these
		t.Charge(int64(len(body)) + 256)
	}
	if t.mode == inProcess {
		t.noteStart(fn)
	}
	t.Free(f)
	t.started = append(t.started, Start{Func: fn, Key: key, Arguments: body, After: max(after, 0)})
}

func wakes(started []Start) (n int) {
	for _, s := range started {
		if s.Func.Outside == Wake {
			n++
		}
	}
	return n
}
