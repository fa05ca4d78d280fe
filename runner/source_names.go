// This file replaces the names of generated types in Go's messages by the names that the types have in the source
// program.

package runner

import (
	"encoding/json"
	"fmt"
	"reflect"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"sync"
)

// sharedNames maps the import path of each generated package to a *Program in which only the field
// Names is set.
var sharedNames sync.Map

// ShareNames registers names, the value of Program.Names, for use by threads that have no program.
// It returns names. Only generated code may call it, because the names are registered under the
// caller's package.
func ShareNames(names map[string]string) map[string]string {
	sharedNames.Store(callerPackage(), &Program{Names: names})
	return names
}

// named returns a program whose Names belong to the generated code that has called the runner. It
// returns nil if there is none.
func (t *Thread) named() *Program {
	if t.prog != nil {
		return t.prog
	}
	shared, _ := sharedNames.Load(callerPackage())
	p, _ := shared.(*Program)
	return p
}

// formatVerb matches a verb of package fmt with its flags. For a verb with an argument index, such
// as %[1]d, it matches only up to the opening bracket.
var formatVerb = regexp.MustCompile(`(?s)%[-+# 0-9.*]*.`)

var typeVerb = regexp.MustCompile(`%[-+# 0-9.*]*T`)

// FormatOf rewrites format so that %T prints the type names of the source program instead of the
// names of generated types. It writes each name into the format itself: "%T" becomes
// "money.Amount%.0T", where %.0T consumes the argument and prints nothing.
func (t *Thread) FormatOf(format string, args []any) string {
	if !strings.Contains(format, "T") || !typeVerb.MatchString(format) {
		return format
	}
	p := t.named()
	return formatVerb.ReplaceAllStringFunc(format, func(verb string) string {
		stars := strings.Count(verb, "*")
		if strings.HasSuffix(verb, "[") || stars >= len(args) { // the frontend checks indexed verbs
			args = nil
			return verb
		}
		widths, arg := args[:stars], args[stars]
		args = args[stars:]
		if !strings.HasSuffix(verb, "%") {
			args = args[1:]
		}
		flags, showsType := strings.CutSuffix(verb, "T")
		if !showsType || arg == nil || slices.Contains(widths, nil) {
			return verb
		}
		shown := fmt.Sprintf(flags+"s", append(slices.Clip(widths), p.typeName(arg))...)
		return strings.ReplaceAll(shown, "%", "%%") + strings.Repeat("%.0T", stars+1)
	})
}

// typeName returns what %T shows for x in the source program.
func (p *Program) typeName(x any) string {
	switch x := x.(type) {
	case RuntimeText:
		if strings.HasPrefix(string(x), "runtime error: ") {
			return "runtime.errorString"
		}
		return "runtime.plainError"
	case RuntimeError:
		for beginning, name := range runtimeErrorTypes {
			if strings.HasPrefix(x.text, beginning) {
				return name
			}
		}
	}
	return p.inSourceNames(packageTag.ReplaceAllString(reflect.TypeOf(x).String(), ""))
}

// packageTag matches the tag, or the end of a tag, that the frontend adds to some unexported
// fields.
var packageTag = regexp.MustCompile(` "package:\\"[^"]*\\""| package:\\"[^"]*\\"`)

// runtimeErrorTypes maps a prefix of the message of a [RuntimeError] to the name of the Go type
// that the error stands for.
var runtimeErrorTypes = map[string]string{
	"interface conversion":          "*runtime.TypeAssertionError",
	"runtime error: index out":      "runtime.boundsError",
	"runtime error: slice bounds":   "runtime.boundsError",
	"runtime error: cannot convert": "runtime.boundsError",
	"hash of unhashable type":       "maps.unhashableTypeError",
}

// qualified matches a qualified name such as main.User, which Go's run-time errors may contain.
var qualified = regexp.MustCompile(`[\pL_][\pL\pN_]*\.[\pL_][\pL\pN_]*`)

// inSourceNames replaces the names of generated types in text with the names that these types have in the source program.
func (p *Program) inSourceNames(text string) string {
	if p == nil || len(p.Names) == 0 { // a callback has no program
		return text
	}
	text = qualified.ReplaceAllStringFunc(text, func(name string) string {
		if own, ok := p.Names[name]; ok {
			return own
		}
		return name
	})
	if m := assertion.FindStringSubmatch(text); m != nil && m[1] == m[2] {
		text += " (types from different scopes)"
	}
	return text
}

// assertion matches the message of a type assertion that does not hold.
var assertion = regexp.MustCompile(`^interface conversion: .* is (\S+), not (\S+)$`)

// NeverHolds panics as Go does for the assertion of a type that x, an interface value, cannot have. face and typ are the names of the
// interface type and of the type that is asserted.
func NeverHolds(t *Thread, x any, face, typ string) {
	is := "nil"
	if x != nil {
		is = t.named().typeName(x)
	}
	panic(RuntimeError{"interface conversion: " + face + " is " + is + ", not " + typ})
}

// NotNil returns p. If p is nil, it panics with a run-time error that has the given text.
func NotNil[T any](p *T, text RuntimeText) *T {
	if p == nil {
		panic(text)
	}
	return p
}

// errorInSourceNames returns r, the value of a Go panic, unless r is a run-time error that names a generated type. It then
// returns an error with the same message, but with the name that the type has in the source program.
func (p *Program) errorInSourceNames(r any) any {
	err, ok := r.(runtime.Error)
	if !ok || p == nil || len(p.Names) == 0 {
		return r
	}
	switch r.(type) {
	case RuntimeError, RuntimeText:
		return r
	}
	before := err.Error()
	text := p.inSourceNames(before)
	switch {
	case text == before:
		return r
	case reflect.TypeOf(r).Kind() == reflect.String:
		return RuntimeText(text)
	}
	return RuntimeError{text}
}

// A sourceType is a generated type that prints as the type of the source program does.
type sourceType struct {
	reflect.Type
	name string
}

func (t sourceType) String() string { return t.name }

func (p *Program) asSourceType(t reflect.Type) reflect.Type {
	if _, isDone := t.(sourceType); t == nil || isDone || p.inSourceNames(t.String()) == t.String() {
		return t
	}
	return sourceType{t, p.inSourceNames(t.String())}
}

// jsonErrorInSourceNames returns err. If err is an error of encoding/json, it first replaces the
// names of generated types in err with the names from the source program. Like encoding/json, it
// changes err in place, so err keeps its identity.
func (t *Thread) jsonErrorInSourceNames(err error) error {
	if err == nil {
		return nil
	}
	p := t.named()
	if p == nil {
		return err
	}
	rename := func(t *reflect.Type) {
		if shown := p.asSourceType(*t); shown != *t {
			*t = shown
		}
	}
	switch e := any(err).(type) { // do not unwrap: a wrapping error has already built its text
	case *json.InvalidUnmarshalError:
		rename(&e.Type)
	case *json.MarshalerError:
		rename(&e.Type)
	case *json.UnsupportedTypeError:
		rename(&e.Type)
	case *json.UnmarshalTypeError:
		renamed := *e
		renamed.Type = p.asSourceType(e.Type)
		for generated, own := range p.Names {
			if strings.HasSuffix(generated, "."+e.Struct) {
				_, renamed.Struct, _ = strings.Cut(own, ".")
			}
		}
		if renamed != *e {
			*e = renamed
		}
	}
	return err
}
