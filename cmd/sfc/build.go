// This file generates bundles and builds them.

package main

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/backends"
	"github.com/stateful-entities/sfc/backends/gateway"
	"github.com/stateful-entities/sfc/internal/base/folder"
	"github.com/stateful-entities/sfc/internal/base/near"
	"github.com/stateful-entities/sfc/internal/base/progress"
	"github.com/stateful-entities/sfc/internal/compile/diag"
	"github.com/stateful-entities/sfc/internal/deploy/option"
	"github.com/stateful-entities/sfc/internal/project/module"
	"github.com/stateful-entities/sfc/ir"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
)

// lower generates the bundle of the program for a target: a Go module with a main package.
func (s *source) lower(target backends.Backend) (*backends.Bundle, error) {
	own, err := s.fits(target)
	if err != nil {
		return nil, err
	}
	o := s.options(target)
	if len(s.program.Outside) > 0 {
		o.Module, o.GoMod, o.GoSum, err = module.LinkedBundle(s.module, own)
	} else {
		o.Module = module.BundlePath
		o.GoMod, o.GoSum, err = module.Bundle(s.module, own, s.usesLibraries())
	}
	if err != nil {
		return nil, err
	}
	bundle, err := target.Lower(s.program, o)
	if err != nil {
		return nil, err
	}
	return bundle, s.addSource(bundle)
}

// lowerLibrary generates the program for a target as a package that other code can import. dir is the folder for the
// package, in the user's module.
func (s *source) lowerLibrary(target backends.Backend, dir string) (*backends.Bundle, error) {
	own, err := s.fits(target)
	if err != nil {
		return nil, err
	}
	o := s.options(target)
	if o.Library, err = module.Library(dir, own); err != nil {
		return nil, diag.List{diag.New("SF3004", diag.Position{}, "%v", err).
			WithHelp("a library is a package of a module that requires sfc: name a folder in one")}
	}
	return target.Lower(s.program, o)
}

// fits checks that a target can run the program and that all options are valid. It returns sfc's own module, which the
// generated code imports.
func (s *source) fits(target backends.Backend) (*module.Module, error) {
	if err := backends.Check(s.program, target, targets()); err != nil {
		return nil, diag.List{diag.New("SF3002", diag.Position{}, "%v", err)}
	}
	if err := s.checkOptions(); err != nil {
		return nil, err
	}
	return module.Runtime(os.Getenv("SFC_MODULE"))
}

func (s *source) options(target backends.Backend) backends.Options {
	o := backends.Options{
		Tool: "sfc " + module.Version(), Limits: runner.Limits(s.config.Limits), Target: s.config.Targets[target.Name()],
		Outside: map[string]gateway.Outside{}, Traces: s.traces, Webhooks: s.webhooks,
	}
	if s.debug {
		o.Sources = filepath.ToSlash(filepath.Dir(s.work()))
	}
	if name := option.Replicate.Name; target.Name() == nativeTarget && !s.replication {
		o.Target = option.Unreplicated(o.Target) // a test must not write to the log that sfc.yaml names
	} else if target.Name() == nativeTarget && o.Target[name] == "" {
		o.Target = maps.Collect(maps.All(o.Target))
		o.Target[name] = "false" // which links it
	}
	if option.Targets[target.Name()].Find(option.Archive.Name) != nil {
		o.S3, o.Target = s.s3, maps.Clone(o.Target)
		if !s.archives { // nor to the archive
			for _, x := range append(option.Set{option.Archive.Option}, option.ArchiveStart...) {
				delete(o.Target, x.Name)
			}
		}
	}
	for path, x := range s.config.Outside {
		of := map[string]execution.Retries{}
		for name, r := range x.Functions {
			of[name] = execution.Retries(r)
		}
		o.Outside[path] = gateway.Outside{Timeout: x.Timeout, Parallel: x.Parallel, Retries: execution.Retries(x.Retries), RetriesOf: of}
	}
	return o
}

// setOptions sets options of a target. They take precedence over those in sfc.yaml.
func (s *source) setOptions(target backends.Backend, options map[string]string) {
	all := map[string]map[string]string{target.Name(): {}}
	maps.Copy(all, s.config.Targets)
	all[target.Name()] = maps.Collect(maps.All(all[target.Name()])) // a copy that is never nil
	maps.Copy(all[target.Name()], options)
	s.config.Targets = all
}

// checkOptions returns an error if sfc.yaml has an unknown target or option, or a value that the target refuses.
func (s *source) checkOptions() error {
	for _, name := range sortedNames(s.config.Targets) {
		to, err := target(name)
		if err != nil {
			return placed(err, s.config.Place("targets", name))
		}
		for _, option := range sortedNames(s.config.Targets[name]) {
			if !slices.Contains(to.Options(), option) {
				return diag.List{diag.New("SF3003", s.config.Place("targets", name, option), "target %s has no option %q%s", name, option, near.Hint(option, to.Options()))}
			}
			if err := checkOption(name, option, s.config.Targets[name][option]); err != nil {
				return diag.List{diag.New("SF1003", s.config.Place("targets", name, option), "%v", err)}
			}
		}
	}
	return nil
}

// placed returns the diagnostics in err. A diagnostic without a position gets the one in the parameter at.
func placed(err error, at diag.Position) error {
	l := diag.Of(err)
	for _, d := range l {
		if d.Pos == (diag.Position{}) {
			d.Pos = at
		}
	}
	return l
}

