package storage

import (
	"fmt"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/process"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

func TestIDFilterMissesNoRecordedID(t *testing.T) {
	db, err := pebble.Open("", &pebble.Options{FS: vfs.NewMem()})
	require.NoError(t, err)
	defer func() { require.NoError(t, db.Close()) }()
	id := func(n int) string { return fmt.Sprintf("call-%09d", n) }
	recorded := []string{"auto-1", id(3), id(500), "mine"}
	for _, x := range recorded {
		require.NoError(t, db.Set(requestKey(x), number(1), nil))
	}
	f, err := newIDFilter(db)
	require.NoError(t, err)
	require.False(t, f.mayHave(id(501)))

	random, needless := sample.Rand(t, 0), 0
	for i := range 3*idsPerGeneration + 1000 {
		x := fmt.Sprint(id(i+random.IntN(1000)), "-", i) // the clocks of clients differ
		if f.mayHave(x) {
			needless++
		}
		f.add(x)
		recorded = append(recorded, x)
	}
	require.Less(t, needless, 1000)
	for _, x := range recorded {
		if !f.mayHave(x) {
			t.Fatalf("the filter lacks %s", x)
		}
	}
}

func TestUpcomingFollowsChanges(t *testing.T) {
	var c upcoming
	waiting := &process.Process{ID: 1, Waits: "bank.Charge", Call: []byte{1}}
	for _, after := range []*process.Process{nil, {ID: 1}, {ID: 1, Waits: "bank.Charge", Call: make([]byte, maxUpcomingBytes+1)}} {
		c.update(processChange{after: waiting}, time.Time{})
		c.get(1).Answer = []byte{2}
		require.Nil(t, c.get(1).Answer)
		c.update(processChange{before: waiting, after: after}, time.Time{})
		require.Nil(t, c.get(1))
	}
}
