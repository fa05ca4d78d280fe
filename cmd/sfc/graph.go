// This file implements the command graph, which draws a program as Mermaid or DOT text.

package main

import (
	"io"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/stateful-entities/sfc/internal/base/near"
	"github.com/stateful-entities/sfc/internal/workflow/callee"
	"github.com/stateful-entities/sfc/ir"
	"github.com/stateful-entities/sfc/ir/graph"
)

func graphCommand() *cli.Command {
	return &cli.Command{
		Name: "graph", Usage: "draw the calls between entity types, or the state machine of a method", ArgsUsage: "[package | file.py | file.yaml]",
		Flags: []cli.Flag{
			&cli.StringFlag{Name: "method", Usage: "draw the state machine of this `function`, such as User.BuyItem"},
			&cli.StringFlag{Name: "format", Usage: "output `format`: mermaid or dot", Value: "mermaid", Action: oneOf("format", "mermaid", "dot")},
		},
		Action: func(c *cli.Context) error {
			arg, err := onePackage(c)
			if err != nil {
				return err
			}
			s, err := load(c.Context, arg, nil)
			if err != nil {
				return err
			}
			g := graph.Operators(s.program, isLibrary)
			if name := c.String("method"); name != "" {
				f := s.program.Func(name)
				if f == nil {
					return usage("the program has no function %q%s", name, near.Hint(name, each(s.program.Funcs, func(f *ir.Func) string { return f.Name })))
				}
				g = graph.StateMachine(callee.Body(s.program, f))
				g.Name = name
			}
			draw := g.Mermaid
			if c.String("format") == "dot" {
				draw = g.DOT
			}
			_, err = io.WriteString(c.App.Writer, draw())
			return err
		},
	}
}

// isLibrary reports whether a function or entity type belongs to the implementation of channels,
// timers, contexts and topics.
func isLibrary(name string) bool {
	first, _, _ := strings.Cut(name, ".")
	return first == "sfc" || first == "SfcSignal" || first == "SfcTimer" || first == "SfcLane"
}
