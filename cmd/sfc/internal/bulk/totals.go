// This file recognizes a last row that holds the totals of the rows above it.

package bulk

import (
	"bytes"
	"encoding/json"
	"math"
	"regexp"
	"slices"
	"strconv"
)

// totals adds up the numbers in the rows of a file.
type totals struct {
	rows int
	sums map[int]float64 // by the index of the input
	used map[int]int     // likewise, the number of rows that have added something other than zero
}

// totalLabel matches what spreadsheets and people write into a row of totals.
var totalLabel = regexp.MustCompile(`(?i)\b(sub)?(tota+l[es]?|sum(me|a)?|gesamt\w*|ergebnis)\b`)

// add adds a row, and reports whether one of its numbers is the sum of those above it. A sum of
// fewer than two numbers only counts beside a label, because equal rows are common. So does a sum
// that is slightly off, as that of rounded numbers is.
func (t *totals) add(values []json.RawMessage) (isTotal bool) {
	if t.sums == nil {
		t.sums, t.used = map[int]float64{}, map[int]int{}
	}
	for i, value := range values {
		n, err := strconv.ParseFloat(string(bytes.Trim(value, `"`)), 64) // a decimal is a string
		if err != nil {
			continue
		}
		isSum := t.used[i] > 0 && math.Abs(n-t.sums[i]) <= 1e-9*math.Abs(n)+1e-9
		countsRows := n == float64(t.rows+1) // as in the ids 1, 2 and 3
		isNear := t.used[i] > 0 && math.Abs(n-t.sums[i]) <= 0.02*math.Abs(n)+1e-9
		if isSum && t.used[i] > 1 && !countsRows || isNear && hasLabel(values) {
			isTotal = true
		}
		if n != 0 {
			t.sums[i] += n
			t.used[i]++
		}
	}
	t.rows++
	return isTotal
}

func hasLabel(values []json.RawMessage) bool {
	return slices.ContainsFunc(values, func(value json.RawMessage) bool { return totalLabel.Match(value) })
}
