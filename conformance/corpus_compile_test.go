// This file compiles the programs of the corpus. It loads them in batches, because running the go
// command for a single program takes longer than compiling that program.

package conformance_test

import (
	"go/importer"
	"go/token"
	"go/types"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stateful-entities/sfc/frontend"
)

// corpusBatch is the number of programs that are loaded together.
const corpusBatch = 32

// A corpusUnit is a program of the corpus while it is compiled.
type corpusUnit struct {
	corpusProgram
	module, folder string       // where its source is written; folder is relative to module
	forms          []mainEntity // the forms that have not been tried yet
	code           variant
	err            error // of the last form that was tried
}

// formsOf returns the forms in which a program is tried, in order, until the compiler accepts one.
// The first form wraps the program in an entity as it is. The second turns its package variables
// into fields of the entity, and the last turns them into local variables of the method.
func formsOf(p corpusProgram, pauses bool) []mainEntity {
	if p.process {
		return []mainEntity{{process: true}, {process: true, state: true, local: true}}
	}
	return []mainEntity{
		// Output from the initializers of package variables is not captured. So if the program has
		// expected output, its variables become fields from the start.
		{pauses: pauses, state: p.want != ""},
		{pauses: pauses, state: true},
		{pauses: pauses, state: true, local: true},
	}
}

// compileCorpus returns the generated code of each program, or the error of its last form.
func compileCorpus(t *testing.T, programs []corpusProgram, pauses bool) (code []variant, failed []error) {
	var units, together []*corpusUnit
	var batches [][]*corpusUnit
	shared := newModule(t, "corpus")
	for _, p := range programs {
		u := &corpusUnit{corpusProgram: p, module: shared, folder: p.name() + "/program", forms: formsOf(p, pauses)}
		units = append(units, u)
		// The name of a type such as main.List[main.T] shows the import path of its package, which for a
		// package main equals the package's name. Only the root of a module can have such a path, so the
		// program gets a module of its own.
		if strings.Contains(p.text+p.want, "main.") {
			u.module, u.folder = newModule(t, "program"), "."
			batches = append(batches, []*corpusUnit{u})
		} else {
			together = append(together, u)
		}
	}
	batches = append(slices.Collect(slices.Chunk(together, corpusBatch)), batches...)
	imports := &serialImporter{from: importer.ForCompiler(token.NewFileSet(), "source", nil)}
	twoAtOnce(len(batches), func(i int) {
		for batch := batches[i]; len(batch) > 0; {
			batch = compileNextForm(t, imports, batch)
		}
	})
	for _, u := range units {
		code, failed = append(code, u.code), append(failed, u.err)
	}
	return code, failed
}

// compileNextForm compiles the next form of each unit. The units must be in one module. It returns
// the units that are refused and still have another form to try.
func compileNextForm(t *testing.T, imports types.Importer, batch []*corpusUnit) (refused []*corpusUnit) {
	var written []*corpusUnit
	var folders []string
	for _, u := range batch {
		var text string
		text, u.err = u.forms[0].rewrite(imports, u.text)
		u.forms = u.forms[1:]
		if u.err == nil {
			write(t, filepath.Join(u.module, u.folder, "main.go"), text)
			written, folders = append(written, u), append(folders, u.folder)
		}
	}
	if len(written) == 0 {
		return nil
	}
	for r, err := range frontend.CompileEach(batch[0].module, folders) {
		u := written[0]
		written, u.err = written[1:], err
		switch {
		case err == nil:
			u.code, u.err = generate(u.name(), r.Program)
		case refusal.MatchString(err.Error()) && len(u.forms) > 0:
			refused = append(refused, u)
		}
	}
	return refused
}

// A serialImporter allows several goroutines to use an importer.
type serialImporter struct {
	sync.Mutex
	from types.Importer
}

func (s *serialImporter) Import(path string) (*types.Package, error) {
	s.Lock()
	defer s.Unlock()
	return s.from.Import(path)
}
