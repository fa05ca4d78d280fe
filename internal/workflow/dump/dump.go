// This file describes where the goroutines of a process are, and what they wait for.

// Package dump describes stored processes in the terms of their source. It reads frames by reflection: the code generator tags their fields with the
// names of the variables, and the field pc with the source of the waits.
package dump

import (
	"fmt"
	"path"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/stateful-entities/sfc/internal/base/funcname"
	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/internal/workflow/stack"
	"github.com/stateful-entities/sfc/runner"
)

var (
	oldCode = regexp.MustCompile(`#+\d+`)
)

// FuncName returns the name of a function without what tells apart its forms and versions.
func FuncName(name string) string {
	if strings.Contains(name, "#") {
		name = oldCode.ReplaceAllString(name, "")
	}
	name, _, _ = strings.Cut(name, "[@") // the hash of a compound call
	return funcname.Declared(name)
}

// WaitName returns the Go operation that a function of package concurrent implements. For other functions it is like [FuncName].
func WaitName(function string) string {
	name, isLibrary := strings.CutPrefix(FuncName(function), "sfc.")
	if !isLibrary {
		return name
	}
	switch name, _, _ = strings.Cut(name, "["); name {
	case "Select", "Receive", "Send":
		return strings.ToLower(name)
	case "Mutex.Acquire":
		return "Mutex.Lock"
	}
	return name
}

// A frame is a suspended call.
type frame struct {
	fn *runner.Func
	v  reflect.Value // the struct
	pc int
}

func frameOf(x any) frame {
	f := frame{fn: x.(runner.Frame).Func(), v: stack.Fields(x)}
	if pc := field(f.v, "pc"); pc.CanInt() {
		f.pc = int(pc.Int())
	}
	return f
}

func (f frame) at() string {
	line := f.fn.Line
	if f.pc > 0 && f.pc <= len(f.fn.Lines) {
		line = f.fn.Lines[f.pc-1]
	}
	return fmt.Sprintf("%s:%d", path.Base(f.fn.File), line)
}

// source returns the source of the wait at which f is, or "". For a select, each case is on a further line.
func (f frame) source() string {
	pc, _ := f.v.Type().FieldByName("pc")
	return pc.Tag.Get("w" + strconv.Itoa(f.pc))
}

// Goroutines returns the goroutines in the stored frames of a process, the main one first. It leaves out the helpers that package concurrent
// starts. If variables is not nil, it adds their values; variables reports whether a reference to an entity of the given type may be shown.
func Goroutines(p *runner.Program, stored []byte, variables func(*runner.EntityType) bool) (list []api.Goroutine, err error) {
	all, err := stack.Decode(p, stored)
	w := &printer{visible: variables, total: maxDump}
	for _, s := range all {
		g := goroutine(s, w)
		switch {
		case g.Main:
			list = slices.Insert(list, 0, g)
		case len(g.Frames) > 0:
			list = append(list, g)
		}
	}
	return list, err
}

func goroutine(s stack.Suspended, w *printer) api.Goroutine {
	g := api.Goroutine{Main: s.Main, Frames: []api.Frame{}}
	wait := &api.Wait{Until: s.Until.UTC(), Call: s.Call}
	var cases reflect.Value
	forwards := false // the only frame so far stands for the next one
	eachFrame(s, func(f frame, variables []variable) {
		if f.fn.File == "" {
			if wait.Kind == "" {
				wait.Kind, cases = WaitName(f.fn.Name), field(f.v, "cases")
			}
			return
		}
		wait.Kind, wait.Source, cases = "", f.source(), reflect.Value{}
		if forwards {
			g.Frames = g.Frames[:0]
		}
		forwards = len(g.Frames) == 0 && f.fn.Runs != nil
		g.Frames = append(g.Frames, api.Frame{Function: FuncName(f.fn.Name), At: f.at(), Variables: w.variables(variables)})
	})
	if slices.Reverse(g.Frames); s.Outside == nil {
		return g
	}
	if call := s.Outside.(runner.Frame); call.Func().Outside != "park" {
		wait.Kind, wait.Outside, wait.Arguments = call.Func().Name, call.Func().Outside != "sleep", w.variables(arguments(call))
	}
	lines := strings.Split(wait.Source, "\n")
	wait.Source = lines[0]
	for i, text := range lines[1:] {
		c := api.Case{Source: text}
		if cases.Kind() == reflect.Slice && i < cases.Len() {
			c.Until = deadline(field(cases.Index(i), "on"))
		}
		wait.Cases = append(wait.Cases, c)
	}
	g.Waits = wait
	return g
}

// deadline returns when a channel of package concurrent becomes ready by itself: that of a timer, or of a context.
func deadline(channel reflect.Value) (first time.Time) {
	take := func(v reflect.Value) {
		if !v.IsValid() {
			return
		}
		if t, _ := v.Interface().(time.Time); !t.IsZero() && (first.IsZero() || t.Before(first)) {
			first = t.UTC()
		}
	}
	take(field(channel, "when"))
	for scope := field(channel, "of"); scope.IsValid(); scope = field(scope, "parent") {
		take(field(scope, "deadline"))
	}
	return first
}
