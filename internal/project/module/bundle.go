// This file generates the go.mod and go.sum of a bundle.

package module

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/mod/modfile"
	"golang.org/x/mod/module"
	"golang.org/x/mod/semver"
)

// BundlePath is the module path of every bundle, the Go module that sfc generates for a program. All bundles can have the
// same path because no other module imports them.
const BundlePath = "sfc.bundle"

// Bundle returns the go.mod and go.sum of a bundle, the Go module that sfc generates for a program. They contain the
// requirements of own, sfc's own module. libraries says whether the program imports packages from outside the standard
// library. If it does, the files also contain the requirements and replacements of user, the user's module. user is nil
// if the program comes from an IR file.
func Bundle(user, own *Module, libraries bool) (mod, sum []byte, err error) {
	return compose(BundlePath, user, own, libraries, false)
}

// LinkedBundle is like Bundle, for a program that links with packages of the user's module. The path of the bundle's module is
// below that of the user's, so that these packages may be internal. LinkedBundle returns it, too.
func LinkedBundle(user, own *Module) (path string, mod, sum []byte, err error) {
	if user == nil {
		return "", nil, nil, errors.New("the program calls outside functions, whose Go code is not in its IR file: move the file into the Go module that has or requires their packages")
	}
	path = user.Path + "/" + BundlePath
	mod, sum, err = compose(path, user, own, true, true)
	return path, mod, sum, err
}

// Standalone returns the go.mod and go.sum of a new module with the given path. The module requires only own, sfc's own
// module, and what own requires.
func Standalone(path string, own *Module) (mod, sum []byte, err error) {
	return compose(path, nil, own, false, false)
}

// compose returns the go.mod and go.sum of a generated module. linked is set if it imports packages of the user's module.
func compose(path string, user, own *Module, libraries, linked bool) (mod, sum []byte, err error) {
	f := &modfile.File{Syntax: &modfile.FileSyntax{}}
	if err := f.AddModuleStmt(path); err != nil {
		return nil, nil, err
	}
	versions, goVersion := requires(own), goLine(own)
	sum = own.Sum
	replaces := map[module.Version]module.Version{}
	if user != nil && libraries && user.Path != Path {
		for path, v := range requires(user) {
			if semver.Compare(v, versions[path]) > 0 {
				versions[path] = v
			}
		}
		goVersion = later(goVersion, goLine(user))
		sum = append(slices.Clone(sum), user.Sum...)
		addReplaces(replaces, user)
		if linked {
			_, major, _ := module.SplitPathVersion(user.Path)
			versions[user.Path] = cmp.Or(module.PathMajorPrefix(major), "v0") + ".0.0"
			replaces[module.Version{Path: user.Path}] = module.Version{Path: user.Dir}
		}
	}
	if err := f.AddGoStmt(goVersion); err != nil {
		return nil, nil, err
	}
	delete(versions, Path)
	versions[Path] = "v0.0.0"
	if own.Version != "" {
		versions[Path] = own.Version
	} else {
		addReplaces(replaces, own)
		for old := range replaces {
			if old.Path == Path {
				delete(replaces, old)
			}
		}
		replaces[module.Version{Path: Path}] = module.Version{Path: own.Dir}
	}
	for _, path := range slices.Sorted(maps.Keys(versions)) {
		f.AddNewRequire(path, versions[path], path != Path)
	}
	if err := writeReplaces(f, replaces); err != nil {
		return nil, nil, err
	}
	f.Cleanup()
	mod, err = f.Format()
	return mod, joinSums(sum), err
}

// LinksFolders reports whether a bundle with the given go.mod is compiled from code in other folders, apart from that of sfc's own module.
func LinksFolders(mod []byte) bool {
	f, err := modfile.Parse("go.mod", mod, nil)
	return err != nil || slices.ContainsFunc(f.Replace, func(r *modfile.Replace) bool { return r.New.Version == "" && r.Old.Path != Path })
}

func requires(m *Module) map[string]string {
	versions := map[string]string{}
	for _, r := range m.File.Require {
		versions[r.Mod.Path] = r.Mod.Version
	}
	return versions
}

func goLine(m *Module) string {
	if m.File.Go == nil {
		return "1.16"
	}
	return m.File.Go.Version
}

// later returns the later of two Go versions such as 1.26.0.
func later(a, b string) string {
	if semver.Compare("v"+a, "v"+b) < 0 {
		return b
	}
	return a
}

// addReplaces copies the replacements of the module m to a map, and makes their paths absolute.
func addReplaces(to map[module.Version]module.Version, m *Module) {
	for _, r := range m.File.Replace {
		target := r.New
		if target.Version == "" && !filepath.IsAbs(target.Path) {
			target.Path = filepath.Join(m.Dir, filepath.FromSlash(target.Path))
		}
		to[r.Old] = target
	}
}

func writeReplaces(f *modfile.File, replaces map[module.Version]module.Version) error {
	olds := slices.Collect(maps.Keys(replaces))
	module.Sort(olds)
	for _, old := range olds {
		target := replaces[old]
		if err := f.AddReplace(old.Path, old.Version, target.Path, target.Version); err != nil {
			return fmt.Errorf("replace of %s: %w", old.Path, err)
		}
	}
	return nil
}

// joinSums sorts the lines of go.sum files and removes duplicates.
func joinSums(text []byte) []byte {
	lines := strings.Split(strings.TrimSpace(string(text)), "\n")
	slices.Sort(lines)
	lines = slices.Compact(lines)
	return append(bytes.TrimSpace([]byte(strings.Join(lines, "\n"))), '\n')
}
