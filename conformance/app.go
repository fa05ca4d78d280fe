// This file embeds the suite's application, so that an installed sfc has it, and compiles it.

package conformance

import (
	"context"
	"embed"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"

	"github.com/stateful-entities/sfc/conformance/internal/cache"
	"github.com/stateful-entities/sfc/internal/project/module"
	"github.com/stateful-entities/sfc/ir"
)

//go:embed app
var appFiles embed.FS

// AppModule is the path of the module that WriteApp creates. The application is its package app.
const AppModule = "conformance"

// WriteApp writes the application to a folder, as a Go module with the package app and its scripts.
func WriteApp(dir string) error {
	if err := writeModule(dir, AppModule); err != nil {
		return err
	}
	return copyFiles(dir, appFiles, func(name string) bool { return !strings.HasSuffix(name, "_test.go") })
}

// CompileApp compiles the application. The result does not depend on the location of the source. Each call returns a new
// program, from the user's cache folder if this executable has compiled it before.
func CompileApp() (*ir.Program, error) {
	app := source{folder: "app", files: map[string]string{}}
	err := fs.WalkDir(appFiles, app.folder, func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() || strings.HasSuffix(name, "_test.go") {
			return err
		}
		text, err := appFiles.ReadFile(name)
		app.files[strings.TrimPrefix(name, app.folder+"/")] = string(text)
		return err
	})
	if err != nil {
		return nil, err
	}
	programs, refused, err := compileSources(context.Background(), cache.Default(), AppModule, []source{app}, func() {})
	if err != nil {
		return nil, err
	}
	return programs[app.folder], refused[app.folder]
}

// writeModule writes the go.mod and go.sum of a module that requires sfc.
func writeModule(dir, name string) error {
	own, err := module.Runtime(os.Getenv("SFC_MODULE"))
	if err != nil {
		return err
	}
	mod, sum, err := module.Standalone(name, own)
	if err != nil {
		return err
	}
	if err := writeFile(dir, "go.mod", mod); err != nil {
		return err
	}
	return writeFile(dir, "go.sum", sum)
}

func copyFiles(dir string, files fs.FS, wanted func(name string) bool) error {
	return fs.WalkDir(files, ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() || !wanted(name) {
			return err
		}
		text, err := fs.ReadFile(files, name)
		if err != nil {
			return err
		}
		return writeFile(dir, name, text)
	})
}

// writeFile writes a file. name is a slash-separated path relative to dir.
func writeFile(dir, name string, text []byte) error {
	file := filepath.Join(dir, filepath.FromSlash(path.Clean(name)))
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		return err
	}
	return os.WriteFile(file, text, 0o644)
}
