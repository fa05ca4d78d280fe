// This file has an archive whose store can fail.

// Package archivetest helps to test the writers of archives.
package archivetest

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/gateway/gatewaytest"
	"github.com/stateful-entities/sfc/backends/internal/archiver"
	"github.com/stateful-entities/sfc/backends/storage"
	"github.com/stateful-entities/sfc/internal/base/progress"
	"github.com/stateful-entities/sfc/internal/data/archive"
)

// An Archive is a store in a temporary folder.
type Archive struct {
	archive.Store
	Dir  string
	Down atomic.Bool  // nothing can be written
	Puts atomic.Int64 // successful ones

	Unreachable atomic.Bool  // nothing can be listed
	Immutable   atomic.Bool  // nothing can be deleted
	Listings    atomic.Int64 // number of listings of the whole archive

	BeforeList atomic.Pointer[func()] // called once, at the start of the next listing

	t *testing.T
}

// New returns an empty archive.
func New(t *testing.T) *Archive {
	dir := t.TempDir()
	store, err := archive.Open(dir)
	require.NoError(t, err)
	return &Archive{Store: store, Dir: dir, t: t}
}

// Put implements [archive.Store].
func (a *Archive) Put(ctx context.Context, name string, data []byte) error {
	if a.Down.Load() {
		return errors.New("the store is down")
	}
	a.Puts.Add(1)
	return a.Store.Put(ctx, name, data)
}

// List implements [archive.Store].
func (a *Archive) List(ctx context.Context, f func(name string, size int64)) error {
	if a.Unreachable.Load() {
		return errors.New("the store is unreachable")
	}
	a.Listings.Add(1)
	if before := a.BeforeList.Swap(nil); before != nil {
		(*before)()
	}
	return a.Store.List(ctx, f)
}

// Names implements [archive.Store].
func (a *Archive) Names(ctx context.Context, prefix, after string) ([]string, error) {
	if a.Unreachable.Load() {
		return nil, errors.New("the store is unreachable")
	}
	return a.Store.Names(ctx, prefix, after)
}

// Delete implements [archive.Store].
func (a *Archive) Delete(ctx context.Context, name string) error {
	if a.Immutable.Load() {
		return errors.New("the store refuses deletions")
	}
	return a.Store.Delete(ctx, name)
}

// Archiver returns the archiver of a new server of the program in package gatewaytest.
func (a *Archive) Archiver() *archiver.Archiver {
	return &archiver.Archiver{
		Store: a, Program: gatewaytest.Program(), Retention: 168 * time.Hour, Spool: 1 << 30, Interval: 10 * time.Millisecond, Log: slog.New(slog.DiscardHandler),
	}
}

// Await waits until all commits of an archiver can be restored.
func (a *Archive) Await(x *archiver.Archiver) {
	a.t.Helper()
	require.Eventually(a.t, func() bool { lag, _ := x.Lag(); return lag == 0 }, time.Minute, time.Millisecond)
}

// Files returns the paths of the objects whose names match a pattern.
func (a *Archive) Files(pattern string) []string {
	files, err := filepath.Glob(filepath.Join(a.Dir, strings.Repeat("[0-9a-f]", 16), pattern))
	require.NoError(a.t, err)
	return files
}

// Catalog lists the archive.
func (a *Archive) Catalog() *archive.Catalog {
	c, err := archive.Load(context.Background(), a.Store)
	require.NoError(a.t, err)
	return c
}

// Findings returns the texts of the open findings.
func (a *Archive) Findings() string {
	c := a.Catalog()
	var texts []string
	for _, id := range c.OpenFindings() {
		f, err := c.Finding(context.Background(), id)
		require.NoError(a.t, err)
		texts = append(texts, f.Text)
	}
	return strings.Join(texts, "\n")
}

// Accept accepts all findings, including those that have made a server refuse to start.
func (a *Archive) Accept() {
	files, err := filepath.Glob(filepath.Join(a.Dir, "findings", "r*"))
	require.NoError(a.t, err)
	for _, file := range files {
		_, name, _ := strings.Cut(filepath.Base(file), "-")
		id, err := archive.ParseID(name)
		require.NoError(a.t, err)
		require.NoError(a.t, archive.Write(context.Background(), a, archive.Object{Timeline: id, Kind: archive.Accepted}, nil))
	}
}

// Faults verifies the archive.
func (a *Archive) Faults() error {
	faults, err := a.Catalog().Verify(context.Background(), func(int64) {})
	return errors.Join(append(faults, err)...)
}

// Restore restores a new data folder.
func (a *Archive) Restore(at archive.Time, timeline archive.ID) (dir string, r archive.Restored, err error) {
	plan, err := a.Catalog().Plan(at, timeline)
	if err != nil {
		return "", r, err
	}
	work := progress.Start(io.Discard, "", nil)
	defer work.Stop()
	dir = a.t.TempDir()
	r, err = storage.RestoreArchive(context.Background(), plan, dir, work)
	return dir, r, err
}

// Call restores the state at a time, and returns the result of a method without arguments there, or the code of its error.
func (a *Archive) Call(at archive.Time, timeline archive.ID, id, method, key string) string {
	a.t.Helper()
	dir, _, err := a.Restore(at, timeline)
	require.NoError(a.t, err)
	e, err := storage.Open(dir, gatewaytest.Program(), gatewaytest.Text(), storage.Options{})
	require.NoError(a.t, err)
	defer func() { require.NoError(a.t, e.Close()) }()
	require.True(a.t, e.Held())
	r, err := e.NewRequest(id, method, key, nil)
	require.NoError(a.t, err)
	resp := e.Call(context.Background(), r)
	if resp.Err != nil {
		return resp.Err.Code
	}
	return string(resp.Result)
}
