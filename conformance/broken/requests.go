// This file contains the faults around requests: whether and how often they run, and what they return.

package broken

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/stateful-entities/sfc/backends/gateway"
)

func requestFaults() []Fault {
	return []Fault{
		{Name: "stale_read", Says: "a read-only request among others gets the answer that one like it got before", overlap: true, call: staleReads()},
		{Name: "answered_before_run", Says: "a request without results that comes among others is answered first and run later", overlap: true, call: earlyAnswer},
		{Name: "runs_duplicates", Says: "a request runs each time it is asked, whatever its id", call: runAnyway},
		{Name: "runs_duplicates_at_once", Says: "a request that is asked again while it runs, runs again", overlap: true, call: runsDuplicatesAtOnce()},
		{Name: "forgets_ids_at_restart", Says: "ids are known until the process ends",
			executor: func(x gateway.Executor) gateway.Executor { return forgetsIDs{x, "@" + rand.Text()[:6]} }},
		{Name: "runs_failures_again", Says: "a request that failed runs again when it is asked again", call: runsFailures()},
		{Name: "ignores_arguments_of_duplicates", Says: "a request with the id of another one gets the answer of that", call: anyArguments()},
		{Name: "swallows_panics", Says: "a request that panicked is answered as if it had succeeded", call: swallowing("Panic")},
		{Name: "changes_codes", Says: "an entity that does not exist is told as an error of the program's own", call: changing(func(r *gateway.Response) {
			if hasCode(*r, "NotFound") {
				r.Err.Code = "Application"
			}
		})},
		{Name: "runs_after_deadline", Says: "a request whose deadline passes while it waits is refused, and run all the same", call: runLate},
		{Name: "drops_slashes", Says: "slashes in the keys of requests are dropped", call: dropSlashes},
		{Name: "records_reads", Says: "the answer of a request that only reads is kept under its id", call: recordsReads()},
		{Name: "forgets_history", Says: "nothing is told of requests that ran",
			executor: func(x gateway.Executor) gateway.Executor { return forgetsHistory{x} }},
		{Name: Modest, Says: "nothing is known of ids, and there are no queries: right for a target that promises neither",
			executor: func(x gateway.Executor) gateway.Executor { return modest{x} }},
		{Name: "cuts_messages", Says: "messages of errors are cut", call: changing(func(r *gateway.Response) {
			if r.Err != nil && len(r.Err.Message) > 20 {
				r.Err.Message = strings.ToValidUTF8(r.Err.Message[:20], "")
			}
		})},
		{Name: "hides_places", Says: "errors do not say where they happened", call: changing(func(r *gateway.Response) {
			if r.Err != nil {
				r.Err.At = ""
			}
		})},
	}
}

// A caller runs a request on the executor x in a faulty way.
type caller func(ctx context.Context, x counted, r gateway.Request) gateway.Response

// calls is an executor that runs its requests with a caller.
type calls struct {
	counted
	call caller
}

func (x calls) Call(ctx context.Context, r gateway.Request) gateway.Response {
	return x.call(ctx, x.counted, r)
}

// changing returns a caller that runs each request correctly and then changes the response.
func changing(change func(*gateway.Response)) caller {
	return func(ctx context.Context, x counted, r gateway.Request) gateway.Response {
		resp := x.Call(ctx, r)
		if resp.Err != nil {
			own := *resp.Err // the recorded response must not change
			resp.Err = &own
		}
		change(&resp)
		return resp
	}
}

// swallowing returns a caller that replaces errors with the given code by the response of a request without results.
func swallowing(code string) caller {
	return changing(func(r *gateway.Response) {
		if hasCode(*r, code) {
			*r = done(r.ID)
		}
	})
}

func hasCode(r gateway.Response, code string) bool { return r.Err != nil && r.Err.Code == code }

// done returns the response of a successful request that has no results.
func done(id string) gateway.Response {
	return gateway.Response{ID: id, Result: json.RawMessage("null")}
}

// again runs the request r under the given id, so that it runs even if a response is already recorded for r.ID. The response
// that again returns has the id r.ID.
func again(ctx context.Context, x gateway.Executor, r gateway.Request, id string) gateway.Response {
	own := r.ID
	r.ID = id
	resp := x.Call(ctx, r)
	resp.ID = own
	return resp
}

func staleReads() caller {
	var seen sync.Map // responses by function, key and arguments
	return func(ctx context.Context, x counted, r gateway.Request) gateway.Response {
		if !r.Func.ReadOnly {
			return x.Call(ctx, r)
		}
		arguments, _ := json.Marshal(r.Frame.Args())
		what := fmt.Sprintf("%s %s %s", r.Func.Name, r.Key, arguments)
		if old, ok := seen.Load(what); ok && x.traffic.busy() {
			resp := old.(gateway.Response)
			resp.ID = r.ID
			return resp
		}
		resp := x.Call(ctx, r)
		if resp.Err == nil {
			seen.Store(what, resp)
		}
		return resp
	}
}

