// This file waits for the lock of a file.

package folder

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"time"
)

// WaitLock waits until it can [Lock] the named file, or ctx ends. It creates the file and its folder if they do not exist.
// Closing the result releases the lock.
func WaitLock(ctx context.Context, name string) (*os.File, error) {
	if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
		return nil, err
	}
	f, err := os.OpenFile(name, os.O_RDWR|os.O_CREATE, 0o644)
	if err != nil {
		return nil, err
	}
	for !Lock(f) {
		select {
		case <-time.After(50 * time.Millisecond):
		case <-ctx.Done():
			return nil, errors.Join(ctx.Err(), f.Close())
		}
	}
	return f, nil
}
