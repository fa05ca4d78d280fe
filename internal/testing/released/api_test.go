// This file tests programs that use the Go API of the first release.

package released

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/gateway"
	"github.com/stateful-entities/sfc/backends/gateway/gatewaytest"
	"github.com/stateful-entities/sfc/backends/gateway/where"
	"github.com/stateful-entities/sfc/backends/native/engine"
	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/internal/testing/sample"
	"github.com/stateful-entities/sfc/ir"
	"github.com/stateful-entities/sfc/runner"
)

// TestFormerNamesCompile compiles testdata/names, and both packages of the example backend.
func TestFormerNamesCompile(t *testing.T) {
	sample.Slow(t, "it compiles against most packages")
	dir := newModule(t, "example.com/former")
	require.NoError(t, os.CopyFS(filepath.Join(dir, "names"), os.DirFS("testdata/names")))
	formerBackend.extract(t, ".", filepath.Join(dir, "backend"))
	cmd := exec.CommandContext(t.Context(), "go", "build", "./...")
	cmd.Dir, cmd.Env = dir, append(os.Environ(), "GOWORK=off")
	out, err := cmd.CombinedOutput()
	require.NoError(t, err, "%s", out)
}

// A countingWorld overrides the method Backup of Memory.
type countingWorld struct {
	*runner.Memory
	backups []string
}

func (w *countingWorld) Backup(_ *runner.EntityType, key string, _ any) {
	w.backups = append(w.backups, key)
}

func TestFormerStoresAndQueries(t *testing.T) {
	p := gatewaytest.Program()
	e, err := engine.Open(t.TempDir(), p, gatewaytest.Text(), engine.Options{})
	require.NoError(t, err)
	defer func() { require.NoError(t, e.Close()) }()
	w := &countingWorld{Memory: runner.NewMemory(p)}
	for _, c := range [][3]string{{"NewAccount", "", `["ann",1]`}, {"NewAccount", "", `["bob",1]`}, {"Account.Deposit", "ann", `[2]`}} {
		request := func() gateway.Request {
			r, err := e.NewRequest("", c[0], c[1], []byte(c[2]))
			require.NoError(t, err)
			return r
		}
		require.Nil(t, e.Call(t.Context(), request()).Err)
		r := request()
		require.Nil(t, runner.Direct(p, w, runner.Limits{}, runner.Call{Func: r.Func, Key: r.Key, Frame: r.Frame}).Err)
	}
	assert.Equal(t, []string{"ann"}, w.backups)

	first := []gateway.Selection{{Type: "Account", Limit: 1}}
	inMemory := func(ctx context.Context, all ...gateway.Selection) (*gateway.Cut, error) {
		return where.Memory(ctx, p, w.Memory, 3, all)
	}
	for _, query := range []func(context.Context, ...gateway.Selection) (*gateway.Cut, error){e.Query, inMemory} {
		cut, err := query(t.Context(), first...)
		require.NoError(t, err)
		assert.JSONEq(t, `{"owner":"ann","Balance":3}`, string(cut.Entities[0][0].State))
		assert.Equal(t, []string{"ann"}, cut.More)

		byHand := &gateway.Cut{Entities: cut.Entities, More: cut.More}
		assert.False(t, api.FromFormerFields(byHand, []gateway.Selection{{Type: "Account", Count: true}}))
		require.True(t, api.FromFormerFields(byHand, first))
		assert.Equal(t, cut.Select, byHand.Select)
	}
}

func TestFormerFunctionsOfIR(t *testing.T) {
	p, err := ir.Decode(stored{"d2c7477", "kinds"}.read(t, "program.yaml"), "program.yaml")
	require.NoError(t, err)
	ir.Complete(p)
	assert.Equal(t, "MapsKeys", p.Extern("go:maps.Keys[map string struct$2,string,struct$2]").Twin)
	assert.Equal(t, []string{"go"}, ir.Hosts(p))
	assert.Equal(t, []string{"map int int", "func(int, int)", "Pair[int,int]"}, ir.TypeArgs("map int int, func(int, int),Pair[int,int]"))
	var text strings.Builder
	require.NoError(t, ir.FprintFunc(&text, p.Func("Forged.number")))
	assert.Equal(t, "func Forged.number(Forged) (int)\nb0:\n  return int(99)\n", text.String())
	var breaking []string
	for _, c := range ir.Diff(p, &ir.Program{ID: p.ID, Types: p.Types, Entities: p.Entities, Funcs: p.Funcs[1:2]}) {
		assert.NotEqual(t, c.Compatible, c.Breaking)
		breaking = append(breaking, fmt.Sprint(c.Where, " ", c.Breaking))
	}
	assert.Contains(t, breaking, "function Move true")
}
