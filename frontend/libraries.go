// This file lets entity code use libraries that sfc.yaml does not list. Where possible, a library
// is compiled from its source. A few kinds of functions are linked as plain Go instead. Any other
// use is refused, with a single message at the user's call.
//
// All of this only applies to a program that would otherwise be refused. In an accepted program,
// code may run outside precisely because it uses an unlisted library. That must not change, because
// stored processes depend on which code runs outside.

package frontend

import (
	"bytes"
	"cmp"
	"maps"
	"os"
	"slices"
	"strings"

	"golang.org/x/tools/go/packages"

	"github.com/stateful-entities/sfc/frontend/alias"
	"github.com/stateful-entities/sfc/frontend/internal/pure"
	"github.com/stateful-entities/sfc/internal/compile/diag"
)

// A missingSourceError is a list of import paths. It says that the program must be loaded again,
// this time with the source of these packages and of the packages below them.
type missingSourceError []string

func (paths missingSourceError) Error() string {
	return "the source of these packages is not loaded: " + strings.Join(paths, ", ")
}

// ofMissingSource lists the codes of the errors that may go away once the source of a library is
// loaded.
var ofMissingSource = []string{"SF1001", "SF1115", "SF1301", "SF1303", "SF1310", "SF1603"}

// decideLibraries is the last pass for a program that has the errors in list. It returns next if
// the errors have nothing to do with libraries.
func (c *compilation) decideLibraries(list diag.List) outcome {
	entriesOf, known := c.checked.Pending.Entries(), len(c.Libraries.Linked)
	lacksSource := false
	var refused []string // library files with errors that loading more source cannot fix
	for _, d := range list {
		if d.Warning {
			continue
		}
		lacksSource = lacksSource || slices.Contains(ofMissingSource, d.Code)
		for _, e := range entriesOf(d.Pos) {
			if e.Link != nil {
				c.Libraries.Linked[e.Link] = true
			} else if d.Code != "SF1001" {
				refused = append(refused, d.Pos.File)
			}
		}
	}
	if len(c.Libraries.Linked) > known {
		return c.learn(entityCode, "library functions to link")
	}
	if lacksSource {
		c.missing = c.missingSources(c.checked.Pending.Unloaded(refused))
	}
	if refused == nil && c.missing == nil {
		return next
	}
	c.omitted, c.Diags = further(c.omitted, list), nil
	return stop
}

// missingSources returns the modules of the unloaded packages that entity code uses. A whole module
// is loaded, because the init function of one package may register something with another.
func (c *compilation) missingSources(unloaded []string) (paths missingSourceError) {
	for p := range packages.Postorder(c.Packages) {
		path := p.PkgPath
		if p.Module != nil && p.Module.Path != "google.golang.org/protobuf" {
			path = p.Module.Path
		}
		isNeeded := slices.Contains(unloaded, p.PkgPath) || mayRegister(p, paths)
		if isNeeded && !slices.Contains(c.Libraries.Found, path) {
			paths = append(paths, path)
		}
	}
	return paths
}

// mayRegister reports whether p is a library that may register itself with one of the given
// modules, as drivers and plugins do. The sign of that is a file in p that has an init function and
// imports a package of such a module.
func mayRegister(p *packages.Package, modules []string) bool {
	for _, imported := range p.Imports {
		if p.Module == nil || p.Module.Main || imported.Module == nil || !slices.Contains(modules, imported.Module.Path) {
			continue
		}
		for _, name := range p.GoFiles {
			text, err := os.ReadFile(name) // loading the package reports an error
			if err != nil || bytes.Contains(text, []byte("func init()")) && bytes.Contains(text, []byte(imported.PkgPath)) {
				return true
			}
		}
	}
	return false
}

