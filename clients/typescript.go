// This file writes clients in JavaScript, with their types in TypeScript.

package clients

import (
	"cmp"
	_ "embed"
	"encoding/json"
	"fmt"
	"go/token"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"
	"unicode"
)

//go:embed web/transport.js
var transportJS string

//go:embed web/transport.d.ts
var transportTypes string

// moduleNames are names that types of the program cannot have: those that the module has in any case, and those of JavaScript that it uses.
const moduleNames = `Client ProgramError ErrorName ErrorFields Options Settings Transport Reference
	Array AbortSignal AsyncGenerator BigInt Date Error JSON Map Number Object Promise RegExp String Symbol TextDecoder TypeError Uint8Array`

// A tsWriter writes the two files of a client: code in JavaScript, and declarations in TypeScript.
type tsWriter struct {
	*program
	code, types strings.Builder
	taken       map[string]bool   // names of types and classes
	names       map[string]string // of types, by the references to them
	methods     map[string]bool   // names of the methods of Client
}

// TypeScript returns the files of a client for browsers and Node.js, by their names: a module in JavaScript, which needs no build step, and its
// types. name is the name of the files. openAPI is the description of the program's API.
func TypeScript(openAPI []byte, name string) (map[string][]byte, error) {
	return Options{}.TypeScript(openAPI, name)
}

// TypeScript is like the function [TypeScript], with options.
func (o Options) TypeScript(openAPI []byte, name string) (map[string][]byte, error) {
	p, err := describe(openAPI)
	if err != nil {
		return nil, err
	}
	w := &tsWriter{program: p, taken: map[string]bool{}, names: map[string]string{}, methods: map[string]bool{"constructor": true, "then": true}}
	for _, id := range strings.Fields(moduleNames) {
		w.taken[id] = true
	}
	head := marker + "// Client of the program " + p.id + "\n\n"
	fmt.Fprint(&w.code, head, transportJS)
	fmt.Fprint(&w.types, head, transportTypes)
	w.client()
	w.constants(o.Constants)
	return map[string][]byte{name + ".js": []byte(w.code.String()), name + ".d.ts": []byte(w.types.String())}, nil
}

func quoted(s string) string {
	text, _ := json.Marshal(s) // every string has a JSON form
	return string(text)
}

func (w *tsWriter) client() {
	names := []string{}
	for _, name := range w.errors {
		names = append(names, quoted(name))
	}
	if len(names) == 0 {
		names = []string{"never"}
	}
	fmt.Fprintf(&w.types, "\n/** Names of the error variables of the program. */\nexport type ErrorName = %s\n", strings.Join(names, " | "))
	for _, e := range w.entities {
		w.names[e.state.Ref] = unique(w.taken, exported(e.name)+"State")
		w.names["ref "+e.name] = unique(w.taken, exported(e.name)+"Ref")
	}
	for _, e := range w.entities {
		w.entity(e)
	}
	fmt.Fprint(&w.code, `
/** Sends requests to the program at a URL. Without one, it is the program that has served the page. */
export class Client {
  constructor(endpoint = '', settings = {}) {
    Object.defineProperty(this, transport, { value: new Transport(endpoint, settings) })
  }
`)
	fmt.Fprint(&w.types, `
/**
 * Sends requests to the program. Those that are made at the same time travel together. An integer of 64 bits arrives as a number, unless
 * that could not hold it exactly: then it is a bigint. A float is always a number.
 */
export class Client {
  /** The endpoint is a URL such as http://127.0.0.1:8484. Without one, it is the program that has served the page. */
  constructor(endpoint?: string, settings?: Settings)
`)
	for _, e := range w.entities {
		name, class := unique(w.methods, camel(e.name)), w.names["ref "+e.name]
		fmt.Fprintf(&w.code, "\n  %s(key) { return new %s(this[transport], %s, key) }\n", name, class, quoted(e.name))
		fmt.Fprintf(&w.types, "  /** Returns a reference to an entity of type %s, which need not exist. */\n  %s(key: %s): %s\n", e.name, name, w.argument(e.key), class)
	}
	for _, f := range w.funcs {
		w.function(unique(w.methods, camel(f.short)), "undefined", f)
	}
	types := w.queries()
	w.starts("undefined", w.methods, w.funcs)
	w.attaches(w.funcs)
	for _, e := range w.entities {
		w.attaches(e.methods)
	}
	fmt.Fprint(&w.code, "}\n")
	fmt.Fprint(&w.types, "}\n", types)
	w.declareAll(w.names, w.declare)
	w.errorTypes()
	w.shapes()
}

