// This file writes clients in Go.

package clients

import (
	"bytes"
	"fmt"
	"go/format"
	"go/token"
	"maps"
	"slices"
	"strings"
	"unicode"

	"github.com/stateful-entities/sfc/internal/http/api"
)

// A goWriter writes a client in Go.
type goWriter struct {
	*program
	text    strings.Builder
	imports map[string]bool
	taken   map[string]bool   // identifiers of the package
	names   map[string]string // of types, by the references to them
	methods map[string]bool   // names of the methods of Client
	last    []func()          // write what gets its names after all others
}

// packageMembers are the identifiers that the package of a client has in any case.
var packageMembers = []string{"Client", "New", "Error", "Option", "WithToken", "WithTLS", "WithID"}

// clientMethods are the methods that a Client has in any case.
var clientMethods = []string{"Close"}

// Go returns the files of a client in Go for a program, by their names. name is the name of the package. openAPI is the description of the
// program's API.
func Go(openAPI []byte, name string) (map[string][]byte, error) { return Options{}.Go(openAPI, name) }

// Go is like the function [Go], with options.
func (o Options) Go(openAPI []byte, name string) (map[string][]byte, error) {
	p, err := describe(openAPI)
	if err != nil {
		return nil, err
	}
	w := &goWriter{program: p, imports: map[string]bool{}, taken: map[string]bool{}, names: map[string]string{}, methods: map[string]bool{}}
	for _, id := range packageMembers {
		w.taken[id] = true
	}
	for _, name := range clientMethods {
		w.methods[name] = true
	}
	w.client()
	w.errorTypes()
	w.queries()
	w.constants(o.Constants)
	w.processes("c *Client", `""`, w.methods, w.funcs)
	for _, write := range w.last {
		write()
	}
	head := fmt.Sprintf(marker+`
// Package %s is a client of the program %s. Each call is one transaction, which takes effect once even if the connection breaks.
package %s

import (
`, name, p.id, name)
	for _, path := range slices.Sorted(maps.Keys(w.imports)) {
		head += fmt.Sprintf("%q\n", path)
	}
	text, err := format.Source([]byte(head + ")\n" + w.text.String()))
	if err != nil {
		return nil, fmt.Errorf("client in Go: %w", err)
	}
	files := map[string][]byte{"client.go": text}
	for _, file := range []string{"transport.go", "transport_process.go", "transport_proxy.go", "transport_text.go", "typed.go"} {
		source, err := api.Typed.ReadFile(file)
		if err != nil {
			return nil, err
		}
		if p.strict {
			source = bytes.Replace(source, []byte("const nilIsNull = true"), []byte("const nilIsNull = false"), 1)
		}
		files[file] = append([]byte(marker+"\n"), bytes.Replace(source, []byte("\npackage api\n"), []byte("\npackage "+name+"\n"), 1)...)
	}
	return files, nil
}

func (w *goWriter) linef(f string, args ...any) { fmt.Fprintf(&w.text, f+"\n", args...) }

// unique returns an identifier that is not taken yet: name, or name with underscores after it.
func unique(taken map[string]bool, name string) string {
	for taken[name] || token.IsKeyword(name) {
		name += "_"
	}
	taken[name] = true
	return name
}

// exported returns a name of the program as an exported identifier: MoneyAmount for money.Amount.
func exported(name string) string {
	var id strings.Builder
	up := true
	for _, c := range name {
		if !unicode.IsLetter(c) && !unicode.IsDigit(c) {
			up = true
			continue
		}
		if up {
			c = unicode.ToUpper(c)
		}
		up = false
		id.WriteRune(c)
	}
	return id.String()
}

