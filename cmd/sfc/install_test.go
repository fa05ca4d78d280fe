// This file installs a version of sfc with go install, and uses it without a checkout.

//go:build unix

package main

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/mod/modfile"
	gomodule "golang.org/x/mod/module"
	"golang.org/x/mod/zip"

	"github.com/stateful-entities/sfc/internal/base/folder"
	"github.com/stateful-entities/sfc/internal/deploy/child"
	"github.com/stateful-entities/sfc/internal/project/module"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

// TestInstall uses a module cache of its own, which each way of installing finds without sfc in it. The build cache depends on the paths of
// sources, so that module cache has a fixed path: the dependencies are compiled once per machine, and sfc once for both ways.
func TestInstall(t *testing.T) {
	sample.Heavy(t)
	cache, err := os.UserCacheDir()
	require.NoError(t, err)
	modules := filepath.Join(cache, "sfc", "install-test", "mod")
	lock, err := folder.WaitLock(t.Context(), modules+".lock")
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, lock.Close()) })
	source, version := copyRelease(t)

	t.Run("proxy", func(t *testing.T) {
		u := newInstaller(t, modules)
		u.env = append(u.env, "GOPROXY=file://"+writeProxy(t, source, version)+","+u.dependencies)
		u.installAndUse(version)
	})
	t.Run("git", func(t *testing.T) {
		u := newInstaller(t, modules)
		u.run(source, "git", "init", "--quiet")
		u.run(source, "git", "add", "--force", ".")
		u.run(source, "git", "-c", "user.name=test", "-c", "user.email=test@example.com", "commit", "--quiet", "--message=Release")
		u.run(source, "git", "tag", version)
		u.run(source, "git", "config", "--global", "url.file://"+source+".insteadOf", "https://"+module.Path)
		u.env = append(u.env, "GOPRIVATE="+module.Path)
		u.installAndUse(version)
	})
}

// copyRelease copies the files of this checkout that belong to the module to a new folder. The version is a hash of them, because the Go
// command keeps an index of each version in the build cache. Tests do not count, so that a change to one does not compile sfc again.
func copyRelease(t *testing.T) (dir, version string) {
	checkout, err := filepath.Abs(filepath.Join("..", ".."))
	require.NoError(t, err)
	u := installer{t: t, env: os.Environ()}
	empty := t.TempDir() // a repository that serves to apply .gitignore, since the checkout need not be one
	u.run(empty, "git", "init", "--quiet")
	names := u.run(checkout, "git", "--git-dir", filepath.Join(empty, ".git"), "--work-tree", checkout, "ls-files", "-z", "--others", "--exclude-standard")
	dir, hash := t.TempDir(), sha256.New()
	for name := range strings.SplitSeq(strings.TrimSuffix(names, "\x00"), "\x00") {
		info, err := os.Lstat(filepath.Join(checkout, name))
		require.NoError(t, err)
		if !info.Mode().IsRegular() {
			continue
		}
		text, err := os.ReadFile(filepath.Join(checkout, name))
		require.NoError(t, err)
		writeWithFolder(t, filepath.Join(dir, name), text)
		if !strings.HasSuffix(name, "_test.go") {
			hash.Write(fmt.Appendf(nil, "%q %x\n", name, sha256.Sum256(text)))
		}
	}
	return dir, fmt.Sprintf("v0.0.1-test-%x", hash.Sum(nil)[:8])
}

// writeProxy returns a new folder that is a module proxy for one version of the module in source.
func writeProxy(t *testing.T, source, version string) string {
	var archive bytes.Buffer
	require.NoError(t, zip.CreateFromDir(&archive, gomodule.Version{Path: module.Path, Version: version}, source))
	mod, err := os.ReadFile(filepath.Join(source, "go.mod"))
	require.NoError(t, err)
	proxy := t.TempDir()
	for name, text := range map[string][]byte{
		"list": []byte(version + "\n"), version + ".info": fmt.Appendf(nil, `{"Version":%q}`, version), version + ".mod": mod, version + ".zip": archive.Bytes(),
	} {
		writeWithFolder(t, filepath.Join(proxy, module.Path, "@v", name), text)
	}
	return proxy
}

func writeWithFolder(t *testing.T, name string, text []byte) {
	require.NoError(t, os.MkdirAll(filepath.Dir(name), 0o755))
	require.NoError(t, os.WriteFile(name, text, 0o644))
}

// An installer is a user who has no checkout, no network, and no settings for Go, git or sfc.
type installer struct {
	t            *testing.T
	home         string
	env          []string
	dependencies string // URL of a module proxy with the modules of the real module cache
}

