// This file shows that only data comes back from an outside function.

package differences

import "example.com/differences/sdk"

// Go: true
// sfc: error: data
//
//sfc:process
func NoData(*Job) bool { return sdk.Open() != nil }
