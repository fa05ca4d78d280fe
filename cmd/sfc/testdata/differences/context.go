// This file shows what an outside function does not get of a context.

package differences

import "context"

type user struct{ Name string }

//sfc:outside
func hasUser(ctx context.Context) bool {
	_, ok := ctx.Value("user").(user)
	return ok
}

// Go: true
// sfc: false
//
//sfc:process
func ValueArrives(*Job) bool {
	return hasUser(context.WithValue(context.Background(), "user", user{"ada"}))
}
