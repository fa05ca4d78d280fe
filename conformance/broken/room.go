// This file contains the faults around limits: of the queue, of the time that responses are kept, and of the depth of
// calls.

package broken

import (
	"context"
	"sync"
	"time"

	"github.com/stateful-entities/sfc/backends/gateway"
	"github.com/stateful-entities/sfc/runner"
)

func roomFaults() []Fault {
	return []Fault{
		{Name: "runs_what_it_refuses", Says: "a request that is refused because too many wait runs later all the same", call: runRefused},
		{Name: "drops_when_full", Says: "a request for which there is no room is answered as done, and dropped", call: swallowing("Overloaded")},
		{Name: "runs_old_ids", Says: "a request whose response is not kept any longer runs again", call: runOldIDs},
		{Name: "shallow", Says: "calls may nest a few dozen deep only", limits: func(l *runner.Limits) { l.Depth = 60 }},
	}
}

// rerunning lets one refused request try again at a time. Together, their attempts could keep the queue full forever.
var rerunning sync.Mutex

func runRefused(ctx context.Context, x counted, r gateway.Request) gateway.Response {
	resp := x.Call(ctx, r)
	if hasCode(resp, "Overloaded") {
		go func() {
			rerunning.Lock()
			defer rerunning.Unlock()
			for hasCode(x.Call(context.Background(), r), "Overloaded") {
				time.Sleep(time.Millisecond)
			}
		}()
	}
	return resp
}

func runOldIDs(ctx context.Context, x counted, r gateway.Request) gateway.Response {
	resp := x.Call(ctx, r)
	if hasCode(resp, "Expired") {
		return again(ctx, x, r, r.ID+"'")
	}
	return resp
}
