// This file handles the errors that the functions of go statements return.

package runner

import "github.com/stateful-entities/sfc/internal/workflow/track"

// A goError is an error that the function of a go statement has returned.
type goError struct {
	function, at string
	err          error
}

// GoFailed takes the error that the given function of a go statement has returned; see ir.CheckedCall. It returns if the error is dropped.
// Otherwise it panics, which fails a process and rolls a transaction back. A process that has made this transaction may then drop the error.
func (t *Thread) GoFailed(function string, err any) {
	e := &goError{function, t.place(false), err.(error)}
	if t.mode != inProcess || !t.drops(e) {
		panic(rethrown{&Panic{Val: err, At: e.at, returned: e}})
	}
}

// drops reports whether the process goes on after e, and then adds e to the history. Only its own function can fail it.
func (t *Thread) drops(e *goError) bool {
	gs := t.process.goroutines
	if (gs == nil || gs.running.main) && !wraps(e.err, isCanceled) {
		return false
	}
	if t.process.hasHistory() {
		var text Failure // Go would not call the method Error, so its panic only becomes the text
		hostCall(&text, func() { text.Message = told(e.err, e.err.Error) })
		t.process.turn.Call.Track.Note(track.Step{Kind: track.Returned, Function: e.function, At: userBase(e.at), Error: text.Message})
	}
	return true
}

// dropError returns the outcome of the request c as the process sees it. If the process drops the error, c returns like any function
// without results.
func (t *Thread) dropError(c *Call, out Outcome) Outcome {
	if x := out.panicked; x != nil && x.returned != nil && len(t.stack) > 0 && t.drops(x.returned) {
		out.panicked, out.returned = nil, c.Func.New()
	}
	return out
}
