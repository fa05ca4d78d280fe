// This file builds variants of the command sfc.

package module

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"

	"github.com/stateful-entities/sfc/internal/base/folder"
)

// BuildCommand builds sfc with a build tag, in the user's cache folder, and returns the path of the
// executable. override is as for [Runtime]. If the go command is not installed, BuildCommand
// returns the previous build, provided that the running executable made it with the same override.
func BuildCommand(ctx context.Context, override, tag string) (string, error) {
	builder, err := builderID(override)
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
	defer func() { _ = lock.Close() }() // nothing was written to the file
	exe, stamp := filepath.Join(dir, "sfc"), filepath.Join(dir, "builder")
	lastBuilder, _ := os.ReadFile(stamp) // a missing stamp matches no builder
	_, noGo := exec.LookPath("go")
	if noGo != nil && bytes.Equal(lastBuilder, builder) {
		return exec.LookPath(exe)
	}
	if noGo != nil {
		return "", noGo
	}
	own, err := Runtime(override)
	if err != nil {
		return "", err
	}
	// An interrupted build must not leave the new executable with the old stamp.
	if err := os.RemoveAll(stamp); err != nil {
		return "", err
	}
	cmd := goCommand(ctx, own.Dir, "install", "-tags="+tag, "-buildvcs=false", "-ldflags=-w", "./cmd/sfc")
	cmd.Env = append(cmd.Env, "GOBIN="+dir, "GOOS="+runtime.GOOS, "GOARCH="+runtime.GOARCH)
	if out, err := cmd.CombinedOutput(); err != nil {
		return "", cmp.Or(ctx.Err(), fmt.Errorf("%w\n%s", err, bytes.TrimSpace(out)))
	}
	if err := os.WriteFile(stamp, builder, 0o644); err != nil {
		return "", err
	}
	return exec.LookPath(exe) // it adds .exe on Windows
}

// builderID returns a string that identifies the running executable and the override. It uses a
// hash of the executable, because different builds from a checkout can have the same version.
func builderID(override string) ([]byte, error) {
	name, err := os.Executable()
	if err != nil {
		return nil, err
	}
	content, err := os.ReadFile(name)
	if err != nil {
		return nil, err
	}
	return fmt.Appendf(nil, "%x %q\n", sha256.Sum256(content), override), nil
}
