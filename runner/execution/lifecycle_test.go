// This file tests which processes end, and what remains of them.

package execution

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/runner"
)

// wrapperFrame is a frame of wrapper.
type wrapperFrame struct{ fixedFrame }

var wrapper = &runner.Func{Name: "Run$1", Waits: true, Runs: map[string]runner.Callee{"": {Name: "pay"}}, New: func() runner.Frame { return &wrapperFrame{} }}

func (wrapperFrame) Func() *runner.Func { return wrapper }

// withTrack returns a process of wrapper with a track in its stored form, and its program.
func withTrack(t *testing.T, stored string) (*Process, *runner.Program) {
	t.Helper()
	p := &Process{Function: wrapper.Name, Idle: true}
	require.NoError(t, json.Unmarshal([]byte(stored), &p.Track))
	return p, &runner.Program{Funcs: []*runner.Func{wrapper, {Name: "Run", ID: 1, New: wrapper.New}, {Name: "Paid", ID: 2, Webhook: true, New: wrapper.New}}}
}

func TestNotFoundOnlyEndsWhatAClientLearnsOf(t *testing.T) {
	now := time.Unix(1, 0)
	for stored, want := range map[string]bool{
		`{"Called":"Run"}`: true, `{}`: false, `{"Called":"Paid"}`: false, `{"Called":"Run","Response":{}}`: false, `{"Called":"Run","Restarted v1":true}`: false,
	} {
		p, program := withTrack(t, stored)
		ends := func(code string, effects bool) bool {
			after := p.EndTurn(program, runner.TurnEnd{Failure: &runner.Failure{Error: sfc.Error{Code: code}}}, effects, now)
			return after == nil || after.Track.HasEnded()
		}
		require.Equal(t, want, ends("NotFound", false), stored)
		require.False(t, ends("NotFound", true), stored)
		require.False(t, ends("Panic", false), stored)
		p = p.Abandon(program, true, now)
		require.False(t, ends("NotFound", false), stored)
	}
}

func TestEndedProcessKeepsItsNameAfterAnUpgrade(t *testing.T) {
	for stored, want := range map[string]string{`{}`: "pay", `{"Ended":1,"Name v1":"ship"}`: "ship", `{"Ended":1}`: "Run$1"} {
		p, program := withTrack(t, stored)
		require.Equal(t, want, p.Shown(program, nil).Method)
	}
}
