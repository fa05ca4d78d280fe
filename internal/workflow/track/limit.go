// This file describes a limit that a transaction of a workflow has exceeded.

package track

import (
	"slices"
	"strings"
)

// divisible lists the limits that a workflow can stay within by splitting a large transaction into
// several small ones.
var divisible = []string{"steps", "bytes allocated", "invocations", "entities", "started processes"}

// InTransaction extends the message about a limit that a transaction of a workflow has exceeded. It
// adds the name of the transaction's function and, if splitting the transaction would help, says
// how to split it. Users need the name because the source does not show which calls are
// transactions: a helper becomes a transaction as soon as its last wait is removed.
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
