// This file keeps a savepoint that survives a power failure, and detects checkpoints that have not. Flink never syncs local files.
//
// A savepoint counts once it has the file syncedMark, which is written after all others are on disk. It is deleted only when a later one
// counts. No job starts from it unless an operator says so, because it lacks requests that have been answered.

package flink

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"time"
)

const (
	syncedMark     = "synced" // contains the id of the job
	syncedInterval = time.Hour
	savepointLimit = 10 * time.Minute   // Flink gives up a savepoint after this time by default
	metadataMagic  = "\x49\x60\x67\x2d" // the beginning of each file _metadata
)

// A synced is a savepoint that is on disk. The zero value stands for none.
type synced struct {
	path, job string
	at        time.Time
}

// syncedFolder returns the folder of the application's synced savepoints. root is the folder of checkpoints.
func (m *Manager) syncedFolder(root string) string { return filepath.Join(root, "synced-"+m.Name) }

// newestSynced returns the application's newest synced savepoint. root is the folder of checkpoints, or "" if it is not local.
func (m *Manager) newestSynced(root string) (newest synced) {
	if root == "" {
		return newest
	}
	entries, _ := os.ReadDir(m.syncedFolder(root)) // it may not exist
	for _, e := range entries {
		path := filepath.Join(m.syncedFolder(root), e.Name())
		mark := filepath.Join(path, syncedMark)
		if job, _ := os.ReadFile(mark); len(job) > 0 && modified(mark).After(newest.at) {
			newest = synced{path, string(job), modified(mark)}
		}
	}
	return newest
}

// keepSynced replaces the synced savepoint if that is due, and if the job's checkpoints are in this machine's file system.
func (m *Manager) keepSynced(ctx context.Context, now time.Time) error {
	job := m.seen
	if !m.HoldsEntities() || job.Name != m.jobName() || !job.running() || now.Before(m.nextSync) {
		return nil
	}
	// Until its first checkpoint, a job needs the savepoint from which it has started.
	if s, err := m.Flink.checkpoints(ctx, job.ID); err != nil || s.Latest.Completed.Path == "" {
		return nil
	}
	m.nextSync = now.Add(savepointLimit)
	location, err := m.Flink.setting(ctx, checkpointsSetting)
	root := localPath(location)
	if err != nil || root == "" || modified(filepath.Join(root, job.ID)).IsZero() {
		return err
	}
	folder := m.syncedFolder(root)
	if err := os.MkdirAll(folder, 0o755); err != nil {
		return err
	}
	// A savepoint is taken only if the folder has no other than the newest, so failures cannot fill the disk.
	if writing, err := m.pruneSynced(root, now); err != nil || writing {
		return err
	}
	if now.Sub(m.newestSynced(root).at) < syncedInterval && !m.restored {
		return nil
	}
	// Responses wait for a savepoint, and one in the native format only copies files.
	if location, err = m.Flink.savepoint(ctx, job.ID, "file:"+filepath.ToSlash(folder), "NATIVE"); err != nil {
		return err
	}
	path := filepath.Join(folder, filepath.Base(location))
	if err := markSynced(path, job.ID); err != nil {
		return err
	}
	m.restored, m.nextSync = false, time.Now().Add(syncedInterval)
	m.Log.Info("synced a savepoint", "location", path)
	_, err = m.pruneSynced(root, now)
	return err
}

// pruneSynced deletes all savepoints but the newest synced one, and those that another server may be writing. It reports whether there are such.
func (m *Manager) pruneSynced(root string, now time.Time) (writing bool, err error) {
	newest := m.newestSynced(root)
	entries, err := os.ReadDir(m.syncedFolder(root))
	for _, e := range entries {
		path := filepath.Join(m.syncedFolder(root), e.Name())
		switch at := modified(path); {
		case path == newest.path:
		case !at.Before(newest.at) && now.Sub(at) < savepointLimit:
			writing = true
		default:
			err = errors.Join(err, os.RemoveAll(path))
		}
	}
	return writing, err
}

// markSynced writes the savepoint of a job to disk, and then its mark.
func markSynced(path, job string) error {
	err := filepath.WalkDir(path, func(name string, _ fs.DirEntry, err error) error { return errors.Join(err, syncFile(name)) })
	if err != nil {
		return err
	}
	mark, folder := filepath.Join(path, syncedMark), filepath.Dir(path)
	return errors.Join(os.WriteFile(mark, []byte(job), 0o644), syncFile(mark), syncFile(path), syncFile(folder), syncFile(filepath.Dir(folder)))
}

// syncFile writes a file or a folder to disk.
func syncFile(name string) error {
	mode := os.O_RDWR
	if info, err := os.Stat(name); err == nil && info.IsDir() {
		if mode = os.O_RDONLY; runtime.GOOS == "windows" { // it cannot sync folders
			return nil
		}
	}
	f, err := os.OpenFile(name, mode, 0)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}

// modified returns the time of a file's last change, or the zero time if the file is missing.
func modified(name string) time.Time {
	info, err := os.Stat(name)
	if err != nil {
		return time.Time{}
	}
	return info.ModTime()
}

// checkNewest returns an error if the result of [NewestIn] for the folder root is damaged, or is not the application's latest state.
func (m *Manager) checkNewest(ctx context.Context, root, name string) error {
	metadata := filepath.Join(root, name, "_metadata")
	// The job of a synced savepoint has had a checkpoint. A restore leaves those of earlier jobs in the folder.
	if s := m.newestSynced(root); s.job != "" && !strings.HasPrefix(name, s.job) && modified(metadata).Before(s.at) {
		return m.lost(ctx, "the checkpoints of job "+s.job+" are missing")
	}
	f, err := os.Open(metadata)
	if err != nil {
		return nil // Flink may have more permissions
	}
	head, err := io.ReadAll(io.LimitReader(f, int64(len(metadataMagic))))
	if err := errors.Join(err, f.Close()); err != nil || name == "" || string(head) == metadataMagic {
		return err
	}
	return m.lost(ctx, fmt.Sprintf("the newest checkpoint %q is damaged", filepath.Dir(metadata)))
}

// unreadable matches the stack trace of a task that finds a file of its checkpoint missing or damaged.
var unreadable = regexp.MustCompile(`(?s)Could not restore \w+ state backend.*(EOF|FileNotFound|RocksDB)Exception`)

// cannotRead returns the error for a stack trace that matches unreadable.
func (m *Manager) cannotRead(ctx context.Context, trace string) error {
	return m.lost(ctx, fmt.Sprintf("a worker cannot read the job's checkpoint (%s)", rootCause(trace)))
}

// A lostError is an [ErrNoState] with a more precise text.
type lostError string

func (e lostError) Error() string { return string(e) }
func (lostError) Unwrap() error   { return ErrNoState }

// lost returns an error that says why the latest state cannot be restored, and how to continue.
func (m *Manager) lost(ctx context.Context, why string) error {
	root, _ := m.Flink.setting(ctx, checkpointsSetting) // the advice is general without it
	if s := m.newestSynced(localPath(root)); s.path != "" {
		return lostError(fmt.Sprintf("%s: to go back to %s and replay the later requests, run `sfc cluster restore %s`", why, s.at.UTC().Format(time.RFC3339), s.path))
	}
	return lostError(why + ": run `sfc cluster restore` with the latest savepoint")
}
