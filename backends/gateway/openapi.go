// This file describes the API of a program in OpenAPI 3.0.

package gateway

import (
	"encoding/json"
	"fmt"
	"go/token"
	"reflect"
	"strings"
	"unicode"

	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/ir"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
)

type object = map[string]any

// ParametersKey is the name of an extension of OpenAPI. It lists the parameters of a function in order: [{"name": …,
// "schema": …}, …]. A parameter that may be omitted has "optional": true. The extension is necessary because OpenAPI
// 3.0 has only one schema for all items of an array, and the body of a request may be an array of arguments.
const ParametersKey = "x-sfc-parameters"

// ResultsKey is the name of an extension of OpenAPI. It lists the results of a function as ParametersKey lists its parameters.
const ResultsKey = "x-sfc-results"

// ErrorsKey is the name of an extension of OpenAPI: the error variables of the program that [Problem] can name.
const ErrorsKey = "x-sfc-errors"

// CreatesKey is the name of an extension of OpenAPI: the entity type that a constructor creates.
const CreatesKey = "x-sfc-creates"

// Extensions of schemas. They say what OpenAPI cannot, or only at the price of refusing valid arguments.
const (
	omittedKey = "x-sfc-omitted" // names of the properties that results and states may lack
	hiddenKey  = "x-sfc-hidden"  // schemas of the unexported fields, which the value has only within a state
	pairKey    = "x-sfc-pair"    // schemas of the key and the value in an entry of a map
	customKey  = "x-sfc-custom"  // true if a marshaler with a pointer receiver writes those values that are addressable
)

// OpenAPI returns the description of a program's API as JSON.
func OpenAPI(p *ir.Program) ([]byte, error) { return describeAPI(p, nil, "") }

// describeAPI is like OpenAPI, and adds webhooks, which must fit the program.
func describeAPI(p *ir.Program, hooks []Webhook, prefix string) ([]byte, error) {
	d := &describer{p: p, schemas: object{}, paths: object{}, components: map[string]string{}}
	d.fixed()
	d.processes()
	d.inState = true
	for _, e := range p.Entities {
		if e.Internal {
			continue
		}
		if err := d.entity(e); err != nil {
			return nil, err
		}
	}
	d.inState = false
	for _, f := range p.Funcs {
		if !p.Serves(f) {
			continue
		}
		if err := d.request(f); err != nil {
			return nil, err
		}
	}
	for _, hook := range hooks {
		if err := d.webhook(hook); err != nil {
			return nil, err
		}
	}
	if err := d.errorTypes(); err != nil {
		return nil, err
	}
	info := object{
		"title": p.Name, "version": fmt.Sprint(p.Version), "x-sfc-program": p.ID, ErrorsKey: errorVars(p),
		"description": "Each request is one transaction. A reference is the key of its entity; an integer may also be sent as a string.",
	}
	if p.Strict {
		info["x-sfc-strict"] = true
	}
	document := object{
		"openapi":    "3.0.3",
		"info":       info,
		"paths":      d.paths,
		"components": object{"schemas": d.schemas, "securitySchemes": object{"token": object{"type": "http", "scheme": "bearer"}}},
		"security":   []object{{}, {"token": []string{}}}, // without a token file no token is required
	}
	if prefix != "" {
		document["servers"] = []object{{"url": prefix}}
	}
	return json.MarshalIndent(document, "", "  ")
}

// errorVars returns the names of the exported error variables.
func errorVars(p *ir.Program) []string {
	names := []string{}
	for _, v := range p.Vars {
		if ir.IsSentinel(p, v) && token.IsExported(v.Name[strings.LastIndexByte(v.Name, '.')+1:]) {
			names = append(names, v.Name)
		}
	}
	return names
}

// errorTypes describes the member fields of problems.
func (d *describer) errorTypes() error {
	types := object{}
	for _, def := range d.p.Types {
		t := ir.NamedType(def.Name)
		if _, isStruct := ir.Fields(d.p, t); !isStruct || def.Alias || d.p.Entity(def.Name) != nil || !runner.ShowsErrorType(def.Name) {
			continue
		}
		if m, sig := ir.MethodOf(d.p, &ir.Type{Kind: ir.PtrKind, Elem: t}, "Error"); m == nil || len(sig.Params) != 0 || len(sig.Results) != 1 || sig.Results[0].Kind != ir.String {
			continue
		}
		var err error
		if types[def.Name], err = d.schema(t); err != nil {
			return err
		}
	}
	d.schemas["sfc.Problem"].(object)["properties"].(object)["fields"] = object{
		"type": "object", "properties": types, "description": "the values of the program's error types that the error is or wraps",
	}
	return nil
}

