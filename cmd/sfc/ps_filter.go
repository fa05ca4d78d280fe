// This file selects the processes for the command ps.

package main

import (
	"fmt"
	"net/url"
	"slices"
	"strconv"

	"github.com/urfave/cli/v2"

	"github.com/stateful-entities/sfc/internal/api"
	"github.com/stateful-entities/sfc/internal/calls"
)

// processFilters has the flags, with their parameters in the HTTP API. The server checks the values.
var processFilters = []struct{ flag, parameter, usage string }{
	{"entity", "entity", "only processes with this `Type/key`, or any entity of this Type, as receiver or argument"},
	{"function", "function", "only processes of the function with this `name`, or of a literal in it"},
	{"state", "state", "only processes in this `state`: running, retrying, waiting, failed or ended"},
	{"older-than", "olderThan", "only processes that were started at least this `time` ago"},
	{"newer-than", "newerThan", "only processes that were started less than this `time` ago"},
	{"request", "request", "only processes that the request with this `id` has started"},
	{"parent", "parent", "only processes that the process with this `id` has started"},
}

func processFilterFlags() (flags []cli.Flag) {
	for _, f := range processFilters {
		flags = append(flags, &cli.StringFlag{Name: f.flag, Usage: f.usage})
	}
	return append(flags, &cli.BoolFlag{Name: "old-code", Usage: "only processes that run old code"}, &cli.BoolFlag{Name: "failed", Usage: "the same as --state=failed"})
}

func processFilter(c *cli.Context) url.Values {
	query := url.Values{}
	for _, f := range processFilters {
		if c.IsSet(f.flag) {
			query.Set(f.parameter, c.String(f.flag))
		}
	}
	for flag, parameter := range map[string]string{"old-code": "oldCode", "failed": "failed"} {
		if c.Bool(flag) {
			query.Set(parameter, "true")
		}
	}
	return query
}

// chosenProcesses returns the processes for a verb: those with the given ids, or else those that match the filters.
func chosenProcesses(c *cli.Context, client *calls.Client, verb string, ids []string) (numbers []uint64, err error) {
	filter := processFilter(c)
	for _, id := range ids {
		n, err := strconv.ParseUint(id, 10, 64)
		if err != nil {
			return nil, usage("ps %s: want the id of a process, got %q", verb, id)
		}
		numbers = append(numbers, n)
	}
	switch {
	case len(filter) == 0:
		return numbers, nil
	case len(ids) > 0:
		return nil, usage("ps %s wants either the ids of processes or filters", verb)
	case verb != "show" && filter.Get("state") == api.StateEnded:
		return nil, usage("ps %s cannot change processes that have ended", verb)
	}
	found, err := allProcesses(c.Context, client, filter)
	found.Processes = slices.DeleteFunc(found.Processes, func(p api.Process) bool { return !appliesTo(verb, &p) })
	switch {
	case err != nil:
		return nil, unreachable(client, err)
	case found.Code != "":
		return nil, refused(c, found.Answer, c.String("format") == "json")
	case (verb == "restart" || verb == "cancel" || verb == "drop") && !c.Bool("yes") && len(found.Processes) > 0:
		if err := writeProcesses(c, found.Processes); err != nil {
			return nil, err
		}
		return nil, fmt.Errorf("nothing has changed: add --yes to %s these processes", verb)
	}
	fmt.Fprintf(c.App.ErrWriter, "sfc: matching processes: %d\n", len(found.Processes))
	return each(found.Processes, func(p api.Process) uint64 { return p.ID }), nil
}

// appliesTo reports whether a verb can do anything for a process.
func appliesTo(verb string, p *api.Process) bool {
	switch verb {
	case "retry":
		return p.Code != "" || p.Attempts > 0
	case "cancel":
		return p.Cancelable
	}
	return true
}
