// This file runs scripts and compares the answers with the expected ones.

package calls

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/stateful-entities/sfc/internal/http/api"
)

// A Do sends one request and returns the answer. An error means that there is no answer; it ends the script.
type Do func(ctx context.Context, r *Request) (api.Answer, error)

// A Failure is an answer that differs from the expected one.
type Failure struct {
	File    string `json:"file"`
	Line    int    `json:"line"`
	Request string `json:"request"` // as in the script
	Want    string `json:"want"`
	Got     string `json:"got"`
}

// Error returns the position, the request, the expected answer and the actual one.
func (f *Failure) Error() string {
	return fmt.Sprintf("%s:%d: %s\n\twant %s\n\tgot  %s", f.File, f.Line, f.Request, f.Want, f.Got)
}

// Run sends the requests of a script in order. It returns a failure for each answer that [Check] refuses. If seen is not
// nil, Run calls it with each answer. Run stops only if there is no answer to a request, and then returns an error.
func Run(ctx context.Context, script []*Request, do Do, seen func(*Request, api.Answer)) ([]*Failure, error) {
	var failures []*Failure
	for _, r := range script {
		a, err := do(ctx, r)
		if err != nil {
			return failures, fmt.Errorf("%s:%d: %w", r.File, r.Line, err)
		}
		if seen != nil {
			seen(r, a)
		}
		if f := Check(r, a); f != nil {
			failures = append(failures, f)
		}
	}
	return failures, nil
}

// Check compares an answer with the expected one. It returns nil if the answer is as expected. If the script does not
// say what it expects, every answer except an error is accepted.
func Check(r *Request, a api.Answer) *Failure {
	w := r.Want
	switch {
	case w == nil && a.Code == "":
		return nil
	case w == nil:
		return &Failure{r.File, r.Line, r.Text, "no error", text(a)}
	case w.Code != "":
		if (a.Code == w.Code || w.isVariable() && slices.Contains(a.Errors, w.Code)) && strings.Contains(a.Detail, w.Part) {
			return nil
		}
		if w.isVariable() && len(a.Errors) > 0 {
			return &Failure{r.File, r.Line, r.Text, w.String(), text(a) + " (" + strings.Join(a.Errors, ", ") + ")"}
		}
	case a.Code == "" && w.Value.matches(a.Value):
		return nil
	}
	return &Failure{r.File, r.Line, r.Text, w.String(), text(a)}
}

// isVariable reports whether w, which may be nil, expects an error variable.
func (w *Want) isVariable() bool { return w != nil && strings.Contains(w.Code, ".") }

func (w *Want) String() string {
	switch {
	case w.Part != "":
		return fmt.Sprintf("error %s %q", w.Code, w.Part)
	case w.Code != "":
		return "error " + w.Code
	}
	return w.Value.Text
}

// text returns an answer in the form that scripts use, such as error Application "negative".
func text(a api.Answer) string {
	if a.Code != "" {
		return fmt.Sprintf("error %s %q", a.Code, a.Detail)
	}
	return string(a.Value)
}

// matches reports whether value is the one that w expects. If value is a string and w is bare, both must have the same
// text. Otherwise they must be equal as JSON.
func (w Word) matches(value json.RawMessage) bool {
	got, err := parseJSON(value)
	if err != nil {
		return false
	}
	if text, isString := got.(string); isString && w.Bare {
		return text == w.Text
	}
	want, err := parseJSON([]byte(w.Text))
	return err == nil && equal(want, got)
}

func parseJSON(text []byte) (v any, err error) {
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	err = d.Decode(&v)
	return v, err
}

// equal reports whether two JSON values are equal. The order of object members does not matter.
func equal(a, b any) bool {
	switch a := a.(type) {
	case json.Number:
		b, ok := b.(json.Number)
		return ok && equalNumbers(string(a), string(b))
	case []any:
		b, ok := b.([]any)
		return ok && slices.EqualFunc(a, b, equal)
	case map[string]any:
		b, ok := b.(map[string]any)
		return ok && maps.EqualFunc(a, b, equal)
	}
	return a == b
}

// equalNumbers reports whether two numbers are equal. It compares integers exactly, and others as float64.
func equalNumbers(a, b string) bool {
	if a == b {
		return true
	}
	if !strings.ContainsAny(a+b, ".eE") {
		return false
	}
	x, errX := strconv.ParseFloat(a, 64)
	y, errY := strconv.ParseFloat(b, 64)
	return errX == nil && errY == nil && x == y
}
