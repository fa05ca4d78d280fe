// This file passes the rewritten packages to the go command, as an overlay.

package plain

import (
	"context"
	"embed"
	"encoding/json"
	"errors"
	"fmt"
	"go/token"
	"go/types"
	"maps"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/tools/go/packages"

	"github.com/stateful-entities/sfc/internal/project/cover"
)

//go:embed world/clock.go world/error.go world/fields.go world/input.go world/memory.go world/order.go world/output.go
//go:embed world/panic.go world/process.go world/query.go world/request.go world/serve.go world/turn.go world/wait.go world/world.go
//go:embed world/arguments.go world/called.go world/final.go world/lock.go world/outside.go world/signal.go world/stack.go world/tested.go world/timer.go
var worldFiles embed.FS

// Names that are added to the user's module. They exist in the overlay only.
const (
	worldDir = "sfc_plain_world"
	mainDir  = "sfc_plain_main"
	addName  = "sfc_plain_added.go"
)

// language is the first line of the added files. It lets them use newer constructs of Go than the go.mod of the module.
const language = "//go:build go1.27\n\n"

// ownError replaces world/error.go in a module that does not depend on package sfc.
const ownError = `package world

// Error has the fields of sfc.Error.
type Error struct {
	Code, Message, Entity, Method, At, Errors, Fields string
}

func (e *Error) Error() string { return e.Code + ": " + e.Message }
`

// ownOutput is a file of package world that redirects the output of programs to stderr, so that stdout carries only
// answers. Every rewritten package imports package world, so the file takes effect before these packages are initialized.
// The overlay for tests does not contain it.
const ownOutput = `package world

import "os"

// Answers was the standard output; what programs print goes to stderr.
var Answers = takeOutput()

func takeOutput() *os.File {
	out := os.Stdout
	os.Stdout = os.Stderr
	return out
}
`

// ownQueries is a file of package world that links tests with the engine of queries.
const ownQueries = `package world

import "` + sfcPath + `/frontend/plain/queries"

func init() { FindPage = queries.Page }
`

// Options are the arguments of Build.
type Options struct {
	Dir      string                      // any folder of the module
	Patterns []string                    // the programs, as package patterns of the go command
	Out      string                      // path of the executable to write
	Outside  []string                    // import paths of packages whose functions run outside of the programs
	Stacks   map[token.Position][]string // of their frontend.Results; without these, a call may wait if a function of its type does
}

