// This file shows that an outside call is repeated after an error that is not final.

package differences

import "example.com/differences/sdk"

// Go: true
// sfc: false
//
//sfc:process
func SeesFailure(*Job) bool { return sdk.FailOnce() != nil }
