// This file has the store, the data folders and the servers of the simulation.

package archiver_test

import (
	"context"
	"encoding/binary"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/internal/archiver"
	"github.com/stateful-entities/sfc/internal/data/archive"
)

// A memoryStore keeps objects in memory.
type memoryStore struct {
	mu      sync.Mutex
	objects map[string][]byte
}

func (s *memoryStore) Put(_ context.Context, name string, data []byte) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.objects[name] = slices.Clone(data)
	return nil
}

func (s *memoryStore) Get(_ context.Context, name string) ([]byte, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if data, ok := s.objects[name]; ok {
		return data, nil
	}
	return nil, fs.ErrNotExist
}

func (s *memoryStore) List(_ context.Context, f func(string, int64)) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	for name, data := range s.objects {
		f(name, int64(len(data)))
	}
	return nil
}

func (s *memoryStore) Names(ctx context.Context, prefix, after string) ([]string, error) {
	names := map[string]bool{}
	err := s.List(ctx, func(name string, _ int64) {
		if rest, ok := strings.CutPrefix(name, prefix); ok && name > after {
			entry, _, _ := strings.Cut(rest, "/")
			names[prefix+entry] = true
		}
	})
	return slices.Collect(maps.Keys(names)), err
}

func (s *memoryStore) Delete(_ context.Context, name string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.objects, name)
	return nil
}

// A dataFolder has its spool on the disk. Its database is in memory, and open while a server runs.
type dataFolder struct {
	dir      string
	keys     map[string][]byte
	sequence uint64
}

// keyState is the key for the number of the last request, which is a folder's entire state.
var keyState = []byte("state")

// A machine is an open data folder, and the network of its server. It can die at any step.
type machine struct {
	*pebble.DB
	store  *memoryStore
	folder *dataFolder
	life   context.Context
	die    context.CancelFunc

	mu       sync.Mutex
	fuse     int // the machine dies before the write with this number; 0 for never
	isCutOff bool
	onDelete func()
}

var errDead = errors.New("the machine is dead or cut off")

func boot(t *testing.T, f *dataFolder, store *memoryStore) *machine {
	options := &pebble.Options{FS: vfs.NewMem(), DisableWAL: true, MemTableSize: 256 << 10, Logger: quietLogger{}}
	options.Experimental.CompactionScheduler = pebble.NewConcurrencyLimitSchedulerWithNoPeriodicGrantingForTest()
	db, err := pebble.Open("", options)
	require.NoError(t, err)
	for key, value := range f.keys {
		require.NoError(t, db.Set([]byte(key), value, pebble.NoSync))
	}
	m := &machine{DB: db, store: store, folder: f}
	m.life, m.die = context.WithCancel(context.Background())
	return m
}

type quietLogger struct{ pebble.Logger }

func (quietLogger) Infof(string, ...any) {}

// halt saves the keys in the folder.
func (m *machine) halt(t *testing.T) {
	m.die()
	it, err := m.NewIter(nil)
	require.NoError(t, err)
	m.folder.keys = map[string][]byte{}
	for ok := it.First(); ok; ok = it.Next() {
		m.folder.keys[string(it.Key())] = slices.Clone(it.Value())
	}
	require.NoError(t, errors.Join(it.Close(), m.Close()))
}

func (m *machine) timeOfLastCommit(t *testing.T) archive.Time {
	value, closer, err := m.Get([]byte("z stamp v1"))
	require.NoError(t, err)
	var p archive.Point
	_, err = binary.Decode(value, binary.BigEndian, &p)
	require.NoError(t, errors.Join(err, closer.Close()))
	return p.Time
}

// step counts one write, and reports whether the machine is still alive to make it.
func (m *machine) step() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.fuse--; m.fuse == 0 {
		m.die()
	}
	return m.life.Err() == nil
}

func (m *machine) Dir() string              { return m.folder.dir }
func (m *machine) Context() context.Context { return m.life }
func (m *machine) NewBatch() *pebble.Batch  { return m.DB.NewBatch() }
func (m *machine) Sequence() uint64         { return m.folder.sequence }

func (m *machine) Commit(b *pebble.Batch, _ *pebble.WriteOptions) error {
	if isAlive := m.step(); !isAlive {
		return errDead
	}
	m.folder.sequence += uint64(b.Count())
	return m.Apply(b, pebble.NoSync)
}

