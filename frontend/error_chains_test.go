// This file tests which methods the analysis lets the functions of package errors call.

package frontend

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// TestMethodsThatSearchesOfErrorsCall lets one method of an error write to a package variable, and
// searches the error with a function such as errors.Is. The program must be refused if and only if
// package errors documents that this function calls the method.
func TestMethodsThatSearchesOfErrorsCall(t *testing.T) {
	t.Parallel()
	methods := []struct{ name, code string }{
		{"Error", `Error() string { %s; return "fault" }`},
		{"Is", `Is(error) bool { %s; return false }`},
		{"As", `As(any) bool { %s; return false }`},
		{"Unwrap", `Unwrap() error { %s; return nil }`},
	}
	searches := []struct {
		code  string
		calls []string
	}{
		{`return errors.Is(err, other(1))`, []string{"Is", "Unwrap"}},
		{`var o other; return errors.As(err, &o)`, []string{"As", "Unwrap"}},
		{`_, ok := errors.AsType[other](err); return ok`, []string{"As", "Unwrap"}},
		{`return errors.Unwrap(errors.Unwrap(err)) == nil`, []string{"Unwrap"}},
	}
	files, isRefused := map[string]string{}, map[string]bool{}
	for _, search := range searches {
		for _, writer := range methods {
			for _, chain := range []string{"shared", "layer{shared}", "typed{shared}", "fixed{}"} {
				source := errorTypes
				for _, method := range methods {
					statement := "_ = f.n"
					if method == writer {
						statement = "f.n++"
					}
					source += "func (f *fault) " + fmt.Sprintf(method.code, statement) + "\n"
				}
				source += fmt.Sprintf("func Search() bool { var err error = %s; %s }\n", chain, search.code)
				folder := fmt.Sprint("p", len(files))
				files[folder+"/app.go"] = source
				isRefused[folder] = slices.Contains(search.calls, writer.name)
			}
		}
	}
	m := newTestModule(t, files)
	for folder, refused := range isRefused {
		_, err := m.result(t, folder)
		if refused {
			require.ErrorContains(t, err, "shared", files[folder+"/app.go"])
		} else {
			require.NoError(t, err, files[folder+"/app.go"])
		}
	}
}

const errorTypes = `package app

import "errors"

type fault struct{ n int }

var shared = &fault{}

type other int

func (other) Error() string { return "other" }

type layer struct{ inner error }

func (layer) Error() string   { return "layer" }
func (l layer) Unwrap() error { return l.inner }

type typed struct{ inner *fault }

func (typed) Error() string   { return "typed" }
func (t typed) Unwrap() error { return t.inner }

type fixed struct{}

func (fixed) Error() string { return "fixed" }
func (fixed) Unwrap() error { return shared }
`

// TestWritesThatErrorsMayNotMake checks that programs are accepted, at most with a warning, if
// their errors only seem to write to a package variable.
func TestWritesThatErrorsMayNotMake(t *testing.T) {
	t.Parallel()
	const reads = "func (*fault) Error() string { return `fault` }\n"
	programs := []struct {
		code     string
		warnings []string
	}{
		{`func (f *fault) Error() string { f.n++; return "fault" }
		func Run() error { return errors.Unwrap(fixed{}) }`, []string{"SF1204"}},

		{reads + `type logger struct{ n int }
		func (l *logger) Error() *logger { l.n++; return l }
		var log any = &logger{}
		func Run() bool { return log == errors.New("") }`, nil},

		{reads + `func (*fault) Unwrap() error { return shared }
		func Run() { errors.Unwrap(layer{&fault{}}).(*fault).n++ }`, nil},

		{reads + `type mine struct{ f *fault }
		func (mine) Error() string { return "mine" }
		func (mine) Unwrap() error { return typed{shared} }
		func Run() { m, _ := errors.AsType[mine](mine{&fault{}}); m.f.n++ }`, nil},
	}
	for _, p := range programs {
		var codes []string
		for _, d := range accepted(t, errorTypes+p.code).Warnings {
			codes = append(codes, d.Code)
		}
		assert.Equal(t, p.warnings, codes, p.code)
	}
}

// TestResultsOfSearchesOfErrors checks writes to a package variable that a function such as
// errors.As has obtained from a method of an error.
func TestResultsOfSearchesOfErrors(t *testing.T) {
	t.Parallel()
	const methods = `
func (*fault) Error() string { return "fault" }

type custom struct{}

func (custom) Error() string { return "custom" }
func (custom) As(target any) bool { *target.(**fault) = shared; return true }
`
	searches := []string{
		`errors.As(fixed{}, &f)`,
		`errors.As(custom{}, &f)`,
		`f, _ = errors.AsType[*fault](fixed{})`,
		`f, _ = errors.AsType[*fault](layer{custom{}})`,
		`e, _ := errors.AsType[error](fixed{}); f = errors.Unwrap(e).(*fault)`,
		`f = errors.Unwrap(fixed{}).(*fault)`,
		`f = errors.Unwrap(typed{shared}).(*fault)`,
	}
	files := map[string]string{}
	for i, search := range searches {
		source := errorTypes + methods + "func Search() int { var f *fault; " + search
		files[fmt.Sprint("reads", i, "/app.go")] = source + "; return f.n }"
		files[fmt.Sprint("writes", i, "/app.go")] = source + "; f.n++; return 0 }"
	}
	m := newTestModule(t, files)
	for i, search := range searches {
		_, err := m.result(t, fmt.Sprint("reads", i))
		require.NoError(t, err, search)
		_, err = m.result(t, fmt.Sprint("writes", i))
		require.ErrorContains(t, err, "shared", search)
	}
}

// TestSearchesOfErrorsAreCheap calls errors.Is 40 times on an error of 40 possible types. The
// analysis must not repeat the work for the Error methods of these types at each call.
func TestSearchesOfErrorsAreCheap(t *testing.T) {
	t.Parallel()
	work := func(text string) int {
		var b, all, searches strings.Builder
		b.WriteString("package app\nimport (\"errors\"; \"fmt\")\n")
		for i := range 40 {
			fill(&b, "type e$0 struct{ n int }\nfunc (e *e$0) Error() string { return "+text+" }\n", i)
			fill(&all, "&e$0{}, ", i)
			fill(&searches, "errors.Is(err, errors.New(`$0`)), ", i)
		}
		fmt.Fprintf(&b, "func Kind(n int) string { err := []error{%s}[n]; return fmt.Sprint(%s) }", &all, &searches)
		return accepted(t, b.String()).work
	}
	assert.Less(t, work("fmt.Sprint(`code `, e.n)"), 2*work("`constant`"))
}
