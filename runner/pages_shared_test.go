// This file compares lists and maps of pointers in pages with plain ones, while their elements begin and cease to share memory.

package runner_test

import (
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/testing/sample"
	"github.com/stateful-entities/sfc/runner"
)

// counters is a state in the form of generated code.
type counters struct {
	last      *int
	queue     []*int
	queuePage *runner.List[*int]
	table     map[string]*int
	tablePage *runner.Table[string, *int]
}

func encPointer(e *runner.Enc, p *int) {
	runner.EncPtr(e, p, func(e *runner.Enc, p *int) { e.Int(int64(*p)) })
}

func decPointer(d *runner.Dec) *int {
	return runner.DecPtr(d, func(d *runner.Dec, p *int) { *p = int(d.Int()) })
}

var countersType = &runner.EntityType{
	Name: "Counters", Graph: true,
	Enc: func(e *runner.Enc, state any) {
		s := state.(*counters)
		e.Map(3)
		e.String("last")
		encPointer(e, s.last)
		e.String("queue")
		runner.EncPaged(e, "queue", &s.queue, &s.queuePage, func(e *runner.Enc, v []*int) { runner.EncList(e, v, encPointer) })
		e.String("table")
		runner.EncPagedMap(e, "table", &s.table, &s.tablePage, func(e *runner.Enc, v map[string]*int) { runner.EncMap(e, v, encText, encPointer) }, encText)
	},
	Dec: func(d *runner.Dec) any {
		s := new(counters)
		for n := d.Map(); n > 0; n-- {
			switch d.Field(s) {
			case "last":
				s.last = decPointer(d)
			case "queue":
				runner.DecPaged(d, &s.queue, &s.queuePage, func(d *runner.Dec) []*int { return runner.DecList(d, decPointer) })
			default:
				runner.DecPagedMap(d, &s.table, &s.tablePage, func(d *runner.Dec) map[string]*int { return runner.DecMap(d, (*runner.Dec).String, decPointer) }, encText)
			}
		}
		return s
	},
}

func newCounters(n int) *counters {
	s := &counters{last: new(0), table: map[string]*int{}}
	for i := range n {
		s.queue, s.table[string(rune('A'+i))] = append(s.queue, new(i)), new(i)
	}
	return s
}

// change takes a pointer from one place, or makes one, increments its variable, and stores it in another place or nowhere.
func (s *counters) change(from, to, i, j int) {
	p, n := new(i), runner.ListLen(s.queue, s.queuePage)
	switch from {
	case 0:
		p = s.last
	case 1:
		p = *runner.Item(s.queue, s.queuePage, i%n)
	case 2:
		p = runner.MapGet(s.table, s.tablePage, string(rune('A'+i)))
	case 3:
		p = *runner.Item(s.queue, s.queuePage, 0)
		runner.Shorten(&s.queue, &s.queuePage, 1, n)
		runner.Extend(runner.Callback(), &s.queue, &s.queuePage, new(j))
	}
	switch *p++; {
	case to == 0:
		s.last = p
	case to == 1:
		*runner.Item(s.queue, s.queuePage, j%n) = p
	case to == 2 && s.tablePage != nil:
		s.tablePage.Put(runner.Callback(), string(rune('A'+j)), p, 8)
	case to == 2:
		s.table[string(rune('A'+j))] = p
	}
}

func TestPagesKeepSharing(t *testing.T) {
	r := rand.New(rand.NewPCG(sample.Seed(t), 0))
	p := &runner.Program{Types: []*runner.EntityType{countersType}}
	left, returned := 0, 0
	for range 100 {
		const n = 16
		m, plain, was := runner.NewMemory(p), newCounters(n), true
		m.PageSize = 1 + r.IntN(4)
		s := newCounters(n)
		for range 60 {
			require.NoError(t, m.Commit([]runner.Change{{Type: countersType, Key: "c", State: s}}, 1<<20))
			whole, _ := m.State(countersType, "c")
			want, err := p.EncodeState(countersType, plain, 1<<20)
			require.NoError(t, err)
			got, err := p.EncodeState(countersType, whole, 1<<20)
			require.NoError(t, err)
			require.Equal(t, want, got, "the encoding shows both values and sharing")

			state, err := m.Load(countersType, "c")
			require.NoError(t, err)
			s = state.(*counters)
			is := s.queuePage != nil && s.tablePage != nil
			if was && !is {
				left++
			} else if is && !was {
				returned++
			}
			was = is
			for range r.IntN(4) {
				from, to, i, j := r.IntN(16), r.IntN(5), r.IntN(n), r.IntN(n)
				s.change(from, to, i, j)
				plain.change(from, to, i, j)
			}
		}
	}
	require.Greater(t, left, 50)
	require.Greater(t, returned, 20)
}

// storedPages counts how often its pages are read.
type storedPages struct {
	pages map[runner.PageID][]byte
	reads int
}

func (s *storedPages) Page(id runner.PageID) ([]byte, error) {
	s.reads++
	return s.pages[id], nil
}

// An element that leaves a list for another field shares nothing, although its page still has a place for it.
func TestPagesOfPointersAreUsedOneByOne(t *testing.T) {
	p := &runner.Program{Types: []*runner.EntityType{countersType}}
	before, err := p.NewEncoder().Parts(countersType, newCounters(5000), 1<<20, 64)
	require.NoError(t, err)
	stored := &storedPages{pages: map[runner.PageID][]byte{}}
	for _, page := range before.Pages {
		stored.pages[page.PageID] = page.Bytes
	}
	state, _, err := p.DecodeParts(countersType, before.Root, stored, false)
	require.NoError(t, err)
	state.(*counters).change(3, 0, 0, 0)
	state.(*counters).change(2, -1, 7, 0)
	after, err := p.NewEncoder().Parts(countersType, state, 1<<20, 64)
	require.NoError(t, err)
	require.Equal(t, 3, stored.reads)
	require.Len(t, after.Pages, 3)
}
