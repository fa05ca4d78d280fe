// This file checks the public packages in sfc.yaml.

package module

import (
	"maps"
	"slices"
)

// CheckPublic returns an error if c.Public names a package that is not in the module, is an outside package, or has a webhook that its
// program lacks. path is the module's path, and dir its folder.
func (c *Config) CheckPublic(path, dir string) error {
	for _, program := range slices.Sorted(maps.Keys(c.Public)) {
		at := c.Place("public", program)
		for _, pkg := range append([]string{program}, c.Public[program]...) {
			if !hasPackage(path, dir, pkg) {
				return problem(at, "the module has no package %q: want an import path, as `go list` prints it", pkg)
			}
			if _, outside := c.Outside[pkg]; outside {
				return problem(at, "package %q is listed under outside, so only processes can call it: remove it from public", pkg)
			}
			for _, hook := range slices.Sorted(maps.Keys(c.Webhooks[pkg])) {
				if name := c.Webhooks[pkg][hook].Function; !c.hasWebhook(program, name) {
					return problem(c.Place("webhooks", pkg, hook), "the program %q would serve %q without a signature: declare the webhook under that program", program, name)
				}
			}
		}
	}
	return nil
}

// hasWebhook reports whether a program has a webhook with the given function.
func (c *Config) hasWebhook(program, function string) bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(c.Webhooks[program])), func(h Webhook) bool { return h.Function == function })
}