// newInstaller returns a user whose module cache is the folder modules. It has links to all of the real module cache, except sfc's own module.
func newInstaller(t *testing.T, modules string) *installer {
	u := &installer{t: t, home: t.TempDir(), env: os.Environ()}
	paths := strings.Split(u.run(".", "go", "env", "GOMODCACHE", "GOCACHE", "GOROOT"), "\n")
	shared, builds, root := paths[0], paths[1], paths[2]
	downloads := filepath.Join("cache", "download")
	u.dependencies = "file://" + filepath.Join(shared, downloads)

	removeModules(t, modules) // a test that was killed has left them
	t.Cleanup(func() { removeModules(t, modules) })
	host, owner := filepath.Split(filepath.Dir(module.Path))
	for _, dir := range []string{"", downloads} {
		linkEntries(t, filepath.Join(shared, dir), filepath.Join(modules, dir), "cache", filepath.Clean(host))
		linkEntries(t, filepath.Join(shared, dir, host), filepath.Join(modules, dir, host), owner)
	}

	u.env = []string{
		"PATH=" + filepath.Join(root, "bin") + ":" + os.Getenv("PATH"), "HOME=" + u.home, "TMPDIR=" + t.TempDir(),
		"GOBIN=" + filepath.Join(u.home, "bin"), "GOMODCACHE=" + modules, "GOCACHE=" + builds,
		"GOPROXY=" + u.dependencies, "GOSUMDB=off", "GOTOOLCHAIN=local", "GIT_CONFIG_NOSYSTEM=1", "GIT_ALLOW_PROTOCOL=file",
		"CGO_ENABLED=0", "GOGC=400", // both shorten the builds
	}
	u.run(u.home, "go", "telemetry", "off") // or a process would write to the home folder while the test removes it
	return u
}

// linkEntries creates the folder to, with a symbolic link to each entry of the folder from, apart from those in except.
func linkEntries(t *testing.T, from, to string, except ...string) {
	entries, err := os.ReadDir(from)
	require.NoError(t, err)
	require.NoError(t, os.MkdirAll(to, 0o755))
	for _, e := range entries {
		if !slices.Contains(except, e.Name()) {
			require.NoError(t, os.Symlink(filepath.Join(from, e.Name()), filepath.Join(to, e.Name())))
		}
	}
}

// removeModules removes a module cache, whose folders are read-only. It does not follow links.
func removeModules(t *testing.T, dir string) {
	_ = filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error { // RemoveAll reports what matters
		if err != nil || !d.IsDir() {
			return err
		}
		return os.Chmod(path, 0o755)
	})
	require.NoError(t, os.RemoveAll(dir))
}

func (u *installer) command(dir, name string, args ...string) *exec.Cmd {
	cmd := exec.Command(name, args...)
	cmd.Dir, cmd.Stderr = dir, &child.Tail{}
	cmd.Env = append(slices.Clone(u.env), "PWD="+dir)
	return cmd
}

// run runs a command in dir, and returns its standard output.
func (u *installer) run(dir, name string, args ...string) string {
	u.t.Helper()
	cmd, start := u.command(dir, name, args...), time.Now()
	out, err := cmd.Output()
	require.NoError(u.t, err, "%s\n%s%s", cmd, out, cmd.Stderr)
	if took := time.Since(start); took > time.Second {
		u.t.Logf("%s: %v", cmd, took.Round(time.Second))
	}
	return string(out)
}

// installAndUse installs a version of sfc, and creates, runs and compiles a program with it.
func (u *installer) installAndUse(version string) {
	t, sfc, program := u.t, filepath.Join(u.home, "bin", "sfc"), filepath.Join(u.home, "bank")
	u.run(u.home, "go", "install", "-ldflags=-w", module.Path+"/cmd/sfc@"+version)
	require.Contains(t, u.run(u.home, sfc, "version"), "sfc "+version+" ")
	u.run(u.home, sfc, "init", "bank")

	server := u.command(program, sfc, "run", "--listen", "127.0.0.1:0")
	out, err := server.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, server.Start())
	stop := func() { _ = server.Process.Signal(os.Interrupt) } // it may have ended
	defer time.AfterFunc(patience, stop).Stop()
	defer func() {
		stop()
		require.NoError(t, server.Wait(), "sfc run: %s", server.Stderr)
	}()
	line, err := bufio.NewReader(out).ReadString('\n')
	require.NoError(t, err)
	endpoint := strings.TrimSpace(strings.TrimPrefix(line, "listening on "))
	require.Contains(t, u.run(program, sfc, "call", "--endpoint", endpoint, "NewAccount", "alice", "100"), "alice")

	for _, target := range []string{"statefun", "beam"} {
		bundle := filepath.Join(u.home, target)
		u.run(program, sfc, "compile", "--target="+target, "-o", bundle)
		m, err := module.Find(bundle)
		require.NoError(t, err)
		required := each(m.File.Require, func(r *modfile.Require) string { return r.Mod.String() })
		require.Contains(t, required, module.Path+"@"+version)
		require.Empty(t, m.File.Replace)
		u.run(bundle, "go", "list", "-deps", "./...") // finds all packages and checksums, in a fraction of the time of a build
	}
}
