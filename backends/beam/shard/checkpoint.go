// This file decides whether a shard can use its local copy of the cells.
//
// Each commit begins with a position record. The copy has the cells as they were after one commit, and a checkpoint that identifies that
// commit's position record, the anchor. The copy is used only if the log still has the anchor, as a committed record. This proves that
//
//   - the log is the one that was copied: it was not recreated or truncated, and is not in another cluster;
//   - compaction has removed no tombstone of a later commit. It works from the start of a log, so it would first have found that
//     commit's position, and removed the anchor, which has the same key.
//
// So the records after the anchor bring the copy up to date, whichever worker or release has written them.

package shard

import (
	"bytes"
	"encoding/json"
	"path/filepath"
	"time"

	"github.com/stateful-entities/sfc/backends/beam/internal/store"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
)

// A checkpoint describes the last commit in a store. Its JSON is part of the store's format.
type checkpoint struct {
	Position []byte `json:"position"` // the whole value of the anchor
	Offset   int64  `json:"offset"`   // at most that of the anchor: see Shard.end
	// The anchor's timestamp lies between these two, in Unix milliseconds.
	Earliest int64         `json:"earliest"`
	Latest   int64         `json:"latest"`
	Host     string        `json:"host"` // the last transactional id of a host in the log, if any
	Skew     time.Duration `json:"skew"` // of the clock of the cells
}

// save writes the sealed cells and the checkpoint to the store. Kafka must have committed them.
func (s *Shard) save() error {
	s.checkpoint.Skew = s.cells.clock.skew()
	text, err := json.Marshal(s.checkpoint)
	if err != nil {
		return err
	}
	return s.cells.write(text)
}

// committed saves a commit that began at the given time and has added n records to the log.
func (s *Shard) committed(begin time.Time, n int) error {
	c := &s.checkpoint
	c.Position, c.Offset, c.Earliest, c.Latest = s.sealed.text, s.end, begin.UnixMilli(), time.Now().UnixMilli()
	s.end += int64(n) + 1 // Kafka ends a transaction with a marker
	return s.save()
}

// root returns the folder with the stores of the deployment, or "" if they are in memory.
func (o Options) root() string {
	if o.Folder == "" {
		return ""
	}
	return filepath.Join(o.Folder, o.Names.Log)
}

// openCopy opens the local copy, or an empty one if that cannot be used. It returns the offset from which the log must be read.
func (s *Shard) openCopy() (from int64, err error) {
	local, err := store.Open(s.root(), s.number, s.host.cache, s.Log)
	if err != nil {
		return 0, err
	}
	s.cells = newTable(local)
	text, err := local.Checkpoint()
	if err != nil || text == nil {
		return kafka.Start, err
	}
	var c checkpoint
	if json.Unmarshal(text, &c) == nil {
		found, err := s.findAnchor(&c)
		if err != nil {
			return 0, err
		}
		if found {
			s.checkpoint, s.cells.clock.ahead = c, c.Skew
			return c.Offset + 1, nil
		}
	}
	s.Log.Info("the local copy of a shard does not match its changelog, and is rebuilt", "shard", s.number)
	s.cells = nil
	if err := local.Remove(); err != nil {
		return 0, err
	}
	if local, err = store.Create(s.root(), s.number, s.host.cache); err == nil {
		s.cells = newTable(local)
	}
	return kafka.Start, err
}

// anchorTimeout ends the search for an anchor in a log that an open transaction blocks.
const anchorTimeout = 10 * time.Second

// findAnchor reports whether the log has the anchor of c. If so, it makes c.Offset exact. The log must have the shard's mark.
func (s *Shard) findAnchor(c *checkpoint) (bool, error) {
	if end, err := s.Kafka.End(s.Names.Log, s.number); err != nil || end-1 <= c.Offset {
		return false, err
	}
	found, ended, done := false, false, make(chan struct{})
	reader, err := s.Kafka.Read(s.Names.Log, s.number, c.Offset, func(r kafka.Record) {
		if ended {
			return
		}
		isPosition, at := string(r.Key) == keyPosition, r.Time.UnixMilli()
		if found = isPosition && c.Earliest <= at && at <= c.Latest && bytes.Equal(r.Value, cut(c.Position)[0]); found {
			c.Offset = r.Offset
		}
		if ended = found || isPosition && at > c.Latest || s.isMark(r); ended {
			close(done)
		}
	})
	if kafka.IsOutOfRange(err) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	select {
	case <-done:
	case <-time.After(anchorTimeout):
	}
	err = kafka.Close(reader)
	return found, err
}
