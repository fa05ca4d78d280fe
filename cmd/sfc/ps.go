// This file implements the command ps.

package main

import (
	"cmp"
	"context"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/stateful-entities/sfc/internal/base/progress"
	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/internal/project/calls"
)

func psCommand() *cli.Command {
	return &cli.Command{
		Name: "ps", Usage: "list, show, retry, cancel, move or drop the processes of a server",
		ArgsUsage: "[show | retry | restart | cancel | move | drop] [ID…] | resume",
		Description: "A process is started by a go statement, time.AfterFunc or //sfc:process, and is listed until it finishes.\n" +
			"If one of its calls fails, the process stops and keeps the error:\n\n" +
			"    sfc ps show 7     print its goroutines, their variables and its history\n" +
			"    sfc ps retry 7    repeat the failed step, or an outside call that is in its delay\n" +
			"    sfc ps restart 7  start again with the original arguments\n" +
			"    sfc ps cancel 7   end the context of a function with //sfc:process\n" +
			"    sfc ps move 7     show how its old code differs from the new; with --yes, continue in the new\n" +
			"    sfc ps drop 7     delete the process\n\n" +
			"A retry does not repeat an outside call that has returned to the process, even with an error: a restart does.\n" +
			"In place of ids, each verb takes the filters, as in sfc ps retry --function=pay --state=failed.\n" +
			"After sfc restore, and with --hold, processes are held until sfc ps resume.",
		Flags: append(append(endpointFlags(), processFilterFlags()...),
			&cli.BoolFlag{Name: "yes", Usage: "make the move; also needed to restart, cancel or drop by filters"},
			&cli.StringFlag{Name: "format", Usage: "output `format`: table or json", Value: "table", Action: oneOf("format", "table", "json")},
		),
		Action: func(c *cli.Context) error {
			cl, err := client(c)
			if err != nil {
				return err
			}
			if c.Bool("yes") && c.Args().First() != "move" && (c.NArg() != 1 || len(processFilter(c)) == 0) {
				return usage("--yes goes with ps move, or with a verb and filters")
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
	found, err := matchingProcesses(c, client, true)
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
	return writeProcesses(c, found.Processes)
}

func writeProcesses(c *cli.Context, list []api.Process) error {
	return writeTable(c.App.Writer, append([][]string{{"id", "due", "method", "entity", "arguments", "error", "waits at"}}, each(list, processRow)...))
}

// allProcesses returns the processes of all pages. If the endpoint answers with an error, it returns only that.
func allProcesses(ctx context.Context, client *calls.Client, filter url.Values) (api.Processes, error) {
	all := api.Processes{Processes: []api.Process{}}
	for {
		page, err := client.FindProcesses(ctx, all.Next, filter)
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
	if p.Waits != "" && p.Waits != "time.Sleep" && (p.State != api.StateWaiting || p.Until.IsZero()) {
		due = p.Waits
	}
	if p.Attempts > 0 {
		due += fmt.Sprintf(", attempt %d", p.Attempts+1)
	}
	if p.Code != "" {
		due, problem = "failed", p.Code+": "+p.Detail+place(api.Answer{At: p.At})
	}
	if p.State == api.StateEnded {
		due = "ended " + due
	}
	if p.OldVersion > 0 {
		p.Method += fmt.Sprintf(" (old code of version %d)", p.OldVersion)
	}
	waits := strings.TrimSpace(p.Where + " " + progress.Shorten(p.Source, longestArguments))
	entity := cmp.Or(p.Entity, cmp.Or(p.Entities...))
	return []string{strconv.FormatUint(p.ID, 10), due, p.Method, entity, progress.Shorten(string(p.Arguments), longestArguments), problem, waits}
}

// changeProcesses executes the verbs of ps. An error response for one process does not keep the others from being changed.
func changeProcesses(c *cli.Context, client *calls.Client) error {
	change, ids := c.Args().First(), c.Args().Tail()
	if change == "resume" && len(ids)+len(processFilter(c)) == 0 {
		a, err := client.ResumeProcesses(c.Context)
		if err != nil {
			return unreachable(client, err)
		}
		if a.Code != "" {
			return refused(c, a, c.String("format") == "json")
		}
		return nil
	}
	if !slices.Contains([]string{"show", "retry", "restart", "cancel", "move", "drop"}, change) || len(ids)+len(processFilter(c)) == 0 {
		return usage("ps wants no argument, resume, or one of show, retry, restart, cancel, move and drop with ids or filters, got %q", c.Args().Slice())
	}
	numbers, err := chosenProcesses(c, client, change, ids)
	if err != nil {
		return err
	}
	var failed error
	for _, id := range numbers {
		a, err := changeProcess(c, client, id, change)
		if err != nil {
			return unreachable(client, err)
		}
		if a.Code != "" && (len(ids) > 0 || a.Code != "NotFound") { // a match may have ended since
			failed = refused(c, a, c.String("format") == "json")
		}
	}
	return failed
}

func changeProcess(c *cli.Context, client *calls.Client, id uint64, change string) (api.Answer, error) {
	if change == "show" {
		return showProcess(c, client, id)
	}
	if change == "move" {
		return moveProcess(c, client, id)
	}
	a, err := client.ChangeProcess(c.Context, id, change)
	if err == nil && a.Code == "" && change != "drop" && change != "cancel" {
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
