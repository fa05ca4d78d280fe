// This file determines the import path of a package that is generated into a user's module.

package module

import (
	"fmt"
	"path"
	"path/filepath"

	"golang.org/x/mod/module"
)

// Library returns the import path of the package in the folder dir, which need not exist yet. The module that contains
// the folder must require own, sfc's own module. If own is a released version, the module must require the same version,
// because the generated code depends on it.
func Library(dir string, own *Module) (string, error) {
	full, err := filepath.Abs(dir)
	if err != nil {
		return "", err
	}
	m, err := Find(full)
	if err != nil {
		return "", fmt.Errorf("a library is a package of a module: %w", err)
	}
	if err := m.links(own); err != nil {
		return "", err
	}
	below, err := filepath.Rel(m.Dir, full)
	if err != nil {
		return "", err
	}
	name := path.Join(m.Path, filepath.ToSlash(below))
	if err := module.CheckImportPath(name); err != nil {
		return "", fmt.Errorf("nothing can import the folder %q: %w", dir, err)
	}
	return name, nil
}

// links returns an error unless generated code in the module m can import sfc's own module, own, in the right version.
func (m *Module) links(own *Module) error {
	if m.Path == Path {
		return nil
	}
	version, ok := requires(m)[Path]
	if !ok {
		return fmt.Errorf("%s does not require %s, which a library links with: %s", filepath.Join(m.Dir, "go.mod"), Path, own.get())
	}
	for _, r := range m.File.Replace {
		if r.Old.Path == Path {
			return nil // the user has chosen a checkout or a fork
		}
	}
	if own.Version != "" && version != own.Version {
		return fmt.Errorf("%s requires %s %s, this sfc is %s and generates code for that: %s", filepath.Join(m.Dir, "go.mod"), Path, version, own.Version, own.get())
	}
	return nil
}

// get returns the command with which users add sfc's own module, own, to the requirements of their module.
func (own *Module) get() string {
	if own.Version != "" {
		return "go get " + Path + "@" + own.Version
	}
	return fmt.Sprintf("go mod edit -replace %s=%s && go get %s", Path, own.Dir, Path)
}
