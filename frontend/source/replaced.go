// This file replaces functions of the standard library whose own source cannot be compiled, because it uses package reflect
// or the inside of a library type.

package source

import (
	"bytes"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"regexp"
	"strings"

	"golang.org/x/tools/go/packages"

	"github.com/stateful-entities/sfc/frontend/internal/pure"
)

// replacements maps packages to files that are added to them. The function Slice_ replaces Slice, and Regexp_String_ would
// replace the method String of Regexp. The receiver of a method is then the first parameter.
var replacements = map[string]string{
	"sort": `package sort

import "math/bits"

func Slice_[E any](x []E, less func(i, j int) bool) {
	pdqsort_func(lessSwap{less, func(i, j int) { x[i], x[j] = x[j], x[i] }}, 0, len(x), bits.Len(uint(len(x))))
}

func SliceStable_[E any](x []E, less func(i, j int) bool) {
	stable_func(lessSwap{less, func(i, j int) { x[i], x[j] = x[j], x[i] }}, len(x))
}

func SliceIsSorted_[E any](x []E, less func(i, j int) bool) bool {
	for i := len(x) - 1; i > 0; i-- {
		if less(i, i-1) {
			return false
		}
	}
	return true
}
`,
	"strings": `package strings

import (
	"iter"
	"unicode"
)

func FieldsSeq_(s string) iter.Seq[string] { return FieldsFuncSeq(s, unicode.IsSpace) }
`,
	"bytes": `package bytes

import (
	"iter"
	"unicode"
)

func FieldsSeq_(s []byte) iter.Seq[[]byte] { return FieldsFuncSeq(s, unicode.IsSpace) }
`,
	"regexp": `package regexp

import "strings"

func Regexp_ReplaceAllStringFunc_(re *Regexp, src string, repl func(string) string) string {
	var b strings.Builder
	end := 0
	for _, m := range re.FindAllStringIndex(src, -1) {
		b.WriteString(src[end:m[0]])
		b.WriteString(repl(src[m[0]:m[1]]))
		end = m[1]
	}
	b.WriteString(src[end:])
	return b.String()
}
`,
}

// replace adds the replacements to the package p of the library, and makes them the source of the functions that they
// replace.
func (l *Program) replace(p *packages.Package) error {
	text := replacements[p.PkgPath]
	if text == "" {
		return nil
	}
	file, err := parser.ParseFile(l.Fset, p.PkgPath+".go", text, parser.SkipObjectResolution)
	if err != nil {
		return err
	}
	config := &types.Config{Importer: imports(p.Imports)}
	if err := types.NewChecker(config, l.Fset, p.Types, p.TypesInfo).Files([]*ast.File{file}); err != nil {
		return err
	}
	for _, d := range file.Decls {
		d, ok := d.(*ast.FuncDecl)
		if !ok {
			continue
		}
		l.declareFunc(p, d)
		name, method, _ := strings.Cut(strings.TrimSuffix(d.Name.Name, "_"), "_")
		old := p.Types.Scope().Lookup(name)
		if method != "" {
			old, _, _ = types.LookupFieldOrMethod(old.Type(), true, p.Types, method)
		}
		l.Funcs[old.(*types.Func)] = l.Funcs[p.TypesInfo.Defs[d.Name].(*types.Func)]
	}
	return nil
}

// sourceChanges lists files of libraries that depend on the process in which they run, and how to change that.
var sourceChanges = []struct {
	file, has string            // the end of the file's name, and a text in it
	change    *strings.Replacer // keeps the numbers of the lines
	end       string            // added to the file
}{
	{"/src/net/url/url.go", "The Go Authors", strings.NewReplacer(`"internal/godebug"`, "", "godebug.New(", "defaultSetting("), `
type defaultSetting string
func (defaultSetting) Value() string { return "" }
func (defaultSetting) IncNonDefault() {}`},
	{"/src/io/io.go", "The Go Authors", strings.NewReplacer(`"sync"`, "", "sync.Pool{", "emptyPool{"), `
type emptyPool struct{ New func() any }
func (p emptyPool) Get() any { return p.New() }
func (emptyPool) Put(any) {}`},
	// lo.Must only uses reflection for the text of a panic about its own misuse.
	{"/errors.go", `"must: invalid err type '"`, strings.NewReplacer(` '" + reflect.TypeOf(err).Name() + "'`, ""), "\nconst _ = reflect.Invalid"},
	// Requests neither share random numbers nor the time of the last UUID.
	{"/version4.go", "package uuid", strings.NewReplacer("return newRandomFromPool()", "return Nil, nil"), ""},
	{"/version7.go", "package uuid", strings.NewReplacer(`"io"`, `"io"; "time"`, "timeNow()", "time.Now()", "timeMu.Lock()", "", "defer timeMu.Unlock()", "", "lastV7time = now", ""), ""},
}

// stacksOfErrors matches the file with which github.com/pkg/errors records stack traces. The
// addresses in a trace mean nothing in another process, so emptyStacks replaces the file.
var stacksOfErrors = regexp.MustCompile(`/github\.com/pkg/errors(@[^/]+)?/stack\.go$`)

const emptyStacks = `package errors

import "fmt"

type Frame uint64
type StackTrace []Frame
type stack []uint64

func (Frame) Format(fmt.State, rune)       {}
func (Frame) MarshalText() ([]byte, error) { return nil, nil }
func (StackTrace) Format(fmt.State, rune)  {}
func (*stack) Format(fmt.State, rune)      {}
func (*stack) StackTrace() StackTrace      { return nil }
func callers() *stack                      { return new(stack) }
`

// ParseFile parses a source file. It applies sourceChanges, splits each pure method into a method
// and a pure function, and fills the variables that embed files.
func ParseFile(fset *token.FileSet, name string, text []byte) (*ast.File, error) {
	for _, c := range sourceChanges {
		if strings.HasSuffix(filepath.ToSlash(name), c.file) && bytes.Contains(text, []byte(c.has)) {
			text = []byte(c.change.Replace(string(text)) + c.end)
		}
	}
	if stacksOfErrors.MatchString(filepath.ToSlash(name)) {
		text = []byte(emptyStacks)
	}
	f, err := parser.ParseFile(fset, name, text, parser.AllErrors|parser.ParseComments)
	if err == nil {
		pure.SplitMethods(f)
		err = embed(fset, f)
	}
	return f, err
}

// imports finds the packages that a package of the library imports.
type imports map[string]*packages.Package

// Import implements [types.Importer].
func (i imports) Import(path string) (*types.Package, error) {
	if i[path] == nil {
		return nil, fmt.Errorf("package %q is not loaded", path)
	}
	return i[path].Types, nil
}
