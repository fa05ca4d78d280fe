// This file tests which functions the analysis knows to be free of crypto/rand.

package frontend

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/ir"
)

func TestRepeatableFunctions(t *testing.T) {
	m := newTestModule(t, map[string]string{"p/p.go": `package p

import (
	"crypto/rand"
	"encoding/binary"
	"io"
	"math/big"
	seeded "math/rand/v2"
	"slices"
	"time"
)

//sfc:entity
type E struct{ name string }

func NewE(name string) *E { return &E{name} }
func (e *E) Key() string  { return e.name }
func (e *E) Draws() string { return rand.Text() }

var source = rand.Reader

func Seeded() int { return seeded.IntN(9) + time.Now().Second() }

func DrawsElsewhere(e *E) string { return e.Draws() }
func DrawsBytes(b []byte)        { rand.Read(b) }
func DrawsInt()                  { rand.Int(source, big.NewInt(9)) }
func DrawsByMethod(b []byte)     { source.Read(b) }
func DrawsByValue(b []byte)      { f := source.Read; f(b) }
func DrawsAll(b []byte)          { io.ReadFull(source, b) }
func DrawsBinary() (n int64)     { binary.Read(source, binary.BigEndian, &n); return n }
func DrawsLater(b []byte)        { defer rand.Read(b) }
func DrawsInCallback(l []int)    { slices.SortFunc(l, func(a, b int) int { return len(rand.Text()) }) }
`})
	r, err := m.result(t, "p")
	require.NoError(t, err)
	facts := ir.Analyze(r.Program)
	for _, f := range r.Program.Funcs {
		if f.Exported {
			require.Equal(t, !strings.Contains(f.Name, "Draws"), facts.Func(f.Name).Repeatable, f.Name)
		}
	}
}
