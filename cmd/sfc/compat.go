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
		Name: "compat", Usage: "check that a new version of a program is compatible with the old one's data and clients",
		ArgsUsage: "OLD NEW",
		Description: "OLD and NEW are packages or IR files, such as the program.ir.json of a bundle.\n" +
			"The exit code is 1 if a change is incompatible. A change to the function of a process\n" +
			"prevents an upgrade only if such a process is waiting.",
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
