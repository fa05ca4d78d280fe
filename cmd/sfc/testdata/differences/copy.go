// This file shows a copy that the program has accepted.

package differences

func (j *Job) count(total *int) { *total += len(j.tags) }

// Go: 1
// sfc: 0
func Copied(j *Job) int {
	total := 0
	j.count(&total) //sfc:copy
	return total
}
