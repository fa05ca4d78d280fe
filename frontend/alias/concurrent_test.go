package alias_test

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/frontend"
	"github.com/stateful-entities/sfc/frontend/alias"
	"github.com/stateful-entities/sfc/internal/testing/sample"
	"github.com/stateful-entities/sfc/ir"
)

const modelHeader = `package p

import ("context"; "time")

type item struct{ n int }

func (*item) Error() string { return "item" }

//sfc:entity
type A struct {
	id     string
	kept   *item
	signal chan *item
	ctx    context.Context
	cancel context.CancelCauseFunc
}

func (a *A) Key() string  { return a.id }
func (a *A) keep(x *item) { a.kept = x }
func (a *A) Open()        { a.signal = make(chan *item, 1); a.ctx, a.cancel = context.WithCancelCause(context.Background()) }

var _ time.Time

//sfc:process
func Run(a *A) int {
	x, y, z, c := &item{}, &item{}, &item{}, make(chan *item, 1)
	ctx, cancel := context.WithCancelCause(context.Background())
	_, _, _, _, _ = y, z, c, ctx, cancel
`

// TestModelsAgreeWithTheSource passes x to y in each way, and lets one of them be written to. The program is compiled with a write to z, so
// that it is accepted.
func TestModelsAgreeWithTheSource(t *testing.T) {
	sample.Slow(t, "it analyzes all of package concurrent")
	ways := map[string]bool{ // whether the write shows a copy
		"c <- x; y = <-c; a.keep(x)":                      true,
		"c <- x; close(c); for y = range c {}; a.keep(x)": true,
		"select { case c <- x: default: }; select { case y = <-c: case <-time.After(1): }; a.keep(x)": true,
		"d := make(chan *item); c <- x; y = <-d; a.keep(x)":                                           false,
		"d := make(chan chan *item, 1); d <- c; c <- x; y = <-<-d; a.keep(x)":                         true,
		"a.signal <- x; y = <-a.signal":                                                               true,
		"a.signal <- y":                                                                               true,
		"a.signal <- x":                                                                               false,
		"child, _ := context.WithTimeout(ctx, 1); cancel(x); y = context.Cause(child).(*item); a.keep(x)": true,
		"late, _ := context.WithTimeoutCause(ctx, 1, x); y = context.Cause(late).(*item); a.keep(x)":      true,
		"a.cancel(x); y = context.Cause(a.ctx).(*item)":                                                   true,
	}
	dir, texts := t.TempDir(), slices.Sorted(maps.Keys(ways))
	require.NoError(t, os.WriteFile(filepath.Join(dir, "go.mod"), []byte("module p\n\ngo 1.27\n"), 0o600))
	for _, text := range texts {
		require.NoError(t, os.WriteFile(filepath.Join(dir, "p.go"), []byte(modelHeader+text+"\nz.n = 1\nreturn x.n + y.n\n}\n"), 0o600))
		r, err := frontend.Compile(frontend.Options{Dir: dir})
		require.NoError(t, err, text)
		ir.WalkExprs(r.Program.Func("Run[process]"), func(e ir.Expr) {
			if f, ok := e.(*ir.Field); ok && ir.ExprText(f.X) == "z" {
				f.X = &ir.Name{Name: "y"}
			}
		})
		model, source := alias.Check(r.Program, nil), alias.CheckSource(r.Program)
		assert.Equal(t, ways[text], len(model.Findings) > 0, "model of %s", text)
		assert.Equal(t, ways[text], len(source.Findings) > 0, "source of %s", text)
		waiting := source.Waiting()
		for fn, waits := range model.Waiting() {
			assert.Equal(t, waiting[fn], waits, "%s in %s", fn.Name, text)
		}
	}
}
