// This file adds the packages whose functions clients may call to a program.

package frontend

import (
	"slices"

	"golang.org/x/tools/go/packages"

	"github.com/stateful-entities/sfc/frontend/source"
	"github.com/stateful-entities/sfc/internal/compile/diag"
)

// importPublic makes root import those of the packages with the given paths that it does not depend on yet.
func importPublic(config packages.Config, root *packages.Package, paths []string) error {
	for _, path := range slices.Sorted(slices.Values(paths)) {
		if dependsOn(root, path) {
			continue
		}
		p, err := source.List(config, path)
		if err != nil {
			return err
		}
		if dependsOn(p, root.PkgPath) {
			return diag.List{diag.New("SF1003", diag.Position{}, "package %q cannot be public in the program %q, because it imports that", path, root.PkgPath).
				WithHelp("make it the program, and list %q under it", root.PkgPath)}
		}
		if root.Imports == nil {
			root.Imports = map[string]*packages.Package{}
		}
		root.Imports[path] = p
	}
	return nil
}

// dependsOn reports whether root is the package with the given path, or imports it directly or indirectly.
func dependsOn(root *packages.Package, path string) bool {
	for p := range packages.Postorder([]*packages.Package{root}) {
		if p.PkgPath == path {
			return true
		}
	}
	return false
}
