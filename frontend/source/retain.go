// This file finds the declarations that a program retains for the process code of its earlier versions.

package source

import (
	"fmt"
	"go/types"
	"maps"
	"slices"
	"strings"

	"golang.org/x/tools/go/packages"

	"github.com/stateful-entities/sfc/frontend/internal/generic"
	"github.com/stateful-entities/sfc/frontend/internal/outside"
)

// unimported precedes the keys in the Imports of a root package that no import declaration stands for.
const unimported = "~"

// RetainPackages makes [Load] load the packages with the given import paths together with root, if they exist.
func RetainPackages(config packages.Config, root *packages.Package, paths []string) {
	paths = slices.Clone(paths)
	packages.Visit([]*packages.Package{root}, nil, func(p *packages.Package) {
		paths = slices.DeleteFunc(paths, func(path string) bool { return path == p.PkgPath && sameModule(root, p) || root.Imports[path] != nil })
	})
	if len(paths) == 0 {
		return
	}
	found, _ := list(config, listMode, paths...) // a package that cannot be listed declares nothing
	for _, p := range found {
		if len(p.Errors) == 0 && len(p.GoFiles) > 0 && slices.Contains(paths, p.PkgPath) {
			if root.Imports == nil {
				root.Imports = map[string]*packages.Package{}
			}
			root.Imports[unimported+p.PkgPath] = p
		}
	}
}

// withoutRetained returns root as it was before RetainPackages, and the import paths that this has added.
func withoutRetained(root *packages.Package) (_ *packages.Package, added []string) {
	plain := *root
	plain.Imports = maps.Clone(root.Imports)
	for _, key := range slices.Sorted(maps.Keys(root.Imports)) {
		if path, ok := strings.CutPrefix(key, unimported); ok {
			added = append(added, path)
			delete(plain.Imports, key)
		}
	}
	return &plain, added
}

// Imported returns l.Packages without those that only [RetainPackages] has added.
func (l *Program) Imported() []*packages.Package {
	return l.Packages[:slices.Index(l.Packages, l.Main)+1]
}

// A Retained is a function, variable or type that the program has even if its code does not use it.
type Retained struct {
	Obj     types.Object
	Recv    *types.Named // the type that has Obj as a method, which may be promoted
	Twin    bool         // the function gets its context as a value
	Outside bool         // the function runs outside of the program
}

// Retain sets l.Retained to the declarations that have one of the given names in the IR, such as "func Order.fail" or "type Step". It leaves out
// generic and local declarations. It also applies the entries that give a package or type a name.
func (l *Program) Retain(names []string) {
	l.inherit(names)
	l.Retained = nil
	if len(names) == 0 {
		return
	}
	wanted := map[string]bool{}
	for _, name := range names {
		wanted[strings.NewReplacer("(*", "", ").", ".", "[process]", "").Replace(name)] = true
	}
	offer := func(name string, r Retained) {
		kind, present, _ := strings.Cut(name, " ")
		former := kind + " " + l.FormerName(r.Obj, present)
		if wanted[name] || wanted[former] {
			l.Retained = append(l.Retained, r)
		}
		if r.Twin = true; wanted[name+"[context]"] || wanted[former+"[context]"] {
			l.Retained = append(l.Retained, r)
		}
	}
	prefixes := l.packageNames()
	for _, p := range l.withOutside() {
		for _, name := range p.Scope().Names() {
			l.offer(p.Scope().Lookup(name), prefixes[p]+".", offer)
			if v, ok := p.Scope().Lookup(name).(*types.Var); ok {
				l.offerMethods(v, names, offer)
			}
		}
	}
}

// offerMethods calls visit for those of the names that may be methods of the client v which run outside.
func (l *Program) offerMethods(v *types.Var, names []string, visit func(string, Retained)) {
	for _, name := range names {
		parts := strings.Split(strings.TrimPrefix(name, "func "), ".")
		for i, part := range parts[:min(2, len(parts))] {
			if part != v.Name() {
				continue
			}
			if m := (&outside.Code{Packages: l.Packages, Outside: l.Outside}).Select(v, parts[i+1:]); m != nil {
				fn := l.Clients.Declare(m)
				visit("func "+l.OutsideName(fn), Retained{Obj: fn, Outside: true})
			}
		}
	}
}

// withOutside returns the packages of the program, and the loaded outside packages of other modules.
func (l *Program) withOutside() (all []*types.Package) {
	others := slices.Clone(l.unimported)
	for _, p := range l.Packages {
		all, others = append(all, p.Types), append(others, p.Types.Imports()...)
	}
	for _, p := range others {
		if slices.Contains(l.Outside, p.Path()) && !slices.Contains(all, p) {
			all = append(all, p)
		}
	}
	return all
}

// offer calls visit with the names that o, and its methods, would have in the IR. prefix stands for the package of o there.
func (l *Program) offer(o types.Object, prefix string, visit func(string, Retained)) {
	name := prefix + o.Name()
	if o.Pkg() == l.Main.Types {
		name = o.Name()
	}
	if t, ok := o.Type().(interface{ TypeParams() *types.TypeParamList }); ok && t.TypeParams().Len() > 0 {
		if _, isVar := o.(*types.Var); !isVar {
			return
		}
	}
	if _, isType := o.(*types.TypeName); !isType && l.isOutsideFunc(o) {
		visit("func "+l.OutsideName(o), Retained{Obj: o, Outside: true})
		return
	}
	if l.Package[o.Pkg()] == nil {
		return
	}
	switch o := o.(type) {
	case *types.Func:
		visit("func "+name, Retained{Obj: o})
	case *types.Var:
		visit("var "+name, Retained{Obj: o})
	case *types.TypeName:
		t, ok := o.Type().(*types.Named)
		if !ok {
			return
		}
		if l.Entities[o] != nil || l.TypeWas[o] != "" {
			name = l.StoredType(o)
		}
		names := []string{name}
		if !strings.Contains(name, ".") { // the IR reserves some names, such as list
			names = append(names, prefix+name)
		}
		for _, name := range names {
			visit("type "+name, Retained{Obj: o})
			for sel := range types.NewMethodSet(types.NewPointer(t)).Methods() {
				if !generic.IsMethod(sel.Obj()) {
					visit("func "+name+"."+sel.Obj().Name(), Retained{Obj: sel.Obj(), Recv: t})
				}
			}
		}
	}
}

// packageNames returns the names that package lower gives to l.Packages.
func (l *Program) packageNames() map[*types.Package]string {
	names, taken := map[*types.Package]string{}, map[string]bool{}
	for _, p := range l.Packages {
		name := l.StoredName(p.Types)
		for i := 2; taken[name]; i++ {
			name = fmt.Sprint(l.StoredName(p.Types), i)
		}
		names[p.Types], taken[name] = name, true
	}
	return names
}
