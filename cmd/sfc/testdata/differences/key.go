// This file shows that a key names one entity, even if its constructor has failed after passing it on.

package differences

// Go: false
// sfc: error: AlreadyExists
func SameKey(j *Job) bool { return NewJob(j.Key()) == j }

func (j *Job) adopt(child *Job) { j.tags = append(j.tags, child.Key()) }

func newChild(parent *Job) (*Job, error) {
	child := &Job{name: "child"}
	parent.adopt(child)
	if parent.tries == 0 {
		return nil, ErrBusy
	}
	return child, nil
}

// Go: true
// sfc: error: AlreadyExists
func AfterFailedConstructor(j *Job) bool {
	_, err := newChild(j)
	return err != nil && NewJob("child") != nil
}
