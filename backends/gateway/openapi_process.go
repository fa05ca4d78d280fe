// This file describes in OpenAPI how clients call processes, and how operators look at them.

package gateway

import (
	"encoding/json"
	"reflect"
	"strings"
	"time"

	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/ir"
)

// processKey is the extension that marks a function with the directive //sfc:process: {"cancelable": bool}.
const processKey = "x-sfc-process"

// called completes the operation of such a function, and adds the routes for its callers.
func (d *describer) called(f *ir.Func, operation object) {
	operation[processKey] = object{"cancelable": isCancelable(f)}
	operation["description"] = "Starts a process, once for each id, and responds with its result. If it waits, it is no transaction."
	waiting(operation)
	id := parameter("path", "id", object{"type": "string"}, "the request's id")
	method := parameter("query", "method", object{"type": "string"}, "the function that the request must have called, such as Job.Await")
	d.add("/v1/requests/{id}/result", "get", waiting(object{
		"operationId": "requests.result", "summary": "waits for the result of the process that the same caller has started with a request",
		"parameters": []any{id, method}, "responses": responses(answer(object{"nullable": true}, []string{"result"})),
	}))
	d.add("/v1/requests/{id}/cancel", "post", object{
		"operationId": "requests.cancel", "summary": "ends the context of the process that the same caller has started with a request",
		"parameters": []any{id, method}, "responses": responses(answer(nothing(), []string{"result"})),
	})
}

// isCancelable reports whether the process that f starts has a context.
func isCancelable(f *ir.Func) bool {
	for _, b := range f.Blocks {
		for _, instr := range b.Do {
			if start, ok := instr.(*ir.Start); ok && strings.HasSuffix(start.Func, "[context]") {
				return true
			}
		}
	}
	return false
}

// waiting adds the header and the responses of a wait for a process to an operation, and returns that.
func waiting(operation object) object {
	text, all := object{"type": "string"}, operation["responses"].(object)
	operation["parameters"] = append(operation["parameters"].([]any),
		parameter("header", "Prefer", text, "respond-async: status 202 in place of a wait; wait=N: wait at most N seconds (RFC 7240)"))
	all["202"] = object{
		"description": "the process has been started", "headers": object{"Location": object{"schema": text}},
		"content": object{"application/json": object{"schema": acceptedSchema()}},
	}
	for status, doc := range map[string]string{
		"409": "Aborted if an operator has dropped the process",
		"422": "Application if the function has returned an error; Panic or Deadlock if the process has stopped until an operator retries it",
		"503": "Unavailable; with the member location, the process has only not returned yet: ask again with the same id",
	} {
		all[status] = object{"description": doc, "content": all["default"].(object)["content"]}
	}
	return operation
}

func acceptedSchema() object {
	return object{"type": "object", "required": []string{"id", "location"}, "additionalProperties": false, "properties": object{
		"id": object{"type": "string"}, "location": object{"type": "string", "description": "the path at which the caller can wait"},
	}}
}

// processFilters returns the parameters that select among the processes.
func processFilters() []any {
	text := object{"type": "string"}
	states := []string{api.StateRunning, api.StateRetrying, api.StateWaiting, api.StateFailed, api.StateEnded}
	return []any{
		parameter("query", "entity", text, "those that run on an entity or have it as an argument: Type/key or Type"),
		parameter("query", "function", text, "those of a function, such as Order.pay"),
		parameter("query", "state", object{"type": "string", "enum": states}, "those in this state"),
		parameter("query", "request", text, "those that the request with this id has started"),
		parameter("query", "parent", object{"type": "integer", "minimum": 1}, "those that the process with this id has started"),
		parameter("query", "oldCode", object{"type": "boolean", "enum": []bool{true}}, "those that run old code"),
		parameter("query", "olderThan", text, "those that were started at least this long ago, such as 48h"),
		parameter("query", "newerThan", text, "those that were started less than this long ago"),
	}
}

// schemaOfAPI returns the schema of a type of package api.
func schemaOfAPI(t reflect.Type) object {
	switch kind := t.Kind(); {
	case t == reflect.TypeFor[time.Time]():
		return object{"type": "string", "format": "date-time"}
	case t == reflect.TypeFor[json.RawMessage]():
		return object{"nullable": true}
	case kind == reflect.Pointer:
		return schemaOfAPI(t.Elem())
	case kind == reflect.Slice:
		return object{"type": "array", "nullable": true, "items": schemaOfAPI(t.Elem())}
	case kind == reflect.String:
		return object{"type": "string"}
	case kind == reflect.Bool:
		return object{"type": "boolean"}
	case kind != reflect.Struct:
		return object{"type": "integer", "minimum": 0}
	}
	properties, required := object{}, []string{}
	for _, f := range reflect.VisibleFields(t) {
		name, _, optional := strings.Cut(f.Tag.Get("json"), ",")
		if f.Anonymous || name == "-" {
			continue
		}
		if properties[name] = schemaOfAPI(f.Type); !optional {
			required = append(required, name)
		}
	}
	return object{"type": "object", "required": required, "properties": properties}
}
