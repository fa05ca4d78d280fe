package frontend

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/diag"
	"github.com/stateful-entities/sfc/internal/sample"
)

func TestWorkflowsThatShareAnEntityAreAnalyzedApart(t *testing.T) {
	t.Parallel()
	sample.Slow(t, "it takes the analysis of the whole program to its limits")
	accepted(t, service(t, 40))
}

func TestWorkGrowsWithTheWorkflows(t *testing.T) {
	sample.Heavy(t)
	assert.Less(t, accepted(t, service(t, 400)).work, 10*accepted(t, service(t, 40)).work)
}

// TestPartsHaveAllSharers has findings that only show in an analysis of several roots together. Their lines have a comment.
func TestPartsHaveAllSharers(t *testing.T) {
	t.Parallel()
	sample.Slow(t, "it takes the analysis of the whole program to its limits")
	var b strings.Builder
	b.WriteString(workflows(40))
	for i, roots := range []string{
		"func Fill$0(s *Shelf$0) { s.put([]int{1}) }\nfunc Clear$0(s *Shelf$0) { s.get()[0] = 0 } // found",
		"func Fill$0(s *Shelf$0) { s.nest([][]int{{1}}) }\nfunc Clear$0(s *Shelf$0) { s.get()[0] = 0 } // found",
		"func Fill$0(s *Shelf$0) { interface{ put([]int) }(s).put([]int{1}) }\nfunc Clear$0(s *Shelf$0) { s.get()[0] = 0 } // found",
		"func Fill$0(s *Shelf$0) { go func() { s.put([]int{1}) }() }\nfunc Clear$0(s *Shelf$0) { s.get()[0] = 0 } // found",
		"func Fill$0() { _ = &Shelf$0{ID: `a`, list: []int{1}} }\nfunc Clear$0(s *Shelf$0) { s.get()[0] = 0 } // found",
		"func (s *Shelf$0) Clear() { s.list[0] = 0 }\nfunc Share$0(s, t *Shelf$0) { xs := []int{1}; s.put(xs); t.put(xs) } // found",
		"func (s *Shelf$0) Rename() { p := &s.ID; func(p *string) { *p = `b` }(p) } // found",
	} {
		fill(&b, `
//sfc:entity
type Shelf$0 struct {
	ID   string
	list []int
}

func NewShelf$0(id string) *Shelf$0 { return &Shelf$0{ID: id} }
func (s *Shelf$0) Key() string      { return s.ID }
func (s *Shelf$0) get() []int       { return s.list }
func (s *Shelf$0) put(xs []int)     { s.list = xs }
func (s *Shelf$0) nest(xs [][]int)  { s.list = xs[0] }
`+roots+"\n", i)
	}
	_, err := newTestModule(t, map[string]string{"app/app.go": b.String()}).result(t, "app")
	want, got := map[int]bool{}, map[int]bool{}
	for i, line := range strings.Split(b.String(), "\n") {
		if strings.HasSuffix(line, "// found") {
			want[i+1] = true
		}
	}
	for _, d := range diag.Of(err) {
		got[d.Pos.Line] = true
	}
	assert.Equal(t, want, got, "%v", err)
}

// service returns a program with n workflows of 75 lines, which all call one entity type.
func service(t *testing.T, n int) string {
	shared, err := os.ReadFile("testdata/service/shared.txt")
	require.NoError(t, err)
	workflow, err := os.ReadFile("testdata/service/workflow.txt")
	require.NoError(t, err)
	var b strings.Builder
	b.Write(shared)
	for i := range n {
		fill(&b, string(workflow), i)
	}
	return b.String()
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
