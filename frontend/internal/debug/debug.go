// Package debug reads the switches that tests and contributors use to debug the frontend. The
// switches are set as a comma-separated list in the environment variable SFC_DEBUG.
package debug

import (
	"os"
	"slices"
	"strings"
)

// A Switch is a word in SFC_DEBUG.
type Switch string

// The switches.
const (
	Rounds   Switch = "rounds"   // print what each round of the passes has learned
	NoChecks Switch = "nochecks" // do not look for copies that the program could notice
	NoBudget Switch = "nobudget" // let the points-to analysis exceed each budget at once
)

// On reports whether s is set.
func (s Switch) On() bool {
	return slices.Contains(strings.Split(os.Getenv("SFC_DEBUG"), ","), string(s))
}
