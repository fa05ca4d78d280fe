// This file keeps the names of earlier releases.

package gateway

import (
	"context"
	"time"

	"github.com/stateful-entities/sfc/internal/http/api"
)

// Cut is the former name of [Snapshot].
//
// Deprecated: Use [Snapshot], and its field Select.
type Cut = Snapshot

// snapshot runs a query. It also accepts an executor that sets only the former fields of the result.
func snapshot(ctx context.Context, x Executor, selections ...Selection) (*Snapshot, error) {
	s, err := x.Query(ctx, selections...)
	if err == nil && !api.FromFormerFields(s, selections) {
		return nil, Errorf("InvalidArgument", "this target cannot order, count, sum or group entities")
	}
	return s, err
}

// HeaderSize is the header of a backup that has the length of its files, in bytes.
//
// Deprecated: Only sfc backup needs it.
const HeaderSize = api.HeaderSize

// MaxMessage is the default length limit for the body of a request or response, in bytes.
//
// Deprecated: Use the field Message of [runner.DefaultLimits].
const MaxMessage = 1 << 20

// NewID returns an id for a request that has none.
//
// Deprecated: The gateway and Engine.NewRequest of the target native give ids to such requests.
func NewID(now time.Time) string { return api.NewID(now) }

// MadeAt returns the time at which [NewID] made an id, in whole seconds. It returns false for other ids.
//
// Deprecated: [Request.Client] says whether a client has chosen the id.
func MadeAt(id string) (time.Time, bool) { return api.MadeAt(id) }
