// This file finds out whether a log still has a snapshot.

package snapshot

import (
	"context"
	"errors"

	"github.com/stateful-entities/sfc/backends/internal/feed"
	"github.com/stateful-entities/sfc/internal/data/backup"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
)

// Exists reports whether log has the first and the last record of a snapshot.
func Exists(log feed.Log, at feed.Location) (bool, error) {
	for _, offset := range []int64{at.Start, at.End - 1} {
		b, err := log.Fetch(offset, fetchWait)
		if err != nil && !errors.Is(err, kafka.ErrDeleted) {
			return false, err
		}
		if len(b.Records) == 0 || b.Records[0].Offset != offset || string(b.Records[0].Key) != at.Key {
			return false, nil
		}
	}
	return true, nil
}

// IsWhole reads a snapshot, and reports whether its checksums are right.
func IsWhole(ctx context.Context, log feed.Log, at feed.Location) (bool, error) {
	from := &chunkReader{ctx: ctx, log: log, snapshot: at, next: at.Start}
	damage := backup.Verify(from)
	return damage == nil, from.err
}