func (w *goWriter) client() {
	w.imports["context"] = true
	w.linef(`
// A Client sends requests to the program. It is safe for concurrent use, and should be shared: requests that run at the same time then share
// one connection.
type Client struct{ t *transport }

// New returns a client of the program at a URL such as http://127.0.0.1:8484. It connects when the first request is sent.
func New(endpoint string, options ...Option) *Client {
	return &Client{newTransport(func() string { return endpoint }, options...)}
}

// Close closes the connections of the client. Requests that run may take effect without an answer.
func (c *Client) Close() { c.t.close() }`)
	for _, name := range w.errors {
		id := unique(w.taken, exported(name))
		w.linef("\n// %s is the error variable %s of the program. Use errors.Is to find out whether a request has failed because of it.", id, name)
		w.linef("var %s error = programError(%q)", id, name)
	}
	w.nameEntities()
	for _, e := range w.entities {
		w.entity(e)
	}
	for _, f := range w.funcs {
		w.function("c *Client", "c.t", `""`, unique(w.methods, exported(f.short)), f)
	}
	w.declareAll(w.names, w.declare)
}

// errorTypes makes errors of the structs that stand for the program's error types.
func (w *goWriter) errorTypes() {
	for _, name := range slices.Sorted(maps.Keys(w.failures)) {
		if s := w.failures[name]; s.Ref != "" { // otherwise it marshals itself
			w.linef(`
// Error returns the name of the type. errors.As finds a *%[1]s in the error of a request if the program has returned one.
func (*%[1]s) Error() string { return %[2]q }

func (*%[1]s) errorType() string { return %[2]q }`, w.typeOf(s), name)
		}
	}
	w.declareAll(w.names, w.declare)
}

// nameEntities chooses the names of the types of states and references.
func (w *goWriter) nameEntities() {
	for _, e := range w.entities {
		w.names[e.state.Ref] = unique(w.taken, exported(e.name)+"State")
		w.names["ref "+e.name] = unique(w.taken, exported(e.name)+"Ref")
	}
}

func (w *goWriter) entity(e *entity) {
	ref, state, key := w.names["ref "+e.name], w.names[e.state.Ref], w.typeOf(e.key)
	text, integer := "key", ""
	if key != "string" {
		w.imports["fmt"] = true
		text, integer = "fmt.Sprint(key)", ", integer: true"
	}
	get := unique(w.methods, exported(e.name))
	w.linef("\n// %s returns a reference to an entity of type %s. The entity need not exist.", get, e.name)
	w.linef("func (c *Client) %s(key %s) *%s {\nreturn &%s{reference{t: c.t, key: %s%s}}\n}", get, key, ref, ref, text, integer)
	w.linef("\n// %s is a reference to an entity of type %s.\ntype %s struct{ reference }", ref, e.name, ref)
	w.imports["iter"] = true
	taken := map[string]bool{"Key": true, "State": true, "Watch": true, "MarshalJSON": true, "UnmarshalJSON": true}
	w.linef(`
// State returns the committed state of the entity. The error is an [*Error] with the code NotFound if the entity does not exist.
func (r *%[1]s) State(ctx context.Context) (*%[2]s, error) {
	return readState[%[2]s](ctx, r.t, %[3]q, r.key)
}

// Watch returns the committed states of the entity: the present one, and each later one until ctx ends. It leaves out states that are followed by
// others before the caller has asked for them. The state is nil while the entity does not exist.
func (r *%[1]s) Watch(ctx context.Context) iter.Seq2[*%[2]s, error] {
	return watch[%[2]s](ctx, r.t, %[3]q, r.key)
}`, ref, state, e.name)
	for _, f := range e.methods {
		w.function("r *"+ref, "r.t", "r.key", unique(taken, exported(f.short)), f)
	}
	w.last = append(w.last, func() { w.processes("r *"+ref, "r.key", taken, e.methods) })
}

// function writes a method that sends a request. receiver, transport and key are Go text.
func (w *goWriter) function(receiver, transport, key, name string, f *function) {
	taken := localNames(receiver[:1])
	params, args := w.parameters(taken, f)
	results, into := w.results(taken, f)
	w.linef("\n// %s calls %s.", name, f.name)
	invoke := "invoke"
	if f.process != nil {
		invoke = "invokeProcess"
		w.linef("// That runs as a process, which goes on if ctx ends first, and may consist of several transactions.")
	}
	call := fmt.Sprintf("%s.%s(ctx, %q, %s, []any{%s}%s)", transport, invoke, f.name, key, args, into)
	if len(f.results) == 0 {
		w.linef("func (%s) %s(ctx context.Context%s) error {\nreturn %s\n}", receiver, name, params, call)
		return
	}
	w.linef("func (%s) %s(ctx context.Context%s) (%serr error) {\nerr = %s\nreturn\n}", receiver, name, params, results, call)
}

