// This file turns a call of sfc.Select into selections, and their results into keys.

// Package page defines the pages of sfc.Select, for servers and for Go tests.
package page

import (
	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/internal/query"
	"github.com/stateful-entities/sfc/runner/execution"
	"github.com/stateful-entities/sfc/runner/jsonvalue"
)

// Size is the maximum number of entities in a page. With each step, a process stores the part of
// its page that it has not yet visited, so larger pages would make each step slower.
const Size = 256

// Selection returns the selection for the page that follows the key after.
func Selection(c *jsonvalue.Codec, entity, filter string, args sfc.Args, after string) (execution.Selection, error) {
	encoded, err := query.Args(c, args)
	if err != nil {
		return execution.Selection{}, execution.Errorf("InvalidArgument", "%v", err)
	}
	return execution.Selection{
		Type: entity, Where: filter, Args: encoded, After: after, Limit: Size, KeysOnly: true, Strict: true,
	}, nil
}

// Keys returns the keys in a page. If an entity cannot be read, it is unknown whether the entity
// matches the query. Keys then returns the keys before that entity, and an error.
func Keys(found execution.Found) (keys []string, err error) {
	for _, e := range found.Entities {
		if e.Error != "" {
			name := found.Type + "/" + e.Key
			return keys, &sfc.Error{Code: "Unavailable", Message: "a query cannot read " + name + ", so repair or delete it: " + e.Error, Entity: name}
		}
		keys = append(keys, e.Key)
	}
	return keys, nil
}
