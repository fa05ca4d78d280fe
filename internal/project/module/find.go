// This file finds the user's module and sfc's own module.

// Package module generates the go.mod and go.sum of a bundle from two modules: the user's and sfc's own. It also
// reads sfc.yaml, the configuration file next to the user's go.mod.
//
// A bundle is the Go module that sfc generates for a program and a target.
package module

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"strings"

	"golang.org/x/mod/modfile"
)

// Path is the path of sfc's own module.
const Path = "github.com/stateful-entities/sfc"

// A Module is a module on disk.
type Module struct {
	Dir     string // absolute path
	Path    string
	Version string // "" for a checkout
	File    *modfile.File
	Sum     []byte // contents of go.sum
}

// Find returns the module that contains a folder. If there is none, the error wraps fs.ErrNotExist.
func Find(dir string) (*Module, error) {
	start, err := filepath.Abs(dir)
	if err != nil {
		return nil, err
	}
	for dir = start; ; dir = filepath.Dir(dir) {
		m, err := read(dir)
		if !errors.Is(err, fs.ErrNotExist) {
			return m, err
		}
		if dir == filepath.Dir(dir) {
			return nil, fmt.Errorf("no go.mod in %s or above: %w", start, fs.ErrNotExist)
		}
	}
}

// read returns the module whose go.mod is in dir.
func read(dir string) (*Module, error) {
	name := filepath.Join(dir, "go.mod")
	text, err := os.ReadFile(name)
	if err != nil {
		return nil, err
	}
	file, err := modfile.Parse(name, text, nil)
	if err != nil {
		return nil, err
	}
	if file.Module == nil {
		return nil, fmt.Errorf("%s has no module line", name)
	}
	sum, err := os.ReadFile(filepath.Join(dir, "go.sum"))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	return &Module{Dir: dir, Path: file.Module.Mod.Path, File: file, Sum: sum}, nil
}

// Runtime returns sfc's own module, which generated code imports. override is the value of SFC_MODULE. If it is not
// empty, Runtime returns the module in that folder. Otherwise it returns the checkout from which this program was built
// or, if that no longer exists, the released version of this program.
func Runtime(override string) (*Module, error) {
	if override != "" {
		m, err := read(override)
		if err != nil {
			return nil, fmt.Errorf("SFC_MODULE=%s: %w", override, err)
		}
		if m.Path != Path {
			return nil, fmt.Errorf("SFC_MODULE=%s is module %s, not %s", override, m.Path, Path)
		}
		m.Dir, err = filepath.Abs(m.Dir)
		return m, err
	}
	if m := checkout(); m != nil {
		return m, nil
	}
	version := builtVersion()
	if version == "" {
		return nil, errors.New("this sfc is no release, and the folder that it was built from is gone: set SFC_MODULE to a checkout of " + Path)
	}
	m, err := Released(Path, version)
	if err != nil {
		return nil, fmt.Errorf("%w (SFC_MODULE names a checkout to use instead)", err)
	}
	return m, nil
}

// checkout returns the module that contains this source file. It returns nil if the folder of the module no longer
// exists. It also returns nil if the file is in the module cache, because [Released] describes such a module better.
func checkout() *Module {
	_, file, _, ok := runtime.Caller(0)
	if !ok || !filepath.IsAbs(file) || strings.Contains(filepath.ToSlash(file), Path+"@") {
		return nil
	}
	m, err := read(filepath.Join(filepath.Dir(file), "..", "..", ".."))
	if err != nil || m.Path != Path {
		return nil
	}
	return m
}

// Version returns the version of this program: a release, a pseudo-version, or "devel".
func Version() string {
	if v := builtVersion(); v != "" {
		return v
	}
	return "devel"
}

func builtVersion() string {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return ""
	}
	return versionOf(info)
}

// versionOf returns the version of sfc's own module in a program, such as v1.2.0. It returns "" if the module proxy does
// not have the exact source: if the program was built from a checkout with changes, or with a replaced module. The module
// may be the main module of the program, as with `go install`, or a dependency, as with `go tool sfc`.
func versionOf(info *debug.BuildInfo) string {
	for _, m := range append([]*debug.Module{&info.Main}, info.Deps...) {
		if m.Path != Path {
			continue
		}
		if m.Replace != nil || m.Version == "(devel)" || strings.HasSuffix(m.Version, "+dirty") {
			return ""
		}
		return m.Version
	}
	return ""
}

// Released returns a released version of a module. The Go command downloads it if it is not in the module cache.
func Released(path, version string) (*Module, error) {
	cmd := exec.Command("go", "mod", "download", "-json", path+"@"+version)
	cmd.Dir = os.TempDir() // outside any module
	out, err := cmd.Output()
	var info struct{ Dir, Sum, GoModSum, Error string }
	if json.Unmarshal(out, &info) != nil || info.Dir == "" {
		return nil, fmt.Errorf("cannot get %s@%s: %v %s", path, version, err, info.Error)
	}
	m, err := read(info.Dir)
	if err != nil {
		return nil, err
	}
	m.Version = version
	m.Sum = fmt.Appendf(m.Sum, "%s %s %s\n%s %s/go.mod %s\n", path, version, info.Sum, path, version, info.GoModSum)
	return m, nil
}