// errorTypes declares the property fields of errors.
func (w *tsWriter) errorTypes() {
	fmt.Fprint(&w.types, "\n/** Values of the error types of the program, by the names of the types. */\nexport type ErrorFields = {\n")
	for _, name := range slices.Sorted(maps.Keys(w.failures)) {
		fmt.Fprintf(&w.types, "  %s?: %s\n", quoted(name), w.typeOf(w.failures[name]))
	}
	fmt.Fprint(&w.types, "  [type: string]: unknown\n}\n")
	w.declareAll(w.names, w.declare)
	if shape := shapeOf(&schema{Properties: w.failures}); shape != "" {
		fmt.Fprintf(&w.code, "\nshapes.set('fields of errors', %s)\n", shape)
	}
}

// camel returns a name of the program as JavaScript spells names of methods: buyItem for BuyItem, httpGet for HTTPGet.
func camel(name string) string {
	id := []rune(exported(name))
	for i := range id {
		if !unicode.IsUpper(id[i]) || i > 0 && i+1 < len(id) && unicode.IsLower(id[i+1]) {
			break
		}
		id[i] = unicode.ToLower(id[i])
	}
	return string(id)
}

func (w *tsWriter) entity(e *entity) {
	class, state := w.names["ref "+e.name], w.names[e.state.Ref]
	fmt.Fprintf(&w.code, "\n/** A reference to an entity of type %s. */\nexport class %s extends Reference {", e.name, class)
	fmt.Fprintf(&w.types, `
/** A reference to an entity of type %s. */
export class %s {
  private constructor()
  readonly key: %s
  /** Returns the committed state. The error is a ProgramError with the code NotFound if the entity does not exist. */
  state(options?: { signal?: AbortSignal }): Promise<%s>
  /**
   * Yields the committed states: the present one, and each later one until the signal aborts or the loop ends. It leaves out states that are followed
   * by others before the loop asks for them. The state is null while the entity does not exist.
   */
  watch(options?: { signal?: AbortSignal }): AsyncGenerator<%s | null, void>
`, e.name, class, w.typeOf(e.key), state, state)
	taken := map[string]bool{"constructor": true, "key": true, "type": true, "state": true, "watch": true, "toJSON": true, "then": true} // an object with a method then is a promise
	for _, f := range e.methods {
		w.function(unique(taken, camel(f.short)), "this.key", f)
	}
	w.starts("this.key", taken, e.methods)
	fmt.Fprint(&w.code, "}\n")
	fmt.Fprint(&w.types, "}\n")
}

// reserved are words that cannot be names of parameters in modules, besides those that Go has, too.
var reserved = strings.Fields(`arguments await catch class debugger delete do enum eval export extends false finally function implements in instanceof let
	new null private protected public static super this throw true try typeof void while with yield options results transport refer conform undefined`)

// function writes a method that sends a request. key is JavaScript text.
func (w *tsWriter) function(name, key string, f *function) {
	params, args, types := w.parameters(f)
	send, doc := "call", ""
	if f.process != nil {
		send, doc = "run", " That runs as a process, which goes on if the signal aborts, and may consist of several transactions."
	}
	result, body := w.returning(f, fmt.Sprintf("this[transport].%s(%s, %s, [%s], options)", send, quoted(f.name), key, args))
	fmt.Fprintf(&w.code, "\n  async %s(%s) {\n    %s\n  }\n", name, params, body)
	fmt.Fprintf(&w.types, "  /** Calls %s.%s */\n  %s(%s): Promise<%s>\n", f.name, doc, name, types, result)
}

