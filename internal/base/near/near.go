// This file finds the name that is most similar to a misspelled one.

// Package near suggests names for misspelled ones.
package near

import (
	"fmt"
	"iter"
	"slices"
	"strings"
)

// maxListed is the maximum number of names that an error lists.
const maxListed = 12

// Hint returns the end of an error message about an unknown name. This is `: did you mean "x"?`, where x is the name most
// similar to written, or "" if none is similar.
func Hint(written string, names []string) string {
	if best := Name(written, names); best != "" {
		return fmt.Sprintf(": did you mean %q?", best)
	}
	return ""
}

// HintOrList returns the same as Hint if there is a similar name. If not, it returns a list of all names, or "" if there
// are none or too many.
func HintOrList(written string, names iter.Seq[string]) string {
	sorted := slices.Sorted(names)
	hint := Hint(written, sorted)
	if hint == "" && len(sorted) > 0 && len(sorted) <= maxListed {
		return ": there are " + strings.Join(sorted, ", ")
	}
	return hint
}

// Name returns the name with the smallest edit distance to written, ignoring case. It returns "" if more than half of
// the bytes of written would have to change.
func Name(written string, names []string) string {
	best, least := "", len(written)/2+1
	for _, n := range names {
		if d := distance(strings.ToLower(written), strings.ToLower(n)); d < least {
			best, least = n, d
		}
	}
	return best
}

// maxLength is the length up to which names are compared, in bytes. Comparing longer ones would take too much time, and a
// client may send a name of any length.
const maxLength = 100

// distance returns the edit distance between two strings: how many bytes must be inserted, deleted, replaced or swapped
// with their neighbour to turn a into b (optimal string alignment). If a string is longer than maxLength, the result is
// the sum of the lengths, so that the strings never count as similar.
func distance(a, b string) int {
	if len(a) > maxLength || len(b) > maxLength {
		return len(a) + len(b)
	}
	before, above, row := make([]int, len(b)+1), make([]int, len(b)+1), make([]int, len(b)+1)
	for j := range row {
		row[j] = j
	}
	for i := range len(a) {
		before, above, row = above, row, before
		row[0] = i + 1
		for j := range len(b) {
			cost := above[j]
			if a[i] != b[j] {
				cost++
			}
			row[j+1] = min(cost, row[j]+1, above[j+1]+1)
			if i > 0 && j > 0 && a[i] == b[j-1] && a[i-1] == b[j] {
				row[j+1] = min(row[j+1], before[j-1]+1)
			}
		}
	}
	return row[len(b)]
}
