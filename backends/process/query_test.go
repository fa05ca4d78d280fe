// This file checks after which errors the page of a query is read again.

package process

import (
	"context"
	"log/slog"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/ir"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
)

type seatRef string

func (seatRef) EntityType() *runner.EntityType { return &runner.EntityType{Name: "Seat"} }
func (r seatRef) RefKey() string               { return string(r) }

// A pageFrame stands for the generated frame of an ir.Select function. It encodes nothing.
type pageFrame struct {
	fn                  *runner.Func
	filter, after, next string
	args                map[string]any
	page                []seatRef
	err                 error
}

func (f *pageFrame) Func() *runner.Func            { return f.fn }
func (f *pageFrame) Step(*runner.Thread) runner.Op { return runner.Return }
func (f *pageFrame) Args() []any                   { return []any{&f.filter, &f.args, &f.after} }
func (f *pageFrame) Results() []any                { return []any{&f.page, &f.next, &f.err} }
func (f *pageFrame) Enc(e *runner.Enc)             { e.Nil() }
func (f *pageFrame) Dec(d *runner.Dec)             { d.Nil() }

// A failingStore answers successive queries with the errors in errs, and after that with found.
type failingStore struct {
	one
	errs  []error
	found execution.Found
}

func (s *failingStore) Query(context.Context, ...execution.Selection) (_ *execution.Snapshot, err error) {
	if len(s.errs) > 0 {
		err, s.errs = s.errs[0], s.errs[1:]
		return nil, err
	}
	return &execution.Snapshot{Select: []execution.Found{s.found}}, nil
}

// readPage lets a process ask the store for a page, and returns what it gets.
func readPage(t *testing.T, store *failingStore) *pageFrame {
	f := &pageFrame{}
	f.fn = &runner.Func{Name: "sfc.query[Seat]", Outside: ir.Select, HasError: true, New: func() runner.Frame { return f }}
	program := &runner.Program{Funcs: []*runner.Func{f.fn}}
	call, err := program.EncodeFrame(f)
	require.NoError(t, err)
	store.p = Process{ID: 1, Waits: f.fn.Name, Call: call}
	clock := &execution.Clock{}
	s := Start(store, clock.Now, Outside{Program: program, Log: slog.New(slog.DiscardHandler)}, true)
	defer s.Close()
	s.Stored(&store.p)
	require.NoError(t, s.Advance(t.Context(), clock, time.Hour))
	require.Len(t, store.ran, 1)
	return f
}

func TestPageIsReadAgainWhileTheStoreIsUnavailable(t *testing.T) {
	errs := []error{execution.Errorf("Unavailable", "a gap"), execution.Errorf("Overloaded", "busy"), context.DeadlineExceeded}
	f := readPage(t, &failingStore{errs: errs, found: execution.Found{Next: "k"}})
	require.NoError(t, f.err)
	require.Empty(t, f.page)
	require.Equal(t, "k", f.next)
}

func TestOtherErrorsEndTheQuery(t *testing.T) {
	for _, code := range []string{"InvalidArgument", "LimitExceeded", "NotFound"} {
		f := readPage(t, &failingStore{errs: []error{execution.Errorf(code, "no")}})
		require.EqualError(t, f.err, code+": no")
	}
}

func TestUnreadableEntityEndsTheQuery(t *testing.T) {
	entities := []execution.Entity{{Key: "a"}, {Key: "b", Error: "damaged"}, {Key: "c"}}
	f := readPage(t, &failingStore{found: execution.Found{Type: "Seat", Entities: entities}})
	require.Equal(t, []seatRef{"a"}, f.page)
	require.ErrorContains(t, f.err, "Seat/b")
}
