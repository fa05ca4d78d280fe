// This file brings one request to an outcome. It decides whether the request may be sent, and with which id.

package bulk

import (
	"context"
	"encoding/base64"
	"fmt"
	"strings"
	"time"

	"github.com/stateful-entities/sfc/internal/http/api"
)

// margin is how many seconds before the server may forget an id the job stops sending it: a request takes time to arrive.
const margin = 30

// requestID returns the id of an attempt.
func requestID(id identity, attempt int) string {
	return fmt.Sprintf("bulk-%s-%d", base64.RawURLEncoding.EncodeToString(id[:]), attempt)
}

// settle returns the outcome of a request. An error means that the job cannot go on.
//
// While the server knows the id, settle sends the request whatever the journal says, because the server may have got other data since,
// for example from a backup.
func (r *run) settle(ctx context.Context, x item) (Outcome, error) {
	if x.Problem != "" {
		return Outcome{Code: NotSent, Detail: x.Problem}, nil
	}
	e, err := r.journal.get(x.Identity)
	if err != nil {
		return Outcome{}, fmt.Errorf("journal: %w", err)
	}
	o := e.outcome(x.Identity)
	if e.State == unsent || r.journal.Retention == 0 || r.Now().Unix() < e.Sent+r.journal.Retention-margin {
		if o, err = r.attempt(ctx, x, e); err != nil {
			return o, err
		}
	}
	// InvalidArgument can be the answer before the server has looked at the id, so it does not prove that the id has had no effect.
	if r.Retry && e.State == failed && o.Code != "" && o.Code != "InvalidArgument" {
		next := entry{State: failed, Attempt: e.Attempt + 1}
		o, err = r.attempt(ctx, x, next)
		o.Earlier = false
	}
	return o, err
}

// outcome returns the outcome of a request about which the server says nothing.
func (e entry) outcome(id identity) Outcome {
	switch e.State {
	case done:
		return Outcome{Earlier: true}
	case failed:
		return Outcome{Code: FailedEarlier, Detail: "it failed in the run of " + time.Unix(e.Sent, 0).UTC().Format(time.RFC3339), Earlier: true}
	}
	return Outcome{Code: InDoubt, Detail: fmt.Sprintf("an earlier run sent request %s, and the server no longer tells how it ended: "+
		"look at the entity, and use `sfc call` if the change is missing and was not erased", requestID(id, e.Attempt))}
}

// attempt sends a request with the id that belongs to its entry, and updates the journal.
func (r *run) attempt(ctx context.Context, x item, before entry) (Outcome, error) {
	e := before
	if e.State != done {
		if err := r.limiter.Wait(ctx); err != nil {
			return Outcome{}, err
		}
		if e.State = sent; e.Sent == 0 {
			e.Sent = r.Now().Unix()
		}
		if err := r.journal.put(x.Identity, e); err != nil {
			return Outcome{}, fmt.Errorf("journal: %w", err)
		}
	}
	request := api.Request{ID: requestID(x.Identity, e.Attempt), Name: r.method.Name, Key: x.Key}
	for _, a := range x.Arguments {
		request.Args = append(request.Args, a)
	}
	a, err := r.stream.Call(r.sending, request)
	if err != nil {
		return Outcome{}, err
	}
	o := Outcome{Code: a.Code, Detail: a.Detail}
	switch {
	case a.Code == "":
		e.State = done
	case a.Stopped(): // an operator can retry the process, so no later run may start another one
	case a.MigrationFailed(): // other entities are not affected, and the next run sends the request again
		e = before
	case a.Code == "Unavailable":
		return o, fmt.Errorf("%s: %s", a.Code, a.Detail)
	case a.Code == "Expired", a.Code == "InvalidArgument" && strings.HasSuffix(a.Detail, "was used for another request"): // such as by another caller
		if before.Sent != 0 {
			e = before
		}
		o = e.outcome(x.Identity)
	case a.Code == "Unauthenticated", a.Code == "PermissionDenied", a.Code == "Overloaded", a.Code == "Unimplemented": // the next would fare no better
		e, err = before, fmt.Errorf("%s: %s", a.Code, a.Detail)
	case a.Code == "InvalidArgument" && before.mayHaveEffect():
		e = before
	default:
		e.State = failed
	}
	o.Earlier = before.State == done && o.Code == "" || before.State == failed && e.State == failed
	if err := r.journal.put(x.Identity, e); err != nil {
		return o, fmt.Errorf("journal: %w", err)
	}
	return o, err
}
