// This file tests erasures in a database that follows another engine.

package storage

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/storage/internal/database"
	"github.com/stateful-entities/sfc/runner/execution"
)

func depositRecord(id, owner string, at time.Time) Record {
	return Record{Record: execution.Record{
		Response: execution.Response{ID: id, Result: []byte("null")}, Time: at, Method: "Account.Deposit", Entity: "Account/" + owner, Arguments: []byte("[1]"),
	}}
}

// keysInHistory returns the keys of the entities in the entries that are not erased.
func keysInHistory(t *testing.T, e *Engine) string {
	entries, err := e.History(t.Context(), 0, 1000)
	require.NoError(t, err)
	var keys strings.Builder
	for _, x := range entries {
		keys.WriteString(x.Key + " ")
	}
	return strings.Join(strings.Fields(keys.String()), " ")
}

func TestErasureOfManyRecords(t *testing.T) {
	e, u := open(t, t.TempDir(), Options{Passive: true}), Update{Records: []Record{depositRecord("other", "bob", time.Now())}}
	for i := range 2*eraseBatch + 1 {
		u.Records = append(u.Records, depositRecord(fmt.Sprint(i), "ann", time.Now()))
	}
	require.NoError(t, e.Apply(u))
	done, err := e.Erase(t.Context(), e.entityType("Account"), "ann")
	require.NoError(t, err)
	require.Equal(t, execution.Erasure{Requests: 2*eraseBatch + 1}, done)

	dir := filepath.Join(t.TempDir(), "copy")
	require.NoError(t, e.Backup(dir))
	require.NoError(t, Check(dir, nil, func(*Contents) error { return nil }))
	restored := open(t, dir, Options{})
	require.Equal(t, "bob", keysInHistory(t, restored))
	require.Equal(t, "Expired", call(t, restored, "7", "Account.Deposit", "ann", "[1]"))
	erased, err := database.HasErased(restored.db)
	require.NoError(t, err)
	require.False(t, erased, "its files are clean, so its backups can be checkpoints")
}

func TestErasureInTheUpdateOfItsRecord(t *testing.T) {
	e := open(t, t.TempDir(), Options{Passive: true})
	records := []Record{depositRecord("a", "ann", time.Now()), depositRecord("b", "bob", time.Now())}
	require.NoError(t, e.Apply(Update{Records: records, Erased: []string{"unknown", "a"}}))
	require.Equal(t, "bob", keysInHistory(t, e))
}

// An engine forgets old ids. The erasure of the first request with an id must not hit the second one instead.
func TestErasureAfterAnIDWasUsedAgain(t *testing.T) {
	now, u := time.Now(), Update{}
	e := open(t, t.TempDir(), Options{Passive: true, Horizon: time.Hour, Clock: func() time.Time { return now }})
	for i := range 100 { // more than the next update trims
		u.Records = append(u.Records, depositRecord(fmt.Sprint(i), "", now.Add(-4*time.Hour)))
	}
	u.Records = append(u.Records, depositRecord("again", "ann", now.Add(-4*time.Hour)))
	require.NoError(t, e.Apply(u))
	require.NoError(t, e.Apply(Update{Records: []Record{depositRecord("again", "bob", now)}}))
	_, err := e.Erase(t.Context(), e.entityType("Account"), "ann")
	require.NoError(t, err)
	require.Equal(t, "bob", keysInHistory(t, e))
}

func TestOnlyAPassiveEngineTakesUpdates(t *testing.T) {
	e := open(t, t.TempDir(), Options{})
	require.ErrorIs(t, e.Apply(Update{Records: []Record{depositRecord("a", "ann", time.Now())}}), errNotPassive)
	require.ErrorIs(t, e.DropPages(), errNotPassive)
	require.Empty(t, keysInHistory(t, e))
}

// The stored form must not change.
func TestErasedEntrySample(t *testing.T) {
	const sample = "\x01\x02j1\x01\x00\x0e\x05\x00\x00\x00\x00\x00\x00"
	entry := &Entry{Position: 3, ID: "j1", Client: true, Program: 2, Time: time.Unix(7, 5).UTC(), Function: "Join", Arguments: []byte("x"), Caller: "ann"}
	require.Equal(t, sample, string(entry.erased().append(nil)))
	read, err := decodeEntry(3, []byte(sample))
	require.NoError(t, err)
	require.Equal(t, "j1", read.ID)
	require.Empty(t, read.Function)
}
