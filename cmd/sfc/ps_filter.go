// This file selects the processes for the command ps.

package main

import (
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/internal/project/calls"
)

// processFilters has the flags, with their parameters in the HTTP API.
var processFilters = []struct{ flag, parameter, usage string }{
	{"entity", "entity", "only processes that have received or touched this `Type/key`, or any entity of this Type"},
	{"function", "function", "only processes of the function with this `name`, or of a literal in it"},
	{"state", "state", "only processes in this `state`: running, retrying, waiting, failed or ended"},
	{"older-than", "olderThan", "only processes that were started at least this `time` ago"},
	{"newer-than", "newerThan", "only processes that were started less than this `time` ago"},
	{"request", "request", "only processes that the request with this `id` has started"},
	{"parent", "parent", "only processes that the process with this `id` has started"},
}

func processFilterFlags() (flags []cli.Flag) {
	for _, f := range processFilters {
		flag := &cli.StringFlag{Name: f.flag, Usage: f.usage}
		if flags = append(flags, flag); strings.HasSuffix(f.flag, "-than") {
			flag.Action = func(_ *cli.Context, given string) error {
				if d, err := time.ParseDuration(given); err != nil || d <= 0 {
					return usage("--%s: want a positive duration, such as 90s or 48h, got %q", f.flag, given)
				}
				return nil
			}
		}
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

// matchingProcesses returns the processes that match the filters. If ended is set, those of a request include the ended ones.
func matchingProcesses(c *cli.Context, client *calls.Client, ended bool) (api.Processes, error) {
	filter := processFilter(c)
	found, err := allProcesses(c.Context, client, filter)
	if err == nil && found.Code == "" && ended && filter.Has("request") && !filter.Has("state") && !filter.Has("failed") {
		live := found.Processes
		filter.Set("state", api.StateEnded)
		found, err = allProcesses(c.Context, client, filter)
		found.Processes = append(live, found.Processes...)
	}
	none := err == nil && found.Code == "" && len(found.Processes) == 0
	if none && filter.Has("entity") {
		fmt.Fprintf(c.App.ErrWriter, "sfc: nothing matches the entity %q: write it as sfc ps lists it, such as Order/o1, or Order for all of that type\n", filter.Get("entity"))
	}
	if none && filter.Has("function") {
		fmt.Fprintf(c.App.ErrWriter, "sfc: nothing matches the function %q: write its name as sfc ps lists it, such as Order.pay for a method\n", filter.Get("function"))
	}
	return found, err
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
	found, err := matchingProcesses(c, client, verb == "show")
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
