// This file builds bundles with the Go compiler.

package module

import (
	"bytes"
	"context"
	"encoding/json"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/mod/module"
)

// Build builds the main package in the folder dir of a bundle, a Go module that sfc has generated. It writes the
// executable to exe, and returns the output of the Go command.
//
// Everything that the bundle imports is compiled with the usual flags, so that the build cache has it already if sfc was built on this
// machine. The bundle itself gets no debug information, which would take a tenth of the time for the compiler, and nearly half of it for the
// linker.
func Build(ctx context.Context, dir, exe string) ([]byte, error) {
	return BuildFunc(ctx, dir, exe, nil)
}

// BuildFunc is like Build, and calls compiling as [BuildQuicklyFunc] does.
func BuildFunc(ctx context.Context, dir, exe string, compiling func(pkg string)) ([]byte, error) {
	return build(ctx, dir, exe, "-dwarf=false", compiling)
}

// BuildQuickly is like Build, but saves a quarter of the compiler's time. The program is slower, because the compiler does not inline its
// functions.
func BuildQuickly(ctx context.Context, dir, exe string) ([]byte, error) {
	return BuildQuicklyFunc(ctx, dir, exe, nil)
}

// BuildQuicklyFunc is like BuildQuickly, and calls compiling with the import path of each package when the compiler starts on it. It does not
// call it for packages that are in the build cache. compiling may be nil.
func BuildQuicklyFunc(ctx context.Context, dir, exe string, compiling func(pkg string)) ([]byte, error) {
	return build(ctx, dir, exe, "-dwarf=false -l", compiling)
}

// BuildForDebugging is like [BuildFunc], with debug information, and without optimizations in the bundle.
func BuildForDebugging(ctx context.Context, dir, exe string, compiling func(pkg string)) ([]byte, error) {
	return build(ctx, dir, exe, debugFlags, compiling)
}

const debugFlags = "-N -l"

// build builds a bundle with flags for the compiler, which hold only for the packages of the bundle.
func build(ctx context.Context, dir, exe, flags string, compiling func(pkg string)) ([]byte, error) {
	out, err := buildOnce(ctx, dir, exe, flags, compiling)
	if err != nil && settle(ctx, dir, out) {
		return buildOnce(ctx, dir, exe, flags, compiling)
	}
	return out, err
}

func buildOnce(ctx context.Context, dir, exe, flags string, compiling func(pkg string)) ([]byte, error) {
	root, overlay, err := inOneFolder(dir)
	if err != nil {
		return nil, err
	}
	defer os.Remove(overlay)
	self, _ := debug.ReadBuildInfo()
	args := append(sharedTags(ctx, self), "-v="+strconv.FormatBool(compiling != nil), "-overlay", overlay, "-gcflags=./...="+flags, "-ldflags=-w="+strconv.FormatBool(flags != debugFlags), "-o", exe, ".")
	cmd := goCommand(ctx, root, "build", args...)
	if os.Getenv("GOGC") == "" && os.Getenv("GOMEMLIMIT") == "" { // the compiler spends a quarter of its time on garbage collection otherwise
		cmd.Env = append(cmd.Env, collectorFor(dir)...)
	}
	if compiling == nil {
		return cmd.CombinedOutput()
	}
	out := &verboseOutput{compiling: compiling}
	cmd.Stdout, cmd.Stderr = out, out
	err = cmd.Run()
	return append(out.messages, out.partial...), err
}

// collectorFor returns the settings of the garbage collector for building the bundle in dir. The compiler needs some hundred bytes for each byte of a
// package, and would collect all the time if that came close to its limit.
func collectorFor(dir string) []string {
	const large = 2 << 20
	var size int64
	files, _ := fs.Glob(os.DirFS(dir), "*/*.go") // the pattern is valid
	for _, name := range files {
		if info, err := os.Stat(filepath.Join(dir, name)); err == nil {
			size += info.Size()
		}
	}
	if size > large {
		return []string{"GOGC=200"}
	}
	return []string{"GOGC=off", "GOMEMLIMIT=1GiB"}
}

// withoutC is the build tag with which Pebble omits a C library for a compression that sfc does not use.
const withoutC = "pebblegozstd"

// sharedTags returns the flag for the tag withoutC if the executable self was built with it, because the build cache then has Pebble in that form.
// It returns nothing if the flag would override tags in GOFLAGS.
func sharedTags(ctx context.Context, self *debug.BuildInfo) []string {
	if self == nil || !slices.Contains(self.Settings, debug.BuildSetting{Key: "-tags", Value: withoutC}) {
		return nil
	}
	if flags, err := exec.CommandContext(ctx, "go", "env", "GOFLAGS").Output(); err != nil || bytes.Contains(flags, []byte("-tags")) {
		return nil
	}
	return []string{"-tags=" + withoutC}
}

// verboseOutput splits the output of go build -v into import paths and messages.
type verboseOutput struct {
	compiling func(pkg string) // receives the import paths
	messages  []byte           // all other lines
	partial   []byte           // the last line, until it is complete
}

func (o *verboseOutput) Write(p []byte) (int, error) {
	o.partial = append(o.partial, p...)
	for {
		line, rest, complete := bytes.Cut(o.partial, []byte("\n"))
		if !complete {
			return len(p), nil
		}
		if module.CheckImportPath(string(line)) == nil {
			o.compiling(string(line))
		} else {
			o.messages = append(append(o.messages, line...), '\n')
		}
		o.partial = rest
	}
}

// inOneFolder returns the folder root, which is the same for all bundles, and the name of a new file that tells the Go command, as its flag
// -overlay, to find the files of dir there. The build cache depends on the names of folders. So it serves a bundle again after that was
// written to another one, as tests do.
func inOneFolder(dir string) (root, overlay string, err error) {
	if dir, err = filepath.Abs(dir); err != nil {
		return "", "", err
	}
	cache, err := os.UserCacheDir()
	if err != nil || os.MkdirAll(filepath.Join(cache, "sfc", "bundle"), 0o777) != nil {
		cache = os.TempDir()
	}
	root = filepath.Join(cache, "sfc", "bundle")
	if err := os.MkdirAll(root, 0o777); err != nil {
		return "", "", err
	}
	replace := map[string]string{}
	err = filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err == nil && d.Type().IsRegular() {
			replace[root+strings.TrimPrefix(path, dir)] = path
		}
		return err
	})
	if err != nil {
		return "", "", err
	}
	f, err := os.CreateTemp("", "sfc-overlay-*.json")
	if err != nil {
		return "", "", err
	}
	defer f.Close()
	return root, f.Name(), json.NewEncoder(f).Encode(map[string]any{"Replace": replace})
}

// goCommand returns a command that runs go with the given verb in the folder dir of a generated module. It ignores go.work files, and the
// flags -mod and -modfile in GOFLAGS, which are meant for the user's module. The command line overrides them whether they come from the
// environment or from `go env -w`.
func goCommand(ctx context.Context, dir, verb string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, "go", append([]string{verb, "-mod=readonly", "-modfile="}, args...)...)
	cmd.Dir = dir
	cmd.Env = append(os.Environ(), "GOWORK=off")
	return cmd
}
