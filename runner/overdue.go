// This file tells the selects that wait for signals which time an overdue process has reached.
//
// A sender decides such a select without its process. If a timer that was due earlier completes the select too, the select gives the value
// back; see waiter.Now in package concurrent. The time is stored in the frames, so it lasts over turns.

package runner

import (
	"bytes"
	"reflect"
)

// selectTime returns the field Now of the waiter whose first field is g.blocked, or nil if g has none.
func (g *coroutine) selectTime() *int64 {
	if g.blocked == nil || len(g.stack) == 0 || g.outside.Func().Outside != outsidePark {
		return nil
	}
	frame := structOf(g.stack[len(g.stack)-1].f)
	for i := range frame.NumField() {
		v := frame.Field(i)
		if v.Kind() != reflect.Pointer || v.Elem().Kind() != reflect.Struct || v.UnsafePointer() != reflect.ValueOf(g.blocked).UnsafePointer() {
			continue
		}
		if now := v.Elem().FieldByName("Now"); now.Kind() == reflect.Int64 {
			return (*int64)(now.Addr().UnsafePointer())
		}
	}
	return nil
}

// setTime tells g the time in nanoseconds since 1970, if it is a blocked select. 0 stands for the present.
func (g *coroutine) setTime(now int64) {
	if g.now != nil && *g.blocked {
		*g.now = now
	}
}

func (gs *goroutines) setTime(now int64) {
	for _, g := range gs.others {
		g.setTime(now)
	}
}

// advanceTo sets the time to that of the event with which g goes on. If another goroutine has caused that, the time stays.
func (gs *goroutines) advanceTo(g *coroutine) {
	switch {
	case g.woken:
		gs.setTime(0)
	case !g.isReady():
		gs.setTime(g.until.UnixNano())
	}
	g.setTime(0) // nothing in the process has completed it
}

// afterRequest keeps effects behind their causes. gs may be nil.
func (gs *goroutines) afterRequest(c *Call, started []Start) {
	if gs == nil {
		return
	}
	if c.do != nil || c.Func.File != "" && c.Func.Results > 0 { // the process may have seen what a late sender has done
		gs.setTime(0)
	}
	for _, s := range started {
		if s.Func.Outside != Wake {
			continue
		}
		for _, g := range gs.others {
			if g.token != "" && bytes.Contains(s.Arguments, []byte(g.token)) { // the process itself is the sender, so later timers come too late
				g.setTime(0)
				g.woken = true
			}
		}
	}
}
