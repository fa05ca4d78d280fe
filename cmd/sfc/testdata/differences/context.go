// This file shows what an outside function does not get of a context.

package differences

import "context"

//sfc:outside
func hasUser(ctx context.Context) bool {
	_, ok := ctx.Value("user").(func() string)
	return ok
}

// Go: true
// sfc: false
//
//sfc:process
func ValueArrives(*Job) bool {
	return hasUser(context.WithValue(context.Background(), "user", func() string { return "ada" }))
}
