// This file defines where archives are kept, and implements that for a folder.

package archive

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/stateful-entities/sfc/internal/base/scratch"
)

// A Store keeps objects by their names. Its methods may be called concurrently, and return when ctx ends.
type Store interface {
	// Put stores an object atomically and durably.
	Put(ctx context.Context, name string, data []byte) error
	// Get returns an object. The error wraps [fs.ErrNotExist] if there is none.
	Get(ctx context.Context, name string) ([]byte, error)
	// List calls f for each object, including all that were stored before the call.
	List(ctx context.Context, f func(name string, size int64)) error
	// Delete deletes an object, if it exists.
	Delete(ctx context.Context, name string) error
}

// OpenS3 returns the store of the objects in a bucket whose keys begin with prefix. It is nil unless package backends/storage/s3 is linked.
var OpenS3 func(bucket, prefix string) (Store, error)

// ErrNoS3 is the error of [Open] if OpenS3 is nil.
var ErrNoS3 = errors.New(`this executable was built without S3: import _ "github.com/stateful-entities/sfc/backends/storage/s3"`)

const s3Scheme = "s3://"

// IsS3 reports whether a location is in an S3-compatible store.
func IsS3(location string) bool { return strings.HasPrefix(location, s3Scheme) }

// IsMistypedS3 reports whether a location is like s3:BUCKET or s3:/BUCKET, as other tools write it.
func IsMistypedS3(location string) bool {
	return strings.HasPrefix(strings.ToLower(location), "s3:") && !IsS3(location)
}

// Open returns the store at a location, which is a folder or s3://BUCKET/PREFIX. It does not access the store.
func Open(location string) (Store, error) {
	if IsMistypedS3(location) {
		return nil, errors.New(`want s3://BUCKET/PREFIX, with two slashes, or ./ in front of a folder whose name begins with "s3:"`)
	}
	if !strings.Contains(location, "://") {
		return &folder{location, make(chan struct{}, 4*parallel)}, nil
	}
	bucket, prefix, _ := strings.Cut(strings.TrimPrefix(location, s3Scheme), "/")
	switch {
	case strings.HasPrefix(location, "file://"):
		return nil, errors.New("want the path of a folder without file://")
	case strings.ContainsAny(bucket, "@:") || strings.Contains(location, "?") || bucket == "":
		// The location is not quoted, because it may have a password.
		return nil, errors.New("want a folder or s3://BUCKET/PREFIX: the server and the credentials belong in AWS_ENDPOINT_URL, AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY")
	case OpenS3 == nil:
		return nil, ErrNoS3
	}
	return OpenS3(bucket, strings.TrimLeft(path.Clean("/"+prefix)+"/", "/"))
}

// A folder is a store with a file for each object.
type folder struct {
	dir     string
	running chan struct{} // a semaphore, which bounds the goroutines that a hung file system blocks
}

// interruptibly returns the result of op, or an error when ctx ends.
func interruptibly[T any](ctx context.Context, f *folder, op func() (T, error)) (none T, _ error) {
	select {
	case f.running <- struct{}{}:
	case <-ctx.Done():
		return none, ctx.Err()
	}
	var result T
	done := make(chan error, 1)
	go func() {
		err := ctx.Err()
		if err == nil {
			result, err = op()
		}
		<-f.running
		done <- err
	}()
	select {
	case err := <-done:
		return result, err
	case <-ctx.Done():
		return none, ctx.Err()
	}
}

func (f *folder) path(name string) string { return filepath.Join(f.dir, filepath.FromSlash(name)) }

func (f *folder) Put(ctx context.Context, name string, data []byte) error {
	_, err := interruptibly(ctx, f, func() (any, error) { return nil, f.put(f.path(name), data) })
	return err
}

func (f *folder) put(path string, data []byte) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o750); err != nil {
		return err
	}
	half, err := scratch.New(f.dir, ".upload-")
	if err != nil {
		return err
	}
	defer func() { _ = half.Remove() }() // a later call removes what is left
	file, err := os.OpenFile(filepath.Join(half.Path, "object"), os.O_WRONLY|os.O_CREATE, 0o640)
	if err != nil {
		return err
	}
	_, err = file.Write(data)
	if err := errors.Join(err, file.Sync(), file.Close()); err != nil {
		return err
	}
	if err := os.Rename(file.Name(), path); err != nil {
		return err
	}
	for _, dir := range []string{filepath.Dir(path), f.dir} {
		if d, err := os.Open(dir); err == nil {
			_, _ = d.Sync(), d.Close() // not all systems can sync a folder
		}
	}
	return nil
}

func (f *folder) Get(ctx context.Context, name string) ([]byte, error) {
	return interruptibly(ctx, f, func() ([]byte, error) { return os.ReadFile(f.path(name)) })
}

func (f *folder) List(ctx context.Context, each func(name string, size int64)) error {
	timelines, err := f.sizes(ctx, "")
	for timeline := range timelines {
		if _, err := ParseID(timeline); err != nil {
			continue
		}
		files, err := f.sizes(ctx, timeline)
		if err != nil {
			return err
		}
		for name, size := range files {
			each(timeline+"/"+name, size)
		}
	}
	return err
}

// sizes returns the sizes of the entries of a subfolder, which need not exist.
func (f *folder) sizes(ctx context.Context, sub string) (map[string]int64, error) {
	return interruptibly(ctx, f, func() (map[string]int64, error) {
		entries, err := os.ReadDir(f.path(sub))
		if errors.Is(err, fs.ErrNotExist) || sub != "" && errors.Is(err, syscall.ENOTDIR) {
			return nil, nil
		}
		sizes := map[string]int64{}
		for _, entry := range entries {
			if info, err := entry.Info(); err == nil {
				sizes[entry.Name()] = info.Size()
			} else if !errors.Is(err, fs.ErrNotExist) {
				return nil, err
			}
		}
		return sizes, err
	})
}

func (f *folder) Delete(ctx context.Context, name string) error {
	_, err := interruptibly(ctx, f, func() (any, error) {
		if err := os.Remove(f.path(name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
		_ = os.Remove(filepath.Dir(f.path(name))) // it fails unless that was the last object
		return nil, nil
	})
	return err
}