// parameters returns the parameters of a method in JavaScript, the arguments of its request, and its parameters in TypeScript.
func (w *tsWriter) parameters(f *function) (declared, passed, typed string) {
	taken := maps.Clone(w.taken)
	for _, word := range reserved {
		taken[word] = true
	}
	var params, args, types []string
	for i, p := range f.params {
		id, t := unique(taken, p.Name), w.argument(p.Schema)
		args = append(args, id)
		if f.isVariadic() && i == len(f.params)-1 {
			none := " = []"
			if p.Schema.Type == "string" { // bytes
				none = " = ''"
			}
			params, types = append(params, id+none), append(types, id+"?: "+t)
		} else {
			params, types = append(params, id), append(types, id+": "+t)
		}
	}
	params, types = append(params, "options"), append(types, "options?: Options")
	return strings.Join(params, ", "), strings.Join(args, ", "), strings.Join(types, ", ")
}

// returning returns the type of a function's results, and the statements that return them. call is an expression for the promise of the response.
func (w *tsWriter) returning(f *function, call string) (result, into string) {
	result = "void"
	switch len(f.results) {
	case 0:
		into = "await " + call
	case 1:
		result, into = w.result(f.results[0].Schema), "return "+w.wrap("await "+call, f.results[0].Schema)
		if f.creates != "" {
			result = strings.TrimSuffix(result, " | null")
		}
	default:
		var parts, values []string
		for i, r := range f.results {
			parts = append(parts, w.result(r.Schema))
			values = append(values, w.wrap(fmt.Sprintf("results[%d]", i), r.Schema))
		}
		result = "[" + strings.Join(parts, ", ") + "]"
		into = fmt.Sprintf("const results = await %s\n    return [%s]", call, strings.Join(values, ", "))
	}
	return result, into
}

// wrap returns text for the value of an expression, with the declared types: floats are numbers, and references are in place of keys. Keys
// within other values remain keys.
func (w *tsWriter) wrap(expression string, s *schema) string {
	entity := s.Entity
	if s.Items != nil {
		entity = s.Items.Entity
	}
	if entity != "" {
		return fmt.Sprintf("refer(this[transport], %s, %s, %s)", w.names["ref "+entity], quoted(entity), expression)
	}
	if shape := shapeOf(s); shape != "" {
		return fmt.Sprintf("conform(%s, %s)", expression, shape)
	}
	return expression
}

// shapeOf returns the shape of values, as the function conform in transport.js takes it. It returns "" if they arrive as they are declared.
func shapeOf(s *schema) string {
	parts := s.fields()
	for i, p := range s.Pair {
		parts[strconv.Itoa(i)] = p
	}
	var list []string
	for _, name := range slices.Sorted(maps.Keys(parts)) {
		if shape := shapeOf(parts[name]); shape != "" {
			list = append(list, fmt.Sprintf("[%s, %s]", quoted(name), shape))
		}
	}
	switch each := cmp.Or(s.Items, s.values()); {
	case s.Custom:
	case s.Ref != "":
		return quoted(path.Base(s.Ref))
	case len(s.AllOf) == 1:
		return shapeOf(s.AllOf[0])
	case s.isFloat():
		return "Number"
	case len(list) > 0:
		return "[" + strings.Join(list, ", ") + "]"
	case each != nil:
		if shape := shapeOf(each); shape != "" {
			return "{ each: " + shape + " }"
		}
	}
	return ""
}

