// This file shows that a send in a request cannot wait.

package differences

func (j *Job) receive() { <-j.events }

// Go: true
// sfc: error: block
func Send(j *Job) bool {
	go j.receive()
	j.events <- 1
	return true
}
