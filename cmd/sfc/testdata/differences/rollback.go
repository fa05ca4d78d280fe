// This file shows that a failed request changes nothing.

package differences

// Go: error: busy
// sfc: error: busy
func Fail(j *Job) error {
	j.tries++
	return ErrBusy
}

// Go: 1
// sfc: 0
func AfterFailure(j *Job) int { return j.tries }
