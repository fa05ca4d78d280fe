// This file writes the handles of functions with the directive //sfc:process, and the methods that return them. Their names are chosen after those
// of the program, so the directive renames nothing.

package clients

import (
	"fmt"
	"strings"
)

// processes writes the handles of those functions that are processes. receiver and key are Go text, and methods has the receiver's methods.
func (w *goWriter) processes(receiver, key string, methods map[string]bool, functions []*function) {
	for _, f := range functions {
		if f.process == nil {
			continue
		}
		handle, self := unique(w.taken, exported(f.name)+"Handle"), receiver[:1]
		taken := localNames(self)
		taken[handle] = true
		params, args := w.parameters(taken, f)
		w.linef(`
// %[1]s starts %[2]s, and does not wait for its result.
func (%[3]s) %[1]s(ctx context.Context%[4]s) (*%[5]s, error) {
	%[9]s, err := %[6]s.t.start(ctx, %[2]q, %[7]s, []any{%[8]s})
	if err != nil {
		return nil, err
	}
	return &%[5]s{%[6]s.t, %[9]s}, nil
}`, unique(methods, "Start"+exported(f.short)), f.name, receiver, params, handle, self, key, args, unique(taken, "id"))
		results, into := w.results(localNames("h"), f)
		w.linef(`
// %[1]s returns the handle of the call of %[2]s that the same caller has made with the given request id. It sends no request.
func (c *Client) %[1]s(id string) *%[3]s { return &%[3]s{c.t, id} }

// %[3]s stands for a process that runs %[2]s.
type %[3]s struct {
	t  *transport
	id string
}

// ID returns the id of the request, for [Client.%[1]s].
func (h *%[3]s) ID() string { return h.id }

// Wait returns what the process returns. If ctx ends first, the process goes on.
func (h *%[3]s) Wait(ctx context.Context) (%[4]serr error) {
	err = h.t.attach(ctx, h.id, %[2]q%[5]s)
	return
}`, unique(w.methods, "Attach"+exported(f.name)), f.name, handle, results, into)
		if f.process.Cancelable {
			w.linef(`
// Cancel ends the context of the process, and does not wait for it to return.
func (h *%s) Cancel(ctx context.Context) error { return h.t.cancel(ctx, h.id, %q) }`, handle, f.name)
		}
	}
}

// handle returns an expression for the handle of a process of f, and its type. id is an expression too.
func (w *tsWriter) handle(f *function, id string) (expression, typ string) {
	result, body := w.returning(f, "response")
	typ = "{ readonly id: string, wait(options?: { signal?: AbortSignal }): Promise<" + result + ">"
	if f.process.Cancelable {
		typ += ", cancel(options?: { signal?: AbortSignal }): Promise<void>"
	}
	body = strings.ReplaceAll(body, "\n", "\n  ")
	return fmt.Sprintf("this[transport].handle(%s, %s, async response => {\n      %s\n    })", quoted(f.name), id, body), typ + " }"
}

// starts writes the methods that start those functions that are processes. key is JavaScript text, and methods has the methods of the class.
func (w *tsWriter) starts(key string, methods map[string]bool, functions []*function) {
	for _, f := range functions {
		if f.process == nil {
			continue
		}
		name := unique(methods, "start"+exported(f.short))
		params, args, types := w.parameters(f)
		handle, typ := w.handle(f, fmt.Sprintf("await this[transport].start(%s, %s, [%s], options)", quoted(f.name), key, args))
		fmt.Fprintf(&w.code, "\n  async %s(%s) {\n    return %s\n  }\n", name, params, handle)
		fmt.Fprintf(&w.types, "  /** Starts %s, and does not wait for its result. */\n  %s(%s): Promise<%s>\n", f.name, name, types, typ)
	}
}

// attaches writes the methods of Client that attach to those functions that are processes.
func (w *tsWriter) attaches(functions []*function) {
	for _, f := range functions {
		if f.process == nil {
			continue
		}
		name := unique(w.methods, "attach"+exported(f.name))
		handle, typ := w.handle(f, "id")
		fmt.Fprintf(&w.code, "\n  %s(id) {\n    return %s\n  }\n", name, handle)
		fmt.Fprintf(&w.types, "  /** Returns the handle of the call of %s that the same caller has made with a request id. */\n  %s(id: string): %s\n", f.name, name, typ)
	}
}
