// This file provides the types of fields to CEL.

package query

import (
	"encoding/json"
	"fmt"
	"iter"
	"maps"
	"reflect"
	"slices"
	"strings"
	"sync"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"

	"github.com/stateful-entities/sfc/internal/query/refs"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/jsonvalue"
)

// rootName is the variable that contains the whole state.
const rootName = "state"

// A schema describes the states of one entity type to CEL. It contains the variables, which are the fields of the
// state, and the struct types. It implements CEL's type provider and type adapter.
type schema struct {
	*types.Registry // provides the predefined types
	form            *jsonvalue.Form
	entity          string
	structs         map[string]map[string]*structField // of each type that JSON shows as an object
	celTypes        map[*jsonvalue.Form]*cel.Type
	// In coded, the forms of a type and of the pointers to that type map to the same *coded.
	coded      map[*jsonvalue.Form]*coded
	references map[*jsonvalue.Form]bool
	env        func() (*cel.Env, error)
}

// A structField is a field of a struct, or of a struct that is embedded in it.
type structField struct {
	jsonvalue.FormField
	index         []int // as for reflect.Value.FieldByIndex
	behindPointer bool  // one of the embedded structs around it is a pointer
}

// newField finds a field in its struct type t, which is nil at compile time.
func newField(t reflect.Type, f jsonvalue.FormField) *structField {
	m := &structField{FormField: f}
	if t == nil {
		return m
	}
	for name := range strings.SplitSeq(f.Path, ".") {
		if t.Kind() == reflect.Pointer {
			t, m.behindPointer = t.Elem(), true
		}
		inner, _ := t.FieldByName(name)
		t, m.index = inner.Type, append(m.index, inner.Index...)
	}
	return m
}

// outermost returns the Go name of the field, or of the embedded field that contains it.
func (m *structField) outermost() string {
	name, _, _ := strings.Cut(m.Path, ".")
	return name
}

// scalars contains the CEL types of values without parts, and the values of fields that JSON omits.
var scalars = map[jsonvalue.FormKind]struct {
	typ  *cel.Type
	zero ref.Val
}{
	jsonvalue.Bool:  {cel.BoolType, types.False},
	jsonvalue.Int:   {cel.IntType, types.IntZero},
	jsonvalue.Uint:  {cel.UintType, types.Uint(0)},
	jsonvalue.Float: {cel.DoubleType, types.Double(0)},
	jsonvalue.Text:  {cel.StringType, types.String("")},
	jsonvalue.Time:  {cel.TimestampType, types.Timestamp{}},
}

// schemas caches the schema of each type of state. A schema does not change once it is built.
var schemas sync.Map

func schemaOf(ty *runner.EntityType) *schema {
	t := reflect.TypeOf(ty.New()).Elem()
	s, ok := schemas.Load(t)
	if !ok {
		s, _ = schemas.LoadOrStore(t, newSchema(codec.StateForm(t), ty.Name))
	}
	return s.(*schema)
}

func newSchema(form *jsonvalue.Form, entity string) *schema {
	registry, err := types.NewRegistry()
	if err != nil {
		panic(err) // cannot happen: there are no arguments
	}
	s := &schema{
		Registry: registry, form: form, entity: entity,
		structs: map[string]map[string]*structField{}, celTypes: map[*jsonvalue.Form]*cel.Type{},
		coded:      map[*jsonvalue.Form]*coded{exactForm: exactType, argumentForm: opaqueType, mixtureForm: opaqueType},
		references: map[*jsonvalue.Form]bool{},
	}
	s.env = sync.OnceValues(s.newEnv)
	s.celType(form)
	byType := map[reflect.Type]*coded{}
	of := func(t reflect.Type) *coded {
		if byType[t] == nil {
			byType[t] = codedOf(t)
		}
		return byType[t]
	}
	for f := range s.celTypes {
		if f.Type == nil || f == form {
			continue
		}
		s.coded[f] = of(f.Type)
		hasCodedKeys := f.Is == jsonvalue.Map && f.Key.Coded
		if hasCodedKeys && !implements[json.Marshaler](f.Type.Key()) { // keys only use MarshalText
			s.coded[f.Key] = of(f.Type.Key())
		}
		s.references[f] = f.Type.Kind() != reflect.Interface && refs.Is(f.Type)
	}
	return s
}

