// This file tests the cache and the hash of the executable.

package cache

import (
	"bytes"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

var a, b, c = NewKey("a"), NewKey("b"), NewKey("c")

func has(cache *Cache, key Key) bool {
	_, found := cache.Get(key)
	return found
}

func TestKeysSeparateInputs(t *testing.T) {
	require.NotEqual(t, NewKey("ab", "c"), NewKey("a", "bc"))
	require.NotEqual(t, NewKey("a"), NewKey("a", ""))
}

func TestHitAndMiss(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "absent")
	require.False(t, has(New(dir, 1000), a))
	New(dir, 1000).Put(map[Key][]byte{a: []byte("one")})
	data, found := New(dir, 1000).Get(a)
	require.True(t, found)
	require.Equal(t, "one", string(data))
	require.False(t, has(New(dir, 1000), b))
}

func TestDamagedEntryIsAMiss(t *testing.T) {
	cache := New(t.TempDir(), 1000)
	cache.Put(map[Key][]byte{a: []byte("one"), b: []byte("two")})
	whole, err := os.ReadFile(cache.path(a))
	require.NoError(t, err)
	other, err := os.ReadFile(cache.path(b))
	require.NoError(t, err)
	for _, damaged := range [][]byte{nil, whole[:5], whole[:len(whole)-1], bytes.Replace(whole, []byte("one"), []byte("eno"), 1), other} {
		require.NoError(t, os.WriteFile(cache.path(a), damaged, 0o600))
		require.False(t, has(cache, a))
		cache.Put(map[Key][]byte{a: []byte("one")})
		require.True(t, has(cache, a))
	}
}

func TestUnusableFolder(t *testing.T) {
	file := filepath.Join(t.TempDir(), "file")
	require.NoError(t, os.WriteFile(file, nil, 0o600))
	for _, cache := range []*Cache{nil, New(filepath.Join(file, "below"), 1000)} {
		cache.Put(map[Key][]byte{a: []byte("one")})
		require.False(t, has(cache, a))
	}
}

func TestTrim(t *testing.T) {
	cache, data := New(t.TempDir(), 2500), make([]byte, 1000)
	age := func(path string, d time.Duration) {
		require.NoError(t, os.Chtimes(path, time.Time{}, time.Now().Add(-d)))
	}
	cache.Put(map[Key][]byte{a: data, b: data})
	age(cache.path(a), 2*time.Hour)
	age(cache.path(b), time.Hour)
	require.True(t, has(cache, a))
	cache.Put(map[Key][]byte{c: data})
	require.Equal(t, []bool{true, false, true}, []bool{has(cache, a), has(cache, b), has(cache, c)})

	partial := filepath.Join(cache.dir, "partial-1")
	require.NoError(t, os.WriteFile(partial, nil, 0o600))
	age(partial, maxAge+time.Hour)
	cache.Put(map[Key][]byte{c: nil})
	require.NoFileExists(t, partial)
}

func TestConcurrentUse(t *testing.T) {
	dir := t.TempDir()
	var group sync.WaitGroup
	for i := range 8 {
		group.Go(func() {
			cache := New(dir, 1<<20)
			for range 10 {
				cache.Put(map[Key][]byte{a: bytes.Repeat([]byte{byte(i)}, 10_000)})
				if data, found := cache.Get(a); found {
					assert.Equal(t, 10_000, bytes.Count(data, data[:1]))
				}
			}
		})
	}
	group.Wait()
	require.True(t, has(New(dir, 1<<20), a))
}

func TestExecutable(t *testing.T) {
	own, err := Executable()
	require.NoError(t, err)

	path := filepath.Join(t.TempDir(), "program")
	require.NoError(t, os.WriteFile(path, []byte("old"), 0o600))
	before, err := os.Stat(path)
	require.NoError(t, err)
	other, err := hashUnchanged(path, before)
	require.NoError(t, err)
	require.NotEqual(t, own, other)

	require.NoError(t, os.Chtimes(path, time.Time{}, before.ModTime().Add(time.Hour)))
	_, err = hashUnchanged(path, before)
	require.ErrorContains(t, err, "has changed")
	_, err = hashUnchanged(path, nil)
	require.Error(t, err)
}
