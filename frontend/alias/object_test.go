// This file tests the places of abstract objects.

package alias

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

// TestUnderTakesWholeNames checks that under(".a") visits the field a and its parts, but not the field ab.
func TestUnderTakesWholeNames(t *testing.T) {
	o := &object{in: &numbering{meter: &meter{limit: baseBudget}}}
	for _, path := range []string{".a", ".a.x", ".a[]", ".ab", ".ab.x"} {
		o.mem = append(o.mem, &held{path, &set{}})
	}
	var found []string
	for rest := range o.under(".a") {
		found = append(found, rest)
	}
	assert.Equal(t, []string{"", ".x", "[]"}, found)
}
