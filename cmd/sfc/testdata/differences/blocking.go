// This file shows that a send in a workflow's transaction cannot wait.

package differences

import "time"

func (j *Job) emit() {
	j.tries++
	j.events <- 1
}

// Go: true
// sfc: error: block
//
//sfc:process
func Emit(j *Job) bool {
	pause()
	time.AfterFunc(time.Second, j.receive)
	j.emit()
	return true
}
