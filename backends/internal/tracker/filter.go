// This file selects processes.

package tracker

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/internal/workflow/track"
	"github.com/stateful-entities/sfc/runner/execution"
)

// A Filter selects the processes that match all of its fields that are set.
type Filter struct {
	Entity   string // Type/key, or Type: the receiver, an argument, or one that the process has touched
	Function string // including the literals in it
	State    string
	Request  string
	Parent   uint64
	OldCode  bool
	Older    time.Duration // since the start; a process whose start is unknown has no age
	Newer    time.Duration
}

// Parameters lists the parameters of a query that [ParseFilter] reads.
var Parameters = []string{"entity", "function", "state", "request", "parent", "oldCode", "olderThan", "newerThan"}

// ParseFilter returns the filter in the parameters of a query. An empty value is an error, because an operator may be about to drop all matches.
func ParseFilter(given map[string]string) (Filter, *sfc.Error) {
	f := Filter{Entity: given["entity"], Function: given["function"], State: given["state"], Request: given["request"], OldCode: given["oldCode"] == "true"}
	f.Older, _ = time.ParseDuration(given["olderThan"]) // errors give 0
	f.Newer, _ = time.ParseDuration(given["newerThan"])
	f.Parent, _ = strconv.ParseUint(given["parent"], 10, 64)
	states := []string{api.StateRunning, api.StateRetrying, api.StateWaiting, api.StateFailed, api.StateEnded}
	const duration = "a positive duration, such as 90s or 48h"
	for i, x := range []struct {
		valid bool
		want  string
	}{
		{f.Entity != "", "Type/key or Type"}, {f.Function != "", "a name, such as Order.pay"}, {slices.Contains(states, f.State), "one of " + strings.Join(states, ", ")},
		{f.Request != "", "a request id"}, {f.Parent > 0, "the id of a process"}, {f.OldCode, "true"}, {f.Older > 0, duration}, {f.Newer > 0, duration},
	} {
		if value, ok := given[Parameters[i]]; ok && !x.valid {
			return f, execution.Errorf("InvalidArgument", "query: %s: want %s, got %q", Parameters[i], x.want, value)
		}
	}
	return f, nil
}

// Matches reports whether f selects p, whose track is t, at the time now.
func (f *Filter) Matches(p *api.Process, t *track.Track, now time.Time) bool {
	isEntity := func(name string) bool {
		ty, _, _ := strings.Cut(name, "/")
		return f.Entity == name || f.Entity == ty
	}
	age := now.Sub(p.Started)
	return (f.Entity == "" || isEntity(p.Entity) || slices.ContainsFunc(p.Entities, isEntity) || t.HasTouched(f.Entity)) &&
		(f.Function == "" || p.Method == f.Function || t.Called == f.Function || strings.HasPrefix(p.Method, f.Function+"$") || strings.HasPrefix(p.Method, f.Function+"[")) &&
		(f.State == "" || p.State == f.State) && (f.Request == "" || p.Request == f.Request) && (f.Parent == 0 || p.Parent == f.Parent) &&
		(!f.OldCode || p.OldVersion > 0) && (f.Older == 0 || !p.Started.IsZero() && age >= f.Older) && (f.Newer == 0 || age < f.Newer)
}
