// This file shows that an error undoes a started function that does not wait.

package differences

func (j *Job) giveUp() error {
	close(j.events)
	return ErrBusy
}

// Go: true
// sfc: true
func StartFailing(j *Job) bool {
	go j.giveUp()
	return true
}

// Go: true
// sfc: false
//
//sfc:process
func IsClosed(j *Job) bool { return HasStarted(j) }