// Build writes an executable that runs one or more programs as plain Go. It reads requests from stdin and writes answers to
// stdout, in the format of world.Serve. The places of panics begin with the module's path, not with its folder. Build writes nothing to the
// user's folders. Its errors contain the output of the go command, or the errors of the packages.
func Build(ctx context.Context, o Options) error {
	s, err := load(o.Dir, false, o.Patterns, o.Outside)
	if err != nil {
		return err
	}
	s.stacks = o.Stacks
	dir, err := os.MkdirTemp("", "sfc-plain-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	v := overlay{source: s, dir: dir, Replace: map[string]string{}}
	at := s.mainFolder()
	err = errors.Join(v.rewriteAll(), v.hideTests(),
		v.add(filepath.Join(s.module.Dir, worldDir, "answers.go"), []byte(ownOutput)),
		v.add(filepath.Join(s.module.Dir, at, "main.go"), s.mainText()))
	if err != nil {
		return err
	}
	file, err := v.write()
	if err != nil {
		return err
	}
	out, err := filepath.Abs(o.Out)
	if err != nil {
		return err
	}
	// -trimpath lets the build cache serve a module again that was copied to another folder, as tests do. Without inlining and debug
	// information, the compiler needs a third less time.
	c := exec.CommandContext(ctx, "go", "build", "-trimpath", "-gcflags=./...=-dwarf=false -l", "-ldflags=-w",
		"-overlay", file, "-o", out, "./"+filepath.ToSlash(at))
	c.Dir = s.module.Dir
	if text, err := c.CombinedOutput(); err != nil {
		return fmt.Errorf("go build: %w\n%s", err, text)
	}
	return nil
}

// Overlay writes an overlay file for go test. With it, the tests of the packages run with entities, requests and rollback. The
// caller must call remove when the file is not needed any more. outside has the import paths of packages whose functions run outside of
// the program. They are called with the default timeout and retries.
func Overlay(dir string, patterns, outside []string) (file string, remove func() error, err error) {
	options := map[string]Outside{}
	for _, path := range outside {
		options[path] = Outside{}
	}
	return OverlayWith(dir, patterns, options)
}

// Outside says how tests call the functions of a package outside of the program. A zero field means the default of sfc.yaml.
type Outside struct {
	OnlyExported bool          // its unexported error types are not final
	Timeout      time.Duration // after which the context of an attempt ends
	Retries
	Functions map[string]Retries // by their names in the package; they override the fields of Retries
}

// Retries says how often a call is made that panics, or returns an error that its package does not declare.
type Retries struct {
	Attempts   int           // after which the caller gets the last error
	Backoff    time.Duration // before the second attempt; each further delay is twice as long
	MaxBackoff time.Duration // the longest delay
}

// OverlayWith is like [Overlay], with options for the packages outside of the program, by their import paths.
func OverlayWith(dir string, patterns []string, outside map[string]Outside) (file string, remove func() error, err error) {
	return OverlayBlocking(dir, patterns, outside, nil)
}

// OverlayBlocking is like [OverlayWith], and treats sends and locks as the compiler has decided. blocking is that of a frontend.Result.
func OverlayBlocking(dir string, patterns []string, outside map[string]Outside, blocking map[token.Position]bool) (file string, remove func() error, err error) {
	return OverlayStacks(dir, patterns, outside, blocking, nil)
}

// OverlayStacks is like [OverlayBlocking], and also has the transactions that the compiler has found. stacks is that of a frontend.Result.
func OverlayStacks(dir string, patterns []string, outside map[string]Outside, blocking map[token.Position]bool, stacks map[token.Position][]string) (file string, remove func() error, err error) {
	s, err := load(dir, true, patterns, slices.Sorted(maps.Keys(outside)))
	if err != nil {
		return "", nil, err
	}
	s.options, s.decided, s.stacks = outside, blocking, stacks
	return s.testOverlay()
}

// testOverlay writes the overlay for go test.
func (s *source) testOverlay() (file string, remove func() error, err error) {
	temp, err := os.MkdirTemp("", "sfc-plain-")
	if err != nil {
		return "", nil, err
	}
	remove = func() error { return os.RemoveAll(temp) }
	v := overlay{source: s, dir: temp, Replace: map[string]string{}}
	err = v.rewriteAll()
	if err == nil && s.selects {
		err = v.add(filepath.Join(s.module.Dir, worldDir, "engine.go"), []byte(language+ownQueries))
	}
	if err == nil {
		file, err = v.write()
	}
	if err != nil {
		return "", nil, errors.Join(err, remove())
	}
	return file, remove, nil
}

// An overlay is a set of files that replace or extend those on disk.
type overlay struct {
	*source
	dir     string                  // of the new files
	Replace map[string]string       // the file to use for each path; "" hides it
	edits   map[string][]cover.Edit // of the rewritten files
}

// add adds a file to the overlay.
func (v *overlay) add(path string, text []byte) error {
	to := filepath.Join(v.dir, fmt.Sprintf("%d.go", len(v.Replace)))
	v.Replace[path] = to
	return os.WriteFile(to, text, 0o600)
}

// write writes the overlay file and returns its path.
func (v *overlay) write() (file string, err error) {
	text, err := json.Marshal(cover.Overlay{Replace: v.Replace, Edits: v.edits})
	if err != nil {
		return "", err
	}
	file = filepath.Join(v.dir, "overlay.json")
	return file, os.WriteFile(file, text, 0o600)
}

// rewriteAll adds the rewritten packages to the overlay, with their added files and package world.
func (v *overlay) rewriteAll() error {
	v.findWaiting()
	v.edits = map[string][]cover.Edit{}
	worldPath := path.Join(v.module.Path, worldDir)
	wanted := map[string]bool{}
	for _, p := range v.all {
		for _, f := range p.Syntax {
			text, edits, err := v.rewrite(p, f, worldPath, wanted)
			if err != nil {
				return err
			}
			name := p.Fset.Position(f.FileStart).Filename
			v.edits[name] = edits
			if err := v.add(name, []byte(text)); err != nil {
				return err
			}
		}
	}
	for _, p := range v.all {
		if strings.HasSuffix(p.Name, "_test") || len(p.Syntax) == 0 {
			continue
		}
		text, err := v.added(p, worldPath, wanted)
		if err != nil {
			return err
		}
		folder := filepath.Dir(p.Fset.Position(p.Syntax[0].FileStart).Filename)
		if err := v.add(filepath.Join(folder, addName), text); err != nil {
			return err
		}
	}
	return v.addWorld()
}

// hideTests hides all test files from the go command. In a package main, the other files get another package clause, which
// the test files would not match.
func (v *overlay) hideTests() error {
	for _, p := range v.all {
		tests, err := filepath.Glob(filepath.Join(filepath.Dir(p.GoFiles[0]), "*_test.go"))
		if err != nil {
			return err
		}
		for _, path := range tests {
			v.Replace[path] = ""
		}
	}
	return nil
}

func (v *overlay) addWorld() error {
	files, err := worldFiles.ReadDir("world")
	if err != nil {
		return err
	}
	for _, f := range files {
		text, err := worldFiles.ReadFile("world/" + f.Name())
		if err != nil {
			return err
		}
		if f.Name() == "error.go" && !v.hasSfc {
			text = []byte(ownError)
		}
		if err := v.add(filepath.Join(v.module.Dir, worldDir, f.Name()), append([]byte(language), text...)); err != nil {
			return err
		}
	}
	return nil
}

// mainFolder returns the folder of the new package main, relative to the module. It is in the deepest folder that contains all
// programs, so that package main may import programs in internal folders.
func (s *source) mainFolder() string {
	var common []string
	for i, p := range s.roots {
		parts := strings.Split(strings.Trim(strings.TrimPrefix(p.PkgPath, s.module.Path), "/"), "/")
		if i == 0 {
			common = parts
		}
		n := 0
		for n < len(common) && n < len(parts) && common[n] == parts[n] {
			n++
		}
		common = common[:n]
	}
	return filepath.Join(filepath.Join(common...), mainDir)
}

// mainText returns the source of package main.
func (s *source) mainText() []byte {
	var b strings.Builder
	fmt.Fprintf(&b, "package main\n\nimport (\n\t\"fmt\"\n\t\"os\"\n\n\t%q\n", path.Join(s.module.Path, worldDir))
	for _, p := range s.roots {
		fmt.Fprintf(&b, "\t_ %q\n", p.PkgPath)
	}
	var sentinels strings.Builder // of the packages outside, which are not rewritten
	packages.Visit(s.roots, nil, func(p *packages.Package) {
		if !slices.Contains(s.outside, p.PkgPath) {
			return
		}
		for _, name := range p.Types.Scope().Names() {
			if v, ok := p.Types.Scope().Lookup(name).(*types.Var); ok && v.Exported() && isSentinel(v) {
				id := fmt.Sprintf("outside%d", b.Len())
				fmt.Fprintf(&b, "\t%s %q\n", id, p.PkgPath)
				fmt.Fprintf(&sentinels, "\tworld.Sentinel(%s.%s)\n", id, name)
			}
		}
	})
	b.WriteString(")\n\nfunc main() {\n" + sentinels.String() + "\terr := world.Serve(os.Stdin, world.Answers, []world.Program{\n")
	for _, p := range s.roots {
		fmt.Fprintf(&b, "\t\t{Path: %q, Packages: %#v},\n", p.PkgPath, s.program(p))
	}
	b.WriteString("\t})\n\tif err != nil {\n\t\tfmt.Fprintln(os.Stderr, err)\n\t\tos.Exit(1)\n\t}\n}\n")
	return []byte(b.String())
}