// usesLibraries reports whether the program calls packages outside of the standard library. Their import paths have a dot
// in the first element, as in golang.org/x/text.
func (s *source) usesLibraries() bool {
	return slices.ContainsFunc(s.program.Externs, func(x *ir.Extern) bool {
		first, _, hasMore := strings.Cut(strings.TrimPrefix(x.Name, "go:"), "/")
		return hasMore && strings.Contains(first, ".")
	})
}

// stamp is the name of a file in the folder of the generated code. It contains the fingerprint of the code from which the
// executable was built.
const stamp = ".built"

// build generates the program for a target in a folder in .sfc, compiles it, and returns the path of the executable. If
// the generated code has not changed since it was last compiled, build does not compile it again. Several processes may call build at the
// same time.
func (s *source) build(ctx context.Context, target backends.Backend, talk io.Writer) (string, error) {
	return s.buildIn(ctx, s.bundleDir(target), target, talk)
}

// buildIn is like build, and uses the folder dir.
func (s *source) buildIn(ctx context.Context, dir string, target backends.Backend, talk io.Writer) (string, error) {
	s.traces, _ = gateway.TracesWanted() // the program has the same environment, and reports an error in it
	done := progress.IfSlow(talk, "sfc: generating the code of "+s.program.ID)
	bundle, err := s.lower(target)
	done()
	if err != nil {
		return "", err
	}
	if err := s.makeWork(); err != nil {
		return "", err
	}
	lock, err := folder.WaitLock(ctx, dir+".lock")
	if err != nil {
		return "", err
	}
	defer lock.Close()
	if err := bundle.Write(dir); err != nil {
		return "", err
	}
	exe := filepath.Join(dir, "bin", s.program.Name)
	if runtime.GOOS == "windows" {
		exe += ".exe"
	}
	sum, compile := fingerprint(bundle), module.BuildFunc
	if s.debug {
		sum, compile = sum+" debug", module.BuildForDebugging
	} else if s.quick {
		sum, compile = sum+" quick", module.BuildQuicklyFunc
	}
	current := built(dir, exe, sum)
	if current && !module.LinksFolders(bundle.Files["go.mod"]) { // the Go command knows whether code in other folders has changed
		return exe, nil
	}
	what := fmt.Sprintf("sfc: compiling %s for %s in %s", s.program.ID, target.Name(), relative(dir))
	if _, err := os.Stat(exe); err != nil {
		what += " (the first time takes longest)"
	}
	// Without the stamp, an executable counts as out of date. So one that is written just before sfc is killed is not taken for an older one.
	if err := os.Remove(filepath.Join(dir, stamp)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return "", err
	}
	if !current {
		_ = os.Remove(exe) // it may be a part that an interrupted build has left, which the Go command would take for the whole
	}
	work := progress.Start(talk, what, progress.Count("packages so far"))
	err = goBuild(ctx, func(ctx context.Context, dir, exe string) ([]byte, error) {
		return compile(ctx, dir, exe, func(string) { work.Add(1) })
	}, dir, exe)
	work.Stop()
	if err != nil {
		return "", err
	}
	return exe, os.WriteFile(filepath.Join(dir, stamp), []byte(sum), 0o644)
}

func (s *source) bundleDir(target backends.Backend) string {
	return filepath.Join(s.work(), s.name(), target.Name())
}

// built reports whether the executable exists and was built from code with the fingerprint sum.
func built(dir, exe, sum string) bool {
	before, err := os.ReadFile(filepath.Join(dir, stamp))
	if err != nil || string(before) != sum {
		return false
	}
	_, err = os.Stat(exe)
	return err == nil
}

// fingerprint returns a hash of the generated files. If sfc's own module is a local checkout, the hash also depends on
// the files of that checkout.
func fingerprint(b *backends.Bundle) string {
	h := sha256.New()
	for _, name := range slices.Sorted(maps.Keys(b.Files)) {
		fmt.Fprintf(h, "%q %d\n", name, len(b.Files[name]))
		h.Write(b.Files[name])
	}
	if own, err := module.Runtime(os.Getenv("SFC_MODULE")); err == nil && own.Version == "" {
		fmt.Fprintf(h, "%s", module.Changed(module.Sources(own.Dir)))
	}
	return hex.EncodeToString(h.Sum(nil))
}

// goBuild compiles the generated Go module in the folder dir, and writes the executable to exe. The error contains the
// output of the Go compiler. build is [module.Build] or [module.BuildQuickly].
func goBuild(ctx context.Context, build func(ctx context.Context, dir, exe string) ([]byte, error), dir, exe string) error {
	out, err := build(ctx, dir, exe)
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if _, rest, found := strings.Cut(string(out), "ambiguous import: found package "); found && err != nil {
		pkg, _, _ := strings.Cut(rest, " ")
		return fmt.Errorf("package %q is also in a module that sfc needs, and Go cannot link both: give its module a path of your own, in go.mod, sfc.yaml and the imports", pkg)
	}
	if err != nil {
		text := bytes.TrimSpace(out)
		return diag.List{diag.New("SF9001", diag.Position{}, "the Go compiler refuses the generated code in %s: %v\n%s", relative(dir), err, text)}
	}
	return nil
}

// relative returns path relative to the current folder. If path is not below that folder, relative returns it unchanged.
func relative(path string) string {
	dir, err := os.Getwd()
	if err != nil {
		return path
	}
	short, err := filepath.Rel(dir, path)
	if err != nil || strings.HasPrefix(short, "..") {
		return path
	}
	return short
}
