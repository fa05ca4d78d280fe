// This file removes unused requirements from the go.mod of a bundle.

package module

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// Tidy removes unused requirements from the go.mod in dir, the folder of a bundle that sfc has generated. It keeps a
// requirement if a package of the bundle needs it on any supported operating system. If the Go command fails, or there is
// no go.mod, Tidy changes nothing: unused requirements do no harm.
func Tidy(ctx context.Context, dir string) error { return tidy(ctx, dir, false) }

// tidy implements Tidy. settled says whether it has called settle already.
func tidy(ctx context.Context, dir string, settled bool) error {
	m, err := read(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	needed := map[string]bool{}
	for _, system := range []string{"darwin", "linux", "windows"} {
		cmd := goCommand(ctx, dir, "list", "-deps", "-f", "{{with .Module}}{{.Path}}{{end}}", "./...")
		cmd.Env = append(cmd.Env, "GOOS="+system, "GOARCH=amd64", "CGO_ENABLED=1")
		out, err := cmd.Output()
		if failed, ok := errors.AsType[*exec.ExitError](err); ok && !settled && settle(ctx, dir, failed.Stderr) {
			return tidy(ctx, dir, true)
		}
		if err != nil {
			return ctx.Err()
		}
		for path := range strings.FieldsSeq(string(out)) {
			needed[path] = true
		}
	}
	for path := range requires(m) {
		if !needed[path] {
			if err := m.File.DropRequire(path); err != nil {
				return err
			}
		}
	}
	m.File.Cleanup()
	text, err := m.File.Format()
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dir, "go.mod"), text, 0o644)
}
