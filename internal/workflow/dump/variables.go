// This file finds the variables in frames.

package dump

import (
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/stateful-entities/sfc/internal/workflow/stack"
	"github.com/stateful-entities/sfc/runner"
)

type variable struct {
	name  string
	value reflect.Value
}

// field returns the field of the struct that v is or leads to. It returns the zero Value if there is none.
func field(v reflect.Value, name string) reflect.Value {
	for v.Kind() == reflect.Pointer || v.Kind() == reflect.Interface {
		v = v.Elem()
	}
	if v.Kind() != reflect.Struct {
		return reflect.Value{}
	}
	if f, ok := v.Type().FieldByName(name); ok && len(f.Index) == 1 {
		return fieldAt(v, f.Index[0])
	}
	return reflect.Value{}
}

// fieldAt is like v.Field, but the result has no restrictions if the field is unexported.
func fieldAt(v reflect.Value, i int) reflect.Value {
	if !v.CanAddr() {
		c := reflect.New(v.Type()).Elem()
		c.Set(v)
		v = c
	}
	return reflect.NewAt(v.Field(i).Type(), v.Field(i).Addr().UnsafePointer()).Elem()
}

// tagged returns the variables in a frame or closure that have values at the continuation pc. Their tags have the form `v:"*name 1 3"`: a star for a
// cell, and the continuations, unless the variable has a value at all.
func tagged(v reflect.Value, pc int) (list []variable) {
	for i := 0; v.Kind() == reflect.Struct && i < v.NumField(); i++ {
		words := strings.Fields(v.Type().Field(i).Tag.Get("v"))
		if len(words) == 0 || len(words) > 1 && !slices.Contains(words[1:], strconv.Itoa(pc)) {
			continue
		}
		name, isCell := strings.CutPrefix(words[0], "*")
		x := fieldAt(v, i)
		if isCell {
			x = x.Elem()
		}
		if x.IsValid() {
			list = append(list, variable{name, x})
		}
	}
	return list
}

// numbered matches the names that the compiler makes up for the parameters of outside functions.
var numbered = regexp.MustCompile(`^a(\d+)$`)

func arguments(f runner.Frame) (list []variable) {
	for i, x := range f.Args() {
		name := numbered.ReplaceAllString(f.Func().Params[i], "$1")
		list = append(list, variable{"argument " + name, reflect.ValueOf(x).Elem()})
	}
	return list
}

// eachFrame calls visit for the frames of a goroutine, outermost first, with their variables.
//
// It leaves out the closure with which a go statement calls its function. That closure has the arguments, which often tell the goroutines apart, so
// they stand in for the parameters that the function no longer stores.
func eachFrame(s stack.Suspended, visit func(frame, []variable)) {
	var passed []variable
	for i, x := range s.Frames {
		f := frameOf(x)
		list := append(tagged(reflect.Indirect(field(f.v, "clo")), f.pc), tagged(f.v, f.pc)...)
		onlyBound := !slices.ContainsFunc(list, func(v variable) bool { return v.name != "bound" })
		if !s.Main && i == 1 && onlyBound && len(s.Frames) > 2 && f.fn.File != "" && frameOf(s.Frames[2]).fn.File != "" && strings.HasPrefix(frameOf(s.Frames[0]).fn.Name, "sfc.Go") {
			passed = list
			continue
		}
		for k := 0; k < len(passed) && len(passed) == len(f.fn.Params); k++ {
			name, _, _ := strings.Cut(f.fn.Params[k], ".")
			if !slices.ContainsFunc(list, func(v variable) bool { return v.name == name }) {
				list = append(list, variable{name + " (as passed)", passed[k].value})
			}
		}
		passed = nil
		visit(f, list)
	}
}

// goroutineSize estimates the bytes that a waiting goroutine takes without its variables.
const goroutineSize = 200

// Largest names the variable that takes the most room in the stored frames of a process, as in "log in Agent.run". The same variable of several
// goroutines counts as one. Largest returns "" if it cannot tell.
func Largest(p *runner.Program, stored []byte) (name string) {
	all, _ := stack.Decode(p, stored)
	slices.SortStableFunc(all, func(a, b stack.Suspended) int { // shared memory counts for the main one
		return strings.Compare(strconv.FormatBool(b.Main), strconv.FormatBool(a.Main))
	})
	sizes, seen := map[string]int{}, sizer{}
	add := func(key string, size int) {
		if sizes[key] += size; sizes[key] > sizes[name] {
			name = key
		}
	}
	count := func(fn *runner.Func, list []variable) {
		for _, v := range list {
			add(v.name+" in "+FuncName(fn.Name), seen.size(v.value, 0))
		}
	}
	for _, s := range all {
		if len(all) > 1 {
			add("the goroutines", goroutineSize)
		}
		eachFrame(s, func(f frame, list []variable) { count(f.fn, list) })
		if call, ok := s.Outside.(runner.Frame); ok {
			count(call.Func(), arguments(call))
		}
	}
	if sizes[name] < len(stored)/16 {
		return "values without a name, such as the operand of a range"
	}
	return name
}

// A sizer estimates the encoded sizes of values. It has the pointers, slices and maps that it has counted.
type sizer map[[2]any]bool

func (s sizer) size(v reflect.Value, depth int) (n int) {
	const deepest = 100_000
	switch k := v.Kind(); {
	case depth > deepest:
		return 0
	case k == reflect.Pointer || k == reflect.Map || k == reflect.Slice:
		key := [2]any{v.Type(), v.UnsafePointer()}
		if s[key] {
			return 1
		}
		s[key] = true
	}
	switch v.Kind() {
	case reflect.String:
		return 1 + v.Len()
	case reflect.Pointer, reflect.Interface:
		return s.size(v.Elem(), depth+1)
	case reflect.Struct:
		for i := range v.NumField() {
			n += len(v.Type().Field(i).Name) + s.size(v.Field(i), depth+1)
		}
	case reflect.Slice, reflect.Array:
		for i := range v.Len() {
			n += s.size(v.Index(i), depth+1)
		}
	case reflect.Map:
		for key, value := range v.Seq2() {
			n += s.size(key, depth+1) + s.size(value, depth+1)
		}
	case reflect.Int, reflect.Int64, reflect.Uint, reflect.Uint64, reflect.Float64:
		return 4
	default:
	}
	return n + 1
}
