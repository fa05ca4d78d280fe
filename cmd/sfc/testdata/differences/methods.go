// This file shows that a value in an any can lose a method in an outside call.

package differences

import "example.com/differences/sdk"

type parcel struct{}

func (parcel) Weight() sdk.Grams { return 5 }

// Go: true
// sfc: false
//
//sfc:process
func KeepsMethod(*Job) bool {
	sent := parcel{}
	type parcel int // a server finds an unexported type by its name, which is now ambiguous
	return sdk.HasWeight(sent)
}
