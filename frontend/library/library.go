// This file reads the table of the standard library, library.yaml, and answers questions about it.

// Package library is the compiler's table of Go's standard library: what entity code may use, what each function does with
// its arguments, what it costs, and how values of library types are stored.
//
//	row := library.Lookup("strings.Fields")          // row.Allowed is true
//	save, _ := library.LookupType("strings.Builder") // library.SaveSaver
//
// Package check refuses what the table does not allow. Package lower copies the effects and costs of the functions in use to
// the IR.
package library

import (
	"bytes"
	"cmp"
	_ "embed"
	"fmt"
	"go/types"
	"path"
	"slices"
	"strings"
	"sync"

	"gopkg.in/yaml.v3"

	"github.com/stateful-entities/sfc/internal/base/stdname"
)

// A Row describes one function, method, variable or type of the standard library.
//
// Steps and Bytes are the costs of a call. Each is a sum of products, such as len(0)*len(1)/16+8. A factor is an integer
// or one of these:
//
//	len(i)   number of bytes of argument i: of a text, the elements of a list, the entries of a map, or the contents of
//	         a library value such as a number. What pointers refer to does not count.
//	size(i)  number of bytes that a function reads if it follows all pointers in argument i. Memory that it reaches on
//	         several paths counts once for each path. For a generic function, size(i) is the number of bytes that it
//	         reads to compare the elements.
//	arg(i)   value of argument i, an integer; negative values count as 0
//	pad(i)   length of the format i, with the widths and precisions that it asks for
//	result   the same as len, of the first result
//
// A product with the factor result is charged after the call, all others before it. Each product may end in a division by
// an integer. Arithmetic saturates. One step stands for at most 50 ns. Costs are upper bounds; they may be several times
// too high.
//
// If Steps is empty, a call costs one step for every 8 bytes of its texts, lists and maps, and nothing if it has none. If
// Bytes is empty, the call allocates nothing.
type Row struct {
	Name        string `yaml:"-"`
	Allowed     bool   `yaml:"-"`
	Effects     string // in the notation of ir.Effect
	Steps       string
	Bytes       string
	Calls       bool   // it may call a func argument, or methods of its arguments
	Debug       bool   // it writes to the log of the target, perhaps more than once for a request
	Iter        bool   // it returns an iterator; except as an argument of another library call, it is compiled from its source
	Initial     bool   // it is refused, except in the initialization of packages
	Fresh       bool   // its arguments must be literals, because it keeps their memory
	Shows       string // the arguments that it looks into: "print" (variadic), "format" (variadic, after a format), "json" (all), "binary" or "template" (the last), or ""
	Replacement string `yaml:"twin"` // the function that generated code calls in its place

	Code    string // diagnostic code of the refusal
	Why     string // a clause that completes "X is not allowed: …"
	Instead string // what to do instead
}

// OfRequest reports whether the result of the function depends on the request: on its time, or on its random numbers.
func (r Row) OfRequest() bool {
	return strings.HasPrefix(r.Replacement, "t.") || r.Replacement == "RandN"
}

// Compiled lists packages of the standard library that belong to a program like its own packages. They are plain Go that
// works on data in memory, so they are compiled from their source, and values of their types can be stored.
//
// Variables of these packages that the table allows are those of the library: its functions return errors such as io.EOF.
var Compiled = []string{
	"bufio", "container/heap", "container/list", "container/ring", "encoding/ascii85", "encoding/base32", "encoding/base64", "encoding/csv",
	"encoding/hex", "encoding/pem", "image/color", "internal/byteorder", "io", "math/cmplx", "net/url", "text/tabwriter", "uuid",
}

// Pure lists modules that belong to a program like its own packages, without a line in sfc.yaml. What a program uses of them
// computes and does nothing else; package check refuses the rest.
var Pure = []string{"github.com/google/uuid", "github.com/robfig/cron/v3", "github.com/samber/lo", "github.com/shopspring/decimal"}

// HasSource reports whether the library function with the given name, such as slices.SortFunc, can be compiled from its source. This is
// done if the function calls back code that reaches another entity.
func HasSource(name string) bool {
	pkg, _, _ := strings.Cut(name, ".")
	return slices.Contains([]string{"bytes", "maps", "slices", "sort", "strings"}, pkg) || name == "regexp.Regexp.ReplaceAllStringFunc"
}

// Save is the way in which the values of a library type are stored.
type Save string