// A link is the store as one machine reaches it.
type link struct{ m *machine }

func (l link) reach() error {
	if l.m.isCutOff || l.m.life.Err() != nil {
		return errDead
	}
	return nil
}

func (l link) Put(ctx context.Context, name string, data []byte) error {
	if isAlive := l.m.step(); !isAlive || l.m.isCutOff {
		return errDead
	}
	return l.m.store.Put(ctx, name, data)
}

func (l link) Delete(ctx context.Context, name string) error {
	if isAlive := l.m.step(); !isAlive || l.m.isCutOff {
		return errDead
	}
	l.m.onDelete()
	return l.m.store.Delete(ctx, name)
}

func (l link) Get(ctx context.Context, name string) ([]byte, error) {
	if err := l.reach(); err != nil {
		return nil, err
	}
	return l.m.store.Get(ctx, name)
}

func (l link) List(ctx context.Context, f func(string, int64)) error {
	if err := l.reach(); err != nil {
		return err
	}
	return l.m.store.List(ctx, f)
}

func (l link) Names(ctx context.Context, prefix, after string) ([]string, error) {
	if err := l.reach(); err != nil {
		return nil, err
	}
	return l.m.store.Names(ctx, prefix, after)
}

// newArchiver returns the archiver of a server without replication, and its metrics.
func newArchiver(t *testing.T, m *machine, retention time.Duration) (*archiver.Archiver, *prometheus.Registry) {
	a, metrics := openArchiver(t, "--archive", filepath.Dir(m.folder.dir))
	a.Store, a.Interval, a.Retention = link{m}, uploadInterval, retention
	return a, metrics
}

// attach does what package storage does when it opens a data folder.
func attach(a *archiver.Archiver, m *machine) (*archiver.Recorder, error) {
	if len(m.folder.keys) == 0 {
		if _, err := a.Begin(m.life); err != nil {
			return nil, err
		}
	}
	return a.Attach(m, archiver.Alone, archiver.Marks{})
}

// metric returns the value of a gauge or counter, or 0 if there is none.
func metric(t *testing.T, metrics *prometheus.Registry, name string) float64 {
	families, err := metrics.Gather()
	require.NoError(t, err)
	for _, family := range families {
		if family.GetName() == name {
			return family.Metric[0].GetGauge().GetValue() + family.Metric[0].GetCounter().GetValue()
		}
	}
	return 0
}

// openFindings returns the findings in a store that are not accepted, with the kind of each.
func (s *memoryStore) openFindings() map[archive.ID]string {
	s.mu.Lock()
	defer s.mu.Unlock()
	open := map[archive.ID]string{}
	for name := range s.objects {
		rest, isFinding := strings.CutPrefix(name, "findings/")
		kind, text, _ := strings.Cut(rest, "-")
		if isFinding && s.objects["findings/accepted-"+text] == nil {
			id, _ := archive.ParseID(text)
			open[id] = kind
		}
	}
	return open
}

// accept does what `sfc archive --accept` does, and returns the text of the finding.
func (s *memoryStore) accept(t *testing.T, id archive.ID) string {
	c, err := archive.Load(t.Context(), s)
	require.NoError(t, err)
	f, err := c.Finding(t.Context(), id)
	require.NoError(t, errors.Join(err, c.Add(t.Context(), archive.Accepted, f)))
	return f.Text
}

// spoolOf returns the files in the spool of a folder, or nil if it has none.
func spoolOf(t *testing.T, f *dataFolder) map[string][]byte {
	dir := filepath.Join(f.dir, archiver.SpoolFolder)
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil
	}
	files := map[string][]byte{}
	for _, e := range entries {
		files[e.Name()], err = os.ReadFile(filepath.Join(dir, e.Name()))
		require.NoError(t, err)
	}
	return files
}

// setSpool replaces the files in the spool of a folder, and keeps the spool's own identity.
func setSpool(t *testing.T, f *dataFolder, files map[string][]byte) {
	dir := filepath.Join(f.dir, archiver.SpoolFolder)
	for name := range spoolOf(t, f) {
		require.NoError(t, os.Remove(filepath.Join(dir, name)))
	}
	for name, data := range files {
		require.NoError(t, errors.Join(os.MkdirAll(dir, 0o750), os.WriteFile(filepath.Join(dir, name), data, 0o600)))
	}
}
