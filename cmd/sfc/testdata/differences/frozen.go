// This file shows that append does not write to the array of a package variable.

package differences

var prefix = make([]int, 0, 4)

// Go: 7
// sfc: 0
func Resliced(*Job) int {
	list := append(prefix, 7)
	return prefix[:len(list)][0]
}
