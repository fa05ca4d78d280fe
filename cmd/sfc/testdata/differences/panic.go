// This file shows that a panic undoes its transaction, even if the workflow recovers.

package differences

func (j *Job) crash() {
	j.tries++
	panic("broken")
}

// Go: 1
// sfc: 0
//
//sfc:process
func Recovered(j *Job) (tries int) {
	defer func() {
		_ = recover()
		tries = j.tries
	}()
	pause()
	j.crash()
	return -1
}
