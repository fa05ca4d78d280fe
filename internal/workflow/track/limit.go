// This file describes a limit that a transaction of a workflow has exceeded.

package track

import (
	"slices"
	"strings"
)

// divisible has the limits that several small transactions can keep where a large one cannot.
var divisible = []string{"steps", "bytes allocated", "invocations", "entities", "started processes"}

// InTransaction adds the name of a workflow's transaction to the message of a limit that it has
// exceeded, and says how to split it if that helps. The source does not show which calls are
// transactions: a helper becomes one when it loses its last wait.
func InTransaction(message, function string) string {
	limit, _, _ := strings.Cut(message, ":")
	if around, _, isPart := strings.Cut(function, "$"); isPart {
		function = "a part of " + around
	}
	message += " in " + function + ", which is one transaction"
	if slices.Contains(divisible, limit) {
		message += ": to split it, call it for a part of the work at a time, " +
			"or let it wait, as with time.Sleep(0), so that each of its calls commits alone"
	}
	return message
}
