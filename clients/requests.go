// This file writes Go functions that build the requests of Beam's transform.

package clients

import (
	"fmt"
	"go/format"
	"maps"
	"slices"
	"strings"
)

// GoRequests returns a Go file with a function for each constructor, function and method of a program, which returns a request for it. The
// file also declares the types of arguments and states. openAPI is the description of the program's API, and head is the file's beginning up
// to the package clause. runtime is the import path of package transform. taken has the names that the package declares in other files.
func GoRequests(openAPI []byte, head, runtime string, taken []string) ([]byte, error) {
	p, err := describe(openAPI)
	if err != nil {
		return nil, err
	}
	w := &goWriter{program: p, imports: map[string]bool{}, taken: map[string]bool{}, names: map[string]string{}}
	for _, name := range taken {
		w.taken[name] = true
	}
	// The names that a pipeline uses most are given out first.
	var getters, functions []string
	for _, e := range w.entities {
		getters = append(getters, unique(w.taken, exported(e.name)))
	}
	for _, f := range w.funcs {
		functions = append(functions, unique(w.taken, exported(f.short)))
	}
	w.nameEntities()
	for i, e := range w.entities {
		w.imports[runtime] = true
		w.reference(getters[i], e)
	}
	for i, f := range w.funcs {
		w.imports[runtime] = true
		w.request("", `""`, functions[i], f)
	}
	w.declareAll(w.names, w.declare)
	for _, path := range slices.Sorted(maps.Keys(w.imports)) {
		head += fmt.Sprintf("\nimport %q", path)
	}
	return format.Source([]byte(head + "\n" + w.text.String()))
}

// reference declares the type of references to an entity type, its methods, and the function get that returns one.
func (w *goWriter) reference(get string, e *entity) {
	ref, key, text := w.names["ref "+e.name], w.typeOf(e.key), "r.Ref.Key"
	if key != "string" {
		w.imports["fmt"], text = true, "fmt.Sprint(r.Ref.Key)"
	}
	w.linef(`
// %[1]s returns a reference to an entity of type %[2]s. The entity need not exist.
func %[1]s(key %[3]s) *%[4]s { return &%[4]s{transform.Ref[%[3]s]{Key: key}} }

// %[4]s is a reference to an entity of type %[2]s.
type %[4]s struct{ transform.Ref[%[3]s] }

// State returns a request whose result is the state of the entity, in the form of %[5]s.
func (r *%[4]s) State() Request { return Request{Kind: transform.ReadState, Method: %[2]q, Key: %[6]s} }`, get, e.name, key, ref, w.names[e.state.Ref], text)
	taken := map[string]bool{"Ref": true, "Key": true, "State": true, "MarshalJSON": true, "UnmarshalJSON": true}
	for _, f := range e.methods {
		w.request("(r *"+ref+") ", text, unique(taken, exported(f.short)), f)
	}
}

// request writes a function that returns a request. receiver and key are Go text.
func (w *goWriter) request(receiver, key, name string, f *function) {
	params, args := w.parameters(map[string]bool{"r": true, "transform": true, "fmt": true}, f)
	w.linef("\n// %s returns a request for %s.", name, f.name)
	w.linef("func %s%s(%s) Request {\nreturn transform.NewRequest(%q, %s, %s)\n}", receiver, name, strings.TrimPrefix(params, ", "), f.name, key, args)
}
