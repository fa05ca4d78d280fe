// This file implements the command backfill.

package main

import (
	"encoding/json"

	"github.com/urfave/cli/v2"

	"github.com/stateful-entities/sfc/cmd/sfc/internal/bulk"
	"github.com/stateful-entities/sfc/internal/project/calls"
)

func backfillCommand() *cli.Command {
	return &cli.Command{
		Name: "backfill", Usage: "call a method once on each entity of a selection",
		ArgsUsage: "'TYPE [where EXPR] [limit N]' Method [argument…]",
		Description: "The selection is written as for `sfc query`, and the arguments as for `sfc call`:\n\n" +
			"    sfc backfill 'User where Balance < 10' Deposit 5\n\n" +
			"If the command is interrupted, run it again. Each entity counts once.",
		Flags:  jobFlags("backfill"),
		Action: backfill,
	}
}

func backfill(c *cli.Context) error {
	args := c.Args().Slice()
	if len(args) < 2 || args[1] == "where" {
		return usage("backfill wants a selection as one argument, and a method, as in 'User where Balance < 10' Deposit 5")
	}
	sel, err := calls.ParseSelection(args[0])
	if err != nil {
		return usage("backfill: %q: %v", args[0], err)
	}
	if sel.Count || sel.Sum != "" || sel.Group != "" || sel.Order != "" {
		return usage("backfill: %q: leave out count, sum, group and order", args[0])
	}
	cl, err := client(c)
	if err != nil {
		return err
	}
	m, err := bulk.Describe(c.Context, &cl.Client, sel.Type+"."+args[1])
	if err != nil {
		return unreachable(cl, err)
	}
	if err := m.CheckCount(len(args) - 2); err != nil {
		return usage("backfill: %v", err)
	}
	surface, err := calls.ReadSurface(m.OpenAPI)
	if err != nil {
		return err
	}
	words := each(args[2:], calls.NewWord)
	if err := calls.CheckText(words); err != nil {
		return usage("backfill: %v", err)
	}
	request := surface.Request(&calls.Request{Type: sel.Type, Name: args[1], Args: words})
	arguments := each(request.Args, func(a any) json.RawMessage { return a.(json.RawMessage) })
	return job{name: "backfill", things: "entities", limit: sel.Limit, method: m, requests: m.Selected(c.Context, sel, arguments)}.run(c)
}
