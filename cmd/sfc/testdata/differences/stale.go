// This file shows that a workflow keeps a copy of what an entity has returned.

package differences

func (j *Job) allTags() []string { return j.tags }

func (j *Job) Tag(tag string) { j.tags[0] = tag }

func (j *Job) retag() {
	<-j.events
	j.Tag("new")
	close(j.events)
}

// Go: true
// sfc: true
func RetagLater(j *Job) bool {
	go j.retag()
	return true
}

// Go: "new"
// sfc: "old"
//
//sfc:process
func Stale(j *Job) string {
	tags := j.allTags()
	j.events <- 1
	<-j.events
	return tags[0]
}
