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

func (j *Job) reserve() error {
	if j.tries == 0 {
		return ErrBusy
	}
	j.tries--
	return nil
}

func (j *Job) tryAt(other *Job) error {
	j.tries++
	return other.reserve()
}

// Go: 1
// sfc: 0
//
//sfc:process
func UndoneByAnother(*Job) int {
	j := NewJob("first")
	pause()
	_ = j.tryAt(NewJob("second"))
	return j.tries
}
