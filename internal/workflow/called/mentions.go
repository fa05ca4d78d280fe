// This file finds the entities and the texts in arguments, results and variables.

package called

import (
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/stateful-entities/sfc/internal/base/jsontag"
	"github.com/stateful-entities/sfc/internal/workflow/stack"
	"github.com/stateful-entities/sfc/internal/workflow/track"
	"github.com/stateful-entities/sfc/runner"
)

// Mentions has the references and the texts that some values lead to.
type Mentions struct {
	refs     []reference
	texts    map[string]bool // true for strings; false for texts that are only labels
	exported bool            // unexported fields do not count
	seen     map[[3]any]bool // pointers, slices and maps
}

type reference struct {
	ty  *runner.EntityType
	key string
}

// InArguments returns the mentions in the arguments of f.
func InArguments(f runner.Frame) *Mentions { return mentionsIn(f.Args(), false) }

// InResults returns the mentions in those parts of the results of f that a client gets.
func InResults(f runner.Frame) *Mentions { return mentionsIn(f.Results(), true) }

// InVariables returns the mentions in the stored frames of a process that waits.
func InVariables(p *runner.Program, stored []byte) (*Mentions, error) {
	goroutines, err := stack.Decode(p, stored)
	m := mentionsIn(nil, false)
	for _, g := range goroutines {
		for _, frame := range g.Frames {
			for f, variable := range stack.Fields(frame).Fields() {
				if f.Type != reflect.TypeFor[runner.Head]() {
					m.add(variable)
				}
			}
		}
	}
	return m, err
}

func mentionsIn(values []any, exported bool) *Mentions {
	m := &Mentions{texts: map[string]bool{}, exported: exported, seen: map[[3]any]bool{}}
	for _, v := range values {
		m.add(reflect.Indirect(reflect.ValueOf(v)))
	}
	return m
}

// HasEntity reports whether there is a reference to the entity Type/key.
func (m *Mentions) HasEntity(entity string) bool {
	ty, key, _ := strings.Cut(entity, "/")
	return slices.ContainsFunc(m.refs, func(r reference) bool { return r.ty.Name == ty && r.key == key })
}

// HasString reports whether there is a string with the given text.
func (m *Mentions) HasString(text string) bool { return m.texts[text] }

// HasLabel reports whether a text is a label: the key of a reference or the name of a field, but none of the strings. In JSON and CBOR, a label
// looks like a string.
func (m *Mentions) HasLabel(text string) bool {
	isString, found := m.texts[text]
	return found && !isString
}

// Record adds the entities to t, and returns the labels in sorted order. With both, no later version of the program needs the types of the values.
func (m *Mentions) Record(t *track.Track) (labels []string) {
	for _, r := range m.refs {
		if !r.ty.Internal {
			t.Touch(r.ty.Name, r.key)
		}
	}
	for text, isString := range m.texts {
		if !isString {
			labels = append(labels, text)
		}
	}
	slices.Sort(labels)
	return labels
}

func (m *Mentions) add(v reflect.Value) {
	switch v.Kind() {
	case reflect.String:
		if ref, ok := reflect.Zero(v.Type()).Interface().(runner.Ref); !ok {
			m.texts[v.String()] = true
		} else if v.String() != "" {
			m.refs = append(m.refs, reference{ref.EntityType(), v.String()})
			m.addLabel(v.String())
		}
	case reflect.Interface:
		m.add(v.Elem())
	case reflect.Pointer:
		if v.Type() != reflect.TypeFor[*time.Location]() && m.isNew(v, 0) { // another goroutine may be filling a location
			m.add(v.Elem())
		}
	case reflect.Struct:
		for f, x := range v.Fields() {
			if !m.exported || f.IsExported() || f.Anonymous {
				m.addLabel(m.nameOf(f))
				m.add(x)
			}
		}
	case reflect.Slice, reflect.Array:
		if v.Type().Elem().Kind() > reflect.Complex128 && (v.Kind() == reflect.Array || m.isNew(v, v.Len())) {
			for i := range v.Len() {
				m.add(v.Index(i))
			}
		}
	case reflect.Map:
		if m.isNew(v, 0) {
			for key, x := range v.Seq2() {
				m.add(key)
				m.add(x)
			}
		}
	default:
	}
}

// nameOf returns the name under which a field is encoded.
func (m *Mentions) nameOf(f reflect.StructField) string {
	if name := jsontag.Of(f.Tag).Name; name != "" && m.exported {
		return name
	}
	return f.Name
}

func (m *Mentions) addLabel(text string) {
	if !m.texts[text] {
		m.texts[text] = false
	}
}

// isNew reports whether the pointer, slice or map v is visited for the first time.
func (m *Mentions) isNew(v reflect.Value, length int) bool {
	key := [...]any{v.Type(), v.UnsafePointer(), length}
	seen := m.seen[key]
	m.seen[key] = true
	return !seen
}
