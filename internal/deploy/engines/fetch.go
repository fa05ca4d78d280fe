// This file downloads the libraries of engines with Maven.

package engines

import (
	"bytes"
	"context"
	"crypto/sha256"
	"embed"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/stateful-entities/sfc/internal/base/folder"
	"github.com/stateful-entities/sfc/internal/base/progress"
	"github.com/stateful-entities/sfc/internal/base/scratch"
)

// Names lists the engines whose libraries [Fetch] can download.
var Names = []string{"kafka", "statefun", "beam"}

//go:embed kafka.xml statefun.xml beam.xml
var poms embed.FS

const (
	stampName = ".fetched" // file in an engine's folder that holds the result of stamp
	lockName  = ".lock"    // file beside the engines' folders that is locked during a download
	workName  = ".fetch-"  // prefix of the folders beside them in which Maven works
)

// Fetch downloads the libraries of an engine to the folder that [Libraries] returns, and shows its progress on talk. It
// reports false, and does not need Maven, if an earlier call has left the right libraries there.
//
// The folder changes only after the download is complete, and then as a whole. If it has the same libraries already,
// they stay in place, so that engines which run from it are not disturbed. Several processes may call Fetch at the same time.
func Fetch(ctx context.Context, engine string, talk io.Writer) (fetched bool, err error) {
	pom, err := poms.ReadFile(engine + ".xml")
	if err != nil {
		return false, err
	}
	dir, err := folderOf(engine)
	if err != nil || upToDate(dir, pom) {
		return false, err
	}
	if _, err := exec.LookPath("mvn"); err != nil {
		return false, fmt.Errorf("the download needs Maven: install it, so that mvn is in PATH (%w)", err)
	}
	shown := progress.Start(talk, "sfc: downloading the libraries of "+engine, nil)
	defer shown.Stop()
	lock, err := folder.WaitLock(ctx, filepath.Join(filepath.Dir(dir), lockName))
	if err != nil {
		return false, err
	}
	defer func() { err = errors.Join(err, lock.Close()) }()
	if upToDate(dir, pom) { // another process has held the lock
		return false, nil
	}
	if err := replaceable(dir); err != nil {
		return false, err
	}
	scratch.Clean(filepath.Dir(dir), workName)
	work, err := scratch.New(filepath.Dir(dir), workName)
	if err != nil {
		return false, err
	}
	defer func() { _ = work.Remove() }() // or a later call removes it
	fresh := filepath.Join(work.Path, "new")
	if err := maven(ctx, pom, work.Path, fresh); err != nil {
		return false, fmt.Errorf("cannot download the libraries of %s: %w", engine, err)
	}
	if !sameJars(dir, fresh) {
		if err := replace(dir, fresh, filepath.Join(work.Path, "old")); err != nil {
			return false, fmt.Errorf("cannot replace the libraries of %s: %w", engine, err)
		}
	}
	return true, os.WriteFile(filepath.Join(dir, stampName), stamp(dir, pom), 0o644)
}

// stamp returns a text that identifies a pom file and the names of the libraries in dir.
func stamp(dir string, pom []byte) []byte {
	return fmt.Appendf(nil, "%x\n%s\n", sha256.Sum256(pom), strings.Join(jars(dir), "\n"))
}

// upToDate reports whether dir has exactly the libraries that were downloaded for a pom file.
func upToDate(dir string, pom []byte) bool {
	recorded, err := os.ReadFile(filepath.Join(dir, stampName))
	return err == nil && bytes.Equal(recorded, stamp(dir, pom))
}

// replaceable returns an error if dir contains anything but libraries and hidden files. It may then be a folder of the user's.
func replaceable(dir string) error {
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	for _, e := range entries {
		if name := e.Name(); e.IsDir() || filepath.Ext(name) != ".jar" && !strings.HasPrefix(name, ".") {
			return fmt.Errorf("the folder %q contains %q, which is not a library: move it, or set SFC_ENGINES to another folder", dir, name)
		}
	}
	return err
}

// colors matches the escape sequences that some versions of Maven write even in batch mode.
var colors = regexp.MustCompile(`\x1b\[[0-9;]*m`)

// maven runs Maven in the folder work to copy the dependencies of a pom file to the folder to.
func maven(ctx context.Context, pom []byte, work, to string) error {
	if err := os.WriteFile(filepath.Join(work, "pom.xml"), pom, 0o644); err != nil {
		return err
	}
	cmd := exec.CommandContext(ctx, "mvn", "-q", "-B", "dependency:copy-dependencies", "-DincludeScope=runtime", "-DoutputDirectory="+to)
	cmd.Dir = work
	cmd.WaitDelay = time.Second // its children may keep the output open
	out, err := cmd.CombinedOutput()
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case err != nil:
		return fmt.Errorf("mvn has failed (%w): correct the cause, and run `sfc engines fetch` again\n%s", err, bytes.TrimSpace(colors.ReplaceAll(out, nil)))
	case len(jars(to)) == 0:
		return errors.New("mvn has written no libraries: check its settings, and run `sfc engines fetch` again")
	}
	return nil
}

// sameJars reports whether two folders have libraries with the same names and contents.
func sameJars(a, b string) bool {
	return slices.EqualFunc(jars(a), jars(b), func(inA, inB string) bool {
		x, errA := os.ReadFile(filepath.Join(a, inA))
		y, errB := os.ReadFile(filepath.Join(b, inB))
		return inA == inB && errA == nil && errB == nil && bytes.Equal(x, y)
	})
}

// replace renames the folder fresh to dir, after it has renamed an existing dir to old. If it fails, dir is as before.
func replace(dir, fresh, old string) error {
	if err := os.Rename(dir, old); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	err := os.Rename(fresh, dir)
	if err != nil {
		_ = os.Rename(old, dir) // there may be none
	}
	return err
}