// The ways to store a value. A value of a type with SaveNone can only be in a variable that is not alive across a call
// to another entity.
const (
	SaveNone    Save = "local"
	SaveValue   Save = "value"   // as its underlying type
	SaveText    Save = "text"    // MarshalText, UnmarshalText
	SaveBinary  Save = "binary"  // MarshalBinary, UnmarshalBinary
	SaveSaver   Save = "saver"   // by the runner; in variables that are alive across a call, but not in state
	SaveBoxed   Save = "boxed"   // by the runner, but only behind an interface; otherwise as SaveNone
	SaveIface   Save = "iface"   // an interface, stored as its dynamic value
	SaveBuiltin Save = "builtin" // a type of the IR
	SaveRefused Save = "refused"
)

// Lookup returns the row of a function, method or variable, such as "strings.Fields", "strings.Builder.WriteString" or
// "io.EOF". If the table has no row for it, Lookup returns one that refuses it, with a reason.
func Lookup(name string) Row { return table().lookup(stdname.Stored(name)) }

// Methods returns the rows of the allowed methods with the given name, of all types, in the order of their full names.
func Methods(name string) []Row {
	var rows []Row
	for full, r := range table().rows {
		if _, rest := splitExtern(full); r.Allowed && strings.HasSuffix(rest, "."+name) {
			rows = append(rows, r)
		}
	}
	slices.SortFunc(rows, func(a, b Row) int { return cmp.Compare(a.Name, b.Name) })
	return rows
}

// LookupType returns how values of a type of the standard library, such as "strings.Builder", are stored. If the result is
// SaveRefused, the row contains the reason.
func LookupType(name string) (Save, Row) {
	t, name := table(), stdname.Stored(name)
	if s, ok := t.types[name]; ok && s != SaveRefused {
		return s, Row{Name: name, Allowed: true}
	}
	return SaveRefused, t.lookup(name)
}

// CanStore reports whether values of a type of the standard library, such as "time.Time", can be stored.
func CanStore(name string) bool {
	save, _ := LookupType(name)
	return save != SaveNone && save != SaveBoxed && save != SaveRefused
}

// Hidden returns the kind of memory that values of a type, such as "bytes.Buffer", keep behind unexported fields: "bytes",
// "digits", "lent", or "" if there is none that can change.
func Hidden(name string) string { return table().hidden[name] }

// NameOf returns the name that f has in the table, such as "strings.Fields" or "strings.Builder.WriteString".
func NameOf(f *types.Func) string {
	f = f.Origin()
	pkg := ""
	if f.Pkg() != nil {
		pkg = f.Pkg().Path() + "."
	}
	recv := f.Signature().Recv()
	if recv == nil {
		return pkg + f.Name()
	}
	t := types.Unalias(recv.Type())
	if p, ok := t.(*types.Pointer); ok {
		t = types.Unalias(p.Elem())
	}
	if n, ok := t.(*types.Named); ok {
		return stdname.Stored(pkg + n.Obj().Name() + "." + f.Name())
	}
	return pkg + f.Name()
}

//go:embed library.yaml
var externText []byte

var table = sync.OnceValue(func() *externTable {
	t, err := readExterns(externText)
	if err != nil {
		panic(err) // the embedded table is part of the compiler
	}
	return t
})

// An externTable is the content of library.yaml, indexed by full names such as "strings.Builder.WriteString".
type externTable struct {
	rows    map[string]Row
	types   map[string]Save
	hidden  map[string]string
	order   []string        // paths of the packages that are allowed at least in part, in the order of the file
	allVars map[string]bool // packages whose variables are all allowed
	globs   map[string]Row  // refused types with all their methods, such as "strings.Reader"
	refused []externRows    // packages that are refused as a whole, in the order of the file
}

// usualCode is the diagnostic code of a refusal for which the table names none.
const usualCode = "SF1302"

type externFile struct {
	Packages []externEntry
	Refused  []externRows
}

type externEntry struct {
	Path          string
	Allow, Refuse []externRows
	Types         map[string]Save
	Hidden        map[string]string
	Vars          string
}

// An externRows is a line of the table: a row that several functions, types or packages have in common.
type externRows struct {
	Names string
	Row   `yaml:",inline"`
}

