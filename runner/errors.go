// This file encodes error variables by name, and errors that consist of a text and wrapped errors.

package runner

import (
	"bytes"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"path"
	"reflect"
	"runtime"
	"strconv"
	"strings"
	"unsafe"
)

// hostSentinels holds the error variables of the standard library, by their names in encodings.
var hostSentinels = map[string]error{
	"go:io.EOF":                   io.EOF,
	"go:io.ErrUnexpectedEOF":      io.ErrUnexpectedEOF,
	"go:io.ErrShortBuffer":        io.ErrShortBuffer,
	"go:io.ErrShortWrite":         io.ErrShortWrite,
	"go:io.ErrNoProgress":         io.ErrNoProgress,
	"go:io.ErrClosedPipe":         io.ErrClosedPipe,
	"go:strconv.ErrSyntax":        strconv.ErrSyntax,
	"go:strconv.ErrRange":         strconv.ErrRange,
	"go:errors.ErrUnsupported":    errors.ErrUnsupported,
	"go:hex.ErrLength":            hex.ErrLength,
	"go:path.ErrBadPattern":       path.ErrBadPattern,
	"go:bytes.ErrTooLarge":        bytes.ErrTooLarge,
	"go:context.Canceled":         context.Canceled,
	"go:context.DeadlineExceeded": context.DeadlineExceeded,
}

// Names of error types in encodings.
const (
	nameSentinel = "sentinel"
	nameTyped    = "typed sentinel"
	nameNew      = "go:errors.errorString"
	nameWrap     = "go:fmt.wrapError"
	nameWraps    = "go:fmt.wrapErrors"
	nameJoin     = "go:errors.joinError"
	nameRuntime  = "go:runtime.Error"
	nameText     = "go:runtime.errorString"
)

// Unexported error types of the standard library.
var (
	typeNew   = reflect.TypeOf(errors.New(""))
	typeFmt   = reflect.TypeOf(fmt.Errorf("%s", ""))
	typeWrap  = reflect.TypeOf(fmt.Errorf("%w", io.EOF))
	typeWraps = reflect.TypeOf(fmt.Errorf("%w%w", io.EOF, io.EOF))
	typeJoin  = reflect.TypeOf(errors.Join(io.EOF))
)

// sentinel writes the name of v if v is the value of an error variable, such as io.EOF. It reports whether it did.
func (e *Enc) sentinel(v any) bool {
	err, ok := v.(error)
	if !ok || !isComparable(v) {
		return false
	}
	name, ok := e.p.tables().names[err]
	switch {
	case !ok:
	case e.p.tables().typed[name]:
		e.named(nameTyped)
		e.Array(2)
		e.String(name)
		if !e.knownError(v) && !e.dynamic(v) {
			e.unknown(v)
		}
	default:
		e.named(nameSentinel)
		e.String(name)
	}
	return ok
}

// runtimeError writes v if it is one of Go's run-time errors, and reports whether it did.
func (e *Enc) runtimeError(v any) bool {
	err, ok := v.(runtime.Error)
	if !ok {
		return false
	}
	if reflect.TypeOf(v).Kind() == reflect.String {
		e.named(nameText)
	} else {
		e.named(nameRuntime)
	}
	e.String(err.Error())
	return true
}

// textError writes v if it is an error that errors.New, errors.Join or fmt.Errorf made. It reports whether it did.
func (e *Enc) textError(v any) bool {
	err, ok := v.(error)
	if !ok {
		return false
	}
	write := func(name string, parts func()) bool {
		e.named(name)
		if e.enterShared(reflect.ValueOf(err).UnsafePointer()) {
			parts()
		}
		return true
	}
	switch ty := reflect.TypeOf(err); ty {
	case typeNew, typeFmt:
		return write(nameNew, func() { e.String(err.Error()) })
	case typeWrap:
		return write(nameWrap, func() {
			e.Array(2)
			e.String(err.Error())
			e.Any(errors.Unwrap(err))
		})
	case typeWraps:
		return write(nameWraps, func() {
			e.Array(2)
			e.String(err.Error())
			e.errors(err)
		})
	case typeJoin:
		return write(nameJoin, func() { e.errors(err) })
	}
	return false
}

