// This file keeps an archive in a folder.

package archive

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/stateful-entities/sfc/internal/base/scratch"
)

// ErrNoFolder is the error of a store whose folder does not exist. The store does not create the
// folder, because its disk may not be mounted.
var ErrNoFolder = errors.New("the folder does not exist: mount its disk, or create it")

// A folder is a store with a file for each object.
type folder struct {
	dir     string
	running chan struct{} // a semaphore; limits the goroutines that a hung file system can block
}

// interruptibly runs op on another goroutine, and returns its result. If ctx ends first, it returns
// ctx.Err() without waiting for op.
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
	err := os.Mkdir(filepath.Dir(path), 0o750)
	if errors.Is(err, fs.ErrNotExist) {
		return ErrNoFolder
	}
	if err != nil && !errors.Is(err, fs.ErrExist) {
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
	subfolders, err := f.Names(ctx, "", "")
	if err != nil {
		return err
	}
	for _, sub := range subfolders {
		if _, err := ParseID(sub); err != nil && sub != findingsFolder {
			continue
		}
		err := f.eachPage(ctx, sub, func(files []string) error {
			sizes, err := interruptibly(ctx, f, func() (map[string]int64, error) { return f.sizes(sub, files) })
			for name, size := range sizes {
				each(name, size)
			}
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// sizes returns the sizes of the given files in the subfolder sub, keyed by the names of their
// objects. It leaves out the files that no longer exist.
func (f *folder) sizes(sub string, files []string) (map[string]int64, error) {
	sizes := make(map[string]int64, len(files))
	for _, file := range files {
		name := sub + "/" + file
		info, err := os.Lstat(f.path(name))
		if err == nil {
			sizes[name] = info.Size()
		} else if !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
	}
	return sizes, nil
}

func (f *folder) Names(ctx context.Context, prefix, after string) (names []string, err error) {
	sub, _ := path.Split(prefix)
	err = f.eachPage(ctx, sub, func(files []string) error {
		for _, file := range files {
			if name := sub + file; strings.HasPrefix(name, prefix) && name > after {
				names = append(names, name)
			}
		}
		return nil
	})
	return names, err
}

// eachPage passes the names in the subfolder sub to use, in batches. A missing subfolder counts as
// empty, unless sub is "", which stands for the archive's own folder.
func (f *folder) eachPage(ctx context.Context, sub string, use func(files []string) error) error {
	dir, err := interruptibly(ctx, f, func() (*os.File, error) { return os.Open(f.path(sub)) })
	if err == nil {
		defer func() { _ = dir.Close() }() // It is only read.
	}
	for err == nil {
		var files []string
		files, err = interruptibly(ctx, f, func() ([]string, error) { return dir.Readdirnames(1000) })
		if err == nil {
			err = use(files)
		}
	}
	isMissing := errors.Is(err, fs.ErrNotExist)
	switch {
	case sub == "" && isMissing:
		return ErrNoFolder
	case err == io.EOF, isMissing, sub != "" && errors.Is(err, syscall.ENOTDIR):
		return nil
	}
	return err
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
