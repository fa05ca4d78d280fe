// This file distinguishes the findings that may be false positives, called guesses, from the
// findings that the analysis is sure of.

package alias

import (
	"slices"
	"strings"
)

// The values of Finding.Guess. Each completes the sentence "the compiler is not sure, because".
const (
	guessChannel   = "the value passes through a channel"
	guessGoroutine = "a goroutine may make the write before the copy"
	guessCapacity  = "it depends on a capacity that append has chosen"
	guessLibrary   = "the library may write to anything that its argument leads to"
	guessMerged    = "it has analyzed several calls of a function as one"
	guessRepeated  = "it depends on whether several calls get the same memory"
	guessText      = "it depends on whether the error is returned or stored"
)

// guess returns the reason why the analysis is not sure that the write w makes the copy e
// observable. It returns "" if the analysis is sure.
func (f *facts) guess(e *edge, w *event) string {
	switch {
	case w.in.f.fn.File == "" && w.at.kind == opStore:
		// The write changes a lock or channel of package concurrent, and a copy of those is useless.
		return f.guessOfWrite(w)
	case e.x.at.kind == opSend || e.x.at.kind == opReceive || f.isInChannel(w.o):
		return guessChannel
	case f.isMixed(e.from) || e.x.in.mixes():
		return guessMerged
	}
	return f.guessOfWrite(w)
}

// isInChannel reports whether o may be reachable from a value in a channel of a process. In that
// case the analysis cannot tell whether the sender has given up its ownership of o.
func (f *facts) isInChannel(o *object) bool {
	if f.inChannels == nil {
		sent := &set{}
		for _, queue := range f.a.objects {
			if queue.typ == nil || !strings.HasPrefix(queue.typ.Name, "sfc.") {
				continue
			}
			for _, s := range queue.under(".buffer[]") {
				sent.add(s)
			}
		}
		f.inChannels = f.a.objectsOf(reach(sent))
	}
	return f.inChannels.has(o)
}

// isUnordered reports whether the only reason to assume that the write w happens after the copy e
// is that a goroutine shares the original object.
func (f *facts) isUnordered(e *edge, w *event) bool {
	isShared := w.o == e.from && w.mem && len(f.sharers[w.o]) > 0 && !f.state.has(w.o)
	return isShared && !f.mayFollow(e.x, site{w.in, w.at}, map[site]bool{})
}

// hasChosenRoom reports whether append or the library has chosen the capacity of the list o.
func (f *facts) hasChosenRoom(o *object) bool {
	made := o.class.madeBy
	return made != nil && (made.kind == opAppend || made.kind == opExtern && !f.cutShort(o))
}

// guessOfWrite returns why the analysis is not sure that w writes to its object, or "".
func (f *facts) guessOfWrite(w *event) string {
	switch {
	case w.in.tree.assumed:
		return guessText
	case w.o.kind == global && w.path == "" && w.o.hostVar == "":
		// The write goes through a pointer to the variable itself, whose address the program took.
		return ""
	case w.effect == 'W' && !f.a.objectsOf(unboxed(f.a.all(w.in, w.val))).has(w.through):
		return guessLibrary
	case w.o.kind == entity, w.o.kind == global:
		return ""
	}
	return f.guessOfPointer(w.o)
}

// guessOfPointer returns why the analysis is not sure that a pointer refers to o, or "".
func (f *facts) guessOfPointer(o *object) string {
	if f.isMixed(o) {
		return guessMerged
	}
	return ""
}

// mixes reports whether in stands for several chains of calls whose pointers may differ.
func (in *instance) mixes() bool {
	for ; in != nil && in.merged; in = in.parent {
		if len(in.incoming)+len(in.invokers) > 1 {
			return true
		}
	}
	return false
}

// isMixed reports whether a pointer to o passes through an instance that stands for several chains
// of calls; see instance.mixes. The analysis may then propagate the pointer to callers that never
// receive it at run time.
func (f *facts) isMixed(o *object) bool {
	if f.mixed == nil {
		pointers := &set{}
		for _, in := range f.a.insts {
			if !in.mixes() {
				continue
			}
			for _, h := range slices.Concat(in.vals...) {
				pointers.add(h.set)
			}
		}
		f.mixed = f.a.objectsOf(pointers)
	}
	return f.mixed.has(o)
}
