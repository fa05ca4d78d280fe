package frontend

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestRequestWaitsOnlyIfItsCallbackMay(t *testing.T) {
	t.Parallel()
	const helpers = `package app

import (
	"slices"
	"time"
)

type hooks struct{ on, off func(int) }

var table = map[string]func(int){"a": skip}
var _ = slices.Max([]int{1})

func pick(f func(int)) func(int) { return f }

func nap(int)  { time.Sleep(time.Hour) }
func skip(int) {}
func Start()   { go func() { call(nap) }() }

type runner interface{ run(func(int)) }
type direct struct{}

func (direct) run(f func(int)) { f(1) }

func call(f func(int))        { f(1) }
func second(_, f func(int))   { call(f) }
func assigned(f, g func(int)) { f = g; f(1) }
func captured(f func(int))    { func() { f(1) }() }
func deferred(f func(int))    { defer f(1) }
func pointed(f func(int))     { p := &f; *p = nap; f(1) }
func both(f func(int))        { f(1); nap(1) }
func ping(n int)              { pong(n); nap(1) }
func pong(n int)              { if n > 0 { ping(n - 1) } }
func swap(n int, f, g func(int)) {
	if f(n); n > 0 {
		swap(n-1, g, f)
	}
}
`
	calls := map[string]bool{
		"call(skip)": false, "second(nap, skip)": false, "swap(3, skip, skip)": false, "direct{}.run(skip)": false,
		"captured(skip)": false, "deferred(skip)": false, "runner(direct{}).run(skip)": false, "hooks{on: skip, off: nap}.on(1)": false,
		"for _, f := range []func(int){skip} { f(1) }": false, "table[`a`](1)": false, "call(pick(skip))": false, "slices.Clone([]func(int){skip})[0](1)": false,
		"hooks{on: skip, off: nap}.off(1)": true, "append([]func(int){skip}, nap)[1](1)": true, "call(pick(nap))": true, "any(nap).(func(int))(1)": true,
		"slices.Clone([]func(int){nap})[0](1)": true, "defer func() { recover().(func(int))(1) }(); panic(nap)": true,
		"call(nap)": true, "second(skip, nap)": true, "assigned(skip, nap)": true, "captured(nap)": true, "deferred(nap)": true, "pointed(skip)": true,
		"ping(1)": true, "both(skip)": true, "swap(3, skip, nap)": true, "runner(direct{}).run(nap)": true, "f := call; f(nap)": true, "call(func(int) { call(nap) })": true,
	}
	files, folders := map[string]string{}, map[string]string{}
	for call := range calls {
		folders[call] = fmt.Sprint("app", len(files))
		files[folders[call]+"/app.go"] = helpers + "\nfunc Request() { " + call + " }\n"
	}
	m := newTestModule(t, files)
	for call, waits := range calls {
		if _, err := m.result(t, folders[call]); waits {
			assert.ErrorContains(t, err, "SF1601", call)
		} else {
			assert.NoError(t, err, call)
		}
	}
}
