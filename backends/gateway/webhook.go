// This file serves webhooks.

package gateway

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/internal/http/webhook"
	"github.com/stateful-entities/sfc/ir"
)

// A Webhook passes the signed deliveries at the path /webhooks/Name to a function.
type Webhook = webhook.Hook

// webhooks has the webhooks of a server. The zero value has none.
type webhooks struct {
	list []Webhook
	keys map[string][][]byte // by the names of the webhooks; empty without a folder of secrets
	log  *slog.Logger
}

// readWebhooks reads the secrets of each webhook from the file with its name in dir, unless dir is empty.
func readWebhooks(list []Webhook, p *ir.Program, dir string) (w webhooks, err error) {
	w.list, w.keys = list, map[string][][]byte{}
	for _, hook := range list {
		if _, err := hook.Check(); err != nil {
			return w, err
		}
		if err := hook.Fits(p); err != nil {
			return w, fmt.Errorf("webhook %q: %w", hook.Name, err)
		}
		if dir == "" {
			continue
		}
		if w.keys[hook.Name], err = hook.ReadKeys(filepath.Join(dir, hook.Name)); err != nil {
			return w, err
		}
	}
	return w, nil
}

// longestRedelivery covers the retries of senders: the example schedule of Standard Webhooks ends after 75 hours and 35 minutes.
const longestRedelivery = 76 * time.Hour

// warnOfRetention warns if the executor forgets an event while its sender may still repeat it.
func (w *webhooks) warnOfRetention(exec Executor) {
	x, forgets := exec.(interface{ IDRetention() time.Duration })
	if !forgets || len(w.keys) == 0 {
		return
	}
	if kept := x.IDRetention(); kept > 0 && kept < longestRedelivery {
		w.log.Warn("a late retry of a webhook would run its event again: set --horizon=26h on statefun and beam, or raise --forget-ids on native",
			"kept", kept, "want", longestRedelivery)
	}
}

// isWebhook reports whether a request needs a signature in place of a token.
func isWebhook(r *http.Request) bool { return strings.HasPrefix(r.URL.Path, webhook.Root) }

// refusal returns an error if the client of r acts in the place of a webhook with req.
func (w *webhooks) refusal(r *http.Request, req *Request, testing bool) *sfc.Error {
	if strings.HasPrefix(req.ID, webhook.Reserved) {
		return Errorf("InvalidArgument", "request id %q is reserved for webhooks: choose one that does not begin with %q", req.ID, webhook.Reserved)
	}
	if req.Func == nil {
		return nil
	}
	path := w.pathOf(req.Func.Name)
	if path == "" && !req.Func.Webhook {
		return nil
	}
	if t, _ := r.Context().Value(tokenKey{}).(*Token); t == nil && testing || t != nil && slices.Contains(t.Scope, req.Func.Name) {
		return nil
	}
	path = cmp.Or(path, "a server that is compiled with its sfc.yaml")
	return Errorf("PermissionDenied", "%s receives a webhook: send a signed delivery to %s, or a token whose scope names the function", req.Func.Name, path)
}

// pathOf returns the path of a webhook that calls the given function, or "".
func (w *webhooks) pathOf(function string) string {
	for _, hook := range w.list {
		if hook.Function == function {
			return webhook.Root + hook.Name
		}
	}
	return ""
}

