// This file resolves paths of fields, such as Terms.Rate.

package query

import (
	"fmt"
	"reflect"
	"strings"

	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"

	"github.com/stateful-entities/sfc/internal/base/near"
	"github.com/stateful-entities/sfc/runner/jsonvalue"
)

// A path leads from a state to a field, through structs and pointers to structs.
type path []*structField

func (p path) last() *structField { return p[len(p)-1] }

// parsePath resolves a dotted path such as "Terms.Rate". A field name that comes from a JSON tag
// may itself contain dots.
func (s *schema) parsePath(text string) (p path, err error) {
	for of := s.form.Name; ; {
		if m := s.structs[of][text]; m != nil {
			return append(p, m), nil
		}
		name, rest, _ := strings.Cut(text, ".")
		m := s.structs[of][name]
		if m == nil {
			return nil, fmt.Errorf("unknown field %.100q%s", name, near.HintOrList(name, s.names(of)))
		}
		if m.Form.Is != jsonvalue.Object || len(p) == maxDepth {
			return nil, fmt.Errorf("%s has no field %.100q", name, rest)
		}
		p, of, text = append(p, m), m.Form.Name, rest
	}
}

// pathOf returns the path of the field that e denotes, or nil if e is not a field. For the whole
// state, it returns an empty path that is not nil.
func (s *schema) pathOf(e ast.Expr) path {
	outer, of := path{}, s.form
	if e.Kind() == ast.SelectKind {
		outer = s.pathOf(e.AsSelect().Operand())
	}
	if len(outer) > 0 {
		of = outer.last().Form
	}
	_, name := cutView(lastName(e))
	switch m := s.structs[of.Name][name]; {
	case m != nil && outer != nil && !e.AsSelect().IsTestOnly():
		return append(outer, m)
	case e.AsIdent() == rootName:
		return outer
	}
	return nil
}

// lastName returns the name of an identifier or of a selected field, including the prefix of its
// [view].
func lastName(e ast.Expr) string { return e.AsIdent() + e.AsSelect().FieldName() }

// kind returns the kind of the Go values of a field, or Anything if they have no order.
func (s *schema) kind(p path) jsonvalue.FormKind {
	f := p.last().Form
	if c := s.coded[f]; c != nil {
		return c.kind
	}
	if _, isScalar := scalars[f.Is]; !isScalar || f.Coded {
		return jsonvalue.Anything
	}
	return f.Is
}

// isNullable reports whether the Go value of a field can be null.
func (s *schema) isNullable(m *structField) bool {
	c := s.coded[m.Form]
	return m.Form.Null || c != nil && c.valid != nil
}

// locate returns the field in a state. It returns false if the path leads through nil.
func (p path) locate(v reflect.Value) (_ reflect.Value, exists bool) {
	for _, m := range p[:len(p)-1] {
		v, exists = follow(m.Form, reach(v, m.index))
		if !exists {
			return v, false
		}
	}
	return reach(v, p.last().index), true
}

// at returns the value of a path in a state. The value is null if the path leads through nil.
func (r *reader) at(p path, state reflect.Value, as view) ref.Val {
	v, exists := p.locate(state)
	if !exists {
		return types.NullValue
	}
	return r.field(p.last(), v, as, true)
}
