// This file describes a process for clients.

package execution

import (
	"cmp"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/internal/workflow/dump"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/jsonvalue"
)

// Shown returns the description of a process for clients.
func (p *Process) Shown(program *runner.Program, codec *jsonvalue.Codec) api.Process {
	t := &p.Track
	shown := api.Process{
		ID: p.ID, Due: p.Due, Method: dump.FuncName(cmp.Or(t.Name, p.Function)), Caller: p.Caller, Waits: p.Waits, OldVersion: p.OldVersion(),
		Started: timeOf(t.Started), Ended: timeOf(t.Ended), Request: t.Request, Parent: t.Parent, Called: t.Called != "", Dropped: t.Dropped,
		Cancelable: t.Signal != "" && !t.HasEnded(),
	}
	if r, fail := p.Request(program, p.Due); fail == nil {
		shown.Entity, shown.Arguments = cmp.Or(r.receiver(), r.timerOwner()), ArgumentsOf(program, codec, r.Func, p.Arguments)
		if call := dump.CallOf(program, r.Frame); call.Name != "" && (!t.HasEnded() || call.Name == t.Name) { // upgrades skip ended processes
			shown.Method, shown.Arguments = call.Name, byName(codec, call.Params, call.Args)
			if i := slices.Index(call.Params, call.Receiver); i >= 0 {
				shown.Entity = cmp.Or(entityIn(reflect.ValueOf(call.Args[i])), shown.Entity)
			}
		}
		for _, x := range r.Frame.Args() {
			if ref, ok := x.(runner.Ref); ok && ref.RefKey() != "" && !ref.EntityType().Internal {
				shown.Entities = append(shown.Entities, ref.EntityType().Name+"/"+ref.RefKey())
			}
		}
		if owner := r.owner(); len(shown.Entities) == 0 && owner != "" {
			shown.Entities = []string{owner}
		}
	}
	if shown.Entity == "" && len(shown.Entities) == 0 && p.Stack != nil {
		if e := dump.FirstEntity(program, p.Stack); e != "" {
			shown.Entities = []string{e}
		}
	}
	if p.Failure != nil {
		shown.Code, shown.Detail, shown.At = p.Failure.Code, p.Failure.Message, p.Failure.At
	} else if p.Stack != nil {
		p.showWait(program, &shown)
	}
	return shown
}

// showWait adds the wait of the first goroutine.
func (p *Process) showWait(program *runner.Program, shown *api.Process) {
	all, _ := dump.Goroutines(program, p.Stack, nil) // GET /v1/processes/ID has the error
	if len(all) == 0 || all[0].Waits == nil {
		return
	}
	w := all[0].Waits
	if shown.Source = w.Source; len(all[0].Frames) > 0 {
		shown.Where = all[0].Frames[0].At
	}
	var cases []string
	for _, c := range w.Cases {
		cases = append(cases, c.Source)
	}
	if len(cases) > 0 {
		shown.Source += " { " + strings.Join(cases, "; ") + " }"
	}
	if p.Waits == "time.Sleep" { // stored for any wait with a deadline
		shown.Waits = w.Kind
	}
}

func timeOf(nanoseconds int64) time.Time {
	if nanoseconds == 0 {
		return time.Time{}
	}
	return time.Unix(0, nanoseconds).UTC()
}