// serveWebhook serves a path below /webhooks/. Senders repeat a delivery until its status is 2xx, so an event gets status 200 as soon as
// its outcome cannot change any more. The sender sees neither the results of the function nor the text of its error.
func (h *Handler) serveWebhook(w http.ResponseWriter, r *http.Request) {
	i := slices.IndexFunc(h.webhooks.list, func(x Webhook) bool { return webhook.Root+x.Name == r.URL.Path })
	if i < 0 {
		writeProblem(w, Errorf("NotFound", "no webhook %q: sfc.yaml declares the paths", r.URL.Path), "")
		return
	}
	if !allow(w, r, http.MethodPost) {
		return
	}
	hook := h.webhooks.list[i]
	event, body, fail := h.verify(w, r, hook)
	if fail != nil {
		writeProblem(w, fail, "")
		return
	}
	x := &exchange{ctx: r.Context(), share: shareOf(r), prefer: []string{"respond-async"}, signed: true}
	h.begin(x, r, h.funcs[hook.Function], "", func(req *Request) *sfc.Error {
		req.ID, req.Client, req.Caller = hook.RequestID(event), true, hook.Caller()
		args, err := hook.Arguments(reflect.TypeOf(req.Func.New().Args()[0]).Elem(), r.Header, body)
		if err != nil {
			return Errorf("InvalidArgument", "%s takes a struct, so the body must be JSON: %v", hook.Function, err)
		}
		if len(args) > h.limits.Message {
			return Errorf("LimitExceeded", "the body passes %d bytes as the arguments of %s", h.limits.Message, hook.Function)
		}
		if err := Take(x.ctx, len(args)); err != nil {
			return new(*asError(err))
		}
		return h.decode(x.ctx, req, args)
	})
	refused := x.ended
	h.conclude(x)
	settled, code := h.settled(x)
	const failed = "the event of a webhook has failed"
	if !settled {
		h.webhooks.log.Warn(failed, "id", x.req.ID, "code", code, "acknowledged", false, "error", fmt.Sprintf("%.1000s", x.resp.Err.Message), "at", x.resp.Err.At)
		if !refused && code != "Overloaded" {
			x.resp = Response{ID: x.req.ID, Err: Errorf("Unavailable", "the event has failed with the code %s: deliver it again", code)}
		}
		h.respond(w, x.share, x.resp)
		return
	}
	if code != "" {
		h.webhooks.log.Warn(failed, "id", x.req.ID, "code", code, "acknowledged", true)
	}
	x.share.release()
	w.Header().Set("Content-Type", "application/json")
	text, _ := encode(struct { // any string can be encoded
		ID    string `json:"id"`
		Error string `json:"error,omitempty"`
	}{x.req.ID, code})
	_, _ = w.Write(text)
}

// verify returns the body of a delivery and the id of its event, if the signature is valid.
func (h *Handler) verify(w http.ResponseWriter, r *http.Request, hook Webhook) (event string, body []byte, fail *sfc.Error) {
	keys := h.webhooks.keys[hook.Name]
	if keys == nil {
		return "", nil, Errorf("Unavailable", "webhook %q has no secret: start the server with --webhook-secrets FOLDER", hook.Name)
	}
	if body, fail = h.rawBody(w, r); fail != nil {
		return "", nil, fail
	}
	event, err := hook.Verify(keys, r.Header, body, time.Now())
	switch {
	case errors.Is(err, webhook.ErrNoID):
		return "", nil, Errorf("InvalidArgument", "%v", err)
	case err != nil:
		return "", nil, Errorf("Unauthenticated", "%v", err)
	}
	return event, body, nil
}

// settled reports whether another delivery of the event in x would change nothing. code is that of the event's error, if one is known.
func (h *Handler) settled(x *exchange) (settled bool, code string) {
	fail := x.resp.Err
	if fail == nil {
		return true, ""
	}
	switch fail.Code {
	case "Expired":
		return true, ""
	case "Application":
		return true, fail.Code
	case "Unavailable", "Overloaded", "Conflict":
		return false, fail.Code
	}
	// The request was rolled back or refused. It only has a record if it differs from an earlier delivery, or an earlier release has run it.
	rec, err := h.recordOf(x.ctx, x.req.ID)
	if err != nil {
		if asError(err).Code == "Expired" {
			return true, ""
		}
		return false, fail.Code
	}
	if code = cmp.Or(rec.Err, &sfc.Error{}).Code; code == "Unavailable" { // its process is running
		code = ""
	}
	return true, code
}

// webhook describes the path of a webhook. That of its function must be described already.
func (d *describer) webhook(hook Webhook) error {
	text, needed := object{"type": "string"}, webhook.SignatureHeaders(hook.Scheme)
	var params []object
	for i, name := range slices.Concat(needed, hook.Headers) {
		if !slices.ContainsFunc(params, func(p object) bool { return strings.EqualFold(p["name"].(string), name) }) {
			params = append(params, object{"in": "header", "name": name, "required": i < len(needed), "schema": text})
		}
	}
	content := object{"*/*": object{"schema": object{"type": "string", "format": "binary"}}}
	if t := d.p.Func(hook.Function).Params[0].Type; t.Kind != ir.ListKind {
		schema, err := d.schema(t)
		if err != nil {
			return err
		}
		content = object{"application/json": object{"schema": schema}}
	}
	d.add(webhook.Root+hook.Name, "post", object{
		"operationId": "webhooks." + hook.Name, "summary": "passes an event to " + hook.Function + ", if it is signed by the scheme " + hook.Scheme,
		"security": []object{}, "parameters": params, "requestBody": object{"required": true, "content": content},
		"responses": responses(object{"type": "object", "required": []string{"id"}, "properties": object{"id": text, "error": text}}),
	})
	d.paths["/v1/"+hook.Function].(object)["post"].(object)["description"] = "It receives a webhook, so a call needs a token whose scope names it."
	return nil
}
