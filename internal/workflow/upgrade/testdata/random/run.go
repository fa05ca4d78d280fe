// This file runs one process leg by leg, as clusters do, so that it is stored at every split point.

package main

import (
	"fmt"
	"maps"
	"reflect"
	"time"

	"github.com/stateful-entities/sfc/random/out"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
)

// A run is a stored process with its past. Its methods return changed copies.
type run struct {
	process *execution.Process // nil if it has ended
	version int                // that has stored it
	code    int                // the version whose effects it must have
	now     time.Time
	effects out.Effects
	history string
}

var limits = runner.DefaultLimits()

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func start(version, number int) run {
	p, now := programs[version], time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC) // as in synctest
	f := p.Func(fmt.Sprint("Start", number))
	frame := f.New()
	reflect.ValueOf(frame.Args()[0]).Elem().SetString("j")
	started := runner.Direct(p, runner.NewMemory(p), limits, runner.Call{Func: f, Frame: frame}).Started[0]
	return run{execution.NewProcess(started, "", now), version, version, now, out.Effects{}, fmt.Sprintf("run%d of plain%d ", number, version)}
}

func (r run) isOver() bool { return r.process == nil || r.process.Failure != nil }

func (r run) finish() run {
	for !r.isOver() {
		r = r.step()
	}
	return r
}

func (r run) step() run {
	program, p := programs[r.version], *r.process
	r.effects, r.history = maps.Clone(r.effects), r.history+"."
	out.Log = r.effects
	switch {
	case p.Call != nil:
		p.Answer = answer(program, p.Waits, p.Call)
	case len(p.Calls) > 0 && p.Waits != "":
		c := p.Calls[0]
		p.Answers = []runner.CallAnswer{{Number: c.Number, Results: answer(program, c.Function, c.Arguments)}}
	default:
		r.now = p.Due
	}
	during, _, turn := p.BeginTurn(program, r.now)
	if r.process = during; during.Failure == nil {
		turn.Call, turn.Switches = runner.Call{Func: turn.Func, Request: runner.Request{Time: r.now}}, 1
		turn.NewID = func() string { return "id" }
		r.process = during.EndTurn(program, runLeg(program, &turn), true, r.now)
	}
	return r
}

// runLeg runs a turn until it can first be stored. The entity prints the effects, so its state does not matter.
func runLeg(p *runner.Program, turn *runner.Turn) runner.TurnEnd {
	ty := p.Func("NewJob").Creates
	state := ty.New()
	reflect.ValueOf(state).Elem().Field(0).SetString("j")
	job := runner.Participant{Committed: must(p.EncodeState(ty, state, 1000)), Debug: out.Log}
	var leg runner.Leg
	for leg.End == nil {
		for leg = runner.BeginLeg(p, limits, runner.Address{Type: runner.RequestCell, Key: "process"}, turn, leg.Ahead); leg.Record != nil; {
			_, reply, err := runner.Activate(p, limits, job, leg.Next)
			leg = must(runner.ResumeLeg(p, limits, turn.Call, leg.Record, must(reply, err)))
		}
	}
	return *leg.End
}

func answer(p *runner.Program, function string, call []byte) []byte {
	args := must(p.DecodeFrame(p.Func(function), call)).Args()
	l, x := *args[0].(*int), *args[1].(*int)
	return must(runner.Answer(p, p.Func(function), func(results []any) {
		if function == "out.Send" {
			*results[0].(*int) = out.Send(l, x)
		} else {
			*results[0].(*error) = out.Try(l, x)
		}
	}))
}
