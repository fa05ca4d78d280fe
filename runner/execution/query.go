// This file defines queries and the records of requests.

package execution

import (
	"cmp"
	"context"
	"encoding/json"
	"strings"
	"time"

	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/runner"
)

// A Selection says which entities of a type a query wants. An executor returns all matching entities if Limit is 0.
type Selection = api.Selection

// A Snapshot is the result of a query. It shows the entities as they were after the request with the number Position
// and before the next request. The entities of a selection are ordered by key ([CompareKeys]). A selection with a limit may
// end early because the executor has examined too many entities or found too much data.
type Snapshot = api.Snapshot

// A Found is the result for one selection of a query.
type Found = api.Found

// A Group summarizes entities; see [api.Group].
type Group = api.Group

// A Record is what a target keeps of a request that ran. Its JSON contains only the changed entities of the response.
type Record struct {
	Position  uint64          `json:"position,omitempty"`  // place in the order of all recorded requests, from 1; 0 if the target has no such order
	Time      time.Time       `json:"time"`                // what time.Now returned to the request, in UTC
	Method    string          `json:"method"`              // such as User.BuyItem; for functions their name
	Entity    string          `json:"entity,omitempty"`    // Type/key; empty for functions and constructors
	Caller    string          `json:"caller,omitempty"`    // who sent the request (sfc.Caller)
	Arguments json.RawMessage `json:"arguments,omitempty"` // an object by name; nil if the current program cannot decode them
	Response
}

// CompareKeys compares two keys of an entity type. It compares strings byte by byte, and integers by value.
func CompareKeys(ty *runner.EntityType, a, b string) int {
	if !ty.IntKey {
		return cmp.Compare(a, b)
	}
	// In canonical decimals more digits mean a greater absolute value.
	below := strings.HasPrefix(a, "-")
	if below != strings.HasPrefix(b, "-") {
		return cmp.Compare(a, b) // '-' sorts before the digits
	}
	order := cmp.Or(cmp.Compare(len(a), len(b)), cmp.Compare(a, b))
	if below {
		return -order
	}
	return order
}

// A Budget is the memory that one request may take.
type Budget interface {
	// Take reserves memory. The error is Overloaded if there is not enough.
	Take(bytes int) error
}

// BudgetKey is the key of a request's [Budget] in its context.
type BudgetKey struct{}

// Take reserves memory for the request that ctx belongs to, until its response is sent. Executors call it before they
// allocate much memory for a response, such as a state. The error is Overloaded if requests together take too much. Take does
// nothing if ctx has no [Budget].
func Take(ctx context.Context, bytes int) error {
	if b, ok := ctx.Value(BudgetKey{}).(Budget); ok {
		return b.Take(bytes)
	}
	return nil
}
