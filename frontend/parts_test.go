package frontend

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/diag"
	"github.com/stateful-entities/sfc/internal/sample"
)

func TestIndependentWorkflowsAreAnalyzedApart(t *testing.T) {
	t.Parallel()
	sample.Slow(t, "it takes the analysis of the whole program to its limits")
	accepted(t, workflows(40))

	// Only an analysis of both functions together shows that Clear writes to a list that the Shelf keeps.
	_, err := newTestModule(t, map[string]string{"app/app.go": workflows(40) + `
//sfc:entity
type Shelf struct {
	ID   string
	list []int
}

func NewShelf(id string) *Shelf { return &Shelf{ID: id} }
func (s *Shelf) Key() string    { return s.ID }
func (s *Shelf) get() []int     { return s.list }
func (s *Shelf) put(xs []int)   { s.list = xs }

func Fill(s *Shelf)  { s.put([]int{1}) }
func Clear(s *Shelf) { s.get()[0] = 0 }
`}).result(t, "app")
	found := diag.Of(err)
	require.NotEmpty(t, found)
	assert.Equal(t, "SF1401", found[0].Code, "%v", err)
}

// workflows returns a program with n entity types that have nothing in common, each with a process that waits for a signal.
func workflows(n int) string {
	var b strings.Builder
	b.WriteString("package app\n\nimport (\n\t\"context\"\n\t\"time\"\n)\n")
	for i := range n {
		fill(&b, `
//sfc:entity
type Job$0 struct {
	ID     string
	N      int
	votes  chan int
	cancel context.CancelFunc
}

func NewJob$0(id string) *Job$0 { return &Job$0{ID: id, votes: make(chan int, 1)} }
func (j *Job$0) Key() string    { return j.ID }
func (j *Job$0) Vote()          { j.votes <- 1 }
func (j *Job$0) Stop()          { j.cancel() }

func (j *Job$0) Start() {
	ctx, cancel := context.WithCancel(context.Background())
	j.cancel = cancel
	go func() {
		select {
		case n := <-j.votes:
			j.N += n
		case <-ctx.Done():
		case <-time.After(time.Hour):
		}
	}()
}
`, i)
	}
	return b.String()
}
