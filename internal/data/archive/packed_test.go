// This file tests the catalog of a writer, and measures large archives.

package archive

import (
	"context"
	"encoding/json"
	"io/fs"
	"runtime"
	"runtime/metrics"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/testing/sample"
)

const week = 7 * 24 * time.Hour

func TestMergedObjectsExpireLikeTheirMembers(t *testing.T) {
	random := sample.Rand(t, 0)
	for range 200 {
		var s steadyStore
		var own Header
		position, now := uint64(0), Time(time.Hour)
		for range 1 + random.IntN(4) {
			position -= min(position, uint64(random.IntN(2)*random.IntN(30))) // as after a restore
			own = Header{Lineage: own.Fork(Branch{First: position + 1, Began: now}), Retention: 5 * time.Hour}
			s.headers = append(s.headers, own)
			for range random.IntN(100) {
				o := Object{Timeline: own.ID(), Kind: Commits, First: position + 1, From: now + 1, Size: 50 + random.Int64N(99)}
				position, now = position+1+random.Uint64N(3), now.Add(time.Duration(1+random.IntN(10))*time.Minute)
				o.Last, o.To, o.Offset = position, now, random.Uint64N(1<<40)
				if random.IntN(30) > 0 {
					s.objects = append(s.objects, o)
				}
				if random.IntN(15) == 0 {
					s.objects = append(s.objects, Object{Timeline: own.ID(), Kind: Base, First: position, Last: position, From: now, To: now, Size: 50})
				}
			}
		}
		random.Shuffle(len(s.objects), func(i, j int) { s.objects[i], s.objects[j] = s.objects[j], s.objects[i] })
		exact, err := Load(t.Context(), &s)
		require.NoError(t, err)
		merged, err := Load(t.Context(), &s, own)
		require.NoError(t, err)
		want, _ := exact.expired(exact.byID[own.ID()], now)
		got, _ := merged.expired(merged.byID[own.ID()], now)
		require.ElementsMatch(t, want, slices.Collect(merged.packed.expand(got)))
		require.Equal(t, exact.Coverage(own.ID()).Last, merged.Coverage(own.ID()).Last)
	}
}

// A steadyStore lists the given objects. If there are none, it simulates the archive of a small
// database that has one commit each second.
type steadyStore struct {
	Store
	headers []Header
	objects []Object
	seconds int
	delay   time.Duration // of each request
}

// newSteadyStore returns the archive of a server that has run for a time.
func newSteadyStore(length, delay time.Duration) *steadyStore {
	h := Header{Lineage: Lineage{}.Fork(Branch{First: 1, Began: 1}), Retention: week}
	return &steadyStore{headers: []Header{h}, seconds: int(length / time.Second), delay: delay}
}

func (s *steadyStore) List(_ context.Context, f func(string, int64)) error {
	for _, h := range s.headers {
		f(Object{Timeline: h.ID(), Kind: Start}.Name(), 1)
	}
	for _, o := range s.objects {
		f(o.Name(), o.Size)
	}
	for i := range s.seconds {
		if i%1000 == 0 { // S3 lists 1000 objects per request
			time.Sleep(s.delay)
		}
		at := Time(0).Add(time.Duration(1.8e9+i) * time.Second)
		o := Object{Timeline: s.headers[0].ID(), Kind: Commits, First: uint64(i + 1), Last: uint64(i + 1), From: at, To: at}
		f(o.Name(), 500)
		if i%(24*3600) == 0 {
			o.Kind = Base
			f(o.Name(), 500)
		}
	}
	return nil
}

func (s *steadyStore) Get(ctx context.Context, name string) ([]byte, error) {
	time.Sleep(s.delay)
	o, _ := parseName(name)
	content := AppendRecord(nil, Point{o.Timeline, o.First, o.To, 0}, nil)
	if strings.HasSuffix(name, "/timeline") {
		i := slices.IndexFunc(s.headers, func(h Header) bool { return h.ID() == o.Timeline })
		if i < 0 {
			return nil, fs.ErrNotExist
		}
		content, _ = json.Marshal(s.headers[i])
	}
	var sink putSink
	err := Write(ctx, &sink, o, content)
	return sink.data, err
}

// A putSink keeps the last object that it gets.
type putSink struct {
	Store
	data []byte
}

func (s *putSink) Put(_ context.Context, _ string, data []byte) error {
	s.data = data
	return nil
}

func liveHeap() float64 {
	runtime.GC()
	samples := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	metrics.Read(samples)
	return float64(samples[0].Value.Uint64()) / (1 << 20)
}

func TestAWeekOfObjectsTakesLittleMemory(t *testing.T) {
	sample.Slow(t, "it lists 691,200 objects")
	s := newSteadyStore(week+24*time.Hour, 0)
	before := liveHeap()
	c, err := Load(t.Context(), s, s.headers[0])
	require.NoError(t, err)
	require.Less(t, liveHeap()-before, 20.0, "MiB")
	require.Equal(t, uint64(s.seconds), c.Coverage(s.headers[0].ID()).Last)
}

// BenchmarkRestoreOfADay replays the commits of a whole day. A real server writes bases more often,
// so a real restore replays fewer commits.
func BenchmarkRestoreOfADay(b *testing.B) {
	s := newSteadyStore(24*time.Hour, 30*time.Millisecond)
	for b.Loop() {
		c, err := Load(b.Context(), s)
		require.NoError(b, err)
		plan, err := c.Plan(Latest, 0)
		require.NoError(b, err)
		reached, err := plan.Replay(b.Context(), func([]byte) error { return nil }, func(int64) {})
		require.NoError(b, err)
		require.Equal(b, uint64(s.seconds), reached.Position)
	}
}