func earlyAnswer(ctx context.Context, x counted, r gateway.Request) gateway.Response {
	if r.Func.Results > 0 || !x.traffic.busy() {
		return x.Call(ctx, r)
	}
	go func() {
		time.Sleep(3 * time.Millisecond)
		x.Call(context.Background(), r)
	}()
	return done(r.ID)
}

func runAnyway(ctx context.Context, x counted, r gateway.Request) gateway.Response {
	return again(ctx, x, r, rand.Text())
}

func runsDuplicatesAtOnce() caller {
	var running sync.Map // ids
	return func(ctx context.Context, x counted, r gateway.Request) gateway.Response {
		if _, twice := running.LoadOrStore(r.ID, true); twice {
			return runAnyway(ctx, x, r)
		}
		defer running.Delete(r.ID)
		return x.Call(ctx, r)
	}
}

func runsFailures() caller {
	var guard sync.Mutex
	failed := map[string]int{} // by id: number of failures
	return func(ctx context.Context, x counted, r gateway.Request) gateway.Response {
		guard.Lock()
		times := failed[r.ID]
		guard.Unlock()
		id := r.ID
		if times > 0 {
			id = fmt.Sprintf("%s#%d", id, times)
		}
		resp := again(ctx, x, r, id)
		if resp.Err != nil {
			guard.Lock()
			failed[r.ID]++
			guard.Unlock()
		}
		return resp
	}
}

func anyArguments() caller {
	type target struct{ method, key string }
	var first sync.Map // targets of the first requests, by id
	return func(ctx context.Context, x counted, r gateway.Request) gateway.Response {
		now := target{r.Func.Name, r.Key}
		if before, seen := first.LoadOrStore(r.ID, now); seen && before == now {
			if rec, err := x.Recorded(ctx, r.ID); err == nil {
				return rec.Response
			}
		}
		return x.Call(ctx, r)
	}
}

func runLate(ctx context.Context, x counted, r gateway.Request) gateway.Response {
	deadline := r.Deadline
	r.Deadline = time.Time{}
	if left := time.Until(deadline); left < time.Second { // a near deadline passes even if no other request is in the way
		time.Sleep(left + time.Millisecond)
	}
	resp := x.Call(context.WithoutCancel(ctx), r)
	if !deadline.IsZero() && time.Now().After(deadline) {
		return r.Refuse(gateway.DeadlinePassed())
	}
	return resp
}

func dropSlashes(ctx context.Context, x counted, r gateway.Request) gateway.Response {
	r.Key = strings.ReplaceAll(r.Key, "/", "")
	return x.Call(ctx, r)
}

func recordsReads() caller {
	var first sync.Map // responses by id
	return func(ctx context.Context, x counted, r gateway.Request) gateway.Response {
		if old, seen := first.Load(r.ID); seen {
			return old.(gateway.Response)
		}
		resp := x.Call(ctx, r)
		if r.Func.ReadOnly {
			first.Store(r.ID, resp)
		}
		return resp
	}
}

type forgetsIDs struct {
	gateway.Executor
	process string
}

func (x forgetsIDs) Call(ctx context.Context, r gateway.Request) gateway.Response {
	return again(ctx, x.Executor, r, r.ID+x.process)
}

func (x forgetsIDs) Recorded(ctx context.Context, id string) (*gateway.Record, error) {
	rec, err := x.Executor.Recorded(ctx, id+x.process)
	if rec != nil {
		rec.ID = id
	}
	return rec, err
}

type forgetsHistory struct{ gateway.Executor }

func (x forgetsHistory) Recorded(_ context.Context, id string) (*gateway.Record, error) {
	return nil, gateway.Errorf("NotFound", "no request %q is recorded", id)
}

// Modest is the name of a fault that only removes the features Recorded and Queries. A target that does not promise these
// features may behave in this way.
const Modest = "modest"

type modest struct{ gateway.Executor }

func (x modest) Call(ctx context.Context, r gateway.Request) gateway.Response {
	return again(ctx, x.Executor, r, rand.Text())
}

func (x modest) Recorded(context.Context, string) (*gateway.Record, error) {
	return nil, gateway.Errorf("Unimplemented", "requests are not recorded")
}

func (x modest) Query(context.Context, ...gateway.Selection) (*gateway.Snapshot, error) {
	return nil, gateway.Errorf("Unimplemented", "there are no queries")
}