type describer struct {
	inState        bool // whether the types are parts of states, which show unexported fields at every depth
	p              *ir.Program
	schemas, paths object
	components     map[string]string // keys of schemas, by the names of types with their suffixes
}

func (d *describer) fixed() {
	text := object{"type": "string"}
	d.schemas["sfc.Problem"] = object{ // type names contain no dot, so no entity type has this name
		"type": "object", "required": []string{"title", "status", "detail", "code"},
		"properties": object{
			"title": text, "status": object{"type": "integer"}, "detail": text, "code": text,
			"entity": text, "method": text, "at": text, "id": text, "hint": text, "location": text, "errors": object{"type": "array", "items": text},
		},
	}
	number := object{"type": "integer", "minimum": 0}
	d.schemas["Record"] = object{
		"type": "object", "required": []string{"time", "method"},
		"description": "what is kept of a request beside its answer; arguments by name, if they are known",
		"properties": object{
			"position": number, "time": object{"type": "string", "format": "date-time"}, "method": text, "entity": text,
			"caller": text, "arguments": object{"type": "object"}, "changed": object{"type": "array", "items": text},
		},
	}
	recorded := answer(object{}, []string{"result", "record"})
	recorded["properties"].(object)["record"] = object{"$ref": "#/components/schemas/Record"}
	d.paths["/v1/requests/{id}"] = object{"get": object{
		"operationId": "requests", "summary": "the recorded answer of a request, and what is kept beside it",
		"parameters": []any{parameter("path", "id", text, "the request's id")},
		"responses":  responses(recorded),
	}}
	d.paths["/v1/requests"] = object{"get": object{
		"operationId": "requests.last", "summary": "the last requests that this process has answered, newest first",
		"parameters": []any{
			parameter("query", "after", number, "those with a greater number"),
			parameter("query", "entity", text, "those of one entity, as Type/key, and those where it is among the first 8 that they changed"),
			parameter("query", "failed", object{"type": "boolean"}, "those that ended with an error"),
		},
		"responses": responses(object{"type": "object", "required": []string{"started", "last", "requests"}, "properties": object{
			"started": object{"type": "string", "format": "date-time"}, "last": number, "requests": object{"type": "array", "items": object{
				"type": "object", "required": []string{"number", "id", "time", "seconds", "method"},
				"properties": object{
					"number": number, "id": text, "time": object{"type": "string", "format": "date-time"}, "seconds": object{"type": "number"},
					"method": text, "entity": text, "caller": text, "arguments": text, "result": text,
					"changed": object{"type": "array", "items": text}, "more": number, "error": object{"$ref": "#/components/schemas/sfc.Problem"},
					"moreCalls": number, "calls": object{"type": "array", "items": object{
						"type": "object", "required": []string{"parent", "method", "after", "seconds"}, "properties": object{
							"parent": number, "method": text, "entity": text, "after": object{"type": "number"}, "seconds": object{"type": "number"},
							"failed": object{"type": "boolean"},
						},
					}},
				},
			}},
		}}),
	}}
	d.add("/v1/requests", "post", object{
		"operationId": "requests.stream",
		"summary":     "many requests on one connection: each line is one of them, and each line of the answer is the answer of one, in the order in which they end",
		"requestBody": object{"required": true, "content": object{"application/x-ndjson": object{"schema": object{
			"type": "object", "required": []string{"id", "method"}, "properties": object{
				"id": text, "method": object{"type": "string", "description": "such as User.Buy, or a function"}, "key": text,
				"arguments": object{"description": "as for a single request"}, "deadline": object{"type": "string", "format": "date-time"},
				"async":  object{"type": "boolean", "description": "like the header Prefer: respond-async"},
				"wait":   object{"type": "integer", "minimum": 1, "description": "like the header Prefer: wait=N"},
				"attach": object{"type": "boolean", "description": "start nothing, and wait for the process that has this id; method may be empty"},
			},
		}}}},
		"responses": object{"200": object{"description": "answers and problems", "content": object{"application/x-ndjson": object{"schema": object{
			"oneOf": []any{answer(object{}, []string{"result"}), acceptedSchema(), object{"$ref": "#/components/schemas/sfc.Problem"}},
		}}}}},
	})
	field, flag := func(doc string) object { return object{"type": "string", "description": "the field " + doc} }, object{"type": "boolean"}
	selection := object{
		"type": "object", "required": []string{"type"}, "additionalProperties": false,
		"properties": object{"type": text, "key": text, "where": whereSchema(), "after": text, "limit": limitSchema(),
			"order": field("by which the entities are ordered"), "descending": flag, "count": flag, "sum": field("that is added up"), "group": field("or expression for each value of which there is a group"),
			"args": object{"type": "object", "description": "values that where and group can name"}, "keysOnly": flag,
		},
	}
	found := foundSchema(object{}, object{})
	found["properties"].(object)["groups"] = object{"type": "array", "description": "instead of entities, if the selection has count, sum or group", "items": object{
		"type": "object", "required": []string{"count"}, "properties": object{"value": object{}, "count": number, "sum": object{"description": "as the type of the field shows it"}},
	}}
	found["properties"].(object)["type"] = text
	selections := object{"type": "array", "items": selection, "minItems": 1, "maxItems": maxSelections}
	d.paths["/query"] = object{"post": object{
		"operationId": "query", "summary": "entities of several types, as they were at one moment",
		"requestBody": object{"required": true, "content": object{"application/json": object{"schema": object{
			"type": "object", "required": []string{"select"}, "properties": object{"select": selections}, "additionalProperties": false,
		}}}},
		"responses": responses(object{
			"type": "object", "required": []string{"position", "select"},
			"properties": object{"position": number, "select": object{"type": "array", "items": found}},
		}),
	}}
}

