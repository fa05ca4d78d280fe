// This file tests snapshots in a log that has other writers, and fails.

package snapshot

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/internal/feed"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
)

// A sharedLog follows each record with one of another writer, and returns one record for each fetch.
type sharedLog struct {
	feed.Log
	records []kafka.Record
	fault   func() error
}

func (l *sharedLog) Append(key, value []byte) (int64, error) {
	l.records = append(l.records, kafka.Record{Key: key, Value: bytes.Clone(value)}, kafka.Record{Key: []byte("other"), Value: []byte("x")})
	return int64(len(l.records) - 2), nil
}

func (l *sharedLog) Fetch(from int64, _ time.Duration) (kafka.Batch, error) {
	if err := l.fault(); err != nil || from >= int64(len(l.records)) {
		return kafka.Batch{Next: from}, err
	}
	return kafka.Batch{Records: l.records[from : from+1], Next: from + 1}, nil
}

func TestWriteAndLoad(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		log, data := &sharedLog{}, bytes.Repeat([]byte("abc"), feed.ChunkSize)
		at, err := Write(t.Context(), log, t.TempDir(), "bank", func(dir string) error {
			return errors.Join(os.Mkdir(dir, 0o700), os.WriteFile(filepath.Join(dir, "data"), data, 0o600))
		})
		require.NoError(t, err)
		dir, throttled := filepath.Join(t.TempDir(), "copy"), errors.New("throttled")
		for _, lasting := range []error{throttled, kafka.ErrDeleted} {
			log.fault = func() error { return lasting }
			require.ErrorIs(t, Load(t.Context(), log, at, dir), lasting)
			require.NoDirExists(t, dir)
		}

		fetches := 0
		log.fault = func() error { fetches++; return []error{throttled, nil}[fetches%2] }
		require.NoError(t, Load(t.Context(), log, at, dir))
		got, err := os.ReadFile(filepath.Join(dir, "data"))
		require.NoError(t, err)
		require.True(t, bytes.Equal(data, got))

		log.records, log.fault = log.records[:2], func() error { return nil }
		require.ErrorContains(t, Load(t.Context(), log, at, t.TempDir()), "the log ends before")
	})
}
