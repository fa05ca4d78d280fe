// This file shows that an error undoes the call that returns it to a workflow.

package differences

func (j *Job) try() error {
	j.tries++
	return ErrBusy
}

// Go: 1
// sfc: 0
//
//sfc:process
func Undone(j *Job) int {
	pause()
	_ = j.try()
	return j.tries
}
