// This file implements [standby.Outbox].

package storage

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"reflect"
	"slices"

	"github.com/cockroachdb/pebble/v2"

	"github.com/stateful-entities/sfc/backends/internal/standby"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
)

// Limits of one call of Outgoing.
const (
	maxOutgoing      = 8192
	maxOutgoingBytes = 4 << 20
)

func outboxKey(n uint64) []byte { return append([]byte{prefixOutbox}, number(n)...) }

func sourceKey(source string) []byte { return append([]byte{prefixSource}, source...) }

// emit adds messages for the outbox to the group.
func (x *executor) emit(messages ...[]byte) {
	g := x.group
	for _, m := range messages {
		x.lastMessage++
		g.puts, g.bytes, g.lastMessage = append(g.puts, keyValue{outboxKey(x.lastMessage), m}), g.bytes+len(m), x.lastMessage
	}
}

// putAndEmit is like [store.put], and emits the state if it has changed.
func (x *executor) putAndEmit(c runner.Change, encoded *runner.Paged) {
	w := x.store
	differs := w.differs(c, encoded)
	var before, text json.RawMessage
	if old := w.cache.get(c.Type, c.Key); differs && old != nil && !old.deleted && encoded != nil && len(old.pages)+len(encoded.Sets) > 0 {
		before, _ = x.show(old, nil) // the same value may be split into other pages; an error counts as a change
	}
	if w.put(c, encoded); !differs {
		return
	}
	var err error
	if c.State != nil {
		text, err = x.show(w.cache.get(c.Type, c.Key), c.State)
	}
	if before == nil || !bytes.Equal(before, text) {
		x.emit(x.changeMessages(c.Type.Name+"/"+c.Key, text, err)...)
	}
}

// show returns the state of an entity as JSON. state is its decoded form, or nil.
func (x *executor) show(of *entity, state any) (_ json.RawMessage, err error) {
	if state == nil || len(of.pages) > 0 { // the transaction may have read only some
		if state, _, err = decodeState(x.e.program, of.ty, of.key, of.bytes, storedPages{x.store, of.ty, of.key}, true); err != nil {
			return nil, err
		}
	}
	text, fail := execution.StateOf(x.e.codec, state)
	if fail != nil {
		return nil, fail
	}
	return text, nil
}

// differs reports whether a change that is about to be committed may alter its entity. encoded is as for [store.put].
func (w *store) differs(c runner.Change, encoded *runner.Paged) bool {
	x := w.cache.get(c.Type, c.Key)
	if existed := x != nil && !x.deleted; !existed || c.State == nil {
		return existed || c.State != nil
	}
	if encoded == nil || x.stale {
		i := slices.IndexFunc(w.backups, func(u undo) bool { return u.of == x })
		return i < 0 || !reflect.DeepEqual(w.backups[i].state, c.State)
	}
	return !bytes.Equal(x.bytes, encoded.Root) || slices.ContainsFunc(encoded.Pages, func(p runner.Page) bool {
		old := w.cache.get(x.ty, pageKey(x.key, p.PageID))
		return old == nil || !bytes.Equal(old.bytes, p.Bytes)
	})
}

func (l *leading) Consume(source string, inputs []standby.Input) error {
	key, tasks := sourceKey(source), make([]*task, len(inputs))
	for i, in := range inputs {
		reply := func(x *executor, resp execution.Response) {
			x.emit(in.Reply(resp))
			x.group.puts = append(x.group.puts, keyValue{key, in.Cursor})
		}
		var refusal execution.Response
		if in.Request != nil {
			tasks[i], refusal.Err = l.newTask(*in.Request)
		}
		if t := tasks[i]; t != nil {
			t.engine, t.then = nil, reply
		} else {
			tasks[i] = &task{answer: make(chan execution.Response, 1), work: func(x *executor) error { reply(x, refusal); return nil }}
		}
	}
	inOrder(tasks)
	return l.runTasks(tasks)
}

func (l *leading) Consumed(source string) ([]byte, error) { return l.value(sourceKey(source)) }

func (l *leading) Outgoing(ctx context.Context, after uint64) (messages [][]byte, last uint64, err error) {
	size := 0
	err = l.view(ctx, func(s *view) error {
		return s.scan(outboxKey(after+1), []byte{prefixOutbox + 1}, func(key, value []byte) (_ bool, err error) {
			messages, size = append(messages, bytes.Clone(value)), size+len(value)
			last, err = parseNumber(key, key[1:])
			return len(messages) < maxOutgoing && size < maxOutgoingBytes, err
		})
	})
	return messages, last, err
}

func (l *leading) Forget(first, last uint64) error {
	return l.onExecutor(func(x *executor) error {
		for n := first; n <= last; n++ { // many range tombstones would slow down all reads
			x.group.puts = append(x.group.puts, keyValue{key: outboxKey(n)})
		}
		return nil
	})
}

// unpublished returns the number of messages in the outbox.
func unpublished(db pebble.Reader) (n int, err error) {
	it, err := db.NewIter(&pebble.IterOptions{LowerBound: []byte{prefixOutbox}, UpperBound: []byte{prefixOutbox + 1}})
	if err != nil {
		return 0, err
	}
	for ok := it.First(); ok; ok = it.Next() {
		n++
	}
	return n, errors.Join(it.Error(), it.Close())
}

// dropOutbox empties the outbox of a folder that runs alone, where nothing would publish or erase it. Each restore opens its folder in that
// way, so a copy does not repeat the messages of its original.
func (e *Engine) dropOutbox() error {
	n, err := unpublished(e.db)
	if n == 0 || err != nil {
		return err
	}
	e.options.Log.Warn("responses and changes that were waiting for Kafka are dropped: only the replicated deployment that this data comes from can publish them", "records", n)
	b := e.db.NewBatch()
	erasure, err := get(e.db, keyErasure)
	if erasure != nil { // the messages may be older than it
		err = b.Set(keyErased, nil, nil)
	}
	if err = errors.Join(err, b.DeleteRange([]byte{prefixOutbox}, []byte{prefixOutbox + 1}, nil)); err == nil {
		err = e.commitBatch(b, pebble.Sync)
	}
	return errors.Join(err, b.Close())
}