// localNames returns the names that the parameters and results of a method cannot have.
func localNames(receiver string) map[string]bool {
	return map[string]bool{"ctx": true, "err": true, receiver: true, "context": true, "any": true, "nil": true, "error": true}
}

// results returns the results of a function, each before a comma, and their addresses, each after one. It adds the names to taken.
func (w *goWriter) results(taken map[string]bool, f *function) (results, into string) {
	for _, r := range f.results {
		id := "result"
		if r.Name != "_" && r.Name != "" {
			id = r.Name
		}
		id = unique(taken, id)
		results, into = results+id+" "+w.typeOf(r.Schema)+", ", into+", &"+id
	}
	return results, into
}

// parameters returns the parameters of a function, each after a comma, and the list of their names. It adds the names to taken.
func (w *goWriter) parameters(taken map[string]bool, f *function) (params, args string) {
	var names []string
	for i, p := range f.params {
		id, t := unique(taken, p.Name), w.typeOf(p.Schema)
		if f.isVariadic() && i == len(f.params)-1 {
			t = "..." + strings.TrimPrefix(t, "[]")
		}
		params, names = params+fmt.Sprintf(", %s %s", id, t), append(names, id)
	}
	return params, strings.Join(names, ", ")
}

// declare declares a type of the program.
func (w *goWriter) declare(name string, s *schema) {
	if s.Type != "object" || s.values() != nil {
		w.linef("\n// %s is a type of the program.\ntype %s %s", name, name, w.typeOf(s))
		return
	}
	w.linef("\n// %s has the JSON form of a struct of the program.\ntype %s struct {", name, name)
	taken := map[string]bool{}
	for _, failure := range w.failures {
		taken["Error"] = taken["Error"] || w.program.types[failure.Ref] == s // it has such a method
	}
	for _, field := range slices.Sorted(maps.Keys(s.Properties)) {
		id := exported(field)
		if !token.IsExported(id) { // it begins with a digit, or with a letter that is neither upper nor lower case
			id = "Field" + id
		}
		tag := field
		if tag == "-" { // which alone omits the field
			tag = "-,"
		}
		w.linef("%s %s `json:%q`", unique(taken, id), w.typeOf(s.Properties[field]), tag)
	}
	w.linef("}")
}

// typeOf returns the Go type of values with the given schema.
func (w *goWriter) typeOf(s *schema) string {
	switch {
	case s.Ref != "":
		if w.names[s.Ref] == "" {
			w.names[s.Ref] = w.typeName(w.taken, s.Ref)
		}
		return w.names[s.Ref]
	case s.Entity != "":
		return "*" + w.names["ref "+s.Entity]
	case len(s.AllOf) == 1:
		return "*" + w.typeOf(s.AllOf[0])
	case len(s.OneOf) > 0 && s.OneOf[0].Type == "number":
		return "float64"
	}
	switch s.Type {
	case "boolean":
		return "bool"
	case "integer":
		if s.Format == "int64" { // of int, too
			return nullable(s, "int")
		}
		return nullable(s, s.Format)
	case "string":
		switch s.Format {
		case "byte":
			return "[]byte"
		case "json": // a pointer with the option string; null leaves it empty
			return "string"
		case "date-time":
			w.imports["time"] = true
			return "time.Time"
		}
		return nullable(s, "string")
	case "array":
		if s.MinItems > 0 && s.MinItems == s.MaxItems {
			return fmt.Sprintf("[%d]%s", s.MinItems, w.typeOf(s.Items))
		}
		return "[]" + w.typeOf(s.Items)
	case "object":
		if v := s.values(); v != nil {
			return "map[string]" + w.typeOf(v)
		}
	}
	w.imports["encoding/json"] = true
	return "json.RawMessage"
}

func nullable(s *schema, t string) string {
	if s.Nullable {
		return "*" + t
	}
	return t
}