// celType returns the CEL type of a JSON form. A form may contain itself, for example that of type List []List. CEL
// allows this only for object types. For all other types, the inner form gets CEL's dynamic type.
func (s *schema) celType(f *jsonvalue.Form) *cel.Type {
	if t := s.celTypes[f]; t != nil {
		return t
	}
	s.celTypes[f] = cel.DynType // ends the recursion if the form contains itself
	t := s.makeType(f)
	if _, scalar := scalars[f.Is]; f.Null && scalar && f.Is != jsonvalue.Time { // CEL accepts null for timestamps anyway
		t = cel.NullableType(t)
	}
	s.celTypes[f] = t
	return t
}

func (s *schema) makeType(f *jsonvalue.Form) *cel.Type {
	switch f.Is {
	case jsonvalue.List:
		return cel.ListType(s.celType(f.Elem))
	case jsonvalue.Map:
		return cel.MapType(s.celType(f.Key), s.celType(f.Elem))
	case jsonvalue.Object:
		return s.object(f)
	case jsonvalue.Anything:
		return cel.DynType
	}
	return scalars[f.Is].typ
}

// object returns the CEL type of a struct, and declares the type if necessary. A struct and a pointer to it have
// different JSON forms with the same name, but the same CEL type.
func (s *schema) object(f *jsonvalue.Form) *cel.Type {
	t := cel.ObjectType(f.Name)
	s.celTypes[f] = t
	if s.structs[f.Name] != nil {
		return t
	}
	fields := map[string]*structField{}
	s.structs[f.Name] = fields
	for _, field := range f.Fields {
		fields[field.Name] = newField(f.Type, field)
		s.celType(field.Form)
	}
	return t
}

// names returns the names of the fields that the struct type typ has.
func (s *schema) names(typ string) iter.Seq[string] {
	return maps.Keys(s.structs[typ])
}

// FindStructType returns the CEL type of a struct type.
func (s *schema) FindStructType(name string) (*types.Type, bool) {
	if s.structs[name] != nil {
		return types.NewTypeTypeWithParam(types.NewObjectType(name)), true
	}
	return s.Registry.FindStructType(name)
}

// FindStructFieldNames returns the names of a struct type's fields.
func (s *schema) FindStructFieldNames(name string) ([]string, bool) {
	if s.structs[name] != nil {
		return slices.Collect(s.names(name)), true
	}
	return s.Registry.FindStructFieldNames(name)
}

// FindStructFieldType returns the type of a field. The result also has functions that read the field from an object.
func (s *schema) FindStructFieldType(name, field string) (*types.FieldType, bool) {
	fields := s.structs[name]
	if fields == nil {
		return s.Registry.FindStructFieldType(name, field)
	}
	as, plain := cutView(field)
	if fields[plain] == nil {
		return nil, false
	}
	t := cel.DynType
	if as == shownView {
		t = s.celType(fields[plain].Form)
	}
	return &types.FieldType{
		Type: t,
		IsSet: func(target any) bool {
			o, ok := target.(*object)
			return ok && o.has(field)
		},
		GetFrom: func(target any) (any, error) {
			o, ok := target.(*object)
			if !ok {
				return nil, fmt.Errorf("null has no field %q", plain)
			}
			v := o.field(field)
			if err, failed := v.(*types.Err); failed {
				return nil, err
			}
			return v, nil
		},
	}, true
}

// shown returns the name that error messages use for a struct type.
func (s *schema) shown(name string) string {
	if name == s.form.Name {
		return s.entity
	}
	return name
}

// NativeToValue converts a Go value to a CEL value. CEL also calls it for values that are already CEL values, such as
// the fields of objects. NativeToValue returns these unchanged.
func (s *schema) NativeToValue(v any) ref.Val {
	if r, ok := v.(ref.Val); ok {
		return r
	}
	return s.Registry.NativeToValue(v)
}
