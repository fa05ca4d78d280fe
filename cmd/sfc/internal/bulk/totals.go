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
	sums map[int]float64 // the sum of each column, by its index in the row
	used map[int]int     // for each column, the number of rows with a nonzero value
}

// totalLabel matches what spreadsheets and people write into a row of totals.
var totalLabel = regexp.MustCompile(`(?i)\b(sub)?(tota+l[es]?|sum(me|a)?|gesamt\w*|ergebnis)\b`)

// add adds a row, and reports whether it looks like a row of totals: one of its numbers is the sum
// of the numbers above it in the same column.
//
// Two weaker matches count only if the row also has a label such as "Total". The first is a sum of
// fewer than two numbers, because equal rows are common. The second is a sum that is slightly off,
// as the sum of rounded numbers is.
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
		countsRows := n == float64(t.rows+1) // a row number, as in the ids 1, 2 and 3, is not a sum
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
