// This file defines the outcome of a request, and turns errors and panics into failures.

package runner

import (
	"context"
	"errors"
	"fmt"
	"go/token"
	"reflect"
	"runtime"
	"slices"
	"strconv"
	"strings"
)

// An Outcome is how a request ended.
type Outcome struct {
	Frame Frame    // the root frame with its results; nil if the request failed
	Err   *Failure // nil: the request has committed
	Clock bool     // the request has read its time; set only by Direct and Chaos

	Started []Start // processes that the request has started, in their order; nil if it failed

	returned Frame  // the root frame with its results, also if the last one is an error; nil if it did not return
	panicked *Panic // the panic that has left the root function
	changed  bool   // entities were written, created or deleted
}

// A Failure is the reason why a request was aborted. Its code is one of these:
//
//   - Application: the root function returned an error, or a panic left it whose value has the
//     form "failure" of the IR;
//   - Unavailable: the function of a webhook or topic returned an [*Error] with this code;
//   - Panic: a panic left the root function;
//   - NotFound, AlreadyExists or InvalidArgument: a panic left the root function, and its value was an [*Error] with this
//     code. For the consumer of a topic, the code is Panic instead, and the field Errors has this
//     code. So the failure of a record differs from each refusal of an engine;
//   - InvalidArgument or DeadlineExceeded: the request did not start, because its key is invalid or its deadline had
//     passed;
//   - the code of a [Stop], or of an error of Call.Answer.
type Failure struct {
	Error
	ID string // id of the request
	// Canceled is set if the function has returned context.Canceled, or an error that wraps it. That ends a process, and does not fail it.
	Canceled bool `json:"-"`
}

// String returns the code and the message.
func (f *Failure) String() string { return f.Code + ": " + f.Message }

func notFound(entity, method, at string) *Error {
	return &Error{Code: "NotFound", Message: fmt.Sprintf("%s does not exist", entity), Entity: entity, Method: method, At: at}
}

func alreadyExists(entity, at string) *Error {
	return &Error{Code: "AlreadyExists", Message: fmt.Sprintf("%s exists already", entity), Entity: entity, At: at}
}

// asStop turns an error of a Store or of the codec into a Stop.
func asStop(err error) Stop {
	var s Stop
	var e *EncodeError
	switch {
	case errors.As(err, &s):
		if prefix, said := strings.CutSuffix(err.Error(), s.Error()); said {
			s.Message = prefix + s.Message // keep the context: "state of User: …"
		}
		return s
	case errors.As(err, &e):
		return Stop{Code: "Unimplemented", Message: err.Error()}
	case errors.Is(err, errTooLong):
		return Stop{Code: "LimitExceeded", Message: err.Error()}
	}
	return Stop{Code: "Unavailable", Message: err.Error()}
}

// rootError returns the failure of a request whose root function returned an error, or nil if it returned none.
func rootError(p *Program, c *Call, f Frame) *Failure {
	if !c.Func.HasError {
		return nil
	}
	results := f.Results()
	err := *results[len(results)-1].(*error)
	if err == nil {
		return nil
	}
	fail := newFailure(c, "Application", "")
	hostCall(fail, func() { fail.Message, fail.Errors = told(err, err.Error), strings.Join(p.errorNames(nil, err, 0), " ") })
	if c.Func.Webhook || c.Func.Consumer {
		hostCall(fail, func() {
			if wraps(err, asksForRedelivery) {
				fail.Code, fail.Errors = "Unavailable", ""
			}
		})
	}
	hostCall(fail, func() { fail.Canceled = wraps(err, isCanceled) })
	if c.JSON != nil && fail.Code == "Application" {
		hostCall(fail, func() { fail.Fields = p.errorFields(err, c.JSON) })
	}
	return fail
}

func isCanceled(err error) bool { return err == context.Canceled }

func asksForRedelivery(err error) bool {
	e, ok := err.(*Error)
	return ok && e != nil && e.Code == "Unavailable"
}

// wraps reports whether err is or wraps an error that matches. Unlike [errors.Is], it ends even if errors wrap each other.
func wraps(err error, matches func(error) bool) bool {
	list := []error{err}
	for i := 0; i < min(len(list), maxWrapped); i++ {
		if matches(list[i]) {
			return true
		}
		switch err := list[i].(type) {
		case interface{ Unwrap() error }:
			list = append(list, err.Unwrap())
		case interface{ Unwrap() []error }:
			list = append(list, err.Unwrap()...)
		}
	}
	return false
}

// maxWrapped is how many times an error can be wrapped so that clients still learn its name.
const maxWrapped = 100

