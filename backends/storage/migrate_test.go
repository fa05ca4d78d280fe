// This file tests the migration of data folders of the first release, with crashes during the
// migration, and with program versions that numbered their types differently. Package
// internal/testing/released opens a folder that the first release itself has written.

package storage

import (
	"fmt"
	"testing"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/testing/sample"
	"github.com/stateful-entities/sfc/ir"
	"github.com/stateful-entities/sfc/runner"
)

type (
	holder struct{ V any }
	withX  struct{ X int }
	withY  struct{ Y int }
)

// holderIR returns a program whose entities hold a struct with a field X or Y. x and y are the names of these types.
func holderIR(t *testing.T, x, y string) []byte {
	p, err := ir.Decode(fmt.Appendf(nil, `
ir: sfc/v1
id: p
name: p
version: 1
types:
  Holder: {struct: [{V: any}]}
  %[1]q: {alias: true, struct: [{X: int}]}
  %[2]q: {alias: true, struct: [{Y: int}]}
entities: {Holder: {key: Holder.Key}}
funcs:
  Holder.Key: {entity: Holder, self: h, results: [string], blocks: {b0: {end: {return: [{string: k}]}}}}
  both: {results: [any, any], blocks: {b0: {end: {return: [{box: {zero: %[1]q}, as: any}, {box: {zero: %[2]q}, as: any}]}}}}
`, x, y), "p.yaml")
	require.NoError(t, err)
	require.NoError(t, ir.Verify(p))
	text, err := ir.Encode(p, ir.JSON)
	require.NoError(t, err)
	return text
}

// encodeField and decodeField encode a struct with one integer field, as generated code does.

func encodeField(e *runner.Enc, name string, n int) {
	e.Map(1)
	e.String(name)
	e.Int(int64(n))
}

func decodeField(d *runner.Dec, name string) (n int) {
	for range d.Map() {
		if d.String() == name {
			n = int(d.Int())
		} else {
			d.Skip()
		}
	}
	return n
}

// openHolders opens a folder with the program of holderIR, whose types have present names.
func openHolders(t *testing.T, fs vfs.FS) (*Engine, error) {
	p := &runner.Program{ID: "p", Name: "p", Version: 1, Types: []*runner.EntityType{{
		Name: "Holder",
		New:  func() any { return &holder{} },
		Enc:  func(e *runner.Enc, state any) { e.Any(state.(*holder).V) },
		Dec:  func(d *runner.Dec) any { return &holder{d.Any()} },
	}}, Dyn: []*runner.DynType{{
		Name: "struct@x", Zero: withX{},
		Enc: func(e *runner.Enc, v any) { encodeField(e, "X", v.(withX).X) },
		Dec: func(d *runner.Dec) any { return withX{decodeField(d, "X")} },
	}, {
		Name: "struct@y", Zero: withY{},
		Enc: func(e *runner.Enc, v any) { encodeField(e, "Y", v.(withY).Y) },
		Dec: func(d *runner.Dec) any { return withY{decodeField(d, "Y")} },
	}}}
	return Open("data", p, holderIR(t, "struct@x", "struct@y"), Options{fs: fs})
}

// formerFolder returns a disk with two versions of the first release, which have exchanged the numbers of the types. states maps keys to the
// name of a type, and that of the field which the value has.
func formerFolder(t *testing.T, states map[string][2]string) *vfs.MemFS {
	fs := crashable()
	e, err := openHolders(t, fs)
	require.NoError(t, err)
	b := e.db.NewBatch()
	require.NoError(t, put(b, olderKey(1), &stored{Layout: 2, ID: "p", Version: 1, Number: 1, IR: holderIR(t, "struct$1", "struct$2")}))
	require.NoError(t, put(b, keyProgram, &stored{Layout: 2, ID: "p", Version: 2, Number: 2, IR: holderIR(t, "struct$2", "struct$1")}))
	for key, value := range states {
		state, err := e.program.Encode(false, func(e *runner.Enc) {
			e.Array(2)
			e.String(value[0])
			encodeField(e, value[1], 7)
		})
		require.NoError(t, err)
		require.NoError(t, b.Set(append(typePrefix("Holder"), key...), state, nil))
	}
	require.NoError(t, b.Commit(pebble.Sync))
	require.NoError(t, e.Close())
	return fs
}

func TestMigrationSurvivesCrashes(t *testing.T) {
	states := map[string][2]string{"x1": {"struct$1", "X"}, "y1": {"struct$2", "Y"}, "x2": {"struct$2", "X"}, "y2": {"struct$1", "Y"}}
	fs := formerFolder(t, states)
	c := &crasher{rng: sample.Rand(t, 1), every: 1, most: 1000, fs: fs, ledger: &ledger{}}
	e, err := openHolders(t, errorfs.Wrap(fs, c))
	require.NoError(t, err)
	require.NoError(t, e.Close())
	require.Greater(t, len(c.crashes), 10)
	for i, x := range append(c.crashes, crash{disk: fs}) {
		e, err := openHolders(t, x.disk)
		require.NoError(t, err, "crash %d", i)
		for key, value := range states {
			require.JSONEq(t, fmt.Sprintf(`{"V":{%q:7}}`, value[1]), state(t, e, "Holder", key), "crash %d", i)
		}
		require.NoError(t, e.Close())
	}
}

func TestMigrationDoesNotGuess(t *testing.T) {
	fs := formerFolder(t, map[string][2]string{"a": {"struct$1", "Z"}})
	for range 2 { // a refusal changes nothing
		_, err := openHolders(t, fs)
		require.ErrorContains(t, err, "entity Holder/a: it has a value in an interface whose type was numbered differently")
	}
}
