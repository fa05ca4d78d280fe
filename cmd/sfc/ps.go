// This file implements the command ps.

package main

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/stateful-entities/sfc/internal/api"
	"github.com/stateful-entities/sfc/internal/calls"
	"github.com/stateful-entities/sfc/internal/progress"
)

func psCommand() *cli.Command {
	return &cli.Command{
		Name: "ps", Usage: "list, retry, move or drop the processes of a server",
		ArgsUsage: "[retry ID… | restart ID… | move ID… | drop ID… | resume]",
		Description: "A process is started by a go statement or time.AfterFunc, and is listed until it finishes.\n" +
			"If one of its calls fails, the process stops and keeps the error:\n\n" +
			"    sfc ps retry 7    repeat the failed call\n" +
			"    sfc ps restart 7  start again with the original arguments\n" +
			"    sfc ps move 7     show how its old code differs from the new; with --yes, continue in the new\n" +
			"    sfc ps drop 7     delete the process\n\n" +
			"After sfc restore, and with --hold, processes are held until sfc ps resume.",
		Flags: append(endpointFlags(),
			&cli.BoolFlag{Name: "failed", Usage: "list only failed processes"},
			&cli.BoolFlag{Name: "yes", Usage: "for move: make the move"},
			&cli.StringFlag{Name: "format", Usage: "output `format`: table or json", Value: "table", Action: oneOf("format", "table", "json")},
		),
		Action: func(c *cli.Context) error {
			cl, err := client(c)
			if err != nil {
				return err
			}
			if c.Bool("yes") && c.Args().First() != "move" {
				return usage("--yes goes with ps move")
			}
			if c.NArg() == 0 {
				return listProcesses(c, cl)
			}
			return changeProcesses(c, cl)
		},
	}
}

func listProcesses(c *cli.Context, client *calls.Client) error {
	asJSON := c.String("format") == "json"
	found, err := allProcesses(c.Context, client, c.Bool("failed"))
	switch {
	case err != nil:
		return unreachable(client, err)
	case found.Code != "":
		return refused(c, found.Answer, asJSON)
	case asJSON:
		return writeJSON(c.App.Writer, found)
	}
	if found.Held {
		fmt.Fprintln(c.App.ErrWriter, "sfc: processes are held until `sfc ps resume`, or after a final backup until `sfc backup --reopen`")
	}
	return writeTable(c.App.Writer, append([][]string{{"id", "due", "method", "entity", "arguments", "error"}}, each(found.Processes, processRow)...))
}

// allProcesses returns the processes of all pages. If the endpoint answers with an error, it returns only that.
func allProcesses(ctx context.Context, client *calls.Client, failed bool) (api.Processes, error) {
	all := api.Processes{Processes: []api.Process{}}
	for {
		page, err := client.Processes(ctx, all.Next, failed)
		if err != nil || page.Code != "" {
			return page, err
		}
		all.Processes, all.Next, all.Held = append(all.Processes, page.Processes...), page.Next, page.Held
		if all.Next == 0 {
			return all, nil
		}
	}
}

// longestArguments is the number of characters that a table shows of the arguments of a process.
const longestArguments = 60

func processRow(p api.Process) []string {
	due, problem := p.Due.UTC().Format(time.RFC3339), p.Detail
	if p.Waits != "" && p.Waits != "time.Sleep" {
		due = p.Waits
	}
	if p.Attempts > 0 {
		due += fmt.Sprintf(", attempt %d", p.Attempts+1)
	}
	if p.Code != "" {
		due, problem = "failed", p.Code+": "+p.Detail+place(api.Answer{At: p.At})
	}
	if p.OldVersion > 0 {
		p.Method += fmt.Sprintf(" (old code of version %d)", p.OldVersion)
	}
	return []string{strconv.FormatUint(p.ID, 10), due, p.Method, p.Entity, progress.Shorten(string(p.Arguments), longestArguments), problem}
}

// changeProcesses executes `ps retry`, `ps restart`, `ps move`, `ps drop` and `ps resume`. An error response for one process does not keep the others from being changed.
func changeProcesses(c *cli.Context, client *calls.Client) error {
	change, ids := c.Args().First(), c.Args().Tail()
	if change == "resume" && len(ids) == 0 {
		a, err := client.ResumeProcesses(c.Context)
		if err != nil {
			return unreachable(client, err)
		}
		if a.Code != "" {
			return refused(c, a, c.String("format") == "json")
		}
		return nil
	}
	if !slices.Contains([]string{"retry", "restart", "move", "drop"}, change) || len(ids) == 0 {
		return usage("ps wants no argument, retry ID…, restart ID…, move ID…, drop ID… or resume, got %q", c.Args().Slice())
	}
	if c.Bool("failed") {
		return usage("ps %s wants the ids of processes, not --failed", change)
	}
	numbers := make([]uint64, len(ids))
	for i, id := range ids {
		n, err := strconv.ParseUint(id, 10, 64)
		if err != nil {
			return usage("ps %s: want the id of a process, got %q", change, id)
		}
		numbers[i] = n
	}
	var failed error
	for _, id := range numbers {
		a, err := changeProcess(c, client, id, change)
		if err != nil {
			return unreachable(client, err)
		}
		if a.Code != "" {
			failed = refused(c, a, c.String("format") == "json")
		}
	}
	return failed
}

func changeProcess(c *cli.Context, client *calls.Client, id uint64, change string) (api.Answer, error) {
	if change == "move" {
		return moveProcess(c, client, id)
	}
	a, err := client.ChangeProcess(c.Context, id, change)
	if err == nil && a.Code == "" && change != "drop" {
		if m, dry, _ := client.MoveProcess(c.Context, id, true); m.OldVersion > 0 || dry.Code == "Conflict" { // after any other error, it may have ended
			fmt.Fprintf(c.App.ErrWriter, "sfc: process %d stays in its old code: `sfc ps move %[1]d` shows what differs, and whether it can take the new\n", id)
		}
	}
	return a, err
}

func moveProcess(c *cli.Context, client *calls.Client, id uint64) (api.Answer, error) {
	m, a, err := client.MoveProcess(c.Context, id, !c.Bool("yes"))
	switch {
	case err != nil || a.Code != "":
		return a, err
	case c.String("format") == "json":
		return a, writeJSON(c.App.Writer, map[string]any{"id": id, "result": m})
	case m.OldVersion == 0:
		fmt.Fprintf(c.App.Writer, "process %d runs the new code already\n", id)
	case c.Bool("yes"):
		fmt.Fprintf(c.App.Writer, "process %d has moved from the code of version %d\n", id, m.OldVersion)
	default:
		fmt.Fprintf(c.App.Writer, "process %d can move from the code of version %d: add --yes to move it\n", id, m.OldVersion)
	}
	for _, line := range m.Differences {
		fmt.Fprintf(c.App.Writer, "  %s\n", line)
	}
	return a, nil
}
