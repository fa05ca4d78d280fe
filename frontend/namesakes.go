// This file keeps the names of packages stable between versions. Packages of the same name are told
// apart by numbers in the IR, and each keeps the number that the previous version gave it.

package frontend

import (
	"fmt"
	"go/token"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/tools/go/packages"

	"github.com/stateful-entities/sfc/internal/compile/diag"
	"github.com/stateful-entities/sfc/ir"
)

// packageNames has the names that packages have in the IR, such as events and events2.
type packageNames map[*packages.Package]string

// A qualifier is the part of a declaration's name that stands for its package.
type qualifier struct {
	name       string
	file       string // the file of the declaration
	importPath string // the import path of the package, if the IR records it
}

// inheritedNames returns the entries for [Options.Retain] that preserve the names of packages. It
// also returns a warning for each package that would get another number in a build without the
// previous version.
//
// Packages of the same name are numbered in the order of their imports. Suppose that a program has
// billing/events and then adds accounts/events. By import order, the new package would take over
// the name events.Opened, which stored values and clients use for the type in billing/events. So
// the new package is named events2 instead.
func (c *compilation) inheritedNames() (entries []string, warnings diag.List) {
	if c.previous == nil {
		return nil, nil
	}
	byOrder := c.numbered(packageNames{}, map[string]bool{})
	names := c.numbered(c.previousNames())
	if maps.Equal(byOrder, names) {
		return nil, nil
	}
	for _, p := range c.Packages {
		if p == c.Main || names[p] == c.StoredName(p.Types) {
			continue
		}
		entries = append(entries, "qualifier "+p.PkgPath+" "+names[p])
		if c.folderOf(p) == "" || names[p] == byOrder[p] {
			continue
		}
		d := diag.New("SF2004", c.Position(p.Syntax[0].Name),
			"stored values and clients call the package %s %s, so that the names of the previous version keep their meaning",
			p.PkgPath, names[p])
		d.WithHelp("say //sfc:was %s above its package clause, so that builds without a previous version agree", names[p])
		warnings.Add(d.AsWarning())
	}
	return entries, warnings
}

// numbered gives each package that is missing from names the first name that is not taken. It
// updates both maps, and returns names.
func (c *compilation) numbered(names packageNames, taken map[string]bool) packageNames {
	for _, p := range c.Packages {
		if names[p] != "" {
			continue
		}
		name := c.StoredName(p.Types)
		for i := 2; taken[name]; i++ {
			name = fmt.Sprint(c.StoredName(p.Types), i)
		}
		names[p] = name
		taken[name] = true
	}
	return names
}

// previousNames returns the names that //sfc:was and the previous version give to packages, and the
// set of all names that are taken. The name of a package whose files are gone is not taken, so that
// the package can move to another folder and keep its name.
func (c *compilation) previousNames() (names packageNames, taken map[string]bool) {
	names, taken = packageNames{}, map[string]bool{}
	byPath, byFolder := map[string]*packages.Package{}, map[string]*packages.Package{}
	for _, p := range c.Packages {
		byPath[p.PkgPath] = p
		byFolder[c.folderOf(p)] = p
		if p != c.Main && c.FormerPath(p.Types) != "" {
			names[p] = c.StoredName(p.Types)
			taken[names[p]] = true
		}
	}
	var reserved []string
	for _, q := range qualifiersOf(c.previous) {
		p := byPath[q.importPath]
		if p == nil {
			p = byFolder[path.Dir(q.file)]
		}
		switch {
		case p == nil && c.hasFile(q.file):
			reserved = append(reserved, q.name)
		case p == nil, p == c.Main, names[p] != "", taken[q.name]:
		case isNumbered(q.name, p.Name):
			names[p] = q.name
			taken[q.name] = true
		}
	}
	for _, name := range reserved {
		taken[name] = true
	}
	return names, taken
}

// isNumbered reports whether name is base, optionally followed by a number.
func isNumbered(name, base string) bool {
	number, ok := strings.CutPrefix(name, base)
	return ok && strings.Trim(number, "0123456789") == ""
}

// folderOf returns the folder of p in the program's module, or "" if p is in another module.
func (c *compilation) folderOf(p *packages.Package) string {
	isOwn := p.Module != nil && c.Main.Module != nil && p.Module.Path == c.Main.Module.Path
	if !isOwn || len(p.Syntax) == 0 {
		return ""
	}
	return path.Dir(c.File(p.Syntax[0].Pos()))
}

// hasFile reports whether the program's module has a file that the IR names.
func (c *compilation) hasFile(name string) bool {
	if c.Main.Module == nil {
		return false
	}
	_, err := os.Stat(filepath.Join(c.Main.Module.Dir, name))
	return err == nil
}

// qualifiersOf returns the qualifiers in the declarations of p. The qualifiers of old code and of
// renamed types come last, because they may refer to a package that no longer has the declaration.
func qualifiersOf(p *ir.Program) []qualifier {
	byAge := map[bool][]qualifier{}
	add := func(name, at, importPath string, isFormer bool) {
		name, _, _ = strings.Cut(name, "[")
		name, _, _ = strings.Cut(name, "@")
		prefix, rest, _ := strings.Cut(name, ".")
		file, _, _ := strings.Cut(at, ":")
		if file != "" && token.IsIdentifier(rest) {
			byAge[isFormer] = append(byAge[isFormer], qualifier{prefix, file, importPath})
		}
	}
	for _, d := range p.Types {
		add(d.Name, d.At, d.Package, d.Kept != nil || d.Local != "")
	}
	for _, x := range p.Vars {
		add(x.Name, x.At, "", x.Kept != nil)
	}
	for _, f := range p.Funcs {
		if f.Outside == "" { // the names of outside functions have no numbers
			add(f.Name, f.File, "", f.Kept != nil)
		}
	}
	return slices.Concat(byAge[false], byAge[true])
}
