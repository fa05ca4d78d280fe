// This file shows that an error of the standard library loses its type in an outside call.

package differences

import (
	"errors"

	"example.com/differences/sdk"
)

// Go: true
// sfc: false
//
//sfc:process
func IsTimeout(*Job) bool {
	var network interface{ Timeout() bool }
	return errors.As(sdk.Dial(), &network)
}
