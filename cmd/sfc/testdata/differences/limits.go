// This file shows that a request is bounded.

package differences

func depth(n int) int {
	if n == 0 {
		return 0
	}
	return depth(n-1) + 1
}

// Go: 20000
// sfc: error: LimitExceeded
func Deep(*Job) int { return depth(20000) }
