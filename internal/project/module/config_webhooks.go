// This file checks the webhooks in sfc.yaml.

package module

import (
	"cmp"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/mod/module"

	"github.com/stateful-entities/sfc/internal/http/webhook"
	"github.com/stateful-entities/sfc/ir"
)

// Webhook has the settings of a [webhook.Hook].
type Webhook struct {
	Function  string        `yaml:"function"`
	Scheme    string        `yaml:"scheme"`
	Headers   []string      `yaml:"headers"`
	Tolerance time.Duration `yaml:"tolerance"`
}

// hooks returns the webhooks of the package with the given import path, sorted by name.
func (c *Config) hooks(pkg string) (list []webhook.Hook, err error) {
	for _, path := range slices.Sorted(maps.Keys(c.Webhooks[pkg])) {
		x, at := c.Webhooks[pkg][path], c.Place("webhooks", pkg, path)
		name, below := strings.CutPrefix(path, webhook.Root)
		if !below {
			return nil, problem(at, "the path %q could clash with the API: want one such as %q", path, webhook.Root+"payments")
		}
		h := webhook.Hook{Name: name, Function: x.Function, Scheme: x.Scheme, Headers: x.Headers, Tolerance: x.Tolerance}
		if key, err := h.Check(); err != nil {
			return nil, problem(cmp.Or(c.Place("webhooks", pkg, path, key), at), "%v", err)
		}
		list = append(list, h)
	}
	return list, nil
}

// CheckWebhooks returns an error if a webhook is not valid, or its package is not in the module. path is the module's path, and dir its folder.
func (c *Config) CheckWebhooks(path, dir string) error {
	for _, pkg := range slices.Sorted(maps.Keys(c.Webhooks)) {
		// Under a path that no program has, the functions would be served without signatures.
		if !hasPackage(path, dir, pkg) {
			return problem(c.Place("webhooks", pkg), "the module has no package %q: want the import path of a program, as `go list` prints it", pkg)
		}
		if _, err := c.hooks(pkg); err != nil {
			return err
		}
	}
	return nil
}

// hasPackage reports whether pkg is the import path of a package in the module with the given path and folder.
func hasPackage(path, dir, pkg string) bool {
	rest, inside := strings.CutPrefix(pkg+"/", path+"/")
	sources, _ := fs.Glob(os.DirFS(filepath.Join(dir, filepath.FromSlash(rest))), "*.go") // the pattern is valid
	return inside && module.CheckImportPath(pkg) == nil && len(sources) > 0
}

// WebhooksOf returns the webhooks of a program. It returns an error if the function of one does not fit.
func (c *Config) WebhooksOf(p *ir.Program) ([]webhook.Hook, error) {
	pkg := cmp.Or(p.Path, p.ID)
	list, err := c.hooks(pkg)
	for _, h := range list {
		if err := h.Fits(p); err != nil {
			return nil, problem(c.Place("webhooks", pkg, webhook.Root+h.Name, "function"), "%v", err)
		}
	}
	return list, err
}