// errorNames adds to names those of the exported error variables of the program that err is or wraps. depth is how many errors wrap err.
func (p *Program) errorNames(names []string, err error, depth int) []string {
	if err == nil || depth > maxWrapped || len(names) > maxWrapped {
		return names
	}
	if isComparable(err) {
		name := p.tables().names[err]
		if id := name[strings.LastIndexByte(name, '.')+1:]; token.IsExported(id) && !strings.HasPrefix(name, "go:") && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	switch err := err.(type) {
	case interface{ Unwrap() error }:
		return p.errorNames(names, err.Unwrap(), depth+1)
	case interface{ Unwrap() []error }:
		for _, inner := range err.Unwrap() {
			names = p.errorNames(names, inner, depth+1)
		}
	}
	return names
}

// answerFailure returns the failure of a request for which Call.Answer returned an error.
func answerFailure(c *Call, err error) *Failure {
	var named *Error
	if errors.As(err, &named) {
		return newFailure(c, named.Code, named.Message)
	}
	return newFailure(c, "Application", err.Error())
}

// panicFailure returns the failure of a request that ended because panic p left the root function.
func panicFailure(prog *Program, c *Call, p *Panic) *Failure {
	fail := newFailure(c, "Panic", "")
	if p.Method != "" { // otherwise the panic was raised before the root function ran
		fail.At, fail.Method, fail.Entity = p.At, p.Method, p.Entity
	}
	if p.returned != nil {
		hostCall(fail, func() { fail.Canceled = wraps(p.returned.err, isCanceled) })
	}
	if e, ok := p.Val.(*Error); ok && e != nil {
		switch e.Code {
		case "NotFound", "AlreadyExists", "InvalidArgument":
			fail.Code, fail.Message = e.Code, e.Message
			if e.Entity != "" {
				fail.Entity = e.Entity
			}
			if e.Method != "" {
				fail.Method = e.Method
			}
			if c.Func.Consumer {
				fail.Code, fail.Errors = "Panic", e.Code
			}
			return fail
		}
	}
	formed, hasForm := p.Val.(interface{ SfcForm() string })
	isFailure := hasForm && formed.SfcForm() == "failure"
	if isFailure {
		fail.Code = "Application"
	}
	hostCall(fail, func() { fail.Message = told(p.Val, func() string { return panicText(p.Val, prog.inSourceNames) }) })
	if !c.nested && p.returned == nil && !isFailure {
		logPanic(c, fail, p)
	}
	return fail
}

// newFailure returns a failure with the given code and message. Its position is the declaration of the root function.
func newFailure(c *Call, code, message string) *Failure {
	f := &Failure{Error: Error{Code: code, Message: message, Method: c.Func.Name, At: c.Func.place()}, ID: c.Request.ID}
	if c.Func.Entity != nil {
		f.Entity = c.Func.Entity.Name + "/" + c.Key
	}
	return f
}

// place returns the position of a function's declaration.
func (fn *Func) place() string {
	if fn.File == "" {
		return ""
	}
	return fmt.Sprintf("%s:%d", fn.File, fn.Line)
}

// errorFailure returns the failure of a request for which a Store or the codec returned an error.
func errorFailure(c *Call, err error) *Failure {
	s := asStop(err)
	return newFailure(c, s.Code, s.Message)
}

// told calls text and returns its result. text may call the method Error or String of v. So told first panics with a
// [Stop] if v is too large or too deeply nested for such a method.
func told(v any, text func() string) string {
	switch v.(type) {
	case error, fmt.Stringer:
		ChargeFormatting(Callback(), v)
	}
	return text()
}

// hostCall runs f, which may call a method Error, String or MarshalJSON of the program. If f panics, hostCall recovers and
// stores the code and message of a failure in fail.
func hostCall(fail *Failure, f func()) {
	defer func() {
		r := recover()
		if s, ok := TakeStop(); ok {
			r = s
		}
		switch r := r.(type) {
		case nil:
		case Stop:
			fail.Code, fail.Message = r.Code, r.Message
		case rethrown:
			fail.Code, fail.Message = "Panic", plainText(r.p.Val)
		default:
			fail.Code, fail.Message = "Panic", plainText(r)
		}
	}()
	f()
}

// plainText is like [PanicText], but calls no method of the program.
func plainText(v any) string {
	if e, ok := v.(runtime.Error); ok {
		return e.Error()
	}
	if text, ok := basicText(reflect.ValueOf(v)); ok {
		return text
	}
	return fmt.Sprintf("(%T)", v)
}

// PanicText returns the text that Go prints after "panic: " for a panic with value v. For an error or a Stringer, this is
// the result of its method. For a value of a basic kind, it is a text such as main.Code(7), or just 7 if the type is not a
// declared one. For other values, where Go prints an address, PanicText returns the type's name in parentheses.
func PanicText(v any) string { return panicText(v, func(name string) string { return name }) }

// panicText is like [PanicText], but replaces each type name with the result of calling spoken.
func panicText(v any, spoken func(typeName string) string) string {
	switch v := v.(type) {
	case error:
		return v.Error()
	case fmt.Stringer:
		return v.String()
	case nil:
		return "nil"
	}
	rv := reflect.ValueOf(v)
	text, ok := basicText(rv)
	_, ref := v.(Ref) // a pointer in the source
	switch {
	case !ok || ref:
		return "(" + spoken(rv.Type().String()) + ")"
	case rv.Type().PkgPath() == "":
		return text
	case rv.Kind() == reflect.String:
		return spoken(rv.Type().String()) + `("` + text + `")`
	}
	return spoken(rv.Type().String()) + "(" + text + ")"
}

// basicText returns what the builtin print writes for a value of a basic kind. It returns false for other kinds.
func basicText(v reflect.Value) (string, bool) {
	switch {
	case v.Kind() == reflect.Bool:
		return strconv.FormatBool(v.Bool()), true
	case v.CanInt():
		return strconv.FormatInt(v.Int(), 10), true
	case v.CanUint():
		return strconv.FormatUint(v.Uint(), 10), true
	case v.CanFloat():
		return strconv.FormatFloat(v.Float(), 'g', -1, v.Type().Bits()), true
	case v.CanComplex():
		return strconv.FormatComplex(v.Complex(), 'g', -1, v.Type().Bits()), true
	case v.Kind() == reflect.String:
		return v.String(), true
	}
	return "", false
}
