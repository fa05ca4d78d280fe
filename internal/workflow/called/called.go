// This file starts a process for a client, and takes its result.

// Package called connects processes with the clients that have called them, for all targets.
//
// A request for a function with the directive //sfc:process is an ordinary transaction, which only starts the process. The process stores the id of
// that request, and later its response. So the id lives as long as the process, whatever becomes of the request's own record.
package called

import (
	"encoding/json"
	"reflect"
	"time"

	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/internal/workflow/track"
	"github.com/stateful-entities/sfc/runner"
)

// CancelFunc is the function that cancels the context of a called process. Its argument is track.Track.Signal. Only gateways request it.
const CancelFunc = "sfc.cancelCall"

// An Origin is the request or the process that starts processes.
type Origin struct {
	Request string
	Func    *runner.Func // of the request; may be nil
	Process uint64       // if Request is empty

	ChangedPast string // of that process
}

// Track returns the track of a process that o starts at the time now.
func (o Origin) Track(program *runner.Program, s runner.Start, now time.Time) track.Track {
	if s.Func.Outside == runner.Wake {
		return track.Track{}
	}
	t := track.Track{Started: now.UnixNano(), Request: o.Request, Parent: o.Process}
	if o.Func == nil || !o.Func.Process {
		return t
	}
	if t.Called = o.Func.Name; len(s.Func.Params) > len(o.Func.Params) && program.Func(CancelFunc) != nil {
		if f, err := program.DecodeFrame(s.Func, s.Arguments); err == nil {
			t.Signal = signalIn(reflect.ValueOf(f.Args()[len(s.Func.Params)-len(o.Func.Params)-1]).Elem())
		}
	}
	return t
}

// signalIn returns the id of the signal of v, if that is a Context of package concurrent. The names of its fields are a stored format.
func signalIn(v reflect.Value) string {
	for _, name := range []string{"scope", "signal"} {
		if v = reflect.Indirect(v); v.Kind() != reflect.Struct {
			return ""
		}
		v = v.FieldByName(name)
	}
	return v.String()
}

// Answer returns the value of runner.Call.Answer for the turn of a process with the track t. It is nil unless a caller waits for the result.
func Answer(t *track.Track, encode func(runner.Frame) (json.RawMessage, *sfc.Error)) func(runner.Frame) error {
	if t == nil || t.Called == "" || t.Response != nil {
		return nil
	}
	return func(f runner.Frame) error {
		result, fail := encode(f)
		if fail != nil {
			return fail
		}
		t.Returned = &track.Response{Result: result, Labels: InResults(f).Record(t)}
		return nil
	}
}
