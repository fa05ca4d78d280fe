// This file reads selections of any length, page by page.

package bulk

import (
	"context"
	"encoding/json"
	"fmt"
	"iter"

	"github.com/stateful-entities/sfc/internal/http/api"
)

// pageSize is the largest limit that servers accept.
const pageSize = 1000

// FirstPage returns the selection for the first page of sel, whose limit may be any number, or 0 for all entities.
func FirstPage(sel api.Selection) api.Selection {
	if sel.Limit == 0 || sel.Limit > pageSize {
		sel.Limit = pageSize
	}
	return sel
}

// Pages returns first, which is the result for [FirstPage] of sel, and the pages that follow it. Each is from a snapshot of its own.
func Pages(ctx context.Context, c *api.Client, sel api.Selection, first api.Found) iter.Seq2[api.Found, error] {
	return func(yield func(api.Found, error) bool) {
		for page := first; yield(page, nil) && page.Next != ""; {
			if sel.Limit > 0 {
				if sel.Limit -= len(page.Entities); sel.Limit <= 0 {
					return
				}
			}
			sel.After = page.Next
			var err error
			if page, err = readPage(ctx, c, sel); err != nil {
				yield(page, err)
				return
			}
		}
	}
}

func readPage(ctx context.Context, c *api.Client, sel api.Selection) (api.Found, error) {
	s, err := c.Query(ctx, FirstPage(sel))
	if err != nil {
		return api.Found{}, err
	} else if s.Code != "" {
		return api.Found{}, fmt.Errorf("%s: %s", s.Code, s.Detail)
	}
	return s.Select[0], nil
}

// Selected returns a request with the given arguments for each entity of a selection.
func (m *Method) Selected(ctx context.Context, sel api.Selection, arguments []json.RawMessage) iter.Seq2[Request, error] {
	return func(yield func(Request, error) bool) {
		first, err := readPage(ctx, m.client, sel)
		if err != nil {
			yield(Request{}, err)
			return
		}
		for page, err := range Pages(ctx, m.client, sel, first) {
			if err != nil {
				yield(Request{}, err)
				return
			}
			for _, e := range page.Entities { // one with an error is listed whether it matches or not
				if !yield(Request{Place: sel.Type + "/" + e.Key, Key: e.Key, Arguments: arguments, Problem: e.Error}, nil) {
					return
				}
			}
		}
	}
}