// processes describes the resources below /v1/processes.
func (d *describer) processes() {
	text, number, flag := object{"type": "string"}, object{"type": "integer", "minimum": 0}, object{"type": "boolean"}
	process := schemaOfAPI(reflect.TypeFor[api.Process]())
	process["properties"].(object)["arguments"] = object{"type": "object"}
	process["description"] = "code, detail and at are those of the error with which the process has failed. Without code, detail tells why the last attempt to call what the process waits for had no outcome"
	d.paths["/v1/processes/{id}"] = object{"get": object{
		"operationId": "processes.show", "summary": "a process with its goroutines and its history", "parameters": []any{parameter("path", "id", number, "the process's id")},
		"responses": responses(object{"type": "object", "required": []string{"result"}, "properties": object{"result": schemaOfAPI(reflect.TypeFor[api.Dump]())}}),
	}}
	d.paths["/v1/processes"] = object{"get": object{
		"operationId": "processes", "summary": "the calls that requests have started, and that have not succeeded yet, in the order in which they were started",
		"parameters": append([]any{parameter("query", "after", number, "those with a greater id"), parameter("query", "failed", flag, "those whose call has failed")}, processFilters()...),
		"responses": responses(object{"type": "object", "required": []string{"processes"}, "properties": object{
			"processes": object{"type": "array", "items": process}, "next": object{"type": "integer", "description": "there are more after this id"},
			"held": object{"type": "boolean", "description": "no process goes on until /v1/processes/resume"},
		}}),
	}}
	done := responses(object{"type": "object", "required": []string{"result"}, "properties": object{"result": nothing()}})
	for change, summary := range map[string]string{
		"retry": "lets a process go on that has failed, or whose outside call is in its delay", "cancel": "ends the context of a process that a client has called",
		"restart": "lets a process begin again, with its first arguments", "drop": "removes a process",
	} {
		d.paths["/v1/processes/{id}/"+change] = object{"post": object{
			"operationId": "processes." + change, "summary": summary, "parameters": []any{parameter("path", "id", number, "the process's id")}, "responses": done,
		}}
	}
	d.paths["/v1/processes/{id}/move"] = object{"post": object{
		"operationId": "processes.move", "summary": "moves a process from old code into new code",
		"parameters": []any{parameter("path", "id", number, "the process's id"), parameter("query", "dry", flag, "only tell what differs")},
		"responses": responses(object{"type": "object", "required": []string{"result"}, "properties": object{"result": object{
			"type": "object", "properties": object{"oldVersion": number, "differences": object{"type": "array", "items": text}},
		}}}),
	}}
	d.paths["/v1/processes/resume"] = object{"post": object{"operationId": "processes.resume", "summary": "lets the processes go on that the program holds", "responses": done}}
}

