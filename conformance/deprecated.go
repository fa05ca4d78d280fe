// This file keeps the names of earlier releases.

package conformance

// Cut is the former name of [Snapshot].
//
// Deprecated: Use [Snapshot], and its field Select.
type Cut = Snapshot
