// This file adds a module to the go.mod and go.sum of a bundle.

package module

import (
	"fmt"
	"maps"
	"slices"

	"golang.org/x/mod/modfile"
	"golang.org/x/mod/module"
	"golang.org/x/mod/semver"
)

// Add changes the go.mod and go.sum of a bundle, a Go module that sfc has generated, so that it can import packages of the
// module m. It adds m with its requirements and replacements. Replacements that the bundle already has take precedence. If
// the bundle uses a released version of sfc, m must not require another version.
func Add(mod, sum []byte, m *Module) (newMod, newSum []byte, err error) {
	f, err := modfile.Parse("go.mod", mod, nil)
	if err != nil {
		return nil, nil, err
	}
	bundle := &Module{File: f}
	versions := requires(bundle)
	replaces := map[module.Version]module.Version{}
	addReplaces(replaces, m)
	addReplaces(replaces, bundle)
	_, checkout := replaces[module.Version{Path: Path}]
	for path, v := range requires(m) {
		if path == Path && !checkout && versions[path] != v {
			return nil, nil, fmt.Errorf("%s requires %s %s, this sfc is %s", m.Path, path, v, versions[path])
		}
		if path != Path && semver.Compare(v, versions[path]) > 0 {
			versions[path] = v
		}
	}
	versions[m.Path] = "v0.0.0"
	if m.Version != "" {
		versions[m.Path] = m.Version
	} else {
		replaces[module.Version{Path: m.Path}] = module.Version{Path: m.Dir}
	}
	if err := f.AddGoStmt(later(goLine(bundle), goLine(m))); err != nil {
		return nil, nil, err
	}
	for _, path := range slices.Sorted(maps.Keys(versions)) {
		if err := f.AddRequire(path, versions[path]); err != nil {
			return nil, nil, err
		}
	}
	if err := writeReplaces(f, replaces); err != nil {
		return nil, nil, err
	}
	f.Cleanup()
	newMod, err = f.Format()
	return newMod, joinSums(append(slices.Clone(sum), m.Sum...)), err
}
