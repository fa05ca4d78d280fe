// This file reads the description of a program's API.

package clients

import (
	"encoding/json"
	"errors"
	"fmt"
	"go/token"
	"maps"
	"path"
	"slices"
	"strings"
)

// A program is what clients know of a program.
type program struct {
	name, id string
	strict   bool               // no zero values: requests must give each field that has no default
	errors   []string           // names of error variables
	failures map[string]*schema // error types, by name
	entities []*entity
	funcs    []*function        // functions and constructors
	types    map[string]*schema // by the references to them
	declared map[string]bool    // the references to those that have been written
}

// An entity is an entity type.
type entity struct {
	name    string
	key     *schema
	state   *schema
	methods []*function
}

// A function is a function, a constructor or a method.
type function struct {
	name    string // such as User.BuyItem
	short   string // such as BuyItem
	params  []*value
	results []*value
	creates string   // entity type
	process *process // nil for a transaction
}

// A process describes a function with the directive //sfc:process.
type process struct{ Cancelable bool }

// isVariadic reports whether the last parameter stands for any number of arguments.
func (f *function) isVariadic() bool { return len(f.params) > 0 && f.params[len(f.params)-1].Optional }

// A value is a parameter or a result.
type value struct {
	Name     string
	Schema   *schema
	Optional bool
}

// A schema describes values in JSON. It has what package gateway uses of OpenAPI, and its extensions.
type schema struct {
	Ref        string `json:"$ref"`
	Entity     string `json:"x-sfc-ref"` // the value is a reference to an entity of this type
	Title      string // the name of the type, if that of the component lacks some of its letters
	Type       string
	Format     string
	Nullable   bool
	Enum       []json.RawMessage // the values of an enumeration in a strict program
	Default    json.RawMessage   // the default of a field or parameter
	Items      *schema
	MinItems   int
	MaxItems   int
	Properties map[string]*schema
	Additional json.RawMessage `json:"additionalProperties"` // false, or the schema of the values
	AllOf      []*schema
	OneOf      []*schema
	Omitted    []string           `json:"x-sfc-omitted"` // properties that values may lack
	Hidden     map[string]*schema `json:"x-sfc-hidden"`  // further properties, which values have only within states
	// Pair has the schemas of the items, if the value is a tuple or an entry of a map.
	Pair   []*schema `json:"x-sfc-pair"`
	Custom bool      `json:"x-sfc-custom"` // a marshaler of the program may write the value instead
}

// values returns the schema of the values of an object that stands for a map, or nil.
func (s *schema) values() *schema {
	var v *schema
	if json.Unmarshal(s.Additional, &v) != nil {
		return nil
	}
	return v
}

// fields returns the properties of an object that stands for a struct, the hidden ones included.
func (s *schema) fields() map[string]*schema {
	all := map[string]*schema{}
	maps.Copy(all, s.Hidden)
	maps.Copy(all, s.Properties)
	return all
}

// isFloat reports whether the values are floating-point numbers.
func (s *schema) isFloat() bool {
	return s.Type == "number" || len(s.OneOf) > 0 && s.OneOf[0].Type == "number"
}

// An operation is what a path of the API does.
type operation struct {
	Parameters []struct{ Schema *schema }
	Responses  map[string]struct {
		Content map[string]struct{ Schema *schema }
	}
	Arguments []*value `json:"x-sfc-parameters"`
	Results   []*value `json:"x-sfc-results"`
	Creates   string   `json:"x-sfc-creates"`
	Process   *process `json:"x-sfc-process"`
}

// describe reads the description of an API in OpenAPI, as GET /openapi.json returns it.
func describe(openAPI []byte) (*program, error) {
	var d struct {
		Info struct {
			Title  string
			ID     string   `json:"x-sfc-program"`
			Errors []string `json:"x-sfc-errors"`
			Strict bool     `json:"x-sfc-strict"`
		}
		Paths      map[string]map[string]*operation
		Components struct{ Schemas map[string]*schema }
	}
	if err := json.Unmarshal(openAPI, &d); err != nil {
		return nil, fmt.Errorf("the description of the API: %w", err)
	}
	if d.Info.ID == "" {
		return nil, errors.New("the description of the API is not one of a program that sfc has compiled")
	}
	p := &program{name: d.Info.Title, id: d.Info.ID, errors: d.Info.Errors, types: map[string]*schema{}, declared: map[string]bool{}}
	p.strict = d.Info.Strict
	if problem := d.Components.Schemas["sfc.Problem"]; problem != nil && problem.Properties["fields"] != nil {
		p.failures = problem.Properties["fields"].Properties
	}
	for name, s := range d.Components.Schemas {
		p.types["#/components/schemas/"+name] = s
	}
	for _, path := range slices.Sorted(maps.Keys(d.Paths)) { // that of an entity is before those of its methods
		if rest, ok := strings.CutPrefix(path, "/v1/"); ok {
			p.add(strings.Split(rest, "/"), d.Paths[path])
		}
	}
	return p, nil
}

// add adds what a path below /v1/ does. Paths that do not depend on the program have no arguments.
func (p *program) add(path []string, does map[string]*operation) {
	get, post := does["get"], does["post"]
	if len(path) == 2 && path[1] == "{key}" && get != nil {
		p.entities = append(p.entities, &entity{
			name: path[0], key: get.Parameters[0].Schema, state: get.Responses["200"].Content["application/json"].Schema.Properties["state"],
		})
	}
	if post == nil || post.Arguments == nil {
		return
	}
	f := &function{name: path[0], short: path[0], params: post.Arguments, results: post.Results, creates: post.Creates, process: post.Process}
	if len(path) == 1 {
		p.funcs = append(p.funcs, f)
		return
	}
	e := p.entities[len(p.entities)-1]
	if f.short = path[2]; f.short != "Key" { // clients know the key
		f.name += "." + f.short
		e.methods = append(e.methods, f)
	}
}

// typeName takes a name for a declared type in Go or TypeScript. It prefers that of the component, on which the code of users may depend.
func (p *program) typeName(taken map[string]bool, ref string) string {
	name := exported(strings.TrimSuffix(path.Base(ref), ".value"))
	if title := p.types[ref].Title; title != "" && (taken[name] || !token.IsExported(name)) {
		name = pascal(title)
	}
	return unique(taken, name)
}

// declareAll calls declare for each type that has a name and is not declared yet, and for those that get one meanwhile.
func (p *program) declareAll(names map[string]string, declare func(name string, s *schema)) {
	declared := p.declared
	for before := -1; before < len(declared); {
		before = len(declared)
		for _, ref := range slices.Sorted(maps.Keys(names)) {
			if s := p.types[ref]; s != nil && !declared[ref] {
				declared[ref] = true
				declare(names[ref], s)
			}
		}
	}
}
