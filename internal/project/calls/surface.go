// This file reads the description of an endpoint, /openapi.json.

package calls

import (
	"encoding/json"
	"fmt"
	"strings"

	"github.com/stateful-entities/sfc/internal/http/api"
)

// A Surface describes what can be requested from an endpoint: the entity types, and the types of all parameters.
type Surface struct {
	name       string              // of the program's package
	parameters map[string][]schema // by function or Type.Method
	types      map[string]bool     // the entity types
	processes  map[string]bool     // by function or Type.Method: whether it has the directive //sfc:process
}

// A schema is the part of a parameter's JSON Schema that the client needs.
type schema struct {
	Type     string
	Nullable bool
	AllOf    []schema
}

// isText reports whether the parameter is a string, so that a bare word needs no quotes.
func (s schema) isText() bool { return s.Type == "string" || len(s.AllOf) > 0 && s.AllOf[0].isText() }

// ReadSurface parses the contents of /openapi.json.
func ReadSurface(openAPI []byte) (Surface, error) {
	var doc struct {
		Info  struct{ Title string }
		Paths map[string]struct {
			Post *struct {
				OperationID string    `json:"operationId"`
				Process     *struct{} `json:"x-sfc-process"`
				Parameters  []struct {
					Name   string
					Schema schema
				} `json:"x-sfc-parameters"`
			}
		}
	}
	if err := json.Unmarshal(openAPI, &doc); err != nil {
		return Surface{}, fmt.Errorf("/openapi.json: %w", err)
	}
	s := Surface{doc.Info.Title, map[string][]schema{}, map[string]bool{}, map[string]bool{}}
	for name, path := range doc.Paths {
		if ty, ok := strings.CutSuffix(strings.TrimPrefix(name, "/v1/"), "/{key}"); ok {
			s.types[ty] = true
		}
		if path.Post == nil {
			continue
		}
		list := []schema{}
		for _, p := range path.Post.Parameters {
			list = append(list, p.Schema)
		}
		s.parameters[path.Post.OperationID] = list
		s.processes[path.Post.OperationID] = path.Post.Process != nil
	}
	return s, nil
}

// Request converts a request of a script to a request of the HTTP API. It uses the types of the parameters to convert
// bare words to JSON.
func (s Surface) Request(r *Request) api.Request {
	return api.Request{ID: r.ID, Type: r.Type, Key: r.Key, Name: r.Name, Args: arguments(r.Args, s.parameters[r.function()])}
}

// arguments converts words to JSON. types contains the schemas of the parameters, or fewer if not all are known.
func arguments(words []Word, types []schema) []any {
	list := make([]any, len(words))
	for i, w := range words {
		var s schema
		if i < len(types) {
			s = types[i]
		}
		list[i] = w.json(s)
	}
	return list
}

// json converts the word to JSON. A bare word that is valid JSON, such as 5, stays unchanged unless the parameter is a
// string. The word null also stays unchanged if a string parameter may be null. Any other bare word becomes a JSON string.
func (w Word) json(s schema) json.RawMessage {
	if !w.Bare || json.Valid([]byte(w.Text)) && (!s.isText() || s.Nullable && w.Text == "null") {
		return json.RawMessage(w.Text)
	}
	text, err := json.Marshal(w.Text)
	if err != nil {
		panic(err) // cannot happen: every string has a JSON form
	}
	return text
}
