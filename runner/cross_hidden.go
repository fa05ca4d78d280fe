// This file finds the error types of an SDK that a server cannot name, because they are unexported or in an internal package.

package runner

import (
	"reflect"
	"strings"
	"unsafe"
)

// typesByString returns the unnamed types in the executable that have the given text. Go keeps it for use by other modules; see go.dev/issue/67401.
//
//go:linkname typesByString reflect.typesByString
func typesByString(text string) []unsafe.Pointer

// hiddenError returns the zero value of the error type in or below b's package that has the given name in the program. It returns nil unless there is
// exactly one. A predicate of the SDK then recognizes an error that the program passes back, also after a restart.
func (b *Border) hiddenError(name string) (zero any) {
	name, isPointer := strings.CutPrefix(name, "ptr ")
	for _, p := range typesByString("*" + name) {
		t := typeAt(p)
		if !strings.HasPrefix(t.Elem().PkgPath()+"/", b.pkg+"/") {
			continue
		}
		if zero != nil {
			return nil
		}
		if !isPointer {
			t = t.Elem()
		}
		zero = reflect.Zero(t).Interface()
	}
	return zero
}
