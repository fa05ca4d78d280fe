// This file implements sfc.Select.

package concurrent

import "context"

// selection is sfc.Select. Package lower compiles it once for each call, at the position of that
// call, so the analyses and upgrades treat it as an iterator of the program.
func selection[T any](ctx context.Context, filter string, given map[string]any) func(func(*T, error) bool) {
	args := map[string]any{}
	for name, value := range given {
		args[name] = value
	}
	return func(yield func(*T, error) bool) {
		after := ""
		for {
			page, next, err := nextPage[T](ctx, filter, args, after)
			for len(page) > 0 {
				entity := page[0]
				page = page[1:] // Each step stores only the rest of the page.
				more := yield(entity, nil)
				if !more {
					return
				}
			}
			if err != nil {
				yield(nil, err)
				return
			}
			if next == "" {
				return
			}
			after = next
		}
	}
}

// nextPage stands for a function that the engine implements; see ir.Select. Its body never runs.
func nextPage[T any](ctx context.Context, filter string, args map[string]any, after string) (page []*T, next string, err error) {
	_, _ = filter, args
	return nil, after, ctx.Err()
}

// Nothing in a program names selection: package lower adds the calls.
var _ = selection[struct{}]
