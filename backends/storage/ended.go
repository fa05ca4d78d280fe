// This file keeps the processes that have ended, for their responses and histories, as long as the records of requests.

package storage

import (
	"cmp"
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"github.com/stateful-entities/sfc/internal/workflow/track"
)

const (
	sweepEvery = time.Second
	sweepBatch = 1024 // ended processes, or entries of the history
)

func endedKey(id uint64) []byte       { return binary.BigEndian.AppendUint64([]byte{prefixEnded}, id) }
func calledKey(request string) []byte { return append([]byte{prefixCalled}, request...) }

func expiryKey(position, id uint64) []byte {
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(append(make([]byte, 0, 17), prefixExpiry), position), id)
}

// fillTrack adds to the batch b what a change means for callers and histories.
func (g *group) fillTrack(b *pebble.Batch, c processChange) error {
	if p := cmp.Or(c.after, c.ended); c.before == nil && p != nil && p.Track.Called != "" {
		if err := b.Set(calledKey(p.Track.Request), number(p.ID), nil); err != nil {
			return err
		}
	}
	p := c.ended
	if p == nil {
		return nil
	}
	value := number(uint64(p.Track.Ended))
	if p.Track.Called != "" {
		value = append(value, p.Track.Request...)
	}
	if err := b.Set(expiryKey(g.last, p.ID), value, nil); err != nil || c.erased {
		return err
	}
	text, err := json.Marshal(p)
	return errors.Join(err, b.Set(endedKey(p.ID), text, nil))
}

// eraseEnded erases an ended process, if name is the [track.RecordID] of one. Its request id stays until it is swept.
func (x *executor) eraseEnded(name string) {
	id, _ := track.ParseRecordID(name)
	if id == 0 {
		return
	}
	x.group.puts = append(x.group.puts, keyValue{key: endedKey(id)})
	for i, c := range x.group.processes {
		if c.ended != nil && c.ended.ID == id {
			x.group.processes[i].erased = true
		}
	}
}

// Sweep deletes the ended processes that have expired, and with them the expired entries of the history, which otherwise wait for further
// requests. Calls must not be concurrent.
func (e tracked) Sweep(ctx context.Context) error {
	for trimming := false; !e.isClosing() && ctx.Err() == nil; {
		writes, position, err := e.expired(ctx)
		if err != nil || len(writes) == 0 && !trimming {
			return err
		}
		var g *group
		err = e.onExecutor(func(x *executor) error {
			x.now()
			g = x.group
			g.puts, g.sweeps = append(g.puts, writes...), true
			return nil
		})
		if err != nil {
			return err
		}
		e.swept, trimming = position, len(g.deletes) >= sweepBatch
	}
	return nil
}

// expired returns the writes that remove the first ended processes that have expired, and the position of the last of them.
func (e *Engine) expired(ctx context.Context) (writes []keyValue, position uint64, err error) {
	position = e.swept
	err = e.view(ctx, func(s *view) error {
		return s.scan(expiryKey(position, 0), []byte{prefixExpiry + 1}, func(key, value []byte) (bool, error) {
			if len(key) != 17 || len(value) < 8 {
				return false, fmt.Errorf("the key %x of an ended process is damaged", key)
			}
			at, t := binary.BigEndian.Uint64(key[1:]), track.Track{Ended: int64(binary.BigEndian.Uint64(value))}
			if !t.IsExpired(e.options.Clock(), e.options.Horizon) && s.position-at < e.options.HistoryCount {
				return false, nil
			}
			position, writes = at, append(writes, keyValue{key: slices.Clone(key)}, keyValue{key: endedKey(binary.BigEndian.Uint64(key[9:]))})
			if len(value) > 8 {
				request := string(value[8:])
				writes = append(writes, keyValue{key: calledKey(request)})
				if e.options.ForgetIDs > 0 && isChosen(request) {
					writes = append(writes, keyValue{finishedKey(request), number(at + 1)})
				}
			}
			return len(writes) < 3*sweepBatch, nil
		})
	})
	if err != nil {
		return nil, 0, err
	}
	return writes, position, nil
}
