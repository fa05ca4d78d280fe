// This file tests which errors are final if a call such as errors.Is does not name its target, but
// gets it from a parameter, a table or a function.

package frontend

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const finalHelpers = `package app
import ("errors"; "io"; "slices")
var errGone, errBusy = errors.New("gone"), errors.New("busy")
type code int
func (code) Error() string { return "code" }
const closed code = 3
//sfc:outside
func call() error { return errors.Join(errGone, errBusy, closed) }
func isAny(err error, all ...error) bool {
	return slices.ContainsFunc(all, func(target error) bool { return errors.Is(err, target) })
}
func equals(err, target error) bool { return err == target }
func hasCode(err error, c code) bool { return errors.Is(err, c) }
func as(err error, target any) bool { return errors.As(err, target) }
func text(err error) string { return err.Error() }
func gone() error { return errGone }
func matcher(target error) func(error) bool { return func(err error) bool { return err == target } }
func register(err error) { registered = append(registered, err) }
func init() { register(errGone) }
type result struct{ err error }
func (r result) Is(target error) bool { return errors.Is(r.err, target) }
var (
	registered []error
	made       = []error{gone()}
	translated = map[error]error{errGone: errBusy}
	rules      = []struct{ from, to error }{{errGone, errBusy}}
	isGone     = matcher(errGone)
	is         = errors.Is
)
`

func TestOnlyTargetsOfTestsAreFinal(t *testing.T) {
	t.Parallel()
	cases := []struct{ body, want string }{
		{"ok = isAny(err, errGone) && text(errBusy) != ``", "errGone"},
		{"if isAny(err, io.EOF) { err = errBusy }", ""},
		{"if equals(err, errGone) { err = errBusy }", "errGone"},
		{"ok = translated[err] != nil", "errGone"},
		{"for _, r := range rules { if errors.Is(err, r.from) { err = r.to } }", "errGone"},
		{"ok = isAny(err, registered...)", "errGone"},
		{"ok = slices.Contains(made, err)", "errGone"},
		{"ok = errors.Is(err, gone())", "errGone"},
		{"ok = isGone(err)", "errGone"},
		{"ok = is(err, errGone)", "errGone"},
		{"ok = result{err}.Is(errGone)", "errGone"},
		{"func() { ok = err == errGone }()", "errGone"},
		{"ok = isAny(err, closed) || hasCode(err, closed)", "code=3"},
		{"var c code; ok = as(err, &c)", "code"},
	}
	source := finalHelpers
	for i, c := range cases {
		source += fmt.Sprintf("func Start%d() { go run%[1]d() }\n", i)
		source += fmt.Sprintf("func run%d() { err, ok := call(), false; %s; _ = ok }\n", i, c.body)
	}
	m := &testModule{dir: t.TempDir()}
	m.write(t, map[string]string{"go.mod": "module example.com/app\n\ngo 1.27\n", "app.go": source})
	r, err := Compile(Options{Dir: m.dir})
	require.NoError(t, err)
	for i, c := range cases {
		final := strings.Join(r.Program.Func(fmt.Sprint("run", i)).Final, " ")
		assert.Equal(t, c.want, strings.ReplaceAll(final, "example.com/app.", ""), c.body)
	}
}
