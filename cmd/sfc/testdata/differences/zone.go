// This file shows that the local time zone is UTC. The test sets TZ to Asia/Tokyo.

package differences

import "time"

// Go: 9
// sfc: 0
func LocalHour(*Job) int { return time.Unix(0, 0).Local().Hour() }
