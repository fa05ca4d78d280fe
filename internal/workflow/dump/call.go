// This file finds the call in the source that a process stands for.

package dump

import (
	"cmp"
	"reflect"

	"github.com/stateful-entities/sfc/internal/workflow/stack"
	"github.com/stateful-entities/sfc/runner"
)

// A Call is a function with pointers to its arguments.
type Call struct {
	runner.Callee
	Args []any
}

// CallOf returns the call that a process with the first frame f stands for. It is zero if the function of f stands for no other.
func CallOf(p *runner.Program, f runner.Frame) Call {
	runs := f.Func().Runs
	if runs == nil {
		return Call{}
	}
	c := Call{runs[""], f.Args()}
	if len(c.Args) > 0 && reflect.TypeOf(c.Args[0]).Elem().Kind() == reflect.Interface {
		first := reflect.ValueOf(c.Args[0]).Elem().Interface()
		for _, t := range p.Dyn {
			callee, ok := runs[t.Name]
			if !ok || reflect.TypeOf(t.Zero) != reflect.TypeOf(first) {
				continue
			}
			c.Callee = callee
			if f.Func().File == "" { // a timer, whose action has the arguments
				c.Args = fieldsOf(first)
			}
		}
	}
	c.Name = FuncName(c.Name)
	return c
}

// fieldsOf returns pointers to copies of the exported fields of a struct.
func fieldsOf(x any) (list []any) {
	v := reflect.New(reflect.TypeOf(x)).Elem()
	v.Set(reflect.ValueOf(x))
	for f, value := range v.Fields() {
		if f.IsExported() {
			list = append(list, value.Addr().Interface())
		}
	}
	return list
}

// ProcessName returns the name that operators see for a process with the given function and arguments. p may be nil.
func ProcessName(p *runner.Program, function string, arguments []byte) string {
	var c Call
	if p != nil && p.Func(function) != nil {
		if f, err := p.DecodeFrame(p.Func(function), arguments); err == nil {
			c = CallOf(p, f)
		}
	}
	return cmp.Or(c.Name, FuncName(function))
}

// FirstEntity returns the first entity among the operands of the calls in which a process waits, as Type/key. It returns "" if there is
// none, or that one is internal.
func FirstEntity(p *runner.Program, stored []byte) string {
	all, _ := stack.Decode(p, stored) // [Goroutines] has the error
	for _, s := range all {
		for _, f := range s.Frames {
			for _, x := range f.(runner.Frame).Args() {
				switch ref, ok := x.(runner.Ref); {
				case !ok || reflect.TypeOf(x).Elem().Kind() != reflect.String: // a struct may embed a reference
				case ref.EntityType().Internal:
					return ""
				case ref.RefKey() != "":
					return ref.EntityType().Name + "/" + ref.RefKey()
				}
			}
		}
	}
	return ""
}
