// This file decides whether an error is final. Packages process and world both have it, because world is copied into modules that lack sfc.

package process

import (
	"errors"
	"go/token"
	"reflect"
	"slices"
	"strconv"
	"strings"
)

// finalErrors describes the errors that complete an outside call.
type finalErrors struct {
	packages     []string // import paths; their types are final, which includes instances of generic ones
	onlyExported bool     // of these types
	values       []error
	types        []any    // for each final type, a pointer to a variable of that type
	names        []string // names of final types and constants, as in ir.Func.Final
}

// match reports whether err is final. It is not if one of its methods panics, as those of a nil pointer may.
func (f finalErrors) match(err error) bool {
	defer func() { _ = recover() }()
	is := func(target error) bool { return errors.Is(err, target) }
	as := func(t reflect.Type) bool {
		return t.Implements(reflect.TypeFor[error]()) && errors.As(err, reflect.New(t).Interface())
	}
	hasType := func(p any) bool { return as(reflect.TypeOf(p)) || as(reflect.TypeOf(p).Elem()) }
	return f.declares(err) || slices.ContainsFunc(f.values, is) || slices.ContainsFunc(f.types, hasType)
}

// declares reports whether err, or an error that it wraps, has a final type from f.packages, or is
// of a type or equal to a constant that f.names lists.
func (f finalErrors) declares(err error) bool {
	if err == nil {
		return false
	}
	t := reflect.TypeOf(err)
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	if slices.Contains(f.packages, t.PkgPath()) && (!f.onlyExported || token.IsExported(t.Name())) {
		return true
	}
	generic, _, _ := strings.Cut(t.Name(), "[")
	name := t.PkgPath() + "." + generic
	if slices.Contains(f.names, name) || slices.Contains(f.names, name+"="+constantText(reflect.ValueOf(err))) {
		return true
	}
	if joined, ok := err.(interface{ Unwrap() []error }); ok {
		return slices.ContainsFunc(joined.Unwrap(), f.declares)
	}
	return f.declares(errors.Unwrap(err))
}

// constantText formats v as a Go literal. It returns "" if v is neither an integer nor a string.
func constantText(v reflect.Value) string {
	switch {
	case v.CanInt():
		return strconv.FormatInt(v.Int(), 10)
	case v.CanUint():
		return strconv.FormatUint(v.Uint(), 10)
	case v.Kind() == reflect.String:
		return strconv.Quote(v.String())
	}
	return ""
}
