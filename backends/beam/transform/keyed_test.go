// This file tests the state of a group on runners with and without map state.

package transform

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/apache/beam/sdks/v2/go/pkg/beam/core/state"
	"github.com/apache/beam/sdks/v2/go/pkg/beam/core/timers"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/testing/sample"
	"github.com/stateful-entities/sfc/runner"
)

// cells is the state of one key on a runner.
type cells struct {
	state.Provider `json:"-"`
	Head           []byte
	Map            map[string][]byte // nil if the runner has no map state
	Log            [][]byte

	timer  int64
	broken bool // reads fail, except of the head
	moved  int  // bytes that were read or written
}

var errRunner = errors.New("the runner has failed")

func (c *cells) clone() *cells {
	return &cells{Head: c.Head, Map: maps.Clone(c.Map), Log: slices.Clone(c.Log), timer: c.timer}
}

func (c *cells) read(value []byte) any {
	if c.moved += len(value); value == nil {
		return nil
	}
	return slices.Clone(value)
}

func (c *cells) written(t state.Transaction) []byte { return c.read(t.Val.([]byte)).([]byte) }

func (c *cells) ReadValueState(string) (any, []state.Transaction, error) {
	return c.read(c.Head), nil, nil
}
func (c *cells) WriteValueState(t state.Transaction) error { c.Head = c.written(t); return nil }
func (c *cells) ClearValueState(state.Transaction) error   { c.Head = nil; return nil }
func (c *cells) WriteBagState(t state.Transaction) error {
	c.Log = append(c.Log, c.written(t))
	return nil
}
func (c *cells) ClearBagState(state.Transaction) error { c.Log = nil; return nil }
func (c *cells) WriteMapState(t state.Transaction) error {
	c.Map[t.MapKey.(string)] = c.written(t)
	return nil
}
func (c *cells) ClearMapStateKey(t state.Transaction) error {
	delete(c.Map, t.MapKey.(string))
	return nil
}
func (c *cells) Set(t timers.TimerMap) { c.timer = t.FireTimestamp.Milliseconds() }

func (c *cells) ReadBagState(string) (all []any, _ []state.Transaction, err error) {
	if c.broken {
		return nil, nil, errRunner
	}
	for _, some := range c.Log {
		all = append(all, c.read(some))
	}
	return all, nil, nil
}

func (c *cells) ReadMapStateValue(_ string, key any) (any, []state.Transaction, error) {
	if c.Map == nil || c.broken {
		return nil, nil, errRunner
	}
	return c.read(c.Map[key.(string)]), nil, nil
}

func (c *cells) ReadMapStateKeys(string) (all []any, _ []state.Transaction, err error) {
	for name := range c.Map {
		all = append(all, name)
	}
	return all, nil, nil
}

// onRunners runs a test with the empty state of a runner with map state, and of one without.
func onRunners(t *testing.T, test func(t *testing.T, f *stream, c *cells)) {
	f := newStream(job{Horizon: 100 * time.Millisecond})
	t.Run("map", func(t *testing.T) { test(t, f, &cells{Map: map[string][]byte{}}) })
	t.Run("log", func(t *testing.T) { test(t, f, &cells{}) })
}

// bundle starts a bundle, and returns the group of its first element.
func bundle(f *stream, c *cells) *keyed {
	f.StartBundle(nil, nil)
	return f.open(c, "")
}

// TestKeyedIsAMap includes bundles that the runner discards, workers that restart, and reads that fail.
func TestKeyedIsAMap(t *testing.T) {
	onRunners(t, func(t *testing.T, f *stream, committed *cells) {
		random, model := sample.Rand(t, 0), map[string][]byte{}
		for i := range 3000 {
			c, next := committed.clone(), maps.Clone(model)
			c.broken = i > 100 && random.IntN(20) == 0
			group := bundle(f, c)
			for range 1 + random.IntN(4) {
				if !c.broken && random.IntN(2) == 0 { // the next element of the bundle
					require.NoError(t, group.close())
					group = f.open(c, "")
				}
				name := fmt.Sprint("T/", random.IntN(40))
				if got := group.get(name); group.err == nil {
					require.True(t, bytes.Equal(next[name], got), "element %d, %s", i, name)
				}
				switch random.IntN(4) {
				case 0:
					next[name] = nil
				case 1, 2:
					next[name] = bytes.Repeat([]byte{byte(i)}, 1+random.IntN(1500))
				default:
					continue
				}
				group.put(name, next[name])
			}
			err := group.close()
			if require.True(t, err == nil || c.broken && errors.Is(err, errRunner), err); err == nil && random.IntN(10) > 0 {
				committed, model = c, next
			}
			if random.IntN(30) == 0 {
				logs = cache{}
			}
		}
		require.Less(t, len(bytes.Join(committed.Log, nil)), 3*40*1500, "the log is compacted")
	})
}

func TestRequestsDoNotMoveTheWholeGroup(t *testing.T) {
	onRunners(t, func(t *testing.T, f *stream, c *cells) {
		const entities, size = 2000, 1000
		write := func(i int) {
			group := bundle(f, c)
			name := fmt.Sprint("T/", i%entities)
			require.Equal(t, i >= entities, group.get(name) != nil)
			group.put(name, make([]byte, size))
			require.NoError(t, group.close())
		}
		for i := range entities {
			write(i)
		}
		c.moved = 0
		for i := range 3 * entities {
			write(entities + i)
		}
		require.Less(t, c.moved/(3*entities), 2*maxRecent+3*size)
	})
}

