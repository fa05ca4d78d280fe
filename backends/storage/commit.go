// This file is the committer: it writes groups to disk and then sends their replies.

package storage

import (
	"encoding/binary"
	"errors"
	"fmt"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"github.com/stateful-entities/sfc/backends/internal/archiver"
)

// commit writes each group as one batch, in order, waits until the batch is on disk, and sends the group's replies.
//
// idle is a channel with one token. The executor takes the token before it ends a group, and commit returns the token
// after it has sent the replies of a group. So while one group is being committed, the executor adds requests to the
// next one. If a client sends its next request as soon as it gets a reply, that request can still join the next group.
func (e *Engine) commit(groups <-chan *group, idle chan<- struct{}) {
	defer e.end()
	for g := range groups {
		if err := e.finish(g, idle); err != nil {
			e.fail(fmt.Errorf("the log cannot be written to disk: %w", err))
			return
		}
	}
}

// finish writes a group to disk and sends its replies.
func (e *Engine) finish(g *group, idle chan<- struct{}) error {
	if len(g.tasks) > 0 {
		e.metrics.group.Observe(float64(len(g.tasks)))
	}
	e.subscribed.invalidate(g.states)
	if err := e.write(g); err != nil {
		return err
	}
	e.durable.reach(g.last)
	if len(g.states)+len(g.processes) > 0 {
		e.revision.Add(1)
	}
	e.processesStored(g)
	for _, s := range g.states {
		if !isPage(s.key) && e.IsWatched(s.ty, s.key) {
			e.subscribed.add(s)
			e.Changed(s.ty, s.key)
		}
	}
	for _, t := range g.tasks {
		if t.reply(); t.late != nil && t.process != nil {
			e.scheduler.Wake() // it has passed over the process meanwhile; see lagging.go
		}
	}
	idle <- struct{}{}
	return nil
}

// write writes the changes of a group to disk atomically. After an error it is unknown whether they are on disk.
func (e *Engine) write(g *group) error {
	if !g.commits {
		return e.role.confirm()
	}
	b := e.db.NewBatchWithSize(g.bytes + 256*len(g.entries) + 128*len(g.states) + 1024)
	if err := g.fill(b); err != nil {
		return err
	}
	note := archiver.Note{Idle: b.Count() == groupKeys, Erased: g.erasures}
	if err := e.role.fill(g, b); err != nil {
		return err
	}
	began := time.Now()
	defer func() { e.metrics.sync.Observe(time.Since(began).Seconds()) }()
	if err := e.writer.Commit(b, pebble.Sync, note); err != nil {
		return err
	}
	return b.Close()
}

// A commitFunc commits a batch that belongs to no group.
type commitFunc func(*pebble.Batch, *pebble.WriteOptions) error

// commitBatch is the engine's commitFunc.
func (e *Engine) commitBatch(b *pebble.Batch, o *pebble.WriteOptions) error {
	return e.writer.Commit(b, o, archiver.Note{Idle: b.Empty()})
}

// groupKeys is the number of keys that each group sets. Of these, only the clock can change without other keys.
const groupKeys = 4

// fill adds the changes of the group to the batch b. An entity occurs only once, even if many requests have written it.
func (g *group) fill(b *pebble.Batch) error {
	var key, value []byte // reused buffers: the batch copies its arguments
	for _, s := range g.states {
		var err error
		if key, err = appendEntityKey(key[:0], s.ty, s.key); err != nil {
			return err
		}
		if s.bytes == nil {
			err = b.Delete(key, nil)
		} else {
			err = b.Set(key, s.bytes, nil)
		}
		if err != nil {
			return err
		}
	}
	for _, entry := range g.entries {
		value = entry.append(value[:0])
		key = binary.BigEndian.AppendUint64(append(key[:0], prefixHistory), entry.Position)
		if err := b.Set(key, value, nil); err != nil {
			return err
		}
	}
	for _, entry := range g.entries { // in a loop of their own, because Pebble inserts a key faster right after its neighbor
		value = binary.BigEndian.AppendUint64(value[:0], entry.Position)
		key = append(append(key[:0], prefixRequest), entry.ID...)
		if err := b.Set(key, value, nil); err != nil {
			return err
		}
	}
	for _, entry := range g.erased {
		if err := b.Set(historyKey(entry.Position), entry.append(nil), nil); err != nil {
			return err
		}
	}
	if g.erases {
		if err := b.Set(keyErased, nil, nil); err != nil {
			return err
		}
	}
	if err := g.indexes.fill(b); err != nil {
		return err
	}
	for _, k := range g.deletes {
		if err := b.Delete(k, nil); err != nil {
			return err
		}
	}
	for _, p := range g.puts {
		var err error
		if p.value == nil {
			err = b.Delete(p.key, nil)
		} else {
			err = b.Set(p.key, p.value, nil)
		}
		if err != nil {
			return err
		}
	}
	if g.cursor != nil {
		if err := b.Set(keyCursor, g.cursor, nil); err != nil {
			return err
		}
	}
	if len(g.processes) > 0 {
		if err := g.fillProcesses(b); err != nil {
			return err
		}
	}
	return errors.Join(
		b.Set(keyFirst, number(g.first), nil),
		b.Set(keyLast, number(g.last), nil),
		b.Set(keyClock, number(unix(g.clock)), nil),
		b.Set(keyDeleted, number(unix(g.deleted)), nil),
	)
}
