// This file loads several programs of one module together.

package source

import (
	"path/filepath"
	"slices"

	"golang.org/x/tools/go/packages"
)

// LoadEach loads the packages in several folders, which are relative to config.Dir, with as many runs of the go command as [List] and
// [Load] need for one. It returns a program for each folder, or nil if that program must be loaded alone: if it has errors, shares a
// package with an earlier one, or contains a package of another module.
//
// So the programs share only their file set and the types that come from export data, and each has from source exactly the packages
// that Load would give it.
func LoadEach(config packages.Config, folders []string) []*Program {
	programs := make([]*Program, len(folders))
	dirs := make([]string, len(folders))
	for i, folder := range folders {
		var err error
		if dirs[i], err = filepath.Abs(filepath.Join(config.Dir, folder)); err != nil {
			return programs
		}
	}
	listed, err := list(config, listMode, dirs...)
	if err != nil {
		return programs
	}
	roots := map[int]*packages.Package{}
	var paths []string
	for _, root := range listed {
		i, own := slices.Index(dirs, root.Dir), modulePackages(root)
		alone := i < 0
		packages.Visit([]*packages.Package{root}, nil, func(p *packages.Package) {
			alone = alone || len(p.Errors) > 0 || slices.Contains(own, p.PkgPath) && (!sameModule(root, p) || slices.Contains(paths, p.PkgPath))
		})
		if !alone {
			roots[i], paths = root, append(paths, own...)
		}
	}
	if len(paths) == 0 {
		return programs
	}
	full, exports, err := loadSyntax(config, listed, paths)
	if err != nil {
		return programs
	}
	var index func() moduleIndex
	for i, root := range roots {
		own := modulePackages(root)
		if !slices.ContainsFunc(full, func(p *packages.Package) bool { return len(p.Errors) > 0 && slices.Contains(own, p.PkgPath) }) {
			programs[i], _ = Arrange(root, full) // nil after an error, which Load reports
		}
		if programs[i] != nil {
			if index == nil {
				index = programs[i].index
			}
			programs[i].exports, programs[i].index = exports, index
		}
	}
	return programs
}
