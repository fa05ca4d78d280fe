// This file tests data that has the right checksum but cannot be decoded.

package storage

import (
	"context"
	"os"
	"path/filepath"
	"testing"

	"github.com/cockroachdb/pebble/v2"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/gateway/gatewaytest"
	"github.com/stateful-entities/sfc/ir"
	"github.com/stateful-entities/sfc/runner/execution"
)

// TestUndecodableState checks that a state which the program cannot decode fails only the requests that use it. The
// state can be exported, deleted, and restored from another folder.
func TestUndecodableState(t *testing.T) {
	dir := t.TempDir()
	o := Options{Fatal: func(err error) { t.Error(err) }}
	e := open(t, dir, o)
	for _, name := range []string{"alice", "bob"} {
		call(t, e, "", "NewAccount", "", `["`+name+`",1]`)
	}
	backup := filepath.Join(t.TempDir(), "backup")
	require.NoError(t, e.Backup(backup))
	call(t, e, "", "Account.Deposit", "alice", `[5]`)
	require.NoError(t, raw(e.db).Set(append(typePrefix("Account"), "alice"...), []byte{0xa1, 0x67}, pebble.Sync))
	require.NoError(t, e.Close())
	e = open(t, dir, o)
	for range 2 {
		for _, r := range [][3]string{{"Account.Deposit", "alice", `[1]`}, {"Account.Balance", "alice", ``}, {"NewAccount", "", `["alice",1]`}} {
			resp := do(t, e, "", r[0], r[1], r[2])
			require.Equal(t, "Unavailable", text(resp), r[0])
			require.Contains(t, resp.Err.Message, "stored entity Account/alice")
		}
		require.Equal(t, "null", call(t, e, "", "Account.Deposit", "bob", `[1]`))
		_, err := e.State(context.Background(), e.entityType("Account"), "alice")
		require.ErrorContains(t, err, "stored entity Account/alice cannot be read")
		for _, where := range []string{"", `owner.startsWith("b")`} { // an index does not lead to it
			found := selected(t, e, execution.Selection{Type: "Account", Where: where})
			require.Len(t, found, 2)
			require.Contains(t, found[0].Error, "stored entity Account/alice cannot be read")
			require.Nil(t, found[0].State)
			require.JSONEq(t, string(found[1].State), state(t, e, "Account", "bob"))
		}
		require.Len(t, selected(t, e, execution.Selection{Type: "Account", Key: "bob"}), 1)
		require.Len(t, selected(t, e, execution.Selection{Type: "Account", After: "alice"}), 1)
	}
	require.JSONEq(t, `{"owner":"bob","Balance":3}`, state(t, e, "Account", "bob"))
	_, err := ReadState(dir, "Account/alice")
	require.ErrorContains(t, err, "in use")
	require.NoError(t, e.Close())

	bad, err := ReadState(dir, "Account/alice")
	require.NoError(t, err)
	require.Equal(t, []byte{0xa1, 0x67}, bad.Bytes)
	require.NoError(t, WriteState(dir, "Account/alice", nil))
	e = open(t, dir, o)
	require.Len(t, selected(t, e, execution.Selection{Type: "Account"}), 1)
	require.NoError(t, e.Close())

	good, err := ReadState(backup, "Account/alice")
	require.NoError(t, err)
	require.NoError(t, WriteState(dir, "Account/alice", good))
	e = open(t, dir, o)
	require.JSONEq(t, `{"owner":"alice","Balance":1}`, state(t, e, "Account", "alice"))
	require.JSONEq(t, `{"owner":"bob","Balance":3}`, state(t, e, "Account", "bob"))
	checkIndexes(t, e)
}

func TestRepairRefuses(t *testing.T) {
	dir, none := t.TempDir(), t.TempDir()
	e := open(t, dir, Options{})
	call(t, e, "", "NewCounter", "", `[-3]`)
	require.NoError(t, e.Close())
	for entity, want := range map[string]string{
		"Account": "want an entity as Type/key", "Account/": "want an entity as Type/key", "Acount/x": `entity type "Acount" is not declared`,
		"Counter/x": "is not an integer",
	} {
		_, err := ReadState(dir, entity)
		require.ErrorContains(t, err, want)
		require.ErrorContains(t, WriteState(dir, entity, nil), want)
	}
	s, err := ReadState(dir, "Counter/-3")
	require.NoError(t, err)
	require.NotEmpty(t, s.Bytes)
	s, err = ReadState(dir, "Counter/3")
	require.NoError(t, err)
	require.Nil(t, s.Bytes)
	_, err = ReadState(none, "Counter/3")
	require.ErrorContains(t, err, "it holds no database")
	left, err := os.ReadDir(none)
	require.NoError(t, err)
	require.Empty(t, left)
}

// TestUndecodableEntry checks the same for an entry of the history.
func TestUndecodableEntry(t *testing.T) {
	dir := t.TempDir()
	o := Options{Fatal: func(err error) { t.Error(err) }}
	e := open(t, dir, o)
	require.Equal(t, "1", call(t, e, "made", "NewCounter", "", `[1]`))
	require.Equal(t, "1", call(t, e, "bump", "Counter.Bump", "1", ``))
	require.NoError(t, raw(e.db).Set(historyKey(2), []byte{99}, pebble.Sync))
	require.NoError(t, e.Close())
	e = open(t, dir, o)
	resp := do(t, e, "bump", "Counter.Bump", "1", ``)
	require.Equal(t, "Unavailable", text(resp))
	require.Contains(t, resp.Err.Message, `request "bump" has run: the history at position 2`)
	_, err := e.Recorded(context.Background(), "bump")
	require.ErrorContains(t, err, "the history at position 2")
	require.Equal(t, "1", call(t, e, "made", "NewCounter", "", `[1]`))
	require.Equal(t, "2", call(t, e, "other", "Counter.Bump", "1", ``))
}

// TestRepairTakesKnownVersions checks that a state is refused if it was written by a version that never opened the
// folder: it may have another meaning.
func TestRepairTakesKnownVersions(t *testing.T) {
	p, err := ir.Decode(gatewaytest.Text(), "program.ir.json")
	require.NoError(t, err)
	account := p.Type("Account")
	account.Struct = append(account.Struct, &ir.FieldDef{Name: "Limit", Type: ir.Basic(ir.Int)})
	newer, err := ir.Encode(p, ir.JSON)
	require.NoError(t, err)
	fill := func(dir string, text []byte) {
		e, err := Open(dir, gatewaytest.Program(), text, Options{})
		require.NoError(t, err)
		call(t, e, "", "NewAccount", "", `["alice",1]`)
		require.NoError(t, e.Close())
	}
	older, later := t.TempDir(), t.TempDir()
	fill(older, gatewaytest.Text())
	fill(later, newer)
	s, err := ReadState(later, "Account/alice")
	require.NoError(t, err)
	require.ErrorContains(t, WriteState(older, "Account/alice", s), "which this folder was never opened with")
	e, err := Open(older, gatewaytest.Program(), newer, Options{})
	require.NoError(t, err)
	require.NoError(t, e.Close())
	require.NoError(t, WriteState(older, "Account/alice", s))
	s, err = ReadState(older, "Account/alice")
	require.NoError(t, err)
	require.ErrorContains(t, WriteState(later, "Account/alice", s), "never opened with")
}
