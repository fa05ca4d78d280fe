package runner_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/stateful-entities/sfc/runner"
)

// asking has a method String like those in generated code.
type asking func(*runner.Thread)

func (ask asking) String() string {
	th := runner.Called()
	defer th.Release()
	ask(th)
	return ""
}

func TestMethodsThatTheLibraryCallsHaveNoRequest(t *testing.T) {
	for want, ask := range map[string]asking{
		"cannot ask for the time":        func(th *runner.Thread) { th.Now() },
		"cannot ask for a random number": func(th *runner.Thread) { th.Rand() },
		"cannot ask for the caller":      func(th *runner.Thread) { th.Caller() },
		"cannot start a process":         func(th *runner.Thread) { th.Start(th.New(fnNewItem), "", 0) },
		"T.String calls other entities":  func(*runner.Thread) { panic(runner.Uncallable("T.String")) },
	} {
		assert.Panics(t, func() { _ = fmt.Sprint(ask) }, "package fmt must not recover")
		stop, _ := runner.TakeStop()
		assert.Equal(t, "Unimplemented", stop.Code)
		assert.Contains(t, stop.Message, want)
	}
}

func TestWhoeverRecoversAStopCanPrintIt(t *testing.T) {
	defer func() {
		assert.Contains(t, fmt.Sprint(recover()), "cannot ask for the time")
		_, stopped := runner.TakeStop()
		assert.True(t, stopped)
	}()
	_ = fmt.Sprint(asking(func(th *runner.Thread) { th.Now() }))
}
