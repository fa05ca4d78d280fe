// This file shows that a key names one entity.

package differences

// Go: false
// sfc: error: exists
func SameKey(j *Job) bool { return NewJob(j.Key()) == j }
