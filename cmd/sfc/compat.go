// This file implements the command compat, which checks whether a program can replace an earlier version.

package main

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/urfave/cli/v2"

	"github.com/stateful-entities/sfc/internal/diag"
	"github.com/stateful-entities/sfc/internal/typenames"
	"github.com/stateful-entities/sfc/ir"
)

func compatCommand() *cli.Command {
	return &cli.Command{
		Name: "compat", Usage: "compare two versions of a program: can the new one read the old one's states and serve its clients?",
		ArgsUsage: "OLD NEW",
		Description: "OLD and NEW are packages or IR files; each bundle has one, program.ir.json. The exit code is 1 if a change is not compatible.\n" +
			"Some changes matter only if processes wait in the functions that they concern: then the new program does not start.",
		Flags: []cli.Flag{formatFlag()},
		Action: func(c *cli.Context) error {
			if c.NArg() != 2 {
				return usage("compat takes two packages or IR files, got %d", c.NArg())
			}
			older, err := load(c.Args().Get(0), nil)
			if err != nil {
				return err
			}
			newer, err := load(c.Args().Get(1), nil)
			if err != nil {
				return err
			}
			if older.program.ID != newer.program.ID {
				return diag.List{diag.New("SF2005", diag.Position{}, "the old program is %q, the new one is %q", older.program.ID, newer.program.ID)}
			}
			typenames.Upgrade(older.program, newer.program)
			return reportChanges(c, ir.Diff(older.program, newer.program), ir.ProcessFaults(older.program, newer.program))
		},
	}
}

// reportChanges prints the changes, and the reasons why processes may not be able to go on.
func reportChanges(c *cli.Context, changes []ir.Change, processes []string) error {
	compatible := !slices.ContainsFunc(changes, func(ch ir.Change) bool { return !ch.Compatible })
	if c.String("format") == "json" {
		err := writeJSON(c.App.Writer, map[string]any{"compatible": compatible, "changes": append([]ir.Change{}, changes...), "processes": append([]string{}, processes...)})
		return cmp.Or(err, failUnless(compatible))
	}
	for _, ch := range changes {
		verdict := "compatible"
		if !ch.Compatible {
			verdict = "NOT COMPATIBLE"
		}
		fmt.Fprintf(c.App.Writer, "%s: %s\n", verdict, ch)
	}
	for _, why := range processes {
		fmt.Fprintf(c.App.Writer, "compatible unless processes wait: %s\n", why)
	}
	if len(changes)+len(processes) == 0 {
		fmt.Fprintln(c.App.ErrWriter, "sfc: nothing that stored states or clients could notice has changed")
	}
	return failUnless(compatible)
}
