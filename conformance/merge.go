// This file joins the libraries of language cases into one program.

package conformance

import (
	"bytes"
	"fmt"
	"go/scanner"
	"go/token"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/backends"
	"github.com/stateful-entities/sfc/internal/project/module"
)

// files contains the files of a bundle by path.
type files = map[string][]byte

// mergedPrefix begins the names of the files that [bundleOfCases] moves to the main package.
const mergedPrefix = "merged_case"

// bundleOfCases returns a module with the files in root, each library in the folder of its name, and a main package that serves them.
//
// If merge is set, the file that connects a library to its runtime moves to the main package where possible. The Go compiler instantiates the
// generic types of a runtime again in each package that uses it, which takes up to a second, and does so after every edit of the runtime.
// The generated packages, which do not depend on the runtime, stay where they are.
func bundleOfCases(root files, libraries map[string]files, merge bool) *backends.Bundle {
	all := maps.Clone(root)
	var imports, entries strings.Builder
	for i, name := range slices.Sorted(maps.Keys(libraries)) {
		for file, text := range libraries[name] {
			all[name+"/"+file] = text
		}
		suffix := fmt.Sprint("_case", i)
		if file := soleGoFile(libraries[name]); merge && file != "" {
			if text := inMain(libraries[name][file], name, suffix); text != nil {
				delete(all, name+"/"+file)
				all[fmt.Sprint(mergedPrefix, i, ".go")] = text
				fmt.Fprintf(&entries, "\t%q: Target%s,\n", name, suffix)
				continue
			}
		}
		fmt.Fprintf(&imports, "\tp%d %q\n", i, module.BundlePath+"/"+name)
		fmt.Fprintf(&entries, "\t%q: p%d.Target,\n", name, i)
	}
	all["main.go"] = fmt.Appendf(nil, casesMain, imports.String(), entries.String())
	return &backends.Bundle{Files: all}
}

// soleGoFile returns the name of the Go file at the root of a library, or "" if the root has anything but one such file and the IR.
func soleGoFile(library files) string {
	names := slices.DeleteFunc(slices.Collect(maps.Keys(library)), func(name string) bool {
		return path.Dir(name) != "." || name == "program.ir.json"
	})
	if len(names) != 1 || path.Ext(names[0]) != ".go" {
		return ""
	}
	return names[0]
}

// inMain rewrites the Go file of the library in folder for the main package: it appends suffix to the names that the file declares. It returns
// nil unless the file is as simple as those of [backends.LowerGo].
//
// The result either means the same or does not compile. A name is replaced wherever it does not follow a dot, so each use keeps its
// declaration, and the file declares no types, fields or methods, whose names a program could observe. Nor does it have a function init, which
// would run in another order.
func inMain(text []byte, folder, suffix string) []byte {
	const embed = "//go:embed %s\nvar text []byte\n"
	text = bytes.Replace(text, fmt.Appendf(nil, embed, "program.ir.json"), fmt.Appendf(nil, embed, folder+"/program.ir.json"), 1)
	if bytes.Count(text, []byte("//go:")) != 1 || !bytes.Contains(text, fmt.Appendf(nil, embed, folder+"/program.ir.json")) {
		return nil
	}
	type ident struct {
		offset int
		name   string
	}
	var (
		s        scanner.Scanner
		file     = token.NewFileSet().AddFile("", -1, len(text))
		idents   []ident // the first is the name of the package
		declared = map[string]bool{}
		depth    int
		last     token.Token
	)
	s.Init(file, text, nil, 0)
	for pos, tok, lit := s.Scan(); tok != token.EOF; pos, tok, lit = s.Scan() {
		if depth == 0 && (last == token.FUNC || last == token.VAR || last == token.CONST) {
			if tok != token.IDENT || lit == "init" {
				return nil
			}
			declared[lit] = lit != "_"
		}
		switch tok {
		case token.TYPE, token.STRUCT, token.INTERFACE:
			return nil
		case token.LPAREN, token.LBRACE:
			depth++
		case token.RPAREN, token.RBRACE:
			depth--
		case token.IDENT:
			if last != token.PERIOD {
				idents = append(idents, ident{file.Offset(pos), lit})
			}
		}
		last = tok
	}
	if s.ErrorCount > 0 || !declared["Target"] {
		return nil
	}
	var out []byte
	copied := 0
	for i, id := range idents {
		name := id.name
		if i == 0 {
			name = "main"
		} else if declared[name] {
			name += suffix
		}
		out = append(append(out, text[copied:id.offset]...), name...)
		copied = id.offset + len(id.name)
	}
	return append(out, text[copied:]...)
}

// caseVariable is the environment variable through which a server passes the name of its case to
// the child processes that it starts.
const caseVariable = "SFC_CASE"

const casesMain = `// Command cases serves the language case that its first argument names.
package main

import (
	"os"

	"github.com/stateful-entities/sfc/backends/gateway"
%s)

var targets = map[string]func() gateway.Target{
%s}

func main() {
	const name = "` + caseVariable + `" // for processes of this program that a target starts, with arguments of its own
	if os.Getenv(name) == "" {
		os.Setenv(name, os.Args[1])
		os.Args = append(os.Args[:1], os.Args[2:]...)
	}
	gateway.Main(targets[os.Getenv(name)]())
}
`
