// This file defines the request that erases what remains of a deleted entity.

package api

import (
	"context"
	"net/http"
	"strings"
)

// An Erasure is the result of erasing a deleted entity.
type Erasure struct {
	Requests  int `json:"requests"`  // number of records that were erased
	Processes int `json:"processes"` // number of processes that were dropped
	// Kept has the ids of the processes that may still have data of the entity: its own that have had an effect, and others.
	Kept []uint64 `json:"kept,omitempty"`
}

// Erase removes the processes of a deleted entity, and the records of its requests. The value of the answer is an [Erasure].
func (c *Client) Erase(ctx context.Context, typ, key string) (Answer, error) {
	return c.answer(c.Raw(ctx, http.MethodPost, "/erase"+strings.TrimPrefix(Path(typ, key), "/v1"), nil, nil))
}
