// This file copies values of type any between the program and outside functions.

package runner

import (
	"cmp"
	"fmt"
	"reflect"
)

// ShareTypes tells b which types outside functions have in place of the program's dynamic types. types has a pointer to a variable of each, by
// its name in the program. It must be called after [Border.Share], and before b is used.
func (b *Border) ShareTypes(types map[string]any) {
	b.twins = map[reflect.Type]reflect.Type{}
	for name, p := range types {
		if d := b.program.tables().dyn[name]; d != nil {
			ours, theirs := reflect.TypeOf(d.Zero), reflect.TypeOf(p).Elem()
			b.twins[ours], b.twins[theirs] = theirs, ours
		}
	}
	b.shareRealTypes()
}

// boxed copies the value in the interface from to the variable to. If the real type of the value is
// not available, outside functions get the value with its generated type. That type has the same
// fields and tags, and the methods that the standard library calls.
func (c *copier) boxed(to, from reflect.Value) {
	if from.IsNil() {
		return
	}
	t := from.Elem().Type()
	if err, ok := from.Interface().(error); ok && c.twins[t] == nil {
		to.Set(reflect.ValueOf(c.error(err)))
		return
	}
	v := reflect.New(c.dynamicType(t)).Elem()
	if !v.Type().AssignableTo(to.Type()) {
		panic(fmt.Sprintf("the type %s cannot pass in this interface: export it from the package of the interface", t))
	}
	c.copy(v, addressable(from.Elem()))
	to.Set(v)
}

// dynamicType returns the type that a value of type t in an interface has on the other side.
func (c *copier) dynamicType(t reflect.Type) reflect.Type { return cmp.Or(c.twins[t], c.twinOf(t), t) }

// twinOf returns the program's type for one of an outside package that cannot be linked because it is not exported, or nil.
func (c *copier) twinOf(t reflect.Type) reflect.Type {
	if c.out {
		return nil
	}
	if t.Name() != "" && t.PkgPath() != "" && !c.isGenerated(t) {
		if d := c.program.tables().dyn[c.nameOf(t)]; d != nil {
			return reflect.TypeOf(d.Zero)
		}
		return nil
	}
	if t.Kind() == reflect.Pointer && t.Elem().PkgPath() != "" && !c.isGenerated(t.Elem()) {
		if d := c.program.tables().dyn["ptr "+c.nameOf(t.Elem())]; d != nil {
			return reflect.TypeOf(d.Zero)
		}
	}
	var elem reflect.Type
	if k := t.Kind(); k == reflect.Pointer || k == reflect.Slice || k == reflect.Map {
		elem = c.twinOf(t.Elem())
	}
	switch {
	case elem == nil:
		return nil
	case t.Kind() == reflect.Pointer:
		return reflect.PointerTo(elem)
	case t.Kind() == reflect.Slice:
		return reflect.SliceOf(elem)
	}
	return reflect.MapOf(t.Key(), elem)
}

func (c *copier) isGenerated(t reflect.Type) bool {
	return t.PkgPath() != "" && escapePath(t.PkgPath()) == c.program.tables().pkg
}

var referenceType = reflect.TypeFor[Ref]()

// checkPlain panics if a value cannot leave or enter the program. The compiler cannot rule that out inside an interface.
func (c *copier) checkPlain(v reflect.Value) {
	switch t := v.Type(); {
	case t.Kind() == reflect.String && t.Implements(referenceType):
		panic(fmt.Sprintf("it holds a reference to an entity of type %s: pass its key", reflect.Zero(t).Interface().(Ref).EntityType().Name))
	case t.Kind() == reflect.Func || t.Kind() == reflect.Chan:
		panic("it holds a function or a channel: pass plain data")
	}
}
