// This file lets the processes of a program call functions outside, and go on in another version of the program.

package driver

import (
	"context"
	"fmt"
	"math"
	"reflect"

	"github.com/stateful-entities/sfc/runner"
)

// Outside is the package whose functions a program calls outside. The keys are names in the program.
type Outside struct {
	Functions  map[string]any
	Errors     map[string]error
	Variables  map[string]any   // pointers to those that it has in common with the program
	ErrorTypes map[string]error // zero values
}

// An Upgrade names another version of a program.
type Upgrade struct {
	Program    string            `json:"program"`
	Successors map[string]string `json:"successors"` // the names that functions have there; "" for those that have none
}

// callOutside makes the call of a function outside at once, and returns its answer. Every result is an outcome.
func (w *world) callOutside(call runner.Frame) ([]byte, error) {
	fn, o := call.Func(), w.outside[w.program.ID]
	stored, err := w.program.EncodeFrame(call)
	if err == nil {
		call, err = w.program.DecodeFrame(fn, stored)
	}
	if err != nil {
		return nil, err
	}
	f := reflect.ValueOf(o.Functions[fn.Name])
	if !f.IsValid() {
		return nil, fmt.Errorf("the program is not linked with %s", fn.Name)
	}
	border := runner.NewBorder(w.program, "", o.Errors).ForCall()
	border.Share(o.Variables, o.ErrorTypes)
	args, err := border.Arguments(call, f.Type())
	if err != nil {
		return nil, err
	}
	if len(args) < f.Type().NumIn() {
		args = append([]reflect.Value{reflect.ValueOf(context.Background())}, args...)
	}
	invoke := f.Call
	if f.Type().IsVariadic() {
		invoke = f.CallSlice
	}
	return border.Answer(call, invoke(args))
}

// replace moves the states and processes of w to another version of its program. r is the request that started w. If the
// version cannot let a process go on, replace returns why, and w stays as it is.
func (w *world) replace(r Request, program func() *runner.Program) error {
	next, err := start(r, program)
	if err != nil {
		return err
	}
	successor := func(name string) string { return r.Upgrade.Successors[name] }
	for _, p := range w.waiting {
		old := p.Func.Name
		if p.Func = next.program.Func(successor(old)); p.Func == nil {
			return fmt.Errorf("%s has no successor", old)
		}
		if p.stack != nil {
			if p.stack, err = runner.RenewStack(next.program, p.stack, successor); err != nil {
				return err
			}
		}
		next.waiting = append(next.waiting, p)
	}
	for i, ty := range w.program.Types {
		for _, key := range w.store.Keys(ty) {
			state, _ := w.store.State(ty, key)
			b, err := w.program.EncodeState(ty, state, math.MaxInt)
			if err == nil {
				state, err = next.program.DecodeState(next.program.Types[i], b)
			}
			if err == nil {
				err = next.store.(*runner.Memory).Commit([]runner.Change{{Type: next.program.Types[i], Key: key, State: state}}, math.MaxInt)
			}
			if err != nil {
				return err
			}
		}
	}
	w.program, w.codec, w.run, w.proceed, w.store, w.waiting = next.program, next.codec, next.run, next.proceed, next.store, next.waiting
	return nil
}
