// This file tests what dropping a process cleans up.

package execution

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/runner"
)

// fixedFrame has arguments that need no encoding.
type fixedFrame struct {
	runner.Frame
	args []any
}

func (f fixedFrame) Args() []any     { return f.args }
func (fixedFrame) Enc(e *runner.Enc) { e.Bool(true) }
func (fixedFrame) Dec(*runner.Dec)   {}
func (fixedFrame) Results() []any    { return nil }

func TestDropATimerInOldCode(t *testing.T) {
	var claims []string
	program := &runner.Program{Funcs: []*runner.Func{
		{Name: timerFunc + "#1", New: func() runner.Frame { return &fixedFrame{args: []any{new(any), new("alarm"), new("run")}} }},
		{Name: abandonTimerFunc, ID: 1, Params: []string{"claims"}, New: func() runner.Frame { return &fixedFrame{args: []any{&claims}} }},
	}}
	require.NotNil(t, (&Process{Function: timerFunc + "#1"}).Abandon(program, false, time.Time{}))
	require.Equal(t, []string{"alarm", "run"}, claims)
}

func TestDropKeepsWhatCompletesAnOperation(t *testing.T) {
	for _, f := range []*runner.Func{{Name: finishCloseFunc}, {Name: finishCloseFunc + "#1"}, {Name: abandonFunc}, {Name: "sfc.wake", Outside: runner.Wake}} {
		f.New = func() runner.Frame { return &fixedFrame{} }
		program, p := &runner.Program{Funcs: []*runner.Func{f}}, &Process{Function: f.Name, Due: time.Unix(1, 0)}
		require.Equal(t, p, p.Abandon(program, false, time.Unix(2, 0)))
		require.Nil(t, p.Abandon(&runner.Program{}, false, time.Time{}), "the program lacks the function")
		p.Failure = &sfc.Error{}
		require.Nil(t, p.Abandon(program, false, time.Time{}))
	}
}
