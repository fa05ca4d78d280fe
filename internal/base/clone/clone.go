// Package clone copies parts of programs.
package clone

import "reflect"

// Of returns a deep copy of the exported fields of a part of a program.
func Of[T any](x *T) *T {
	var c *T
	copyValue(reflect.ValueOf(&c).Elem(), reflect.ValueOf(x))
	return c
}

func copyValue(to, from reflect.Value) {
	switch {
	case !to.CanSet():
	case from.Kind() == reflect.Interface && !from.IsNil():
		copyValue(to, from.Elem())
	case from.Kind() == reflect.Pointer && !from.IsNil():
		c := reflect.New(from.Type().Elem())
		for i := range c.Elem().NumField() {
			copyValue(c.Elem().Field(i), from.Elem().Field(i))
		}
		to.Set(c)
	case from.Kind() == reflect.Slice && !from.IsNil():
		to.Set(reflect.MakeSlice(from.Type(), from.Len(), from.Len()))
		for i := range from.Len() {
			copyValue(to.Index(i), from.Index(i))
		}
	default:
		to.Set(from)
	}
}