func readExterns(text []byte) (*externTable, error) {
	var f externFile
	dec := yaml.NewDecoder(bytes.NewReader(text))
	dec.KnownFields(true)
	if err := dec.Decode(&f); err != nil {
		return nil, fmt.Errorf("library.yaml: %w", err)
	}
	t := &externTable{
		rows: map[string]Row{}, types: map[string]Save{}, hidden: map[string]string{}, allVars: map[string]bool{}, globs: map[string]Row{}, refused: f.Refused,
	}
	for i := range f.Refused {
		f.Refused[i].Code = cmp.Or(f.Refused[i].Code, usualCode)
	}
	for _, e := range f.Packages {
		if err := t.addPackage(e); err != nil {
			return nil, fmt.Errorf("library.yaml: package %s: %w", e.Path, err)
		}
	}
	return t, nil
}

func (t *externTable) addPackage(e externEntry) error {
	t.order = append(t.order, e.Path)
	for i := range e.Allow {
		e.Allow[i].Allowed = true
	}
	variables := externRows{Names: strings.TrimPrefix(e.Vars, "*"), Row: Row{Allowed: true}}
	for _, r := range slices.Concat(e.Allow, e.Refuse, []externRows{variables}) {
		for n := range strings.FieldsSeq(r.Names) {
			if err := t.add(e.Path, n, r.Row); err != nil {
				return err
			}
		}
	}
	for n, s := range e.Types {
		t.types[e.Path+"."+n] = s
	}
	for n, kind := range e.Hidden {
		t.hidden[e.Path+"."+n] = kind
	}
	t.allVars[e.Path] = e.Vars == "*"
	return nil
}

func (t *externTable) add(pkg, name string, r Row) error {
	full := pkg + "." + name
	if !r.Allowed {
		r.Code = cmp.Or(r.Code, usualCode)
	}
	if typ, ok := strings.CutSuffix(full, ".*"); ok {
		r.Name = typ
		t.globs[typ] = r
		return nil
	}
	if _, ok := t.rows[full]; ok {
		return fmt.Errorf("two rows for %s", name)
	}
	r.Name = full
	t.rows[full] = r
	return nil
}

func (t *externTable) lookup(name string) Row {
	if r, ok := t.rows[name]; ok {
		return r
	}
	pkg, rest := splitExtern(name)
	typ, _, _ := strings.Cut(rest, ".")
	if r, ok := t.globs[pkg+"."+typ]; ok {
		r.Name = name
		return r
	}
	if r, ok := t.wholePackage(pkg); ok {
		r.Name = name
		return r
	}
	if !slices.Contains(t.order, pkg) {
		return Row{Name: name, Code: "SF1301", Why: unbounded, Instead: usePure}
	}
	if t.allVars[pkg] && !strings.Contains(rest, ".") {
		return Row{Name: name, Allowed: true}
	}
	return Row{Name: name, Code: usualCode, Why: unbounded, Instead: usePure}
}

// unbounded is why functions without a row are refused.
const unbounded = "nothing is known about its time and memory, so the request would have no bounds"

// usePure is the way out for such a function.
const usePure = "move this into a function with //sfc:pure"

// wholePackage returns the row that refuses all names of a package that have no rows of their own. It returns false if there is none. A
// pattern with * does not hold for packages that are listed themselves.
func (t *externTable) wholePackage(pkg string) (Row, bool) {
	listed := slices.Contains(t.order, pkg)
	for _, p := range t.refused {
		for _, pattern := range strings.Fields(p.Names) {
			if pattern == pkg || !listed && strings.HasSuffix(pattern, "/*") && strings.HasPrefix(pkg, strings.TrimSuffix(pattern, "*")) {
				return p.Row, true
			}
		}
	}
	return Row{}, false
}

// Packages returns the import paths of the packages that the table covers.
func Packages() []string { return slices.Clone(table().order) }

// splitExtern splits a name such as "math/rand/v2.Rand.IntN" into the path of the package and the name in it.
func splitExtern(name string) (pkg, rest string) {
	dir, base := path.Split(name)
	first, rest, _ := strings.Cut(base, ".")
	return dir + first, rest
}

// ShortName returns a name of the table with the package's name in place of its path: rand.IntN for math/rand/v2.IntN.
func ShortName(name string) string {
	pkg, rest := splitExtern(name)
	parts := strings.Split(pkg, "/")
	last := parts[len(parts)-1]
	if len(parts) > 1 && len(last) > 1 && last[0] == 'v' && strings.Trim(last[1:], "0123456789") == "" {
		last = parts[len(parts)-2]
	}
	return last + "." + rest
}