func TestTimersForgetExpiredIDs(t *testing.T) {
	onRunners(t, func(t *testing.T, f *stream, c *cells) {
		for i := range int64(300) {
			group := bundle(f, c)
			if group.put(fmt.Sprint(idPrefix, i), encode(record{Expires: i, Hash: make([]byte, 50)})); i == 0 {
				f.setTimer(group, c, 20)
			}
			require.NoError(t, group.close())
		}
		for _, want := range []struct{ at, left int }{{20, 279}, {120, 179}, {220, 79}, {320, 0}} {
			require.EqualValues(t, want.at, c.timer)
			require.NoError(t, f.OnTimer(c, c, "", timers.Context{}, nil, nil))
			require.Len(t, bundle(f, c).ids(), want.left)
		}
		require.Equal(t, []int{0, 0, 0}, []int{len(c.Head), len(c.Map), len(c.Log)})
	})
}

// buffered is like the state in Beam's SDK: each read of the map goes through the removals that precede it in the same call of the DoFn.
type buffered struct {
	*cells
	removals []state.Transaction
	replayed int
}

func (b *buffered) ClearMapStateKey(t state.Transaction) error {
	b.removals = append(b.removals, t)
	return b.cells.ClearMapStateKey(t)
}

func (b *buffered) ReadMapStateValue(id string, key any) (any, []state.Transaction, error) {
	value, _, err := b.cells.ReadMapStateValue(id, key)
	b.replayed += len(b.removals)
	return value, b.removals, err
}

// withExpiredIDs records n ids that the next timer forgets.
func withExpiredIDs(t testing.TB, f *stream, c *cells, n int) *buffered {
	group := bundle(f, c)
	for i := range n {
		group.put(fmt.Sprint(idPrefix, "request-", i), encode(record{Hash: make([]byte, 32)}))
	}
	f.setTimer(group, c, 1)
	require.NoError(t, group.close())
	return &buffered{cells: c}
}

func TestForgettingIsLinear(t *testing.T) {
	onRunners(t, func(t *testing.T, f *stream, c *cells) {
		const n = 5 * maxRecentEntries
		b := withExpiredIDs(t, f, c, n)
		written := c.moved
		require.NoError(t, f.OnTimer(b, c, "", timers.Context{}, nil, nil))
		require.Zero(t, b.replayed)
		require.Less(t, c.moved, 3*written)
		require.Empty(t, bundle(f, c).ids())
	})
}

func BenchmarkForget(b *testing.B) {
	for _, n := range []int{10_000, 100_000} {
		for _, layout := range []string{"log", "map"} {
			b.Run(fmt.Sprint(layout, "/", n), func(b *testing.B) {
				for range b.N {
					b.StopTimer()
					f, c := newStream(job{}), &cells{}
					if layout == "map" {
						c.Map = map[string][]byte{}
					}
					provider := withExpiredIDs(b, f, c, n)
					b.StartTimer()
					require.NoError(b, f.OnTimer(provider, c, "", timers.Context{}, nil, nil))
				}
			})
		}
	}
}

// TestStoredState reads the state that version 1 of the format has written. Do not write the samples anew: running pipelines have such state.
func TestStoredState(t *testing.T) {
	onRunners(t, func(t *testing.T, f *stream, c *cells) {
		first := record{Expires: 7, Hash: []byte("hash"), Result: []byte("5"), Error: &Error{"Panic", "m", "T/a", "T.F", "t.go:1", "ErrX"}}
		values := map[string][]byte{"T/a": bytes.Repeat([]byte("a"), maxRecent), "T/b": []byte("b"), "/id": encode(first)}
		file := "testdata/state-v1-" + t.Name()[len("TestStoredState/"):] + ".json"
		text, err := os.ReadFile(file)
		if errors.Is(err, os.ErrNotExist) && sample.Update() {
			for _, name := range []string{"/id", "T/a", "T/b"} {
				group := bundle(f, c)
				group.put(name, values[name])
				group.next()
				f.setTimer(group, c, 7)
				require.NoError(t, group.close())
			}
			text, _ = json.Marshal(c)
			err, logs = os.WriteFile(file, text, 0o644), cache{}
		}
		require.NoError(t, errors.Join(err, json.Unmarshal(text, c)))
		group := bundle(f, c)
		var got record
		require.NoError(t, decode(group.get("/id"), &got))
		require.Equal(t, []any{first, values["T/a"], values["T/b"], int64(4), int64(7)}, []any{got, group.get("T/a"), group.get("T/b"), group.next(), *group.head.Timer})

		c.Head[0]++
		require.ErrorContains(t, bundle(f, c).close(), "the state has the format 2")
	})
}

func TestCoder(t *testing.T) {
	want := Response{ID: "\xff", Result: []byte("{"), Error: &Error{Code: "Panic"}, Repeated: true, Time: time.Unix(-1<<35, 5).UTC(), Place: Place{"f", 3}}
	text := encode(want)
	var got Response
	require.NoError(t, decode(text, &got))
	require.Equal(t, want, got)
	for n := range text {
		require.Error(t, decode(text[:n], new(Response)))
	}
}

func TestWorkersNameMissingSettings(t *testing.T) {
	j, err := Register(&runner.Program{ID: "settings", Environment: map[string]bool{"LIMIT": true}}, runner.Limits{}, nil).newJob(Options{})
	require.NoError(t, err)
	Register(&runner.Program{ID: "settings", Environment: map[string]bool{"LIMIT": false}}, runner.Limits{}, nil)
	_, err = j.program()
	require.ErrorContains(t, err, "set LIMIT, and restart it")
}
