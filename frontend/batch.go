// This file compiles several packages of one module together.

package frontend

import (
	"errors"
	"iter"
	"path/filepath"

	"golang.org/x/tools/go/packages"

	"github.com/stateful-entities/sfc/frontend/lower"
	"github.com/stateful-entities/sfc/frontend/source"
)

// CompileEach compiles the packages in several folders, which are relative to dir, each as a program of its own. It yields what [Compile]
// returns for each folder, in their order. For small packages it is several times faster, because it runs the go command for all of them
// together.
func CompileEach(dir string, folders []string) iter.Seq2[*Result, error] {
	return func(yield func(*Result, error) bool) {
		for i, l := range source.LoadEach(packages.Config{Dir: dir}, folders) {
			if !yield(compileLoaded(Options{Dir: dir, Pattern: "./" + filepath.ToSlash(folders[i])}, l)) {
				return
			}
		}
	}
}

// compileLoaded is like [Compile], but uses the loaded program l, unless it is nil or the compilation must start again.
func compileLoaded(o Options, l *source.Program) (*Result, error) {
	if l != nil {
		callbacks := map[lower.LibraryCall]bool{}
		r, err := compile(o, l, nil, callbacks)
		if _, lacksSource := errors.AsType[missingSourceError](err); len(callbacks) == 0 && !lacksSource {
			return r, err
		}
	}
	return Compile(o)
}
