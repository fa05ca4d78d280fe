// This file contains what typed clients offer besides the methods of a program: options, errors, references, states and subscriptions. `sfc client
// --lang=go` copies it and transport*.go into the packages that it writes. So they import only the standard library, use nothing else of this
// package, and export only what those packages offer to their users.

package api

import (
	"bufio"
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"iter"
	"net/http"
	"net/url"
	"reflect"
	"slices"
	"strings"
	"time"
)

// An Error is the answer to a request that has failed, and has changed nothing. If Code is Unavailable, the request may also have run,
// without an answer. If the request has called a process, the steps that this has taken keep their effects.
type Error struct {
	Code    string   `json:"code"`             // Application if the method has returned an error; Panic, NotFound, InvalidArgument, …
	Message string   `json:"detail"`           // of the error that the method has returned, for example
	Entity  string   `json:"entity,omitempty"` // Type/key of the entity concerned, if any
	Method  string   `json:"method,omitempty"` // such as User.BuyItem
	At      string   `json:"at,omitempty"`     // file:line in the program
	ID      string   `json:"id,omitempty"`     // of the request
	Hint    string   `json:"hint,omitempty"`   // what to do about an exceeded limit
	Errors  []string `json:"errors,omitempty"` // names of the program's error variables that the error is or wraps
	// Fields has the values of the program's error types that the error is or wraps, by the names of the types. [errors.As] decodes them.
	Fields map[string]json.RawMessage `json:"fields,omitempty"`

	t *transport // for the references in Fields
}

// Error returns the code and the message.
func (e *Error) Error() string { return e.Code + ": " + e.Message }

// Is reports whether target is one of the program's error variables, and e is or wraps it. The code DeadlineExceeded matches
// [context.DeadlineExceeded]. [errors.Is] calls it.
func (e *Error) Is(target error) bool {
	name, ok := target.(programError)
	return ok && slices.Contains(e.Errors, string(name)) || e.Code == "DeadlineExceeded" && target == context.DeadlineExceeded
}

// As reports whether target points to a pointer to one of the program's error types, and e is or wraps a value of that type. If so, it
// sets the pointer. [errors.As] calls it.
func (e *Error) As(target any) bool {
	to := reflect.ValueOf(target).Elem()
	typed, ok := to.Interface().(interface{ errorType() string })
	if !ok || to.Kind() != reflect.Pointer {
		return false
	}
	value := reflect.New(to.Type().Elem())
	if json.Unmarshal(e.Fields[typed.errorType()], value.Interface()) != nil {
		return false
	}
	bind(value, e.t)
	to.Set(value)
	return true
}

// A programError is an error variable of the program. It consists of the variable's name.
type programError string

func (e programError) Error() string { return string(e) }

// An Option says how to reach the program.
type Option func(*transport)

// WithToken sends a bearer token with each request. Space around it does not count.
func WithToken(token string) Option {
	return func(t *transport) { t.token = strings.TrimSpace(token) }
}

// WithTLS replaces the settings for https.
func WithTLS(config *tls.Config) Option { return func(t *transport) { t.tls = config } }

type idKey struct{}

// WithID returns a context for one request, which gives the request an id: 1 to 255 visible ASCII characters. A request that is sent again with
// the same id, even by another process, gets the answer of the first one and takes no effect.
func WithID(ctx context.Context, id string) context.Context {
	return context.WithValue(ctx, idKey{}, id)
}

// invoke calls a method or function, and decodes its results into the variables that results point to.
func (t *transport) invoke(ctx context.Context, method, key string, arguments []any, results ...any) error {
	return t.invokeAs(ctx, &request{method: method, key: key}, arguments, results)
}

// invokeAs is like invoke for a request that lacks only its id and its arguments.
func (t *transport) invokeAs(ctx context.Context, r *request, arguments, results []any) (err error) {
	r.arguments, err = marshalExact(arguments)
	if err != nil {
		return &Error{Code: "InvalidArgument", Message: fmt.Sprintf("arguments of %s: %v", r.method, err), Method: r.method}
	}
	r.id, _ = ctx.Value(idKey{}).(string)
	answer, err := t.call(ctx, r)
	return t.decode(r, answer, err, results)
}

// decode passes the outcome of r on to its caller.
func (t *transport) decode(r *request, answer json.RawMessage, err error, results []any) error {
	var e *Error
	if errors.As(err, &e) && e.Fields != nil {
		e.t = t
	}
	switch {
	case e != nil && r.doubt != nil && isMismatch(e):
		return fmt.Errorf("%w; its repetition was refused with %s", r.doubt, e.Error())
	case err != nil || len(results) == 0:
		return err
	case len(results) == 1:
		err = json.Unmarshal(answer, results[0])
	default:
		err = json.Unmarshal(answer, &results)
	}
	if err != nil {
		return fmt.Errorf("%s has run, but its result is not the expected one (is this client of the same version as the program?): %w", r.method, err)
	}
	for _, r := range results {
		bind(reflect.ValueOf(r), t)
	}
	return nil
}

// isMismatch reports whether e may say that the program lacks the method, or takes other arguments. The program checks that before it looks up
// the id, so another version of it may have run the request.
func isMismatch(e *Error) bool {
	return e.At == "" && (e.Code == "InvalidArgument" || e.Code == "NotFound" && (e.Entity == "" || strings.HasPrefix(e.Message, "no function ")))
}

// A reference is the key of an entity, with a way to reach it.
type reference struct {
	t       *transport
	key     string
	integer bool // whether the key is an integer
}

// Key returns the key of the entity.
func (r *reference) Key() string { return r.key }