// nothing returns the schema of null.
func nothing() object { return object{"nullable": true, "enum": []any{nil}} }

func whereSchema() object {
	return object{"type": "string", "description": "those for which an expression in CEL over their fields holds"}
}

func limitSchema() object {
	return object{"type": "integer", "minimum": 1, "maximum": maxList, "default": defaultList}
}

// foundSchema returns the schema for the result of one selection. key and state are the schemas for the keys and the
// states of the entities in it.
func foundSchema(key, state object) object {
	return object{"type": "object", "required": []string{"entities"}, "properties": object{
		"entities": object{"type": "array", "items": object{
			"type": "object", "required": []string{"key"}, "properties": object{
				"key": key, "state": state, "error": object{"type": "string", "description": "why the state cannot be shown, in its place"},
			},
		}},
		"next": object{"type": "string", "description": "there may be more: send this value as after"},
	}}
}

func parameter(in, name string, schema object, doc string) object {
	return object{"in": in, "name": name, "required": in == "path", "schema": schema, "description": doc}
}

// responses returns the responses of an operation. ok is the schema of the response with status 200. All other
// responses are problem details.
func responses(ok object) object {
	return object{
		"200": object{"description": "done", "content": object{"application/json": object{"schema": ok}}},
		"default": object{"description": "a problem (RFC 9457)", "content": object{
			"application/problem+json": object{"schema": object{"$ref": "#/components/schemas/sfc.Problem"}}}},
	}
}

// answer returns the schema of a successful response. result is the schema of the response's member result. The required
// members are id and those that members names.
func answer(result object, members []string) object {
	return object{
		"type": "object", "required": append([]string{"id"}, members...),
		"properties": object{"id": object{"type": "string"}, "result": result},
	}
}

func (d *describer) keySchema(entity string) (object, error) {
	t, err := ir.KeyType(d.p, entity)
	if err != nil {
		return nil, err
	}
	kind := ir.Underlying(d.p, t).Kind
	if kind == ir.String {
		return object{"type": "string", "minLength": 1}, nil
	}
	return object{"type": "integer", "format": integers[kind]}, nil
}

func (d *describer) entity(e *ir.Entity) error {
	key, err := d.keySchema(e.Name)
	if err != nil {
		return err
	}
	ref, err := d.component(e.Name, "", func() (object, error) { return d.structSchema(ir.NamedType(e.Name), true) })
	if err != nil {
		return err
	}
	d.paths["/v1/"+e.Name+"/{key}"] = object{"get": object{
		"operationId": e.Name + ".state", "summary": "the committed state of one " + e.Name,
		"parameters": []any{
			parameter("path", "key", key, "the entity's key, percent-encoded"),
			parameter("query", "watch", object{"type": "string"}, "the state now, and each later one, in a line each; null while the entity does not exist"),
		},
		"responses": responses(object{"type": "object", "required": []string{"state"}, "properties": object{"state": ref}}),
	}}
	found := foundSchema(object{"type": "string"}, ref)
	found["properties"].(object)["position"] = object{"type": "integer", "minimum": 0}
	d.add("/v1/"+e.Name, "get", object{
		"operationId": e.Name + ".list", "summary": "the entities of type " + e.Name + ", in the order of their keys, as they were at one moment",
		"parameters": []any{
			parameter("query", "where", whereSchema(), "those for which this holds"),
			parameter("query", "limit", limitSchema(), "how many"),
			parameter("query", "after", object{"type": "string"}, "keys greater than this one"),
		},
		"responses": responses(found),
	})
	return nil
}

// add adds an operation to a path. A path may have several operations: for example, a function may have the same name
// as an entity type of another package.
func (d *describer) add(path, method string, operation object) {
	if d.paths[path] == nil {
		d.paths[path] = object{}
	}
	d.paths[path].(object)[method] = operation
}

