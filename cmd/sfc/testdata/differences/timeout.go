// This file shows that each attempt of an outside call has a timeout.

package differences

import (
	"context"

	"example.com/differences/sdk"
)

// Go: false
// sfc: true
//
//sfc:process
func HasTimeout(*Job) bool { return sdk.HasDeadline(context.Background()) }
