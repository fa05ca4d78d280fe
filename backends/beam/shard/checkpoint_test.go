// This file tests when shards use their local copies.

package shard

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/deploy/kafka"
	"github.com/stateful-entities/sfc/internal/testing/sample"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/txn"
)

// An owner is shard 0 on a host of its own. It is also the handler of its log.
type owner struct {
	slog.Handler
	t       *testing.T
	shard   *Shard
	resumed bool // whether it has used its copy
}

func (o *owner) Handle(ctx context.Context, r slog.Record) error {
	for a := range r.Attrs {
		if a.Key == "rebuilt" {
			o.resumed = !a.Value.Bool()
		}
	}
	return o.Handler.Handle(ctx, r)
}

func (h *harness) owner(folder string) *owner {
	log := h.options.Log
	o := &owner{Handler: log.Handler(), t: h.t}
	h.options.Folder, h.options.Log = folder, slog.New(o)
	o.shard, h.options.Log = h.host(0).byNumber[0], log
	return o
}

// put commits a cell.
func (o *owner) put(key string, next txn.Cell) error {
	s := o.shard
	s.position.Sent[0]++ // each step changes the position
	require.NoError(o.t, s.step("Account/"+key, runner.Address{Key: key}, func(c *txn.Cell) (txn.Effects, error) {
		*c = next
		return txn.Effects{}, nil
	}))
	_, err := s.host.commit(0)
	return err
}

// leave commits a value, and closes the shard.
func (o *owner) leave(key string, value []byte) {
	require.NoError(o.t, o.put(key, txn.Cell{Value: value}))
	require.NoError(o.t, o.shard.Close())
}

func TestWhenACopyIsUsed(t *testing.T) {
	sample.SlowAndConcurrent(t, "it opens a shard many times")
	for _, c := range []struct {
		name      string
		meanwhile func(h *harness) *harness
		resumed   bool
		cells     int
	}{
		{"compaction", func(h *harness) *harness { return h.compact() }, true, 1},
		{"another owner", func(h *harness) *harness { h.owner("").leave("a", nil); return h }, true, 0},
		{"removed tombstone", func(h *harness) *harness { h.owner("").leave("a", nil); return h.compact() }, false, 0},
		{"empty topic", func(h *harness) *harness { return idle(h.t, 1) }, false, 0},
		{"other topic with the same position", func(h *harness) *harness {
			h = idle(h.t, 1)
			h.owner("").leave("b", nil)
			return h
		}, false, 0},
		{"deleted records", func(h *harness) *harness {
			end, err := h.options.Kafka.End(h.options.Names.Log, 0)
			require.NoError(h.t, err)
			require.NoError(h.t, h.options.Kafka.Delete(h.options.Names.Log, 0, end))
			return h
		}, false, 0},
	} {
		t.Run(c.name, func(t *testing.T) {
			folder, h := t.TempDir(), idle(t, 1)
			h.owner(folder).leave("a", []byte("1"))
			o := c.meanwhile(h).owner(folder)
			require.Equal(t, c.resumed, o.resumed)
			require.Len(t, cellsOf(t, o.shard), c.cells)
		})
	}
}

// idle returns a harness without owners or gateway.
func idle(t *testing.T, shards int) *harness {
	h := withoutOwners(t, shards, nil)
	h.close()
	return h
}

func (h *harness) compact() *harness {
	require.NoError(h.t, h.broker.Compact(h.options.Names.Log))
	return h
}

// TestRandomTakeovers moves a shard between two machines, and compares the cells of each owner with a map.
func TestRandomTakeovers(t *testing.T) {
	sample.Slow(t, "it opens a shard many times")
	machines := []string{t.TempDir(), t.TempDir()}
	h, random, model := idle(t, 2), sample.Rand(t, 0), map[string]txn.Cell{}
	data := func() []byte {
		if size := []int{0, 0, 0, 1, 100, partSize + 1, 2*partSize + 1}[random.IntN(7)]; size > 0 {
			return bytes.Repeat([]byte{byte(random.Uint32())}, size)
		}
		return nil
	}
	rounds, resumed := 20, 0
	if sample.All() {
		rounds = 100
	}
	var frozen *owner
	for round := range rounds {
		folder, older := machines[random.IntN(2)], filepath.Join(t.TempDir(), "older")
		crash := frozen == nil && random.IntN(3) == 0
		if crash {
			require.NoError(t, os.CopyFS(older, os.DirFS(folder)))
		}
		o := h.owner(folder)
		if o.resumed {
			resumed++
		}
		if frozen != nil {
			require.Error(t, frozen.put("0", txn.Cell{Value: []byte("late")}))
			_, frozen = frozen.shard.Close(), nil
		}
		got := cellsOf(t, o.shard)
		require.Equal(t, len(model), len(got), "round %d", round)
		for name, want := range model {
			require.True(t, txn.Same(want.Value, got[name].Value) && txn.Same(want.Log, got[name].Log), "round %d: %s", round, name)
		}
		for range random.IntN(4) {
			key, c := fmt.Sprint(random.IntN(3)), txn.Cell{Value: data(), Log: data()}
			require.NoError(t, o.put(key, c))
			if model["Account/"+key] = c; c.Value == nil && c.Log == nil {
				delete(model, "Account/"+key)
			}
		}
		if !crash && random.IntN(3) == 0 {
			frozen = o
		} else {
			require.NoError(t, o.shard.Close())
		}
		if crash { // Kafka has the commits, and the disk does not
			require.NoError(t, os.RemoveAll(folder))
			require.NoError(t, os.Rename(older, folder))
		}
		if random.IntN(4) == 0 {
			h.compact()
		}
	}
	require.Positive(t, resumed)
}

// The record that names the previous host precedes the anchor.
func TestCopyNamesTheHostToFence(t *testing.T) {
	folder, h := t.TempDir(), idle(t, 2)
	first := h.owner(folder)
	first.leave("a", []byte("1"))
	next := h.owner(folder)
	require.True(t, next.resumed)
	require.True(t, next.shard.host.fenced.ids[first.shard.host.id])
}

// The sample must never change.
func TestStoredCheckpoint(t *testing.T) {
	var c checkpoint
	require.NoError(t, json.Unmarshal([]byte(`{"position":"e30=","offset":7,"earliest":1,"latest":2,"host":"h","skew":1000}`), &c))
	require.Equal(t, checkpoint{[]byte("{}"), 7, 1, 2, "h", time.Microsecond}, c)
}

func TestDeletedEntityLeavesTheChanges(t *testing.T) {
	h := idle(t, 1)
	h.options.Topics.Changes = h.options.Names.Changes
	o := h.owner("")
	require.NoError(t, o.put("a", txn.Cell{Value: []byte{0xa0}}))
	o.leave("a", nil)
	var values [][]byte
	require.NoError(t, h.options.Kafka.Each(h.options.Names.Changes, func(r kafka.Record) error {
		require.Equal(t, "Account/a", string(r.Key))
		values = append(values, r.Value)
		return nil
	}))
	require.Equal(t, [][]byte{[]byte(`{"entity":"Account/a","state":null}`), nil}, values[1:])
}
