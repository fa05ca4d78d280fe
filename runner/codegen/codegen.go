// This file generates the files of a Go package from a program.

// Package codegen generates the Go package that runs a verified [ir.Program]. The package contains
//
//   - the program's types, with the names, fields and tags of the source;
//   - a Go function for each function that cannot reach another entity;
//   - a frame ([runner.Frame]) for each function that can reach another entity, or that can be requested or invoked;
//   - codecs for everything that is stored or sent;
//   - the function Program, which describes all of this to the runner.
//
// The text is formatted by gofmt and depends only on the program and the options. Statements have //line directives, so that
// the position of a panic is in the user's source. The package has the program's name, or app if that is main.
//
// # Files
//
//	types.go      types, references, and methods that the standard library may call
//	NAME_sfc.go   the functions of the user's file NAME.go
//	codec.go      the table of codecs, and the encoders and decoders of states and maps
//	program.go    the function Program
//
// # Functions
//
// The blocks of a function become labels, and its jumps become goto statements. The function Step of a frame begins
// with a switch that jumps to the current continuation. A variable is a field of the frame only if it is live across
// a split point or used after an unwind edge. All others are local variables of Step. Step gets the receiver anew
// each time it is called.
package codegen

import (
	"cmp"
	"errors"
	"fmt"
	"go/token"
	"maps"
	"path"
	"slices"
	"strings"
	"sync"

	"github.com/stateful-entities/sfc/internal/compile/golink"
	"github.com/stateful-entities/sfc/ir"
)

// Options are the options of [Generate].
type Options struct {
	Tool string // name and version of the generator, for the file headers: "sfc v1.2.3"; default "sfc"
	// Sources, if not empty, prepares the code for debuggers. It is the absolute path, with slashes, to which the files of the IR are relative.
	Sources string
}

const runnerPath = "github.com/stateful-entities/sfc/runner"

// Generate returns the files of the Go package for p, as a map from file name to content. The program must have passed
// [ir.Verify]. If Go cannot express a part of the program, the error says where this part is.
func Generate(p *ir.Program, opts Options) (map[string][]byte, error) {
	g := newGen(p, opts)
	g.hash = ir.Hash(p)
	g.prepare()
	for _, f := range g.order {
		g.function(f)
	}
	g.writeProgram()
	g.writeCodecs()
	g.writeTypes()
	if err := errors.Join(g.errs...); err != nil {
		return nil, err
	}
	return g.output()
}

// Check returns the error of [Generate] for a program that the frontend has made. It is much faster, because it only writes the types.
func Check(p *ir.Program) error {
	g := newGen(p, Options{})
	g.declare()
	g.writeTypes()
	return errors.Join(g.errs...)
}

func newGen(p *ir.Program, opts Options) *gen {
	return &gen{
		p: p, opts: opts, pure: golink.Pure(p),
		global:    newNames(nil),
		files:     map[string]*file{},
		imports:   map[string]string{},
		types:     map[string]string{},
		funcs:     map[string]*fun{},
		varID:     map[string]string{},
		receivers: map[string][]*ir.Type{},
		concrete:  ir.ConcreteTypes(p),
		ofEntity:  map[string][]*fun{},
		shapes:    map[*ir.Type]string{},
		dyn:       slices.DeleteFunc(ir.DynamicTypes(p), ir.BuiltIn),
		codecs:    map[string]*codec{},
		fnTypes:   map[string]*fnType{},

		entryIndex:  map[any]int{},
		dispatchers: map[string]string{},

		weighers: map[string]string{},
		sliced:   map[string]bool{},
		inner:    map[string]bool{},
		fields:   map[string]bool{},
		taken:    map[string]bool{},
		storage:  map[string]string{},
		selfRefs: map[string]bool{},
		paged:    map[string]string{},
	}
}

