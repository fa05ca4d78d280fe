// This file has the rules for request ids, and decides whether a request may run. They are the same on all targets.

package execution

import (
	"strings"
	"time"

	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/internal/http/api"
)

// MaxID is the maximum length of a request id, in bytes.
const MaxID = 255

// CheckID returns an error if id is not valid. An id has 1 to 255 visible ASCII characters.
func CheckID(id string) *sfc.Error {
	bad := strings.ContainsFunc(id, func(r rune) bool { return r <= ' ' || r >= 0x7f })
	if bad || id == "" || len(id) > MaxID {
		return Errorf("InvalidArgument", "request id %.300q: want 1 to %d visible ASCII characters", id, MaxID)
	}
	return nil
}

// An Earlier describes an earlier request that had the same id as the current one.
type Earlier struct {
	Response Response // the recorded response
	Same     bool     // whether both requests have the same function, entity and arguments
	Caller   string   // who sent the earlier request
	Expired  bool     // whether the record has been deleted
}

// Refusal returns the error for a request that repeats the id of e, or nil if the request gets e's response. caller has sent it.
func (e *Earlier) Refusal(id, caller string) *sfc.Error {
	switch {
	case e.Expired:
		return Expired(id)
	case !e.Same || e.Caller != caller:
		return Errorf("InvalidArgument", "request id %q was used for another request", id)
	}
	return nil
}

// Admit reports whether a request may run. If not, resp is the response to send instead: the response that was recorded
// for the id, or an error. before describes an earlier request with the same id, and is nil if there was none.
func (r *Request) Admit(before *Earlier, now time.Time) (resp Response, runs bool) {
	if before != nil {
		if why := before.Refusal(r.ID, r.Caller); why != nil {
			return r.Refuse(why), false
		}
		resp = before.Response
		resp.Changed = []string{} // it changes nothing again
		return resp, false
	}
	if Late(r.Deadline, now) {
		return r.Refuse(DeadlinePassed()), false
	}
	return Response{}, true
}

// Late reports whether a deadline has passed. A zero deadline never passes.
func Late(deadline, now time.Time) bool { return !deadline.IsZero() && now.After(deadline) }

// Refuse returns the response to a request that did not run, or whose outcome is unknown. The response contains the
// error why, to which Refuse adds the names of the function and the entity.
func (r *Request) Refuse(why *sfc.Error) Response {
	why.Method, why.Entity = r.Func.Name, r.Entity()
	return Response{ID: r.ID, Err: why}
}

// Expired returns the error for a request whose record has been deleted.
func Expired(id string) *sfc.Error {
	return Errorf("Expired", "request %q has run, but its response has expired or was erased", id)
}

// DeadlinePassed returns the error for a request whose deadline was over before its turn came.
func DeadlinePassed() *sfc.Error {
	return Errorf("DeadlineExceeded", "the deadline passed before the request started")
}

// NotRecorded returns the error for the record of a request that has none.
func NotRecorded(id string) *sfc.Error { return Errorf("NotFound", "no request %q is recorded", id) }

// DerivedID returns a request id that depends only on the arguments, for executors whose steps must be repeatable. seed must be unique.
func DerivedID(now time.Time, seed string) string { return api.DerivedID(now, seed) }
