// This file tests that the placeholder of a function outside cannot run.

package ir

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// startsOutside is a program as release 6a4b7a0 wrote it for a process that sleeps and then says `go push.Send("x")`.
const startsOutside = `
ir: sfc/v1
id: p
name: p
version: 1
outside: {p/push: []}
funcs:
  later: {blocks: {b0: {do: [{call: time.Sleep, args: [{duration: 1}]}, {start: push.Send, args: [{string: x}]}], end: {return: []}}}}
  push.Send: {outside: p/push.Send, params: [{a1: string}], results: [int], blocks: {b0: {end: {return: [{int: 0}]}}}}
  time.Sleep: {outside: sleep, params: [{a1: duration}], blocks: {b0: {end: {return: []}}}}
`

func TestStartOfFunctionOutsideIsRepaired(t *testing.T) {
	written, err := decode([]byte(startsOutside), "p.yaml")
	require.NoError(t, err)
	require.ErrorContains(t, Verify(written), `function "push.Send" runs outside of the program: it can only be called`)

	p, err := Decode([]byte(startsOutside), "p.yaml")
	require.NoError(t, err)
	require.NoError(t, Verify(p))
	caller := p.Func(p.Func("later").Blocks[0].Do[1].(*Start).Func)
	require.Equal(t, []Instr{&Call{Func: "push.Send", Args: []Expr{&Name{Name: "_1"}}, Into: []string{"_"}}}, caller.Blocks[0].Do)
	require.Equal(t, Analyze(written).BodyHash(written.Func("later")), Analyze(p).BodyHash(p.Func("later")), "stored frames must still fit")
}

func TestFunctionOutsideIsNoValue(t *testing.T) {
	for _, use := range []string{"{eval: {func: push.Send}}", "{closure: push.Send, into: _}"} {
		p, err := Decode([]byte(strings.Replace(startsOutside, "{start: push.Send, args: [{string: x}]}", use, 1)), "p.yaml")
		require.NoError(t, err)
		require.ErrorContains(t, Verify(p), "it can only be called", use)
	}
}