// deferLibraryInits leaves out the init functions of generated Protobuf code, and of the libraries
// that the compiler has found by itself (see [pure.Libraries.IsFound]). Later, keepInits brings
// back the init functions that set a variable which entity code uses.
func (c *compilation) deferLibraryInits() {
	for _, p := range c.Packages {
		for _, file := range p.Syntax {
			if !c.Libraries.IsFound(p.Types) && !pure.IsProtobuf(c.Fset, file.Pos()) {
				continue
			}
			inits := c.OutsideCode().InitsIn(p, file)
			maps.Copy(c.Inits, inits)
			maps.Copy(c.outsideCode().Staying, inits)
			maps.Copy(c.Libraries.Inits, inits)
		}
	}
}

// A refusedEntry is a use of a library, with an error in the code that it leads to.
type refusedEntry struct {
	pure.Entry
	cause *diag.Diagnostic
}

// rank orders the uses of a library for reporting. It is lowest for the uses that the user must
// move into a pure function. Uses during initialization and implicit calls rank higher, because
// they usually disappear from entity code once the other uses of the same library have moved.
func (e refusedEntry) rank() int {
	switch {
	case e.Implicit:
		return 2
	case e.Initial:
		return 1
	}
	return 0
}

// atUsersCalls replaces the errors in the code of a library with one error for each of the user's
// functions that leads to that code. Findings about copies stay as they are, since their cause is
// in the user's code.
func (c *compilation) atUsersCalls(list diag.List) (own diag.List) {
	if c.checked == nil || !list.Refused() {
		return list
	}
	entriesOf := c.checked.Pending.Entries()
	var refused []refusedEntry
	for _, d := range list {
		entries := slices.DeleteFunc(entriesOf(d.Pos), func(e pure.Entry) bool { return e.At == nil })
		if len(entries) == 0 || strings.HasPrefix(d.Code, "SF14") || d.Code == "SF9001" {
			own = append(own, d)
		} else if !d.Warning {
			for _, e := range entries {
				refused = append(refused, refusedEntry{e, d})
			}
		}
	}
	slices.SortStableFunc(refused, func(a, b refusedEntry) int { return cmp.Or(a.rank()-b.rank(), int(a.At.Pos()-b.At.Pos())) })
	var reported []refusedEntry
	for _, e := range refused {
		covers := func(r refusedEntry) bool { return r.Module == e.Module && (r.User == e.User || r.rank() < e.rank()) }
		if !slices.ContainsFunc(reported, covers) {
			reported, own = append(reported, e), append(own, c.refuseEntry(e.Entry, e.cause))
		}
	}
	return own
}

func (c *compilation) refuseEntry(e pure.Entry, cause *diag.Diagnostic) *diag.Diagnostic {
	why := diag.Title(cause.Code)
	if cause.Code == "SF1001" {
		why = "a further library"
	}
	help := pure.WayOut
	if e.Variable {
		help = "use the variable only in functions with //sfc:pure, which are plain Go and can use any library that only computes; or let such a function compute it, if it is data"
	}
	return diag.New("SF1001", c.Position(e.At), "%s uses %s, whose code cannot be compiled as entity code", e.User, e.Name).
		WithRelated(cause.Pos, "here: %s", why).
		WithHelp("%s", help)
}

// cacheHelp is the help for the findings of isLibraryCache.
const cacheHelp = "move every use of the variable into functions with //sfc:pure, which are plain Go and can use any library that only computes"

// isLibraryCache reports whether a finding is about library code that writes to, or locks, a part
// of a package variable. Only the libraries that the compiler has found by itself count.
func (c *compilation) isLibraryCache(found alias.Finding) bool {
	inLibrary := func(at alias.Place) bool {
		return slices.ContainsFunc(c.Packages, func(p *packages.Package) bool {
			return c.Libraries.IsFound(p.Types) && slices.Contains(p.Syntax, c.file(at.File))
		})
	}
	return found.Kind == alias.Constant && (inLibrary(found.At) || slices.ContainsFunc(found.Chain, inLibrary))
}
