// This file tests the logs in the engine's database.

package engine

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/statefun/wire"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
)

func TestLogOutlivesTheEngine(t *testing.T) {
	dir := t.TempDir()
	s, err := openDatabase(dir)
	require.NoError(t, err)
	// The stored form of a log whose first five records are deleted.
	require.NoError(t, s.db.Set([]byte("bfeed"), []byte("\x00\x00\x00\x00\x00\x00\x00\x05\x00\x00\x00\x00\x00\x00\x00\x06"), nil))
	require.NoError(t, s.db.Set([]byte("rfeed/\x00\x00\x00\x00\x00\x00\x00\x05"), []byte("\x03keystored"), nil))
	require.NoError(t, s.save(nil, "cluster", nil, wire.Record{Topic: "feed", Key: "a", Value: []byte("saved")}, wire.Record{Topic: "other"}))
	require.NoError(t, s.close())
	_, err = Log{s, "feed"}.Barrier()
	require.Error(t, err)

	s, err = openDatabase(dir)
	require.NoError(t, err)
	defer func() { require.NoError(t, s.close()) }()
	l := Log{s, "feed"}
	b, err := l.Fetch(kafka.Start, time.Minute)
	require.NoError(t, err)
	require.Equal(t, kafka.Batch{Next: 7, End: 7, Records: []kafka.Record{
		{Topic: "feed", Offset: 5, Key: []byte("key"), Value: []byte("stored")}, {Topic: "feed", Offset: 6, Key: []byte("a"), Value: []byte("saved")},
	}}, b)

	require.NoError(t, l.Delete(7))
	_, err = l.Fetch(6, 0)
	require.ErrorIs(t, err, kafka.ErrDeleted)
	appended := make(chan int64, 1)
	go func() {
		offset, _ := l.Append(nil, []byte("appended")) // Fetch shows whether it has worked
		appended <- offset
	}()
	b, err = l.Fetch(7, time.Minute)
	require.NoError(t, err)
	require.Equal(t, "appended", string(b.Records[0].Value))
	require.Equal(t, int64(7), <-appended)
}
