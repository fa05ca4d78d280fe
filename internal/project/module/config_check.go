// This file finds errors in sfc.yaml, with their positions. Package yaml knows only lines, and speaks of Go types.

package module

import (
	"reflect"
	"slices"
	"strings"
	"time"

	"gopkg.in/yaml.v3"

	"github.com/stateful-entities/sfc/internal/base/near"
	"github.com/stateful-entities/sfc/internal/compile/diag"
	"github.com/stateful-entities/sfc/internal/deploy/option"
)

// A configCheck compares a configuration file with the type Config.
type configCheck struct {
	file    string
	places  map[string]diag.Position // of the keys that were seen
	found   diag.List
	aliases []*yaml.Node // whose values are being checked
}

func (c *configCheck) at(n *yaml.Node) diag.Position {
	return diag.Position{File: c.file, Line: n.Line, Col: n.Column}
}

// refuse reports that the value n of the key at the end of path is not what it must be.
func (c *configCheck) refuse(n *yaml.Node, path []string, want string) {
	got := map[yaml.Kind]string{yaml.MappingNode: "keys with values", yaml.SequenceNode: "a list"}[n.Kind]
	if n.Kind == yaml.ScalarNode {
		got = `"` + n.Value + `"`
	}
	name := "the file"
	if len(path) > 0 {
		name = path[len(path)-1]
	}
	c.found.Add(diag.New("SF1003", c.at(n), "%s: want %s, got %s", name, want, got))
}

// value checks that n can be a value of type t. path leads to it.
func (c *configCheck) value(n *yaml.Node, t reflect.Type, path []string) {
	if n.Kind == yaml.AliasNode {
		if slices.Contains(c.aliases, n) {
			c.found.Add(diag.New("SF1003", c.at(n), "the anchor %q contains itself", n.Value))
			return
		}
		c.aliases = append(c.aliases, n)
		defer func() { c.aliases = c.aliases[:len(c.aliases)-1] }()
		n = n.Alias
	}
	switch {
	case n.Tag == "!!null" && t.Kind() != reflect.Int && t.Kind() != reflect.Int64:
	case t == reflect.TypeFor[time.Duration]():
		if d, err := time.ParseDuration(n.Value); err != nil || d < 0 {
			c.refuse(n, path, "a time with its unit, such as 30s")
		}
	case t.Kind() == reflect.Struct || t.Kind() == reflect.Map:
		c.mapping(n, t, path)
	case t.Kind() == reflect.Slice:
		if n.Kind != yaml.SequenceNode {
			c.refuse(n, path, strings.TrimSuffix("a list, such as ["+n.Value+"]", ", such as []"))
			return
		}
		for _, e := range n.Content {
			c.value(e, t.Elem(), path)
		}
	case t.Kind() == reflect.String:
		if n.Kind != yaml.ScalarNode {
			c.refuse(n, path, "a text")
		}
	default:
		var number int64
		if n.Style&(yaml.SingleQuotedStyle|yaml.DoubleQuotedStyle) != 0 {
			c.refuse(n, path, "a whole number above 0, without quotes")
		} else if option.Octal.MatchString(n.Value) {
			c.refuse(n, path, "a number without a leading 0")
		} else if err := n.Decode(&number); err != nil || n.Tag != "!!int" || number < 1 {
			c.refuse(n, path, "a whole number above 0")
		}
	}
}

// mapping checks that n can be a value of the struct or map type t.
func (c *configCheck) mapping(n *yaml.Node, t reflect.Type, path []string) {
	if n.Kind != yaml.MappingNode {
		c.refuse(n, path, "keys with values")
		return
	}
	var names []string
	types := map[string]reflect.Type{}
	if t.Kind() == reflect.Struct {
		for _, f := range reflect.VisibleFields(t) {
			if f.IsExported() && !f.Anonymous {
				names = append(names, f.Tag.Get("yaml"))
				types[f.Tag.Get("yaml")] = f.Type
			}
		}
	}
	here := map[string]diag.Position{} // without the merged keys, which these may override
	for i := 0; i < len(n.Content); i += 2 {
		key, value := n.Content[i], n.Content[i+1]
		if key.Tag == "!!merge" {
			c.merge(value, t, path)
			continue
		}
		inner := append(slices.Clone(path), key.Value)
		of := types[key.Value]
		if t.Kind() == reflect.Map {
			of = t.Elem()
		}
		place := strings.Join(inner, "\x00")
		if first, twice := here[key.Value]; twice {
			c.found.Add(diag.New("SF1003", c.at(key), "key %q already defined at line %d", key.Value, first.Line))
		} else if of == nil {
			c.found.Add(diag.New("SF1003", c.at(key), "there is no key %q here%s", key.Value, near.HintOrList(key.Value, slices.Values(names))))
		} else {
			c.places[place], here[key.Value] = c.at(key), c.at(key)
			c.value(value, of, inner)
		}
	}
}

// merge checks the value of the key <<, which is a mapping or a list of them.
func (c *configCheck) merge(n *yaml.Node, t reflect.Type, path []string) {
	merged := []*yaml.Node{n}
	if n.Kind == yaml.SequenceNode {
		merged = n.Content
	}
	for _, m := range merged {
		c.value(m, t, path)
	}
}
