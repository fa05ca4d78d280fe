// This file tests reading a partition batch by batch.

package kafka

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestPartition(t *testing.T) { testPartition(t, connect(t), "a") }

// testPartition uses name for a new topic, and as a transactional id.
func testPartition(t *testing.T, c *Client, name string) {
	p := c.Partition(name, 0)
	b, err := p.Fetch(Start, 0)
	require.NoError(t, err, "a topic that does not exist")
	require.Equal(t, Batch{Next: Start}, b)

	require.NoError(t, c.CreateKept(1, name))
	w, err := c.Writer(name, name)
	require.NoError(t, err)
	defer func() { require.NoError(t, w.Close()) }()
	record := func(value string) Record { return Record{Topic: name, Key: []byte("k"), Value: []byte(value)} }
	next, seen := int64(Start), ""
	readTo := func(end int64) {
		for deadline := time.Now().Add(time.Minute); next < end; next = b.Next {
			b, err = p.Fetch(next, 100*time.Millisecond)
			require.NoError(t, err)
			require.True(t, time.Now().Before(deadline))
			for _, r := range b.Records {
				seen += fmt.Sprintf("%s:%t ", r.Value, r.Aborted)
			}
		}
	}
	require.NoError(t, w.Commit(record("first")))
	require.NoError(t, w.write(record("second")))
	const open int64 = 2 // after the first record and its marker
	barrier, err := p.Barrier()
	require.NoError(t, err)
	readTo(open)
	require.Equal(t, open, next, "an open transaction blocks what follows")
	require.NoError(t, w.end(false))
	require.NoError(t, w.Commit(record("third")))
	end, err := p.Barrier()
	require.NoError(t, err)
	readTo(end)
	require.Equal(t, "first:false second:true :false third:false :false ", seen)

	require.NoError(t, p.Delete(barrier))
	require.NoError(t, p.Delete(0), "again, and less")
	_, err = p.Fetch(open, 0)
	require.ErrorIs(t, err, ErrDeleted)
	seen = ""
	require.NoError(t, c.Each(name, func(r Record) error { seen += string(r.Value); return nil }))
	require.Equal(t, "third", seen)
}
