// This file lets bundles link with a runtime package from the backend's own module.

package external

import (
	"fmt"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"strings"

	"github.com/stateful-entities/sfc/backends"
	"github.com/stateful-entities/sfc/internal/project/module"
)

// Link adds the module of a runtime package to o.GoMod and o.GoSum, so that generated code can import the package. It
// uses the source from which the calling program was built: if that was a folder that still exists, go.mod refers to the
// folder, and otherwise to the released version. Link does nothing if the package belongs to sfc itself. It also does
// nothing for libraries, whose go.mod belongs to the user.
func Link(o *backends.Options, runtimePackage string) error {
	if o.Library != "" || within(runtimePackage, module.Path) {
		return nil
	}
	_, caller, _, _ := runtime.Caller(1)
	m, err := moduleOf(runtimePackage, caller)
	if err != nil {
		return fmt.Errorf("the module of %s: %w", runtimePackage, err)
	}
	o.GoMod, o.GoSum, err = module.Add(o.GoMod, o.GoSum, m)
	return err
}

// within reports whether a module with the given path contains a package.
func within(pkg, path string) bool { return pkg == path || strings.HasPrefix(pkg, path+"/") }

// moduleOf returns the module that contains the package pkg, in the version from which this program was built. caller
// is the name of the source file that calls [Link].
func moduleOf(pkg, caller string) (*module.Module, error) {
	if filepath.IsAbs(caller) && !strings.Contains(filepath.ToSlash(caller), "@") {
		if m, err := module.Find(filepath.Dir(caller)); err == nil && within(pkg, m.Path) {
			return m, nil
		}
	}
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return nil, fmt.Errorf("this program does not know what it was built of")
	}
	for _, m := range append(info.Deps, &info.Main) {
		if within(pkg, m.Path) && m.Version != "" && m.Version != "(devel)" {
			return module.Released(m.Path, m.Version)
		}
	}
	return nil, fmt.Errorf("this program was built from a folder that is gone")
}
