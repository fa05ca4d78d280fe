// This file defines webhooks, and checks their declarations.

// Package webhook verifies the signed events that other services deliver over HTTP.
package webhook

import (
	"crypto/sha256"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/stateful-entities/sfc/ir"
	"github.com/stateful-entities/sfc/runner"
)

const (
	// Root begins the path of every webhook, and no path of the API.
	Root = "/webhooks/"
	// Reserved begins the callers and the request ids of webhooks, and those of no client.
	Reserved = "sfc-webhook:"
	// DefaultTolerance is the tolerance of a webhook that sets none.
	DefaultTolerance = 5 * time.Minute
)

// The schemes of signatures.
const (
	Standard = "standard"
	Stripe   = "stripe"
	GitHub   = "github"
)

// A Hook passes signed deliveries to a function. It has no secret.
type Hook struct {
	Name      string        `json:"name"`      // follows Root in the path, and names the file of secrets
	Function  string        `json:"function"`  // takes the body, and then the values of Headers
	Scheme    string        `json:"scheme"`    // standard, stripe or github
	Headers   []string      `json:"headers"`   // names
	Tolerance time.Duration `json:"tolerance"` // between a signed time and the clock; zero means five minutes
}

// Caller returns what sfc.Caller returns to the function.
func (h Hook) Caller() string { return Reserved + h.Name }

// plainEvent matches the ids that a request id can contain as they are. A digest has a character that they lack.
var plainEvent = regexp.MustCompile(`^[\w.-]{1,128}$`)

// RequestID returns the request id of an event.
func (h Hook) RequestID(event string) string {
	if plainEvent.MatchString(event) {
		return h.Caller() + ":" + event
	}
	return fmt.Sprintf("%s:sha256:%x", h.Caller(), sha256.Sum256([]byte(event)))
}

var (
	nameForm   = regexp.MustCompile(`^[a-z0-9][a-z0-9_-]{0,63}$`)
	headerForm = regexp.MustCompile(`^[\w.-]+$`)
)

// Check returns an error if h is not valid in any program. key is the setting that is wrong, or "" for the path.
func (h Hook) Check() (key string, err error) {
	switch {
	case !nameForm.MatchString(h.Name):
		return "", fmt.Errorf("%q cannot be the name of a webhook: want up to 64 lower-case letters, digits, - and _, as in %q", h.Name, Root+"payments")
	case h.Function == "":
		return "function", fmt.Errorf("webhook %q has no function: add one, as in `function: Paid`", h.Name)
	case !slices.Contains([]string{Standard, Stripe, GitHub}, h.Scheme):
		return "scheme", fmt.Errorf("scheme: want %s, %s or %s, got %q", Standard, Stripe, GitHub, h.Scheme)
	case h.Scheme == GitHub && h.Tolerance != 0:
		return "tolerance", fmt.Errorf("the scheme %q signs no time: delete the tolerance", h.Scheme)
	}
	for _, name := range h.Headers {
		if !headerForm.MatchString(name) || strings.EqualFold(name, "Host") { // package http removes that one
			return "headers", fmt.Errorf("headers: want names such as X-GitHub-Event, got %q", name)
		}
	}
	return "", nil
}

// Fits returns an error if p has no function that can receive the deliveries of h.
func (h Hook) Fits(p *ir.Program) error {
	f := p.Func(h.Function)
	switch {
	case f == nil || !f.Exported:
		return fmt.Errorf("the program has no function %q that can be requested: want an exported one without //sfc:internal, as `sfc vet -v` lists them", h.Function)
	case f.Entity != "":
		return fmt.Errorf("%q is a method, and a delivery names no entity: write a function that finds the entity and calls the method", h.Function)
	case len(f.Params) != 1+len(h.Headers):
		return fmt.Errorf("%q must take the body, and a string for each name in headers: want %d parameters, got %d", h.Function, 1+len(h.Headers), len(f.Params))
	case !isBody(p, f.Params[0].Type):
		return fmt.Errorf("parameter %q of %q receives the body: make it a []byte or a struct", f.Params[0].Name, h.Function)
	}
	for i, x := range f.Params[1:] {
		if ir.Underlying(p, x.Type).Kind != ir.String {
			return fmt.Errorf("parameter %q of %q receives the header %q: make it a string", x.Name, h.Function, h.Headers[i])
		}
	}
	return nil
}

// Mark adds the functions of hooks to p.Webhooks.
func Mark(p *ir.Program, hooks []Hook) {
	for _, h := range hooks {
		if !slices.Contains(p.Webhooks, h.Function) {
			p.Webhooks = append(p.Webhooks, h.Function)
		}
	}
}

// Unsigned returns the error for a request that reaches the function of a webhook without a gateway.
func Unsigned(function string) *runner.Error {
	why := fmt.Sprintf("%q receives a webhook: send a signed delivery to a gateway", function)
	return &runner.Error{Code: "PermissionDenied", Message: why, Method: function}
}

func isBody(p *ir.Program, t *ir.Type) bool {
	if t.Equal(ir.ListType(ir.Basic(ir.U8))) {
		return true
	}
	if t.Kind == ir.PtrKind {
		t = t.Elem
	}
	_, isStruct := ir.Fields(p, t)
	return isStruct
}
