// This file builds variants of the command sfc.

package module

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"

	"github.com/stateful-entities/sfc/internal/base/folder"
)

// BuildCommand builds sfc with a build tag, in the user's cache folder, and returns the path of the executable. override is as for [Runtime].
func BuildCommand(ctx context.Context, override, tag string) (string, error) {
	own, err := Runtime(override)
	if err != nil {
		return "", err
	}
	cache, err := os.UserCacheDir()
	if err != nil {
		return "", err
	}
	dir := filepath.Join(cache, "sfc", "tools", tag)
	lock, err := folder.WaitLock(ctx, filepath.Join(dir, "lock"))
	if err != nil {
		return "", err
	}
	defer func() { _ = lock.Close() }() // it is not written
	cmd := goCommand(ctx, own.Dir, "install", "-tags="+tag, "-buildvcs=false", "-ldflags=-w", "./cmd/sfc")
	cmd.Env = append(cmd.Env, "GOBIN="+dir, "GOOS="+runtime.GOOS, "GOARCH="+runtime.GOARCH)
	if out, err := cmd.CombinedOutput(); err != nil {
		return "", cmp.Or(ctx.Err(), fmt.Errorf("%w\n%s", err, bytes.TrimSpace(out)))
	}
	return exec.LookPath(filepath.Join(dir, "sfc")) // it adds .exe on Windows
}
