// This file shows that a failed request starts nothing.

package differences

import "time"

func (j *Job) announce() {
	pause()
	j.events <- 1
}

// Go: error: busy
// sfc: error: busy
func StartAndFail(j *Job) error {
	go j.announce()
	return ErrBusy
}

// Go: true
// sfc: false
//
//sfc:process
func HasStarted(j *Job) bool {
	select {
	case <-j.events:
		return true
	case <-time.After(2 * time.Second):
		return false
	}
}