// shapes writes the shapes of the types that have names.
func (w *tsWriter) shapes() {
	fmt.Fprintln(&w.code)
	for _, ref := range slices.Sorted(maps.Keys(w.names)) {
		if s := w.program.types[ref]; s != nil && shapeOf(s) != "" {
			fmt.Fprintf(&w.code, "shapes.set(%s, %s)\n", quoted(path.Base(ref)), shapeOf(s))
		}
	}
	for _, e := range w.entities {
		fmt.Fprintf(&w.code, "shapes.set(%s, %s)\n", quoted("state of "+e.name), shapeOf(e.state))
	}
}

// result returns the type of a result.
func (w *tsWriter) result(s *schema) string {
	switch {
	case s.Entity != "":
		return w.names["ref "+s.Entity] + " | null"
	case s.Items != nil && s.Items.Entity != "":
		return listOf(w.result(s.Items)) + orNull(s)
	}
	return w.typeOf(s)
}

// argument returns the type of an argument. A reference can be given as its key, too.
func (w *tsWriter) argument(s *schema) string {
	switch {
	case s.Entity != "":
		return w.names["ref "+s.Entity] + " | " + w.typeOf(s)
	case s.Items != nil && s.Type == "array" && s.Pair == nil:
		return listOf(w.argument(s.Items)) + orNull(s)
	case s.Type == "string" && s.Format == "date-time":
		return "Date | string"
	case len(s.AllOf) == 1 && s.AllOf[0].Format == "date-time" && !s.Custom:
		return w.argument(s.AllOf[0]) + " | null"
	}
	return w.typeOf(s)
}

// declare declares a type of the program.
func (w *tsWriter) declare(name string, s *schema) {
	if s.Type != "object" || s.values() != nil || s.Custom {
		fmt.Fprintf(&w.types, "\n/** A type of the program. */\nexport type %s = %s\n", name, w.typeOf(s))
		return
	}
	fmt.Fprintf(&w.types, "\n/** The JSON form of a struct of the program. */\nexport interface %s {\n", name)
	fields := s.fields()
	for _, field := range slices.Sorted(maps.Keys(fields)) {
		name := field
		if !token.IsIdentifier(field) && !token.IsKeyword(field) {
			name = quoted(field)
		}
		if s.Hidden[field] != nil {
			fmt.Fprint(&w.types, "  /** Only within a state. */\n")
		}
		if s.Hidden[field] != nil || slices.Contains(s.Omitted, field) {
			name += "?"
		}
		fmt.Fprintf(&w.types, "  %s: %s\n", name, w.typeOf(fields[field]))
	}
	fmt.Fprint(&w.types, "}\n")
}

func listOf(t string) string {
	if strings.Contains(t, " | ") {
		return "(" + t + ")[]"
	}
	return t + "[]"
}

func orNull(s *schema) string {
	if s.Nullable {
		return " | null"
	}
	return ""
}

// typeOf returns the TypeScript type of values with the given schema.
func (w *tsWriter) typeOf(s *schema) string {
	switch {
	case s.Custom:
		return "any"
	case len(s.Pair) > 0:
		var items []string
		for _, item := range s.Pair {
			items = append(items, w.typeOf(item))
		}
		return "[" + strings.Join(items, ", ") + "]"
	case s.Type == "integer" && strings.HasSuffix(s.Format, "64"):
		return "number | bigint" + orNull(s)
	case s.Ref != "":
		if w.names[s.Ref] == "" {
			w.names[s.Ref] = w.typeName(w.taken, s.Ref)
		}
		return w.names[s.Ref]
	case len(s.AllOf) == 1:
		return w.typeOf(s.AllOf[0]) + " | null"
	case s.isFloat():
		return "number"
	}
	switch s.Type {
	case "boolean", "string":
		return s.Type + orNull(s)
	case "integer":
		return "number" + orNull(s)
	case "array":
		return listOf(w.typeOf(s.Items)) + orNull(s)
	case "object":
		if v := s.values(); v != nil {
			return "{ [key: string]: " + w.typeOf(v) + " }" + orNull(s)
		}
	}
	return "any"
}