// MarshalJSON returns the key as JSON.
func (r reference) MarshalJSON() ([]byte, error) {
	if r.integer {
		return []byte(r.key), nil
	}
	return marshalExact(r.key)
}

// UnmarshalJSON reads a key.
func (r *reference) UnmarshalJSON(text []byte) error {
	if r.integer = text[0] != '"'; r.integer {
		r.key = string(text)
		return nil
	}
	return json.Unmarshal(text, &r.key)
}

func (r *reference) bind(t *transport) { r.t = t }

// bind sets the transport of all references in a value, so that their methods can be called.
func bind(v reflect.Value, t *transport) {
	if v.Kind() == reflect.Pointer && !v.IsNil() {
		if r, ok := v.Interface().(interface{ bind(*transport) }); ok {
			r.bind(t)
			return
		}
		bind(v.Elem(), t)
	}
	switch v.Kind() {
	case reflect.Struct:
		for i := range v.NumField() {
			if v.Type().Field(i).IsExported() {
				bind(v.Field(i), t)
			}
		}
	case reflect.Slice, reflect.Array:
		if v.Type().Elem().Kind() > reflect.Complex128 && v.Type().Elem().Kind() != reflect.String {
			for i := range v.Len() {
				bind(v.Index(i), t)
			}
		}
	case reflect.Map:
		for it := v.MapRange(); it.Next(); {
			bind(it.Value(), t)
		}
	}
}

// readState returns the committed state of an entity. The error is an [*Error] with the code NotFound if the entity does not exist.
func readState[S any](ctx context.Context, t *transport, typ, key string) (state *S, err error) {
	err = repeat(ctx, func() (again bool, err error) {
		body, err := t.get(ctx, typ, key, "")
		if err != nil {
			return repeatable(err), err
		}
		defer body.Close()
		text, err := io.ReadAll(body)
		if err != nil {
			return true, err
		}
		state, err = decodeState[S](t, text)
		return false, err
	})
	return state, err
}

// decodeState returns the state in a response, or the error in it.
func decodeState[S any](t *transport, text []byte) (*S, error) {
	var a struct {
		Error
		State *S
	}
	if err := json.Unmarshal(text, &a); err != nil {
		return nil, fmt.Errorf("the state is not the expected one (is this client of the same version as the program?): %w", err)
	}
	if a.Code != "" {
		return nil, &a.Error
	}
	bind(reflect.ValueOf(&a.State), t)
	return a.State, nil
}

// query sends a query with one selection, and decodes its result into the variable that found points to.
func (t *transport) query(ctx context.Context, selection, found any) error {
	request, err := marshalExact(map[string]any{"select": []any{selection}})
	if err != nil {
		return err
	}
	limit := querySilence
	if until, limited := ctx.Deadline(); limited {
		limit = max(limit, time.Until(until))
	}
	return repeat(ctx, func() (again bool, err error) {
		body, err := t.do(ctx, http.MethodPost, "/query", request, limit)
		if err != nil {
			return repeatable(err), err
		}
		text, err := io.ReadAll(body)
		if err = errors.Join(err, body.Close()); err != nil {
			return true, err
		}
		if err := json.Unmarshal(text, &struct{ Select *[1]any }{&[1]any{found}}); err != nil {
			return false, fmt.Errorf("the states are not the expected ones (is this client of the same version as the program?): %w", err)
		}
		return false, nil
	})
}

// foundState returns a state that a query has found, or the reason why this client cannot read it.
func foundState[S any](t *transport, text []byte) (state *S, why string) {
	if err := json.Unmarshal(text, &state); err != nil {
		return nil, "the state has NaN or an infinity, or is of another version than this client: " + err.Error()
	}
	bind(reflect.ValueOf(state), t)
	return state, ""
}

// watch returns the committed states of an entity: the present one, and each later one, except those that are followed by others before the
// caller has asked for them. The state is nil while the entity does not exist. If the connection breaks, watch opens another one. It ends with an
// error when ctx ends, and when the program refuses it.
func watch[S any](ctx context.Context, t *transport, typ, key string) iter.Seq2[*S, error] {
	return func(yield func(*S, error) bool) {
		var last []byte
		for pause := firstPause; ; pause = min(2*pause, maxPause) {
			stopped, err := t.states(ctx, typ, key, func(text []byte) bool {
				if pause = firstPause; bytes.Equal(text, last) {
					return true
				}
				last = text
				state, err := decodeState[S](t, text)
				return yield(state, err) && err == nil
			})
			if stopped {
				return
			}
			if !repeatable(err) || !wait(ctx, retryAfter(err), pause) {
				yield(nil, err)
				return
			}
		}
	}
}

// states calls f for each line with a state that the program sends, until f returns false.
func (t *transport) states(ctx context.Context, typ, key string, f func([]byte) bool) (stopped bool, err error) {
	body, err := t.get(ctx, typ, key, "?watch")
	if err != nil {
		return false, err
	}
	defer body.Close()
	for lines := bufio.NewReader(body); ; {
		line, err := lines.ReadBytes('\n')
		if err != nil {
			return false, err
		}
		if len(line) == 1 { // only shows that the connection lives
			continue
		}
		if !f(line) {
			return true, nil
		}
	}
}

// get sends a GET request for the state of an entity, and returns the body of the response.
func (t *transport) get(ctx context.Context, typ, key, query string) (io.ReadCloser, error) {
	key = strings.ReplaceAll(url.PathEscape(key), ".", "%2E") // servers would resolve . and ..
	return t.do(ctx, http.MethodGet, "/v1/"+typ+"/"+key+query, nil, silence)
}