func (d *describer) request(f *ir.Func) error {
	path := "/v1/" + f.Name
	params := []any{
		parameter("header", HeaderID, object{"type": "string", "maxLength": execution.MaxID}, "the request's id: it takes effect once"),
		parameter("header", HeaderDeadline, object{"type": "string", "format": "date-time"}, "the request does not start later"),
	}
	if f.Entity != "" {
		key, err := d.keySchema(f.Entity)
		if err != nil {
			return err
		}
		path = "/v1/" + f.Entity + "/{key}/" + strings.TrimPrefix(f.Name, f.Entity+".")
		params = append(params, parameter("path", "key", key, "the entity's key, percent-encoded"))
	}
	named, ordered, needed, err := d.arguments(f)
	if err != nil {
		return err
	}
	result, results, err := d.results(f)
	if err != nil {
		return err
	}
	operation := object{
		"operationId": f.Name, "parameters": params, ParametersKey: ordered, ResultsKey: results,
		"responses": responses(answer(result, []string{"result"})),
	}
	if f.Process {
		d.called(f, operation)
	}
	if f.Creates != "" {
		operation[CreatesKey] = f.Creates
	}
	byPosition := object{"type": "array", "items": object{}, "minItems": needed, "maxItems": len(ordered)}
	operation["requestBody"] = object{
		"required": needed > 0,
		"content":  object{"application/json": object{"schema": object{"oneOf": []any{byPosition, named}}}},
	}
	d.add(path, "post", operation)
	return nil
}

// arguments describes the arguments of f, which a request can contain in two forms. For an object with the arguments by
// name, named is the schema. For an array, ordered describes the parameters in order, and needed is the number of
// required ones. If f is variadic, its last argument is an array, which may be omitted.
func (d *describer) arguments(f *ir.Func) (named object, ordered []any, needed int, err error) {
	properties, required := object{}, []string{}
	ordered = []any{}
	for i, p := range f.Params {
		schema, err := d.schema(p.Type)
		if err != nil {
			return nil, nil, 0, err
		}
		parameter := object{"name": p.Name, "schema": withDefault(schema, p.Default)}
		if f.Variadic && i == len(f.Params)-1 {
			parameter["optional"] = true
		} else if p.Default == "" {
			required = append(required, p.Name)
		}
		properties[p.Name] = schema
		ordered = append(ordered, parameter)
	}
	named = object{"type": "object", "properties": properties, "additionalProperties": false}
	if len(required) > 0 {
		named["required"] = required
	}
	return named, ordered, len(required), nil
}

// results describes the results of f without a last one of type error: together, as a response has them, and in order.
func (d *describer) results(f *ir.Func) (together object, ordered []any, err error) {
	ordered = []any{}
	for i, r := range f.Results {
		if i == len(f.Results)-1 && r.Type.Kind == ir.Error {
			break
		}
		schema, err := d.schema(r.Type)
		if err != nil {
			return nil, nil, err
		}
		ordered = append(ordered, object{"name": r.Name, "schema": schema})
		together = schema
	}
	switch n := len(ordered); n {
	case 0:
		return nothing(), ordered, nil
	case 1:
		return together, ordered, nil
	default:
		return object{"type": "array", "items": object{}, "minItems": n, "maxItems": n}, ordered, nil
	}
}

// component returns a reference to the schema of the type id, which it gets from describe the first time. A name that is taken gets
// underscores before the suffix. If the name lacks letters of id, the schema has id as its title.
func (d *describer) component(id, suffix string, describe func() (object, error)) (object, error) {
	name := d.components[id+suffix]
	if name == "" {
		for name = componentName(id); d.schemas[name+suffix] != nil; {
			name += "_"
		}
		name += suffix
		d.components[id+suffix], d.schemas[name] = name, object{} // ends the recursion if the type contains itself
		s, err := describe()
		if err != nil {
			return nil, err
		}
		if strings.ContainsFunc(id, func(r rune) bool { return r > unicode.MaxASCII && unicode.IsLetter(r) }) {
			s["title"] = id
		}
		d.schemas[name] = s
	}
	return object{"$ref": "#/components/schemas/" + name}, nil
}

// componentName returns a type name as a name for an OpenAPI component. It replaces the characters that OpenAPI does
// not allow there.
func componentName(name string) string {
	return strings.Map(func(r rune) rune {
		if r < 0x80 && (r == '.' || r == '_' || r == '-' || r >= '0' && r <= '9' || r >= 'A' && r <= 'Z' || r >= 'a' && r <= 'z') {
			return r
		}
		return '_'
	}, name)
}