// gen holds the data of one call to [Generate].
type gen struct {
	p       *ir.Program
	opts    Options
	hash    string
	facts   *ir.Facts
	global  *names             // identifiers of the package's declarations
	files   map[string]*file   // by file name
	imports map[string]string  // import path → identifier
	types   map[string]string  // declared type → identifier; also the keys "ref T", "desc T" and "self T" for an entity type T
	funcs   map[string]*fun    // by name in the program
	order   []*fun             // in the order of the program
	varID   map[string]string  // package variable → identifier
	dyn     []*ir.Type         // types that interface values may hold, except those that the runner knows
	codecs  map[string]*codec  // by type and form
	fnTypes map[string]*fnType // by func type

	pure      []*ir.Extern // the pure functions
	concrete  []*ir.Type
	ofEntity  map[string][]*fun     // by entity type
	shapes    map[*ir.Type]string   // results of shape
	receivers map[string][]*ir.Type // by method name, alone or with an interface; see implementers

	waits       bool              // the program has functions that wait
	entries     []string          // lines of the table of codecs
	entryIndex  map[any]int       // see entry
	unwritten   []func(*file)     // write the codecs that are used
	dispatchers map[string]string // by signature and body; see dispatcher

	weighers map[string]string // type → function that charges for comparing its strings
	weighing []string          // lines of these functions
	aliases  []string          // declarations of deeply nested types; see deepType

	// The next four also have what earlier versions of the program may have done; see overlap.go.
	sliced map[string]bool // element types of arrays that the program slices, or to whose elements it takes pointers
	inner  map[string]bool // types of the fields and elements whose address the program takes
	fields map[string]bool // these fields, as "type.name"
	alike  [][2]*ir.Type   // types between which the program converts pointers

	taken   map[string]bool   // shapes of the types that are in inner because of this version
	storage map[string]string // see joinAlike

	selfRefs map[string]bool   // entity types whose receiver is used as a value
	paged    map[string]string // fields that may be in pages, as "type.name" → the name of the field beside it
	errs     []error
}

// fail records an error at a line of a function.
func (g *gen) fail(f *ir.Func, at int, form string, args ...any) {
	where := f.Name
	if f.File != "" && at > 0 {
		where = fmt.Sprintf("%s:%d: %s", f.File, at, f.Name)
	}
	g.errs = append(g.errs, fmt.Errorf("%s: %s", where, fmt.Sprintf(form, args...)))
}

// file returns the generated file with the given name. It creates the file on first use.
func (g *gen) file(name string) *file {
	if g.files[name] == nil {
		g.files[name] = &file{name: name, imports: map[string]string{}, exact: g.opts.Sources != ""}
	}
	return g.files[name]
}

// fileOf returns the generated file for the function f. There is one such file for each file of the user. The suffix _sfc is
// necessary because Go would read a build constraint in a name like x_linux.go.
func (g *gen) fileOf(f *ir.Func) *file {
	base := strings.TrimSuffix(f.File, path.Ext(f.File))
	if base == "" {
		if base = f.Entity; base == "" {
			base = "funcs"
		}
	}
	name := strings.ToLower(identifier(base))
	if strings.HasPrefix(name, "_") { // as for 2fa.go; Go ignores files that begin with _
		name = "x" + name
	}
	return g.file(name + "_sfc.go")
}

// use imports a package into a file and returns its identifier.
func (g *gen) use(f *file, importPath string) string {
	id := g.importID(importPath)
	f.imports[importPath] = id
	return id
}

func (g *gen) importID(importPath string) string {
	id, ok := g.imports[importPath]
	if !ok {
		base := path.Base(importPath)
		if len(base) > 1 && base[0] == 'v' && strings.Trim(base[1:], "0123456789") == "" {
			base = path.Base(path.Dir(importPath)) // math/rand/v2 is package rand
		}
		id = g.global.pick(identifier(base))
		g.imports[importPath] = id
	}
	return id
}

func (g *gen) header() string {
	tool := g.opts.Tool
	if tool == "" {
		tool = "sfc"
	}
	return fmt.Sprintf("// Code generated by %s; DO NOT EDIT.\n// Program %s, version %d, hash %s.\n", tool, g.p.ID, g.p.Version, g.hash)
}

// PackageName returns the name of the package that [Generate] generates for p. Package main cannot be imported, so it is
// called app.
func PackageName(p *ir.Program) string {
	if p.Name == "main" || p.Name == "init" || token.IsKeyword(p.Name) {
		return "app"
	}
	return p.Name
}

// output returns the text of all files. It formats them at the same time, because this takes longer than generating them.
func (g *gen) output() (map[string][]byte, error) {
	names := slices.Sorted(maps.Keys(g.files))
	texts, errs := make([][]byte, len(names)), make([]error, len(names))
	var all sync.WaitGroup
	for i, name := range names {
		all.Go(func() { texts[i], errs[i] = g.files[name].text(g.header(), PackageName(g.p)) })
	}
	all.Wait()
	out := map[string][]byte{}
	for i, name := range names {
		out[name] = texts[i]
	}
	return out, cmp.Or(errs...)
}
