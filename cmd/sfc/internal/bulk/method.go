// This file asks a server for the parameters of a method.

package bulk

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"strconv"
	"strings"

	"github.com/stateful-entities/sfc/internal/base/near"
	"github.com/stateful-entities/sfc/internal/http/api"
)

// A Method is a method, function or constructor of a running program.
type Method struct {
	Name    string // such as User.Deposit or NewUser
	Type    string // the entity type of a method; empty for others
	OpenAPI []byte // the description of the whole program

	client     *api.Client
	types      *Types
	key        schema
	parameters []parameter
	retention  int64 // for how many seconds the server knows an id; 0 for no limit
}

type parameter struct {
	Name     string
	Schema   schema
	Optional bool // whether it is variadic
}

// DescribeTypes returns the types of a running program. With an error, it returns the zero Types.
func DescribeTypes(ctx context.Context, c *api.Client) (*Types, error) {
	_, types, err := describe(ctx, c)
	return types, err
}

// describe returns the response with the description of the API, and the types in it. These are never nil.
func describe(ctx context.Context, c *api.Client) (a api.Answer, types *Types, err error) {
	types = &Types{}
	if a, err = c.Get(ctx, "/openapi.json"); err != nil {
		return a, types, err
	} else if a.Code != "" {
		return a, types, fmt.Errorf("%s: %s", a.Code, a.Detail)
	}
	if err := json.Unmarshal(a.Body, types); err != nil {
		return a, types, fmt.Errorf("/openapi.json: %w", err)
	}
	return a, types, nil
}

// Describe returns the method or function with the given name.
func Describe(ctx context.Context, c *api.Client, name string) (*Method, error) {
	a, types, err := describe(ctx, c)
	if err != nil {
		return nil, err
	}
	var doc struct {
		Paths map[string]struct {
			Post struct {
				OperationID string
				Arguments   []parameter `json:"x-sfc-parameters"`
				Parameters  []parameter // in headers and in the path
			}
		}
	}
	if err := json.Unmarshal(a.Body, &doc); err != nil {
		return nil, fmt.Errorf("/openapi.json: %w", err)
	}
	all := map[string]*Method{}
	for _, path := range doc.Paths {
		if op := path.Post; op.Arguments != nil {
			m := &Method{Name: op.OperationID, OpenAPI: a.Body, client: c, types: types, parameters: op.Arguments}
			for _, p := range op.Parameters {
				if p.Name == "key" {
					m.Type, _, _ = strings.Cut(m.Name, ".")
					m.key = p.Schema
				}
			}
			all[m.Name] = m
		}
	}
	m := all[name]
	if m == nil {
		return nil, fmt.Errorf("no method or function %q can be requested%s", name, near.HintOrList(name, maps.Keys(all)))
	}
	if text := a.Header.Get(api.HeaderRetention); text != "" {
		if m.retention, err = strconv.ParseInt(text, 10, 64); err != nil {
			return nil, fmt.Errorf("header %s: %w", api.HeaderRetention, err)
		}
	}
	return m, nil
}

// CheckCount returns an error if the method does not take n arguments.
func (m *Method) CheckCount(n int) error {
	if all := len(m.parameters); n == all || n == all-1 && m.parameters[n].Optional {
		return nil
	}
	var names []string
	for _, p := range m.parameters {
		names = append(names, p.Name)
	}
	return fmt.Errorf("want the arguments of %s(%s), got %d", m.Name, strings.Join(names, ", "), n)
}

// keysOf returns the keys that a request names: that of its entity, and those of references among its arguments. For a function,
// the first argument counts too, because it is usually the key of what a constructor creates.
func (m *Method) keysOf(r Request) (keys []string) {
	if r.Key != "" {
		keys = append(keys, r.Key)
	}
	for i, a := range r.Arguments {
		var list []json.RawMessage
		switch s := m.parameters[i].Schema; {
		case s.Entity != "", i == 0 && m.Type == "":
			list = append(list, a)
		case s.Items != nil && s.Items.Entity != "":
			_ = json.Unmarshal(a, &list) // the server refuses what is no list
		}
		for _, ref := range list {
			if key, ok := keyOf(ref); ok {
				keys = append(keys, key)
			}
		}
	}
	return keys
}

// keyOf returns the key that a JSON string or number stands for.
func keyOf(value json.RawMessage) (key string, ok bool) {
	if json.Unmarshal(value, &key) == nil {
		return key, key != ""
	}
	return string(value), json.Unmarshal(value, new(json.Number)) == nil
}
