// This file finds the real types in the executable. A real type is a type that the user's packages
// declare, as opposed to the copy of it that the code generator has made for the program. See
// ir.Program.RealTypes.

package runner

import (
	"cmp"
	"maps"
	"reflect"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"unsafe"
)

// typelinks returns the unnamed types in the executable, as offsets into sections. It is internal
// to package reflect, but Go keeps it available to go:linkname; see go.dev/issue/67401.
//
//go:linkname typelinks reflect.typelinks
func typelinks() (sections []unsafe.Pointer, offsets [][]int32)

// typeAt returns the type whose descriptor is at p.
func typeAt(p unsafe.Pointer) reflect.Type {
	return reflect.TypeOf(*(*any)(unsafe.Pointer(&[2]unsafe.Pointer{p})))
}

// linkedTypes returns the named types in the executable, by the names that Program.RealTypes has
// for them. A name that several types share has the value nil. Each named type is found through
// its pointer type, which the linker always keeps with it.
var linkedTypes = sync.OnceValue(func() map[string]reflect.Type {
	scopeNumber := regexp.MustCompile(`·\d+`) // Go's suffix for a local type in type arguments
	byName := map[string]reflect.Type{}
	sections, offsets := typelinks()
	for i, section := range sections {
		for _, offset := range offsets[i] {
			t := typeAt(unsafe.Add(section, offset))
			if t.Kind() != reflect.Pointer || t.Elem().PkgPath() == "" {
				continue
			}
			name := strings.ReplaceAll(typeName(t.Elem()), "%2e", ".")
			name = scopeNumber.ReplaceAllString(name, "")
			if _, taken := byName[name]; taken {
				byName[name] = nil
			} else {
				byName[name] = t.Elem()
			}
		}
	}
	return byName
})

// realType returns the type that plain Go has in place of the program's type t. Parts of t whose
// real type is not available stay as they are.
func (p *Program) realType(t reflect.Type) reflect.Type {
	if name, ok := p.RealTypes[t]; ok {
		return cmp.Or(linkedTypes()[name], t)
	}
	if t.Name() != "" {
		return t
	}
	switch t.Kind() {
	case reflect.Pointer:
		return reflect.PointerTo(p.realType(t.Elem()))
	case reflect.Slice:
		return reflect.SliceOf(p.realType(t.Elem()))
	case reflect.Array:
		return reflect.ArrayOf(t.Len(), p.realType(t.Elem()))
	case reflect.Map:
		return reflect.MapOf(p.realType(t.Key()), p.realType(t.Elem()))
	case reflect.Struct:
		return p.realStruct(t)
	default:
		return t
	}
}

// realStruct is like realType, for an unnamed struct type. The identity of such a type includes the
// package of its unexported fields. The compiler records that package at the end of each field's
// tag, as package:"path", unless it is the package of the program.
func (p *Program) realStruct(t reflect.Type) reflect.Type {
	var fields []reflect.StructField
	for f := range t.Fields() {
		if f.Anonymous { // reflect.StructOf cannot promote methods
			return t
		}
		if !f.IsExported() {
			tag, quoted, _ := strings.Cut(" "+string(f.Tag), " package:")
			path, _ := strconv.Unquote(quoted) // empty if there is none
			f.PkgPath = cmp.Or(path, p.Path, p.ID)
			f.Tag = reflect.StructTag(strings.TrimPrefix(tag, " "))
		}
		f.Type = p.realType(f.Type)
		fields = append(fields, f)
	}
	return reflect.StructOf(fields)
}

// shareRealTypes is like ShareTypes for the dynamic types that the server's source code cannot
// name, such as unexported types. It finds them in the executable.
func (b *Border) shareRealTypes() {
	errorTypes := map[string]error{}
	for ours, d := range b.program.tables().byType {
		if ours == nil || b.twins[ours] != nil {
			continue
		}
		theirs := b.program.realType(ours)
		if theirs == ours {
			continue
		}
		if zero, isError := reflect.Zero(theirs).Interface().(error); isError {
			errorTypes[d.Name] = zero
		} else {
			b.twins[ours], b.twins[theirs] = theirs, ours
		}
	}
	maps.Copy(errorTypes, b.types)
	b.types = errorTypes
}