func (e *Enc) errors(err error) {
	list := err.(interface{ Unwrap() []error }).Unwrap()
	e.Array(len(list))
	for _, x := range list {
		e.Any(x)
	}
}

// knownError reads an error. The parameter name is the name that its type has in encodings.
func (d *Dec) knownError(name string) any {
	switch name {
	case nameSentinel:
		name = d.constantName()
		err, ok := d.p.tables().named[name]
		if !ok {
			d.fail("no sentinel %q in this program", name)
		}
		return err
	case nameTyped:
		d.ArrayOf(2)
		name = d.constantName()
		stored := d.Any()
		if err := d.p.tables().named[name]; reflect.TypeOf(err) == reflect.TypeOf(stored) {
			return err
		}
		return stored
	case nameConstant:
		return d.heldConstant()
	case nameRuntime:
		return RuntimeError{d.String()}
	case nameText:
		return RuntimeText(d.String())
	case nameNew, nameWrap, nameWraps, nameJoin:
		return d.textError(name)
	}
	if ty, ok := hostErrors[name]; ok {
		return d.hostError(ty)
	}
	d.fail("%s", missingType(name))
	return nil
}

// missingType says that the program lacks the type with a stored name, without the names that the compiler has made up.
func missingType(name string) string {
	switch {
	case strings.Contains(name, "sfc.timer_"):
		return "the function of a kept timer is not in this program: compile with `sfc compile --previous`"
	case strings.HasPrefix(name, "sfc.") || strings.Contains(name, " sfc.") || strings.Contains(name, "[sfc."):
		return "the type of a channel, timer or context is not in this program: `sfc compat` names it"
	case strings.Contains(name, "@"):
		return "a local type, or one without a name, is not in this program: `sfc compat` names it"
	}
	return fmt.Sprintf("no type %q in this program", name)
}

// error reads an interface value that must be an error or nil.
func (d *Dec) error() error {
	v := d.Any()
	err, ok := v.(error)
	if v != nil && !ok {
		d.fail("%T is not an error", v)
	}
	return err
}

func (d *Dec) textError(name string) error {
	var err error
	d.shareable(
		func(slot int) {
			err = d.newTextError(name)
			d.define(slot, err)
		},
		func(old any) bool { x, ok := old.(error); err = x; return ok })
	return err
}

func (d *Dec) newTextError(name string) error {
	switch name {
	case nameNew:
		return errors.New(d.String())
	case nameWrap:
		d.ArrayOf(2)
		return newWrap(typeWrap, d.String(), d.error())
	case nameWraps:
		d.ArrayOf(2)
		return newWrap(typeWraps, d.String(), d.errors())
	}
	err := errors.Join(d.errors()...)
	if err == nil {
		d.fail("a join of no errors")
	}
	return err
}

func (d *Dec) errors() []error {
	list := make([]error, d.reserve(d.Array(), unsafe.Sizeof(error(nil))))
	for i := range list {
		list[i] = d.error()
	}
	return list
}

// newWrap returns an error of type ty with the given text and the wrapped error or errors, like one that fmt.Errorf
// returns for %w. It sets the unexported fields itself, because fmt.Errorf would call the methods Error of the wrapped
// errors, which may belong to the program.
func newWrap(ty reflect.Type, text string, wrapped any) error {
	p := reflect.New(ty.Elem())
	setField(p, 0, reflect.ValueOf(&text).Elem())
	switch w := wrapped.(type) {
	case []error:
		setField(p, 1, reflect.ValueOf(&w).Elem())
	case error:
		setField(p, 1, reflect.ValueOf(&w).Elem())
	}
	return p.Interface().(error)
}

// setField sets field i of the struct that p points to, even if it is unexported. It panics if the types differ.
func setField(p reflect.Value, i int, v reflect.Value) {
	settable(p.Elem().Field(i)).Set(v)
}

// settable returns the field v as a value that can be set, even if the field is unexported.
func settable(v reflect.Value) reflect.Value {
	return reflect.NewAt(v.Type(), v.Addr().UnsafePointer()).Elem()
}
