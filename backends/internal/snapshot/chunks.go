// This file splits a stream of bytes over the records of a log, and joins them.

package snapshot

import (
	"context"
	"errors"
	"io"
	"time"

	"github.com/stateful-entities/sfc/backends/internal/feed"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
)

const (
	fetchWait  = 100 * time.Millisecond
	retryPause = 250 * time.Millisecond
	patience   = time.Minute // without progress; longer than the window of a Kafka quota, and than a broker's failover
)

// A chunkReader reads a snapshot.
type chunkReader struct {
	ctx      context.Context
	log      feed.Log
	snapshot feed.Location
	next     int64
	rest     []byte
	err      error
}

func (c *chunkReader) Read(p []byte) (int, error) {
	for len(c.rest) == 0 {
		if c.next >= c.snapshot.End {
			return 0, io.EOF
		}
		var b kafka.Batch
		if b, c.err = c.fetch(); c.err != nil {
			return 0, c.err
		}
		for _, r := range b.Records {
			if string(r.Key) == c.snapshot.Key { // another server may have written one at the same time
				c.rest = append(c.rest, r.Value...)
			}
		}
		c.next = b.Next
	}
	n := copy(p, c.rest)
	c.rest = c.rest[n:]
	return n, nil
}

// fetch returns the next batch. It retries at its offset: a snapshot that began again after each error might never be loaded.
func (c *chunkReader) fetch() (kafka.Batch, error) {
	for end := time.Now().Add(patience); c.ctx.Err() == nil; feed.Sleep(c.ctx, retryPause) {
		b, err := c.log.Fetch(c.next, fetchWait)
		if err == nil && b.Next <= c.next {
			err = errors.New("the log ends before the snapshot does")
		}
		if err == nil || errors.Is(err, kafka.ErrDeleted) || time.Now().After(end) {
			return b, err
		}
	}
	return kafka.Batch{}, c.ctx.Err()
}

// A chunkWriter writes a snapshot.
type chunkWriter struct {
	ctx context.Context
	log feed.Log
	*feed.Location
}

func (c chunkWriter) Write(p []byte) (int, error) {
	for done := 0; done < len(p); done += feed.ChunkSize {
		offset, err := c.log.Append([]byte(c.Key), p[done:min(len(p), done+feed.ChunkSize)])
		if err = errors.Join(err, c.ctx.Err()); err != nil {
			return done, err
		}
		if c.End == 0 {
			c.Start = offset
		}
		c.End = offset + 1
	}
	c.Size += int64(len(p))
	return len(p), nil
}
