// This file writes errors as problem details (RFC 9457).

package gateway

import (
	"bytes"
	"encoding/json"
	"errors"
	"net/http"
	"strings"
	"unicode/utf8"

	"github.com/stateful-entities/sfc"
)

// statuses maps error codes to HTTP statuses.
var statuses = map[string]int{
	"InvalidArgument":  http.StatusBadRequest,
	"Unauthenticated":  http.StatusUnauthorized,
	"PermissionDenied": http.StatusForbidden,
	"NotFound":         http.StatusNotFound,
	"Unimplemented":    http.StatusNotImplemented,
	"AlreadyExists":    http.StatusConflict,
	"Conflict":         http.StatusConflict,
	"Aborted":          http.StatusConflict,
	"Deadlock":         http.StatusUnprocessableEntity,
	"Application":      http.StatusUnprocessableEntity,
	"Panic":            http.StatusUnprocessableEntity,
	"LimitExceeded":    http.StatusRequestEntityTooLarge,
	"Expired":          http.StatusGone,
	"DeadlineExceeded": http.StatusGatewayTimeout,
	"Overloaded":       http.StatusTooManyRequests,
	"Unavailable":      http.StatusServiceUnavailable,
}

// Status returns the HTTP status of an error code. For an unknown code it returns 500.
func Status(code string) int {
	if s, ok := statuses[code]; ok {
		return s
	}
	return http.StatusInternalServerError
}

// Problem is the body of every error response: problem details (RFC 9457) with additional members. The standard member
// type is omitted, which means about:blank.
type Problem struct {
	Title  string `json:"title"` // text of the status
	Status int    `json:"status"`
	Detail string `json:"detail"` // the error message
	Code   string `json:"code"`
	Entity string `json:"entity,omitempty"` // Type/key
	Method string `json:"method,omitempty"` // such as User.BuyItem
	At     string `json:"at,omitempty"`     // file:line in the user's source
	ID     string `json:"id,omitempty"`     // of the request
	Hint   string `json:"hint,omitempty"`   // what to do about an exceeded limit
	// Location is set if a process has not returned yet: the path at which its caller can wait.
	Location string `json:"location,omitempty"`
	// Errors has the names of the program's error variables that the error is or wraps.
	Errors []string `json:"errors,omitempty"`
	// Fields has the values of the program's error types that the error is or wraps, by the names of the types.
	Fields json.RawMessage `json:"fields,omitempty"`
	// Record is set in responses of GET /v1/requests/{id}: the record of the request that failed with this error.
	Record *Record `json:"record,omitempty"`
}

// asError returns the *sfc.Error that err is or wraps. If there is none, it returns an error with the code Unavailable,
// which means that the outcome of the request is unknown.
func asError(err error) *sfc.Error {
	var e *sfc.Error
	if errors.As(err, &e) {
		return e
	}
	return Errorf("Unavailable", "%v", err)
}

// writeProblem writes an error response. id is the request's id, or empty.
func writeProblem(w http.ResponseWriter, e *sfc.Error, id string) {
	p := problemOf(e)
	p.ID = id
	p.write(w)
}

// writeStatus writes an error response with the given status, instead of the status that usually belongs to the error's
// code.
func writeStatus(w http.ResponseWriter, status int, e *sfc.Error) {
	p := problemOf(e)
	p.Status = status
	p.write(w)
}

func problemOf(e *sfc.Error) Problem {
	p := Problem{Status: Status(e.Code), Detail: e.Message, Code: e.Code, Entity: e.Entity, Method: e.Method, At: e.At, Errors: strings.Fields(e.Errors)}
	p.Hint = hintFor(e)
	if e.Fields != "" && json.Valid([]byte(e.Fields)) {
		p.Fields = json.RawMessage(e.Fields)
	}
	return p
}

// writeCounted does the same as write, but counts the memory of the problem. If there is not enough, it omits most of the detail, which
// entity code may have made very long.
func (p Problem) writeCounted(w http.ResponseWriter, share *share) {
	if share.take(escapedCopies*len(p.Detail)) != nil {
		p.Detail = string(appendStart(nil, p.Detail, maxDetail))
	}
	share.waitForClient(func() { p.write(w) })
}

// escapedCopies is how many times as long as a text its JSON can be, together with the text.
const escapedCopies = 8

func (p Problem) write(w http.ResponseWriter) {
	p.Title = http.StatusText(p.Status)
	body, err := encode(p)
	if err != nil {
		panic(err) // cannot happen: a struct of strings
	}
	switch p.Status {
	case http.StatusTooManyRequests, http.StatusServiceUnavailable:
		w.Header().Set("Retry-After", "1")
	case http.StatusUnauthorized:
		w.Header().Set("WWW-Authenticate", "Bearer")
	}
	w.Header().Set("Content-Type", "application/problem+json")
	w.WriteHeader(p.Status)
	w.Write(body)
}

// encode returns v as JSON, with a line feed at the end. It leaves <, > and & as they are, which are for JSON like other characters.
func encode(v any) ([]byte, error) {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	err := e.Encode(v)
	return b.Bytes(), err
}

func writeJSON(w http.ResponseWriter, r *http.Request, v any) {
	share := shareOf(r)
	body, err := share.encode(v)
	if err != nil {
		writeProblem(w, asError(err), "")
		return
	}
	w.Header().Set("Content-Type", "application/json")
	share.waitForClient(func() { w.Write(body) })
}

// maxDetail is the length of the texts of an error where there is no room for long ones, in bytes.
const maxDetail = 512

// startOf returns the description of an error, with the beginnings of its texts.
func startOf(e *sfc.Error) *Problem {
	p := problemOf(e)
	p.Title, p.Fields = http.StatusText(p.Status), nil
	for _, text := range []*string{&p.Detail, &p.Entity, &p.Method, &p.At} {
		*text = string(appendStart(nil, *text, maxDetail)) // a copy: they may be parts of longer texts
	}
	return &p
}

// appendStart appends a text to b. If it is longer than most bytes, appendStart appends its beginning and an ellipsis.
func appendStart[T ~string | ~[]byte](b []byte, text T, most int) []byte {
	if len(text) <= most {
		return append(b, text...)
	}
	for most > 0 && !utf8.RuneStart(text[most]) {
		most--
	}
	return append(append(b, text[:most]...), "…"...)
}
