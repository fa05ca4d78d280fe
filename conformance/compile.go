// This file compiles the suite's programs to the IR, and caches the results.

package conformance

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"

	"golang.org/x/sync/errgroup"

	"github.com/stateful-entities/sfc/conformance/internal/cache"
	"github.com/stateful-entities/sfc/frontend"
	"github.com/stateful-entities/sfc/internal/base/scratch"
	"github.com/stateful-entities/sfc/internal/project/module"
	"github.com/stateful-entities/sfc/ir"
)

// A source is the source code of a program. Besides its own packages it may import only the standard library, package sfc, and the
// modules that sfc requires.
type source struct {
	folder string            // of its package, in the module
	files  map[string]string // contents by path relative to the folder
}

// key returns the cache key for the IR of s. inputs is the result of [commonInputs].
func (s source) key(inputs string) cache.Key {
	all := []string{"ir", inputs, os.Getenv("SFC_DEBUG"), s.folder}
	for _, name := range slices.Sorted(maps.Keys(s.files)) {
		all = append(all, name, s.files[name])
	}
	return cache.NewKey(all...)
}

// batchSize is the number of programs that the frontend loads together. Larger batches save little time, and progress stalls while they load.
const batchSize = 32

// compileSources compiles programs in a module with the given path, unless the cache has their IR. The results are by folder. refused has
// the errors of those that cannot be compiled, which are not cached. compileSources calls done once for each program, from any goroutine.
func compileSources(ctx context.Context, c *cache.Cache, path string, sources []source, done func()) (programs map[string]*ir.Program, refused map[string]error, err error) {
	folder, err := scratch.New("", tempPrefix)
	if err != nil {
		return nil, nil, err
	}
	defer func() { _ = folder.Remove() }() // or else a later run removes it
	dir := folder.Path
	if err := writeModule(dir, path); err != nil {
		return nil, nil, err
	}
	inputs := commonInputs(dir)
	if inputs == "" {
		c = nil
	}
	var guard sync.Mutex
	programs, refused = map[string]*ir.Program{}, map[string]error{}
	finish := func(s source, p *ir.Program, err error) {
		guard.Lock()
		defer guard.Unlock()
		if err != nil {
			refused[s.folder] = fmt.Errorf("./%s: %w", s.folder, err)
		} else {
			programs[s.folder] = p
		}
		done()
	}
	var group errgroup.Group
	group.SetLimit(runtime.GOMAXPROCS(0))
	for batch := range slices.Chunk(sources, batchSize) {
		group.Go(func() error {
			var missed []source
			for _, s := range batch {
				if p := cachedIR(c, s.key(inputs)); p != nil {
					finish(s, p, nil)
				} else {
					missed = append(missed, s)
				}
			}
			entries := map[cache.Key][]byte{}
			err := runFrontend(ctx, dir, missed, func(s source, p *ir.Program, err error) {
				if err == nil {
					if text, err := ir.Encode(p, ir.JSON); err == nil {
						entries[s.key(inputs)] = text
					}
				}
				finish(s, p, err)
			})
			if len(entries) > 0 && commonInputs(dir) == inputs { // an input may have been edited meanwhile
				c.Put(entries)
			}
			return err
		})
	}
	err = group.Wait()
	return programs, refused, err
}

// cachedIR returns a program from the cache, or nil.
func cachedIR(c *cache.Cache, key cache.Key) *ir.Program {
	text, found := c.Get(key)
	if !found {
		return nil
	}
	p, err := ir.Decode(text, "program.ir.json")
	if err != nil {
		return nil
	}
	return p
}

// runFrontend writes programs to the module in dir, compiles them, and calls finish with the result for each.
func runFrontend(ctx context.Context, dir string, sources []source, finish func(source, *ir.Program, error)) error {
	if len(sources) == 0 || ctx.Err() != nil {
		return ctx.Err()
	}
	var folders []string
	for _, s := range sources {
		folders = append(folders, s.folder)
		for name, text := range s.files {
			if err := writeFile(dir, s.folder+"/"+name, []byte(text)); err != nil {
				return err
			}
		}
	}
	i := 0
	for r, err := range frontend.CompileEach(dir, folders) {
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if outsideOf(folders[i]) != nil {
			r, err = compileAlone(dir, folders[i])
		}
		if err != nil {
			finish(sources[i], nil, err)
		} else {
			finish(sources[i], r.Program, nil)
		}
		i++
	}
	return nil
}

// commonInputs returns a hash of all that the IR of a program in the module in dir depends on, besides its source:
//
//   - the frontend, which is part of this executable;
//   - the toolchain with its standard library, and the settings that select files;
//   - the modules that go.mod and go.sum pin;
//   - package sfc, which may be in a checkout, and imports no other package of it.
//
// It returns "" if an input cannot be read, or can change unnoticed: a development toolchain, an overlay, a workspace, or another
// module in a folder.
func commonInputs(dir string) string {
	compiler, err := cache.Executable()
	if err != nil {
		return ""
	}
	cmd := exec.Command("go", "env", "-json", "GOVERSION", "GOROOT", "GOOS", "GOARCH", "GOAMD64", "GOARM64", "GOEXPERIMENT", "GOFIPS140", "GOFLAGS", "GOWORK", "CGO_ENABLED")
	cmd.Dir = dir
	out, err := cmd.Output()
	var env struct{ GOVERSION, GOFLAGS, GOWORK string }
	if err != nil || json.Unmarshal(out, &env) != nil {
		return ""
	}
	if strings.Contains(env.GOVERSION, "devel") || strings.Contains(env.GOFLAGS, "-overlay") || strings.Contains(env.GOFLAGS, "-modfile") ||
		env.GOWORK != "" && env.GOWORK != "off" {
		return ""
	}
	own, err := module.Runtime(os.Getenv("SFC_MODULE"))
	if err != nil {
		return ""
	}
	entries, err := os.ReadDir(own.Dir)
	if err != nil {
		return ""
	}
	files := []string{filepath.Join(dir, "go.mod"), filepath.Join(dir, "go.sum")}
	for _, e := range entries {
		if strings.HasSuffix(e.Name(), ".go") && !strings.HasSuffix(e.Name(), "_test.go") {
			files = append(files, filepath.Join(own.Dir, e.Name()))
		}
	}
	inputs := []string{compiler, string(out), os.Getenv("GODEBUG")}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil || filepath.Base(file) == "go.mod" && module.LinksFolders(text) {
			return ""
		}
		inputs = append(inputs, filepath.Base(file), string(text))
	}
	return fmt.Sprintf("%x", cache.NewKey(inputs...))
}
