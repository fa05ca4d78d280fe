// This file shows that the clock stands still in a transaction.

package differences

import (
	"strings"
	"time"
)

// Go: true
// sfc: false
func TimePasses(*Job) bool {
	start := time.Now()
	text := strings.Repeat("work", 1<<20)
	return text != "" && time.Since(start) > 0
}
